package ninebark.deploy.membership;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.RaftIndex;
import ninebark.metadata.raft.replica.RecoveredReplica;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.raft.replica.SurvivingReplica;
import ninebark.metadata.raft.revert.KeptReplicas;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.metadata.recovery.IndexRecovery;
import ninebark.metadata.recovery.RecoveredHold;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import org.slf4j.LoggerFactory;

/**
 * Replaces the closed replica of a machine by a replica with the same rows that needs no other
 * machine: a standalone replica, or the first replica of a new group. The mirrors stay in use.
 *
 * <p>Invariant: the old replica is deleted only when the draft of the new replica is complete.
 */
record ReplicaChange(DataFolder folder, Machine self) {

  Path draft() {
    return folder.root().resolve(DataFolder.INDEX + ".member");
  }

  boolean isStandalone() throws IOException {
    return IndexFolder.isStandalone(folder.index(), folder.cluster());
  }

  List<DiskLocation> disks() throws IOException {
    return LocalDisks.findDisks(folder.root(), folder.cluster());
  }

  /** Leaves out drives from other machines, which may have the mirrors of those machines. */
  List<DiskLocation> ownDisks(List<Membership> versions) throws IOException {
    var ids =
        versions.stream().flatMap(one -> one.disks().stream()).map(DiskLocation::disk).toList();
    return disks().stream().filter(disk -> ids.contains(disk.disk())).toList();
  }

  ReplicaMode founder() {
    return new ReplicaMode.InitialVoter(
        new IndexGroup(folder.cluster(), List.of(self.replica())),
        self.name(),
        new IndexTransport.PlaintextOnLoopback());
  }

  /** Opens a standalone replica with its mirrors, which restore it if it was lost. */
  RaftIndex openStandalone(RocksMemory memory) throws IOException {
    return open(
        folder.index(),
        Optional.of(IndexMirrors.open(folder.index(), disks(), memory, folder::requestHold)),
        memory);
  }

  private static RaftIndex open(Path home, Optional<IndexMirrors> mirrors, RocksMemory memory)
      throws IOException {
    return RaftIndex.open(
        home,
        new ReplicaMode.Standalone(mirrors),
        IndexLimits.DEFAULT,
        memory,
        InstantSource.fixed(Instant.EPOCH),
        new SimpleMeterRegistry(),
        failure ->
            LoggerFactory.getLogger(ReplicaChange.class).error("the index has failed", failure));
  }

  /** Copies the rows for {@link #createDraft}, and returns the time of their newest change. */
  Instant copyRows(RocksMemory memory) throws IOException {
    return replica(memory).copyRows(folder.indexCopy());
  }

  /**
   * Puts the copied rows on hold, so that no gateway of the new group ever sees them without the
   * hold.
   *
   * @param complete the rows have all changes before this time
   */
  void holdRows(Instant complete, RocksMemory memory) throws IOException {
    var held = folder.root().resolve(DataFolder.INDEX + ".held");
    Folders.delete(held);
    RecoveredReplica.create(
        held, new ReplicaMode.Standalone(), folder.indexCopy(), memory, Instant.now());
    try (var index = open(held, Optional.empty(), memory)) {
      RecoveredHold.place(index, complete, Instant.now());
      IndexRecovery.endOpenRenames(index);
    }
    var _ =
        new SurvivingReplica(held, IndexFolder.STANDALONE_ID, folder.cluster(), memory)
            .copyRows(folder.indexCopy());
    Folders.delete(held);
  }

  private SurvivingReplica replica(RocksMemory memory) throws IOException {
    var id = isStandalone() ? IndexFolder.STANDALONE_ID : self.name();
    return new SurvivingReplica(folder.index(), id, folder.cluster(), memory);
  }

  /** Returns the mirrors on these disks, if the replica is missing, damaged or older. */
  Optional<IndexMirrors> newerMirrors(List<DiskLocation> disks, RocksMemory memory)
      throws IOException {
    var mirrors = IndexMirrors.ofMember(folder.index(), disks, memory);
    return mirrors.hasMirrors() && mirrors.mayBeAheadOf(replica(memory).lastIndex())
        ? Optional.of(mirrors)
        : Optional.empty();
  }

  void createDraft(ReplicaMode next, RocksMemory memory) throws IOException {
    var part = draft().resolveSibling(draft().getFileName() + ".part");
    Folders.delete(part);
    RecoveredReplica.create(part, next, folder.indexCopy(), memory, Instant.now());
    IndexMirrors.passOn(folder.index(), part);
    if (!(next instanceof ReplicaMode.Standalone)) {
      FirstMember.mark(part);
    }
    Files.move(part, draft(), StandardCopyOption.ATOMIC_MOVE);
    Folders.fsync(folder.root());
  }

  /** Puts the draft in the place of the old replica, if there is a draft. */
  void install() throws IOException {
    if (Files.exists(draft())) {
      new KeptReplicas(folder.index()).moveTo(draft());
      Folders.delete(folder.index());
      Files.move(draft(), folder.index(), StandardCopyOption.ATOMIC_MOVE);
      Folders.fsync(folder.root());
    }
  }

  /** Takes all steps. */
  void run(ReplicaMode next, RocksMemory memory) throws IOException {
    var _ = copyRows(memory);
    createDraft(next, memory);
    install();
  }
}
