package ninebark.deploy.damage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import tools.jackson.databind.JsonNode;

/**
 * One scrub pass finds and repairs damage in the files of a running store, before a reader sees it.
 */
class ScrubIT {
  private static final int[] SIZES = {20 << 10, 40 << 10, 200 << 10, 1 << 20, 5 << 20};
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int RECORD_MAGIC = 0x4E427368;
  private static final int CONTAINER_HEAD_BYTES = 64;

  @TempDir Path folder;
  private final Map<String, byte[]> objects = new LinkedHashMap<>();

  private static String options(String scrub) {
    return options(scrub, "");
  }

  private static String options(String scrub, String more) {
    return "scrub: {" + scrub + "}\ngarbage-collection: {grace: 0 s}\n" + more;
  }

  private void fill(S3Client s3, int from, int to) {
    for (int i = from; i < to; i++) {
      var key = "object-" + i;
      var body = Bodies.of(i, SIZES[i % SIZES.length] + i);
      s3.putObject(r -> r.bucket("kept").key(key), RequestBody.fromBytes(body));
      objects.put(key, body);
    }
  }

  private void readAll(S3Client s3) {
    objects.forEach((key, body) ->
        assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key(key)).asByteArray())
            .describedAs(key)
            .isEqualTo(body));
  }

  /** Part of a container in which a bit is flipped. */
  private enum Place {
    HEAD,
    RECORD_HEADER,
    BLOCK_CHECKSUM,
    DATA,
    TOMBSTONE
  }

  @Test
  void one_bit_in_each_kind_of_place_is_found_in_one_pass_and_mended() throws Exception {
    long seed = Long.getLong("ninebark.seed", 20261121L);
    System.out.println("replay with -Dninebark.seed=" + seed);
    var random = new SplittableRandom(seed);
    var data = folder.resolve("data");
    try (var store = TestStore.start(data, options("start-delay: 0 s"));
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("kept"));
      fill(s3, 0, 30);
      for (int i = 0; i < 5; i++) {
        var key = "object-" + i;
        s3.deleteObject(r -> r.bucket("kept").key(key));
        objects.remove(key);
      }
      Await.await(TIMEOUT, () -> store.pages().metric("ninebark_gc_garbage_stripes_total") >= 4);
    }
    // Full disks take no repaired shards, so the scrub reaches all damage before it is repaired.
    try (var store =
            TestStore.start(
                data, options("start-delay: 0 s", "disk: {reserve-bytes: 1024 TiB}\n"));
        var s3 = store.client()) {
      var flipped = new LinkedHashMap<Place, Integer>();
      // Two shards of a stripe are in one AZ at most, and two may be lost. Tombstones come first:
      // to
      // find them, the records before must still be legible.
      for (var disk : children(data.resolve("disks/az-1"))) {
        for (var container : children(disk.resolve("containers"))) {
          for (var place : List.of(Place.values()).reversed()) {
            if (flip(container, place, random)) {
              flipped.merge(place, 1, Integer::sum);
            }
          }
        }
      }
      assertThat(flipped).containsOnlyKeys(Place.values());
      int total = flipped.values().stream().mapToInt(count -> count).sum();
      int passes = startPass(store);
      readAll(s3);
      awaitPass(store, passes);
      assertThat(store.pages().metric("ninebark_scrub_damaged_total"))
          .describedAs("flipped " + flipped)
          .isGreaterThanOrEqualTo(total - 1.0);
      assertThat(store.pages().metric("ninebark_repair_shards_total")).isZero();
    }
    try (var store = TestStore.start(data, options("start-delay: 0 s"));
        var s3 = store.client()) {
      // So many errors give a warning, which lasts until the owner clears them.
      for (var disk : store.pages().json("/status").get("disks")) {
        var id = disk.get("disk").asString();
        assertThat(TopCommands.run("disk", "clear", id, "--admin", store.admin())).isZero();
      }
      // No pass is due, so only the index knows of the damage.
      awaitOk(store);
      assertThat(store.pages().metric("ninebark_repair_shards_total")).isPositive();
      readAll(s3);
      assertThat(store.pages().metric("ninebark_shards_damaged_total")).isZero();
      // What a record left where it was damaged is garbage now; the next pass repairs the chain.
      for (int i = 0; i < 2; i++) {
        awaitPass(store, startPass(store));
        awaitRepaired(store);
      }
      for (var disk : status(store).get("disks")) {
        assertThat(disk.get("damaged").asInt()).describedAs(disk.toString()).isZero();
      }
      readAll(s3);
    }
    try (var store = TestStore.start(data, "");
        var s3 = store.client()) {
      readAll(s3);
      assertThat(store.pages().metric("ninebark_shards_damaged_total")).isZero();
      assertThat(store.pages().metric("ninebark_shards_missing_total")).isZero();
    }
  }

  @Test
  void a_disk_that_comes_back_empty_is_filled_again() throws Exception {
    var data = folder.resolve("data");
    try (var store = TestStore.start(data, options("", TestStore.STRIPES_ONLY));
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("kept"));
      fill(s3, 0, 40);
    }
    var disks = children(data.resolve("disks/az-2"));
    // One lost its files but not its identity; the other is a new disk that an operator offers.
    deleteTree(disks.get(0).resolve("containers"));
    deleteTree(disks.get(0).resolve("index"));
    deleteTree(disks.get(1));
    Files.createDirectories(disks.get(1));
    Files.writeString(disks.get(1).resolve("ADOPT"), "");
    // A consistency check would report the same shards as the rebuild. If its report came just
    // after a repair, that shard would be read once more, so the count would depend on timing.
    try (var store = TestStore.start(data, options("start-delay: 1 d"));
        var s3 = store.client()) {
      long began = System.nanoTime();
      Await.await(TIMEOUT, () -> store.pages().metric("ninebark_repair_shards_total") > 0);
      awaitOk(store);
      awaitRepaired(store);
      double seconds = (System.nanoTime() - began) / 1e9;
      var repair = status(store).get("repair");
      double read = repair.get("readBytes").asDouble();
      double written = repair.get("writtenBytes").asDouble();
      System.out.printf(
          "rebuilt %d shards, %.1f MiB in %.1f s; read %.2f times as much%n",
          repair.get("repairedShards").asLong(), written / (1 << 20), seconds, read / written);
      assertThat(written).isGreaterThan(4 << 20);
      assertThat(read / written).isLessThanOrEqualTo(6.0);
      assertThat(store.pages().metric("ninebark_repair_unverified_total"))
          .describedAs("two of a stripe were lost at most")
          .isLessThan(repair.get("repairedShards").asDouble());
      readAll(s3);
    }
    // All else may be gone but what the stripes need: the two disks do their part.
    var aside = folder.resolve("aside");
    Files.createDirectories(aside);
    for (int i = 2; i < 4; i++) {
      Files.move(disks.get(i), aside.resolve("disk-" + i));
    }
    try (var store = TestStore.start(data, "");
        var s3 = store.client()) {
      readAll(s3);
    }
  }

  @Test
  void a_write_that_was_acknowledged_without_a_shard_ends_whole() throws Exception {
    var data = folder.resolve("data");
    try (var store = TestStore.start(data, "");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("kept"));
    }
    var disks = children(data.resolve("disks/az-1"));
    var aside = folder.resolve("aside");
    Files.createDirectories(aside);
    for (int i = 1; i < 4; i++) {
      Files.move(disks.get(i), aside.resolve("disk-" + i));
    }
    // The consistency check leaves out young stripes, so only the repair queue knows of them.
    try (var store = ServerWithoutHandoff.start(data);
        var s3 = store.client()) {
      fill(s3, 0, 20);
      assertThat(store.metric("ninebark_stripes_degraded_total")).isPositive();
      assertThat(store.json("/scrub").get("repair").get("waitingByRemainingRedundancy").isEmpty())
          .isFalse();
      assertThat(store.json("/scrub").get("repair").get("offlineDisks").asInt()).isEqualTo(3);
      store.kill();
    }
    for (int i = 1; i < 4; i++) {
      Files.move(aside.resolve("disk-" + i), disks.get(i));
    }
    try (var store = TestStore.start(data, options("start-delay: 1 d"));
        var s3 = store.client()) {
      // The queue has ended with the process, so its stripes are found by comparing the disks.
      awaitOk(store);
      assertThat(store.pages().metric("ninebark_repair_shards_total")).isPositive();
      readAll(s3);
      assertThat(store.pages().metric("ninebark_shards_missing_total")).isZero();
    }
    try (var store = TestStore.start(data, options("start-delay: 0 s"))) {
      Await.await(TIMEOUT, () -> store.pages().metric("ninebark_check_passes_total") >= 1);
      assertThat(store.pages().metric("ninebark_check_missing_shards_total")).isZero();
    }
  }

  @Test
  void the_command_pauses_resumes_and_tells() throws Exception {
    try (var store = TestStore.start(folder.resolve("data"), TestStore.FEW_DISKS)) {
      var admin = store.admin();
      assertThat(TopCommands.run("disk", "scrub", "status", "--admin", admin)).isZero();
      assertThat(TopCommands.run("disk", "scrub", "pause", "--admin", admin)).isZero();
    }
    try (var store = TestStore.start(folder.resolve("data"), TestStore.FEW_DISKS)) {
      var admin = store.admin();
      assertThat(status(store).has("pausedUntil")).as("after a restart").isTrue();
      assertThat(TopCommands.run("disk", "scrub", "resume", "--admin", admin, "--json")).isZero();
      assertThat(status(store).has("pausedUntil")).isFalse();
      assertThat(TopCommands.run("disk", "scrub", "start", "--admin", "127.0.0.1:1")).isEqualTo(1);
      assertThat(TopCommands.run("disk", "scrub", "dance")).isEqualTo(2);
    }
  }

  /** Asks for a pass; the passes that all disks must have reached and ended. */
  private static int startPass(TestStore store) throws Exception {
    int most = 0;
    for (var disk : status(store).get("disks")) {
      most = Math.max(most, disk.get("pass").asInt());
    }
    assertThat(TopCommands.run("disk", "scrub", "start", "--admin", store.admin())).isZero();
    return most + 1;
  }

  private static void awaitPass(TestStore store, int pass) throws Exception {
    Await.await(
        TIMEOUT,
        () -> {
          for (var disk : status(store).get("disks")) {
            if (disk.get("pass").asInt() < pass || !disk.get("done").asBoolean()) {
              return false;
            }
          }
          return true;
        });
  }

  private static void awaitOk(TestStore store) throws Exception {
    Await.await(
        TIMEOUT, () -> store.pages().page("/status").body().contains("OK: everything works"));
  }

  private static void awaitRepaired(TestStore store) throws Exception {
    Await.await(
        TIMEOUT, () -> status(store).get("repair").get("waitingByRemainingRedundancy").isEmpty());
  }

  private static JsonNode status(TestStore store) throws IOException {
    return store.pages().json("/scrub");
  }

  /** Flips one bit at such a place of a container; false if it has none. */
  private static boolean flip(Path container, Place place, SplittableRandom random)
      throws IOException {
    try (var channel =
        FileChannel.open(container, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      if (place == Place.HEAD) {
        flip(channel, random.nextInt(CONTAINER_HEAD_BYTES), random);
        return true;
      }
      List<long[]> records = records(channel, place == Place.TOMBSTONE ? 2 : 1);
      if (records.isEmpty()) {
        return false;
      }
      var record = records.get(random.nextInt(records.size()));
      long start = record[0];
      long header = record[1];
      long body = record[2];
      long at =
          switch (place) {
            case RECORD_HEADER, TOMBSTONE -> start + random.nextInt(64);
            // The checksum of the last block, before the padding, or the padding itself.
            case BLOCK_CHECKSUM -> start + header - 8 - random.nextInt(4);
            case DATA -> start + header + random.nextLong(body);
            case HEAD -> throw new IllegalStateException();
          };
      flip(channel, at, random);
      return true;
    }
  }

  private static void flip(FileChannel channel, long at, SplittableRandom random)
      throws IOException {
    var one = ByteBuffer.allocate(1);
    channel.read(one, at);
    byte damaged = (byte) (one.get(0) ^ (1 << random.nextInt(8)));
    channel.write(ByteBuffer.wrap(new byte[] {damaged}), at);
  }

  /** The records of a kind that can still be walked to: start, header's length, body's length. */
  private static List<long[]> records(FileChannel channel, int kind) throws IOException {
    List<long[]> records = new ArrayList<>();
    long at = CONTAINER_HEAD_BYTES;
    while (at + 16 <= channel.size()) {
      var prefix = ByteBuffer.allocate(16);
      channel.read(prefix, at);
      if (prefix.getInt(0) != RECORD_MAGIC) {
        break;
      }
      long header = Short.toUnsignedInt(prefix.getShort(6));
      long body = Integer.toUnsignedLong(prefix.getInt(12));
      if (prefix.get(5) == kind) {
        records.add(new long[] {at, header, body});
      }
      at += (header + body + 7) / 8 * 8;
    }
    return records;
  }

  private static List<Path> children(Path folder) throws IOException {
    try (var entries = Files.list(folder)) {
      return entries.sorted().toList();
    }
  }

  private static void deleteTree(Path folder) throws IOException {
    try (var files = Files.walk(folder)) {
      for (var file : files.sorted(java.util.Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
