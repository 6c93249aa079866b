package ninebark.deploy.admin.cluster;

import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.membership.ClusterIdentity;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.membership.Machine;
import ninebark.deploy.membership.Membership;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.gateway.client.AdminConnection;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.trust.ProcessRole;

/**
 * A test cluster of several processes on this machine. They are ordinary members, which find each
 * other with the secret in the cluster's folder. Each has a folder with {@code ninebark.yaml}, its
 * {@code variables}, {@code data}, {@code log} and {@code pid}. The last one holds the process id
 * and its start time, because the system reuses process ids. The file {@code java-options} has the
 * JVM options of all processes, if they run as in production.
 */
public final class LocalCluster {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final String SECRET = "cluster.secret";
  private static final String VARIABLES = "variables";
  private static final String MACHINE = "machine-";
  private static final String NODE = "node-";
  private static final String GATEWAY = "gateway-";
  private static final String INDEX_REPLICA = "index-";
  private static final String SERVER = "server";
  private static final String CONFIG = "ninebark.yaml";
  private static final String JAVA_OPTIONS = "java-options";
  private static final String CREDENTIALS = "credentials";
  private static final String COMPLETE_MARKER = "made";

  /**
   * Disables the JVM's optimizing compiler, which would use most of the machine for minutes when
   * many processes start. Storage nodes and index replicas hardly need it: their most expensive
   * work, TLS and RocksDB, is native code.
   */
  private static final String NO_OPTIMIZING_COMPILER = "-XX:TieredStopAtLevel=1";

  private static final List<String> STORAGE_FLAGS =
      List.of(
          "-Xms32m",
          "-Xmx96m",
          "-XX:MaxDirectMemorySize=96m",
          "-XX:+UseSerialGC",
          NO_OPTIMIZING_COMPILER);

  private static final List<String> INDEX_FLAGS =
      List.of(
          "-Xms48m",
          "-Xmx160m",
          "-XX:MaxDirectMemorySize=128m",
          "-XX:+UseSerialGC",
          NO_OPTIMIZING_COMPILER);

  /** As the launcher starts a server. */
  private static final List<String> PRODUCTION_FLAGS =
      List.of("-Xms64m", "-Xmx256m", "-XX:MaxDirectMemorySize=256m");

  private static final String LOOPBACK = "127.0.0.1";

  private final List<Member> members;
  private final Optional<Networks> networks;

  /** The jar that the processes run. */
  private final String classPath;

  /**
   * One process of the cluster.
   *
   * @param variables its {@link JoinOptions}; none for a single server
   */
  public record Member(
      String name, Path folder, NinebarkConfig config, Map<String, String> variables) {
    boolean isGateway() {
      return ProcessRole.parseAll(roles()).contains(ProcessRole.GATEWAY);
    }

    public String roles() {
      return variables.getOrDefault(JoinOptions.ROLES_VARIABLE, "all");
    }

    public String az() {
      return variables.getOrDefault(JoinOptions.AZ_VARIABLE, "");
    }

    public Optional<ProcessHandle> process() throws IOException {
      String[] recorded;
      try {
        recorded = Files.readString(folder.resolve("pid")).strip().split(" ", -1);
      } catch (NoSuchFileException neverStarted) {
        return Optional.empty();
      }
      if (recorded.length != 2) {
        return Optional.empty();
      }
      return ProcessHandle.of(Long.parseLong(recorded[0]))
          .filter(ProcessHandle::isAlive)
          .filter(process -> startMillis(process) == Long.parseLong(recorded[1]));
    }
  }

  private LocalCluster(List<Member> members, Optional<Networks> networks, String classPath) {
    this.members = List.copyOf(members);
    this.networks = networks;
    this.classPath = classPath;
  }

  /** Returns this cluster with processes of another build. */
  public LocalCluster withBuild(Path jar) {
    return new LocalCluster(members, networks, jar.toString());
  }

  private static String java() {
    return ProcessHandle.current().info().command().orElse("java");
  }

  private static long startMillis(ProcessHandle process) {
    return process.info().startInstant().map(Instant::toEpochMilli).orElse(0L);
  }

