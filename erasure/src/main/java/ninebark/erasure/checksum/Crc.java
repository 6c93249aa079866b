package ninebark.erasure.checksum;

import java.lang.foreign.MemorySegment;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * The cyclic redundancy checks of S3 and of the shard format. All are reflected, with initial value
 * and final XOR all ones, so that the CRC of no bytes is 0.
 */
public enum Crc {
  /** IEEE 802.3, as in gzip. */
  CRC32(4),
  /** Castagnoli, RFC 3720. */
  CRC32C(4),
  /** The 64-bit CRC of the NVM Express specification, S3's default. */
  CRC64NVME(8);

  private final int byteCount;

  Crc(int byteCount) {
    this.byteCount = byteCount;
  }

  /** Returns the size of the CRC: 4 or 8 bytes. */
  public int byteCount() {
    return byteCount;
  }

  /** Starts a CRC over bytes that arrive in pieces. */
  public CrcStream start() {
    return switch (this) {
      case CRC32 -> new CrcStream(this, new CRC32());
      case CRC32C -> new CrcStream(this, new CRC32C());
      case CRC64NVME -> new CrcStream(this, NativeCrc64.start());
    };
  }

  /** Loads the native code of CRC64NVME now, and not in the background after its first use. */
  public static void loadLibrary() {
    var _ = NativeCrc64.load();
  }

  /** Returns the CRC of {@code bytes}, unsigned in the low 32 or all 64 bits. */
  public long of(MemorySegment bytes) {
    var stream = start();
    stream.update(bytes);
    return stream.value();
  }

  public long of(byte[] bytes) {
    var stream = start();
    stream.update(bytes, 0, bytes.length);
    return stream.value();
  }

  /**
   * Returns the CRC of A followed by B from the CRCs of A and B and the bytes of B, in O(log
   * length) time.
   */
  public long combine(long first, long second, long secondLength) {
    if (secondLength < 0) {
      throw new IllegalArgumentException("length must be at least 0, found " + secondLength);
    }
    var combiner =
        switch (this) {
          case CRC32 -> CrcCombiner.CRC32;
          case CRC32C -> CrcCombiner.CRC32C;
          case CRC64NVME -> CrcCombiner.CRC64NVME;
        };
    return combiner.combine(first, second, secondLength);
  }

  /** Returns the CRC as S3 sends it: most significant byte first. */
  public byte[] bytes(long value) {
    var bytes = new byte[byteCount];
    for (int i = 0; i < byteCount; i++) {
      bytes[i] = (byte) (value >>> (8 * (byteCount - 1 - i)));
    }
    return bytes;
  }
}
