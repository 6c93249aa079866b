package ninebark.gateway.protocol.document;

import static ninebark.gateway.http.xml.XmlShape.anyText;
import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.flag;
import static ninebark.gateway.http.xml.XmlShape.many;
import static ninebark.gateway.http.xml.XmlShape.oneOf;
import static ninebark.gateway.http.xml.XmlShape.optional;
import static ninebark.gateway.http.xml.XmlShape.required;
import static ninebark.gateway.http.xml.XmlShape.someText;

import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.S3Name;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlShape;
import ninebark.gateway.http.xml.XmlValues;

/**
 * An inventory of a bucket: lists of its objects that the store writes again and again.
 *
 * @param prefix only objects with this prefix are listed
 * @param withVersions true to list all versions, false for current objects
 * @param interval time between two lists
 */
public record InventoryDocument(
    String id,
    boolean isEnabled,
    String prefix,
    boolean withVersions,
    Set<Field> fields,
    Duration interval,
    Target target) {
  private static final String ROOT = "InventoryConfiguration";

  public static final DocumentFamily FAMILY =
      new DocumentFamily(
          "inventory",
          ROOT,
          document -> {
            var _ = parse(document);
          });

  private static final String ARN = "arn:aws:s3:::";
  private static final String FORMAT = "Format";

  private static final XmlShape SHAPE =
      elements(
          required("Id", someText()),
          required("IsEnabled", flag()),
          optional("Filter", elements(required("Prefix", anyText()))),
          required("IncludedObjectVersions", oneOf("All", "Current")),
          required("Schedule", elements(required("Frequency", oneOf("Daily", "Weekly")))),
          optional("OptionalFields", elements(many("Field", 0, Integer.MAX_VALUE, someText()))),
          required(
              "Destination",
              elements(
                  required(
                      "S3BucketDestination",
                      elements(
                          optional("AccountId", someText()),
                          required("Bucket", someText()),
                          required(FORMAT, oneOf("CSV", "ORC", "Parquet")),
                          optional("Prefix", anyText()),
                          optional(
                              "Encryption",
                              elements(
                                  optional("SSE-S3", elements()),
                                  optional(
                                      "SSE-KMS", elements(required("KeyId", someText()))))))))));

  /** Facts about an object that a list can contain. */
  public enum Field {
    SIZE,
    LAST_MODIFIED_DATE,
    E_TAG,
    STORAGE_CLASS,
    IS_MULTIPART_UPLOADED,
    ENCRYPTION_STATUS,
    OBJECT_LOCK_RETAIN_UNTIL_DATE,
    OBJECT_LOCK_MODE,
    OBJECT_LOCK_LEGAL_HOLD_STATUS,
    CHECKSUM_ALGORITHM,
    OBJECT_OWNER;

    /** Returns S3's name of the field. */
    public String label() {
      return S3Name.of(this);
    }

    private static Field of(String label) {
      return Arrays.stream(values())
          .filter(each -> each.label().equals(label))
          .findFirst()
          .orElseThrow(() ->
              S3Error.NOT_IMPLEMENTED.because(
                  "The inventory field " + label + " is not implemented."));
    }
  }

  /** The format of the lists. */
  public enum Format {
    CSV,
    PARQUET
  }

  /**
   * The place of the lists.
   *
   * @param account that must own the bucket; empty for any
   * @param prefix of their names; empty for none
   * @param isEncrypted false if the default encryption of the bucket applies
   * @param encryptionKey KMS key; empty for the store's own key
   */
  public record Target(
      String bucket,
      Optional<String> account,
      String prefix,
      Format format,
      boolean isEncrypted,
      Optional<String> encryptionKey) {}

  public InventoryDocument {
    fields = Set.copyOf(fields);
  }

  /** Parses a stored document. */
  public static InventoryDocument read(String text) {
    return parse(DocumentKind.read(text).expect(ROOT));
  }

  private static InventoryDocument parse(XmlElement root) {
    SHAPE.check(root);
    var fields = EnumSet.noneOf(Field.class);
    root.child("OptionalFields").stream()
        .flatMap(each -> each.all("Field").stream())
        .forEach(each -> fields.add(Field.of(each.text())));
    return new InventoryDocument(
        root.required("Id"),
        XmlValues.flag(root.required("IsEnabled")).orElseThrow(),
        root.child("Filter").map(each -> each.required("Prefix")).orElse(""),
        root.required("IncludedObjectVersions").equals("All"),
        fields,
        root.child("Schedule").orElseThrow().required("Frequency").equals("Daily")
            ? Duration.ofDays(1)
            : Duration.ofDays(7),
        target(root.child("Destination").orElseThrow().child("S3BucketDestination").orElseThrow()));
  }

  private static Target target(XmlElement destination) {
    var bucket = destination.required("Bucket");
    if (!bucket.startsWith(ARN)) {
      throw S3Error.invalidArgument("Expected an ARN such as " + ARN + "bucket", "Bucket", bucket);
    }
    var format =
        switch (destination.required(FORMAT)) {
          case "CSV" -> Format.CSV;
          case "Parquet" -> Format.PARQUET;
          default ->
              throw S3Error.NOT_IMPLEMENTED.because(
                  "The inventory format ORC is not implemented. Please use Parquet or CSV.");
        };
    return new Target(
        bucket.substring(ARN.length()),
        destination.optional("AccountId"),
        destination.optional("Prefix").orElse(""),
        format,
        destination.child("Encryption").filter(each -> !each.children().isEmpty()).isPresent(),
        destination
            .child("Encryption")
            .flatMap(each -> each.child("SSE-KMS"))
            .map(each -> each.required("KeyId")));
  }
}
