package ninebark.deploy.status;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.file.KeptFolders;

/**
 * The state of the folders of this machine, beside that of its disks.
 *
 * @param failed the configured data folder if the server had to use another folder
 * @param awaited the drives for which all changes of the index wait, as text
 * @param kept see {@link KeptFolders}
 */
public record OwnFolders(Optional<Path> failed, Optional<String> awaited, List<Path> kept) {
  static final OwnFolders OK = new OwnFolders(Optional.empty(), Optional.empty(), List.of());

  List<Finding> findings() {
    var found = new ArrayList<Finding>();
    failed.map(FindingText.DATA_FOLDER_UNUSABLE::with).ifPresent(found::add);
    awaited.map(FindingText.INDEX_WAITS_FOR_DRIVES::with).ifPresent(found::add);
    for (var folder : kept) {
      var text =
          switch (KeptFolders.Kind.of(folder).orElseThrow()) {
            case HISTORY -> FindingText.OTHER_HISTORY_KEPT;
            case OTHER_STORE -> FindingText.OTHER_STORE_KEPT;
            case AUDIT_LOG -> FindingText.AUDIT_LOG_KEPT;
          };
      found.add(text.with(folder));
    }
    return found;
  }
}
