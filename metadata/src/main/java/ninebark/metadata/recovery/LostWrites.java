package ninebark.metadata.recovery;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.metadata.state.PartitionState;
import ninebark.metadata.state.QueryEvaluator;

/**
 * Compares the rows of a {@linkplain ninebark.metadata.raft.revert.KeptReplicas kept replica} with
 * the running index, and changes neither. It reads both in pages, and looks up only what differs.
 *
 * <p>Buckets are matched by name, because the index may have given a lost id to a new bucket.
 */
public final class LostWrites {
  private static final int PAGE = 1_000;

  private final QueryEvaluator kept;
  private final PartitionBounds range;
  private final Index index;

  /** The ways in which a version may differ. */
  public enum Difference {
    /** Only the kept replica has it. */
    MISSING,
    /** The index has other bytes under its id. */
    DIFFERENT,
    /** The index has other tags, grants or locks for it. */
    METADATA,
    /** Only the index has it, although it is older than the kept replica's last change. */
    UNDELETED
  }

  /** Receives the differences. */
  public interface Receiver {
    /**
     * @param bucket as the kept replica has it
     */
    void version(Difference difference, Bucket bucket, VersionState version) throws IOException;

    /** Receives a bucket or an identity whose settings differ, or that the index lacks. */
    void settings(String subject);
  }

  public LostWrites(Rows rows, Index index) {
    kept = new QueryEvaluator(rows);
    range = PartitionState.boundsOf(rows);
    this.index = index;
  }

  /** Executes a query on the kept rows. */
  public <R> R query(Query<R> query) {
    return kept.evaluate(query);
  }

  public void compare(Receiver receiver) throws IOException {
    boolean isRoot = range.number() == 0;
    for (var bucket : AllBuckets.byId(this::query)) {
      if (!bucket.name().equals(SnapshotNames.BUCKET)) {
        var now = index.query(new Query.FindBucket(bucket.name()));
        if (isRoot
            && (now.isEmpty()
                || !settings(this::query, bucket).equals(settings(index::query, now.get())))) {
          receiver.settings("bucket " + bucket.name());
        }
        if (range.has(bucket.id())) {
          compare(bucket, now.map(found -> new Side(index::query, found.id())), receiver);
        }
      }
    }
    if (isRoot) {
      var now = identities(index::query);
      identities(this::query)
          .forEach((name, document) -> {
            if (!document.equals(now.getOrDefault(name, Optional.empty()))) {
              receiver.settings("identity " + name);
            }
          });
    }
  }

  private static List<Object> settings(Query.Lookups<IOException> rows, Bucket bucket)
      throws IOException {
    var documents = new HashMap<DocumentName, Optional<String>>();
    for (var name : bucket.documents()) {
      documents.put(name, rows.query(new Query.ReadDocument(bucket.id(), name)));
    }
    documents.remove(DocumentName.HELD);
    return List.of(bucket.versioning(), bucket.lock(), bucket.quota(), documents);
  }

  private static Map<String, Optional<String>> identities(Query.Lookups<IOException> rows)
      throws IOException {
    var documents = new TreeMap<String, Optional<String>>();
    long epoch = 0;
    Query.IdentityChanges page;
    do {
      page = rows.query(new Query.ListIdentityChanges(epoch, PAGE));
      for (var change : page.changes()) {
        documents.put(change.name(), change.document());
        epoch = change.epoch();
      }
    } while (page.hasMore());
    return documents;
  }

  private void compare(Bucket bucket, Optional<Side> now, Receiver receiver) throws IOException {
    var old = new Side(this::query, bucket.id());
    walk(
        bucket,
        old,
        now,
        (version, other) -> {
          var difference =
              other.isEmpty() ? Optional.of(Difference.MISSING) : difference(version, other.get());
          if (difference.isPresent()) {
            receiver.version(difference.get(), bucket, version);
          }
        });
    if (now.isPresent()) {
      long lastChange = query(new Query.ReadClock()).millis();
      walk(
          bucket,
          now.get(),
          Optional.of(old),
          (version, other) -> {
            if (other.isEmpty() && version.lastModified().toEpochMilli() <= lastChange) {
              receiver.version(Difference.UNDELETED, bucket, version);
            }
          });
    }
  }

  private static Optional<Difference> difference(VersionState old, VersionState now) {
    if (!old.object().map(ObjectInfo::etag).equals(now.object().map(ObjectInfo::etag))) {
      return Optional.of(Difference.DIFFERENT);
    }
    Function<ObjectInfo, List<Object>> metadata =
        info ->
            List.of(
                info.headers(), info.tags(), info.grants(), info.lock(), info.annotationCount());
    return Optional.of(Difference.METADATA)
        .filter(_ -> !old.object().map(metadata).equals(now.object().map(metadata)));
  }

  /** A bucket in the kept rows, or in the index. */
  private record Side(Query.Lookups<IOException> rows, BucketId bucket) {
    VersionState.Page page(Optional<VersionListing.Position> after) throws IOException {
      return rows.query(new Query.ListVersionStates(bucket, after, PAGE));
    }

    Optional<VersionState> find(VersionState version) throws IOException {
      var head =
          new Query.HeadObject(bucket, version.key(), new VersionSelector.Exactly(version.id()));
      return VersionState.of(version.key(), rows.query(head));
    }
  }

  private interface Pair {
    void visit(VersionState version, Optional<VersionState> other) throws IOException;
  }

  /** Visits the versions of one side in the kept range, each with its match on the other side. */
  private void walk(Bucket bucket, Side side, Optional<Side> other, Pair pair) throws IOException {
    var after = start(bucket);
    do {
      var page = side.page(after);
      var nearby = new HashMap<Query.VersionName, VersionState>();
      if (other.isPresent()) {
        var afterKey = after.map(at -> new VersionListing.Position(at.key(), Optional.empty()));
        other.get().page(afterKey).versions().forEach(each -> nearby.put(each.name(), each));
      }
      for (var version : page.versions()) {
        var position = new KeyPosition(bucket.id(), version.key());
        if (range.next().filter(next -> position.compareTo(next.from()) >= 0).isPresent()) {
          return;
        }
        if (range.contains(position)) {
          var match = Optional.ofNullable(nearby.get(version.name()));
          pair.visit(
              version, match.isPresent() || other.isEmpty() ? match : other.get().find(version));
        }
      }
      after = page.resumeAfter();
    } while (after.isPresent());
  }

  /** Returns a position shortly before the kept range, because a listing begins after a key. */
  private Optional<VersionListing.Position> start(Bucket bucket) {
    return range
        .own()
        .map(Partition::from)
        .filter(from -> from.bucket().equals(bucket.id()))
        .map(from -> from.key().value())
        .map(key -> key.substring(0, key.offsetByCodePoints(key.length(), -1)))
        .filter(key -> !key.isEmpty())
        .map(key -> new VersionListing.Position(key, Optional.empty()));
  }
}
