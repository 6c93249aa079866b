package ninebark.gateway.protocol.document;

import static ninebark.gateway.http.xml.XmlShape.anyText;
import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.oneOf;
import static ninebark.gateway.http.xml.XmlShape.optional;
import static ninebark.gateway.http.xml.XmlShape.required;
import static ninebark.gateway.http.xml.XmlShape.someText;

import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlShape;

/**
 * The place of the server access logs of a bucket.
 *
 * @param target empty in a document that ends logging
 */
public record LoggingDocument(Optional<Target> target) {
  public static final String ROOT = "BucketLoggingStatus";

  public static final DocumentKind<LoggingDocument> KIND =
      DocumentKind.xml("logging", LoggingDocument::parse);

  private static final String GRANTS = "TargetGrants";
  private static final String FORMAT = "TargetObjectKeyFormat";
  private static final String PARTITIONED = "PartitionedPrefix";
  private static final String DATE_SOURCE = "PartitionDateSource";

  private static final XmlShape SHAPE =
      elements(
          optional(
              "LoggingEnabled",
              elements(
                  required("TargetBucket", someText()),
                  required("TargetPrefix", anyText()),
                  optional(GRANTS, elements()),
                  optional(
                      FORMAT,
                      elements(
                          optional("SimplePrefix", elements()),
                          optional(
                              PARTITIONED,
                              elements(
                                  optional(DATE_SOURCE, oneOf("EventTime", "DeliveryTime")))))))));

  /** The form of the names of logs after their prefix. */
  public enum KeyFormat {
    /** The time of delivery. */
    SIMPLE,
    /** Account, region and bucket, then the day of the requests. */
    BY_DAY_OF_REQUEST,
    /** The same with the time of delivery. */
    BY_TIME_OF_DELIVERY
  }

  /** The bucket and the prefix of the logs. */
  public record Target(String bucket, String prefix, KeyFormat format) {}

  static LoggingDocument parse(XmlElement root) {
    var enabled = root.expect(ROOT).child("LoggingEnabled");
    if (enabled
        .flatMap(each -> each.child(GRANTS))
        .filter(LoggingDocument::hasChildren)
        .isPresent()) {
      throw S3Error.NOT_IMPLEMENTED.because(
          "TargetGrants is not implemented. Please allow reading the logs by a policy of the target"
              + " bucket.");
    }
    SHAPE.check(root);
    return new LoggingDocument(
        enabled.map(each ->
            new Target(
                each.required("TargetBucket"),
                each.required("TargetPrefix"),
                each.child(FORMAT).map(LoggingDocument::format).orElse(KeyFormat.SIMPLE))));
  }

  private static boolean hasChildren(XmlElement element) {
    return !element.children().isEmpty();
  }

  private static KeyFormat format(XmlElement format) {
    var partitioned = format.child(PARTITIONED);
    if (partitioned.isPresent() == format.child("SimplePrefix").isPresent()) {
      throw S3Error.MALFORMED_XML.because(
          "The element " + FORMAT + " must contain either SimplePrefix or " + PARTITIONED + ".");
    }
    return partitioned
        .map(each ->
            each.optional(DATE_SOURCE).equals(Optional.of("DeliveryTime"))
                ? KeyFormat.BY_TIME_OF_DELIVERY
                : KeyFormat.BY_DAY_OF_REQUEST)
        .orElse(KeyFormat.SIMPLE);
  }
}
