package ninebark.scrubber.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import ninebark.erasure.Scheme;
import ninebark.metadata.Index;
import ninebark.metadata.fixture.ComputedIndex;
import ninebark.metadata.fixture.ExpectedLedger;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.ReportedLosses;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.scrubber.scrub.ScrubControl;
import ninebark.scrubber.state.CheckProgress;
import ninebark.scrubber.state.CheckTally;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.fixture.ComputedDisk;
import ninebark.storagenode.stripe.ComputedStripes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the work of a pass of the consistency check over packs of 40 objects. */
class CheckCostTest {
  private static final int OBJECTS_PER_PACK = 40;
  private static final Instant NOW = Instant.parse("2026-11-21T00:00:00Z");

  private Instant now = NOW;

  private ConsistencyChecker checker(
      MemoryCluster cluster,
      Map<DiskId, ? extends ShardDisk> disks,
      Index index,
      int pageCount,
      Consumer<StripeLoss> onLoss)
      throws IOException {
    return new ConsistencyChecker(
        ScrubConfig.DEFAULT,
        pageCount,
        () -> cluster.map,
        id -> Optional.of(disks.get(id)),
        index,
        new ReportedLosses(onLoss::accept),
        new ScrubControl(() -> now, () -> true, Activity.constant()),
        () -> false,
        () -> now,
        new SimpleMeterRegistry());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 16})
  void a_pass_costs_a_few_rows_for_each_pack_and_nothing_for_each_object(int factor)
      throws Exception {
    var cluster = new MemoryCluster(Scheme.rs(4, 4), 8, 2, new Random(1));
    var groups = cluster.map.groups();
    int packCount = 50 * factor;
    var size = new ComputedStripes.Size(400_000, OBJECTS_PER_PACK, 0, packCount, 0);
    var stripes = new ComputedStripes(1, size, groups, groups, NOW);
    var index = new ComputedIndex(stripes, 100, () -> NOW);
    ExpectedLedger.build(index);
    var disks = new HashMap<DiskId, ComputedDisk>();
    cluster.disks.forEach((id, disk) -> disks.put(id, new ComputedDisk(stripes, disk, 0.8)));
    var disk = disks.values().iterator().next();
    var lost = disk.list(Optional.empty(), 10).getLast().key();
    disk.lose(lost);
    var losses = new ArrayList<StripeLoss>();
    var checker = checker(cluster, disks, index, ConsistencyChecker.PAGE_COUNT, losses::add);
    long rowsBefore = index.work().rows();

    var tally = checker.finishPass().tally();

    assertThat(losses).map(StripeLoss::stripe).containsExactly(StripeKey.of(lost));
    assertThat(tally.get(CheckTally.Count.REFERENCED_BYTES))
        .isEqualTo(size.objectCount() * size.objectBytes());
    // One row of the ledger, and no look-up for its shards.
    assertThat(index.work().rows() - rowsBefore).isLessThan(packCount + 100);
    assertThat(disks.values().stream().mapToLong(each -> each.work().requests()).sum())
        .isLessThan(40 + packCount / 20);
  }

  /** The drives are those of three and of nine machines, and twice as many. */
  @ParameterizedTest
  @ValueSource(ints = {24, 108, 216})
  void a_larger_cluster_checks_its_packs_in_as_many_steps_and_lists_each_shard_about_once(
      int diskCount) throws Exception {
    int pageCount = 8;
    int packsPerGroup = 12 * pageCount - 1;
    var cluster = new MemoryCluster(Scheme.rs(7, 5), diskCount, diskCount / 6, new Random(1));
    var groups = cluster.map.groups();
    int packCount = packsPerGroup * groups.size();
    var size = new ComputedStripes.Size(400_000, 1, 0, packCount, 0);
    var stripes = new ComputedStripes(1, size, groups, groups, NOW);
    var index = new ComputedIndex(stripes, 0, () -> NOW);
    ExpectedLedger.build(index);
    var disks = new HashMap<DiskId, ComputedDisk>();
    cluster.disks.forEach((id, disk) -> disks.put(id, new ComputedDisk(stripes, disk, 0.8)));
    var lost = new ArrayList<StripeKey>();
    for (int pack = 0; pack < packCount; pack += 37) {
      var key = new StripeKey(stripes.stripe(pack).group(), stripes.id(pack));
      disks.values().forEach(disk -> disk.lose(key.shard(0)));
      lost.add(key);
    }
    var losses = new ConcurrentLinkedQueue<StripeLoss>();
    var checker = checker(cluster, disks, index, pageCount, losses::add);
    long rowsBefore = index.work().rows();

    int stepCount = 0;
    while (!(checker.status().running().orElseThrow().position()
        instanceof CheckProgress.Position.OnDisk)) {
      checker.step();
      stepCount++;
    }
    long listedBytes = disks.values().stream().mapToLong(disk -> disk.work().bytes()).sum();
    var tally = checker.finishPass().tally();

    assertThat(stepCount).as("two groups after each other, of 12 pages").isBetween(24, 25);
    assertThat(losses).map(StripeLoss::stripe).containsExactlyInAnyOrderElementsOf(lost);
    assertThat(tally.get(CheckTally.Count.REFERENCED_STRIPES)).isEqualTo(packCount);
    assertThat(tally.get(CheckTally.Count.STORED_SHARDS)).isEqualTo(12L * packCount - lost.size());
    assertThat(index.work().rows() - rowsBefore).isLessThan(packCount * 5L / 4 + 100);
    assertThat(listedBytes - 4096L * lost.size()).isLessThan(12L * packCount * 50 * 5 / 4);
  }

  /** Suspects stay in memory until the end of the pass, and a store may have billions. */
  @Test
  void after_the_loss_of_all_disks_a_pass_counts_all_objects_and_remembers_only_the_first()
      throws Exception {
    int pageCount = 2;
    var cluster = new MemoryCluster(Scheme.rs(4, 4), 8, 2, new Random(1));
    var groups = cluster.map.groups();
    var size = new ComputedStripes.Size(400_000, OBJECTS_PER_PACK, 0, 25, 0);
    var index = new ComputedIndex(new ComputedStripes(1, size, groups, groups, NOW), 0, () -> NOW);
    ExpectedLedger.build(index);
    var checker = checker(cluster, cluster.disks, index, pageCount, _ -> {});
    while (!(checker.status().running().orElseThrow().position()
        instanceof CheckProgress.Position.AtEnd)) {
      checker.step();
    }
    assertThat(checker.suspectCount()).isEqualTo(pageCount * Suspects.MAX_PAGES);

    now = NOW.plus(ScrubConfig.DEFAULT.startDelay());
    var tally = checker.finishPass().tally();

    assertThat(tally.get(CheckTally.Count.LOST_STRIPES)).isEqualTo(size.objectCount());
    assertThat(checker.status().lost()).isNotEmpty().allMatch(lost -> lost.object().isPresent());
  }
}
