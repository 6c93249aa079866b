package ninebark.deploy.status;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.text.Table;

/**
 * The connections between the machines of a cluster, as the machines that open them report. Pure.
 */
public record Links(List<Link> all) {
  public static final Links NONE = new Links(List.of());

  /** The longest time for which the report of another machine is reused. */
  public static final Duration MAX_AGE = Duration.ofSeconds(4);

  /** The most machines at either end of the links. Beyond that, one machine represents each AZ. */
  public static final int MAX_MACHINES = 9;

  /** After this time, all reports agree about a machine that has started or stopped. */
  private static final Duration SETTLED = MAX_AGE.multipliedBy(2);

  /**
   * @param roundTripMicros absent while there is no connection
   * @param ageSeconds the time since the connection was made or lost
   */
  public record Link(String from, String to, Optional<Long> roundTripMicros, long ageSeconds) {
    private boolean isUp() {
      return roundTripMicros.isPresent();
    }

    private String text() {
      return roundTripMicros
          .map(micros -> "%d.%d ms".formatted(micros / 1000, micros / 100 % 10))
          .orElse("NO CONNECTION");
    }
  }

  public Links {
    all = List.copyOf(all);
  }

  /** Returns true if some machine has a connection to a node. */
  public boolean reaches(String node) {
    return all.stream().anyMatch(link -> link.isUp() && link.to.equals(node));
  }

  boolean areAllUp() {
    return all.stream().allMatch(Link::isUp);
  }

  /** Returns true if a machine runs, and a broken link is reported instead of its silence. */
  boolean explainsSilenceOf(String machine) {
    return reaches(machine) && broken().stream().anyMatch(pair -> pair.contains(machine));
  }

  List<Finding> findings() {
    return broken().stream()
        .map(pair -> FindingText.LINK_DOWN.with(pair.getFirst(), pair.getLast()))
        .toList();
  }

  /** Returns the pairs of machines that lack a connection although both run. */
  List<List<String>> broken() {
    var settled = all.stream().filter(link -> link.ageSeconds >= SETTLED.toSeconds()).toList();
    var reached = settled.stream().filter(Link::isUp).map(Link::to).collect(Collectors.toSet());
    return settled.stream()
        .filter(link -> !link.isUp() && reached.contains(link.to))
        .map(link -> Stream.of(link.from, link.to).sorted().toList())
        .distinct()
        .toList();
  }

  /** Returns the delays, with a row for each machine that has reported. */
  String table() {
    var targets = all.stream().map(Link::to).distinct().sorted().toList();
    var table =
        new Table(
            Stream.concat(Stream.of("round trip from"), targets.stream().map(to -> "to " + to))
                .toArray(String[]::new));
    for (var from : all.stream().map(Link::from).distinct().sorted().toList()) {
      table.row(
          Stream.concat(Stream.of(from), targets.stream().map(to -> cell(from, to))).toArray());
    }
    return table.text();
  }

  private String cell(String from, String to) {
    return all.stream()
        .filter(link -> link.from.equals(from) && link.to.equals(to))
        .findFirst()
        .map(Link::text)
        .orElse("-");
  }
}
