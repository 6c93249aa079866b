package ninebark.deploy.process;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import ninebark.deploy.membership.MemberSurvey;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.garbage.GarbageSurvey;
import ninebark.lifecycle.tier.Tiers;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.IndexInspector;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.metadata.time.Timekeeper;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Disks;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.stripe.StripeClock;
import ninebark.storagenode.task.DiskTasks;

/**
 * The open index, disks and keys on which {@link StoreWorkers} and {@link S3Service} run. It hides
 * how they were opened, so the simulation builds the same parts on simulated disks and a simulated
 * log.
 *
 * @param tasks runs background work on shards where their disks are
 */
public record StoreCore(
    UUID cluster,
    Index index,
    Timekeeper time,
    CurrentClusterMap map,
    Disks disks,
    DiskTasks tasks,
    RootKeys rootKeys,
    DataCipher cipher,
    Accounts accounts,
    Tiers tiers,
    StorageClasses classes,
    StripeClock creationTimes,
    Host host) {
  /**
   * The parts of their machine that the workers need.
   *
   * @param isInCluster true if other processes share the disks and the background work
   * @param indexFolder the folder whose device the workers need when they stop
   * @param indexCopy the folder in which a snapshot is prepared
   * @param legacyJournal the folder in which release 0.3.0 kept the state of the scrubber
   * @param inspector scrubs what the machine stores besides shards
   * @param onMap receives the cluster map regularly, to connect to new storage nodes
   */
  record Host(
      boolean isInCluster,
      Optional<SelfRepairingIndex> replica,
      Path indexFolder,
      Path indexCopy,
      Optional<Path> legacyJournal,
      IndexInspector inspector,
      Consumer<ClusterMap> onMap,
      Predicate<DiskId> isBehindBrokenLink,
      GarbageSurvey.Peers peers) {}

  static StoreCore of(StoreData data) throws IOException {
    return new StoreCore(
        data.folder.cluster(),
        data.index,
        data.time,
        data.map,
        data.disks,
        data.tasks,
        data.rootKeys,
        data.cipher,
        data.accounts,
        data.tiers,
        data.classes,
        data.creationTimes,
        new Host(
            data.cluster().isPresent(),
            data.backend.replica(),
            data.folder.index(),
            data.folder.indexCopy(),
            Optional.of(data.folder.legacyJournal()),
            new DataFolderScrub(data),
            map -> data.cluster().ifPresent(cluster -> cluster.follow(map)),
            data::isBehindBrokenLink,
            data.member()
                .map(member -> new MemberSurvey(member.file()))
                .<GarbageSurvey.Peers>map(
                    survey -> question -> survey.askGarbageUsers(data.index, question))
                .orElse(GarbageSurvey.Peers.NONE)));
  }

  public RestoreHold hold() {
    return new RestoreHold(index);
  }
}
