package ninebark.deploy.owner;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.LocalDisks;
import tools.jackson.databind.json.JsonMapper;

/** The machines and drives that an owner has, and the servers that run on them. Threads: one. */
final class Rack {

  private static final int SYSTEM_DISK_MEBIBYTES = 2000;

  /** All machines at one moment, with copies of their working drives in a folder. */
  record Image(List<Computer> computers, List<Volume> volumes, Path copies) {}

  final List<Computer> computers = new ArrayList<>();

  /** True from the loss of a drive until the store has no warning any more. */
  boolean hasLostDrives;

  private final Path folder;
  private final List<Volume> mounted = new ArrayList<>();
  private final Map<Computer, Service> services = new LinkedHashMap<>();
  private int nameCount;
  private String lastStatus = "";

  Rack(Path folder) {
    this.folder = folder;
  }

  Path newPath(String prefix) {
    return folder.resolve(prefix + nameCount++);
  }

  Computer buyComputer(boolean hasSystemDisk) throws IOException {
    computers.add(
        new Computer(
            "m" + nameCount++,
            hasSystemDisk
                ? Optional.of(mount(new Volume(newPath("system"), SYSTEM_DISK_MEBIBYTES)))
                : Optional.empty()));
    computers.getLast().settings.putAll(computers.getFirst().settings);
    computers.getLast().takeNewAddress();
    return computers.getLast();
  }

  void buyDrive(Computer computer, int mebibytes) throws IOException {
    computer.drives.add(mount(new Volume(newPath("d"), mebibytes)));
  }

  Volume mount(Volume empty) throws IOException {
    empty.mountEmpty();
    mounted.add(empty);
    return empty;
  }

  Volume move(Volume drive, Path target) throws IOException {
    mounted.remove(drive);
    mounted.add(drive.moveTo(target));
    return mounted.getLast();
  }

  boolean works(Volume drive) {
    return mounted.contains(drive);
  }

  void destroy(Volume drive) throws IOException {
    if (mounted.remove(drive)) {
      drive.destroy();
      hasLostDrives = true;
    }
  }

  void destroy(Computer computer) throws Exception {
    stop(List.of(computer));
    computers.remove(computer);
    for (var volume : computer.volumes()) {
      destroy(volume);
    }
  }

  List<Volume> volumesWithShards() {
    return computers.stream().flatMap(one -> one.volumesWithShards().stream()).toList();
  }

  Computer holder(Volume drive) {
    return computers.stream()
        .filter(one -> one.volumes().contains(drive))
        .findFirst()
        .orElseThrow();
  }

  Optional<Computer> named(String name) {
    return computers.stream().filter(one -> one.name.equals(name)).findFirst();
  }

  Path configFile(Computer computer) throws IOException {
    return Files.writeString(folder.resolve(computer.name + ".yaml"), computer.configuration());
  }

  /**
   * Runs the command that the status has announced, with the copy of the root key if that is asked
   * for.
   */
  void recoverIndex() throws Exception {
    var config = configFile(computers.getFirst());
    try {
      DiskFolders.open(ConfigFile.read(config)).close();
    } catch (IOException refusal) {
      var missing =
          Pattern.compile("(\\S+root\\.key) is missing").matcher(Failures.describe(refusal));
      if (missing.find() && Files.exists(keyCopy())) {
        Files.copy(keyCopy(), Path.of(missing.group(1)));
      }
    }
    CommandOutput.recover("index", "--yes", "--config=" + config);
  }

  /** Returns true if the only server would wait for drives. */
  boolean lacksQuorum() throws Exception {
    try (var data = DiskFolders.open(ConfigFile.read(configFile(computers.getFirst())))) {
      var disks = LocalDisks.findDisks(data.root(), data.cluster());
      return IndexMirrors.givenUpByRecovery(data.index(), disks).isPresent();
    }
  }

  Path keyCopy() {
    return folder.resolve("saved.key");
  }

  Volume oldestDrive(Computer computer) {
    return mounted.stream().filter(computer.drives::contains).findFirst().orElseThrow();
  }

  Service service(Computer computer) {
    return services.get(computer);
  }

  /** Returns the server at which the owner works. */
  Service gateway() {
    return service(computers.getFirst());
  }

  /** Turns on the machines that are off, without waiting for them. */
  List<Service> turnOn(List<Computer> some) throws Exception {
    for (var computer : some) {
      if (!services.containsKey(computer)) {
        Journal.note("starts " + computer);
        services.put(computer, new Service(computer, configFile(computer)));
      }
    }
    return List.copyOf(services.values());
  }

  void start() throws Exception {
    turnOn(computers).forEach(Service::store);
  }

  void restart(List<Computer> some) throws Exception {
    stop(some);
    start();
  }

  void stop(List<Computer> some) throws InterruptedException {
    var stopping = some.stream().filter(services::containsKey).map(services::remove).toList();
    // An interrupted start would keep locks and ports, which only the end of a process releases.
    var _ =
        Waiting.holdsWithin(
            History.TIMEOUT, () -> stopping.stream().noneMatch(Service::isStarting));
    stopping.forEach(Service::beginStop);
    for (var service : stopping) {
      service.awaitStop();
    }
  }

  Status status() {
    return statusAt(computers.getFirst());
  }

  Status statusAt(Computer computer) {
    var status = new Status(JsonMapper.shared().readTree(insist(computer, "/status", "")));
    if (!status.toString().equals(lastStatus)) {
      lastStatus = status.toString();
      Journal.note("sees " + status);
    }
    Alarms.requireCauses(status, hasLostDrives);
    return status;
  }

  /** Repeats a command until the store accepts it, and returns the response. */
  String insist(String path, String query) {
    return insist(computers.getFirst(), path, query);
  }

  private String insist(Computer computer, String path, String query) {
    var text = new AtomicReference<String>();
    Waiting.awaitAsserted(
        History.TIMEOUT,
        () -> {
          var response = service(computer).admin(path, query);
          assertThat(response.status())
              .as("%s?%s: %s", path, query, response.text())
              .isEqualTo(200);
          text.set(response.text());
        });
    return text.get();
  }

  /** Returns true if the store accepts a command. */
  boolean attempt(String path, String query) {
    var response = gateway().admin(path, query);
    Journal.note(
        "%s?%s: %s"
            .formatted(path, query, response.status() == 200 ? "done" : response.text().strip()));
    return response.status() == 200;
  }

  Image image() throws IOException {
    var copies = Files.createDirectory(newPath("image"));
    Volume.copyAtOneMoment(mounted, copies);
    return new Image(computers.stream().map(Computer::copy).toList(), List.copyOf(mounted), copies);
  }

  /** Replaces everything by an image, which is used up. The machines are off afterwards. */
  void restore(Image image) throws Exception {
    boolean hadLostDrives = hasLostDrives;
    clear();
    hasLostDrives = hadLostDrives;
    computers.addAll(image.computers);
    for (var volume : image.volumes) {
      volume.mountCopy(image.copies);
      mounted.add(volume);
    }
    Folders.delete(image.copies);
  }

  void clear() throws Exception {
    stop(computers);
    for (var computer : List.copyOf(computers)) {
      destroy(computer);
    }
  }
}
