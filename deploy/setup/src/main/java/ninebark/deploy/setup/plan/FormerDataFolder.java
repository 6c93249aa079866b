package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.revert.KeptReplicas;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Damage;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.KeptFolders;
import ninebark.storagenode.file.KeptFolders.Kind;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A data folder on a disk that an earlier start has used. It holds the whole root key, so it should
 * not stay, but only what the present data folder provably supersedes is deleted.
 */
record FormerDataFolder(Path former, DataFolder data) {
  private static final Logger LOG = LoggerFactory.getLogger(FormerDataFolder.class);

  void retire() throws IOException {
    var reason = reasonToKeep();
    if (reason.isPresent()) {
      if (reason.get() == Kind.HISTORY) {
        data.requestHold();
      }
      LOG.warn(
          "{} has more than the present data folder, and is kept as {}",
          former,
          KeptFolders.keep(former, reason.get()));
      return;
    }
    var disk = former.getParent();
    for (var kept : KeptFolders.in(former)) {
      // A move of the data folder has copied these.
      if (Files.notExists(data.root().resolve(kept.getFileName()))) {
        var _ = KeptFolders.keep(kept, Kind.of(kept).orElseThrow(), disk);
      }
    }
    var audit = former.resolve(data.audit().getFileName());
    if (!areContinued(files(audit))) {
      LOG.info(
          "the audit log in {} is kept as {}",
          former,
          KeptFolders.keep(audit, Kind.AUDIT_LOG, disk));
    }
    Folders.delete(former);
  }

  private Optional<Kind> reasonToKeep() throws IOException {
    if ((DataFolder.exists(former) && !areContinued(List.of(former.resolve("FORMAT"))))
        || !areContinued(RootKey.filesIn(former))) {
      return Optional.of(Kind.OTHER_STORE);
    }
    var index = former.resolve(DataFolder.INDEX);
    boolean hasMore =
        (IndexFolder.hasLog(index) && !IndexMirrors.supersedes(data.index(), index))
            || new KeptReplicas(index).list().size() > new KeptReplicas(data.index()).list().size();
    return Optional.of(Kind.HISTORY).filter(_ -> hasMore);
  }

  /**
   * Returns true if each file is the beginning of the file with its name in the data folder. A file
   * that cannot be read is not, so its folder is kept, and {@code status} names it.
   */
  private boolean areContinued(List<Path> files) throws IOException {
    for (var file : files) {
      var result =
          Damage.readIfSound(
              () -> isContinued(file),
              damage -> LOG.warn("{}: cannot be compared: {}", file, Failures.describe(damage)));
      if (!result.orElse(false)) {
        return false;
      }
    }
    return true;
  }

  private boolean isContinued(Path file) throws IOException {
    var present = data.root().resolve(former.relativize(file));
    long firstDifference = Files.exists(present) ? Files.mismatch(file, present) : 0;
    return firstDifference < 0 || firstDifference >= Files.size(file);
  }

  private static List<Path> files(Path folder) throws IOException {
    if (Files.notExists(folder)) {
      return List.of();
    }
    return Folders.list(folder).stream().filter(Files::isRegularFile).toList();
  }
}
