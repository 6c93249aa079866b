package ninebark.scrubber.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The order and the limits of repairs. */
class RepairScheduleTest {
  private static final Instant START = Instant.parse("2026-11-21T00:00:00Z");
  private static final Scheme SCHEME = Scheme.rs(10, 4);

  /** Twenty disks; a group of fourteen begins at each of them. */
  private static final class World implements RepairSchedule.Cluster {
    final Map<DiskId, DiskState> states = new LinkedHashMap<>();
    final Map<GroupId, PlacementGroup> groups = new HashMap<>();
    boolean busy = true;
    long epoch = 1;

    World(int diskCount) {
      List<DiskId> disks = new ArrayList<>();
      for (int i = 0; i < diskCount; i++) {
        disks.add(new DiskId(new UUID(0, i)));
        states.put(disks.get(i), DiskState.UP);
      }
      for (int i = 0; i < diskCount; i++) {
        List<DiskId> holders = new ArrayList<>();
        for (int shard = 0; shard < SCHEME.n(); shard++) {
          holders.add(disks.get((i + shard) % diskCount));
        }
        groups.put(new GroupId(i), new PlacementGroup(new GroupId(i), SCHEME, holders));
      }
    }

    @Override
    public Optional<PlacementGroup> group(GroupId id) {
      return Optional.ofNullable(groups.get(id));
    }

    @Override
    public long epoch() {
      return epoch;
    }

    /** Each disk has a node of its own. */
    @Override
    public boolean mayReturnTogether(Set<DiskId> offline) {
      return offline.size() > 1
          && offline.size() * 100 > RepairConfig.DEFAULT.networkFaultPercent() * states.size();
    }

    @Override
    public boolean clientsAreBusy() {
      return busy;
    }

    @Override
    public Map<DiskId, DiskState> states() {
      return states;
    }

    DiskId assigned(int group, int shard) {
      return groups.get(new GroupId(group)).disks().get(shard);
    }
  }

  private final World world = new World(20);
  private Moment now = new Moment(START, 0);

  private static RepairConfig config(int queueCount, int atOnce, int perDisk) {
    var d = RepairConfig.DEFAULT;
    return new RepairConfig(
        d.grace(),
        d.networkFaultPercent(),
        atOnce,
        20,
        new RepairConfig.Internal(queueCount, perDisk));
  }

  private static StripeLoss loss(int group, long created, Instant since, int... shards) {
    var key = new StripeKey(new GroupId(group), new StripeId(created, 1));
    return new StripeLoss(key, ShardSet.of(shards), ShardSet.EMPTY, since);
  }

  private static RepairOutcome intact(PlannedRepair plan) {
    return new RepairOutcome.Attempted(
        plan.targets(),
        ShardSet.EMPTY,
        ShardSet.EMPTY,
        Optional.empty(),
        new RepairOutcome.Work(1000, 100, plan.targets().size(), 0));
  }

  @Test
  void twice_the_drives_run_twice_as_many_repairs() {
    for (int driveCount : new int[] {108, 216, 432}) {
      var large = new World(driveCount);
      var schedule = new RepairSchedule(RepairConfig.DEFAULT);
      // As in a rebuild, each group reports many stripes at once.
      for (int i = 0; i < 20 * driveCount; i++) {
        schedule.report(loss(i / 20, i, START.plusSeconds(i), 0), large);
      }
      // Each repair uses fourteen drives, and each drive serves four.
      assertThat(schedule.begin(large, now)).hasSize(4 * (driveCount / SCHEME.n()));
    }
  }

  private static RepairOutcome failed() {
    return new RepairOutcome.Attempted(
        ShardSet.EMPTY,
        ShardSet.EMPTY,
        ShardSet.EMPTY,
        Optional.of("no"),
        new RepairOutcome.Work(0, 0, 0, 0));
  }

  private void pass(Duration time) {
    now = now.plus(time);
  }

