package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;
import ninebark.metadata.Content;
import ninebark.metadata.Garbage;
import ninebark.metadata.GarbageId;
import ninebark.metadata.PackUse;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Query;
import ninebark.metadata.rows.DamagedRowException;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.GarbageRow;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.rows.WorkBudget;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeId;

/**
 * Queue of unreferenced extents that are still to be erased, and the reference count of each
 * stripe.
 *
 * <p>Invariant: a stripe's count is the number of contents, parts, annotations and garbage rows
 * that reference it. A stripe is listed for erasure only while its garbage row is the last
 * reference. A reference to a blob of a pack counts as its stored length, so the count of a pack is
 * its referenced bytes.
 */
final class GarbageQueue {
  /**
   * A page of garbage ends after this many extents. Removing an extent changes up to five rows, so
   * the command that removes a page takes about one step.
   */
  private static final int MAX_EXTENTS = WorkBudget.STEP_ROWS / 5;

  /**
   * Bit of a stripe's count: another partition may reference the stripe too. Reference counting
   * cannot free such a stripe. The consistency check erases it when no partition references it.
   */
  private static final long CROSS_PARTITION = 1L << 62;

  private GarbageQueue() {}

  /** Counts the references of a new content or part. */
  static void reference(Batch batch, List<Extent> extents) {
    for (var extent : extents) {
      count(batch, extent, 1);
    }
    if (batch.isTransfer()) {
      keepElsewhere(batch, extents);
    }
  }

  private static void count(Batch batch, Extent extent, int change) {
    var key = RowKeys.stripe(extent.stripe());
    long before = references(batch.rows(), key);
    long count = before + change * weight(extent);
    if ((count & ~CROSS_PARTITION) > 0) {
      batch.rows().put(Family.STRIPES, key, NumbersRow.encode(key, count));
      if (before == 0 && isCountedInBytes(extent)) {
        var pack = RowKeys.pack(extent.stripe());
        batch.rows().put(Family.COUNTERS, pack, RecordRow.PACK.encode(pack, extent));
      }
    } else {
      batch.rows().delete(Family.STRIPES, key);
      if (isCountedInBytes(extent)) {
        batch.rows().delete(Family.COUNTERS, RowKeys.pack(extent.stripe()));
      }
    }
  }

  /**
   * Returns true for a blob of a pack on the disks, whose referenced bytes compaction needs to
   * know.
   */
  private static boolean isCountedInBytes(Extent extent) {
    return switch (extent.location()) {
      case Extent.OwnStripe _, Extent.Remote _ -> false;
      case Extent.InPack _ -> true;
    };
  }

  private static long weight(Extent extent) {
    return isCountedInBytes(extent) ? extent.storedLength() : 1;
  }

  static List<PackUse> packs(Rows rows, Optional<StripeId> after, int limit) {
    var from = after.map(RowKeys::pack).map(RowKeys::justAfter).orElse(RowKeys.packs());
    return rows.first(limit, Family.COUNTERS, from, RowKeys.after(RowKeys.packs())).stream()
        .map(row -> packUse(rows, RecordRow.PACK.decode(row.key(), row.value())))
        .toList();
  }

  static List<PackUse> packs(Rows rows, List<StripeId> ids) {
    return ids.stream()
        .map(RowKeys::pack)
        .flatMap(key ->
            rows.get(Family.COUNTERS, key).map(row -> RecordRow.PACK.decode(key, row)).stream())
        .map(blob -> packUse(rows, blob))
        .toList();
  }

  private static PackUse packUse(Rows rows, Extent blob) {
    int blobBytes =
        switch (blob.location()) {
          case Extent.OwnStripe _, Extent.Remote _ ->
              throw new IllegalStateException("row of a pack: found " + blob + ", expected a blob");
          case Extent.InPack place -> place.blobBytes();
        };
    return new PackUse(
        blob.wholeStripe(),
        blobBytes,
        references(rows, RowKeys.stripe(blob.stripe())) & ~CROSS_PARTITION);
  }

  /** Removes references that another partition keeps. */
  static void handOver(Batch batch, List<Extent> extents) {
    for (var extent : extents) {
      count(batch, extent, -1);
    }
    keepElsewhere(batch, extents);
  }

  /** Notes that another partition may reference these stripes too. */
  static void keepElsewhere(Batch batch, List<Extent> extents) {
    for (var extent : extents) {
      var key = RowKeys.stripe(extent.stripe());
      long count = references(batch.rows(), key);
      if (count > 0) {
        batch.rows().put(Family.STRIPES, key, NumbersRow.encode(key, count | CROSS_PARTITION));
      }
    }
  }

