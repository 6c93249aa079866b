package ninebark.deploy.status;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.storagenode.text.Phrase;

/**
 * The state of the encryption keys.
 *
 * @param hasBackup true if the root key was copied elsewhere
 * @param isSaved true if the next start of this process finds the newest version of the root key
 * @param serviceFault why the key service does not decrypt the root key, and for how long the store
 *     can do without
 * @param deletions descriptions of the KMS keys that will be destroyed
 * @param isBackupDue true if the store holds data, and its owner has had time to copy the key
 * @param versionCount the versions of the root key that this process has
 * @param shares the reports by machine, of those with disks and keys
 */
public record KeyStatus(
    boolean hasBackup,
    boolean isSaved,
    Optional<String> serviceFault,
    List<Phrase> deletions,
    boolean isBackupDue,
    int versionCount,
    Map<String, ShareReport> shares) {
  static final KeyStatus OK =
      new KeyStatus(true, true, Optional.empty(), List.of(), false, 1, Map.of());

  public KeyStatus {
    deletions = List.copyOf(deletions);
    shares = Map.copyOf(shares);
  }
}
