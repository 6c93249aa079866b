package ninebark.gateway.s3.condition;

import static ninebark.gateway.protocol.request.S3Operation.COMPLETE_MULTIPART_UPLOAD;
import static ninebark.gateway.protocol.request.S3Operation.COPY_OBJECT;
import static ninebark.gateway.protocol.request.S3Operation.CREATE_BUCKET;
import static ninebark.gateway.protocol.request.S3Operation.CREATE_MULTIPART_UPLOAD;
import static ninebark.gateway.protocol.request.S3Operation.DELETE_OBJECT;
import static ninebark.gateway.protocol.request.S3Operation.DELETE_OBJECT_ANNOTATION;
import static ninebark.gateway.protocol.request.S3Operation.DELETE_OBJECT_TAGGING;
import static ninebark.gateway.protocol.request.S3Operation.GET_OBJECT;
import static ninebark.gateway.protocol.request.S3Operation.GET_OBJECT_ACL;
import static ninebark.gateway.protocol.request.S3Operation.GET_OBJECT_ANNOTATION;
import static ninebark.gateway.protocol.request.S3Operation.GET_OBJECT_ATTRIBUTES;
import static ninebark.gateway.protocol.request.S3Operation.GET_OBJECT_TAGGING;
import static ninebark.gateway.protocol.request.S3Operation.HEAD_OBJECT;
import static ninebark.gateway.protocol.request.S3Operation.LIST_MULTIPART_UPLOADS;
import static ninebark.gateway.protocol.request.S3Operation.LIST_OBJECTS;
import static ninebark.gateway.protocol.request.S3Operation.LIST_OBJECTS_V2;
import static ninebark.gateway.protocol.request.S3Operation.LIST_OBJECT_ANNOTATIONS;
import static ninebark.gateway.protocol.request.S3Operation.LIST_OBJECT_VERSIONS;
import static ninebark.gateway.protocol.request.S3Operation.POST_OBJECT;
import static ninebark.gateway.protocol.request.S3Operation.PUT_BUCKET_ACL;
import static ninebark.gateway.protocol.request.S3Operation.PUT_BUCKET_TAGGING;
import static ninebark.gateway.protocol.request.S3Operation.PUT_OBJECT;
import static ninebark.gateway.protocol.request.S3Operation.PUT_OBJECT_ACL;
import static ninebark.gateway.protocol.request.S3Operation.PUT_OBJECT_ANNOTATION;
import static ninebark.gateway.protocol.request.S3Operation.PUT_OBJECT_LEGAL_HOLD;
import static ninebark.gateway.protocol.request.S3Operation.PUT_OBJECT_RETENTION;
import static ninebark.gateway.protocol.request.S3Operation.PUT_OBJECT_TAGGING;
import static ninebark.gateway.protocol.request.S3Operation.TAG_RESOURCE;
import static ninebark.gateway.protocol.request.S3Operation.UNTAG_RESOURCE;
import static ninebark.gateway.protocol.request.S3Operation.UPLOAD_PART;
import static ninebark.gateway.protocol.request.S3Operation.UPLOAD_PART_COPY;

import com.google.re2j.Pattern;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.gateway.access.principal.KeyHolder;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.protocol.request.RequestOrigin.Signature;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.parameter.CopySource;
import ninebark.gateway.s3.parameter.NewBucketRegion;
import ninebark.gateway.s3.parameter.ObjectTags;
import ninebark.metadata.Bucket;
import ninebark.metadata.Header;
import ninebark.metadata.Tag;
import ninebark.storagenode.text.Texts;
import ninebark.storagenode.wire.AddressText;

/**
 * The condition keys of S3 requests: the operations that supply each key, and its value. A key that
 * an operation does not supply is absent. Keys without a row are claims of identity providers.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html#amazons3-policy-keys">
 *     Condition keys for Amazon S3</a>
 * @see <a
 *     href="https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_condition-keys.html">
 *     Global condition context keys</a>
 */
