package ninebark.deploy.admin.explain;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import ninebark.deploy.setup.text.Table;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.record.SlowRequests.SlowRequest;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.trace.Step;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.units.Amounts;

/**
 * The steps in which a request spent its time.
 *
 * @param parts what the request waited for or worked on, the longest first
 * @param steps the longest steps in the order of their beginnings
 */
record TimesView(
    String request,
    Instant ended,
    String operation,
    String resource,
    int status,
    double milliseconds,
    List<Part> parts,
    List<Single> steps) {
  private static final int MAX_PRINTED = 20;
  private static final int ID_CHARS = 8;

  /** The time in which no other step ran: checksums, signatures, and a busy machine. */
  private static final String COMPUTING = "computing, or waiting for a processor";

  /**
   * All steps of one kind.
   *
   * @param milliseconds the time during which at least one of them ran
   */
  record Part(String what, long count, double milliseconds) {}

  /**
   * @param at time since the beginning of the request
   * @param about the disk, or the query
   */
  record Single(double at, double milliseconds, String what, String about) {}

  static TimesView of(SlowRequest request, ClusterMap map) {
    return new TimesView(
        request.id(),
        request.ended(),
        request.operation(),
        request.resource(),
        request.status(),
        milliseconds(request.duration().toNanos()),
        parts(request),
        request.steps().stream()
            .map(step ->
                new Single(
                    milliseconds(step.startNanos() - request.startedNanos()),
                    milliseconds(step.nanos()),
                    step.kind().label(),
                    about(step, map)))
            .toList());
  }

  private static String about(Step step, ClusterMap map) {
    if (!(step.subject() instanceof DiskId disk)) {
      return step.subject().toString();
    }
    var name = "disk " + disk.toString().substring(0, ID_CHARS);
    return map.location(disk)
        .map(location -> name + " of " + location.node() + " in " + location.az())
        .orElse(name);
  }

  private static List<Part> parts(SlowRequest request) {
    Map<StepKind, List<Step>> kept = new EnumMap<>(StepKind.class);
    request
        .steps()
        .forEach(step -> kept.computeIfAbsent(step.kind(), _ -> new ArrayList<>()).add(step));
    var parts = new ArrayList<Part>();
    long duration = request.duration().toNanos();
    long others = duration - covered(request.steps());
    for (var total : request.totals()) {
      var steps = kept.getOrDefault(total.kind(), List.of());
      // The short steps were only added up.
      long unkept = total.nanos() - steps.stream().mapToLong(Step::nanos).sum();
      others -= unkept;
      parts.add(
          new Part(
              total.kind().label(),
              total.count(),
              milliseconds(Math.min(duration, covered(steps) + unkept))));
    }
    parts.add(new Part(COMPUTING, 1, milliseconds(Math.max(0, others))));
    parts.sort(Comparator.comparingDouble(Part::milliseconds).reversed());
    return parts;
  }

  /** Returns the time during which at least one step ran. */
  private static long covered(List<Step> inOrder) {
    long covered = 0;
    long end = Long.MIN_VALUE;
    for (var step : inOrder) {
      long stepEnd = step.startNanos() + step.nanos();
      if (end == Long.MIN_VALUE || step.startNanos() - end >= 0) {
        covered += step.nanos();
        end = stepEnd;
      } else if (stepEnd - end > 0) {
        covered += stepEnd - end;
        end = stepEnd;
      }
    }
    return covered;
  }

  private static double milliseconds(long nanos) {
    return Math.round(nanos / 1e4) / 100.0;
  }

  private static String text(double milliseconds) {
    return String.format(Locale.ROOT, "%.1f ms", milliseconds);
  }

  String text() {
    var text =
        new StringBuilder(
            "%s %s took %s, status %s%n%n"
                .formatted(operation, Terminal.printable(resource), text(milliseconds), status));
    var table = new Table("time", "share", "steps", "spent on");
    for (var part : parts) {
      table.row(
          text(part.milliseconds),
          Amounts.percent(part.milliseconds / milliseconds),
          part.count,
          part.what);
    }
    text.append(table.text());
    if (!steps.isEmpty()) {
      text.append("\nlongest steps; they may run in parallel\n\n");
      var longest = new Table("after", "took", "step", "of");
      steps.stream()
          .sorted(Comparator.comparingDouble(Single::milliseconds).reversed())
          .limit(MAX_PRINTED)
          .sorted(Comparator.comparingDouble(Single::at))
          .forEach(
              step -> longest.row(text(step.at), text(step.milliseconds), step.what, step.about));
      text.append(longest.text());
    }
    return text.toString();
  }

  /** The slowest recent requests. */
  record Slowest(List<TimesView> requests) {
    String text() {
      if (requests.isEmpty()) {
        return "no recent request was slow\n";
      }
      var table = new Table("request", "ended", "took", "mostly", "operation", "resource");
      requests.forEach(each ->
          table.row(
              each.request,
              each.ended,
              TimesView.text(each.milliseconds),
              each.parts.getFirst().what,
              each.operation,
              each.resource));
      return table.text();
    }
  }
}
