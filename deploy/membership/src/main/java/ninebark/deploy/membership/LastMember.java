package ninebark.deploy.membership;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Query;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.recovery.IndexRecovery;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the last member of a cluster into a single server, which reverses {@link FirstMember}.
 *
 * <p>Invariant: each step is idempotent, and the file {@code membership} is deleted last. So a
 * start that is interrupted at any point can be repeated.
 */
public final class LastMember {
  private static final Logger LOG = LoggerFactory.getLogger(LastMember.class);

  private LastMember() {}

  /** Returns true if other machines have come and gone, and no further machine is joining. */
  static boolean isLeftAlone(Membership own, Instant now) {
    var unfinishedJoins =
        own.invitations().stream()
            .filter(one ->
                one.usedBy().filter(key -> own.machines().withKey(key).isEmpty()).isPresent())
            .toList();
    return own.stage() == Membership.Stage.MEMBER
        && own.machines().members().equals(List.of(own.self()))
        && own.self().roles().equals(ProcessRole.ALL)
        && !(own.machines().removed().isEmpty() && unfinishedJoins.isEmpty())
        && unfinishedJoins.stream().allMatch(one -> now.isAfter(one.expiry()));
  }

  /** Takes the steps that are left; none unless the machine is {@link Membership.Stage#LEAVING}. */
  public static void convert(DataFolder folder, NinebarkConfig config) throws IOException {
    var own = Membership.read(folder.root()).filter(one -> one.stage() == Membership.Stage.LEAVING);
    if (own.isEmpty()) {
      return;
    }
    LOG.info("the last machine of the cluster becomes a single server");
    var change = new ReplicaChange(folder, own.get().self());
    change.install();
    try (var memory = new RocksMemory(AvailableMemory.metadataCacheBytes(config))) {
      if (IndexFolder.exists(folder.index()) && !change.isStandalone()) {
        change.run(new ReplicaMode.Standalone(), memory);
      }
      try (var index = change.openStandalone(memory)) {
        var map =
            index
                .query(new Query.ReadClusterMap())
                .orElseThrow(() -> new IOException(folder.index() + ": the index is empty"));
        if (!map.domains().isSingleServer()) {
          // A recovery must know all lost data, so it gives up the missing disks of this machine
          // too.
          var awaited =
              Files.exists(folder.pendingHold()) ? List.<DiskLocation>of() : own.get().disks();
          var _ =
              CurrentClusterMap.publish(
                  index, Optional.of(map), MemberMap.ofLastMember(map, awaited, change.disks()));
        }
        IndexRecovery.endOpenRenames(index);
        Machines.delete(index);
      }
    }
    Folders.write(folder.formerMember(), "");
    var _ = DiskFolders.MEMBERSHIP.store(DiskFolders.ENDED_MEMBERSHIP, DiskFolders.holders(config));
    Files.delete(PinnedFolder.locate(folder.root().resolve(DataFolder.MEMBERSHIP)));
    Folders.fsync(folder.root());
  }
}
