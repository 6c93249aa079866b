package ninebark.metadata.state;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Tombstone;
import ninebark.metadata.VersionId;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/** The rows of {@link Tombstone}s. Buckets that exchange no versions with other sites have none. */
final class Tombstones {
  /** Maximum rows that one command reads, so that every log entry is applied quickly. */
  private static final int MAX_ROWS = 2_000;

  private Tombstones() {}

  /** Records that the current command removes a version, if another site may have it. */
  static void add(Batch batch, Bucket bucket, ObjectKey key, StoredVersion version) {
    boolean isExpired = batch.command().filter(Command.Expire.class::isInstance).isPresent();
    if (bucket.isReplicated() || (isExpired && mayBeReplica(version))) {
      var modified = Instant.ofEpochMilli(version.modifiedMillis());
      var at = RowKeys.versionId(RowKeys.object(bucket.id(), key), version.id());
      var cause =
          isExpired
              ? Tombstone.Cause.EXPIRY
              : isBypass(batch) ? Tombstone.Cause.BYPASS : Tombstone.Cause.DELETION;
      var tombstone = new Tombstone(key, version.id(), modified, batch.now(), cause);
      batch.rows().put(Family.TOMBSTONES, at, RecordRow.TOMBSTONE.encode(at, tombstone));
    }
  }

  /** Returns true if the current command is a deletion that may bypass a governance retention. */
  static boolean isBypass(Batch batch) {
    return batch
        .command()
        .filter(each -> each instanceof Command.DeleteObject delete && delete.bypassGovernance())
        .isPresent();
  }

  private static boolean mayBeReplica(StoredVersion version) {
    return switch (version) {
      case StoredVersion.ObjectVersion object -> object.row().headers().contains(Header.REPLICA);
      case StoredVersion.DeleteMarker marker ->
          !marker.id().equals(VersionId.NULL)
              && !VersionId.containsNumber(marker.id(), marker.number());
    };
  }

  static Tombstone.Page page(Rows rows, Query.ListTombstones list) {
    var all = RowKeys.bucketPrefix(list.bucket());
    var from =
        list.after()
            .map(after -> {
              var key = after.key().getBytes(StandardCharsets.UTF_8);
              var object = RowKeys.object(list.bucket(), key);
              return after
                  .version()
                  .map(id -> RowKeys.justAfter(RowKeys.versionId(object, id)))
                  .orElse(object);
            })
            .orElse(all);
    var found = rows.first(list.limit(), Family.TOMBSTONES, from, RowKeys.after(all));
    var page =
        new Tombstone.Page(found.stream().map(Tombstones::decode).toList(), Optional.empty());
    return found.isEmpty() || found.size() < list.limit() ? page : page.continued();
  }

  /** Removes old tombstones, and those of deleted buckets. */
  static Reply.ForgetTombstones forget(Batch batch, Command.ForgetTombstones forget) {
    var from =
        forget
            .after()
            .map(last -> RowKeys.versionId(RowKeys.object(last.bucket(), last.key()), last.id()))
            .map(RowKeys::justAfter)
            .orElse(new byte[0]);
    var found = batch.rows().first(MAX_ROWS, Family.TOMBSTONES, from, RowKeys.after(new byte[0]));
    var last = Optional.<Tombstone.Position>empty();
    for (var row : found) {
      var tombstone = decode(row);
      var bucket = new BucketId(RowKeys.idOf(row.key()));
      if (tombstone.removed().toEpochMilli() <= forget.beforeMillis()
          || batch.bucket(bucket).isEmpty()) {
        batch.rows().delete(Family.TOMBSTONES, row.key());
      }
      last = Optional.of(new Tombstone.Position(bucket, tombstone.key(), tombstone.id()));
    }
    return new Reply.ForgetTombstones(last.filter(_ -> found.size() == MAX_ROWS));
  }

  private static Tombstone decode(Row row) {
    return RecordRow.TOMBSTONE.decode(row.key(), row.value());
  }
}
