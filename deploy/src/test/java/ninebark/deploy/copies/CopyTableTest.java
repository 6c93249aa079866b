package ninebark.deploy.copies;

import static ninebark.deploy.fixture.TestStore.BOTH_KEYS;
import static ninebark.deploy.fixture.TestStore.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.backup.OfflineCommand;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.migrate.MigrateCommand;
import ninebark.deploy.admin.replicate.ReplicateCommand;
import ninebark.deploy.fixture.AdminPages;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.BucketFacts;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.KindsOfVersions;
import ninebark.deploy.fixture.NetworkLink;
import ninebark.deploy.fixture.StoreTiers;
import ninebark.deploy.fixture.TestCluster;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.fixture.TextRequests;
import ninebark.deploy.setup.credentials.MetricsToken;
import ninebark.gateway.client.AdminConnection;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.metadata.ObjectKey;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Moves each of the {@link KindsOfVersions} in each way, over HTTPS and with a restart. S3 must
 * show the same afterwards, except for exactly the differences that {@code COPIES.md} lists.
 */
@Tag("gate")
class CopyTableTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(8);
  private static final Path DOCUMENT = Path.of("docs/reference/COPIES.md");
  private static final Pattern QUOTED = Pattern.compile("`([^`]+)`");
  private static final String CLASSES =
      "classes: {%s: {compression: zstd}}\n".formatted(KindsOfVersions.COMPRESSING_CLASS);

  private static final String OTHER_SCHEME =
      CLASSES.replace(
          "classes: {",
          "classes: {STANDARD: {scheme: \"RS(2,2)\", survives-disks-count: 2, survives-azs-count: 2}, ");
  private static final String BUCKET = "table";

  /** Bytes after which a request to the second site stands still: within each large object. */
  private static final int STALL_BYTES = 4 << 20;

  @TempDir private Path folder;
  private final List<Site> sites = new ArrayList<>();
  private String tls;
  private Site first;
  private String kmsKey;

  /** A store with HTTPS, whose address stays the same after a restart. */
  private final class Site {
    final Path data;
    final NetworkLink link;
    final S3Client client;
    TestStore store;

    Site(String name, String yaml) throws Exception {
      data = folder.resolve(name);
      store = TestStore.start(data, tls + yaml);
      link = new NetworkLink(store.endpoint());
      // On this machine, clients follow the redirect to HTTPS and accept the certificate.
      client = new S3Client(link.address(), ROOT, Optional.empty());
      sites.add(this);
    }

    void restart(String yaml) throws Exception {
      store.close();
      start(yaml);
    }

    void start(String yaml) throws Exception {
      store = TestStore.start(data, tls + yaml);
      link.leadTo(store.endpoint());
    }

    BucketFacts facts(String bucket) throws Exception {
      return BucketFacts.of(client, bucket);
    }

    KindsOfVersions versions(String bucket) {
      return new KindsOfVersions(client, bucket, kmsKey);
    }
  }

  @BeforeEach
  void issueCertificate() throws Exception {
    tls = TestStore.https(folder);
  }

  private void startFirst() throws Exception {
    first = new Site("first", CLASSES);
    kmsKey = new TextRequests(first.link.address()).createKmsKey();
  }

  @AfterEach
  void stop() throws IOException {
    for (var site : sites) {
      site.client.close();
      site.link.close();
      site.store.close();
    }
  }

  /**
   * A documented difference.
   *
   * @param kind empty for any
   */
  private record Listed(Optional<String> kind, String fact) {
    boolean covers(BucketFacts.Difference difference) {
      return List.of(difference.fact(), BucketFacts.EVERYTHING).contains(fact)
          && kind.stream().allMatch(difference.kind()::equals);
    }
  }

  /** Returns the differences that the document lists for a way. */
  private static List<Listed> listed(String way) throws IOException {
    var listed = new ArrayList<Listed>();
    for (var line : Files.readAllLines(DOCUMENT)) {
      var cells = line.split("\\|", -1);
      if (cells.length > 4 && cells[1].strip().replace("`", "").equals(way)) {
        for (var fact : quoted(cells[3])) {
          quoted(cells[2]).forEach(kind -> listed.add(new Listed(Optional.of(kind), fact)));
          if (quoted(cells[2]).isEmpty()) {
            listed.add(new Listed(Optional.empty(), fact));
          }
        }
      }
    }
    return listed;
  }

  private static List<String> quoted(String cell) {
    return QUOTED.matcher(cell).results().map(found -> found.group(1)).toList();
  }

  private static void assertAsDocumented(String way, BucketFacts before, BucketFacts after)
      throws IOException {
    var found = before.differences(after);
    var listed = listed(way);
    assertThat(found)
        .as("%s: differences that %s does not list", way, DOCUMENT)
        .filteredOn(each -> listed.stream().noneMatch(line -> line.covers(each)))
        .isEmpty();
    assertThat(listed)
        .as("%s: lines of %s without a difference", way, DOCUMENT)
        .filteredOn(line -> found.stream().noneMatch(line::covers))
        .isEmpty();
  }

  private void replicate(String... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--admin", first.store.admin()));
    assertThat(CommandOutput.withExitCode(new ReplicateCommand(BOTH_KEYS), all)).startsWith("0 ");
  }

  /** Waits until the second site has all versions but the one with a client's key. */
  private void awaitVersions(Site second, String bucket) throws Exception {
    var expected = new ArrayList<>(BucketFacts.list(first.client, bucket));
    expected.removeIf(version -> version.key().equals(KindsOfVersions.CUSTOMER_KEY));
    Waiting.awaitAsserted(
        TIMEOUT,
        () -> {
          var missing = new ArrayList<>(expected);
          missing.removeAll(BucketFacts.list(second.client, bucket));
          assertThat(missing).as("missing in bucket %s", bucket).isEmpty();
        });
  }

  private void awaitReplicas(Site second, String bucket) throws Exception {
    var originals = first.facts(bucket);
    awaitVersions(second, bucket);
    Waiting.awaitAsserted(
        TIMEOUT, () -> assertAsDocumented("second site", originals, second.facts(bucket)));
  }

  /** Restarts both sites as soon as a transfer between them stands still. */
  private void restartWhenStalled(NetworkLink link, Site second) throws Exception {
    Await.await(TIMEOUT, link::hasStalled);
    first.store.close();
    link.cut();
    second.restart(CLASSES);
    link.leadTo(second.store.endpoint());
    link.repair();
    first.start(CLASSES);
  }

  @Test
  void a_second_site_gets_each_kind_live_and_by_a_first_copy() throws Exception {
    startFirst();
    var second = new Site("second", CLASSES);
    try (var link = new NetworkLink(second.store.endpoint())) {
      var live = first.versions("live").create();
      replicate("start", "--to", link.address().toString());
      Await.await(TIMEOUT, () -> BucketFacts.list(second.client, "live").size() == 2);
      link.stallAfter(STALL_BYTES);
      live.write().change();
      restartWhenStalled(link, second);
      awaitReplicas(second, "live");

      replicate("stop");
      first.versions("first").create().write().change();
      link.stallAfter(STALL_BYTES);
      replicate("start", "--to", link.address().toString());
      restartWhenStalled(link, second);
      awaitReplicas(second, "first");
    }
    for (var key : List.of("archived", "GLACIER", "restored")) {
      first.versions("live").restore(key);
      second.versions("live").restore(key);
      assertThat(read(second, "live", key)).isEqualTo(read(first, "live", key));
    }
    assertThat(second.client.document("/first?uploads=").all("Upload")).isEmpty();
  }

  @Test
  @Tag("soak")
  void a_second_site_gets_each_kind_by_a_resync() throws Exception {
    startFirst();
    var second = new Site("second", CLASSES);
    try (var link = new NetworkLink(second.store.endpoint())) {
      var versions = first.versions(BUCKET).create();
      replicate("start", "--to", link.address().toString());
      versions.write();
      awaitVersions(second, BUCKET);

      replicate("stop");
      versions.change();
      lose(second, BUCKET, "multipart", "in the index", "archived", "a//b", "annotated");
      link.stallAfter(STALL_BYTES);
      replicate("start", "--to", link.address().toString());
      restartWhenStalled(link, second);
      awaitReplicas(second, BUCKET);
    }
  }

  @Test
  void each_kind_stays_the_same_while_the_store_moves_or_recovers_it() throws Exception {
    startFirst();
    var versions = first.versions(BUCKET).create().write().change();
    var before = first.facts(BUCKET);
    assertThat(metric("ninebark_stripes_packed_bytes_total"))
        .as("the large versions have packs of their own")
        .isGreaterThan(13 << 20);

    reencode();
    assertAsDocumented("re-encoding", before, first.facts(BUCKET));

    recoverIndex();
    assertAsDocumented("recover index", before, first.facts(BUCKET));

    transition(versions);
    assertAsDocumented("transition", before, first.facts(BUCKET));
  }

  /** Reads a metric of the first site, whose admin listener redirects to HTTPS. */
  private double metric(String name) throws Exception {
    var token = "Bearer " + MetricsToken.obtain(Map.of(), first.data);
    var endpoint = URI.create("http://" + first.store.admin());
    try (var admin = AdminConnection.open(endpoint, Optional.empty())) {
      var page =
          admin.send(
              at -> HttpRequest.newBuilder(at.resolve("/metrics")).header("authorization", token),
              TIMEOUT,
              HttpResponse.BodyHandlers.ofString());
      return AdminPages.sum(page.body(), name);
    }
  }

  private void reencode() throws Exception {
    first.restart(OTHER_SCHEME + "lifecycle: {transition-bytes-per-second: 1 MiB}");
    CommandOutput.printed(0, "lifecycle", "reencode", "STANDARD", "--admin", first.store.admin());
    first.restart(OTHER_SCHEME);
    Waiting.awaitAsserted(TIMEOUT, () -> assertThat(reencoding().toString()).contains("finished"));
    assertThat(reencoding().required("reencodedVersions").asLong()).isGreaterThan(10);
  }

  private JsonNode reencoding() throws Exception {
    var admin =
        new AdminClient(URI.create("http://" + first.store.admin()), Optional.empty(), () -> ROOT);
    return JsonMapper.shared()
        .readTree(admin.query("/reencoding", Map.of()))
        .required("reencodings")
        .valueStream()
        .filter(each -> each.required("storageClass").asString().equals("STANDARD"))
        .findFirst()
        .orElseThrow();
  }

  /** Recovers the index from a snapshot that has all versions. */
  private void recoverIndex() throws Exception {
    first.store.close();
    try (var store = TestStore.start(first.data, OTHER_SCHEME + "snapshots: {interval: 300 ms}")) {
      Await.await(TIMEOUT, () -> store.pages().metric("ninebark_index_snapshots_taken_total") >= 1);
    }
    Folders.delete(first.data.resolve("index"));
    try (var files = Files.walk(first.data)) {
      for (var mirror : files.filter(file -> file.endsWith("index-mirror")).toList()) {
        Folders.delete(mirror);
      }
    }
    CommandOutput.printed(0, "recover", "index", "--data", first.data.toString());
    first.start(OTHER_SCHEME);
    CommandOutput.printed(0, "recover", "resume", "--yes", "--data", first.data.toString());
  }

  private void transition(KindsOfVersions versions) throws Exception {
    versions.configure(
        "lifecycle",
        """
        <LifecycleConfiguration><Rule><Status>Enabled</Status>
          <Filter><ObjectSizeGreaterThan>1</ObjectSizeGreaterThan></Filter>
          <Transition><Days>0</Days><StorageClass>GLACIER_IR</StorageClass></Transition>
          <NoncurrentVersionTransition><NoncurrentDays>1</NoncurrentDays>
            <StorageClass>GLACIER_IR</StorageClass></NoncurrentVersionTransition>
        </Rule></LifecycleConfiguration>
        """);
    first.restart(
        OTHER_SCHEME + "lifecycle: {day-length: 1 s, transition-bytes-per-second: 1 MiB}");
    long all = standardCount();
    Await.await(TIMEOUT, () -> standardCount() < all || standardCount() == 1);
    first.restart(OTHER_SCHEME + "lifecycle: {day-length: 1 s}");
    // The rule does not select the empty object.
    Await.await(TIMEOUT, () -> standardCount() == 1);
  }

  private long standardCount() throws Exception {
    return first
        .client
        .document("/" + BUCKET + "?versions=&encoding-type=url")
        .all("Version")
        .stream()
        .filter(version -> version.required("StorageClass").equals("STANDARD"))
        .count();
  }

  @Test
  void a_migration_and_a_restore_of_the_past_keep_each_kind() throws Exception {
    startFirst();
    var versions = first.versions(BUCKET).create().write().change();
    var before = first.facts(BUCKET);

    var second = new Site("second", CLASSES);
    var migrate = List.of("--from", "" + first.link.address(), "--data", "" + second.data);
    var printed = CommandOutput.withExitCode(new MigrateCommand(BOTH_KEYS), migrate);
    assertThat(printed).startsWith("1 ").contains("SSE-C", "archived");
    second.restart(CLASSES);
    assertAsDocumented("migrate", before, second.facts(BUCKET));

    Waiting.awaitNextMillisecond();
    var moment = Instant.now().toString();
    Waiting.awaitNextMillisecond();
    versions.overwrite();
    first.restart(CLASSES);
    CommandOutput.printed(
        1,
        "bucket",
        "rewind",
        "s3://" + BUCKET,
        "--at",
        moment,
        "--delete",
        "--yes",
        "--data",
        "" + first.data);
    assertAsDocumented("bucket rewind", before.current(), first.facts(BUCKET).current());
  }

  @Test
  void a_backup_keeps_each_kind_and_restores_it_with_another_scheme() throws Exception {
    startFirst();
    var provider = new Site("provider", TestStore.FEW_DISKS);
    var url = provider.link.address() + "/backup";
    var key = folder.resolve("saved.key").toString();
    var versions = first.versions(BUCKET).create().write();
    CommandOutput.printed(0, "keys", "root", "backup", key, "--data", "" + first.data);
    backUp(first.data, url);
    versions.change();
    first.restart(CLASSES);
    backUp(first.data, url);

    var second = new Site("second", OTHER_SCHEME);
    var restore = List.of("--from", url, "--key", key, "--data", "" + second.data);
    assertThat(CommandOutput.withExitCode(TopCommands.restore(BOTH_KEYS), restore))
        .startsWith("0 ");
    second.restart(OTHER_SCHEME);
    assertThat(CommandOutput.withExitCode(TopCommands.restore(BOTH_KEYS), restore))
        .startsWith("0 ")
        .contains("table: 0 versions restored");
    assertAsDocumented("backup", first.facts(BUCKET), second.facts(BUCKET));

    var files = folder.resolve("files");
    assertThat(
            CommandOutput.withExitCode(
                new OfflineCommand(BOTH_KEYS),
                List.of("extract", "--from", url, "--key", key, "--to", "" + files)))
        .startsWith("1 ")
        .contains("SSE-C: not extracted");
    for (var kind : List.of("in the index", "compressed", "KMS", "multipart")) {
      assertThat(Files.readAllBytes(files.resolve(BUCKET).resolve(kind)))
          .isEqualTo(read(first, BUCKET, kind));
    }
  }

  @Test
  void a_split_of_the_index_keeps_each_kind() throws Exception {
    var data = folder.resolve("cluster");
    BucketFacts before;
    try (var cluster = new TestCluster(data, tls + CLASSES, TestStore.KEYS);
        var client = new S3Client(cluster.endpoint(), ROOT, Optional.empty())) {
      writeEachKind(cluster, client);
      before = BucketFacts.of(client, BUCKET);
      // Each kind moves to the new partition.
      var _ = cluster.split(BUCKET, ObjectKey.LOWEST);
    }
    try (var cluster = new TestCluster(data, tls + CLASSES, TestStore.KEYS);
        var client = new S3Client(cluster.endpoint(), ROOT, Optional.empty())) {
      assertAsDocumented("split of the index", before, BucketFacts.of(client, BUCKET));
    }
  }

  private static void writeEachKind(TestCluster cluster, S3Client client) throws Exception {
    var kmsKey = new TextRequests(cluster.endpoint()).createKmsKey();
    new KindsOfVersions(client, BUCKET, kmsKey).create().write().change();
  }

  @Test
  @Tag("soak")
  void a_backup_keeps_each_kind_across_a_split_of_the_index() throws Exception {
    var data = folder.resolve("cluster");
    var provider = new Site("provider", CLASSES);
    var url = provider.link.address() + "/backup";
    var key = folder.resolve("saved.key").toString();
    try (var cluster = new TestCluster(data, tls + CLASSES, TestStore.KEYS);
        var client = new S3Client(cluster.endpoint(), ROOT, Optional.empty())) {
      writeEachKind(cluster, client);
      CommandOutput.printed(0, "keys", "root", "backup", key, "--data", "" + data);
      backUp(data, url);
      // Each kind moves to the new partition.
      var _ = cluster.split(BUCKET, ObjectKey.LOWEST);
    }
    try (var cluster = new TestCluster(data, tls + CLASSES, TestStore.KEYS);
        var client = new S3Client(cluster.endpoint(), ROOT, Optional.empty())) {
      var _ = client.send("PUT", S3Client.path(BUCKET, "in the index"), Headers.EMPTY, new byte[1]);
      backUp(data, url);
      var restore = List.of("--from", url, "--key", key, "--data", "" + provider.data);
      assertThat(CommandOutput.withExitCode(TopCommands.restore(BOTH_KEYS), restore))
          .startsWith("0 ");
      assertAsDocumented("backup", BucketFacts.of(client, BUCKET), provider.facts(BUCKET));
    }
  }

  @Test
  void a_remote_tier_keeps_each_kind_there_in_another_store_and_back() throws Exception {
    startFirst();
    var provider = new Site("provider", TestStore.FEW_DISKS);
    var key = folder.resolve("saved.key").toString();
    CommandOutput.printed(0, "keys", "root", "backup", key, "--data", "" + first.data);
    transition(first.versions(BUCKET).create().write().change());
    // The rule takes the versions of STANDARD_IA too.
    var classes = List.of("GLACIER_IR", "GLACIER", "DEEP_ARCHIVE");
    Waiting.awaitAsserted(
        TIMEOUT,
        () ->
            assertThat(
                    first
                        .client
                        .document("/" + BUCKET + "?versions=&encoding-type=url")
                        .all("Version"))
                .filteredOn(version -> !classes.contains(version.required("StorageClass")))
                .hasSize(1));
    var yaml = OTHER_SCHEME + "lifecycle: {day-length: 10 min}";
    first.restart(yaml);
    var before = first.facts(BUCKET);

    var tiers = new StoreTiers(first.data, BOTH_KEYS);
    provider.link.stallAfter(STALL_BYTES);
    classes.forEach(name ->
        tiers.succeed(
            "add",
            name,
            "--take-locked",
            "true",
            "--to",
            provider.link.address() + "/tiers/" + name));
    Await.await(TIMEOUT, provider.link::hasStalled);
    provider.link.cut();
    provider.link.repair();
    first.restart(OTHER_SCHEME + "lifecycle: {day-length: 1 s}");
    tiers.await("waitingBytes", 0);
    first.restart(yaml);
    assertAsDocumented("remote tier", before, first.facts(BUCKET));

    var second = new Site("second", yaml);
    var sources = new ArrayList<>(List.of("--key", key, "--no-backup", "--skip-tier-check"));
    classes.forEach(name ->
        sources.add("--tier=%s=%s/tiers/%s".formatted(name, provider.link.address(), name)));
    assertThat(new StoreTiers(second.data, BOTH_KEYS).recoverStore(sources.toArray(String[]::new)))
        .startsWith("0 ");
    assertThat(before.differences(second.facts(BUCKET)))
        .as("only the version that no rule selects is missing, and restores are not kept")
        .allMatch(difference -> List.of("empty", "restored").contains(difference.kind()));

    classes.forEach(name -> tiers.succeed("drain", name));
    first.restart(yaml);
    tiers.await("remoteBytes", 0);
    provider.link.cut();
    assertAsDocumented("remote tier", before, first.facts(BUCKET));
  }

  private static void backUp(Path data, String url) {
    var start = List.of("start", "--to", url, "--wait", "--data", "" + data);
    assertThat(CommandOutput.withExitCode(TopCommands.backup(BOTH_KEYS), start)).startsWith("0 ");
  }

  private static byte[] read(Site site, String bucket, String key) throws Exception {
    return site.client.send("GET", S3Client.path(bucket, key), Headers.EMPTY, new byte[0]);
  }

  /** Deletes the versions of some keys for good. */
  private static void lose(Site site, String bucket, String... keys) throws Exception {
    for (var version : BucketFacts.list(site.client, bucket)) {
      if (List.of(keys).contains(version.key())) {
        var target = S3Client.path(bucket, version.key()) + "?versionId=" + version.id();
        var _ = site.client.send("DELETE", target, Headers.EMPTY, new byte[0]);
      }
    }
  }

  @Test
  @Tag("soak")
  void a_restore_into_a_split_index_keeps_each_kind() throws Exception {
    startFirst();
    var url = new Site("provider", TestStore.FEW_DISKS).link.address() + "/backup";
    var key = folder.resolve("saved.key").toString();
    first.versions(BUCKET).create().write().change();
    CommandOutput.printed(0, "keys", "root", "backup", key, "--data", "" + first.data);
    backUp(first.data, url);

    var data = folder.resolve("cluster");
    try (var cluster = new TestCluster(data, tls + CLASSES, TestStore.KEYS);
        var client = new S3Client(cluster.endpoint(), ROOT, Optional.empty())) {
      var _ = client.send("PUT", "/" + BUCKET, Headers.EMPTY, new byte[0]);
      var _ = cluster.split(BUCKET, new ObjectKey("in the index"));
      var restore =
          List.of("--from", url, "--key", key, "--overwrite", "--yes", "--data", "" + data);
      assertThat(CommandOutput.withExitCode(TopCommands.restore(BOTH_KEYS), restore))
          .startsWith("0 ");
      assertAsDocumented("backup", first.facts(BUCKET), BucketFacts.of(client, BUCKET));
    }
  }
}
