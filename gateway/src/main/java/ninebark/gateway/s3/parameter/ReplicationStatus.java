package ninebark.gateway.s3.parameter;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.s3.backend.Backend;
import ninebark.metadata.Bucket;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.ReplicationMark;

/**
 * The replication status of a version, as S3 shows it. COMPLETED and FAILED are stored facts. Only
 * PENDING is computed, from the cursors of the targets.
 */
public final class ReplicationStatus {
  public static final String HEADER = ReplicationMark.HEADER;

  /** The value for objects that a source has replicated to this store. It is stored with them. */
  public static final String REPLICA = Header.REPLICA.value();

  private static final String PENDING = "PENDING";
  private static final String COMPLETED = "COMPLETED";

  private ReplicationStatus() {}

  /** Returns true if a source has replicated the object to this store. */
  public static boolean isReplica(ObjectInfo object) {
    return object.headers().contains(Header.REPLICA);
  }

  /**
   * Returns PENDING or COMPLETED. Returns nothing for a version that is not replicated, and if
   * {@link Header#shown} has its status.
   */
  public static Optional<String> of(Backend backend, Bucket bucket, ObjectInfo object)
      throws IOException {
    if (!bucket.isReplicated() || isReplica(object)) {
      return Optional.empty();
    }
    var marks = ReplicationMark.all(object.headers());
    var rules = backend.documents().find(bucket, ReplicationDocument.KIND);
    var feed = backend.query(new Query.FindFeed(bucket.id(), object.key()));
    if (rules.isEmpty() || feed.isEmpty() || marks.stream().anyMatch(ReplicationMark::hasFailed)) {
      return Optional.empty();
    }
    boolean isConfirmed = false;
    for (var cursor : feed.get().positions().entrySet()) {
      var rule = rules.get().ruleFor(cursor.getKey(), object.key().value(), object.tags());
      boolean hasMark = marks.stream().anyMatch(mark -> mark.target().equals(cursor.getKey()));
      // A target that is resynced may be a new one at the same address.
      if (rule.isPresent()
          && (cursor.getValue() == ChangeFeed.NOTHING
              || (!hasMark
                  && (rule.get().copiesExisting()
                      || waits(backend, feed.get(), cursor.getValue(), object))))) {
        return Optional.of(PENDING);
      }
      isConfirmed |= hasMark;
    }
    return isConfirmed ? Optional.of(COMPLETED) : Optional.empty();
  }

  /** Returns true if the feed may still have the version for a target. */
  private static boolean waits(Backend backend, ChangeFeed feed, long cursor, ObjectInfo object)
      throws IOException {
    if (cursor < feed.removed() || cursor == feed.last()) {
      return cursor < feed.removed();
    }
    // If the cursor has moved meanwhile, the target has confirmed the version since it was read.
    return backend
        .query(new Query.ListChanges(feed.partition(), feed.bucket().id(), cursor, 1))
        .stream()
        .allMatch(oldest ->
            oldest.sequence() > cursor + 1 || !object.lastModified().isBefore(oldest.time()));
  }
}
