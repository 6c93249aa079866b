package ninebark.deploy.growth;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import ninebark.deploy.fuzz.RequestText;
import ninebark.gateway.protocol.request.S3Operation;

/**
 * A request for each row of {@link S3Operation}, so that a new operation is measured without a
 * change here. It is the first of these that exists: a request below, an ordinary request of the
 * fuzzer with the same first line, or that line alone.
 */
public final class OperationRequests {
  private static final List<RequestText> ORDINARY = RequestText.load("requests.txt");
  private static final String CONTROL = "\nx-amz-account-id: {account}";
  private static final String ACCOUNT_BLOCK =
      " /v20180820/configuration/publicAccessBlock" + CONTROL;
  private static final String TAGS = " /v20180820/tags/arn%3Aaws%3As3%3A%3A%3A{bucket}";
  private static final String PART = "/{bucket}/key?partNumber=1&uploadId={upload}";

  private OperationRequests() {}

  /** Listings and downloads ask for little, and settings leave later requests unaffected. */
  public static String of(S3Operation operation) {
    return switch (operation) {
      case LIST_BUCKETS -> "GET /?max-buckets=5";
      case CREATE_BUCKET -> "PUT /{new-bucket}";
      case DELETE_BUCKET -> "DELETE /{empty-bucket}";
      case LIST_OBJECTS -> "GET /{bucket}?max-keys=5";
      case LIST_OBJECTS_V2 -> "GET /{bucket}?list-type=2&delimiter=/";
      case LIST_OBJECT_VERSIONS -> "GET /{bucket}?versions&prefix=key&max-keys=150";
      case LIST_MULTIPART_UPLOADS -> "GET /{bucket}?uploads&max-uploads=5";
      case PUT_OBJECT -> "PUT /{bucket}/key\n> body";
      case GET_OBJECT, HEAD_OBJECT -> operation.method() + " /{bucket}/key\nrange: bytes=0-9";
      case DELETE_OBJECTS ->
          "POST /{bucket}?delete\n> <Delete><Object><Key>key</Key></Object></Delete>";
      case COPY_OBJECT -> "PUT /{bucket}/key\nx-amz-copy-source: /{bucket}/source";
      case RENAME_OBJECT ->
          "PUT /{bucket}/renamed?renameObject\nx-amz-rename-source: /{bucket}/key";
      case CREATE_MULTIPART_UPLOAD -> "POST /{bucket}/key?uploads";
      case UPLOAD_PART -> "PUT " + PART + "\n> body";
      case UPLOAD_PART_COPY ->
          "PUT " + PART + "\nx-amz-copy-source: /{bucket}/key\nx-amz-copy-source-range: bytes=0-9";
      case PUT_OBJECT_TAGGING -> "PUT /{bucket}/key?tagging\n> <Tagging><TagSet/></Tagging>";
      case PUT_OBJECT_ANNOTATION, DELETE_OBJECT_ANNOTATION ->
          operation.method() + " /{bucket}/key?annotation&annotationName=n\n> body";
      case UPDATE_OBJECT_ENCRYPTION ->
          "PUT /{bucket}/key?encryption\n> <ObjectEncryption><SSE-S3/></ObjectEncryption>";
      case PUT_OBJECT_LOCK_CONFIGURATION ->
          setting(
              operation,
              "ObjectLockConfiguration",
              "<ObjectLockEnabled>Enabled</ObjectLockEnabled>");
      case PUT_BUCKET_ABAC -> setting(operation, "AbacStatus", "<Status>Disabled</Status>");
      case PUT_BUCKET_LOGGING -> setting(operation, "BucketLoggingStatus", "");
      case PUT_BUCKET_NOTIFICATION_CONFIGURATION ->
          setting(operation, "NotificationConfiguration", "");
      case PUT_BUCKET_DEFAULT_STORAGE_CLASS -> ordinary(operation).replace("_IA", "");
      case PUT_BUCKET_ACL -> "PUT /{bucket}?acl\nx-amz-acl: private";
      case PUT_BUCKET_POLICY -> ordinary(operation).replace("Allow", "Deny");
      case GET_ACCOUNT_PUBLIC_ACCESS_BLOCK, DELETE_ACCOUNT_PUBLIC_ACCESS_BLOCK ->
          operation.method() + ACCOUNT_BLOCK;
      case PUT_ACCOUNT_PUBLIC_ACCESS_BLOCK ->
          ordinary(S3Operation.PUT_PUBLIC_ACCESS_BLOCK).replaceFirst(" .*", ACCOUNT_BLOCK);
      case LIST_TAGS_FOR_RESOURCE -> "GET" + TAGS + CONTROL;
      case TAG_RESOURCE -> withFirstLine("POST" + TAGS);
      case UNTAG_RESOURCE -> "DELETE" + TAGS + "?tagKeys=a" + CONTROL;
      case RESTORE_VERSIONS ->
          "POST /{bucket}?prefix=key&restore-versions\n> <RestoreVersions><Moment>{now}</Moment><DryRun>true</DryRun></RestoreVersions>";
      default -> ordinary(operation);
    };
  }

  private static String setting(S3Operation operation, String element, String content) {
    return "%s\n> <%s>%s</%2$s>".formatted(firstLine(operation), element, content);
  }

  private static String ordinary(S3Operation operation) {
    return withFirstLine(firstLine(operation));
  }

  private static String withFirstLine(String line) {
    return ORDINARY.stream()
        .filter(request -> request.head().getFirst().equals(line))
        .map(RequestText::text)
        .findFirst()
        .orElse(line);
  }

  private static String firstLine(S3Operation operation) {
    var path =
        switch (operation.resource()) {
          case SERVICE -> "/";
          case BUCKET -> "/{bucket}";
          case OBJECT, ANY -> "/{bucket}/key";
        };
    var values =
        Map.of("id", "=one", "partNumber", "=1", "uploadId", "={upload}", "annotationName", "=n");
    var query =
        operation.requiredQuery().stream()
            .map(name -> name + values.getOrDefault(name, ""))
            .collect(Collectors.joining("&"));
    return operation.method() + " " + path + (query.isEmpty() ? "" : "?" + query);
  }
}
