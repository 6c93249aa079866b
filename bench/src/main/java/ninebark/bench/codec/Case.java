package ninebark.bench.codec;

import java.io.Serializable;
import java.util.List;
import java.util.function.IntFunction;
import ninebark.bench.coder.CoderCall;
import ninebark.bench.coder.Granularity;
import ninebark.bench.coder.Layout;
import ninebark.bench.coder.Positions;
import ninebark.bench.coder.Shape;
import ninebark.bench.report.LossFigures;

/**
 * One thing to time.
 *
 * @param shardBytes as the user chose it, for {@link TimedOperation#RANGE} the length of the range.
 *     The coder gets the next length that it accepts.
 * @param coldBytes size of the stripes that a thread walks through; 0 for a hot cache
 * @param loss the chosen loss whose repair is timed, or an empty text for the operation's own calls
 * @param repairs the calls that repair that loss
 */
record Case(
    TimedOperation operation,
    long shardBytes,
    long coldBytes,
    Batching batching,
    Granularity granularity,
    String loss,
    List<CoderCall> repairs)
    implements Serializable {
  private static final int RANGE_MISALIGNMENT = 13;

  /** Limits the memory for the prepared arguments of very small shards. */
  private static final int MIN_COLD_SHARD_BYTES = 128;

  /**
   * Data bytes of one turn through all positions. Each position is repaired many times in a row, so
   * that a coder that keeps only its last decode matrix is not timed by its inversions.
   */
  private static final long TURN_BYTES = 8 << 20;

  /** A turn has at least this many batches, so that the pipe to an external coder costs little. */
  private static final int TURN_BATCHES = 8;

  Case(
      TimedOperation operation,
      long shardBytes,
      long coldBytes,
      Batching batching,
      Granularity granularity) {
    this(operation, shardBytes, coldBytes, batching, granularity, "", List.of());
  }

  Case repairing(LossSurvey.Result chosen) {
    return new Case(
        operation,
        shardBytes,
        coldBytes,
        batching,
        granularity,
        chosen.loss().toString(),
        chosen.timed());
  }

  /** Returns the name of its operation in reports. */
  String name() {
    return loss.isEmpty() ? operation.toString() : LossFigures.operation(loss);
  }

  /** See {@link TimedOperation#calls}. */
  List<CoderCall> calls(Shape shape, IntFunction<Positions> repairSources) {
    return loss.isEmpty() ? operation.calls(shape, repairSources) : repairs;
  }

  int callCount(Shape shape) {
    return loss.isEmpty() ? operation.callCount(shape) : repairs.size();
  }

  String cache() {
    return coldBytes == 0 ? "hot" : "cold";
  }

  private long length() {
    return granularity.roundUp(shardBytes);
  }

  Layout layout(Shape shape) {
    long stripeBytes = shape.n() * Math.max(length(), MIN_COLD_SHARD_BYTES);
    int stripes = coldBytes == 0 ? 1 : (int) Math.max(2, Math.ceilDiv(coldBytes, stripeBytes));
    int misalignment = operation == TimedOperation.RANGE ? RANGE_MISALIGNMENT : 0;
    return Layout.of(length(), stripes, granularity.misalignment(misalignment));
  }

  /** Returns how often one invocation makes each of the operation's calls. */
  int stripesPerCall(Shape shape) {
    int calls = callCount(shape);
    long bytes =
        calls == 1
            ? batching.bytes()
            : Math.max(TURN_BYTES, TURN_BATCHES * batching.bytes()) / calls;
    long stripes = bytes / (shape.k() * Math.max(length(), MIN_COLD_SHARD_BYTES));
    if (operation.decodes()) {
      stripes = Math.min(stripes, batching.maxDecodes());
    }
    return Math.clamp(stripes, 1, coldBytes == 0 ? Integer.MAX_VALUE : layout(shape).stripeCount());
  }

  double countedBytesPerInvocation(Shape shape) {
    int shards =
        loss.isEmpty()
            ? operation.callCount(shape) * operation.countedShards(shape)
            : repairs.stream().mapToInt(call -> call.wanted().size()).sum();
    return (double) shards * stripesPerCall(shape) * length();
  }

  @Override
  public String toString() {
    return name() + " of " + length() + " bytes per shard, " + cache();
  }
}
