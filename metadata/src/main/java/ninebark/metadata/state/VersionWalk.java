package ninebark.metadata.state;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BiConsumer;
import ninebark.metadata.BucketId;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionListing.Entry;
import ninebark.metadata.VersionListing.Position;
import ninebark.metadata.VersionState;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.MarkerRow;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * Reads a page of all versions. It merges a cursor over the current objects with one over VERSIONS:
 * the lower key comes first, and of one key the current object. Common prefixes are skipped with a
 * seek. Threads: one.
 */
final class VersionWalk {
  /** Number above those of all versions. */
  private static final long START = Long.MAX_VALUE;

  private final Rows rows;
  private final BucketId bucket;
  private final KeyRange range;

  /** The key under each cursor. */
  private final byte[] currentKey = new byte[ObjectKey.MAX_BYTES];

  private final byte[] versionsKey = new byte[ObjectKey.MAX_BYTES];
  private int currentLength;
  private int versionsLength;

  VersionWalk(Rows rows, BucketId bucket, String prefix, String delimiter) {
    this.rows = rows;
    this.bucket = bucket;
    range = new KeyRange(prefix, delimiter);
  }

  VersionListing page(Optional<Position> after, int limit) {
    return page(after, limit, (_, _) -> {});
  }

  /** Returns a page with all metadata of each version. */
  VersionState.Page states(Optional<Position> after, int limit) {
    var states = new ArrayList<VersionState>();
    var page = page(after, limit, (key, at) -> states.add(state(new ObjectKey(key), at)));
    return new VersionState.Page(states, page.resumeAfter());
  }

  private static VersionState state(ObjectKey key, Cursor at) {
    return switch (KeyVersions.decode(at, false)) {
      case StoredVersion.ObjectVersion(var row, _) -> VersionState.of(row.info(key));
      case StoredVersion.DeleteMarker(var row, _) ->
          new VersionState(key, row.version(), row.modified(), Optional.empty());
    };
  }

  /**
   * @param listed gets the key and the row of each version on the page
   */
  private VersionListing page(
      Optional<Position> after, int limit, BiConsumer<String, Cursor> listed) {
    var entries = new ArrayList<Entry>();
    if (limit <= 0) {
      return new VersionListing(entries, Optional.empty());
    }
    var all = RowKeys.objectPrefix(bucket, range.prefix());
    var until = RowKeys.after(all);
    var start = after.flatMap(this::startAfter).orElseGet(() -> new Start(all, all));
    var end = range.hasDelimiter() ? until : endOfPage(rows, start.versions, until, limit);
    try (var currentCursor = rows.scan(Family.OBJECTS, start.current, end);
        var versionsCursor = rows.scan(Family.VERSIONS, start.versions, until)) {
      // If an earlier page listed the newest version of a key, no other version of that key is the
      // latest.
      var previousKey = start.listedKey;
      if (start.isListed(currentCursor)) {
        currentCursor.next();
      }
      Optional<Position> last = Optional.empty();
      while (read(currentCursor, versionsCursor) && entries.size() < limit) {
        boolean onCurrent = isCurrentNext(currentCursor, versionsCursor);
        var key = onCurrent ? currentKey : versionsKey;
        int length = onCurrent ? currentLength : versionsLength;
        int prefixLength = range.commonPrefixLength(key, length);
        if (prefixLength > 0) {
          var commonPrefix = Arrays.copyOf(key, prefixLength);
          var name = new String(commonPrefix, StandardCharsets.UTF_8);
          entries.add(new Entry.CommonPrefix(name));
          last = Optional.of(new Position(name, Optional.empty()));
          var afterPrefix = RowKeys.after(RowKeys.objectPrefix(bucket, commonPrefix));
          currentCursor.seek(afterPrefix);
          versionsCursor.seek(afterPrefix);
          continue;
        }
        boolean latest = !Arrays.equals(key, 0, length, previousKey, 0, previousKey.length);
        if (latest) {
          previousKey = Arrays.copyOf(key, length);
        }
        var name = new String(previousKey, StandardCharsets.UTF_8);
        var entry = entry(name, latest, onCurrent ? currentCursor : versionsCursor);
        entries.add(entry);
        listed.accept(name, onCurrent ? currentCursor : versionsCursor);
        last = Optional.of(new Position(name, Optional.of(idOf(entry))));
        (onCurrent ? currentCursor : versionsCursor).next();
      }
      boolean more = currentCursor.isValid() || versionsCursor.isValid();
      return new VersionListing(entries, more ? last : Optional.empty());
    }
  }

  private boolean read(Cursor currentCursor, Cursor versionsCursor) {
    if (currentCursor.isValid()) {
      currentLength = RowKeys.keyInto(currentCursor.key(), currentCursor.keyLength(), currentKey);
    }
    if (versionsCursor.isValid()) {
      versionsLength =
          RowKeys.keyInto(versionsCursor.key(), versionsCursor.keyLength(), versionsKey);
    }
    return currentCursor.isValid() || versionsCursor.isValid();
  }

