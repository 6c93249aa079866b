package ninebark.scrubber.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import ninebark.erasure.ShardSet;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.ReportedLosses;
import ninebark.scrubber.StripeReferenceLookup;
import ninebark.scrubber.repair.MissingShardVerdict;
import ninebark.scrubber.state.CheckProgress;
import ninebark.scrubber.state.CheckTally;
import ninebark.scrubber.state.PendingDamage;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.fixture.FailingCalls;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.ShardVerification;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lets each call fail that the checks make to the index or to a disk. */
@Tag("gate")
class FailedCallsTest {
  private static final int K = SimulatedStore.SCHEME.k();
  private static final int N = SimulatedStore.SCHEME.n();

  /** More than a pass over these stores takes. */
  private static final int STEP_COUNT = 60;

  private static Stripe write(SimulatedStore store, int group) {
    store.later(Duration.ofMillis(1));
    return store.cluster.write(group, store.now.toEpochMilli(), K, 64, store.random);
  }

  /** Stores an object of one stripe, and loses its first shards. */
  private static Stripe put(SimulatedStore store, String key, int group, int lostCount) {
    var stripe = write(store, group);
    assertThat(store.put(key, List.of(stripe))).isTrue();
    IntStream.range(0, lostCount)
        .mapToObj(stripe.key()::shard)
        .forEach(shard -> store.cluster.assignedDisk(shard).lose(shard));
    return stripe;
  }

  /** Moves the last shard to a disk outside its group. */
  private static void misplace(SimulatedStore store, Stripe stripe) {
    var key = stripe.key().shard(N - 1);
    store.cluster.disks.values().stream()
        .filter(disk -> !store.cluster.group(key.group()).uses(disk.id()))
        .findFirst()
        .orElseThrow()
        .put(MemoryCluster.label(stripe, N - 1), stripe.shards().get(N - 1));
    store.cluster.assignedDisk(key).lose(key);
  }

  private static long copiesOfShards(SimulatedStore store, Stripe stripe) {
    return IntStream.range(0, N)
        .mapToObj(stripe.key()::shard)
        .filter(key -> store.cluster.disks.values().stream().anyMatch(disk -> disk.holds(key)))
        .count();
  }

  /** Runs a pass as the worker's loop does, which repeats a step that has failed. */
  private static void runPass(SimulatedStore store) throws InterruptedException {
    var earlier = store.checker.status().finished();
    for (int i = 0; i < STEP_COUNT && store.checker.status().finished().equals(earlier); i++) {
      // So much time makes the checker save its progress after each step.
      store.later(SharedProgress.INTERVAL);
      try {
        store.checker.step();
      } catch (IOException _) {
        continue;
      }
    }
  }

  @Test
  void a_consistency_check_erases_nothing_that_is_needed_and_reports_no_false_loss() {
    FailingCalls.sweep(calls -> {
      var store = new SimulatedStore(1);
      var intact = put(store, "intact", 0, 0);
      var weak = put(store, "weak", 0, N - K);
      var misplaced = put(store, "misplaced", 1, 0);
      misplace(store, misplaced);
      var _ = write(store, 1);
      store.eraseUnreferenced();
      var uncommitted = write(store, 2);
      store.open(calls);

      runPass(store);

      assertThat(store.checker.status().lostCount()).isZero();
      assertThat(List.of(intact, weak, misplaced, uncommitted))
          .map(stripe -> copiesOfShards(store, stripe))
          .containsExactly((long) N, (long) K, (long) N, (long) N);
      assertThat(store.losses)
          .noneMatch(loss -> loss.stripe().equals(intact.key()))
          .filteredOn(loss -> loss.stripe().equals(weak.key()))
          .allMatch(loss -> loss.shards().minus(ShardSet.range(0, N - K)).isEmpty());

      calls.heal();
      assertThat(store.put("late", List.of(uncommitted))).isTrue();
      runPass(store);
      runPass(store);
      store.repair();
      store.checkAllIsReferencedAndComplete();
    });
  }

  @Test
  void a_consistency_check_never_calls_a_lost_stripe_intact_and_tells_other_gateways() {
    FailingCalls.sweep(calls -> {
      var store = new SimulatedStore(1);
      var _ = put(store, "lost", 0, N - K + 1);
      store.open(calls);

      runPass(store);
      calls.heal();
      if (store.checker.status().finished().isEmpty()) {
        runPass(store);
      }

      var result = store.checker.status().finished().orElseThrow().tally();
      assertThat(
              result.get(CheckTally.Count.LOST_STRIPES)
                  + result.get(CheckTally.Count.UNVERIFIED_STRIPES))
          .as("the stripes that are lost or could not be checked: %s", result)
          .isPositive();

      var _ = store.checker.runOnce();
      store.openElsewhere();
      assertThat(store.checker.status().finished().orElseThrow().tally()).isEqualTo(result);
    });
  }

