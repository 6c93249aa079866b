package ninebark.storagenode.shard;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Finds a kind of damage with which RocksDB would never finish to open a database: one changed bit
 * makes a record of its manifest look like one of a reused log. RocksDB finds all other damage by
 * its checksums.
 *
 * <p>A manifest consists of blocks of 32 KiB. They have records that begin with checksum (4),
 * length (2, little-endian) and type (1), and end with zeros.
 */
public final class RocksManifest {
  private static final int BLOCK_BYTES = 32 << 10;
  private static final int HEADER_BYTES = 7;
  private static final int LENGTH_AT = 4;
  private static final int TYPE_AT = 6;

  /** Those of reused logs are higher. */
  private static final int MAX_TYPE = 4;

  private RocksManifest() {}

  /**
   * Returns true if RocksDB must not open the database in a folder.
   *
   * @param folder may have no database yet
   */
  public static boolean isDamaged(Path folder) throws IOException {
    var current = folder.resolve("CURRENT");
    if (Files.notExists(current)) {
      return false;
    }
    var name = new String(Files.readAllBytes(current), StandardCharsets.ISO_8859_1).strip();
    if (!Pattern.matches("MANIFEST-[0-9]+", name) || Files.notExists(folder.resolve(name))) {
      return false;
    }
    try (var in = Files.newInputStream(folder.resolve(name))) {
      return hasWrongType(in);
    }
  }

  private static boolean hasWrongType(InputStream manifest) throws IOException {
    for (var block = next(manifest); block.hasRemaining(); block = next(manifest)) {
      for (int at = 0; at + HEADER_BYTES <= block.limit(); ) {
        int type = block.get(at + TYPE_AT);
        if (type < 0 || type > MAX_TYPE) {
          return true;
        }
        at += HEADER_BYTES + Short.toUnsignedInt(block.getShort(at + LENGTH_AT));
      }
    }
    return false;
  }

  private static ByteBuffer next(InputStream manifest) throws IOException {
    return ByteBuffer.wrap(manifest.readNBytes(BLOCK_BYTES)).order(ByteOrder.LITTLE_ENDIAN);
  }
}