  /** Removes parts that another partition keeps, over time like garbage. */
  static void handOverParts(Batch batch, long content) {
    var head = PartsHead.read(batch.rows(), content).orElseThrow();
    if (head.parts() == 0) {
      deleteParts(batch, content);
    } else {
      head.handedOver().write(batch.rows(), content);
      put(batch, batch.nextGarbage(PartInfo.MAX_NUMBER + 1), new GarbageRow.OtherParts(content));
    }
  }

  /** Returns the count, which is far above all others if the stripe may be elsewhere too. */
  private static long references(Rows rows, byte[] stripe) {
    return rows.number(Family.STRIPES, stripe).orElse(0L);
  }

  /**
   * Returns true if more than one row may reference the stripe. After a split, the row may belong
   * to the other partition until this partition is trimmed.
   */
  static boolean isShared(Rows rows, StripeId stripe) {
    long count = references(rows, RowKeys.stripe(stripe));
    return count > 1 || (count == 1 && !PartitionTrim.isDone(rows));
  }

  /** Returns true if parts belong to another partition, and are only being removed here. */
  static boolean isHandedOver(Rows rows, long content) {
    return PartsHead.read(rows, content)
        .filter(head -> head.owner() == PartsHead.Owner.OTHER)
        .isPresent();
  }

  static boolean isKnown(Rows rows, byte[] stripe) {
    return rows.get(Family.STRIPES, stripe).isPresent();
  }

  /** Queues the stripes of a removed content or part. */
  static void discard(Batch batch, Content content) {
    switch (content) {
      case Content.Inline inline -> {}
      case Content.Striped(var extents) -> discard(batch, extents, Optional.empty());
      case Content.Parts parts -> discardParts(batch, parts.contentId());
    }
  }

  /**
   * @param parts the content id of the parts that had these extents
   */
  static void discard(Batch batch, List<Extent> extents, Optional<Long> parts) {
    if (!extents.isEmpty()) {
      put(batch, batch.nextGarbage(1), new GarbageRow.Extents(extents, parts));
      countGarbage(batch, 1, Extent.length(extents));
    }
  }

  /** Queues all parts under this content id as one garbage row. */
  static void discardParts(Batch batch, long content) {
    var head = PartsHead.read(batch.rows(), content).orElseThrow();
    if (head.owner() != PartsHead.Owner.THIS || head.parts() == 0) {
      handOverParts(batch, content);
      return;
    }
    put(batch, batch.nextGarbage(PartInfo.MAX_NUMBER + 1), new GarbageRow.Parts(content));
    countGarbage(batch, head.parts(), head.bytes());
  }

  /** Queues a renamed object with the time of its removal. */
  static void add(Batch batch, long removedMillis, GarbageRow.Renamed row) {
    var key = RowKeys.garbage(new GarbageId(removedMillis, batch.nextGarbage(1)));
    batch.rows().put(Family.GARBAGE, key, row.encode(key));
  }

  private static void put(Batch batch, long serial, GarbageRow row) {
    var key = RowKeys.garbage(new GarbageId(batch.clock(), serial));
    batch.rows().put(Family.GARBAGE, key, row.encode(key));
  }

  static void deleteParts(Batch batch, long content) {
    batch
        .rows()
        .all(Family.PARTS, RowKeys.partsAll(content))
        .forEach(row -> batch.rows().delete(Family.PARTS, row.key()));
  }

  private static void countGarbage(Batch batch, long rows, long bytes) {
    var key = RowKeys.GARBAGE_COUNTER;
    var now = count(batch.rows());
    batch
        .rows()
        .put(
            Family.COUNTERS,
            key,
            NumbersRow.encode(key, now.objects() + rows, now.bytes() + bytes));
  }

  static Query.Count count(Rows rows) {
    var key = RowKeys.GARBAGE_COUNTER;
    var count =
        rows.get(Family.COUNTERS, key)
            .map(value -> NumbersRow.decode(key, value, 2))
            .orElseGet(() -> new long[2]);
    return new Query.Count(count[0], count[1]);
  }

