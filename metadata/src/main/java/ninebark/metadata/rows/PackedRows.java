package ninebark.metadata.rows;

import java.io.IOException;
import java.util.List;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.record.RecordCodec;

/** Rows of several families in one command, as {@link RecordCodec} writes them. */
public record PackedRows(List<OfFamily> families) {
  private static final RecordCodec<PackedRows> CODEC = RecordCodec.of(PackedRows.class);

  public PackedRows {
    families = List.copyOf(families);
  }

  /** The rows of one family. */
  public record OfFamily(Family family, List<Row> rows) {
    public OfFamily {
      rows = List.copyOf(rows);
    }
  }

  public byte[] encode() {
    return CODEC.encode(this);
  }

  public static PackedRows decode(byte[] bytes) {
    try {
      return CODEC.decode(bytes);
    } catch (IOException e) {
      throw DamagedRowException.malformed(
          "rows of a partition: cannot be decoded, " + Failures.describe(e));
    }
  }
}
