package ninebark.bench.codec;

import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;
import ninebark.bench.coder.CoderCall;
import ninebark.bench.coder.Positions;
import ninebark.bench.coder.Shape;

/** The operations that can be timed. */
enum TimedOperation {
  ENCODE("computes all parities", "data bytes of the stripe"),
  VERIFY("compares the parities with the data", "data bytes of the stripe"),
  REPAIR("computes each shard in turn, from what the coder asks for", "repaired bytes"),
  DECODE("computes the first m shards (LRC: m+1)", "data bytes of the stripe"),
  RANGE("computes a range of each data shard in turn (degraded read)", "returned bytes"),
  UPDATE("updates the parities after a change of the last data shard", "changed bytes");

  private final String work;
  private final String counted;

  TimedOperation(String work, String counted) {
    this.work = work;
    this.counted = counted;
  }

  String explanation() {
    return work + "; counts " + counted;
  }

  /** Explains the repair of a loss that the user chose. */
  static String explanation(Loss loss) {
    return switch (loss) {
      case Loss.Any(int count) when count == 1 -> REPAIR.explanation();
      case Loss.Any(int count) ->
          "computes %d lost shards, for up to %d patterns in turn; counts %s"
              .formatted(count, LossSurvey.TIMED_PATTERNS, REPAIR.counted);
      case Loss.Exactly(var shards) ->
          "computes the shards " + shards + "; counts " + REPAIR.counted;
    };
  }

  /** Returns the number of shards whose bytes count for the speed. */
  int countedShards(Shape shape) {
    return switch (this) {
      case ENCODE, VERIFY, DECODE -> shape.k();
      case REPAIR, RANGE, UPDATE -> 1;
    };
  }

  boolean decodes() {
    return this == DECODE || this == REPAIR || this == RANGE;
  }

  /** Returns the number of positions that are lost in turn, which is the number of calls. */
  int callCount(Shape shape) {
    return switch (this) {
      case REPAIR -> shape.n();
      case RANGE -> shape.k();
      case ENCODE, VERIFY, DECODE, UPDATE -> 1;
    };
  }

  /**
   * Returns the calls that are timed together.
   *
   * @param repairSources returns the shards from which the coder repairs a shard
   */
  List<CoderCall> calls(Shape shape, IntFunction<Positions> repairSources) {
    return switch (this) {
      case ENCODE -> List.of(CoderCall.encode(shape));
      case VERIFY -> List.of(CoderCall.verify(shape));
      case REPAIR, RANGE ->
          Positions.range(0, callCount(shape)).stream()
              .mapToObj(lost -> CoderCall.decode(repairSources.apply(lost), Positions.of(lost)))
              .toList();
      case DECODE -> {
        var lost = Positions.range(0, shape.tolerance());
        yield List.of(CoderCall.decode(shape.all().minus(lost), lost));
      }
      // Not the first: its coefficients are all 1 in some matrices.
      case UPDATE -> List.of(CoderCall.update(shape, shape.k() - 1));
    };
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
