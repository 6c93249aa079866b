package ninebark.deploy.membership;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import ninebark.deploy.status.MemberStatus;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.trust.ProcessRole;

/**
 * Makes the cluster map follow the list of members. The background leader adds the disks of new
 * members, gives up and removes those of former members, and chooses the codes for those that are
 * left. Every step is derived from the list and the map, so any gateway continues it.
 *
 * <p>Threads: one of its own.
 */
public final class MapUpkeep implements Worker.Owner, AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(3);

  /** The interval while machines are joining, whose start waits for this worker. */
  private static final Duration JOIN_INTERVAL = Duration.ofMillis(500);

  private static final Duration RETRY_INTERVAL = Duration.ofMinutes(5);

  private final MapChanges changes;
  private final OwnDisks ownDisks;
  private final DiskAdditions additions;
  private final EarlierCodes earlierCodes;
  private final BooleanSupplier isBackgroundLeader;
  private final BackgroundLoop loop;

  /** The disks for which this process has chosen the codes last, and whether each drained. */
  private Map<DiskId, Boolean> plannedDisks = Map.of();

  private Deadline nextRetry = Deadline.after(RETRY_INTERVAL);

  /** Calls {@link DiskConsent#reportOwn}. */
  public interface OwnDisks {
    /** Returns true if the map has all disks of this machine. */
    boolean update() throws IOException;
  }

  public MapUpkeep(
      MapChanges changes,
      OwnDisks ownDisks,
      EarlierCodes earlierCodes,
      BooleanSupplier isBackgroundLeader) {
    this.changes = changes;
    this.ownDisks = ownDisks;
    additions = new DiskAdditions(changes);
    this.earlierCodes = earlierCodes;
    this.isBackgroundLeader = isBackgroundLeader;
    loop = new BackgroundLoop("disks of members", Cost.CONSTANT, INTERVAL, this::run);
  }

  public void start() {
    loop.start(changes.index().activity());
    earlierCodes.start();
  }

  private Duration run() throws IOException {
    boolean expectsDisks;
    boolean hasOwnDisks;
    try {
      expectsDisks = followList(isBackgroundLeader.getAsBoolean());
    } finally {
      // A start waits for this, whatever else fails.
      hasOwnDisks = ownDisks.update();
    }
    return expectsDisks || !hasOwnDisks ? loop.dueIn(JOIN_INTERVAL) : INTERVAL;
  }

  /** Returns true if further disks are expected soon. */
  private boolean followList(boolean leads) throws IOException {
    boolean expectsDisks = false;
    if (leads) {
      expectsDisks = additions.run();
      changes.followList(List.of());
      var released = MemberMap.released(changes.map().get(), changes.machines().get());
      if (!released.isEmpty()) {
        var _ = changes.map().change(now -> Relocation.remove(now, released));
      }
      followRacks();
      updateCodes();
    }
    earlierCodes.measure();
    earlierCodes.keepUsedGroupsOpen(leads);
    return expectsDisks;
  }

  private void followRacks() throws IOException {
    var machines = changes.machines().get();
    if (MemberMap.followRacks(changes.map().get(), machines).isPresent()) {
      var _ =
          changes
              .map()
              .change(now ->
                  MemberMap.followRacks(now, machines)
                      .<Relocation.Result>map(Relocation.Result.Planned::new)
                      .orElseGet(
                          () -> new Relocation.Result.Refused("another process was faster")));
    }
  }

  private void updateCodes() throws IOException {
    var now = changes.map().get();
    var disks =
        now.disks().stream()
            .collect(
                Collectors.toMap(DiskLocation::disk, disk -> now.draining().contains(disk.disk())));
    // Narrower codes may have had no room, until the owner deletes objects.
    boolean needsRetry = now.failed().stream().anyMatch(disk -> !now.groupsUsing(disk).isEmpty());
    boolean isRetryDue = needsRetry && nextRetry.left().isZero();
    if (needsRetry) {
      loop.dueIn(RETRY_INTERVAL);
    }
    if (now.draining().containsAll(now.failed()) && (isRetryDue || !disks.equals(plannedDisks))) {
      try {
        changes.updateCodes();
      } catch (ConfigException unusable) {
        throw new IOException(unusable.getMessage(), unusable);
      }
      plannedDisks = disks;
      nextRetry = Deadline.after(RETRY_INTERVAL);
    }
  }

  public MemberStatus status(
      MemberStatus.Peers peers, int missingMirrorCount, Map<String, Instant> maintenance) {
    var machines = changes.machines().get();
    return new MemberStatus(
        earlierCodes.kinds(),
        earlierCodes.bytes(),
        machines.removed().stream().map(Machine::name).collect(Collectors.toSet()),
        azs(machines, ProcessRole.INDEX),
        azs(machines, ProcessRole.GATEWAY),
        peers,
        missingMirrorCount,
        machines.roster(maintenance));
  }

  private static Set<String> azs(Machines machines, ProcessRole role) {
    return machines.members(role).stream().map(Machine::az).collect(Collectors.toSet());
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop, earlierCodes.workers().getFirst());
  }

  @Override
  public void close() {
    earlierCodes.close();
    loop.close();
  }
}
