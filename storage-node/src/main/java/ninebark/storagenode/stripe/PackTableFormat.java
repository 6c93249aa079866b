package ninebark.storagenode.stripe;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Packs;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.record.RecordCodec;

/**
 * The table at the end of a pack. It replaces the labels of the blobs' shards, so that the index
 * can be recovered from packs. Big-endian.
 *
 * <pre>
 *  at  bytes
 *   0      4  magic "NBpk"
 *   4      1  version, 1
 *   5      4  L, length of the entries
 *   9      L  the entries in the order of the blobs, by {@link RecordCodec}
 * 9+L      4  CRC32C of all before
 * ...         zeros up to the end of the pack
 * </pre>
 */
final class PackTableFormat {
  /** More than the length of a table without entries, or of an entry without key and record. */
  static final int FIXED_BYTES = 80;

  private static final int MAGIC = 0x4E42706B;
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 9;
  private static final RecordCodec<Entries> CODEC = RecordCodec.of(Entries.class);

  private PackTableFormat() {}

  /** The description of a blob; the lengths are those of {@link Extent}. */
  record Entry(StripeId encryptionId, int length, int plainLength, StripeOwner owner) {
    boolean describes(Extent blob) {
      return encryptionId.equals(blob.encryptionId())
          && length == blob.length()
          && plainLength == blob.plainLength();
    }
  }

  private record Entries(List<Entry> entries) {}

  /** Returns the table with the zeros that end a pack whose blobs have this length. */
  static byte[] encode(List<Entry> entries, int blobBytes) {
    var table = encode(entries);
    int end = blobBytes + table.length;
    // Labels of shards accept only lengths that encryption can produce.
    while (EncryptedLength.of(EncryptedLength.plain(end)) != end) {
      end++;
    }
    return Arrays.copyOf(table, end - blobBytes);
  }

  /** Returns the blobs that a table describes, with their places in the pack. */
  static List<Packs.Blob> blobs(Extent pack, int blobBytes, List<Entry> entries) {
    var blobs = new ArrayList<Packs.Blob>();
    int offset = 0;
    for (var entry : entries) {
      var plain = new Extent(entry.encryptionId, pack.group(), entry.length, pack.shardBytes());
      var stored = entry.plainLength < entry.length ? plain.compressedTo(entry.plainLength) : plain;
      blobs.add(new Packs.Blob(stored.packedInto(pack, offset, blobBytes), entry.owner));
      offset += stored.storedLength();
    }
    return blobs;
  }

  static byte[] encode(List<Entry> entries) {
    var body = CODEC.encode(new Entries(entries));
    var table = ByteBuffer.allocate(HEADER_BYTES + body.length + Integer.BYTES);
    table.putInt(MAGIC).put((byte) VERSION).putInt(body.length).put(body);
    return table.putInt(crc(table.array(), table.position())).array();
  }

  static List<Entry> decode(byte[] bytes, StripeId pack) throws IOException {
    var table = ByteBuffer.wrap(bytes);
    int mostBytes = bytes.length - HEADER_BYTES - Integer.BYTES;
    if (mostBytes < 0 || table.getInt() != MAGIC) {
      throw new IOException("pack " + pack + ": found no table");
    }
    int version = table.get();
    int length = table.getInt();
    int end = HEADER_BYTES + length;
    if (length < 0 || length > mostBytes || table.getInt(end) != crc(bytes, end)) {
      throw new IOException("pack " + pack + ": its table is damaged");
    }
    if (version != VERSION) {
      throw new IOException(
          "pack %s: found a table of version %s, expected %s".formatted(pack, version, VERSION));
    }
    return CODEC.decode(Arrays.copyOfRange(bytes, HEADER_BYTES, end)).entries;
  }

  private static int crc(byte[] bytes, int length) {
    var crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }
}
