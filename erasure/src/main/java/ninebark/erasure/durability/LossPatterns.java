package ninebark.erasure.durability;

import java.util.ArrayList;
import java.util.List;

/** Counts loss patterns by family, without enumerating individual shards. */
final class LossPatterns {
  private LossPatterns() {}

  /**
   * Returns how many sets of {@code more} surviving shards are fatal in addition to the shards
   * already lost.
   */
  static double fatal(Redundancy redundancy, List<Integer> lost, int more) {
    return count(redundancy, lost, 0, more, new ArrayList<>(lost));
  }

  private static double count(
      Redundancy redundancy, List<Integer> lost, int family, int more, List<Integer> total) {
    var families = redundancy.families();
    if (family == families.size()) {
      return more == 0 && !redundancy.decodable(total) ? 1 : 0;
    }
    int alive = families.get(family).size() - lost.get(family);
    double ways = 0;
    for (int here = 0; here <= Math.min(alive, more); here++) {
      total.set(family, lost.get(family) + here);
      ways +=
          Combinatorics.choose(alive, here)
              * count(redundancy, lost, family + 1, more - here, total);
    }
    total.set(family, lost.get(family));
    return ways;
  }

  /**
   * Returns the probability that a stripe cannot be decoded, if besides the lost shards each other
   * one is missing with probability {@code p}.
   */
  static double undecodable(Redundancy redundancy, List<Integer> lost, double p) {
    if (!redundancy.decodable(lost) || p >= 1) {
      return 1;
    }
    int alive = redundancy.n() - lost.stream().mapToInt(Integer::intValue).sum();
    double chance = 0;
    for (int more = 1; more <= alive; more++) {
      chance +=
          redundancy.fatalPatterns(lost, more)
              * Math.pow(p, more)
              * Math.exp((alive - more) * Math.log1p(-p));
    }
    return Math.min(1, chance);
  }

  /** Returns the largest number of further losses that is never fatal. */
  static int toleratedMore(Redundancy redundancy, List<Integer> lost) {
    int alive = redundancy.n() - lost.stream().mapToInt(Integer::intValue).sum();
    for (int more = 1; more <= alive; more++) {
      if (redundancy.fatalPatterns(lost, more) > 0) {
        return more - 1;
      }
    }
    return alive;
  }
}
