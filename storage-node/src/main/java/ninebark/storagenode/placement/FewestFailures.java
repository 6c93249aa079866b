package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The smallest sets of holders (disks, nodes or AZs) whose common loss makes one of several stripes
 * unreadable. Pure.
 *
 * @param count size of each set; 0 if a stripe is lost already
 * @param sets all sets of that size in order, up to a limit
 * @param complete true if there are no further sets
 */
public record FewestFailures(int count, List<Set<String>> sets, boolean complete) {
  private static final int MAX_SETS = 20;

  /**
   * The holder of each shard of one stripe, and the shards that can be lost; negative if it is
   * lost.
   */
  public record Holders(List<String> holders, int remainingRedundancy) {}

  public static FewestFailures of(List<Holders> stripes) {
    if (stripes.isEmpty()) {
      throw new IllegalArgumentException("expected at least one stripe");
    }
    int size = stripes.stream().mapToInt(FewestFailures::fewest).min().orElseThrow();
    Set<Set<String>> sets = new HashSet<>();
    boolean complete = true;
    // Complete stripes of one placement group have the same holders.
    for (var stripe : new HashSet<>(stripes)) {
      if (size > 0 && fewest(stripe) == size) {
        complete &= add(sets, stripe, size);
      }
    }
    var sorted =
        sets.stream()
            .map(set -> new TreeSet<>(set))
            .sorted(Comparator.comparing(TreeSet::toString))
            .limit(MAX_SETS)
            .map(set -> (Set<String>) set)
            .toList();
    return new FewestFailures(size, sorted, complete && sets.size() <= MAX_SETS);
  }

  private static Map<String, Integer> countByHolder(Holders stripe) {
    Map<String, Integer> counts = new HashMap<>();
    stripe.holders.forEach(holder -> counts.merge(holder, 1, Integer::sum));
    return counts;
  }

  /** Counts the holders with the most shards first: no other set of the same size has more. */
  private static int fewest(Holders stripe) {
    int lost = 0;
    int holders = 0;
    var counts = new ArrayList<>(countByHolder(stripe).values());
    counts.sort(Comparator.reverseOrder());
    while (lost <= stripe.remainingRedundancy) {
      lost += counts.get(holders++);
    }
    return holders;
  }

  private static boolean add(Set<Set<String>> sets, Holders stripe, int size) {
    var counts = countByHolder(stripe);
    return choose(sets, stripe, new TreeSet<>(counts.keySet()), counts, new TreeSet<>(), size);
  }

  /** Adds all sets of holders that lose the stripe. Returns false if it stopped at the limit. */
  private static boolean choose(
      Set<Set<String>> sets,
      Holders stripe,
      TreeSet<String> left,
      Map<String, Integer> counts,
      TreeSet<String> chosen,
      int size) {
    if (chosen.size() == size) {
      if (chosen.stream().mapToInt(counts::get).sum() > stripe.remainingRedundancy) {
        sets.add(new TreeSet<>(chosen));
      }
      return true;
    }
    for (var holder : left) {
      if (sets.size() > MAX_SETS) {
        return false;
      }
      chosen.add(holder);
      boolean all =
          choose(sets, stripe, new TreeSet<>(left.tailSet(holder, false)), counts, chosen, size);
      chosen.remove(holder);
      if (!all) {
        return false;
      }
    }
    return true;
  }
}
