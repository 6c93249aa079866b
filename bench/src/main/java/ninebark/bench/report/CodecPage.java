package ninebark.bench.report;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.bench.report.CodecReport.Row;
import ninebark.bench.report.CodecReport.Scheme;
import ninebark.bench.report.CodecReport.Setting;
import ninebark.bench.report.CodecReport.Speed;

/** A {@link CodecReport} as one HTML file with plots. It needs neither scripts nor a network. */
public final class CodecPage {
  /** The overview shows the shard size that is nearest to the store's block size. */
  private static final double USUAL_SHARD_BYTES = 1 << 16;

  private final CodecReport report;

  /** The coders that have a line in the plots. */
  private final List<String> coders;

  private final StringBuilder page = new StringBuilder();

  private CodecPage(CodecReport report) {
    this.report = report;
    this.coders =
        report.coders().keySet().stream()
            .filter(
                name ->
                    report.rows().stream()
                        .anyMatch(it -> it.coder().equals(name) && !it.speeds().isEmpty()))
            .toList();
  }

  public static String html(CodecReport report) throws IOException {
    try (var style = CodecPage.class.getResourceAsStream("codec-page.css")) {
      return new CodecPage(report).write(new String(style.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  private String write(String style) {
    page.append(
        """
        <!doctype html>
        <html lang="en">
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <title>Erasure codecs compared</title>
        <style>
        """);
    page.append(style).append("</style>\n<main>\n<h1>Erasure codecs compared</h1>\n");
    note(report.machineLine() + "; " + report.startedAt());
    for (var problem : report.problems()) {
      add("<p class=\"failed\"><b>No result for</b> %s</p>", problem);
    }
    overview();
    plots();
    numbers();
    method();
    return page.append("</main>\n</html>\n").toString();
  }

  /** Appends markup, with its values escaped. */
  private void add(String markup, Object... values) {
    page.append(markup(markup, values)).append('\n');
  }

  static String markup(String markup, Object... values) {
    var escaped = values.clone();
    for (int i = 0; i < values.length; i++) {
      if (values[i] instanceof String text) {
        escaped[i] = text.replace("&", "&amp;").replace("<", "&lt;").replace("\"", "&quot;");
      }
    }
    return String.format(Locale.ROOT, markup, escaped);
  }

  private void note(String text) {
    page.append(
        markup("<p class=\"note\">%s</p>\n", text).replaceAll("`(.*?)`", "<code>$1</code>"));
  }

  /** A cell of the overview. */
  private record Bar(double value, String text, String remark) {}

  private record Column(String title, String unit, Function<Scheme, Optional<Bar>> bars) {}

  private void overview() {
    var columns = new ArrayList<Column>();
    var usual =
        report.settings().stream()
            .min(
                Comparator.comparing((Setting it) -> it.operation().equals("range"))
                    .thenComparingDouble(
                        it -> Math.abs(Math.log(it.shardBytes() / USUAL_SHARD_BYTES))));
    for (var operation : report.operations().keySet()) {
      usual
          .map(it -> it.withOperation(operation))
          .filter(report.settings()::contains)
          .ifPresent(it -> columns.add(new Column(operation, "GB/s", s -> fastest(s, it))));
    }
    columns.add(new Column("repair traffic", "bytes read per byte", this::repairTraffic));
    columns.add(
        new Column(
            "overhead",
            "bytes stored per byte",
            it -> Optional.of(new Bar(it.overhead(), CodecReport.significant(it.overhead()), ""))));
    columns.add(new Column("nines", "of durability", CodecPage::nines));
    add("<h2>Speed, repair traffic, overhead and nines</h2>");
    add("<div class=\"wide\" tabindex=\"0\"><table class=\"overview\"><tr><th>scheme</th>");
    columns.forEach(it -> add("<th>%s <small>%s</small></th>", it.title, it.unit));
    for (var scheme : report.schemes()) {
      add("<tr><th>%s</th>", scheme.name());
      columns.forEach(column -> bar(column, scheme));
    }
    add("</table></div>");
    note(
        usual
                .map(
                    it ->
                        "Fastest coder with shards of " + it.size() + ", " + it.conditions() + ". ")
                .orElse("")
            + "Blue: more is better. Orange: less is better. "
            + CodecReport.COUNTING);
  }

  private void bar(Column column, Scheme scheme) {
    double most =
        report.schemes().stream()
            .flatMap(it -> column.bars.apply(it).stream())
            .mapToDouble(Bar::value)
            .max()
            .orElse(1);
    column
        .bars
        .apply(scheme)
        .ifPresentOrElse(
            bar ->
                add(
                    "<td><b>%s</b> <small>%s</small><div class=\"bar %s\""
                        + " style=\"width:%.1f%%\"></div></td>",
                    bar.text,
                    bar.remark,
                    column.unit.startsWith("bytes") ? "cost" : "gain",
                    100 * bar.value / most),
            () -> add("<td><small>no coder</small></td>"));
  }

  private Optional<Bar> fastest(Scheme scheme, Setting setting) {
    return report.rowsOf(scheme).stream()
        .flatMap(
            row ->
                row.speed(setting).stream()
                    .map(it -> new Bar(it.bytesPerSecond(), it.gigabytes(), row.coder())))
        .max(Comparator.comparingDouble(Bar::value));
  }

  private Optional<Bar> repairTraffic(Scheme scheme) {
    var better =
        report.rowsOf(scheme).stream()
            .filter(row -> row.repairReads() < scheme.repairReads())
            .min(Comparator.comparingDouble(Row::repairReads))
            .map(row -> CodecReport.significant(row.repairReads()) + " with " + row.coder());
    return Optional.of(
        new Bar(scheme.repairReads(), String.valueOf(scheme.repairReads()), better.orElse("")));
  }

  private static Optional<Bar> nines(Scheme scheme) {
    double value = scheme.nines().matches("[\\d.]+") ? Double.parseDouble(scheme.nines()) : 0;
    return Optional.of(new Bar(value, scheme.nines(), "survives " + scheme.tolerance() + " lost"));
  }

  private void plots() {
    if (report.settings().isEmpty()) {
      return;
    }
    add("<h2>Speed by shard size</h2>\n<p class=\"legend\">");
    coders.forEach(coder -> page.append(SpeedPlot.key(coders.indexOf(coder), coder)));
    page.append(SpeedPlot.key(SpeedPlot.REFERENCE, "memory copy")).append("</p>\n");
    var groups =
        report.settings().stream()
            .map(it -> new Setting(it.operation(), 0, it.cache(), it.threads()))
            .distinct()
            .toList();
    add("<div class=\"groups\" style=\"--plots:%d\">", report.schemes().size());
    groups.forEach(this::plots);
    add("</div>");
  }

  /** Draws a plot per scheme, with the same axes, for all sizes of one setting. */
  private void plots(Setting group) {
    var settings =
        report.settings().stream()
            .filter(it -> it.operation().equals(group.operation()))
            .filter(it -> it.conditions().equals(group.conditions()))
            .toList();
    var copy =
        new SpeedPlot.Line(
            SpeedPlot.REFERENCE,
            "memory copy",
            settings.stream().flatMap(it -> report.memoryCopyAt(it).stream()).toList());
    var all = new ArrayList<>(copy.speeds());
    report.rows().forEach(row -> all.addAll(speeds(row, settings)));
    var plot = new SpeedPlot(all);
    add(
        "<section><h3>%s <small>%s: %s</small></h3>\n<div class=\"plots\">",
        group.operation(), group.conditions(), report.operations().get(group.operation()));
    for (var scheme : report.schemes()) {
      var lines = new ArrayList<>(List.of(copy));
      for (var row : report.rowsOf(scheme)) {
        lines.add(
            new SpeedPlot.Line(coders.indexOf(row.coder()), row.coder(), speeds(row, settings)));
      }
      if (lines.stream().skip(1).anyMatch(line -> !line.speeds().isEmpty())) {
        page.append(plot.svg(scheme.name(), lines));
      }
    }
    add("</div></section>");
  }

  private static List<Speed> speeds(Row row, List<Setting> settings) {
    return settings.stream().flatMap(it -> row.speed(it).stream()).toList();
  }

  private void numbers() {
    add("<h2>All numbers</h2>\n<div class=\"numbers\">");
    for (var block : CodecTable.blocks(report)) {
      add(
          "<div class=\"wide\" tabindex=\"0\"><table><caption>%s</caption>",
          plusMinus(block.title()));
      for (int r = 0; r < block.rows().size(); r++) {
        page.append("<tr>");
        for (var cell : block.rows().get(r)) {
          page.append(markup(r == 0 ? "<th>%s</th>" : "<td>%s</td>", plusMinus(cell)));
        }
      }
      add("</table></div>");
    }
    add("</div>");
  }

  private static String plusMinus(String text) {
    return text.replace("+-", "±");
  }

  private void method() {
    add("<h2>Method</h2>\n<dl>");
    for (Map<String, String> terms : List.of(report.coders(), report.operations())) {
      terms.forEach((term, meaning) -> add("<dt>%s</dt><dd>%s</dd>", term, meaning));
    }
    add("</dl>");
    note(
        "Each coder was checked first, with odd lengths and alignments. Erasure patterns: "
            + report.schemes().stream()
                .map(it -> it.checked() + " of " + it.name())
                .collect(Collectors.joining(", "))
            + ". Repairs got only the bytes that the coder asked for.");
    note(report.assumptions());
    note("1 GB is 10⁹ bytes. " + report.intervals());
    note(
        report.parameters().entrySet().stream()
            .map(it -> it.getKey() + " " + it.getValue())
            .collect(Collectors.joining(", ", "Made by `ninebark bench codec`: ", "")));
  }
}
