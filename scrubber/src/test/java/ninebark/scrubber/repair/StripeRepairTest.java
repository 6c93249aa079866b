package ninebark.scrubber.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.background.ParallelTasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The reads, verification and writes of one repair, and its state after an early end. */
class StripeRepairTest {
  private static final Scheme SCHEME = Scheme.rs(6, 2);
  private static final int SHARD_BYTES = 4096;

  private final Random random = new Random(11);
  private MemoryCluster cluster = new MemoryCluster(SCHEME, 12, 6, random);
  private StripeReferenceState referenceState = StripeReferenceState.REFERENCED;
  private long number;

  private StripeRepair repair() {
    return new StripeRepair(
        () -> cluster.map, cluster::disk, cluster.tasks, _ -> referenceState, ParallelTasks.ALONE);
  }

  private PlannedRepair plan(Stripe stripe, ShardSet unreadable, ShardSet wrong) {
    var loss = new StripeLoss(stripe.key(), unreadable, wrong, Instant.EPOCH);
    var group = cluster.group(stripe.key().group());
    return new PlannedRepair(++number, loss, loss.shards(), group, 1, 0, Set.of());
  }

  private RepairOutcome.Attempted attempt(Stripe stripe, int... unreadable)
      throws InterruptedException {
    var plan = plan(stripe, ShardSet.of(unreadable), ShardSet.EMPTY);
    return (RepairOutcome.Attempted) repair().run(plan);
  }

  private Stripe write() {
    return cluster.write(random.nextInt(6), 1000, 6, SHARD_BYTES, random);
  }

  private void lose(Stripe stripe, int shard) {
    cluster.assignedDisk(stripe.key().shard(shard)).lose(stripe.key().shard(shard));
  }

  @Test
  void up_to_m_shards_are_repaired_and_verified_if_a_further_shard_is_left() throws Exception {
    for (int first = 0; first < SCHEME.n(); first++) {
      for (int second = first; second < SCHEME.n(); second++) {
        var stripe = write();
        lose(stripe, first);
        lose(stripe, second);
        var outcome = attempt(stripe, first, second);
        assertThat(outcome.problem()).isEmpty();
        assertThat(outcome.intact()).isEqualTo(ShardSet.of(first, second));
        assertThat(outcome.work().unverifiedCount()).isEqualTo(first == second ? 0 : 2);
        assertThat(cluster.isComplete(stripe)).isTrue();
        var made = stripe.key().shard(first);
        assertThat(cluster.assignedDisk(made).label(made))
            .isEqualTo(MemoryCluster.label(stripe, first));
      }
    }
  }

  @Test
  void no_more_than_k_times_the_missing_bytes_are_read() throws Exception {
    for (int lost = 0; lost < SCHEME.n(); lost++) {
      var stripe = write();
      lose(stripe, lost);
      long before = cluster.readBytes();
      var outcome = attempt(stripe, lost);
      assertThat(outcome.work().unverifiedCount()).describedAs("and it is verified").isZero();
      assertThat(cluster.readBytes() - before).isEqualTo((long) SCHEME.k() * SHARD_BYTES);
      assertThat(outcome.work().readBytes()).isEqualTo((long) SCHEME.k() * SHARD_BYTES);
    }
  }

  @Test
  void a_short_stripe_is_repaired_from_its_few_shards() throws Exception {
    for (int stored = 1; stored <= 6; stored++) {
      for (int lost : new int[] {0, stored - 1, 6, 7}) {
        var stripe = cluster.write(0, 5, stored, SHARD_BYTES, random);
        lose(stripe, lost);
        long before = cluster.readBytes();
        assertThat(attempt(stripe, lost).problem()).isEmpty();
        assertThat(cluster.isComplete(stripe)).isTrue();
        assertThat(cluster.readBytes() - before).isEqualTo((long) stored * SHARD_BYTES);
      }
    }
  }

  @Test
  void a_shard_of_zeros_that_is_never_stored_needs_no_repair() throws Exception {
    var stripe = cluster.write(0, 5, 2, SHARD_BYTES, random);
    var outcome = attempt(stripe, 4);
    assertThat(outcome.intact()).isEqualTo(ShardSet.of(4));
    assertThat(outcome.work().repairedCount()).isZero();
    assertThat(cluster.assignedDisk(stripe.key().shard(4)).holds(stripe.key().shard(4))).isFalse();
  }

