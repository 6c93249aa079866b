package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import blue.strategic.parquet.Hydrator;
import blue.strategic.parquet.ParquetReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Inventories, which the store writes into another bucket. */
@Covers({
  S3Operation.PUT_BUCKET_INVENTORY_CONFIGURATION,
  S3Operation.GET_BUCKET_INVENTORY_CONFIGURATION,
  S3Operation.DELETE_BUCKET_INVENTORY_CONFIGURATION,
  S3Operation.LIST_BUCKET_INVENTORY_CONFIGURATIONS
})
class BucketInventoryTest {
  private static final String POLICY =
      """
      {"Version": "2012-10-17", "Statement": [{
        "Effect": "Allow", "Principal": {"Service": "s3.amazonaws.com"},
        "Action": "s3:PutObject", "Resource": "arn:aws:s3:::lists/*",
        "Condition": {"ArnLike": {"aws:SourceArn": "arn:aws:s3:::shop"},
          "StringEquals": {"s3:x-amz-acl": "bucket-owner-full-control"}}}]}
      """;

  private static TestStore store;
  private static SignedHttp root;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    root = SignedHttp.root(store);
    assertThat(root.put("/shop", "").status()).isEqualTo(200);
    assertThat(root.put("/lists", "").status()).isEqualTo(200);
    assertThat(root.put("/lists?policy", POLICY).status()).isEqualTo(204);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static String inventory(String id, String format, String versions, String more) {
    return "<InventoryConfiguration><Destination><S3BucketDestination>"
        + "<Bucket>arn:aws:s3:::lists</Bucket><Format>"
        + format
        + "</Format><Prefix>all</Prefix></S3BucketDestination></Destination>"
        + "<IsEnabled>true</IsEnabled><Id>"
        + id
        + "</Id><IncludedObjectVersions>"
        + versions
        + "</IncludedObjectVersions><OptionalFields><Field>Size</Field><Field>ETag</Field>"
        + "<Field>LastModifiedDate</Field><Field>EncryptionStatus</Field>"
        + more
        + "</OptionalFields><Schedule><Frequency>Daily</Frequency></Schedule>"
        + "</InventoryConfiguration>";
  }

  private static void put(String id, String format, String versions) {
    assertThat(root.put("/shop?inventory&id=" + id, inventory(id, format, versions, "")).outcome())
        .isEqualTo("200");
  }

  /** Waits for the manifest of an inventory, and returns the file that it names. */
  private static byte[] listOf(String id, String schema) {
    var pattern = "all/shop/" + id + "/\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\dZ/manifest.json";
    var found =
        Waiting.awaitValue(
            Waiting.TIMEOUT,
            () -> "inventory " + id,
            () -> names(id).filter(name -> name.matches(pattern)).findFirst());
    var manifest = manifest(found);
    assertThat(manifest.get("fileSchema").stringValue()).isEqualTo(schema);
    assertThat(manifest.get("sourceBucket").stringValue()).isEqualTo("shop");
    var list = "lists/" + manifest.at("/files/0/key").stringValue();
    var symlink = found.replaceFirst("/([-0-9]+)T(\\d\\d)-00Z/.*", "/hive/dt=$1-$2-00/symlink.txt");
    assertThat(root.get("/lists/" + symlink).text()).isEqualTo("s3://" + list + "\n");
    return root.get("/" + list).bytes();
  }

  private static JsonNode manifest(String name) {
    return new JsonMapper().readTree(root.get("/lists/" + name).text());
  }

