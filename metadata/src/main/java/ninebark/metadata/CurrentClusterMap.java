package ninebark.metadata;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.ClusterMapDelta;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.KnownClusterMap;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.placement.ClusterMapChange;
import ninebark.storagenode.placement.Relocation;

/**
 * The newest cluster map that this process knows, and the way to change it.
 *
 * <p>Only differences travel between this process and the index.
 *
 * <p>Threads: safe for any number. Invariant: the epoch never falls.
 */
public final class CurrentClusterMap implements KnownClusterMap {

  /** The most disks, and the most groups, in one command. They take less than half of its limit. */
  private static final int MAX_PART_ENTRIES = 500;

  /** Background work changes the map in bursts, during which a distant process loses each race. */
  private static final int ATTEMPTS = 100;

  private final Index index;
  private final ReentrantLock turn = new ReentrantLock(/* fair= */ true);
  private volatile ClusterMap newest;

  public CurrentClusterMap(Index index, ClusterMap first) {
    this.index = index;
    newest = first;
  }

  @Override
  public ClusterMap get() {
    return newest;
  }

  /** Returns the activity of this process, which each change of the map wakes. */
  public Activity activity() {
    return index.activity();
  }

  @Override
  public ClusterMap refresh() throws IOException {
    var known = newest;
    var changes = index.query(new Query.ListClusterMapChanges(known.epoch()));
    if (changes.isPresent()) {
      advance(ClusterMapDelta.apply(known, changes.get()));
    } else {
      index.query(new Query.ReadNewerClusterMap(known.epoch())).ifPresent(this::advance);
    }
    return newest;
  }

  /**
   * Publishes a map without checking that it may follow the one before.
   *
   * @param before the current map of the index; empty if there is none yet
   */
  public static Reply.PublishClusterMap publish(
      Index index, Optional<ClusterMap> before, ClusterMap after) throws IOException {
    var parts = ClusterMapDelta.between(before, after).split(MAX_PART_ENTRIES);
    var id = UUID.randomUUID();
    for (int part = 0; ; part++) {
      boolean isLast = part == parts.size() - 1;
      var reply = index.submit(new Command.ChangeClusterMap(id, part, isLast, parts.get(part)));
      if (isLast || reply instanceof Reply.PublishClusterMap.StaleEpoch) {
        return reply;
      }
    }
  }

  /** Records that stripes lack these sets of shards. Groups that no longer exist are ignored. */
  public void reportGaps(Map<GroupId, Set<ShardSet>> gaps) throws IOException {
    var known =
        gaps.keySet().stream().allMatch(id -> newest.group(id).isPresent()) ? newest : refresh();
    var groups = known.groups().stream().filter(group -> gaps.containsKey(group.id()));
    for (var part : groups.gather(Gatherers.windowFixed(MAX_PART_ENTRIES)).toList()) {
      var ofPart =
          part.stream().map(PlacementGroup::id).collect(Collectors.toMap(id -> id, gaps::get));
      var _ = index.submit(new Command.ReportGaps(known.epoch(), part, ofPart));
    }
    refresh();
  }

  /** A search for data in placement groups. */
  public interface EmptinessCheck {
    /** Returns true if none of the groups has a committed stripe. */
    boolean areEmpty() throws IOException;
  }

  /**
   * Removes placement groups from the map if they are empty. They are closed before they are
   * checked, so no writer can commit a stripe that the check has missed. Groups that are not
   * removed stay closed until {@link #reopenGroups} or a later removal.
   *
   * @param examined the map in which the groups were found unused
   * @return false if the groups are not empty, or that map is no longer the current one
   */
  public boolean removeGroups(ClusterMap examined, Set<GroupId> groups, EmptinessCheck check)
      throws IOException {
    var _ = index.submit(new Command.CloseGroups(ClosedGroups.of(examined, groups)));
    if (!check.areEmpty()) {
      return false;
    }
    var delta = ClusterMapDelta.removing(examined, groups);
    var after = ClusterMapDelta.apply(examined, List.of(delta));
    // Until an upgrade is finished, only a whole map can express the removal of a group.
    Command<Reply.PublishClusterMap> command =
        index.query(new Query.ReadFeatureLevel()) >= ClusterMapDelta.REMOVAL_LEVEL
            ? new Command.ChangeClusterMap(UUID.randomUUID(), 0, true, delta)
            : new Command.PublishClusterMap(after);
    if (index.submit(command) instanceof Reply.PublishClusterMap.StaleEpoch) {
      return false;
    }
    advance(after);
    return true;
  }

  /**
   * Opens all groups of the map that an unfinished removal has left closed. A new epoch is
   * published first, which makes that removal fail if it is still running in another process.
   */
  public void reopenGroups() throws IOException {
    switch (change(now -> new Relocation.Result.Planned(now.withGroups(now.groups())))) {
      case Relocation.Result.Planned(var next) ->
          index.submit(new Command.CloseGroups(ClosedGroups.of(next, Set.of())));
      case Relocation.Result.Refused(var reason) -> throw new IOException(reason);
    }
  }

  private synchronized void advance(ClusterMap map) {
    if (map.epoch() > newest.epoch()) {
      newest = map;
    }
  }

  /**
   * Changes the current map, unless the plan refuses. If another change was published first, the
   * plan is computed again.
   *
   * @param plan pure, because it may run several times
   */
  public Relocation.Result change(Function<ClusterMap, Relocation.Result> plan) throws IOException {
    try (var _ = takeTurn()) {
      return changeInTurn(plan);
    }
  }

  /** The right of one thread to plan and publish. */
  public interface Turn extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Waits until no other thread of this process changes the map. Without turns, a plan that takes
   * seconds would always lose against the small changes of the workers beside it.
   */
  public Turn takeTurn() throws IOException {
    try {
      turn.lockInterruptibly();
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while waiting to change the cluster map");
    }
    return turn::unlock;
  }

  private Relocation.Result changeInTurn(Function<ClusterMap, Relocation.Result> plan)
      throws IOException {
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      var before = refresh();
      switch (plan.apply(before)) {
        case Relocation.Result.Refused refused -> {
          return refused;
        }
        case Relocation.Result.Planned planned -> {
          var refusal = ClusterMapChange.refusal(before, planned.map());
          if (refusal.isPresent()) {
            return new Relocation.Result.Refused(refusal.get());
          }
          switch (publish(index, Optional.of(before), planned.map())) {
            case Reply.PublishClusterMap.Published() -> {
              advance(planned.map());
              return planned;
            }
            case Reply.PublishClusterMap.StaleEpoch _ -> {
              // Another change was published first: compute the plan again.
            }
          }
        }
      }
    }
    throw new IOException("too many concurrent changes of the cluster map; retry");
  }
}
