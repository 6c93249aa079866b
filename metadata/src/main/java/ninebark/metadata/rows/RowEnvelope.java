package ninebark.metadata.rows;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.record.RecordReader;
import ninebark.storagenode.record.RecordWriter;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;

/**
 * The envelope of every value in the index.
 *
 * <pre>
 * offset  bytes  field
 *      0      1  kind, an ASCII letter of the row's format
 *      1      1  version of that format, now 1
 *      2      n  the row's content in that format
 *    2+n      4  CRC32C, big-endian, over the row's key and then bytes 0 to 2+n
 * </pre>
 *
 * The checksum includes the key, so that a valid value under a wrong key is detected too.
 */
final class RowEnvelope {
  private static final int VERSION = 1;
  private static final int HEAD = 2;
  private static final int TAIL = 4;

  private RowEnvelope() {}

  static byte[] seal(char kind, byte[] key, int sizeHint, Consumer<RecordWriter> content) {
    var out = new RecordWriter(HEAD + sizeHint);
    out.write(kind);
    out.write(VERSION);
    content.accept(out);
    var row = out.toArray(TAIL);
    int sealed = row.length - TAIL;
    ByteBuffer.wrap(row).putInt(sealed, checksum(key, key.length, row, sealed));
    return row;
  }

  /** Writes a row whose content is one CBOR item. */
  static byte[] sealCbor(char kind, byte[] key, int sizeHint, Consumer<JsonGenerator> item) {
    return seal(
        kind,
        key,
        sizeHint,
        out -> {
          try (var cbor = Cbor.write(out)) {
            item.accept(cbor);
          }
        });
  }

  interface Content<T> {
    T read(RecordReader from) throws IOException;
  }

  static <T> T read(String what, char kind, byte[] key, byte[] value, Content<T> content) {
    int sealed = check(what, kind, key, key.length, value, value.length);
    try {
      return content.read(new RecordReader(value, HEAD, sealed - HEAD));
    } catch (IOException e) {
      throw DamagedRowException.malformed(
          DamagedRowException.describe(what, key, key.length)
              + "cannot be decoded, "
              + Failures.describe(e));
    }
  }

  static JsonParser openCbor(
      String what, char kind, byte[] key, int keyLength, byte[] value, int valueLength) {
    int sealed = check(what, kind, key, keyLength, value, valueLength);
    return Cbor.read(value, HEAD, sealed - HEAD);
  }

  static JsonParser openCbor(String what, char kind, byte[] key, byte[] value) {
    return openCbor(what, kind, key, key.length, value, value.length);
  }

  /** Checks the envelope and returns the end of the content. */
  private static int check(
      String what, char kind, byte[] key, int keyLength, byte[] value, int valueLength) {
    if (valueLength < HEAD + TAIL || value[0] != (byte) kind) {
      throw DamagedRowException.of(what, key, keyLength, "damaged, its kind is wrong");
    }
    int sealed = valueLength - TAIL;
    if (checksum(key, keyLength, value, sealed) != ByteBuffer.wrap(value).getInt(sealed)) {
      throw DamagedRowException.of(what, key, keyLength, "damaged, its checksum is wrong");
    }
    if (value[1] != VERSION) {
      throw DamagedRowException.of(
          what,
          key,
          keyLength,
          "has version %s, expected %s: it was written by another version of Ninebark"
              .formatted(value[1], VERSION));
    }
    return sealed;
  }

  private static int checksum(byte[] key, int keyLength, byte[] value, int length) {
    var crc = new CRC32C();
    crc.update(key, 0, keyLength);
    crc.update(value, 0, length);
    return (int) crc.getValue();
  }
}
