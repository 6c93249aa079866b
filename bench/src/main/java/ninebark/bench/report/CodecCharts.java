package ninebark.bench.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import ninebark.bench.report.Chart.Kind;
import ninebark.bench.report.Chart.Point;
import ninebark.bench.report.Chart.Series;
import ninebark.bench.report.CodecReport.Code;
import ninebark.bench.report.CodecReport.Row;
import ninebark.bench.report.CodecReport.Setting;
import ninebark.bench.report.CodecReport.Speed;
import ninebark.storagenode.units.ByteSize;

/** Chooses the charts of a {@link CodecReport}. A chart is left out if the run lacks its data. */
final class CodecCharts {
  private static final String SPEED = "GB/s";

  private final CodecReport report;

  /** The direction in which a figure improves. Less overhead is always better. */
  enum Better {
    LESS,
    MORE
  }

  CodecCharts(CodecReport report) {
    this.report = report;
  }

  /** Returns all charts except those over a single size, which show no more than a table. */
  List<Chart> forPapers() {
    var bySize = bySize().stream().filter(it -> hasLine(it.series())).toList();
    return Stream.of(byLosses(), byOverhead(), byK(), bySize).flatMap(List::stream).toList();
  }

  List<Chart> byOverhead() {
    return report.codes().isEmpty()
        ? List.of()
        : List.of(
            byOverhead(
                "Repair traffic",
                "read per repaired byte",
                Better.LESS,
                CodeFigures::traffic,
                _ -> ""),
            byOverhead(
                "Nines",
                "nines per stripe and year",
                Better.MORE,
                CodeFigures::nines,
                CodeFigures::ninesRemark));
  }

  private Chart byOverhead(
      String name,
      String unit,
      Better better,
      ToDoubleFunction<CodeFigures> figure,
      Function<CodeFigures, String> remark) {
    var series = new ArrayList<Series>();
    for (var code : report.codes()) {
      var point =
          point(
              code.scheme().overhead(),
              MeasuredValue.exactly(figure.applyAsDouble(code.figures())),
              code);
      series.add(
          new Series(
              code.label() + remark.apply(code.figures()),
              Kind.MARKS,
              style(code),
              List.of(point)));
    }
    var points = points(series).toList();
    var x =
        Axis.around(
            "bytes stored per byte",
            true,
            points.stream().mapToDouble(Point::x),
            CodecTable::twoDecimals);
    // Steps, because no code is known between two points of the front.
    var front = front(points, better);
    var steps = new ArrayList<Point>();
    for (int i = 0; i < front.size(); i++) {
      double next = i + 1 < front.size() ? front.get(i + 1).x() : x.most();
      steps.addAll(List.of(front.get(i), new Point(next, front.get(i).y(), false, "")));
    }
    series.addFirst(new Series("Pareto front", Kind.REFERENCE, 0, steps));
    return new Chart(name + " by overhead", "", x, Axis.fromZero(unit, heights(series)), series);
  }

  /**
   * Returns, in the order of their overhead, the points for which no other is as good in both
   * respects and better in one.
   */
  static List<Point> front(List<Point> points, Better better) {
    return points.stream()
        .filter(point -> points.stream().noneMatch(other -> dominates(other, point, better)))
        .sorted(Comparator.comparingDouble(Point::x))
        .toList();
  }

  private static boolean dominates(Point one, Point other, Better better) {
    double gain = (better == Better.MORE ? 1 : -1) * (one.y().value() - other.y().value());
    double saving = other.x() - one.x();
    return gain >= 0 && saving >= 0 && gain + saving > 0;
  }

  List<Chart> byLosses() {
    var charts = new ArrayList<Chart>();
    byLosses("Repair traffic", "shards read", LossFigures::knownTraffic).ifPresent(charts::add);
    byLosses("Traffic between AZs", "shards sent", LossFigures::knownCrossAzTraffic)
        .ifPresent(charts::add);
    byLosses(
            "Decodable patterns",
            "% of the patterns",
            it -> it.knownShare().map(share -> share.times(100)))
        .filter(chart -> points(chart.series()).anyMatch(it -> it.y().value() < 100))
        .ifPresent(charts::add);
    for (var shared :
        report.settings().stream().map(it -> it.withOperation("")).distinct().toList()) {
      var series = new ArrayList<Series>();
      for (var row : report.correctRows()) {
        Function<LossFigures, Optional<Point>> speed =
            loss ->
                row.speed(shared.withOperation(LossFigures.operation(loss.lost())))
                    .map(it -> point(Integer.parseInt(loss.lost()), it, row.label()));
        series.add(
            new Series(
                row.label(), Kind.LINE, style(row), byCount(row.figures().orElseThrow(), speed)));
      }
      lines("Repair speed by losses", conditions(shared), "lost shards", SPEED, series)
          .ifPresent(charts::add);
    }
    return charts;
  }

  private Optional<Chart> byLosses(
      String name, String unit, Function<LossFigures, Optional<MeasuredValue>> figure) {
    var series = new ArrayList<Series>();
    for (var code : report.codes()) {
      var points =
          byCount(
              code.figures(),
              loss -> figure.apply(loss).map(it -> point(Integer.parseInt(loss.lost()), it, code)));
      // Codes of unequal overhead are often compared, and these axes do not show it.
      var label = code.label() + ", overhead " + CodecTable.twoDecimals(code.scheme().overhead());
      series.add(new Series(label, Kind.LINE, style(code), points));
    }
    return lines(name + " by losses", "", "lost shards", unit, series);
  }

  private static List<Point> byCount(
      CodeFigures figures, Function<LossFigures, Optional<Point>> point) {
    return sorted(
        figures.losses().stream()
            .filter(it -> !it.isPattern())
            .flatMap(it -> point.apply(it).stream()));
  }

