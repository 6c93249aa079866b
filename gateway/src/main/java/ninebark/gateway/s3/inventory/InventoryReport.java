package ninebark.gateway.s3.inventory;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import ninebark.gateway.protocol.digest.JdkDigests;
import ninebark.gateway.protocol.document.InventoryDocument;
import ninebark.gateway.protocol.document.InventoryDocument.Format;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import ninebark.metadata.Listing;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing.Entry;
import ninebark.metadata.VersionListing.Position;
import ninebark.metadata.VersionSelector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * Writes one inventory of a bucket: files with its objects, and then a manifest with their names.
 * Objects that change meanwhile are listed before or after their change. Threads: one.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-inventory-location.html">Locating
 *     your inventory list</a>
 */
public final class InventoryReport {
  /** Name of the file that names all others, in the folder of its time. */
  public static final String MANIFEST = "manifest.json";

  private static final int ROWS_PER_FILE = 1_000_000;
  private static final int PAGE = 1_000;

  /** As at S3, times in names are whole hours: tables for inventories compute these names. */
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH'-00Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final DateTimeFormatter HIVE_TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd-HH'-00'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final Pattern TIME_FOLDER =
      Pattern.compile("/\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\dZ/$");

  /** Stores an object in the target bucket. */
  public interface Target {
    void put(String key, String contentType, Path file) throws IOException;
  }

  private final Index index;
  private final Bucket bucket;
  private final InventoryDocument inventory;
  private final Target target;
  private final List<Column> columns;
  private final ArrayNode files = JsonNodeFactory.instance.arrayNode();

  public InventoryReport(Index index, Bucket bucket, InventoryDocument inventory, Target target) {
    this.index = index;
    this.bucket = bucket;
    this.inventory = inventory;
    this.target = target;
    this.columns = Column.of(inventory);
  }

  /** Returns the beginning of the names of all files of an inventory. */
  public static String folder(Bucket bucket, InventoryDocument inventory) {
    var prefix = inventory.target().prefix();
    return (prefix.isEmpty() || prefix.endsWith("/") ? prefix : prefix + "/")
        + bucket.name().value()
        + "/"
        + inventory.id()
        + "/";
  }

  /** Returns the name of the folder with the manifest of this time. Later ones follow it. */
  public static String nameOf(Instant time) {
    return TIME.format(time) + "/";
  }

  /** Returns true for folders of manifests. */
  public static boolean isTime(String folder) {
    return TIME_FOLDER.matcher(folder).find();
  }

  public void write(Instant now) throws IOException {
    var file = Files.createTempFile("ninebark-inventory", "");
    try {
      writeLists(file);
      writeSymlink(file, now);
      writeManifest(file, now);
    } finally {
      Files.deleteIfExists(file);
    }
  }

  private void writeLists(Path file) throws IOException {
    var position = Optional.<Position>empty();
    boolean isMore = true;
    while (isMore) {
      // Parquet refuses to replace a file.
      Files.deleteIfExists(file);
      int rows = 0;
      try (var out = ListFile.begin(file, inventory.target().format(), columns)) {
        while (isMore && rows < ROWS_PER_FILE) {
          var page = page(position);
          for (var entry : page.entries()) {
            out.add(new Column.Row(bucket.name().value(), entry, details(entry)));
          }
          rows += page.entries().size();
          position = page.resumeAfter();
          isMore = position.isPresent();
        }
      }
      store(file);
    }
  }

  private record Page(List<Entry> entries, Optional<Position> resumeAfter) {}

  private Page page(Optional<Position> after) throws IOException {
    if (inventory.withVersions()) {
      var page =
          index.query(new Query.ListVersions(bucket.id(), inventory.prefix(), "", after, PAGE));
      return new Page(page.entries(), page.resumeAfter());
    }
    var page =
        index.query(
            new Query.ListObjects(
                bucket.id(), inventory.prefix(), "", after.map(Position::key).orElse(""), PAGE));
    return new Page(
        page.entries().stream()
            .filter(Listing.Entry.Key.class::isInstance)
            .map(Listing.Entry.Key.class::cast)
            .map(InventoryReport::current)
            .toList(),
        page.resumeAfter().map(key -> new Position(key, Optional.empty())));
  }

  /** Returns a current object as a version. Lists of current objects do not contain its id. */
  private static Entry current(Listing.Entry.Key object) {
    return new Entry.Version(
        object.key(),
        VersionId.NULL,
        true,
        object.etag(),
        object.length(),
        object.lastModified(),
        object.storageClass(),
        object.owner(),
        object.checksums());
  }

  private Optional<ObjectInfo> details(Entry entry) throws IOException {
    if (!(entry instanceof Entry.Version version)
        || inventory.fields().stream().noneMatch(Column::needsDetails)) {
      return Optional.empty();
    }
    var selector =
        inventory.withVersions()
            ? new VersionSelector.Exactly(version.id())
            : VersionSelector.CURRENT;
    return index
        .query(new Query.HeadObject(bucket.id(), new ObjectKey(version.key()), selector))
        .hit();
  }

  private void store(Path file) throws IOException {
    var key =
        folder(bucket, inventory)
            + "data/"
            + UUID.randomUUID()
            + (inventory.target().format() == Format.CSV ? ".csv.gz" : ".parquet");
    target.put(key, "application/octet-stream", file);
    files.addObject().put("key", key).put("size", Files.size(file)).put("MD5checksum", md5(file));
  }

  private static String md5(Path file) throws IOException {
    var digest = JdkDigests.md5();
    try (var in = new DigestInputStream(Files.newInputStream(file), digest)) {
      var _ = in.transferTo(OutputStream.nullOutputStream());
    }
    return HexFormat.of().formatHex(digest.digest());
  }

  /** Writes the addresses of the lists, through which Trino, Hive and Athena read them. */
  private void writeSymlink(Path file, Instant now) throws IOException {
    var addresses = new StringBuilder();
    for (var list : files) {
      addresses.append(
          "s3://%s/%s\n".formatted(inventory.target().bucket(), list.get("key").stringValue()));
    }
    Files.writeString(file, addresses);
    target.put(
        folder(bucket, inventory) + "hive/dt=" + HIVE_TIME.format(now) + "/symlink.txt",
        "text/plain",
        file);
  }

  private void writeManifest(Path file, Instant now) throws IOException {
    var manifest =
        JsonNodeFactory.instance
            .objectNode()
            .put("sourceBucket", bucket.name().value())
            .put("destinationBucket", "arn:aws:s3:::" + inventory.target().bucket())
            .put("version", "2016-11-30")
            .put("creationTimestamp", Long.toString(now.toEpochMilli()))
            .put("fileFormat", inventory.target().format() == Format.CSV ? "CSV" : "Parquet")
            .put(
                "fileSchema",
                inventory.target().format() == Format.CSV
                    ? columns.stream().map(Column::name).collect(Collectors.joining(", "))
                    : Column.parquetSchema(columns));
    manifest.set("files", files);
    var folder = folder(bucket, inventory) + nameOf(now);
    Files.write(file, new JsonMapper().writeValueAsBytes(manifest));
    var checksum = md5(file);
    target.put(folder + MANIFEST, "application/json", file);
    Files.writeString(file, checksum, StandardCharsets.US_ASCII);
    target.put(folder + "manifest.checksum", "text/plain", file);
  }
}
