package ninebark.metadata;

import java.time.Instant;

/**
 * Identity of a version that was written in another store and is replicated to this store.
 *
 * @param id the id that the other store assigned; {@link VersionId#NULL} if it had none
 * @param lastModified the time of the write
 * @param isReplica true for a copy that replication made. Clients may write to both stores, so it
 *     takes its place among the versions by its time. All others must be newer than the versions
 *     here.
 */
public record ImportedVersion(VersionId id, Instant lastModified, boolean isReplica) {
  /** A version that migrates. */
  public ImportedVersion(VersionId id, Instant lastModified) {
    this(id, lastModified, false);
  }
}
