package ninebark.deploy.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import ninebark.storagenode.file.KeptFolders;
import ninebark.storagenode.file.StalledDevices;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link KeptFolders} of a machine, for its status. It lists the folders only when the disks
 * change or after a folder was kept, so that it wakes no drive. Threads: safe.
 */
final class KeptFolderList {
  private static final Logger LOG = LoggerFactory.getLogger(KeptFolderList.class);

  private final Supplier<Set<Path>> parents;
  private Set<Path> listed = Set.of();
  private List<Path> found = List.of();

  /**
   * @param parents returns the data folder and the folders of the disks that work
   */
  KeptFolderList(Supplier<Set<Path>> parents) {
    this.parents = parents;
  }

  /** Makes the next call list all folders again. */
  synchronized void forget() {
    listed = Set.of();
  }

  synchronized List<Path> get() {
    var now = parents.get();
    var next = new ArrayList<Path>();
    for (var parent : now) {
      var known = found.stream().filter(kept -> kept.getParent().equals(parent)).toList();
      try {
        if (!listed.contains(parent)) {
          next.addAll(StalledDevices.call(parent, () -> KeptFolders.in(parent)));
        } else if (!known.isEmpty()) {
          next.addAll(
              StalledDevices.call(parent, () -> known.stream().filter(Files::exists).toList()));
        }
      } catch (IOException offline) {
        LOG.debug("{}: cannot be listed", parent, offline);
      }
    }
    listed = now;
    found = next.stream().sorted().toList();
    return found;
  }
}
