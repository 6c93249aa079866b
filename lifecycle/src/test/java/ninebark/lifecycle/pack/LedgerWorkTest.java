package ninebark.lifecycle.pack;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.lifecycle.rules.TransitionWorker;
import ninebark.metadata.AccountId;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Garbage;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.metadata.VersionId;
import ninebark.metadata.fixture.ComputedIndex;
import ninebark.metadata.fixture.ExpectedLedger;
import ninebark.metadata.lifecycle.RemoteClasses;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Packs;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.fixture.MemoryStripes;
import ninebark.storagenode.stripe.ComputedStripes;
import org.junit.jupiter.api.Test;

/** Tests re-encoding and compaction with the ledger, beside old packs that need neither. */
class LedgerWorkTest {
  private static final Scheme UPLOAD = Scheme.rs(6, 2);
  private static final Scheme LONG_TERM = Scheme.rs(10, 4);
  private static final int LENGTH = 500;
  private static final Duration DAY = Duration.ofDays(1);

  private static final LifecycleConfig CONFIG =
      new LifecycleConfig(DAY, 1_000, 1L << 40, 10, new LifecycleConfig.Internal(30, 100, 2));

  /** A store whose ledger is complete, and whose queue has taken over from the daily walk. */
  private static final class Store {
    final MemoryStripes stripes = new MemoryStripes(LENGTH);
    final ComputedIndex index;
    final TransitionWorker transitions;
    final ReencodingWorker reencodings;
    Instant now = Instant.parse("2020-01-01T00:00:00Z");

    Store(int oldPackCount) throws IOException {
      stripes.addGroup(LONG_TERM);
      var groups = stripes.map().groups();
      // The old packs are not small, so that nothing needs their bytes.
      var size = new ComputedStripes.Size(4 << 20, 4, 0, oldPackCount, 0);
      index = new ComputedIndex(new ComputedStripes(1, size, groups, groups, now), 10, () -> now);
      ExpectedLedger.build(index);
      transitions =
          new TransitionWorker(
              index,
              stripes,
              () -> Map.of("STANDARD", StripeKind.of(LONG_TERM)),
              RemoteClasses.NONE,
              stripes::map,
              () -> 1,
              () -> false,
              CONFIG);
      reencodings =
          new ReencodingWorker(
              index,
              stripes,
              stripes::map,
              transitions,
              () -> {},
              () -> now,
              CONFIG,
              new SimpleMeterRegistry());
      later(DAY);
    }

    /** Lets time pass, and runs the re-encoding that is due. */
    void later(Duration time) throws IOException {
      now = now.plus(time);
      reencodings.measureBacklog();
      for (int turn = 0; reencodings.runOnce(); turn++) {
        assertThat(turn).isLessThan(100);
      }
    }

    void put(String key) throws IOException {
      try (var writer = stripes.write(new StripeOwner(1, key, 1, 0), UPLOAD)) {
        writer.write(ByteBuffer.wrap(body(key)));
        var object =
            new NewObject(
                new ETag("e"),
                LENGTH,
                "STANDARD",
                new AccountId("a"),
                List.of(),
                List.of(),
                new Content.Striped(writer.finish()));
        index.submit(
            new Command.PutObject(
                index.bucket().id(), new ObjectKey(key), object, Precondition.NONE));
      }
    }

    static byte[] body(String key) {
      return Arrays.copyOf(key.getBytes(StandardCharsets.UTF_8), LENGTH);
    }

    void putAll(int count) throws IOException {
      for (int i = 0; i < count; i++) {
        put("new-" + i);
      }
    }

    Extent extent(String key) {
      var found = index.query(new Query.ReadObject(index.bucket().id(), new ObjectKey(key)));
      return ((Content.Striped) found.hit().orElseThrow().content()).extents().getFirst();
    }

    boolean isPacked(String key) {
      return extent(key).location() instanceof Extent.InPack;
    }

    void delete(String key) {
      index.submit(
          new Command.DeleteObject(index.bucket().id(), new ObjectKey(key), Precondition.NONE));
    }

    void collectGarbage() {
      var garbage = index.query(new Query.ListGarbage(Long.MAX_VALUE, 100_000));
      garbage.forEach(row -> stripes.erase(row.extents()));
      index.submit(new Command.RemoveGarbage(garbage.stream().map(Garbage::id).toList()));
    }

