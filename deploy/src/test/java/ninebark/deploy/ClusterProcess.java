package ninebark.deploy;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.admin.cluster.LocalCluster;
import ninebark.storagenode.fixture.JvmOptions;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.trust.ProcessRole;

/** Runs the packaged {@code ninebark lab cluster} as a user does. */
final class ClusterProcess implements AutoCloseable {
  private static final Pattern ENDPOINT = Pattern.compile("endpoint\\s+(http://\\S+)");

  /** Short, because partitioned members never respond. */
  private static final Duration MEMBER_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final Pattern ADMIN = Pattern.compile("admin: \"(\\S+)\"");

  /** Disables C2: in short-lived processes on two shared cores it would cost more than it gains. */
  private static final String C1_ONLY = "-XX:TieredStopAtLevel=1";

  /** Longer than a command waits for the processes that it starts. */
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(5);

  private final Path folder;
  private final List<String> shape;
  private final List<String> java = StoreProcess.java();

  /**
   * @param shape options for the processes of a new cluster
   */
  ClusterProcess(Path folder, List<String> shape) {
    this.folder = folder;
    this.shape = List.copyOf(shape);
  }

  /** Starts all stopped processes of the cluster. Returns the S3 endpoint. */
  URI start() throws IOException, InterruptedException {
    return startAll().getFirst();
  }

  /** Starts all stopped processes of the cluster. Returns the S3 endpoint of each gateway. */
  List<URI> startAll() throws IOException, InterruptedException {
    var output = run("start", shape.toArray(String[]::new));
    var found = ENDPOINT.matcher(output).results().map(each -> URI.create(each.group(1))).toList();
    if (found.isEmpty()) {
      throw new IllegalStateException("no endpoint was printed:\n" + output);
    }
    return found;
  }

  /**
   * Returns the names of the processes of one kind: {@code node-}, {@code index-}, {@code
   * gateway-}.
   */
  List<String> members(String kind) throws IOException {
    try (var folders = Files.list(folder)) {
      return folders
          .map(each -> each.getFileName().toString())
          .filter(name -> name.startsWith(kind))
          .sorted()
          .toList();
    }
  }

  List<String> members() throws IOException {
    return members(_ -> true);
  }

  List<String> members(ProcessRole role) throws IOException {
    return members(one -> ProcessRole.parseAll(one.roles()).contains(role));
  }

  List<String> members(Predicate<LocalCluster.Member> isWanted) throws IOException {
    return LocalCluster.open(folder).members().stream()
        .filter(isWanted)
        .map(LocalCluster.Member::name)
        .toList();
  }

  /** Changes the configuration of a process for its next start. */
  void configure(String member, UnaryOperator<String> change) throws IOException {
    var file = folder(member).resolve("ninebark.yaml");
    Files.writeString(file, change.apply(Files.readString(file)));
  }

  /** Gives processes with {@code --production} the optimizing compiler from their next start on. */
  void optimize() throws IOException {
    Files.writeString(
        folder.resolve("java-options"), "-XX:TieredStopAtLevel=4\n", StandardOpenOption.APPEND);
  }

  /** Returns the folder of a process. */
  Path folder(String member) {
    return folder.resolve(member);
  }

  /**
   * Waits for a replica that considers itself the leader, and returns its name. A replica that was
   * paused may be wrong.
   */
  String leader() throws Exception {
    return leader(ProcessRole.INDEX, "ninebark_index_leader");
  }

  /** Waits for a gateway that does the background work, and returns its name. */
  String backgroundLeader() throws Exception {
    return leader(ProcessRole.GATEWAY, "ninebark_background_leader");
  }

  private String leader(ProcessRole kind, String metric) throws Exception {
    return Waiting.awaitValue(
        TIMEOUT,
        () -> "a leader among the processes " + kind,
        () -> {
          for (var member : members(kind)) {
            if (metric(member, metric) > 0) {
              return Optional.of(member);
            }
          }
          return Optional.empty();
        });
  }

  /** Returns the number of stripes that wait for repair, as reported by the gateways. */
  double incompleteStripes() throws IOException, InterruptedException {
    double lacking = 0;
    for (var gateway : members(ProcessRole.GATEWAY)) {
      lacking += metric(gateway, "ninebark_repair_queue");
      lacking += metric(gateway, "ninebark_repair_running");
    }
    return lacking;
  }

