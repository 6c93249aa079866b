package ninebark.metadata.state;

import java.util.List;
import java.util.Optional;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.MarkerRow;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.GarbageQueue.PartsHead;

/**
 * Changes the versions of one key according to the bucket's versioning, and updates the counters
 * and the garbage queue. Threads: one. Invariant: a row of OBJECTS is the newest version of its
 * key.
 */
final class VersionStack {
  /** The numbers that {@link #prepare} frees at once, because late versions seldom come alone. */
  private static final int GAP_NUMBERS = 1_000;

  private final Batch batch;
  private final Draft rows;
  private final Bucket bucket;
  private final KeyVersions versions;
  private final ObjectKey name;
  private final byte[] key;

  VersionStack(Batch batch, Bucket bucket, ObjectKey key) {
    this.batch = batch;
    this.rows = batch.rows();
    this.bucket = bucket;
    this.name = key;
    versions = new KeyVersions(rows, bucket.id(), key);
    this.key = versions.objectKey();
  }

  KeyVersions versions() {
    return versions;
  }

  /**
   * Adds an object as the newest version and assigns its version id.
   *
   * @param current result of {@link KeyVersions#current}
   * @return the version id, if the bucket is versioned
   */
  Optional<VersionId> push(ObjectRow object, Optional<StoredVersion.ObjectVersion> current) {
    return switch (bucket.versioning()) {
      case OFF -> {
        current.ifPresent(this::discard);
        announce(putOnly(object.asVersion(VersionId.NULL, 0)));
        yield Optional.empty();
      }
      case ENABLED -> {
        long modified = timeOfNewest();
        current.ifPresent(this::moveToVersions);
        long number = batch.nextContent();
        var version = newId(number);
        announce(putCurrent(object.modifiedAt(modified).asVersion(version, number)));
        yield Optional.of(version);
      }
      case SUSPENDED -> {
        replaceNullVersion(current);
        announce(putCurrent(object.asVersion(VersionId.NULL, batch.nextContent())));
        yield Optional.empty();
      }
    };
  }

  private VersionId newId(long number) {
    return bucket.isReplicated()
        ? VersionId.unique(batch.clock(), number, bucket.created())
        : new VersionId.Numbered(batch.clock(), number);
  }

  /**
   * Returns the time of a new version. In a replicated bucket, it is later than that of the version
   * before, also if the other store's clock is ahead. So both stores agree which one is the newest.
   */
  private long timeOfNewest() {
    return bucket.isReplicated()
        ? versions
            .newest()
            .map(newest -> Math.max(batch.clock(), newest.modifiedMillis() + 1))
            .orElseGet(batch::clock)
        : batch.clock();
  }

  /**
   * Returns true if a version of another store can be added. A replicated version can unless it is
   * here already; it is ordered by its time, so the last writer wins. All others are added as the
   * newest one. The newest version must not be newer, because it was written here, or was imported
   * before. In a bucket with an origin, every change here is newer, whatever the clocks of both
   * stores say. In a replicated bucket, a null version replaces the one before it, also if the
   * other store's clock went back.
   */
  boolean accepts(ImportedVersion imported) {
    if (imported.id().equals(VersionId.NULL) && isNullVersionProtected()) {
      return false;
    }
    if (imported.place().isPresent()) {
      // A version with a given place replaces nothing, whatever the times say.
      return versions.find(imported.id()).isEmpty()
          && imported.place().get().above().stream().allMatch(id -> versions.find(id).isPresent());
    }
    if (imported.isReplica()) {
      // A null version replaces an older one; versions with ids never change.
      long time = imported.lastModified().toEpochMilli();
      return versions
          .find(imported.id())
          .filter(same -> !same.id().equals(VersionId.NULL) || same.modifiedMillis() >= time)
          .isEmpty();
    }
    var newest = versions.newest();
    if (bucket.isMigrated() || (bucket.hasOrigin() && newest.isPresent())) {
      return false;
    }
    boolean hasId = !imported.id().equals(VersionId.NULL);
    if (newest.isEmpty()
        || (bucket.isCopying() && !hasId && newest.get().id().equals(VersionId.NULL))) {
      return true;
    }
    return newest.get().modifiedMillis() <= imported.lastModified().toEpochMilli()
        && !(hasId && versions.find(imported.id()).isPresent());
  }

