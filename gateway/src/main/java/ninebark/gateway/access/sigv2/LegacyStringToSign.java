package ninebark.gateway.access.sigv2;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.message.QueryParameters.Parameter;

/**
 * Builds the string to sign of Signature Version 2. Pure.
 *
 * @see <a href="https://docs.aws.amazon.com/AmazonS3/latest/API/RESTAuthentication.html">Signing
 *     and authenticating REST requests</a>
 */
public final class LegacyStringToSign {
  /** The only query parameters that version 2 signs, as in AWS's own SDKs. */
  private static final Set<String> SIGNED =
      Set.of(
          "accelerate",
          "acl",
          "analytics",
          "cors",
          "defaultObjectAcl",
          "delete",
          "inventory",
          "lifecycle",
          "location",
          "logging",
          "metrics",
          "notification",
          "object-lock",
          "partNumber",
          "policy",
          "replication",
          "requestPayment",
          "response-cache-control",
          "response-content-disposition",
          "response-content-encoding",
          "response-content-language",
          "response-content-type",
          "response-expires",
          "restore",
          "select",
          "select-type",
          "storageClass",
          "tagging",
          "torrent",
          "uploadId",
          "uploads",
          "versionId",
          "versioning",
          "versions",
          "website");

  private LegacyStringToSign() {}

  /**
   * @param path percent-encoded, as received
   * @param hostBucket the bucket named by the Host header, which is signed as part of the path
   * @param rawQuery as received
   * @param date the value of the Date header, an empty string if there is an {@code x-amz-date}
   *     header, or the expiry time of a presigned URL
   * @param withEmptyValues true if a parameter with an empty value is signed with its equals sign
   * @return one char per byte
   */
  static String of(
      String method,
      String path,
      Optional<String> hostBucket,
      String rawQuery,
      Headers headers,
      String date,
      boolean withEmptyValues) {
    var text = new StringBuilder(256);
    text.append(method).append('\n');
    text.append(headers.first("content-md5").orElse("").strip()).append('\n');
    text.append(headers.first("content-type").orElse("").strip()).append('\n');
    text.append(date).append('\n');
    amzHeaders(text, headers);
    hostBucket.ifPresent(bucket -> text.append('/').append(bucket));
    text.append(path);
    subResources(text, rawQuery, withEmptyValues);
    return text.toString();
  }

  private static void amzHeaders(StringBuilder text, Headers headers) {
    var sorted = new TreeMap<String, String>();
    for (int i = 0; i < headers.count(); i++) {
      if (headers.name(i).startsWith("x-amz-")) {
        sorted.merge(
            headers.name(i), headers.value(i).strip(), (first, second) -> first + "," + second);
      }
    }
    sorted.forEach((name, value) -> text.append(name).append(':').append(value).append('\n'));
  }

  private static void subResources(StringBuilder text, String rawQuery, boolean withEmptyValues) {
    record SubResource(String name, String spelling) {}
    var subResources = new ArrayList<SubResource>(2);
    for (var piece : rawQuery.split("&", -1)) {
      int equals = piece.indexOf('=');
      var name =
          PercentCoding.decodeQuery(equals < 0 ? piece : piece.substring(0, equals)).orElse("");
      if (SIGNED.contains(name)) {
        // Values are signed decoded.
        subResources.add(
            new SubResource(
                name,
                equals < 0 || (equals == piece.length() - 1 && !withEmptyValues)
                    ? name
                    : name
                        + "="
                        + latin1(
                            PercentCoding.decodeQuery(piece.substring(equals + 1)).orElse(""))));
      }
    }
    subResources.sort(Comparator.comparing(SubResource::name));
    for (int i = 0; i < subResources.size(); i++) {
      text.append(i == 0 ? '?' : '&').append(subResources.get(i).spelling());
    }
  }

  /**
   * Refuses a value that looks like two signed parameters. Values are signed decoded, so the holder
   * of a link could otherwise remove {@code versionId} by moving it into the value before it.
   */
  static void requireSeparateParameters(QueryParameters query) {
    for (var parameter : signedParameters(query).all()) {
      if (Stream.of(parameter.value().split("&", -1))
          .skip(1)
          .anyMatch(piece -> SIGNED.contains(piece.split("=", 2)[0]))) {
        throw ambiguous(parameter.name());
      }
    }
  }

  /** Returns the error for a parameter whose part of the string to sign could also mean others. */
  static S3Exception ambiguous(String name) {
    return S3Error.INVALID_ARGUMENT.because(
        "A signature of version 2 cannot tell the parameter %s from several parameters. Please use AWS4-HMAC-SHA256."
            .formatted(PercentCoding.encode(name)));
  }

  /** Returns the UTF-8 encoding of a text with one char per byte, like header values. */
  private static String latin1(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  /**
   * Returns the query parameters that a version 2 signature covers. All others can be changed
   * without breaking the signature.
   */
  public static QueryParameters signedParameters(QueryParameters query) {
    List<Parameter> covered =
        query.all().stream().filter(each -> SIGNED.contains(each.name())).toList();
    return new QueryParameters(covered);
  }
}
