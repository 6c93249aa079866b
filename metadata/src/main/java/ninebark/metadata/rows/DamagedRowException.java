package ninebark.metadata.rows;

import java.util.HexFormat;

/**
 * A row or log entry that is damaged, or was written by a newer version. Its reader must stop and
 * never guess.
 */
public final class DamagedRowException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean isReplicated;

  public DamagedRowException(String message) {
    this(message, false);
  }

  private DamagedRowException(String message, boolean isReplicated) {
    super(message);
    this.isReplicated = isReplicated;
  }

  /** Reports invalid content behind a correct checksum. A bug wrote it, on all replicas. */
  public static DamagedRowException malformed(String message) {
    return new DamagedRowException(message, true);
  }

  /** Returns true if all replicas have this fault, so that a resync would not repair it. */
  public boolean isReplicated() {
    return isReplicated;
  }

  static DamagedRowException of(String what, byte[] key, int keyLength, String why) {
    return new DamagedRowException(describe(what, key, keyLength) + why);
  }

  static String describe(String what, byte[] key, int keyLength) {
    return "%s row %s of the index: "
        .formatted(what, HexFormat.of().formatHex(key, 0, Math.min(keyLength, 64)));
  }
}
