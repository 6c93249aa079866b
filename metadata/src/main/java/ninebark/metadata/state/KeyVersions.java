package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import ninebark.metadata.BucketId;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.MarkerRow;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.rows.WorkBudget;

/**
 * Finds the versions of one key. OBJECTS holds the newest version if it is an object. VERSIONS
 * holds all others, and delete markers even if they are newest. VERSION_IDS holds the numbers of
 * those versions in VERSIONS whose ids do not contain them. So a lookup never scans the versions,
 * however many there are.
 */
final class KeyVersions {
  /** The number of consecutive delete markers from which {@link #countNewerObjects} jumps. */
  static final int LONG_MARKER_RUN = 16;

  /** So many versions are read or renumbered at once for a version that arrives late. */
  private static final int FEW_VERSIONS = 200;

  private final Rows rows;
  private final byte[] key;

  KeyVersions(Rows rows, BucketId bucket, ObjectKey key) {
    this.rows = rows;
    this.key = RowKeys.object(bucket, key);
  }

  byte[] objectKey() {
    return key;
  }

  /** Returns the newest version if it is an object. */
  Optional<StoredVersion.ObjectVersion> current() {
    return rows.get(Family.OBJECTS, key)
        .map(value -> new StoredVersion.ObjectVersion(ObjectRow.decode(key, value), true));
  }

  Optional<StoredVersion> newestInVersions() {
    try (var walk = rows.scan(Family.VERSIONS, key, RowKeys.after(key))) {
      return walk.isValid() ? Optional.of(decode(walk.row())) : Optional.empty();
    }
  }

  /**
   * Returns the newest version in VERSIONS that is older than this number. The scan starts behind
   * the number, because removed rows before it slow a scan until they are compacted.
   */
  Optional<StoredVersion> newestInVersions(long number) {
    var from = RowKeys.after(RowKeys.version(key, number));
    try (var walk = rows.scan(Family.VERSIONS, from, RowKeys.after(key))) {
      return walk.isValid() ? Optional.of(decode(walk.row())) : Optional.empty();
    }
  }

  /** Returns the number of the version directly above an imported one; empty if there is none. */
  Optional<Long> successorOf(ImportedVersion imported) {
    if (imported.place().isPresent()) {
      var below = imported.place().get().above().flatMap(this::find);
      return below.map(this::nextNewer).orElseGet(() -> oldestFrom(0)).map(StoredVersion::number);
    }
    if (!imported.isReplica()) {
      return Optional.empty();
    }
    // Versions of the same time are ordered by their ids.
    long millis = imported.lastModified().toEpochMilli();
    Predicate<StoredVersion> isNewer =
        version ->
            version.modifiedMillis() > millis
                || (version.modifiedMillis() == millis
                    && version.id().text().compareTo(imported.id().text()) > 0);
    var newer = newestWhile(isNewer);
    return newer.isEmpty()
        ? Optional.empty()
        : Optional.of(isCutOff(newer) ? bisect(newer.getLast(), isNewer) : newer.getLast());
  }

  /** Returns the lowest number of a newer version, given the number of any newer version. */
  private long bisect(long known, Predicate<StoredVersion> isNewer) {
    long high = known;
    for (long low = 0; low < high; ) {
      long middle = (low + high) >>> 1;
      var newer = newestInVersions(middle + 1).filter(isNewer);
      if (newer.isPresent()) {
        high = newer.get().number();
      } else {
        low = middle + 1;
      }
    }
    return high;
  }

  /** Returns true if {@link #newestWhile} has stopped because there are too many versions. */
  boolean isCutOff(List<Long> numbers) {
    return numbers.size() == FEW_VERSIONS && rows.budget().isEnforced();
  }

  /**
   * Returns the numbers of the newest versions, the newest first, up to the first version that
   * fails a condition. The list may be {@linkplain #isCutOff cut off}.
   */
  List<Long> newestWhile(Predicate<StoredVersion> isNewer) {
    var newer = new ArrayList<Long>();
    var current = current();
    if (current.isPresent()) {
      if (!isNewer.test(current.get())) {
        return newer;
      }
      newer.add(current.get().number());
    }
    try (var walk = rows.scan(Family.VERSIONS, key, RowKeys.after(key))) {
      for (; walk.isValid() && !isCutOff(newer); walk.next()) {
        var version = decode(walk, false);
        if (!isNewer.test(version)) {
          break;
        }
        newer.add(version.number());
      }
    }
    return newer;
  }

  /** Returns the version with this number, which must exist. */
  StoredVersion withNumber(long number) {
    return findInVersions(number).or(this::current).orElseThrow();
  }

