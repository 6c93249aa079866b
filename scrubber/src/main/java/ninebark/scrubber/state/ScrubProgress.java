package ninebark.scrubber.state;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeId;

/**
 * The progress of one disk's scrub.
 *
 * <p>A pass begins at a group of the disk's own, continues at the first group after the last, and
 * ends where it began. So the disks of a group are not all at one stripe at once.
 *
 * <p>After the shards, a pass inspects the containers. Its position among them is stored as a key
 * after all shards.
 *
 * @param pass the number of the pass, from 1
 * @param ended the end of the pass, empty while it runs
 * @param previous the previous pass, empty in the first
 * @param after the last shard that was verified, empty at the beginning of each half
 * @param wrapped true in the second half of the pass, which begins at the first group
 * @param bytes the bytes that this pass has verified
 * @param shardCount the shards that this pass has verified
 * @param damageCount the damaged places that this pass has found
 */
public record ScrubProgress(
    DiskId disk,
    int pass,
    Instant began,
    Optional<Instant> ended,
    Optional<Span> previous,
    Optional<ShardKey> after,
    boolean wrapped,
    long bytes,
    long shardCount,
    long damageCount) {

  /** The time that a pass took. */
  public record Span(Instant began, Instant ended) {
    public Duration duration() {
      return Duration.between(began, ended);
    }
  }

  public static ScrubProgress first(DiskId disk, Instant now) {
    return new ScrubProgress(
        disk, 1, now, Optional.empty(), Optional.empty(), Optional.empty(), false, 0, 0, 0);
  }

  public boolean isDone() {
    return ended.isPresent();
  }

  public ScrubProgress checked(ShardKey key, long moreBytes, long moreDamage) {
    return new ScrubProgress(
        disk,
        pass,
        began,
        ended,
        previous,
        Optional.of(key),
        wrapped,
        bytes + moreBytes,
        shardCount + 1,
        damageCount + moreDamage);
  }

  /**
   * Notes that a container was inspected.
   *
   * @param container its number, or 0 for the shard index, which comes first
   */
  public ScrubProgress inspected(int container, long moreDamage) {
    var position = new ShardKey(GroupId.NONE, new StripeId(0, container), 0);
    return new ScrubProgress(
        disk,
        pass,
        began,
        ended,
        previous,
        Optional.of(position),
        true,
        bytes,
        shardCount,
        damageCount + moreDamage);
  }

  /** Returns the last container that was inspected; empty while the pass reads shards. */
  public Optional<Integer> lastInspected() {
    return after
        .filter(key -> key.group().equals(GroupId.NONE))
        .map(key -> (int) key.stripe().serial());
  }

  public ScrubProgress wrap() {
    return new ScrubProgress(
        disk, pass, began, ended, previous, Optional.empty(), true, bytes, shardCount, damageCount);
  }

  public ScrubProgress end(Instant now) {
    return new ScrubProgress(
        disk,
        pass,
        began,
        Optional.of(now),
        previous,
        Optional.empty(),
        true,
        bytes,
        shardCount,
        damageCount);
  }

  public ScrubProgress next(Instant now) {
    var span = ended.map(end -> new Span(began, end)).or(() -> previous);
    return new ScrubProgress(
        disk, pass + 1, now, Optional.empty(), span, Optional.empty(), false, 0, 0, 0);
  }

  /**
   * Begins a new pass before the current pass has ended. After a first pass the beginning stays,
   * because the remaining bytes have waited since then.
   */
  public ScrubProgress restart(Instant now) {
    return new ScrubProgress(
        disk,
        pass + 1,
        previous.isEmpty() ? began : now,
        Optional.empty(),
        previous,
        Optional.empty(),
        false,
        0,
        0,
        0);
  }

  /**
   * Returns when the least recently verified byte was verified. On a disk without a finished pass
   * that is the beginning of the first.
   *
   * <p>During a pass these are the bytes that are still ahead. The previous pass verified them when
   * it was as far, so the time is interpolated; it is exact if both passes read evenly.
   *
   * @param heldBytes the bytes that the disk holds now
   */
  public Instant oldestUnverified(long heldBytes) {
    if (isDone() || previous.isEmpty()) {
      return began;
    }
    double share = heldBytes <= 0 ? 1 : Math.min(1, (double) bytes / heldBytes);
    var span = previous.get();
    return span.began().plusMillis((long) (span.duration().toMillis() * share));
  }
}
