package ninebark.deploy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.NetworkLink;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.StoreTiers;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.fixture.TextRequests;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/** A store whose class COLD lies in a second store. */
@Tag("gate")
class RemoteTierTest {
  private static final String BUCKET = "photos";
  private static final int LENGTH = 300_000;
  private static final String YAML =
      TestStore.FEW_DISKS
          + "lifecycle: {day-length: 10 min}\ngarbage-collection: {grace: 0 s}\nstripes: {cache: {memory-bytes: 0}}\n";
  private static final Map<String, String> PROVIDER =
      Map.of(
          "AWS_ACCESS_KEY_ID",
          StoreProcess.ACCESS_KEY,
          "AWS_SECRET_ACCESS_KEY",
          StoreProcess.SECRET_KEY);

  @TempDir private static Path providerFolder;
  private static TestStore provider;
  private static S3Client atProvider;

  @TempDir private Path folder;
  private final String cold = "cold-" + UUID.randomUUID();
  private NetworkLink link;
  private TestStore store;
  private S3Client s3;
  private StoreTiers tiers;
  private String url;

  @BeforeAll
  static void startProvider() throws Exception {
    provider = TestStore.start(providerFolder, TestStore.FEW_DISKS);
    atProvider = provider.client();
  }

  @AfterAll
  static void stopProvider() {
    atProvider.close();
    provider.close();
  }

  @BeforeEach
  void startStore() throws Exception {
    link = new NetworkLink(provider.endpoint());
    url = link.address() + "/" + cold;
    start("first", YAML);
    s3.createBucket(r -> r.bucket(BUCKET));
  }

  private void start(String name, String yaml) throws Exception {
    store = TestStore.start(folder.resolve(name), yaml);
    s3 = store.client();
    tiers = new StoreTiers(folder.resolve(name), PROVIDER);
  }

  private void stop() {
    s3.close();
    store.close();
  }

  @AfterEach
  void close() throws IOException {
    stop();
    link.close();
  }

  private static byte[] content(String key) {
    var bytes = new byte[LENGTH];
    new Random(key.hashCode()).nextBytes(bytes);
    return bytes;
  }

  private void put(String key, String storageClass) {
    s3.putObject(
        r -> r.bucket(BUCKET).key(key).storageClass(storageClass),
        RequestBody.fromBytes(content(key)));
  }

  private void offload(String... keys) throws Exception {
    tiers.succeed("add", "COLD", "--to", url);
    offloadToKnownTier(keys);
  }

  /**
   * Does not repeat 'lifecycle tier add', which cancels a running round and leaves its packs as
   * garbage.
   */
  private void offloadToKnownTier(String... keys) throws Exception {
    Stream.of(keys).forEach(key -> put(key, "COLD"));
    tiers.await("waitingBytes", 0);
  }

