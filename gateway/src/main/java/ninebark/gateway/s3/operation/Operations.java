package ninebark.gateway.s3.operation;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.AbacStatus;
import ninebark.gateway.protocol.document.BucketEncryption;
import ninebark.gateway.protocol.document.CorsDocument;
import ninebark.gateway.protocol.document.InventoryDocument;
import ninebark.gateway.protocol.document.LifecycleDocument;
import ninebark.gateway.protocol.document.ObjectOwnership;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.gateway.protocol.document.TagSet;
import ninebark.gateway.protocol.document.TieringDocument;
import ninebark.gateway.protocol.document.WebsiteDocument;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.origin.ObjectFetcher;

/**
 * The handlers of all operations. Operations without one are answered with {@code NotImplemented}.
 */
public final class Operations {
  private final Map<S3Operation, Operation> handlers = new EnumMap<>(S3Operation.class);

  /**
   * @param fetcher for requests that concern buckets with an origin
   * @param extensions the handlers that higher packages add, such as those for MinIO's clients
   */
  public Operations(
      Backend backend, Optional<ObjectFetcher> fetcher, Map<S3Operation, Operation> extensions) {
    handlers.putAll(extensions);
    for (var operation : S3Operation.values()) {
      handler(operation, backend, fetcher).ifPresent(handler -> handlers.put(operation, handler));
    }
  }

  public Optional<Operation> of(S3Operation operation) {
    return Optional.ofNullable(handlers.get(operation));
  }

