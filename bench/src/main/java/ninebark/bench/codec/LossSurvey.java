package ninebark.bench.codec;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.bench.coder.CoderCall;
import ninebark.bench.coder.Driver;
import ninebark.bench.coder.Positions;
import ninebark.bench.coder.Shape;
import ninebark.bench.report.CodeFigures;
import ninebark.bench.report.LossFigures;
import ninebark.bench.report.MeasuredValue;
import ninebark.erasure.durability.DecodablePatterns;

/**
 * Measures which patterns of a {@link Loss} a coder survives, and what their repairs read.
 *
 * <p>A pattern is repaired from the ranges that the coder declares for it. Without those, the
 * survey takes the cheaper of two ways that every coder has: a repair of each shard on its own,
 * which is possible if none of them reads a lost shard, or one decoding from {@code k} shards.
 */
final class LossSurvey {
  /** Limits the time of an iteration, and stays within the caches of decode matrices. */
  static final int TIMED_PATTERNS = 32;

  private final Driver driver;
  private final Shape shape;
  private final CoderCheck.Options options;
  private final Decodability code;
  private final long shardBytes;
  private final Consumer<RepairReads> prove;
  private final int[] azs;

  /**
   * The knowledge of the patterns that a code survives.
   *
   * @param ranks empty if its matrix was not recovered
   * @param shares the proven {@link DecodablePatterns#shares}
   */
  record Decodability(Shape shape, Optional<RankProof> ranks, List<Double> shares) {
    boolean survives(Positions lost) {
      return lost.size() <= shape.tolerance()
          || (shape.canSurvive(lost) && ranks.isPresent() && ranks.get().isDecodable(lost));
    }

    boolean isUnknown(Positions lost) {
      return ranks.isEmpty() && lost.size() > shape.tolerance() && shape.canSurvive(lost);
    }
  }

  /**
   * The result for one loss.
   *
   * @param timed the calls that repair the patterns which are to be timed
   */
  record Result(Loss loss, LossFigures figures, List<CoderCall> timed) implements Serializable {}

  private record Repaired(List<CoderCall> calls, double traffic, double crossAzTraffic) {}

  /**
   * @param prove requires that the coder repairs shards of this length from only the given ranges
   */
  LossSurvey(
      Driver driver,
      CoderCheck.Options options,
      Decodability code,
      long shardBytes,
      Consumer<RepairReads> prove) {
    this.driver = driver;
    this.shape = code.shape;
    this.options = options;
    this.code = code;
    this.shardBytes = shardBytes;
    this.prove = prove;
    this.azs = shape.azOfEachShard(options.azCount());
  }

  Result run(Loss loss, DoubleConsumer progress) {
    boolean isSample = isSample(loss);
    var patterns = patterns(loss);
    var repairs = new ArrayList<Repaired>();
    for (int i = 0; i < patterns.size(); i++) {
      progress.accept((double) i / patterns.size());
      if (code.survives(patterns.get(i))) {
        repairs.add(repair(patterns.get(i)));
      }
    }
    var share = MeasuredValue.exactly(repairs.size() / Math.max(1.0, patterns.size()));
    if (isSample) {
      share =
          loss.count() <= code.shares.size()
              ? MeasuredValue.exactly(code.shares.get(loss.count() - 1))
              : MeasuredValue.ofShare(repairs.size(), patterns.size());
    }
    var figures =
        new LossFigures(
            loss.toString(),
            patterns.stream().anyMatch(code::isUnknown)
                ? LossFigures.Basis.UNKNOWN
                : isSample ? LossFigures.Basis.SAMPLE : LossFigures.Basis.ALL,
            repairs.size(),
            share,
            mean(repairs, Repaired::traffic, isSample),
            mean(repairs, Repaired::crossAzTraffic, isSample));
    return new Result(loss, figures, timed(repairs));
  }

  private boolean isSample(Loss loss) {
    return loss instanceof Loss.Any(int count)
        && count > 1
        && count <= shape.n() - shape.k()
        && Math.rint(DecodablePatterns.count(shape.n(), count)) > options.limits().all();
  }

  private List<Positions> patterns(Loss loss) {
    if (loss.count() > shape.n() - shape.k()) {
      // No code survives more losses than it has parities.
      return List.of();
    }
    if (isSample(loss)) {
      // Independent draws, as the intervals assume, and the same for all coders.
      var random = new SplittableRandom(options.seed());
      return Stream.generate(() -> ErasurePatterns.draw(shape, loss.count(), random))
          .limit(options.limits().sample())
          .toList();
    }
    return switch (loss) {
      case Loss.Any(int count) -> completions(Positions.NONE, 0, count).toList();
      case Loss.Exactly(var shards) -> List.of(shards);
    };
  }

  /** Returns all patterns that add {@code count} shards, from {@code first} on, to the given. */
  private Stream<Positions> completions(Positions given, int first, int count) {
    return count == 0
        ? Stream.of(given)
        : IntStream.rangeClosed(first, shape.n() - count)
            .boxed()
            .flatMap(shard -> completions(given.with(shard), shard + 1, count - 1));
  }

  private Repaired repair(Positions lost) {
    var steps =
        RepairReads.declared(driver, shape, lost, shardBytes)
            .map(List::of)
            .orElseGet(() -> usualSteps(lost));
    steps.forEach(prove);
    return cost(steps);
  }

  private List<RepairReads> usualSteps(Positions lost) {
    var separate =
        lost.stream().mapToObj(it -> RepairReads.of(driver, shape, it, shardBytes)).toList();
    boolean isPossible = separate.stream().noneMatch(it -> it.sources().intersects(lost));
    if (lost.size() == 1) {
      return separate;
    }
    // Leaves out every parity that the decoding is known to do without.
    var absent = lost;
    for (int parity = shape.n() - 1; parity >= shape.k(); parity--) {
      if (code.survives(absent.with(parity))) {
        absent = absent.with(parity);
      }
    }
    var sources = shape.all().minus(absent);
    return isPossible && cost(separate).traffic <= sources.size()
        ? separate
        : List.of(RepairReads.ofWhole(sources, lost, shardBytes));
  }

  private Repaired cost(List<RepairReads> steps) {
    var costs = steps.stream().map(it -> it.cost(azs)).toList();
    return new Repaired(
        steps.stream().map(RepairReads::call).toList(),
        costs.stream().mapToDouble(CodeFigures.Repair::traffic).sum(),
        costs.stream().mapToDouble(CodeFigures.Repair::crossAzTraffic).sum());
  }

  private MeasuredValue mean(
      List<Repaired> repairs, ToDoubleFunction<Repaired> figure, boolean isSample) {
    double[] values = repairs.stream().mapToDouble(figure).toArray();
    if (!isSample || values.length == 0) {
      return MeasuredValue.exactly(Arrays.stream(values).average().orElse(0));
    }
    // A single repair says nothing about the others.
    return values.length == 1
        ? new MeasuredValue(values[0], 0, shape.n())
        : MeasuredValue.ofMean(values);
  }

  /** Takes quantiles of the traffic, so that cheap and costly repairs keep their proportion. */
  private static List<CoderCall> timed(List<Repaired> repairs) {
    var sorted = repairs.stream().sorted(Comparator.comparingDouble(Repaired::traffic)).toList();
    int count = Math.min(TIMED_PATTERNS, sorted.size());
    return IntStream.range(0, count)
        .mapToObj(i -> sorted.get((2 * i + 1) * sorted.size() / (2 * count)))
        .flatMap(it -> it.calls.stream())
        .toList();
  }
}