  /** Removes an erased garbage entry. Removing it twice has no effect. */
  static void remove(Batch batch, GarbageId id) {
    var key = RowKeys.garbage(id);
    var atLeast =
        RowKeys.garbage(
            new GarbageId(id.sinceMillis(), Math.max(0, id.serial() - PartInfo.MAX_NUMBER)));
    var found =
        batch
            .rows()
            .get(Family.GARBAGE, key)
            .map(value -> new Row(key, value))
            .or(() -> batch.rows().last(Family.GARBAGE, key, atLeast));
    if (found.isEmpty()) {
      return;
    }
    var row = found.get();
    long partNumber = id.serial() - RowKeys.garbageOf(row.key()).serial();
    switch (GarbageRow.decode(row.key(), row.value())) {
      case GarbageRow.Extents(var extents, _) -> {
        if (partNumber == 0) {
          batch.rows().delete(Family.GARBAGE, row.key());
          extents.forEach(extent -> count(batch, extent, -1));
          countGarbage(batch, -1, -Extent.length(extents));
        }
      }
      case GarbageRow.Renamed _ -> {
        if (partNumber == 0) {
          batch.rows().delete(Family.GARBAGE, row.key());
        }
      }
      case GarbageRow.Parts(long content) -> {
        if (partNumber > 0) {
          removePart(batch, row.key(), content, (int) partNumber, false);
        }
      }
      case GarbageRow.OtherParts(long content) -> {
        if (partNumber > 0) {
          removePart(batch, row.key(), content, (int) partNumber, true);
        }
      }
    }
  }

  private static void removePart(
      Batch batch, byte[] garbage, long content, int number, boolean isElsewhere) {
    var key = RowKeys.part(content, number);
    var value = batch.rows().get(Family.PARTS, key);
    if (value.isEmpty()) {
      return;
    }
    var part = PartRow.decode(key, value.get());
    batch.rows().delete(Family.PARTS, key);
    if (isElsewhere) {
      handOver(batch, extentsOf(part.content()));
    } else {
      extentsOf(part.content()).forEach(extent -> count(batch, extent, -1));
      countGarbage(batch, -1, -part.length());
    }
    var head = PartsHead.read(batch.rows(), content).orElseThrow().plus(-1, -part.length());
    head.write(batch.rows(), content);
    if (head.parts() == 0) {
      deleteParts(batch, content);
      batch.rows().delete(Family.GARBAGE, garbage);
    }
  }

  /** Removes all parts of some contents at once that another partition keeps. */
  static void finishHandOver(Batch batch, LongPredicate contents) {
    for (var row : batch.rows().all(Family.GARBAGE, new byte[0])) {
      if (GarbageRow.decode(row.key(), row.value()) instanceof GarbageRow.OtherParts(long content)
          && contents.test(content)) {
        for (var part : batch.rows().all(Family.PARTS, RowKeys.parts(content))) {
          removePart(batch, row.key(), content, RowKeys.partNumberOf(part.key()), true);
        }
      }
    }
  }

  /**
   * Notes the stripes that further partitions may reference, when this partition has absorbed the
   * next.
   */
  static void takeMarks(Batch batch, Rows added) {
    for (var row : added.all(Family.STRIPES, new byte[0])) {
      long here = references(batch.rows(), row.key());
      if (here > 0 && (references(added, row.key()) & CROSS_PARTITION) != 0) {
        batch
            .rows()
            .put(Family.STRIPES, row.key(), NumbersRow.encode(row.key(), here | CROSS_PARTITION));
      }
    }
  }

  static List<Extent> extentsOf(Content content) {
    return content instanceof Content.Striped(var extents) ? extents : List.of();
  }

  /** Returns what became garbage before this moment, oldest first. */
  static List<Garbage> list(Rows rows, Optional<GarbageId> after, long beforeMillis, int limit) {
    if (after.isPresent()) {
      return list(rows, RowKeys.after(RowKeys.garbage(after.get())), beforeMillis, limit);
    }
    var due = list(rows, RowKeys.garbageSince(0), beforeMillis, limit);
    var clock = IndexState.of(rows).clock();
    // These rows are dated by a clock that was ahead; they became garbage before it was corrected.
    return due.isEmpty() && clock.correctedAt() > 0 && clock.correctedAt() < beforeMillis
        ? list(rows, RowKeys.garbageSince(clock.millis() + 1), Long.MAX_VALUE, limit)
        : due;
  }

