package ninebark.bench.stores;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import ninebark.bench.report.Report.Run;

/**
 * The results of all stores as Markdown tables, with a column for each store.
 *
 * @param columns the first one is this build's server
 */
record StoreTables(List<StoreLoad> loads, List<Column> columns) {
  /** Sizes of the uploads whose flushes are counted: stores may treat small objects differently. */
  static final List<String> FLUSHED_SIZES = List.of("4KiB", "1MiB");

  /**
   * The results of one store.
   *
   * @param runs the rounds of each load
   * @param flushes flushes per upload for each of the sizes; empty if they cannot be counted
   */
  record Column(MeasuredStore store, Map<StoreLoad, List<Run>> runs, List<Double> flushes) {
    /** A single client cannot share a flush between uploads, so each upload needs at least one. */
    String syncs() {
      if (flushes.isEmpty()) {
        return "unknown: the device counts no flushes";
      }
      return flushes.stream().map(StoreTables::number).collect(Collectors.joining(" and "))
          + (Collections.min(flushes) >= 1 ? ": synced" : ": **not synced**");
    }
  }

  String all() {
    var text = new StringBuilder();
    for (var column : columns) {
      text.append("- **%s**: %s\n".formatted(column.store.name(), column.store.description()));
    }
    text.append("\nRates are medians, with the slowest and the fastest round.\n\n")
        .append(table("rate", (load, column) -> rateAndRange(load, column.runs.get(load))))
        .append(
            row("flushes of the device per PUT of 4 KiB and of 1 MiB, one client", Column::syncs))
        .append('\n')
        .append(table("latency in ms: p50, p99", (load, column) -> latency(column.runs.get(load))))
        .append('\n')
        .append(table("server's CPU time per request in ms", StoreTables::cpu));
    return text.toString();
  }

  /** Returns the rates of three loads on this build's server, in one line. */
  String headline() {
    return loads.stream()
        .filter(load -> List.of("put-4k", "get-4k", "get-1m").contains(load.name()))
        .map(
            load ->
                "%s: **%s%s**"
                    .formatted(
                        load.title(),
                        number(median(rates(load, columns.getFirst().runs.get(load)))),
                        unit(load)))
        .collect(Collectors.joining(". ", "", ".\n"));
  }

  private String table(String title, BiFunction<StoreLoad, Column, String> cell) {
    return row(title, column -> column.store.name())
        + "|---".repeat(columns.size() + 1)
        + "|\n"
        + loads.stream()
            .map(load -> row(load.title(), column -> cell.apply(load, column)))
            .collect(Collectors.joining());
  }

  private String row(String title, Function<Column, String> cell) {
    return columns.stream()
        .map(cell)
        .collect(Collectors.joining(" | ", "| " + title + " | ", " |\n"));
  }

  private static String rateAndRange(StoreLoad load, List<Run> runs) {
    var rates = rates(load, runs);
    return "%s%s (%s to %s)"
        .formatted(
            number(median(rates)), unit(load), number(rates.getFirst()), number(rates.getLast()));
  }

  private static List<Double> rates(StoreLoad load, List<Run> runs) {
    return sorted(
        runs,
        run ->
            load.isLarge()
                ? run.total().bytesPerSecond() / 1e6
                : run.total().operationsPerSecond());
  }

  private static String unit(StoreLoad load) {
    return load.isLarge() ? " MB/s" : "/s";
  }

  private static String latency(List<Run> runs) {
    return number(median(sorted(runs, run -> run.total().latency().p50() / 1e3)))
        + ", "
        + number(median(sorted(runs, run -> run.total().latency().p99() / 1e3)));
  }

  /** Returns the CPU time of all processes, and for a cluster that of each. */
  private static String cpu(StoreLoad load, Column column) {
    var runs = column.runs.get(load);
    long requests = Math.max(1, runs.stream().mapToLong(run -> run.total().count()).sum());
    var millis = new TreeMap<String, Double>();
    for (var run : runs) {
      run.serverCpuSeconds()
          .forEach(
              (id, seconds) ->
                  millis.merge(
                      column.store.processes().get(id), seconds * 1e3 / requests, Double::sum));
    }
    if (millis.isEmpty()) {
      return "unknown";
    }
    var each = new ArrayList<String>();
    millis.forEach((process, time) -> each.add(process + " " + number(time)));
    return number(millis.values().stream().mapToDouble(Double::doubleValue).sum())
        + (each.size() == 1 ? "" : " (" + String.join(", ", each) + ")");
  }

  private static List<Double> sorted(List<Run> runs, ToDoubleFunction<Run> figure) {
    return runs.stream().mapToDouble(figure).sorted().boxed().toList();
  }

  private static double median(List<Double> sorted) {
    return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
  }

  /** Returns three significant digits. */
  private static String number(double value) {
    var rounded = new BigDecimal(value).round(new MathContext(3));
    return String.format(Locale.ROOT, "%,." + Math.max(0, rounded.scale()) + "f", rounded);
  }
}
