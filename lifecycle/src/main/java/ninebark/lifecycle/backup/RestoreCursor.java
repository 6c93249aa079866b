package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.lifecycle.archive.Manifest;
import ninebark.metadata.Bucket;

/**
 * The progress of a restore in the index, so that the same command continues after a restart.
 *
 * <p>A restore is idempotent without it, but would look up every version that it has restored
 * before, which takes hours for a billion. The cursor stops at the first problem, so that a
 * repeated restore tries that version again and names it again. Threads: one.
 */
final class RestoreCursor {
  private static final int VERSIONS_PER_SAVE = 10_000;

  private final BackupState state;
  private final String restore;
  private final Transcript transcript;
  private final Map<String, Position> positions = new HashMap<>();
  private final Set<String> kmsKeys = new HashSet<>();
  private final long earlierProblemCount;

  /** The first key of a bucket that is not finished, and the number of versions before it. */
  record Position(String key, long versionCount) {}

  /**
   * @param restore identifies the restore point and the arguments
   * @param positions by the {@link #nameOf names} of the buckets; small buckets have none
   * @param kmsKeys the ARNs of the KMS keys that the restored versions need
   */
  record Saved(String restore, Map<String, Position> positions, Set<String> kmsKeys) {}

  RestoreCursor(BackupState state, Manifest manifest, RestoreRequest request, Transcript transcript)
      throws IOException {
    this.state = state;
    this.transcript = transcript;
    restore = manifest.digest() + " " + request.scope().prefix() + " " + request.overwrites();
    earlierProblemCount = transcript.problemCount();
    state
        .restoring()
        .filter(saved -> saved.restore.equals(restore))
        .ifPresent(saved -> {
          positions.putAll(saved.positions);
          kmsKeys.addAll(saved.kmsKeys);
        });
  }

  /** Returns the KMS keys so far, to which the restore adds. */
  Set<String> kmsKeys() {
    return kmsKeys;
  }

  /**
   * Identifies a bucket of this store during one hold. After the hold, rules may have deleted
   * versions before the cursor.
   */
  static String nameOf(Bucket bucket, SourceOrder order) {
    return bucket.id().value() + " " + order.heldSince();
  }

  Optional<Position> position(String bucket) {
    return Optional.ofNullable(positions.get(bucket));
  }

  /** Returns true if enough versions of a bucket have been restored since the last save. */
  boolean isDue(String bucket, long versionCount) {
    return versionCount
        >= position(bucket).map(Position::versionCount).orElse(0L) + VERSIONS_PER_SAVE;
  }

  /** Notes that all keys before a position are committed. */
  void advance(String bucket, Position next) throws IOException {
    positions.put(bucket, next);
    if (transcript.problemCount() == earlierProblemCount) {
      state.save(new Saved(restore, positions, kmsKeys));
    }
  }

  /** Makes the next restore look at all versions again, some of which may be gone by then. */
  void finish() throws IOException {
    if (!positions.isEmpty()) {
      state.endRestoring();
    }
  }
}