// The sets and functions are immutable, but the checker cannot detect that.
@SuppressWarnings("ImmutableEnumChecker")
public enum ConditionKey {
  // The principal.
  PRINCIPAL_ACCOUNT("aws:PrincipalAccount", all(), authenticated(each -> each.account().number())),
  PRINCIPAL_ARN("aws:PrincipalArn", all(), authenticated(each -> each.holder().principalArn())),
  PRINCIPAL_ORGANIZATION("aws:PrincipalOrgID", all(), optional(ConditionKey::organization)),
  PRINCIPAL_TYPE("aws:PrincipalType", all(), one(ConditionKey::principalType)),
  PRINCIPAL_TAG("aws:PrincipalTag/", all(), ConditionKey::principalTag),
  PRINCIPAL_IS_AWS_SERVICE(
      "aws:PrincipalIsAWSService", all(), one(each -> Boolean.toString(service(each).isPresent()))),
  PRINCIPAL_SERVICE_NAME(
      "aws:PrincipalServiceName",
      all(),
      optional(each -> service(each).map(Principal.Service::name))),
  /** The bucket on whose behalf a service writes. */
  SOURCE_ARN(
      "aws:SourceArn",
      all(),
      optional(each -> service(each).map(found -> "arn:aws:s3:::" + found.sourceBucket()))),
  SOURCE_ACCOUNT(
      "aws:SourceAccount",
      all(),
      optional(each -> service(each).map(found -> found.sourceAccount().number()))),
  USER_ID("aws:userid", all(), one(each -> holder(each).map(KeyHolder::id).orElse("anonymous"))),
  USER_NAME("aws:username", all(), optional(each -> holder(each).flatMap(KeyHolder::userName))),
  TOKEN_ISSUE_TIME(
      "aws:TokenIssueTime",
      all(),
      optional(
          each -> holder(each).flatMap(KeyHolder::token).map(token -> token.issued().toString()))),
  /** Absent for permanent access keys. */
  MFA_PRESENT(
      "aws:MultiFactorAuthPresent",
      all(),
      optional(each ->
          holder(each)
              .flatMap(KeyHolder::token)
              .map(token -> Boolean.toString(token.isWithMfa())))),
  MFA_AGE(
      "aws:MultiFactorAuthAge",
      all(),
      optional(each ->
          holder(each)
              .flatMap(KeyHolder::token)
              .filter(KeyHolder.Token::isWithMfa)
              .map(token ->
                  Long.toString(Duration.between(token.issued(), each.now()).toSeconds())))),
  VIA_AWS_SERVICE("aws:ViaAWSService", all(), one(each -> "false")),

  // The connection and the time.
  CURRENT_TIME(
      "aws:CurrentTime", all(), one(each -> each.now().truncatedTo(ChronoUnit.SECONDS).toString())),
  EPOCH_TIME("aws:EpochTime", all(), one(each -> Long.toString(each.now().getEpochSecond()))),
  REFERER("aws:Referer", all(), header("referer")),
  SECURE_TRANSPORT(
      "aws:SecureTransport", all(), one(each -> Boolean.toString(each.origin().isEncrypted()))),
  TLS_VERSION("s3:TlsVersion", all(), optional(each -> each.origin().tlsVersion())),
  SOURCE_IP("aws:SourceIp", all(), optional(ConditionKey::sourceIp)),
  USER_AGENT("aws:UserAgent", all(), header("user-agent")),

  // The signature.
  AUTH_TYPE("s3:authType", all(), signature(ConditionKey::authType)),
  SIGNATURE_AGE("s3:signatureAge", all(), signature(ConditionKey::signatureAge)),
  SIGNATURE_VERSION(
      "s3:signatureversion",
      all(),
      signature((each, signature) -> signature.isLegacy() ? "AWS" : "AWS4-HMAC-SHA256")),
  CONTENT_SHA256("s3:x-amz-content-sha256", all(), one(each -> each.origin().payloadHash())),

  // The resource.
  RESOURCE_ACCOUNT("aws:ResourceAccount", all(), optional(ConditionKey::bucketOwner)),
  /** All accounts of a store are in one organization. */
  RESOURCE_ORGANIZATION(
      "aws:ResourceOrgID", all(), optional(each -> each.bucket().flatMap(_ -> organization(each)))),
  S3_RESOURCE_ACCOUNT("s3:ResourceAccount", all(), optional(ConditionKey::bucketOwner)),
  /** Absent for requests without a bucket. Clients may sign for any region. */
  REQUESTED_REGION("aws:RequestedRegion", all(), optional(ConditionKey::region)),
  VERSION_ID("s3:VersionId", all(), optional(ConditionSource::version)),

