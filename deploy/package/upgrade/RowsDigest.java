import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

/**
 * Prints a line with a digest of all rows for each folder of RocksDB. Changes no file.
 *
 * <p>Usage: {@code java -cp ninebark.jar RowsDigest.java FOLDER...}
 */
final class RowsDigest {
  public static void main(String[] arguments) throws Exception {
    RocksDB.loadLibrary();
    for (var folder : arguments) {
      System.out.println(digestOf(folder));
    }
  }

  private static String digestOf(String folder) throws Exception {
    var families =
        RocksDB.listColumnFamilies(new Options(), folder).stream()
            .map(ColumnFamilyDescriptor::new)
            .toList();
    var handles = new ArrayList<ColumnFamilyHandle>();
    var digest = MessageDigest.getInstance("SHA-256");
    try (var db = RocksDB.openReadOnly(folder, families, handles)) {
      for (var family : handles) {
        try (var rows = db.newIterator(family)) {
          for (rows.seekToFirst(); rows.isValid(); rows.next()) {
            for (var bytes : new byte[][] {family.getName(), rows.key(), rows.value()}) {
              digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
              digest.update(bytes);
            }
          }
          rows.status();
        }
      }
    }
    return HexFormat.of().formatHex(digest.digest());
  }
}
