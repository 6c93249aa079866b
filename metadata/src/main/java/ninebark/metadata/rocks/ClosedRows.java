package ninebark.metadata.rocks;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import ninebark.metadata.rows.Family;
import ninebark.storagenode.shard.RocksMemory;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Reads single rows of {@link Family#SYSTEM} from a replica that is not open. Unlike a {@link
 * RocksRowStore}, it changes no file, and it opens only the few tables of that family.
 */
public final class ClosedRows implements AutoCloseable {
  private final Options options;
  private final RocksDB db;

  public ClosedRows(Path folder, RocksMemory memory) throws IOException {
    options =
        new Options()
            .setMaxFileOpeningThreads(1)
            .setTableFormatConfig(new BlockBasedTableConfig().setBlockCache(memory.cache()));
    try {
      db = RocksDB.openReadOnly(options, folder.toString());
    } catch (RocksDBException e) {
      options.close();
      throw new IOException("the rows in " + folder + " cannot be opened", e);
    }
  }

  public Optional<byte[]> get(byte[] key) throws IOException {
    try {
      return Optional.ofNullable(db.get(key));
    } catch (RocksDBException e) {
      throw new IOException("a row in " + db.getName() + " cannot be read", e);
    }
  }

  @Override
  public void close() {
    db.close();
    options.close();
  }
}
