package ninebark.scrubber.repair;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskId;

/**
 * The stripes that wait for repair, one entry each, ordered by remaining redundancy and then by the
 * age of the loss. Stripes that were reported together follow the order of their creation.
 *
 * <p>An entry is ready, delayed until some time, or parked because all disks that it must write to
 * are offline.
 *
 * <p>Threads: one at a time.
 */
final class RepairQueue {
  /**
   * A waiting stripe.
   *
   * @param remainingRedundancy how many more disks it can lose
   * @param attempts the number of its failed repairs
   * @param avoid disks that delayed an earlier repair
   * @param listed present until the first attempt if a rebuild has reported the stripe
   */
  record Entry(
      StripeLoss loss,
      int remainingRedundancy,
      int attempts,
      Set<DiskId> avoid,
      Optional<ListedStripe> listed) {
    Entry(StripeLoss loss, int remainingRedundancy, int attempts, Set<DiskId> avoid) {
      this(loss, remainingRedundancy, attempts, avoid, Optional.empty());
    }

    StripeKey stripe() {
      return loss.stripe();
    }
  }

  private sealed interface Place {
    record Ready() implements Place {}

    record Delayed(long untilNanos) implements Place {}

    record Parked(Set<DiskId> offline) implements Place {}
  }

  private record Waiting(Entry entry, Place place) {}

  private record DelayEnd(long untilNanos, StripeKey stripe) {}

  private static final Comparator<Entry> ORDER =
      Comparator.comparingInt(Entry::remainingRedundancy)
          .thenComparing(entry -> entry.loss().since())
          .thenComparing(entry -> entry.stripe().stripe())
          .thenComparing(Entry::stripe);

  private final int limit;
  private final Map<StripeKey, Waiting> entries = new HashMap<>();
  private final TreeSet<Entry> ready = new TreeSet<>(ORDER);
  private final TreeSet<DelayEnd> delays =
      new TreeSet<>(Comparator.comparingLong(DelayEnd::untilNanos).thenComparing(DelayEnd::stripe));

  RepairQueue(int limit) {
    this.limit = limit;
  }

  int size() {
    return entries.size();
  }

  boolean isFull() {
    return entries.size() >= limit;
  }

  Optional<Entry> find(StripeKey stripe) {
    return Optional.ofNullable(entries.get(stripe)).map(Waiting::entry);
  }

  Collection<StripeLoss> losses() {
    return entries.values().stream().map(waiting -> waiting.entry.loss()).toList();
  }

  /** Returns the number of waiting stripes by their remaining redundancy. */
  Map<Integer, Integer> countByRemainingRedundancy() {
    Map<Integer, Integer> counts = new HashMap<>();
    entries
        .values()
        .forEach(waiting -> counts.merge(waiting.entry.remainingRedundancy(), 1, Integer::sum));
    return counts;
  }

  sealed interface Offer {
    /** The stripe waits; {@code dropped} had to leave the full queue for it. */
    record Accepted(Optional<StripeKey> dropped) implements Offer {}

    /** The queue is full of stripes with less redundancy. */
    record Refused() implements Offer {}
  }

  /**
   * Adds a stripe as ready. An entry of the same stripe is replaced and keeps its state, unless the
   * stripe has less redundancy than before.
   */
  Offer offer(Entry entry) {
    var known = entries.get(entry.stripe());
    if (known != null) {
      take(entry.stripe());
      put(entry, placeAfter(known, entry));
      return new Offer.Accepted(Optional.empty());
    }
    Optional<StripeKey> dropped = Optional.empty();
    if (isFull()) {
      if (ready.isEmpty() || ORDER.compare(ready.last(), entry) <= 0) {
        return new Offer.Refused();
      }
      dropped = Optional.of(ready.last().stripe());
      take(ready.last().stripe());
    }
    put(entry, new Place.Ready());
    return new Offer.Accepted(dropped);
  }

  private static Place placeAfter(Waiting before, Entry now) {
    return now.remainingRedundancy() < before.entry.remainingRedundancy()
        ? new Place.Ready()
        : before.place;
  }

  void delay(Entry entry, long untilNanos) {
    take(entry.stripe());
    put(entry, new Place.Delayed(untilNanos));
  }

  /** Delays a stripe until one of these disks is back. */
  void park(Entry entry, Set<DiskId> offline) {
    take(entry.stripe());
    put(entry, new Place.Parked(Set.copyOf(offline)));
  }

  Optional<Entry> take(StripeKey stripe) {
    var waiting = entries.remove(stripe);
    if (waiting == null) {
      return Optional.empty();
    }
    switch (waiting.place) {
      case Place.Ready() -> ready.remove(waiting.entry);
      case Place.Delayed(var until) -> delays.remove(new DelayEnd(until, stripe));
      case Place.Parked _ -> {
        // A parked entry is in no other list.
      }
    }
    return Optional.of(waiting.entry);
  }

  /** Makes the entries ready whose delay is over. */
  void endDelays(long nowNanos) {
    while (!delays.isEmpty() && delays.first().untilNanos - nowNanos <= 0) {
      var stripe = delays.first().stripe;
      take(stripe).ifPresent(entry -> put(entry, new Place.Ready()));
    }
  }

  Optional<Long> nextDelayEnd() {
    return delays.isEmpty() ? Optional.empty() : Optional.of(delays.first().untilNanos);
  }

  /** Makes the entries ready that wait for this disk. */
  void unpark(DiskId returned) {
    unpark(offline -> offline.contains(returned));
  }

  /** Makes all parked entries ready: other disks may have taken the positions. */
  void unparkAll() {
    unpark(_ -> true);
  }

  private void unpark(Predicate<Set<DiskId>> isFree) {
    List<Entry> freed = new ArrayList<>();
    for (var waiting : entries.values()) {
      if (waiting.place instanceof Place.Parked(var offline) && isFree.test(offline)) {
        freed.add(waiting.entry);
      }
    }
    for (var entry : freed) {
      take(entry.stripe());
      put(entry, new Place.Ready());
    }
  }

  /** Computes the remaining redundancy of each stripe again. */
  void updateRedundancy(ToIntFunction<StripeLoss> remainingRedundancy) {
    for (var waiting : List.copyOf(entries.values())) {
      var entry = waiting.entry;
      int now = remainingRedundancy.applyAsInt(entry.loss());
      if (now != entry.remainingRedundancy()) {
        take(entry.stripe());
        var updated = new Entry(entry.loss(), now, entry.attempts(), entry.avoid(), entry.listed());
        put(updated, placeAfter(waiting, updated));
      }
    }
  }

  /** Returns the ready entries, the most urgent first. */
  Iterable<Entry> ready() {
    return ready;
  }

  /** Returns a ready entry and those that follow it. */
  Iterable<Entry> readyFrom(Entry first) {
    return ready.tailSet(first);
  }

  private void put(Entry entry, Place place) {
    entries.put(entry.stripe(), new Waiting(entry, place));
    switch (place) {
      case Place.Ready() -> ready.add(entry);
      case Place.Delayed(var until) -> delays.add(new DelayEnd(until, entry.stripe()));
      case Place.Parked _ -> {
        // A parked entry is found when its disk returns.
      }
    }
  }
}
