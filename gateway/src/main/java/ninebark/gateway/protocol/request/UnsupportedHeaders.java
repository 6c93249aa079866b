package ninebark.gateway.protocol.request;

import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;

/**
 * Headers that request unsupported features. They are refused by name, because answering 200 would
 * claim that the feature was applied.
 */
public final class UnsupportedHeaders {
  /** Serial number and code of an MFA device. */
  public static final String MFA = "x-amz-mfa";

  /** The operations for which a code of an MFA device may be required. */
  public static final Set<S3Operation> WITH_MFA =
      Set.of(
          S3Operation.DELETE_OBJECT, S3Operation.DELETE_OBJECTS, S3Operation.PUT_BUCKET_VERSIONING);

  private static final Set<String> NAMES =
      Set.of(
          "x-amz-tagging",
          "x-amz-tagging-directive",
          "x-amz-object-annotation-directive",
          "x-amz-copy-source-range",
          "x-amz-website-redirect-location",
          "x-amz-write-offset-bytes",
          "x-amz-bypass-governance-retention",
          MFA,
          "x-amz-bucket-object-lock-enabled",
          "x-amz-object-ownership",
          "x-amz-bucket-namespace",
          "x-amz-optional-object-attributes");

  private static final Set<String> PREFIXES =
      Set.of(
          "x-amz-server-side-encryption",
          "x-amz-copy-source-server-side-encryption",
          "x-amz-rename-source",
          "x-amz-object-lock-",
          "x-amz-ninebark-",
          "x-amz-grant-");

  /** Canned ACLs that are always in effect: only the owner has access. */
  private static final Set<String> DEFAULT_ACLS = Set.of("private", "bucket-owner-full-control");

  /** The operations that support each header. All others refuse it. */
  private static final Map<String, Set<S3Operation>> SUPPORTED_BY = supportedBy();

  private UnsupportedHeaders() {}