  @Test
  void damaged_bytes_and_damaged_headers_are_replaced() throws Exception {
    for (int shard = 0; shard < SCHEME.n(); shard++) {
      var stripe = write();
      var key = stripe.key().shard(shard);
      if (shard % 2 == 0) {
        cluster.assignedDisk(key).flip(key, random.nextInt(SHARD_BYTES));
      } else {
        cluster.assignedDisk(key).damageHeader(key);
      }
      assertThat(attempt(stripe, shard).work().repairedCount()).isEqualTo(1);
      assertThat(cluster.isComplete(stripe)).isTrue();
    }
  }

  @Test
  void the_checksums_of_a_damaged_shard_verify_it_when_no_other_shard_is_left() throws Exception {
    var stripe = write();
    lose(stripe, 2);
    var key = stripe.key().shard(5);
    cluster.assignedDisk(key).flip(key, 7);
    cluster.assignedDisk(stripe.key().shard(2)).state = DiskState.OFFLINE;
    var plan =
        new PlannedRepair(
            1,
            new StripeLoss(stripe.key(), ShardSet.of(2, 5), ShardSet.EMPTY, Instant.EPOCH),
            ShardSet.of(5),
            cluster.group(stripe.key().group()),
            0,
            0,
            Set.of());
    var outcome = (RepairOutcome.Attempted) repair().run(plan);
    assertThat(outcome.intact()).isEqualTo(ShardSet.of(5));
    assertThat(outcome.work().unverifiedCount()).isZero();
  }

  @Test
  void a_repair_waits_for_verification_and_not_forever() throws Exception {
    var stripe = write();
    lose(stripe, 0);
    cluster.listener =
        (query, disk, key) -> {
          if (query.equals("attests")) {
            throw new IOException(disk + " stutters at " + key);
          }
        };
    assertThat(attempt(stripe, 0).problem()).isPresent();
    assertThat(cluster.intactShards(stripe)).hasSize(7);
    var loss = new StripeLoss(stripe.key(), ShardSet.of(0), ShardSet.EMPTY, Instant.EPOCH);
    var group = cluster.group(stripe.key().group());
    var last = new PlannedRepair(9, loss, loss.shards(), group, 1, 5, Set.of());
    var outcome = (RepairOutcome.Attempted) repair().run(last);
    assertThat(outcome.work().unverifiedCount()).isEqualTo(1);
    assertThat(cluster.isComplete(stripe)).isTrue();
  }

  @Test
  void an_intact_shard_is_not_written_again() throws Exception {
    var stripe = write();
    var outcome = attempt(stripe, 1, 7);
    assertThat(outcome.intact()).isEqualTo(ShardSet.of(1, 7));
    assertThat(outcome.work().repairedCount()).isZero();
    assertThat(outcome.work().readBytes()).isEqualTo(2L * SHARD_BYTES);
  }

  @Test
  void further_lost_shards_found_by_a_repair_are_reported() throws Exception {
    var stripe = cluster.write(3, 5, 6, SHARD_BYTES, random);
    lose(stripe, 0);
    // All others but one are needed, so the damaged one is read or cannot verify.
    var key = stripe.key().shard(1);
    cluster.assignedDisk(key).damageHeader(key);
    var outcome = attempt(stripe, 0);
    assertThat(outcome.intact()).isEqualTo(ShardSet.of(0));
    assertThat(outcome.alsoUnreadable()).isEqualTo(ShardSet.of(1));
  }

  @Test
  void too_few_shards_change_nothing() throws Exception {
    var stripe = write();
    for (int shard : new int[] {0, 3, 7}) {
      lose(stripe, shard);
    }
    var outcome = attempt(stripe, 0);
    assertThat(outcome.problem())
        .hasValueSatisfying(why -> assertThat(why).contains("found 5 readable shards"));
    assertThat(outcome.alsoUnreadable()).isEqualTo(ShardSet.of(3, 7));
    assertThat(cluster.intactShards(stripe)).hasSize(5);
  }

