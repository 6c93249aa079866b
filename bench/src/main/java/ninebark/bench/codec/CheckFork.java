package ninebark.bench.codec;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import ninebark.bench.coder.Call;
import ninebark.bench.coder.CoderException;
import ninebark.bench.coder.CoderSource;
import ninebark.bench.coder.Driver;
import ninebark.bench.coder.Layout;
import ninebark.bench.coder.Shape;

/**
 * Runs a {@link CoderCheck} in a JVM of its own. The fork prints each step before it takes it, so a
 * crash or a hang is reported with its erasure pattern.
 */
final class CheckFork {
  /** Marks the lines of the fork, between which a coder may print its own. */
  private static final String STEP = "\u0001step ";

  private static final String RESULT = "\u0001result ";

  /** A round trip through the pipes of an external coder is below a hundredth of this. */
  private static final Duration BATCH_TIME = Duration.ofMillis(10);

  private static final int BATCH_SHARD_BYTES = 1 << 16;
  private static final int MAX_BATCH_STRIPES = 1 << 14;

  private CheckFork() {}

  sealed interface Outcome {
    /**
     * @param batchBytes see {@link Case#batchBytes}
     */
    record Correct(Set<Operation> operations, double repairReads, long batchBytes)
        implements Outcome {}

    record Unsupported() implements Outcome {}

    record Failed(String reason) implements Outcome {}
  }

  static Outcome run(Forks forks, CoderSource source, Shape shape, CodecPlan plan)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(forks.javaCommand(CheckFork.class));
    command.addAll(List.of(source.toString(), shape.toString(), forks.folder().toString()));
    command.addAll(List.of(String.valueOf(plan.patternLimit()), String.valueOf(plan.seed())));
    plan.shardSizes().forEach(size -> command.add(size.toString()));
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var result = new AtomicReference<>("");
    try (var watchdog = new Watchdog(plan.timeout(), () -> Forks.kill(process.toHandle()))) {
      // On a thread: a program that a coder started may keep the pipe open after the fork's end.
      var reader = Thread.ofPlatform().daemon().start(() -> read(process, watchdog, result));
      process.waitFor();
      reader.join(Duration.ofSeconds(10));
      var words = result.get().split(" ", 2);
      return switch (words[0]) {
        case "correct" -> correct(words[1].split(" ", -1));
        case "unsupported" -> new Outcome.Unsupported();
        case "failed" -> new Outcome.Failed(watchdog.explain(words[1]));
        default ->
            new Outcome.Failed(watchdog.explain("crashed with exit code " + process.exitValue()));
      };
    } finally {
      Forks.kill(process.toHandle());
    }
  }

  private static void read(Process process, Watchdog watchdog, AtomicReference<String> result) {
    try (var lines = process.inputReader()) {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.contains(STEP)) {
          watchdog.begin(line.substring(line.indexOf(STEP) + STEP.length()));
        } else if (line.contains(RESULT)) {
          result.set(line.substring(line.indexOf(RESULT) + RESULT.length()));
        } else {
          watchdog.printed(line);
        }
      }
    } catch (IOException killed) {
      // The missing result reports it.
    }
  }

  private static Outcome correct(String[] words) {
    var operations = EnumSet.noneOf(Operation.class);
    Arrays.stream(words[0].split(",", -1)).map(Operation::valueOf).forEach(operations::add);
    return new Outcome.Correct(operations, Double.parseDouble(words[1]), Long.parseLong(words[2]));
  }

  /** The fork. Arguments: source, scheme, folder, limit of patterns, seed, shard sizes. */
  public static void main(String[] arguments) {
    // A coder may replace the standard stream.
    var out = System.out;
    String result;
    try {
      result = check(arguments, out);
    } catch (UnsupportedOperationException missing) {
      result = "failed does not support this call, which is required";
    } catch (Throwable thrown) {
      result = "failed " + CoderException.describe(thrown).replaceAll("\\s+", " ");
    }
    out.println(RESULT + result);
    // Threads of a coder must not keep the fork alive.
    Runtime.getRuntime().halt(0);
  }

  private static String check(String[] arguments, PrintStream out) throws IOException {
    var source = CoderSource.parse(arguments[0]);
    var shape = Shape.parse(arguments[1]);
    long seed = Long.parseLong(arguments[4]);
    var patterns = ErasurePatterns.of(shape, Integer.parseInt(arguments[3]), seed).patterns();
    var sizes = Arrays.stream(arguments).skip(5).map(Long::valueOf).toList();
    var opened = source.open(shape, CoderCheck.stride(sizes), Path.of(arguments[2]));
    if (opened.isEmpty()) {
      return "unsupported";
    }
    try (var driver = opened.get()) {
      var passed =
          new CoderCheck(driver, shape, seed, step -> out.println(STEP + step))
              .run(patterns, sizes);
      out.println(STEP + "repeated encode");
      return "correct "
          + passed.operations().stream().map(Operation::name).collect(Collectors.joining(","))
          + (" " + passed.repairReads() + " ")
          + (source.kind() == CoderSource.Kind.EXTERNAL ? batchBytes(driver, shape) : 0);
    }
  }

  /** Returns the data bytes that the coder encodes in {@link #BATCH_TIME}, at its best. */
  private static long batchBytes(Driver driver, Shape shape) {
    var batch = driver.prepare(Call.encode(shape), Layout.of(BATCH_SHARD_BYTES, 1, 0));
    int count = 1;
    // Three times in a row, because another process may have taken the CPU.
    for (int longEnough = 0; longEnough < 3 && count < MAX_BATCH_STRIPES; ) {
      long start = System.nanoTime();
      batch.run(0, count);
      if (System.nanoTime() - start >= BATCH_TIME.toNanos()) {
        longEnough++;
      } else {
        longEnough = 0;
        count *= 2;
      }
    }
    return (long) count * shape.k() * BATCH_SHARD_BYTES;
  }
}
