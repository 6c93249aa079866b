package ninebark.storagenode.stripe;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.placement.HandoffDisks;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/**
 * Chooses the placement group and the shape for each attempt to store one stripe.
 *
 * <p>It prefers groups whose own disks take all shards. Next come those in which the stripe is
 * {@linkplain WriteSafety safe} with the most data shards, and then with the fewest missing shards.
 * Slow disks are used only if the stripe cannot be stored without them.
 *
 * <p>Threads: one.
 */
final class StripePlacement {
  /** The delay between two searches for a group while none accepts the stripe. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** The longest wait for space, if the stripe can also be stored without the full disks. */
  private static final Duration PREFERRED_WAIT = StripeStore.SPACE_WAIT.dividedBy(2);

  private final StripeStore store;
  private final StripeKind kind;
  private final StripeShape usual;
  private final Optional<Packs.Target> pack;
  private final boolean mayShorten;
  private final boolean mayUseHeadroom;
  private final long number;

  /** Disks that did not store a shard of this stripe; further attempts avoid them. */
  final Set<DiskId> failed = new HashSet<>();

  /** From then on, the shard of a full disk is left out although space is being freed. */
  private final Deadline spaceDeadline = Deadline.after(PREFERRED_WAIT);

  /**
   * The same for shortening the stripe. It counts from the moment at which that became possible.
   */
  private Optional<Deadline> shorteningDeadline = Optional.empty();

  /**
   * A way to store the stripe.
   *
   * @param candidates the groups that are as good as the chosen one
   * @param takesWrites selects the disks to write to
   * @param isOnOwnDisks true if the stripe has its usual shape, and neither lacks a shard nor uses
   *     a handoff disk
   */
  record Plan(
      PlacementGroup group,
      List<PlacementGroup> candidates,
      StripeShape shape,
      Predicate<DiskId> takesWrites,
      boolean isOnOwnDisks) {
    IntStream missing() {
      return shape
          .positions()
          .filter(position -> HandoffDisks.writeTarget(group, position, takesWrites).isEmpty());
    }
  }

  private record Fit(int dataShardCount, int missingCount) {
    static final Comparator<Fit> BEST_FIRST =
        Comparator.comparingInt(Fit::dataShardCount).reversed().thenComparingInt(Fit::missingCount);
  }

  /**
   * @param pack present for a pack that background work writes
   */
  StripePlacement(
      StripeStore store,
      StripeOwner owner,
      StripeKind kind,
      StripeShape usual,
      Optional<Packs.Target> pack,
      boolean mayShorten) {
    this.store = store;
    this.kind = kind;
    this.usual = usual;
    this.pack = pack;
    this.mayShorten = mayShorten;
    number = store.disks.nextStripeNumber();
    mayUseHeadroom = owner.isSnapshot() || pack.filter(Packs.Target::freesSpace).isPresent();
  }

  /**
   * Returns a plan; waits until there is one. When an AZ goes offline, some groups accept stripes
   * only once handoff disks are assigned.
   *
   * @param failure that of an earlier attempt
   */
  Plan await(Optional<IOException> failure) throws IOException, InterruptedException {
    var timeout = Deadline.after(store.config.internal().diskWait());
    while (true) {
      var plan = withoutOutliers().or(() -> plan(this::takesWrites));
      if (plan.filter(this::lacksSpace).isPresent() && prefersWaiting()) {
        throw new DiskFullException("a disk has no free space for a stripe of " + kind.scheme());
      }
      if (plan.isEmpty()) {
        var refusal = refusal();
        // No wait helps if the only obstacle is that disks have failed to store this stripe.
        boolean isOwnFailure = failure.isPresent() && plan(store.disks::takesWrites).isPresent();
        if (refusal instanceof DiskFullException || isOwnFailure || timeout.left().isZero()) {
          throw failure.orElse(refusal);
        }
      } else if (isShortenedTooSoon(plan.get(), failure)) {
        // The disks that have refused the stripe are about to have space.
        failed.clear();
      } else {
        return plan.get();
      }
      long began = System.nanoTime();
      Thread.sleep(POLL_INTERVAL);
      Trace.current().add(StepKind.PLACEMENT, kind.scheme(), began);
    }
  }

  Optional<Plan> withoutOutliers() {
    return plan(disk -> takesWrites(disk) && !store.disks.health.isSlow(disk));
  }

  /** Returns true if another attempt could store all shards of the usual shape. */
  boolean hasCompleteGroup() {
    return withoutOutliers().filter(this::isComplete).isPresent();
  }

  private boolean isComplete(Plan plan) {
    return plan.shape.equals(usual) && plan.missing().findAny().isEmpty();
  }

  /**
   * Returns true if waiting for space is better than leaving out the shard of a full disk. In a
   * cluster, one full machine must not delay the uploads that the others can take.
   */
  boolean prefersWaiting() {
    return pack.isPresent()
        || (!store.disks.areRemote() && !spaceDeadline.left().isZero() && store.isReclaiming());
  }