  private static Optional<Operation> handler(
      S3Operation operation, Backend backend, Optional<ObjectFetcher> fetcher) {
    var annotations = new ObjectAnnotations(backend);
    var lifecycle = new BucketLifecycle(backend);
    var lock = new ObjectLockConfiguration(backend);
    var settings = new BucketSettings(backend);
    var inventories =
        new IdentifiedConfigurations(
            backend,
            InventoryDocument.FAMILY,
            "ListInventoryConfigurationsResult",
            new BucketInventory(backend)::checkTarget);
    var tiering =
        new IdentifiedConfigurations(
            backend,
            TieringDocument.FAMILY,
            "ListBucketIntelligentTieringConfigurationsOutput",
            (_, _) -> {});
    return Optional.ofNullable(
        switch (operation) {
          // Buckets.
          case LIST_BUCKETS -> new ListBuckets(backend);
          case CREATE_BUCKET -> new CreateBucket(backend);
          case DELETE_BUCKET -> new DeleteBucket(backend);
          case HEAD_BUCKET -> new HeadBucket();
          case GET_BUCKET_LOCATION -> new GetBucketLocation();
          case LIST_OBJECTS -> new ListObjects(backend)::list;
          case LIST_OBJECTS_V2 -> new ListObjects(backend)::listV2;
          case LIST_OBJECT_VERSIONS -> new ListObjectVersions(backend);
          case PREFLIGHT -> new Preflight(backend);

          // Objects.
          case PUT_OBJECT -> ExtractArchive.orPutObject(backend);
          case POST_OBJECT -> new PostObject(backend);
          case GET_OBJECT -> new GetObject(backend, fetcher, true);
          case HEAD_OBJECT -> new GetObject(backend, fetcher, false);
          case DELETE_OBJECT -> new DeleteObject(backend);
          case DELETE_OBJECTS -> new DeleteObjects(backend);
          case COPY_OBJECT -> new CopyObject(backend);
          case COMPARE_VERSIONS -> new CompareVersions(backend);
          case RESTORE_VERSIONS -> new RestoreVersions(backend);
          case STORE_VERSIONS -> new StoreVersions(backend);
          case RESTORE_OBJECT -> new RestoreObject(backend);
          case RENAME_OBJECT -> new RenameObject(backend);
          case GET_OBJECT_ATTRIBUTES -> new GetObjectAttributes(backend);
          case GET_OBJECT_ACL -> new ObjectAcl(backend)::get;
          case PUT_OBJECT_ACL -> new ObjectAcl(backend)::put;
          case GET_OBJECT_TAGGING -> new ObjectTagging(backend)::get;
          case PUT_OBJECT_TAGGING -> new ObjectTagging(backend)::put;
          case DELETE_OBJECT_TAGGING -> new ObjectTagging(backend)::delete;
          case GET_OBJECT_ANNOTATION -> annotations::get;
          case PUT_OBJECT_ANNOTATION -> annotations::put;
          case DELETE_OBJECT_ANNOTATION -> annotations::delete;
          case LIST_OBJECT_ANNOTATIONS -> annotations::list;
          case GET_OBJECT_RETENTION -> new ObjectRetention(backend)::get;
          case PUT_OBJECT_RETENTION -> new ObjectRetention(backend)::put;
          case GET_OBJECT_LEGAL_HOLD -> new ObjectLegalHold(backend)::get;
          case PUT_OBJECT_LEGAL_HOLD -> new ObjectLegalHold(backend)::put;

          // Multipart uploads.
          case CREATE_MULTIPART_UPLOAD -> new CreateMultipartUpload(backend);
          case UPLOAD_PART -> new UploadPart(backend);
          case UPLOAD_PART_COPY -> new UploadPartCopy(backend);
          case COMPLETE_MULTIPART_UPLOAD -> new CompleteMultipartUpload(backend);
          case ABORT_MULTIPART_UPLOAD -> new AbortMultipartUpload(backend);
          case LIST_PARTS -> new ListParts(backend);
          case LIST_MULTIPART_UPLOADS -> new ListMultipartUploads(backend);

          // Bucket settings.
          case GET_BUCKET_VERSIONING -> new BucketVersioning(backend)::get;
          case PUT_BUCKET_VERSIONING -> new BucketVersioning(backend)::put;
          case GET_OBJECT_LOCK_CONFIGURATION -> lock::get;
          case PUT_OBJECT_LOCK_CONFIGURATION -> lock::put;
          case GET_BUCKET_ACL -> new BucketAcl(backend)::get;
          case PUT_BUCKET_ACL -> new BucketAcl(backend)::put;
          case GET_PUBLIC_ACCESS_BLOCK ->
              settings.get(
                  PublicAccessBlock.KIND, S3Error.NO_SUCH_PUBLIC_ACCESS_BLOCK_CONFIGURATION);
          case PUT_PUBLIC_ACCESS_BLOCK -> settings.put(PublicAccessBlock.KIND);
          case DELETE_PUBLIC_ACCESS_BLOCK -> settings.delete(PublicAccessBlock.KIND);
          case GET_BUCKET_OWNERSHIP_CONTROLS ->
              settings.get(ObjectOwnership.KIND, S3Error.OWNERSHIP_CONTROLS_NOT_FOUND);
          case PUT_BUCKET_OWNERSHIP_CONTROLS -> new BucketAcl(backend)::putOwnership;
          case DELETE_BUCKET_OWNERSHIP_CONTROLS -> settings.delete(ObjectOwnership.KIND);
          case GET_BUCKET_TAGGING -> settings.get(TagSet.KIND, S3Error.NO_SUCH_TAG_SET);
          case PUT_BUCKET_TAGGING -> settings::putTags;
          case DELETE_BUCKET_TAGGING -> settings.delete(TagSet.KIND);
          case GET_BUCKET_CORS ->
              settings.get(CorsDocument.KIND, S3Error.NO_SUCH_CORS_CONFIGURATION);
          case PUT_BUCKET_CORS -> settings.put(CorsDocument.KIND);
          case DELETE_BUCKET_CORS -> settings.delete(CorsDocument.KIND);
          case GET_BUCKET_WEBSITE ->
              settings.get(WebsiteDocument.KIND, S3Error.NO_SUCH_WEBSITE_CONFIGURATION);
          case PUT_BUCKET_WEBSITE -> settings.put(WebsiteDocument.KIND);
          case DELETE_BUCKET_WEBSITE -> settings.delete(WebsiteDocument.KIND);
          case GET_ACCOUNT_PUBLIC_ACCESS_BLOCK -> new AccountPublicAccessBlock(backend)::get;
          case PUT_ACCOUNT_PUBLIC_ACCESS_BLOCK -> new AccountPublicAccessBlock(backend)::put;
          case DELETE_ACCOUNT_PUBLIC_ACCESS_BLOCK -> new AccountPublicAccessBlock(backend)::delete;
          case LIST_TAGS_FOR_RESOURCE -> new ResourceTagging(backend)::list;
          case TAG_RESOURCE -> new ResourceTagging(backend)::tag;
          case UNTAG_RESOURCE -> new ResourceTagging(backend)::untag;
          case GET_BUCKET_ABAC -> settings::getAbac;
          case PUT_BUCKET_ABAC -> settings.put(AbacStatus.KIND);
          case GET_BUCKET_POLICY -> new BucketPolicy(backend)::get;
          case PUT_BUCKET_POLICY -> new BucketPolicy(backend)::put;
          case DELETE_BUCKET_POLICY -> settings.delete(Policy.KIND);
          case GET_BUCKET_POLICY_STATUS -> new BucketPolicy(backend)::getStatus;
          case GET_BUCKET_ENCRYPTION ->
              settings.getOrDefault(BucketEncryption.KIND, BucketEncryption.defaultText());
          case PUT_BUCKET_ENCRYPTION -> settings.put(BucketEncryption.KIND);
          case DELETE_BUCKET_ENCRYPTION -> settings.delete(BucketEncryption.KIND);
          case GET_BUCKET_LIFECYCLE_CONFIGURATION -> lifecycle::get;
          case PUT_BUCKET_LIFECYCLE_CONFIGURATION -> lifecycle::put;
          case DELETE_BUCKET_LIFECYCLE -> settings.delete(LifecycleDocument.KIND);
          case GET_BUCKET_DEFAULT_STORAGE_CLASS -> settings::getDefaultClass;
          case PUT_BUCKET_DEFAULT_STORAGE_CLASS -> settings::putDefaultClass;
          case GET_BUCKET_NOTIFICATION_CONFIGURATION -> new BucketNotification(backend)::get;
          case PUT_BUCKET_NOTIFICATION_CONFIGURATION -> new BucketNotification(backend)::put;
          case LISTEN_BUCKET_NOTIFICATION -> new ListenBucketNotification(backend);
          case GET_BUCKET_INTELLIGENT_TIERING_CONFIGURATION -> tiering::get;
          case PUT_BUCKET_INTELLIGENT_TIERING_CONFIGURATION -> tiering::put;
          case DELETE_BUCKET_INTELLIGENT_TIERING_CONFIGURATION -> tiering::delete;
          case LIST_BUCKET_INTELLIGENT_TIERING_CONFIGURATIONS -> tiering::page;
          case GET_BUCKET_INVENTORY_CONFIGURATION -> inventories::get;
          case PUT_BUCKET_INVENTORY_CONFIGURATION -> inventories::put;
          case DELETE_BUCKET_INVENTORY_CONFIGURATION -> inventories::delete;
          case LIST_BUCKET_INVENTORY_CONFIGURATIONS -> inventories::page;
          case GET_BUCKET_REPLICATION -> new BucketReplication(backend)::get;
          case PUT_BUCKET_REPLICATION -> new BucketReplication(backend)::put;
          case DELETE_BUCKET_REPLICATION -> new BucketReplication(backend)::delete;
          case GET_BUCKET_LOGGING -> new BucketLogging(backend)::get;
          case PUT_BUCKET_LOGGING -> new BucketLogging(backend)::put;

          // Settings with a fixed value, which clients read or set after creating a bucket.
          case GET_BUCKET_REQUEST_PAYMENT ->
              fixed("RequestPaymentConfiguration", "Payer", "BucketOwner");
          case PUT_BUCKET_REQUEST_PAYMENT ->
              settings.putFixed("RequestPaymentConfiguration", "Payer", "BucketOwner", "Requester");
          case GET_BUCKET_ACCELERATE_CONFIGURATION -> empty("AccelerateConfiguration");
          case PUT_BUCKET_ACCELERATE_CONFIGURATION ->
              settings.putFixed("AccelerateConfiguration", "Status", "Suspended", "Enabled");

          // Settings that are not implemented. Their PUT has no handler.
          case GET_BUCKET_METRICS_CONFIGURATION,
              DELETE_BUCKET_METRICS_CONFIGURATION,
              GET_BUCKET_ANALYTICS_CONFIGURATION,
              DELETE_BUCKET_ANALYTICS_CONFIGURATION ->
              none(S3Error.NO_SUCH_CONFIGURATION);
          case LIST_BUCKET_METRICS_CONFIGURATIONS ->
              fixed("ListMetricsConfigurationsResult", "IsTruncated", "false");
          case LIST_BUCKET_ANALYTICS_CONFIGURATIONS ->
              fixed("ListBucketAnalyticsConfigurationResult", "IsTruncated", "false");
          default -> null;
        });
  }

  /** Returns a handler that responds with the same document for every bucket. */
  private static Operation fixed(String root, String element, String value) {
    return request ->
        S3Response.xml(XmlWriter.document(root, 256).text(element, value).close(root));
  }

  private static Operation empty(String root) {
    return request -> S3Response.xml(XmlWriter.document(root, 256).close(root));
  }

  /** Returns a handler for settings that cannot be stored: it always fails. */
  private static Operation none(S3Error notFound) {
    return request -> {
      throw BucketSettings.notFound(notFound, request);
    };
  }
}
