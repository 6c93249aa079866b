package ninebark.scrubber.failover;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.metadata.CurrentClusterMap;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.placement.Relocation.Result;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drains a drive that keeps failing, or keeps vanishing and returning, while most of it can still
 * be read.
 *
 * <p>A drain copies the data before the drive loses its positions, so no object has less redundancy
 * at any time. It begins only if the other drives can take the data with the present codes and the
 * present protection. Otherwise the drive stays in use until its owner replaces it, because a bad
 * drive protects more than none.
 *
 * <p>Threads: a virtual thread of its own.
 */
public final class FailingDrives implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FailingDrives.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /** Planning a drain takes seconds in a large store, so a refused one is not tried at once. */
  private static final Duration RETRY_INTERVAL = Duration.ofHours(1);

  /**
   * If more than one in so many drives fails, a controller or a power supply is the likely cause.
   */
  private static final int COMMON_CAUSE_DIVISOR = 4;

  /** Plans a drain as the owner's command does, without consent to less protection. */
  public interface Planner {
    Result drain(ClusterMap map, DiskId disk) throws IOException;
  }

  private final CurrentClusterMap map;
  private final Function<DiskId, DiskStatus> status;
  private final Planner planner;
  private final BooleanSupplier isBackgroundLeader;
  private final BackgroundLoop loop =
      new BackgroundLoop("drain of failing drives", Cost.CONSTANT, INTERVAL, this::runOnce);

  /** The disks whose drain was last refused, and the time of the next attempt for them. */
  private List<DiskId> refused = List.of();

  private Deadline nextAttempt = Deadline.after(Duration.ZERO);

  public FailingDrives(
      CurrentClusterMap map,
      Function<DiskId, DiskStatus> status,
      Planner planner,
      BooleanSupplier isBackgroundLeader) {
    this.map = map;
    this.status = status;
    this.planner = planner;
    this.isBackgroundLeader = isBackgroundLeader;
  }

  public void start() {
    loop.start(map.activity());
  }

  private Duration runOnce() throws IOException {
    var disks =
        isBackgroundLeader.getAsBoolean() ? candidates(map.get(), status) : List.<DiskId>of();
    if (disks.isEmpty() || (disks.equals(refused) && nextAttempt.left().isPositive())) {
      return INTERVAL;
    }
    for (var disk : disks) {
      var before = map.refresh();
      switch (withSameCodes(before, planner.drain(before, disk))) {
        case Result.Planned planned -> {
          var outdated = new Result.Refused("the cluster map has changed");
          if (map.change(now -> now.epoch() == before.epoch() ? planned : outdated)
              instanceof Result.Planned) {
            LOG.warn("disk {} keeps failing, so its data moves to other disks", disk);
          }
          return loop.dueIn(INTERVAL);
        }
        case Result.Refused(var reason) ->
            LOG.warn("disk {} keeps failing, but stays in use: {}", disk, reason);
      }
    }
    refused = disks;
    nextAttempt = Deadline.after(RETRY_INTERVAL);
    return INTERVAL;
  }

  /** Returns the disks that should be drained now, of which one is taken at a time. Pure. */
  static List<DiskId> candidates(ClusterMap map, Function<DiskId, DiskStatus> status) {
    var failing =
        map.disks().stream()
            .map(DiskLocation::disk)
            .filter(disk -> status.apply(disk).trend() == DriveErrors.Trend.FAILING)
            .filter(disk -> !map.groupsUsing(disk).isEmpty())
            .toList();
    if (failing.isEmpty()
        || failing.size() > Math.max(1, map.disks().size() / COMMON_CAUSE_DIVISOR)
        || map.draining().stream().anyMatch(disk -> !map.groupsUsing(disk).isEmpty())) {
      return List.of();
    }
    // Moving data to another folder of the same drive would gain nothing.
    return failing.stream()
        .filter(disk -> !map.failed().contains(disk))
        .filter(disk -> map.domains().drive(disk).folders().size() == 1)
        .toList();
  }

  /** Only the owner may have all data re-encoded. */
  private static Result withSameCodes(ClusterMap before, Result plan) {
    return plan instanceof Result.Planned(var after) && !schemes(after).equals(schemes(before))
        ? new Result.Refused("without it, all data would be re-encoded with other codes")
        : plan;
  }

  private static Set<Scheme> schemes(ClusterMap map) {
    return map.groups().stream().map(PlacementGroup::scheme).collect(Collectors.toSet());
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
