package ninebark.metadata;

import java.time.Instant;
import java.util.Optional;
import ninebark.storagenode.record.Since;

/**
 * Identity of a version that was written in another store and is replicated to this store.
 *
 * @param id the id that the other store assigned; {@link VersionId#NULL} if it had none
 * @param lastModified the time of the write
 * @param isReplica true for a copy that replication made. Clients may write to both stores, so it
 *     takes its place among the versions by its time. All others must be newer than the versions
 *     here.
 * @param place overrides the time of a replicated version. A restore sets it, because it knows the
 *     order of the versions, which their times do not show after a wrong clock
 */
public record ImportedVersion(
    VersionId id, Instant lastModified, boolean isReplica, @Since(2) Optional<Place> place) {
  /**
   * A position among the versions of a key.
   *
   * @param above the next older version, which must exist; empty to become the oldest version
   */
  public record Place(Optional<VersionId> above) {}

  /** A version that takes its place by its time. */
  public ImportedVersion(VersionId id, Instant lastModified, boolean isReplica) {
    this(id, lastModified, isReplica, Optional.empty());
  }

  /** A version that migrates. */
  public ImportedVersion(VersionId id, Instant lastModified) {
    this(id, lastModified, false);
  }
}
