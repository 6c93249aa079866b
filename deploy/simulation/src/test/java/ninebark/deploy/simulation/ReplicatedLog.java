package ninebark.deploy.simulation;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.message.OutcomeFormat;
import ninebark.metadata.message.OutcomeFormat.EntryOutcome;
import ninebark.metadata.message.QueryBatchFormat;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.raft.storage.MemoryQueries;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.IndexStateMachine;
import ninebark.metadata.state.PartitionState;
import ninebark.metadata.state.StateHash;

/**
 * The log of one partition with the promises of Raft, in the place of Ratis, and replicas that
 * apply it with the real state machine. Their rows are in memory instead of RocksDB.
 *
 * <p>Promises: a majority must be connected to commit; an entry with an outcome is never lost; a
 * leader answers a query only with all entries that were committed before it. Everything else may
 * happen: entries without an outcome are committed at once, later or never, and replicas lag.
 */
final class ReplicatedLog {
  private static final int SNAPSHOT_ENTRIES = 300;

  /** One of so many entries is lost by {@link Fault#EARLY_ACKNOWLEDGEMENT}. */
  private static final int LOST_PART = 500;

  private static final int FREQUENTLY_LOST_PART = 5;

  /** Frequent losses spare the creation of buckets, so that the checks of data must find them. */
  private static final Duration SET_UP = Duration.ofSeconds(15);

  private static final Duration ELECTION = Duration.ofMillis(1200);

  /** A broken promise, to test whether the simulation finds it. */
  enum Fault {
    NONE,
    /** A former leader answers queries without asking the others. */
    STALE_READS,
    /** A few entries are acknowledged although the log lacks them. */
    EARLY_ACKNOWLEDGEMENT,
    /** So many acknowledged entries are lost that any history soon shows it. */
    FREQUENT_EARLY_ACKNOWLEDGEMENT,
    /** A replica lacks the first entry after a snapshot of another replica. */
    INCOMPLETE_SNAPSHOT
  }

  /** One replica; its snapshot survives the process. */
  final class Replica {
    final Network.Host host;
    private MemoryRows rows;
    private long applied;
    private MemoryRows snapshot;
    private long snapshotIndex;
    private boolean isApplying;
    private final List<Waiter> waiters = new ArrayList<>();

    /** Responses to queries since the last change of the rows. Background tasks repeat many. */
    private final Map<ByteBuffer, byte[]> responses = new HashMap<>();

    Replica(Network.Host host, MemoryRows first) {
      this.host = host;
      snapshot = first;
      rows = first.copy();
    }

    /** Starts again from the snapshot, and then applies the log. */
    void restart() {
      responses.clear();
      rows = snapshot.copy();
      applied = snapshotIndex;
      waiters.clear();
      isApplying = false;
      applyLater();
    }

    private void applyLater() {
      if (!isApplying && applied < committed() && host.isUp()) {
        isApplying = true;
        var process = host.process();
        // Followers lag, sometimes for long.
        int lag = this == leader ? 200 : scheduler.random().nextInt(20) == 0 ? 3_000_000 : 5_000;
        scheduler.after(
            Duration.ofNanos(1000L * scheduler.random().nextInt(lag)),
            () -> {
              if (host.process() == process && process.isAlive()) {
                isApplying = false;
                applySome();
                applyLater();
              }
            });
      }
    }

    private void applySome() {
      if (applied < firstIndex - 1) {
        // The entries are gone: the replica gets the snapshot of another replica.
        rows = newestSnapshot.copy();
        applied = newestSnapshotIndex;
        if (fault == Fault.INCOMPLETE_SNAPSHOT) {
          applied++;
        }
        responses.clear();
        // The outcomes of skipped entries are unknown here.
        var skipped = List.copyOf(waiters);
        waiters.clear();
        skipped.forEach(
            waiter -> waiter.response.completeExceptionally(new IOException("got a snapshot")));
      }
      int count = 1 + scheduler.random().nextInt(20);
      while (applied < committed() && count-- > 0) {
        applied++;
        var evaluated = entries.get((int) (applied - firstIndex)).evaluate(rows);
        if (evaluated instanceof IndexStateMachine.Outcome.Evaluated(var _, var changes, var _)) {
          rows.write(changes);
          responses.clear();
          if (changes.isChanged(Family.SYSTEM, RowKeys.SPLIT)) {
            servers.split(rows, hosts());
          }
        }
        var due = waiters.stream().filter(waiter -> waiter.index == applied).toList();
        waiters.removeAll(due);
        due.forEach(waiter -> waiter.response.complete(waiter.result.apply(outcome(evaluated))));
      }
      if (applied - snapshotIndex >= SNAPSHOT_ENTRIES) {
        snapshot = rows.copy();
        snapshotIndex = applied;
        trim(snapshot, snapshotIndex);
      }
    }

