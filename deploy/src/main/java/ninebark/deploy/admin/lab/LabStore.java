package ninebark.deploy.admin.lab;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.admin.cluster.LocalCluster;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.ShardInFile;

/**
 * The store of the lab: one server in the background with 16 folders as drives in 4 AZs, and one
 * object, the sample.
 *
 * <p>Invariant: only files inside a folder that {@link #start} created are changed. The file {@code
 * LAB} there has the id of the store, so that it is of no use beside the data of another store.
 */
final class LabStore {
  static final int AZS = 4;
  static final int DATA_SHARDS = 6;
  static final int SHARDS = 8;
  static final int GRACE_SECONDS = 10;
  static final int SAMPLE_BYTES = 600 << 10;

  private static final String BUCKET = "lab";
  private static final String KEY = "sample";
  private static final String MARKER = "LAB";
  private static final String SETTINGS =
      """
      topology: {az-count: %d, disks-per-az-count: 4}
      classes: {STANDARD: {scheme: "RS(%d,%d)"}}
      repair: {grace: %d s}
      scrub: {start-delay: 0 s}
      """
          .formatted(AZS, DATA_SHARDS, SHARDS - DATA_SHARDS, GRACE_SECONDS);

  // The parts of the admin endpoints that the lab reads.
  record DiskList(List<Disk> disks) {}

  record Disk(String disk, Drive drive, DiskState state, boolean failed, long damaged) {}

  record Sample(List<Stripe> stripes) {}

  record Stripe(String stripe, List<Place> shards) {}

  record Place(int shard, String disk, String state) {}

  private final Path folder;
  private final LocalServer server;
  private final AdminClient admin;

  private LabStore(Path folder, LocalServer server) {
    this.folder = folder;
    this.server = server;
    admin = new AdminClient(server.admin(), Optional.empty(), server::key);
  }

  /**
   * Creates the store in a new or empty folder, or starts the one that is there with all its AZs.
   */
  static LabStore start(Path folder) throws IOException, InterruptedException {
    var marker = folder.resolve(MARKER);
    if (!Files.isRegularFile(marker)) {
      requireEmpty(folder);
      Files.createDirectories(folder);
      Files.createFile(marker);
    }
    var processes = LocalCluster.openOrCreateServer(folder, SETTINGS);
    if (!processes.isRunning()) {
      // A server without half of its drives would not become ready.
      var real = folder.toRealPath();
      for (int az = 1; az <= AZS; az++) {
        moveAz(real, "az-" + az, stopped(real), drives(real));
      }
    }
    processes.startAll();
    // The marker is empty until a first start is complete.
    if (Files.size(marker) == 0) {
      var store = new LabStore(folder, serverIn(folder));
      store.uploadSample();
      Folders.write(marker, store.server.store() + "\n");
    }
    return running(folder);
  }

  private static void requireEmpty(Path folder) throws IOException {
    var names = folder.toFile().list();
    if (Files.exists(folder) && (names == null || names.length > 0)) {
      throw new IOException(
          folder + ": found other files, expected a new or empty folder; choose one with --dir");
    }
  }

  /** Returns the store of a folder, which must be the lab's and must run. */
  static LabStore running(Path folder) throws IOException {
    if (!processes(folder).isRunning()) {
      throw new IOException(folder + ": the store is stopped; run 'ninebark lab start'");
    }
    var server = serverIn(folder);
    if (!Files.readString(folder.resolve(MARKER)).strip().equals(server.store().toString())) {
      throw notTheLab(folder);
    }
    return new LabStore(folder.toRealPath(), server);
  }

  static void stop(Path folder) throws IOException, InterruptedException {
    processes(folder).stopAll();
  }

  private static LocalCluster processes(Path folder) throws IOException {
    if (!Files.isRegularFile(folder.resolve(MARKER))) {
      throw notTheLab(folder);
    }
    return LocalCluster.open(folder);
  }

  private static IOException notTheLab(Path folder) {
    return new IOException(
        folder
            + ": found no store of the lab, and these commands work on no other; run 'ninebark lab start'");
  }

  private static Path data(Path folder) {
    return folder.resolve("server/data");
  }

  private static LocalServer serverIn(Path folder) throws IOException {
    return LocalServer.read(data(folder).resolve(LocalServer.FILE));
  }

  /** Returns the addresses and files for other clients. */
  String describe() {
    return """
      console      %s/
      endpoint     %s
      keys         %s
      log          %s
    """
        .formatted(
            server.admin(),
            server.endpoint(),
            data(folder).resolve("credentials"),
            folder.resolve("server/log"));
  }

  private static byte[] sample() {
    var bytes = new byte[SAMPLE_BYTES];
    new SplittableRandom(1).nextBytes(bytes);
    return bytes;
  }

  private void uploadSample() throws IOException, InterruptedException {
    try (var s3 = new S3Client(server.endpoint(), server.key(), Optional.empty())) {
      var _ = s3.send("PUT", "/" + BUCKET, Headers.EMPTY, new byte[0]);
      var _ = s3.send("PUT", S3Client.path(BUCKET, KEY), Headers.EMPTY, sample());
    }
  }

  /**
   * Downloads the sample once, and returns true if every byte is right.
   *
   * @throws S3Client.RequestRefusedException if the store cannot read it
   */
  boolean read() throws IOException, InterruptedException {
    try (var s3 = new S3Client(server.endpoint(), server.key(), Optional.empty(), 1)) {
      var response =
          s3.send("GET", S3Client.path(BUCKET, KEY), Headers.EMPTY, BodyHandlers.ofByteArray());
      return Arrays.equals(response.body(), sample());
    }
  }

