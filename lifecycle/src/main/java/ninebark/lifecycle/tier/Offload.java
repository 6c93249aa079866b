package ninebark.lifecycle.tier;

import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import ninebark.erasure.checksum.Sha256;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.lifecycle.archive.Manifest;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.pack.VersionExtents;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;

/**
 * Replaces local extents in the index by their uploaded copies, so that garbage collection frees
 * their shards. Each blob is read back first. It is idempotent. Threads: one.
 */
final class Offload {
  private static final int BATCH_BLOBS = 10_000;

  /** So many moves fit into one command. */
  private static final int MAX_MOVES = 2_000;

  /** The tier for which this works. */
  interface Host {
    /** Returns false if a version with this lock must stay on the disks too. */
    boolean takes(ObjectLock lock);

    /** Copies the data of a version back to the disks. */
    void recall(BucketId bucket, ObjectInfo version) throws IOException;

    /** Waits until this many bytes may be moved. */
    void throttle(long bytes) throws IOException;

    /** Returns false if this process may no longer move data to the tier. */
    boolean mayMove() throws IOException;

    /** Reports a key that has other stripes than the manifest. */
    void onOutdated(BucketId bucket, ObjectKey key);
  }

  private record Move(
      Query.VersionName version,
      long partition,
      ExtentReference reference,
      Extent from,
      Extent to) {
    int end() {
      return to.offset() + to.storedLength();
    }
  }

  private final String tier;
  private final Index index;
  private final Archive archive;
  private final Host host;
  private final Set<StripeId> damaged = new HashSet<>();
  private boolean isComplete = true;

  /** The lock of the last version in the catalog, whose parts may follow. */
  private ObjectLock lock = ObjectLock.NONE;

  Offload(String tier, Index index, Archive archive, Host host) {
    this.tier = tier;
    this.index = index;
    this.archive = archive;
    this.host = host;
  }

  /** Returns the packs that differed when they were read back. */
  Set<StripeId> damaged() {
    return damaged;
  }

  /** Offloads the versions in the newest runs of a manifest. Returns false if some need a retry. */
  boolean run(List<Manifest.Run> runs) throws IOException {
    var catalog = new Catalog(archive, runs, _ -> isComplete = false);
    while (catalog.peek().isPresent()) {
      var bucket = new BucketId(catalog.peek().orElseThrow().key().bucket());
      // A huge version takes many batches, and none of them reads the parts of the others.
      int firstPart =
          catalog.peek().orElseThrow().item() instanceof Item.Part part ? part.info().number() : 0;
      var moves = moves(bucket, nextBatch(catalog, bucket, firstPart > 0), firstPart);
      if (!moves.isEmpty() && new RestoreHold(index).isHeld().test(bucket)) {
        isComplete = false;
        continue;
      }
      moves = verified(moves);
      for (var ofPartition :
          moves.stream().collect(Collectors.groupingBy(Move::partition)).values()) {
        for (var some : ofPartition.stream().gather(Gatherers.windowFixed(MAX_MOVES)).toList()) {
          if (!host.mayMove()) {
            return false;
          }
          commitUnlocked(bucket, some);
        }
      }
    }
    return isComplete && damaged.isEmpty();
  }

  /**
   * Returns the remote extents of the next versions of a bucket.
   *
   * @param continuesParts true if the batch begins among the parts of a version, and so must end
   *     with them
   */
  private Map<Query.VersionName, Map<StoredForm, Extent>> nextBatch(
      Catalog catalog, BucketId bucket, boolean continuesParts) throws IOException {
    var batch = new LinkedHashMap<Query.VersionName, Map<StoredForm, Extent>>();
    for (int count = 0; count < BATCH_BLOBS; ) {
      var entry =
          catalog.nextIf(next ->
              next.key().bucket() == bucket.value()
                  && (!continuesParts || next.item() instanceof Item.Part));
      if (entry.isEmpty()) {
        break;
      }
      if (entry.get().item() instanceof Item.Version(var info, _)) {
        lock = info.lock();
      }
      for (var blob : entry.get().item().blobs()) {
        if (blob.stripe().isPresent() && host.takes(lock)) {
          var version =
              new Query.VersionName(
                  new ObjectKey(entry.get().key().key()), versionOf(entry.get().item()));
          batch
              .computeIfAbsent(version, _ -> new HashMap<>())
              .put(blob.stripe().get(), blob.in(tier));
          count++;
        }
      }
    }
    return batch;
  }