  /** Loses a stripe beside intact stripes, and checks until it is the only work that is left. */
  private static void checkUntilSuspectIsLeft(SimulatedStore store, int lostCount)
      throws Exception {
    var _ = put(store, "lost", 0, lostCount);
    IntStream.range(0, 20).forEach(number -> put(store, "intact-" + number, 1, 0));
    store.later(Duration.ofHours(1));
    do {
      var _ = store.checker.runOnce();
    } while (!(store.checker.status().running().orElseThrow().position()
        instanceof CheckProgress.Position.AtEnd));
    assertThat(store.checker.suspectCount()).isOne();
  }

  /** Lets the requests for the first shards of any stripe fail, and counts them. */
  private static AtomicLong failRequests(SimulatedStore store, int shardCount) {
    var failedCount = new AtomicLong();
    store.cluster.listener =
        (_, disk, key) -> {
          if (key.shard() < shardCount) {
            failedCount.incrementAndGet();
            throw new DiskTimeoutException(disk + " is slow");
          }
        };
    return failedCount;
  }

  private static CheckProgress resultAfterSomeRounds(SimulatedStore store) throws Exception {
    for (int i = 0; i < STEP_COUNT; i++) {
      var _ = store.checker.runOnce();
    }
    assertThat(store.checker.status().running()).isEmpty();
    return store.checker.status().finished().orElseThrow();
  }

  @Test
  void a_check_asks_again_about_an_undecided_suspect_and_about_nothing_else() throws Exception {
    var store = new SimulatedStore(1);
    checkUntilSuspectIsLeft(store, N - K + 1);
    var _ = failRequests(store, 1);

    assertThat(store.checker.runOnce()).isGreaterThan(Duration.ofSeconds(10));
    assertThat(store.checker.status().finished()).isEmpty();

    var asked = new ArrayList<GroupId>();
    store.cluster.listener = (_, _, key) -> asked.add(key.group());
    store.cluster.disks.values().forEach(disk -> disk.listedCount.set(0));
    var result = resultAfterSomeRounds(store);

    assertThat(result.pass()).isOne();
    assertThat(result.tally().get(CheckTally.Count.LOST_STRIPES)).isOne();
    assertThat(result.tally().get(CheckTally.Count.UNVERIFIED_STRIPES)).isZero();
    assertThat(asked).containsOnly(new GroupId(0)).hasSizeLessThanOrEqualTo(N);
    assertThat(store.cluster.disks.values())
        .as("each disk lists one short page")
        .allMatch(disk -> disk.listedCount.get() <= 4);
  }

  @Test
  void a_suspect_that_stays_undecided_counts_once_as_unverified_and_blocks_no_later_check()
      throws Exception {
    for (int earlyFailureCount : new int[] {0, 1}) {
      var store = new SimulatedStore(1);
      var _ = failRequests(store, earlyFailureCount);
      checkUntilSuspectIsLeft(store, N - K + 1 + earlyFailureCount);
      var failedCount = failRequests(store, 1 + earlyFailureCount);

      var result = resultAfterSomeRounds(store);

      assertThat(result.pass()).isOne();
      assertThat(result.tally().get(CheckTally.Count.UNVERIFIED_STRIPES)).isOne();
      assertThat(failedCount).hasValue((1L + earlyFailureCount) * Suspects.MAX_LOOKS);

      store.cluster.listener = (_, _, _) -> {};
      store.later(Duration.ofHours(6));
      assertThat(resultAfterSomeRounds(store).tally().get(CheckTally.Count.LOST_STRIPES)).isOne();
    }
  }

  @Test
  void a_suspect_is_given_up_sooner_if_the_failing_requests_take_long() throws Exception {
    var store = new SimulatedStore(1);
    checkUntilSuspectIsLeft(store, N - K + 1);
    var _ = failRequests(store, 1);

    var _ = store.checker.runOnce();
    store.later(Duration.ofHours(1));
    var _ = store.checker.runOnce();

    assertThat(
            store
                .checker
                .status()
                .finished()
                .orElseThrow()
                .tally()
                .get(CheckTally.Count.UNVERIFIED_STRIPES))
        .isOne();
  }

