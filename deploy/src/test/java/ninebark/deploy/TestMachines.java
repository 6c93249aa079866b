package ninebark.deploy;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ninebark.deploy.process.Store;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.member.JoinOptions;
import ninebark.storagenode.fixture.Waiting;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * The machines of a cluster, each with all roles, which run in the process of a test. Each has a
 * name, which is also that of its data folder.
 */
final class TestMachines implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** The number of consecutive ports of one machine. */
  static final int PORT_COUNT = 3;

  private final Path folder;
  private final Callable<Integer> firstPorts;
  private final Map<String, Store> running = new ConcurrentHashMap<>();
  private final Map<String, String> settings = new ConcurrentHashMap<>();
  private final Map<String, InstantSource> clocks = new ConcurrentHashMap<>();
  private final CountDownLatch restart = new CountDownLatch(1);

  /**
   * @param firstPorts returns the first port of each machine that becomes a member
   */
  TestMachines(Path folder, Callable<Integer> firstPorts) {
    this.folder = folder;
    this.firstPorts = firstPorts;
  }

  /** Sets the further configuration with which a machine starts. */
  void configure(String name, String yaml) {
    settings.put(name, yaml);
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
    var second = new FutureTask<Void>(() -> join("b", token));
    Thread.ofPlatform().daemon().start(second);
    // The command 'server' restarts the store in the same way.
    Waiting.await(TIMEOUT, () -> restart.getCount() == 0 || second.isDone());
    stop("a");
    duringRestart.call();
    start("a", Map.of());
    second.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /** Starts the members "a" and "b" at the same time, because each waits for the other. */
  void startBoth() throws Exception {
    startTogether("a", "b");
  }

  void startTogether(String first, String second) throws Exception {
    try (var threads = Executors.newCachedThreadPool()) {
      var starts = new ExecutorCompletionService<Void>(threads);
      for (var name : List.of(first, second)) {
        var _ =
            starts.submit(
                () -> {
                  start(name, Map.of());
                  return null;
                });
      }
      try {
        starts.take().get();
        starts.take().get();
      } finally {
        // If one start has failed, the other would wait for ever.
        threads.shutdownNow();
      }
    }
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
    var yaml = TestStore.FEW_DISKS + settings.getOrDefault(name, "");
    running.put(
        name,
        Store.start(
            TestStore.configure(folder.resolve(name), yaml),
            new Store.Growing(JoinOptions.read(options), restart::countDown),
            name.equals("a") ? TestStore.KEYS : Map.of(),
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
    var endpoint = URI.create("http://" + HostPort.format(running.get(name).address()));
    var retries = AwsRetryStrategy.standardRetryStrategy().toBuilder().maxAttempts(20).build();
    return StoreProcess.builder(endpoint, TIMEOUT)
        .overrideConfiguration(more -> more.retryStrategy(retries))
        .build();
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
    running.values().parallelStream().forEach(Store::close);
    running.clear();
  }
}