  /**
   * Size of a new cluster. Without machines and replicas, the gateways contain the index.
   *
   * @param machines processes with all roles
   * @param networks true if each process has a network of its own instead of the loopback
   * @param production true if the processes run with the JVM options of the launcher
   */
  public record Shape(
      int azs,
      int machines,
      int nodes,
      int disks,
      int replicas,
      int gateways,
      boolean networks,
      boolean production) {
    /**
     * Returns the processes, beginning with one that has the index and so can found the cluster.
     */
    private List<Planned> processes() {
      return Stream.of(
              numbered(MACHINE, machines, "all"),
              numbered(INDEX_REPLICA, replicas, "index"),
              numbered(GATEWAY, gateways, machines + replicas == 0 ? "gateway,index" : "gateway"),
              numbered(NODE, nodes, "storage"))
          .flatMap(List::stream)
          .toList();
    }

    /** Assigns AZs in turn. */
    private List<Planned> numbered(String prefix, int count, String roles) {
      return IntStream.range(0, count)
          .mapToObj(at -> new Planned(prefix + (at + 1), "az-" + (at % azs + 1), roles, disks))
          .toList();
    }
  }

  private record Planned(String name, String az, String roles, int diskCount) {}

  public static LocalCluster openOrCreate(Path folder, Shape shape) throws IOException {
    if (!Files.exists(folder.resolve(COMPLETE_MARKER))) {
      create(folder, shape);
    }
    return open(folder);
  }

  public static LocalCluster open(Path folder) throws IOException {
    if (!Files.exists(folder.resolve(COMPLETE_MARKER))) {
      throw new IOException(
          folder + ": found no cluster; create one with 'ninebark lab cluster start'");
    }
    var found = new ArrayList<Member>();
    try (var folders = Files.list(folder)) {
      for (var each : folders.sorted().toList()) {
        var file = each.resolve(CONFIG);
        if (Files.exists(file)) {
          found.add(
              new Member(
                  each.getFileName().toString(), each, ConfigFile.read(file), variables(each)));
        }
      }
    } catch (ConfigException changed) {
      throw new IOException(changed.getMessage(), changed);
    }
    return new LocalCluster(
        found,
        Networks.existIn(folder) ? Optional.of(Networks.open(folder)) : Optional.empty(),
        ManagementFactory.getRuntimeMXBean().getClassPath());
  }

  /**
   * Writes the configuration of all processes. The file {@code made} is written last, so that an
   * incomplete cluster is not used.
   */
  private static void create(Path folder, Shape shape) throws IOException {
    var root = folder.toAbsolutePath().normalize();
    Files.createDirectories(root);
    if (shape.production()) {
      Files.write(root.resolve(JAVA_OPTIONS), PRODUCTION_FLAGS);
    }
    Folders.writePrivately(root.resolve(SECRET), UUID.randomUUID().toString());
    var planned = shape.processes();
    var networks =
        shape.networks()
            ? Optional.of(Networks.create(root, planned.stream().map(Planned::name).toList()))
            : Optional.<Networks>empty();
    var addresses = new ArrayList<InetSocketAddress>();
    for (var one : planned) {
      addresses.add(freeAddress(networks.map(all -> all.address(one.name)).orElse(LOOPBACK)));
    }
    for (int at = 0; at < planned.size(); at++) {
      // Only the founder must know all, and asking fewer peers saves handshakes.
      var peers = at == 0 ? addresses : addresses.subList(0, 1);
      write(
          root, planned.get(at), addresses.get(at), peers.stream().map(HostPort::format).toList());
    }
    Files.createFile(root.resolve(COMPLETE_MARKER));
  }

  /**
   * Creates a store of one process, to compare a cluster with it or for the lab.
   *
   * @param settings lines of its configuration, besides the data folder and the addresses
   */
  public static LocalCluster openOrCreateServer(Path folder, String settings) throws IOException {
    if (!Files.exists(folder.resolve(COMPLETE_MARKER))) {
      configureServer(folder, settings, FreePorts.find(2));
    }
    return open(folder);
  }