  @Test
  void shards_are_pending_while_their_repair_waits_and_while_it_runs() {
    var schedule = new RepairSchedule(config(10, 4, 4));
    var loss = loss(0, 1, START, 2);
    assertThat(schedule.pending(loss.stripe())).isEmpty();

    schedule.report(loss, world);
    assertThat(schedule.pending(loss.stripe()).map(StripeLoss::shards)).contains(ShardSet.of(2));

    assertThat(schedule.begin(world, now)).hasSize(1);
    schedule.report(loss(0, 1, START, 3), world);
    assertThat(schedule.pending(loss.stripe()).map(StripeLoss::shards)).contains(ShardSet.of(2, 3));
  }

  @Test
  void a_repair_that_waits_for_a_disk_begins_when_the_disk_is_replaced() {
    var schedule = new RepairSchedule(config(10, 4, 4));
    world.states.put(world.assigned(0, 2), DiskState.OFFLINE);
    schedule.report(loss(0, 1, START, 2), world);
    pass(Duration.ofHours(1));
    assertThat(schedule.begin(world, now)).isEmpty();
    pass(Duration.ofHours(1));
    assertThat(schedule.begin(world, now)).isEmpty();
    world.groups.computeIfPresent(
        new GroupId(0), (_, group) -> group.withReplacement(2, new DiskId(new UUID(0, 19))));
    world.epoch++;
    assertThat(schedule.begin(world, now)).hasSize(1);
  }

  @Test
  void the_stripe_with_the_least_redundancy_comes_first_then_the_older_loss() {
    var random = new Random(3);
    for (int round = 0; round < 50; round++) {
      var schedule = new RepairSchedule(config(1000, 1, 100));
      List<StripeLoss> losses = new ArrayList<>();
      for (int i = 0; i < 40; i++) {
        int lost = 1 + random.nextInt(4);
        var shards = random.ints(0, 14).distinct().limit(lost).toArray();
        losses.add(loss(random.nextInt(20), i, START.minusSeconds(random.nextInt(90_000)), shards));
      }
      losses.forEach(loss -> schedule.report(loss, world));
      pass(Duration.ofHours(1));
      List<StripeLoss> plan = new ArrayList<>();
      while (schedule.openCount() > 0) {
        var begun = schedule.begin(world, now);
        assertThat(begun).hasSizeLessThanOrEqualTo(1);
        for (var repair : begun) {
          plan.add(repair.loss());
          pass(Duration.ofMillis(10));
          schedule.ended(repair, intact(repair), world, now);
        }
        pass(Duration.ofMillis(100));
      }
      var expected = new ArrayList<>(losses);
      Collections.sort(
          expected,
          java.util.Comparator.comparingInt((StripeLoss loss) -> -loss.shards().size())
              .thenComparing(StripeLoss::since)
              .thenComparing(loss -> loss.stripe().stripe()));
      assertThat(plan).isEqualTo(expected);
    }
  }

  @Test
  void a_stripe_has_one_repair_however_many_losses_are_reported() {
    var schedule = new RepairSchedule(config(10, 4, 4));
    schedule.report(loss(1, 1, START.minusSeconds(5), 3), world);
    schedule.report(loss(1, 1, START.minusSeconds(9), 4), world);
    schedule.report(loss(1, 1, START, 3), world);
    schedule.report(loss(1, 1, START, 7), world);
    var begun = schedule.begin(world, now);
    assertThat(begun).hasSize(1);
    assertThat(begun.getFirst().targets()).isEqualTo(ShardSet.of(3, 4, 7));
    assertThat(begun.getFirst().loss().since()).isEqualTo(START.minusSeconds(9));
    assertThat(begun.getFirst().remainingRedundancy()).isEqualTo(1);
  }