  /** Returns a process that was started before. */
  ProcessHandle process(String member) throws IOException {
    var pid = Files.readString(folder.resolve(member).resolve("pid")).strip().split(" ", -1)[0];
    return ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
  }

  boolean runs(String member) throws IOException {
    var pid = Files.readString(folder.resolve(member).resolve("pid")).strip().split(" ", -1)[0];
    return ProcessHandle.of(Long.parseLong(pid)).filter(ProcessHandle::isAlive).isPresent();
  }

  /** Kills processes at the same time, with SIGKILL. Returns when they have ended. */
  void kill(String... members) throws IOException {
    var dying = new ArrayList<ProcessHandle>();
    for (var member : members) {
      dying.add(process(member));
    }
    dying.forEach(ProcessHandle::destroyForcibly);
    dying.forEach(process -> process.onExit().join());
  }

  /** Sends a signal, such as STOP and CONT to pause and resume a process. */
  void signal(String member, String signal) throws IOException, InterruptedException {
    new ProcessBuilder("kill", "-" + signal, Long.toString(process(member).pid()))
        .inheritIO()
        .start()
        .waitFor();
  }

  /**
   * Returns the sum of a metric's samples from a member's admin listener; 0 if the member does not
   * respond.
   */
  double metric(String member, String name) throws IOException, InterruptedException {
    try {
      return pages(member, MEMBER_TIMEOUT).metric(name);
    } catch (IOException offline) {
      return 0;
    }
  }

  AdminPages pages(String member, Duration timeout) throws IOException {
    return new AdminPages(
        URI.create("http://" + admin(member)),
        timeout,
        Optional.of(folder(member).resolve("data")),
        Path.of("/"));
  }

  /** Returns a client for commands, which also reaches a gateway in another network. */
  AdminClient adminClient(String gateway) throws IOException {
    return new AdminClient(
        URI.create("http://" + admin(gateway)),
        Optional.empty(),
        () -> LocalServer.key(folder(gateway).resolve("data")));
  }

  private String admin(String member) throws IOException {
    var config = Files.readString(folder.resolve(member).resolve("ninebark.yaml"));
    var admin = ADMIN.matcher(config);
    if (!admin.find()) {
      throw new IllegalStateException("no admin listener in " + config);
    }
    return admin.group(1);
  }

  /** Returns the metrics of all members, in the text format of Prometheus. */
  List<String> metrics() throws IOException {
    var metrics = new ArrayList<String>();
    for (var member : members()) {
      metrics.add(pages(member, TIMEOUT).page("/metrics").body());
    }
    return metrics;
  }

  /** Returns where Prometheus finds the metrics of all members. */
  List<PrometheusServer.Target> metricsTargets() throws IOException {
    var targets = new ArrayList<PrometheusServer.Target>();
    for (var member : members()) {
      targets.add(
          new PrometheusServer.Target(
              admin(member), folder(member).resolve("data").resolve("metrics.token")));
    }
    return targets;
  }

  /** Runs one command and returns its output. */
  String run(String command, String... arguments) throws IOException, InterruptedException {
    var line = new ArrayList<>(java);
    line.addAll(1, Soak.choose(List.of(C1_ONLY, JvmOptions.ECONOMICAL), List.of(C1_ONLY)));
    line.addAll(List.of("lab", "cluster", command, "--dir", folder.toString()));
    line.addAll(List.of(arguments));
    var builder = new ProcessBuilder(line);
    builder.environment().put("NINEBARK_ACCESS_KEY", StoreProcess.ACCESS_KEY);
    builder.environment().put("NINEBARK_SECRET_KEY", StoreProcess.SECRET_KEY);
    builder.environment().put("MALLOC_ARENA_MAX", "1");
    builder.environment().put("ROCKSDB_MUSL_LIBC", "false");
    return Program.run(builder, COMMAND_TIMEOUT);
  }

  /** Kills all processes, because a graceful stop would take longer than many tests. */
  @Override
  public void close() throws IOException {
    try {
      var alive = new ArrayList<String>();
      for (var member : members("")) {
        if (Files.exists(folder(member).resolve("pid")) && runs(member)) {
          alive.add(member);
        }
      }
      kill(alive.toArray(String[]::new));
      if (Files.exists(folder.resolve("networks"))) {
        run("stop");
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