  @Test
  void a_stripe_without_shards_or_references_needs_no_repair() throws Exception {
    var stripe = write();
    var plan = plan(stripe, ShardSet.of(1), ShardSet.EMPTY);
    referenceState = StripeReferenceState.ORPHANED;
    assertThat(repair().run(plan)).isEqualTo(new RepairOutcome.Unreferenced());
    referenceState = StripeReferenceState.REFERENCED;
    for (int shard = 0; shard < SCHEME.n(); shard++) {
      lose(stripe, shard);
    }
    assertThat(repair().run(plan)).isEqualTo(new RepairOutcome.Unreferenced());
    cluster.assignedDisk(stripe.key().shard(2)).state = DiskState.OFFLINE;
    assertThat(repair().run(plan)).isInstanceOf(RepairOutcome.Attempted.class);
    // Deleted while a disk is offline.
    referenceState = StripeReferenceState.UNDECIDED;
    assertThat(repair().run(plan)).isEqualTo(new RepairOutcome.Unreferenced());
  }

  /** Found by the simulation: such a leftover kept its group incomplete, and a drain waiting. */
  @Test
  void the_damaged_rest_of_an_unreferenced_stripe_is_erased() throws Exception {
    for (boolean hasLabel : new boolean[] {true, false}) {
      var stripe = write();
      var key = stripe.key().shard(0);
      var disk = cluster.assignedDisk(key);
      for (int shard = 1; shard < SCHEME.n(); shard++) {
        lose(stripe, shard);
      }
      if (hasLabel) {
        disk.flip(key, 7);
      } else {
        disk.damageHeader(key);
      }
      var plan = plan(stripe, ShardSet.of(0), ShardSet.EMPTY);
      for (var state : List.of(StripeReferenceState.REFERENCED, StripeReferenceState.UNKNOWN)) {
        referenceState = state;
        assertThat(repair().run(plan)).isInstanceOf(RepairOutcome.Attempted.class);
      }
      referenceState = StripeReferenceState.UNDECIDED;
      var other = cluster.assignedDisk(stripe.key().shard(1));
      other.state = DiskState.OFFLINE;
      assertThat(repair().run(plan)).isInstanceOf(RepairOutcome.Attempted.class);
      assertThat(disk.holds(key)).isTrue();

      other.state = DiskState.UP;
      cluster.listener =
          (query, _, _) -> {
            if (query.equals("erase")) {
              throw new IOException("the disk stutters");
            }
          };
      assertThat(repair().run(plan)).isInstanceOf(RepairOutcome.Attempted.class);

      cluster.listener = (_, _, _) -> {};
      assertThat(repair().run(plan)).isEqualTo(new RepairOutcome.Unreferenced());
      assertThat(disk.holds(key)).isFalse();
    }
  }

  /** Found by the simulation: a move cannot copy a damaged shard, so it waited for days. */
  @ParameterizedTest
  @CsvSource({
    "UNDECIDED, true, true", "UNDECIDED, true, false",
    "UNDECIDED, false, true", "UNDECIDED, false, false",
    "ORPHANED, true, true", "ORPHANED, true, false",
    "ORPHANED, false, true", "ORPHANED, false, false"
  })
  void a_damaged_shard_of_an_unreferenced_stripe_is_repaired_or_erased_for_its_move(
      StripeReferenceState state, boolean hasLabel, boolean isReadable) throws Exception {
    referenceState = state;
    var stripe = write();
    var key = stripe.key().shard(0);
    var source = cluster.assignedDisk(key);
    for (int shard = 1; !isReadable && shard < SCHEME.n(); shard++) {
      lose(stripe, shard);
    }
    if (hasLabel) {
      source.flip(key, 7);
    } else {
      source.damageHeader(key);
    }
    var group = cluster.group(key.group());
    var target =
        cluster.disks.keySet().stream().filter(id -> !group.uses(id)).findFirst().orElseThrow();
    cluster.map =
        cluster.map.withGroups(
            cluster.map.groups().stream()
                .map(each -> each.equals(group) ? each.withMove(0, target) : each)
                .toList());

    var _ = repair().run(plan(stripe, ShardSet.of(0), ShardSet.EMPTY));

    assertThat(cluster.disks.get(target).holds(key)).isEqualTo(isReadable);
    assertThat(isReadable || !source.holds(key)).isTrue();
  }

  @Test
  void a_wrong_shard_with_right_checksums_is_detected_and_not_used() throws Exception {
    for (int liar = 1; liar < SCHEME.n(); liar++) {
      var stripe = write();
      lose(stripe, 0);
      var key = stripe.key().shard(liar);
      cluster.assignedDisk(key).forge(key, random.nextInt(SHARD_BYTES));
      var outcome = attempt(stripe, 0);
      assertThat(outcome.problem()).isPresent();
      assertThat(outcome.intact()).isEqualTo(ShardSet.EMPTY);
      assertThat(cluster.assignedDisk(stripe.key().shard(0)).holds(stripe.key().shard(0)))
          .isFalse();
    }
  }