  @Test
  void a_stripe_that_lacks_two_shards_takes_slots_that_pause() {
    var schedule = new RepairSchedule(config(100, 2, 100));
    for (int i = 0; i < 6; i++) {
      schedule.report(loss(i, i, START, 0), world);
    }
    var first = schedule.begin(world, now);
    assertThat(first).hasSize(2);
    pass(Duration.ofSeconds(4));
    first.forEach(plan -> schedule.ended(plan, intact(plan), world, now));
    pass(Duration.ofSeconds(15));
    assertThat(schedule.begin(world, now))
        .describedAs("four fifths of the time are left to clients")
        .isEmpty();
    schedule.report(loss(9, 99, START, 0, 1), world);
    var urgent = schedule.begin(world, now);
    assertThat(urgent).hasSize(1);
    assertThat(urgent.getFirst().remainingRedundancy()).isEqualTo(2);
    pass(Duration.ofMillis(1));
    schedule.ended(urgent.getFirst(), intact(urgent.getFirst()), world, now);
    pass(Duration.ofSeconds(1));
    assertThat(schedule.begin(world, now)).describedAs("the rest is over").hasSize(2);
    assertThat(Duration.ofNanos(schedule.pausedNanos()))
        .describedAs("the rest without the urgent repair")
        .isEqualTo(Duration.ofMillis(15_999));
  }

  @Test
  void a_stripe_that_can_lose_one_more_does_not_pause_while_clients_are_idle() {
    var schedule = new RepairSchedule(config(100, 1, 100));
    world.busy = false;
    for (int i = 0; i < 5; i++) {
      schedule.report(loss(i, i, START, 0, 1, 2), world);
    }
    for (int i = 0; i < 5; i++) {
      var plan = schedule.begin(world, now).getFirst();
      pass(Duration.ofSeconds(2));
      schedule.ended(plan, intact(plan), world, now);
    }
    assertThat(schedule.openCount()).isZero();
  }

  @Test
  void stripes_that_can_lose_two_more_take_a_fifth_of_the_time() {
    var schedule = new RepairSchedule(config(100, 1, 100));
    schedule.report(loss(0, 1, START, 5), world);
    schedule.report(loss(1, 2, START, 5), world);
    var first = schedule.begin(world, now);
    assertThat(first).hasSize(1);
    pass(Duration.ofSeconds(2));
    schedule.ended(first.getFirst(), intact(first.getFirst()), world, now);
    pass(Duration.ofMillis(7_900));
    assertThat(schedule.begin(world, now)).isEmpty();
    pass(Duration.ofMillis(200));
    assertThat(schedule.begin(world, now)).hasSize(1);
  }

  @Test
  void batches_grow_while_they_end_in_time_and_yield_to_clients_and_to_weaker_stripes() {
    var schedule = new RepairSchedule(config(1000, 1, 4));
    var listed = Optional.of(new ListedStripe(1 << 20, Map.of(), SCHEME.k()));
    for (int i = 0; i < 200; i++) {
      schedule.report(loss(i % 7, i, START, 5), listed, world);
    }
    var sizes = new ArrayList<Integer>();
    var created = new ArrayList<Long>();
    for (int seconds : new int[] {1, 1, 1, 1, 6, 1}) {
      var batch = schedule.batch(schedule.begin(world, now).getFirst());
      sizes.add(batch.size());
      pass(Duration.ofSeconds(seconds));
      batch.forEach(plan -> created.add(plan.loss().stripe().stripe().createdMillis()));
      batch.forEach(plan -> schedule.ended(plan, intact(plan), world, now));
      pass(Duration.ofSeconds(4L * seconds).minusMillis(1));
      assertThat(schedule.begin(world, now)).isEmpty();
      pass(Duration.ofMillis(1));
    }
    assertThat(sizes).containsExactly(1, 4, 16, 32, 32, 16);
    assertThat(created).isSorted();

    var weaker = loss(0, 999, START, 5, 6);
    schedule.report(weaker, listed, world);
    assertThat(schedule.batch(schedule.begin(world, now).getFirst()))
        .extracting(PlannedRepair::loss)
        .containsExactly(weaker);
  }

  @Test
  void a_rebuild_with_one_parity_shard_left_pauses_less() {
    world.groups.replaceAll((id, group) -> new PlacementGroup(id, Scheme.rs(12, 2), group.disks()));
    var schedule = new RepairSchedule(config(100, 1, 4));
    var listed = Optional.of(new ListedStripe(1 << 20, Map.of(), 12));
    schedule.report(loss(0, 1, START, 5), listed, world);
    schedule.report(loss(0, 2, START, 5), listed, world);
    var first = schedule.begin(world, now).getFirst();
    pass(Duration.ofSeconds(1));
    schedule.ended(first, intact(first), world, now);
    pass(Duration.ofMillis(2_600));
    assertThat(schedule.begin(world, now)).isEmpty();
    pass(Duration.ofMillis(150));
    assertThat(schedule.begin(world, now)).hasSize(1);
  }

