package ninebark.deploy.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.MinioServer;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.StoreTiers;
import ninebark.erasure.checksum.Sha256;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * Backups and remote tiers of real processes in a real MinIO, over HTTPS and with the policy of
 * BACKUP.md.
 */
@Tag("soak")
class BackupCrashIT {
  private static final String BUCKET = "photos";
  private static final String BACKUP = "company-backup";
  private static final Map<String, String> PROVIDER =
      Map.of("AWS_ACCESS_KEY_ID", "backup", "AWS_SECRET_ACCESS_KEY", "backup-secret");
  private static final int PART_BYTES = 5 << 20;
  private static final int THREAD_COUNT = 32;

  @TempDir private Path folder;

  /** The SHA-256 of each object. */
  private final Map<String, String> expected = new ConcurrentHashMap<>();

  private StoreProcess.Options options = StoreProcess.Options.PLAIN;
  private MinioServer minio;
  private ProviderProxy proxy;
  private StoreProcess store;
  private S3Client s3;
  private Path data;
  private String url;
  private String storageClass = "STANDARD";

  @BeforeAll
  static void requireMinio() throws IOException {
    ClientTools.require("minio", MinioServer.isInstalled("minio") && MinioServer.isInstalled("mc"));
  }

  @BeforeEach
  void startProvider() throws Exception {
    minio = MinioServer.startWithHttps(folder.resolve("minio"));
    minio.addKey("backup", "backup-secret", Path.of("docs/operations/BACKUP.md"));
    minio.mc("mb", "provider/" + BACKUP);
    proxy = new ProviderProxy(minio);
    url = proxy.endpoint() + "/" + BACKUP;
  }

  @AfterEach
  void stop() throws Exception {
    minio.close();
    proxy.close();
    s3.close();
    store.kill();
  }

  private void start() throws IOException {
    store = StoreProcess.start(data, minio.trusted(options));
    s3 = store.patientClient();
  }

  private void startFirst() throws IOException {
    data = folder.resolve("first");
    start();
    s3.createBucket(r -> r.bucket(BUCKET));
    CommandOutput.printed(
        0, "keys", "root", "backup", "" + folder.resolve("saved.key"), "--data", "" + data);
  }

  private void loseStore() throws Exception {
    s3.close();
    store.kill();
    Folders.delete(data);
    data = folder.resolve("new");
    start();
  }

  private byte[] content(String key, int length) {
    var bytes = new byte[length];
    new SplittableRandom(key.hashCode()).nextBytes(bytes);
    expected.put(key, Sha256.hex(bytes));
    return bytes;
  }

  private void put(String key, int length) {
    s3.putObject(
        r -> r.bucket(BUCKET).key(key).storageClass(storageClass),
        RequestBody.fromBytes(content(key, length)));
  }

  private void putParts(String key, int count) {
    var bytes = content(key, count * PART_BYTES);
    var upload =
        s3.createMultipartUpload(r -> r.bucket(BUCKET).key(key).storageClass(storageClass))
            .uploadId();
    var parts =
        IntStream.rangeClosed(1, count)
            .mapToObj(number -> {
              var body =
                  RequestBody.fromBytes(
                      Arrays.copyOfRange(bytes, (number - 1) * PART_BYTES, number * PART_BYTES));
              var etag =
                  s3.uploadPart(
                          r -> r.bucket(BUCKET).key(key).uploadId(upload).partNumber(number), body)
                      .eTag();
              return CompletedPart.builder().partNumber(number).eTag(etag).build();
            })
            .toList();
    s3.completeMultipartUpload(
        r -> r.bucket(BUCKET).key(key).uploadId(upload).multipartUpload(all -> all.parts(parts)));
  }

  private String backup(String... arguments) {
    return CommandOutput.withExitCode(
        TopCommands.backup(PROVIDER),
        Stream.concat(Stream.of(arguments), Stream.of("--data", "" + data)).toList());
  }

