package ninebark.gateway.protocol.request;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.message.S3Name;
import ninebark.storagenode.text.Texts;

/**
 * The table of all operations: 115 from the S3 model, 6 from S3 Control, the browser form, the CORS
 * preflight, four of MinIO, and three of Ninebark. Each row defines how requests are recognized,
 * the required IAM action and resource, and the name in metrics and logs. Requests that match no
 * row are refused.
 */
// The lists and sets are immutable, but the checker cannot detect that.
@SuppressWarnings("ImmutableEnumChecker")
public enum S3Operation {
  // Buckets.
  LIST_BUCKETS(
      "GET /", "s3:ListAllMyBuckets", "max-buckets continuation-token prefix bucket-region"),
  CREATE_BUCKET("PUT /bucket", "s3:CreateBucket"),
  DELETE_BUCKET("DELETE /bucket", "s3:DeleteBucket"),
  HEAD_BUCKET("HEAD /bucket", "s3:ListBucket"),
  GET_BUCKET_LOCATION("GET /bucket?location", "s3:GetBucketLocation"),
  LIST_DIRECTORY_BUCKETS(
      "GET /?max-directory-buckets", "s3:ListAllMyDirectoryBuckets", "continuation-token"),
  CREATE_SESSION("GET /bucket?session", "s3:CreateSession"),
  // Objects.
  PUT_OBJECT("PUT /bucket/key", "s3:PutObject"),
  GET_OBJECT("GET /bucket/key", "s3:GetObject", "versionId partNumber"),
  HEAD_OBJECT("HEAD /bucket/key", "s3:GetObject", "versionId partNumber"),
  DELETE_OBJECT("DELETE /bucket/key", "s3:DeleteObject", "versionId"),
  DELETE_OBJECTS("POST /bucket?delete", "s3:DeleteObject"),
  COPY_OBJECT("PUT /bucket/key x-amz-copy-source", "s3:PutObject"),
  GET_OBJECT_ATTRIBUTES("GET /bucket/key?attributes", "s3:GetObjectAttributes", "versionId"),
  RENAME_OBJECT("PUT /bucket/key?renameObject", "s3:RenameObject"),
  RESTORE_OBJECT("POST /bucket/key?restore", "s3:RestoreObject", "versionId"),
  UPDATE_OBJECT_ENCRYPTION("PUT /bucket/key?encryption", "s3:UpdateObjectEncryption", "versionId"),
  SELECT_OBJECT_CONTENT("POST /bucket/key?select&select-type=2", "s3:GetObject"),
  GET_OBJECT_TORRENT("GET /bucket/key?torrent", "s3:GetObjectTorrent"),
  WRITE_GET_OBJECT_RESPONSE("POST * x-amz-request-route", "s3:WriteGetObjectResponse"),
  // Listings.
  LIST_OBJECTS("GET /bucket", "s3:ListBucket", "delimiter encoding-type marker max-keys prefix"),
  LIST_OBJECTS_V2(
      "GET /bucket?list-type=2",
      "s3:ListBucket",
      "delimiter encoding-type max-keys prefix continuation-token fetch-owner start-after"),
  LIST_OBJECT_VERSIONS(
      "GET /bucket?versions",
      "s3:ListBucketVersions",
      "delimiter encoding-type key-marker max-keys prefix version-id-marker"),
  // Multipart uploads.
  CREATE_MULTIPART_UPLOAD("POST /bucket/key?uploads", "s3:PutObject"),
  UPLOAD_PART("PUT /bucket/key?partNumber&uploadId", "s3:PutObject"),
  UPLOAD_PART_COPY("PUT /bucket/key?partNumber&uploadId x-amz-copy-source", "s3:PutObject"),
  COMPLETE_MULTIPART_UPLOAD("POST /bucket/key?uploadId", "s3:PutObject"),
  ABORT_MULTIPART_UPLOAD("DELETE /bucket/key?uploadId", "s3:AbortMultipartUpload"),
  LIST_PARTS(
      "GET /bucket/key?uploadId", "s3:ListMultipartUploadParts", "max-parts part-number-marker"),
  GET_PART("GET /bucket/key?part&partNumber&uploadId", "s3:GetObject"),
  LIST_MULTIPART_UPLOADS(
      "GET /bucket?uploads",
      "s3:ListBucketMultipartUploads",
      "delimiter encoding-type key-marker max-uploads prefix upload-id-marker"),
  // Versioning and Object Lock.
  GET_BUCKET_VERSIONING("GET /bucket?versioning", "s3:GetBucketVersioning"),
  PUT_BUCKET_VERSIONING("PUT /bucket?versioning", "s3:PutBucketVersioning"),
  GET_OBJECT_LOCK_CONFIGURATION("GET /bucket?object-lock", "s3:GetBucketObjectLockConfiguration"),
  PUT_OBJECT_LOCK_CONFIGURATION("PUT /bucket?object-lock", "s3:PutBucketObjectLockConfiguration"),
  GET_OBJECT_RETENTION("GET /bucket/key?retention", "s3:GetObjectRetention", "versionId"),
  PUT_OBJECT_RETENTION("PUT /bucket/key?retention", "s3:PutObjectRetention", "versionId"),
  GET_OBJECT_LEGAL_HOLD("GET /bucket/key?legal-hold", "s3:GetObjectLegalHold", "versionId"),
  PUT_OBJECT_LEGAL_HOLD("PUT /bucket/key?legal-hold", "s3:PutObjectLegalHold", "versionId"),
  // Tags.
  GET_OBJECT_TAGGING("GET /bucket/key?tagging", "s3:GetObjectTagging", "versionId"),
  PUT_OBJECT_TAGGING("PUT /bucket/key?tagging", "s3:PutObjectTagging", "versionId"),
  DELETE_OBJECT_TAGGING("DELETE /bucket/key?tagging", "s3:DeleteObjectTagging", "versionId"),
  GET_BUCKET_TAGGING("GET /bucket?tagging", "s3:GetBucketTagging"),
  PUT_BUCKET_TAGGING("PUT /bucket?tagging", "s3:PutBucketTagging"),
  DELETE_BUCKET_TAGGING("DELETE /bucket?tagging", "s3:PutBucketTagging"),
  // Annotations.
  PUT_OBJECT_ANNOTATION(
      "PUT /bucket/key?annotation", "s3:PutObjectAnnotation", "annotationName versionId"),
  GET_OBJECT_ANNOTATION(
      "GET /bucket/key?annotation&annotationName", "s3:GetObjectAnnotation", "versionId"),
  LIST_OBJECT_ANNOTATIONS(
      "GET /bucket/key?annotation",
      "s3:ListObjectAnnotations",
      "versionId continuation-token max-annotation-results annotation-prefix"),
  DELETE_OBJECT_ANNOTATION(
      "DELETE /bucket/key?annotation", "s3:DeleteObjectAnnotation", "annotationName versionId"),
  // Access control.
  GET_BUCKET_POLICY("GET /bucket?policy", "s3:GetBucketPolicy"),
  PUT_BUCKET_POLICY("PUT /bucket?policy", "s3:PutBucketPolicy"),
  DELETE_BUCKET_POLICY("DELETE /bucket?policy", "s3:DeleteBucketPolicy"),
  GET_BUCKET_POLICY_STATUS("GET /bucket?policyStatus", "s3:GetBucketPolicyStatus"),
  GET_PUBLIC_ACCESS_BLOCK("GET /bucket?publicAccessBlock", "s3:GetBucketPublicAccessBlock"),
  PUT_PUBLIC_ACCESS_BLOCK("PUT /bucket?publicAccessBlock", "s3:PutBucketPublicAccessBlock"),
  DELETE_PUBLIC_ACCESS_BLOCK("DELETE /bucket?publicAccessBlock", "s3:PutBucketPublicAccessBlock"),
  GET_BUCKET_OWNERSHIP_CONTROLS("GET /bucket?ownershipControls", "s3:GetBucketOwnershipControls"),
  PUT_BUCKET_OWNERSHIP_CONTROLS("PUT /bucket?ownershipControls", "s3:PutBucketOwnershipControls"),
  DELETE_BUCKET_OWNERSHIP_CONTROLS(
      "DELETE /bucket?ownershipControls", "s3:PutBucketOwnershipControls"),
  GET_BUCKET_ACL("GET /bucket?acl", "s3:GetBucketAcl"),
  PUT_BUCKET_ACL("PUT /bucket?acl", "s3:PutBucketAcl"),
  GET_OBJECT_ACL("GET /bucket/key?acl", "s3:GetObjectAcl", "versionId"),
  PUT_OBJECT_ACL("PUT /bucket/key?acl", "s3:PutObjectAcl", "versionId"),
  GET_BUCKET_ABAC("GET /bucket?abac", "s3:GetBucketAbac"),
  PUT_BUCKET_ABAC("PUT /bucket?abac", "s3:PutBucketAbac"),
  // CORS and websites.
  GET_BUCKET_CORS("GET /bucket?cors", "s3:GetBucketCORS"),
  PUT_BUCKET_CORS("PUT /bucket?cors", "s3:PutBucketCORS"),
  DELETE_BUCKET_CORS("DELETE /bucket?cors", "s3:PutBucketCORS"),
  GET_BUCKET_WEBSITE("GET /bucket?website", "s3:GetBucketWebsite"),
  PUT_BUCKET_WEBSITE("PUT /bucket?website", "s3:PutBucketWebsite"),
  DELETE_BUCKET_WEBSITE("DELETE /bucket?website", "s3:DeleteBucketWebsite"),
  // Encryption.
  GET_BUCKET_ENCRYPTION("GET /bucket?encryption", "s3:GetEncryptionConfiguration"),
  PUT_BUCKET_ENCRYPTION("PUT /bucket?encryption", "s3:PutEncryptionConfiguration"),
  DELETE_BUCKET_ENCRYPTION("DELETE /bucket?encryption", "s3:PutEncryptionConfiguration"),
  // Lifecycle and storage tiers.
  GET_BUCKET_LIFECYCLE_CONFIGURATION("GET /bucket?lifecycle", "s3:GetLifecycleConfiguration"),
  PUT_BUCKET_LIFECYCLE_CONFIGURATION("PUT /bucket?lifecycle", "s3:PutLifecycleConfiguration"),
  DELETE_BUCKET_LIFECYCLE("DELETE /bucket?lifecycle", "s3:PutLifecycleConfiguration"),
  GET_BUCKET_DEFAULT_STORAGE_CLASS(
      "GET /bucket?default-storage-class", "s3:GetBucketDefaultStorageClass"),
  PUT_BUCKET_DEFAULT_STORAGE_CLASS(
      "PUT /bucket?default-storage-class", "s3:PutBucketDefaultStorageClass"),
  GET_BUCKET_INTELLIGENT_TIERING_CONFIGURATION(
      "GET /bucket?intelligent-tiering&id", "s3:GetIntelligentTieringConfiguration"),
  PUT_BUCKET_INTELLIGENT_TIERING_CONFIGURATION(
      "PUT /bucket?intelligent-tiering&id", "s3:PutIntelligentTieringConfiguration"),
  DELETE_BUCKET_INTELLIGENT_TIERING_CONFIGURATION(
      "DELETE /bucket?intelligent-tiering&id", "s3:PutIntelligentTieringConfiguration"),
  LIST_BUCKET_INTELLIGENT_TIERING_CONFIGURATIONS(
      "GET /bucket?intelligent-tiering",
      "s3:GetIntelligentTieringConfiguration",
      "continuation-token"),
  // Notifications, replication and logging.
  GET_BUCKET_NOTIFICATION_CONFIGURATION("GET /bucket?notification", "s3:GetBucketNotification"),
  PUT_BUCKET_NOTIFICATION_CONFIGURATION("PUT /bucket?notification", "s3:PutBucketNotification"),
  GET_BUCKET_REPLICATION("GET /bucket?replication", "s3:GetReplicationConfiguration"),
  PUT_BUCKET_REPLICATION("PUT /bucket?replication", "s3:PutReplicationConfiguration"),
  DELETE_BUCKET_REPLICATION("DELETE /bucket?replication", "s3:PutReplicationConfiguration"),
  GET_BUCKET_LOGGING("GET /bucket?logging", "s3:GetBucketLogging"),
  PUT_BUCKET_LOGGING("PUT /bucket?logging", "s3:PutBucketLogging"),
  // Inventory, metrics, analytics and metadata tables.
  GET_BUCKET_INVENTORY_CONFIGURATION("GET /bucket?inventory&id", "s3:GetInventoryConfiguration"),
  PUT_BUCKET_INVENTORY_CONFIGURATION("PUT /bucket?inventory&id", "s3:PutInventoryConfiguration"),
  DELETE_BUCKET_INVENTORY_CONFIGURATION(
      "DELETE /bucket?inventory&id", "s3:PutInventoryConfiguration"),
  LIST_BUCKET_INVENTORY_CONFIGURATIONS(
      "GET /bucket?inventory", "s3:GetInventoryConfiguration", "continuation-token"),
  GET_BUCKET_METRICS_CONFIGURATION("GET /bucket?metrics&id", "s3:GetMetricsConfiguration"),
  PUT_BUCKET_METRICS_CONFIGURATION("PUT /bucket?metrics&id", "s3:PutMetricsConfiguration"),
  DELETE_BUCKET_METRICS_CONFIGURATION("DELETE /bucket?metrics&id", "s3:PutMetricsConfiguration"),
  LIST_BUCKET_METRICS_CONFIGURATIONS(
      "GET /bucket?metrics", "s3:GetMetricsConfiguration", "continuation-token"),
  GET_BUCKET_ANALYTICS_CONFIGURATION("GET /bucket?analytics&id", "s3:GetAnalyticsConfiguration"),
  PUT_BUCKET_ANALYTICS_CONFIGURATION("PUT /bucket?analytics&id", "s3:PutAnalyticsConfiguration"),
  DELETE_BUCKET_ANALYTICS_CONFIGURATION(
      "DELETE /bucket?analytics&id", "s3:PutAnalyticsConfiguration"),
  LIST_BUCKET_ANALYTICS_CONFIGURATIONS(
      "GET /bucket?analytics", "s3:GetAnalyticsConfiguration", "continuation-token"),
  CREATE_BUCKET_METADATA_CONFIGURATION(
      "POST /bucket?metadataConfiguration", "s3:CreateBucketMetadataTableConfiguration"),
  GET_BUCKET_METADATA_CONFIGURATION(
      "GET /bucket?metadataConfiguration", "s3:GetBucketMetadataTableConfiguration"),
  DELETE_BUCKET_METADATA_CONFIGURATION(
      "DELETE /bucket?metadataConfiguration", "s3:DeleteBucketMetadataTableConfiguration"),
  CREATE_BUCKET_METADATA_TABLE_CONFIGURATION(
      "POST /bucket?metadataTable", "s3:CreateBucketMetadataTableConfiguration"),
  GET_BUCKET_METADATA_TABLE_CONFIGURATION(
      "GET /bucket?metadataTable", "s3:GetBucketMetadataTableConfiguration"),
  DELETE_BUCKET_METADATA_TABLE_CONFIGURATION(
      "DELETE /bucket?metadataTable", "s3:DeleteBucketMetadataTableConfiguration"),
  UPDATE_BUCKET_METADATA_INVENTORY_TABLE_CONFIGURATION(
      "PUT /bucket?metadataInventoryTable", "s3:UpdateBucketMetadataInventoryTableConfiguration"),
  UPDATE_BUCKET_METADATA_JOURNAL_TABLE_CONFIGURATION(
      "PUT /bucket?metadataJournalTable", "s3:UpdateBucketMetadataJournalTableConfiguration"),
  UPDATE_BUCKET_METADATA_ANNOTATION_TABLE_CONFIGURATION(
      "PUT /bucket?metadataAnnotationTable", "s3:UpdateBucketMetadataAnnotationTableConfiguration"),
  // Payment and acceleration.
  GET_BUCKET_REQUEST_PAYMENT("GET /bucket?requestPayment", "s3:GetBucketRequestPayment"),
  PUT_BUCKET_REQUEST_PAYMENT("PUT /bucket?requestPayment", "s3:PutBucketRequestPayment"),
  GET_BUCKET_ACCELERATE_CONFIGURATION("GET /bucket?accelerate", "s3:GetAccelerateConfiguration"),
  PUT_BUCKET_ACCELERATE_CONFIGURATION("PUT /bucket?accelerate", "s3:PutAccelerateConfiguration"),
  // S3 Control: the settings of an account, and tags of buckets by their ARN.
  GET_ACCOUNT_PUBLIC_ACCESS_BLOCK("GET / x-amz-account-id", "s3:GetAccountPublicAccessBlock"),
  PUT_ACCOUNT_PUBLIC_ACCESS_BLOCK("PUT / x-amz-account-id", "s3:PutAccountPublicAccessBlock"),
  DELETE_ACCOUNT_PUBLIC_ACCESS_BLOCK("DELETE / x-amz-account-id", "s3:PutAccountPublicAccessBlock"),
  LIST_TAGS_FOR_RESOURCE("GET /bucket x-amz-account-id", "s3:ListTagsForResource"),
  TAG_RESOURCE("POST /bucket x-amz-account-id", "s3:TagResource"),
  UNTAG_RESOURCE("DELETE /bucket x-amz-account-id", "s3:UntagResource"),
  // Not part of a model.
  PREFLIGHT("OPTIONS *", "s3:GetBucketCORS"),
  POST_OBJECT("POST /bucket", "s3:PutObject"),
  LISTEN_BUCKET_NOTIFICATION("GET /bucket?events", "s3:ListenBucketNotification"),
  GET_BUCKET_REPLICATION_METRICS(
      "GET /bucket?replication-metrics", "s3:GetReplicationConfiguration"),
  GET_BUCKET_REPLICATION_RESYNC(
      "GET /bucket?replication-reset-status", "s3:GetReplicationConfiguration", "arn"),
  PUT_BUCKET_REPLICATION_RESYNC(
      "PUT /bucket?replication-reset", "s3:PutReplicationConfiguration", "arn reset-id older-than"),
  COMPARE_VERSIONS("POST /bucket?replication-compare", "s3:ListBucketVersions"),
  RESTORE_VERSIONS("POST /bucket?restore-versions", "s3:PutObject"),
  STORE_VERSIONS("POST /bucket?store-versions", "s3:PutObject");

