package ninebark.scrubber.scrub;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import ninebark.erasure.Scheme;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryDisk;
import ninebark.scrubber.ReportedLosses;
import ninebark.scrubber.state.ScrubProgress;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.task.DiskTasks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The scrub of one disk. */
@Tag("gate")
@Timeout(60)
class DiskScrubTest {
  private static final Scheme SCHEME = Scheme.rs(4, 2);

  private final Random random = new Random(23);
  private final MemoryCluster cluster = new MemoryCluster(SCHEME, 6, 8, random);
  private final DiskId id = cluster.disks.keySet().iterator().next();
  private final MemoryDisk disk = cluster.disks.get(id);
  private final List<StripeLoss> found = new CopyOnWriteArrayList<>();
  private final List<ShardKey> read = new CopyOnWriteArrayList<>();
  private volatile Instant now = Instant.parse("2026-11-21T00:00:00Z");
  private final InstantSource clock = () -> now;
  private final AtomicBoolean isBackgroundLeader = new AtomicBoolean(true);
  private final ScrubControl control =
      new ScrubControl(clock, isBackgroundLeader::get, Activity.constant());
  private volatile boolean urgent;

  /** The groups whose stripes are compared: none, so that each read is one of the scrub itself. */
  private ClusterMap compared = cluster.map.withGroups(List.of());

  private DiskTasks comparingTasks = cluster.tasks;

  private void fill(int stripes) {
    for (int i = 0; i < stripes; i++) {
      cluster.write(random.nextInt(8), 1000 + i, 4, 128, random);
    }
    cluster.listener =
        (query, asked, key) -> {
          if (query.equals("read") && asked.equals(id)) {
            read.add(key);
          }
        };
  }

  private DiskScrub scrub(
      ScrubProgress progress, int firstGroup, Optional<DiskInspector> inspector) {
    var place = new DiskLocation(id, "node", "rack", "az", 1);
    return new DiskScrub(
        progress,
        new DiskScrub.Schedule(Duration.ofDays(7), Duration.ZERO, new GroupId(firstGroup)),
        new DiskScrub.Checks(
            cluster::disk,
            _ -> inspector,
            cluster.tasks,
            new ParityCheck(
                () -> compared,
                comparingTasks,
                new ReportedLosses(found::add),
                clock,
                new SimpleMeterRegistry()),
            new ReportedLosses(found::add, () -> urgent)),
        new DiskScrub.Throttle(new ScrubRate(Long.MAX_VALUE), () -> false, control),
        clock,
        new ScrubMetrics.OfDisk(new SimpleMeterRegistry(), place));
  }

  private ScrubProgress runUntil(DiskScrub scrub, BooleanSupplier condition)
      throws InterruptedException {
    var thread = Thread.ofVirtual().start(scrub::run);
    await(condition::getAsBoolean);
    control.close();
    thread.join();
    return scrub.progress();
  }

  private List<ShardKey> storedBytes() throws IOException {
    return disk.list(Optional.empty(), 1_000_000).stream().map(StoredShard::key).toList();
  }

  @Test
  void a_pass_reads_every_shard_once_and_begins_at_its_first_group() throws Exception {
    fill(900);
    var scrub = scrub(ScrubProgress.first(id, now), 3, Optional.empty());
    var progress = runUntil(scrub, () -> scrub.progress().isDone());
    assertThat(read).containsExactlyInAnyOrderElementsOf(storedBytes());
    assertThat(read.getFirst().group().value()).isGreaterThanOrEqualTo(3);
    assertThat(read.getLast().group().value()).isLessThan(3);
    assertThat(progress.shardCount()).isEqualTo(read.size());
    assertThat(progress.bytes()).isEqualTo(read.size() * 128L);
    assertThat(found).isEmpty();
  }

  @Test
  void a_failure_is_no_longer_reported_once_another_process_scrubs() throws Exception {
    fill(10);
    cluster.listener =
        (_, _, _) -> {
          throw new IllegalStateException("planted");
        };
    var scrub = scrub(ScrubProgress.first(id, now), 0, Optional.empty());
    var worker = scrub.workers().getFirst();
    runUntil(
        scrub,
        () -> {
          isBackgroundLeader.set(worker.status().failedCount() == 0);
          return !isBackgroundLeader.get() && worker.status().failure().isEmpty();
        });
  }

  @Test
  void a_pass_ends_although_a_shard_and_a_container_can_never_be_checked() throws Exception {
    fill(40);
    var stuck = storedBytes().get(5);
    var counting = cluster.listener;
    cluster.listener =
        (query, asked, key) -> {
          if (query.equals("read") && key.equals(stuck)) {
            throw new IOException("timed out");
          }
          counting.onCall(query, asked, key);
        };
    var looked = new CopyOnWriteArrayList<Integer>();
    var scrub = scrub(ScrubProgress.first(id, now), 0, Optional.of(inspector(looked, 4)));

    runUntil(scrub, () -> scrub.progress().isDone());

    assertThat(Set.copyOf(read)).hasSize(storedBytes().size() - 1);
    assertThat(found).as("handed to repair").containsExactly(StripeLoss.of(stuck, now));
    assertThat(looked).containsExactly(0, 7);
  }

