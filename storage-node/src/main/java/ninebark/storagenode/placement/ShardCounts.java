package ninebark.storagenode.placement;

import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import ninebark.storagenode.DiskLocation;

/** The distribution of a placement group's shards over failure domains, as a count per domain. */
final class ShardCounts {
  /** The counts in ascending order. */
  private final int[] counts;

  private final String fullest;

  private ShardCounts(int[] counts, String fullest) {
    this.counts = counts;
    this.fullest = fullest;
  }

  /**
   * @param domain returns the name of a disk's failure domain
   */
  static ShardCounts of(List<DiskLocation> places, Function<DiskLocation, String> domain) {
    var names = new String[places.size()];
    var counts = new int[places.size()];
    int used = 0;
    int most = 0;
    for (var place : places) {
      var name = domain.apply(place);
      int at = 0;
      while (at < used && !names[at].equals(name)) {
        at++;
      }
      used = Math.max(used, at + 1);
      names[at] = name;
      counts[at]++;
      if (counts[at] > counts[most]
          || (counts[at] == counts[most] && name.compareTo(names[most]) < 0)) {
        most = at;
      }
    }
    var sorted = Arrays.copyOf(counts, used);
    Arrays.sort(sorted);
    return new ShardCounts(sorted, names[most]);
  }

  /** Returns the domain with the most shards; of several, the first in the alphabet. */
  String fullest() {
    return fullest;
  }

  /** Returns the number of domains of which any may fail, if so many shards may be lost. */
  int survived(int tolerable) {
    return survived(counts, tolerable);
  }

  static int survived(int[] ascending, int tolerable) {
    int survived = 0;
    int left = tolerable;
    for (int at = ascending.length - 1; at >= 0 && ascending[at] <= left; at--) {
      left -= ascending[at];
      survived++;
    }
    return survived;
  }

  /** Returns the number of pairs of shards that share a domain. */
  int pairs() {
    return Arrays.stream(counts).map(count -> count * (count - 1) / 2).sum();
  }

  /** Returns the shards in so many of the fullest domains. */
  int inFullest(int domainCount) {
    int shards = 0;
    for (int at = Math.max(0, counts.length - domainCount); at < counts.length; at++) {
      shards += counts[at];
    }
    return shards;
  }

  /** Returns the shards that must move until no domain has more than the limit. */
  int excess(int limit) {
    int excess = 0;
    for (int count : counts) {
      excess += Math.max(0, count - limit);
    }
    return excess;
  }
}
