package ninebark.bench.report;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import ninebark.bench.report.Chart.Kind;

/**
 * Writes the tables of a {@link CodecReport} for booktabs, and its charts for pgfplots. They take
 * the width and the fonts of the paper that includes them, and have no float or caption of their
 * own.
 */
final class Latex {
  /** The file that includes all others, each with its caption. */
  private static final String DOCUMENT = "all.tex";

  private static final List<String> COLOURS =
      List.of("blue", "red", "teal", "orange", "black", "violet", "brown", "magenta");
  private static final List<String> MARKS =
      List.of("*", "square*", "triangle*", "diamond*", "pentagon*");

  /** Two names of this length fit side by side in the legend of a column. */
  private static final int SHORT_NAME = 18;

  private static final int SHORT_TITLE = 10;

  private Latex() {}

  /** Returns the text of each file by its name. */
  static Map<String, String> files(CodecReport report) {
    var origin = CodecTable.origin(report, "\n").replaceAll("(?m)^", "% ") + "\n";
    var files = new LinkedHashMap<String, String>();
    var document = new StringBuilder(origin);
    document.append(
        """
        \\documentclass[twocolumn]{article}
        \\usepackage[margin=0.75in,columnsep=0.33in]{geometry}
        \\usepackage{booktabs,float,pgfplots}
        \\pgfplotsset{compat=1.16}
        \\raggedbottom
        \\begin{document}
        """);
    for (var table : CodecTable.tables(report)) {
      var name = CodecFiles.add(files, "table " + table.name(), ".tex", origin + table(table));
      document.append(include("table", name, table.title() + "."));
    }
    for (var chart : new CodecCharts(report).forPapers()) {
      var name = CodecFiles.add(files, chart.caption(), ".tex", origin + chart(chart));
      document.append(include("figure", name, chart.caption() + "."));
    }
    var notes = new ArrayList<>(List.of(report.machineLine() + "."));
    report.problems().forEach(problem -> notes.add("No result for " + problem));
    notes.addAll(report.notes());
    notes.forEach(note -> document.append(escaped(note)).append("\n\n"));
    files.put(DOCUMENT, document.append("\\end{document}\n").toString());
    return files;
  }

  private static String include(String kind, String file, String caption) {
    return "\\begin{%1$s}[H]\\centering\\input{%2$s}\\caption{%3$s}\\end{%1$s}\n"
        .formatted(kind, file, escaped(caption));
  }

  private static String table(CodecTable.Table table) {
    int columns = table.rows().getFirst().size();
    var lines =
        table.rows().stream()
            .skip(1)
            .map(row ->
                row.stream().map(Latex::escaped).collect(Collectors.joining(" & ", "", " \\\\\n")))
            .toList();
    boolean isNoisy = lines.stream().anyMatch(line -> line.contains("\\%*"));
    return """
    %% %s
    {\\footnotesize\\setlength{\\tabcolsep}{3pt}%%
    \\resizebox{\\ifdim\\width>\\linewidth\\linewidth\\else\\width\\fi}{!}{%%
    \\begin{tabular}{@{}%s@{}}
    \\toprule
    %s\\midrule
    %s\\bottomrule
    %s\\end{tabular}}}
    """
        .formatted(
            table.title(),
            "l".repeat(table.textColumns()) + "r".repeat(columns - table.textColumns()),
            header(table),
            String.join("", lines),
            isNoisy
                ? "\\multicolumn{" + columns + "}{@{}l}{\\rule{0pt}{2.5ex}* A noisy measurement.}\n"
                : "");
  }

  /** Breaks the long titles of numbers into two lines, so that the table fits into a column. */
  private static String header(CodecTable.Table table) {
    var titles = new ArrayList<String>();
    for (var title : table.rows().getFirst()) {
      boolean isLong = title.length() > SHORT_TITLE && titles.size() >= table.textColumns();
      titles.add(
          isLong
              ? escaped(title).replaceFirst("(.*) (.*)", "\\\\shortstack[r]{$1\\\\\\\\$2}")
              : escaped(title));
    }
    return String.join(" & ", titles) + " \\\\\n";
  }