  @Test
  void a_loss_is_neither_forgotten_nor_counted_twice_while_another_suspect_is_undecided()
      throws Exception {
    var store = new SimulatedStore(1);
    var undecided = put(store, "undecided", 0, N - K + 1);
    var _ = put(store, "lost", 0, N);
    store.later(Duration.ofHours(1));
    while (store.checker.suspectCount() < 2) {
      store.checker.step();
    }
    var _ = failRequests(store, 1);
    while (store.checker.suspectCount() == 2) {
      store.checker.step();
    }
    store.cluster.listener = (_, _, _) -> {};

    assertThat(store.checker.finishPass().tally().get(CheckTally.Count.LOST_STRIPES)).isEqualTo(2);
    assertThat(store.checker.status().lost())
        .map(LostStripe::extent)
        .containsOnlyOnce(SimulatedStore.extent(undecided));
  }

  @Test
  void a_group_counts_as_complete_only_when_its_shards_are_repaired() {
    for (boolean isRepairing : List.of(true, false)) {
      FailingCalls.sweep(calls -> verifyGroup(calls, isRepairing));
    }
  }

  private static void verifyGroup(FailingCalls calls, boolean isRepairing) throws Exception {
    var store = new SimulatedStore(1);
    var stripes = new ArrayList<Stripe>();
    for (int lostCount : new int[] {0, 1, 0, 1}) {
      stripes.add(put(store, "key-" + stripes.size(), 0, lostCount));
    }
    var group = stripes.getFirst().key().group();
    new CurrentClusterMap(store.index, store.cluster.map)
        .reportGaps(Map.of(group, Set.of(ShardSet.of(0))));
    var index = calls.of(Index.class, store.index);
    var map = new CurrentClusterMap(index, store.publishedMap());
    var nanos = new AtomicLong();
    var repairs =
        new ReportedLosses(loss -> {
          store.losses.add(loss);
          if (isRepairing) {
            store.repair();
          }
        });
    var verifier =
        new RedundancyVerifier(
            map,
            calls.disksOf(store.cluster::disk),
            new StripeReferenceLookup(index),
            repairs,
            new PendingDamage(index, List::of),
            () -> true,
            () -> store.now,
            // With this clock, a verification gives up at once instead of waiting for a repair.
            () -> nanos.addAndGet(Duration.ofMinutes(10).toNanos()));

    for (int pass = 0; pass < 6; pass++) {
      if (pass == 3) {
        calls.heal();
      }
      try {
        var _ = verifier.verifyOnce();
      } catch (IOException _) {
        // The worker's loop tries again.
      }
      nanos.addAndGet(Duration.ofDays(1).toNanos());
      if (store.publishedMap().group(group).orElseThrow().missing().isEmpty()) {
        assertThat(stripes).allMatch(store.cluster::isComplete);
        return;
      }
    }
    assertThat(isRepairing).as("the group is still incomplete after its repair").isFalse();
  }

  @Test
  void a_group_whose_verification_fails_stays_incomplete_and_the_worker_reports_it()
      throws Exception {
    var store = new SimulatedStore(1);
    var stripe = put(store, "key", 0, 2).key();
    var emptied = List.of(store.cluster.assignedDisk(stripe.shard(0)).id());
    var map = new CurrentClusterMap(store.index, store.cluster.map);
    var _ =
        map.change(now ->
            new Relocation.Result.Planned(
                now.withGroups(ShardVerification.unverified(now.groups(), emptied))));
    var _ = failRequests(store, N);

    try (var verifier =
        new RedundancyVerifier(
            map,
            store.cluster::disk,
            new StripeReferenceLookup(store.index),
            new ReportedLosses(store.losses::add),
            new PendingDamage(store.index, List::of),
            () -> true,
            () -> store.now,
            () -> 0)) {
      verifier.start();
      Waiting.await(() -> verifier.workers().getFirst().status().failedCount() > 0);
    }

    assertThat(map.get().groups())
        .filteredOn(group -> !group.missing().isEmpty())
        .map(PlacementGroup::id)
        .containsExactly(stripe.group());
  }

  @Test
  void missing_shards_of_an_object_are_a_loss_whatever_the_index_fails_to_answer() {
    FailingCalls.sweep(calls -> {
      var store = new SimulatedStore(1);
      var stripe = put(store, "key", 0, 1);
      store.eraseUnreferenced();

      var references = new StripeReferenceLookup(calls.of(Index.class, store.index));

      assertThat(references.judgeMissingShards(stripe.key())).isEqualTo(MissingShardVerdict.LOSS);
    });
  }
}