  // Listings.
  PREFIX("s3:prefix", listings(LIST_MULTIPART_UPLOADS), query("prefix")),
  DELIMITER("s3:delimiter", listings(LIST_MULTIPART_UPLOADS), query("delimiter")),
  MAX_KEYS("s3:max-keys", listings(), query("max-keys")),

  // Access control lists.
  ACL("s3:x-amz-acl", acls(), attribute("x-amz-acl")),
  GRANT_FULL_CONTROL("s3:x-amz-grant-full-control", acls(), grantees("x-amz-grant-full-control")),
  GRANT_READ("s3:x-amz-grant-read", acls(), grantees("x-amz-grant-read")),
  GRANT_READ_ACP("s3:x-amz-grant-read-acp", acls(), grantees("x-amz-grant-read-acp")),
  GRANT_WRITE("s3:x-amz-grant-write", acls(), grantees("x-amz-grant-write")),
  GRANT_WRITE_ACP("s3:x-amz-grant-write-acp", acls(), grantees("x-amz-grant-write-acp")),

  // The created bucket.
  LOCATION_CONSTRAINT(
      "s3:locationconstraint",
      Set.of(CREATE_BUCKET),
      optional(
          each -> each.headers().first(NewBucketRegion.CONSTRAINT).filter(at -> !at.isEmpty()))),
  OBJECT_OWNERSHIP(
      "s3:x-amz-object-ownership", Set.of(CREATE_BUCKET), header("x-amz-object-ownership")),

  // The written object.
  COPY_SOURCE(
      "s3:x-amz-copy-source",
      Set.of(COPY_OBJECT, UPLOAD_PART_COPY),
      optional(ConditionKey::copySource)),
  METADATA_DIRECTIVE(
      "s3:x-amz-metadata-directive", Set.of(COPY_OBJECT), header("x-amz-metadata-directive")),
  STORAGE_CLASS("s3:x-amz-storage-class", writes(), attribute("x-amz-storage-class")),
  ENCRYPTION(
      "s3:x-amz-server-side-encryption", writes(), attribute("x-amz-server-side-encryption")),
  ENCRYPTION_KEY(
      "s3:x-amz-server-side-encryption-aws-kms-key-id",
      writes(),
      attribute("x-amz-server-side-encryption-aws-kms-key-id")),
  CUSTOMER_ALGORITHM(
      "s3:x-amz-server-side-encryption-customer-algorithm",
      writes(),
      attribute("x-amz-server-side-encryption-customer-algorithm")),
  WEBSITE_REDIRECT(
      "s3:x-amz-website-redirect-location", writes(), attribute("x-amz-website-redirect-location")),
  IF_MATCH(
      "s3:if-match",
      Set.of(PUT_OBJECT, COPY_OBJECT, COMPLETE_MULTIPART_UPLOAD, POST_OBJECT, DELETE_OBJECT),
      condition("if-match")),
  IF_NONE_MATCH(
      "s3:if-none-match",
      Set.of(PUT_OBJECT, COPY_OBJECT, COMPLETE_MULTIPART_UPLOAD, POST_OBJECT),
      condition("if-none-match")),
  /** False for the operations of a multipart upload that create no object. */
  OBJECT_CREATION(
      "s3:ObjectCreationOperation",
      writes(),
      one(each -> Boolean.toString(createsObject(each.operation())))),

  // Tags. Handlers convert tags in a request document to the header.
  REQUEST_TAG("s3:RequestObjectTag/", writes(PUT_OBJECT_TAGGING), ConditionKey::tagValues),
  REQUEST_TAG_KEYS(
      "s3:RequestObjectTagKeys",
      writes(PUT_OBJECT_TAGGING),
      (each, key) -> tags(each).stream().map(Tag::key).toList()),

