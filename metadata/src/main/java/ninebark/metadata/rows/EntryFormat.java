package ninebark.metadata.rows;

import com.dynatrace.hash4j.hashing.Hasher128;
import com.dynatrace.hash4j.hashing.Hashing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.Command;
import ninebark.metadata.StoreClock;
import ninebark.metadata.StoreTime;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.record.RecordCodec;

/**
 * One Raft log entry: a batch of commands from one submitter.
 *
 * <pre>
 * offset  bytes  field (big-endian)
 *      0      4  magic "NBIE"
 *      4      1  version: 3 if the entry has the store's time, otherwise 2
 *      5     16  submitter
 *     21      8  sequence number of the batch, from 1
 *     29      8  watermark: the submitter has received the replies of all batches up to here
 *     37      8  date, milliseconds since 1970
 *     45      4  number of commands
 *     49         for each: length (4), bytes of {@link CommandFormat}
 *                in version 3: the {@link StoreTime}, as a record
 *    end     16  XXH128 of all bytes before
 * </pre>
 *
 * Raft's own CRC-32C misses one of four thousand million damaged entries; this digest misses none.
 * It need not be a cryptographic one: an attacker who can change an entry can change its digest.
 */
public final class EntryFormat {
  private static final int MAGIC = 0x4e424945;
  private static final byte VERSION = 2;
  private static final byte TIMED_VERSION = 3;
  private static final RecordCodec<StoreTime> TIME = RecordCodec.of(StoreTime.class);
  private static final int HEAD_BYTES = 49;
  private static final int DIGEST_BYTES = 16;
  private static final Hasher128 XXH128 = Hashing.xxh3_128();

  /**
   * Size of an entry without its commands and the store's time, which takes less than 300 bytes.
   */
  public static final int OVERHEAD_BYTES = HEAD_BYTES + DIGEST_BYTES;

  /** Additional size of a command in an entry. */
  public static final int COMMAND_OVERHEAD_BYTES = 4;

  private EntryFormat() {}

  /** Submitter, number and time of a batch. */
  public record Envelope(UUID submitter, long sequence, long watermark, StoreClock.Stamp stamp) {
    /** Creates an envelope with only a date. */
    public Envelope(UUID submitter, long sequence, long watermark, long dateMillis) {
      this(submitter, sequence, watermark, new StoreClock.Stamp(dateMillis, Optional.empty()));
    }
  }

  public record Entry(Envelope envelope, List<Command<?>> commands) {}

  /** Joins commands that {@link CommandFormat} has encoded. */
  public static byte[] encode(Envelope envelope, List<byte[]> commands) {
    var time = envelope.stamp.time().map(TIME::encode);
    int size = OVERHEAD_BYTES + time.map(bytes -> bytes.length).orElse(0);
    for (var command : commands) {
      size += COMMAND_OVERHEAD_BYTES + command.length;
    }
    var buffer = ByteBuffer.allocate(size);
    buffer
        .putInt(MAGIC)
        .put(time.isPresent() ? TIMED_VERSION : VERSION)
        .putLong(envelope.submitter.getMostSignificantBits())
        .putLong(envelope.submitter.getLeastSignificantBits())
        .putLong(envelope.sequence)
        .putLong(envelope.watermark)
        .putLong(envelope.stamp.dateMillis())
        .putInt(commands.size());
    for (var command : commands) {
      buffer.putInt(command.length).put(command);
    }
    time.ifPresent(buffer::put);
    buffer.put(digest(buffer.array(), size - DIGEST_BYTES));
    return buffer.array();
  }

  public static Entry decode(byte[] bytes) {
    if (bytes.length < OVERHEAD_BYTES || ByteBuffer.wrap(bytes).getInt() != MAGIC) {
      throw new DamagedRowException("log entry: found no magic number of Ninebark");
    }
    if (bytes[4] != VERSION && bytes[4] != TIMED_VERSION) {
      throw new DamagedRowException(
          "log entry: has version %s, expected %s or %s: it was written by another version of Ninebark"
              .formatted(bytes[4], VERSION, TIMED_VERSION));
    }
    int sealed = bytes.length - DIGEST_BYTES;
    if (!Arrays.equals(digest(bytes, sealed), 0, DIGEST_BYTES, bytes, sealed, bytes.length)) {
      throw new DamagedRowException("log entry: damaged, its digest is wrong");
    }
    var buffer = ByteBuffer.wrap(bytes, 5, sealed - 5);
    var submitter = new UUID(buffer.getLong(), buffer.getLong());
    long sequence = buffer.getLong();
    long watermark = buffer.getLong();
    long dateMillis = buffer.getLong();
    int count = buffer.getInt();
    var commands = new ArrayList<Command<?>>(count);
    for (int at = 0; at < count; at++) {
      int length = buffer.getInt();
      commands.add(CommandFormat.decode(bytes, buffer.position(), length));
      buffer.position(buffer.position() + length);
    }
    var time =
        bytes[4] == TIMED_VERSION
            ? Optional.of(decodeTime(Arrays.copyOfRange(bytes, buffer.position(), sealed)))
            : Optional.<StoreTime>empty();
    var stamp = new StoreClock.Stamp(dateMillis, time);
    return new Entry(new Envelope(submitter, sequence, watermark, stamp), commands);
  }

  private static StoreTime decodeTime(byte[] bytes) {
    try {
      return TIME.decode(bytes);
    } catch (IOException malformed) {
      throw new DamagedRowException(
          "log entry: its time is malformed: " + Failures.describe(malformed));
    }
  }

  /**
   * Returns true if an entry has a command that may change settings. It is faster than decoding the
   * entry, and does not verify it.
   */
  public static boolean mayChangeSettings(ByteBuffer entry) {
    int count = entry.getInt(HEAD_BYTES - 4);
    int at = HEAD_BYTES;
    for (int number = 0; number < count; number++) {
      int length = entry.getInt(at);
      at += COMMAND_OVERHEAD_BYTES;
      if (CommandFormat.isOfSettings(entry.slice(at, length))) {
        return true;
      }
      at += length;
    }
    return false;
  }

  private static byte[] digest(byte[] bytes, int length) {
    var hash = XXH128.hashBytesTo128Bits(bytes, 0, length);
    return ByteBuffer.allocate(DIGEST_BYTES)
        .putLong(hash.getMostSignificantBits())
        .putLong(hash.getLeastSignificantBits())
        .array();
  }
}