  /** Writes or replaces the configuration of a store of one process, with its S3 and admin port. */
  public static void configureServer(Path folder, String settings, List<Integer> ports)
      throws IOException {
    var server = folder.toAbsolutePath().normalize().resolve(SERVER);
    Files.createDirectories(server);
    Files.writeString(
        server.resolve(CONFIG),
        "data: \"%s\"\nlisten: \"%s:%d\"\nadmin: \"%s:%d\"\n"
                .formatted(
                    server.resolve("data"), LOOPBACK, ports.getFirst(), LOOPBACK, ports.getLast())
            + settings);
    Files.write(folder.resolve(JAVA_OPTIONS), PRODUCTION_FLAGS);
    Files.writeString(folder.resolve(COMPLETE_MARKER), "");
  }

  /** Lets the processes in a folder start without the JVM's optimizing compiler. */
  public static void disableOptimizingCompiler(Path folder) throws IOException {
    Files.write(
        folder.resolve(JAVA_OPTIONS), List.of(NO_OPTIMIZING_COMPILER), StandardOpenOption.APPEND);
  }

  /** Creates and starts one more process, which joins the running cluster. */
  static Member addNode(Path folder, String az, String roles, int diskCount)
      throws IOException, InterruptedException {
    var before = open(folder);
    var root = folder.toAbsolutePath().normalize();
    var prefix =
        switch (roles) {
          case "storage" -> NODE;
          case "index" -> INDEX_REPLICA;
          case "gateway" -> GATEWAY;
          default -> MACHINE;
        };
    int number = 1;
    while (Files.exists(root.resolve(prefix + number))) {
      number++;
    }
    var name = prefix + number;
    var host = before.networks.isPresent() ? before.networks.get().add(root, name) : LOOPBACK;
    var peers =
        before.gateways().stream()
            .map(one -> one.variables.get(JoinOptions.ADDRESS_VARIABLE))
            .toList();
    write(root, new Planned(name, az, roles, diskCount), freeAddress(host), peers);
    var cluster = open(folder);
    var added =
        cluster.members.stream()
            .filter(member -> member.name().equals(name))
            .findFirst()
            .orElseThrow();
    cluster.start(List.of(added));
    awaitJoined(added);
    return added;
  }

  private static InetSocketAddress freeAddress(String host) throws IOException {
    return InetSocketAddress.createUnresolved(host, FreePorts.findConsecutive(Machine.PORT_COUNT));
  }

  /** Writes the variables and the configuration of one process. */
  private static void write(
      Path root, Planned process, InetSocketAddress address, List<String> peers)
      throws IOException {
    var folder = Files.createDirectories(root.resolve(process.name));
    Files.write(
        folder.resolve(VARIABLES),
        List.of(
            JoinOptions.NAME_VARIABLE + "=" + process.name,
            JoinOptions.AZ_VARIABLE + "=" + process.az,
            JoinOptions.ROLES_VARIABLE + "=" + process.roles,
            JoinOptions.ADDRESS_VARIABLE + "=" + HostPort.format(address),
            JoinOptions.PEERS_VARIABLE + "=" + String.join(",", peers),
            JoinOptions.SECRET_VARIABLE + "_FILE=" + root.resolve(SECRET)));
    var ports = FreePorts.find(2);
    var host = address.getHostString();
    // Many test processes share one machine.
    var cache = Files.exists(root.resolve(JAVA_OPTIONS)) ? "" : "metadata-cache-bytes: 32 MiB\n";
    Files.writeString(
        folder.resolve(CONFIG),
        """
        data: "%s"
        listen: "%s:%d"
        admin: "%s:%d"
        %scluster:
          disk-count: %d
        """
            .formatted(
                folder.resolve("data"),
                host,
                ports.getFirst(),
                host,
                ports.getLast(),
                cache,
                process.diskCount));
  }

