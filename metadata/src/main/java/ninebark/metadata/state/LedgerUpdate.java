package ninebark.metadata.state;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.Content;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Ledger;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.LedgerRows;
import ninebark.metadata.rows.LedgerRows.Progress;
import ninebark.metadata.rows.MarkerRow;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.storagenode.Extent;

/**
 * Keeps the {@link Ledger} in step with the rows that it describes.
 *
 * <p>It compares the changed rows of a draft with their previous values, just before the draft is
 * written. So no command has to know of the ledger, and splits, merges and recoveries maintain it
 * in the same way as uploads do.
 *
 * <p>A new store begins the ledger while it is empty. The logs of earlier releases, which a replica
 * may still replay, begin it later, and add the older rows in steps between other commands. A
 * stripe counts a reference exactly while the ledger has the row of that reference, so adding one
 * twice has no effect. The totals of classes have no such rows: they follow only the changes of
 * versions that the steps have already passed.
 *
 * <p>Threads: one.
 */
final class LedgerUpdate {
  /** The most rows and extents of one step, whatever its command asks for. */
  static final int MAX_STEP = 10_000;

  private static final byte[] START = {};
  private static final byte[] END = RowKeys.after(START);

  private final Draft rows;
  private final long clock;
  private final Progress progress;
  private final boolean isMerge;

  /** The changes of stripes and totals, which are summed up so that each row is written once. */
  private final Map<Ledger.Position, Ledger.Stripe> stripeChanges = new TreeMap<>();

  private final Map<byte[], long[]> totalChanges = new TreeMap<>(Arrays::compareUnsigned);

  /** Changed versions whose data may be in stripes or move there, by the key of their name. */
  private final Map<byte[], Version> versionsBefore = new TreeMap<>(Arrays::compareUnsigned);

  private final Map<byte[], Version> versionsAfter = new TreeMap<>(Arrays::compareUnsigned);

  /** The contents of changed versions that are bodies. They are large, so they are not read. */
  private final Set<Long> inlineContents = new HashSet<>();

  private final Set<Long> packedContents = new HashSet<>();
  private final Set<Long> stripedAnnotations = new HashSet<>();

  /**
   * @param object the object's row key in OBJECTS
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Version(byte[] object, ObjectRow row) {
    byte[] queueKey(long millis) {
      return LedgerRows.queuedVersion(millis, object, row.version());
    }

    AccessTier tier() {
      return row.accessHistory().map(AccessHistory::tier).orElse(AccessTier.FREQUENT_ACCESS);
    }

    boolean isStoredLike(Version other) {
      return row.place().equals(other.row.place()) && hasClassOf(other);
    }

    /** Returns true if this is an earlier version whose body has only moved into a pack. */
    boolean isPackedFrom(Version earlier) {
      return earlier.row.place() instanceof ObjectRow.Place.Inline
          && row.place() instanceof ObjectRow.Place.Striped
          && row.modifiedMillis() == earlier.row.modifiedMillis()
          && row.etag().equals(earlier.row.etag())
          && hasClassOf(earlier);
    }

