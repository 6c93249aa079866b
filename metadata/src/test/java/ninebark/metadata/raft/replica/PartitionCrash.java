package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.Partitions.Step;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.file.Folders;

/**
 * A crash during a split, merge or move, with Ratis and RocksDB, while clients read and write.
 *
 * <p>No acknowledged write may be lost. The index must work as soon as a majority with its files
 * runs, and in the end the change must be finished on equal replicas.
 *
 * @param step after which servers crash; empty after the change, and writes that follow it
 * @param oneIsAway true if the server {@link Role#OTHER} stops before the change
 * @param lost the crashed server that loses the folders of its data partitions
 * @param last the server that returns last
 */
record PartitionCrash(
    Change change,
    Optional<Step> step,
    boolean oneIsAway,
    List<Role> crashed,
    Optional<Role> lost,
    Role last) {
  /** Small log files are copied quickly. */
  private static final IndexLimits LIMITS =
      IndexLimits.DEFAULT.withSnapshots(100_000, 64 << 20, 100, 1 << 20);

  private static final Duration PATIENCE = Duration.ofSeconds(Integer.getInteger("patience", 300));

  /** Time in which a wrong majority would elect a leader. A slow machine can only miss a bug. */
  static final Duration ELECTION_TIME = Duration.ofSeconds(6);

  enum Change {
    SPLIT(Step.APPLIED, Step.STARTED),
    MERGE(Step.ENDED, Step.TAKEN),
    /** The leader's replica moves to a fourth server. */
    MOVE(Step.PLACED, Step.LEFT);

    @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
    final List<Step> steps;

    Change(Step first, Step last) {
      steps = List.copyOf(EnumSet.range(first, last));
    }
  }

  /** A server's role in the partition when the change begins. */
  enum Role {
    LEADER,
    FOLLOWER,
    /** The second follower. If it is away, it was the leader before, so that the term is new. */
    OTHER,
    /** The server that gets the replica of a move. */
    JOINER
  }

  /** Returns every choice of step, absent server, crashed servers, lost folder and last return. */
  static List<PartitionCrash> all() {
    var all = new ArrayList<PartitionCrash>();
    for (var change : Change.values()) {
      for (var step : anyOrNone(change.steps)) {
        for (boolean oneIsAway : List.of(false, true)) {
          var running = new ArrayList<>(List.of(Role.values()));
          running.removeIf(role -> role == Role.JOINER && change != Change.MOVE);
          running.removeIf(role -> role == Role.OTHER && oneIsAway);
          for (var crashed : subsets(running)) {
            for (var lost : anyOrNone(crashed)) {
              for (var last : down(crashed, oneIsAway)) {
                all.add(new PartitionCrash(change, step, oneIsAway, crashed, lost, last));
              }
            }
          }
        }
      }
    }
    return all;
  }

  private static <T> List<Optional<T>> anyOrNone(List<T> choices) {
    return Stream.concat(choices.stream().map(Optional::of), Stream.of(Optional.<T>empty()))
        .toList();
  }

  /** Returns the subsets that are not empty. */
  private static List<List<Role>> subsets(List<Role> roles) {
    return Stream.iterate(1, bits -> bits < 1 << roles.size(), bits -> bits + 1)
        .map(bits -> roles.stream().filter(each -> (bits >> roles.indexOf(each) & 1) == 1).toList())
        .toList();
  }

  private static List<Role> down(List<Role> crashed, boolean oneIsAway) {
    return oneIsAway ? Stream.concat(crashed.stream(), Stream.of(Role.OTHER)).toList() : crashed;
  }

  /** Returns true if the index must work while only the last server is missing. */
  private boolean worksWithoutLast() {
    // An interrupted move needs a majority of both the old and the new voters.
    boolean hasMajority =
        change != Change.MOVE || step.isEmpty() || (oneIsAway && last == Role.OTHER);
    return hasMajority && lost.orElse(last) == last;
  }

  void run(Path folder, long seed) throws Exception {
    try (var servers = new TestGroup(folder, change == Change.MOVE ? 4 : 3, LIMITS)) {
      new Run(this, servers).run(seed);
      assertThat(servers.panics).isEmpty();
    }
  }

  private static final class Run {
    private final PartitionCrash crash;
    private final TestGroup servers;
    private final UUID second = UUID.randomUUID();
    private final AtomicInteger arrivals = new AtomicInteger();
    private final CompletableFuture<Void> copied = new CompletableFuture<>();
    private volatile boolean isArmed;

    /** The servers in the order of {@link Role}. */
    private final List<String> ids = new ArrayList<>();

    private PartitionedIndex client;
    private BucketId bucket;

    Run(PartitionCrash crash, TestGroup servers) {
      this.crash = crash;
      this.servers = servers;
      servers.group.peers().forEach(peer -> ids.add(peer.id()));
      servers.splits =
          step -> {
            if (isArmed && crash.step.equals(Optional.of(step))) {
              arrivals.incrementAndGet();
              copied.join();
            }
          };
    }

    void run(long seed) throws Exception {
      servers.startAll();
      client =
          PartitionedIndex.connect(
              servers.group,
              TestGroup.PLAINTEXT,
              LIMITS.withSubmitTimeout(PATIENCE),
              InstantSource.system(),
              new SimpleMeterRegistry());
      try (var index = client) {
        bucket = GroupTest.bucket(index).id();
        prepare();
        // One register on each side of the split.
        var load = new RegisterLoad(seed, List.of(index, index), bucket, 2, 40);
        try (load) {
          load.untilAllWritten(System.nanoTime());
          isArmed = true;
          var changing = Thread.ofPlatform().start(() -> load.run(this::change));
          crashAtStep(load);
          restart(load);
          changing.join();
          load.untilAllWritten(System.nanoTime());
        } finally {
          copied.complete(null);
        }
        load.check(index);
        await("the end of the change", this::isFinished);
        await("equal replicas", this::areEqual);
      }
    }

    /** Creates the partition of a merge or move, and gives the servers their roles. */
    private void prepare() throws Exception {
      if (crash.change != Change.SPLIT) {
        split();
        await("three replicas", () -> holders().size() == 3 && use().voters().isComplete());
      }
      if (crash.change == Change.MERGE) {
        await(
            "trimmed rows",
            () -> use().isTrimmed() && client.query(new Query.MeasurePartition()).isTrimmed());
      }
      if (crash.oneIsAway) {
        assignLeader(Role.OTHER);
        servers.stop(id(Role.OTHER));
      }
      assignLeader(Role.LEADER);
    }

    private void assignLeader(Role role) throws IOException {
      Collections.swap(ids, role.ordinal(), ids.indexOf(use().voters().leader()));
    }

    private String id(Role role) {
      return ids.get(role.ordinal());
    }

    private List<Partition.Replica> replicas(Role... roles) {
      var named = Stream.of(roles).map(this::id).toList();
      return servers.group.replicas().stream().filter(each -> named.contains(each.id())).toList();
    }

    private Index lastPartition() throws IOException {
      return client.partitions().getLast();
    }

    private PartitionUse use() throws IOException {
      return lastPartition().query(new Query.MeasurePartition());
    }

    private Reply split() throws IOException {
      var from = new KeyPosition(bucket, RegisterLoad.key(1));
      return client.submit(
          new Command.SplitPartition(
              from, second, replicas(Role.LEADER, Role.FOLLOWER, Role.OTHER)));
    }

    private void change() throws IOException {
      Reply reply =
          switch (crash.change) {
            case SPLIT -> split();
            case MERGE -> client.submit(new Command.EndPartition(second));
            case MOVE ->
                client.submit(
                    new Command.PlacePartition(
                        lastPartition().query(new Query.ReadPartitionBounds()).own().orElseThrow(),
                        replicas(Role.FOLLOWER, Role.OTHER, Role.JOINER)));
          };
      assertThat(reply)
          .isInstanceOfAny(
              Reply.SplitPartition.Split.class, Reply.EndPartition.Ended.class, Reply.Done.class);
    }

    private void crashAtStep(RegisterLoad load) throws Exception {
      if (crash.step.filter(step -> step.compareTo(Step.PLACED) > 0).isPresent()) {
        // Only one server takes these steps, and a new leader may find its step done.
        await("the step", () -> arrivals.get() > 0 || isFinished());
      } else if (crash.step.isPresent()) {
        await("the step on a majority", () -> arrivals.get() >= 2);
      } else {
        await("the end of the change", this::isFinished);
        load.untilAllWritten(System.nanoTime());
      }
      servers.crash(crash.crashed.stream().map(this::id).toList(), () -> copied.complete(null));
      if (crash.lost.isPresent()) {
        Folders.delete(servers.folderOf(id(crash.lost.get())).resolve("partitions"));
      }
    }

    private void restart(RegisterLoad load) throws Exception {
      for (var role : down(crash.crashed, crash.oneIsAway)) {
        if (role != crash.last) {
          servers.start(id(role));
        }
      }
      long moment = System.nanoTime();
      if (crash.worksWithoutLast()) {
        await("writes without the last server", () -> load.areAllWritten(moment));
      } else {
        var deadline = Deadline.after(ELECTION_TIME);
        await("time for an election", () -> load.areAllWritten(moment) || deadline.left().isZero());
      }
      servers.start(id(crash.last));
    }

    /** Returns true if the change is finished on all running servers. */
    private boolean isFinished() throws IOException {
      if (crash.change == Change.MERGE) {
        return client.partitions().size() == 1;
      }
      var wanted = new HashSet<>(ids);
      if (crash.change == Change.MOVE) {
        wanted.remove(id(Role.LEADER));
        var left = servers.folderOf(id(Role.LEADER)).resolve("partitions/" + second);
        if (Files.exists(left)) {
          return false;
        }
      }
      return wanted.stream().allMatch(id -> servers.replica(id) == null || holders().contains(id))
          && use().voters().all().equals(wanted);
    }

    /** Returns the running servers with a healthy replica of the second partition. */
    private List<String> holders() {
      return ids.stream()
          .filter(id -> servers.replica(id) != null && !servers.replica(id).others().isEmpty())
          .toList();
    }

    private boolean areEqual() {
      var roots = servers.replicas().stream().map(RaftIndex::stateHash);
      var seconds = holders().stream().map(id -> servers.replica(id).stateHashes());
      // A partition that was merged away needs no replicas.
      return roots.distinct().count() == 1
          && (crash.change == Change.MERGE || seconds.distinct().count() == 1);
    }

    private static void await(String description, Callable<Boolean> condition) throws Exception {
      // Most conditions query the index.
      TestGroup.await(
          PATIENCE, Duration.ofMillis(200), description, () -> condition.call() ? true : null);
    }
  }
}
