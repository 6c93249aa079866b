package ninebark.bench.stores;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.bench.stores.Measurement.Figure;
import ninebark.bench.stores.StoreLoad.Kind;

/** The results as Markdown, with a column for each store. Pure. */
record StoreTables(Results results) {
  /** The cell of a store that did not get a load. */
  static final String NOT_MEASURED = "–";

  /**
   * Returns the generated part of the page of numbers.
   *
   * @param chart the link to the chart
   */
  String page(String chart) {
    return "\nMeasured %s.\n\n## Stores\n\n%s\n%s\n%s\n"
        .formatted(circumstances(), image(chart), descriptions(), tables());
  }

  private static String image(String chart) {
    return "![Rates of Ninebark and other stores under each load](%s)\n".formatted(chart);
  }

  private String circumstances() {
    return String.join("; and ", results.circumstances());
  }

  /** Returns all tables, each with the text that explains it. */
  String tables() {
    return Stream.of(
            missingLoads(),
            rates(),
            listings(),
            syncs(),
            table("latency in ms: p50, p99", StoreLoad::hasRounds, StoreTables::latency),
            cpuTimes(),
            failures(),
            new UploadAims(results).section())
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining("\n"));
  }

  /** Lists each build that a store had, so results of two commits cannot pass as those of one. */
  private String descriptions() {
    return results.stores().stream()
        .flatMap(
            store ->
                results.measuredLoads().stream()
                    .flatMap(load -> results.of(load, store).stream())
                    .map(result -> "- **%s**: %s\n".formatted(store, result.description())))
        .distinct()
        .collect(Collectors.joining());
  }

  private String missingLoads() {
    var names =
        StoreLoad.ALL.stream()
            .filter(load -> !load.isOptional() && results.of(load).isEmpty())
            .map(load -> "`" + load.name() + "`")
            .collect(Collectors.joining(", "));
    return names.isEmpty() ? "" : "These loads were left out: " + names + ".\n";
  }

  private String rates() {
    var table = table("rate", StoreLoad::hasRounds, StoreTables::rate);
    if (table.isEmpty()) {
      return "";
    }
    var byMethod =
        loads(StoreLoad::hasRounds).stream()
            .collect(
                Collectors.groupingBy(
                    load -> results.of(load).orElseThrow().method(),
                    LinkedHashMap::new,
                    Collectors.mapping(StoreLoad::name, Collectors.joining(", "))));
    var methods =
        byMethod.entrySet().stream()
            .map(each -> each.getKey() + (byMethod.size() == 1 ? "" : " (" + each.getValue() + ")"))
            .collect(Collectors.joining("; or "));
    return """
    Each load had %s. Figures are medians, with the lowest and the highest round.
    %s marks a rough figure: its range is wider than %d %% of its median, or it had fewer than %d rounds. A dash marks a store that did not get the load.

    %s"""
        .formatted(methods, Range.FLAG, Range.MAX_WIDTH_PERCENT, Range.MIN_ROUNDS, table);
  }

  private static String rate(StoreLoad load, Measurement result) {
    var rate = result.range(Figure.RATE).orElseThrow().format(load.unit());
    return result
        .median(Figure.OBJECTS)
        .filter(count -> count < load.objects())
        .map(count -> "only **%s** objects: %s".formatted(count(count), rate))
        .orElse(rate);
  }

  private static String latency(StoreLoad load, Measurement result) {
    return Stream.of(Figure.P50_MILLIS, Figure.P99_MILLIS)
        .map(figure -> Range.number(result.median(figure).orElseThrow()))
        .collect(Collectors.joining(", "));
  }

  private String cpuTimes() {
    var table =
        table("server's CPU time per request in ms", StoreLoad::hasRounds, StoreTables::cpu);
    return table.isEmpty()
        ? ""
        : """
          Ninebark's CPU time includes that of the JVM's compilers, whose share is in brackets. Where that share is large, the server was still warming up, and its rates are below those that it reaches later.

          """
            + table;
  }

  private static String cpu(StoreLoad load, Measurement result) {
    return result
        .range(Figure.CPU_MILLIS)
        .map(cpu -> Range.number(cpu.median()) + (cpu.isRough() ? " " + Range.FLAG : ""))
        .map(time -> time + result.compiling())
        .orElse("unknown");
  }

  /** Says what the million objects cost each store, also if they were not all uploaded. */
  private String listings() {
    var load = StoreLoad.named("list-million");
    if (results.of(load).isEmpty()) {
      return "";
    }
    return """
    For the listing of a million, 64 clients upload empty objects. They stop early if the store would exceed the time limit.
    The listing of such a store covers fewer objects, so its rate cannot be compared with that of a million.

    """
        + heading("uploads for the listing")
        + row("objects uploaded", load, result -> count(median(result, Figure.OBJECTS)))
        + row("rate", load, result -> Range.number(median(result, Figure.FILL_RATE)) + "/s")
        + row(
            "minutes for a million at that rate",
            load,
            result -> Range.number(StoreLoad.MILLION / median(result, Figure.FILL_RATE) / 60));
  }

  private String syncs() {
    var table =
        table(
            "flushes of the device per upload",
            load -> load.kind() == Kind.SYNC,
            (_, result) -> result.median(Figure.FLUSHES).map(Range::number).orElse("unknown"));
    if (table.isEmpty()) {
      return "";
    }
    return """
    A store that syncs before it responds needs at least one flush for each upload of a single client. A store that does not sync can lose acknowledged uploads
    in a power failure, so its rates of uploads are those of the page cache. The result is unknown if other programs flushed too often, or if the device counts no flushes.

    """
        + table
        + row("**syncs before it responds**", store -> Syncing.of(results, store).toString());
  }

  private String failures() {
    var lines = new StringBuilder();
    for (var load : results.measuredLoads()) {
      for (var result : results.measurements(load).toList()) {
        var outcome = result.failure().isPresent() ? "failed" : "needed a second attempt";
        result
            .failure()
            .or(result::retriedFailure)
            .ifPresent(
                reason ->
                    lines.append(
                        "- %s %s in `%s`: `%s`\n"
                            .formatted(
                                result.store(), outcome, load.name(), reason.replace('`', '\''))));
      }
    }
    return lines.toString();
  }

  /** Returns the loads in which a rate is rough. */
  List<StoreLoad> roughLoads() {
    return loads(
        load ->
            load.hasRounds()
                && results
                    .measurements(load)
                    .anyMatch(
                        result -> result.range(Figure.RATE).filter(Range::isRough).isPresent()));
  }

  private List<StoreLoad> loads(Predicate<StoreLoad> filter) {
    return results.measuredLoads().stream().filter(filter).toList();
  }

  private String table(
      String title, Predicate<StoreLoad> filter, BiFunction<StoreLoad, Measurement, String> cell) {
    var rows =
        loads(filter).stream()
            .map(load -> row(load.title(), load, result -> cell.apply(load, result)))
            .collect(Collectors.joining());
    return rows.isEmpty() ? "" : heading(title) + rows;
  }

  private String heading(String title) {
    return row(title, store -> store) + "|---".repeat(results.stores().size() + 1) + "|\n";
  }

  private String row(String title, StoreLoad load, Function<Measurement, String> cell) {
    return row(title, store -> cell(results.of(load, store), cell));
  }

  private String row(String title, Function<String, String> cell) {
    return results.stores().stream()
        .map(cell)
        .collect(Collectors.joining(" | ", "| " + title + " | ", " |\n"));
  }

  static String cell(Optional<Measurement> result, Function<Measurement, String> text) {
    return result
        .map(found -> found.failure().isPresent() ? "failed" : text.apply(found))
        .orElse(NOT_MEASURED);
  }

  private static double median(Measurement result, Figure figure) {
    return result.median(figure).orElseThrow();
  }

  static String count(double count) {
    return String.format(Locale.ROOT, "%,.0f", count);
  }
}
