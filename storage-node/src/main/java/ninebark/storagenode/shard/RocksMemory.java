package ninebark.storagenode.shard;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import ninebark.storagenode.file.Folders;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.WriteBufferManager;
import org.rocksdb.util.Environment;

/**
 * The memory shared by all RocksDB instances of a process: a block cache and a budget of write
 * buffers, which counts against the cache. Must be closed after the last database.
 */
public final class RocksMemory implements AutoCloseable {
  static {
    if (!isInstalled()) {
      unpackLibrary();
    }
    RocksDB.loadLibrary();
  }

  private final LRUCache cache;
  private final WriteBufferManager writeBuffers;

  /** Half of the cache may hold rows that are not written to files yet. */
  public RocksMemory(long cacheBytes) {
    this(cacheBytes, cacheBytes / 2);
  }

  public RocksMemory(long cacheBytes, long writeBufferBytes) {
    // Half of the cache is for index and filter blocks; by default RocksJava reserves nothing for
    // them.
    cache = new LRUCache(cacheBytes, -1, false, 0.5);
    writeBuffers = new WriteBufferManager(writeBufferBytes, cache);
  }

  /** Loads the library from java.library.path, where packages have it. */
  @SuppressWarnings("restricted") // The launcher permits native access.
  private static boolean isInstalled() {
    try {
      System.loadLibrary(Environment.getJniLibraryName("rocksdb"));
      return true;
    } catch (UnsatisfiedLinkError missing) {
      return false;
    }
  }

  /**
   * RocksDB unpacks its library of 15 MB and deletes it only at an orderly exit. Processes that are
   * killed repeatedly would fill the folder for temporary files, so the files are deleted here.
   */
  private static void unpackLibrary() {
    try {
      var folder = Files.createTempDirectory("ninebark-rocksdb");
      try {
        NativeLibraryLoader.getInstance().loadLibrary(folder.toString());
      } finally {
        // A loaded library does not need its file any more.
        Folders.delete(folder);
      }
    } catch (IOException failure) {
      throw new UncheckedIOException("cannot unpack RocksDB's library", failure);
    }
  }

  public Cache cache() {
    return cache;
  }

  public WriteBufferManager writeBuffers() {
    return writeBuffers;
  }

  /**
   * Returns the options of tables that release 0.4.0 can read too. By default, RocksDB 11 marks
   * blocks whose keys are evenly spaced, and RocksDB 10 takes a marked block for damaged.
   */
  public static BlockBasedTableConfig compatibleTable() {
    return new BlockBasedTableConfig().setFormatVersion(6).setUniformCvThreshold(-1);
  }

  @Override
  public void close() {
    writeBuffers.close();
    cache.close();
  }
}