  /**
   * Returns true if the plan shortens the stripe for lack of space that a nearly full cluster is
   * freeing. Its machines do that one after the other, and shortened stripes would use up the space
   * of the first ones.
   */
  private boolean isShortenedTooSoon(Plan plan, Optional<IOException> failure) {
    boolean wasRefused = failure.orElse(null) instanceof DiskFullException;
    if (plan.shape.equals(usual) || !store.disks.areRemote() || !(wasRefused || lacksSpace(plan))) {
      return false;
    }
    var deadline = shorteningDeadline.orElseGet(() -> Deadline.after(PREFERRED_WAIT));
    shorteningDeadline = Optional.of(deadline);
    return !deadline.left().isZero()
        && store.disks.areShortOfSpace(groups())
        && store.isReclaiming();
  }

  private Optional<Plan> plan(Predicate<DiskId> isUsable) {
    // A disk is in many groups, and a plan needs one answer for it.
    var answers = new HashMap<DiskId, Boolean>();
    Predicate<DiskId> takesWrites = disk -> answers.computeIfAbsent(disk, isUsable::test);
    var groups = groups();
    // In a large cluster, the cost of a stripe must not grow with the number of groups.
    var sampled = plan(store.disks.sample(groups, number), takesWrites).filter(this::isComplete);
    if (sampled.isPresent()) {
      return sampled;
    }
    var strongest = store.disks.strongest(groups);
    // Weaker groups exist only until rebalancing has spread them, and the status reports them.
    return plan(strongest, takesWrites)
        .or(() ->
            strongest.size() < groups.size() && (mayShorten || pack.isPresent())
                ? plan(groups, takesWrites)
                : Optional.empty());
  }

  private Optional<Plan> plan(List<PlacementGroup> groups, Predicate<DiskId> takesWrites) {
    var onOwnDisks =
        groups.stream()
            .filter(group -> usual.positions().mapToObj(group.disks()::get).allMatch(takesWrites))
            .toList();
    if (!onOwnDisks.isEmpty()) {
      var complete = onOwnDisks.stream().filter(group -> group.missing().isEmpty()).toList();
      return Optional.of(
          choose(complete.isEmpty() ? onOwnDisks : complete, usual, takesWrites, true));
    }
    var byFit = new TreeMap<Fit, List<PlacementGroup>>(Fit.BEST_FIRST);
    for (var group : groups) {
      fit(group, takesWrites)
          .ifPresent(fit -> byFit.computeIfAbsent(fit, _ -> new ArrayList<>()).add(group));
    }
    return Optional.ofNullable(byFit.firstEntry())
        .map(best -> choose(best.getValue(), shape(best.getKey()), takesWrites, false));
  }

  private Plan choose(
      List<PlacementGroup> candidates,
      StripeShape shape,
      Predicate<DiskId> takesWrites,
      boolean isOnOwnDisks) {
    return new Plan(
        store.disks.choose(candidates, store.random()),
        candidates,
        shape,
        takesWrites,
        isOnOwnDisks);
  }

  private StripeShape shape(Fit fit) {
    return fit.dataShardCount == usual.storedData()
        ? usual
        : StripeShape.of(kind.scheme(), usual.length(), fit.dataShardCount);
  }

  private Optional<Fit> fit(PlacementGroup group, Predicate<DiskId> takesWrites) {
    var safety = store.disks.safety(group);
    int count = safety.dataShardCount(usual.storedData(), takesWrites);
    return count < (mayShorten ? 1 : usual.storedData())
        ? Optional.empty()
        : Optional.of(
            new Fit(
                count,
                Collections.frequency(safety.holders(count, takesWrites), Optional.empty())));
  }

  private List<PlacementGroup> groups() {
    return pack.map(store.disks::groups).orElseGet(() -> store.disks.groups(kind));
  }

  private boolean takesWrites(DiskId disk) {
    return !failed.contains(disk) && store.disks.takesWrites(disk, mayUseHeadroom);
  }

  private IOException refusal() {
    var groups = groups();
    var scheme = kind.scheme();
    if (groups.isEmpty()) {
      return new UnwritableException("the cluster map has no placement group for " + kind);
    }
    // Full disks are the cause only if space on them would suffice; otherwise too many disks are
    // offline. A group without a full disk may have become usable since the search.
    boolean full =
        groups.stream()
            .filter(group -> group.allDisks().stream().anyMatch(this::isFull))
            .anyMatch(group ->
                fit(group, disk -> store.disks.takesWrites(disk) || isFull(disk)).isPresent());
    if (full) {
      return new DiskFullException("too few disks have free space for a stripe of " + scheme);
    }
    return new UnwritableException(
        "too few disks accept writes: a stripe of %s would not survive one more failure"
            .formatted(scheme));
  }

  /** Returns true if a shard of the usual shape would be missing because its disk is full. */
  private boolean lacksSpace(Plan plan) {
    return usual
        .positions()
        .anyMatch(position ->
            isFull(plan.group.disks().get(position))
                && HandoffDisks.writeTarget(plan.group, position, plan.takesWrites).isEmpty());
  }

  private boolean isFull(DiskId id) {
    return store.disks.hasState(id, DiskState.FULL);
  }
}