  private static List<Garbage> list(Rows rows, byte[] from, long beforeMillis, int limit) {
    var found = new ArrayList<Garbage>();
    var occurrences = new HashMap<StripeId, Long>();
    int extents = 0;
    try (var queue = rows.scan(Family.GARBAGE, from, RowKeys.garbageSince(beforeMillis))) {
      for (; queue.isValid() && found.size() < limit && extents < MAX_EXTENTS; queue.next()) {
        var row = queue.row();
        var id = RowKeys.garbageOf(row.key());
        switch (GarbageRow.decode(row.key(), row.value())) {
          case GarbageRow.Extents(var list, var parts) -> {
            found.add(entry(rows, id, parts, list, occurrences));
            extents += list.size();
          }
          case GarbageRow.Renamed _ -> found.add(new Garbage(id, Optional.empty(), List.of()));
          case GarbageRow.Parts(long content) -> {
            var parts = RowKeys.parts(content);
            try (var walk = rows.scan(Family.PARTS, parts, RowKeys.after(parts))) {
              for (; walk.isValid() && found.size() < limit && extents < MAX_EXTENTS; walk.next()) {
                var part = walk.row();
                var list = extentsOf(PartRow.decode(part.key(), part.value()).content());
                int number = RowKeys.partNumberOf(part.key());
                found.add(
                    entry(
                        rows,
                        new GarbageId(id.sinceMillis(), id.serial() + number),
                        Optional.of(content),
                        list,
                        occurrences));
                extents += list.size();
              }
            }
          }
          case GarbageRow.OtherParts(long content) -> {
            var parts = RowKeys.parts(content);
            try (var walk = rows.scan(Family.PARTS, parts, RowKeys.after(parts))) {
              for (; walk.isValid() && found.size() < limit && extents < MAX_EXTENTS; walk.next()) {
                var part = walk.row();
                extents += extentsOf(PartRow.decode(part.key(), part.value()).content()).size();
                int number = RowKeys.partNumberOf(part.key());
                found.add(
                    new Garbage(
                        new GarbageId(id.sinceMillis(), id.serial() + number),
                        Optional.of(content),
                        List.of()));
              }
            }
          }
        }
      }
    }
    return found;
  }

  /**
   * Lists the stripes whose only references are this row and earlier rows of the same page. Those
   * rows are removed together, so the last of them may list the stripe.
   */
  private static Garbage entry(
      Rows rows,
      GarbageId id,
      Optional<Long> parts,
      List<Extent> extents,
      Map<StripeId, Long> occurrences) {
    var erasable = new ArrayList<Extent>();
    var sharedPacks = new ArrayList<Extent>();
    for (var extent : extents) {
      long seen = occurrences.merge(extent.stripe(), weight(extent), Long::sum);
      long count = references(rows, RowKeys.stripe(extent.stripe()));
      if (count == seen) {
        erasable.add(extent.wholeStripe());
      } else if (count == (seen | CROSS_PARTITION) && isCountedInBytes(extent)) {
        sharedPacks.add(extent.wholeStripe());
      }
    }
    return new Garbage(id, parts, erasable, sharedPacks);
  }

  /**
   * Number and total length of the parts under a content id.
   *
   * @param shared number of further objects that reference the same parts
   * @param owner the partitions whose objects reference the parts
   */
  record PartsHead(long parts, long bytes, long shared, Owner owner) {
    /** The partitions whose objects reference parts, with the number that is stored. */
    enum Owner {
      THIS(0),
      /** Objects of another partition may reference the same stripes. */
      SEVERAL(1),
      /** The rows are removed here, and the other partition has all of them. */
      OTHER(2);

      private final long number;

      Owner(long number) {
        this.number = number;
      }

      static Owner of(long number) {
        return Arrays.stream(values())
            .filter(owner -> owner.number == number)
            .findFirst()
            .orElseThrow(() ->
                DamagedRowException.malformed("row of parts: has the unknown owner " + number));
      }
    }

    PartsHead(long parts, long bytes, long shared) {
      this(parts, bytes, shared, Owner.THIS);
    }

    static Optional<PartsHead> read(Rows rows, long content) {
      var key = RowKeys.partsHead(content);
      return rows.get(Family.PARTS, key)
          .map(value -> NumbersRow.decode(key, value, 4))
          .map(numbers -> new PartsHead(numbers[0], numbers[1], numbers[2], Owner.of(numbers[3])));
    }

    PartsHead plus(long moreParts, long moreBytes) {
      return new PartsHead(parts + moreParts, bytes + moreBytes, shared, owner);
    }

    PartsHead withShared(int more) {
      return new PartsHead(parts, bytes, shared + more, owner);
    }

    /**
     * Returns the head after an object of another partition, which shared the parts, was removed.
     */
    PartsHead keptElsewhere() {
      return new PartsHead(parts, bytes, shared - 1, Owner.SEVERAL);
    }

    PartsHead withoutShares() {
      return new PartsHead(parts, bytes, 0, owner);
    }

    PartsHead neededElsewhere() {
      return new PartsHead(parts, bytes, shared, Owner.SEVERAL);
    }

    PartsHead handedOver() {
      return new PartsHead(parts, bytes, 0, Owner.OTHER);
    }

    void write(Draft rows, long content) {
      var key = RowKeys.partsHead(content);
      rows.put(Family.PARTS, key, NumbersRow.encode(key, parts, bytes, shared, owner.number));
    }
  }
}