  @Test
  void no_disk_serves_more_repairs_than_its_limit() {
    var random = new Random(4);
    var schedule = new RepairSchedule(config(1000, 50, 3));
    for (int i = 0; i < 200; i++) {
      schedule.report(loss(random.nextInt(20), i, START, 0, 1, 2, 3), world);
    }
    List<PlannedRepair> running = new ArrayList<>();
    int done = 0;
    while (schedule.openCount() > 0) {
      running.addAll(schedule.begin(world, now));
      assertThat(running).isNotEmpty();
      Map<DiskId, Integer> uses = new HashMap<>();
      running.forEach(plan -> plan.group().disks().forEach(d -> uses.merge(d, 1, Integer::sum)));
      assertThat(uses.values()).allMatch(count -> count <= 3);
      var ended = running.remove(random.nextInt(running.size()));
      schedule.ended(ended, intact(ended), world, now);
      done++;
    }
    assertThat(done).isEqualTo(200);
  }

  @Test
  void a_stripe_waits_for_its_offline_disks_and_counts_them_as_lost() {
    var schedule = new RepairSchedule(config(100, 4, 4));
    world.states.put(world.assigned(0, 3), DiskState.OFFLINE);
    schedule.begin(world, now);
    schedule.report(loss(0, 1, START, 3), world);
    schedule.report(loss(0, 2, START, 9, 10), world);
    assertThat(schedule.countByRemainingRedundancy()).isEqualTo(Map.of(3, 1, 1, 1));
    pass(Duration.ofHours(1));
    var begun = schedule.begin(world, now);
    assertThat(begun).hasSize(1);
    assertThat(begun.getFirst().targets()).isEqualTo(ShardSet.of(9, 10));
    for (int i = 0; i < 20; i++) {
      pass(Duration.ofHours(1));
      assertThat(schedule.begin(world, now)).isEmpty();
    }
    world.states.put(world.assigned(0, 3), DiskState.UP);
    assertThat(schedule.begin(world, now)).hasSize(1);
  }

  @Test
  void shards_of_online_disks_are_repaired_and_the_others_wait() {
    var schedule = new RepairSchedule(config(100, 4, 4));
    world.states.put(world.assigned(0, 3), DiskState.FULL);
    schedule.report(loss(0, 1, START, 1, 2, 3), world);
    var plan = schedule.begin(world, now).getFirst();
    assertThat(plan.targets()).isEqualTo(ShardSet.of(1, 2));
    schedule.ended(plan, intact(plan), world, now);
    pass(Duration.ofHours(1));
    assertThat(schedule.begin(world, now)).isEmpty();
    assertThat(schedule.losses()).containsExactly(loss(0, 1, START, 3));
    world.states.put(world.assigned(0, 3), DiskState.UP);
    assertThat(schedule.begin(world, now).getFirst().targets()).isEqualTo(ShardSet.of(3));
  }

  @Test
  void a_failed_repair_is_retried_with_growing_delays() {
    var schedule = new RepairSchedule(config(100, 4, 4));
    schedule.report(loss(0, 1, START, 0, 1, 2, 3), world);
    long waited = 0;
    for (int attempt = 0; attempt < 12; attempt++) {
      var plan = schedule.begin(world, now).getFirst();
      schedule.ended(plan, failed(), world, now);
      long begin = now.nanos();
      do {
        pass(Duration.ofSeconds(1));
      } while (schedule.begin(world, now).isEmpty() && now.nanos() - begin < 1e15);
      // The check above began it: end it without success and measure how long it took.
      waited = Duration.ofNanos(now.nanos() - begin).toSeconds();
      var again = schedule.giveUpStuck(world, now.plus(Duration.ofDays(1)));
      assertThat(again).hasSize(1);
      schedule.ended(again.getFirst(), failed(), world, now);
    }
    assertThat(waited).isEqualTo(600);
  }

