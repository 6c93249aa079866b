package ninebark.deploy.sectors;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Predicate;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Pace;
import tools.jackson.databind.JsonNode;

/** The packaged server on some drives, of which the first also holds its data folder. */
final class Machine implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  final List<TestDrive> drives = new ArrayList<>();
  final List<Integer> ports = FreePorts.find(3);

  private final Path folder;
  private final String settings;
  private Optional<String> patchFlag = Optional.empty();
  private Optional<StoreProcess> process = Optional.empty();
  private String earlierLogs = "";

  /**
   * @param settings further lines of the configuration
   */
  Machine(Path folder, String settings) throws IOException {
    this.folder = Files.createDirectories(folder);
    this.settings = settings;
  }

  void addDrives(String... fileSystems) throws Exception {
    for (var fileSystem : fileSystems) {
      drives.add(new TestDrive(folder.resolve("d" + (drives.size() + 1)), fileSystem));
    }
  }

  /** Lets the classes in a folder take the place of those in the server's jar. */
  void patch(Path classes) throws IOException {
    patchFlag = Optional.of("-javaagent:" + PatchAgent.jar(folder) + "=" + classes);
  }

  Path data() {
    return drives.getFirst().folder.resolve("server");
  }

  void launch(String... arguments) throws IOException {
    var disks = drives.stream().map(drive -> drive.folder).toList();
    var config =
        Files.writeString(folder.resolve("ninebark.yaml"), "disks: " + disks + "\n" + settings);
    var options =
        StoreProcess.Options.PLAIN
            .with("--config", config.toString(), "--data", data().toString())
            .with("--listen", address(0), "--admin", address(1))
            .with(arguments);
    var home = folder.resolve("process");
    process =
        Optional.of(
            patchFlag.isPresent()
                ? StoreProcess.launchWithAgent(home, options, patchFlag.get())
                : StoreProcess.launch(home, options));
  }

  void start(String... arguments) throws Exception {
    launch(arguments);
    await("/status", _ -> true);
  }

  void kill() throws InterruptedException {
    if (process.isPresent()) {
      process.get().kill();
      earlierLogs = log();
      process = Optional.empty();
    }
  }

  String address(int port) {
    return "127.0.0.1:" + ports.get(port);
  }

  URI endpoint() {
    return URI.create("http://" + address(0));
  }

  StoreProcess process() {
    return process.orElseThrow();
  }

  String log() {
    return earlierLogs + process.map(StoreProcess::log).orElse("");
  }

  /** Returns how often the server has restarted itself with another copy of its index. */
  long selfRestartCount() {
    return log().lines().filter(line -> line.contains("starting again with")).count();
  }

  /** Runs a command of the owner that must succeed. */
  String command(String... words) {
    var all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--admin", address(1)));
    return CommandOutput.printed(0, all.toArray(String[]::new));
  }

  /** Waits for a page of the admin listener, also while the server restarts itself. */
  JsonNode await(String path, Predicate<JsonNode> condition) throws Exception {
    var last = new ArrayList<JsonNode>();
    try {
      Await.await(
          TIMEOUT,
          () -> {
            assertThat(process().isAlive()).as("the server runs").isTrue();
            Pace.pause(Duration.ofMillis(300));
            try {
              var page = process().pages().json(path);
              last.clear();
              last.add(page);
              return condition.test(page);
            } catch (IOException
                | AssertionError
                | IllegalStateException
                | NoSuchElementException restarting) {
              return false;
            }
          });
    } catch (AssertionError late) {
      var page = last.stream().map(one -> one.has("findings") ? one.get("findings") : one).toList();
      throw new AssertionError(path + " says " + page, late);
    }
    return last.getFirst();
  }

  @Override
  public void close() throws IOException {
    try {
      kill();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    var logs = Files.createDirectories(Path.of("target/sectors"));
    Files.writeString(
        logs.resolve(folder.getParent().getFileName() + "-" + folder.getFileName() + ".log"),
        log());
    for (var drive : drives) {
      drive.close();
    }
  }
}
