package ninebark.scrubber.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import ninebark.erasure.ShardSet;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.scrubber.repair.MissingShardReports;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.repair.RepairRequests;
import ninebark.scrubber.repair.Repairer;
import ninebark.scrubber.repair.StripeReferenceState;
import ninebark.scrubber.repair.StripeReferences;
import ninebark.scrubber.state.PendingDamage;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DamageListener;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.background.Activity;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A gateway finds damage and is lost before it has repaired any. Another gateway leads. */
@Tag("gate")
class OrphanedRepairsTest {
  private static final GroupId GROUP = new GroupId(0);
  private static final StripeReferences REFERENCED = _ -> StripeReferenceState.REFERENCED;

  private final SimulatedStore store;
  private final CurrentClusterMap map;
  private final PendingDamage damage;
  private long nanos;

  OrphanedRepairsTest() throws IOException {
    store = new SimulatedStore(1);
    map = new CurrentClusterMap(store.index, store.cluster.map);
    damage = new PendingDamage(store.index, List::of);
  }

  private Repairer repairer() {
    return new Repairer(
        map,
        store.cluster::disk,
        store.cluster.tasks,
        REFERENCED,
        () -> false,
        RepairConfig.DEFAULT,
        () -> store.now,
        new SimpleMeterRegistry());
  }

  private ShardKey shardOfNewStripe(int shard) {
    store.later(Duration.ofMillis(1));
    return store
        .cluster
        .write(GROUP.value(), store.now.toEpochMilli(), SimulatedStore.SCHEME.k(), 64, store.random)
        .key()
        .shard(shard);
  }

  /**
   * Finds shards with flipped bits, then one that passes its checksums, and one that is missing.
   */
  private void findAndStop(int flippedCount) throws IOException {
    try (var finder = repairer()) {
      for (int i = 0; i < flippedCount; i++) {
        var flipped = shardOfNewStripe(i % 2);
        store.cluster.assignedDisk(flipped).flip(flipped, 0);
        finder.report(flipped, DamageListener.Finding.DAMAGED);
      }
      var wrong = shardOfNewStripe(2);
      store.cluster.assignedDisk(wrong).forge(wrong, 0);
      finder.reportDamage(
          new StripeLoss(StripeKey.of(wrong), ShardSet.EMPTY, ShardSet.of(2), store.now));
      var missing = shardOfNewStripe(3);
      store.cluster.assignedDisk(missing).lose(missing);
      finder.report(missing, DamageListener.Finding.MISSING);
      new MissingShardReports(
              map, finder::losses, new PendingDamage(store.index, finder::damage), REFERENCED)
          .renew();
    }
  }

  /** Returns true if the group counts as complete after a verification. */
  private boolean verify(RepairRequests repairs, LongSupplier clock) throws Exception {
    var verifier =
        new RedundancyVerifier(
            map,
            store.cluster::disk,
            REFERENCED,
            repairs,
            damage,
            () -> true,
            () -> store.now,
            clock);
    assertThat(verifier.verifyOnce()).isFalse();
    nanos += MissingShardReports.EXPIRY.toNanos();
    assertThat(verifier.verifyOnce()).isTrue();
    return map.get().group(GROUP).orElseThrow().missing().isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, PendingDamage.MAX_LISTED + 10})
  void the_leader_repairs_everything_before_the_group_counts_as_complete(int flippedCount)
      throws Exception {
    findAndStop(flippedCount);
    assertThat(damage.of(GROUP).listed())
        .hasSize(Math.min(flippedCount + 1, PendingDamage.MAX_LISTED));

    try (var leader = repairer()) {
      leader.start(Activity.constant());
      assertThat(verify(leader, () -> nanos)).isTrue();
    }

    assertThat(store.cluster.stripes.values()).allMatch(store.cluster::isComplete);
    assertThat(store.index.query(new Query.ListReports(Report.SCRUB))).isEmpty();
  }

  @Test
  void the_group_stays_incomplete_while_its_damage_cannot_be_repaired() throws Exception {
    var loss = StripeLoss.of(shardOfNewStripe(0), store.now);
    new PendingDamage(store.index, () -> List.of(loss)).save();
    map.reportGaps(Map.of(GROUP, Set.of(loss.shards())));

    try (var stalled = repairer()) {
      assertThat(verify(stalled, () -> nanos += Duration.ofSeconds(30).toNanos())).isFalse();
    }

    assertThat(damage.of(GROUP).listed()).containsExactly(loss);
  }

  @Test
  void damage_that_is_saved_during_a_verification_stays() throws Exception {
    findAndStop(PendingDamage.MAX_LISTED + 10);
    var checked = damage.of(GROUP);
    findAndStop(1);

    damage.remove(GROUP, checked, ShardSet.range(0, SimulatedStore.SCHEME.n()));

    assertThat(damage.of(GROUP).listed()).hasSize(1);
    assertThat(damage.of(GROUP).unlisted()).isEqualTo(ShardSet.of(0, 1));
  }
}