  void startScrub() throws IOException, InterruptedException {
    var _ = admin.command("/scrub/start", Map.of());
  }

  private Stripe stripe() throws IOException, InterruptedException {
    var page = admin.query("/explain/object", Map.of("bucket", BUCKET, "key", KEY));
    var stripes = AdminJson.read(page, Sample.class).stripes;
    if (stripes.size() != 1 || stripes.getFirst().shards.size() != SHARDS) {
      throw new IOException(
          "s3://%s/%s: found another object, expected the sample; start a new store with 'ninebark lab start --dir NEW'"
              .formatted(BUCKET, KEY));
    }
    return stripes.getFirst();
  }

  Observation observe() throws IOException, InterruptedException {
    // Shards first: a repair is then never seen without the detection that caused it.
    var stripe = stripe();
    var disks = AdminJson.read(admin.query("/disks", Map.of()), DiskList.class).disks;
    var shards = new ArrayList<Observation.Shard>();
    for (var place : stripe.shards) {
      var drive =
          name(disks.stream().filter(it -> it.disk.equals(place.disk)).findFirst().orElseThrow());
      shards.add(new Observation.Shard(place.shard, drive, state(stripe, place, drive)));
    }
    var damage = AdminJson.read(admin.query("/status", Map.of()), DiskList.class).disks;
    var drives = new ArrayList<Observation.Drive>();
    for (var disk : disks) {
      drives.add(
          new Observation.Drive(
              name(disk),
              disk.state != DiskState.OFFLINE,
              disk.failed,
              damage.stream()
                  .filter(it -> it.disk.equals(disk.disk))
                  .mapToLong(Disk::damaged)
                  .sum()));
    }
    return new Observation(drives, shards);
  }

  /**
   * Returns the last two parts of a drive's folder; the id of a drive that this start never saw.
   */
  private static String name(Disk disk) {
    var path = Path.of(disk.drive.folder());
    int parts = path.getNameCount();
    return parts < 2 ? disk.disk.substring(0, 8) : path.subpath(parts - 2, parts).toString();
  }

  private Observation.State state(Stripe stripe, Place place, String drive) throws IOException {
    if (!Files.exists(drives(folder).resolve(drive))) {
      return Files.exists(stopped(folder).resolve(drive))
          ? Observation.State.STOPPED
          : Observation.State.DESTROYED;
    }
    return find(stripe, place.shard, drive)
        .map(found ->
            !found.isIntact()
                ? Observation.State.CORRUPT
                : switch (place.state) {
                  case "stored" -> Observation.State.INTACT;
                  case "offline" -> Observation.State.STOPPED;
                  default -> Observation.State.MISSING;
                })
        .orElse(Observation.State.MISSING);
  }

  private Optional<ShardInFile> find(Stripe stripe, int shard, String drive) throws IOException {
    try {
      return ShardInFile.find(
          drives(folder).resolve(drive),
          key -> key.shard() == shard && key.stripe().toString().equals(stripe.stripe));
    } catch (NoSuchFileException compactedMeanwhile) {
      return Optional.empty();
    }
  }

  private static Path drives(Path folder) {
    return data(folder).resolve("disks");
  }

  /** Returns the folder that holds the drives of stopped AZs. */
  private static Path stopped(Path folder) {
    return folder.resolve("stopped");
  }

  /** Returns a path that may be changed. A link must not lead out of the lab. */
  private static Path inside(Path folder, Path path) throws IOException {
    var real = path.toRealPath();
    if (!real.startsWith(folder)) {
      throw new IOException(path + ": found a link to " + real + ", expected a file of the lab");
    }
    return real;
  }

  /** Flips one bit in the middle of an intact shard, and describes it. */
  String flipBit(Observation.Shard shard) throws IOException, InterruptedException {
    var found =
        find(stripe(), shard.index(), shard.drive())
            .orElseThrow(
                () -> new IOException("shard " + shard.index() + " has just moved; try again"));
    var path = inside(folder, found.file());
    long at = found.offset() + found.bytes() / 2;
    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(at);
      int before = file.readUnsignedByte();
      file.seek(at);
      file.write(before ^ 1);
      return "Shard %d: byte %d of %s was %s and is now %s.%n"
          .formatted(
              shard.index(), at, drives(folder).relativize(path), bits(before), bits(before ^ 1));
    }
  }

  private static String bits(int value) {
    return Integer.toBinaryString(value | 0x100).substring(1);
  }

  /** Destroys drives at the same moment, so that no repair runs between them. */
  void destroy(List<String> names) throws IOException {
    var scrap = Files.createTempDirectory(folder, "destroyed");
    for (var name : names) {
      Files.move(
          inside(folder, drives(folder).resolve(name)), scrap.resolve(name.replace('/', '-')));
    }
    Folders.delete(scrap);
  }

  /** Takes the drives of an AZ away from the server. Idempotent. */
  void stopAz(String az) throws IOException {
    Files.createDirectories(stopped(folder));
    moveAz(folder, az, drives(folder), stopped(folder));
  }

  void startAz(String az) throws IOException {
    moveAz(folder, az, stopped(folder), drives(folder));
  }

  private static void moveAz(Path folder, String az, Path from, Path to) throws IOException {
    if (Files.exists(from.resolve(az)) && !Files.exists(to.resolve(az))) {
      Files.move(inside(folder, from.resolve(az)), inside(folder, to).resolve(az));
    }
  }

  boolean exists(String drive) {
    return Files.exists(drives(folder).resolve(drive));
  }
}