  /** Returns the next newer version of the key; empty for the newest. */
  Optional<StoredVersion> nextNewer(StoredVersion version) {
    if (version instanceof StoredVersion.ObjectVersion(var row, boolean current) && current) {
      return Optional.empty();
    }
    return oldestFrom(version.number() + 1);
  }

  private Optional<StoredVersion> oldestFrom(long number) {
    var newer = rows.last(Family.VERSIONS, RowKeys.version(key, number), key);
    return newer.isPresent() ? newer.map(KeyVersions::decode) : current().map(stored -> stored);
  }

  /**
   * Counts the noncurrent objects that are newer than a version, up to a limit. A key may have
   * millions of delete markers between them, so the count jumps over each long run. If the key has
   * changed since the ends of the runs were found, the result may be too low, but never too high.
   *
   * @param markerRunEnds as in {@link ninebark.metadata.LifecycleCandidate.Status.Noncurrent}
   */
  int countNewerObjects(StoredVersion version, int limit, List<Long> markerRunEnds) {
    if (limit <= 0) {
      return 0;
    }
    int count = 0;
    int markerCount = 0;
    long rowsLeft = rows.budget().isEnforced() ? WorkBudget.STEP_ROWS : Long.MAX_VALUE;
    var ends = new TreeSet<>(markerRunEnds);
    try (var walk = rows.scan(Family.VERSIONS, key, RowKeys.version(key, version.number()))) {
      for (; walk.isValid() && count < limit && rowsLeft > 0; rowsLeft--) {
        markerCount = MarkerRow.is(walk.value()) ? markerCount + 1 : 0;
        count += markerCount == 0 ? 1 : 0;
        var end = ends.lower(RowKeys.versionNumberOf(walk.key(), walk.keyLength()));
        if (markerCount >= LONG_MARKER_RUN && end != null) {
          walk.seek(RowKeys.version(key, end));
        } else {
          walk.next();
        }
      }
    }
    return count;
  }

  /** Returns true if the newest or another version of the key has an id of another store. */
  boolean hasImported() {
    var after = RowKeys.justAfter(key);
    try (var walk = rows.scan(Family.VERSION_IDS, after, RowKeys.after(key))) {
      return walk.isValid()
          || current()
              .filter(each -> !VersionId.containsNumber(each.id(), each.number()))
              .isPresent();
    }
  }

  /** Returns the newest version, which may be a delete marker. */
  Optional<StoredVersion> newest() {
    Optional<StoredVersion> current = current().map(stored -> stored);
    return current.isPresent() ? current : newestInVersions();
  }

  Optional<StoredVersion> find(VersionSelector selector) {
    return switch (selector) {
      case VersionSelector.Current() -> newest();
      case VersionSelector.Exactly(var id) -> find(id);
    };
  }

  Optional<StoredVersion> find(VersionId id) {
    return find(id, current());
  }

  /**
   * @param current the result of {@link #current}
   */
  Optional<StoredVersion> find(VersionId id, Optional<StoredVersion.ObjectVersion> current) {
    if (current.isPresent() && current.get().id().equals(id)) {
      return Optional.of(current.get());
    }
    return switch (id) {
      case VersionId.Numbered numbered ->
          findInVersions(numbered.number())
              .filter(version -> version.id().equals(id))
              .or(() -> findById(id));
      case VersionId.Null _, VersionId.Imported _ -> findById(id);
    };
  }

  private Optional<StoredVersion> findInVersions(long number) {
    var at = RowKeys.version(key, number);
    return rows.get(Family.VERSIONS, at).map(value -> decode(new Row(at, value)));
  }

  /** Returns the null version if it is not the current object. */
  Optional<StoredVersion> nullInVersions() {
    return findById(VersionId.NULL);
  }

  private Optional<StoredVersion> findById(VersionId id) {
    return rows.number(Family.VERSION_IDS, RowKeys.versionId(key, id))
        .map(number ->
            findInVersions(number)
                .orElseThrow(() ->
                    new IllegalStateException(
                        "version %s: no row for its number %d".formatted(id.text(), number))));
  }

  private static StoredVersion decode(Row row) {
    return decode(row, false);
  }

  /** Decodes the row under a cursor over OBJECTS or VERSIONS. */
  static StoredVersion decode(Cursor at, boolean current) {
    return decode(at.row(), current);
  }

  private static StoredVersion decode(Row row, boolean current) {
    if (MarkerRow.is(row.value())) {
      return new StoredVersion.DeleteMarker(
          MarkerRow.decode(row.key(), row.value()),
          RowKeys.versionNumberOf(row.key(), row.key().length));
    }
    return new StoredVersion.ObjectVersion(ObjectRow.decode(row.key(), row.value()), current);
  }
}
