package ninebark.deploy;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.membership.Machine;
import ninebark.deploy.membership.Membership;
import ninebark.deploy.process.ServerProcess;
import ninebark.deploy.process.Store;
import ninebark.deploy.setup.config.HostPort;
import ninebark.storagenode.fixture.Waiting;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * The machines of a cluster, which run in the process of a test. Each has a name, which is also
 * that of its data folder.
 */
final class TestMachines implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** The number of consecutive ports of one machine. */
  static final int PORT_COUNT = Machine.PORT_COUNT;

  private final Path folder;
  private final Callable<Integer> firstPorts;
  private final Map<String, ServerProcess> running = new ConcurrentHashMap<>();
  private final Map<String, String> settings = new ConcurrentHashMap<>();
  private final Map<String, InstantSource> clocks = new ConcurrentHashMap<>();
  private final Map<String, Map<String, String>> environments =
      new ConcurrentHashMap<>(Map.of("a", TestStore.KEYS));
  private final Set<String> restarting = ConcurrentHashMap.newKeySet();

  /**
   * @param firstPorts returns the first port of each machine that becomes a member
   */
  TestMachines(Path folder, Callable<Integer> firstPorts) {
    this.folder = folder;
    this.firstPorts = firstPorts;
  }

  TestMachines(Path folder) {
    this(folder, () -> FreePorts.findConsecutive(PORT_COUNT));
  }

  /** Sets the further configuration with which a machine starts. */
  void configure(String name, String yaml) {
    settings.put(name, yaml);
  }

  void setEnvironment(String name, Map<String, String> environment) {
    environments.put(name, environment);
  }

  /** Sets the wall clock with which a machine starts. */
  void setClock(String name, InstantSource clock) {
    clocks.put(name, clock);
  }

  /** Lets the machine "b" join the single server "a". */
  void joinSecond() throws Exception {
    joinSecond(() -> null);
  }

  /**
   * @param duringRestart runs while the server is stopped in order to become a member
   */
  void joinSecond(Callable<Void> duringRestart) throws Exception {
    var token = invite("a", "--own-address=" + nextAddress(), "--own-az=room-a");
    joinServer("a", () -> join("b", token), duringRestart);
  }

  /** Runs the join of a machine to a single server. */
  void joinServer(String name, Callable<Void> join, Callable<Void> duringRestart) throws Exception {
    var second = new FutureTask<>(join);
    Thread.ofPlatform().daemon().start(second);
    // The command 'server' restarts the store in the same way.
    Waiting.await(TIMEOUT, () -> restarting.remove(name) || second.isDone());
    stop(name);
    duringRestart.call();
    start(name, Map.of());
    second.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /** Stops a machine as soon as it asks for a restart. */
  void stopForRestart(String name) {
    Waiting.await(TIMEOUT, () -> restarting.remove(name));
    stop(name);
  }

  /** Starts the members "a" and "b" at the same time, because each waits for the other. */
  void startBoth() throws Exception {
    startTogether("a", "b");
  }

  void startTogether(String... names) throws Exception {
    startTogether(Stream.of(names).collect(Collectors.toMap(name -> name, _ -> Map.of())));
  }

  /** Starts machines at the same time, each with its options. */
  void startTogether(Map<String, Map<String, String>> options) throws Exception {
    try (var threads = Executors.newCachedThreadPool()) {
      var starts = new ExecutorCompletionService<Void>(threads);
      for (var one : options.entrySet()) {
        var _ =
            starts.submit(
                () -> {
                  start(one.getKey(), one.getValue());
                  return null;
                });
      }
      try {
        for (int count = 0; count < options.size(); count++) {
          Objects.requireNonNull(
                  starts.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS), "a start hangs")
              .get();
        }
      } finally {
        // If one start has failed, the others would wait for ever.
        threads.shutdownNow();
      }
    }
  }

  /**
   * @param folder the name of the machine in this class
   * @param name its name in the cluster
   */
  record Founder(String folder, String name, String az, String roles) {
    /** Returns a machine whose name ends with the number of its AZ. */
    static Founder of(String name, String roles) {
      return new Founder(name, name, "az-" + name.charAt(name.length() - 1), roles);
    }
  }

  /** Returns the options with which machines form a cluster; the first needs the role index. */
  Map<String, Map<String, String>> optionsOf(List<Founder> founders) throws Exception {
    var addresses = new ArrayList<String>();
    while (addresses.size() < founders.size()) {
      addresses.add(nextAddress());
    }
    var options = new HashMap<String, Map<String, String>>();
    for (int at = 0; at < founders.size(); at++) {
      var one = founders.get(at);
      options.put(
          one.folder,
          Map.of(
              JoinOptions.NAME_VARIABLE,
              one.name,
              JoinOptions.AZ_VARIABLE,
              one.az,
              JoinOptions.ROLES_VARIABLE,
              one.roles,
              JoinOptions.ADDRESS_VARIABLE,
              addresses.get(at),
              JoinOptions.PEERS_VARIABLE,
              at == 0 ? String.join(",", addresses) : addresses.getFirst(),
              JoinOptions.SECRET_VARIABLE,
              "secret".repeat(6)));
    }
    return options;
  }

  /** Lets empty machines form a cluster. */
  void found(List<Founder> founders) throws Exception {
    environments.putIfAbsent(founders.getFirst().folder, TestStore.KEYS);
    startTogether(optionsOf(founders));
  }

  String nextAddress() throws Exception {
    return "127.0.0.1:" + firstPorts.call();
  }

  Void join(String name, String token) throws Exception {
    start(
        name,
        Map.of(JoinOptions.TOKEN_VARIABLE, token, JoinOptions.ADDRESS_VARIABLE, nextAddress()));
    return null;
  }

  /** Only the first server gets the keys of the root account; the others must receive them. */
  void start(String name, Map<String, String> options) throws Exception {
    var own = settings.getOrDefault(name, "");
    var yaml = (own.contains("topology:") ? "" : TestStore.FEW_DISKS) + own;
    running.put(
        name,
        ServerProcess.start(
            TestStore.configure(folder.resolve(name), yaml),
            new Store.Growing(JoinOptions.read(options), () -> restarting.add(name)),
            environments.getOrDefault(name, Map.of()),
            clocks.getOrDefault(name, InstantSource.system()),
            TestStore::fail));
  }

  String invite(String name, String... options) {
    var arguments = Stream.of("node", "invite", "--data=" + folder.resolve(name));
    var printed =
        CommandOutput.printed(
            0, Stream.concat(arguments, Stream.of(options)).toArray(String[]::new));
    return Pattern.compile("--join (\\S+)")
        .matcher(printed)
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }

  /** Returns a client that retries as long as the index may need to elect a leader. */
  S3Client client(String name) {
    var endpoint = URI.create("http://" + HostPort.format(store(name).address()));
    var retries = AwsRetryStrategy.standardRetryStrategy().toBuilder().maxAttempts(20).build();
    return StoreProcess.builder(endpoint, TIMEOUT)
        .overrideConfiguration(more -> more.retryStrategy(retries))
        .build();
  }

  Store store(String name) {
    return (Store) running.get(name);
  }

  Membership membership(String name) throws IOException {
    return Membership.read(folder.resolve(name)).orElseThrow();
  }

  AdminPages pages(String name) {
    var admin = URI.create("http://" + HostPort.format(running.get(name).adminAddress()));
    return new AdminPages(admin, TIMEOUT, Optional.of(folder.resolve(name)), Path.of("/"));
  }

  void stop(String name) {
    running.remove(name).close();
  }

  @Override
  public void close() {
    running.values().parallelStream().forEach(ServerProcess::close);
    running.clear();
  }
}
