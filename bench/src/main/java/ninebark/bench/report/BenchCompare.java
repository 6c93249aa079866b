package ninebark.bench.report;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import ninebark.storagenode.failure.Failures;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code ninebark bench compare}. */
@Command(
    name = "compare",
    description = "Test whether two results differ by more than their random variation.",
    footer = {
      "",
      "Exit codes: 0 compared, 1 worse (only with --fail-if-worse), 2 wrong usage,",
      "3 unreadable file, or nothing to compare."
    })
public final class BenchCompare implements Callable<Integer> {
  private static final int WORSE = 1;
  private static final int UNREADABLE = 3;

  @Parameters(index = "0", paramLabel = "A.JSON", description = "The baseline.")
  private Path first;

  @Parameters(index = "1", paramLabel = "B.JSON", description = "The result to compare with it.")
  private Path second;

  @Option(
      names = "--fail-if-worse",
      description =
          "Exit with 1 if the total throughput, or a coder's speed, is significantly lower.")
  private boolean failIfWorse;

  @Override
  public Integer call() {
    try {
      if (isOfCodecs(first) != isOfCodecs(second)) {
        throw new IOException("found one report of bench codec, expected two or none");
      }
      boolean isWorse =
          isOfCodecs(first)
              ? compare(CodecReport.read(first), CodecReport.read(second))
              : compare(BenchResult.read(first), BenchResult.read(second));
      return isWorse && failIfWorse ? WORSE : 0;
    } catch (NoSuchFileException missing) {
      System.err.println("ninebark bench: " + missing.getFile() + ": found no such file");
      return UNREADABLE;
    } catch (IOException unreadable) {
      System.err.println("ninebark bench: " + Failures.describe(unreadable));
      return UNREADABLE;
    }
  }

  private static boolean isOfCodecs(Path file) throws IOException {
    return BenchResult.read(file, JsonNode.class)
        .path("command")
        .asString("")
        .equals(CodecReport.COMMAND);
  }

  /** Prints the comparison, and returns true if the second result is worse. */
  private static boolean compare(CodecReport before, CodecReport after) throws IOException {
    warn(before.machine(), after.machine(), before.parameters(), after.parameters());
    var comparison = CodecComparison.of(before, after);
    System.out.print(comparison.text());
    return comparison.isWorse();
  }

  private static boolean compare(BenchResult before, BenchResult after) {
    if (!before.command().equals(after.command())) {
      System.out.println("note: " + before.command() + " compared with " + after.command());
    }
    warn(before.machine(), after.machine(), before.parameters(), after.parameters());
    boolean worse = false;
    var operation = "";
    for (var finding : ResultComparison.of(before, after)) {
      if (!finding.operation().equals(operation)) {
        operation = finding.operation();
        System.out.println(operation.toLowerCase(Locale.ROOT));
      }
      System.out.printf(
          Locale.ROOT,
          "  %-10s  %,12.1f -> %,12.1f %-4s  %s%n",
          finding.metric(),
          finding.first(),
          finding.second(),
          finding.metric() == ResultComparison.Metric.THROUGHPUT ? "op/s" : "us",
          finding.sentence());
      worse |=
          finding.operation().equals("TOTAL")
              && finding.metric() == ResultComparison.Metric.THROUGHPUT
              && finding.decision() == ResultComparison.Decision.WORSE;
    }
    if (before.runs().size() < 2 || after.runs().size() < 2) {
      System.out.println(
          "one run per side does not show the variation between runs;"
              + " use --repeat 3 or more for reliable intervals");
    }
    return worse;
  }

  /** Prints all other differences between the reports, which may explain a changed result. */
  private static void warn(
      BenchHost machineBefore,
      BenchHost machineAfter,
      Map<String, String> before,
      Map<String, String> after) {
    if (!machineBefore.equals(machineAfter)) {
      System.out.println("note: the machines differ: " + machineBefore + " / " + machineAfter);
    }
    var names = new TreeSet<>(before.keySet());
    names.addAll(after.keySet());
    for (var name : names) {
      var one = before.getOrDefault(name, "nothing");
      var other = after.getOrDefault(name, "nothing");
      if (!one.equals(other)) {
        System.out.println("note: " + name + " is " + one + " / " + other);
      }
    }
  }
}