    /** Completes a response when an entry is applied. */
    private void await(
        long index, CompletableFuture<byte[]> response, Function<EntryOutcome, byte[]> result) {
      if (applied >= index) {
        response.complete(result.apply(new EntryOutcome.RepliesExpired()));
      } else {
        waiters.add(new Waiter(index, response, result));
        applyLater();
      }
    }

    /** Returns the rows; empty if they lack an entry that is committed. */
    Optional<MemoryRows> rowsIfCurrent() {
      return Optional.of(rows).filter(_ -> applied >= committed());
    }

    PartitionBounds bounds() {
      return PartitionState.boundsOf(rows);
    }

    boolean isTrimmed() {
      return PartitionState.isTrimmed(rows);
    }

    String stateHash() {
      return StateHash.of(rows);
    }

    long applied() {
      return applied;
    }
  }

  private record Waiter(
      long index, CompletableFuture<byte[]> response, Function<EntryOutcome, byte[]> result) {}

  /** A committed entry. */
  private final class Entry {
    private final byte[] bytes;
    private Optional<IndexStateMachine.Outcome> outcome = Optional.empty();

    Entry(byte[] bytes) {
      this.bytes = bytes;
    }

    /** Evaluates the entry, or takes the outcome that another replica had. */
    IndexStateMachine.Outcome evaluate(MemoryRows rows) {
      if (isEvaluatedByAll || outcome.isEmpty()) {
        outcome = Optional.of(ReplicatedLog.evaluate(bytes, rows));
      }
      return outcome.get();
    }
  }

  private static IndexStateMachine.Outcome evaluate(byte[] entry, MemoryRows rows) {
    return MemoryIndex.evaluateStrictly(EntryFormat.decode(entry), rows);
  }

  private static EntryOutcome outcome(IndexStateMachine.Outcome evaluated) {
    return switch (evaluated) {
      case IndexStateMachine.Outcome.Evaluated(var replies, var _, var _) ->
          new EntryOutcome.Replies(replies, 0, 0);
      case IndexStateMachine.Outcome.RepliesExpired() -> new EntryOutcome.RepliesExpired();
    };
  }

  private final Scheduler scheduler;
  private final Network network;
  private final Fault fault;
  private final IndexServers servers;
  private final List<Replica> replicas = new ArrayList<>();
  private final List<Entry> entries = new ArrayList<>();

  /** In a few simulations, each replica evaluates all entries, to find differences. */
  private final boolean isEvaluatedByAll;

  private long firstIndex = 1;

  /** Replaces the entries before the first one, also after its replica has left. */
  private MemoryRows newestSnapshot;

  private long newestSnapshotIndex;

  /** The replica that a majority has elected; it may not be able to reach them any more. */
  private Replica leader;

  private Optional<Replica> formerLeader = Optional.empty();
  private boolean isRemoved;

  /**
   * @param rows those before the first entry
   */
  ReplicatedLog(
      IndexServers servers,
      Network network,
      List<Network.Host> hosts,
      MemoryRows rows,
      Fault fault) {
    this.servers = servers;
    this.network = network;
    this.fault = fault;
    scheduler = network.scheduler();
    isEvaluatedByAll = scheduler.random().nextInt(8) == 0;
    newestSnapshot = rows;
    hosts.forEach(host -> replicas.add(new Replica(host, rows)));
    leader = replicas.get(scheduler.random().nextInt(replicas.size()));
    scheduler.after(ELECTION, this::watchLeader);
  }

  /** Adds a replica, which gets its state from the others. */
  void join(Network.Host host) {
    var joined = new Replica(host, newestSnapshot);
    joined.snapshotIndex = newestSnapshotIndex;
    replicas.add(joined);
    joined.restart();
  }

  /** Returns true if a replica can be removed, because another replica has taken its place. */
  boolean isReplaced(Network.Host left, Network.Host joined) {
    if (leader.host == left) {
      elect();
    }
    return leader.host != left
        && hasMajority(leader)
        && on(joined).orElseThrow().applied >= committed();
  }

  void leave(Network.Host host) {
    replicas.removeIf(replica -> replica.host == host);
  }

  /** Removes all replicas, as after a merge. */
  void remove() {
    isRemoved = true;
  }

  List<Replica> replicas() {
    return replicas;
  }

  List<Network.Host> hosts() {
    return replicas.stream().map(replica -> replica.host).toList();
  }

  Optional<Replica> on(Network.Host host) {
    return replicas.stream().filter(replica -> replica.host == host).findFirst();
  }

  long committed() {
    return firstIndex - 1 + entries.size();
  }

