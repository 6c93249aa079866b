package ninebark.deploy.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.owner.Status;
import ninebark.deploy.process.ServerLoop;
import ninebark.deploy.process.ServerProcess;
import ninebark.deploy.process.SimulatedGateway;
import ninebark.deploy.process.StopSignal;
import ninebark.deploy.process.Store;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.plan.DataFolderMove;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A single server on a {@link SimulatedMachine}. It runs in the product's own {@link ServerLoop},
 * and is started again after it has ended by itself, as systemd would do.
 */
final class SimulatedServer {
  private static final Logger LOG = LoggerFactory.getLogger(SimulatedServer.class);

  static final int S3_PORT = 9000;
  static final int ADMIN_PORT = 9001;
  static final ClientKey ROOT =
      new ClientKey(SimulatedGateway.ACCESS_KEY, SimulatedGateway.SECRET_KEY, Optional.empty());

  private static final Map<String, String> ENVIRONMENT =
      Map.of(
          RootCredentials.ACCESS_VARIABLE,
          ROOT.accessKeyId(),
          RootCredentials.SECRET_VARIABLE,
          ROOT.secret(),
          "AWS_ACCESS_KEY_ID",
          ROOT.accessKeyId(),
          "AWS_SECRET_ACCESS_KEY",
          ROOT.secret());

  private static final Duration RESTART_DELAY = Duration.ofSeconds(5);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(90);
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(1);

  final ServerSettings settings;
  final SimulatedMachine machine;

  /** Why the process has ended by itself, each time. */
  final List<String> exits = new ArrayList<>();

  private final Scheduler scheduler;
  private final Path configFile;
  private final NinebarkConfig config;
  private Optional<Store> store = Optional.empty();
  private StopSignal signal = new StopSignal(_ -> {});
  private boolean isEnabled;
  private Instant lastStart = Instant.MIN;

  SimulatedServer(Network network, Path folder, ServerSettings settings)
      throws IOException, ConfigException, ReflectiveOperationException {
    this.settings = settings;
    scheduler = network.scheduler();
    machine =
        new SimulatedMachine(
            network,
            folder,
            settings.driveCount(),
            settings.deviceClass(),
            settings.punchesHoles());
    configFile = folder.resolve("ninebark.yaml");
    config = settings.configure(machine, configFile);
  }

  NinebarkConfig config() {
    return config;
  }

  /** Returns the time at which the server has last become ready. */
  Instant lastStart() {
    return lastStart;
  }

  /** Starts the process unless it runs, and does not wait until it is ready. */
  void start() {
    isEnabled = true;
    if (!machine.host.isUp()) {
      store = Optional.empty();
      signal = new StopSignal(code -> exit("exit code " + code));
      machine.host.boot();
      machine.host.run("main", this::serve);
    }
  }

  private void serve() throws InterruptedException {
    try {
      DataFolderMove.run(config);
      new ServerLoop(config, JoinOptions.NONE, ENVIRONMENT, signal)
          .run(
              new ServerLoop.Listener() {
                @Override
                public void started(ServerProcess process) {
                  store = Optional.of((Store) process);
                  lastStart = Instant.ofEpochMilli(scheduler.trueMillis());
                }

                @Override
                public void restarting() {
                  store = Optional.empty();
                }
              });
    } catch (IOException | UncheckedIOException | ConfigException refusal) {
      LOG.error("the start has failed", refusal);
      exit(Failures.describe(refusal));
    }
  }

  private void exit(String reason) {
    try {
      machine.kill();
    } catch (IOException unexpected) {
      scheduler.fail(unexpected);
    }
    if (isEnabled) {
      exits.add(reason);
      startLater();
    }
    SimulatedMachine.neverReturn();
  }

  /** Starts the process after a delay, unless it is stopped or killed meanwhile. */
  void startLater() {
    isEnabled = true;
    scheduler.after(
        RESTART_DELAY,
        () -> {
          if (isEnabled) {
            start();
          }
        });
  }

  void kill() throws IOException {
    isEnabled = false;
    machine.kill();
  }

  void cutPower() throws IOException {
    isEnabled = false;
    machine.cutPower();
  }

  /** Sends SIGTERM, and waits for the end of the process. */
  void stop() throws InterruptedException {
    isEnabled = false;
    var process = machine.host.process();
    if (process.isAlive()) {
      machine.host.run("signal", signal::stop);
    }
    for (int second = 0; process.isAlive(); second++) {
      if (second > STOP_TIMEOUT.toSeconds()) {
        throw new Violation("the server does not stop:" + machine.host.waitingThreads());
      }
      Thread.sleep(Duration.ofSeconds(1));
    }
  }

  /** Runs {@code ninebark recover} on the machine of the stopped server. */
  void recover(String... arguments) throws IOException {
    var all = new ArrayList<>(List.of(arguments));
    all.add("--config=" + configFile);
    var output = new CompletableFuture<String>();
    machine.host.boot();
    machine.host.run(
        "recover",
        () -> output.complete(CommandOutput.withExitCode(TopCommands.recover(ENVIRONMENT), all)));
    LOG.info("recover {}: {}", all, output.join());
    machine.kill();
    if (!output.join().startsWith("0 ")) {
      throw new Violation("'recover %s' has failed: %s".formatted(all, output.join()));
    }
  }

  Store store() throws IOException {
    return running()
        .orElseThrow(() -> new IOException("the server is not ready; it has ended with " + exits));
  }

  private Optional<Store> running() {
    return store.filter(_ -> machine.host.isUp());
  }

  InetSocketAddress address() {
    return new InetSocketAddress(machine.host.address, S3_PORT);
  }

  String url(int port) {
    return "http://" + machine.host.address.getHostAddress() + ":" + port;
  }

  /** Returns a client with the key that the commands on the server's machine use. */
  private AdminClient admin() throws IOException {
    var key = LocalServer.key(store().data().root());
    return new AdminClient(URI.create(url(ADMIN_PORT)), Optional.empty(), () -> key);
  }

  /** Returns true if the server runs, and commands cannot read its file with their key. */
  boolean hasDamagedAdminKey() {
    var file = running().map(ready -> ready.data().root().resolve(LocalServer.FILE));
    try {
      if (file.filter(Files::exists).isPresent()) {
        var _ = LocalServer.read(file.get());
      }
      return false;
    } catch (IOException _) {
      return true;
    }
  }

  String query(String path) throws IOException, InterruptedException {
    return admin().query(path, Map.of());
  }

  JsonNode json(String path) throws IOException, InterruptedException {
    return JsonMapper.shared().readTree(query(path));
  }

  Status status() throws IOException, InterruptedException {
    return new Status(json("/status"));
  }

  void command(String path, Map<String, String> parameters)
      throws IOException, InterruptedException {
    var _ = admin().command(path, parameters);
  }

  void command(String path, Map<String, String> parameters, Object document)
      throws IOException, InterruptedException {
    var _ = admin().send(path, parameters, AdminJson.write(document), COMMAND_TIMEOUT);
  }
}