  @Test
  void all_damage_is_found_in_one_pass() throws Exception {
    fill(200);
    Set<ShardKey> damaged = new HashSet<>();
    for (var key : storedBytes()) {
      switch (random.nextInt(6)) {
        case 0 -> {
          disk.flip(key, random.nextInt(128));
          damaged.add(key);
        }
        case 1 -> {
          disk.damageHeader(key);
          damaged.add(key);
        }
        default -> {
          // This shard stays intact.
        }
      }
    }
    var scrub = scrub(ScrubProgress.first(id, now), 0, Optional.empty());
    var progress = runUntil(scrub, () -> scrub.progress().isDone());
    assertThat(found)
        .extracting(
            loss -> loss.stripe().shard(loss.unreadable().stream().findFirst().orElseThrow()))
        .containsExactlyInAnyOrderElementsOf(damaged);
    assertThat(progress.damageCount()).isEqualTo(damaged.size());
  }

  @Test
  void a_pass_finds_shards_on_other_disks_that_contradict_their_stripe() throws Exception {
    fill(100);
    compared = cluster.map;
    for (var stripe : cluster.stripes.keySet()) {
      cluster.assignedDisk(stripe.shard(0)).forge(stripe.shard(0), 9);
    }
    var scrub = scrub(ScrubProgress.first(id, now), 0, Optional.empty());
    runUntil(scrub, () -> scrub.progress().isDone());
    assertThat(found).isNotEmpty().allMatch(loss -> loss.wrong().contains(0));
  }

  @Test
  void a_comparison_of_parity_that_fails_does_not_keep_a_pass_from_finding_damage()
      throws Exception {
    fill(100);
    compared = cluster.map;
    comparingTasks = cluster.tasksFailing((_, _) -> true);
    var damaged = storedBytes().getLast();
    disk.flip(damaged, 9);
    var scrub = scrub(ScrubProgress.first(id, now), 0, Optional.empty());

    runUntil(scrub, () -> scrub.progress().isDone());

    assertThat(read).containsAll(storedBytes());
    assertThat(found).map(StripeLoss::stripe).containsExactly(StripeKey.of(damaged));
  }

  @Test
  void a_pass_that_falls_behind_reports_it_and_takes_a_larger_share() throws Exception {
    fill(100);
    var scrub = scrub(ScrubProgress.first(id, now), 0, Optional.empty());
    List<Backlog> backlogs = new CopyOnWriteArrayList<>();
    // Reading all shards takes twenty days instead of the planned 5.6.
    cluster.listener =
        (query, _, _) -> {
          if (query.equals("read")) {
            backlogs.add(scrub.backlog());
            now = now.plus(Duration.ofDays(20).dividedBy(100));
          }
        };
    runUntil(scrub, () -> scrub.progress().isDone() || backlogs.size() >= 100);
    var shares = backlogs.stream().limit(100).map(ScrubRate::busySharePercent).toList();
    assertThat(shares).isSorted().startsWith(ScrubConfig.BUSY_SHARE_PERCENT);
    assertThat(shares.get(10)).isEqualTo(ScrubConfig.LATE_SHARE_PERCENT);
    assertThat(backlogs.get(10).isLate()).isFalse();
    assertThat(backlogs.get(99).isLate()).isTrue();
  }

