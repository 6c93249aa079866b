package ninebark.metadata.state;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import ninebark.metadata.BucketId;
import ninebark.metadata.Content;
import ninebark.metadata.LifecycleCandidatePage;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.VersionListing;
import ninebark.metadata.rows.RowKeys;

/** The partitions that a query concerns. Keys are those of rows in OBJECTS. */
public sealed interface QueryScope {
  /** The root partition, which has the root state. */
  record Root() implements QueryScope {}

  /** The partition with this key. */
  @SuppressWarnings("ArrayRecordComponent")
  record At(byte[] key) implements QueryScope {}

  /** The partitions with keys of this range, one after the other. */
  @SuppressWarnings("ArrayRecordComponent")
  record Range(byte[] from, byte[] until) implements QueryScope {}

  /** All partitions. */
  record All() implements QueryScope {}

  /** One of {@link ninebark.metadata.Index#partitions}, which the caller chooses. */
  record Chosen() implements QueryScope {}

  static QueryScope of(Query<?> query) {
    return switch (query) {
      case Query.OfRoot<?> _, Query.OfReplica<?> _ -> new Root();
      case Query.MeasureHeader _,
          Query.ListGarbage _,
          Query.ListFeeds _,
          Query.FindPacks _,
          Query.ListQueuedPacks _,
          Query.ListDueVersions _ ->
          new Chosen();
      case Query.HeadObject(var bucket, var key, var _) -> at(bucket, key);
      case Query.ReadObject(var bucket, var key, var _) -> at(bucket, key);
      case Query.ReadVersions(var bucket, var versions) -> at(bucket, versions.getFirst().key());
      case Query.ReadBodies read -> at(read.bucket(), read.versions().getFirst().key());
      case Query.ReadReferences read -> at(read.bucket(), read.versions().getFirst().key());
      case Query.ReadAnnotation(var bucket, var key, var _, var _) -> at(bucket, key);
      case Query.ListAnnotations list -> at(list.bucket(), list.key());
      case Query.FindUpload(var bucket, var key, var _) -> at(bucket, key);
      case Query.FindCompletedUpload(var bucket, var key, var _) -> at(bucket, key);
      case Query.ListParts list -> at(list.bucket(), list.key());
      case Query.FindFeed(var bucket, var key) -> at(bucket, key);
      case Query.ListStoredParts list -> at(list.content());
      case Query.ReadParts read -> at(read.content());
      case Query.ReadSlice read -> at(read.content());
      case Query.ReadPart read -> at(read.content());
      case Query.ListObjects list -> range(list.bucket(), list.prefix(), list.after());
      case Query.ListUploads list -> range(list.bucket(), list.prefix(), list.afterKey());
      case Query.ListVersions list ->
          range(
              list.bucket(),
              list.prefix(),
              list.after().map(VersionListing.Position::key).orElse(""));
      case Query.ListVersionStates(var bucket, var after, _) ->
          range(bucket, "", after.map(VersionListing.Position::key).orElse(""));
      case Query.ListTombstones(var bucket, var after, _) ->
          range(bucket, "", after.map(VersionListing.Position::key).orElse(""));
      case Query.ListChangedObjects list ->
          range(
              list.bucket(),
              list.prefix(),
              list.after().map(VersionListing.Position::key).orElse(""));
      case Query.ListLifecycleCandidates list ->
          range(
              list.bucket(),
              list.prefix(),
              list.after()
                  .map(LifecycleCandidatePage.Position::key)
                  .map(ObjectKey::value)
                  .orElse(""));
      case Query.OfAllPartitions<?> _ -> new All();
    };
  }

  private static QueryScope at(Content.Parts parts) {
    return at(parts.object().bucket(), parts.object().key());
  }

  private static QueryScope at(BucketId bucket, ObjectKey key) {
    return new At(RowKeys.object(bucket, key));
  }

  private static QueryScope range(BucketId bucket, String prefix, String after) {
    var first = prefix.getBytes(StandardCharsets.UTF_8);
    var behind = after.getBytes(StandardCharsets.UTF_8);
    var from = Arrays.compareUnsigned(behind, first) > 0 ? behind : first;
    return new Range(
        RowKeys.objectPrefix(bucket, from), RowKeys.after(RowKeys.objectPrefix(bucket, first)));
  }
}
