package ninebark.bench.codec;

import java.io.IOException;
import java.io.PrintStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.ObjDoubleConsumer;
import ninebark.bench.coder.BuiltInCoder;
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

  private static final String PROGRESS = "\u0001progress ";
  private static final String RESULT = "\u0001result ";

  private static final int BATCH_SHARD_BYTES = 1 << 16;

  private CheckFork() {}

  sealed interface Outcome {
    record Correct(CoderProperties findings, Batching batching) implements Outcome, Serializable {}

    record Unsupported() implements Outcome {}

    record Failed(String reason, boolean isTimeout) implements Outcome {}
  }

  /** The stage of a check, and the part of it that is done. */
  record Position(CoderCheck.Stage stage, int percent) {
    private static final List<CoderCheck.Stage> STAGES = List.of(CoderCheck.Stage.values());
    static final Position START = new Position(STAGES.getFirst(), 0);

    /** Returns the share of the whole check, in which all stages count alike. */
    double share() {
      return (STAGES.indexOf(stage) + percent / 100.0) / STAGES.size();
    }

    @Override
    public String toString() {
      var name = stage.name().toLowerCase(Locale.ROOT).replace('_', ' ');
      return "part %d of %d, %s %d %%"
          .formatted(STAGES.indexOf(stage) + 1, STAGES.size(), name, percent);
    }
  }

  /**
   * @param progress gets each new position, on another thread
   */
  static Outcome run(
      Forks forks, CoderSource source, Shape shape, CodecPlan plan, Consumer<Position> progress)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(forks.javaCommand(CheckFork.class, compilerOptions(source)));
    command.addAll(List.of(source.toString(), shape.toString(), forks.folder().toString()));
    command.add(ForkMessage.of(plan.check()));
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var result = new AtomicReference<>("");
    try (var watchdog = new Watchdog(plan.timeout(), () -> Forks.kill(process.toHandle()))) {
      // On a thread: a program that a coder started may keep the pipe open after the fork's end.
      var reader =
          Thread.ofPlatform().daemon().start(() -> read(process, watchdog, progress, result));
      process.waitFor();
      reader.join(Duration.ofSeconds(10));
      var words = result.get().split(" ", 2);
      return switch (words[0]) {
        case "correct" -> ForkMessage.parse(words[1], Outcome.Correct.class);
        case "unsupported" -> new Outcome.Unsupported();
        case "failed" -> new Outcome.Failed(watchdog.explain(words[1]), watchdog.hasKilled());
        default ->
            new Outcome.Failed(
                watchdog.explain("crashed with exit code " + process.exitValue()),
                watchdog.hasKilled());
      };
    } finally {
      Forks.kill(process.toHandle());
    }
  }

  /** The optimizing compiler would take half of the CPU time of a check that does not need it. */
  private static List<String> compilerOptions(CoderSource source) {
    boolean needsIt =
        switch (source.kind()) {
          case BUILT_IN -> BuiltInCoder.named(source.location()).needsOptimizingCompiler();
          case JAR -> true;
          case LIBRARY, EXTERNAL -> false;
        };
    return needsIt ? List.of() : List.of("-XX:TieredStopAtLevel=1");
  }

  private static void read(
      Process process,
      Watchdog watchdog,
      Consumer<Position> progress,
      AtomicReference<String> result) {
    try (var lines = process.inputReader()) {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.contains(STEP)) {
          watchdog.begin(line.substring(line.indexOf(STEP) + STEP.length()));
        } else if (line.contains(PROGRESS)) {
          var words = line.substring(line.indexOf(PROGRESS) + PROGRESS.length()).split(" ", -1);
          progress.accept(
              new Position(CoderCheck.Stage.valueOf(words[0]), Integer.parseInt(words[1])));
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

  /** The fork. Arguments: source, scheme, folder, options. */
  public static void main(String[] arguments) {
    // A coder may replace the standard stream.
    var out = System.out;
    String result;
    try {
      result = check(arguments, out);
    } catch (Declined declined) {
      result = "unsupported";
    } catch (UnsupportedOperationException missing) {
      result = "failed does not support this call, which is required";
    } catch (Throwable thrown) {
      result = "failed " + CoderException.describe(thrown).replaceAll("\\s+", " ");
    }
    out.println(RESULT + result);
    // Threads of a coder must not keep the fork alive.
    Runtime.getRuntime().halt(0);
  }

  private static String check(String[] arguments, PrintStream out) {
    var source = CoderSource.parse(arguments[0]);
    var shape = Shape.parse(arguments[1]);
    var folder = Path.of(arguments[2]);
    var options = ForkMessage.parse(arguments[3], CoderCheck.Options.class);
    var printed = new AtomicReference<>("");
    ObjDoubleConsumer<CoderCheck.Stage> progress =
        (stage, share) -> {
          var line = PROGRESS + stage + " " + (int) (100 * share);
          if (!line.equals(printed.getAndSet(line))) {
            out.println(line);
          }
        };
    LongFunction<Driver> open =
        stride -> {
          out.println(STEP + "start");
          try {
            return source.open(shape, stride, folder).orElseThrow(Declined::new);
          } catch (IOException failed) {
            throw new UncheckedIOException(failed);
          }
        };
    var findings = CoderCheck.run(open, shape, options, step -> out.println(STEP + step), progress);
    long length = Math.min(BATCH_SHARD_BYTES, CoderCheck.longestShard(shape, List.of()));
    var layout = Layout.of(findings.granularity().roundUp(length), 1, 0);
    try (var driver = open.apply(layout.stride())) {
      out.println(STEP + "repeated encode and decode");
      boolean isExternal = source.kind() == CoderSource.Kind.EXTERNAL;
      var batching = Batching.measure(driver, shape, layout, isExternal);
      return "correct " + ForkMessage.of(new Outcome.Correct(findings, batching));
    }
  }

  /** The coder does not support the scheme. */
  private static final class Declined extends RuntimeException {
    private static final long serialVersionUID = 1;
  }
}
