package ninebark.lifecycle.pack;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.garbage.NearlyFullDisks;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Garbage;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Packs;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.fixture.FailingCalls;
import ninebark.storagenode.fixture.MemoryStripes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that uploads to full disks have a reason to wait while packs may hold deleted data. */
class PackCompactorTest {
  private static final int LENGTH = 500;
  private static final DiskStatus FULL =
      new DiskStatus(DiskState.FULL, Optional.empty(), 1 << 20, 1 << 20, 0, 1 << 20, 0, 1, 0);

  private final MemoryIndex index = new MemoryIndex();
  private final MemoryStripes stripes = new MemoryStripes(LENGTH);
  private Runnable afterListing = () -> {};
  private final ForwardingIndex observed =
      new ForwardingIndex() {
        @Override
        public Index index() {
          return index;
        }

        @Override
        public List<Index> partitions() {
          return List.of(this);
        }

        @Override
        public <R> R query(Query<R> query) {
          var result = index.query(query);
          if (query instanceof Query.ReadLedgerTotals) {
            afterListing.run();
          }
          return result;
        }
      };
  private final CompactionProgress progress = new CompactionProgress();
  private final PackCompactor compactor =
      new PackCompactor(
          observed,
          stripes,
          this::map,
          _ -> FULL,
          _ -> Packs.Throttle.NONE,
          progress,
          InstantSource.system(),
          LifecycleConfig.DEFAULT,
          new SimpleMeterRegistry());
  private BucketId bucket;

  @BeforeEach
  void storeTwoObjectsInOnePack() throws IOException {
    var name = new BucketName("bucket");
    index.submit(new Command.CreateBucket(name, new AccountId("a"), "us-east-1"));
    bucket = index.query(new Query.FindBucket(name)).orElseThrow().id();
    var extents = new ArrayList<Extent>();
    try (var writer = stripes.write(new StripeOwner(1, "k", 1, 0), Scheme.rs(6, 2))) {
      writer.write(ByteBuffer.allocate(2 * LENGTH));
      extents.addAll(writer.finish());
    }
    var blobs =
        stripes.packs().write(extents, Packs.Target.of(map().groups(), false), Packs.Throttle.NONE);
    put("kept", blobs.get(extents.getFirst()));
    put("deleted", blobs.get(extents.getLast()));
  }

  @Test
  void a_search_is_due_after_a_start() throws IOException {
    assertThat(progress.isSearchDue()).isTrue();

    var _ = compactor.runIfDue();

    assertThat(progress.isSearchDue()).isFalse();
    assertThat(progress.isFreeingSpace()).isFalse();
  }

  @Test
  void a_request_ends_the_pause_after_a_search_without_result() throws IOException {
    var _ = compactor.runIfDue();

    deleteAndErase();
    progress.requestSearch();

    assertThat(progress.isSearchDue()).isTrue();
    var _ = compactor.runIfDue();
    assertThat(progress.isSearchDue()).isFalse();
    assertThat(progress.isFreeingSpace()).isTrue();
  }

  @Test
  void a_request_during_a_search_needs_another_search() throws IOException {
    afterListing = progress::requestSearch;

    var _ = compactor.runIfDue();

    assertThat(progress.isSearchDue()).isTrue();
  }

  @Test
  void a_pack_that_cannot_be_written_fails_no_round_and_is_written_later() throws IOException {
    deleteAndErase();
    var before = contentOf("kept");
    stripes.degrades = true;

    var _ = compactor.runIfDue();

    assertThat(contentOf("kept")).isEqualTo(before);

    stripes.degrades = false;
    progress.requestSearch();
    var _ = compactor.runIfDue();

    assertThat(contentOf("kept")).isNotEqualTo(before);
  }

  @Test
  void uploads_do_not_wait_for_space_while_the_index_fails() throws IOException {
    var _ = compactor.runIfDue();
    FailingCalls.sweep(calls -> {
      // Only the choice of garbage uses snapshots and running reads.
      var disks =
          new NearlyFullDisks(
              () -> List.of(FULL), calls.of(Index.class, index), null, null, () -> true, progress);

      assertThat(disks.isReclaiming()).isFalse();
    });
  }

  private Content contentOf(String key) {
    return index
        .query(new Query.ReadObject(bucket, new ObjectKey(key)))
        .hit()
        .orElseThrow()
        .content();
  }

  private ClusterMap map() {
    var map = stripes.map();
    return map.withDisks(
        map.groups().getFirst().disks().stream()
            .map(disk -> new DiskLocation(disk, "node", "rack", "az", 1))
            .toList());
  }

  private void put(String key, Extent blob) {
    var content = new Content.Striped(List.of(blob));
    var object =
        new NewObject(
            new ETag("e"), LENGTH, "STANDARD", new AccountId("a"), List.of(), List.of(), content);
    index.submit(new Command.PutObject(bucket, new ObjectKey(key), object, Precondition.NONE));
  }

  private void deleteAndErase() {
    index.submit(new Command.DeleteObject(bucket, new ObjectKey("deleted"), Precondition.NONE));
    var garbage = index.query(new Query.ListGarbage(Optional.empty(), Long.MAX_VALUE, 10));
    index.submit(new Command.RemoveGarbage(garbage.stream().map(Garbage::id).toList()));
  }
}
