package ninebark.gateway.s3.operation;

import static ninebark.gateway.http.xml.XmlShape.anyText;
import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.optional;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlShape;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.document.ObjectOwnership;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.gateway.protocol.document.TagSet;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.MigrationHeader;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.parameter.Acls;
import ninebark.gateway.s3.parameter.NewBucketRegion;
import ninebark.gateway.s3.parameter.ObjectTags;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Reply;
import ninebark.storagenode.text.Texts;

/** PUT /bucket. */
record CreateBucket(Backend backend) implements Operation {
  /** The region in which creating an existing own bucket succeeds. */
  private static final String OLDEST_REGION = "us-east-1";

  private static final Pattern REGION = Pattern.compile("[a-z0-9][a-z0-9-]{0,62}");

  private static final String OWNERSHIP_HEADER = "x-amz-object-ownership";

  private static final XmlShape SHAPE =
      elements(optional("LocationConstraint", anyText()), optional("Tags", TagSet.TAGS));

  private static boolean isObjectLockEnabled(Headers headers) {
    var value = headers.first("x-amz-bucket-object-lock-enabled").orElse("false");
    return switch (Texts.lowerCase(value)) {
      case "true" -> true;
      case "false" -> false;
      default ->
          throw S3Error.invalidArgument(
              "x-amz-bucket-object-lock-enabled must be true or false",
              "x-amz-bucket-object-lock-enabled",
              value);
    };
  }

  /**
   * The document in the request body.
   *
   * @param constraint the region that the client named
   */
  private record CreateBucketConfiguration(
      Optional<String> constraint, String region, Optional<TagSet> tags) {}

  @Override
  public S3Response handle(S3Request request) throws IOException {
    var name = request.bucketName().orElse("");
    if (!BucketName.isLegal(name)) {
      throw S3Error.INVALID_BUCKET_NAME.with("BucketName", name);
    }
    if (name.equals(Address.RESERVED_BUCKET)) {
      throw S3Error.INVALID_BUCKET_NAME
          .because("The name minio is reserved for the admin API of MinIO's clients.")
          .with("BucketName", name);
    }
    var body = RequestDocument.read(request, backend);
    var configuration =
        body.isPresent()
            ? configuration(body.get())
            : new CreateBucketConfiguration(
                Optional.empty(), region(Optional.empty()), Optional.empty());
    authorize(request, configuration);
    // The applications of the root account rely on these names, and so does the next start.
    if (backend.isDeclared().test(name)
        && !request.principal().account().equals(backend.accounts().owner().id())) {
      throw S3Error.BUCKET_ALREADY_EXISTS.with("BucketName", name);
    }
    var documents = documents(request);
    configuration.tags().ifPresent(tags -> documents.put(TagSet.KIND.name(), tags.text()));
    var command =
        new Command.CreateBucket(
            new BucketName(name),
            request.principal().account(),
            configuration.region(),
            isObjectLockEnabled(request.headers()),
            Map.copyOf(documents));
    return switch (backend.submit(command)) {
      case Reply.CreateBucket.Created(var bucket) -> created(bucket);
      case Reply.CreateBucket.AlreadyExists(var bucket) -> exists(bucket, request);
      case Reply.CreateBucket.TooManyBuckets(var limit) ->
          throw S3Error.TOO_MANY_BUCKETS.because(
              "You have attempted to create more buckets than allowed: " + limit);
    };
  }

  /** Requires the rights for what the new bucket gets. Policies can test its region and tags. */
  private void authorize(S3Request request, CreateBucketConfiguration configuration)
      throws IOException {
    var tags = configuration.tags().map(TagSet::tags).orElse(List.of());
    var operations = EnumSet.of(S3Operation.CREATE_BUCKET);
    if (!tags.isEmpty()) {
      operations.add(S3Operation.PUT_BUCKET_TAGGING);
    }
    if (AccessControlList.isPresent(request.headers())) {
      operations.add(S3Operation.PUT_BUCKET_ACL);
    }
    if (request.headers().has(OWNERSHIP_HEADER)) {
      operations.add(S3Operation.PUT_BUCKET_OWNERSHIP_CONTROLS);
    }
    if (isObjectLockEnabled(request.headers())) {
      operations.add(S3Operation.PUT_OBJECT_LOCK_CONFIGURATION);
      operations.add(S3Operation.PUT_BUCKET_VERSIONING);
    }
    var tested =
        NewBucketRegion.with(
            ObjectTags.withTags(request, tags), configuration.constraint(), configuration.region());
    for (var operation : operations) {
      backend.authorizer().authorizeBucket(tested, operation.action());
    }
  }

  private boolean hasMinioDefaults(S3Request request) {
    // Only the name of the client shows that it cannot remove a public access block later.
    return backend.minioCompatibility().bucketDefaults()
        || request.headers().first("user-agent").orElse("").startsWith("MinIO (");
  }

