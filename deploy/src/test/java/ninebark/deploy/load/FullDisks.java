package ninebark.deploy.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.deploy.fixture.StoredObjects;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Six small disks, and a client that keeps them 90 % full while it replaces random objects. The
 * space is measured in the file system, so that a mistake in the store's own accounts hides no
 * leak.
 *
 * <p>Threads: one sends the requests, and another may measure.
 */
final class FullDisks {
  static final int FULL_PERCENT = 90;

  private static final int DISK_COUNT = 6;
  private static final int DATA_SHARD_COUNT = 4;
  private static final long DISK_MIB = 96;

  /** The length of the objects that take one percent of the disks, with their parity. */
  private static final long BYTES_PER_PERCENT = (DATA_SHARD_COUNT * DISK_MIB << 20) / 100;

  /** Objects that begin in the index, that share a pack, and that have a pack of their own. */
  private static final int[] SIZES_KIB = {
    12, 12, 12, 12, 20, 20, 20, 20, 215, 215, 215, 215, 215, 215, 600, 600, 1024, 1024, 5120
  };

  private final List<Path> disks = new ArrayList<>();
  private final StoredObjects objects = new StoredObjects();
  private final List<Integer> numbers = new ArrayList<>();
  private final Random random = new Random(1);
  private final AtomicLong deletedBytes = new AtomicLong();

  /** Garbage and the objects of other clients take most of the rest. */
  private final AtomicLong wantedBytes = new AtomicLong(72 * BYTES_PER_PERCENT);

  private int nextNumber;

  FullDisks(Path folder) throws IOException {
    for (int i = 0; i < DISK_COUNT; i++) {
      disks.add(Files.createDirectory(folder.resolve("disk-" + i)));
    }
  }

  /** Returns the store's settings. The reserve is as negligible as on a real drive. */
  String config() {
    return """
    disks: %s
    disk: {capacity-bytes: %d MiB, reserve-bytes: 1 MiB}
    classes: {STANDARD: {scheme: "RS(4,2)", survives-disks-count: 2, survives-azs-count: 0}}
    """
        .formatted(disks, DISK_MIB);
  }

  void fill(S3Client s3) {
    s3.createBucket(r -> r.bucket(StoredObjects.BUCKET));
    while (objects.bytes() < wantedBytes.get()) {
      replaceOne(s3);
    }
  }

  /** Stores an object, after deleting as many as it takes to keep their total length constant. */
  void replaceOne(S3Client s3) {
    long before = objects.bytes();
    while (objects.bytes() > wantedBytes.get()) {
      int chosen = numbers.remove(random.nextInt(numbers.size()));
      objects.delete(s3, number -> number == chosen);
    }
    deletedBytes.addAndGet(before - objects.bytes());
    objects.put(s3, SIZES_KIB[nextNumber % SIZES_KIB.length] << 10);
    numbers.add(nextNumber++);
  }

  /** Lets the objects take a further percent of the disks, unless these are full enough. */
  void growUnlessFull() throws IOException {
    if (usedPercent() < FULL_PERCENT) {
      wantedBytes.addAndGet(BYTES_PER_PERCENT);
    }
  }

  void verifyAndDeleteAll(S3Client s3) {
    objects.check(s3);
    objects.delete(s3, _ -> true);
  }

  /** Returns how many times the content has been replaced. */
  double turnoverCount() {
    return (double) deletedBytes.get() / wantedBytes.get();
  }

  long usedPercent() throws IOException {
    return percent(usedMib());
  }

  /** Returns the share of the disks that the files of a folder would take. */
  static long percentOf(Path folder) throws IOException {
    return percent(mibOf(List.of(folder)));
  }

  private static long percent(long mib) {
    return Math.round(100.0 * mib / (DISK_COUNT * DISK_MIB));
  }

  /** Returns the used space that the objects of this client and their parity do not explain. */
  long garbageMib() throws IOException {
    return usedMib() - ((objects.bytes() * DISK_COUNT / DATA_SHARD_COUNT) >> 20);
  }

  private long usedMib() throws IOException {
    return mibOf(disks.stream().map(disk -> disk.resolve("containers")).toList());
  }

  /** Ignores the exit code of du, which fails if the store deletes a file at the same time. */
  private static long mibOf(List<Path> folders) throws IOException {
    var command = new ArrayList<>(List.of("du", "-smc"));
    folders.forEach(folder -> command.add(folder.toString()));
    try (var output = new ProcessBuilder(command).start().inputReader(StandardCharsets.UTF_8)) {
      return Long.parseLong(output.lines().toList().getLast().replaceAll("\\D", ""));
    }
  }
}