  private static Map<String, String> variables(Path folder) throws IOException {
    var file = folder.resolve(VARIABLES);
    return Files.notExists(file)
        ? Map.of()
        : Files.readAllLines(file).stream()
            .map(line -> line.split("=", 2))
            .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));
  }

  public List<Member> members() {
    return members;
  }

  /** Returns true if all processes run. */
  public boolean isRunning() throws IOException {
    for (var member : members) {
      if (member.process().isEmpty()) {
        return false;
      }
    }
    return true;
  }

  List<Member> nodesIn(String az) {
    return members.stream().filter(member -> member.az().equals(az)).toList();
  }

  private List<Member> gateways() {
    return members.stream().filter(Member::isGateway).toList();
  }

  /** Starts all processes, and returns when they are ready and all replicas vote. */
  public void startAll() throws IOException, InterruptedException {
    start(members);
    if (members.size() > 1) {
      awaitJoined(gateways().getFirst());
    }
  }

  /**
   * Waits until the cluster map has the disks of a process, and all replicas that it knows vote.
   */
  private static void awaitJoined(Member member) throws IOException, InterruptedException {
    var deadline = Deadline.after(START_TIMEOUT);
    var data = member.config.data();
    while (!Membership.read(data).orElseThrow().newDisks().isEmpty()) {
      pause(deadline, member.name + ": its disks were not added in time");
    }
    if (Membership.read(data).orElseThrow().self().holdsKeys()) {
      try (var identity = ClusterIdentity.read(data);
          var replicas = identity.replicas().voters()) {
        while (replicas.list(START_TIMEOUT).size() < identity.machines().voterCount()) {
          pause(deadline, "some index replicas have not joined in time; see their logs");
        }
      }
    }
  }

  private static void pause(Deadline deadline, String failure)
      throws IOException, InterruptedException {
    if (deadline.left().isZero()) {
      throw new IOException(failure);
    }
    Thread.sleep(POLL_INTERVAL);
  }

  /** Starts the processes that are not running, and returns when all are ready. */
  void start(List<Member> selected) throws IOException, InterruptedException {
    if (networks.isPresent()) {
      networks.get().createMissing();
    }
    for (var member : selected) {
      if (member.process().isEmpty()) {
        launch(member);
      }
    }
    for (var member : selected) {
      awaitReady(member, selected);
    }
  }

  private void launch(Member member) throws IOException {
    var log = member.folder().resolve("log").toFile();
    var builder = new ProcessBuilder(command(member));
    builder.environment().putAll(member.variables());
    networks.ifPresent(all -> builder.command().addAll(0, all.commandPrefix(member.name())));
    var process =
        builder
            .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")))
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log))
            .redirectError(ProcessBuilder.Redirect.appendTo(log))
            .start();
    Files.writeString(
        member.folder().resolve("pid"),
        process.pid() + " " + startMillis(process.toHandle()) + "\n");
  }

  /** Returns the command line of this process with other memory settings. */
  private List<String> command(Member member) throws IOException {
    var runtime = ManagementFactory.getRuntimeMXBean();
    boolean isOtherBuild = !classPath.equals(runtime.getClassPath());
    var command = new ArrayList<String>();
    command.add(java());
    for (var flag : runtime.getInputArguments()) {
      if (!flag.startsWith("-Xm")
          && !flag.startsWith("-XX:MaxDirectMemorySize")
          && !(isOtherBuild && flag.startsWith("-XX:AOTCache"))) {
        command.add(flag);
      }
    }
    var options = member.folder().resolveSibling(JAVA_OPTIONS);
    command.addAll(
        Files.exists(options)
            ? Files.readAllLines(options)
            : switch (member.roles()) {
              case "storage" -> STORAGE_FLAGS;
              case "index" -> INDEX_FLAGS;
              default -> PRODUCTION_FLAGS;
            });
    command.addAll(
        classPath.endsWith(".jar") && classPath.indexOf(File.pathSeparatorChar) < 0
            ? List.of("-jar", classPath)
            : List.of("-cp", classPath, "ninebark.deploy.Main"));
    command.addAll(arguments(member));
    return command;
  }

  private static List<String> arguments(Member member) {
    return List.of("server", "--config", member.folder().resolve(CONFIG).toString());
  }

  /**
   * Waits until a process is ready. Fails if another process, for which it may wait, has stopped.
   */
  private static void awaitReady(Member member, List<Member> starting)
      throws IOException, InterruptedException {
    var deadline = Instant.now().plus(START_TIMEOUT);
    try (var server = AdminConnection.open(adminAddress(member), Optional.empty())) {
      while (!isReady(server)) {
        for (var each : starting) {
          if (each.process().isEmpty()) {
            throw new IOException(
                each.name() + ": stopped while starting; see " + each.folder().resolve("log"));
          }
        }
        if (Instant.now().isAfter(deadline)) {
          throw new IOException(
              member.name() + ": not ready in time; see " + member.folder().resolve("log"));
        }
        Thread.sleep(POLL_INTERVAL);
      }
    }
  }

  /** Returns the admin address, which redirects to HTTPS if it has a certificate. */
  private static URI adminAddress(Member member) {
    return URI.create("http://" + HostPort.format(member.config().admin()));
  }

  private static boolean isReady(AdminConnection server) throws InterruptedException {
    try {
      var response =
          server.send(
              at -> HttpRequest.newBuilder(at.resolve("/health/ready")),
              Duration.ofSeconds(5),
              HttpResponse.BodyHandlers.discarding());
      return response.statusCode() == 200;
    } catch (IOException notListeningYet) {
      return false;
    }
  }

  /** Kills processes at the same time. */
  void kill(List<Member> selected) throws IOException, InterruptedException {
    end(selected, ProcessHandle::destroyForcibly);
  }

  /**
   * Stops all processes, gateways first, so that their last requests still find the index and the
   * disks.
   */
  public void stopAll() throws IOException, InterruptedException {
    end(gateways(), ProcessHandle::destroy);
    end(members.stream().filter(member -> !member.isGateway()).toList(), ProcessHandle::destroy);
    if (networks.isPresent()) {
      networks.get().remove();
    }
  }

  /** Drops the packets between a process and others, or only those that the process sends. */
  void partition(Member member, List<Member> others, boolean onlySending)
      throws IOException, InterruptedException {
    for (var other : others) {
      if (!other.equals(member)) {
        ownNetworks().drop(member.name(), other.name());
        if (!onlySending) {
          ownNetworks().drop(other.name(), member.name());
        }
      }
    }
  }

  void heal() throws IOException, InterruptedException {
    ownNetworks().heal();
  }

  private Networks ownNetworks() throws IOException {
    return networks.orElseThrow(() ->
        new IOException(
            "the processes of this cluster share one network; a cluster made with 'cluster"
                + " start --networks' can be partitioned"));
  }

  private static void end(List<Member> selected, Consumer<ProcessHandle> signal)
      throws IOException, InterruptedException {
    var ending = new ArrayList<ProcessHandle>();
    for (var member : selected) {
      member.process().ifPresent(ending::add);
    }
    ending.forEach(signal);
    for (var process : ending) {
      try {
        process.onExit().get(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      } catch (ExecutionException | TimeoutException running) {
        throw new IOException("process " + process.pid() + " does not stop", running);
      }
    }
  }

  /** Returns a table of the processes, and the endpoints and access keys for clients. */
  String describe() throws IOException {
    var text = new StringBuilder();
    for (var member : members) {
      text.append(
          String.format(
              "%-12s %-8s %-14s %s%n",
              member.name(),
              member.az(),
              member.roles(),
              member.process().map(process -> "running, pid " + process.pid()).orElse("stopped")));
    }
    text.append('\n');
    for (var gateway : gateways()) {
      line(text, "endpoint", url(gateway.config(), gateway.config().listen()));
      line(text, "console", url(gateway.config(), gateway.config().admin()) + "/");
      line(text, "metrics", url(gateway.config(), gateway.config().admin()) + "/metrics");
    }
    line(
        text,
        "keys",
        credentials() + ", or as set in the environment of the first 'lab cluster start'");
    return text.toString();
  }

  /** Returns the S3 endpoint of the first gateway. */
  public String endpoint() {
    var gateway = gateways().getFirst().config();
    return url(gateway, gateway.listen());
  }

  /** Returns the file with the keys of the root account. */
  public Path credentials() {
    var gateway = gateways().getFirst().config();
    return gateway.cluster().credentials().orElse(gateway.data().resolve(CREDENTIALS));
  }

  private static void line(StringBuilder text, String name, String value) {
    text.append(String.format("  %-12s %s%n", name, value));
  }

  private static String url(NinebarkConfig config, InetSocketAddress address) {
    return (config.tls().isEmpty() ? "http://" : "https://") + HostPort.format(address);
  }
}
