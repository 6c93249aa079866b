package ninebark.metadata.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.recovery.FoundStripes.Stripe;
import ninebark.metadata.recovery.ShardListing.Holder;
import ninebark.metadata.recovery.ShardListing.ListedStripe;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** After a snapshot of the index was taken, groups were added and stripes were rebalanced. */
class StripeRelocationTest {
  private static final Scheme SCHEME = Scheme.rs(2, 2);
  private static final AccountId OWNER = new AccountId("owner");
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final Extent WAS = new Extent(new StripeId(10, 77), new GroupId(0), 100, 58);
  private static final Extent STAYS = new Extent(new StripeId(11, 78), new GroupId(0), 100, 58);

  private final MemoryIndex index = new MemoryIndex(() -> Instant.ofEpochMilli(100));
  private final RocksMemory memory = new RocksMemory(8 << 20);
  private FoundStripes found;
  private StripeRelocation relocation;

  @BeforeEach
  void open(@TempDir Path folder) throws IOException {
    found = new FoundStripes(new Scratch(folder, memory));
    relocation = new StripeRelocation(index, found);
  }

  @AfterEach
  void close() throws IOException {
    found.scratch().close();
    memory.close();
  }

  private StripeRelocation.Walk relocate(ClusterMap map, Stripe... onDisks) throws IOException {
    for (var stripe : onDisks) {
      var holders =
          stripe.shards().stream().map(shard -> new Holder(shard, new DiskId(new UUID(1, shard))));
      found.add(
          new ListedStripe(stripe.extent().group(), stripe.extent().stripe(), holders.toList()));
      found.add(stripe);
    }
    found.scratch().commit();
    return relocation.relocateStripes(map, new ProgressReports(_ -> {}));
  }

  private static ClusterMap map(long epoch, int diskCount) {
    var disks = new ArrayList<DiskLocation>();
    for (int i = 0; i < diskCount; i++) {
      disks.add(
          new DiskLocation(new DiskId(new UUID(1, i)), "node-" + i, "rack", "az-" + i % 4, 1));
    }
    var groups = new ArrayList<PlacementGroup>();
    for (int group = 0; group < diskCount / 4; group++) {
      long first = 4L * group;
      var blobs =
          LongStream.range(first, first + 4).mapToObj(i -> new DiskId(new UUID(1, i))).toList();
      groups.add(new PlacementGroup(new GroupId(group), SCHEME, blobs));
    }
    return new ClusterMap(new UUID(7, 7), epoch, disks, groups);
  }

  private static Stripe stripe(Extent extent, Integer... shards) {
    return new Stripe(extent, new StripeOwner(1, "key", 9, 0), Set.of(shards));
  }

  private void restore() {
    index.submit(new Command.PublishClusterMap(map(1, 4)));
    index.submit(new Command.CreateBucket(new BucketName("bucket"), OWNER, "x", false, Map.of()));
    var object =
        new NewObject(
            new ETag("e"),
            200,
            "STANDARD",
            OWNER,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            ObjectLock.NONE,
            new Content.Striped(List.of(WAS, STAYS)));
    index.submit(new Command.PutObject(new BucketId(1), KEY, object, Precondition.NONE));
  }

  private Content content() {
    return index.query(new Query.ReadObject(new BucketId(1), KEY)).hit().orElseThrow().content();
  }

  @Test
  void references_to_moved_stripes_are_corrected() throws Exception {
    restore();
    var map = relocation.addGroups(map(1, 4), map(0, 8));
    assertThat(map.groups()).hasSize(2);
    assertThat(map.disks()).hasSize(8);
    assertThat(index.query(new Query.ReadClusterMap())).contains(map);
    var now = WAS.withStripe(new GroupId(1), new StripeId(50, 77));
    var older = WAS.withStripe(new GroupId(1), new StripeId(40, 77));
    var walk =
        relocate(map, stripe(older, 0, 1, 2, 3), stripe(now, 0, 2), stripe(STAYS, 0, 1, 2, 3));
    assertThat(walk.movedCount()).isOne();
    assertThat(walk.unreadableCount()).isZero();
    assertThat(content()).isEqualTo(new Content.Striped(List.of(now, STAYS)));
  }

  @Test
  void an_incomplete_move_or_one_to_an_unknown_group_is_ignored() throws Exception {
    restore();
    var tooFew = stripe(WAS.withStripe(new GroupId(0), new StripeId(50, 77)), 0);
    var elsewhere = stripe(WAS.withStripe(new GroupId(9), new StripeId(51, 77)), 0, 1, 2, 3);
    var walk = relocate(map(1, 4), tooFew, elsewhere, stripe(STAYS, 0, 1));
    assertThat(walk.movedCount()).isZero();
    assertThat(walk.unreadableCount()).isOne();
    assertThat(content()).isEqualTo(new Content.Striped(List.of(WAS, STAYS)));
  }

  @Test
  void a_copy_that_was_made_after_the_clock_was_set_back_replaces_its_erased_original()
      throws Exception {
    restore();
    var copy = WAS.withStripe(new GroupId(0), new StripeId(5, 77));
    var _ = relocate(map(1, 4), stripe(copy, 0, 1, 2, 3), stripe(STAYS, 0, 1));
    assertThat(content()).isEqualTo(new Content.Striped(List.of(copy, STAYS)));
  }

  @Test
  void groups_of_a_drain_are_added_although_they_are_weaker_or_lack_a_drive() throws Exception {
    var snapshot = map(1, 12);
    index.submit(new Command.PublishClusterMap(snapshot));
    var inTwoAzs = Stream.of(0, 4, 8, 1).map(at -> snapshot.disks().get(at).disk()).toList();
    var weak = new PlacementGroup(new GroupId(3), SCHEME, inTwoAzs);
    var partial =
        new PlacementGroup(
            new GroupId(4),
            Scheme.rs(1, 1),
            List.of(inTwoAzs.getFirst(), new DiskId(new UUID(0, 1))));
    var map = relocation.addGroups(snapshot, snapshot.withGroups(List.of(weak, partial)));
    assertThat(map.groups()).hasSize(5).contains(weak);
    assertThat(map.group(partial.id()).orElseThrow().missing().unverified()).containsOnlyKeys(1);
  }
}
