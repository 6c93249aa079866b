package ninebark.deploy.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.backup.OfflineCommand;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.MinioServer;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.StoredObjects;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.security.UserCommandTest;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.S3Provider;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.provider.ProviderAccess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.Tag;

/** Backups in a real MinIO with the policy of BACKUP.md, and the attacks on them. */
class BackupIT {
  private static final String BUCKET = "photos";
  private static final String BACKUP = "company-backup";
  private static final String PROVIDER_ID = "backup";
  private static final String PROVIDER_SECRET = "backup-secret";
  private static final Map<String, String> PROVIDER =
      Map.of("AWS_ACCESS_KEY_ID", PROVIDER_ID, "AWS_SECRET_ACCESS_KEY", PROVIDER_SECRET);

  /** MinIO refuses or hides most of them. */
  private static final List<String> KEYS =
      List.of("2019//scan.pdf", "report", "report/0.pdf", "salaries");

  @TempDir private Path folder;
  private MinioServer minio;
  private S3Client provider;
  private TestStore store;
  private S3Client s3;
  private String data;
  private String url;
  private String savedKey;

  @BeforeAll
  static void requireMinio() throws IOException {
    ClientTools.require("minio", MinioServer.isInstalled("minio") && MinioServer.isInstalled("mc"));
  }

  @BeforeEach
  void start() throws Exception {
    minio = MinioServer.start(folder.resolve("minio"));
    minio.addKey(PROVIDER_ID, PROVIDER_SECRET, Path.of("docs/operations/BACKUP.md"));
    provider =
        StoreProcess.client(
            minio.endpoint(), AwsBasicCredentials.create(PROVIDER_ID, PROVIDER_SECRET));
    url = minio.endpoint() + "/" + BACKUP;
    savedKey = folder.resolve("saved.key").toString();
    startStore("first");
    s3.createBucket(r -> r.bucket(BUCKET));
    s3.putBucketTagging(r ->
        r.bucket(BUCKET)
            .tagging(all -> all.tagSet(List.of(Tag.builder().key("team").value("web").build()))));
    KEYS.forEach(key -> put(key, content(key)));
  }

  @AfterEach
  void stop() {
    s3.close();
    store.close();
    provider.close();
    minio.close();
  }

  private void startStore(String name) throws Exception {
    data = folder.resolve(name).toString();
    store =
        TestStore.start(
            folder.resolve(name), TestStore.OTHER_ACCOUNT + "\ngarbage-collection: {grace: 0 s}");
    s3 = store.client();
  }

  private void loseStore() throws Exception {
    s3.close();
    store.close();
    Folders.delete(Path.of(data));
    startStore("new");
  }

  private static String content(String key) {
    return key.repeat(2_000);
  }