  private void trim(MemoryRows snapshot, long index) {
    if (index > newestSnapshotIndex) {
      newestSnapshot = snapshot;
      newestSnapshotIndex = index;
    }
    long keepFrom = newestSnapshotIndex - 100;
    while (firstIndex < keepFrom) {
      entries.removeFirst();
      firstIndex++;
    }
  }

  private boolean hasMajority(Replica candidate) {
    return !isRemoved
        && candidate.host.isUp()
        && replicas.stream()
                .filter(other ->
                    other == candidate
                        || (other.host.isUp()
                            && network.connects(candidate.host, other.host)
                            && network.connects(other.host, candidate.host)))
                .count()
            > replicas.size() / 2;
  }

  private void watchLeader() {
    if (!hasMajority(leader)) {
      elect();
    }
    if (!isRemoved) {
      scheduler.after(ELECTION, this::watchLeader);
    }
  }

  /** Another replica takes over, if one can. */
  void elect() {
    var able = replicas.stream().filter(one -> one != leader && hasMajority(one)).toList();
    if (!able.isEmpty()) {
      formerLeader = Optional.of(leader);
      leader = able.get(scheduler.random().nextInt(able.size()));
    }
  }

  /** Returns the replica that clients find when they ask for the leader. */
  Replica leader() {
    return leader;
  }

  /** Returns the replica that gets queries. Clients stay with a former leader while it answers. */
  Replica reader() {
    return formerLeader
        .filter(former -> fault == Fault.STALE_READS && former.host.isUp())
        .orElse(leader);
  }

  /** Handles a proposed entry on the host of a replica. */
  void propose(Replica self, byte[] entry, CompletableFuture<byte[]> response) {
    if (isFollower(self, response)) {
      return;
    }
    after(
        self,
        200 + scheduler.random().nextInt(2000),
        () -> {
          if (losesEntry()) {
            response.complete(OutcomeFormat.encode(outcome(evaluate(entry, self.rows))));
          } else if (self != leader || !hasMajority(self)) {
            // The entry may survive in the logs of the others.
            if (scheduler.random().nextBoolean()) {
              scheduler.after(
                  Duration.ofMillis(scheduler.random().nextInt(3000)), () -> commit(entry));
            }
            response.completeExceptionally(new IOException("the leader has changed"));
          } else {
            self.await(commit(entry), response, OutcomeFormat::encode);
          }
        });
  }

  private boolean losesEntry() {
    return switch (fault) {
      case EARLY_ACKNOWLEDGEMENT -> scheduler.random().nextInt(LOST_PART) == 0;
      case FREQUENT_EARLY_ACKNOWLEDGEMENT ->
          scheduler.elapsed().compareTo(SET_UP) > 0
              && scheduler.random().nextInt(FREQUENTLY_LOST_PART) == 0;
      case NONE, STALE_READS, INCOMPLETE_SNAPSHOT -> false;
    };
  }

  private long commit(byte[] entry) {
    entries.add(new Entry(entry));
    replicas.forEach(Replica::applyLater);
    return committed();
  }

  /** Handles queries on the host of a replica. */
  void query(Replica self, byte[] message, CompletableFuture<byte[]> response) {
    if (fault == Fault.STALE_READS) {
      response.complete(respond(self, message));
      return;
    }
    if (isFollower(self, response)) {
      return;
    }
    long needed = committed();
    after(
        self,
        100 + scheduler.random().nextInt(300),
        () -> {
          if (!isFollower(self, response)) {
            self.await(
                needed,
                response,
                // Other partitions respond with settings, which change without their rows.
                _ ->
                    this != servers.first()
                        ? respond(self, message)
                        : self.responses
                            .computeIfAbsent(ByteBuffer.wrap(message), _ -> respond(self, message))
                            .clone());
          }
        });
  }

  private void after(Replica self, int micros, Runnable event) {
    var process = self.host.process();
    scheduler.after(Duration.ofNanos(1000L * micros), () -> process.run(event));
  }

  private byte[] respond(Replica self, byte[] message) {
    var queries =
        new MemoryQueries(
            self.rows, () -> servers.first().on(self.host).flatMap(Replica::rowsIfCurrent));
    try {
      if (!QueryBatchFormat.isBatch(message)) {
        return queries.respond(QueryFormat.decode(message));
      }
      var responses = new ArrayList<byte[]>();
      for (var query : QueryBatchFormat.decode(message)) {
        responses.add(queries.respond(QueryFormat.decode(query)));
      }
      return QueryBatchFormat.encode(responses);
    } catch (IOException damaged) {
      throw new IllegalStateException("a query cannot be read", damaged);
    }
  }

  /** Refuses a request if the replica does not lead. */
  private boolean isFollower(Replica self, CompletableFuture<byte[]> response) {
    boolean leads = self == leader && hasMajority(self);
    if (!leads) {
      response.completeExceptionally(new IOException("replica " + self.host + " does not lead"));
    }
    return !leads;
  }
}