  @Test
  void a_wrong_shard_is_not_used_although_too_few_others_are_left() throws Exception {
    var stripe = write();
    lose(stripe, 0);
    var wrong = stripe.key().shard(1);
    cluster.assignedDisk(wrong).forge(wrong, 7);
    cluster.assignedDisk(stripe.key().shard(2)).state = DiskState.OFFLINE;
    var loss = new StripeLoss(stripe.key(), ShardSet.of(0), ShardSet.of(1), Instant.EPOCH);
    var group = cluster.group(stripe.key().group());

    var _ = repair().run(new PlannedRepair(1, loss, ShardSet.of(0), group, 1, 0, Set.of()));

    var lost = stripe.key().shard(0);
    assertThat(cluster.assignedDisk(lost).holds(lost)).isFalse();
  }

  @Test
  void a_shard_that_contradicts_all_others_is_repaired() throws Exception {
    for (int liar = 0; liar < SCHEME.n(); liar++) {
      var stripe = write();
      var key = stripe.key().shard(liar);
      cluster.assignedDisk(key).forge(key, random.nextInt(SHARD_BYTES));
      var plan = plan(stripe, ShardSet.EMPTY, ShardSet.of(liar));
      var outcome = (RepairOutcome.Attempted) repair().run(plan);
      assertThat(outcome.intact()).isEqualTo(ShardSet.of(liar));
      assertThat(cluster.isComplete(stripe)).isTrue();
    }
  }

  @Test
  void no_shard_counts_as_wrong_if_too_few_others_are_left() throws Exception {
    var stripe = write();
    var innocent = plan(stripe, ShardSet.EMPTY, ShardSet.of(3));
    var outcome = (RepairOutcome.Attempted) repair().run(innocent);
    assertThat(outcome.intact()).isEqualTo(ShardSet.of(3));
    assertThat(outcome.work().repairedCount()).isZero();
    var key = stripe.key().shard(5);
    cluster.assignedDisk(key).forge(key, 1);
    outcome = (RepairOutcome.Attempted) repair().run(innocent);
    assertThat(outcome.problem()).isPresent();
    assertThat(outcome.work().repairedCount()).isZero();
    lose(stripe, 2);
    outcome = (RepairOutcome.Attempted) repair().run(plan(stripe, ShardSet.EMPTY, ShardSet.of(5)));
    assertThat(outcome.problem())
        .describedAs("k+1 shards are too few to find the wrong one")
        .isPresent();
    assertThat(outcome.work().repairedCount()).isZero();
  }

  private void useThreeParityShards() {
    cluster = new MemoryCluster(Scheme.rs(6, 3), 12, 6, random);
  }

  private void forge(Stripe stripe, int shard) {
    cluster.assignedDisk(stripe.key().shard(shard)).forge(stripe.key().shard(shard), 7);
  }

  private RepairOutcome.Attempted run(PlannedRepair plan) throws InterruptedException {
    return (RepairOutcome.Attempted) repair().run(plan);
  }

  /** Any k shards agree with each other, so the wrong one would become a source. */
  @Test
  void a_suspect_is_not_cleared_by_as_few_shards_as_the_code_needs() throws Exception {
    var stripe = write();
    lose(stripe, 0);
    lose(stripe, 1);
    forge(stripe, 5);

    var outcome = run(plan(stripe, ShardSet.of(0, 1), ShardSet.of(5)));

    assertThat(outcome.problem()).hasValue("too few shards are left to find out which is wrong");
    assertThat(outcome.intact()).isEqualTo(ShardSet.EMPTY);
    cluster.checkNothingWrongBut(Set.of(stripe.key().shard(5)));
  }

