package ninebark.gateway.s3.parameter;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.metadata.Header;
import ninebark.storagenode.text.Texts;

/** System and user metadata: headers that are stored with an object and returned unchanged. */
public final class ObjectMetadata {
  public static final String META = "x-amz-meta-";

  private static final Set<String> SYSTEM =
      Set.of(
          "content-type",
          "cache-control",
          "content-disposition",
          "content-encoding",
          "content-language",
          "expires");

  public static final String REDIRECT = "x-amz-website-redirect-location";
  private static final int MAX_REDIRECT_BYTES = 2048;

  /** The header of a request whose body is an archive to extract. It only looks like metadata. */
  public static final String EXTRACT = META + "snowball-auto-extract";

  private ObjectMetadata() {}

  /**
   * Returns true for the name of user metadata that every store takes as data. No other is stored,
   * returned or copied.
   *
   * @param name in lower case
   */
  private static boolean isUserMetadata(String name) {
    return name.startsWith(META) && !name.equals(EXTRACT) && isToken(name);
  }

  /** Returns true for the name of a header that clients set and get back. */
  public static boolean isMetadata(String name) {
    return isUserMetadata(name) || SYSTEM.contains(name) || name.equals(REDIRECT);
  }

  /** Returns the metadata of a request. */
  public static List<Header> of(Headers headers, int maxMetadataBytes) {
    for (int i = 0; i < headers.count(); i++) {
      var name = headers.name(i);
      if (name.equals(EXTRACT) && headers.value(i).equalsIgnoreCase("true")) {
        throw S3Error.NOT_IMPLEMENTED
            .because("Only the archive in the body of a single PUT request can be extracted.")
            .with("Header", name);
      }
      if (name.startsWith(META) && !isToken(name)) {
        throw S3Error.invalidArgument(
            "The name of metadata must be valid as the name of an HTTP header.",
            name,
            headers.value(i));
      }
    }
    var list = ofResponse(headers, maxMetadataBytes);
    return headers.has(ReplicationHeader.NAME)
        ? Stream.concat(
                list.stream(),
                Stream.of(new Header(ReplicationStatus.HEADER, ReplicationStatus.REPLICA)))
            .toList()
        : list;
  }

  /** Returns the website redirect location, if the request sets one. */
  public static Optional<Header> redirect(Headers headers) {
    var location = headers.first(REDIRECT);
    if (location.isEmpty()) {
      return Optional.empty();
    }
    var text = location.get();
    if (!text.startsWith("/") && !text.startsWith("http://") && !text.startsWith("https://")) {
      throw S3Error.INVALID_REDIRECT_LOCATION.exception();
    }
    if (text.length() > MAX_REDIRECT_BYTES) {
      throw S3Error.INVALID_REDIRECT_LOCATION.because(
          "The length of website redirect location cannot exceed 2,048 characters.");
    }
    return Optional.of(new Header(REDIRECT, text));
  }

  /** Returns the metadata in a response of another store, without what cannot be stored. */
  public static List<Header> ofResponse(Headers headers, int maxMetadataBytes) {
    var kept = new LinkedHashMap<String, String>();
    int metadataBytes = 0;
    for (int i = 0; i < headers.count(); i++) {
      var name = headers.name(i);
      var value = headers.value(i);
      if (isUserMetadata(name)) {
        metadataBytes += name.length() - META.length() + value.length();
        kept.merge(name, value, (first, second) -> first + "," + second);
      } else if (SYSTEM.contains(name)) {
        var stored = name.equals("content-encoding") ? withoutAwsChunked(value) : value;
        if (!stored.isEmpty()) {
          kept.merge(name, stored, (first, second) -> first + ", " + second);
        }
      }
    }
    if (metadataBytes > maxMetadataBytes) {
      throw S3Error.METADATA_TOO_LARGE
          .with("Size", metadataBytes)
          .with("MaxSizeAllowed", maxMetadataBytes);
    }
    var list = new ArrayList<Header>(kept.size());
    kept.forEach((name, value) -> list.add(new Header(name, value)));
    redirect(headers).ifPresent(list::add);

    return list;
  }

  /** Removes {@code aws-chunked}, which describes the transfer and not the object. */
  private static String withoutAwsChunked(String encoding) {
    if (!Texts.lowerCase(encoding).contains("aws-chunked")) {
      return encoding;
    }
    return List.of(encoding.split(",", -1)).stream()
        .filter(token -> !token.strip().equalsIgnoreCase("aws-chunked") && !token.isBlank())
        .collect(Collectors.joining(","))
        .strip();
  }

  /**
   * Returns a value of user metadata for a response header. Non-ASCII values are encoded according
   * to RFC 2047, in UTF-8.
   */
  private static String rfc2047(String value) {
    if (value.chars().allMatch(c -> c < 0x80)) {
      return value;
    }
    return "=?UTF-8?B?"
        + Base64.getEncoder().encodeToString(Headers.text(value).getBytes(StandardCharsets.UTF_8))
        + "?=";
  }

  static void addTo(Headers.Builder response, List<Header> stored, boolean isUtf8) {
    boolean hasContentType = false;
    for (var header : Header.shown(stored)) {
      hasContentType |= header.name().equals("content-type");
      response.add(
          header.name(),
          header.name().startsWith(META) && !isUtf8 ? rfc2047(header.value()) : header.value());
    }
    if (!hasContentType) {
      response.add("content-type", "binary/octet-stream");
    }
  }

  /** Returns true for the name of a header (RFC 9110 5.1) in lower case. */
  private static boolean isToken(String name) {
    return Texts.consistsOf(
        name,
        1,
        Integer.MAX_VALUE,
        c -> Texts.isAlphanumericOr("!#$%&'*+.^_`|~-", c) && !Character.isUpperCase(c));
  }
}
