package ninebark.metadata.raft.replica;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.fixture.JvmOptions;
import ninebark.storagenode.shard.RocksMemory;

/**
 * A replica in a separate process that tests can kill and pause; and the main method of that
 * process.
 */
public final class ReplicaProcess {
  static final IndexLimits CONFIG = IndexLimits.DEFAULT.withSnapshots(2_000, 1 << 20, 500, 1 << 20);

  private final Process process;
  private final BufferedReader lines;

  private ReplicaProcess(Process process) {
    this.process = process;
    this.lines =
        new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
  }

  /** Starts an initial voter. Returns before the replica has started. */
  public static ReplicaProcess start(Path place, IndexGroup group, String replicaId)
      throws IOException {
    return start(place, group, replicaId, "initial");
  }

  /** Starts an initial voter that takes snapshots as rarely as a server does. */
  public static ReplicaProcess startWithDefaults(Path place, IndexGroup group, String replicaId)
      throws IOException {
    return start(place, group, replicaId, "defaults");
  }

  /** Starts a replica that waits until it is added. */
  public static ReplicaProcess startJoining(Path place, IndexGroup group, String replicaId)
      throws IOException {
    return start(place, group, replicaId, "joining");
  }

  private static ReplicaProcess start(Path place, IndexGroup group, String replicaId, String mode)
      throws IOException {
    var command =
        new ArrayList<String>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-XX:TieredStopAtLevel=1",
                JvmOptions.ECONOMICAL,
                "-Xmx192m",
                "-Dlogback.configurationFile="
                    + System.getProperty("replica.log", "logback-test.xml"),
                "-cp",
                System.getProperty("java.class.path"),
                ReplicaProcess.class.getName(),
                place.toString(),
                replicaId,
                group.id().toString(),
                mode));
    for (var peer : group.peers()) {
      command.add(peer.id() + "=" + peer.port());
    }
    return new ReplicaProcess(
        new ProcessBuilder(command)
            .redirectError(
                ProcessBuilder.Redirect.appendTo(place.resolveSibling(replicaId + ".log").toFile()))
            .start());
  }

  private String send(String what) throws IOException {
    var out = process.getOutputStream();
    out.write((what + "\n").getBytes(StandardCharsets.UTF_8));
    out.flush();
    var line = lines.readLine();
    if (line == null) {
      throw new IOException("the replica's process has ended");
    }
    return line;
  }

  public boolean leads() throws IOException {
    return send("leads").equals("true");
  }

  String stateHash() throws IOException {
    return send("hash");
  }

  public Duration cpuTime() {
    return process.info().totalCpuDuration().orElseThrow();
  }

  public void signal(String name) throws Exception {
    var kill = new ProcessBuilder("kill", "-" + name, Long.toString(process.pid())).start();
    if (kill.waitFor() != 0) {
      throw new IOException("cannot send " + name);
    }
  }

  /** Limits the size of files: larger writes fail, as on a full or failing disk. */
  void limitFileSize(long bytes) throws Exception {
    var limit =
        new ProcessBuilder("prlimit", "--pid", Long.toString(process.pid()), "--fsize=" + bytes)
            .start();
    if (limit.waitFor() != 0) {
      throw new IOException("cannot limit the size of files");
    }
  }

  public void kill() throws IOException {
    process.toHandle().destroyForcibly();
    var _ = Uninterruptibly.await(process::waitFor);
    lines.close();
  }

  boolean ended(long seconds) throws InterruptedException {
    return process.waitFor(seconds, TimeUnit.SECONDS);
  }

  public static void main(String[] arguments) throws Exception {
    var replies = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    // The log goes to the file. Tests read only replies, so it would fill the pipe, and then each
    // thread that logs would wait for ever, some of them with Ratis' locks.
    System.setOut(System.err);
    var peers = new ArrayList<IndexPeer>();
    for (int at = 4; at < arguments.length; at++) {
      var parts = arguments[at].split("=", 2);
      peers.add(new IndexPeer(parts[0], "127.0.0.1", Integer.parseInt(parts[1]), "az" + at));
    }
    var group = new IndexGroup(UUID.fromString(arguments[2]), peers);
    var transport = new IndexTransport.PlaintextOnLoopback();
    var mode =
        arguments[3].equals("joining")
            ? new ReplicaMode.JoiningVoter(group, arguments[1], transport)
            : new ReplicaMode.InitialVoter(group, arguments[1], transport);
    var index =
        RaftIndex.open(
            Path.of(arguments[0]),
            mode,
            arguments[3].equals("defaults") ? IndexLimits.DEFAULT : CONFIG,
            new RocksMemory(8 << 20, 8 << 20),
            InstantSource.system(),
            new SimpleMeterRegistry(),
            failure -> {
              failure.printStackTrace();
              Runtime.getRuntime().halt(3);
            });
    var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String command; (command = commands.readLine()) != null; ) {
      switch (command) {
        case "leads" -> replies.println(index.isLeader());
        case "hash" -> replies.println(index.stateHash());
        default -> throw new IllegalArgumentException(command);
      }
    }
    // The test has ended.
    Runtime.getRuntime().halt(0);
  }
}
