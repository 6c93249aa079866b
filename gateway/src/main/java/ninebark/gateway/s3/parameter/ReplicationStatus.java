package ninebark.gateway.s3.parameter;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.gateway.s3.backend.Backend;
import ninebark.metadata.Bucket;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.SettingTimes;

/** Finds out whether an object was replicated to the targets that its bucket's rules name. */
public final class ReplicationStatus {
  public static final String HEADER = "x-amz-replication-status";

  /** The value for objects that a source has replicated to this store. It is stored with them. */
  public static final String REPLICA = "REPLICA";

  private static final String PENDING = "PENDING";
  private static final String COMPLETED = "COMPLETED";

  private ReplicationStatus() {}

  /** Returns true if a source has replicated the object to this store. */
  public static boolean isReplica(ObjectInfo object) {
    return object.headers().contains(new Header(HEADER, REPLICA));
  }

  /**
   * Returns the value of the header for an object that was written here; empty without a rule, and
   * if the value is stored with the object.
   */
  public static Optional<String> of(Backend backend, Bucket bucket, ObjectInfo object)
      throws IOException {
    if (!bucket.isReplicated()
        || object.headers().stream().anyMatch(header -> header.name().equals(HEADER))) {
      return Optional.empty();
    }
    var rules = backend.documents().find(bucket, ReplicationDocument.KIND);
    var feed = backend.query(new Query.FindFeed(bucket.id(), object.key()));
    if (rules.isEmpty() || feed.isEmpty()) {
      return Optional.empty();
    }
    var selecting =
        feed.get().positions().keySet().stream()
            .flatMap(arn -> rules.get().ruleFor(arn, object.key().value(), object.tags()).stream())
            .toList();
    boolean isOld =
        !selecting.stream().allMatch(Rule::copiesExisting)
            && isOlderThanRules(backend, bucket, object);
    var slowest =
        selecting.stream()
            .filter(rule -> rule.copiesExisting() || !isOld)
            .mapToLong(rule -> feed.get().positions().get(rule.destination()))
            .min();
    if (slowest.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        hasArrived(backend, feed.get(), slowest.getAsLong(), object) ? COMPLETED : PENDING);
  }

  private static boolean isOlderThanRules(Backend backend, Bucket bucket, ObjectInfo object)
      throws IOException {
    var times =
        SettingTimes.parse(
            backend.query(new Query.ReadDocument(bucket.id(), SettingTimes.DOCUMENT)));
    return object.lastModified().isBefore(times.of(ReplicationDocument.KIND.name().kind()));
  }

  private static boolean hasArrived(
      Backend backend, ChangeFeed feed, long position, ObjectInfo object) throws IOException {
    if (position == ChangeFeed.NOTHING) {
      return false;
    }
    return position == feed.last()
        || backend
            .query(new Query.ListChanges(feed.partition(), feed.bucket().id(), position, 1))
            .stream()
            .allMatch(oldest -> object.lastModified().isBefore(oldest.time()));
  }
}