  @Test
  void a_wrong_source_is_named_and_the_next_attempt_repairs_it_and_the_lost_shard()
      throws Exception {
    useThreeParityShards();
    var stripe = write();
    lose(stripe, 0);
    // This shard is asked first, so it takes part in any case.
    forge(stripe, 1);

    var first = attempt(stripe, 0);
    assertThat(first.wrong()).isEqualTo(ShardSet.of(1));

    var second = run(plan(stripe, ShardSet.of(0), first.wrong()));
    assertThat(second.problem()).isEmpty();
    assertThat(second.work().writtenBytes()).isEqualTo(2L * SHARD_BYTES);
    assertThat(cluster.isComplete(stripe)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "true, 'shard 5 has changed, and is compared again'",
    "false, no other shard can verify it now"
  })
  void a_wrong_shard_is_not_replaced_if_it_has_changed_or_nothing_verifies_its_replacement(
      boolean hasChanged, String problem) throws Exception {
    var stripe = write();
    forge(stripe, 5);
    var key = stripe.key().shard(5);
    cluster.listener =
        (query, _, of) -> {
          if (query.equals("attests") && of.shard() == 0 && hasChanged) {
            cluster.assignedDisk(key).put(MemoryCluster.label(stripe, 5), stripe.shards().get(5));
          } else if (query.equals("attests") && of.shard() == 0) {
            throw new IOException("the disk stutters");
          }
        };

    var outcome = run(plan(stripe, ShardSet.EMPTY, ShardSet.of(5)));

    assertThat(outcome.problem()).hasValue(problem);
    assertThat(outcome.intact()).isEqualTo(ShardSet.EMPTY);
    assertThat(outcome.work().repairedCount()).isZero();
  }