  @Test
  void all_objects_are_listed_as_csv_and_as_parquet(@TempDir Path folder)
      throws IOException, InterruptedException {
    assertThat(
            root.put(
                    "/shop?versioning",
                    "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
                .status())
        .isEqualTo(200);
    root.put("/shop/a%20%22b%22", "hello");
    root.put("/shop/gone", "x");
    root.delete("/shop/gone");
    put("daily", "CSV", "Current");
    put("columns", "Parquet", "All");
    store.startBackgroundWork();

    var csv = listOf("daily", "Bucket, Key, Size, LastModifiedDate, ETag, EncryptionStatus");
    try (var lines = new GZIPInputStream(new ByteArrayInputStream(csv))) {
      assertThat(new String(lines.readAllBytes(), StandardCharsets.UTF_8))
          .matches(
              "\"shop\",\"a%20%22b%22\",\"5\",\"[0-9TZ.:-]+\","
                  + "\"5d41402abc4b2a76b9719d911017c592\",\"SSE-S3\"\n");
    }
    var parquet =
        listOf(
            "columns",
            "message s3.inventory { required binary bucket (STRING); required binary key (STRING);"
                + " optional binary version_id (STRING); optional boolean is_latest;"
                + " optional boolean is_delete_marker; optional int64 size;"
                + " optional int64 last_modified_date (TIMESTAMP(MILLIS,true));"
                + " optional binary e_tag (STRING); optional binary encryption_status (STRING); }");
    var file = Files.write(folder.resolve("list.parquet"), parquet).toFile();
    try (var rows = ParquetReader.streamContent(file, new Rows())) {
      assertThat(rows)
          .satisfiesExactly(
              row -> assertThat(row).containsEntry("key", "a \"b\"").containsEntry("size", 5L),
              row -> assertThat(row).containsEntry("key", "gone").containsEntry("is_latest", true),
              row -> assertThat(row).containsEntry("key", "gone").containsEntry("size", 1L));
    }
  }

  @Test
  void a_changed_configuration_has_a_new_list_at_once() throws Exception {
    put("changed", "CSV", "Current");
    runWorker(() -> manifests("changed").findAny().isPresent());
    var changed = inventory("changed", "CSV", "Current", "<Field>StorageClass</Field>");
    assertThat(root.put("/shop?inventory&id=changed", changed).outcome()).isEqualTo("200");
    runWorker(() -> manifests("changed").anyMatch(each -> each.contains("StorageClass")));
  }

  @Test
  void the_target_sees_the_encryption_of_an_inventory_and_may_have_acls() throws Exception {
    assertThat(root.put("/strict", "", "x-amz-object-ownership: ObjectWriter").status())
        .isEqualTo(200);
    var policy =
        POLICY
            .replace("lists", "strict")
            .replace(
                "\"s3:x-amz-acl\"",
                "\"s3:x-amz-server-side-encryption\": \"AES256\", \"s3:x-amz-acl\"");
    assertThat(root.put("/strict?policy", policy).status()).isEqualTo(204);
    var plain = inventory("strict", "CSV", "Current", "").replace(":lists", ":strict");
    var encrypted = plain.replace("</Format>", "</Format><Encryption><SSE-S3/></Encryption>");

    assertThat(root.put("/shop?inventory&id=strict", plain).status()).isEqualTo(400);
    assertThat(root.put("/shop?inventory&id=strict", encrypted).status()).isEqualTo(200);
    runWorker(() -> root.get("/strict?list-type=2").text().contains("manifest.checksum"));
  }

  /** Starts another gateway, which looks for inventories that are due, until this is true. */
  private static void runWorker(BooleanSupplier isDone) throws Exception {
    var gateway = store.secondGateway(store.index);
    try {
      gateway.startBackgroundWork(() -> true);
      Waiting.await(isDone::getAsBoolean);
    } finally {
      gateway.close(Duration.ZERO);
    }
  }

  private static Stream<String> names(String id) {
    return root.get("/lists?list-type=2&prefix=all/shop/" + id).xml().all("Contents").stream()
        .map(each -> each.required("Key"));
  }

  private static Stream<String> manifests(String id) {
    return names(id)
        .filter(name -> name.endsWith("manifest.json"))
        .map(name -> root.get("/lists/" + name).text());
  }

  @Test
  void another_account_gets_an_inventory_only_if_the_configuration_names_it() throws Exception {
    var other = SignedHttp.other(store);
    var policy = POLICY.replace("lists", "taken");
    var unnamed = inventory("taken", "CSV", "Current", "").replace(":lists", ":taken");
    var target = "/shop?inventory&id=taken";
    root.put("/taken", "");
    root.put("/taken?policy", policy);
    assertThat(root.put(target, unnamed).status()).isEqualTo(200);
    assertThat(root.delete("/taken", "x-minio-force-delete: true").status()).isEqualTo(204);
    other.put("/taken", "");
    assertThat(other.put("/taken?policy", policy).status()).isEqualTo(204);

    // The inventories of a bucket are written in the order of their ids.
    put("written-later", "CSV", "Current");
    runWorker(() -> manifests("written-later").findAny().isPresent());

    assertThat(other.get("/taken?list-type=2").xml().all("Contents")).isEmpty();
    assertThat(root.put(target, unnamed).outcome()).isEqualTo("400 InvalidArgument");
    var account = "<AccountId>" + TestStore.OTHER.number() + "</AccountId>";
    assertThat(root.put(target, unnamed.replace("<Format>", account + "<Format>")).status())
        .isEqualTo(200);
    runWorker(() -> other.get("/taken?list-type=2").text().contains("manifest.checksum"));
  }

  /** Reads rows as maps. */
  private static final class Rows
      implements Hydrator<Map<String, Object>, Map<String, Object>, String[]> {
    @Override
    public Map<String, Object> start() {
      return new TreeMap<>();
    }

    @Override
    public Map<String, Object> add(Map<String, Object> row, String[] path, Object value) {
      row.put(path[0], value);
      return row;
    }

    @Override
    public Map<String, Object> finish(Map<String, Object> row) {
      return row;
    }
  }

  @Test
  void configurations_can_be_listed_and_deleted() {
    put("one", "CSV", "All");
    assertThat(root.get("/shop?inventory&id=one").text())
        .isEqualTo(inventory("one", "CSV", "All", ""));
    assertThat(root.get("/shop?inventory").xml().all("InventoryConfiguration"))
        .anyMatch(each -> each.required("Id").equals("one"));
    assertThat(root.delete("/shop?inventory&id=one").status()).isEqualTo(204);
    assertThat(root.get("/shop?inventory&id=one").outcome()).isEqualTo("404 NoSuchConfiguration");
  }

  @Test
  void a_target_that_would_refuse_the_lists_is_refused() {
    var valid = inventory("x", "CSV", "All", "");
    // The second one has no policy.
    for (var target : List.of("missing", "shop")) {
      var document = valid.replace("s3:::lists", "s3:::" + target);
      assertThat(root.put("/shop?inventory&id=x", document).outcome())
          .isEqualTo("400 InvalidArgument");
    }
  }

  @Test
  void a_prefix_that_leaves_no_room_for_the_names_of_lists_is_refused() {
    var document = inventory("x", "CSV", "All", "").replace(">all<", ">" + "x".repeat(990) + "<");

    assertThat(root.put("/shop?inventory&id=x", document).outcome())
        .isEqualTo("400 InvalidArgument");
  }

  @ParameterizedTest
  @CsvSource({
    "<Format>,<AccountId>123456789012</AccountId><Format>,400 InvalidArgument",
    "<Format>CSV,<Format>ORC,501 NotImplemented",
    "<Field>Size,<Field>ReplicationStatus,501 NotImplemented",
    "arn:aws:s3:::lists,lists,400 InvalidArgument",
    "<Id>x,<Id>y,400 InvalidArgument",
    "<IsEnabled>true,<IsEnabled>maybe,400 MalformedXML"
  })
  void what_the_store_cannot_write_is_refused(String text, String changed, String outcome) {
    var document = inventory("x", "CSV", "All", "").replace(text, changed);
    assertThat(root.put("/shop?inventory&id=x", document).outcome()).isEqualTo(outcome);
    assertThat(root.get("/shop?inventory&id=x").outcome()).isEqualTo("404 NoSuchConfiguration");
  }
}
