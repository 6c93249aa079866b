package ninebark.deploy.status;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The result of one machine's last verification of its secret files and their shares. A member of a
 * cluster publishes it as JSON in the index. Disks are named by their incarnations, so an old
 * report never vouches for a new drive.
 *
 * @param hasDrives false if all disks are inside the data folder, so that none needs shares
 * @param keyVersionCount the versions of the root key that the machine had
 * @param threshold the number of shares that restore the root key; 0 if that key is not shared
 * @param holders the disks that have a share of each secret, with the names of their drives
 * @param exempt the disks that need no shares
 * @param dataDrive the drive of the data folder, if it is one of several drives with disks
 * @param fault the reason why a file in the data folder cannot be repaired
 */
public record ShareReport(
    boolean hasDrives,
    int keyVersionCount,
    int threshold,
    Map<UUID, String> holders,
    Set<UUID> exempt,
    Optional<String> dataDrive,
    Optional<String> fault) {
  /** The report of a machine that has verified nothing yet. */
  public static final ShareReport NONE =
      new ShareReport(true, 0, 0, Map.of(), Set.of(), Optional.empty(), Optional.empty());

  /** The name under which a single server reports, because its nodes are only names. */
  public static final String SINGLE_SERVER = "";

  public ShareReport {
    holders = Map.copyOf(holders);
    exempt = Set.copyOf(exempt);
  }

  /** Returns true if a disk has all that it needs while the root key has so many versions. */
  boolean covers(UUID incarnation, int versionCount) {
    return !hasDrives
        || exempt.contains(incarnation)
        || (holders.containsKey(incarnation) && keyVersionCount >= versionCount);
  }
}