  /** Returns true if the null version may not be deleted, and so not be replaced either. */
  private boolean isNullVersionProtected() {
    return versions
        .find(VersionId.NULL)
        .flatMap(KeyspaceState::object)
        .filter(object ->
            bucket.documents().contains(DocumentName.MFA_DELETE)
                || Locks.forbidsRemoval(object.row(), batch, false))
        .isPresent();
  }

  /** Adds an object of another store, and keeps its id and time. */
  void push(
      ObjectRow object, ImportedVersion imported, Optional<StoredVersion.ObjectVersion> current) {
    var row = object.modifiedAt(imported.lastModified().toEpochMilli());
    if (bucket.versioning() == Versioning.OFF) {
      current.ifPresent(this::discard);
      announce(putOnly(row.asVersion(VersionId.NULL, 0)));
      return;
    }
    var successor = versions.successorOf(imported);
    if (successor.isEmpty()) {
      makeRoom(imported.id(), current);
      announce(putCurrent(row.asVersion(imported.id(), batch.nextContent())));
      return;
    }
    removeNullBefore(imported.id());
    var version = row.asVersion(imported.id(), numberBehind(successor.get()));
    putInVersions(version);
    batch.countNoncurrent(bucket.id(), 1, version.length());
    announce(version);
  }

  /**
   * Frees a number for an imported version that belongs below many others. All of these need higher
   * numbers, so a gap is opened at the newest version and moves down in steps. The versions are in
   * their order after every step, and other commands may change them in between.
   *
   * @return false if the command must be deferred, because the budget is spent
   */
  boolean prepare(ImportedVersion imported) {
    if (bucket.versioning() == Versioning.OFF) {
      return true;
    }
    var successor = versions.successorOf(imported);
    if (successor.isEmpty()) {
      return true;
    }
    long next = successor.get();
    var at = RowKeys.versionGap(key, imported.id());
    var saved = rows.number(Family.SYSTEM, at);
    if (freeNumberBelow(next).isEmpty() && versions.isCutOff(numbersFrom(next))) {
      long above = saved.filter(number -> isGapAbove(next, number)).orElseGet(this::openGap);
      for (long moved = above; moved > next; ) {
        var version = versions.newestInVersions(moved).orElseThrow();
        moved = version.number();
        renumber(version, --above);
        if (moved > next && rows.budget().isSpent()) {
          rows.put(Family.SYSTEM, at, NumbersRow.encode(at, above));
          return false;
        }
      }
    }
    saved.ifPresent(_ -> rows.delete(Family.SYSTEM, at));
    return true;
  }

  /** Returns true if a gap still ends at {@code end}, between a version and the newest one. */
  private boolean isGapAbove(long version, long end) {
    return version < end
        && end <= versions.newest().orElseThrow().number()
        && freeNumberBelow(end).isPresent();
  }

  /** Moves the newest version up, and returns its new number. */
  private long openGap() {
    long number = batch.skipContents(GAP_NUMBERS + 1);
    renumber(versions.newest().orElseThrow(), number);
    return number;
  }

  private List<Long> numbersFrom(long lowest) {
    return versions.newestWhile(version -> version.number() >= lowest);
  }

  /** Removes the null version in VERSIONS, if a replicated version replaces it. */
  private void removeNullBefore(VersionId arriving) {
    if (arriving.equals(VersionId.NULL)) {
      versions.nullInVersions().ifPresent(this::removeFromVersions);
    }
  }

  private Optional<Long> freeNumberBelow(long next) {
    long previous = versions.newestInVersions(next).map(StoredVersion::number).orElse(0L);
    // Replicated versions mostly arrive in the order of their times, so the room for later ones
    // is above.
    return Optional.of(previous + 1).filter(free -> free < next);
  }

  /** Returns a free number just below a version, for which {@link #prepare} was called. */
  private long numberBehind(long next) {
    return freeNumberBelow(next).orElseGet(() -> renumberFrom(next));
  }

