package ninebark.gateway.remote.backup;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.HexFormat;
import ninebark.storagenode.DataCipher;

/**
 * Encrypts one object of a backup under the root key. Threads: safe.
 *
 * <p>The object becomes a row of blocks of 1 MiB, the last one shorter. Each is encrypted as {@link
 * DataCipher#encrypt(byte[])} does, which adds 32 bytes. The key of a block depends on the id of
 * the object, the number of the block, and whether it is the last one. So blocks that were
 * exchanged, moved or cut off are refused.
 */
final class BackupCipher {
  static final int BLOCK_BYTES = 1 << 20;
  private static final int ID_BYTES = 16;

  private final DataCipher cipher;
  private final String id;

  /**
   * @param cipher has the root key
   * @param id of the object, from {@link #newId}
   */
  BackupCipher(DataCipher cipher, String id) {
    this.cipher = cipher;
    this.id = id;
  }

  static String newId() {
    var id = new byte[ID_BYTES];
    new SecureRandom().nextBytes(id);
    return HexFormat.of().formatHex(id);
  }

  String id() {
    return id;
  }

  /** Returns the number of blocks of an object. An empty one has an empty block. */
  private static long blockCount(long bytes) {
    return Math.max(1, Math.ceilDiv(bytes, BLOCK_BYTES));
  }

  /**
   * Returns the position in the encrypted object of a position in the object.
   *
   * @param at the beginning of a block, or the end of the object
   * @param bytes length of the object
   */
  static long encryptedPosition(long at, long bytes) {
    return at + (at == bytes ? blockCount(bytes) : at / BLOCK_BYTES) * DataCipher.OVERHEAD_BYTES;
  }

  /** Returns the encrypted length of a range; the parameters are those of {@link #encrypt}. */
  static long encryptedLength(long start, long end, long bytes) {
    return encryptedPosition(end, bytes) - (start == 0 ? 0 : encryptedPosition(start, bytes));
  }

  /** Returns the length of an object from its encrypted length. */
  static long plainLength(long encryptedBytes) {
    long blocks = Math.ceilDiv(encryptedBytes, BLOCK_BYTES + DataCipher.OVERHEAD_BYTES);
    return encryptedBytes - blocks * DataCipher.OVERHEAD_BYTES;
  }

  /**
   * Encrypts a range.
   *
   * @param plain the bytes of the range
   * @param start the beginning of a block
   * @param end the beginning of another block, or the end of the object
   * @param bytes length of the object
   */
  InputStream encrypt(InputStream plain, long start, long end, long bytes) {
    return new Blocks(
        plain, start, end, bytes, 0, (number, block) -> of(number, bytes).encrypt(block));
  }

  /** Decrypts a range; the parameters are those of {@link #encrypt}. */
  InputStream decrypt(InputStream encrypted, long start, long end, long bytes) {
    return new Blocks(
        encrypted,
        start,
        end,
        bytes,
        DataCipher.OVERHEAD_BYTES,
        (number, block) -> of(number, bytes).decrypt(block));
  }

  private DataCipher of(long block, long bytes) {
    var object = HexFormat.of().parseHex(id);
    return cipher.with(
        ByteBuffer.allocate(object.length + Long.BYTES + 1)
            .put(object)
            .putLong(block)
            .put((byte) (block == blockCount(bytes) - 1 ? 1 : 0))
            .array());
  }

  /** Encrypts or decrypts a block. */
  private interface Step {
    byte[] apply(long number, byte[] block) throws IOException;
  }

  /** The changed blocks of another stream. Threads: one. */
  private static final class Blocks extends InputStream {
    private final InputStream from;
    private final long end;
    private final long bytes;
    private final int overhead;
    private final Step step;

    private long position;
    private boolean isFirst = true;
    private ByteBuffer block = ByteBuffer.allocate(0);

    Blocks(InputStream from, long start, long end, long bytes, int overhead, Step step) {
      this.from = from;
      this.position = start;
      this.end = end;
      this.bytes = bytes;
      this.overhead = overhead;
      this.step = step;
    }

    @Override
    public int read() throws IOException {
      var one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      while (!block.hasRemaining()) {
        if (position >= end && !(isFirst && bytes == 0)) {
          return -1;
        }
        isFirst = false;
        int size = (int) Math.min(BLOCK_BYTES, bytes - position);
        var read = from.readNBytes(size + overhead);
        if (read.length < size + overhead) {
          throw new EOFException("the object ends too early");
        }
        block = ByteBuffer.wrap(step.apply(position / BLOCK_BYTES, read));
        position += size;
      }
      int count = Math.min(length, block.remaining());
      block.get(into, offset, count);
      return count;
    }

    @Override
    public void close() throws IOException {
      from.close();
    }
  }
}