  private static Map<String, Set<S3Operation>> supportedBy() {
    var supportedBy = new HashMap<String, Set<S3Operation>>();
    supportedBy.put("x-amz-object-ownership", Set.of(S3Operation.CREATE_BUCKET));
    var withAcl =
        Set.of(
            S3Operation.CREATE_BUCKET,
            S3Operation.PUT_BUCKET_ACL,
            S3Operation.PUT_OBJECT_ACL,
            S3Operation.PUT_OBJECT,
            S3Operation.COPY_OBJECT,
            S3Operation.CREATE_MULTIPART_UPLOAD);
    for (var name :
        List.of(
            "x-amz-acl",
            "x-amz-grant-full-control",
            "x-amz-grant-read",
            "x-amz-grant-read-acp",
            "x-amz-grant-write",
            "x-amz-grant-write-acp")) {
      supportedBy.put(name, withAcl);
    }
    var writes =
        Set.of(
            S3Operation.PUT_OBJECT, S3Operation.COPY_OBJECT, S3Operation.CREATE_MULTIPART_UPLOAD);
    supportedBy.put("x-amz-tagging", writes);
    supportedBy.put("x-amz-website-redirect-location", writes);
    // Some clients repeat the encryption of an upload with each of its parts, and at its end.
    var encrypted =
        EnumSet.of(
            S3Operation.UPLOAD_PART,
            S3Operation.UPLOAD_PART_COPY,
            S3Operation.COMPLETE_MULTIPART_UPLOAD);
    encrypted.addAll(writes);
    supportedBy.put("x-amz-server-side-encryption", encrypted);
    supportedBy.put("x-amz-server-side-encryption-aws-kms-key-id", encrypted);
    supportedBy.put("x-amz-server-side-encryption-context", encrypted);
    supportedBy.put("x-amz-server-side-encryption-bucket-key-enabled", encrypted);
    var withKey =
        Set.of(
            S3Operation.PUT_OBJECT,
            S3Operation.COPY_OBJECT,
            S3Operation.CREATE_MULTIPART_UPLOAD,
            S3Operation.UPLOAD_PART,
            S3Operation.UPLOAD_PART_COPY,
            S3Operation.COMPLETE_MULTIPART_UPLOAD,
            S3Operation.LIST_PARTS,
            S3Operation.GET_OBJECT,
            S3Operation.HEAD_OBJECT,
            S3Operation.GET_OBJECT_ATTRIBUTES);
    var copies = Set.of(S3Operation.COPY_OBJECT, S3Operation.UPLOAD_PART_COPY);
    for (var name : List.of("algorithm", "key", "key-md5")) {
      supportedBy.put("x-amz-server-side-encryption-customer-" + name, withKey);
      supportedBy.put("x-amz-copy-source-server-side-encryption-customer-" + name, copies);
    }
    supportedBy.put(
        "x-amz-tagging-directive",
        Set.of(S3Operation.COPY_OBJECT, S3Operation.GET_OBJECT, S3Operation.HEAD_OBJECT));
    supportedBy.put("x-amz-object-annotation-directive", Set.of(S3Operation.COPY_OBJECT));
    supportedBy.put("x-amz-copy-source-range", Set.of(S3Operation.UPLOAD_PART_COPY));
    supportedBy.put("x-amz-rename-source", Set.of(S3Operation.RENAME_OBJECT));
    supportedBy.put(
        "x-amz-bypass-governance-retention",
        Set.of(
            S3Operation.DELETE_OBJECT,
            S3Operation.DELETE_OBJECTS,
            S3Operation.PUT_OBJECT_RETENTION,
            S3Operation.DELETE_OBJECT_ANNOTATION));
    supportedBy.put(
        "x-amz-optional-object-attributes",
        Set.of(
            S3Operation.LIST_OBJECTS,
            S3Operation.LIST_OBJECTS_V2,
            S3Operation.LIST_OBJECT_VERSIONS));
    supportedBy.put(MFA, WITH_MFA);
    supportedBy.put("x-amz-bucket-object-lock-enabled", Set.of(S3Operation.CREATE_BUCKET));
    for (var lock : List.of("mode", "retain-until-date", "legal-hold")) {
      supportedBy.put("x-amz-object-lock-" + lock, writes);
    }
    for (var imported : List.of("version-id", "last-modified", "etag")) {
      supportedBy.put(
          "x-amz-ninebark-" + imported,
          Set.of(
              S3Operation.PUT_OBJECT,
              S3Operation.CREATE_MULTIPART_UPLOAD,
              S3Operation.COMPLETE_MULTIPART_UPLOAD,
              S3Operation.DELETE_OBJECT));
    }
    supportedBy.put(ReplicationHeader.RECORDS_DIGEST, Set.of(S3Operation.STORE_VERSIONS));
    supportedBy.put(AccountHeader.NAME, EnumSet.allOf(S3Operation.class));
    supportedBy.put(
        ReplicationHeader.NAME,
        Set.of(
            S3Operation.STORE_VERSIONS,
            S3Operation.PUT_OBJECT,
            S3Operation.CREATE_MULTIPART_UPLOAD,
            S3Operation.UPLOAD_PART,
            S3Operation.LIST_PARTS,
            S3Operation.COMPLETE_MULTIPART_UPLOAD,
            S3Operation.ABORT_MULTIPART_UPLOAD,
            S3Operation.DELETE_OBJECT,
            S3Operation.PUT_OBJECT_TAGGING,
            S3Operation.DELETE_OBJECT_TAGGING,
            S3Operation.PUT_OBJECT_ACL,
            S3Operation.PUT_OBJECT_RETENTION,
            S3Operation.PUT_OBJECT_LEGAL_HOLD));
    supportedBy.put(
        MigrationHeader.NAME,
        Set.of(
            S3Operation.CREATE_BUCKET,
            S3Operation.PUT_OBJECT,
            S3Operation.CREATE_MULTIPART_UPLOAD,
            S3Operation.UPLOAD_PART,
            S3Operation.COMPLETE_MULTIPART_UPLOAD,
            S3Operation.ABORT_MULTIPART_UPLOAD,
            S3Operation.DELETE_OBJECT));
    return Map.copyOf(supportedBy);
  }

  public static void refuse(S3Operation operation, Headers headers) {
    ConditionalHeaders.refuse(operation, headers);
    for (int i = 0; i < headers.count(); i++) {
      var name = headers.name(i);
      if (!name.startsWith("x-amz-")
          || ConditionalHeaders.isCondition(name)
          || SUPPORTED_BY.getOrDefault(name, Set.of()).contains(operation)) {
        continue;
      }
      if (NAMES.contains(name) || PREFIXES.stream().anyMatch(name::startsWith)) {
        if (isOff(name, headers.value(i))) {
          continue;
        }
        throw S3Error.headerNotImplemented(name);
      }
      if (name.equals("x-amz-acl") && !DEFAULT_ACLS.contains(headers.value(i))) {
        throw S3Error.headerNotImplemented("x-amz-acl: " + headers.value(i));
      }
    }
  }

  /** Returns true if the header disables a feature, which some clients send by default. */
  private static boolean isOff(String name, String value) {
    return switch (name) {
      case "x-amz-bucket-object-lock-enabled", "x-amz-bypass-governance-retention" ->
          value.equalsIgnoreCase("false");
      case "x-amz-tagging-directive" -> value.equals("REPLACE");
      case "x-amz-bucket-namespace" -> value.equals("global");
      default -> false;
    };
  }
}
