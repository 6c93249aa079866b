package ninebark.deploy.membership;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.ReplicaMembership;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.units.Amounts;

/**
 * Lets a stopped member continue with its own copy of an index that has lost its majority for good.
 * The store is put on hold, because that copy may lack the last changes.
 */
public final class Survivor implements AutoCloseable {
  private final DataFolder folder;
  private final NinebarkConfig config;
  private final Membership own;
  private final ReplicaChange change;
  private final RocksMemory memory;

  /**
   * @param folder the open data folder of a member
   */
  public Survivor(DataFolder folder, NinebarkConfig config) throws IOException {
    this.folder = folder;
    this.config = config;
    own = Membership.read(folder.root()).orElseThrow();
    change = new ReplicaChange(folder, own.self());
    memory = new RocksMemory(AvailableMemory.metadataCacheBytes(config));
  }

  private List<Machine> others() {
    return own.machines().members().stream().filter(one -> !one.equals(own.self())).toList();
  }

  /**
   * Refuses drives that bring the data folder of another machine, because a start could take it.
   */
  public static void requireOneDataFolder(NinebarkConfig config) throws IOException {
    var byMachine = new TreeMap<String, Path>();
    for (var data :
        Stream.concat(
                Stream.of(config.data()),
                config.disks().stream().map(disk -> DiskFolders.dataFolderOn(List.of(disk))))
            .toList()) {
      Membership.read(data).ifPresent(found -> byMachine.put(found.keys().fingerprint(), data));
    }
    if (byMachine.size() > 1) {
      throw new IOException(
          "found the data folders of several machines: %s. Keep that of the machine that ran last, and rename the others"
              .formatted(byMachine.values()));
    }
  }

  /**
   * Decides that {@link LastMember} makes a single server of this machine.
   *
   * @param consent receives the consequences, and returns false to leave everything as it is
   */
  public boolean leave(Predicate<String> consent) throws IOException, ConfigException {
    if (!own.self().roles().equals(ProcessRole.ALL)) {
      throw new IOException(
          "only a machine with all roles can become a single server; see 'ninebark recover index --from-replica'");
    }
    requireStopped(others());
    ClusterPlan.first(
        folder.cluster(), ClusterPlan.imaginaryDisks(DiskFolders.layout(config)), config);
    var result =
        "%s becomes a single server of this release, and gives up these machines, which must NEVER start again: %s.%nFound %d of its own %d disks, and %s of theirs. All other disks are given up."
            .formatted(
                own.self().name(),
                others().stream().map(Machine::name).collect(Collectors.joining(", ")),
                ownDisks().size(),
                own.disks().size(),
                Amounts.count(change.disks().size() - ownDisks().size(), "disk"));
    if (!continueAs(new ReplicaMembership.Standalone(), result, consent)) {
      return false;
    }
    new MembershipFile(folder, config, own).update(now -> now.with(Membership.Stage.LEAVING));
    return true;
  }

  /** Makes the replica the first of a new group, if the operator consents as for {@link #leave}. */
  public boolean foundIndex(Predicate<String> consent) throws IOException {
    requireStopped(others().stream().filter(one -> one.has(ProcessRole.INDEX)).toList());
    return continueAs(
        change.founder(),
        "All other replicas are given up, so no other machine may start with its old folder 'index'.",
        consent);
  }

  private List<DiskLocation> ownDisks() throws IOException {
    var ids = own.disks().stream().map(DiskLocation::disk).toList();
    return change.disks().stream().filter(disk -> ids.contains(disk.disk())).toList();
  }

  private boolean continueAs(ReplicaMembership next, String result, Predicate<String> consent)
      throws IOException {
    change.install();
    var mirrors = change.newerMirrors(ownDisks(), memory);
    var mirror =
        mirrors.isPresent()
            ? mirrors.get().copyRows(folder.indexCopy())
            : Optional.<IndexMirrors.Restored>empty();
    var newest = mirror.isPresent() ? mirror.get().newest() : change.copyRows(memory);
    if (!consent.test(
        "%s%nThe index continues from %s of this machine, whose newest change is of %s. Any later changes are LOST, unless a backup has them."
            .formatted(result, mirror.isPresent() ? "a mirror" : "the replica", newest))) {
      Folders.delete(folder.indexCopy());
      return false;
    }
    Folders.write(folder.pendingHold(), "");
    change.createDraft(next, memory);
    change.install();
    // Drives from other machines may have the mirrors of those machines.
    IndexMirrors.supersede(folder.index(), change.disks(), memory);
    return true;
  }

  private void requireStopped(List<Machine> machines) throws IOException {
    for (var other : machines) {
      if (OwnEntry.responds(other, own.keys())) {
        throw new IOException(
            "the machine %s still runs, so nothing was changed. If the cluster has really lost its majority, stop that machine first"
                .formatted(other.name()));
      }
    }
  }

  @Override
  public void close() {
    memory.close();
  }
}
