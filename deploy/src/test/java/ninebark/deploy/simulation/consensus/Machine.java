package ninebark.deploy.simulation.consensus;

import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import ninebark.deploy.simulation.SimulatedProcess;
import ninebark.metadata.raft.DrivePositions;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.ReplicaMembership;
import ninebark.metadata.raft.SelfRepairingIndex;
import ninebark.storagenode.failure.Failures;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;

/** A machine with a drive and at most one process, which a service manager restarts. */
final class Machine {
  static final int FIRST_PORT = 7000;

  final String id;
  final IndexPeer peer;
  final Drive drive;
  final Path folder;

  /** A data drive, which is not reverted with the folder. */
  final Path disk;

  /** The replicas that Ratis has started in this process, by their group. */
  final Map<UUID, RaftServer.Division> replicas = new TreeMap<>();

  private final Schedule schedule;
  SimulatedProcess process;
  Optional<SelfRepairingIndex> index = Optional.empty();

  /** False for a machine that joins later, or has lost its folder. */
  boolean isFounder;

  /** False while the machine must stay off. */
  boolean isWanted;

  /** Why the process ended last, if it ended by itself. */
  private String exit = "";

  Machine(Schedule schedule, int number, Path root) {
    this.schedule = schedule;
    id = Character.toString('a' + number);
    peer = new IndexPeer(id, "127.0.0.1", FIRST_PORT + number, id);
    drive = new Drive(schedule);
    folder = root.resolve(id).resolve("index");
    disk = root.resolve(id).resolve("disk");
    process = new SimulatedProcess(schedule.scheduler, id);
    process.kill();
  }

  void boot() {
    process = new SimulatedProcess(schedule.scheduler, id);
  }

  void start() {
    if (isWanted && !process.isAlive()) {
      schedule.log("{} starts", id);
      boot();
      process.start("main", this::serve);
    }
  }

  private void serve() {
    var membership =
        isFounder
            ? new ReplicaMembership.InitialMember(schedule.founders, id, Schedule.TRANSPORT)
            : new ReplicaMembership.JoiningMember(schedule.everyServer, id, Schedule.TRANSPORT);
    try {
      // The rows of the explorer need no memory of RocksDB.
      var opened =
          SelfRepairingIndex.open(
              folder,
              membership,
              schedule.limits,
              null,
              InstantSource.system(),
              new CompositeMeterRegistry(),
              this::panic,
              positions());
      index = Optional.of(opened);
      schedule.load.runAt(this, opened);
    } catch (IOException refused) {
      // A start may need the other replicas. One that keeps failing is found in the end.
      exit(refused);
    }
  }

  private DrivePositions positions() throws IOException {
    var disks = List.of(Files.createDirectories(disk));
    try {
      var constructor =
          DrivePositions.class.getDeclaredConstructor(Supplier.class, Predicate.class);
      constructor.setAccessible(true);
      return constructor.newInstance((Supplier<List<Path>>) () -> disks, (Predicate<?>) _ -> false);
    } catch (ReflectiveOperationException changed) {
      throw new IllegalStateException(changed);
    }
  }

  private void panic(Throwable failure) {
    if (drive.health != Drive.Health.FULL) {
      schedule.fail(id + " ends its process: " + Failures.describe(failure)).initCause(failure);
    }
    exit(failure);
  }

  private void exit(Throwable failure) {
    schedule.log("{} exits", id, failure);
    exit = Failures.describe(failure);
    kill();
    schedule.after(Duration.ofSeconds(1), this::start);
    // A thread of a killed process never wakes.
    schedule.sleep(Duration.ZERO);
  }

  /** Closes the replicas in good order, and starts a new process. */
  void restart() {
    index.ifPresent(
        open ->
            process.start(
                "stop",
                () -> {
                  try {
                    open.resign(Duration.ofSeconds(schedule.random.nextInt(3)));
                    open.close();
                    exit(new IOException("stopped"));
                  } catch (IOException failure) {
                    exit(failure);
                  }
                }));
    index = Optional.empty();
  }

  void kill() {
    process.kill();
    index = Optional.empty();
    replicas.clear();
    schedule.network.killed(this);
    try {
      drive.closeFiles();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  Path folderOf(UUID group) {
    return group.equals(Schedule.ROOT) ? folder : folder.resolve("partitions/" + group);
  }

  boolean isResyncing(UUID group) {
    return Files.exists(folderOf(group).resolve("resync"));
  }

  Optional<DivisionInfo> info(UUID group) {
    return Optional.ofNullable(replicas.get(group)).map(RaftServer.Division::getInfo);
  }

  long appliedIndex(UUID group) {
    return Optional.ofNullable(replicas.get(group))
        .map(replica -> replica.getStateMachine().getLastAppliedTermIndex().getIndex())
        .orElse(-1L);
  }

  String describe(UUID group) {
    return id
        + ": "
        + info(group)
            .map(
                its ->
                    "%s %s, term %d, applied %d"
                        .formatted(
                            its.getLifeCycleState(),
                            its.getCurrentRole(),
                            its.getCurrentTerm(),
                            appliedIndex(group)))
            .orElse("no replica " + exit)
        + (isResyncing(group) ? ", resyncs" : "")
        + (index.isEmpty() ? ", not open" : "");
  }

  @Override
  public String toString() {
    return id;
  }
}
