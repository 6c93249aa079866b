package ninebark.gateway.s3.parameter;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Collectors;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.protocol.document.TagSet;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Backend;
import ninebark.metadata.Tag;

/**
 * Object tags in requests and responses, within S3's limits. Pure.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-tagging.html">Categorizing
 *     your objects using tags</a>
 */
public final class ObjectTags {
  public static final String HEADER = "x-amz-tagging";
  public static final String DIRECTIVE = "x-amz-tagging-directive";

  private ObjectTags() {}

  /** Returns the tags in the request's headers, after authorizing them. */
  public static List<Tag> authorized(S3Request request, Backend backend) throws IOException {
    var tags = ofHeader(request.headers());
    if (!tags.isEmpty()) {
      backend.authorizer().authorize(request, S3Operation.PUT_OBJECT_TAGGING.action());
    }
    return tags;
  }

  /** Returns the request with these tags in its headers, where policies test them. */
  public static S3Request withTags(S3Request request, List<Tag> tags) {
    var headers = Headers.builder().add(HEADER, toHeader(tags)).build();
    return request.withHeaders(headers.and(request.headers()));
  }

  /** Returns tags in the form of {@code x-amz-tagging}. */
  static String toHeader(List<Tag> tags) {
    return tags.stream()
        .map(tag -> PercentCoding.encode(tag.key()) + "=" + PercentCoding.encode(tag.value()))
        .collect(Collectors.joining("&"));
  }

  /** Parses {@code x-amz-tagging}, a query string of keys and values. */
  public static List<Tag> ofHeader(Headers headers) {
    var value = headers.first(HEADER).orElse("");
    var tags = new ArrayList<Tag>();
    for (var pair : value.split("&", -1)) {
      if (!pair.isEmpty()) {
        int equals = pair.indexOf('=');
        tags.add(
            new Tag(
                decoded(equals < 0 ? pair : pair.substring(0, equals), value),
                decoded(equals < 0 ? "" : pair.substring(equals + 1), value)));
      }
    }
    if (hasDuplicate(tags)) {
      throw invalidHeader(value);
    }
    return validated(tags);
  }

  private static String decoded(String piece, String header) {
    return PercentCoding.decodeQuery(piece).orElseThrow(() -> invalidHeader(header));
  }

  private static S3Exception invalidHeader(String value) {
    return S3Error.invalidArgument(
        "The header 'x-amz-tagging' shall be encoded as UTF-8 then URLEncoded URL query parameters"
            + " without tag name duplicates.",
        HEADER,
        value);
  }

  /** Parses a {@code Tagging} document. */
  public static List<Tag> ofDocument(XmlElement document) {
    var sets = document.expect("Tagging").only("TagSet").all("TagSet");
    if (sets.size() != 1) {
      throw S3Error.MALFORMED_XML.because("The element Tagging must contain one element TagSet.");
    }
    var tags = new ArrayList<Tag>();
    for (var tag : sets.getFirst().only("Tag").children()) {
      tag.only("Key", "Value");
      tags.add(new Tag(tag.required("Key"), tag.required("Value")));
    }
    validate(tags);
    return List.copyOf(tags);
  }

  /** Refuses tags that exceed S3's limits. */
  static void validate(List<Tag> tags) {
    if (hasDuplicate(tags)) {
      throw S3Error.INVALID_TAG.because("Cannot provide multiple Tags with the same key");
    }
    var _ = validated(tags);
  }

  private static boolean hasDuplicate(List<Tag> tags) {
    var keys = new HashSet<String>();
    return !tags.stream().allMatch(tag -> keys.add(tag.key()));
  }

  private static List<Tag> validated(List<Tag> tags) {
    if (tags.size() > TagSet.MAX_OBJECT_TAGS) {
      throw S3Error.BAD_REQUEST.because(
          "Object tags cannot be greater than " + TagSet.MAX_OBJECT_TAGS);
    }
    for (var tag : tags) {
      if (!TagSet.isLegalKey(tag.key())) {
        throw S3Error.INVALID_TAG
            .because("The TagKey you have provided is invalid")
            .with("TagKey", tag.key());
      }
      if (!TagSet.isLegalValue(tag.value())) {
        throw S3Error.INVALID_TAG
            .because("The TagValue you have provided is invalid")
            .with("TagKey", tag.key())
            .with("TagValue", tag.value());
      }
      if (tag.key().startsWith("aws:")) {
        throw S3Error.INVALID_TAG
            .because("Your TagKey cannot be prefixed with aws:")
            .with("TagKey", tag.key());
      }
    }
    return List.copyOf(tags);
  }
}
