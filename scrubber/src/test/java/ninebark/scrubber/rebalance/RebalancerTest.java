package ninebark.scrubber.rebalance;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.metadata.Command;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Maintenance;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.failover.DiskFailover;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.Relocation.Result;
import ninebark.storagenode.task.TaskRunner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

@Tag("gate")
class RebalancerTest {
  private static final Scheme SCHEME = Scheme.rs(4, 2);
  private static final RebalanceConfig AT_ONCE =
      new RebalanceConfig(
          2, 100, new RebalanceConfig.Internal(Duration.ZERO, Duration.ofSeconds(1)));

  private final List<StripeLoss> reported = new ArrayList<>();
  private MemoryCluster cluster;
  private CurrentClusterMap map;
  private Rebalancer rebalancer;
  private DiskFailover watch;
  private final List<Stripe> stripes = new ArrayList<>();

  /** Runs while a command is on its way to the index. */
  private Runnable beforeCommand = () -> {};

  private void open(Random random) throws Exception {
    open(5, random);
  }

  private void open(int groupCount, Random random) throws Exception {
    cluster = new MemoryCluster(SCHEME, 9, groupCount, random);
    var index = new MemoryIndex(Instant::now);
    index.submit(new Command.PublishClusterMap(cluster.map));
    map = new CurrentClusterMap(delayed(index), cluster.map);
    watch =
        new DiskFailover(
            map,
            cluster::disk,
            _ -> Optional.empty(),
            _ -> false,
            () -> true,
            _ -> {},
            () -> {},
            new Maintenance(index, Instant::now),
            RepairConfig.DEFAULT,
            Duration.ZERO);
    restart();
  }

  private Index delayed(Index index) {
    return new ForwardingIndex() {
      @Override
      public Index index() {
        return index;
      }

      @Override
      public <R extends Reply> R submit(Command<R> command) throws IOException {
        beforeCommand.run();
        return index.submit(command);
      }
    };
  }

  /** Replaces the rebalancer by a new one without state. */
  private void restart() {
    restart(AT_ONCE);
  }

  private void restart(RebalanceConfig config) {
    rebalancer =
        new Rebalancer(
            map,
            id -> cluster.disk(id).filter(disk -> disk.state() != DiskState.OFFLINE),
            new TaskRunner(
                id -> cluster.disk(id).filter(disk -> disk.state() != DiskState.OFFLINE)),
            () -> false,
            reported::add,
            () -> true,
            Instant::now,
            config,
            new SimpleMeterRegistry());
  }

  private void write(long created, Random random) {
    cluster.map = map.get();
    stripes.add(cluster.write(random.nextInt(5), created, 4, 64, random));
  }

  private boolean change(Function<ClusterMap, Result> plan) throws Exception {
    return map.change(plan) instanceof Result.Planned;
  }

  /** Checks that each shard is intact on one of the disks where a reader looks. */
  private void checkNothingLost() {
    for (var stripe : stripes) {
      var group = map.get().groups().get(stripe.key().group().value());
      stripe
          .shards()
          .forEach((shard, bytes) ->
              assertThat(group.disksOf(shard))
                  .as(stripe.key().shard(shard).toString())
                  .anyMatch(place ->
                      cluster
                          .disks
                          .get(place)
                          .content(stripe.key().shard(shard))
                          .filter(now -> Arrays.equals(now, bytes))
                          .isPresent()));
    }
  }

  private void moveUntilIdle() throws Exception {
    for (int round = 0; round < 300; round++) {
      rebalancer.moveOnce();
      checkNothingLost();
      if (map.get().shardMoves().isEmpty() && Relocation.next(map.get(), _ -> true, 1).isEmpty()) {
        return;
      }
    }
    throw new AssertionError("moves do not end: " + rebalancer.status());
  }

  private DiskId disk(int number) {
    return map.get().disks().get(number).disk();
  }

  private boolean isEmpty(DiskId disk) throws Exception {
    return cluster.disks.get(disk).list(java.util.Optional.empty(), 1).isEmpty();
  }

  @Test
  void a_drained_disk_becomes_empty_and_nothing_is_lost() throws Exception {
    var random = new Random(1);
    open(random);
    IntStream.range(0, 100).forEach(i -> write(1000 + i, random));
    var leaving = disk(0);
    assertThat(isEmpty(leaving)).isFalse();
    assertThat(change(now -> Relocation.drain(now, List.of(leaving)))).isTrue();
    moveUntilIdle();
    assertThat(isEmpty(leaving)).isTrue();
    assertThat(change(now -> Relocation.remove(now, List.of(leaving)))).isTrue();
    assertThat(rebalancer.status().movedShards()).isPositive();
    assertThat(reported).isEmpty();
  }

  @Test
  void shards_on_handoff_disks_are_moved_back() throws Exception {
    var random = new Random(3);
    open(random);
    var offline = List.of(disk(0), disk(1), disk(2));
    offline.forEach(id -> cluster.disks.get(id).state = DiskState.OFFLINE);
    watch.update();
    assertThat(map.get().shardMoves()).isNotEmpty();
    IntStream.range(0, 60).forEach(i -> write(1000 + i, random));
    for (var id : offline) {
      assertThat(isEmptyOnceBack(id)).as("an offline disk takes no shards").isTrue();
    }
    var logger = (Logger) LoggerFactory.getLogger(Rebalancer.class);
    var log = new ListAppender<ILoggingEvent>();
    log.start();
    logger.addAppender(log);
    logger.setLevel(Level.INFO);
    for (int round = 0; round < 3; round++) {
      rebalancer.moveOnce();
      checkNothingLost();
    }
    logger.detachAppender(log);
    logger.setLevel(null);
    assertThat(log.list)
        .as("one line for each offline disk")
        .filteredOn(line -> line.getMessage().contains("wait for"))
        .hasSameSizeAs(offline);
    assertThat(map.get().shardMoves())
        .as("handoff disks stay until the disks are back")
        .isNotEmpty();
    offline.forEach(id -> cluster.disks.get(id).state = DiskState.UP);
    moveUntilIdle();
    cluster.map = map.get();
    assertThat(stripes).allMatch(cluster::isComplete);
  }

