package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.file.PlatformFiles;

/**
 * A volume that is laid out as MinIO's users expect. Its folders are named after buckets, so the
 * server keeps all of its own files in the hidden folder {@code .ninebark}. That also leaves the
 * mode of the volume as it is.
 */
public record MinioVolume(Path root) {
  private static final String DATA = ".ninebark";

  /** Returns the volume of a data folder, if it is the hidden folder of one. */
  public static Optional<MinioVolume> around(Path dataFolder) {
    var folder = dataFolder.toAbsolutePath().normalize();
    return folder.endsWith(DATA)
        ? Optional.of(new MinioVolume(folder.getParent()))
        : Optional.empty();
  }

  /**
   * Returns the data folder in a folder that the user has named. An existing store is found in
   * either layout, so the profile may change between two starts.
   *
   * @param isPreferred true if a new store gets this layout
   * @throws IOException if a new store would lie beside files, which would not become objects
   */
  public static Path dataFolder(Path named, boolean isPreferred) throws IOException {
    var hidden = named.resolve(DATA);
    if (DataFolder.exists(named) || named.endsWith(DATA)) {
      return named;
    }
    if (DataFolder.exists(hidden)) {
      return hidden;
    }
    if (!isPreferred) {
      return named;
    }
    if (Files.isDirectory(named)) {
      new MinioVolume(named).refuseForeignFiles();
    }
    return hidden;
  }

  private void refuseForeignFiles() throws IOException {
    var allowed = new HashSet<>(List.of(DATA));
    for (var folder : folders()) {
      if (isEmpty(folder)) {
        allowed.add(folder.getFileName().toString());
      }
    }
    var found = DataFolder.foreignContent(root, allowed);
    if (found.isPresent()) {
      throw new IOException(
          ("volume %s: found %s, expected only empty folders, which become buckets. Files in a"
                  + " volume do not become objects; upload them after the start")
              .formatted(root, found.get()));
    }
  }

  /** Returns the folders that are neither hidden nor made by the platform. */
  public List<Path> folders() throws IOException {
    try (var entries = Files.list(root)) {
      return entries
          .filter(entry -> !PlatformFiles.contains(entry))
          .filter(entry -> !entry.getFileName().toString().startsWith("."))
          .filter(entry -> Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS))
          .sorted()
          .toList();
    }
  }

  /** Returns true if a folder and its subfolders contain no files. An unreadable folder may. */
  public static boolean isEmpty(Path folder) throws IOException {
    try (var entries = Files.newDirectoryStream(folder, entry -> !PlatformFiles.contains(entry))) {
      for (var entry : entries) {
        if (!Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS) || !isEmpty(entry)) {
          return false;
        }
      }
      return true;
    } catch (AccessDeniedException unreadable) {
      return false;
    }
  }
}