  /** Returns the charts in which a line connects the schemes that differ only in k. */
  List<Chart> byK() {
    var charts = new ArrayList<Chart>();
    var traffic =
        families(
            report.codes(),
            Code::label,
            code ->
                Optional.of(
                    point(
                        code.figures().k(),
                        MeasuredValue.exactly(code.figures().traffic()),
                        code)));
    lines("Repair traffic by k", "", "data shards k", "read per repaired byte", traffic)
        .ifPresent(charts::add);
    for (var setting : report.settings()) {
      var speeds =
          families(
              report.correctRows(),
              Row::label,
              row ->
                  row.speed(setting)
                      .map(it -> point(row.figures().orElseThrow().k(), it, row.label())));
      lines(
              "Speed of " + setting.operation() + " by k",
              conditions(setting),
              "data shards k",
              SPEED,
              speeds)
          .ifPresent(charts::add);
    }
    return charts;
  }

  private static <T> List<Series> families(
      List<T> all, Function<T, String> label, Function<T, Optional<Point>> point) {
    var families = new LinkedHashMap<String, List<Point>>();
    for (var each : all) {
      var family = label.apply(each).replaceFirst("\\(\\d+,", "(k,");
      point.apply(each).ifPresent(families.computeIfAbsent(family, _ -> new ArrayList<>())::add);
    }
    var series = new ArrayList<Series>();
    families.forEach((name, points) ->
        series.add(new Series(name, Kind.LINE, series.size(), sorted(points.stream()))));
    return series;
  }

  /** Returns a chart over whole numbers, if at least one of its lines has two points. */
  private static Optional<Chart> lines(
      String title, String conditions, String over, String unit, List<Series> series) {
    if (!hasLine(series)) {
      return Optional.empty();
    }
    var x =
        Axis.around(
            over, false, points(series).mapToDouble(Point::x), it -> String.valueOf((int) it));
    var y = unit.equals(SPEED) ? speedAxis(series) : Axis.fromZero(unit, heights(series));
    return Optional.of(new Chart(title, conditions, x, y, series));
  }

  private static boolean hasLine(List<Series> series) {
    return series.stream().anyMatch(it -> it.points().size() > 1);
  }

  /** Returns a chart for each scheme and setting. Those of one setting have the same axes. */
  List<Chart> bySize() {
    var groups =
        report.settings().stream()
            .collect(
                Collectors.groupingBy(
                    it -> it.operation() + ", " + it.conditions(),
                    LinkedHashMap::new,
                    Collectors.toList()));
    var charts = new ArrayList<Chart>();
    groups.forEach((conditions, settings) -> {
      var copy =
          new Series(
              "memory copy",
              Kind.REFERENCE,
              0,
              bySize(settings, report::memoryCopyAt, "memory copy"));
      var all = new ArrayList<>(List.of(copy));
      report.correctRows().forEach(row -> all.add(bySize(settings, row)));
      var sizes = settings.stream().mapToDouble(Setting::shardBytes);
      var x = Axis.around("shard size", true, sizes, it -> new ByteSize((long) it).toString());
      for (var scheme : report.schemes()) {
        var series = new ArrayList<Series>();
        report.rowsOf(scheme).forEach(row -> series.add(bySize(settings, row)));
        if (points(series).findAny().isPresent()) {
          series.add(copy);
          charts.add(new Chart(scheme.name(), conditions, x, speedAxis(all), series));
        }
      }
    });
    return charts;
  }

  private Series bySize(List<Setting> settings, Row row) {
    int style = List.copyOf(report.coders().keySet()).indexOf(row.coder());
    return new Series(row.coder(), Kind.LINE, style, bySize(settings, row::speed, row.coder()));
  }

  private static List<Point> bySize(
      List<Setting> settings, Function<Setting, Optional<Speed>> speed, String name) {
    var speeds = settings.stream().flatMap(it -> speed.apply(it).stream());
    return sorted(speeds.map(it -> point((double) it.setting().shardBytes(), it, name)));
  }

  /** A coder has the same style in the charts of traffic and of speed. */
  private int style(Row row) {
    return report.correctRows().indexOf(row);
  }

  private int style(Code code) {
    return style(code.rows().getFirst());
  }

  private static String conditions(Setting setting) {
    return setting.size() + ", " + setting.conditions();
  }

  private static Point point(double x, MeasuredValue y, Code code) {
    return new Point(x, y, false, code.label() + ": " + CodecReport.significant(y.value()));
  }

  private static Point point(double x, Speed speed, String name) {
    return new Point(
        x,
        new MeasuredValue(speed.bytesPerSecond(), speed.least(), speed.most()).times(1e-9),
        speed.isNoisy(),
        "%s, %s: %s GB/s %s"
            .formatted(name, speed.setting().size(), speed.gigabytes(), speed.error()));
  }

  private static List<Point> sorted(Stream<Point> points) {
    return points.sorted(Comparator.comparingDouble(Point::x)).toList();
  }

  private static Stream<Point> points(List<Series> series) {
    return series.stream().flatMap(it -> it.points().stream());
  }

  private static DoubleStream heights(List<Series> series) {
    return points(series).mapToDouble(it -> it.y().most());
  }

  /**
   * An interval that reaches nearly to zero ends at the bottom, so that it leaves room for others.
   */
  private static Axis speedAxis(List<Series> series) {
    var depths = points(series).mapToDouble(it -> Math.max(it.y().least(), it.y().value() / 3));
    return Axis.ofRatios(SPEED, DoubleStream.concat(depths, heights(series)));
  }
}