  /** The gateway behind a broken link sees disks offline that the rebalancer reaches. */
  @ParameterizedTest
  @EnumSource(names = {"UP", "OFFLINE"})
  void shards_that_reach_a_handoff_disk_just_before_its_release_are_moved_back(DiskState atRelease)
      throws Exception {
    var random = new Random(5);
    open(random);
    var behindLink = Stream.of(disk(0), disk(1), disk(2)).map(cluster.disks::get).toList();
    behindLink.forEach(disk -> disk.state = DiskState.OFFLINE);
    watch.update();
    behindLink.forEach(disk -> disk.state = DiskState.UP);
    beforeCommand =
        () -> {
          beforeCommand = () -> {};
          behindLink.forEach(disk -> disk.state = DiskState.OFFLINE);
          IntStream.range(0, 20).forEach(i -> write(1000 + i, random));
          behindLink.forEach(disk -> disk.state = atRelease);
        };
    rebalancer.pauseWhile(() -> true);

    rebalancer.moveOnce();
    assertThat(map.get().shardMoves()).isEmpty();
    if (atRelease == DiskState.OFFLINE) {
      behindLink.forEach(disk -> disk.state = DiskState.UP);
      rebalancer.moveOnce();
    }

    assertThat(rebalancer.status().movedShards()).isPositive();
    checkNothingLost();
  }

  @Test
  void handoff_disks_that_wait_for_their_end_allow_no_further_moves() throws Exception {
    open(60, new Random(4));
    var offline = List.of(disk(0), disk(1));
    offline.forEach(id -> cluster.disks.get(id).state = DiskState.OFFLINE);
    watch.update();
    offline.forEach(id -> cluster.disks.get(id).state = DiskState.UP);
    restart(
        new RebalanceConfig(
            1, 100, new RebalanceConfig.Internal(Duration.ofHours(1), Duration.ofSeconds(1))));
    rebalancer.moveOnce();
    assertThat(map.get().shardMoves()).as("they wait").isNotEmpty();
    var leaving = disk(3);
    assertThat(change(now -> Relocation.drain(now, List.of(leaving)))).isTrue();
    rebalancer.moveOnce();
    assertThat(map.get().movingCount()).isEqualTo(1);
  }

  private boolean isEmptyOnceBack(DiskId id) throws Exception {
    var disk = cluster.disks.get(id);
    disk.state = DiskState.UP;
    boolean empty = isEmpty(id);
    disk.state = DiskState.OFFLINE;
    return empty;
  }

  @Test
  void a_damaged_shard_is_reported_and_its_move_continues_after_the_repair() throws Exception {
    var random = new Random(2);
    open(random);
    IntStream.range(0, 40).forEach(i -> write(1000 + i, random));
    var leaving = disk(0);
    var key = cluster.disks.get(leaving).list(java.util.Optional.empty(), 1).getFirst().key();
    var stripe =
        stripes.stream()
            .filter(one -> one.key().stripe().equals(key.stripe()))
            .findFirst()
            .orElseThrow();
    cluster.disks.get(leaving).flip(key, 3);
    assertThat(change(now -> Relocation.drain(now, List.of(leaving)))).isTrue();
    for (int round = 0; round < 100 && reported.isEmpty(); round++) {
      rebalancer.moveOnce();
    }
    assertThat(reported.getFirst().shards().contains(key.shard())).isTrue();
    assertThat(isEmpty(leaving)).isFalse();
    // Repair writes the shard to its assigned disk.
    var assignedDisk = map.get().groups().get(key.group().value()).disks().get(key.shard());
    cluster
        .disks
        .get(assignedDisk)
        .put(MemoryCluster.label(stripe, key.shard()), stripe.shards().get(key.shard()));
    moveUntilIdle();
    assertThat(isEmpty(leaving)).isTrue();
  }

  @Test
  void any_history_of_drains_cancels_outages_and_restarts_loses_nothing() throws Exception {
    long firstSeed = Seeds.choose(815L);
    for (int history = 0; history < 20; history++) {
      long seed = firstSeed + history;
      var random = new Random(seed);
      stripes.clear();
      open(random);
      for (int move = 0; move < 60; move++) {
        var some = disk(random.nextInt(map.get().disks().size()));
        switch (random.nextInt(10)) {
          case 0 -> change(now -> Relocation.drain(now, List.of(some)));
          case 1 -> change(now -> Relocation.cancelDrain(now, List.of(some)));
          case 2 -> change(now -> Relocation.setBalancing(now, random.nextBoolean()));
          case 3 -> cluster.disks.get(some).state = DiskState.OFFLINE;
          case 4 -> cluster.disks.values().forEach(disk -> disk.state = DiskState.UP);
          case 5 -> restart();
          case 6, 7 -> write(1000 + move, random);
          case 8 -> watch.update();
          default -> rebalancer.moveOnce();
        }
        checkNothingLost();
      }
      cluster.disks.values().forEach(disk -> disk.state = DiskState.UP);
      moveUntilIdle();
      for (var leaving : map.get().draining()) {
        assertThat(isEmpty(leaving)).as("seed " + seed).isTrue();
      }
    }
  }
}
