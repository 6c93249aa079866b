package ninebark.deploy.process;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.member.Machines;
import ninebark.deploy.setup.member.MemberMap;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.placement.Relocation;

/**
 * Makes the cluster map follow the list of members. The background leader removes the disks of
 * former members, and chooses the codes for those that are left. Every step is derived from the
 * list and the cluster map, so any machine continues it.
 *
 * <p>Threads: one of its own, and that of {@link EarlierCodes}.
 */
final class MapUpkeep implements Worker.Owner, AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(3);

  /** Publishes a new cluster map if one is needed. */
  interface Step {
    void run(Index index, CurrentClusterMap map) throws IOException, ConfigException;
  }

  private final StoreCore core;
  private final BooleanSupplier isBackgroundLeader;
  private final Supplier<Machines> machines;
  private final Step updateDisks;
  private final Step updateCodes;
  private final BackgroundLoop loop;
  final EarlierCodes earlierCodes;

  /** The disks for which this process has chosen the codes last. */
  private List<DiskId> plannedDisks = List.of();

  /**
   * @param updateDisks adds new disks, and gives up those of removed machines
   * @param updateCodes chooses the codes for the present disks
   */
  MapUpkeep(StoreWorkers workers, Supplier<Machines> machines, Step updateDisks, Step updateCodes) {
    core = workers.core;
    isBackgroundLeader = workers.isBackgroundLeader;
    this.machines = machines;
    this.updateDisks = updateDisks;
    this.updateCodes = updateCodes;
    earlierCodes = new EarlierCodes(workers);
    loop = new BackgroundLoop("disks of members", Cost.CONSTANT, INTERVAL, this::updateMap);
  }

  void start() {
    loop.start();
    earlierCodes.start();
  }

  private Duration updateMap() throws IOException {
    boolean leads = isBackgroundLeader.getAsBoolean();
    try {
      updateDisks.run(core.index(), core.map());
      if (leads) {
        var released = MemberMap.released(core.map().get(), machines.get());
        if (!released.isEmpty()) {
          var _ = core.map().change(now -> Relocation.remove(now, released));
        }
        var now = core.map().get();
        var disks = now.disks().stream().map(DiskLocation::disk).toList();
        if (now.failed().isEmpty() && !disks.equals(plannedDisks)) {
          updateCodes.run(core.index(), core.map());
          plannedDisks = disks;
        }
      }
    } catch (ConfigException unusable) {
      throw new IOException(unusable.getMessage(), unusable);
    }
    earlierCodes.measure();
    earlierCodes.keepUsedGroupsOpen(leads);
    return INTERVAL;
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
