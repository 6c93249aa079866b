package ninebark.scrubber.check;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import ninebark.scrubber.state.CheckTally;
import ninebark.scrubber.state.CheckTally.Count;

/** The metrics of the consistency check: totals of what it repairs, and sizes by the last pass. */
final class CheckMetrics {
  private static final Set<Count> TOTALS =
      Set.of(
          Count.MISSING_SHARDS,
          Count.ORPHAN_SHARDS,
          Count.ORPHAN_BYTES,
          Count.MISPLACED_SHARDS,
          Count.MOVED_SHARDS);

  /** Sizes that no other metric has. {@code ninebark disk scrub status} shows the others. */
  private static final Set<Count> SIZES =
      Set.of(
          Count.LOST_STRIPES, Count.UNVERIFIED_STRIPES, Count.REFERENCED_BYTES, Count.STORED_BYTES);

  final Counter passes;
  private final Map<Count, Counter> totals = new EnumMap<>(Count.class);

  CheckMetrics(ConsistencyChecker checker, MeterRegistry meters) {
    passes =
        Counter.builder("ninebark.check.passes")
            .description("Consistency checks that have ended")
            .register(meters);
    for (var count : Count.values()) {
      var name = "ninebark.check." + count.name().toLowerCase(Locale.ROOT).replace('_', '.');
      if (TOTALS.contains(count)) {
        totals.put(count, Counter.builder(name).description(count.description()).register(meters));
      } else if (SIZES.contains(count)) {
        Gauge.builder(name, checker, one -> lastPass(one, count))
            .description(count.description() + ", by the last consistency check")
            .register(meters);
      }
    }
    Gauge.builder("ninebark.check.finish.timestamp", checker, CheckMetrics::finishSeconds)
        .description("End of the last consistency check")
        .baseUnit("seconds")
        .register(meters);
  }

  private static double lastPass(ConsistencyChecker checker, Count count) {
    return checker
        .status()
        .finished()
        .map(last -> (double) last.tally().get(count))
        .orElse(Double.NaN);
  }

  private static double finishSeconds(ConsistencyChecker checker) {
    return checker
        .status()
        .finished()
        .flatMap(last -> last.ended())
        .map(ended -> (double) ended.getEpochSecond())
        .orElse(Double.NaN);
  }

  void add(CheckTally tally) {
    totals.forEach((count, counter) -> counter.increment((double) tally.get(count)));
  }
}