  @Test
  void a_stuck_repair_is_restarted_without_the_disk_it_waits_for() {
    var schedule = new RepairSchedule(config(100, 1, 2));
    schedule.report(loss(0, 1, START, 0, 1, 2), world);
    schedule.report(loss(10, 2, START.plusSeconds(1), 0, 1, 2), world);
    var stuck = schedule.begin(world, now).getFirst();
    var slow = world.assigned(0, 8);
    stuck.waitingFor().add(slow);
    pass(Duration.ofSeconds(9));
    assertThat(schedule.giveUpStuck(world, now)).isEmpty();
    assertThat(schedule.begin(world, now)).isEmpty();
    pass(Duration.ofSeconds(2));
    assertThat(schedule.giveUpStuck(world, now)).containsExactly(stuck);
    assertThat(schedule.giveUpStuck(world, now)).isEmpty();
    pass(Duration.ofSeconds(20));
    var again = schedule.begin(world, now);
    assertThat(again).hasSize(1);
    assertThat(again.getFirst().loss().stripe()).isEqualTo(stuck.loss().stripe());
    assertThat(again.getFirst().avoid()).containsExactly(slow);
    schedule.ended(again.getFirst(), intact(again.getFirst()), world, now);
    pass(Duration.ofSeconds(20));
    var other = schedule.begin(world, now);
    assertThat(other).hasSize(1);
    schedule.ended(other.getFirst(), intact(other.getFirst()), world, now);
    schedule.ended(stuck, failed(), world, now);
    assertThat(schedule.openCount()).isZero();
  }

  @Test
  void a_stuck_disk_blocks_no_more_repairs_than_its_limit() {
    var schedule = new RepairSchedule(config(100, 50, 2));
    var slow = world.assigned(0, 5);
    for (int i = 0; i < 10; i++) {
      schedule.report(loss(0, i, START, 0, 1, 2, 3), world);
    }
    Set<Long> onSlow = new java.util.HashSet<>();
    for (int round = 0; round < 20; round++) {
      for (var plan : schedule.begin(world, now)) {
        if (plan.avoid().contains(slow)) {
          schedule.ended(plan, intact(plan), world, now);
        } else {
          plan.waitingFor().add(slow);
          onSlow.add(plan.number());
        }
      }
      pass(Duration.ofSeconds(11));
      schedule.giveUpStuck(world, now);
    }
    assertThat(onSlow).hasSize(2);
  }

  @Test
  void many_disks_offline_at_once_count_as_a_network_failure_and_start_no_repairs() {
    var schedule = new RepairSchedule(config(100, 4, 4));
    var calm = loss(0, 1, START.minus(Duration.ofHours(1)), 5);
    schedule.report(calm, world);
    // Three of twenty disks, none of them in the group of the stripe.
    world.states.put(world.assigned(0, 13 + 0), DiskState.UP);
    for (int disk = 14; disk < 17; disk++) {
      world.states.put(new DiskId(new UUID(0, disk)), DiskState.OFFLINE);
    }
    assertThat(schedule.begin(world, now)).isEmpty();
    assertThat(schedule.isNetworkEvent(now)).isTrue();
    schedule.report(loss(0, 2, START, 5, 6, 7), world);
    assertThat(schedule.begin(world, now))
        .describedAs("a stripe that can lose one more does not wait")
        .hasSize(1);
    pass(Duration.ofMinutes(14));
    assertThat(schedule.begin(world, now)).isEmpty();
    world.states.put(new DiskId(new UUID(0, 14)), DiskState.UP);
    var begun = schedule.begin(world, now);
    assertThat(schedule.isNetworkEvent(now)).isFalse();
    assertThat(begun).extracting(PlannedRepair::loss).containsExactly(calm);
  }

  @Test
  void disks_that_stay_offline_count_as_failed_and_end_the_network_event() {
    var schedule = new RepairSchedule(config(100, 4, 4));
    schedule.begin(world, now);
    for (int disk = 14; disk < 18; disk++) {
      world.states.put(new DiskId(new UUID(0, disk)), DiskState.OFFLINE);
    }
    schedule.begin(world, now);
    assertThat(schedule.isNetworkEvent(now)).isTrue();
    assertThat(schedule.failedDiskCount(now)).isZero();
    pass(Duration.ofMinutes(16));
    schedule.begin(world, now);
    assertThat(schedule.isNetworkEvent(now)).isFalse();
    assertThat(schedule.offlineCount()).isEqualTo(4);
    assertThat(schedule.failedDiskCount(now)).isEqualTo(4);
  }

