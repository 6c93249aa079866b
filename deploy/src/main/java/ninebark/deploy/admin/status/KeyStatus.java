package ninebark.deploy.admin.status;

import java.util.List;
import java.util.Optional;

/**
 * The state of the encryption keys.
 *
 * @param hasBackup true if the root key was copied elsewhere
 * @param isSaved true if the next start of this process finds the newest version of the root key
 * @param serviceFault why the key service does not decrypt the root key, and for how long the store
 *     can do without
 * @param deletions descriptions of the KMS keys that will be destroyed
 */
public record KeyStatus(
    boolean hasBackup, boolean isSaved, Optional<String> serviceFault, List<String> deletions) {
  static final KeyStatus OK = new KeyStatus(true, true, Optional.empty(), List.of());

  public KeyStatus {
    deletions = List.copyOf(deletions);
  }
}
