package ninebark.deploy.status;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.storagenode.trust.ProcessRole;

/** The members of a cluster by their names, each with its place, roles and maintenance. Pure. */
public record Roster(List<Entry> all) {
  static final Roster OF_SINGLE_SERVER = new Roster(List.of());

  /** The most machines that a sentence names. */
  private static final int SHOWN_NAMES = 5;

  /**
   * @param maintenanceEnd present while the machine is in maintenance
   */
  public record Entry(
      String name,
      String az,
      Optional<String> rack,
      Set<ProcessRole> roles,
      Optional<Instant> maintenanceEnd) {}

  public Roster {
    all = List.copyOf(all);
  }

  public SortedSet<String> names(Predicate<Entry> condition) {
    return all.stream()
        .filter(condition)
        .map(Entry::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  public SortedSet<String> inMaintenance() {
    return names(one -> one.maintenanceEnd.isPresent());
  }

  Optional<Entry> find(String name) {
    return all.stream().filter(one -> one.name.equals(name)).findFirst();
  }

  /** Returns the AZ whose machines are exactly these, if they are several. */
  private Optional<String> wholeAz(Set<String> machines) {
    return machines.stream()
        .findFirst()
        .flatMap(this::find)
        .map(Entry::az)
        .filter(az -> machines.size() > 1 && machines.equals(names(one -> one.az.equals(az))));
  }

  /** Returns a short name for some machines, such as "AZ az-2" or "machines a, b". */
  public String describe(Set<String> machines) {
    return wholeAz(machines)
        .map(az -> "AZ " + az)
        .orElseGet(() -> (machines.size() == 1 ? "machine " : "machines ") + list(machines));
  }

  /** Returns the arguments that select these machines in a command. */
  public String arguments(Set<String> machines) {
    return wholeAz(machines)
        .map(az -> "--az " + az)
        .orElseGet(() ->
            machines.size() > SHOWN_NAMES ? "NAME..." : String.join(" ", new TreeSet<>(machines)));
  }

  /** Returns the first few names, and the number of the others. */
  public static String list(Collection<String> machines) {
    var shown = machines.stream().sorted().limit(SHOWN_NAMES).collect(Collectors.joining(", "));
    return machines.size() > SHOWN_NAMES
        ? shown + " and " + (machines.size() - SHOWN_NAMES) + " more"
        : shown;
  }
}