    private boolean hasClassOf(Version other) {
      return row.storageClass().equals(other.row.storageClass()) && tier() == other.tier();
    }
  }

  private LedgerUpdate(Draft rows, long clock, Progress progress, boolean isMerge) {
    this.isMerge = isMerge;

    this.rows = rows;
    this.clock = clock;
    this.progress = progress;
  }

  /**
   * Adds the changes of the ledger to a draft. It must be called exactly once for each draft.
   *
   * @param stepSize the number of older rows to add; any number above 0 begins the ledger
   * @param isMerge true if the draft adds the versions of another partition
   */
  static void apply(Draft rows, long clock, int stepSize, boolean isMerge) {
    if (stepSize <= 0
        && !rows.isChanged(Family.CONTENTS)
        && Progress.SOURCES.stream().noneMatch(rows::isChanged)) {
      return;
    }
    var progress = Progress.read(rows);
    if (progress.isPresent() || stepSize > 0) {
      var update =
          new LedgerUpdate(
              rows, clock, progress.orElseGet(() -> new Progress(clock, 0, START)), isMerge);
      update.followChanges();
      if (stepSize > 0) {
        update.addOlderRows(Math.min(stepSize, MAX_STEP));
      }
      update.saveSums();
    }
  }

  private void followChanges() {
    for (var family : List.of(Family.OBJECTS, Family.VERSIONS)) {
      rows.changes(family)
          .forEach((key, after) -> {
            rows.before(family, key)
                .flatMap(value -> version(family, key, value))
                .ifPresent(version -> followVersion(family, key, version, -1, versionsBefore));
            after
                .flatMap(value -> version(family, key, value))
                .ifPresent(version -> followVersion(family, key, version, 1, versionsAfter));
          });
    }
    for (var family : List.of(Family.CONTENTS, Family.PARTS, Family.ANNOTATIONS)) {
      rows.changes(family)
          .forEach((key, after) ->
              ReferenceRows.at(family, key)
                  .ifPresent(reference -> followReference(reference, family, key, after)));
    }
    if (!progress.isComplete()) {
      // A version may have moved from a key ahead of the steps to a key behind them.
      versionsAfter.values().forEach(this::addContent);
    }
    queueVersions();
  }

  /** Decodes a row of OBJECTS or VERSIONS; empty for a delete marker. */
  private static Optional<Version> version(Family family, byte[] key, byte[] value) {
    if (MarkerRow.is(value)) {
      return Optional.empty();
    }
    var object = family == Family.OBJECTS ? key : RowKeys.objectOf(key, key.length);
    return Optional.of(new Version(object, ObjectRow.decode(key, value)));
  }

  private void followVersion(
      Family family, byte[] key, Version version, int sign, Map<byte[], Version> striped) {
    if (progress.covers(family, key)) {
      count(version, sign);
    }
    if (version.row.place() instanceof ObjectRow.Place.Inline(long number)) {
      inlineContents.add(number);
      if (version.row.annotations().count() == 0
          && !(Content.Inline.isPackedLater(version.row.length()) && packsBodies())) {
        return;
      }
    }
    striped.put(RowKeys.versionId(version.object, version.row.version()), version);
  }

  private boolean packsBodies() {
    return RootState.featureLevelOf(rows) >= Content.Inline.PACKING_LEVEL;
  }

  private void count(Version version, int sign) {
    addToTotal(
        LedgerRows.classTotal(version.row.storageClass(), version.tier()),
        LedgerRows.classNumbers(version.row),
        sign);
  }

  private void followReference(
      ExtentReference reference, Family family, byte[] key, Optional<byte[]> value) {
    if (reference instanceof ExtentReference.ContentReference(long number)
        && inlineContents.contains(number)) {
      return;
    }
    var extents = ReferenceRows.extents(reference, key, value);
    var before = stripesOf(ReferenceRows.extents(reference, key, rows.before(family, key)));
    var after = stripesOf(extents);
    before.forEach((position, stripe) -> {
      if (!stripe.equals(after.get(position))) {
        remove(reference, stripe);
      }
    });
    after.forEach((position, stripe) -> {
      if (!stripe.equals(before.get(position))) {
        add(reference, stripe);
      }
    });
    switch (reference) {
      case ExtentReference.ContentReference(long number) -> {
        if (extents.stream().allMatch(extent -> Ledger.Stripe.of(extent).isPack())) {
          packedContents.add(number);
        }
      }
      case ExtentReference.AnnotationReference(long set, _) -> {
        if (!extents.isEmpty()) {
          stripedAnnotations.add(set);
        }
      }
      case ExtentReference.PartReference _ -> {
        // Parts are queued with their version, when the upload is completed.
      }
    }
  }

  /** Returns the stripes on the disks that some extents reference. */
  private static Map<Ledger.Position, Ledger.Stripe> stripesOf(List<Extent> extents) {
    var stripes = new TreeMap<Ledger.Position, Ledger.Stripe>();
    for (var extent : extents) {
      switch (extent.location()) {
        case Extent.OwnStripe _, Extent.InPack _ ->
            stripes.merge(
                Ledger.Position.of(extent), Ledger.Stripe.of(extent), Ledger.Stripe::plus);
        case Extent.Remote _ -> {
          // The catalog of its tier describes it.
        }
      }
    }
    return stripes;
  }

  private void add(ExtentReference reference, Ledger.Stripe stripe) {
    var key = LedgerRows.reference(stripe.position(), reference);
    if (rows.get(Family.COUNTERS, key).isEmpty()) {
      rows.put(Family.COUNTERS, key, NumbersRow.encode(key));
      stripeChanges.merge(stripe.position(), stripe, Ledger.Stripe::plus);
    }
  }

  private void remove(ExtentReference reference, Ledger.Stripe stripe) {
    if (deleteIfPresent(LedgerRows.reference(stripe.position(), reference))) {
      stripeChanges.merge(stripe.position(), stripe.negated(), Ledger.Stripe::plus);
    }
  }

  private boolean deleteIfPresent(byte[] key) {
    boolean isPresent = rows.get(Family.COUNTERS, key).isPresent();
    if (isPresent) {
      rows.delete(Family.COUNTERS, key);
    }
    return isPresent;
  }

  /** Adds the references of a row, and returns their number. */
  private int addAll(ExtentReference reference) {
    var stripes = stripesOf(ReferenceRows.extents(rows, reference));
    stripes.values().forEach(stripe -> add(reference, stripe));
    return stripes.size();
  }

  private int addContent(Version version) {
    return version.row.place() instanceof ObjectRow.Place.Striped(long number)
        ? addAll(new ExtentReference.ContentReference(number))
        : 0;
  }

  private void queueVersions() {
    versionsBefore.forEach((name, before) -> {
      var after = versionsAfter.get(name);
      // A copy onto itself has a new date, but its data still waits for re-encoding.
      if (after == null
          || (after.row.modifiedMillis() != before.row.modifiedMillis()
              && !after.isStoredLike(before))) {
        // Most versions are queued at their creation time. Re-encoding removes other entries.
        var _ = deleteIfPresent(before.queueKey(before.row.modifiedMillis()));
      }
    });
    versionsAfter.forEach((name, after) -> {
      if (needsReencoding(Optional.ofNullable(versionsBefore.get(name)), after)) {
        var key = after.queueKey(clock);
        rows.put(Family.COUNTERS, key, LedgerRows.QUEUED_VERSION.encode(key, after.row.version()));
      }
    });
  }

  private boolean needsReencoding(Optional<Version> before, Version after) {
    if (stripedAnnotations.contains(after.row.annotations().set())) {
      return true;
    }
    if (before.filter(after::isPackedFrom).isPresent() && packsBodies()) {
      return false;
    }
    // A merge brings the entries of the other partition along. Unpacked versions are queued
    // nevertheless, because that partition may have had no ledger when they were stored.
    boolean isMerged =
        isMerge
            && before.isEmpty()
            && after.row.place() instanceof ObjectRow.Place.Striped(long number)
            && packedContents.contains(number);
    return !isMerged && before.filter(after::isStoredLike).isEmpty();
  }

  private void addOlderRows(int stepSize) {
    int left = stepSize;
    int doneCount = progress.doneCount();
    var next = progress.next();
    while (left > 0 && doneCount < Progress.SOURCES.size()) {
      var family = Progress.SOURCES.get(doneCount);
      try (var walk = rows.scan(family, next, END)) {
        for (; walk.isValid() && left > 0; walk.next()) {
          left -= 1 + addOlderRow(family, walk.row());
        }
        next = walk.isValid() ? walk.row().key() : START;
        doneCount += walk.isValid() ? 0 : 1;
      }
    }
    var key = LedgerRows.PROGRESS_KEY;
    rows.put(
        Family.SYSTEM,
        key,
        LedgerRows.PROGRESS.encode(key, new Progress(progress.sinceMillis(), doneCount, next)));
  }

  /** Returns the number of stripes that the row references. */
  private int addOlderRow(Family family, Row row) {
    if (family == Family.PARTS || family == Family.ANNOTATIONS) {
      return ReferenceRows.at(family, row.key()).map(this::addAll).orElse(0);
    }
    var version = version(family, row.key(), row.value());
    version.ifPresent(found -> count(found, 1));
    return version.map(this::addContent).orElse(0);
  }

  private void saveSums() {
    stripeChanges.values().forEach(this::saveStripe);
    totalChanges.forEach((key, change) -> {
      if (Arrays.stream(change).allMatch(number -> number == 0)) {
        return;
      }
      var sums =
          rows.get(Family.COUNTERS, key)
              .map(row -> NumbersRow.decode(key, row, change.length))
              .orElseGet(() -> new long[change.length]);
      Arrays.setAll(sums, at -> sums[at] + change[at]);
      if (sums[0] == 0) {
        rows.delete(Family.COUNTERS, key);
      } else {
        rows.put(Family.COUNTERS, key, NumbersRow.encode(key, sums));
      }
    });
  }

  private void saveStripe(Ledger.Stripe change) {
    var key = LedgerRows.stripe(change.position());
    var before = rows.get(Family.COUNTERS, key).map(row -> LedgerRows.STRIPE.decode(key, row));
    var after =
        Optional.of(before.map(known -> known.plus(change)).orElse(change))
            .filter(stripe -> stripe.referencedBytes() > 0);
    after.ifPresentOrElse(
        stripe -> rows.put(Family.COUNTERS, key, LedgerRows.STRIPE.encode(key, stripe)),
        () -> rows.delete(Family.COUNTERS, key));
    before.ifPresent(stripe -> count(stripe, -1));
    after.ifPresent(stripe -> count(stripe, 1));
    var wasQueued = before.map(Ledger.QueuedPack::of).orElse(List.of());
    var isQueued = after.map(Ledger.QueuedPack::of).orElse(List.of());
    if (!wasQueued.equals(isQueued)) {
      wasQueued.forEach(entry -> rows.delete(Family.COUNTERS, LedgerRows.queuedPack(entry)));
      isQueued.stream()
          .map(LedgerRows::queuedPack)
          .forEach(entry -> rows.put(Family.COUNTERS, entry, NumbersRow.encode(entry)));
    }
  }

  private void count(Ledger.Stripe stripe, int sign) {
    addToTotal(
        LedgerRows.groupTotal(stripe.extent().group(), stripe.extent().storedDataShardCount()),
        LedgerRows.groupNumbers(stripe),
        sign);
  }

  private void addToTotal(byte[] key, long[] numbers, int sign) {
    var sums = totalChanges.computeIfAbsent(key, _ -> new long[numbers.length]);
    Arrays.setAll(sums, at -> sums[at] + sign * numbers[at]);
  }
}
