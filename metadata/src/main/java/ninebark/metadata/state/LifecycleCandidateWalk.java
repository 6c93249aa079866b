package ninebark.metadata.state;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.metadata.BucketId;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidate.Kind;
import ninebark.metadata.LifecycleCandidate.Status;
import ninebark.metadata.LifecycleCandidatePage;
import ninebark.metadata.LifecycleCandidatePage.KeyPosition;
import ninebark.metadata.LifecycleCandidatePage.Position;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.rows.WorkBudget;

/**
 * Reads a page of versions for lifecycle rules. It merges two cursors as {@link VersionWalk} does,
 * but without delimiters, and adds when and by how many objects each version was superseded.
 * Threads: one.
 */
final class LifecycleCandidateWalk {
  private final Rows rows;
  private final BucketId bucket;
  private final byte[] prefix;

  /** False while gateways of release 0.3.0 may read the page, which do not know those fields. */
  private final boolean notesMarkerRuns;

  /** The key under each cursor. */
  private final byte[] currentKey = new byte[ObjectKey.MAX_BYTES];

  private final byte[] versionsKey = new byte[ObjectKey.MAX_BYTES];
  private int currentLength;
  private int versionsLength;

  /** The key being read, and its last version that was added to the page. */
  private byte[] key = new byte[0];

  private Optional<KeyPosition> previous = Optional.empty();

  LifecycleCandidateWalk(Rows rows, BucketId bucket, String prefix) {
    this.rows = rows;
    this.bucket = bucket;
    notesMarkerRuns = RootState.featureLevelOf(rows) >= WorkBudget.LEVEL;
    this.prefix = prefix.getBytes(StandardCharsets.UTF_8);
  }

  LifecycleCandidatePage page(Optional<Position> after, int limit) {
    var candidates = new ArrayList<LifecycleCandidate>();
    var all = RowKeys.objectPrefix(bucket, prefix);
    var until = RowKeys.after(all);
    var object = after.map(position -> RowKeys.object(bucket, position.key()));
    // An older version may have become current since the last page; the next pass reads it.
    var current = object.map(RowKeys::after).orElse(all);
    var within = after.flatMap(Position::withinKey);
    var versions =
        within
            .map(listed -> RowKeys.after(RowKeys.version(object.orElseThrow(), listed.number())))
            .orElse(current);
    if (within.isPresent()) {
      key = after.get().key().utf8();
      previous = within;
    }
    var end = VersionWalk.endOfPage(rows, versions, until, limit);
    try (var currentCursor = rows.scan(Family.OBJECTS, current, end);
        var versionsCursor = rows.scan(Family.VERSIONS, versions, until)) {
      read(currentCursor, versionsCursor);
      while ((currentCursor.isValid() || versionsCursor.isValid()) && candidates.size() < limit) {
        boolean onCurrent = isCurrentNext(currentCursor, versionsCursor);
        var at = onCurrent ? currentCursor : versionsCursor;
        startKey(onCurrent ? currentKey : versionsKey, onCurrent ? currentLength : versionsLength);
        var version = KeyVersions.decode(at, onCurrent);
        at.next();
        read(currentCursor, versionsCursor);
        candidates.add(candidate(version, versionsCursor));
      }
      boolean more = currentCursor.isValid() || versionsCursor.isValid();
      return new LifecycleCandidatePage(
          candidates,
          more && !candidates.isEmpty()
              ? Optional.of(
                  new Position(
                      candidates.getLast().key(),
                      isSameKey(versionsCursor) ? previous : Optional.empty()))
              : Optional.empty());
    }
  }

  private void read(Cursor currentCursor, Cursor versionsCursor) {
    if (currentCursor.isValid()) {
      currentLength = RowKeys.keyInto(currentCursor.key(), currentCursor.keyLength(), currentKey);
    }
    if (versionsCursor.isValid()) {
      versionsLength =
          RowKeys.keyInto(versionsCursor.key(), versionsCursor.keyLength(), versionsKey);
    }
  }

  private boolean isCurrentNext(Cursor currentCursor, Cursor versionsCursor) {
    if (!currentCursor.isValid() || !versionsCursor.isValid()) {
      return currentCursor.isValid();
    }
    return Arrays.compareUnsigned(currentKey, 0, currentLength, versionsKey, 0, versionsLength)
        <= 0;
  }

  private void startKey(byte[] found, int length) {
    if (!Arrays.equals(found, 0, length, key, 0, key.length)) {
      key = Arrays.copyOf(found, length);
      previous = Optional.empty();
    }
  }

  /** Returns true if the next row of VERSIONS belongs to the key being read. */
  private boolean isSameKey(Cursor versionsCursor) {
    return versionsCursor.isValid()
        && Arrays.equals(versionsKey, 0, versionsLength, key, 0, key.length);
  }

  private LifecycleCandidate candidate(StoredVersion version, Cursor versionsCursor) {
    var created = Instant.ofEpochMilli(version.modifiedMillis());
    var position = positionAfter(version, created);
    Status status =
        previous
            .<Status>map(newer ->
                new Status.Noncurrent(
                    newer.created(), newer.noncurrentObjectCount(), position.markerRunEnds()))
            .orElseGet(() -> new Status.Current(!isSameKey(versionsCursor)));
    var kind = kind(version);
    previous = Optional.of(position);
    return new LifecycleCandidate(
        new ObjectKey(new String(key, StandardCharsets.UTF_8)),
        version.id(),
        created,
        status,
        kind);
  }

  private KeyPosition positionAfter(StoredVersion version, Instant created) {
    var newer = previous.orElseGet(() -> new KeyPosition(0, created, 0, 0, List.of()));
    int objectCount = newer.noncurrentObjectCount();
    var ends = newer.markerRunEnds();
    if (version instanceof StoredVersion.DeleteMarker) {
      int markerCount = notesMarkerRuns ? newer.markerCount() + 1 : 0;
      return new KeyPosition(version.number(), created, objectCount, markerCount, ends);
    }
    if (newer.markerCount() >= KeyVersions.LONG_MARKER_RUN
        && objectCount < Status.Noncurrent.MAX_KEPT) {
      ends = Stream.concat(ends.stream(), Stream.of(version.number())).toList();
    }
    return new KeyPosition(
        version.number(), created, objectCount + (previous.isPresent() ? 1 : 0), 0, ends);
  }

  static Kind kind(StoredVersion version) {
    return switch (version) {
      case StoredVersion.DeleteMarker marker -> new Kind.DeleteMarker();
      case StoredVersion.ObjectVersion(var row, boolean currentCursor) ->
          new Kind.Stored(
              row.etag(),
              row.length(),
              row.tags(),
              row.lock(),
              row.storageClass(),
              row.accessHistory());
    };
  }
}
