package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import ninebark.deploy.admin.cluster.Networks;
import ninebark.deploy.fixture.AdminPages;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.releases.ReleaseSample;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * A data folder of release 0.3.0 gets drives, and becomes three machines in networks of their own.
 * Each is killed in turn, and the first is destroyed and replaced. A client writes and verifies
 * objects all the time. Needs root, for the networks.
 */
@Tag("soak")
class JoinIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Pattern TOKEN = Pattern.compile("--join (\\S+)");

  /** Deleted data is freed within a minute, because the test waits for the first folder. */
  private static final String SETTINGS =
      "garbage-collection: {grace: 0 s}\ndrain-timeout: 5 s\nsnapshots: {interval: 2 min}\n";

  @TempDir Path folder;
  private Networks networks;
  private final Map<String, StoreProcess> running = new ConcurrentHashMap<>();
  private final Map<String, Path> dataFolders = new HashMap<>();
  private final long began = System.nanoTime();

  @BeforeEach
  void createNetworks() throws Exception {
    ClientTools.require("networks", FaultsIT.canMakeNetworks());
    networks = Networks.create(folder, List.of("a", "b", "c", "d"));
    networks.createMissing();
  }

  @AfterEach
  void removeNetworks() throws Exception {
    for (var machine : running.values()) {
      machine.kill();
    }
    if (networks != null) {
      networks.remove();
    }
  }

  @Test
  void one_folder_becomes_three_machines_that_survive_the_loss_of_each() throws Exception {
    try (var sample = new ReleaseSample(folder)) {
      sample.unpack(ReleaseSample.archiveOf("0.3.0"));
      dataFolders.put("a", sample.file("server"));
    }
    start("a", 0);
    try (var client = new FailoverClient(this::endpoints)) {
      client.learnStoredObjects();
      client.start();
      client.awaitRounds(3);
      assertThat(running.remove("a").stop()).isZero();
      start("a", 4);
      Waiting.await(TIMEOUT, () -> json("a", "/disks").get("disks").size() == 4);
      report("the data is on four drives");
      var _ = run("a", "upgrade finish");

      start("b", 4, "--join", invite("a"), "--az", "room-b");
      Waiting.await(TIMEOUT, () -> status("b").contains("the machines are in two AZs"));
      start("c", 0, "--join", invite("b"), "--az", "room-c");
      awaitRedundancy();
      report("any one of three machines may fail");

      for (var name : List.of("c", "b")) {
        running.remove(name).kill();
        client.awaitRounds(5);
        client.verifyAll();
        start(name, name.equals("b") ? 4 : 0);
        awaitRedundancy();
        report(name + " was killed, and is back");
      }

      var first = json("a", "/status").get("index").get("replicas");
      var lost = first.valueStream().filter(one -> !one.get("az").asString().startsWith("room-"));
      var name = lost.findFirst().orElseThrow().get("replica").asString();
      running.remove("a").kill();
      Folders.delete(dataFolders.get("a"));
      Folders.delete(folder.resolve("drives-a"));
      client.awaitRounds(5);
      client.verifyAll();
      assertThat(status("c")).contains("ninebark node invite --replace " + name);
      start("d", 4, "--join", invite("c", "--replace", name));
      awaitRedundancy();
      Waiting.await(TIMEOUT, () -> json("d", "/status").get("nodes").size() == 3);
      report("the first machine is replaced");

      // Now all objects need the shards that were rebuilt on the new machine, and its vote.
      running.remove("b").kill();
      client.awaitRounds(5);
      client.verifyAll();
      report(client.summary());
    }
  }

  private void report(String step) {
    System.out.printf("%4d s: %s%n", Duration.ofNanos(System.nanoTime() - began).toSeconds(), step);
  }

  /** Starts a machine with one folder or with some drives, and waits until it serves clients. */
  private void start(String name, int driveCount, String... arguments) throws Exception {
    var drives = new ArrayList<Path>();
    for (int drive = 0; drive < driveCount; drive++) {
      drives.add(Files.createDirectories(folder.resolve("drives-" + name).resolve("d" + drive)));
    }
    var config = Files.writeString(folder.resolve(name + ".yaml"), SETTINGS + "disks: " + drives);
    var options =
        StoreProcess.Options.PLAIN
            .within(networks.commandPrefix(name))
            .with("--config", config.toString(), "--listen", ":9000", "--admin", ":9001")
            .with(arguments);
    var data = dataFolders.computeIfAbsent(name, folder::resolve);
    var machine = StoreProcess.launch(data, options);
    running.put(name, machine);
    Waiting.await(
        TIMEOUT,
        () -> {
          assertThat(machine.isAlive()).as(machine::log).isTrue();
          return machine.output().contains("Upload a file");
        });
  }

  private List<URI> endpoints() {
    return running.keySet().stream()
        .sorted()
        .map(name -> URI.create("http://" + networks.address(name) + ":9000"))
        .toList();
  }

  private String run(String name, String words, String... arguments) throws Exception {
    var command = new ArrayList<>(networks.commandPrefix(name));
    command.addAll(StoreProcess.untrainedCommandLine());
    command.addAll(List.of(words.split(" ", -1)));
    command.add("--data=" + dataFolders.get(name));
    command.addAll(List.of(arguments));
    return Program.run(new ProcessBuilder(command), TIMEOUT);
  }

  private String invite(String name, String... arguments) throws Exception {
    var token = TOKEN.matcher(run(name, "node invite", arguments));
    assertThat(token.find()).isTrue();
    return token.group(1);
  }

  /** Returns a page of a machine, after a pause that keeps the polls from delaying its work. */
  private JsonNode json(String name, String path) throws IOException {
    Pace.pause(Duration.ofSeconds(1));
    var admin = URI.create("http://" + networks.address(name) + ":9001");
    return new AdminPages(admin, TIMEOUT, Optional.of(dataFolders.get(name)), Path.of("/"))
        .json(path);
  }

  private String status(String name) throws IOException {
    return json(name, "/status").get("findings").toString();
  }

  private void awaitRedundancy() throws IOException {
    for (var name : running.keySet()) {
      Waiting.awaitAsserted(
          TIMEOUT, () -> assertThat(status(name)).contains("any one machine may fail"));
    }
  }
}
