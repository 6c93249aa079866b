package ninebark.deploy.membership;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.LocalDisks;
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
    requireNoSubstitute(folder, config);
    this.folder = folder;
    this.config = config;
    own = Membership.read(folder.root()).orElseThrow();
    change = new ReplicaChange(folder, own.self());
    memory = new RocksMemory(AvailableMemory.metadataCacheBytes(config));
  }

  /**
   * Refuses a recovery in a data folder that has returned after a failure of its drive, because the
   * newer replica on one of the disks would be deleted.
   */
  public static void requireNoSubstitute(DataFolder folder, NinebarkConfig config)
      throws IOException {
    if (DiskFolders.hasReturned(folder, config)) {
      throw new IOException(
          "%s is outdated, because this machine has since kept its index in the folder server/index of one of its disks. Stop the server, replace the outdated folder by that newer folder, and then recover with --from-replica or --alone"
              .formatted(folder.index()));
    }
  }

  private List<Machine> others() {
    return own.machines().members().stream().filter(one -> !one.equals(own.self())).toList();
  }

  /** Refuses drives from which a start could take the identity of another machine. */
  public static void requireOneIdentity(NinebarkConfig config) throws IOException {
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
    boolean hasFile =
        DiskFolders.hasDataOnDisk(config)
            ? !byMachine.isEmpty()
            : Membership.read(config.data()).isPresent();
    if (!hasFile
        && Membership.onDisks(config).stream()
                .map(one -> one.keys().fingerprint())
                .distinct()
                .count()
            > 1) {
      throw new IOException(
          "the data folder is lost, and the drives belong to several machines. First run this command without --yes and with only the drives of this machine, and answer no, which restores its identity. Then repeat it with all drives");
    }
  }

  /**
   * Refuses a recovery from a snapshot while this machine has a mirror, which that recovery would
   * give up.
   */
  public static void requireNoMirror(DataFolder folder, RocksMemory memory) throws IOException {
    var mirrors =
        IndexMirrors.ofMember(
                folder.index(), LocalDisks.findDisks(folder.root(), folder.cluster()), memory)
            .readableFolders();
    if (!mirrors.isEmpty()) {
      throw new IOException(
          "this machine has a mirror of the index, which loses less than a snapshot. Stop the machines, and repeat this command with --from-replica. If that shows the mirror to be old or damaged, move these folders away: "
              + mirrors);
    }
  }

  /**
   * Returns a warning if another machine may have a mirror, which a recovery from a snapshot would
   * give up too. Members keep mirrors while the index has fewer than three replicas.
   *
   * @param lost the machines that the operator has given up
   */
  public static Optional<String> warningOfOtherMirrors(ClusterIdentity identity, Set<String> lost) {
    var replicas = identity.machines().members(ProcessRole.INDEX);
    return replicas.stream()
        .filter(one -> replicas.size() < 3 && one.has(ProcessRole.STORAGE))
        .map(Machine::name)
        .filter(name -> !name.equals(identity.self().name()) && !lost.contains(name))
        .findFirst()
        .map(
            "The machine %s may have a mirror of the index, which loses less than a snapshot, and which this recovery would DESTROY. Stop the machines, and run 'ninebark recover index --from-replica' there. Continue here only if that finds no index."
                ::formatted);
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
    var doubts = checkStopped(others());
    ClusterPlan.first(
        folder.cluster(), ClusterPlan.imaginaryDisks(DiskFolders.layout(config)), config);
    var result =
        "%s becomes a single server of this release, and gives up these machines, which must NEVER start again: %s.%nFound %d of its own %d disks, and %s of theirs. All other disks are given up.%s"
            .formatted(
                own.self().name(),
                others().stream().map(Machine::name).collect(Collectors.joining(", ")),
                ownDisks().size(),
                own.disks().size(),
                Amounts.count(change.disks().size() - ownDisks().size(), "disk"),
                doubts);
    if (!continueAs(new ReplicaMode.Standalone(), result, consent)) {
      return false;
    }
    new MembershipFile(folder, config, own).update(now -> now.with(Membership.Stage.LEAVING));
    return true;
  }

  /** Makes the replica the first of a new group, if the operator consents as for {@link #leave}. */
  public boolean foundIndex(Predicate<String> consent) throws IOException {
    var doubts = checkStopped(others().stream().filter(one -> one.has(ProcessRole.INDEX)).toList());
    return continueAs(
        change.founder(),
        "All other replicas are given up, so no other machine may start with its old folder 'index'."
            + doubts,
        consent);
  }

  private List<DiskLocation> ownDisks() throws IOException {
    return change.ownDisks(own.versions(config));
  }

  /**
   * The origin of the copied rows, as the operator reads it, and the time of their newest change.
   */
  private record Source(String name, Instant newest, boolean isNewest) {}

  private Source copyRows() throws IOException {
    boolean isBehind = change.newerMirrors(ownDisks(), memory).isPresent();
    var newer = isBehind ? copyMirror() : Optional.<Source>empty();
    if (newer.isPresent()) {
      return newer.get();
    }
    try {
      var newest = change.copyRows(memory);
      RocksRowStore.inspect(folder.indexCopy(), memory);
      return new Source(
          isBehind
              ? "the replica of this machine, although its mirrors were NEWER. They cannot be read, so mount their drives first if these still exist"
              : "the replica of this machine",
          newest,
          !isBehind);
    } catch (DamagedIndexException damaged) {
      return copyMirror().orElseThrow(() -> damaged);
    }
  }

  private Optional<Source> copyMirror() throws IOException {
    return IndexMirrors.ofMember(folder.index(), ownDisks(), memory)
        .copyRows(folder.indexCopy())
        .map(found -> new Source("a mirror of this machine", found.newest(), true));
  }

  private boolean continueAs(ReplicaMode next, String result, Predicate<String> consent)
      throws IOException {
    change.install();
    var source = copyRows();
    if (!consent.test(
        "%s%nThe index continues from %s. Its newest change is of %s. Any later changes are LOST, unless a backup has them."
            .formatted(result, source.name, source.newest))) {
      Folders.delete(folder.indexCopy());
      return false;
    }
    if (next instanceof ReplicaMode.Standalone) {
      Folders.write(folder.pendingHold(), "");
    } else {
      change.holdRows(source.newest, memory);
    }
    change.createDraft(next, memory);
    change.install();
    // Drives from other machines may have the mirrors of those machines.
    IndexMirrors.supersede(folder.index(), change.disks(), memory, source.isNewest);
    return true;
  }

  /**
   * Refuses to go on beside a running machine. Silence proves nothing, so only the operator can say
   * that a silent machine has stopped.
   *
   * @return a line of the operator's question for each silent machine
   */
  private String checkStopped(List<Machine> machines) throws IOException {
    var doubts = new StringBuilder();
    for (var other : machines) {
      doubts.append(
          switch (MemberClient.OVER_NETWORK.probe(other, own.keys())) {
            case RUNNING ->
                throw new IOException(
                    "the machine %s still runs, so nothing was changed. If the cluster has really lost its majority, stop that machine first"
                        .formatted(other.name()));
            case UNKNOWN ->
                "%nWARNING: %s does not answer, so it may still be running behind a broken network. Continue only if you know that it is off."
                    .formatted(other.name());
            case ABSENT -> "";
          });
    }
    return doubts.toString();
  }

  @Override
  public void close() {
    memory.close();
  }
}