  BUCKET_REQUEST_TAG(
      "aws:RequestTag/",
      Set.of(CREATE_BUCKET, PUT_BUCKET_TAGGING, TAG_RESOURCE),
      ConditionKey::tagValues),
  BUCKET_REQUEST_TAG_KEYS(
      "aws:TagKeys",
      Set.of(CREATE_BUCKET, PUT_BUCKET_TAGGING, TAG_RESOURCE, UNTAG_RESOURCE),
      (each, key) -> tags(each).stream().map(Tag::key).toList()),

  /** Tags of the addressed object. Not supplied for writes, which replace it. */
  EXISTING_TAG(
      "s3:ExistingObjectTag/",
      Set.of(
          GET_OBJECT,
          HEAD_OBJECT,
          GET_OBJECT_ATTRIBUTES,
          GET_OBJECT_ACL,
          PUT_OBJECT_ACL,
          GET_OBJECT_TAGGING,
          PUT_OBJECT_TAGGING,
          DELETE_OBJECT_TAGGING,
          GET_OBJECT_ANNOTATION,
          PUT_OBJECT_ANNOTATION,
          DELETE_OBJECT_ANNOTATION,
          LIST_OBJECT_ANNOTATIONS),
      (each, key) -> valuesOf(each.resource().objectTags(), key)),
  /** Tags of the bucket, if attribute-based access control is enabled. */
  RESOURCE_TAG(
      "aws:ResourceTag/", all(), (each, key) -> valuesOf(each.resource().bucketTags(), key)),
  BUCKET_TAG("s3:BucketTag/", all(), (each, key) -> valuesOf(each.resource().bucketTags(), key)),

  // Object Lock. Handlers convert settings in a request document to the headers.
  LOCK_MODE(
      "s3:object-lock-mode", writes(PUT_OBJECT_RETENTION), attribute("x-amz-object-lock-mode")),
  LOCK_RETAIN_UNTIL(
      "s3:object-lock-retain-until-date",
      writes(PUT_OBJECT_RETENTION),
      attribute("x-amz-object-lock-retain-until-date")),
  LOCK_REMAINING_DAYS(
      "s3:object-lock-remaining-retention-days",
      writes(PUT_OBJECT_RETENTION),
      optional(ConditionKey::remainingDays)),
  LOCK_LEGAL_HOLD(
      "s3:object-lock-legal-hold",
      writes(PUT_OBJECT_LEGAL_HOLD),
      optional(ConditionKey::legalHold));

  /** A class of its own, because the rows of the enum need it. */
  private static final class Attributes {
    /** The operations on an upload that need the right to write its object. */
    private static final Set<S3Operation> OF_UPLOAD =
        Collections.unmodifiableSet(
            EnumSet.of(UPLOAD_PART, UPLOAD_PART_COPY, COMPLETE_MULTIPART_UPLOAD));
  }

  /** Derives the values of a key. The second argument is the key in lower case. */
  private interface Values extends BiFunction<ConditionSource, String, List<String>> {}

  /** The beginning of the keys for tags of existing objects, in lower case. */
  public static final String EXISTING_TAG_PREFIX = lower(EXISTING_TAG.label);

  /** The headers that set attributes of an object. */
  private static final List<String> ATTRIBUTES =
      List.of(
          "x-amz-acl",
          "x-amz-grant-full-control",
          "x-amz-grant-read",
          "x-amz-grant-read-acp",
          "x-amz-grant-write",
          "x-amz-grant-write-acp",
          "x-amz-object-lock-legal-hold",
          "x-amz-object-lock-mode",
          "x-amz-object-lock-retain-until-date",
          "x-amz-server-side-encryption",
          "x-amz-server-side-encryption-aws-kms-key-id",
          "x-amz-server-side-encryption-customer-algorithm",
          "x-amz-storage-class",
          "x-amz-tagging",
          "x-amz-website-redirect-location");

  private static final Map<String, ConditionKey> BY_NAME =
      Arrays.stream(values())
          .collect(Collectors.toUnmodifiableMap(row -> lower(row.label), row -> row));

  /** Keys that only requests to IAM, KMS and STS have. */
  private static final Pattern OTHER_SERVICES = Pattern.compile("(iam|kms|sts):");

