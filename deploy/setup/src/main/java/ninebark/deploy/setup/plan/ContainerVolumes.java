package ninebark.deploy.setup.plan;

import com.google.re2j.Pattern;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import ninebark.storagenode.file.Drives;

/**
 * The volumes that a user has mounted into a container. Data anywhere else is lost when the
 * container is replaced.
 *
 * @param workingFolder the absolute folder in which relative names begin
 */
public record ContainerVolumes(List<Drives.Mount> mounts, Path workingFolder) {
  /** The places at which set-ups for Bitnami's and MinIO's images mount their volume. */
  private static final List<Path> USUAL = List.of(Path.of("/bitnami/minio/data"), Path.of("/data"));

  /** The working folder of the image, and the data folder in its configuration. */
  private static final Path OF_IMAGE = Path.of("/var/lib/ninebark");

  /** An engine creates a volume with a random name for each that the image declares. */
  private static final Pattern ANONYMOUS = Pattern.compile(".*/volumes/[0-9a-f]{64}(?:/_data)?");

  /** Returns true if a folder lies in a volume that the user has mounted. */
  public boolean contain(Path folder) {
    var absolute = workingFolder.resolve(folder).normalize();
    // Of two mounts at one place, the later hides the earlier.
    return mounts.reversed().stream()
        .filter(mount -> absolute.startsWith(mount.mountPoint()))
        .max(Comparator.comparingInt(mount -> mount.mountPoint().length()))
        .filter(mount -> !mount.mountPoint().equals("/"))
        .filter(mount -> !ANONYMOUS.matcher(mount.root()).matches())
        .isPresent();
  }

  /**
   * Returns the folder for the data. A new store that would lie outside the volumes only because of
   * the image's defaults goes into the volume that its user has mounted instead.
   *
   * @param configured the folder of the options or the configuration
   * @param isNamed true if an option has named the folder
   */
  public Path choose(Path configured, boolean isNamed) {
    // The profiles also run outside the image, where a mounted /data has nothing to do with them.
    var absolute = workingFolder.resolve(configured);
    if (!absolute.startsWith(OF_IMAGE) || contain(absolute) || DataFolder.exists(absolute)) {
      return configured;
    }
    // Other images have the working folder /, for which relative names are written.
    var candidates = isNamed ? List.of(Path.of("/").resolve(configured).normalize()) : USUAL;
    return candidates.stream().filter(this::contain).findFirst().orElse(configured);
  }
}
