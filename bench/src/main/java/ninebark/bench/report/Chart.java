package ninebark.bench.report;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The contents of a figure, which {@link SvgChart} and {@link Latex} draw.
 *
 * @param conditions those of the measurement, or an empty text
 */
record Chart(String title, String conditions, Axis x, Axis y, List<Series> series) {
  /** The sideways distance between the marks of two lines, as a share of the axis. */
  private static final double DODGE = 0.022;

  /** All marks of one x stay within this share of the distance to the next x. */
  private static final double MAX_SPREAD = 0.4;

  enum Kind {
    /** Marks that a line connects. */
    LINE,
    MARKS,
    /** A dashed line without marks, for something that is no coder. */
    REFERENCE
  }

  /**
   * @param style chooses the colour and the mark
   */
  record Series(String name, Kind kind, int style, List<Point> points) {}

  /**
   * @param text describes it to a reader who points at it
   */
  record Point(double x, MeasuredValue y, boolean isNoisy, String text) {}

  Chart {
    series = series.stream().filter(it -> !it.points.isEmpty()).toList();
  }

  String caption() {
    return conditions.isEmpty() ? title : title + ", " + conditions;
  }

  boolean isNoisy() {
    return series.stream()
        .anyMatch(it -> it.kind != Kind.REFERENCE && it.points.stream().anyMatch(Point::isNoisy));
  }

  /** Returns the x at which a point is drawn. Marks that could hide each other are moved apart. */
  double place(Series of, Point point) {
    var peers = series.stream().filter(other -> mayHide(other, of, point)).toList();
    if (peers.size() < 2) {
      return point.x;
    }
    double[] places =
        series.stream()
            .flatMap(it -> it.points.stream())
            .mapToDouble(it -> x.share(it.x))
            .distinct()
            .sorted()
            .toArray();
    double gap =
        IntStream.range(1, places.length)
            .mapToDouble(i -> places[i] - places[i - 1])
            .reduce(MAX_SPREAD, Math::min);
    double distance =
        of.kind == Kind.MARKS ? DODGE : Math.min(DODGE, MAX_SPREAD * gap / peers.size());
    return x.at(x.share(point.x) + distance * (peers.indexOf(of) - (peers.size() - 1) / 2.0));
  }

  private boolean mayHide(Series other, Series of, Point point) {
    var first = other.points.getFirst();
    return other.kind == of.kind
        && switch (of.kind) {
          case LINE -> true;
          case MARKS ->
              first.x == point.x
                  && Math.abs(y.share(first.y.value()) - y.share(point.y.value())) < DODGE;
          case REFERENCE -> false;
        };
  }
}