  private final String label;
  private final Set<S3Operation> operations;
  private final Values values;

  ConditionKey(String label, Set<S3Operation> operations, Values values) {
    this.label = label;
    this.operations = operations;
    this.values = values;
  }

  /** Returns the name of the key. The keys of tags end with a slash, which a tag key follows. */
  public String label() {
    return label;
  }

  public Set<S3Operation> operations() {
    return operations;
  }

  /**
   * Returns the values of a key.
   *
   * @param key in lower case
   */
  static List<String> valuesOf(String key, ConditionSource source) {
    var row = find(key);
    if (row.isEmpty()) {
      return claim(source, key);
    }
    return row.get().operations.contains(source.operation())
        ? row.get().values.apply(source, key)
        : List.of();
  }

  /**
   * Returns true if the value of a key is unknown for an access that was not requested yet.
   *
   * @param key in lower case
   * @param source as far as it is known: principal, resource and time
   */
  public static boolean isUnknown(String key, ConditionSource source) {
    var row = find(key);
    if (row.isEmpty()) {
      // Only sessions of roles have claims.
      return source.principal().caller().role().isPresent();
    }
    return row.get().operations.contains(source.operation())
        && switch (row.get()) {
          case PRINCIPAL_ACCOUNT,
              PRINCIPAL_ARN,
              PRINCIPAL_ORGANIZATION,
              PRINCIPAL_TYPE,
              PRINCIPAL_TAG,
              PRINCIPAL_IS_AWS_SERVICE,
              PRINCIPAL_SERVICE_NAME,
              SOURCE_ARN,
              SOURCE_ACCOUNT,
              USER_ID,
              USER_NAME,
              VIA_AWS_SERVICE,
              CURRENT_TIME,
              EPOCH_TIME,
              SECURE_TRANSPORT,
              RESOURCE_ACCOUNT,
              RESOURCE_ORGANIZATION,
              S3_RESOURCE_ACCOUNT,
              REQUESTED_REGION,
              OBJECT_CREATION,
              EXISTING_TAG,
              RESOURCE_TAG,
              BUCKET_TAG ->
              false;
          case TOKEN_ISSUE_TIME,
              MFA_PRESENT,
              MFA_AGE,
              AUTH_TYPE,
              SIGNATURE_AGE,
              SIGNATURE_VERSION ->
              authenticated(source).isPresent();
          case REFERER,
              TLS_VERSION,
              SOURCE_IP,
              USER_AGENT,
              CONTENT_SHA256,
              VERSION_ID,
              PREFIX,
              DELIMITER,
              MAX_KEYS,
              ACL,
              GRANT_FULL_CONTROL,
              GRANT_READ,
              GRANT_READ_ACP,
              GRANT_WRITE,
              GRANT_WRITE_ACP,
              LOCATION_CONSTRAINT,
              OBJECT_OWNERSHIP,
              COPY_SOURCE,
              METADATA_DIRECTIVE,
              STORAGE_CLASS,
              ENCRYPTION,
              ENCRYPTION_KEY,
              CUSTOMER_ALGORITHM,
              WEBSITE_REDIRECT,
              IF_MATCH,
              IF_NONE_MATCH,
              REQUEST_TAG,
              REQUEST_TAG_KEYS,
              BUCKET_REQUEST_TAG,
              BUCKET_REQUEST_TAG_KEYS,
              LOCK_MODE,
              LOCK_RETAIN_UNTIL,
              LOCK_REMAINING_DAYS,
              LOCK_LEGAL_HOLD ->
              true;
        };
  }

  /**
   * Returns true if requests for an S3 action can have a key. Actions without an operation of their
   * own count as having all keys.
   *
   * @param key in lower case
   */
  public static boolean isSuppliedFor(String action, String key) {
    var operations =
        Arrays.stream(S3Operation.values())
            .filter(each -> each.action().equals(action) || each.versionAction().equals(action))
            .toList();
    var row = find(key);
    return row.isEmpty()
        ? !OTHER_SERVICES.matcher(key).lookingAt()
        : operations.isEmpty() || !Collections.disjoint(row.get().operations, operations);
  }

