package ninebark.storagenode.shard;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/**
 * Makes a closed disk look large and old, by writing the rows of full containers directly into its
 * shard index. A terabyte takes less than two megabytes and a fraction of a second.
 *
 * <p>Only the bookkeeping is real. The containers are empty files and no shard points into them, so
 * scrubbing finds them damaged. The rows are encoded here, in their released format, so that they
 * do not follow a change of the code under test.
 */
public final class AgedDisks {
  public static final int CONTAINERS_PER_TERABYTE = 3750;
  public static final long CONTAINER_BYTES = 256L << 20;

  /** The live bytes of each container. The rest is a hole, apart from the tombstones. */
  public static final long LIVE_BYTES = 245L << 20;

  /** A real disk had so many in each container after one turnover of random deletions. */
  private static final int TOMBSTONE_TARGETS = 32;

  /** Leaves room for the containers that the disk has already. */
  static final int FIRST_CONTAINER = 1000;

  /** File systems limit the links to one file. */
  private static final int LINKS_PER_FILE = 1000;

  private AgedDisks() {}

  /**
   * Adds full containers to a disk.
   *
   * @param disk the folder of a disk that has been opened and closed, with fewer than a thousand
   *     containers
   */
  public static void age(Path disk, int containerCount) throws IOException {
    var random = new Random(1);
    int end = FIRST_CONTAINER + containerCount;
    try (var _ = new RocksMemory(1 << 20);
        var options = new Options();
        var withoutLog = new WriteOptions().setDisableWAL(true);
        var waiting = new FlushOptions().setWaitForFlush(true);
        var index = RocksDB.open(options, disk.resolve("index").toString())) {
      for (int number = FIRST_CONTAINER; number < end; number++) {
        var key = ByteBuffer.allocate(6).put((byte) 0xFF).put((byte) 'c').putInt(number);
        index.put(withoutLog, key.array(), row(number, random));
        index.put(withoutLog, key.put(1, (byte) 'h').array(), holesRow());
        createFile(disk, number);
      }
      var indexedUpTo = ByteBuffer.allocate(12).putInt(end).putLong(64);
      index.put(withoutLog, new byte[] {(byte) 0xFF, 'p'}, indexedUpTo.array());
      index.flush(waiting);
    } catch (RocksDBException failure) {
      throw new IOException(failure);
    }
  }

  private static byte[] row(int number, Random random) {
    var row = ByteBuffer.allocate(16 + 12 * TOMBSTONE_TARGETS);
    row.putLong(CONTAINER_BYTES).putLong(LIVE_BYTES);
    // One target from each of equal ranges of the older containers, so that they are all different.
    int range = number / TOMBSTONE_TARGETS;
    for (int target = 0; target < TOMBSTONE_TARGETS; target++) {
      row.putInt(target * range + random.nextInt(range)).putLong(80);
    }
    return row.array();
  }

  private static byte[] holesRow() {
    long deadBytes = CONTAINER_BYTES - 64 - LIVE_BYTES - 80 * TOMBSTONE_TARGETS;
    return ByteBuffer.allocate(32).putLong(deadBytes).putLong(deadBytes).array();
  }

  private static void createFile(Path disk, int number) throws IOException {
    int first = number / LINKS_PER_FILE * LINKS_PER_FILE;
    var file = disk.resolve(ContainerFormat.fileName(number));
    if (number == first) {
      Files.createFile(file);
    } else {
      Files.createLink(file, disk.resolve(ContainerFormat.fileName(first)));
    }
  }
}