    /** Runs a compactor until it has seen that the deletions have paused. */
    void compact() throws IOException {
      var compactor = compactor();
      var _ = compactor.runIfDue();
      now = now.plus(CONFIG.interval());
      var _ = compactor.runIfDue();
    }

    PackCompactor compactor() {
      long size = 20L << 40;
      long used = size / 2;
      var status =
          new DiskStatus(DiskState.UP, Optional.empty(), size, used, size - used, used, 0, 1, 0);
      var places =
          stripes.map().groups().stream()
              .flatMap(group -> group.disks().stream())
              .map(disk -> new DiskLocation(disk, "node", "rack", "az", 1))
              .toList();
      return new PackCompactor(
          index,
          stripes,
          () -> stripes.map().withDisks(places),
          _ -> status,
          _ -> Packs.Throttle.NONE,
          new CompactionProgress(),
          () -> now,
          CONFIG,
          new SimpleMeterRegistry());
    }

    long evacuatedBytes;

    GroupEvacuation evacuation() {
      return new GroupEvacuation(
          index, stripes, stripes::map, transitions, "STANDARD", bytes -> evacuatedBytes += bytes);
    }
  }

  @Test
  void an_evacuation_reads_rows_only_for_the_stripes_that_are_left() throws IOException {
    var whole = new ArrayList<Long>();
    for (int factor : List.of(1, 16)) {
      var store = new Store(20 * factor);
      store.putAll(40);
      var leaving = Set.of(store.extent("new-0").group());
      long before = store.index.work().rows();

      assertThat(store.evacuation().walk(leaving)).isTrue();

      whole.add(store.index.work().rows() - before);
      assertThat(store.evacuatedBytes).isGreaterThanOrEqualTo(40L * Store.body("new-0").length);
      for (int i = 0; i < 40; i++) {
        var extent = store.extent("new-" + i);
        assertThat(extent.group()).isNotIn(leaving);
        assertThat(store.stripes.content(List.of(extent))).isEqualTo(Store.body("new-" + i));
      }
      before = store.index.work().rows();
      assertThat(store.evacuation().walk(leaving)).isFalse();
      assertThat(store.index.work().rows() - before).as("after a restart").isLessThan(25);
    }
    assertThat(whole).containsOnly(whole.getFirst());
  }

  @Test
  void an_evacuation_counts_the_bytes_that_have_moved_and_shared_bytes_once() throws IOException {
    var store = new Store(1);
    store.putAll(3);
    var content = new Content.Striped(List.of(store.extent("new-0")));
    var copy =
        new NewObject(
            new ETag("e"), LENGTH, "STANDARD", new AccountId("a"), List.of(), List.of(), content);
    store.index.submit(
        new Command.PutObject(
            store.index.bucket().id(), new ObjectKey("copy"), copy, Precondition.NONE));
    var leaving = Set.of(store.extent("new-0").group());
    store.stripes.unreadable.add(store.extent("new-1").stripe());

    assertThat(store.evacuation().walk(leaving)).isTrue();

    assertThat(List.of("new-0", "new-1", "new-2", "copy"))
        .map(store::isPacked)
        .containsExactly(true, false, true, true);
    assertThat(store.evacuatedBytes).isEqualTo(2L * store.extent("new-0").storedLength());
  }

  @Test
  void reencoding_and_compaction_read_the_same_rows_at_1_4_and_16_times_the_size()
      throws IOException {
    var reencoding = new ArrayList<Long>();
    var compaction = new ArrayList<Long>();
    for (int factor : List.of(1, 4, 16)) {
      var store = new Store(20 * factor);
      store.putAll(40);
      long before = store.index.work().rows();
      store.later(DAY);
      reencoding.add(store.index.work().rows() - before);
      assertThat(store.isPacked("new-39")).isTrue();

      var pack = store.extent("new-39").stripe();
      IntStream.range(0, 39).forEach(i -> store.delete("new-" + i));
      store.collectGarbage();
      before = store.index.work().rows();
      store.compact();
      compaction.add(store.index.work().rows() - before);
      assertThat(store.extent("new-39").stripe()).isNotEqualTo(pack);
    }
    // The order in which concurrent packs are committed may change a few rows.
    assertThat(reencoding).allMatch(rows -> rows <= reencoding.getFirst() * 1.1, "equal");
    assertThat(compaction).containsOnly(compaction.getFirst());
  }