  private static Optional<ConditionKey> find(String key) {
    int slash = key.indexOf('/');
    return Optional.ofNullable(BY_NAME.get(slash < 0 ? key : key.substring(0, slash + 1)));
  }

  /** Returns true for keys with the parameters of a listing, in lower case. */
  public static boolean isOfListing(String key) {
    return Stream.of(PREFIX, DELIMITER, MAX_KEYS).anyMatch(row -> lower(row.label).equals(key));
  }

  private static String lower(String text) {
    return Texts.lowerCase(text);
  }

  // Sets of operations.

  private static Set<S3Operation> all() {
    return Collections.unmodifiableSet(EnumSet.allOf(S3Operation.class));
  }

  private static Set<S3Operation> listings(S3Operation... more) {
    return union(EnumSet.of(LIST_OBJECTS, LIST_OBJECTS_V2, LIST_OBJECT_VERSIONS), more);
  }

  /** Returns the operations that write an object or a part of it, and {@code more}. */
  private static Set<S3Operation> writes(S3Operation... more) {
    var operations = EnumSet.of(PUT_OBJECT, POST_OBJECT, COPY_OBJECT, CREATE_MULTIPART_UPLOAD);
    operations.addAll(Attributes.OF_UPLOAD);
    return union(operations, more);
  }

  /** Returns the operations that set an ACL. */
  private static Set<S3Operation> acls() {
    return writes(CREATE_BUCKET, PUT_BUCKET_ACL, PUT_OBJECT_ACL);
  }

  private static Set<S3Operation> union(EnumSet<S3Operation> operations, S3Operation... more) {
    operations.addAll(List.of(more));
    return Collections.unmodifiableSet(operations);
  }

  // Values.

  private static Values one(Function<ConditionSource, String> value) {
    return (source, key) -> List.of(value.apply(source));
  }

  private static Values optional(Function<ConditionSource, Optional<String>> value) {
    return (source, key) -> value.apply(source).map(List::of).orElse(List.of());
  }

  private static Values header(String name) {
    return optional(source -> source.headers().first(name));
  }

  /** Returns the status of a legal hold as it is stored, so that no spelling evades a policy. */
  private static Optional<String> legalHold(ConditionSource source) {
    return attributes(source)
        .first("x-amz-object-lock-legal-hold")
        .map(status -> Texts.upperCase(status));
  }

  /** Returns a condition of the request, or else of the upload that it completes. */
  private static Values condition(String name) {
    return optional(
        source -> source.headers().first(name).or(() -> attributes(source).first(name)));
  }

  /** Returns the grantees in all lines of a header, because the ACL gets them all. */
  private static Values grantees(String name) {
    return optional(source ->
        Optional.of(attributes(source).all(name))
            .filter(lines -> !lines.isEmpty())
            .map(lines -> String.join(",", lines)));
  }

  /** Returns an attribute of the written object, which a request can set by a header. */
  private static Values attribute(String name) {
    return optional(source -> attributes(source).first(name));
  }

  /**
   * Returns the headers with the attributes of the written object. Clients send them when they
   * create a multipart upload, and not with its parts.
   */
  private static Headers attributes(ConditionSource source) {
    return Attributes.OF_UPLOAD.contains(source.operation())
        ? source.resource().uploadHeaders()
        : source.headers();
  }

  /** Returns the headers of a new upload that policies test for its parts, too. */
  public static List<Header> attributesOfUpload(Headers request) {
    return ATTRIBUTES.stream()
        .flatMap(name -> request.all(name).stream().map(value -> new Header(name, value)))
        .toList();
  }

  private static Values query(String name) {
    return optional(source -> source.query().first(name));
  }

  /** Returns a value that only authenticated requests have. */
  private static Values authenticated(Function<Principal.Authenticated, String> value) {
    return optional(source -> authenticated(source).map(value));
  }

  /** Returns a value that only signed requests have. */
  private static Values signature(BiFunction<ConditionSource, Signature, String> value) {
    return optional(
        source -> source.origin().signature().map(signature -> value.apply(source, signature)));
  }

