package ninebark.gateway.protocol.document;

import static ninebark.gateway.http.xml.XmlShape.anyText;
import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.many;
import static ninebark.gateway.http.xml.XmlShape.required;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlShape;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.metadata.Tag;

/** The tags of a bucket. */
public record TagSet(List<Tag> tags) {
  public static final int MAX_BUCKET_TAGS = 50;
  public static final int MAX_OBJECT_TAGS = 10;

  public static final DocumentKind<TagSet> KIND = DocumentKind.xml("tagging", TagSet::parse);

  private static final int MAX_KEY_CHARS = 128;
  private static final int MAX_VALUE_CHARS = 256;

  private static final XmlShape TAG =
      elements(required("Key", anyText()), required("Value", anyText()));

  /** The schema of an element that contains tags. */
  public static final XmlShape TAGS = elements(many("Tag", 0, Integer.MAX_VALUE, TAG));

  private static final XmlShape SHAPE = elements(required("TagSet", TAGS));

  public TagSet {
    tags = List.copyOf(tags);
  }

  static TagSet parse(XmlElement root) {
    SHAPE.check(root.expect("Tagging"));
    return of(root.all("TagSet").getFirst());
  }

  /** Parses the tags in an element, for example in CreateBucketConfiguration. */
  public static TagSet of(XmlElement holder) {
    var tags = new ArrayList<Tag>();
    var keys = new HashSet<String>();
    for (var element : holder.all("Tag")) {
      TAG.check(element);
      var tag = checked(element.required("Key"), element.required("Value"));
      if (!keys.add(tag.key())) {
        throw S3Error.INVALID_TAG
            .because("Cannot provide multiple Tags with the same key")
            .with("TagKey", tag.key());
      }
      tags.add(tag);
    }
    return checked(tags);
  }

  /** Returns valid tags with different keys as the tags of a bucket, whose number is limited. */
  public static TagSet checked(List<Tag> tags) {
    if (tags.size() > MAX_BUCKET_TAGS) {
      throw S3Error.BAD_REQUEST.because(
          "Bucket tag count cannot be greater than " + MAX_BUCKET_TAGS);
    }
    return new TagSet(tags);
  }

  static Tag checked(String key, String value) {
    if (!isLegalKey(key)) {
      throw S3Error.INVALID_TAG
          .because("The TagKey you have provided is invalid")
          .with("TagKey", key);
    }
    if (key.regionMatches(true, 0, "aws:", 0, 4)) {
      throw S3Error.INVALID_TAG
          .because("System tags cannot be added/updated by requester")
          .with("TagKey", key);
    }
    if (!isLegalValue(value)) {
      throw S3Error.INVALID_TAG
          .because("The TagValue you have provided is invalid")
          .with("TagKey", key)
          .with("TagValue", value);
    }
    return new Tag(key, value);
  }

  public static boolean isLegalKey(String key) {
    return !key.isEmpty() && isLegal(key, MAX_KEY_CHARS);
  }

  public static boolean isLegalValue(String value) {
    return isLegal(value, MAX_VALUE_CHARS);
  }

  private static boolean isLegal(String text, int maxChars) {
    return text.codePointCount(0, text.length()) <= maxChars
        && text.codePoints().allMatch(TagSet::isLegal);
  }

  public String text() {
    return document(tags).string();
  }

  public static XmlWriter document(List<Tag> tags) {
    var xml = XmlWriter.document("Tagging", 128 + 512 * tags.size()).open("TagSet");
    for (var tag : tags) {
      xml.open("Tag").text("Key", tag.key()).text("Value", tag.value()).close("Tag");
    }
    return xml.close("TagSet").close("Tagging");
  }

  private static boolean isLegal(int c) {
    return switch (Character.getType(c)) {
      case Character.DECIMAL_DIGIT_NUMBER, Character.LETTER_NUMBER, Character.OTHER_NUMBER -> true;
      default -> Character.isLetter(c) || Character.isSpaceChar(c) || "_.:/=+-@".indexOf(c) >= 0;
    };
  }
}
