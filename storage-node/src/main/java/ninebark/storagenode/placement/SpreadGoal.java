package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ChosenCodes.Protection;
import ninebark.storagenode.DiskLocation;

/**
 * The spread over AZs, racks and machines that all placement groups of a code should have. New
 * groups are built for it, moves lead the existing groups to it, and previews promise it. So a
 * cluster that has grown ends like one that was founded with the same machines. {@link SpreadGoals}
 * chooses it.
 *
 * @param limits one for each {@link Level}, in that order
 */
public record SpreadGoal(Scheme scheme, List<Limit> limits) {
  /** The kinds of failure domains above a drive, the largest first. */
  enum Level {
    AZ(0, DiskLocation::az),
    /** Racks of different AZs may have the same name. */
    RACK(1, disk -> disk.az() + "/" + disk.rack()),
    MACHINE(2, DiskLocation::node);

    /** The number of levels above it. */
    final int depth;

    @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
    final Function<DiskLocation, String> domain;

    Level(int depth, Function<DiskLocation, String> domain) {
      this.depth = depth;
      this.domain = domain;
    }

    /** Names the domains that share extra shards: all AZs, or the racks or machines of one AZ. */
    String pool(String az) {
      return this == AZ ? "" : az;
    }
  }

  /**
   * The shards that the domains of one level may have of a group. For example, three equal machines
   * share the four shards of their AZ as two, one and one. So each may have one, and there is one
   * extra shard that any of them may have.
   *
   * @param each the shards that every domain may have
   * @param extras the further shards that the domains of each {@linkplain Level#pool pool} share
   * @param most the shards that no domain may exceed
   */
  record Limit(int each, Map<String, Integer> extras, int most) {
    Limit {
      extras = Map.copyOf(extras);
    }

    static Limit of(int shards) {
      return new Limit(shards, Map.of(), shards);
    }

    /** Returns this limit, loosened until a group on these disks keeps it. */
    private Limit allowing(List<DiskLocation> places, Level level) {
      var more = new HashMap<>(extras);
      excess(places, level, each).forEach((pool, count) -> more.merge(pool, count, Math::max));
      return new Limit(
          each, more, Math.max(most, ShardCounts.of(places, level.domain).inFullest(1)));
    }

    int extra(String pool) {
      return extras.getOrDefault(pool, 0);
    }

    /** Returns this limit with one more extra shard. */
    Limit withExtra(String pool) {
      var more = new HashMap<>(extras);
      more.merge(pool, 1, Integer::sum);
      return new Limit(each, more, most);
    }

    Limit withMost(int shards) {
      return new Limit(each, extras, shards);
    }

    /** Returns the number of domains of which any may fail, whichever have the extra shards. */
    int survivedCount(Scheme scheme) {
      int extraShards = extras.values().stream().mapToInt(Integer::intValue).sum();
      return Math.max(scheme.m() / most, (scheme.m() - extraShards) / each);
    }

    /** Returns the shards that must move until a group on these disks keeps this limit. */
    private int gap(List<DiskLocation> places, Level level) {
      int beyondMost = ShardCounts.of(places, level.domain).excess(most);
      if (each == most) {
        return beyondMost;
      }
      int beyondExtras = 0;
      for (var used : excess(places, level, each).entrySet()) {
        beyondExtras += Math.max(0, used.getValue() - extra(used.getKey()));
      }
      return beyondMost + beyondExtras;
    }

    /** Returns the shards in each pool that exceed so many for each domain. */
    private static Map<String, Integer> excess(List<DiskLocation> places, Level level, int each) {
      Map<String, Integer> counts = new HashMap<>();
      Map<String, Integer> excess = new HashMap<>();
      for (var place : places) {
        if (counts.merge(level.domain.apply(place), 1, Integer::sum) > each) {
          excess.merge(level.pool(place.az()), 1, Integer::sum);
        }
      }
      return excess;
    }
  }

  /** More than the gap of any one level, so that a larger failure domain always matters more. */
  static final int LEVEL_WEIGHT = 64;

  public SpreadGoal {
    limits = List.copyOf(limits);
  }

  static SpreadGoal none(Scheme scheme) {
    return new SpreadGoal(scheme, Collections.nCopies(Level.values().length, Limit.of(scheme.n())));
  }

  Limit limit(Level level) {
    return limits.get(level.depth);
  }

  SpreadGoal with(Level level, Limit limit) {
    var all = new ArrayList<>(limits);
    all.set(level.depth, limit);
    return new SpreadGoal(scheme, all);
  }

  /** Returns how many domains may fail. What survives two AZs also survives two machines. */
  int survivedCount(Level level) {
    int count = 0;
    for (var limit : limits.subList(0, level.depth + 1)) {
      count = Math.max(count, limit.survivedCount(scheme));
    }
    return count;
  }

  /** Returns what the groups survive when they have reached this goal. */
  public Protection protection() {
    int azCount = survivedCount(Level.AZ);
    return new Protection(
        scheme,
        azCount,
        azCount == 1 ? limit(Level.AZ).most : scheme.n(),
        survivedCount(Level.RACK),
        survivedCount(Level.MACHINE));
  }

  /**
   * Returns true if a group on these disks is worth no move. It may miss the goal, but only in a
   * way that costs no protection, whichever moves within the goal follow.
   */
  boolean isCloseEnough(List<DiskLocation> places) {
    var loosened = this;
    for (var level : Level.values()) {
      loosened = loosened.with(level, limit(level).allowing(places, level));
    }
    return loosened.protection().equals(protection());
  }

  /**
   * Measures how far a group on these disks is from the goal; 0 if it has reached it.
   *
   * <p>The number of failures that a group survives cannot guide single moves. With four shards on
   * each of three machines, RS(7,5) survives one machine, and still does after any one move. But
   * each useful move closes a part of the gap.
   */
  int gap(List<DiskLocation> places) {
    int gap = 0;
    for (var level : Level.values()) {
      var limit = limit(level);
      gap = gap * LEVEL_WEIGHT + (limit.each < scheme.n() ? limit.gap(places, level) : 0);
    }
    return gap;
  }
}
