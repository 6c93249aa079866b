package ninebark.scrubber.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import ninebark.erasure.ShardSet;
import ninebark.metadata.CurrentClusterMap;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.ReportedLosses;
import ninebark.scrubber.repair.MissingShardReports;
import ninebark.scrubber.repair.StripeReferenceState;
import ninebark.scrubber.state.PendingDamage;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.ShardVerification;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RedundancyVerifierTest {
  private long nanos;
  private StripeReferenceState state = StripeReferenceState.UNDECIDED;

  /** Returns the repairs that verifying shard 0 requests, if an unreferenced stripe lacks one. */
  private List<ShardSet> repairsIfMissing(int shard) throws IOException, InterruptedException {
    var store = new SimulatedStore(1);
    Stripe stripe = store.write();
    var key = stripe.key().shard(shard);
    store.cluster.assignedDisk(key).lose(key);
    var requested = new ArrayList<ShardSet>();
    var repairs =
        new ReportedLosses(loss -> {
          requested.add(loss.shards());
          store.losses.add(loss);
          store.repair();
        });
    verifyShardZero(store, key.group(), repairs, () -> nanos);
    return requested;
  }

  private void verifyShardZero(
      SimulatedStore store, GroupId group, ReportedLosses repairs, LongSupplier clock)
      throws IOException, InterruptedException {
    var map = new CurrentClusterMap(store.index, store.cluster.map);
    var damage = new PendingDamage(store.index, List::of);
    new MissingShardReports(map, List::of, damage, _ -> StripeReferenceState.UNDECIDED)
        .report(group, ShardSet.of(0));
    var verifier =
        new RedundancyVerifier(
            map,
            store.cluster::disk,
            _ -> StripeReferenceState.UNDECIDED,
            repairs,
            damage,
            () -> true,
            () -> store.now,
            clock);
    assertThat(verifier.verifyOnce()).isFalse();
    nanos += MissingShardReports.EXPIRY.toNanos();
    assertThat(verifier.verifyOnce()).isTrue();
    assertThat(map.get().group(group).orElseThrow().missing().isEmpty()).isTrue();
  }

  @Test
  void a_stripe_that_may_still_be_committed_gets_the_shards_that_are_verified() throws Exception {
    assertThat(repairsIfMissing(0)).containsExactly(ShardSet.of(0));
  }

  /** Found by the simulation: the repair of a deleted stripe made its group count as unreadable. */
  @Test
  void other_shards_of_an_unreferenced_stripe_are_not_repaired() throws Exception {
    assertThat(repairsIfMissing(SimulatedStore.SCHEME.k())).isEmpty();
  }

  /** Found by the simulation: such a repair cannot end, so it held up the rebuild of its group. */
  @Test
  void leftovers_of_a_deleted_stripe_do_not_hold_up_a_rebuild_while_another_disk_is_offline()
      throws Exception {
    var all = ShardSet.range(0, SimulatedStore.SCHEME.n());
    for (int offline : all.stream().toArray()) {
      for (int rebuilt : all.without(offline).stream().toArray()) {
        var others = all.without(offline).without(rebuilt).stream().toArray();
        for (int first : others) {
          for (int second : others) {
            rebuildBesideLeftovers(rebuilt, offline, ShardSet.of(first).with(second));
          }
        }
      }
    }
  }

  private void rebuildBesideLeftovers(int rebuilt, int offline, ShardSet leftovers)
      throws Exception {
    var store = new SimulatedStore(1);
    var stripe = store.cluster.write(0, 1, SimulatedStore.SCHEME.k(), 64, store.random).key();
    for (int shard :
        ShardSet.range(0, SimulatedStore.SCHEME.n()).minus(leftovers).stream().toArray()) {
      store.cluster.assignedDisk(stripe.shard(shard)).lose(stripe.shard(shard));
    }
    rebuildWithoutDisk(
        store,
        stripe,
        rebuilt,
        offline,
        loss -> fail("%s is repaired from %s without %d", loss, leftovers, offline));
  }

  @Test
  void an_orphan_whose_repair_is_dropped_does_not_hold_up_a_rebuild() throws Exception {
    state = StripeReferenceState.ORPHANED;
    var all = ShardSet.range(0, SimulatedStore.SCHEME.n());
    for (int dataCount = 1; dataCount <= SimulatedStore.SCHEME.k(); dataCount++) {
      for (int offline : all.stream().toArray()) {
        for (int rebuilt : all.without(offline).stream().toArray()) {
          var store = new SimulatedStore(1);
          var stripe = store.cluster.write(0, 1, dataCount, 64, store.random).key();
          store.cluster.assignedDisk(stripe.shard(rebuilt)).lose(stripe.shard(rebuilt));
          rebuildWithoutDisk(store, stripe, rebuilt, offline, _ -> {});
        }
      }
    }
  }

  /**
   * Expects the rebuild of a position in the stripe's group to end, although nothing is repaired.
   */
  private void rebuildWithoutDisk(
      SimulatedStore store,
      StripeKey stripe,
      int rebuilt,
      int offline,
      Consumer<StripeLoss> onRepair)
      throws Exception {
    store.cluster.assignedDisk(stripe.shard(offline)).state = DiskState.OFFLINE;
    var emptied = List.of(store.cluster.assignedDisk(stripe.shard(rebuilt)).id());
    var map = new CurrentClusterMap(store.index, store.cluster.map);
    var _ =
        map.change(now ->
            new Relocation.Result.Planned(
                now.withGroups(ShardVerification.unverified(now.groups(), emptied))));
    var verifier =
        new RedundancyVerifier(
            map,
            store.cluster::disk,
            _ -> state,
            new ReportedLosses(onRepair),
            new PendingDamage(store.index, List::of),
            () -> true,
            () -> store.now);

    // Weaker groups come first.
    for (int pass = 0; pass < SimulatedStore.GROUPS; pass++) {
      var _ = verifier.verifyOnce();
    }

    assertThat(map.get().group(stripe.group()).orElseThrow().missing().isEmpty()).isTrue();
  }

  @Test
  void the_disks_are_not_polled_while_a_repair_waits_in_the_queue() throws Exception {
    var store = new SimulatedStore(1);
    var queries = new AtomicInteger();
    store.cluster.listener = (_, _, _) -> queries.addAndGet(store.losses.size());
    var polls = new AtomicInteger();

    verifyWithQueuedRepair(
        store,
        () -> {
          if (polls.incrementAndGet() == 8) {
            assertThat(queries).as("one look at the stripe").hasValueLessThanOrEqualTo(3);
            store.repair();
          }
        });

    assertThat(polls).hasValue(8);
  }

  @Test
  void a_stripe_that_another_gateway_has_repaired_counts_although_it_is_still_queued()
      throws Exception {
    var store = new SimulatedStore(1);
    var polls = new AtomicInteger();

    verifyWithQueuedRepair(
        store,
        () -> {
          nanos += Duration.ofMillis(500).toNanos();
          if (polls.incrementAndGet() == 3) {
            var queued = List.copyOf(store.losses);
            store.repair();
            store.losses.addAll(queued);
          }
        });

    assertThat(store.losses).hasSize(1);
  }

  /**
   * Verifies a group in which one stripe lacks a shard, and expects the group to become complete.
   *
   * @param whileQueued runs whenever the verifier reads its clock while the repair is queued
   */
  private void verifyWithQueuedRepair(SimulatedStore store, Runnable whileQueued) throws Exception {
    var key = store.write().key().shard(0);
    store.cluster.assignedDisk(key).lose(key);
    verifyShardZero(
        store,
        key.group(),
        new ReportedLosses(store.losses::add, () -> false, store.losses),
        () -> {
          if (!store.losses.isEmpty()) {
            whileQueued.run();
          }
          return nanos;
        });
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 4, 20, 21, 600})
  void a_walk_lists_shards_in_proportion_to_its_own_group(int stripeCount) throws IOException {
    var store = new SimulatedStore(1);
    for (int i = 0; i < stripeCount + 300; i++) {
      var _ = store.cluster.write(i < stripeCount ? 0 : 1, 1 + i, 1, 64, store.random);
    }
    var walk = new GroupWalk(store.cluster.map.groups().getFirst(), store.cluster::disk);

    assertThat(Stream.generate(walk::next).takeWhile(Optional::isPresent)).hasSize(stripeCount);
    assertThat(store.cluster.disks.values())
        .allSatisfy(
            disk -> assertThat(disk.listedCount).hasValueLessThanOrEqualTo(4L * (stripeCount + 1)));
  }

  @Test
  void erased_shards_that_a_download_of_a_deleted_object_finds_are_no_loss() throws IOException {
    var store = new SimulatedStore(1);
    var stripe = store.write();
    var erased =
        new StripeLoss(stripe.key(), ShardSet.of(0).with(1).with(2), ShardSet.EMPTY, store.now);
    var map = new CurrentClusterMap(store.index, store.cluster.map);
    var reports =
        new MissingShardReports(
            map, () -> List.of(erased), new PendingDamage(store.index, List::of), _ -> state);

    reports.renew();
    assertThat(map.get().group(stripe.key().group()).orElseThrow().missing().gaps()).isEmpty();

    state = StripeReferenceState.REFERENCED;
    reports.renew();
    assertThat(map.get().group(stripe.key().group()).orElseThrow().missing().gaps())
        .containsOnlyKeys(erased.shards());
  }
}