  /** Otherwise a stripe that can be read would count as lost, or its rest would be erased. */
  @Test
  void shards_that_were_reported_as_lost_serve_as_sources_if_they_are_readable_after_all()
      throws Exception {
    var stripe = write();
    lose(stripe, 0);
    var loss = new StripeLoss(stripe.key(), ShardSet.of(0, 1, 2), ShardSet.EMPTY, Instant.EPOCH);
    var group = cluster.group(stripe.key().group());

    var outcome = run(new PlannedRepair(1, loss, ShardSet.of(0), group, 0, 0, Set.of()));

    assertThat(outcome.problem()).isEmpty();
    assertThat(cluster.isComplete(stripe)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_stripe_without_redundancy_does_not_wait_for_an_offline_disk_to_verify_its_repair(
      boolean isReachable) throws Exception {
    var stripe = write();
    lose(stripe, 0);
    var offline = cluster.assignedDisk(stripe.key().shard(1));
    offline.state = DiskState.OFFLINE;
    if (!isReachable) {
      cluster.disks.remove(offline.id());
    }

    assertThat(attempt(stripe, 0).intact()).isEqualTo(ShardSet.of(0));
  }

  @Test
  void a_disk_that_has_delayed_an_attempt_is_not_asked_while_enough_others_are_left()
      throws Exception {
    useThreeParityShards();
    for (int slow = 1; slow < 9; slow++) {
      var stripe = write();
      lose(stripe, 0);
      var asked = new ArrayList<Integer>();
      cluster.listener = (_, _, key) -> asked.add(key.shard());
      var first = plan(stripe, ShardSet.of(0), ShardSet.EMPTY);
      var avoid = Set.of(first.group().disks().get(slow));

      var _ = run(new PlannedRepair(1, first.loss(), first.targets(), first.group(), 2, 1, avoid));

      assertThat(cluster.isComplete(stripe)).isTrue();
      assertThat(asked).doesNotContain(slow);
    }
  }

  @Test
  void a_shard_that_a_move_has_not_copied_yet_is_a_source_and_does_not_count_as_lost()
      throws Exception {
    var stripe = write();
    lose(stripe, 0);
    var group = cluster.group(stripe.key().group());
    var target =
        cluster.disks.keySet().stream().filter(id -> !group.uses(id)).findFirst().orElseThrow();
    cluster.map =
        cluster.map.withGroups(
            cluster.map.groups().stream()
                .map(each -> each.equals(group) ? each.withMove(3, target) : each)
                .toList());

    var outcome = attempt(stripe, 0);

    assertThat(outcome.intact()).isEqualTo(ShardSet.of(0));
    assertThat(outcome.alsoUnreadable()).isEqualTo(ShardSet.EMPTY);
    assertThat(outcome.work().unverifiedCount()).isZero();
  }

  @Test
  void shards_of_another_code_than_that_of_their_group_are_left_alone() throws Exception {
    var stripe = write();
    lose(stripe, 0);
    var real = plan(stripe, ShardSet.of(0), ShardSet.EMPTY);
    var other = new PlacementGroup(real.group().id(), Scheme.rs(5, 3), real.group().disks());

    var outcome = run(new PlannedRepair(1, real.loss(), real.targets(), other, 1, 0, Set.of()));

    assertThat(outcome.problem()).hasValueSatisfying(why -> assertThat(why).contains("coded as"));
    assertThat(cluster.intactShards(stripe)).hasSize(SCHEME.n() - 1);
  }

  @Test
  void an_interrupt_ends_the_attempt_instead_of_counting_as_the_fault_of_a_disk() {
    // The label, the confirmation of the loss, the witness, and the reconstruction.
    for (var step : List.of("label", "read", "attests", "append")) {
      var stripe = write();
      lose(stripe, 0);
      var later = new ArrayList<String>();
      cluster.listener =
          (query, _, _) -> {
            if (Thread.currentThread().isInterrupted()) {
              later.add(query);
            } else if (query.equals(step)) {
              Thread.currentThread().interrupt();
              throw new InterruptedIOException();
            }
          };

      var thrown = catchThrowable(() -> attempt(stripe, 0));

      assertThat(Thread.interrupted()).as(step).isFalse();
      assertThat(thrown).as(step).isInstanceOf(InterruptedException.class);
      assertThat(later).as(step).isEmpty();
    }
  }

  /** The kill of the process. */
  private static final class Killed extends Error {
    private static final long serialVersionUID = 1;
  }

  @Test
  void a_kill_at_any_step_loses_nothing_and_the_next_attempt_repairs() throws Exception {
    for (int lost = 1; lost <= 2; lost++) {
      for (int step = 1; ; step++) {
        var stripe = write();
        List<Integer> shards = new ArrayList<>();
        for (int i = 0; i < lost; i++) {
          shards.add((int) Math.floorMod(stripe.key().stripe().serial(), 4L) + 3 * i);
          lose(stripe, shards.get(i));
        }
        var unreadable = ShardSet.of(shards.stream().mapToInt(shard -> shard).toArray());
        var steps = new int[] {step};
        cluster.listener =
            (_, _, _) -> {
              if (--steps[0] == 0) {
                throw new Killed();
              }
            };
        boolean ran = false;
        try {
          repair().run(plan(stripe, unreadable, ShardSet.EMPTY));
          ran = true;
        } catch (Killed _) {
          // The expected kill.
        }
        cluster.listener = (_, _, _) -> {};
        cluster.checkNothingWrong();
        assertThat(cluster.intactShards(stripe)).hasSizeGreaterThanOrEqualTo(SCHEME.n() - lost);
        var outcome =
            (RepairOutcome.Attempted) repair().run(plan(stripe, unreadable, ShardSet.EMPTY));
        assertThat(outcome.problem()).isEmpty();
        assertThat(cluster.isComplete(stripe)).isTrue();
        if (ran) {
          assertThat(step).isGreaterThan(SCHEME.k() + 2);
          break;
        }
      }
    }
  }

  @Test
  void a_failure_of_any_step_is_reported_and_loses_nothing() throws Exception {
    for (int step = 1; step < 16; step++) {
      var stripe = write();
      lose(stripe, 3);
      var steps = new int[] {step};
      cluster.listener =
          (query, _, _) -> {
            if (--steps[0] == 0) {
              throw new IOException("the disk failed at " + query);
            }
          };
      var outcome = attempt(stripe, 3);
      cluster.listener = (_, _, _) -> {};
      cluster.checkNothingWrong();
      boolean intact = cluster.isComplete(stripe);
      assertThat(outcome.problem().isEmpty()).isEqualTo(intact);
      if (!intact) {
        assertThat(attempt(stripe, 3).problem()).isEqualTo(Optional.empty());
        assertThat(cluster.isComplete(stripe)).isTrue();
      }
    }
  }

  @Test
  void one_header_supplies_the_label_and_verifies_the_repair() throws Exception {
    for (int lost = 0; lost < SCHEME.n(); lost++) {
      var stripe = write();
      lose(stripe, lost);
      List<ShardKey> headers = new ArrayList<>();
      cluster.listener =
          (query, _, key) -> {
            if (query.equals("label") || query.equals("attests")) {
              headers.add(key);
            }
          };
      assertThat(attempt(stripe, lost).work().repairedCount()).isEqualTo(1);
      assertThat(headers).hasSize(2).containsOnly(headers.getFirst());
    }
  }
}