  private void put(String key, String text) {
    s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromString(text));
  }

  private static void assertOriginals(S3Client reader) {
    for (var key : KEYS) {
      assertThat(reader.getObjectAsBytes(r -> r.bucket(BUCKET).key(key)).asUtf8String())
          .isEqualTo(content(key));
    }
  }

  private String run(Object command, List<String> last, String... first) {
    return CommandOutput.withExitCode(
        command, Stream.concat(Stream.of(first), last.stream()).toList());
  }

  private String backup(String... arguments) {
    return run(TopCommands.backup(PROVIDER), List.of("--data", data), arguments);
  }

  private String restore(String... arguments) {
    return run(
        TopCommands.restore(PROVIDER),
        List.of("--from", url, "--key", savedKey, "--data", data),
        arguments);
  }

  private String backUp(String keyFile) {
    CommandOutput.printed(0, "keys", "root", "backup", keyFile, "--data", data);
    var printed = backup("start", "--to", url, "--wait");
    assertThat(printed).startsWith("0 ");
    return printed;
  }

  private List<String> stored(String prefix) {
    return provider.listObjectsV2(r -> r.bucket(BACKUP).prefix(prefix)).contents().stream()
        .map(S3Object::key)
        .toList();
  }

  @Test
  void the_store_comes_back_after_an_intruder_with_the_root_access_key() throws Exception {
    minio.mc("mb", "provider/" + BACKUP);
    var anna =
        UserCommandTest.key(
            CommandOutput.printed(
                0, "user", "add", "anna", "--policy", "readonly", "--data", data));
    try (var other = store.otherClient()) {
      other.createBucket(r -> r.bucket("other"));
    }
    assertThat(backup("start", "--to", url)).startsWith("1 ").contains("keys root backup");
    backUp(savedKey);
    assertThat(backup("status")).startsWith("0 OK");
    assertThat(backup("start", "--to", url, "--keep", "90d", "--wait")).startsWith("0 ");
    var yesterday = Instant.now().toString();
    assertThat(backup("stop")).startsWith("0 ");
    assertThat(backup("start", "--to", url + "/other", "--keep", "2d")).startsWith("0 ");
    assertThat(backup("stop")).startsWith("0 ");
    assertThat(backup("start", "--to", url, "--keep", "1d")).startsWith("1 ").contains("--yes");

    assertThat(backUp(savedKey)).contains("for 90 d");

    var intruder =
        new AdminClient(
            URI.create("http://" + store.admin()),
            Optional.empty(),
            () ->
                new ClientKey(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY, Optional.empty()));
    for (var path :
        List.of(
            "/backup/start",
            "/backup/stop",
            "/backup/restore",
            "/backup/keep",
            "/keys/rotate",
            "/keys/end-sessions",
            "/nodes/invite",
            "/nodes/remove-stolen")) {
      assertThatThrownBy(() -> intruder.command(path, Map.of())).hasMessageContaining("status 403");
    }
    KEYS.forEach(key -> s3.deleteObject(r -> r.bucket(BUCKET).key(key)));
    s3.deleteBucket(r -> r.bucket(BUCKET));
    CommandOutput.printed(0, "user", "add", "intruder", "--policy", "readonly", "--data", data);
    backUp(savedKey);
    CommandOutput.printed(0, "keys", "root", "rotate", "--data", data);
    assertThat(backup("status")).startsWith("1 ").contains("newer root key");
    backUp(savedKey + ".lost");
    var orphan = "packs/000000000001-0000000000000001";
    provider.putObject(r -> r.bucket(BACKUP).key(orphan), RequestBody.fromString("x"));
    assertThat(backup("check", "--all")).startsWith("0 ");
    assertThat(stored(orphan)).isEmpty();
    assertThat(backup("status")).startsWith("0 OK");
    assertThat(backup("list")).contains("restore point");

    loseStore();
    // The intruder has replaced the saved key, so the command asks.
    var question = restore("--at", yesterday);
    assertThat(question).startsWith("1 ").contains("newer root key");
    var point =
        RestoreModel.CANDIDATE.matcher(question).results().findFirst().orElseThrow().group(1);
    assertThat(restore("--restore-point", point)).startsWith("0 ").contains("4 of 4 versions");
    assertThat(restore("--restore-point", point)).startsWith("0 ").contains("4 here already");
    try (var reader = store.client(anna.group(1), anna.group(2));
        var other = store.otherClient()) {
      assertOriginals(reader);
      assertThat(other.listBuckets().buckets()).hasSize(1);
    }
    assertThat(s3.getBucketTagging(r -> r.bucket(BUCKET)).tagSet()).hasSize(1);
    assertThat(CommandOutput.printed(0, "user", "list", "--data", data)).doesNotContain("intruder");
    assertThat(restore()).startsWith("1 ").contains("newer root key");
    CommandOutput.printed(0, "recover", "resume", "--yes", "--data", data);
    CommandOutput.printed(0, "keys", "root", "backup", savedKey + ".new", "--data", data);
    assertThat(backup("start", "--to", url)).startsWith("1 ").contains("another store");
    assertThat(backup("start", "--to", url + "/new")).startsWith("0 ").contains("for 90 d");
  }

  @Test
  void with_object_lock_the_providers_key_neither_destroys_nor_forges_the_backup()
      throws Exception {
    minio.mc("mb", "--with-lock", "provider/" + BACKUP);
    assertThat(backUp(savedKey)).contains("Object Lock protects", "The provider is a MinIO");
    assertThat(backup("start", "--to", url, "--keep", "100d", "--wait")).startsWith("0 ");
    assertThat(backup("check")).startsWith("0 ");
    for (var pack : stored("")) {
      assertThat(
              provider
                  .getObjectRetention(r -> r.bucket(BACKUP).key(pack))
                  .retention()
                  .retainUntilDate())
          .isAfter(Instant.now().plus(Duration.ofDays(100)));
    }
    // MinIO forgets a lock that is extended beyond the year 9999.
    try (var archive = new S3Provider(new ProviderAccess(url, PROVIDER_ID, PROVIDER_SECRET))) {
      var pack = archive.search("packs/0", "", Optional::of).orElseThrow();
      assertThatThrownBy(() -> archive.lock(pack, Instant.parse("9999-12-31T00:00:00Z")))
          .hasMessageContaining("AccessDenied");
    }

    for (var each : provider.listObjectVersions(r -> r.bucket(BACKUP)).versions()) {
      assertThatThrownBy(() ->
              provider.deleteObject(r ->
                  r.bucket(BACKUP)
                      .key(each.key())
                      .versionId(each.versionId())
                      .bypassGovernanceRetention(true)))
          .isInstanceOf(S3Exception.class);
      provider.putObject(r -> r.bucket(BACKUP).key(each.key()), RequestBody.fromString("forged"));
      // MinIO lets a writer date a version, and then lists it as the first.
      provider.putObject(
          r ->
              r.bucket(BACKUP)
                  .key(each.key())
                  .overrideConfiguration(
                      c -> c.putHeader("x-minio-source-mtime", "2020-01-01T00:00:00Z")),
          RequestBody.fromBytes(new byte[each.size().intValue()]));
      provider.deleteObject(r -> r.bucket(BACKUP).key(each.key()));
    }
    var manifest = provider.listObjectVersions(r -> r.bucket(BACKUP)).versions().getFirst();
    var similar = manifest.key().substring(0, manifest.key().length() - 2);
    provider.putObject(
        r -> r.bucket(BACKUP).key(similar + "0\u0001"), RequestBody.fromString("planted"));
    // MinIO's listings hide or skip real names beside objects or delete markers with such names.
    for (var name :
        List.of("manifests", "packs", "packs__XLDIR__/xl.meta", similar, similar + "/0")) {
      assertDenied(() -> provider.putObject(r -> r.bucket(BACKUP).key(name), RequestBody.empty()));
      assertDenied(() -> provider.deleteObject(r -> r.bucket(BACKUP).key(name)));
    }
    assertThat(backup("check"))
        .startsWith("1 ")
        .contains("overwritten or deleted")
        .doesNotContain("is missing", "was changed", "not extended", "lock, or", "be verified");
    assertThat(backup("status")).startsWith("1 WARNING").doesNotContain("been locked");

    loseStore();
    assertThat(restore()).startsWith("0 ").contains("4 of 4 versions");
    assertOriginals(s3);
  }

  @Test
  void with_object_lock_a_lock_that_minio_has_lost_is_noticed_and_set_again() throws Exception {
    minio.mc("mb", "--with-lock", "provider/" + BACKUP);
    backUp(savedKey);
    assertThat(backup("check")).startsWith("0 ").doesNotContain("be verified");
    var pack = stored("packs/").getFirst();
    // The pack is replaced with the same bytes, but without a lock.
    var bytes = provider.getObjectAsBytes(r -> r.bucket(BACKUP).key(pack)).asByteArray();
    try (var files = Files.walk(folder.resolve("minio"))) {
      Folders.delete(files.filter(path -> path.endsWith(pack)).findFirst().orElseThrow());
    }
    provider.putObject(r -> r.bucket(BACKUP).key(pack), RequestBody.fromBytes(bytes));

    assertThat(backup("check")).startsWith("1 ").contains("1 object had no lock", pack);

    assertThat(
            provider
                .getObjectRetention(r -> r.bucket(BACKUP).key(pack))
                .retention()
                .retainUntilDate())
        .isAfter(Instant.now().plus(Duration.ofDays(30)));
    assertThat(backup("status")).startsWith("1 WARNING").contains("not always have been locked");
  }

  private static void assertDenied(Runnable request) {
    assertThatThrownBy(request::run)
        .isInstanceOfSatisfying(
            S3Exception.class, refused -> assertThat(refused.statusCode()).isEqualTo(403));
  }

  /** The policy of release 0.1.0 allows such names, so this test uses MinIO's root key. */
  @Test
  void objects_that_are_named_like_the_folders_above_a_backup_do_not_hide_it() throws Exception {
    minio.mc("mb", "--with-lock", "provider/" + BACKUP);
    try (var root = minio.client()) {
      for (var name : List.of("a/b/packs/01", "a/b/packs", "a/b", "a")) {
        root.putObject(r -> r.bucket(BACKUP).key(name), RequestBody.fromString("x"));
      }
      root.deleteObject(r -> r.bucket(BACKUP).key("a/b/packs"));
    }
    var names = new ArrayList<String>();
    try (var archive =
        new S3Provider(
            new ProviderAccess(url + "/a/b", MinioServer.ACCESS_KEY, MinioServer.SECRET_KEY))) {
      archive.forEach("packs/0", "", object -> names.add(object.name()));
    }
    assertThat(names).containsExactly("packs/01");
  }

  @Test
  void a_prefix_comes_back_and_replaces_newer_objects_only_on_request() throws Exception {
    minio.mc("mb", "provider/" + BACKUP);
    put("report", "first draft");
    backUp(savedKey);
    KEYS.forEach(key -> put(key, content(key)));
    backUp(savedKey);
    assertThat(backup("stop")).startsWith("0 ");
    assertThat(backup("stop")).startsWith("0 ");
    put("report", "ransom");
    s3.deleteObject(r -> r.bucket(BUCKET).key("report/0.pdf"));

    assertThat(restore("s3://photos/rep"))
        .startsWith("1 ")
        .contains("1 of 2 versions", "photos/report (version null)");
    assertThat(restore("s3://photos/rep", "--overwrite")).startsWith("1 ").contains("--yes");
    assertThat(restore("s3://photos/rep", "--overwrite", "--yes")).startsWith("0 ");
    assertOriginals(s3);

    var options = List.of("--from", url, "--key", savedKey);
    assertThat(run(new OfflineCommand(PROVIDER), options, "list")).startsWith("0 ").contains(KEYS);
    for (int i = 0; i < 2; i++) {
      assertThat(run(new OfflineCommand(PROVIDER), options, "extract", "--to", "" + folder))
          .startsWith("0 ")
          .contains("4 of 4");
    }
    assertThat(folder.resolve("photos/report%/0.pdf")).hasContent(content("report/0.pdf"));
  }

  @Test
  void a_forged_or_swapped_pack_is_never_restored() throws Exception {
    minio.mc("mb", "provider/" + BACKUP);
    backUp(savedKey);
    loseStore();
    var packs =
        provider.listObjectsV2(r -> r.bucket(BACKUP).prefix("packs/")).contents().stream()
            .sorted(Comparator.comparing(S3Object::size))
            .map(S3Object::key)
            .toList();
    var records =
        provider.getObjectAsBytes(r -> r.bucket(BACKUP).key(packs.getFirst())).asByteArray();
    for (var forged : List.of(records, new byte[1 << 20])) {
      provider.putObject(r -> r.bucket(BACKUP).key(packs.getLast()), RequestBody.fromBytes(forged));
      assertThat(restore()).startsWith("1 ").contains("0 of 4 versions", "photos/salaries");
      assertThat(s3.listObjectsV2(r -> r.bucket(BUCKET)).contents()).isEmpty();
    }
  }

  @org.junit.jupiter.api.Tag("soak")
  @Test
  void a_backup_during_the_compaction_of_packs_has_each_object() throws Exception {
    minio.mc("mb", "provider/" + BACKUP);
    var objects = new StoredObjects();
    s3.createBucket(r -> r.bucket(StoredObjects.BUCKET));
    objects.put(s3, 60, 20 << 10);
    store.reencode("STANDARD");
    objects.delete(s3, number -> number % 4 != 0);
    var compaction =
        new FutureTask<>(() -> {
          Await.await(
              StoreProcess.TIMEOUT,
              () -> {
                store.reencode("STANDARD");
                return store.pages().metric("ninebark_pack_compaction_bytes_total") > 0;
              });
          return true;
        });
    CommandOutput.printed(0, "keys", "root", "backup", savedKey, "--data", data);
    Thread.startVirtualThread(compaction);
    // Each folder gets all bytes. A member that moves while it is read is retried below.
    int count = 0;
    do {
      url = minio.endpoint() + "/" + BACKUP + "/" + count++;
      assertThat(backup("stop")).startsWith("0 ");
      assertThat(backup("start", "--to", url, "--wait"))
          .containsAnyOf("all changes so far", "cannot read");
    } while (!compaction.isDone());
    assertThat(compaction.get()).isTrue();
    backUp(savedKey);
    assertThat(backup("check", "--all")).startsWith("0 ");

    loseStore();
    assertThat(restore()).startsWith("0 ");
    objects.check(s3);
  }
}
