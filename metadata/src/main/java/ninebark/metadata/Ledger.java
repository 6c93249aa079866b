package ninebark.metadata;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeId;

/**
 * The rows from which background workers learn what is stored and what is due, without reading all
 * objects. The ledger is a set of secondary indexes, which the state machine derives from the rows
 * of versions and contents:
 *
 * <ul>
 *   <li>the referenced {@linkplain Stripe stripes} and packs by placement group, in the order in
 *       which disks list their shards;
 *   <li>the rows that {@linkplain Reference reference} each of them;
 *   <li>running {@linkplain Totals totals} for each placement group and storage class, and of the
 *       {@link Leftovers};
 *   <li>a queue of the {@linkplain QueuedVersion versions} that wait for re-encoding, and one of
 *       the {@linkplain QueuedPack packs} that compaction may want to rewrite.
 * </ul>
 *
 * <p>The ledger is complete in every store that has a cluster map. Nothing is ever erased because
 * of the ledger: garbage collection uses only reference counts.
 */
public final class Ledger {

  private Ledger() {}

  /**
   * The state of the ledger in one or all partitions.
   *
   * @param isComplete false only before a new store is set up, and in a store that is too old
   * @param sinceMillis versions that were stored before this time may be missing in the queue
   * @param isSplit true if several partitions may each count a part of the same pack, or the same
   *     stripe. Then only {@link GroupTotal#shardBytes} adds up, and only approximately
   */
  public record Status(boolean isComplete, long sinceMillis, boolean isSplit) {
    public Status plus(Status other) {
      return new Status(
          isComplete && other.isComplete, Math.max(sinceMillis, other.sinceMillis), true);
    }
  }

  /** The place of a stripe in the ledger, which is ordered like the shards on a disk. */
  public record Position(GroupId group, StripeId stripe) implements Comparable<Position> {
    public static Position of(Extent extent) {
      return new Position(extent.group(), extent.stripe());
    }

    @Override
    public int compareTo(Position other) {
      int byGroup = Integer.compare(group.value(), other.group.value());
      return byGroup != 0 ? byGroup : stripe.compareTo(other.stripe);
    }
  }

  /**
   * A stripe or pack on the disks that a content, part or annotation references.
   *
   * @param extent the whole stripe
   * @param blobBytes the stored length of all blobs of a pack; 0 for other stripes
   * @param referencedBytes the stored length of the referenced extents, once for each row
   * @param objectBytes the same before compression and encryption
   */
  public record Stripe(Extent extent, int blobBytes, long referencedBytes, long objectBytes) {
    /** Returns the stripe of an extent, with that extent as its only reference. */
    public static Stripe of(Extent extent) {
      int blobBytes =
          switch (extent.location()) {
            case Extent.OwnStripe _, Extent.Remote _ -> 0;
            case Extent.InPack place -> place.blobBytes();
          };
      return new Stripe(extent.wholeStripe(), blobBytes, extent.storedLength(), extent.length());
    }

    public Position position() {
      return Position.of(extent);
    }

    public boolean isPack() {
      return blobBytes > 0;
    }

    /** Returns the stored length of a pack's blobs that nothing references any more. */
    public long deletedBytes() {
      return Math.max(0, blobBytes - referencedBytes);
    }

    /** Returns the length of a shard without the share of the deleted blobs. */
    public long liveShardBytes() {
      return isPack()
          ? extent.shardBytes() * (blobBytes - deletedBytes()) / blobBytes
          : extent.shardBytes();
    }

    /** Adds further references to the same stripe. */
    public Stripe plus(Stripe other) {
      return new Stripe(
          extent,
          blobBytes,
          referencedBytes + other.referencedBytes,
          objectBytes + other.objectBytes);
    }

    public Stripe negated() {
      return new Stripe(extent, blobBytes, -referencedBytes, -objectBytes);
    }
  }

  /** An extent, with the row that references it and the partition of that row. */
  public record Reference(long partition, ExtentReference row, Extent extent) {}

  /** The running totals. Each partition contributes entries of its own, which callers add up. */
  public record Totals(List<GroupTotal> groups, List<ClassTotal> classes) {
    public Totals {
      groups = List.copyOf(groups);
      classes = List.copyOf(classes);
    }
  }

