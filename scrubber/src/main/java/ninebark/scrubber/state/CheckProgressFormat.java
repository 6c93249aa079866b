package ninebark.scrubber.state;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;
import ninebark.scrubber.state.CheckProgress.Position;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;

/**
 * The text of a {@link CheckProgress} in the index: the following bytes in Base64. Gateways of
 * release 0.3.0 read and write them too. Numbers are big-endian, and times are milliseconds since
 * 1970.
 *
 * <pre>
 *  at  bytes
 *   0      1  kind, 6
 *   1      1  P, length of the payload
 *   2      P  pass (4), began (8), has ended (1), ended (8), position, tally (14 of 8)
 * 2+P      4  CRC32C of eight zero bytes and the bytes before
 *
 *  position   0 at the end
 *             1 at the beginning: zero (8)
 *             7 the ledger, after a stripe: stripe (20)
 *             8 a disk, from its beginning: disk (16)
 *             9 a disk, after a shard: disk (16), stripe (20), shard (2)
 *
 *  stripe     group (4), creation time (8), serial (8)
 * </pre>
 */
public final class CheckProgressFormat {
  private static final int KIND = 6;
  private static final int MAX_BYTES = 2 + 255 + 4;

  private CheckProgressFormat() {}

  public static String encode(CheckProgress progress) {
    var out = ByteBuffer.allocate(MAX_BYTES).put((byte) KIND).position(2);
    out.putInt(progress.pass()).putLong(progress.began().toEpochMilli());
    out.put((byte) (progress.isDone() ? 1 : 0));
    out.putLong(progress.ended().map(Instant::toEpochMilli).orElse(0L));
    put(out, progress.position());
    for (var count : CheckTally.Count.values()) {
      out.putLong(progress.tally().get(count));
    }
    out.put(1, (byte) (out.position() - 2));
    out.putInt(crc(0, out.slice(0, out.position())));
    return Base64.getEncoder().encodeToString(Arrays.copyOf(out.array(), out.position()));
  }

  /** Returns empty if the checksum is wrong, or if no pass can continue at the position. */
  public static Optional<CheckProgress> decode(String text) {
    return payload(ByteBuffer.wrap(Base64.getDecoder().decode(text)), 0)
        .flatMap(CheckProgressFormat::progress);
  }

  /** Returns the payload of the record at an offset; empty if it is incomplete or damaged. */
  static Optional<ByteBuffer> payload(ByteBuffer bytes, int offset) {
    int left = bytes.limit() - offset;
    int length = left < 2 ? 0 : Byte.toUnsignedInt(bytes.get(offset + 1));
    return left >= 2 + length + 4
            && bytes.getInt(offset + 2 + length) == crc(offset, bytes.slice(offset, 2 + length))
        ? Optional.of(bytes.slice(offset + 2, length))
        : Optional.empty();
  }

  private static Optional<CheckProgress> progress(ByteBuffer in) {
    int pass = in.getInt();
    var began = Instant.ofEpochMilli(in.getLong());
    boolean hasEnded = in.get() != 0;
    var ended = Optional.of(Instant.ofEpochMilli(in.getLong())).filter(_ -> hasEnded);
    return position(in).map(position -> new CheckProgress(pass, began, ended, position, tally(in)));
  }

  private static CheckTally tally(ByteBuffer in) {
    var tally = new CheckTally();
    for (var count : CheckTally.Count.values()) {
      tally.add(count, in.getLong());
    }
    return tally;
  }

  private static void put(ByteBuffer out, Position position) {
    switch (position) {
      case Position.AtEnd() -> out.put((byte) 0);
      case Position.AtStart() -> out.put((byte) 1).putLong(0);
      case Position.InLedger(var after) -> put(out.put((byte) 7), after);
      case Position.OnDisk(var disk, var after) -> {
        out.put((byte) (after.isEmpty() ? 8 : 9));
        out.putLong(disk.value().getMostSignificantBits());
        out.putLong(disk.value().getLeastSignificantBits());
        if (after.isPresent()) {
          put(out, StripeKey.of(after.get()));
          out.putShort((short) after.get().shard());
        }
      }
    }
  }

  private static Optional<Position> position(ByteBuffer in) {
    int kind = in.get();
    return switch (kind) {
      case 0 -> Optional.of(new Position.AtEnd());
      case 1 -> in.getLong() == 0 ? Optional.of(new Position.AtStart()) : Optional.empty();
      case 7 -> Optional.of(new Position.InLedger(stripe(in)));
      case 8 -> Optional.of(new Position.OnDisk(disk(in), Optional.empty()));
      case 9 ->
          Optional.of(new Position.OnDisk(disk(in), Optional.of(stripe(in).shard(in.getShort()))));
      default -> Optional.empty();
    };
  }

  private static void put(ByteBuffer out, StripeKey stripe) {
    out.putInt(stripe.group().value());
    out.putLong(stripe.stripe().createdMillis()).putLong(stripe.stripe().serial());
  }

  static StripeKey stripe(ByteBuffer in) {
    return new StripeKey(new GroupId(in.getInt()), new StripeId(in.getLong(), in.getLong()));
  }

  static DiskId disk(ByteBuffer in) {
    return new DiskId(new UUID(in.getLong(), in.getLong()));
  }

  private static int crc(long offset, ByteBuffer bytes) {
    var crc = new CRC32C();
    crc.update(ByteBuffer.allocate(8).putLong(0, offset));
    crc.update(bytes);
    return (int) crc.getValue();
  }
}
