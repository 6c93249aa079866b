package ninebark.gateway;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.access.BucketAccess;
import ninebark.gateway.access.Requirements;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.document.BucketDocuments;
import ninebark.gateway.protocol.document.MfaDelete;
import ninebark.gateway.protocol.request.AccountHeader;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.record.LogText;
import ninebark.gateway.record.RecentRefusals;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.ResourceAuthorizer;
import ninebark.gateway.s3.condition.ConditionKey;
import ninebark.gateway.s3.condition.ConditionSource;
import ninebark.gateway.s3.condition.RequestConditionValues;
import ninebark.gateway.s3.origin.Origins;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminAuthorizer;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Query.ObjectPart;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the buckets of requests and decides access to them, for the pipeline and for handlers.
 * Handlers may ask long after a request has arrived, so their questions are decided with {@link
 * S3Request#recentlyAuthorized}. Threads: safe.
 */
record RequestAuthorizer(
    Index index,
    Origins origins,
    BucketDocuments documents,
    Identities identities,
    RecentRefusals refusals)
    implements ResourceAuthorizer {
  private static final Logger LOG = LoggerFactory.getLogger(RequestAuthorizer.class);

  private static final long STEPS_PER_DECISION = 500;

  /** Returns the addressed bucket; empty also if its name is invalid. */
  Optional<Bucket> lookUpBucket(Address address) throws IOException {
    return address.bucket().isPresent() && BucketName.isLegal(address.bucket().get())
        ? accessState(
                address.bucket(),
                address
                    .key()
                    .filter(key -> !Address.isTooLong(key))
                    .map(key -> new Query.RequestedObject(new ObjectKey(key), ObjectPart.NOTHING)))
            .bucket()
        : Optional.empty();
  }

  private Query.AccessState accessState(Optional<String> bucketName) throws IOException {
    return accessState(bucketName, Optional.empty());
  }

  /**
   * Returns the identity epoch and, if they are given and exist, the bucket and an object in it.
   * Brings the identities up to date, on which decisions about the bucket depend.
   */
  Query.AccessState accessState(Optional<String> bucketName, Optional<Query.RequestedObject> object)
      throws IOException {
    if (bucketName.isPresent() && !BucketName.isLegal(bucketName.get())) {
      throw S3Error.INVALID_BUCKET_NAME.with("BucketName", bucketName.get());
    }
    var state = index.query(new Query.ReadAccessState(bucketName.map(BucketName::new), object));
    var _ = identities.refresh(state.identityEpoch());
    return state;
  }

  Bucket findBucket(String name) throws IOException {
    return accessState(Optional.of(name)).bucket().orElseThrow(() -> noSuchBucket(name));
  }

  static S3Exception noSuchBucket(String name) {
    return S3Error.NO_SUCH_BUCKET.with("BucketName", name);
  }

  /**
   * Returns for whom a request acts: its sender, or with {@link AccountHeader} the root user of the
   * account that owns the bucket. A new bucket gets the account in the header. The sender must have
   * the right to import identities, with which it could add a user to each account anyway.
   *
   * @param bucket the addressed one, if it exists
   */
  Principal actingPrincipal(
      Principal sender,
      Optional<Bucket> bucket,
      Headers headers,
      RequestOrigin origin,
      Instant now) {
    var named = headers.first(AccountHeader.NAME);
    if (named.isEmpty()) {
      return sender;
    }
    // Members of other accounts have no rights outside theirs, so they act for themselves.
    if (!(sender instanceof Principal.Authenticated authenticated)
        || !identities.ownsStore(sender.account())) {
      return sender;
    }
    if (bucket.filter(each -> !each.owner().isNamed(named.get())).isPresent()
        && identities.accounts().named(named.get()).isPresent()) {
      // One account may have given its bucket a name that another account has in this store.
      throw S3Error.ACCESS_DENIED.because("The bucket belongs to another account in this store");
    }
    var owner = bucket.map(each -> each.owner().value()).orElse(named.get());
    if (sender.account().isNamed(owner)) {
      return sender;
    }
    AdminAuthorizer.requireRight(
        AdminAction.IMPORT_IDENTITIES, authenticated, headers, origin, now);
    var account =
        identities
            .accounts()
            .named(owner)
            .orElseThrow(() ->
                S3Error.ACCESS_DENIED.because(
                    "This store has no account " + owner + ", which owns the bucket"));
    return new Principal.Authenticated(
        account.id(), account.displayName(), authenticated.accessKeyId(), account.rootUser());
  }

  void authorize(
      ConditionSource source, String action, Optional<String> bucketName, Optional<String> key)
      throws IOException {
    authorize(source, action, bucketName, key, Optional.empty());
  }

  private void authorize(
      ConditionSource source,
      String action,
      Optional<String> bucketName,
      Optional<String> key,
      Optional<ObjectInfo> found)
      throws IOException {
    var request = accessRequest(source, action, bucketName, key, found, UnaryOperator.identity());
    if (decide(request) instanceof Authorizer.Decision.Deny deny) {
      refusals.add(
          source.now(),
          source.requestId(),
          request,
          reading(() -> Authorizer.explain(request, deny)));
      throw denied(source, action, request.resource(), deny.reason());
    }
    requireMfa(source, action);
  }

  /** Requires a code of an MFA device to delete a version, if the bucket asks for one. */
  private static void requireMfa(ConditionSource source, String action) {
    boolean isRequired =
        action.equals(S3Operation.DELETE_OBJECT.versionAction())
            && source
                .bucket()
                .map(bucket -> bucket.documents().contains(MfaDelete.KIND.name()))
                .orElse(false);
    if (isRequired && !source.origin().isWithMfa()) {
      throw S3Error.ACCESS_DENIED.because(
          "Mfa Authentication must be used for this request: the bucket has MFA delete enabled");
    }
  }

  /**
   * Returns the error for a denied access. Only users of the bucket's own account learn the reason,
   * because it reveals which policies exist.
   */
  private static S3Exception denied(
      ConditionSource source, String action, String resource, String reason) {
    boolean sameAccount =
        source
            .bucket()
            .map(bucket -> bucket.owner().equals(source.principal().account()))
            .orElse(true);
    return source.principal() instanceof Principal.Authenticated principal && sameAccount
        ? S3Error.ACCESS_DENIED.because(
            "User: %s is not authorized to perform: %s on resource: \"%s\" %s"
                .formatted(principal.caller().arn(), action, resource, reason))
        : S3Error.ACCESS_DENIED.exception();
  }

  boolean isAllowed(
      ConditionSource source, String action, Optional<String> bucketName, Optional<String> key)
      throws IOException {
    return decide(
            accessRequest(
                source, action, bucketName, key, Optional.empty(), UnaryOperator.identity()))
        instanceof Authorizer.Decision.Allow;
  }

  private static Authorizer.Decision decide(Authorizer.AccessRequest request) throws IOException {
    var decision = reading(() -> Authorizer.decide(request));
    if (LOG.isDebugEnabled() && decision instanceof Authorizer.Decision.Deny(_, var reason)) {
      LOG.debug("{} on {} denied {}", request.action(), LogText.of(request.resource()), reason);
    }
    return decision;
  }

  /** Runs a decision, which reads the index if a condition tests tags. */
  static <T> T reading(Supplier<T> decision) throws IOException {
    try {
      return decision.get();
    } catch (UncheckedIOException unavailable) {
      throw unavailable.getCause();
    }
  }

  /**
   * Collects the settings on which a decision depends.
   *
   * @param found the addressed object, if it was looked up already
   * @param conditions changes the values that conditions test
   */
  Authorizer.AccessRequest accessRequest(
      ConditionSource source,
      String action,
      Optional<String> bucketName,
      Optional<String> key,
      Optional<ObjectInfo> found,
      UnaryOperator<ConditionValues> conditions)
      throws IOException {
    // One request may ask about thousands of keys or buckets.
    RequestBudget.current().spend(STEPS_PER_DECISION);
    var resource = new AddressedResource(index, origins, documents, source, key, found);
    Optional<BucketAccess> access =
        source.bucket().isPresent()
            ? Optional.of(BucketAccess.of(source.bucket().get(), documents, identities.accounts()))
            : Optional.empty();
    Optional<AccessControlList> object =
        access.flatMap(BucketAccess::acl).isPresent() && key.isPresent()
            ? objectAcl(source, action, resource)
            : Optional.empty();
    return new Authorizer.AccessRequest(
        source.principal(),
        action,
        arn(bucketName, key),
        access,
        object,
        conditions.apply(new RequestConditionValues(source.withResource(resource))));
  }

  /** Returns the ACL of the addressed object, if it exists and the decision depends on it. */
  private static Optional<AccessControlList> objectAcl(
      ConditionSource source, String action, AddressedResource resource) throws IOException {
    var bucket = source.bucket().orElseThrow();
    // The ACL of a new object does not concern the object that it replaces.
    boolean isWrite = source.operation().action().equals(S3Operation.PUT_OBJECT.action());
    if (isWrite || !Authorizer.dependsOnObject(action)) {
      return Optional.empty();
    }
    // An object without an owner belongs to the bucket's owner.
    return resource
        .object()
        .map(each ->
            new AccessControlList(
                each.owner().equals(new Principal.Anonymous().account())
                    ? bucket.owner()
                    : each.owner(),
                each.grants()));
  }

  /** Returns the ARN of an object, a bucket, or all buckets. */
  private static String arn(Optional<String> bucket, Optional<String> key) {
    return "arn:aws:s3:::" + bucket.orElse("*") + key.map(text -> "/" + text).orElse("");
  }

  @Override
  public void authorize(S3Request sent, Access access, Bucket seen, ObjectInfo found)
      throws IOException {
    var request = sent.recentlyAuthorized();
    var bucket = request.existingBucket().filter(own -> own.id().equals(seen.id())).orElse(seen);
    if (documents.ownership(bucket).allowsAcls() || testsTags(request.principal(), bucket)) {
      authorize(
          ConditionSource.of(request, access.operation(), Optional.of(bucket), access.version()),
          access.action(),
          Optional.of(access.bucket()),
          Optional.of(access.key().value()),
          Optional.of(found));
    }
  }

  @Override
  public List<Bucket> visible(S3Request sent, List<Bucket> buckets) throws IOException {
    var request = sent.recentlyAuthorized();
    var listBuckets = S3Operation.LIST_BUCKETS;
    var source = ConditionSource.of(request, listBuckets, Optional.empty(), Optional.empty());
    if (isAllowed(source, listBuckets.action(), Optional.empty(), Optional.empty())) {
      return buckets;
    }
    var visible = new ArrayList<Bucket>();
    for (var bucket : buckets) {
      if (mayUse(request, bucket, S3Operation.LIST_OBJECTS_V2)
          || mayUse(request, bucket, S3Operation.GET_BUCKET_LOCATION)) {
        visible.add(bucket);
      }
    }
    return visible;
  }

  /** Returns true if the caller may perform an operation on a bucket, at least for some prefix. */
  private boolean mayUse(S3Request request, Bucket bucket, S3Operation operation)
      throws IOException {
    var source = ConditionSource.of(request, operation, Optional.of(bucket), Optional.empty());
    var access =
        accessRequest(
            source,
            operation.action(),
            Optional.of(bucket.name().value()),
            Optional.empty(),
            Optional.empty(),
            WithoutListing::new);
    return !reading(() -> Requirements.isNeverAllowed(access));
  }

  /** The values of a request that is no listing: whatever a listing would ask for is unknown. */
  private record WithoutListing(ConditionValues known) implements ConditionValues {
    @Override
    public List<String> of(String key) {
      return known.of(key);
    }

    @Override
    public boolean isUnknown(String key) {
      return ConditionKey.isOfListing(key);
    }
  }

  @Override
  public boolean mayList(S3Request request, Bucket bucket) throws IOException {
    var operation = S3Operation.HEAD_BUCKET;
    return isAllowed(
        ConditionSource.of(request, operation, Optional.of(bucket), Optional.empty()),
        operation.action(),
        Optional.of(bucket.name().value()),
        Optional.empty());
  }

  @Override
  public boolean isAllowedUnder(Policy policy, S3Request sent, String action) throws IOException {
    var request = sent.recentlyAuthorized();
    var source =
        ConditionSource.of(
            request, request.operation(), request.existingBucket(), Optional.empty());
    var now =
        accessRequest(
            source,
            action,
            request.bucketName(),
            Optional.empty(),
            Optional.empty(),
            UnaryOperator.identity());
    return decide(now.under(policy)) instanceof Authorizer.Decision.Allow;
  }

  /** Returns true if a policy tests the tags of objects. */
  private boolean testsTags(Principal principal, Bucket bucket) throws IOException {
    boolean byPrincipal =
        principal instanceof Principal.Authenticated authenticated
            && authenticated.holder().tests(ConditionKey.EXISTING_TAG_PREFIX);
    return byPrincipal
        || identities
            .accounts()
            .controls(bucket.owner().value())
            .tests(ConditionKey.EXISTING_TAG_PREFIX)
        || documents
            .find(bucket, Policy.KIND)
            .map(policy -> policy.tests(ConditionKey.EXISTING_TAG_PREFIX))
            .orElse(false);
  }

  @Override
  public void authorizeSender(S3Request sent, String action) throws IOException {
    var request = sent.recentlyAuthorized();
    var bucket = request.bucket();
    var source =
        ConditionSource.of(request, request.operation(), Optional.of(bucket), Optional.empty());
    if (!request.principal().account().equals(bucket.owner())) {
      throw denied(source, action, bucket.name().value(), "");
    }
    var complete =
        accessRequest(
            source,
            action,
            Optional.of(bucket.name().value()),
            Optional.of(request.objectKey().map(ObjectKey::value).orElse("")),
            Optional.empty(),
            UnaryOperator.identity());
    var own =
        new Authorizer.AccessRequest(
            complete.principal(), action, complete.resource(), complete.conditions());
    if (decide(own) instanceof Authorizer.Decision.Deny(_, var reason)) {
      refusals.add(source.now(), source.requestId(), own, reading(() -> Authorizer.explain(own)));
      throw denied(source, action, own.resource(), reason);
    }
  }

  @Override
  public void authorizeBucket(S3Request sent, String action) throws IOException {
    var request = sent.recentlyAuthorized();
    authorize(
        ConditionSource.of(
            request, request.operation(), request.existingBucket(), Optional.empty()),
        action,
        request.bucketName(),
        Optional.empty());
  }

  @Override
  public void authorizeUnder(Bucket current, S3Request sent) throws IOException {
    var request = sent.recentlyAuthorized();
    authorize(
        ConditionSource.of(request, request.operation(), Optional.of(current), Optional.empty()),
        request.operation().action(),
        request.bucketName(),
        Optional.empty());
  }

  @Override
  public void authorizeBucket(S3Request sent, S3Operation operation) throws IOException {
    var request = sent.recentlyAuthorized();
    authorize(
        ConditionSource.of(request, operation, request.existingBucket(), Optional.empty()),
        operation.action(),
        request.bucketName(),
        Optional.empty());
  }

  @Override
  public Bucket authorize(S3Request sent, Access access) throws IOException {
    var request = sent.recentlyAuthorized();
    var name = access.bucket();
    boolean same =
        request.existingBucket().map(each -> each.name().value().equals(name)).orElse(false);
    var bucket = same ? request.bucket() : findBucket(name);
    authorize(
        ConditionSource.of(request, access.operation(), Optional.of(bucket), access.version()),
        access.action(),
        Optional.of(name),
        Optional.of(access.key().value()));
    return bucket;
  }
}