  private static VersionId versionOf(Item item) {
    return switch (item) {
      case Item.Version(var info, _) -> info.version();
      case Item.Part(var id, _, _) -> id;
      case Item.Annotation(var id, _, _) -> id;
      case Item.Marker _, Item.Unreadable _, Item.Removed _, Item.Piece _ ->
          throw new IllegalArgumentException(item + ": is no part of a version");
    };
  }

  private List<Move> moves(
      BucketId bucket, Map<Query.VersionName, Map<StoredForm, Extent>> batch, int firstPart)
      throws IOException {
    // Copies that share a row would move it twice.
    var moves = new LinkedHashMap<List<Object>, Move>();
    VersionExtents.forEach(
        index,
        bucket,
        List.copyOf(batch.keySet()),
        firstPart,
        () -> batch.values().stream().allMatch(Map::isEmpty),
        (version, holder, row) -> {
          for (var from : row.extents()) {
            var to = batch.get(version).remove(StoredForm.of(from));
            // A copy may belong on the disks, so shared data waits until re-encoding has separated
            // it.
            if (to != null
                && (from.isIn(tier)
                    ? to.stripe().createdMillis() > from.stripe().createdMillis()
                    : !holder.isShared())) {
              moves.putIfAbsent(
                  List.of(holder.partition(), row.reference(), from),
                  new Move(version, holder.partition(), row.reference(), from, to));
            }
          }
        });
    batch.forEach((version, unused) -> {
      if (!unused.isEmpty()) {
        host.onOutdated(bucket, version.key());
      }
    });
    return List.copyOf(moves.values());
  }

  /** Reads the blobs back, neighbours in one request, and leaves out the packs that differ. */
  private List<Move> verified(List<Move> moves) throws IOException {
    var sorted =
        moves.stream()
            .sorted(
                Comparator.<Move, StripeId>comparing(move -> move.to.stripe())
                    .thenComparingInt(Move::end))
            .toList();
    for (int first = 0, next = 0; first < sorted.size(); first = next) {
      var start = sorted.get(first).to;
      do {
        next++;
      } while (next < sorted.size()
          && sorted.get(next).to.stripe().equals(start.stripe())
          && sorted.get(next).end() - start.offset() <= Provider.MAX_READ_BYTES);
      if (!damaged.contains(start.stripe()) && !isIntact(sorted.subList(first, next))) {
        damaged.add(start.stripe());
      }
    }
    return sorted.stream().filter(move -> !damaged.contains(move.to.stripe())).toList();
  }

  private boolean isIntact(List<Move> neighbours) throws IOException {
    var start = neighbours.getFirst().to;
    int length = neighbours.getLast().end() - start.offset();
    host.throttle(length);
    try {
      var bytes = archive.readUnverified(start.stripe(), start.offset(), length);
      return neighbours.stream()
          .map(Move::to)
          .allMatch(blob -> {
            var digest = Sha256.start();
            digest.update(bytes, blob.offset() - start.offset(), blob.storedLength());
            return HexFormat.of().formatHex(digest.digest()).equals(blob.requireRemote().sha256());
          });
    } catch (DamagedObjectException _) {
      return false;
    }
  }

  /**
   * Moves the versions that are still not locked: the catalog has the locks of some time ago. A
   * lock may also be set between that test and the commit. The request that sets it then finds the
   * data on the disks, so it is this method that must bring the data back.
   */
  private void commitUnlocked(BucketId bucket, List<Move> moves) throws IOException {
    var locked = locked(bucket, moves);
    var free = moves.stream().filter(move -> !locked.containsKey(move.version)).toList();
    if (!free.isEmpty()) {
      commit(free);
      for (var version : locked(bucket, free).values()) {
        host.recall(bucket, version);
      }
    }
  }

  private Map<Query.VersionName, ObjectInfo> locked(BucketId bucket, List<Move> moves)
      throws IOException {
    var locked = new HashMap<Query.VersionName, ObjectInfo>();
    for (var name : moves.stream().map(Move::version).distinct().toList()) {
      index
          .query(new Query.HeadObject(bucket, name.key(), new VersionSelector.Exactly(name.id())))
          .hit()
          .filter(info -> !host.takes(info.lock()))
          .ifPresent(info -> locked.put(name, info));
    }
    return locked;
  }

  private void commit(List<Move> moves) throws IOException {
    var reply =
        index.submit(
            new Command.MoveStripes(
                moves.getFirst().partition,
                moves.stream()
                    .map(move ->
                        new Command.ExtentMove(
                            move.reference, List.of(move.from), List.of(move.to)))
                    .toList()));
    isComplete &= reply instanceof Reply.MoveStripes.Moved(var skipped) && skipped.isEmpty();
  }
}
