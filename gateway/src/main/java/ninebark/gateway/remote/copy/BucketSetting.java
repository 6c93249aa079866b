package ninebark.gateway.remote.copy;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.gateway.services.admin.AdminJson;
import tools.jackson.core.JacksonException;

/**
 * A setting of a bucket, in the order in which they are copied. The limits come last: lifecycle
 * rules and quotas must not act on objects that are being copied.
 */
public enum BucketSetting {
  VERSIONING("versioning", "versioning", ""),
  OBJECT_LOCK(
      "object-lock",
      "default retention",
      "put-object-lock-configuration --object-lock-configuration ObjectLockEnabled=Enabled"),
  TAGGING("tagging", "tags", "delete-bucket-tagging"),
  ENCRYPTION("encryption", "default encryption", "delete-bucket-encryption"),
  CORS("cors", "CORS rules", "delete-bucket-cors"),
  POLICY("policy", "policy", "delete-bucket-policy"),
  /** Comes after the policy, because it refuses new policies that give everyone access. */
  PUBLIC_ACCESS_BLOCK(
      "publicAccessBlock",
      "public access block",
      "put-public-access-block --public-access-block-configuration "
          + "BlockPublicAcls=true,IgnorePublicAcls=true,"
          + "BlockPublicPolicy=true,RestrictPublicBuckets=true"),
  WEBSITE("website", "website", "delete-bucket-website"),
  NOTIFICATION(
      "notification",
      "notifications",
      "put-bucket-notification-configuration --notification-configuration {}"),
  REPLICATION("replication", "replication", "delete-bucket-replication"),
  LOGGING("logging", "logging", "put-bucket-logging --bucket-logging-status {}"),
  LIFECYCLE("lifecycle", "lifecycle rules", "delete-bucket-lifecycle"),
  QUOTA("quota", "quota", "");

  /** The encryption of a bucket without this setting. */
  private static final String DEFAULT_ENCRYPTION =
      "ServerSideEncryptionConfiguration[Rule[ApplyServerSideEncryptionByDefault["
          + "SSEAlgorithm=AES256]]]";

  private final String parameter;
  private final String label;
  private final String removal;

  /**
   * @param parameter the query parameter of S3
   * @param label the name for people
   * @param removal the command of {@code aws s3api} that removes the setting
   */
  BucketSetting(String parameter, String label, String removal) {
    this.parameter = parameter;
    this.label = label;
    this.removal = removal;
  }

  String label() {
    return label;
  }

  String removal() {
    return removal;
  }

  /** Returns path and query of the setting. Quotas have a protocol of MinIO. */
  String target(String bucket, boolean isWrite) {
    return this == QUOTA
        ? "/minio/admin/v3/" + (isWrite ? "set" : "get") + "-bucket-quota?bucket=" + bucket
        : "/" + bucket + "?" + parameter + "=";
  }

  /**
   * Returns a text that is equal for documents with the same meaning; empty if a document says that
   * the bucket does not have the setting.
   */
  public String meaning(String document) throws IOException {
    if (document.isBlank()) {
      return "";
    }
    try {
      return switch (this) {
        // MinIO's policies name users without their accounts.
        case POLICY ->
            Pattern.compile("arn:aws:iam::\\d+:user/")
                .matcher(text(AdminJson.read(document, Object.class)))
                .replaceAll("");
        case QUOTA -> quota(AdminJson.read(document, Object.class));
        case VERSIONING ->
            xml(document)
                .optional("Status")
                .map(status -> status.equals("Enabled") ? status : "Suspended")
                .orElse("");
        case REPLICATION -> rules(xml(document));
        case OBJECT_LOCK -> xml(document).child("Rule").map(BucketSetting::text).orElse("");
        case PUBLIC_ACCESS_BLOCK ->
            PublicAccessBlock.KIND.parser().apply(document).isPrivate() ? "" : text(xml(document));
        case ENCRYPTION -> {
          var text = text(xml(document)).replace(", BucketKeyEnabled=false", "");
          yield text.equals(DEFAULT_ENCRYPTION) ? "" : text;
        }
        case TAGGING, CORS, WEBSITE, NOTIFICATION, LOGGING, LIFECYCLE -> text(xml(document));
      };
    } catch (JacksonException | S3Exception malformed) {
      throw new IOException("%s: found %s".formatted(label, document), malformed);
    }
  }

  /** Returns the document of a bucket for which a store has none. */
  String absent() {
    return this == PUBLIC_ACCESS_BLOCK ? PublicAccessBlock.NONE.text() : "";
  }

  /** Returns the document with which another store gets a setting. */
  String copied(String document) throws IOException {
    if (this != QUOTA) {
      return document;
    }
    var json = document.isBlank() ? Map.of() : AdminJson.read(document, Object.class);
    return "{\"quota\": %1$d, \"size\": %1$d, \"quotatype\": \"hard\", \"objects\": %2$d}"
        .formatted(limit(json, "quota", "size"), limit(json, "objects"));
  }

  /**
   * Returns the rules without those of 'ninebark replicate'. They belong to one site: the other
   * site has none, or those of the way back.
   */
  private static String rules(XmlElement replication) {
    return replication.all("Rule").stream()
        .filter(rule -> !rule.optional("ID").orElse("").startsWith("ninebark-"))
        .map(BucketSetting::text)
        .collect(Collectors.joining(", "));
  }

  private static XmlElement xml(String document) {
    return XmlReader.read(document.getBytes(StandardCharsets.UTF_8));
  }

  private static String text(XmlElement element) {
    if (element.children().isEmpty()) {
      return element.text().isBlank() ? "" : element.name() + "=" + element.text().strip();
    }
    var children =
        element.children().stream()
            .map(BucketSetting::text)
            .filter(text -> !text.isEmpty())
            .collect(Collectors.joining(", "));
    return children.isEmpty() ? "" : element.name() + "[" + children + "]";
  }

  /** Returns a JSON value as text. In policies, the order of a list has no meaning. */
  private static String text(Object json) {
    return switch (json) {
      case Map<?, ?> object -> {
        var sorted = new TreeMap<String, String>();
        object.forEach((name, value) -> sorted.put(name.toString(), text(value)));
        yield sorted.toString();
      }
      case Collection<?> list -> {
        var sorted = list.stream().map(BucketSetting::text).sorted().toList();
        yield sorted.size() == 1 ? sorted.getFirst() : sorted.toString();
      }
      case null -> "";
      default -> json.toString();
    };
  }

  /** Returns the limits as options of 'ninebark bucket quota set'. */
  private static String quota(Object json) {
    long bytes = limit(json, "quota", "size");
    long objects = limit(json, "objects");
    return ((bytes == 0 ? "" : "--bytes " + bytes) + (objects == 0 ? "" : " --objects " + objects))
        .strip();
  }

  /** Returns the largest of the named numbers; 0 without any. */
  private static long limit(Object json, String... names) {
    long limit = 0;
    if (json instanceof Map<?, ?> found) {
      for (var name : names) {
        if (found.get(name) instanceof Number number) {
          limit = Math.max(limit, number.longValue());
        }
      }
    }
    return limit;
  }
}