  private String backUp() {
    return backup("start", "--to", url, "--wait");
  }

  private String recoverFromTier() {
    return new StoreTiers(data, PROVIDER)
        .recoverStore(
            "--tier=" + storageClass + "=" + url,
            "--key=" + folder.resolve("saved.key"),
            "--no-backup",
            "--skip-tier-check");
  }

  private String restore(String... more) {
    return CommandOutput.withExitCode(
        TopCommands.restore(PROVIDER),
        Stream.concat(
                Stream.of(more),
                Stream.of(
                    "--from", url, "--key", "" + folder.resolve("saved.key"), "--data", "" + data))
            .toList());
  }

  private List<S3Object> listing() {
    return s3.listObjectsV2Paginator(r -> r.bucket(BUCKET)).contents().stream().toList();
  }

  private static <T> void inParallel(Stream<T> all, Consumer<T> action) {
    try (var threads = Executors.newFixedThreadPool(THREAD_COUNT)) {
      all.map(each -> CompletableFuture.runAsync(() -> action.accept(each), threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private void assertEqualTo(List<S3Object> before) {
    assertThat(listing()).hasSize(expected.size()).isEqualTo(before);
    inParallel(
        expected.keySet().stream(),
        key ->
            assertThat(
                    Sha256.hex(
                        s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(key)).asByteArrayUnsafe()))
                .as(key)
                .isEqualTo(expected.get(key)));
    assertThat(s3.listMultipartUploads(r -> r.bucket(BUCKET)).uploads()).isEmpty();
  }

  /**
   * Kills the store at the first matching request of a command, then at the second, and so on until
   * the command ends before. Returns the number of kills.
   */
  private int killAtEach(String request, Supplier<String> command) throws Exception {
    for (int step = 1; ; step++) {
      var left = new AtomicInteger(step);
      var process = ProcessHandle.of(store.pid()).orElseThrow();
      proxy.beforeResponse =
          line -> {
            if (line.matches(request) && left.decrementAndGet() == 0) {
              process.destroyForcibly();
              process.onExit().join();
            }
          };
      var printed = command.get();
      if (left.getAndSet(0) > 0) {
        assertThat(printed).startsWith("0 ");
        System.out.printf("%s: %d kills%n", request, step - 1);
        return step - 1;
      }
      s3.close();
      store.kill();
      start();
    }
  }

  private long packCount() {
    try (var provider = minio.client()) {
      return provider.listObjectsV2(r -> r.bucket(BACKUP).prefix("packs/")).keyCount();
    }
  }

  @Test
  void kill_at_each_request_of_backup_pruning_and_restore_loses_nothing_and_leaves_no_orphan()
      throws Exception {
    startFirst();
    assertThat(backUp()).startsWith("0 ");
    // The next automatic check is a day later, so the orphans stay until they are wanted.
    assertThat(backup("check")).startsWith("0 ");
    putParts("parts", 2);
    Supplier<String> changeAndBackUp =
        () -> {
          put("small " + expected.size(), 100);
          put("striped " + expected.size(), 200_000);
          return backUp();
        };
    assertThat(killAtEach("PUT .*", changeAndBackUp)).isGreaterThanOrEqualTo(3);
    assertThat(killAtEach("GET .*/manifests/.*", changeAndBackUp)).isPositive();
    assertThat(killAtEach("DELETE .*", () -> backup("check"))).isPositive();
    assertThat(backup("check", "--all"))
        .startsWith("0 ")
        .contains(", " + packCount() + " packs and")
        .doesNotContain("Pruned");
    var before = listing();

    loseStore();
    assertThat(killAtEach("GET .*/packs/.*", this::restore)).isGreaterThanOrEqualTo(3);
    assertEqualTo(before);
  }

  @Test
  void a_hundred_thousand_objects_and_one_of_many_parts_leave_in_few_requests_and_return_equal()
      throws Exception {
    var before = fill();

    measure("backup", this::backUp);
    measure("check", () -> backup("check", "--all"));
    loseStore();
    measure("restore", this::restore);
    assertEqualTo(before);
  }

  private String tier(String... arguments) {
    return new StoreTiers(data, PROVIDER).run(arguments);
  }

  /** Runs a command, and waits until a number of the tier is 0, or the store was killed. */
  private String tierUntilNo(String field, String... command) {
    var printed = tier(command);
    var done = Pattern.compile("\"" + field + "\" ?: ?0");
    Waiting.await(
        Duration.ofMinutes(20),
        () -> {
          Pace.pause(Duration.ofMillis(100 + expected.size() / 10));
          return ProcessHandle.of(store.pid()).isEmpty()
              || done.matcher(tier("list", "--json")).find();
        });
    return printed;
  }

  private String offload() {
    return tierUntilNo("waitingBytes", "add", storageClass, "--to", url);
  }

  private String drain() {
    return tierUntilNo("remoteBytes", "drain", storageClass);
  }

  @Test
  void kill_at_each_request_of_a_tier_loses_nothing_and_leaves_no_orphan() throws Exception {
    storageClass = "GLACIER_IR";
    startFirst();
    putParts("parts", 2);

    assertThat(killAtEach("PUT .*", this::offload)).isGreaterThanOrEqualTo(3);
    put("striped", 200_000);
    putParts("more parts", 2);
    assertThat(killAtEach("GET .*/(packs|manifests)/.*", this::offload)).isGreaterThanOrEqualTo(3);
    assertThat(tier("check", storageClass)).startsWith("0 ");
    assertThat(tier("check", storageClass, "--all"))
        .startsWith("0 ")
        .contains(", " + packCount() + " packs and")
        .doesNotContain("Pruned");
    var before = listing();

    loseStore();
    assertThat(killAtEach("PUT .*|GET .*/packs/.*", this::recoverFromTier)).isPositive();
    new StoreTiers(data, PROVIDER).resumeAfterRestore();
    assertEqualTo(before);
    assertThat(killAtEach("GET .*/packs/.*", this::drain)).isPositive();
    minio.close();
    assertEqualTo(before);
  }

  @Test
  void a_tier_takes_and_returns_a_hundred_thousand_objects_in_few_requests() throws Exception {
    storageClass = "GLACIER_IR";
    var before = fill();

    measure("to the tier", this::offload);
    loseStore();
    measure("take-over", this::recoverFromTier);
    measure("back to the disks", this::drain);
    minio.close();
    assertEqualTo(before);
  }

  private List<S3Object> fill() throws IOException {
    options = StoreProcess.Options.LAUNCHED;
    startFirst();
    // Each tenth object is too long for the index.
    inParallel(
        IntStream.range(0, 100_000).boxed(), i -> put("small/" + i, i % 10 == 0 ? 20_000 : 1_000));
    putParts("parts", 20);
    return listing();
  }

  private void measure(String name, Supplier<String> command) {
    proxy.requests.clear();
    long began = System.nanoTime();
    var printed = command.get();
    System.out.printf(
        "%s: %d requests %s, %d s: %s",
        name,
        proxy.requests.size(),
        requestsByKind(),
        Duration.ofNanos(System.nanoTime() - began).toSeconds(),
        printed);
    assertThat(printed).startsWith("0 ");
    assertThat(proxy.requests.size()).as("%s", requestsByKind()).isBetween(1, 500);
  }

  /** Counts the requests by their method and the kind of file, such as "GET packs". */
  private Map<String, Long> requestsByKind() {
    return proxy.requests.stream()
        .map(line -> line.replaceFirst(" \\S*?/" + BACKUP + "/?(\\??[a-z-]*).*", " $1"))
        .collect(Collectors.groupingBy(kind -> kind, Collectors.counting()));
  }
}