  @Test
  void an_interrupt_without_close_does_not_end_the_scrub() throws Exception {
    fill(50);
    var scrub = scrub(ScrubProgress.first(id, now), 0, Optional.empty());
    var thread = Thread.ofVirtual().start(scrub::run);
    await(() -> scrub.progress().isDone());

    thread.interrupt();
    control.start();

    await(() -> scrub.progress().pass() == 2 && scrub.progress().isDone());
    control.close();
    thread.join();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void a_pass_continues_after_a_restart(int firstGroup) throws Exception {
    fill(600);
    var order = new ArrayList<>(storedBytes());
    Collections.sort(order);
    Collections.rotate(
        order, -(int) order.stream().filter(key -> key.group().value() < firstGroup).count());
    int stop = 150;
    var first = scrub(ScrubProgress.first(id, now), firstGroup, Optional.empty());
    var progress = ScrubProgress.first(id, now);
    for (int i = 0; i < stop; i++) {
      progress = progress.checked(order.get(i), 128, 0);
    }
    assertThat(first.progress().shardCount()).isZero();
    var second = scrub(progress, firstGroup, Optional.empty());
    runUntil(second, () -> second.progress().isDone());
    assertThat(read).isEqualTo(order.subList(stop, order.size()));
  }

  @Test
  void the_next_pass_begins_after_the_interval_or_on_request() throws Exception {
    fill(50);
    var scrub = scrub(ScrubProgress.first(id, now), 0, Optional.empty());
    var thread = Thread.ofVirtual().start(scrub::run);
    await(() -> scrub.progress().isDone());
    int once = read.size();
    now = now.plus(Duration.ofDays(7));
    await(() -> scrub.progress().pass() == 2 && scrub.progress().isDone());
    assertThat(read).hasSize(2 * once);
    control.start();
    await(() -> scrub.progress().pass() == 3 && scrub.progress().isDone());
    assertThat(read).hasSize(3 * once);
    control.close();
    thread.join();
  }

  /** A new leader's scrubs wait for some time before they look at what they have adopted. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_request_is_not_taken_for_fulfilled_by_a_pass_that_was_adopted_before_it(boolean isDone)
      throws Exception {
    fill(50);
    var first = ScrubProgress.first(id, now);
    var scrub = scrub(first, 0, Optional.empty());
    var second = first.end(now).next(now);
    scrub.adopt(isDone ? second.end(now) : second);
    now = now.plusSeconds(30);
    control.start();

    var progress = runUntil(scrub, () -> !read.isEmpty() && scrub.progress().isDone());

    assertThat(progress.began()).isEqualTo(now);
    assertThat(read).containsExactlyInAnyOrderElementsOf(storedBytes());
  }

  @Test
  void a_requested_pass_that_the_former_leader_has_begun_is_continued() throws Exception {
    fill(50);
    var first = ScrubProgress.first(id, now).end(now);
    var scrub = scrub(first, 0, Optional.empty());
    control.start();
    var requested = first.next(now);
    scrub.adopt(requested);
    now = now.plusSeconds(30);

    var progress = runUntil(scrub, () -> scrub.progress().isDone());

    assertThat(progress.began()).isEqualTo(requested.began());
  }

  @Test
  void it_waits_while_paused_not_leader_during_urgent_repairs_and_while_its_disk_is_offline()
      throws Exception {
    fill(50);
    control.pauseUntil(now.plus(Duration.ofDays(1)));
    var scrub = scrub(ScrubProgress.first(id, now), 0, Optional.empty());
    var thread = Thread.ofVirtual().start(scrub::run);
    await(() -> thread.getState() == Thread.State.TIMED_WAITING);
    assertThat(read).isEmpty();
    urgent = true;
    now = now.plus(Duration.ofDays(2));
    assertThat(control.pausedUntil()).describedAs("a pause ends by itself").isEmpty();
    await(() -> thread.getState() == Thread.State.TIMED_WAITING);
    assertThat(read).isEmpty();
    isBackgroundLeader.set(false);
    urgent = false;
    await(() -> thread.getState() == Thread.State.TIMED_WAITING);
    assertThat(read).describedAs("another process scrubs").isEmpty();
    disk.state = DiskState.OFFLINE;
    isBackgroundLeader.set(true);
    await(() -> thread.getState() == Thread.State.TIMED_WAITING);
    assertThat(read).isEmpty();
    disk.state = DiskState.UP;
    await(() -> scrub.progress().isDone());
    assertThat(read).isNotEmpty();
    control.close();
    thread.join();
  }

  @Test
  void a_pass_ends_with_a_check_of_the_disks_other_files() throws Exception {
    fill(10);
    List<Integer> looked = new CopyOnWriteArrayList<>();
    var scrub = scrub(ScrubProgress.first(id, now), 0, Optional.of(inspector(looked)));
    var progress = runUntil(scrub, () -> scrub.progress().isDone());
    assertThat(looked).containsExactly(0, 4, 7);
    assertThat(progress.damageCount()).isEqualTo(5);
  }

  @Test
  void the_check_of_the_containers_continues_after_a_restart() throws Exception {
    fill(10);
    List<Integer> looked = new CopyOnWriteArrayList<>();
    var scrub =
        scrub(ScrubProgress.first(id, now).inspected(4, 0), 3, Optional.of(inspector(looked)));
    runUntil(scrub, () -> scrub.progress().isDone());
    assertThat(looked).containsExactly(7);
    assertThat(read).isEmpty();
  }

  private static DiskInspector inspector(List<Integer> looked) {
    return inspector(looked, -1);
  }

  private static DiskInspector inspector(List<Integer> looked, int failing) {
    return new DiskInspector() {
      @Override
      public List<Integer> containers() {
        return List.of(4, 7);
      }

      @Override
      public Inspection inspectContainer(int number) throws IOException {
        if (number == failing) {
          throw new IOException("timed out");
        }
        looked.add(number);
        return new Inspection(100, 2, 1);
      }

      @Override
      public Inspection inspectIndex() {
        looked.add(0);
        return new Inspection(100, 1, 0);
      }
    };
  }
}
