package ninebark.scrubber.repair;

import java.util.PriorityQueue;
import ninebark.scrubber.throttle.BackgroundThrottle;
import ninebark.scrubber.throttle.Parallelism;
import ninebark.storagenode.PlacementGroup;

/**
 * Limits the share of the disks that repairs take, with slots that pause between repairs.
 *
 * <p>A repair moves bytes as fast as the disks allow. After a repair that took time T with a share
 * s, its slot pauses for {@code T * (1 - s) / s}, so all slots together take the share s of the
 * disks. T grows when clients use the disks, and so does the pause. No slot pauses while clients
 * are idle.
 *
 * <p>Only a stripe that lacks a single shard and can lose another yields in this way. All others
 * have the share 1, and also take slots that are pausing. The nines count on that ({@link
 * ninebark.storagenode.planner.MissingTime}). A rebuild with only one parity shard left gets a
 * third more than s, because the nines of such a code have no other margin for aged drives.
 *
 * <p>Threads: one at a time.
 */
final class RepairThrottle {
  /**
   * Two batches keep the disks busy, because one reads while the other writes. More slots must
   * therefore pause for longer to leave the same share to clients.
   */
  private static final int SATURATING_BATCHES = 2;

  private final RepairConfig config;
  private final PriorityQueue<Long> pausesUntil = new PriorityQueue<>();
  private int running;
  private int slotCount;
  private long totalPausedNanos;

  /**
   * The length of the pause that began when the last repair ended, if all slots were pausing then.
   */
  private long pauseNanos;

  private long lastEndNanos;

  RepairThrottle(RepairConfig config) {
    this.config = config;
    slotCount = config.repairsAtOnce();
  }

  /** Sets the number of slots, which grows with the store. */
  void setDriveCount(int driveCount) {
    slotCount = Parallelism.scaled(config.repairsAtOnce(), driveCount);
  }

  static boolean yields(PlacementGroup group, int remainingRedundancy) {
    return remainingRedundancy >= Math.max(1, group.scheme().m() - 1);
  }

  boolean hasSlot(boolean yields, long nowNanos) {
    removeEndedPauses(nowNanos);
    int taken = yields ? running + pausesUntil.size() : running;
    return taken < slotCount;
  }

  /** Returns the total time in which no repair ran because all slots were pausing. */
  long pausedNanos() {
    return totalPausedNanos;
  }

  void began(long nowNanos) {
    if (pauseNanos > 0) {
      totalPausedNanos += Math.min(pauseNanos, nowNanos - lastEndNanos);
      pauseNanos = 0;
    }
    running++;
  }

  /** Records that a repair ended or was abandoned. */
  void ended(PlannedRepair plan, long tookNanos, long nowNanos, boolean clientsAreBusy) {
    running--;
    int percent = config.busySharePercent();
    if (plan.listed().isPresent() && plan.remainingRedundancy() == 1) {
      percent = Math.ceilDiv(percent * 4, 3);
    }
    if (clientsAreBusy && plan.yieldsToClients() && percent < 100) {
      if (plan.listed().isPresent() && config.repairsAtOnce() > SATURATING_BATCHES) {
        percent = Math.ceilDiv(percent * SATURATING_BATCHES, config.repairsAtOnce());
      }
      pausesUntil.add(nowNanos + BackgroundThrottle.pauseNanos(tookNanos, percent));
    }
    lastEndNanos = nowNanos;
    pauseNanos = running == 0 && !hasSlot(true, nowNanos) ? nextSlotNanos(nowNanos) : 0;
  }

  /**
   * Returns the time until the next slot ends its pause, {@code Long.MAX_VALUE} if none is pausing.
   */
  long nextSlotNanos(long nowNanos) {
    removeEndedPauses(nowNanos);
    return pausesUntil.isEmpty() ? Long.MAX_VALUE : pausesUntil.peek() - nowNanos;
  }

  private void removeEndedPauses(long nowNanos) {
    while (!pausesUntil.isEmpty() && pausesUntil.peek() - nowNanos <= 0) {
      pausesUntil.remove();
    }
  }
}
