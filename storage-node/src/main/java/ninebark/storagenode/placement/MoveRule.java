package ninebark.storagenode.placement;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.StripeKind;

/**
 * Decides whether a move leaves a group spread well enough. The group must survive as much as
 * before, or else as much as the {@link SpreadGoal} of its code. That goal is lower than the
 * present spread only by what groups survive by chance, or after the owner has agreed to a drain or
 * to less protection. So no step survives fewer AZs than both the start and the end of a change. On
 * its way to a goal for AZs, a group may in rare cases survive fewer machines or racks for a while.
 *
 * <p>During a drain, that holds only for codes that were chosen for the remaining disks.
 *
 * <p>Threads: one.
 */
final class MoveRule {
  private final ClusterMap map;
  private final SpreadGoals goals;
  private final Map<Scheme, GroupSpread> least = new HashMap<>();
  private final Map<Scheme, Optional<GroupSpread>> atEnd = new HashMap<>();

  MoveRule(ClusterMap map, SpreadGoals goals) {
    this.map = map;
    this.goals = goals;
  }

  boolean allows(Scheme scheme, GroupSpread before, GroupSpread after) {
    var weakest = least.computeIfAbsent(scheme, this::leastSpread);
    return after.mayFollow(before, weakest)
        || atEnd
            .computeIfAbsent(scheme, this::spreadAtEnd)
            .filter(end -> after.mayFollow(before.worst(end), weakest))
            .isPresent();
  }

  /** Returns the worst value of each measure among the groups of a scheme. */
  private GroupSpread leastSpread(Scheme scheme) {
    return map.groups(StripeKind.of(scheme)).stream()
        .map(group -> GroupSpread.of(map, group))
        .reduce(GroupSpread::worst)
        .orElse(new GroupSpread(0, 0, 0, 0, 0, 0, 0));
  }

  /** Failed disks count, so that a failure during a drain does not lower the demand. */
  private Optional<GroupSpread> spreadAtEnd(Scheme scheme) {
    var disks = map.remainingDisks();
    return map.codes()
        .filter(codes -> codes.contains(scheme) || map.draining().isEmpty())
        .flatMap(_ -> GroupSpread.widest(map, disks, scheme))
        .map(widest -> widest.upTo(goals.of(goals.kept(scheme), disks), map, 0));
  }
}
