package ninebark.bench.codec;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import ninebark.bench.coder.Layout;
import ninebark.bench.coder.Shape;

/**
 * One thing to time.
 *
 * @param shardBytes for {@link Operation#RANGE} the length of the range
 * @param coldBytes size of the stripes that a thread walks through; 0 for a hot cache
 * @param batchBytes data bytes per timed invocation, which has at least one stripe
 */
record Case(Operation operation, long shardBytes, long coldBytes, long batchBytes) {
  private static final int RANGE_MISALIGNMENT = 13;

  /** Limits the memory for the prepared arguments of very small shards. */
  private static final int MIN_COLD_SHARD_BYTES = 128;

  String cache() {
    return coldBytes == 0 ? "hot" : "cold";
  }

  Layout layout(Shape shape) {
    long stripeBytes = shape.n() * Math.max(shardBytes, MIN_COLD_SHARD_BYTES);
    int stripes = coldBytes == 0 ? 1 : (int) Math.max(2, Math.ceilDiv(coldBytes, stripeBytes));
    return Layout.of(shardBytes, stripes, operation == Operation.RANGE ? RANGE_MISALIGNMENT : 0);
  }

  int stripesPerInvocation(Shape shape) {
    long stripes = batchBytes / (shape.k() * Math.max(shardBytes, MIN_COLD_SHARD_BYTES));
    return Math.clamp(stripes, 1, coldBytes == 0 ? Integer.MAX_VALUE : layout(shape).stripeCount());
  }

  double countedBytesPerInvocation(Shape shape) {
    return (double) stripesPerInvocation(shape) * operation.countedShards(shape) * shardBytes;
  }

  /** Returns the text in which a fork gets its cases. */
  static String format(List<Case> cases) {
    return cases.stream()
        .map(it -> it.operation + ":" + it.shardBytes + ":" + it.coldBytes + ":" + it.batchBytes)
        .collect(Collectors.joining(","));
  }

  static List<Case> parse(String text) {
    return Arrays.stream(text.split(",", -1))
        .map(each -> each.split(":", -1))
        .map(
            parts ->
                new Case(
                    Operation.valueOf(parts[0].toUpperCase(Locale.ROOT)),
                    Long.parseLong(parts[1]),
                    Long.parseLong(parts[2]),
                    Long.parseLong(parts[3])))
        .toList();
  }

  @Override
  public String toString() {
    return operation + " of " + shardBytes + " bytes per shard, " + cache();
  }
}