  private boolean isCurrentNext(Cursor currentCursor, Cursor versionsCursor) {
    if (!currentCursor.isValid() || !versionsCursor.isValid()) {
      return currentCursor.isValid();
    }
    return Arrays.compareUnsigned(currentKey, 0, currentLength, versionsKey, 0, versionsLength)
        <= 0;
  }

  /** The position at which a page begins. */
  private static final class Start {
    /** Row key in OBJECTS. */
    final byte[] current;

    /** Row key in VERSIONS. */
    final byte[] versions;

    /** The key of which a version was already listed, or an empty array. */
    final byte[] listedKey;

    final long listedNumber;

    Start(byte[] current, byte[] versions, byte[] listedKey, long listedNumber) {
      this.current = current;
      this.versions = versions;
      this.listedKey = listedKey;
      this.listedNumber = listedNumber;
    }

    Start(byte[] current, byte[] versions) {
      this(current, versions, new byte[0], 0);
    }

    /**
     * Returns true if the current object was already listed. Otherwise the listed version was
     * removed since, and an older one has become current.
     */
    boolean isListed(Cursor at) {
      return listedKey.length > 0
          && at.isValid()
          && Arrays.equals(at.key(), 0, at.keyLength(), current, 0, current.length)
          && ObjectRow.summary(at).number() >= listedNumber;
    }
  }

  /** Returns where the page after a position begins; empty if that is before the range. */
  private Optional<Start> startAfter(Position after) {
    var name = after.key().getBytes(StandardCharsets.UTF_8);
    if (Arrays.compareUnsigned(name, range.prefix()) < 0) {
      return Optional.empty();
    }
    int prefixLength = range.matches(name) ? range.commonPrefixLength(name, name.length) : 0;
    if (prefixLength > 0) {
      var afterPrefix =
          RowKeys.after(RowKeys.objectPrefix(bucket, Arrays.copyOf(name, prefixLength)));
      return Optional.of(new Start(afterPrefix, afterPrefix));
    }
    var object = RowKeys.object(bucket, name);
    if (after.version().isEmpty() || name.length > ObjectKey.MAX_BYTES) {
      return Optional.of(new Start(RowKeys.after(object), RowKeys.after(object)));
    }
    var versions = new KeyVersions(rows, bucket, new ObjectKey(after.key()));
    long number = number(versions, after.version().get());
    // If all listed versions were removed since, the page begins with the latest one.
    boolean isAnyListed =
        number != START
            && versions.newest().filter(newest -> newest.number() >= number).isPresent();
    return Optional.of(
        isAnyListed
            ? new Start(object, RowKeys.after(RowKeys.version(object, number)), name, number)
            : new Start(object, object));
  }

  /**
   * Returns where the scan over current objects ends. Deleted rows remain on the disk until
   * compaction, and after thousands of deletions, each page would pass all of them. So a page that
   * begins with a deleted object ends where other versions fill it at the latest.
   */
  static byte[] endOfPage(Rows rows, byte[] from, byte[] until, int limit) {
    try (var ahead = rows.scan(Family.VERSIONS, from, until)) {
      if (ahead.isValid() && rows.get(Family.OBJECTS, objectOf(ahead)).isPresent()) {
        return until;
      }
      for (int i = 0; i < limit && ahead.isValid(); i++) {
        ahead.next();
      }
      return ahead.isValid() ? RowKeys.after(objectOf(ahead)) : until;
    }
  }

  private static byte[] objectOf(Cursor version) {
    return RowKeys.objectOf(version.key(), version.keyLength());
  }

  /**
   * Returns the number of a version. A removed version still has its number in its id. A removed
   * null version was the last one listed: the rest of its key is skipped rather than listed twice.
   * After a removed version of another store the key starts again, because clients delete what they
   * have listed.
   */
  private static long number(KeyVersions versions, VersionId version) {
    return versions
        .find(version)
        .map(StoredVersion::number)
        .orElseGet(() ->
            switch (version) {
              case VersionId.Null() -> 0L;
              case VersionId.Imported _ -> START;
              case VersionId.Numbered(_, long number) -> versions.hasImported() ? START : number;
            });
  }

  private static VersionId idOf(Entry entry) {
    return switch (entry) {
      case Entry.Version version -> version.id();
      case Entry.DeleteMarker marker -> marker.id();
      case Entry.CommonPrefix commonPrefix ->
          throw new IllegalStateException("a common prefix has no version");
    };
  }

  private static Entry entry(String key, boolean latest, Cursor at) {
    if (at.value()[0] == MarkerRow.KIND) {
      var row = at.row();
      var marker = MarkerRow.decode(row.key(), row.value());
      return new Entry.DeleteMarker(
          key, marker.version(), latest, marker.modified(), marker.owner());
    }
    var row = ObjectRow.summary(at);
    return new Entry.Version(
        key,
        row.version(),
        latest,
        row.etag(),
        row.length(),
        Instant.ofEpochMilli(row.modifiedMillis()),
        row.storageClass(),
        row.owner(),
        row.checksums());
  }
}
