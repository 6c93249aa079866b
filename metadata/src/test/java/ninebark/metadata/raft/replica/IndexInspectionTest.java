package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.metadata.BucketName;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.StandaloneIndex;
import ninebark.metadata.raft.IndexLimits;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Inspections find damage in the files of a running replica before a query needs them. */
@Tag("gate")
class IndexInspectionTest {
  private static final RocksMemory MEMORY = new RocksMemory(8 << 20, 8 << 20);
  private static final int FLIPS_PER_FILE = 1;

  @TempDir Path folder;

  @AfterAll
  static void closeMemory() {
    MEMORY.close();
  }

  private RaftIndex open() throws IOException {
    return StandaloneIndex.open(folder, IndexLimits.DEFAULT, MEMORY);
  }

  private static void flip(Path file, long bit) throws IOException {
    try (var channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      var one = ByteBuffer.allocate(1);
      channel.read(one, bit / 8);
      one.put(0, (byte) (one.get(0) ^ 1 << bit % 8));
      channel.write(one.flip(), bit / 8);
    }
  }

  /** Returns the used length of a file, because Ratis allocates segments in advance. */
  private static long used(Path file) throws IOException {
    var bytes = Files.readAllBytes(file);
    int end = bytes.length;
    while (end > 0 && bytes[end - 1] == 0) {
      end--;
    }
    return end;
  }

  @Test
  void one_bit_anywhere_in_a_table_body_file_manifest_or_log_segment_is_found() throws Exception {
    long seed = Seeds.choose(20261121L);
    var random = new SplittableRandom(seed);
    try (var index = open()) {
      var bucket = RaftIndexTest.bucket(index, "bucket");
      // After 200 entries the index may flush early, and a compaction could replace a damaged
      // table.
      for (int i = 0; i < 150; i++) {
        index.submit(RaftIndexTest.put(bucket, "k" + i, ("body " + i).repeat(400)));
      }
    }
    try (var index = open()) {
      assertThat(index.inspect().damage()).isEmpty();
      assertThat(index.inspect().bytesRead()).isPositive();
      var looked = new ArrayList<String>();
      for (var glob : List.of("*.sst", "*.blob", "MANIFEST-*", "CURRENT", "log_*")) {
        var kind = TestGroup.files(folder, glob);
        assertThat(kind).describedAs(glob).isNotEmpty();
        for (var file : kind) {
          long bits = used(file) * 8;
          for (int i = 0; i < FLIPS_PER_FILE; i++) {
            long bit = random.nextLong(bits);
            flip(file, bit);
            assertThat(index.inspect().damage())
                .describedAs("bit " + bit + " of " + file.getFileName())
                .isNotEmpty();
            flip(file, bit);
            looked.add(file.getFileName().toString());
          }
        }
      }
      assertThat(looked).hasSizeGreaterThanOrEqualTo(5 * FLIPS_PER_FILE);
      assertThat(index.inspect().damage()).isEmpty();
    }
  }

  @Test
  void a_query_that_finds_damage_requests_an_inspection() throws Exception {
    try (var index = open()) {
      var bucket = RaftIndexTest.bucket(index, "bucket");
      index.submit(RaftIndexTest.put(bucket, "k", "body".repeat(1000)));
    }
    try (var index = open()) {
      var bucket = index.query(new Query.FindBucket(new BucketName("bucket"))).orElseThrow().id();
      assertThat(index.hasFoundDamage()).isFalse();
      for (var file : TestGroup.files(folder, "*.blob")) {
        for (long bit = 400; bit < used(file) * 8; bit += 64) {
          flip(file, bit);
        }
      }
      assertThatThrownBy(() -> index.query(new Query.ReadObject(bucket, new ObjectKey("k"))))
          .isInstanceOf(IOException.class);
      assertThat(index.hasFoundDamage()).isTrue();
      assertThat(index.inspect().damage()).isNotEmpty();
      assertThat(index.hasFoundDamage()).isFalse();
    }
  }

  @Test
  void a_missing_file_is_found() throws Exception {
    try (var index = open()) {
      var bucket = RaftIndexTest.bucket(index, "bucket");
      index.submit(RaftIndexTest.put(bucket, "k", "body"));
    }
    try (var index = open()) {
      var table = TestGroup.files(folder, "*.sst").getFirst();
      var aside = folder.resolve("aside");
      Files.move(table, aside);
      assertThat(index.inspect().damage()).isNotEmpty();
      Files.move(aside, table);
      assertThat(index.inspect().damage()).isEmpty();
    }
  }

  @Test
  void files_deleted_during_an_inspection_are_no_damage() throws Exception {
    var config = IndexLimits.DEFAULT.withSnapshots(20, 1 << 20, 5, 64 << 10);
    try (var index = StandaloneIndex.open(folder, config, MEMORY)) {
      var bucket = RaftIndexTest.bucket(index, "bucket");
      var done = new AtomicBoolean();
      var writer =
          CompletableFuture.runAsync(() -> {
            for (int i = 0; !done.get(); i++) {
              try {
                index.submit(RaftIndexTest.put(bucket, "k" + i % 20, ("body " + i).repeat(900)));
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            }
          });
      try {
        for (int look = 0; look < 30; look++) {
          assertThat(index.inspect().damage()).isEmpty();
        }
      } finally {
        done.set(true);
      }
      writer.join();
    }
    assertThat(folder.resolve("rows.inspected")).doesNotExist();
  }

  @Test
  void writes_during_an_inspection_are_no_damage() throws Exception {
    try (var index = open()) {
      var bucket = RaftIndexTest.bucket(index, "bucket");
      for (int round = 0; round < 5; round++) {
        for (int i = 0; i < 20; i++) {
          index.submit(RaftIndexTest.put(bucket, "k" + i, ("body " + round).repeat(300)));
        }
        index.copyRows(folder.resolve("copy-" + round));
        assertThat(index.inspect().damage()).isEmpty();
      }
    }
  }
}
