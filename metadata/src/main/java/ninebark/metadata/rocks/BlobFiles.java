package ninebark.metadata.rocks;

import com.google.re2j.Pattern;
import java.util.List;
import java.util.Map;
import ninebark.metadata.rows.Family;
import ninebark.storagenode.text.Texts;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Decides when RocksDB rewrites the blob files, which hold the bodies of small objects.
 *
 * <p>RocksDB deletes a blob file when all of it is garbage. Beyond that, it can only rewrite a
 * share of the oldest files, its "age cutoff", and it does so in every compaction, however little
 * garbage they have. Mirrors and snapshots then copy the new files too. So the cutoff is zero,
 * except while the oldest files together are more than half garbage. Each copied byte is then paid
 * for by a deleted byte.
 *
 * <p>RocksDB learns that a body is garbage only when a compaction brings its key and its deletion
 * together. Keys are short, so that could take very long, and this class asks for it earlier.
 *
 * <p>Threads: one at a time.
 */
final class BlobFiles {
  /** Less garbage is not worth any work. */
  private static final long MIN_GARBAGE_BYTES = 8L << 20;

  /** The number of flushes after which RocksDB compacts by default. */
  private static final int FLUSHES_PER_COMPACTION = 4;

  /** RocksDB's Java API describes single blob files only in the text of one property. */
  private static final Pattern DESCRIPTION =
      Pattern.compile(
          "total_blob_count: (\\d+) total_blob_bytes: (\\d+) .* garbage_blob_bytes: (\\d+)");

  private record BlobFile(long bodyCount, long bytes, long garbageBytes) {}

  private record Settings(double cutoff, int flushesPerCompaction) {
    static final Settings IDLE = new Settings(0, FLUSHES_PER_COMPACTION);
  }

  private final RocksDB db;
  private final ColumnFamilyHandle contents;
  private final List<ColumnFamilyHandle> families;
  private Settings settings = Settings.IDLE;

  /** The version of RocksDB's list of files that the next two fields describe. */
  private long version = -1;

  private List<BlobFile> oldestFirst = List.of();
  private long deletionsInTables;

  BlobFiles(RocksDB db, Map<Family, ColumnFamilyHandle> families) {
    this.db = db;
    this.contents = families.get(Family.CONTENTS);
    this.families = List.copyOf(families.values());
  }

  /** Stores bodies outside of the LSM tree, so that compaction moves only their keys. */
  static void enable(ColumnFamilyOptions options) {
    options
        .setEnableBlobFiles(true)
        .setMinBlobSize(1024)
        .setBlobFileSize(64 << 20)
        .setBlobCompressionType(CompressionType.LZ4_COMPRESSION)
        .setEnableBlobGarbageCollection(true)
        .setBlobGarbageCollectionAgeCutoff(Settings.IDLE.cutoff)
        .setBlobGarbageCollectionForceThreshold(0.5);
  }

  /** See {@link RocksRowStore#collectGarbage}. */
  boolean collectGarbage(long spareBytes) throws RocksDBException {
    readFiles();
    long worthCount = deletionsWorthCompacting();
    boolean flushes = property("num-deletes-active-mem-table") >= worthCount;
    boolean compacts = flushes || deletionsInTables >= worthCount;
    apply(new Settings(cutoff(spareBytes), compacts ? 1 : FLUSHES_PER_COMPACTION));
    if (flushes) {
      try (var options = new FlushOptions().setWaitForFlush(false)) {
        db.flush(options, families);
      }
    }
    if (compacts) {
      db.suggestCompactRange(contents);
    }
    return settings.cutoff > 0;
  }

  private void readFiles() throws RocksDBException {
    long current = property("current-super-version-number");
    if (current != version) {
      oldestFirst =
          Texts.matches(DESCRIPTION, db.getProperty(contents, "rocksdb.sstables"))
              .map(file ->
                  new BlobFile(
                      Long.parseLong(file.group(1)),
                      Long.parseLong(file.group(2)),
                      Long.parseLong(file.group(3))))
              .toList();
      var tables = db.getMapProperty(contents, "rocksdb.aggregated-table-properties");
      deletionsInTables = Long.parseLong(tables.get("num_deletions"));
      version = current;
    }
  }

  /**
   * Returns the number of deleted bodies that would be a quarter of the blob files, and longer than
   * the keys that their compaction rewrites.
   */
  private long deletionsWorthCompacting() throws RocksDBException {
    long bytes = oldestFirst.stream().mapToLong(BlobFile::bytes).sum();
    long count = oldestFirst.stream().mapToLong(BlobFile::bodyCount).sum();
    long worthBytes =
        Math.max(Math.max(MIN_GARBAGE_BYTES, bytes / 4), property("live-sst-files-size"));
    return worthBytes > bytes ? Long.MAX_VALUE : worthBytes / (bytes / count);
  }

  /** Returns the share of the files whose garbage exceeds their remaining bodies the most. */
  private double cutoff(long spareBytes) {
    double cutoff = 0;
    long garbage = 0;
    long remaining = 0;
    long bestGain = 0;
    for (int count = 1; count <= oldestFirst.size(); count++) {
      var file = oldestFirst.get(count - 1);
      garbage += file.garbageBytes;
      remaining += file.bytes - file.garbageBytes;
      if (garbage - remaining > bestGain
          && garbage >= MIN_GARBAGE_BYTES
          && remaining <= spareBytes) {
        bestGain = garbage - remaining;
        // RocksDB rounds the number of files down.
        cutoff = Math.min(1, (count + 0.5) / oldestFirst.size());
      }
    }
    return cutoff;
  }

  /** See {@link RocksRowStore#shrink}. */
  void shrink(long spareBytes, CompactRangeOptions options) throws RocksDBException {
    long bytes = Math.max(1, property("total-blob-file-size"));
    try {
      apply(new Settings(Math.clamp((double) spareBytes / bytes, 0, 1), FLUSHES_PER_COMPACTION));
      db.compactRange(contents, null, null, options);
    } finally {
      apply(Settings.IDLE);
    }
  }

  /** RocksDB writes a file for each change of its options, so equal settings are skipped. */
  private void apply(Settings wanted) throws RocksDBException {
    if (!wanted.equals(settings)) {
      // RocksDB uses the new options even if it cannot write that file.
      settings = wanted;
      db.setOptions(
          contents,
          MutableColumnFamilyOptions.builder()
              .setBlobGarbageCollectionAgeCutoff(wanted.cutoff)
              .setLevel0FileNumCompactionTrigger(wanted.flushesPerCompaction)
              .build());
    }
  }

  private long property(String name) throws RocksDBException {
    return db.getLongProperty(contents, "rocksdb." + name);
  }
}
