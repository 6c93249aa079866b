package ninebark.gateway;

import java.util.Set;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.storagenode.text.Texts;

/**
 * Rewrites spellings that only MinIO accepts into those of S3. That happens after the signature was
 * verified and before policies are applied, so policies test what the handler will do. Pure.
 */
final class MinioSpelling {
  /**
   * Options that count as absent if they are empty. Conditions, keys and retention are not among
   * them, because a client whose variable is empty by mistake would lose a protection.
   */
  private static final Set<String> OPTIONS =
      Set.of(
          "x-amz-acl",
          "x-amz-bucket-object-lock-enabled",
          "x-amz-metadata-directive",
          "x-amz-object-lock-legal-hold",
          "x-amz-sdk-checksum-algorithm",
          "x-amz-storage-class",
          "x-amz-tagging-directive");

  private MinioSpelling() {}

  static Headers of(Headers sent) {
    var headers = Headers.builder();
    for (int i = 0; i < sent.count(); i++) {
      var name = sent.name(i);
      var value = sent.value(i);
      if (name.equals("x-amz-object-lock-mode")) {
        headers.add(name, Texts.upperCase(value));
      } else if (!value.isEmpty() || !OPTIONS.contains(name)) {
        headers.add(name, value);
      }
    }
    return headers.build();
  }

  /** Drops an empty version id, by which clients mean the current version. */
  static QueryParameters of(QueryParameters sent) {
    var empty = new QueryParameters.Parameter("versionId", "");
    return sent.count(empty.name()) == 1 && sent.all().contains(empty)
        ? new QueryParameters(sent.all().stream().filter(each -> !each.equals(empty)).toList())
        : sent;
  }
}
