package ninebark.bench.codec;

import java.util.Locale;
import ninebark.bench.coder.Call;
import ninebark.bench.coder.Shape;
import ninebark.erasure.ShardSet;

/** The operations that can be timed. */
enum Operation {
  ENCODE("computes all parities", "data bytes of the stripe"),
  VERIFY("compares the parities with the data", "data bytes of the stripe"),
  REPAIR("computes the first data shard from what the coder asks for", "repaired bytes"),
  DECODE("computes the first m shards (LRC: m+1)", "data bytes of the stripe"),
  RANGE("computes an unaligned range of the first data shard (degraded read)", "returned bytes"),
  UPDATE("updates the parities after a change of the last data shard", "changed bytes");

  private final String work;
  private final String counted;

  Operation(String work, String counted) {
    this.work = work;
    this.counted = counted;
  }

  String explanation() {
    return work + "; counts " + counted;
  }

  /** Returns the number of shards whose bytes count for the speed. */
  int countedShards(Shape shape) {
    return switch (this) {
      case ENCODE, VERIFY, DECODE -> shape.k();
      case REPAIR, RANGE, UPDATE -> 1;
    };
  }

  /**
   * @param repairSources the shards from which the coder repairs shard 0
   */
  Call call(Shape shape, ShardSet repairSources) {
    return switch (this) {
      case ENCODE -> Call.encode(shape);
      case VERIFY -> Call.verify(shape);
      case REPAIR, RANGE -> Call.decode(repairSources, ShardSet.of(0));
      case DECODE -> {
        var lost = ShardSet.range(0, shape.redundancy().tolerance());
        yield Call.decode(shape.all().minus(lost), lost);
      }
      // Not the first: its coefficients are all 1 in some matrices.
      case UPDATE -> Call.update(shape, shape.k() - 1);
    };
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