  private long renumberFrom(long lowest) {
    var newer = numbersFrom(lowest);
    if (versions.isCutOff(newer)) {
      throw new IllegalStateException("expected a free number below version " + lowest);
    }
    long free = batch.nextContent();
    newer.reversed().forEach(number -> renumber(versions.withNumber(number), batch.nextContent()));
    return free;
  }

  private void renumber(StoredVersion version, long number) {
    switch (version) {
      case StoredVersion.ObjectVersion(var row, boolean current) -> {
        var moved = row.asVersion(row.version(), number);
        if (current) {
          rows.put(Family.OBJECTS, key, moved.encode(key));
        } else {
          deleteInVersions(version);
          putInVersions(moved);
        }
      }
      case StoredVersion.DeleteMarker(var row, long _) -> {
        deleteInVersions(version);
        putInVersions(row, number);
      }
    }
  }

  private void deleteInVersions(StoredVersion version) {
    rows.delete(Family.VERSIONS, RowKeys.version(key, version.number()));
    deleteNumber(version.id(), version.number());
  }

  private void putInVersions(ObjectRow row) {
    var at = RowKeys.version(key, row.number());
    rows.put(Family.VERSIONS, at, row.encode(at));
    putNumber(row.version(), row.number());
  }

  private void putInVersions(MarkerRow marker, long number) {
    var at = RowKeys.version(key, number);
    rows.put(Family.VERSIONS, at, marker.encode(at));
    putNumber(marker.version(), number);
  }

  /** Adds a delete marker as the newest version of a versioned bucket. */
  VersionId pushMarker(AccountId owner, Optional<StoredVersion.ObjectVersion> current) {
    long number = batch.nextContent();
    VersionId version = bucket.versioning() == Versioning.ENABLED ? newId(number) : VersionId.NULL;
    long modified = timeOfNewest();
    makeRoom(version, current);
    putMarker(new MarkerRow(version, modified, owner), number);
    ChangeRows.removed(batch, bucket, name, version, true);
    return version;
  }

  /** Adds a delete marker of another store, and keeps its id and time. */
  void pushMarker(AccountId owner, ImportedVersion imported) {
    var marker = new MarkerRow(imported.id(), imported.lastModified().toEpochMilli(), owner);
    var successor = versions.successorOf(imported);
    if (successor.isEmpty()) {
      makeRoom(imported.id(), versions.current());
      putMarker(marker, batch.nextContent());
    } else {
      removeNullBefore(imported.id());
      putInVersions(marker, numberBehind(successor.get()));
      batch.countNoncurrent(bucket.id(), 1, 0);
    }
    ChangeRows.removed(batch, bucket, name, imported.id(), true);
  }

  private void putMarker(MarkerRow marker, long number) {
    rows.delete(Family.OBJECTS, key);
    putInVersions(marker, number);
    batch.countNoncurrent(bucket.id(), 1, 0);
  }

  /** Moves the current object to VERSIONS, or removes the null version if a new one replaces it. */
  private void makeRoom(VersionId added, Optional<StoredVersion.ObjectVersion> current) {
    if (added.equals(VersionId.NULL)) {
      replaceNullVersion(current);
    } else {
      current.ifPresent(this::moveToVersions);
    }
  }

  /** Stores the number of a version in VERSIONS if its id does not contain it. */
  private void putNumber(VersionId id, long number) {
    if (!VersionId.containsNumber(id, number)) {
      var at = RowKeys.versionId(key, id);
      rows.put(Family.VERSION_IDS, at, NumbersRow.encode(at, number));
    }
  }

  private void deleteNumber(VersionId id, long number) {
    if (!VersionId.containsNumber(id, number)) {
      rows.delete(Family.VERSION_IDS, RowKeys.versionId(key, id));
    }
  }

  /**
   * Removes the null version, which the caller replaces. A current version with an id moves to
   * VERSIONS.
   */
  private void replaceNullVersion(Optional<StoredVersion.ObjectVersion> current) {
    if (current.isPresent() && current.get().id().equals(VersionId.NULL)) {
      discard(current.get());
      return;
    }
    versions.nullInVersions().ifPresent(this::removeFromVersions);
    current.ifPresent(this::moveToVersions);
  }

