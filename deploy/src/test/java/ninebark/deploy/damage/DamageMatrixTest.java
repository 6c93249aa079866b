package ninebark.deploy.damage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;
import tools.jackson.databind.JsonNode;

/**
 * Damages files of a stopped store: each kind of file in each way. A table states the outcome of
 * each combination. No outcome ever includes wrong data for a reader.
 */
@Tag("gate")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DamageMatrixTest {
  private static final int[] SIZES = {900, 12 << 10, 40 << 10, 5 << 20};
  private static final String MISDIRECTED = "disks/az-2/disk-0/containers/*";
  private static final long SEED = Long.getLong("ninebark.seed", 20261217L);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /**
   * The outcome for each file, with the damages in the order of {@link Damage}. If it depends on
   * the damaged position, both outcomes are listed.
   */
  private static final String OUTCOMES =
      """
      FORMAT              refused       refused       refused        refused  -        refused
      CREDENTIALS         refused       refused       refused        new-keys -        refused
      ROOT_KEY            refused       refused       refused        refused  -        refused
      DISK_IDENTITY       offline          offline          offline           offline     -        offline
      CONTAINER           repaired        repaired        repaired         repaired   repaired   repaired
      DISK_INDEX_TABLE    right         right         right          right    -        right
      DISK_INDEX_MANIFEST right         right         right          right    -        right
      DISK_INDEX_CURRENT  right         right         right          right    right    right
      DISK_INDEX_OPTIONS  unread        unread        unread         unread   -        unread
      INDEX_IDENTITY      right         right         right          right    -        right
      INDEX_HARD_STATE    right         right         right          right    right    right
      INDEX_TABLE         reported/right  reported/right  right          right    -        reported/right
      INDEX_BODIES        reported          reported          reported           reported     -        reported
      INDEX_MANIFEST      right         right         right          right    -        right
      INDEX_CURRENT       right         right         right          right    right    right
      INDEX_OPTIONS       unread        unread        unread         unread   -        unread
      RAFT_SEGMENT        right         right         right          right    -        right
      RAFT_META           right         right         right          right    right    right
      RAFT_CONFIGURATION  right         right         right          right    right    right
      """;

  /** The outcome of a damage. */
  enum Outcome {
    /** The store refuses to start, and the message names the file or its folder. */
    REFUSED("refused"),
    /** The start restores the file from other files. */
    RIGHT_AT_START("right"),
    /** A scrub finds the damage and repairs it from the other disks. */
    FOUND_AND_REPAIRED("repaired"),
    /** A scrub finds the damage, and the next start repairs it from the mirror of the index. */
    FOUND_AND_REPORTED("reported"),
    /** The disk with the file is offline, as if it had been removed, and the log names the file. */
    DISK_OFFLINE("offline"),
    /** The store never reads the file and rewrites it from time to time. */
    NEVER_READ("unread"),
    /** The root account gets new keys, which the start prints; the old keys are rejected. */
    NEW_KEYS("new-keys"),
    /** The file did not change. */
    NO_DAMAGE("-");

    final String word;

    Outcome(String word) {
      this.word = word;
    }
  }

  /** The kinds of files of a store, by path. */
  enum Kind {
    FORMAT("FORMAT"),
    CREDENTIALS("credentials"),
    ROOT_KEY("root.key"),
    DISK_IDENTITY("disks/az-1/disk-0/identity"),
    CONTAINER("disks/az-1/disk-0/containers/*"),
    DISK_INDEX_TABLE("disks/az-1/disk-0/index/*.sst"),
    DISK_INDEX_MANIFEST("disks/az-1/disk-0/index/MANIFEST-*"),
    DISK_INDEX_CURRENT("disks/az-1/disk-0/index/CURRENT"),
    DISK_INDEX_OPTIONS("disks/az-1/disk-0/index/OPTIONS-*"),
    INDEX_IDENTITY("index/identity"),
    INDEX_HARD_STATE("index/hard-state"),
    INDEX_TABLE("index/rows/*.sst"),
    INDEX_BODIES("index/rows/*.blob"),
    INDEX_MANIFEST("index/rows/MANIFEST-*"),
    INDEX_CURRENT("index/rows/CURRENT"),
    INDEX_OPTIONS("index/rows/OPTIONS-*"),
    RAFT_SEGMENT("index/log/*/current/log_*"),
    RAFT_META("index/log/*/current/raft-meta"),
    RAFT_CONFIGURATION("index/log/*/current/raft-meta.conf");

    final String glob;

    Kind(String glob) {
      this.glob = glob;
    }
  }

  @TempDir static Path folder;
  private Path whole;
  private Path earlier;
  private final Map<String, byte[]> objects = new LinkedHashMap<>();

  private static TestStore start(Path data, Map<String, String> environment) throws Exception {
    return TestStore.start(
        data,
        """
        topology: {az-count: 4, disks-per-az-count: 1}
        scrub: {start-delay: 0 s}
        classes:
          STANDARD: {scheme: "RS(2,2)", survives-disks-count: 2, survives-azs-count: 2}
        """,
        environment);
  }

  @BeforeAll
  void fill() throws Exception {
    whole = folder.resolve("whole");
    earlier = folder.resolve("earlier");
    // The first start generates keys, whose file is one of those to be damaged.
    start(whole, Map.of()).close();
    for (int round = 0; round < 2; round++) {
      try (var store = start(whole, TestStore.KEYS);
          var s3 = store.clientWithoutRetries()) {
        if (round == 0) {
          s3.createBucket(r -> r.bucket("kept"));
        }
        for (int i = 0; i < 2 * SIZES.length; i++) {
          var key = "object-" + round + "-" + i;
          var body = Bodies.of(i, SIZES[i % SIZES.length] + i);
          // Every second object needs a key that is in the index, encrypted under the root key.
          var encryption = i % 2 == 0 ? ServerSideEncryption.AES256 : ServerSideEncryption.AWS_KMS;
          s3.putObject(
              r -> r.bucket("kept").key(key).serverSideEncryption(encryption),
              RequestBody.fromBytes(body));
          objects.put(key, body);
        }
        if (round == 0) {
          // The large objects have packs of their own, and half of the small ones share a pack.
          assertThat(store.pages().metric("ninebark_stripes_packed_bytes_total"))
              .isGreaterThan(10 << 20);
          assertThat(store.reencode("STANDARD").get("reencodedVersions").asInt()).isEqualTo(2);
        }
        var mirrors = whole.resolve("index-mirrors");
        Await.await(
            TIMEOUT,
            () -> Files.exists(mirrors) && Files.readString(mirrors).contains("\nmirror "));
      }
      if (round == 0) {
        copyTree(whole, earlier);
      }
    }
  }

  static Stream<Arguments> cells() {
    var damages = List.copyOf(EnumSet.allOf(Damage.class));
    return OUTCOMES
        .lines()
        .map(line -> line.split(" +"))
        .flatMap(line ->
            IntStream.range(0, damages.size())
                .mapToObj(i -> Arguments.of(Kind.valueOf(line[0]), damages.get(i), line[1 + i])));
  }

  @ParameterizedTest(name = "{0} {1}: {2}")
  @MethodSource("cells")
  @Tag("soak")
  void each_damage_to_each_kind_of_file_has_the_stated_outcome(
      Kind kind, Damage damage, String stated) throws Exception {
    check(kind, damage, stated);
  }

  @ParameterizedTest(name = "{0} {1}: {2}")
  @CsvSource({
    "CONTAINER, BIT_FLIP, repaired",
    "INDEX_BODIES, BIT_FLIP, reported",
    "ROOT_KEY, BIT_FLIP, refused",
    "RAFT_SEGMENT, ZEROED, right"
  })
  void damage_to_the_largest_files_is_detected(Kind kind, Damage damage, String stated)
      throws Exception {
    check(kind, damage, stated);
  }

  private void check(Kind kind, Damage damage, String stated) throws Exception {
    assertThat(outcome(kind, damage).word)
        .describedAs("%s %s, replay with -Dninebark.seed=%d", kind, damage, SEED)
        .isIn(List.of(stated.split("/")));
  }

  private Outcome outcome(Kind kind, Damage damage) throws Exception {
    var data = folder.resolve(kind + "-" + damage);
    copyTree(whole, data);
    try {
      var file = find(data, kind.glob);
      var before = Files.readAllBytes(file);
      damage.inject(
          file,
          earlier.resolve(data.relativize(file)),
          find(data, MISDIRECTED),
          new SplittableRandom(SEED + kind.name().hashCode()));
      if (Files.exists(file) && Arrays.equals(before, Files.readAllBytes(file))) {
        return Outcome.NO_DAMAGE;
      }
      return kind == Kind.CREDENTIALS ? withoutKeys(data, file) : outcome(data, file);
    } finally {
      deleteTree(data);
    }
  }

  /** Starts a store that needs the keys in their file. */
  private static Outcome withoutKeys(Path data, Path file) throws Exception {
    try (var _ = start(data, Map.of())) {
      return Outcome.NEW_KEYS;
    } catch (IOException refused) {
      assertThat(refused.getMessage()).contains(file.toString());
      return Outcome.REFUSED;
    }
  }

  private Outcome outcome(Path data, Path file) throws Exception {
    boolean wasThere = Files.exists(file);
    var before = content(file);
    try (var store = start(data, TestStore.KEYS);
        var s3 = store.clientWithoutRetries()) {
      boolean all = readAll(s3);
      var first = pass(store);
      if (!first.get("index").get("damage").isEmpty()) {
        assertThat(first.get("index").get("damage").toString()).contains(data.toString());
        return Outcome.FOUND_AND_REPORTED;
      }
      assertThat(all).describedAs("all objects are readable").isTrue();
      if (first.get("disks").values().stream().anyMatch(DamageMatrixTest::isOffline)) {
        return Outcome.DISK_OFFLINE;
      }
      Await.await(
          TIMEOUT, () -> status(store).get("repair").get("waitingByRemainingRedundancy").isEmpty());
      int made = repairedCount(store);
      if (made > 0) {
        // The next pass restores the record chain of the containers; the one after it must be
        // clean.
        var _ = pass(store);
        assertThat(damaged(pass(store))).describedAs("damage after two more passes").isZero();
        assertThat(repairedCount(store))
            .describedAs("repaired shards after two more passes")
            .isEqualTo(made);
        return Outcome.FOUND_AND_REPAIRED;
      }
    } catch (IOException refused) {
      assertThat(refused.getMessage()).containsAnyOf(file.toString(), file.getParent().toString());
      return Outcome.REFUSED;
    }
    return file.getFileName().toString().startsWith("OPTIONS-")
            || (wasThere && Arrays.equals(before, content(file)))
        ? Outcome.NEVER_READ
        : Outcome.RIGHT_AT_START;
  }

  /** Returns the content of a file; empty if it does not exist. */
  private static byte[] content(Path file) throws IOException {
    return Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
  }

  private static int repairedCount(TestStore store) throws Exception {
    return status(store).get("repair").get("repairedShards").asInt();
  }

  /** Returns true if all objects were readable. Fails if one has wrong data. */
  private boolean readAll(S3Client s3) {
    boolean all = true;
    for (var object : objects.entrySet()) {
      Optional<byte[]> body;
      try {
        body =
            Optional.of(
                s3.getObjectAsBytes(r -> r.bucket("kept").key(object.getKey())).asByteArray());
      } catch (SdkException failed) {
        body = Optional.empty();
      }
      all &= body.isPresent();
      body.ifPresent(
          bytes -> assertThat(bytes).describedAs(object.getKey()).isEqualTo(object.getValue()));
    }
    return all;
  }

  private static boolean isOffline(JsonNode disk) {
    return disk.get("state").asString().equals("offline");
  }

  private static int damaged(JsonNode status) {
    int count = 0;
    for (var disk : status.get("disks")) {
      count += disk.get("damaged").asInt();
    }
    return count;
  }

  /** Runs a complete scrub and returns its result. */
  private static JsonNode pass(TestStore store) throws Exception {
    var before = status(store);
    int most = 0;
    for (var disk : before.get("disks")) {
      most = Math.max(most, disk.get("pass").asInt());
    }
    int wanted = most + 1;
    int index = before.get("index").get("pass").asInt();
    assertThat(TopCommands.run("disk", "scrub", "start", "--admin", store.admin())).isZero();
    Await.await(
        TIMEOUT,
        () -> {
          var now = status(store);
          for (var disk : now.get("disks")) {
            boolean done = disk.get("pass").asInt() >= wanted && disk.get("done").asBoolean();
            if (!done && !isOffline(disk)) {
              return false;
            }
          }
          return now.get("index").get("pass").asInt() > index;
        });
    return status(store);
  }

  private static JsonNode status(TestStore store) throws Exception {
    return store.pages().json("/scrub");
  }

  /** Returns the largest file of a kind. */
  private static Path find(Path data, String glob) throws IOException {
    var matcher = data.getFileSystem().getPathMatcher("glob:" + data + "/" + glob);
    try (var files = Files.walk(data)) {
      return files
          .filter(matcher::matches)
          .filter(Files::isRegularFile)
          .max(Comparator.comparingLong(file -> file.toFile().length()))
          .orElseThrow(() -> new IOException("there is no " + glob + " in " + data));
    }
  }

  private static void copyTree(Path from, Path to) throws IOException {
    try (var files = Files.walk(from)) {
      for (var file : files.toList()) {
        Files.copy(
            file,
            to.resolve(from.relativize(file).toString()),
            java.nio.file.StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }

  private static void deleteTree(Path root) throws IOException {
    List<Path> all;
    try (var files = Files.walk(root)) {
      all = files.sorted(Comparator.reverseOrder()).toList();
    }
    for (var file : all) {
      Files.delete(file);
    }
  }
}