  @Test
  void disks_that_fail_one_after_the_other_are_not_a_network_event() {
    var schedule = new RepairSchedule(config(100, 4, 4));
    for (int disk = 0; disk < 6; disk++) {
      world.states.put(new DiskId(new UUID(0, disk)), DiskState.OFFLINE);
      schedule.begin(world, now);
      assertThat(schedule.isNetworkEvent(now)).isFalse();
      pass(Duration.ofMinutes(11));
    }
  }

  @Test
  void a_full_queue_keeps_the_stripes_with_the_least_redundancy() {
    var schedule = new RepairSchedule(config(3, 4, 4));
    assertThat(schedule.report(loss(0, 1, START, 1), world)).isTrue();
    assertThat(schedule.report(loss(0, 2, START, 1, 2), world)).isTrue();
    assertThat(schedule.report(loss(0, 3, START, 1, 2, 3), world)).isTrue();
    assertThat(schedule.hasRoom()).isFalse();
    assertThat(schedule.report(loss(0, 4, START.plusSeconds(1), 1), world)).isFalse();
    assertThat(schedule.report(loss(0, 5, START, 1, 2, 3, 4), world)).isTrue();
    assertThat(schedule.losses())
        .extracting(loss -> loss.stripe().stripe().createdMillis())
        .containsExactlyInAnyOrder(2L, 3L, 5L);
    assertThat(schedule.droppedCount()).isEqualTo(2);
  }

  @Test
  void a_stripe_with_much_redundancy_does_not_pause_while_clients_are_idle() {
    var schedule = new RepairSchedule(config(100, 1, 100));
    world.busy = false;
    schedule.report(loss(0, 1, START, 5), world);
    schedule.report(loss(1, 2, START, 5), world);
    var first = schedule.begin(world, now).getFirst();
    pass(Duration.ofSeconds(2));
    schedule.ended(first, intact(first), world, now);
    assertThat(schedule.begin(world, now)).hasSize(1);
  }

  @Test
  void a_waiting_stripe_comes_first_once_another_of_its_disks_goes_offline() {
    var schedule = new RepairSchedule(config(100, 1, 4));
    var younger = loss(0, 2, START.plusSeconds(1), 5);
    schedule.observe(world, now);
    schedule.report(loss(1, 1, START, 5), world);
    schedule.report(younger, world);

    // Only the first group has this disk.
    world.states.put(world.assigned(0, 0), DiskState.OFFLINE);
    schedule.observe(world, now);
    assertThat(schedule.countByRemainingRedundancy()).isEqualTo(Map.of(3, 1, 2, 1));
    assertThat(schedule.begin(world, now)).extracting(PlannedRepair::loss).containsExactly(younger);
    assertThat(schedule.countByRemainingRedundancy()).isEqualTo(Map.of(3, 1, 2, 1));
  }

  @Test
  void a_failed_repair_is_retried_before_its_delay_ends_only_if_the_stripe_gets_weaker() {
    var schedule = new RepairSchedule(config(100, 4, 4));
    world.states.put(world.assigned(0, 0), DiskState.OFFLINE);
    schedule.report(loss(0, 1, START, 5), world);
    schedule.ended(schedule.begin(world, now).getFirst(), failed(), world, now);

    // This shard has already counted as lost.
    schedule.report(loss(0, 1, START, 0), world);
    assertThat(schedule.begin(world, now)).isEmpty();

    schedule.report(loss(0, 1, START, 6), world);
    assertThat(schedule.begin(world, now)).hasSize(1);
  }

