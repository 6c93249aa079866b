package ninebark.deploy.simulation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ninebark.metadata.rocks.TableFiles;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * The open RocksDB instances of a simulated process. They flush and compact on real threads, so the
 * simulation waits for those threads after each call that gives them work. Their speed then does
 * not decide what happens.
 */
final class Databases {
  /** A database whose drive is gone has pending compactions for ever. */
  private static final int MAX_COMPACTIONS = 30;

  private static final String VERSION = "rocksdb.current-super-version-number";

  private record Open(RocksDB database, List<ColumnFamilyHandle> families) {
    void awaitBackgroundWork() throws RocksDBException {
      boolean isPending = true;
      for (int count = 0; isPending && count < MAX_COMPACTIONS; count++) {
        // This waits for the running work, but does not let its successors begin.
        database.pauseBackgroundWork();
        isPending = sum("rocksdb.compaction-pending") > 0;
        database.continueBackgroundWork();
      }
    }

    long sum(String property) throws RocksDBException {
      long sum = 0;
      for (var family : families) {
        sum += database.getLongProperty(family, property);
      }
      return sum;
    }
  }

  private final List<Open> all = new ArrayList<>();
  private final Set<FileTime> dates = new HashSet<>();
  private final Map<Long, Integer> checksums = new HashMap<>();

  void add(RocksDB database, List<ColumnFamilyHandle> families) {
    all.add(new Open(database, List.copyOf(families)));
  }

  private List<Open> open() {
    all.removeIf(one -> !one.database.isOwningHandle());
    return all;
  }

  private Open find(RocksDB database) {
    return open().stream().filter(one -> one.database == database).findFirst().orElseThrow();
  }

  /** Runs a call with the background work that it causes. Returns true if there was such work. */
  boolean changesFiles(RocksDB database, Runnable call) throws RocksDBException {
    var found = find(database);
    long before = found.sum(VERSION);
    call.run();
    found.awaitBackgroundWork();
    return found.sum(VERSION) != before;
  }

  /** Returns a number for a checksum, in the order in which the checksums first appear. */
  int number(long checksum) {
    return checksums.computeIfAbsent(checksum, _ -> checksums.size() + 1);
  }

  void awaitBackgroundWork() throws RocksDBException {
    for (var one : open()) {
      one.awaitBackgroundWork();
    }
  }

  /**
   * Gives each new table a time of its own from the simulated clock. Snapshots store these times,
   * so the length of a real one would change the history.
   */
  void dateNewTables(Instant now) {
    for (var one : open()) {
      try (var files = Files.list(Path.of(one.database.getName()))) {
        for (var file : files.sorted().toList()) {
          if (TableFiles.isTable(file.getFileName().toString())
              && !dates.contains(Files.getLastModifiedTime(file))) {
            var date = FileTime.from(now.plusNanos(1000L * dates.size()));
            dates.add(date);
            Files.setLastModifiedTime(file, date);
          }
        }
      } catch (IOException _) {
        // The drive of this database is unplugged.
      }
    }
  }

  /**
   * Flushes one column family after the other. In a flush of all at once, the addresses of
   * RocksDB's objects would decide which family gets which file name.
   */
  void flush(RocksDB database) throws RocksDBException {
    var found = find(database);
    try (var options = new FlushOptions().setWaitForFlush(true)) {
      for (var family : found.families) {
        database.flush(options, family);
        found.awaitBackgroundWork();
      }
    }
  }

  /** Closes the databases, which lose all rows that were not flushed. */
  void crash() throws RocksDBException {
    for (var one : open()) {
      try (var database = one.database) {
        database.setDBOptions(MutableDBOptions.builder().setAvoidFlushDuringShutdown(true).build());
      }
    }
  }
}
