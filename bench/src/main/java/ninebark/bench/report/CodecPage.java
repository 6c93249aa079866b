package ninebark.bench.report;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.bench.report.CodecReport.Code;
import ninebark.bench.report.CodecReport.Row;
import ninebark.bench.report.CodecReport.Setting;

/** A {@link CodecReport} as one HTML file with plots. It needs neither scripts nor a network. */
final class CodecPage {
  private final CodecReport report;

  private final StringBuilder page = new StringBuilder();
  private final String plotStyle = resource("codec-plot.css");

  /** The SVG file of each plot so far, by its name. */
  private final Map<String, String> files = new LinkedHashMap<>();

  private CodecPage(CodecReport report) throws IOException {
    this.report = report;
  }

  static String html(CodecReport report) throws IOException {
    return new CodecPage(report).write();
  }

  /** Returns the plots of the page as SVG files, by their names. */
  static Map<String, String> plots(CodecReport report) throws IOException {
    var page = new CodecPage(report);
    page.write();
    return page.files;
  }

  private static String resource(String name) throws IOException {
    try (var bytes = CodecPage.class.getResourceAsStream(name)) {
      return new String(bytes.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private String write() throws IOException {
    page.append(
        """
        <!doctype html>
        <html lang="en">
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <title>Erasure codecs compared</title>
        <style>
        """);
    page.append(resource("codec-page.css")).append(plotStyle);
    page.append("</style>\n<main>\n<h1>Erasure codecs compared</h1>\n");
    note(report.machineLine() + "; " + report.startedAt());
    for (var problem : report.problems()) {
      add("<p class=\"failed\"><b>No result for</b> %s</p>", problem);
    }
    if (!report.codes().isEmpty()) {
      overview();
      charts();
      numbers();
      positions();
    }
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

  /** A column of the overview. Its bars have the class {@code gain} or {@code cost}. */
  private record Column(
      String title, String unit, String style, Function<Code, Optional<Bar>> bars) {
    static Column cost(String title, String unit, ToDoubleFunction<Code> figure) {
      return new Column(
          title,
          unit,
          "cost",
          code ->
              Optional.of(figure.applyAsDouble(code))
                  .map(it -> new Bar(it, CodecReport.significant(it), "")));
    }
  }

  private void overview() {
    var columns = new ArrayList<Column>();
    var usual = report.usualSetting();
    for (var operation : report.operations().keySet()) {
      usual
          .map(it -> it.withOperation(operation))
          .filter(report.settings()::contains)
          .ifPresent(it -> columns.add(new Column(operation, "GB/s", "gain", c -> fastest(c, it))));
    }
    columns.add(Column.cost("repair traffic", "read per byte", it -> it.figures().traffic()));
    columns.add(Column.cost("cross-AZ", "sent per byte", it -> it.figures().crossAzTraffic()));
    columns.add(Column.cost("separate reads", "per repair", it -> it.figures().reads()));
    columns.add(Column.cost("overhead", "stored per byte", it -> it.scheme().overhead()));
    columns.add(new Column("nines", "of durability", "gain", CodecPage::nines));
    add("<h2>Speed, repair traffic, overhead and nines</h2>");
    add("<div class=\"wide\" tabindex=\"0\"><table class=\"overview\"><tr><th>code</th>");
    columns.forEach(it -> add("<th>%s <small>%s</small></th>", it.title, it.unit));
    var codes = report.codes();
    for (var code : codes) {
      add("<tr><th>%s</th>", code.label());
      columns.forEach(column -> bar(column, code, codes));
    }
    add("</table></div>");
    report.reservations().forEach(it -> add("<p class=\"reservation\">%s</p>", plusMinus(it)));
    note(
        usual
                .map(it ->
                    "The highest mean speed with shards of "
                        + it.size()
                        + ", "
                        + it.conditions()
                        + ". Coders whose intervals overlap with it are not ranked. ")
                .orElse("")
            + (report.isTimed() ? report.intervals() : "")
            + " Blue: more is better. Orange: less is better. "
            + CodecReport.REPAIRS);
  }

  private void bar(Column column, Code code, List<Code> all) {
    double most =
        all.stream()
            .flatMap(it -> column.bars.apply(it).stream())
            .mapToDouble(Bar::value)
            .reduce(Double.MIN_NORMAL, Math::max);
    column
        .bars
        .apply(code)
        .ifPresentOrElse(
            bar ->
                add(
                    "<td><b>%s</b> <small>%s</small><div class=\"bar %s\""
                        + " style=\"width:%.1f%%\"></div></td>",
                    bar.text, bar.remark, column.style, 100 * bar.value / most),
            () -> add("<td><small>no result</small></td>"));
  }

  private static Optional<Bar> fastest(Code code, Setting setting) {
    var rows = code.fastest(setting);
    var names = rows.stream().map(Row::coder).collect(Collectors.joining(", "));
    var coders = rows.size() == 1 ? names : "no clear winner: " + names;
    return rows.stream()
        .findFirst()
        .flatMap(row -> row.speed(setting))
        .map(it ->
            new Bar(it.bytesPerSecond(), it.gigabytes(), plusMinus(it.error()) + " " + coders));
  }

  private static Optional<Bar> nines(Code code) {
    var figures = code.figures();
    var basis = "";
    if (figures.ninesRestOnSample()) {
      basis = "only sampled";
    } else if (figures.ninesAreLowerBound()) {
      basis = "at least";
    } else if (figures.evidence().isSample()) {
      basis = "ranks proven, decoding sampled";
    }
    return Optional.of(new Bar(figures.nines(), figures.roundedNines(), basis));
  }

  private void charts() {
    var charts = new CodecCharts(report);
    section("Several losses", charts.byLosses());
    section("What the overhead buys", charts.byOverhead());
    note(
        "A code is on the Pareto front if no other code of this run is as good on both axes and"
            + " better on one.");
    section("By the number of data shards", charts.byK());
    section("Speed by shard size", charts.bySize());
  }

  private void section(String title, List<Chart> charts) {
    if (!charts.isEmpty()) {
      add("<h2>%s</h2>\n<div class=\"plots\">", title);
      charts.forEach(this::figure);
      add("</div>");
    }
  }

  /** Appends a plot, with a link that contains its file, so that saving needs no script. */
  private void figure(Chart chart) {
    var plot = new SvgChart(chart);
    var file = plot.file(plotStyle, CodecTable.origin(report, "\n"));
    page.append("<figure>").append(plot.inline());
    add(
        "<a download=\"%s\" aria-label=\"Save as SVG: %s\""
            + " href=\"data:image/svg+xml;base64,%s\">Save as SVG</a></figure>",
        CodecFiles.add(files, chart.caption(), ".svg", file),
        chart.caption(),
        Base64.getEncoder().encodeToString(file.getBytes(StandardCharsets.UTF_8)));
  }

  private void numbers() {
    add("<h2>All numbers</h2>\n<div class=\"numbers\">");
    CodecTable.tables(report).forEach(it -> table(it.title(), it.rows(), it.textColumns()));
    add("</div>");
    report.costNotes().forEach(this::note);
  }

  /** Appends, for each coder, the cost and the speed of repairing each position. */
  private void positions() {
    var repair = report.usualSetting().map(it -> it.withOperation("repair"));
    add("<h2>Repair of each position</h2>");
    for (var code : report.codes()) {
      var costs = code.figures().repairs();
      var lines = new ArrayList<List<String>>();
      var positions = IntStream.range(0, costs.size()).boxed().toList();
      lines.add(line("lost shard", positions, String::valueOf));
      lines.add(line("repair traffic", costs, it -> CodecTable.twoDecimals(it.traffic())));
      lines.add(line("between AZs", costs, it -> CodecTable.twoDecimals(it.crossAzTraffic())));
      lines.add(line("shards read", costs, it -> String.valueOf(it.helpers())));
      lines.add(line("separate reads", costs, it -> String.valueOf(it.reads())));
      for (var row : code.rows()) {
        for (var speed : repair.flatMap(row::speed).stream().toList()) {
          lines.add(
              line(
                  row.coder()
                      + ", GB/s with "
                      + speed.setting().size()
                      + (speed.isNoisy() ? "*" : ""),
                  speed.byPosition(),
                  it -> CodecReport.significant(it / 1e9)));
        }
      }
      add("<details class=\"positions\"><summary>%s</summary>", code.label());
      table("Coders: " + code.coders(), lines, 1);
      add("</details>");
    }
  }

  private static <T> List<String> line(String name, List<T> values, Function<T, String> text) {
    var cells = new ArrayList<>(List.of(name));
    values.stream().map(text).forEach(cells::add);
    return cells;
  }

  /** Appends a table whose first row is its header, and whose later columns are numbers. */
  private void table(String caption, List<List<String>> rows, int textColumns) {
    add("<div class=\"wide\" tabindex=\"0\"><table><caption>%s</caption>", plusMinus(caption));
    for (int r = 0; r < rows.size(); r++) {
      page.append("<tr>");
      for (int c = 0; c < rows.get(r).size(); c++) {
        page.append(r == 0 ? "<th" : "<td").append(c < textColumns ? " class=\"text\">" : ">");
        page.append(markup(r == 0 ? "%s</th>" : "%s</td>", plusMinus(rows.get(r).get(c))));
      }
    }
    add("</table></div>");
  }

  private static String plusMinus(String text) {
    return text.replace("+-", "±");
  }

  private void method() {
    add("<h2>Method</h2>");
    definitions(List.of(report.coders(), report.operations()));
    note(
        "Each coder was checked first: with random, zero, constant, sparse and repeating data, with"
            + " many lengths and addresses, dirty output buffers and guard bytes. Repairs got only"
            + " the bytes that the coder asked for. Where the ranks are proven, the generator"
            + " matrix was recovered from the coder's parities.");
    note(report.assumptions());
    if (report.isTimed()) {
      note("1 GB is 10⁹ bytes. " + CodecReport.COUNTING + " " + report.intervals());
    }
    add("<h2>To repeat this run</h2>");
    definitions(List.of(report.origin()));
  }

  private void definitions(List<Map<String, String>> lists) {
    add("<dl>");
    for (var terms : lists) {
      terms.forEach((term, meaning) -> add("<dt>%s</dt><dd>%s</dd>", term, meaning));
    }
    add("</dl>");
  }
}
