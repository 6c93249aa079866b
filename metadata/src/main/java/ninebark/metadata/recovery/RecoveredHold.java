package ninebark.metadata.recovery;

import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.HeldBucket;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.snapshot.SnapshotNames;

/**
 * Places the {@link RestoreHold} on an index that was recovered from a snapshot or a mirror, and
 * records how new each bucket is, so that a backup or a tier adds only what is newer.
 */
public final class RecoveredHold {
  private RecoveredHold() {}

  /**
   * Holds the store and all its buckets. It must run before any write is replayed, because it reads
   * the positions of the change feeds.
   *
   * @param complete the index has all changes before this time
   * @param now clients write after this time
   */
  public static void place(Index index, Instant complete, Instant now) throws IOException {
    var hold = new RestoreHold(index);
    // The snapshot may be of a store that was on hold, and what that hold knew is outdated.
    hold.forgetSources();
    hold.place(RestoreHold.Scope.DISKS);
    long lastBucket = index.query(new Query.ReadLastBucket());
    for (var bucket : AllBuckets.byId(index::query)) {
      if (!bucket.name().equals(SnapshotNames.BUCKET)) {
        Map<Long, Long> changes =
            index.query(new Query.FindFeeds(bucket.id())).stream()
                .collect(Collectors.toMap(ChangeFeed::partition, ChangeFeed::last, Math::min));
        var position = new HeldBucket.Position(changes, complete);
        var origin =
            new HeldBucket.Origin(
                bucket.id(), Optional.of(bucket.created()), bucket.epoch(), position, position);
        hold.hold(bucket.id(), new HeldBucket(now, Optional.of(origin)));
      }
    }
    hold.setLastBucket(lastBucket);
    hold.setIdentityEpoch(index.query(new Query.ReadAccessState(Optional.empty())).identityEpoch());
  }
}
