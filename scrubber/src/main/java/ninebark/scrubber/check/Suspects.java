package ninebark.scrubber.check;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import ninebark.scrubber.check.ReferencedStripeCheck.Suspect;

/**
 * The references to stripes that may be lost. After the loss of too many disks these are all
 * objects of the store, so only the first ones are kept in memory, and the others are counted.
 *
 * <p>At its end, a pass looks at the suspects again. Those that a failed request leaves undecided
 * are kept for further looks, whose number and time are limited, because a disk may fail for ever.
 *
 * <p>Threads: one.
 */
final class Suspects {
  /** The suspects that are kept, in pages of the consistency check. */
  static final int MAX_PAGES = 50;

  /** A pass asks the disks at most so often whether a suspect is lost. */
  static final int MAX_LOOKS = 10;

  /** No look begins so long after the first, because each failed request may be a time-out. */
  private static final Duration MAX_LOOKING_TIME = Duration.ofHours(1);

  private final int maxCount;
  private final List<Suspect> kept = new ArrayList<>();
  private final List<LostStripe> lost = new ArrayList<>();
  private long omittedCount;
  private int lookCount;
  private Instant firstLook = Instant.EPOCH;

  Suspects(int pageCount) {
    maxCount = Math.clamp((long) MAX_PAGES * pageCount, 1, Integer.MAX_VALUE);
  }

  void add(Suspect suspect) {
    if (kept.size() < maxCount) {
      kept.add(suspect);
    } else {
      omittedCount++;
    }
  }

  void addAll(Suspects others) {
    others.kept.forEach(this::add);
    omittedCount += others.omittedCount;
  }

  boolean isEmpty() {
    return kept.isEmpty();
  }

  List<Suspect> kept() {
    return List.copyOf(kept);
  }

  long omittedCount() {
    return omittedCount;
  }

  /** Notes the result of a look that began at this time, and keeps only the undecided suspects. */
  void apply(ReferencedStripeCheck.Verdict verdict, Instant began) {
    if (lookCount++ == 0) {
      firstLook = began;
    }
    lost.addAll(verdict.lost());
    kept.clear();
    kept.addAll(verdict.undecided());
  }

  /** Returns true if a look has left suspects undecided, and the limits allow another. */
  boolean needAnotherLook(Instant now) {
    return lookCount > 0
        && lookCount < MAX_LOOKS
        && !kept.isEmpty()
        && now.isBefore(firstLook.plus(MAX_LOOKING_TIME));
  }

  /** Returns the suspects that any look has found lost. */
  List<LostStripe> lost() {
    return List.copyOf(lost);
  }

  /** Returns the number of stripes among the kept suspects that do not count as unverified yet. */
  long uncountedStripeCount() {
    return kept.stream()
        .filter(each -> !each.isCountedAsUnverified())
        .map(Suspect::stripe)
        .distinct()
        .count();
  }
}
