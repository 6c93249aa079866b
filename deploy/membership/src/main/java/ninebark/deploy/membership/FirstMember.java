package ninebark.deploy.membership;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.metadata.Query;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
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
    Folders.fsync(index.toAbsolutePath().getParent());
  }

  public static boolean isMarked(Path index) {
    return Files.exists(index.resolve(MARK));
  }

  /** Removes the mark from a replica that has led its group, whose log now names the members. */
  public static void unmark(Path index) throws IOException {
    if (Files.deleteIfExists(index.resolve(MARK))) {
      Folders.fsync(index);
    }
  }

  /** Takes the steps that are left; none if the server is a member already. */
  public static void convert(DataFolder folder, NinebarkConfig config, MembershipFile file)
      throws IOException {
    var change = new ReplicaChange(folder, file.get().self());
    if (file.get().stage() == Membership.Stage.CONVERTING) {
      LOG.info("this server becomes the first machine of a cluster");
      Files.deleteIfExists(PinnedFolder.locate(folder.formerMember()));
      var disks = createReplica(change, config);
      file.update(now -> now.withDisks(disks, Set.of()).with(Membership.Stage.MEMBER));
    }
    change.install();
  }

  /** Creates the draft of the new replica, and returns the disks of the server. */
  private static List<DiskLocation> createReplica(ReplicaChange change, NinebarkConfig config)
      throws IOException {
    Folders.delete(change.draft());
    try (var memory = new RocksMemory(AvailableMemory.metadataCacheBytes(config))) {
      ClusterMap map;
      try (var index = change.openStandalone(memory)) {
        map =
            index
                .query(new Query.ReadClusterMap())
                .orElseThrow(
                    () -> new IOException(change.folder().index() + ": the index is empty"));
        var _ = index.finishUpgrade();
      }
      var _ = change.copyRows(memory);
      change.createDraft(change.founder(), memory);
      return change.self().has(ProcessRole.STORAGE) ? map.disks() : List.of();
    }
  }
}
