package ninebark.deploy.simulation.consensus;

import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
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
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.metadata.raft.revert.DrivePositions;
import ninebark.metadata.ratis.HostedGroups;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.Failures;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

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
  Optional<HostedGroups> groups = Optional.empty();
  Optional<SelfRepairingIndex> index = Optional.empty();

  /**
   * The highest index that a log on this machine has ever had, even if the entry was never sent.
   */
  long highestIndex;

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

  /** Creates the activity of the running process, whose simulated time it reads. */
  Activity newActivity() {
    return schedule.hasIdlePeriod() ? new Activity(Schedule.SETTLING_TIME) : Activity.constant();
  }

  void start() {
    if (isWanted && !process.isAlive()) {
      schedule.log("{} starts", id);
      boot();
      process.start("main", this::serve);
    }
  }

  private void serve() {
    var mode =
        isFounder
            ? new ReplicaMode.InitialVoter(schedule.founders, id, Schedule.TRANSPORT)
            : new ReplicaMode.JoiningVoter(schedule.everyServer, id, Schedule.TRANSPORT);
    try {
      // The rows of the explorer need no memory of RocksDB.
      var opened =
          SelfRepairingIndex.open(
              folder,
              mode,
              schedule.limits,
              null,
              InstantSource.system(),
              new CompositeMeterRegistry(),
              this::panic,
              positions(),
              Optional.empty(),
              newActivity());
      index = Optional.of(opened);
      schedule.load.runAt(this, opened);
    } catch (IOException refused) {
      // A start may need the other replicas. One that keeps failing is found in the end.
      exit(refused);
    }
  }

  private DrivePositions positions() throws IOException {
    // Only a folder with an identity is written to.
    var disks = List.of(Files.createDirectories(disk.resolve("identity")).getParent());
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
    index.ifPresent(open ->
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

  /** Lets the followers on this machine stand for election at once. */
  void timeOut() {
    replicas
        .values()
        .forEach(replica ->
            process.start(
                "timeout",
                () -> {
                  try {
                    if (groups.isPresent()
                        && groups
                            .get()
                            .standAgainst(
                                replica.getMemberId().getGroupId(),
                                replica.getInfo().getCurrentTerm())) {
                      schedule.count("early timeouts");
                    }
                  } catch (IOException refused) {
                    schedule.log("{} does not stand: {}", id, refused);
                  }
                }));
  }

  /**
   * Repeats a client's entry many times at the leaders on this machine, so that their logs grow.
   */
  void flood() {
    replicas.forEach((group, replica) ->
        schedule
            .invariants(group)
            .newestCommands
            .filter(_ -> replica.getInfo().isLeader())
            .ifPresent(commands -> process.start("flood", () -> repeat(replica, commands))));
  }

  private void repeat(RaftServer.Division leader, ByteString commands) {
    var request =
        RaftClientRequest.newBuilder()
            .setClientId(ClientId.randomId())
            .setServerId(leader.getId())
            .setGroupId(leader.getMemberId().getGroupId())
            .setMessage(Message.valueOf(commands))
            .setType(RaftClientRequest.writeRequestType());
    schedule.count("floods");
    try {
      for (int call = schedule.random.nextInt(60); call > 0; call--) {
        var _ = leader.getRaftServer().submitClientRequestAsync(request.setCallId(call).build());
      }
    } catch (IOException refused) {
      schedule.log("{} takes no entries: {}", id, refused);
    }
  }

  void kill() {
    process.kill();
    index = Optional.empty();
    replicas.clear();
    groups = Optional.empty();
    schedule.network.killed(this);
    schedule.groups().forEach(group -> schedule.invariants(group).killed(this));
    try {
      drive.closeFiles();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  void cutPower() {
    kill();
    try {
      drive.cutPower();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  Path folderOf(UUID group) {
    return group.equals(Schedule.ROOT) ? folder : folder.resolve("partitions/" + group);
  }

  /** Returns true if a power cut would leave this entry in a file of the log. */
  boolean hasFsynced(UUID group, LogEntryProto entry) {
    try (var files =
        Files.newDirectoryStream(folderOf(group).resolve("log/" + group + "/current"))) {
      var bytes = entry.toByteString().toString(StandardCharsets.ISO_8859_1);
      for (var file : files) {
        if (Drive.isLog(file) && drive.fsyncedText(file).contains(bytes)) {
          return true;
        }
      }
      return false;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Returns true if the replica was no voter when its folder was created. */
  boolean isNewcomer(UUID group) {
    return Files.exists(folderOf(group).resolve("newcomer"));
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
            .map(its ->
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
