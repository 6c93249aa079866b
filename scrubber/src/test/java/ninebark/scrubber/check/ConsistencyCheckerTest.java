package ninebark.scrubber.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import ninebark.erasure.ShardSet;
import ninebark.metadata.AccountId;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Listing;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Report;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.UploadId;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.MemoryDisk;
import ninebark.scrubber.StripeReferenceLookup;
import ninebark.scrubber.repair.StripeReferenceState;
import ninebark.scrubber.state.CheckTally.Count;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsistencyCheckerTest {
  private final SimulatedStore store = store();

  private static SimulatedStore store() {
    try {
      return new SimulatedStore(7);
    } catch (IOException impossible) {
      throw new AssertionError(impossible);
    }
  }

  private Stripe stored(String key) {
    var stripe = store.write();
    assertThat(store.put(key, List.of(stripe))).isTrue();
    return stripe;
  }

  private static int firstShard(Stripe stripe) {
    return stripe.shards().keySet().iterator().next();
  }

  private MemoryDisk otherDisk(Stripe stripe, int shard) {
    var group = store.cluster.group(stripe.key().group());
    return store.cluster.disks.values().stream()
        .filter(disk -> !group.disks().get(shard).equals(disk.id()))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void a_missing_shard_is_reported_and_a_present_one_is_not() throws Exception {
    stored("whole");
    var hurt = stored("hurt");
    int shard = firstShard(hurt);
    store.cluster.assignedDisk(hurt.key().shard(shard)).lose(hurt.key().shard(shard));
    store.later(Duration.ofMillis(1));
    assertThat(store.checker.finishPass().tally().get(Count.MISSING_SHARDS)).isEqualTo(1);
    assertThat(store.losses)
        .singleElement()
        .satisfies(loss -> {
          assertThat(loss.stripe()).isEqualTo(hurt.key());
          assertThat(loss.unreadable()).isEqualTo(ShardSet.of(shard));
        });
  }

  @Test
  void every_missing_shard_is_reported_and_no_other_without_reading_data() throws Exception {
    Map<StripeKey, ShardSet> missing = new HashMap<>();
    for (int i = 0; i < 300; i++) {
      var stripe = stored("key-" + i);
      var shards = new ArrayList<>(stripe.shards().keySet());
      Collections.shuffle(shards, store.random);
      for (int shard : shards.subList(0, store.random.nextInt(3))) {
        store.cluster.assignedDisk(stripe.key().shard(shard)).lose(stripe.key().shard(shard));
        missing.merge(stripe.key(), ShardSet.of(shard), ShardSet::plus);
      }
    }
    store.later(Duration.ofMillis(1));
    store.checker.finishPass();
    assertThat(reported()).isEqualTo(missing);
    assertThat(store.cluster.readBytes()).isZero();
  }

  private Map<StripeKey, ShardSet> reported() {
    Map<StripeKey, ShardSet> reported = new HashMap<>();
    for (var loss : store.losses) {
      assertThat(reported.put(loss.stripe(), loss.unreadable())).isNull();
    }
    return reported;
  }

  @Test
  void a_disk_that_returns_empty_lacks_all_it_should_hold() throws Exception {
    for (int i = 0; i < 300; i++) {
      stored("key-" + i);
    }
    var wiped = store.cluster.disks.values().iterator().next();
    Map<StripeKey, ShardSet> held = new HashMap<>();
    for (var shard : wiped.list(Optional.empty(), 10_000)) {
      held.put(StripeKey.of(shard.key()), ShardSet.of(shard.key().shard()));
    }
    wiped.wipe();
    store.later(Duration.ofMillis(1));
    store.checker.finishPass();
    assertThat(reported()).isEqualTo(held).isNotEmpty();
  }

  @Test
  void a_stripe_younger_than_the_settle_time_lacks_nothing() throws Exception {
    store.settle = Duration.ofMinutes(2);
    store.open();
    var stripe = stored("key");
    var key = stripe.key().shard(firstShard(stripe));
    store.cluster.assignedDisk(key).lose(key);
    store.later(Duration.ofMinutes(2));
    store.checker.finishPass();
    assertThat(store.losses).isEmpty();
    store.later(Duration.ofMillis(1));
    store.checker.finishPass();
    assertThat(reported()).isEqualTo(Map.of(stripe.key(), ShardSet.of(key.shard())));
  }

  @Test
  void a_stripe_deleted_during_its_check_lacks_nothing() throws Exception {
    for (int i = 0; i < 100; i++) {
      var stripe = stored("key-" + i);
      var key = stripe.key().shard(firstShard(stripe));
      store.cluster.assignedDisk(key).lose(key);
    }
    store.later(Duration.ofMillis(1));
    store.cluster.listener =
        (query, _, _) -> {
          if (query.equals("label")) {
            for (int i = 0; i < 100; i++) {
              store.delete("key-" + i);
            }
            store.cluster.listener = (_, _, _) -> {};
            store.collectGarbage(100);
          }
        };
    assertThat(store.checker.finishPass().tally().get(Count.LOST_STRIPES)).isZero();
    assertThat(store.losses).isEmpty();
  }

  private Stripe writtenByClockThatWasAhead() {
    store.setClockError(Duration.ofDays(1_000));
    var stripe = store.write();
    store.setClockError(Duration.ZERO);
    return stripe;
  }

  private void checkAfter(Duration time) throws Exception {
    store.later(time);
    store.raiseGcWatermark(Duration.ofHours(24));
    store.checker.finishPass();
  }

  @Test
  void the_loss_of_a_stripe_with_a_future_date_is_found() throws Exception {
    assertThat(store.put("key", List.of(writtenByClockThatWasAhead()))).isTrue();
    store.cluster.disks.values().forEach(MemoryDisk::wipe);
    assertThat(store.checker.finishPass().tally().get(Count.LOST_STRIPES)).isEqualTo(1);
  }

  @Test
  void an_unreferenced_stripe_with_a_future_date_ages_from_its_first_check() throws Exception {
    var slow = writtenByClockThatWasAhead();
    var orphan = writtenByClockThatWasAhead();
    checkAfter(Duration.ofDays(2));
    checkAfter(Duration.ofHours(23));
    assertThat(store.cluster.isComplete(orphan)).isTrue();
    assertThat(store.put("slow", List.of(slow))).isTrue();

    checkAfter(Duration.ofHours(2));
    assertThat(store.cluster.isComplete(slow)).isTrue();
    assertThat(store.cluster.intactShards(orphan)).isEmpty();
    store.setClockError(Duration.ofDays(1_000));
    assertThat(store.put("late", List.of(orphan))).isFalse();
    store.raiseGcWatermark(Duration.ofDays(-1_000));
    assertThat(store.put("late", List.of(orphan))).isFalse();
  }

  @Test
  void only_a_stripe_that_is_both_unreferenced_and_in_the_future_gets_a_new_date()
      throws Exception {
    var uncommitted = store.write();
    var referenced = writtenByClockThatWasAhead();
    assertThat(store.put("key", List.of(referenced))).isTrue();
    var orphan = writtenByClockThatWasAhead();
    var ids = Stream.of(uncommitted, referenced, orphan).map(one -> one.key().stripe()).toList();

    checkAfter(Duration.ofHours(1));

    long checked = store.now.toEpochMilli();
    assertThat(store.index.query(new Query.FindStripesCreatedSince(ids, checked)))
        .containsExactlyInAnyOrder(ids.get(1), ids.get(2));
    assertThat(store.index.query(new Query.FindStripesCreatedSince(ids, checked + 1)))
        .containsExactly(ids.get(1));
  }

  @Test
  void a_stripe_is_neither_garbage_nor_an_orphan_while_the_index_does_not_respond() {
    var stripe = store.write().key();
    var lookup =
        new StripeReferenceLookup(
            new ForwardingIndex() {
              @Override
              public Index index() {
                return store.index;
              }

              @Override
              public <R> R query(Query<R> query) throws IOException {
                throw new IOException("offline");
              }
            });

    assertThat(lookup.isGarbage(stripe)).isFalse();
    assertThat(lookup.stateOf(stripe)).isEqualTo(StripeReferenceState.UNKNOWN);
  }

  @Test
  void a_stripe_with_a_future_date_is_kept_while_writes_are_lost() throws Exception {
    var stripe = writtenByClockThatWasAhead();
    checkAfter(Duration.ZERO);
    new RestoreHold(store.index).placeForLostWrites("replica");
    checkAfter(Duration.ofDays(2));
    assertThat(store.cluster.isComplete(stripe)).isTrue();
  }

  @Test
  void garbage_within_its_grace_time_is_not_orphaned() throws Exception {
    var stripe = stored("key");
    store.delete("key");
    store.later(Duration.ofHours(25));
    store.raiseGcWatermark(Duration.ofHours(24));
    assertThat(store.checker.finishPass().tally().get(Count.ORPHAN_SHARDS)).isZero();
    assertThat(store.cluster.isComplete(stripe)).isTrue();
  }

  @Test
  void shards_on_an_offline_disk_are_unverified_and_not_missing() throws Exception {
    var stripe = stored("key");
    store.cluster.assignedDisk(stripe.key().shard(firstShard(stripe))).state = DiskState.OFFLINE;
    store.later(Duration.ofMillis(1));
    var counts = store.checker.finishPass().tally();
    assertThat(counts.get(Count.UNVERIFIED_STRIPES)).isEqualTo(1);
    assertThat(counts.get(Count.MISSING_SHARDS)).isZero();
    assertThat(store.losses).isEmpty();
  }

  @Test
  void a_referenced_stripe_without_shards_is_lost_until_its_object_is_deleted() throws Exception {
    var stripe = stored("key");
    store.cluster.disks.values().forEach(MemoryDisk::wipe);
    store.later(Duration.ofMillis(1));
    assertThat(store.checker.finishPass().tally().get(Count.LOST_STRIPES)).isEqualTo(1);
    assertThat(store.checker.status().lost())
        .singleElement()
        .satisfies(lost -> {
          assertThat(lost.extent()).isEqualTo(SimulatedStore.extent(stripe));
          assertThat(lost.owner()).isEmpty();
        });
    store.delete("key");
    store.collectGarbage(10);
    assertThat(store.checker.finishPass().tally().get(Count.LOST_STRIPES)).isZero();
    assertThat(store.checker.status().lost()).isEmpty();
  }

  @Test
  void a_stripe_that_another_partition_has_erased_after_a_split_is_not_lost() throws Exception {
    stored("key");
    var from = new KeyPosition(store.bucket, new ObjectKey("a"));
    store.index.submit(new Command.SplitPartition(from, new UUID(1, 1), List.of()));
    store.cluster.disks.values().forEach(MemoryDisk::wipe);
    store.later(Duration.ofMillis(1));

    for (int page = 0; page < 100; page++) {
      store.checker.step();
      assertThat(store.checker.status().lost()).isEmpty();
    }

    store.index.submit(new Command.TrimPartition(100));
    assertThat(store.checker.finishPass().tally().get(Count.LOST_STRIPES)).isZero();
  }

  @Test
  void a_lost_stripe_is_reported_with_its_owner_if_a_shard_is_left() throws Exception {
    var stripe = stored("key");
    // One shard that holds all of the stripe's bytes would be enough to read it.
    while (stripe.shape().stripeLength() <= stripe.shape().shardBytes()) {
      stripe = stored("key");
    }
    store.collectGarbage(100);
    store.cluster.disks.values().forEach(MemoryDisk::wipe);
    int shard = firstShard(stripe);
    var key = stripe.key().shard(shard);
    store
        .cluster
        .assignedDisk(key)
        .put(MemoryCluster.label(stripe, shard), stripe.shards().get(shard));
    store.later(Duration.ofMillis(1));
    store.checker.finishPass();
    assertThat(store.checker.status().lost().stream().map(lost -> lost.owner().orElseThrow()))
        .containsExactly(stripe.shape().owner());
  }

  @Test
  void unreferenced_shards_stay_until_the_gc_watermark_has_passed_them() throws Exception {
    var writing = store.write();
    store.later(Duration.ofHours(30));
    var before = store.checker.finishPass().tally();
    assertThat(before.get(Count.UNCOMMITTED_SHARDS)).isEqualTo(writing.shards().size());
    assertThat(before.get(Count.ORPHAN_SHARDS)).isZero();
    assertThat(store.cluster.isComplete(writing)).isTrue();

    store.raiseGcWatermark(Duration.ofHours(24));
    var hold = new RestoreHold(store.index);
    hold.placeForLostWrites("r1");
    assertThat(store.checker.finishPass().tally().get(Count.ORPHAN_SHARDS)).isZero();
    assertThat(store.cluster.isComplete(writing)).as("while writes are lost").isTrue();

    hold.release();
    var after = store.checker.finishPass().tally();
    assertThat(after.get(Count.ORPHAN_SHARDS)).isEqualTo(writing.shards().size());
    assertThat(store.heldBytes()).isZero();
    assertThat(store.put("late", List.of(writing))).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void a_stripe_at_the_gc_watermark_is_given_up_only_if_its_commit_is_refused(int ageMillis)
      throws Exception {
    var stripe = store.write();
    long watermark = stripe.key().stripe().createdMillis() + ageMillis;
    store.later(Duration.ofHours(30));
    store.index.submit(new Command.RaiseGcWatermark(watermark));

    var state = new StripeReferenceLookup(store.index).stateOf(stripe.key());
    store.checker.finishPass();

    boolean isCommitted = store.put("key", List.of(stripe));
    assertThat(isCommitted).isEqualTo(ageMillis == 0);
    assertThat(store.cluster.isComplete(stripe)).isEqualTo(isCommitted);
    assertThat(state)
        .isEqualTo(isCommitted ? StripeReferenceState.UNDECIDED : StripeReferenceState.ORPHANED);
  }

  /** The new map may assign the shard to this disk, and erase it on the other. */
  @Test
  void a_misplaced_shard_is_kept_if_the_cluster_map_changes_while_it_is_copied() throws Exception {
    var stripe = stored("key");
    int shard = firstShard(stripe);
    var key = stripe.key().shard(shard);
    var misplaced = otherDisk(stripe, shard);
    misplaced.put(MemoryCluster.label(stripe, shard), stripe.shards().get(shard));
    store.cluster.assignedDisk(key).lose(key);
    var map = store.cluster.map;
    var next = new ClusterMap(map.cluster(), map.epoch() + 1, map.disks(), map.groups());
    store.cluster.listener =
        (query, _, _) -> {
          if (query.equals("append")) {
            store.index.submit(new Command.PublishClusterMap(next));
          }
        };
    store.later(Duration.ofMillis(1));

    store.checker.finishPass();

    assertThat(store.publishedMap().epoch()).isEqualTo(next.epoch());
    assertThat(misplaced.holds(key)).isTrue();
  }

  @Test
  void parts_of_an_open_upload_stay_however_old_they_are() throws Exception {
    var upload = new UploadId("0".repeat(32));
    store.createUpload("key", upload);
    var part = store.write();
    assertThat(store.putPart("key", upload, 1, part)).isTrue();
    store.later(Duration.ofDays(400));
    store.raiseGcWatermark(Duration.ZERO);
    assertThat(store.checker.finishPass().tally().get(Count.ORPHAN_SHARDS)).isZero();
    assertThat(store.cluster.isComplete(part)).isTrue();
  }

  @Test
  void a_misplaced_shard_is_moved_to_its_assigned_disk_if_that_lacks_it() throws Exception {
    var stripe = stored("key");
    int shard = firstShard(stripe);
    var key = stripe.key().shard(shard);
    var misplaced = otherDisk(stripe, shard);
    misplaced.put(MemoryCluster.label(stripe, shard), stripe.shards().get(shard));
    store.cluster.assignedDisk(key).lose(key);
    store.later(Duration.ofMillis(1));
    var counts = store.checker.finishPass().tally();
    assertThat(counts.get(Count.MISPLACED_SHARDS)).isEqualTo(1);
    assertThat(counts.get(Count.MOVED_SHARDS)).isEqualTo(1);
    assertThat(misplaced.holds(key)).isFalse();
    assertThat(store.cluster.isComplete(stripe)).isTrue();
  }

  @Test
  void a_misplaced_shard_is_kept_until_its_assigned_disk_holds_it_intact() throws Exception {
    var stripe = stored("key");
    int shard = firstShard(stripe);
    var key = stripe.key().shard(shard);
    var misplaced = otherDisk(stripe, shard);
    misplaced.put(MemoryCluster.label(stripe, shard), stripe.shards().get(shard));
    var home = store.cluster.assignedDisk(key);
    home.state = DiskState.OFFLINE;
    store.later(Duration.ofMillis(1));
    store.checker.finishPass();
    assertThat(misplaced.holds(key)).isTrue();

    home.flip(key, 0);
    home.state = DiskState.UP;
    assertThat(store.checker.finishPass().tally().get(Count.MOVED_SHARDS)).isEqualTo(1);
    assertThat(misplaced.holds(key)).isFalse();
    assertThat(store.cluster.isComplete(stripe)).isTrue();
  }

  @Test
  void a_consistency_check_continues_after_a_restart() throws Exception {
    for (int i = 0; i < 40; i++) {
      stored("key-" + i);
    }
    store.later(Duration.ofMillis(1));
    var whole = store.checker.finishPass().tally();
    for (int i = 0; i < 5; i++) {
      store.checker.step();
    }
    var reached = store.checker.status().running().orElseThrow();
    store.checker.saveProgress();
    store.open();
    assertThat(store.checker.status().running()).contains(reached);
    assertThat(store.checker.status().finished().orElseThrow().tally()).isEqualTo(whole);
    assertThat(store.checker.finishPass().tally()).isEqualTo(whole);
  }

  @Test
  void a_new_leader_continues_the_pass_from_the_index() throws Exception {
    for (int i = 0; i < 100; i++) {
      stored("key-" + i);
    }
    store.later(Duration.ofMillis(1));
    for (int i = 0; i < 5; i++) {
      store.checker.runOnce();
      store.later(SharedProgress.INTERVAL);
    }
    var reached = store.checker.status().running().orElseThrow();
    long checked = reached.tally().get(Count.REFERENCED_STRIPES);
    assertThat(checked).isBetween(2L * store.pageCount, 99L);

    store.openElsewhere();
    store.checker.runOnce();

    var continued = store.checker.status().running().orElseThrow();
    assertThat(continued.began()).isEqualTo(reached.began());
    assertThat(continued.tally().get(Count.REFERENCED_STRIPES)).isGreaterThan(checked);
    assertThat(store.checker.finishPass().tally().get(Count.REFERENCED_STRIPES)).isEqualTo(100);
    assertThat(passesAfterSomeTurns()).as("the old leader's repairs are found again").isEqualTo(2);
    assertThat(store.index.query(new Query.ListReports("")))
        .extracting(Report::name)
        .containsExactly(Report.CHECK_RESULT);
  }

  @Test
  void gateways_that_do_not_lead_report_a_loss_until_the_leader_finds_it_gone() throws Exception {
    stored("key");
    store.cluster.disks.values().forEach(MemoryDisk::wipe);
    store.later(Duration.ofMillis(1));
    passesAfterSomeTurns();
    var leader = store.checker;

    store.leads = false;
    store.openElsewhere();
    store.checker.runOnce();
    assertThat(store.checker.status().lostCount()).isOne();
    store.checker.saveProgress();

    store.delete("key");
    store.collectGarbage(10);
    store.later(Duration.ofMillis(1));
    leader.finishPass();
    leader.runOnce();
    store.open();
    store.checker.runOnce();
    assertThat(store.checker.status().finished().orElseThrow().pass()).isEqualTo(2);
    assertThat(store.checker.status().lostCount()).isZero();
  }

  @Test
  void a_new_leader_reports_a_loss_that_was_found_just_before_its_election() throws Exception {
    stored("key");
    var former = store.checker;
    store.leads = false;
    store.openElsewhere();
    var next = store.checker;
    next.runOnce();

    store.leads = true;
    store.cluster.disks.values().forEach(MemoryDisk::wipe);
    store.later(Duration.ofMillis(1));
    former.finishPass();
    assertThat(former.status().lostCount()).isOne();

    next.runOnce();
    assertThat(next.status().lostCount()).isOne();
  }

  @Test
  void a_former_leader_whose_last_pass_has_a_future_date_reports_a_later_loss() throws Exception {
    stored("key");
    store.setClockError(Duration.ofDays(1_000));
    store.open();
    var former = store.checker;
    former.finishPass();
    former.runOnce();
    store.setClockError(Duration.ZERO);
    store.cluster.disks.values().forEach(MemoryDisk::wipe);
    store.later(Duration.ofMillis(1));
    store.openElsewhere();
    passesAfterSomeTurns();

    store.leads = false;
    // The first round notices that another process leads.
    former.runOnce();
    former.runOnce();
    assertThat(former.status().lostCount()).isOne();
  }

  /** The nines depend on this number. */
  @Test
  void gateways_that_do_not_lead_count_the_same_shards_as_the_leader() throws Exception {
    var leader = store.checker;
    store.openElsewhere();
    var stripe = stored("key");
    leader.finishPass();

    store.leads = false;
    store.checker.runOnce();
    assertThat(store.checker.storedShardCount()).isEqualTo(stripe.shards().size());
  }

  private int passesAfterSomeTurns() throws IOException, InterruptedException {
    for (int i = 0; i < 200; i++) {
      store.checker.runOnce();
    }
    assertThat(store.checker.status().running()).isEmpty();
    return store.checker.status().finished().orElseThrow().pass();
  }

  @Test
  void a_pass_begins_at_its_interval_on_request_and_when_a_disk_returns() throws Exception {
    stored("key");
    assertThat(passesAfterSomeTurns()).isEqualTo(1);
    assertThat(passesAfterSomeTurns()).isEqualTo(1);
    store.later(Duration.ofHours(6));
    assertThat(passesAfterSomeTurns()).isEqualTo(2);
    store.checker.request();
    assertThat(passesAfterSomeTurns()).isEqualTo(3);
    var disk = store.cluster.disks.values().iterator().next();
    disk.state = DiskState.OFFLINE;
    assertThat(passesAfterSomeTurns()).isEqualTo(3);
    disk.state = DiskState.UP;
    assertThat(passesAfterSomeTurns()).isEqualTo(4);
    store.open();
    assertThat(passesAfterSomeTurns()).as("a restart requests a pass").isEqualTo(5);
  }

  @Test
  void a_restart_at_any_step_of_a_pass_does_not_hide_a_loss() throws Exception {
    var lost = stored("lost");
    store.cluster.disks.values().forEach(MemoryDisk::wipe);
    for (int i = 0; i < 20; i++) {
      stored("whole-" + i);
    }
    store.later(Duration.ofMillis(1));

    // The first round is the pass that finds the loss; the others begin with a known loss.
    for (int steps : List.of(12, 1, 2, 3, 5, 8)) {
      for (int step = 0; step < steps; step++) {
        store.checker.step();
      }
      long known = store.checker.status().lostCount();
      store.checker.saveProgress();
      store.open();
      assertThat(store.checker.status().lostCount()).isEqualTo(known);

      store.checker.finishPass();
      assertThat(store.checker.status().lostCount()).as("after %s steps", steps).isOne();
      assertThat(store.checker.status().lost().getFirst().extent())
          .isEqualTo(SimulatedStore.extent(lost));
    }
  }

  @Test
  void files_of_index_snapshots_that_are_lost_or_beyond_repair_are_deleted() throws Exception {
    var create =
        new Command.CreateBucket(SnapshotNames.BUCKET, new AccountId("ninebark"), "us-east-1");
    var snapshots = ((Reply.CreateBucket.Created) store.index.submit(create)).bucket().id();
    store.put(snapshots, "files/missing", List.of(store.write()));
    store.cluster.disks.values().forEach(MemoryDisk::wipe);
    var damaged = store.write();
    store.put(snapshots, "files/damaged", List.of(store.write(), damaged));
    var repairable = store.write();
    store.put(snapshots, "files/repairable", List.of(repairable));
    int k = SimulatedStore.SCHEME.k();
    var parity = ShardSet.range(k, SimulatedStore.SCHEME.n());
    store.losses.add(new StripeLoss(repairable.key(), parity, ShardSet.EMPTY, store.now));
    store.later(Duration.ofMillis(1));
    var list = new Query.ListObjects(snapshots, "", "", "", 10);

    store.checker.finishPass();
    assertThat(store.checker.status().lostCount()).as("no object of a user is lost").isZero();
    assertThat(store.index.query(list).entries()).hasSize(2);

    store.losses.add(new StripeLoss(damaged.key(), parity.with(0), ShardSet.EMPTY, store.now));
    store.checker.finishPass();
    assertThat(store.index.query(list).entries())
        .extracting(entry -> ((Listing.Entry.Key) entry).key())
        .containsExactly("files/repairable");
  }
}