  /** The header with the number of the account in requests to S3 Control. */
  public static final String ACCOUNT_HEADER = "x-amz-account-id";

  /** The HTTP methods of S3. */
  public enum Method {
    GET,
    HEAD,
    PUT,
    POST,
    DELETE,
    OPTIONS
  }

  /** The resource that an operation acts on and is authorized for. */
  public enum Resource {
    SERVICE,
    BUCKET,
    OBJECT,
    /** A bucket or an object. */
    ANY
  }

  private final String label;
  private final Method method;
  private final Resource resource;
  private final String action;
  private final List<String> query;
  private final List<String> headers;
  private final Set<String> selectors;
  private final Set<String> supported;

  S3Operation(String request, String action) {
    this(request, action, "");
  }

  /**
   * @param request the method, the resource with the required query parameters, and the required
   *     header, if there is one
   * @param parameters the names of optional query parameters that other operations may not support
   */
  S3Operation(String request, String action, String parameters) {
    var parts = List.of(request.replace('?', ' ').split(" ", -1));
    this.label = S3Name.of(this);
    this.method = Method.valueOf(parts.get(0));
    this.resource =
        switch (parts.get(1)) {
          case "/" -> Resource.SERVICE;
          case "/bucket" -> Resource.BUCKET;
          case "/bucket/key" -> Resource.OBJECT;
          default -> Resource.ANY;
        };
    this.action = action;
    boolean hasQuery = request.indexOf('?') >= 0;
    this.query = hasQuery ? List.of(parts.get(2).split("&", -1)) : List.of();
    this.headers = parts.subList(hasQuery ? 3 : 2, parts.size());
    this.selectors =
        query.stream()
            .map(condition -> Texts.before('=', condition))
            .collect(Collectors.toUnmodifiableSet());
    this.supported =
        Stream.concat(selectors.stream(), Arrays.stream(parameters.split(" ", -1)))
            .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns true for the operations of S3 Control. */
  boolean isOfControl() {
    return headers.contains(ACCOUNT_HEADER);
  }

  /** Returns S3's name of the operation, which is also used in metrics and logs. */
  public String label() {
    return label;
  }

  public Method method() {
    return method;
  }

  public Resource resource() {
    return resource;
  }

  /** Returns the required IAM action. */
  public String action() {
    return action;
  }

  /**
   * Returns the required IAM action for requests that name a version. IAM has separate actions for
   * some operations.
   */
  public String versionAction() {
    return switch (this) {
      case GET_OBJECT, HEAD_OBJECT -> "s3:GetObjectVersion";
      case DELETE_OBJECT, DELETE_OBJECTS -> "s3:DeleteObjectVersion";
      case GET_OBJECT_ATTRIBUTES -> "s3:GetObjectVersionAttributes";
      case GET_OBJECT_TORRENT -> "s3:GetObjectVersionTorrent";
      case GET_OBJECT_TAGGING -> "s3:GetObjectVersionTagging";
      case PUT_OBJECT_TAGGING -> "s3:PutObjectVersionTagging";
      case DELETE_OBJECT_TAGGING -> "s3:DeleteObjectVersionTagging";
      case GET_OBJECT_ANNOTATION -> "s3:GetObjectVersionAnnotation";
      case PUT_OBJECT_ANNOTATION -> "s3:PutObjectVersionAnnotation";
      case DELETE_OBJECT_ANNOTATION -> "s3:DeleteObjectVersionAnnotation";
      case LIST_OBJECT_ANNOTATIONS -> "s3:ListObjectVersionAnnotations";
      case GET_OBJECT_ACL -> "s3:GetObjectVersionAcl";
      case PUT_OBJECT_ACL -> "s3:PutObjectVersionAcl";
      default -> action;
    };
  }

  /** Returns true if the operation can read a bucket as it was at a moment. */
  public boolean canReadPast() {
    return switch (this) {
      case GET_OBJECT,
          HEAD_OBJECT,
          GET_OBJECT_ATTRIBUTES,
          GET_OBJECT_TAGGING,
          LIST_OBJECTS,
          LIST_OBJECTS_V2,
          HEAD_BUCKET,
          GET_BUCKET_LOCATION ->
          true;
      default -> false;
    };
  }

  /**
   * Returns the IAM action that a request for the past of a bucket requires beside {@link #action}:
   * the one for reading or listing versions.
   */
  public String pastAction() {
    return switch (this) {
      case LIST_OBJECTS, LIST_OBJECTS_V2 -> LIST_OBJECT_VERSIONS.action;
      default -> versionAction();
    };
  }

  /** Returns true if the bucket must exist. */
  public boolean needsBucket() {
    return resource != Resource.SERVICE && this != CREATE_BUCKET;
  }

  /**
   * Returns true if the handler authorizes the request, because a policy can test what the body
   * contains: the keys to delete, tags, retention. Without a policy, the body does not matter. A
   * list of buckets can be limited to some.
   */
  public boolean isAuthorizedByHandler() {
    return switch (this) {
      case LIST_BUCKETS,
          CREATE_BUCKET,
          PUT_BUCKET_TAGGING,
          TAG_RESOURCE,
          UNTAG_RESOURCE,
          DELETE_OBJECTS,
          RESTORE_VERSIONS,
          STORE_VERSIONS,
          PUT_OBJECT_TAGGING,
          PUT_OBJECT_RETENTION,
          PUT_OBJECT_LEGAL_HOLD ->
          true;
      default -> false;
    };
  }

  /** Returns true if the operation reads an object. */
  public boolean isRead() {
    return resource == Resource.OBJECT && (method == Method.GET || method == Method.HEAD);
  }

  /** Returns true if the operation may change objects or uploads. */
  public boolean changesObjects() {
    return switch (this) {
      case DELETE_OBJECTS, RESTORE_VERSIONS, STORE_VERSIONS, POST_OBJECT -> true;
      case SELECT_OBJECT_CONTENT -> false;
      default -> resource == Resource.OBJECT && !isRead();
    };
  }

  /**
   * Returns true if the operation sends a setting for an existing bucket, or the ACL of an object.
   */
  public boolean sendsSetting() {
    return switch (this) {
      case PUT_OBJECT_ACL, TAG_RESOURCE -> true;
      case CREATE_BUCKET -> false;
      default -> resource == Resource.BUCKET && method == Method.PUT;
    };
  }

  /** Returns true if the operation uploads or copies the data of one object or part. */
  public boolean transfersOneObject() {
    return switch (this) {
      case PUT_OBJECT, POST_OBJECT, COPY_OBJECT, UPLOAD_PART, UPLOAD_PART_COPY -> true;
      default -> false;
    };
  }

  /** Returns true if the operation may take long to respond. */
  public boolean mayBeSlow() {
    return switch (this) {
      case COPY_OBJECT, UPLOAD_PART_COPY, COMPLETE_MULTIPART_UPLOAD -> true;
      default -> false;
    };
  }

  /** Returns the query parameters that select this row, as {@code name} or {@code name=value}. */
  public List<String> requiredQuery() {
    return query;
  }

  public List<String> headers() {
    return headers;
  }

  /** Returns the names of the query parameters that select this row. */
  public Set<String> selectors() {
    return selectors;
  }

  boolean matches(
      Address address, Method requestMethod, QueryParameters parameters, Headers requestHeaders) {
    if (method != requestMethod
        || isOfControl() != address.isOfControl()
        || (resource != address.resource() && resource != Resource.ANY)) {
      return false;
    }
    if (parameters.isEmpty() && !query.isEmpty()) {
      return false;
    }
    for (var condition : query) {
      int equals = condition.indexOf('=');
      var found = parameters.first(equals < 0 ? condition : condition.substring(0, equals));
      if (found.isEmpty()
          || (equals >= 0 && !found.get().equals(condition.substring(equals + 1)))) {
        return false;
      }
    }
    for (var header : headers) {
      if (!requestHeaders.has(header)) {
        return false;
      }
    }
    return true;
  }

  /** Returns true if the operation supports this query parameter. */
  public boolean accepts(String parameter) {
    return supported.contains(parameter);
  }
}
