package ninebark.metadata.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.record.RecordCodec;
import ninebark.storagenode.record.RecordReader;
import ninebark.storagenode.record.RecordWriter;

/**
 * The manifest of a snapshot. Big-endian.
 *
 * <pre>
 *  at  bytes
 *   0      4  magic "NBis"
 *   4      1  version, 1
 *   5      n  the {@link Snapshot}
 * 5+n      8  CRC64NVME of all before
 * </pre>
 */
public final class SnapshotFormat {
  private static final int MAGIC = 0x4E426973;
  private static final int VERSION = 1;
  private static final int HEAD_BYTES = 5;
  private static final int CRC_BYTES = 8;
  private static final RecordCodec<Snapshot> CODEC = RecordCodec.of(Snapshot.class);

  private SnapshotFormat() {}

  public static byte[] encode(Snapshot snapshot) {
    var out = new RecordWriter(1024);
    out.writeInt(MAGIC);
    out.write(VERSION);
    CODEC.write(out, snapshot);
    out.writeLong(Crc.CRC64NVME.of(out.toArray()));
    return out.toArray();
  }

  /**
   * @param source name of the manifest in messages
   * @throws IOException if the manifest is damaged or of another version
   */
  public static Snapshot decode(byte[] bytes, String source) throws IOException {
    var in = ByteBuffer.wrap(bytes);
    if (bytes.length < HEAD_BYTES + CRC_BYTES || in.getInt() != MAGIC) {
      throw new IOException(source + ": is no manifest of an index snapshot");
    }
    int version = in.get();
    if (version != VERSION) {
      throw new IOException(source + ": has version " + version + ", expected " + VERSION);
    }
    int end = bytes.length - CRC_BYTES;
    var crc = Crc.CRC64NVME.start();
    crc.update(bytes, 0, end);
    if (crc.value() != in.getLong(end)) {
      throw new IOException(source + ": damaged, its checksum is wrong");
    }
    try {
      return CODEC.decode(new RecordReader(bytes, HEAD_BYTES, end - HEAD_BYTES));
    } catch (IOException nonsense) {
      throw new IOException(
          source + ": cannot be decoded, " + Failures.describe(nonsense), nonsense);
    }
  }
}
