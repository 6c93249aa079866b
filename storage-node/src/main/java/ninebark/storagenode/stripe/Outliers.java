package ninebark.storagenode.stripe;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.FailureDomains.PhysicalDrive;
import ninebark.storagenode.failure.Probation;

/**
 * The drives and machines that are much slower than their peers. It gets the time from its caller,
 * and does no I/O.
 *
 * <p>A request is <em>late</em> when it has taken several times as long as those of other drives. A
 * drive collects a debt for the time in which it has a late request, and the debt shrinks by a
 * tenth of the time that passes. So one stall of a second excludes a drive, and so does frequent
 * lateness, while an occasional hiccup does not. For a while afterwards, one late request excludes
 * it again, and for twice as long.
 *
 * <p>A slow link or a slow machine makes all its drives late, so the whole machine is excluded once
 * three of its drives are, or two if it has at most four. Nothing is excluded while many drives are
 * late or offline, because then the store is busy, or this process itself is the sick one.
 *
 * <p>Threads: safe for any number. Times are those of {@link System#nanoTime}.
 */
final class Outliers {
  /** The debt that excludes a drive, as a multiple of the time after which a request is late. */
  private static final int DEBT_FACTOR = 4;

  private static final int REPAYMENT_DIVISOR = 10;

  private record Debt(long nanos, long updated, long lateAfterNanos) {}

  private final Duration first;
  private final Duration longest;

  /** By the name of the drive. Guarded by this. */
  private final Map<String, Debt> debts = new HashMap<>();

  private final Map<DiskId, Probation> exclusions = new ConcurrentHashMap<>();

  /**
   * @param first the length of a first exclusion
   * @param longest the limit for later exclusions, and the time in which a late request is a
   *     relapse
   */
  Outliers(Duration first, Duration longest) {
    this.first = first;
    this.longest = longest;
  }

  boolean isExcluded(DiskId disk, long now) {
    var exclusion = exclusions.get(disk);
    return exclusion != null && exclusion.isRunning(now);
  }

  /**
   * Returns the excluded disks. A disk that has relapsed stays among them while it is tried again.
   */
  Set<DiskId> reported(long now) {
    var disks = new HashSet<DiskId>();
    exclusions.forEach((disk, exclusion) -> {
      if (exclusion.isRunning(exclusion.hasRelapsed() ? now - first.toNanos() : now)) {
        disks.add(disk);
      }
    });
    return disks;
  }

  /**
   * Notes that a request is late. It is called repeatedly for as long as the request is pending.
   *
   * @param lateAfterNanos the shortest time after which a request to this drive is late
   * @return the drives that this call has excluded
   */
  synchronized List<PhysicalDrive> reportLate(
      DiskId disk, long lateAfterNanos, long now, FailureDomains tree, Predicate<DiskId> isOnline) {
    var drive = tree.drive(disk);
    var before = debts.getOrDefault(drive.name(), new Debt(0, now - lateAfterNanos, 0));
    long passed = Math.max(0, now - before.updated);
    // Limited, because this process may have stood still itself.
    long debt =
        Math.max(0, before.nanos - passed / REPAYMENT_DIVISOR) + Math.min(passed, lateAfterNanos);
    long limit = DEBT_FACTOR * lateAfterNanos;
    debts.put(drive.name(), new Debt(Math.min(debt, limit), now, lateAfterNanos));
    var neighbours = tree.machine(disk).drives();
    var healthy =
        neighbours.stream()
            .filter(other -> !other.equals(drive) && !isExcluded(other, now))
            .toList();
    if (isExcluded(disk, now)) {
      // Trying a drive that still owes an answer would only leave more memory with it.
      (healthy.isEmpty() ? neighbours : List.of(drive))
          .forEach(each -> exclusionsOf(each).forEach(exclusion -> exclusion.prolong(now)));
      return List.of();
    }
    if (debt < limit && !wasRecentlyExcluded(disk, now)) {
      return List.of();
    }
    var troubled = troubled(tree, isOnline, now);
    if (!isMinority(troubled, tree.drives())) {
      // A drive that hangs now must not stay in use because another machine was slow a while ago.
      var isQuiet = isQuietElsewhere(drive, isOnline, now);
      if (debt < limit
          || !isMinority(troubled.stream().filter(isQuiet.negate()).toList(), tree.drives())) {
        return List.of();
      }
      troubled.stream()
          .filter(isQuiet)
          .flatMap(quiet -> quiet.folders().stream())
          .forEach(folder -> exclusions.remove(folder.disk()));
    }
    var excluded = new ArrayList<>(List.of(drive));
    if (!tree.isSingleServer()
        && neighbours.size() - healthy.size() >= Math.clamp(healthy.size(), 2, 3)) {
      excluded.addAll(healthy);
    }
    excluded.forEach(each -> exclusionsOf(each).forEach(exclusion -> exclusion.start(now)));
    return List.copyOf(excluded);
  }

  private Stream<Probation> exclusionsOf(PhysicalDrive drive) {
    return drive.folders().stream()
        .map(folder ->
            exclusions.computeIfAbsent(folder.disk(), _ -> new Probation(first, longest)));
  }

  private boolean isExcluded(PhysicalDrive drive, long now) {
    return isExcluded(drive.folders().getFirst().disk(), now);
  }

  private boolean wasRecentlyExcluded(DiskId disk, long now) {
    var exclusion = exclusions.get(disk);
    return exclusion != null && exclusion.isRecent(now);
  }

  private boolean isLate(PhysicalDrive drive, long now) {
    var debt = debts.get(drive.name());
    return debt != null && now - debt.updated < debt.lateAfterNanos;
  }

  /** Selects the drives of other machines that are online and have no late request. */
  private Predicate<PhysicalDrive> isQuietElsewhere(
      PhysicalDrive late, Predicate<DiskId> isOnline, long now) {
    return drive ->
        !drive.machine().equals(late.machine())
            && !isLate(drive, now)
            && isOnline.test(drive.folders().getFirst().disk());
  }

  private List<PhysicalDrive> troubled(FailureDomains tree, Predicate<DiskId> isOnline, long now) {
    return tree.drives().stream()
        .filter(drive ->
            isLate(drive, now)
                || isExcluded(drive, now)
                || !isOnline.test(drive.folders().getFirst().disk()))
        .toList();
  }

  /**
   * Returns true if some drives are fewer than half of all, or one of several drives, or in one of
   * several machines.
   */
  static boolean isMinority(List<PhysicalDrive> some, List<PhysicalDrive> all) {
    long driveCount = count(some, PhysicalDrive::name);
    long allCount = count(all, PhysicalDrive::name);
    return 2 * driveCount < allCount
        || (driveCount == 1 && allCount > 1)
        || (count(some, PhysicalDrive::machine) == 1 && count(all, PhysicalDrive::machine) > 1);
  }

  private static long count(List<PhysicalDrive> drives, Function<PhysicalDrive, String> name) {
    return drives.stream().map(name).distinct().count();
  }
}
