package ninebark.deploy.failing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import ninebark.deploy.failing.Fault.Layout;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.owner.Journal;
import ninebark.deploy.owner.Volume;
import ninebark.deploy.status.Finding;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.fixture.Waiting;
import tools.jackson.databind.json.JsonMapper;

/**
 * A store on drives in memory, and the objects that it has acknowledged. All faults and all
 * requests go to its machine {@code a}. Threads: one.
 */
final class Site implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(Long.getLong("ninebark.patience", 300));

  // The sizes of an object in the index, of one in a stripe, and of one in a pack.
  static final int SMALL = 16_000;
  static final int MEDIUM = 100_000;
  static final int LARGE = 4_300_000;

  /** Large enough to get a reserve. */
  private static final int DRIVE_MEBIBYTES = 1030;

  /** These warnings only report the past, or ask for what no case does. */
  private static final List<String> EXPECTED_WARNINGS =
      List.of("in the last two minutes", "root key");

  private static final String QUICK =
      """
      drain-timeout: 1 s
      topology: {az-count: 4, disks-per-az-count: 1}
      disk: {capacity-bytes: 256 MiB, reserve-bytes: 8 MiB}
      garbage-collection: {grace: 0 s}
      metadata-cache-bytes: 32 MiB
      stripes: {pack-memory-bytes: 32 MiB, cache: {memory-bytes: 0}}
      """;

  /** The subfolders of this folder are the drives of the machine {@code a}. */
  final Path root;

  private final Layout layout;
  private final Path folder;
  private final String settings;
  private final List<Volume> volumes = new ArrayList<>();
  private final Map<String, Map<String, String>> options = new HashMap<>();
  private final Map<String, Server> servers = new HashMap<>();

  /** The sizes of the acknowledged objects, by their numbers. */
  private final Map<Integer, Integer> objects = new LinkedHashMap<>();

  private final Set<Integer> deleted = new TreeSet<>();
  private int uploadCount;
  private Optional<String> keptIndex = Optional.empty();
  private List<String> notedWarnings = List.of();

  /**
   * @param settings further lines of the configuration
   */
  Site(Layout layout, Path folder, String settings) throws Exception {
    this.layout = layout;
    this.folder = folder;
    this.settings = settings;
    root = folder.resolve("a");
    if (layout == Layout.MEMBER) {
      var founders =
          Stream.of("a", "b", "c")
              .map(name -> new TestMachines.Founder(name, name, name, "gateway,index,storage"));
      options.putAll(new TestMachines(folder).optionsOf(founders.toList()));
    } else {
      options.put("a", Map.of());
    }
    for (var name : options.keySet()) {
      mount(folder.resolve(name).resolve("system"));
    }
    for (var drive : drives()) {
      mount(drive);
    }
  }

  List<Path> drives() {
    return layout == Layout.DRIVES
        ? Stream.of("d1", "d2", "d3", "d4").map(root::resolve).toList()
        : List.of();
  }

  Optional<Path> driveWithMirror() {
    return drives().stream()
        .filter(drive ->
            Stream.ofNullable(drive.resolve("index-mirror").toFile().list())
                .flatMap(Stream::of)
                .anyMatch(name -> name.startsWith("log-")))
        .findFirst();
  }

  private void mount(Path path) throws IOException {
    volumes.add(new Volume(path, DRIVE_MEBIBYTES));
    volumes.getLast().mountEmpty();
  }

  /** Puts a file beside the segments of the Raft log, with which it would be erased. */
  Path markLog() throws IOException {
    try (var groups = Files.newDirectoryStream(root.resolve("system/data/index/log"))) {
      return Files.writeString(groups.iterator().next().resolve("current/mark"), "");
    }
  }

  /** Returns true if the usual data folder has recorded that a drive is being replaced. */
  boolean remembersRelease() throws IOException {
    try (var marks = Files.newDirectoryStream(root.resolve("system/data/disks"), "released-*")) {
      return StreamSupport.stream(marks.spliterator(), false)
          .anyMatch(mark -> !mark.toString().endsWith(".new"));
    }
  }

  /** Mounts an empty drive in the place of one that the server has released. */
  void exchange(Path drive) throws IOException {
    awaitNoOpenFile(drive);
    var old = new Volume(drive, DRIVE_MEBIBYTES);
    volumes.remove(old);
    old.destroy();
    mount(drive);
  }

  /** Starts the machines that do not run, without waiting for them. */
  void start() throws Exception {
    for (var name : options.keySet()) {
      if (!servers.containsKey(name)) {
        var yaml = QUICK + "disks: " + drives() + "\n" + settings;
        var config = TestStore.configure(folder.resolve(name).resolve("system/data"), yaml);
        servers.put(name, new Server(config, JoinOptions.read(options.get(name))));
      }
    }
  }

  /** Stops the machine {@code a}, and requires that none of its files stays open. */
  void stop() {
    server().stop();
    servers.remove("a");
    awaitNoOpenFile(root);
  }

  Server server() {
    return servers.get("a");
  }

  /**
   * Tries to give the machine {@code a} the leadership or to take it away, and returns true once
   * that is done.
   */
  boolean moveLeadership(boolean shouldLead) {
    var successor = servers.get(shouldLead ? "a" : "b");
    successor.askToLead();
    return successor.isLeader();
  }

  /** Returns the problems of the store; empty if it is OK, has a mirror and accepts an upload. */
  List<String> problems() throws IOException {
    var warnings = warnings();
    if (!warnings.equals(notedWarnings)) {
      Journal.note("sees the warnings " + warnings);
      notedWarnings = warnings;
    }
    if (!warnings.isEmpty()) {
      return warnings;
    }
    var set = root.resolve("system/data/disks/az-1/disk-0/index-mirror/set");
    if (layout != Layout.MEMBER
        && !(Files.exists(set) && Files.readString(set).contains("\nmirror "))) {
      return List.of("the index has no mirror");
    }
    if (objects.isEmpty()) {
      server().s3("PUT", "/site", new byte[0]);
    }
    int status = put(MEDIUM);
    return status == 200 ? List.of() : List.of("an upload gets " + status);
  }

  void awaitHealthy() throws IOException {
    Waiting.awaitAsserted(TIMEOUT, () -> assertThat(problems()).as("problems").isEmpty());
  }

  /** Returns the warnings of {@code status} with their advice. */
  List<String> warnings() {
    var reply = server().admin("GET", "/status");
    if (reply.status() != 200) {
      return List.of(reply.toString());
    }
    return JsonMapper.shared()
        .readTree(reply.body())
        .required("findings")
        .valueStream()
        .map(one -> AdminJson.read(one.toString(), Finding.class))
        .filter(one -> one.level() != Finding.Level.OK)
        .filter(one -> EXPECTED_WARNINGS.stream().noneMatch(one.what()::contains))
        .map(one -> one.what() + ": " + one.remedy())
        .toList();
  }

  void checkNoDriveIsBlamed() {
    assertThat(warnings())
        .as("the advice during a shortage")
        .noneMatch(advice -> advice.contains("disk replace"));
  }

  /** Uploads a new object, and returns the status. */
  int put(int size) {
    int number = uploadCount++;
    var reply = server().s3("PUT", "/site/" + number, Bodies.of(number, size));
    // The bucket may be missing during a fault of the first start.
    assertThat(reply.status()).as("upload: %s", reply).isIn(200, 404, 503, 507, 0);
    if (reply.status() == 200) {
      objects.put(number, size);
    }
    return reply.status();
  }

  /** Deletes the objects of a size, and returns true if all deletions were acknowledged. */
  boolean delete(int size) {
    var numbers = objects.keySet().stream().filter(one -> objects.get(one) == size).toList();
    for (int number : numbers) {
      objects.remove(number);
      if (server().s3("DELETE", "/site/" + number, new byte[0]).status() == 204) {
        deleted.add(number);
      }
    }
    return deleted.containsAll(numbers);
  }

  /** Fills more than one file of the Raft log by deleting long keys, and returns the statuses. */
  Set<Integer> deleteManyKeys() {
    var body =
        "<Delete><Quiet>true</Quiet>%s</Delete>"
            .formatted("<Object><Key>%s</Key></Object>".formatted("k".repeat(1000)).repeat(500));
    var statuses = new TreeSet<Integer>();
    for (int count = 0; count < 9; count++) {
      var reply = server().s3("POST", "/site?delete=", body.getBytes(StandardCharsets.UTF_8));
      statuses.add(reply.text().contains("<Error>") ? 503 : reply.status());
    }
    return statuses;
  }

  void checkObjects() throws IOException {
    if (keptIndex.isPresent()) {
      assertThat(indexIdentity())
          .as("the index, which no shortage may make outdated")
          .isEqualTo(keptIndex);
    }
    objects.forEach((number, size) -> {
      var reply = server().s3("GET", "/site/" + number, new byte[0]);
      assertThat(reply.status()).as("object %d: %s", number, reply).isEqualTo(200);
      assertThat(Arrays.equals(reply.body(), Bodies.of(number, size))).isTrue();
    });
    for (int number : deleted) {
      assertThat(server().s3("GET", "/site/" + number, new byte[0]).status()).isEqualTo(404);
    }
  }

  /** Requires from now on that the index is not restored from a mirror. */
  void rememberIndex() throws IOException {
    if (keptIndex.isEmpty()) {
      keptIndex = indexIdentity();
    }
  }

  void allowRestoredIndex() {
    keptIndex = Optional.empty();
  }

  /** Returns a text that changes when the index is restored from a mirror. */
  Optional<String> indexIdentity() throws IOException {
    var file = root.resolve("system/data/index/identity");
    return Files.exists(file) ? Optional.of(Files.readString(file)) : Optional.empty();
  }

  /** It waits, because the probe of a device may outlive its store for a moment. */
  private static void awaitNoOpenFile(Path below) {
    Waiting.awaitAsserted(
        TIMEOUT.dividedBy(6),
        () -> {
          var open =
              Stream.of(new File("/proc/self/fd").listFiles())
                  .flatMap(Site::target)
                  .filter(file -> file.startsWith(below))
                  .toList();
          if (!open.isEmpty()
              && open.stream().allMatch(file -> file.toString().contains("/log_inprogress_"))) {
            // The library lets the collector close only this file, which Ratis may have forgotten.
            System.gc();
          }
          assertThat(open).as("files that stay open").isEmpty();
        });
  }

  private static Stream<Path> target(File descriptor) {
    try {
      return Stream.of(Files.readSymbolicLink(descriptor.toPath()));
    } catch (IOException closed) {
      return Stream.empty();
    }
  }

  @Override
  public void close() throws IOException {
    servers.values().forEach(Server::beginStop);
    Waiting.holdsWithin(TIMEOUT, () -> servers.values().stream().allMatch(Server::hasEnded));
    for (var volume : volumes) {
      volume.destroy();
    }
  }
}
