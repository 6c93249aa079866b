package ninebark.deploy.sectors;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.file.DiskFile;
import software.amazon.awssdk.core.sync.RequestBody;
import tools.jackson.databind.JsonNode;

/**
 * A server or a cluster with objects, and the steps from which the tests of bad sectors are made.
 * The first machine has the drives that age, and gets all requests.
 */
final class AgeingStore implements AutoCloseable {
  /** These shorten waits of minutes to seconds. */
  static final String SETTINGS =
      """
      scrub: {start-delay: 1 s}
      snapshots: {interval: 2 s}
      garbage-collection: {grace: 2 s}
      """;

  private static final String BUCKET = "photos";

  /** Bodies in the index, short and long stripes, and a pack. */
  private static final List<Integer> SIZES = List.of(2000, 9000, 30_000, 200_000, 1 << 20, 5 << 20);

  private static final Pattern NAME_PARTS = Pattern.compile("[0-9a-f-]{36}|\\d+");
  private static final Pattern TOKEN = Pattern.compile("--join[ =](\\S+)");

  /** Where in each file the sectors fail. */
  enum Place {
    START,
    MIDDLE,
    END
  }

  final List<Machine> machines = new ArrayList<>();

  private final Path folder;
  private final Random random;
  private final Map<Integer, Integer> sizes = new TreeMap<>();
  private int nextNumber;

  AgeingStore(Path folder, long seed) {
    this.folder = folder;
    random = new Random(seed);
  }

  Machine add(String settings, String... fileSystems) throws Exception {
    var machine = new Machine(folder.resolve("m" + (machines.size() + 1)), settings);
    machines.add(machine);
    machine.addDrives(fileSystems);
    return machine;
  }

  Machine first() {
    return machines.getFirst();
  }

  /** Starts the first machine, lets the others join it, and stores the first objects. */
  void start() throws Exception {
    first().start();
    for (var other : machines.subList(1, machines.size())) {
      var token =
          TOKEN.matcher(first().command("node", "invite", "--own-address", first().address(2)));
      assertThat(token.find()).isTrue();
      var name = "m" + (machines.indexOf(other) + 1);
      other.start(
          "--join=" + token.group(1),
          "--cluster-address",
          other.address(2),
          "--name",
          name,
          "--az",
          name);
    }
    if (machines.size() > 1) {
      first().await("/status", status -> says(status, "any one machine may fail"));
    }
    try (var s3 = StoreProcess.client(first().endpoint())) {
      s3.createBucket(r -> r.bucket(BUCKET));
    }
    upload();
    upload();
  }

  static boolean says(JsonNode status, String text) {
    return status.path("findings").findValuesAsString("what").stream()
        .anyMatch(what -> what.contains(text));
  }

  /** Uploads an object of each size, with retries as a stock client makes them. */
  void upload() throws Exception {
    try (var s3 = StoreProcess.client(first().endpoint())) {
      for (int size : SIZES) {
        int number = nextNumber++;
        var body = RequestBody.fromBytes(Bodies.of(number, size));
        Await.await(
            Machine.TIMEOUT,
            () -> s3.putObject(r -> r.bucket(BUCKET).key("k" + number), body) != null);
        sizes.put(number, size);
      }
    }
  }

  /** Deletes a third of the objects, so that holes are punched beside the bad sectors. */
  void deleteSome() throws Exception {
    try (var s3 = StoreProcess.client(first().endpoint())) {
      for (int number : List.copyOf(sizes.keySet())) {
        if (random.nextInt(3) == 0) {
          Await.await(
              Machine.TIMEOUT,
              () -> s3.deleteObject(r -> r.bucket(BUCKET).key("k" + number)) != null);
          sizes.remove(number);
        }
      }
    }
  }

  /** Downloads all objects, with retries, because the server may be restoring its index. */
  void downloadAll() throws Exception {
    try (var s3 = StoreProcess.client(first().endpoint())) {
      for (var object : sizes.entrySet()) {
        Await.await(
            Machine.TIMEOUT,
            () -> {
              var found = s3.getObjectAsBytes(r -> r.bucket(BUCKET).key("k" + object.getKey()));
              assertThat(
                      Arrays.equals(
                          found.asByteArray(), Bodies.of(object.getKey(), object.getValue())))
                  .as("object %d is intact", object.getKey())
                  .isTrue();
              return true;
            });
      }
    }
  }

  /**
   * Breaks sectors in one file of each kind on a drive, and returns those kinds.
   *
   * @param isWanted selects kinds, such as {@code containers/#.nbc}
   */
  List<String> breakSectors(
      TestDrive drive, Place place, int sectorCount, Predicate<String> isWanted)
      throws IOException {
    var broken = new ArrayList<String>();
    for (var kind : filesByKind(drive).entrySet()) {
      var file = kind.getValue().get(random.nextInt(kind.getValue().size()));
      long sectors = Math.ceilDiv(usedLength(file), DiskFile.PAGE_BYTES);
      if (sectors == 0 || !isWanted.test(kind.getKey())) {
        continue;
      }
      long first =
          switch (place) {
            case START -> 0;
            case MIDDLE -> random.nextLong(sectors);
            case END -> Math.max(0, sectors - sectorCount);
          };
      boolean isBroken = false;
      for (long sector = first; sector < Math.min(sectors, first + sectorCount); sector++) {
        isBroken |= drive.breakSector(file, sector * DiskFile.PAGE_BYTES);
      }
      if (isBroken) {
        broken.add(kind.getKey());
      }
    }
    return broken;
  }

