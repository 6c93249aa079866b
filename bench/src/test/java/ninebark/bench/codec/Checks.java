package ninebark.bench.codec;

import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import ninebark.bench.coder.Coder;
import ninebark.bench.coder.CoderException;
import ninebark.bench.coder.Driver;
import ninebark.bench.coder.Shape;
import ninebark.bench.report.CodeFigures;

/** Runs a {@link CoderCheck} in the JVM of the tests, with three AZs. */
final class Checks {
  static final long TIMED_BYTES = 100_000;

  private Checks() {}

  static CoderProperties passed(Supplier<Coder> coder, Shape shape, ErasurePatterns.Limits limits) {
    return run(coder, shape, new CoderCheck.Options(limits, 1, 3, List.of(), List.of()), _ -> {});
  }

  /** Surveys a loss without the rest of a check, and without any proven share. */
  static LossSurvey.Result survey(Coder coder, Shape shape, Optional<RankProof> ranks, Loss loss) {
    var options =
        new CoderCheck.Options(
            new ErasurePatterns.Limits(150, 150), 1, 3, List.of(), List.of(loss));
    try (var driver = Driver.of(coder, shape, GuardedCoder.stride(TIMED_BYTES))) {
      return new CoderCheck(driver, shape, options, _ -> {}, (_, _) -> {})
          .everyLoss(new LossSurvey.Decodability(shape, ranks, List.of()))
          .getFirst();
    }
  }

  /** Repairs each shard from only its declared reads, and returns the cost of each repair. */
  static List<CodeFigures.Repair> repairs(Coder coder, Shape shape) {
    var options =
        new CoderCheck.Options(ErasurePatterns.Limits.DEFAULT, 1, 3, List.of(), List.of());
    try (var driver = Driver.of(coder, shape, GuardedCoder.stride(TIMED_BYTES))) {
      return new CoderCheck(driver, shape, options, _ -> {}, (_, _) -> {}).everyRepair();
    }
  }

  /** Returns the last step and the message of a check that must fail. */
  static String failure(Supplier<Coder> coder, Shape shape, long seed) {
    var step = new AtomicReference<String>();
    var options =
        new CoderCheck.Options(
            ErasurePatterns.Limits.DEFAULT, seed, 3, List.of(TIMED_BYTES), List.of());
    var failure =
        catchThrowableOfType(CoderException.class, () -> run(coder, shape, options, step::set));
    Objects.requireNonNull(failure, "the coder passed with seed " + seed);
    return step.get() + ": " + failure.getMessage();
  }

  private static CoderProperties run(
      Supplier<Coder> coder, Shape shape, CoderCheck.Options options, Consumer<String> steps) {
    return CoderCheck.run(
        stride -> Driver.of(coder.get(), shape, stride), shape, options, steps, (_, _) -> {});
  }
}
