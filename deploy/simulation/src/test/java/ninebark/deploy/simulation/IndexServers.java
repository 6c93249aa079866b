package ninebark.deploy.simulation;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import ninebark.metadata.ClockReadings;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.raft.client.SimulatedIndexClient;
import ninebark.metadata.state.PartitionState;
import ninebark.metadata.time.Timekeeper;
import ninebark.storagenode.record.Since;

/** The servers of an index. Each has a replica of all its partitions. */
final class IndexServers {
  private static final UUID FIRST = new UUID(0, 0);

  /** The clock of a tool, whose commands leave the time as it is. */
  private static final InstantSource NO_TIME = InstantSource.fixed(Instant.EPOCH);

  private static final Duration LEADER_TIMEOUT = Duration.ofMillis(1500);

  /** Time for which the replicas of a merged partition stay. */
  private static final Duration ENDED_TIME = Duration.ofMinutes(10);

  /** Few rows and long pauses, so that much happens while a split is not trimmed. */
  private static final int MAX_TRIMMED_ROWS = 40;

  private static final int MAX_TRIM_PAUSE_MILLIS = 10_000;

  private final Network network;
  private final Scheduler scheduler;
  private final ReplicatedLog.Fault fault;

  /** The logs of all partitions that ever existed, by their groups. */
  private final Map<UUID, ReplicatedLog> logs = new LinkedHashMap<>();

  /** Those that still have replicas. */
  private final Map<UUID, ReplicatedLog> running = new LinkedHashMap<>();

  /** The moment at which a merged partition was first found to be unused, by its group. */
  private final Map<UUID, Long> unusedNanos = new LinkedHashMap<>();

  IndexServers(Network network, List<Network.Host> hosts, ReplicatedLog.Fault fault) {
    this.network = network;
    this.fault = fault;
    scheduler = network.scheduler();
    add(FIRST, hosts, new MemoryRows(Since.FIRST));
  }

  private void add(UUID group, List<Network.Host> hosts, MemoryRows rows) {
    logs.put(group, new ReplicatedLog(this, network, hosts, rows, fault));
    running.put(group, logs.get(group));
  }

  ReplicatedLog first() {
    return logs.get(FIRST);
  }

  List<ReplicatedLog> logs() {
    return List.copyOf(running.values());
  }

  List<Network.Host> hosts() {
    return first().hosts();
  }

  /** Creates the partition that was just split from these rows, unless another replica has. */
  void split(MemoryRows rows, List<Network.Host> hosts) {
    var copy = rows.newPartition();
    var group = PartitionState.boundsOf(copy).own().orElseThrow().group();
    if (!logs.containsKey(group)) {
      add(group, hosts, copy);
    }
  }

  /** Starts a server in the new process of its host. */
  void start(Network.Host host) {

    logs().forEach(log -> log.on(host).ifPresent(ReplicatedLog.Replica::restart));
    host.run("partitions", () -> maintain(host));
  }

  /** Trims the partitions that a server leads, and removes those that were merged. */
  private void maintain(Network.Host host) throws InterruptedException {
    var clients = new LinkedHashMap<ReplicatedLog, Index>();
    while (true) {
      Thread.sleep(scheduler.random().nextInt(MAX_TRIM_PAUSE_MILLIS));
      removeMerged();
      for (var log : logs()) {
        if (log.leader().host == host && !log.leader().isTrimmed()) {
          var trim = new Command.TrimPartition(1 + scheduler.random().nextInt(MAX_TRIMMED_ROWS));
          try {
            var _ =
                clients
                    .computeIfAbsent(log, _ -> new SimulatedIndexClient(leader(host, log), NO_TIME))
                    .submit(trim);
          } catch (IOException leaderHasChanged) {
            // The next leader goes on.
          }
        }
      }
    }
  }

  private void removeMerged() {
    for (var group : List.copyOf(running.keySet())) {
      if (logs.get(group).leader().bounds().hasEnded() && !isNamed(group)) {
        long since = unusedNanos.computeIfAbsent(group, _ -> scheduler.nanoTime());
        if (scheduler.nanoTime() - since > ENDED_TIME.toNanos()) {
          running.remove(group).remove();
        }
      }
    }
  }

  private boolean isNamed(UUID group) {
    return logs().stream()
        .flatMap(log -> log.leader().bounds().next().stream())
        .anyMatch(next -> next.group().equals(group));
  }

  /** Adds a server with a replica of each partition, which is off. */
  void join(Network.Host host) {
    logs().forEach(log -> log.join(host));
  }

  /** Removes a server if another server has taken its place; returns false until then. */
  boolean leave(Network.Host left, Network.Host joined) {
    boolean isReplaced = logs().stream().allMatch(log -> log.isReplaced(left, joined));
    if (isReplaced) {
      logs().forEach(log -> log.leave(left));
    }
    return isReplaced;
  }

  /** Returns the clocks of the servers as a process of a host reads them. */
  Timekeeper.Peers clocks(Network.Host host) {
    return new Timekeeper.Peers() {
      @Override
      public String self() {
        return host.toString();
      }

      @Override
      public ClockReadings read() {
        var requests = new LinkedHashMap<Network.Host, CompletableFuture<byte[]>>();
        hosts()
            .forEach(server ->
                requests.put(
                    server,
                    network.request(
                        host, server, LEADER_TIMEOUT, response -> response.complete(new byte[0]))));
        int voterCount = requests.size();
        requests
            .values()
            .removeIf(request -> request.handle((_, failure) -> failure != null).join());
        var readings = new LinkedHashMap<String, Long>();
        requests
            .keySet()
            .forEach(server ->
                readings.put(
                    server.toString(),
                    scheduler.trueMillis() + server.process().clockErrorMillis()));
        return new ClockReadings(readings, voterCount);
      }

      /** The simulated log chooses its leaders without regard to their clocks. */
      @Override
      public void handOver(List<String> successors) {}
    };
  }

  /** Returns the index as a tool on a host uses it. */
  Index client(Network.Host host) {
    return client(host, NO_TIME);
  }

  /** Returns the index as a gateway with this clock uses it. */
  Index client(Network.Host host, InstantSource clock) {
    return SimulatedIndexClient.partitioned(
        leader(host, first()), group -> leader(host, logs.get(group)), clock);
  }

  private SimulatedIndexClient.Leader leader(Network.Host host, ReplicatedLog log) {
    return new SimulatedIndexClient.Leader() {
      @Override
      public CompletableFuture<byte[]> propose(byte[] entry) {
        var leader = log.leader();
        return network.request(
            host, leader.host, LEADER_TIMEOUT, response -> log.propose(leader, entry, response));
      }

      @Override
      public CompletableFuture<byte[]> query(byte[] query) {
        var reader = log.reader();
        return network.request(
            host, reader.host, LEADER_TIMEOUT, response -> log.query(reader, query, response));
      }
    };
  }

  /** Returns true if the index was ever split. */
  boolean wasSplit() {
    return logs.size() > 1;
  }

  @Override
  public String toString() {
    long merges = logs.values().stream().filter(log -> log.leader().bounds().hasEnded()).count();
    return "%d splits, %d merges".formatted(logs.size() - 1, merges);
  }
}