  @Test
  void a_version_is_packed_within_an_hour_of_being_a_day_old_also_after_a_rename()
      throws IOException {
    var store = new Store(1);
    store.putAll(3);
    var id = store.index.bucket().id();
    store.index.submit(
        new Command.RenameObject(
            id,
            new ObjectKey("renamed"),
            new ObjectKey("new-0"),
            Precondition.NONE,
            Precondition.NONE));
    store.later(Duration.ofHours(23));
    assertThat(store.isPacked("new-1")).isFalse();
    store.later(Duration.ofHours(1));
    assertThat(List.of("renamed", "new-1", "new-2")).allMatch(store::isPacked);
    assertThat(store.reencodings.backlog().age()).isZero();
    assertThat(store.index.query(new Query.ListDueVersions(Optional.empty(), Long.MAX_VALUE, 9)))
        .isEmpty();
  }

  /** Clients such as rclone and s3fs change the metadata of an object in this way. */
  @Test
  void a_version_that_is_copied_onto_itself_is_packed_when_its_data_is_a_day_old()
      throws IOException {
    var store = new Store(1);
    store.put("key");
    store.later(Duration.ofHours(12));
    var id = store.index.bucket().id();
    var key = new ObjectKey("key");
    store.index.submit(
        new Command.CopyObject(
            id,
            key,
            new Command.CopySource(id, key, VersionId.NULL, new ETag("e")),
            new Command.CopyAttributes(
                "STANDARD",
                new AccountId("a"),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                ObjectLock.NONE),
            false,
            Precondition.NONE));
    store.later(Duration.ofHours(12));
    assertThat(store.isPacked("key")).isTrue();
    assertThat(store.index.query(new Query.ListDueVersions(Optional.empty(), Long.MAX_VALUE, 9)))
        .isEmpty();
  }

  @Test
  void a_version_that_cannot_be_packed_stays_due_and_its_age_is_reported() throws IOException {
    var store = new Store(1);
    store.put("key");
    store.stripes.degrades = true;
    store.later(DAY);
    assertThat(store.reencodings.backlog().isLate()).isFalse();
    store.later(Duration.ofDays(23));
    assertThat(store.reencodings.backlog().isLate()).isTrue();
    assertThat(store.reencodings.timeInUploadCode()).isEqualTo(Duration.ofDays(24));
    assertThat(Reencoding.current(store.reencodings.status()).orElseThrow().counts().failed())
        .isOne();

    store.stripes.degrades = false;
    store.later(Duration.ofHours(1));
    assertThat(store.isPacked("key")).isTrue();
    assertThat(store.reencodings.timeInUploadCode()).isEqualTo(DAY);
  }

  @Test
  void bodies_of_more_than_4_kib_leave_the_index_after_a_day_and_are_not_queued_again()
      throws IOException {
    var store = new Store(1);
    store.index.submit(new Command.RaiseFeatureLevel(Content.Inline.PACKING_LEVEL));
    var cipher = new DataCipher(new byte[RootKeys.KEY_BYTES]);
    for (int number = 0; number < 120; number++) {
      int length = number < 100 ? 12 << 10 : 4 << 10;
      var object =
          new NewObject(
              new ETag("e"),
              length,
              "STANDARD",
              new AccountId("a"),
              List.of(),
              List.of(),
              new Content.Inline(cipher.encrypt(new byte[length])));
      store.index.submit(
          new Command.PutObject(
              store.index.bucket().id(),
              new ObjectKey("small-" + number),
              object,
              Precondition.NONE));
    }
    var queue = new Query.ListDueVersions(Optional.empty(), Long.MAX_VALUE, 200);

    store.later(DAY.dividedBy(2));
    assertThat(store.index.query(queue)).hasSize(100);

    store.later(DAY);
    assertThat(IntStream.range(0, 100)).allMatch(number -> store.isPacked("small-" + number));
    assertThat(store.index.query(queue)).isEmpty();
  }
}