  /** Containers and logs end with preallocated zeros. */
  private static long usedLength(Path file) {
    try {
      var bytes = Files.readAllBytes(file);
      int end = bytes.length;
      while (end > 0 && bytes[end - 1] == 0) {
        end--;
      }
      return end;
    } catch (IOException goneOrStillUnreadable) {
      return file.toFile().length();
    }
  }

  private static Map<String, List<Path>> filesByKind(TestDrive drive) throws IOException {
    var kinds = new TreeMap<String, List<Path>>();
    try (var files = Files.walk(drive.folder)) {
      for (var file : files.filter(Files::isRegularFile).sorted().toList()) {
        var kind = NAME_PARTS.matcher(drive.folder.relativize(file).toString()).replaceAll("#");
        // The owner writes this declaration, which real drives do not need.
        if (!kind.equals(".ninebark-drive")) {
          kinds.computeIfAbsent(kind, _ -> new ArrayList<>()).add(file);
        }
      }
    } catch (UncheckedIOException deletedMeanwhile) {
      return filesByKind(drive);
    }
    return kinds;
  }

  /** Has all disks and the index scrubbed, as time would, and waits until that has ended. */
  void scrub() throws Exception {
    var began = Instant.now();
    Await.await(
        Machine.TIMEOUT,
        () -> {
          try {
            var _ = first().command("disk", "scrub", "start");
          } catch (AssertionError restarting) {
            return false;
          }
          return true;
        });
    var _ =
        first()
            .await(
                "/scrub",
                scrub ->
                    isAfter(scrub.path("index").path("finished"), began)
                        && scrub
                            .path("disks")
                            .valueStream()
                            .allMatch(disk ->
                                disk.path("done").asBoolean()
                                    && isAfter(disk.path("finish"), began)));
  }

  private static boolean isAfter(JsonNode time, Instant other) {
    return time.isString() && Instant.parse(time.asString()).isAfter(other);
  }

  /** Waits until nothing is wrong but the counts of errors, and returns that status. */
  JsonNode awaitHealed() throws Exception {
    return first()
        .await(
            "/status",
            status ->
                status.path("work").path("repairsByRemainingRedundancy").isEmpty()
                    && status
                        .path("findings")
                        .valueStream()
                        .allMatch(finding ->
                            finding.path("level").asString().equalsIgnoreCase("ok")
                                || finding.path("remedy").asString().contains("disk clear")));
  }

  /** Keeps the errors of earlier rounds from adding up to a failing drive. */
  void clearCounts(JsonNode status) {
    for (var disk : status.path("disks").findValuesAsString("disk")) {
      var _ = first().command("disk", "clear", disk);
    }
  }

  /** Unplugs as many drives that do not age as the status allows, and downloads everything. */
  void takeAtItsWord(JsonNode status) throws Exception {
    int promised =
        status.path("classes").path(0).path("tolerance").path("remainingRedundancy").asInt();
    // A member needs its first drive for its data folder.
    var victims =
        machines.stream()
            .flatMap(machine -> machine.drives.stream().skip(1))
            .filter(drive -> !drive.canAge())
            .limit(promised)
            .toList();
    assertThat(victims).as("drives that may fail").hasSize(promised).isNotEmpty();
    for (var drive : victims) {
      drive.unplug();
    }
    var _ =
        first()
            .await(
                "/status",
                now ->
                    now.path("disks").findValuesAsString("state").stream()
                            .filter("offline"::equalsIgnoreCase)
                            .count()
                        == promised);
    dropCaches();
    downloadAll();
    for (var drive : victims) {
      drive.plugIn();
    }
    clearCounts(awaitHealed());
  }

  void dropCaches() throws IOException {
    for (var drive : first().drives) {
      if (drive.canAge()) {
        drive.dropCache();
      }
    }
  }

  /**
   * Exchanges a drive for an empty one, as its owner would. The command ends if the server restarts
   * itself to heal its index, and the owner then repeats it.
   */
  void replace(Machine machine, int number) throws Exception {
    long restartCount = first().selfRestartCount();
    try {
      runReplacement(machine, number);
    } catch (AssertionError failure) {
      if (first().selfRestartCount() == restartCount) {
        throw failure;
      }
      runReplacement(machine, number);
    }
  }

  private void runReplacement(Machine machine, int number) throws Exception {
    var old = machine.drives.get(number);
    var id =
        first()
            .await("/status", _ -> true)
            .path("disks")
            .valueStream()
            .filter(
                disk -> disk.path("drive").path("folder").asString().equals(old.folder.toString()))
            .map(disk -> disk.path("disk").asString())
            .findFirst()
            .orElseThrow();
    var _ =
        CommandOutput.lines(
            line -> {
              if (line.contains("1. unmount")) {
                exchange(machine, number);
              }
            },
            "disk",
            "replace",
            id,
            "--yes",
            "--admin",
            first().address(1));
  }

  private static void exchange(Machine machine, int number) {
    try {
      var old = machine.drives.get(number);
      old.close();
      machine.drives.set(number, new TestDrive(old.folder, old.fileSystem));
    } catch (Exception failure) {
      throw new AssertionError(failure);
    }
  }

  @Override
  public void close() throws IOException {
    for (var machine : machines) {
      machine.close();
    }
  }
}