  /** A refusal would tell the reporter that the loss is forgotten. */
  @Test
  void a_known_loss_is_accepted_again_although_the_queue_is_full() {
    var schedule = new RepairSchedule(config(1, 1, 4));
    var running = loss(0, 1, START, 5);
    var waiting = loss(0, 2, START, 5);
    schedule.report(running, world);
    schedule.begin(world, now);
    schedule.report(waiting, world);

    assertThat(schedule.report(running, world)).isTrue();
    assertThat(schedule.report(waiting, world)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_stripe_joins_a_batch_only_if_a_rebuild_has_reported_all_its_losses(boolean isFirstListed) {
    var schedule = new RepairSchedule(config(100, 4, 4));
    var listed = Optional.of(new ListedStripe(100, Map.of(), SCHEME.k()));
    schedule.report(loss(0, 1, START, 5), listed.filter(_ -> isFirstListed), world);
    schedule.report(loss(0, 1, START, 6), listed, world);

    assertThat(schedule.begin(world, now).getFirst().listed().isPresent()).isEqualTo(isFirstListed);
  }

  @Test
  void a_batch_reads_no_lost_shard_and_no_offline_disk_and_fits_a_message() {
    var schedule = new RepairSchedule(config(1000, 1, 4));
    var holders = new HashMap<Integer, DiskId>();
    var wide =
        new PlacementGroup(new GroupId(0), Scheme.rs(16, 4), List.copyOf(world.states.keySet()));
    world.groups.put(wide.id(), wide);
    IntStream.range(0, 20).forEach(shard -> holders.put(shard, world.assigned(0, shard)));
    world.states.put(world.assigned(0, 0), DiskState.OFFLINE);
    world.busy = false;
    for (int i = 0; i < 1000; i++) {
      var listed = new ListedStripe(1, holders, 16);
      schedule.report(loss(0, i, START, 1, 2), Optional.of(listed), world);
    }

    int largest = 0;
    while (schedule.hasWork()) {
      var batch = schedule.batch(schedule.begin(world, now).getFirst());
      assertThat(batch.getLast().listed().orElseThrow().holders())
          .hasSize(17)
          .doesNotContainKeys(0, 1, 2);
      largest = Math.max(largest, batch.size());
      batch.forEach(plan -> schedule.ended(plan, intact(plan), world, now));
    }

    assertThat(largest * 2 * holders.size()).as("holders in one task").isEqualTo(6_000);
  }

  @Test
  void batches_in_many_slots_pause_for_longer_than_in_two() {
    var schedule = new RepairSchedule(config(100, 4, 4));
    var listed = Optional.of(new ListedStripe(1 << 20, Map.of(), SCHEME.k()));
    for (int i = 0; i < 50; i++) {
      schedule.report(loss(0, i, START, 5), listed, world);
    }
    var begun = schedule.begin(world, now);
    assertThat(begun).hasSize(4);
    pass(Duration.ofSeconds(1));
    begun.forEach(plan -> schedule.ended(plan, intact(plan), world, now));

    // Four slots that work a tenth of the time take as much as two that work a fifth of it.
    pass(Duration.ofMillis(8_900));
    assertThat(schedule.begin(world, now)).isEmpty();
    assertThat(schedule.untilNextDecision(now)).isEqualTo(Duration.ofMillis(100));
    pass(Duration.ofMillis(100));
    assertThat(schedule.begin(world, now)).isNotEmpty();
  }

  @Test
  void a_stripe_that_can_lose_two_more_shards_waits_during_a_network_event() {
    var schedule = new RepairSchedule(config(100, 4, 4));
    for (int disk = 14; disk < 17; disk++) {
      world.states.put(new DiskId(new UUID(0, disk)), DiskState.OFFLINE);
    }
    schedule.report(loss(0, 1, START, 5, 6), world);

    assertThat(schedule.begin(world, now)).isEmpty();
  }

  @Test
  void a_restarted_repair_passes_the_stripes_of_its_group_that_wait_for_the_stuck_disk() {
    var schedule = new RepairSchedule(config(100, 4, 1));
    var restarted = loss(0, 2, START.plusSeconds(1), 1, 2);
    schedule.report(restarted, world);
    schedule.begin(world, now).getFirst().waitingFor().add(world.assigned(0, 8));
    schedule.report(loss(0, 1, START, 1, 2), world);
    pass(Duration.ofSeconds(11));
    schedule.giveUpStuck(world, now);

    assertThat(schedule.begin(world, now))
        .extracting(PlannedRepair::loss)
        .containsExactly(restarted);
  }

  @Test
  void a_repair_that_was_stuck_on_its_target_tries_that_disk_again_after_a_delay() {
    var schedule = new RepairSchedule(config(100, 4, 4));
    schedule.report(loss(0, 1, START, 1, 2), world);
    var stuck = schedule.begin(world, now).getFirst();
    stuck.waitingFor().addAll(List.of(world.assigned(0, 1), world.assigned(0, 2)));
    pass(Duration.ofSeconds(11));
    schedule.giveUpStuck(world, now);
    assertThat(schedule.begin(world, now)).isEmpty();

    pass(Duration.ofMillis(19_700));
    assertThat(schedule.begin(world, now)).isEmpty();
    assertThat(schedule.untilNextDecision(now)).isEqualTo(Duration.ofMillis(300));

    pass(Duration.ofMillis(300));
    assertThat(schedule.begin(world, now).getFirst().targets()).isEqualTo(ShardSet.of(1, 2));
  }

  @Test
  void only_a_loss_that_waits_for_its_turn_counts_as_overdue() {
    var schedule = new RepairSchedule(config(100, 1, 4));
    world.states.put(world.assigned(0, 0), DiskState.OFFLINE);
    var offlineDisk = loss(0, 1, START.minusSeconds(3), 0);
    var unknownGroup = loss(99, 2, START.minusSeconds(2), 0);
    var unknownShard = loss(1, 3, START.minusSeconds(1), SCHEME.n());
    List.of(offlineDisk, unknownGroup, unknownShard).forEach(loss -> schedule.report(loss, world));
    assertThat(schedule.begin(world, now)).isEmpty();

    schedule.report(loss(1, 4, START, 0), world);
    pass(Duration.ofMinutes(1));
    // The return of another disk changes nothing.
    for (var state : List.of(DiskState.FULL, DiskState.UP)) {
      world.states.put(world.assigned(0, 1), state);
      schedule.observe(world, now);
    }

    assertThat(schedule.oldestDue()).contains(START);
    assertThat(schedule.losses()).contains(offlineDisk, unknownGroup, unknownShard);
  }

  @ParameterizedTest
  @CsvSource({"3, false", "4, true"})
  void there_is_work_until_the_last_repair_ends_and_it_is_urgent_without_redundancy(
      int lostCount, boolean isUrgent) {
    var schedule = new RepairSchedule(config(100, 4, 4));
    schedule.report(loss(0, 1, START, IntStream.range(0, lostCount).toArray()), world);
    assertThat(schedule.hasWork()).isTrue();

    var plan = schedule.begin(world, now).getFirst();
    assertThat(schedule.hasWork()).isTrue();
    assertThat(schedule.isUrgent()).isEqualTo(isUrgent);

    schedule.ended(plan, intact(plan), world, now);
    assertThat(schedule.hasWork()).isFalse();
    assertThat(schedule.isUrgent()).isFalse();
  }

  /** Otherwise no repair would ever end on slow drives. */
  @Test
  void a_repair_is_stuck_only_after_five_times_the_usual_duration() {
    var schedule = new RepairSchedule(config(100, 1, 4));
    // The usual duration moves a tenth of the way to the latest, and ignores failures.
    for (int seconds : new int[] {8, 28, 1}) {
      pass(Duration.ofHours(1));
      schedule.report(loss(0, 1, START, 5), world);
      var plan = schedule.begin(world, now).getFirst();
      pass(Duration.ofSeconds(seconds));
      schedule.ended(plan, seconds == 1 ? failed() : intact(plan), world, now);
    }
    pass(Duration.ofHours(1));
    assertThat(schedule.begin(world, now)).hasSize(1);

    pass(Duration.ofSeconds(50));
    assertThat(schedule.giveUpStuck(world, now)).isEmpty();
    pass(Duration.ofSeconds(1));
    assertThat(schedule.giveUpStuck(world, now)).hasSize(1);
  }
}
