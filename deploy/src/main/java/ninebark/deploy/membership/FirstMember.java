package ninebark.deploy.membership;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.metadata.Query;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexTransport;
import ninebark.metadata.raft.RaftIndex;
import ninebark.metadata.raft.RecoveredReplica;
import ninebark.metadata.raft.ReplicaMembership;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the index of a stopped single server into the first replica of a Raft group. No row is
 * copied: the new replica gets hard links to the files of the old replica.
 *
 * <p>Invariant: the old replica stays complete until the file {@code membership} says that the new
 * one is. So a start that is interrupted at any point can be repeated.
 */
public final class FirstMember {
  private static final Logger LOG = LoggerFactory.getLogger(FirstMember.class);

  /**
   * A file in the folder of a replica that must begin its group alone. It lies in that folder so
   * that it is lost with it: a replica without files must never begin an empty index.
   */
  private static final String MARK = "founder";

  private FirstMember() {}

  /** Marks a replica as the only initial member of its group. */
  public static void mark(Path index) throws IOException {
    Files.createDirectories(index);
    Folders.write(index.resolve(MARK), "");
    Folders.sync(index.toAbsolutePath().getParent());
  }

  public static boolean isMarked(Path index) {
    return Files.exists(index.resolve(MARK));
  }

  /** Removes the mark from a replica that has led its group, whose log now names the members. */
  public static void unmark(Path index) throws IOException {
    if (Files.deleteIfExists(index.resolve(MARK))) {
      Folders.sync(index);
    }
  }

  /** Takes the steps that are left; none if the server is a member already. */
  public static void convert(DataFolder folder, NinebarkConfig config, MembershipFile file)
      throws IOException {
    var draft = folder.root().resolve(DataFolder.INDEX + ".member");
    if (file.get().stage() == Membership.Stage.CONVERTING) {
      LOG.info("this server becomes the first machine of a cluster");
      var disks = createReplica(folder, config, file.get().self(), draft);
      file.update(now -> now.withDisks(disks, Set.of()).with(Membership.Stage.MEMBER));
    }
    if (Files.exists(draft)) {
      IndexMirrors.delete(folder.index(), LocalDisks.findDisks(folder.root(), folder.cluster()));
      Folders.delete(folder.index());
      Files.move(draft, folder.index(), StandardCopyOption.ATOMIC_MOVE);
      Folders.sync(folder.root());
    }
  }

  /** Creates the new replica in a folder, and returns the disks of the server. */
  private static List<DiskLocation> createReplica(
      DataFolder folder, NinebarkConfig config, Machine self, Path draft) throws IOException {
    var rows = folder.indexCopy();
    Folders.delete(draft);
    Folders.delete(rows);
    try (var memory = new RocksMemory(AvailableMemory.metadataCacheBytes(config))) {
      // This restores a replica that was lost since the server ran last.
      IndexMirrors.open(
              folder.index(), LocalDisks.findDisks(folder.root(), folder.cluster()), memory)
          .close();
      ClusterMap map;
      try (var index =
          RaftIndex.open(
              folder.index(),
              IndexLimits.DEFAULT,
              memory,
              InstantSource.system(),
              new SimpleMeterRegistry(),
              failure -> LOG.error("the index has failed", failure))) {
        map =
            index
                .query(new Query.ReadClusterMap())
                .orElseThrow(() -> new IOException(folder.index() + ": the index is empty"));
        var _ = index.finishUpgrade();
        index.copyRows(rows);
      }
      var group = new IndexGroup(folder.cluster(), List.of(self.replica()));
      RecoveredReplica.create(
          draft,
          new ReplicaMembership.InitialMember(
              group, self.name(), new IndexTransport.PlaintextOnLoopback()),
          rows,
          memory,
          Instant.now());
      mark(draft);
      return self.has(ProcessRole.STORAGE) ? map.disks() : List.of();
    }
  }
}
