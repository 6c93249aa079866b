package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.shard.DiskIdentity;
import ninebark.storagenode.shard.LocalDisks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the disks of a process. If its owner lists folders, only those become disks, and the
 * identity in each folder decides whether it is new. Numbers of disks matter only to a process that
 * keeps all its disks inside its data folder.
 *
 * @param layout the names of the AZs and nodes, and the numbers of disks if no folder is listed
 */
public record ListedDisks(DataFolder data, NinebarkConfig config, List<LocalDisks.Layout> layout) {
  private static final Logger LOG = LoggerFactory.getLogger(ListedDisks.class);

  /** A data folder, and the files that an interrupted creation of a disk leaves behind. */
  private static final Set<String> ALLOWED =
      Set.of(DiskFolders.SUBSTITUTE, "containers", "identity.new");

  /** Creates the disks of a first start. Existing disks keep their identities. */
  public List<DiskLocation> createAll() throws IOException, ConfigException {
    if (config.disks().isEmpty()) {
      return LocalDisks.create(
          data.root(), data.cluster(), layout, config.disk(), UUID::randomUUID);
    }
    DiskFolders.unlink(data, config, _ -> false);
    var all = new ArrayList<DiskLocation>();
    for (var link : DiskFolders.links(data).entrySet()) {
      if (LocalDisks.identity(link.getKey()).isEmpty()) {
        DiskFolders.refuse(DiskFolders.obstacle(config, link.getKey(), ALLOWED).stream().toList());
      }
      all.add(make(link.getValue()));
    }
    return all;
  }

  /** Returns the disks that come on top of the known ones, and creates them if necessary. */
  public List<DiskLocation> createNew(List<DiskLocation> known) throws IOException {
    if (config.disks().isEmpty()) {
      // A start that forgets to name the drives must not add folders of the system disk to them.
      return layout.isEmpty() || DiskFolders.hasDrives(data)
          ? List.of()
          : LocalDisks.extend(
              data.root(), data.cluster(), known, layout, config.disk(), UUID::randomUUID);
    }
    var knownIds = known.stream().map(DiskLocation::disk).toList();
    DiskFolders.unlink(
        data,
        config,
        found -> found.map(DiskIdentity::disk).filter(knownIds::contains).isPresent());
    var present =
        LocalDisks.findDisks(data.root(), data.cluster()).stream().map(DiskLocation::disk).toList();
    var missing =
        known.stream()
            .filter(disk -> !present.contains(disk.disk()) && !FirstFolder.isInside(data, disk))
            .toList();
    var identities = DiskFolders.identities(config);
    var links = DiskFolders.links(data);
    links
        .keySet()
        .retainAll(DiskFolders.responding(config).stream().map(DiskFolders::absolute).toList());
    var joining = new ArrayList<DiskLocation>();
    for (var link : links.entrySet()) {
      var folder = link.getKey();
      var identity = Optional.ofNullable(identities.get(folder));
      if (identity.filter(found -> knownIds.contains(found.disk())).isEmpty()) {
        var obstacle = identity.isPresent() ? obstacleOfDisk(folder) : obstacle(folder, missing);
        if (obstacle.isPresent()) {
          LOG.warn("no new disk is created: {}", obstacle.get());
        } else {
          joining.add(make(link.getValue()));
        }
      }
    }
    return joining;
  }

  /** An unknown disk that was never opened comes from an interrupted start, and so may join. */
  private static Optional<String> obstacleOfDisk(Path folder) {
    return LocalDisks.wasUsed(folder)
        ? Optional.of(
            folder + " holds a disk that was removed; delete the folder from 'disks', or empty it")
        : Optional.empty();
  }

  /** Returns the reason why a listed folder without an identity does not become a new disk. */
  private Optional<String> obstacle(Path folder, List<DiskLocation> missing) throws IOException {
    var drive = Drives.of(folder);
    if (missing.stream().anyMatch(disk -> disk.drive().folder().equals(drive.folder()))) {
      return Optional.of(
          folder
              + " is the place of an offline disk; mount its drive, or run 'ninebark disk replace'");
    }
    // The recorded folder of a missing disk may be outdated, and a storage node records none.
    if (!missing.isEmpty()
        && !drive.isMounted()
        && List.of("/", Drives.of(data.root()).mountPoint()).contains(drive.mountPoint())) {
      return Optional.of(folder + " has no drive, and may be the mount point of an offline disk");
    }
    return DiskFolders.obstacle(config, folder, ALLOWED);
  }

  private DiskLocation make(Path link) throws IOException {
    var az = link.getParent().getFileName().toString();
    // With fewer disks than before, the layout may lack the AZ of a link.
    var part =
        layout.stream().filter(one -> one.az().equals(az)).findFirst().orElse(layout.getFirst());
    return LocalDisks.make(
        link, data.cluster(), part, config.disk(), config.disks().size(), UUID::randomUUID);
  }
}
