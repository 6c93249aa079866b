package ninebark.bench.report;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Stream;
import ninebark.bench.report.CodecReport.Row;
import ninebark.bench.report.CodecReport.Speed;
import ninebark.bench.report.CodecReport.Status;

/** Merges two runs of {@code bench codec}. Where both have a result, that of the second counts. */
final class CodecMerge {
  private CodecMerge() {}

  /**
   * @throws IOException if one table of both runs would compare what is not comparable
   */
  static CodecReport of(CodecReport first, CodecReport second) throws IOException {
    if (!first.processor().equals(second.processor())) {
      throw new IOException(
          "found a run on %s, expected the processor of the others, %s"
              .formatted(second.processor(), first.processor()));
    }
    if (!first.assumptions().equals(second.assumptions())) {
      throw new IOException("found a run with other assumptions, expected the same --azs in all");
    }
    for (var coder : first.coders().keySet()) {
      if (second.coders().containsKey(coder)
          && !version(first, coder).equals(version(second, coder))) {
        throw new IOException(
            ("found two versions of the coder '%s', expected one; give each its own name, as in"
                    + " --library NAME=FILE")
                .formatted(coder));
      }
    }
    return new CodecReport(
        CodecReport.FORMAT,
        CodecReport.COMMAND,
        first.startedAt() + ", " + second.startedAt(),
        first.commandLine() + "; " + second.commandLine(),
        union(first.versions(), second.versions(), CodecMerge::both),
        union(first.parameters(), second.parameters(), CodecMerge::both),
        first.machine(),
        first.vectorInstructions(),
        union(first.coders(), second.coders(), CodecMerge::both),
        union(first.operations(), second.operations(), (_, later) -> later),
        first.assumptions(),
        union(first.schemes(), second.schemes(), CodecReport.Scheme::name, (_, later) -> later),
        union(first.rows(), second.rows(), Row::label, CodecMerge::row),
        speeds(first.memoryCopy(), second.memoryCopy()));
  }

  private static String version(CodecReport report, String coder) {
    return report.versions().getOrDefault("coder " + coder, "");
  }

  private static String both(String first, String second) {
    return List.of(first.split(" / ", -1)).contains(second) ? first : first + " / " + second;
  }

  private static Row row(Row first, Row second) {
    // A coder that was wrong once is wrong, even if another run missed the bug. Only a timeout
    // can be the fault of the machine.
    if (first.status() == Status.FAILED && !first.isTimeout().orElse(false)) {
      return first;
    }
    if (first.status() != Status.CORRECT || second.status() != Status.CORRECT) {
      return second;
    }
    var figures = second.figures().map(it -> it.withLossesOf(first.figures().orElseThrow()));
    return new Row(
        first.coder(),
        first.scheme(),
        Status.CORRECT,
        "",
        figures,
        speeds(first.speeds(), second.speeds()));
  }

  private static List<Speed> speeds(List<Speed> first, List<Speed> second) {
    return union(first, second, Speed::setting, (_, later) -> later);
  }

  private static <T> List<T> union(
      List<T> first, List<T> second, Function<T, ?> key, BinaryOperator<T> merge) {
    var all = new LinkedHashMap<Object, T>();
    Stream.concat(first.stream(), second.stream())
        .forEach(it -> all.merge(key.apply(it), it, merge));
    return List.copyOf(all.values());
  }

  private static Map<String, String> union(
      Map<String, String> first, Map<String, String> second, BinaryOperator<String> merge) {
    var all = new LinkedHashMap<>(first);
    second.forEach((name, value) -> all.merge(name, value, merge));
    return all;
  }
}
