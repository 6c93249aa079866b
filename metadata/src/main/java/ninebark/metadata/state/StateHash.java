package ninebark.metadata.state;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import ninebark.erasure.checksum.Sha256;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * Digest of all rows but the applied position. It is equal on all replicas that have applied the
 * same commands, whatever internal entries Raft added between them.
 */
public final class StateHash {
  private StateHash() {}

  public static String of(Rows rows) {
    var sha = Sha256.start();
    var start = new byte[0];
    for (var family : Family.values()) {
      try (var walk = rows.scan(family, start, RowKeys.after(start))) {
        for (; walk.isValid(); walk.next()) {
          boolean position =
              family == Family.SYSTEM
                  && (isAt(walk, RowKeys.APPLIED)
                      || isAt(walk, RowKeys.HISTORY)
                      || isAt(walk, RowKeys.DIGEST));
          if (!position) {
            sha.update(family.columnFamily().getBytes(StandardCharsets.US_ASCII));
            update(sha, walk.key(), walk.keyLength());
            update(sha, walk.value(), walk.valueLength());
          }
        }
      }
    }
    return HexFormat.of().formatHex(sha.digest());
  }

  private static boolean isAt(Cursor walk, byte[] key) {
    return Arrays.equals(walk.key(), 0, walk.keyLength(), key, 0, key.length);
  }

  private static void update(MessageDigest sha, byte[] bytes, int length) {
    for (int shift = 24; shift >= 0; shift -= 8) {
      sha.update((byte) (length >>> shift));
    }
    sha.update(bytes, 0, length);
  }
}