  private void assertHas(String key, String original) {
    assertThat(
            Arrays.mismatch(
                s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(key)).asByteArray(),
                content(original)))
        .isEqualTo(-1);
  }

  private void assertUnavailable(String key) {
    try (var once = store.clientWithoutRetries()) {
      assertThatThrownBy(() -> once.getObjectAsBytes(r -> r.bucket(BUCKET).key(key)))
          .isInstanceOfSatisfying(
              S3Exception.class, refused -> assertThat(refused.statusCode()).isEqualTo(503));
    }
  }

  private List<S3Object> stored() {
    return atProvider.listObjectsV2(r -> r.bucket(cold)).contents();
  }

  private long manifestCount() {
    return stored().stream().filter(object -> object.key().startsWith("manifests/")).count();
  }

  private void deleteAtProvider(String prefix) {
    stored().stream()
        .filter(object -> object.key().startsWith(prefix))
        .forEach(object -> atProvider.deleteObject(r -> r.bucket(cold).key(object.key())));
  }

  private String restore(String... arguments) {
    return CommandOutput.withExitCode(
        TopCommands.restore(PROVIDER),
        Stream.concat(Stream.of(arguments), Stream.of("--data", "" + tiers.data())).toList());
  }

  private String saveKey() {
    var file = folder.resolve("saved.key").toString();
    CommandOutput.printed(0, "keys", "root", "backup", file, "--data", "" + tiers.data());
    return file;
  }

  private void awaitListed(String text) throws Exception {
    Waiting.awaitAsserted(StoreTiers.TIMEOUT, () -> assertThat(tiers.run("list")).contains(text));
  }

  @Test
  void a_drain_reports_an_offline_provider() throws Exception {
    offload("old");
    var _ = saveKey();
    tiers.succeed("drain", "COLD");
    link.cut();
    awaitListed("COLD fails: ");
    link.repair();
    Waiting.awaitAsserted(StoreTiers.TIMEOUT, () -> tiers.succeed("list"));
  }

  @Test
  void a_drain_reports_an_emptied_folder() throws Exception {
    offload("old");
    var _ = saveKey();
    tiers.succeed("drain", "COLD");
    deleteAtProvider("");
    awaitListed("COLD fails: ");
  }

  @Test
  void a_tier_reports_an_emptied_folder_and_keeps_new_data_until_it_is_replaced() throws Exception {
    offload("lost");
    deleteAtProvider("");
    awaitListed("COLD fails: " + url + ": the ownership record");
    put("new", "COLD");
    // The reason returns with the first round after the outage, which knows the new object.
    link.cut();
    Waiting.await(StoreTiers.TIMEOUT, () -> !tiers.run("list").contains("the ownership record"));
    link.repair();
    awaitListed("the ownership record");
    assertThat(tiers.sum("waitingBytes")).isEqualTo(LENGTH);
    s3.deleteObject(r -> r.bucket(BUCKET).key("lost"));
    tiers.succeed("remove", "COLD");
    awaitListed("no remote tiers");
    assertHas("new", "new");
    offload();
    assertHas("new", "new");
  }

  @Test
  void a_take_over_replaces_a_lost_ownership_record() throws Exception {
    offload("old");
    var _ = saveKey();
    deleteAtProvider("claims/");
    awaitListed("COLD fails: ");
    assertHas("old", "old");
    assertThat(tiers.recoverStore("--tier", "COLD=" + url)).startsWith("0 ");
    tiers.resumeAfterRestore();
    offload("new");
    tiers.succeed("check", "COLD", "--all");
    Waiting.awaitAsserted(StoreTiers.TIMEOUT, () -> tiers.succeed("list"));
  }

  @Test
  @Tag("split")
  void without_its_provider_a_tier_takes_uploads_and_refuses_only_remote_reads() throws Exception {
    offload("old");
    assertThat(tiers.run("list")).startsWith("1 ").contains("keys root backup");
    var _ = saveKey();
    assertThat(CommandOutput.printed(0, "durability", "--live", "--admin", store.admin()))
        .contains("COLD: one copy, at the provider");
    assertThat(
            CommandOutput.printed(
                0, "explain", "object", "s3://photos/old", "--admin", store.admin()))
        .contains("in the remote tier COLD");
    link.cut();
    put("new", "COLD");
    assertHas("new", "new");
    assertUnavailable("old");
    awaitListed("COLD fails: ");

    link.repair();
    tiers.await("remoteBytes", 2 * LENGTH);
    Waiting.awaitAsserted(StoreTiers.TIMEOUT, () -> tiers.succeed("list"));
    Waiting.awaitAsserted(
        StoreTiers.TIMEOUT,
        () -> assertThatCode(() -> assertHas("old", "old")).doesNotThrowAnyException());
    assertThat(tiers.run("remove", "COLD")).startsWith("1 ").contains("only copy");
    tiers.succeed("drain", "COLD");
    awaitListed("drained");
    tiers.succeed("remove", "COLD");
    tiers.succeed("remove", "COLD");
    awaitListed("no remote tiers");
    assertThat(stored()).isEmpty();
    assertHas("old", "old");
    assertThat(store.reencode("COLD").required("failedVersions").asLong()).isZero();
  }

  @Test
  void a_copy_in_a_local_class_keeps_its_data_on_the_disks() throws Exception {
    put("local", "STANDARD");
    s3.copyObject(r ->
        r.sourceBucket(BUCKET)
            .sourceKey("local")
            .destinationBucket(BUCKET)
            .destinationKey("remote")
            .storageClass("GLACIER_IR"));
    tiers.succeed("add", "GLACIER_IR", "--to", url);
    // The first manifest starts the bucket's change feed, which would cancel a running re-encoding.
    Waiting.await(
        StoreTiers.TIMEOUT,
        () -> stored().stream().anyMatch(object -> object.key().startsWith("manifests/")));
    assertThat(store.reencode("GLACIER_IR").required("failedVersions").asLong()).isZero();
    tiers.await("waitingBytes", 0);
    s3.copyObject(r ->
        r.sourceBucket(BUCKET)
            .sourceKey("remote")
            .destinationBucket(BUCKET)
            .destinationKey("back")
            .storageClass("STANDARD"));
    link.cut();
    assertHas("local", "local");
    assertHas("back", "local");
    assertUnavailable("remote");
  }

  @Test
  void locked_versions_leave_the_disks_only_if_the_local_operator_allows_it() throws Exception {
    s3.createBucket(r -> r.bucket("locked").objectLockEnabledForBucket(true));
    var root = new ClientKey(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY, Optional.empty());
    var settings =
        new TierAdmin.Settings(
            "COLD",
            url,
            root.accessKeyId(),
            root.secret(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(true));
    assertThatThrownBy(() ->
            new AdminClient(URI.create("http://" + store.admin()), Optional.empty(), () -> root)
                .sendSecrets("/tiers/add", Map.of(), AdminJson.write(settings), StoreTiers.TIMEOUT))
        .hasMessageContaining("no access key may");
    offload();
    s3.putObject(
        r -> r.bucket("locked").key("held").storageClass("COLD").objectLockLegalHoldStatus("ON"),
        RequestBody.fromBytes(content("held")));
    for (int count = 1; count <= 2; count++) {
      put("free " + count, "COLD");
      tiers.await("remoteBytes", (long) count * LENGTH);
    }
    assertThat(tiers.sum("waitingBytes")).isEqualTo(LENGTH);
    assertThat(tiers.succeed("check", "COLD"))
        .as("a lock does not remove a version from the catalog")
        .contains("3 versions");

    tiers.succeed("add", "COLD", "--to", url, "--take-locked", "true");
    tiers.await("waitingBytes", 0);
  }

  @Test
  void damage_at_the_provider_is_named_and_a_backup_repairs_it() throws Exception {
    offload("one");
    var _ = saveKey();
    var backup =
        new ArrayList<>(List.of("start", "--wait", "--data", "" + tiers.data(), "--to", url));
    assertThat(CommandOutput.withExitCode(TopCommands.backup(PROVIDER), backup))
        .startsWith("1 ")
        .contains("another folder");
    backup.set(backup.size() - 1, url + "-backup");
    assertThat(CommandOutput.withExitCode(TopCommands.backup(PROVIDER), backup)).startsWith("0 ");
    assertThat(tiers.run("add", "OTHER", "--to", url + "-backup"))
        .startsWith("1 ")
        .contains("has a backup");
    assertThat(restore("--from", url))
        .as("a tier does not pass as a backup")
        .startsWith("1 ")
        .contains("--tier");
    assertThat(restore("--from", url, "--tier", "OTHER")).startsWith("1 ");
    assertThat(tiers.run("add", "OTHER", "--to", url)).startsWith("1 ").contains("another tier");
    stored().stream()
        .filter(pack -> pack.size() > LENGTH)
        .forEach(pack ->
            atProvider.putObject(
                r -> r.bucket(cold).key(pack.key()),
                RequestBody.fromBytes(new byte[pack.size().intValue()])));
    stop();
    start("first", YAML);

    assertUnavailable("one");
    awaitListed("COLD has lost data at the provider");
    assertThat(tiers.run("check", "COLD", "--all")).startsWith("1 ").contains("photos/one");
    assertThat(restore("--from", url + "-backup", "--overwrite", "--yes"))
        .startsWith("0 ")
        .contains("1 restored");
    tiers.resumeAfterRestore();
    tiers.await("waitingBytes", 0);
    assertHas("one", "one");
  }

  @Test
  void a_tier_can_be_the_default_class_of_a_bucket_and_a_backup_restores_that() throws Exception {
    offload();
    var _ = saveKey();
    var setting = "/" + BUCKET + "?default-storage-class=";
    var document =
        "<DefaultStorageClassConfiguration><DefaultStorageClass>COLD</DefaultStorageClass>"
            + "</DefaultStorageClassConfiguration>";
    var requests = new TextRequests(store.endpoint());
    requests.sendAll(Stream.of("PUT " + setting + " " + document));
    put("unnamed", null);
    tiers.await("remoteBytes", LENGTH);

    var backup = List.of("start", "--wait", "--data", "" + tiers.data(), "--to", url + "-backup");
    assertThat(CommandOutput.withExitCode(TopCommands.backup(PROVIDER), backup)).startsWith("0 ");
    s3.deleteObject(r -> r.bucket(BUCKET).key("unnamed"));
    s3.deleteBucket(r -> r.bucket(BUCKET));
    assertThat(restore("--from", url + "-backup", "--yes")).startsWith("0 ");

    assertThat(requests.field("DefaultStorageClass", "GET " + setting)).isEqualTo("COLD");
    assertHas("unnamed", "unnamed");
  }

  @Test
  void a_pack_behind_a_planted_version_and_a_delete_marker_is_still_read() throws Exception {
    atProvider.createBucket(r -> r.bucket(cold));
    atProvider.putBucketVersioning(
        r -> r.bucket(cold).versioningConfiguration(c -> c.status("Enabled")));
    offload("one");
    stored().stream()
        .filter(pack -> pack.size() > LENGTH)
        .forEach(pack -> {
          var planted = RequestBody.fromBytes(new byte[pack.size().intValue()]);
          atProvider.putObject(r -> r.bucket(cold).key(pack.key()), planted);
          atProvider.deleteObject(r -> r.bucket(cold).key(pack.key()));
        });
    atProvider.putObject(r -> r.bucket(cold).key("packs/0\u0001"), RequestBody.fromString("x"));
    assertHas("one", "one");
    assertThat(tiers.run("check", "COLD", "--all"))
        .contains("overwritten or deleted")
        .doesNotContain("damaged pack");
  }

  @Test
  void a_deleted_bucket_and_a_rotated_root_key_do_not_stop_a_tier() throws Exception {
    offload("gone");
    s3.deleteObject(r -> r.bucket(BUCKET).key("gone"));
    s3.deleteBucket(r -> r.bucket(BUCKET));
    s3.createBucket(r -> r.bucket(BUCKET));
    offload("old key");
    var _ = saveKey();
    CommandOutput.printed(0, "keys", "root", "rotate", "--data", "" + tiers.data());
    offload("new key");
    stop();
    start("first", YAML);
    assertThat(tiers.succeed("check", "COLD", "--all")).contains("Nothing is pruned");
    assertHas("old key", "old key");
    assertHas("new key", "new key");
  }

  /** A holder of the replaced key could forge any block, so authentic blocks prove nothing. */
  @Test
  void after_a_rotation_a_download_trusts_only_the_digest_in_the_index() throws Exception {
    offload("key");
    var _ = saveKey();
    CommandOutput.printed(0, "keys", "root", "rotate", "--data", "" + tiers.data());
    var range = GetObjectRequest.builder().bucket(BUCKET).key("key").range("bytes=5-14").build();
    assertThat(s3.getObjectAsBytes(range).asByteArray())
        .isEqualTo(Arrays.copyOfRange(content("key"), 5, 15));
    assertHas("key", "key");

    var pack = stored().stream().filter(object -> object.size() > LENGTH).findAny().orElseThrow();
    var bytes = atProvider.getObjectAsBytes(r -> r.bucket(cold).key(pack.key())).asByteArray();
    // The blocks of the range stay authentic.
    bytes[LENGTH / 2] ^= 1;
    atProvider.putObject(r -> r.bucket(cold).key(pack.key()), RequestBody.fromBytes(bytes));

    try (var once = store.clientWithoutRetries()) {
      assertThatThrownBy(() -> once.getObjectAsBytes(range))
          .isInstanceOfSatisfying(
              S3Exception.class, refused -> assertThat(refused.statusCode()).isEqualTo(503));
    }
  }

  @Test
  void the_space_of_deleted_versions_returns_at_the_provider() throws Exception {
    IntStream.range(0, 10).forEach(i -> put("k" + i, "GLACIER_IR"));
    stop();
    start("first", YAML.replace("0 s}", "0 s, orphan-age: 2 s}"));
    tiers.succeed("add", "GLACIER_IR", "--to", url);
    tiers.await("waitingBytes", 0);
    var _ = saveKey();
    IntStream.range(4, 10).forEach(i -> s3.deleteObject(r -> r.bucket(BUCKET).key("k" + i)));
    Waiting.awaitAsserted(
        StoreTiers.TIMEOUT,
        () -> {
          tiers.succeed("check", "GLACIER_IR");
          assertThat(stored().stream().mapToLong(S3Object::size).sum()).isLessThan(5 * LENGTH);
        });
    IntStream.range(0, 4).forEach(i -> assertHas("k" + i, "k" + i));
  }

  @Test
  void a_copy_of_the_server_that_writes_first_deletes_nothing_once_the_real_store_has_started()
      throws Exception {
    offload("needed");
    var _ = saveKey();
    stop();
    var data = tiers.data();
    copyData(".real");
    start("first", YAML);
    offload("trial");
    stop();
    Files.move(data, Path.of(data + ".copy"));
    Files.move(Path.of(data + ".real"), data);
    start("first", YAML);
    awaitListed("is paused");
    stop();

    Files.move(data, Path.of(data + ".real"));
    Files.move(Path.of(data + ".copy"), data);
    start("first", YAML);
    awaitListed("has a manifest that this store did not write");
    Stream.of("needed", "trial").forEach(key -> s3.deleteObject(r -> r.bucket(BUCKET).key(key)));
    assertThat(tiers.run("check", "COLD")).contains("Nothing is pruned until a take-over");
    tiers.succeed("remove", "COLD");
    awaitListed("no remote tiers");
    stop();

    Folders.delete(data);
    Files.move(Path.of(data + ".real"), data);
    start("first", YAML);
    assertHas("needed", "needed");
  }

  @Test
  void a_server_that_may_be_a_copy_keeps_the_folder_of_a_tier_that_is_removed() throws Exception {
    offload("needed");
    stop();
    start("first", YAML);
    s3.deleteObject(r -> r.bucket(BUCKET).key("needed"));

    assertThat(tiers.succeed("remove", "COLD")).contains("kept for up to 14 days");
    tiers.succeed("remove", "COLD", "--keep-folder");
    awaitListed("no remote tiers");

    assertThat(stored()).anyMatch(pack -> pack.size() > LENGTH);
  }

  private void copyData(String suffix) throws Exception {
    var data = "" + tiers.data();
    var copy = new ProcessBuilder("cp", "-a", "--sparse=always", data, data + suffix);
    assertThat(copy.start().waitFor()).isZero();
  }

  @Test
  void a_store_that_drains_a_tier_leaves_a_notice_for_a_copy_of_the_server() throws Exception {
    offload("needed");
    stop();
    var data = tiers.data();
    copyData(".copy");
    // A manifest of the real store would make the copy pause before it has written anything.
    link.cut();
    start("first", YAML);
    tiers.succeed("drain", "COLD");
    stop();
    link.repair();
    Files.move(data, Path.of(data + ".real"));
    Files.move(Path.of(data + ".copy"), data);
    start("first", YAML);
    offload("trial");
    stop();

    long manifestCount = manifestCount();
    Folders.delete(data);
    Files.move(Path.of(data + ".real"), data);
    start("first", YAML);
    awaitListed("has a manifest that this store did not write");
    Waiting.await(StoreTiers.TIMEOUT, () -> manifestCount() > manifestCount);
    assertHas("needed", "needed");
  }

  @Test
  void an_older_index_deletes_nothing_and_a_take_over_stops_the_old_store() throws Exception {
    offload("early");
    var key = saveKey();
    stop();
    var data = tiers.data();
    copyData(".old");
    start("first", YAML);
    offloadToKnownTier("later");
    stop();
    Folders.delete(data);
    Files.move(Path.of(data + ".old"), data);
    start("first", YAML);
    awaitListed("is paused");
    assertThat(tiers.run("check", "COLD"))
        .startsWith("1 ")
        .contains("newer restore points than this store wrote")
        .doesNotContain("Pruned");
    assertThat(tiers.run("list")).contains("ninebark recover store --tier COLD=" + url);
    var question = tiers.recoverStore("--tier", "COLD=" + url);
    assertThat(question).startsWith("1 ").contains("2 chains");
    // The notice of the older index is the newest restore point, so it is shown first.
    var later =
        question
            .lines()
            .filter(line -> line.contains("of store"))
            .toList()
            .get(1)
            .strip()
            .split(" ")[0];
    assertThat(tiers.recoverStore("--tier", "COLD=" + url, "--restore-point", later))
        .startsWith("0 ")
        .contains("1 restored");
    assertThat(tiers.run("resume", "COLD")).contains("--yes");
    long manifestCount = manifestCount();
    tiers.resumeAfterRestore();
    // The next manifest gives the chain of the notice up.
    Waiting.await(StoreTiers.TIMEOUT, () -> manifestCount() > manifestCount);
    assertHas("later", "later");
    tiers.succeed("resume", "COLD", "--yes");
    stop();

    start("second", YAML);
    assertThat(tiers.run("add", "COLD", "--to", url)).startsWith("1 ").contains("recover store");
    assertThat(tiers.recoverStore("--tier", "COLD=" + url, "--key", key, "--no-backup"))
        .startsWith("0 ");
    tiers.resumeAfterRestore();
    offloadToKnownTier("new");
    tiers.succeed("check", "COLD", "--all");
    assertHas("early", "early");
    assertThat(stored().stream().mapToLong(S3Object::size).sum())
        .as("nothing is uploaded again")
        .isLessThan(4 * LENGTH);
    tiers.succeed("add", "COLD", "--to", url);
    stop();
    start("first", YAML);
    awaitListed("another store has taken over");
  }
}