  /**
   * The stripes of one placement group that store the same number of data shards.
   *
   * @param shardBytes the sum of their {@link Stripe#liveShardBytes}, which each disk with one of
   *     these shards holds
   * @param blobBytes the stored length of the blobs of the packs among them
   * @param deletedBytes the part of that length that is deleted
   */
  public record GroupTotal(
      GroupId group,
      int dataShardCount,
      long stripeCount,
      long shardBytes,
      long blobBytes,
      long deletedBytes) {
    /** Returns the disks that hold a shard of each of these stripes. */
    public List<DiskId> disksIn(PlacementGroup placement) {
      return IntStream.range(0, placement.scheme().n())
          .filter(shard -> shard < dataShardCount || shard >= placement.scheme().k())
          .mapToObj(placement.disks()::get)
          .toList();
    }
  }

  /**
   * The versions of one storage class and access tier.
   *
   * @param stripedBytes the length of those whose data is not stored in the index
   */
  public record ClassTotal(
      String storageClass, AccessTier tier, long versionCount, long bytes, long stripedBytes) {}

  /**
   * The length of the data that no current object has. Its sums are kept from {@link #LEVEL} on.
   *
   * @param noncurrentBytes noncurrent versions whose data is not in the index, by storage class
   * @param uploadBytes the parts of open multipart uploads
   * @param unlistedGarbageBytes the part of the garbage queue whose stripes have left the ledger.
   *     Deleted parts stay in the ledger until they are erased
   * @param lastDeletionMillis the date of the last row that has entered the garbage queue
   */
  public record Leftovers(
      Map<String, Long> noncurrentBytes,
      long uploadBytes,
      long unlistedGarbageBytes,
      long lastDeletionMillis) {
    public static final int LEVEL = 4;
    public static final Leftovers NONE = new Leftovers(Map.of(), 0, 0, 0);

    public Leftovers {
      noncurrentBytes = Map.copyOf(noncurrentBytes);
    }

    public Leftovers plus(Leftovers other) {
      var sums = new HashMap<>(noncurrentBytes);
      other.noncurrentBytes.forEach((name, bytes) -> sums.merge(name, bytes, Long::sum));
      sums.values().removeIf(bytes -> bytes == 0);
      return new Leftovers(
          sums,
          uploadBytes + other.uploadBytes,
          unlistedGarbageBytes + other.unlistedGarbageBytes,
          Math.max(lastDeletionMillis, other.lastDeletionMillis));
    }
  }

  /**
   * A version that got new data or another storage class, so that re-encoding must examine it. The
   * entry may outlive the version.
   *
   * @param queuedMillis the time of that change on the index's clock
   */
  public record QueuedVersion(long queuedMillis, BucketId bucket, Query.VersionName name) {
    /** Returns a position in front of all entries of this time, because no bucket has the id 0. */
    public static QueuedVersion before(long millis) {
      return new QueuedVersion(
          millis, new BucketId(0), new Query.VersionName(new ObjectKey("-"), VersionId.NULL));
    }
  }

  /**
   * An entry of the re-encoding queue with the present state of its version.
   *
   * @param version empty if the version no longer exists under this name
   */
  public record DueVersion(QueuedVersion entry, Optional<LifecycleCandidate> version) {}

  /**
   * A pack that has deleted blobs, or is small. A small pack with deleted blobs has two entries.
   *
   * @param rank {@link #rankOf} its deleted share, so that the emptiest packs come first, or {@link
   *     #SMALL_RANK}
   */
  public record QueuedPack(int rank, Position position) {
    /** The rank of small packs, behind all others. */
    public static final int SMALL_RANK = 100;

    /** Packs of which less than this share is deleted are not queued. */
    public static final double MIN_DELETED = 0.04;

    private static final int RANKS = 50;

    /** Shards of a full pack have 4 MiB, and only packs below a quarter of that are merged. */
    private static final int SMALL_SHARD_BYTES = (1 << 20) + (64 << 10);

    /** Returns the rank of the packs of which this share is deleted, from 0 to 1. */
    public static int rankOf(double deletedShare) {
      return RANKS - (int) (RANKS * deletedShare);
    }

    /** Returns the share that is deleted at least, for a pack of this rank. */
    public double leastDeletedShare() {
      return Math.max(0, (double) (RANKS - rank) / RANKS);
    }

    /** Returns the entries that a stripe has in the queue. */
    public static List<QueuedPack> of(Stripe stripe) {
      var entries = new ArrayList<QueuedPack>();
      if (stripe.isPack()) {
        double deletedShare = (double) stripe.deletedBytes() / stripe.blobBytes();
        if (deletedShare >= MIN_DELETED) {
          entries.add(new QueuedPack(rankOf(deletedShare), stripe.position()));
        }
        if (stripe.extent().shardBytes() < SMALL_SHARD_BYTES
            && stripe.blobBytes() < Packs.SMALL_BYTES) {
          entries.add(new QueuedPack(SMALL_RANK, stripe.position()));
        }
      }
      return entries;
    }
  }
}
