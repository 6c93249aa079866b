package ninebark.storagenode.stripe;

import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.WriteBatch;

/**
 * Sends concurrent stripes of one shape to the same placement group, where they share their fsyncs.
 *
 * <p>A batch has half of the stripes that were recently written at once. So a single client never
 * waits, and the other half goes on while the disks work.
 *
 * <p>Threads: safe for any number.
 */
final class StripeBatcher {
  private static final int MAX_STRIPES = 16;

  /** Six full stripes. More would leave too few buffers for the uploads that go on. */
  private static final int MAX_BYTES = 24 << 20;

  /** A batch waits for its stripes at most so many times as long as a write takes. */
  private static final int DELAY_FACTOR = 4;

  private final LongSupplier nanos;
  private Optional<GroupId> group = Optional.empty();
  private long id;
  private int size;
  private int joinedCount;
  private long dueNanos;
  private int writingCount;

  /** The most stripes that were written at once since the current batch began. */
  private int peakCount;

  /** The smoothed duration of writes that did not wait for others. */
  private long writeNanos;

  /** One stripe of a batch. */
  record Ticket(PlacementGroup group, WriteBatch batch, boolean isLast, long sinceNanos) {}

  /**
   * @param firstId random, because disks get the batches of many gateways
   */
  StripeBatcher(LongSupplier nanos, long firstId) {
    this.nanos = nanos;
    id = firstId;
    dueNanos = nanos.getAsLong();
  }

  /**
   * Adds a stripe to the current batch, or begins a new one. The caller must call {@link #leave}.
   *
   * @param candidates the groups that suit the stripe
   * @param chosen the group for a new batch
   */
  synchronized Ticket join(List<PlacementGroup> candidates, PlacementGroup chosen, int bytes) {
    long now = nanos.getAsLong();
    boolean isOver = now - dueNanos >= 0;
    writingCount++;
    peakCount = isOver ? writingCount : Math.max(peakCount, writingCount);
    var current =
        group
            .filter(_ -> !isOver && joinedCount < size)
            .flatMap(open -> candidates.stream().filter(one -> one.id().equals(open)).findFirst());
    if (current.isEmpty()) {
      group = Optional.of(chosen.id());
      id++;
      size = Math.clamp(Math.min(peakCount / 2, MAX_BYTES / bytes), 1, MAX_STRIPES);
      joinedCount = 0;
      peakCount = writingCount;
      dueNanos = now + Math.min(DELAY_FACTOR * writeNanos, WriteBatch.MAX_DELAY_NANOS);
    }
    joinedCount++;
    return new Ticket(
        current.orElse(chosen), new WriteBatch(id, size, dueNanos - now), joinedCount == size, now);
  }

  /** Notes that a stripe is fsynced, or has failed. */
  synchronized void leave(Ticket ticket) {
    writingCount--;
    if (ticket.isLast) {
      long took = Math.min(nanos.getAsLong() - ticket.sinceNanos, WriteBatch.MAX_DELAY_NANOS);
      writeNanos += (took - writeNanos) / 4;
    }
  }
}
