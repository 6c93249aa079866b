package ninebark.deploy.simulation.consensus;

import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import ninebark.metadata.Command;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Query;
import ninebark.metadata.Upgrade;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.storagenode.failure.Failures;

/**
 * Sets the index up from a gateway, and then changes it amid the faults. It either adds, removes
 * and replaces servers, or splits the index and moves the new partition between the servers.
 */
final class Operator {
  private interface Act {
    void run() throws IOException;
  }

  private final Schedule schedule;
  final boolean changesVoters;
  private PartitionedIndex index;
  private boolean isReady;
  private boolean isActive = true;
  private final CompletableFuture<Void> begun = new CompletableFuture<>();

  Operator(Schedule schedule) {
    this.schedule = schedule;
    changesVoters = schedule.random.nextInt(3) > 0;
  }

  /** Returns true when the index has its bucket and its partitions. */
  boolean isReady() {
    return isReady;
  }

  void beginChanges() {
    begun.complete(null);
  }

  void stop() {
    isActive = false;
  }

  void run() {
    insist(() ->
        index =
            PartitionedIndex.connect(
                schedule.everyServer,
                Schedule.TRANSPORT,
                schedule.limits,
                InstantSource.system(),
                new CompositeMeterRegistry(),
                schedule.gateway.newActivity()));
    schedule.load.run(schedule.gateway, index);
    long level = schedule.hasIdlePeriod() ? Query.ShareDemand.LEVEL : Upgrade.OLDEST_LEVEL;
    insist(() -> index.submit(new Command.RaiseFeatureLevel(level)));
    insist(() -> schedule.load.createBucket(index));
    if (schedule.isSplit) {
      var from = new KeyPosition(schedule.load.bucket.orElseThrow(), Load.KEYS.getLast());
      var replicas = schedule.founders.replicas().subList(0, schedule.splitReplicaCount());
      insist(() -> index.submit(new Command.SplitPartition(from, Schedule.PARTITION, replicas)));
    }
    isReady = true;
    begun.join();
    while (changesVoters && isActive) {
      var _ = attempt(schedule.isSplit ? this::movePartition : this::changeServers);
      schedule.sleep(Duration.ofMillis(schedule.random.nextInt(4000)));
    }
  }

  private void insist(Act act) {
    while (!attempt(act)) {
      schedule.sleep(Duration.ofMillis(100));
    }
  }

  private boolean attempt(Act act) {
    try {
      act.run();
      return true;
    } catch (IOException failure) {
      schedule.log("the operator's command failed: {}", Failures.describe(failure));
      return false;
    }
  }

  private void movePartition() throws IOException {
    var partition =
        index.partitions().getLast().query(new Query.ReadPartitionBounds()).own().orElseThrow();
    // As in a large cluster, the partition first shrinks to three replicas, one at a time.
    int count = partition.replicas().size();
    var servers = new ArrayList<>(count > 3 ? partition.replicas() : schedule.founders.replicas());
    Collections.shuffle(servers, schedule.random);
    var replicas = servers.subList(0, Math.max(3, count - 1));
    schedule.log("the partition moves to {}", replicas);
    index.submit(new Command.PlacePartition(partition, replicas));
  }

  private void changeServers() throws IOException {
    try (var voters = IndexVoters.connect(schedule.everyServer, Schedule.TRANSPORT)) {
      var current = voters.list().stream().map(IndexVoters.Voter::id).toList();
      var leaver = schedule.any(current);
      var joiner =
          schedule.servers.stream()
              .filter(each -> !schedule.invariants(Schedule.ROOT).wasVoter(each))
              .findFirst();
      if (current.size() > 3 && (current.size() > 4 || schedule.random.nextBoolean())) {
        schedule.log("the operator removes {}", leaver);
        voters.remove(leaver);
      } else if (joiner.isPresent()) {
        joiner.get().isWanted = true;
        joiner.get().start();
        schedule.sleep(Duration.ofSeconds(1));
        schedule.log("the operator adds {}", joiner.get());
        if (schedule.random.nextBoolean()) {
          voters.add(joiner.get().peer);
        } else {
          voters.replace(leaver, joiner.get().peer);
        }
      }
    }
  }

  void handOver() {
    var group = schedule.any(schedule.groups());
    var successor = schedule.any(List.copyOf(schedule.invariants(group).voters()));
    schedule.gateway.process.start(
        "hand-over",
        () ->
            attempt(() -> {
              try (var voters =
                  IndexVoters.connect(schedule.everyServer.of(group), Schedule.TRANSPORT)) {
                voters.transferLeadership(successor);
              }
            }));
  }
}