  /** Moves the current object to VERSIONS, because a newer version is added. */
  private void moveToVersions(StoredVersion.ObjectVersion current) {
    var row = current.row();
    rows.delete(Family.OBJECTS, key);
    putInVersions(row);
    batch.count(bucket.id(), -1, -row.length());
    batch.countNoncurrent(bucket.id(), 1, row.length());
  }

  /**
   * Stores the only version of a key in a bucket without versioning. There it replaces a marker
   * that {@link #keepDeleted} left.
   */
  private ObjectRow putOnly(ObjectRow row) {
    if (batch.hasNoncurrent(bucket.id())) {
      versions.nullInVersions().ifPresent(this::removeFromVersions);
    }
    return putCurrent(row);
  }

  private void announce(ObjectRow added) {
    ChangeRows.added(batch, bucket, name, added);
  }

  /** Adds a delete marker to a key without versions, if the bucket's origin may have its object. */
  void keepDeleted() {
    if (bucket.hasOrigin() && versions.newest().isEmpty()) {
      var marker = new MarkerRow(VersionId.NULL, batch.clock(), bucket.owner());
      putMarker(marker, batch.nextContent());
    }
  }

  private ObjectRow putCurrent(ObjectRow row) {
    rows.put(Family.OBJECTS, key, row.encode(key));
    batch.count(bucket.id(), 1, row.length());
    return row;
  }

  /** Removes one version permanently; the next older version becomes the newest. */
  void remove(StoredVersion version) {
    drop(version);
    Tombstones.add(batch, bucket, name, version);
    ChangeRows.removed(batch, bucket, name, version.id(), false);
    keepDeleted();
  }

  /** Removes a version without an entry in the change feed. */
  void drop(StoredVersion version) {
    boolean uncoversOlder =
        switch (version) {
          case StoredVersion.ObjectVersion(var row, boolean current) -> current;
          case StoredVersion.DeleteMarker marker -> hidesNewestObject(marker);
        };
    if (version instanceof StoredVersion.ObjectVersion stored && stored.current()) {
      discard(stored);
      rows.delete(Family.OBJECTS, key);
    } else {
      removeFromVersions(version);
    }
    if (uncoversOlder && bucket.versioning() != Versioning.OFF) {
      promoteNewestOlderThan(version.number());
    }
  }

  /**
   * Returns true if a marker is the newest version and has an object below it. Clients delete the
   * versions of a key from the newest on, so looking down first avoids the rows that the same entry
   * has deleted. Expiry works upwards, but it never uncovers an object.
   */
  private boolean hidesNewestObject(StoredVersion.DeleteMarker marker) {
    return batch.command().filter(Command.Expire.class::isInstance).isEmpty()
        && versions.current().isEmpty()
        && versions.newestInVersions(marker.number()).flatMap(KeyspaceState::object).isPresent()
        && versions.nextNewer(marker).isEmpty();
  }

  /** Adds a removed object again as the newest version, without an entry in the change feed. */
  void putBack(ObjectRow row) {
    versions.current().ifPresent(this::moveToVersions);
    putCurrent(row);
  }

  /** Makes the newest version below the removed number current, if it is an object. */
  private void promoteNewestOlderThan(long removedNumber) {
    if (versions.newestInVersions(removedNumber).orElse(null)
        instanceof StoredVersion.ObjectVersion(var row, boolean current)) {
      rows.delete(Family.VERSIONS, RowKeys.version(key, row.number()));
      deleteNumber(row.version(), row.number());
      batch.countNoncurrent(bucket.id(), -1, -row.length());
      putCurrent(row);
    }
  }

  private void removeFromVersions(StoredVersion version) {
    deleteInVersions(version);
    switch (version) {
      case StoredVersion.ObjectVersion(var row, boolean current) -> {
        batch.countNoncurrent(bucket.id(), -1, -row.length());
        release(row);
      }
      case StoredVersion.DeleteMarker marker -> batch.countNoncurrent(bucket.id(), -1, 0);
    }
  }

