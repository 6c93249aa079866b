package ninebark.gateway.s3.inventory;

import com.google.re2j.Pattern;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import ninebark.gateway.protocol.document.InventoryDocument;
import ninebark.gateway.protocol.document.InventoryDocument.Field;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.VersionListing.Entry;
import ninebark.storagenode.text.Texts;

/**
 * A column of an inventory.
 *
 * @param name in CSV
 * @param type in Parquet
 * @param value of a row; empty if it has none
 */
record Column(String name, Type type, Function<Row, Optional<?>> value) {
  /** The types of values. */
  enum Type {
    TEXT("binary %s (STRING)"),
    NUMBER("int64 %s"),
    FLAG("boolean %s"),
    /** A {@link Instant}. */
    TIME("int64 %s (TIMESTAMP(MILLIS,true))");

    private final String parquet;

    Type(String parquet) {
      this.parquet = parquet;
    }
  }

  /**
   * A version or a delete marker.
   *
   * @param details of a version, if a column needs them
   */
  record Row(String bucket, Entry entry, Optional<ObjectInfo> details) {
    private Optional<Entry.Version> version() {
      return entry instanceof Entry.Version version ? Optional.of(version) : Optional.empty();
    }

    private <T> Optional<T> of(Function<Entry.Version, T> value) {
      return version().map(value);
    }
  }

  private static Column text(String name, Function<Row, Optional<?>> value) {
    return new Column(name, Type.TEXT, value);
  }

  /** Returns the columns of an inventory in S3's order. */
  static List<Column> of(InventoryDocument inventory) {
    var columns = new ArrayList<Column>();
    columns.add(text("Bucket", row -> Optional.of(row.bucket())));
    columns.add(text("Key", row -> Optional.of(row.entry().key())));
    if (inventory.withVersions()) {
      columns.add(text("VersionId", row -> Optional.of(versionOf(row.entry()))));
      columns.add(new Column("IsLatest", Type.FLAG, row -> Optional.of(isLatest(row.entry()))));
      columns.add(
          new Column("IsDeleteMarker", Type.FLAG, row -> Optional.of(row.version().isEmpty())));
    }
    inventory.fields().stream()
        .sorted(Comparator.naturalOrder())
        .map(Column::of)
        .forEach(columns::add);
    return columns;
  }

  private static Column of(Field field) {
    var name = field.label();
    return switch (field) {
      case SIZE -> new Column(name, Type.NUMBER, row -> row.of(Entry.Version::length));
      case LAST_MODIFIED_DATE ->
          new Column(name, Type.TIME, row -> Optional.of(modified(row.entry())));
      case E_TAG -> text(name, row -> row.of(each -> each.etag().value()));
      case STORAGE_CLASS -> text(name, row -> row.of(Entry.Version::storageClass));
      case IS_MULTIPART_UPLOADED ->
          new Column(name, Type.FLAG, row -> row.of(each -> each.etag().value().indexOf('-') >= 0));
      case ENCRYPTION_STATUS -> text(name, row -> row.details().map(Column::encryption));
      case OBJECT_LOCK_RETAIN_UNTIL_DATE ->
          new Column(
              name,
              Type.TIME,
              row -> row.details().flatMap(each -> each.lock().retention()).map(at -> at.until()));
      case OBJECT_LOCK_MODE ->
          text(
              name,
              row ->
                  row.details()
                      .flatMap(each -> each.lock().retention())
                      .map(each -> each.mode().name()));
      case OBJECT_LOCK_LEGAL_HOLD_STATUS ->
          text(name, row -> row.details().map(each -> each.lock().legalHold() ? "On" : "Off"));
      case CHECKSUM_ALGORITHM ->
          text(
              name,
              row ->
                  row.version()
                      .flatMap(each -> each.checksums().stream().findFirst())
                      .map(each -> each.algorithm().name()));
      case OBJECT_OWNER -> text(name, row -> row.of(each -> each.owner().value()));
    };
  }

  /** Returns true if a field is not part of listings, but needs a look at each object. */
  static boolean needsDetails(Field field) {
    return switch (field) {
      case ENCRYPTION_STATUS,
          OBJECT_LOCK_RETAIN_UNTIL_DATE,
          OBJECT_LOCK_MODE,
          OBJECT_LOCK_LEGAL_HOLD_STATUS ->
          true;
      default -> false;
    };
  }

  private static String encryption(ObjectInfo info) {
    var names = info.headers().stream().map(Header::name).toList();
    return names.stream().anyMatch(name -> name.startsWith(ObjectEncryption.CUSTOMER))
        ? "SSE-C"
        : names.contains(ObjectEncryption.KMS_KEY) ? "SSE-KMS" : "SSE-S3";
  }

  private static String versionOf(Entry entry) {
    return switch (entry) {
      case Entry.Version version -> version.id().text();
      case Entry.DeleteMarker marker -> marker.id().text();
      case Entry.CommonPrefix _ -> "";
    };
  }

  private static boolean isLatest(Entry entry) {
    return switch (entry) {
      case Entry.Version version -> version.latest();
      case Entry.DeleteMarker marker -> marker.latest();
      case Entry.CommonPrefix _ -> false;
    };
  }

  private static Instant modified(Entry entry) {
    return switch (entry) {
      case Entry.Version version -> version.lastModified();
      case Entry.DeleteMarker marker -> marker.lastModified();
      case Entry.CommonPrefix _ -> Instant.EPOCH;
    };
  }

  /** Returns the name in Parquet: {@code last_modified_date} for {@code LastModifiedDate}. */
  String parquetName() {
    return Texts.lowerCase(Pattern.compile("\\B([A-Z])").matcher(name).replaceAll("_$1"));
  }

  /** Returns the schema of a Parquet file with these columns. */
  static String parquetSchema(List<Column> columns) {
    var schema = new StringBuilder("message s3.inventory {");
    for (var column : columns) {
      boolean isRequired = column.name.equals("Bucket") || column.name.equals("Key");
      schema
          .append(isRequired ? " required " : " optional ")
          .append(column.type.parquet.formatted(column.parquetName()))
          .append(';');
    }
    return schema.append(" }").toString();
  }
}
