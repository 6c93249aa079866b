package ninebark.metadata.lifecycle;

import java.time.Instant;
import java.util.Optional;
import ninebark.metadata.Bucket;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.VersionId;

/**
 * An action of a lifecycle rule that has taken effect, for the bucket's access log.
 *
 * @param version the version that was removed or moved; empty for an upload
 * @param marker the delete marker that was added instead of removing the version
 * @param bytes length of the version
 */
public record ExecutedAction(
    Bucket bucket,
    ObjectKey key,
    DueAction.Action action,
    Optional<VersionId> version,
    Optional<VersionId> marker,
    long bytes,
    Instant time) {}