  /** Releases the current object; the caller replaces or deletes its row. */
  void discard(StoredVersion.ObjectVersion current) {
    batch.count(bucket.id(), -1, -current.row().length());
    release(current.row());
  }

  /** Removes the current object from this key and keeps its bytes. */
  void detach(StoredVersion.ObjectVersion current) {
    batch.count(bucket.id(), -1, -current.row().length());
    rows.delete(Family.OBJECTS, key);
    ChangeRows.removed(batch, bucket, name, VersionId.NULL, false);
    keepDeleted();
  }

  /** Stores an object that was detached from another key. */
  void attach(ObjectRow row) {
    announce(putOnly(row));
  }

  /** Changes where the version's bytes are, and releases the previous ones. */
  void replaceBytes(StoredVersion.ObjectVersion version, ObjectRow row) {
    releaseBytes(version.row());
    rewrite(version, row);
  }

  /** Changes a version's metadata. */
  void rewrite(StoredVersion.ObjectVersion version, ObjectRow row) {
    if (version.current()) {
      rows.put(Family.OBJECTS, key, row.encode(key));
    } else {
      var at = RowKeys.version(key, row.number());
      rows.put(Family.VERSIONS, at, row.encode(at));
    }
    ChangeRows.rewritten(batch, bucket, name, row);
  }

  /** Releases the bytes and annotations of a removed row. */
  private void release(ObjectRow row) {
    Annotations.discard(batch, bucket.id(), row.annotations());
    releaseBytes(row);
  }

  /** Releases a row's reference to its bytes. */
  private void releaseBytes(ObjectRow row) {
    switch (row.place()) {
      case ObjectRow.Place.Inline(long number) ->
          rows.delete(Family.CONTENTS, RowKeys.content(number));
      case ObjectRow.Place.Striped(long number) -> {
        if (!releaseShare(number)) {
          var at = RowKeys.content(number);
          var value = rows.get(Family.CONTENTS, at).orElseThrow();
          GarbageQueue.discard(batch, RecordRow.CONTENT.decode(at, value));
          rows.delete(Family.CONTENTS, at);
        }
      }
      case ObjectRow.Place.Parts(long content, int count) -> {
        var head = PartsHead.read(rows, content).orElseThrow();
        if (head.shared() > 0) {
          head.withShared(-1).write(rows, content);
        } else {
          GarbageQueue.discardParts(batch, content);
        }
      }
    }
  }

  private boolean releaseShare(long number) {
    return releaseShare(rows, number);
  }

  /** Removes one of several references to a content; returns false if there is only one. */
  static boolean releaseShare(Draft rows, long number) {
    var at = RowKeys.contentShares(number);
    var shared = rows.number(Family.CONTENTS, at);
    if (shared.isEmpty()) {
      return false;
    }
    long left = shared.get() - 1;
    if (left == 0) {
      rows.delete(Family.CONTENTS, at);
    } else {
      rows.put(Family.CONTENTS, at, NumbersRow.encode(at, left));
    }
    return true;
  }

  /** Adds a reference to the bytes of an object for a copy of it; only inline bytes are copied. */
  static ObjectRow.Place share(Batch batch, ObjectRow source) {
    var rows = batch.rows();
    return switch (source.place()) {
      case ObjectRow.Place.Inline(long number) -> {
        var from = RowKeys.content(number);
        Content bytes =
            RecordRow.CONTENT.decode(from, rows.get(Family.CONTENTS, from).orElseThrow());
        long copy = batch.nextContent();
        var at = RowKeys.content(copy);
        rows.put(Family.CONTENTS, at, RecordRow.CONTENT.encode(at, bytes));
        yield new ObjectRow.Place.Inline(copy);
      }
      case ObjectRow.Place.Striped(long number) -> {
        var at = RowKeys.contentShares(number);
        long shared = rows.number(Family.CONTENTS, at).orElse(0L);
        rows.put(Family.CONTENTS, at, NumbersRow.encode(at, shared + 1));
        yield source.place();
      }
      case ObjectRow.Place.Parts(long content, int count) -> {
        PartsHead.read(rows, content).orElseThrow().withShared(1).write(rows, content);
        yield source.place();
      }
    };
  }
}
