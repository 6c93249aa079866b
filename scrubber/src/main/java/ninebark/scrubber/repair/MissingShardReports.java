package ninebark.scrubber.repair;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.erasure.ShardSet;
import ninebark.metadata.CurrentClusterMap;
import ninebark.scrubber.state.PendingDamage;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.MissingShards;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;

/**
 * Reports to the index which shards stripes lack, repeatedly while this process has them to repair.
 * So every process counts them, not only the one that repairs them. When the reports of a gap end,
 * the background leader verifies its group, because this process may have stopped before it had
 * repaired everything.
 *
 * <p>Threads: safe for any number. One report is sent at a time, and it includes the gaps of all
 * writers that wait for the lock.
 */
public final class MissingShardReports implements Worker.Owner, AutoCloseable {
  /** Time after the last report of a gap after which no process has it to repair any more. */
  public static final Duration EXPIRY = Duration.ofSeconds(10);

  /** Time between two reports of a gap; well below {@link #EXPIRY}. */
  private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(3);

  /** Time for which writers rely on a report. The renewal comes sooner, so they rarely wait. */
  private static final Duration VALIDITY = Duration.ofSeconds(6);

  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final CurrentClusterMap map;
  private final Supplier<? extends Collection<StripeLoss>> losses;
  private final StripeReferences references;
  private final PendingDamage damage;
  private final LongSupplier nanos;
  private final BackgroundLoop loop;
  private final ReentrantLock lock = new ReentrantLock();

  /** The time of this process's last report of each gap. */
  private final Map<Gap, Long> reportedNanos = new ConcurrentHashMap<>();

  private final Set<Gap> queued = ConcurrentHashMap.newKeySet();

  /** The stripes to repair that are known as garbage, so that the index is asked only once. */
  private final Set<StripeKey> garbage = ConcurrentHashMap.newKeySet();

  private record Gap(GroupId group, ShardSet shards) {}

  /**
   * @param losses returns what this process has to repair
   */
  public MissingShardReports(
      CurrentClusterMap map,
      Supplier<? extends Collection<StripeLoss>> losses,
      PendingDamage damage,
      StripeReferences references) {
    this(map, losses, damage, references, System::nanoTime);
  }

  /**
   * @param nanos a clock that never jumps
   */
  public MissingShardReports(
      CurrentClusterMap map,
      Supplier<? extends Collection<StripeLoss>> losses,
      PendingDamage damage,
      StripeReferences references,
      LongSupplier nanos) {
    this.references = references;
    this.map = map;
    this.damage = damage;
    this.losses = losses;
    this.nanos = nanos;
    loop =
        new BackgroundLoop(
            "missing shard reports",
            Cost.PER_CHANGE,
            INTERVAL,
            () -> {
              renew();
              return INTERVAL;
            });
  }

  public void start() {
    loop.start(map.activity());
  }

  /**
   * Reports a stripe that lacks shards.
   *
   * @throws IOException if the index cannot record it
   */
  public void report(GroupId group, ShardSet shards) throws IOException {
    report(Set.of(new Gap(group, shards)), VALIDITY);
  }

  /** Reports all stripes that this process has to repair. */
  public void renew() throws IOException {
    Map<GroupId, MissingShards> known = new HashMap<>();
    for (PlacementGroup group : map.get().groups()) {
      known.put(group.id(), group.missing());
    }
    Set<Gap> gaps = new HashSet<>();
    var open = losses.get();
    if (!garbage.isEmpty()) {
      garbage.retainAll(open.stream().map(StripeLoss::stripe).collect(Collectors.toSet()));
    }
    for (var loss : open) {
      var gap = new Gap(loss.stripe().group(), loss.shards());
      if (!gaps.contains(gap) && counts(loss, known.getOrDefault(gap.group, MissingShards.NONE))) {
        gaps.add(gap);
      }
    }
    if (!gaps.isEmpty()) {
      loop.wake();
    }
    // The damage comes first, because a gap without it could be closed unread.
    try {
      damage.save();
    } finally {
      report(gaps, RENEWAL_INTERVAL);
    }
  }

  private boolean counts(StripeLoss loss, MissingShards known) {
    // An unverified position already counts as missing for all stripes, until its disk is verified.
    if (loss.shards().minus(known.unverifiedShards()).isEmpty()) {
      return false;
    }
    // A download of a deleted object finds its shards erased, which is no loss. An upload that is
    // not committed yet has reported its gap itself.
    return known.gaps().keySet().stream().anyMatch(gap -> loss.shards().minus(gap).isEmpty())
        || isLoss(loss.stripe());
  }

  private boolean isLoss(StripeKey stripe) {
    if (garbage.contains(stripe)) {
      return false;
    }
    var verdict = references.judgeMissingShards(stripe);
    if (verdict == MissingShardVerdict.GARBAGE) {
      garbage.add(stripe);
    }
    return verdict.isLoss();
  }

  /** Reports all of these gaps if any is due, so that their renewals take one change of the map. */
  private void report(Set<Gap> gaps, Duration maxAge) throws IOException {
    long oldestNanos = nanos.getAsLong() - maxAge.toNanos();
    if (areReportedAfter(gaps, oldestNanos)) {
      return;
    }
    queued.addAll(gaps);
    lock.lock();
    try {
      if (!areReportedAfter(gaps, oldestNanos)) {
        var batch = new HashSet<>(queued);
        batch.addAll(gaps);
        long now = nanos.getAsLong();
        map.reportGaps(
            batch.stream()
                .collect(
                    Collectors.groupingBy(
                        Gap::group, Collectors.mapping(Gap::shards, Collectors.toSet()))));
        reportedNanos.values().removeIf(then -> now - then >= VALIDITY.toNanos());
        batch.forEach(gap -> reportedNanos.put(gap, now));
      }
    } finally {
      queued.removeAll(gaps);
      lock.unlock();
    }
  }

  private boolean areReportedAfter(Set<Gap> gaps, long thenNanos) {
    return gaps.stream()
        .allMatch(gap -> reportedNanos.getOrDefault(gap, thenNanos) - thenNanos > 0);
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