  private static Optional<Principal.Authenticated> authenticated(ConditionSource source) {
    return source.principal() instanceof Principal.Authenticated authenticated
        ? Optional.of(authenticated)
        : Optional.empty();
  }

  private static Optional<Principal.Service> service(ConditionSource source) {
    return source.principal() instanceof Principal.Service service
        ? Optional.of(service)
        : Optional.empty();
  }

  private static Optional<KeyHolder> holder(ConditionSource source) {
    return authenticated(source).map(Principal.Authenticated::holder);
  }

  private static Optional<String> organization(ConditionSource source) {
    return holder(source)
        .map(holder -> holder.controls().organization())
        .filter(id -> !id.isEmpty());
  }

  private static String principalType(ConditionSource source) {
    return holder(source).map(KeyHolder::type).orElse("Anonymous");
  }

  private static List<String> principalTag(ConditionSource source, String key) {
    return holder(source).map(holder -> holder.tagValues(key)).orElse(List.of());
  }

  /** Returns the values of a claim of the token with which the principal logged in. */
  private static List<String> claim(ConditionSource source, String key) {
    return holder(source)
        .flatMap(KeyHolder::token)
        .map(token -> token.claims().getOrDefault(key, List.of()))
        .orElse(List.of());
  }

  private static Optional<String> sourceIp(ConditionSource source) {
    return source.origin().client().map(AddressText::of);
  }

  private static Optional<String> bucketOwner(ConditionSource source) {
    return source.bucket().map(bucket -> bucket.owner().number());
  }

  private static Optional<String> region(ConditionSource source) {
    return source.operation() == CREATE_BUCKET
        ? source.headers().first(NewBucketRegion.REGION)
        : source.bucket().map(Bucket::region);
  }

  private static String authType(ConditionSource source, Signature signature) {
    return switch (signature.place()) {
      case HEADER -> "REST-HEADER";
      case QUERY -> "REST-QUERY-STRING";
      case FORM -> "POST";
    };
  }

  /** Returns the age in milliseconds. A signature without a date counts as infinitely old. */
  private static String signatureAge(ConditionSource source, Signature signature) {
    return signature
        .signedAt()
        .map(signedAt -> Math.max(0, Duration.between(signedAt, source.now()).toMillis()))
        .orElse(Long.MAX_VALUE)
        .toString();
  }

  /**
   * Returns the source as {@code bucket/key}. Clients may add a slash in front, a version behind,
   * and escapes; none of them may avoid a condition.
   */
  private static Optional<String> copySource(ConditionSource source) {
    return source
        .headers()
        .first(CopySource.HEADER)
        .map(value -> CopySource.parse(CopySource.HEADER, value))
        .map(copySource -> copySource.bucket() + "/" + copySource.key().value());
  }

  private static boolean createsObject(S3Operation operation) {
    return switch (operation) {
      case PUT_OBJECT, POST_OBJECT, COPY_OBJECT, COMPLETE_MULTIPART_UPLOAD -> true;
      default -> false;
    };
  }

  private static List<Tag> tags(ConditionSource source) {
    return ObjectTags.ofHeader(attributes(source));
  }

  private static List<String> tagValues(ConditionSource source, String key) {
    return valuesOf(tags(source), key);
  }

  /** Returns the values of all tags whose key matches; names of condition keys ignore case. */
  private static List<String> valuesOf(List<Tag> tags, String key) {
    var tagKey = key.substring(key.indexOf('/') + 1);
    return tags.stream().filter(tag -> lower(tag.key()).equals(tagKey)).map(Tag::value).toList();
  }

  /**
   * Returns the days until the requested date, rounded up. A malformed date is returned unchanged,
   * so that no condition on numbers allows it.
   */
  private static Optional<String> remainingDays(ConditionSource source) {
    return attributes(source)
        .first("x-amz-object-lock-retain-until-date")
        .map(text ->
            HttpDates.parseXml(text)
                .map(date -> Long.toString(daysBetween(source.now(), date)))
                .orElse(text));
  }

  private static long daysBetween(Instant from, Instant to) {
    return Math.ceilDiv(Duration.between(from, to).toSeconds(), Duration.ofDays(1).toSeconds());
  }
}