  /**
   * Returns true if the bucket begins without a public access block. It is private then, too.
   * MinIO's clients do not know of blocks: 'mc anonymous set' could not make the bucket public, and
   * could not remove the block.
   */
  private boolean isWithoutBlock(S3Request request) throws IOException {
    if (!hasMinioDefaults(request)) {
      return backend.legacyBucketDefaults();
    }
    try {
      backend
          .authorizer()
          .authorizeBucket(request, S3Operation.DELETE_PUBLIC_ACCESS_BLOCK.action());
      return true;
    } catch (S3Exception denied) {
      return backend.legacyBucketDefaults();
    }
  }

  private CreateBucketConfiguration configuration(XmlElement document) {
    document.expect("CreateBucketConfiguration");
    for (var name : new String[] {"Location", "Bucket"}) {
      if (document.child(name).isPresent()) {
        throw S3Error.NOT_IMPLEMENTED.because(
            "The element " + name + " of CreateBucketConfiguration is not implemented");
      }
    }
    SHAPE.check(document);
    var constraint = document.optional("LocationConstraint").filter(text -> !text.isEmpty());
    return new CreateBucketConfiguration(
        constraint,
        region(constraint),
        document.child("Tags").map(TagSet::of).filter(tags -> !tags.tags().isEmpty()));
  }

  /**
   * Returns the new bucket's region. Leaving the constraint out means us-east-1; its name is
   * accepted, too, because many clients send it.
   */
  private String region(Optional<String> constraint) {
    var ownRegion = backend.limits().region();
    if (constraint.isEmpty()) {
      if (!backend.limits().anyRegion() && !ownRegion.equals(OLDEST_REGION)) {
        throw illegalRegion("unspecified");
      }
      return ownRegion;
    }
    var name = constraint.get().equals("EU") ? "eu-west-1" : constraint.get();
    if (!REGION.matcher(name).matches()) {
      throw S3Error.INVALID_LOCATION_CONSTRAINT.with("LocationConstraint", name);
    }
    if (!name.equals(ownRegion) && !backend.limits().anyRegion()) {
      throw illegalRegion(name);
    }
    return name;
  }

  private static S3Exception illegalRegion(String name) {
    return S3Error.ILLEGAL_LOCATION_CONSTRAINT_EXCEPTION.because(
        ("The %s location constraint is incompatible for the region specific"
                + " endpoint this request was sent to.")
            .formatted(name));
  }

  private Map<DocumentName, String> documents(S3Request request) throws IOException {
    var documents = new HashMap<DocumentName, String>();
    boolean legacyDefaults = backend.legacyBucketDefaults();
    var ownership = request.headers().first(OWNERSHIP_HEADER).map(CreateBucket::ownership);
    if (ownership.isPresent() || !legacyDefaults) {
      documents.put(
          ObjectOwnership.KIND.name(),
          ownership.orElse(ObjectOwnership.BUCKET_OWNER_ENFORCED).text());
    }
    if (request.headers().has(MigrationHeader.NAME)) {
      documents.put(DocumentName.COPYING, "");
    }
    if (hasMinioDefaults(request) && ownership.isEmpty()) {
      documents.put(DocumentName.OF_MINIO_CLIENT, "");
    }
    if (!isWithoutBlock(request)) {
      documents.put(PublicAccessBlock.KIND.name(), PublicAccessBlock.ALL.text());
    }
    if (AccessControlList.isPresent(request.headers())) {
      var acl = acl(request);
      if (!acl.grants().isEmpty()) {
        if (!ownership.map(ObjectOwnership::allowsAcls).orElse(legacyDefaults)) {
          throw S3Error.INVALID_BUCKET_ACL_WITH_OBJECT_OWNERSHIP.exception();
        }
        var account = backend.accountSettings().publicAccessBlock(request.principal().account());
        if (acl.isPublic()
            && (!legacyDefaults || account.map(PublicAccessBlock::blockPublicAcls).orElse(false))) {
          throw S3Error.INVALID_BUCKET_ACL_WITH_BLOCK_PUBLIC_ACCESS_ERROR.exception();
        }
        documents.put(AccessControlList.KIND.name(), acl.text());
      }
    }
    return documents;
  }

  private AccessControlList acl(S3Request request) {
    var owner = request.principal().account();
    var acl =
        AccessControlList.ofHeaders(
            request.headers(), AccessControlList.Resource.BUCKET, owner, owner);
    new Acls(backend).validate(acl);
    return acl;
  }

  private static ObjectOwnership ownership(String label) {
    return ObjectOwnership.ofLabel(label)
        .orElseThrow(() ->
            S3Error.invalidArgument(
                "Invalid " + OWNERSHIP_HEADER + " header: " + label, OWNERSHIP_HEADER, label));
  }

  private static S3Response created(Bucket bucket) {
    return S3Response.of(
        200, Headers.builder().add("location", "/" + bucket.name().value()).build());
  }

  private static S3Response exists(Bucket bucket, S3Request request) {
    if (!bucket.owner().equals(request.principal().account())) {
      throw S3Error.BUCKET_ALREADY_EXISTS.with("BucketName", bucket.name().value());
    }
    if (bucket.region().equals(OLDEST_REGION)) {
      return created(bucket);
    }
    throw S3Error.BUCKET_ALREADY_OWNED_BY_YOU.with("BucketName", bucket.name().value());
  }
}
