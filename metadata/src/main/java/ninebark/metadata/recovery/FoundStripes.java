package ninebark.metadata.recovery;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import ninebark.metadata.recovery.Scratch.Table;
import ninebark.metadata.recovery.ShardListing.Holder;
import ninebark.metadata.recovery.ShardListing.ListedStripe;
import ninebark.metadata.snapshot.IdentityCopies;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;

/**
 * The stripes that a recovery has found on the disks, in the tables of a {@link Scratch}. All
 * stripes are listed, but only those whose headers were read have an owner. Threads: one.
 */
record FoundStripes(Scratch scratch) {
  private static final int PAGE_SIZE = 500;

  /** All stripes, the newest first. */
  private static final Table<ListedStripe> LISTED = Table.of('l', ListedStripe.class);

  private static final Table<Stripe> PACKS = Table.of('p', Stripe.class);

  /** The manifests of index snapshots, and the copies of identities. */
  private static final Table<Stripe> OF_INDEX = Table.of('i', Stripe.class);

  /** The stripes and blobs of packs of clients, so that those of one object are neighbours. */
  private static final Table<Stripe> BY_OWNER = Table.of('o', Stripe.class);

  /**
   * A stripe as the headers of its shards describe it, or a blob as the table of its pack does.
   *
   * @param shards indexes of the shards that were found
   */
  record Stripe(Extent extent, StripeOwner owner, Set<Integer> shards) {
    /**
     * Returns true if enough shards were found to read the stripe; their bodies are not verified.
     */
    boolean canBeRead() {
      return shards.size() >= extent.storedDataShardCount();
    }

    boolean isBlob() {
      return extent.location() instanceof Extent.InPack;
    }

    /** Returns true if the store has copied the bytes here, and no upload has written them. */
    boolean isCopy() {
      return !extent.isAsUploaded();
    }

    /** Returns false for a blob that only a snapshot of the index can name. */
    boolean hasOwner() {
      return !owner.isPack();
    }

    /** Returns the id that shows when and by which writer the data was uploaded. */
    StripeId uploadId() {
      return isBlob() ? extent.encryptionId() : extent.stripe();
    }
  }

  /** Receives some stripes at a time. */
  interface Visitor {
    void visit(List<Stripe> page) throws IOException;
  }

  /** Returns a key that sorts the newest stripe first. */
  static byte[] key(StripeId stripe, GroupId group) {
    return ByteBuffer.allocate(StripeId.BYTES + Integer.BYTES)
        .putLong(~stripe.createdMillis())
        .putLong(stripe.serial())
        .putInt(group.value())
        .array();
  }

  static byte[] key(Extent extent) {
    return key(extent.stripe(), extent.group());
  }

  void add(ListedStripe stripe) {
    scratch.put(LISTED, key(stripe.stripe(), stripe.group()), stripe);
  }

  Scratch.Pages<ListedStripe> newestFirst() {
    return scratch.read(LISTED);
  }

  /** Returns true if the disks have enough shards of an extent's stripe. */
  boolean canBeRead(Extent extent) throws IOException {
    return scratch
        .get(LISTED, key(extent))
        .filter(listed ->
            listed.holders().stream().mapToInt(Holder::shard).distinct().count()
                >= extent.storedDataShardCount())
        .isPresent();
  }

  void add(Stripe stripe) {
    var owner = stripe.owner();
    if (owner.isPack() && !stripe.isBlob()) {
      scratch.put(PACKS, key(stripe.extent), stripe);
    } else {
      if (SnapshotNames.isManifest(owner) || IdentityCopies.isCopy(owner)) {
        scratch.put(OF_INDEX, ownerKey(stripe), stripe);
      }
      scratch.put(BY_OWNER, ownerKey(stripe), stripe);
    }
  }

  private static byte[] ownerKey(Stripe stripe) {
    var owner = stripe.owner();
    var name = owner.key().getBytes(StandardCharsets.UTF_8);
    var place = key(stripe.extent);
    return ByteBuffer.allocate(3 * Long.BYTES + 2 * Integer.BYTES + name.length + place.length)
        .putLong(owner.bucket())
        .putInt(name.length)
        .put(name)
        .putLong(owner.content())
        .putLong(owner.offset())
        .put(place)
        .putInt(stripe.extent.offset())
        .array();
  }

  /** Returns the stripes of manifests and identities. The store keeps only a few of them. */
  List<Stripe> ofIndex() throws IOException {
    return scratch.read(OF_INDEX).next(Integer.MAX_VALUE);
  }

  Scratch.Pages<Stripe> packs() {
    return scratch.read(PACKS);
  }

  /** Visits all stripes and blobs but the packs. Those of one object or part are in one page. */
  void forEachByOwner(Visitor visitor) throws IOException {
    var pages = scratch.read(BY_OWNER);
    var waiting = new ArrayList<Stripe>();
    for (var page = pages.next(PAGE_SIZE); !page.isEmpty(); page = pages.next(PAGE_SIZE)) {
      for (var stripe : page) {
        if (waiting.size() >= PAGE_SIZE
            && !ContentAssembler.haveSameOwner(waiting.getLast(), stripe)) {
          visitor.visit(waiting);
          waiting = new ArrayList<>();
        }
        waiting.add(stripe);
      }
    }
    visitor.visit(waiting);
  }
}
