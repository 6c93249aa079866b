package ninebark.gateway.protocol.archive;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;

/**
 * The blocks around the contents of files in a tar archive, in the pax format of POSIX. An archive
 * consists of a header, the content and a padding for each entry, followed by its end.
 */
public final class TarFormat {
  private static final int BLOCK_BYTES = 512;

  /** The largest number that fits into a field of eleven octal digits. */
  private static final long MAX_NUMBER = (1L << 33) - 1;

  private TarFormat() {}

  /** Returns the header of a file, or of a directory if the path ends with a slash. */
  public static byte[] header(String path, long length, Instant modified) {
    var records = bytes(record("path", path) + record("size", Long.toString(length)));
    var out = new ByteArrayOutputStream();
    out.writeBytes(block('x', records.length, modified));
    out.writeBytes(records);
    out.writeBytes(padding(records.length));
    out.writeBytes(block(path.endsWith("/") ? '5' : '0', length, modified));
    return out.toByteArray();
  }

  public static byte[] padding(long contentBytes) {
    return new byte[Math.floorMod(-contentBytes, BLOCK_BYTES)];
  }

  public static byte[] end() {
    return new byte[2 * BLOCK_BYTES];
  }

  /** A record begins with its length, which includes the digits of that length. */
  private static String record(String name, String value) {
    var text = " " + name + "=" + value + "\n";
    int rest = bytes(text).length;
    int estimate = rest + Integer.toString(rest).length();
    return (rest + Integer.toString(estimate).length()) + text;
  }

  /** Returns a ustar header. The preceding records override its name and its size. */
  private static byte[] block(char type, long length, Instant modified) {
    var block = new byte[BLOCK_BYTES];
    put(block, 0, "entry");
    put(block, 100, "%07o\0%07o\0%07o".formatted(type == '5' ? 0755 : 0644, 0, 0));
    put(block, 124, "%011o".formatted(Math.min(length, MAX_NUMBER)));
    put(block, 136, "%011o".formatted(Math.clamp(modified.getEpochSecond(), 0, MAX_NUMBER)));
    put(block, 148, " ".repeat(8) + type);
    put(block, 257, "ustar\0" + "00");
    int checksum = 0;
    for (byte each : block) {
      checksum += each;
    }
    put(block, 148, "%06o\0".formatted(checksum));
    return block;
  }

  private static void put(byte[] block, int offset, String ascii) {
    System.arraycopy(bytes(ascii), 0, block, offset, ascii.length());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
