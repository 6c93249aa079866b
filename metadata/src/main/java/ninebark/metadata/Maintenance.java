package ninebark.metadata;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import ninebark.storagenode.units.Amounts;

/**
 * The machines that an operator has marked as away, each until a date. Their data is not rebuilt
 * elsewhere, and their absence causes no alert. The index has a {@link Report} for each, so the
 * mark survives restarts and changes of the leader.
 *
 * <p>Threads: safe.
 */
public final class Maintenance {
  /** A longer absence is better served by a drain. */
  public static final Duration MAX_TIME = Duration.ofDays(7);

  /** Gateways of earlier releases would ignore the marks, and rebuild all the same. */
  private static final int FEATURE_LEVEL = 5;

  /** The dates of two gateways differ a little. */
  private static final Duration CLOCK_TOLERANCE = Duration.ofHours(1);

  private static final String ROWS = "maintenance/";

  private final Index index;
  private final InstantSource clock;
  private volatile Map<String, Instant> stored = Map.of();

  /** Decides whether a maintenance may begin. It may run several times. */
  public interface Check {
    /**
     * Returns the reasons to refuse.
     *
     * @param marked the machines that are in maintenance already
     */
    List<String> obstacles(Set<String> marked) throws IOException;
  }

  public Maintenance(Index index, InstantSource clock) {
    this.index = index;
    this.clock = clock;
  }

  /** Reads the marks from the index. While that fails, those of the last read stay valid. */
  public void refresh() throws IOException {
    stored = parse(index.query(new Query.ListReports(ROWS)));
  }

  /** Returns the end of each maintenance that is in effect, by the name of its machine. */
  public Map<String, Instant> ends() {
    return inEffect(stored);
  }

  /** A mark from a time when the clocks were far ahead must not last until that date. */
  private Map<String, Instant> inEffect(Map<String, Instant> marks) {
    if (marks.isEmpty()) {
      return marks;
    }
    var now = clock.instant();
    var latest = now.plus(MAX_TIME).plus(CLOCK_TOLERANCE);
    var valid = new TreeMap<>(marks);
    valid.values().removeIf(end -> !end.isAfter(now) || end.isAfter(latest));
    return valid;
  }

  private static Map<String, Instant> parse(List<Report> rows) {
    return rows.stream()
        .collect(
            Collectors.toUnmodifiableMap(
                row -> row.name().substring(ROWS.length()), row -> Instant.parse(row.text())));
  }

  /**
   * Marks machines, or extends their marks. It never shortens one, because a script that stops a
   * machine does not know what its operator plans. The check and the change are atomic, so two
   * operators cannot each rely on the machines that the other one is about to stop.
   *
   * @return the reasons why nothing was marked; empty on success
   * @throws IllegalArgumentException if the time is invalid, or the store cannot use marks yet
   */
  public List<String> start(Set<String> machines, Duration time, Check check) throws IOException {
    if (!time.isPositive() || time.compareTo(MAX_TIME) > 0) {
      throw new IllegalArgumentException(
          "a maintenance must last for more than 0 s, and for at most " + Amounts.span(MAX_TIME));
    }
    if (index.query(new Query.ReadFeatureLevel()) < FEATURE_LEVEL) {
      throw new IllegalArgumentException(
          "the previous release knows no maintenance, so this command needs 'ninebark upgrade finish' first");
    }
    var obstacles =
        Reports.compute(
            index,
            rows -> {
              var found = check.obstacles(withoutExpired(rows));
              if (found.isEmpty()) {
                var end = clock.instant().plus(time).truncatedTo(ChronoUnit.SECONDS);
                var before = parse(rows.list(ROWS));
                for (var name : machines) {
                  rows.put(
                      ROWS + name,
                      Collections.max(List.of(end, before.getOrDefault(name, end))).toString());
                }
              }
              return found;
            });
    refresh();
    return obstacles;
  }

  /** Removes the marks of machines, as far as they have any. */
  public void end(Set<String> machines) throws IOException {
    Reports.update(
        index,
        rows ->
            withoutExpired(rows).stream()
                .filter(machines::contains)
                .forEach(name -> rows.delete(ROWS + name)));
    refresh();
  }

  /**
   * Deletes the marks that are not in effect, so that no later change of the clocks revives them.
   * Only a process whose clock is known to be right may call this. It is free if there are none.
   */
  public void deleteExpired() throws IOException {
    var known = stored;
    if (inEffect(known).size() < known.size()) {
      end(Set.of());
    }
  }

  /**
   * Deletes the mark of a machine that leaves the cluster. No command could end it afterwards, and
   * it would keep the machine's successor from receiving data.
   */
  public static void forget(Index index, String machine) throws IOException {
    Reports.save(index, ROWS + machine, "");
  }

  /** Deletes the marks that have expired, and returns the machines of the others. */
  private Set<String> withoutExpired(Reports rows) throws IOException {
    var all = parse(rows.list(ROWS));
    var valid = inEffect(all).keySet();
    all.keySet().stream()
        .filter(name -> !valid.contains(name))
        .forEach(name -> rows.delete(ROWS + name));
    return valid;
  }
}