  private static String chart(Chart chart) {
    var text = new StringBuilder("% " + chart.caption() + "\n");
    text.append(
        """
        \\begin{tikzpicture}
        \\begin{axis}[
          width=\\linewidth, height=0.68\\linewidth, font=\\footnotesize, ymajorgrids,
          xtick pos=bottom, ytick pos=left, mark size=2pt, legend cell align=left,
          legend style={at={(1,1.02)}, anchor=south east, draw=none, /tikz/every even column/.append style={column sep=6pt}},
        """);
    boolean areShort = chart.series().stream().allMatch(it -> it.name().length() <= SHORT_NAME);
    text.append("  legend columns=").append(areShort ? 2 : 1).append(",\n");
    var remark = chart.isNoisy() ? " (hollow marks are noisy)" : "";
    text.append(axis("x", chart.x(), remark)).append(axis("y", chart.y(), "")).append("]\n");
    chart.series().forEach(series -> text.append(plot(chart, series)));
    return text.append("\\end{axis}\n\\end{tikzpicture}\n").toString();
  }

  private static String axis(String name, Axis axis, String remark) {
    return """
      %1$slabel={%2$s}, %1$smode=%3$s, %1$smin=%4$s, %1$smax=%5$s,
      %1$stick={%6$s}, %1$sticklabels={%7$s},
    """
        .formatted(
            name,
            escaped(axis.label() + remark),
            axis.isLogarithmic() ? "log" : "normal",
            number(axis.least()),
            number(axis.most()),
            axis.ticks().keySet().stream().map(Latex::number).collect(Collectors.joining(",")),
            String.join(",", axis.ticks().values()));
  }

  private static String plot(Chart chart, Chart.Series series) {
    var legend = "\\addlegendentry{" + escaped(series.name()) + "}\n";
    var all = coordinates(chart, series, series.points());
    if (series.kind() == Kind.REFERENCE) {
      var mark = series.points().size() == 1 ? "-, mark size=6pt" : "none";
      return "\\addplot[gray, dashed, mark=" + mark + "]" + all + legend;
    }
    var style =
        COLOURS.get(series.style() % COLOURS.size())
            + ", mark="
            + MARKS.get(series.style() % MARKS.size());
    var noisy = series.points().stream().filter(Chart.Point::isNoisy).toList();
    boolean isExact = series.points().stream().allMatch(it -> it.y().isExact());
    return ("\\addplot[" + style + (series.kind() == Kind.MARKS ? ", only marks" : ""))
        + (isExact ? "]" : ", error bars/.cd, y dir=both, y explicit]")
        + (all + legend)
        + (noisy.isEmpty()
            ? ""
            : "\\addplot["
                + style
                + ", only marks, mark options={fill=white}, forget plot]"
                + coordinates(chart, series, noisy));
  }

  private static String coordinates(Chart chart, Chart.Series series, List<Chart.Point> points) {
    var text = new StringBuilder(" coordinates {\n");
    for (var point : points) {
      var y = point.y();
      text.append("  (%s,%s)".formatted(number(chart.place(series, point)), number(y.value())));
      if (!y.isExact()) {
        double below = y.value() - chart.y().clamp(y.least());
        text.append(" += (0,%s) -= (0,%s)".formatted(number(y.most() - y.value()), number(below)));
      }
      text.append('\n');
    }
    return text.append("};\n").toString();
  }

  private static String number(double value) {
    return new BigDecimal(value, MathContext.DECIMAL32).stripTrailingZeros().toPlainString();
  }

  private static String escaped(String text) {
    var escaped = new StringBuilder();
    for (char each : text.strip().replaceAll("\\s+", " ").toCharArray()) {
      escaped.append(
          switch (each) {
            case '&', '%', '$', '#', '_', '{', '}' -> "\\" + each;
            case '<', '>', '|' -> "$" + each + "$";
            case '\\' -> "\\textbackslash{}";
            case '~', '^' -> "\\" + each + "{}";
            default -> String.valueOf(each);
          });
    }
    return escaped.toString().replace("+-", "$\\pm$").replace("--", "-{}-");
  }
}
