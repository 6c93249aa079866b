package ninebark.storagenode.stripe;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import ninebark.erasure.Codec;
import ninebark.erasure.Codecs;
import ninebark.erasure.Scheme;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;

/**
 * The stripes of an old store of any size, computed from a seed instead of being stored. Computed
 * disks list and read these stripes, and a computed index references them, so both agree.
 *
 * <p>The packs were written evenly over three years, and each has lost the same number of blobs to
 * deletions. After them come the unpacked stripes of objects that are between one and two days old,
 * so that their re-encoding is due. Every stripe has a number, in the order of creation.
 *
 * <p>The stored bytes of all objects are zeros, which no key decrypts. But each pack has a valid
 * table and valid parity, so everything that works without keys finds the stripes intact.
 *
 * <p>Threads: safe for any number.
 */
public final class ComputedStripes {
  private static final Duration AGE = Duration.ofDays(3 * 365);
  private static final Duration DAY = Duration.ofDays(1);

  /** The owner of data that only a snapshot of the index can name. */
  private static final StripeOwner UNNAMED = StripeOwner.ofPack(0);

  /**
   * The amount of data.
   *
   * @param objectBytes the length of each object, at most that of one stripe
   * @param blobsPerPack the objects that a pack had when it was written
   * @param deletedPerPack the blobs of each pack that were deleted since, fewer than all
   * @param unpackedCount the objects that still have a stripe of their own
   */
  public record Size(
      int objectBytes, int blobsPerPack, int deletedPerPack, long packCount, long unpackedCount) {
    public int livePerPack() {
      return blobsPerPack - deletedPerPack;
    }

    public long packedCount() {
      return packCount * livePerPack();
    }

    public long objectCount() {
      return packedCount() + unpackedCount;
    }

    public long stripeCount() {
      return packCount + unpackedCount;
    }
  }

  /** Stripes of one shape with consecutive numbers, which go to their groups in turn. */
  private record Series(
      long first,
      long count,
      List<PlacementGroup> groups,
      StripeShape shape,
      long beginMillis,
      long spanMillis) {
    PlacementGroup group(long number) {
      return groups.get((int) ((number - first) % groups.size()));
    }

    long createdMillis(long number) {
      return beginMillis + (long) ((double) spanMillis / count * (number - first));
    }
  }

  /** The shards with the same shard index in a placement group, from a series of stripes. */
  private record Run(Series series, int turn, int shard) {
    PlacementGroup group() {
      return series.groups.get(turn);
    }

    long count() {
      return Math.max(0, Math.ceilDiv(series.count - turn, series.groups.size()));
    }

    long number(long position) {
      return series.first + turn + position * series.groups.size();
    }
  }

  private final Function<Scheme, Codec> codecs = Codecs.cached();
  private final long seed;
  private final long firstSerial;
  private final Size size;
  private final int blobBytes;
  private final Series packs;
  private final Series unpacked;

  /**
   * @param packGroups the groups of the packs, all with the same scheme
   * @param uploadGroups the groups of the unpacked stripes, all with the same scheme
   */
  public ComputedStripes(
      long seed,
      Size size,
      List<PlacementGroup> packGroups,
      List<PlacementGroup> uploadGroups,
      Instant now) {
    this.seed = seed;
    this.size = size;
    firstSerial = (1 + Math.floorMod(seed, 1L << 20)) << 40;
    int storedBytes = EncryptedLength.of(size.objectBytes);
    blobBytes = Math.multiplyExact(storedBytes, size.blobsPerPack);
    int packBytes =
        EncryptedLength.of(blobBytes + PackTableFormat.FIXED_BYTES * (size.blobsPerPack + 1));
    var twoDays = DAY.multipliedBy(2);
    packs =
        new Series(
            0,
            size.packCount,
            List.copyOf(packGroups),
            StripeShape.of(packGroups.getFirst().scheme(), packBytes),
            now.minus(AGE).toEpochMilli(),
            AGE.minus(twoDays).toMillis());
    unpacked =
        new Series(
            size.packCount,
            size.unpackedCount,
            List.copyOf(uploadGroups),
            StripeShape.of(uploadGroups.getFirst().scheme(), storedBytes),
            now.minus(twoDays).toEpochMilli(),
            DAY.toMillis());
  }

  public long seed() {
    return seed;
  }

  public Size size() {
    return size;
  }

  private Series series(long number) {
    return number < size.packCount ? packs : unpacked;
  }

  public StripeId id(long number) {
    return new StripeId(series(number).createdMillis(number), firstSerial + number);
  }

  /** Returns the whole stripe with this number. */
  public Extent stripe(long number) {
    var series = series(number);
    return new Extent(
        id(number),
        series.group(number).id(),
        EncryptedLength.plain(series.shape.length()),
        series.shape.shardBytes());
  }

  /**
   * Returns the data of an object.
   *
   * @param object below {@link Size#objectCount}; the live blobs of each pack are consecutive
   */
  public Extent extent(long object) {
    if (object >= size.packedCount()) {
      return stripe(size.packCount + object - size.packedCount());
    }
    long pack = object / size.livePerPack();
    int blob = Math.floorMod(object + seed, size.blobsPerPack);
    var whole = stripe(pack);
    var own = new Extent(blobId(pack, blob), whole.group(), size.objectBytes, whole.shardBytes());
    return own.packedInto(whole, blob * own.storedLength(), blobBytes);
  }

  /** Returns the id that a blob had when it was uploaded, a day before its pack was written. */
  private StripeId blobId(long pack, int blob) {
    return new StripeId(
        packs.createdMillis(pack) - DAY.toMillis(),
        firstSerial + size.stripeCount() + pack * size.blobsPerPack + blob);
  }

  private OptionalLong number(ShardKey key) {
    long number = key.stripe().serial() - firstSerial;
    return number >= 0 && number < size.stripeCount() && id(number).equals(key.stripe())
        ? OptionalLong.of(number)
        : OptionalLong.empty();
  }

  /** Returns the label of a shard if this disk holds the shard. */
  public Optional<ShardLabel> label(DiskId disk, ShardKey key) {
    var number = number(key);
    if (number.isEmpty()) {
      return Optional.empty();
    }
    var series = series(number.getAsLong());
    var group = series.group(number.getAsLong());
    if (!group.id().equals(key.group())
        || group.disks().indexOf(disk) != key.shard()
        || series.shape.isImplied(key.shard())) {
      return Optional.empty();
    }
    var owner = series == packs ? StripeOwner.ofPack(blobBytes) : new StripeOwner(1, "", 0, 0);
    return Optional.of(
        new ShardLabel(
            key, group.scheme(), series.shape.length(), series.shape.shardBytes(), owner));
  }

  /** Reads a range of a shard for which {@link #label} has a label. */
  public void read(ShardKey key, int offset, MemorySegment into) {
    into.fill((byte) 0);
    long number = number(key).orElseThrow();
    if (number >= size.packCount) {
      return;
    }
    // Only the table is not zero. The code is linear, so a parity shard is the sum of the parity of
    // the table's pieces in the data shards.
    var shape = packs.shape;
    int k = shape.scheme().k();
    for (int data = blobBytes / shape.shardBytes(); data < shape.storedData(); data++) {
      long tableStart = blobBytes - (long) data * shape.shardBytes();
      int from = (int) Math.max(offset, tableStart);
      int to = (int) Math.min(offset + into.byteSize(), tableStart + shape.length() - blobBytes);
      if (from < to && (key.shard() == data || key.shard() >= k)) {
        var piece =
            Arrays.copyOfRange(table(number), (int) (from - tableStart), (int) (to - tableStart));
        var added = key.shard() == data ? piece : parity(data, piece)[key.shard() - k];
        for (int i = 0; i < added.length; i++) {
          long at = from - offset + i;
          into.set(
              ValueLayout.JAVA_BYTE, at, (byte) (into.get(ValueLayout.JAVA_BYTE, at) ^ added[i]));
        }
      }
    }
  }

  private byte[] table(long pack) {
    var entries =
        IntStream.range(0, size.blobsPerPack)
            .mapToObj(blob ->
                new PackTableFormat.Entry(
                    blobId(pack, blob), size.objectBytes, size.objectBytes, UNNAMED))
            .toList();
    return Arrays.copyOf(PackTableFormat.encode(entries), packs.shape.length() - blobBytes);
  }

  private byte[][] parity(int data, byte[] piece) {
    var scheme = packs.shape.scheme();
    var parity = new byte[scheme.m()][piece.length];
    var segments = Stream.of(parity).map(MemorySegment::ofArray).toArray(MemorySegment[]::new);
    codecs.apply(scheme).updateParity(data, MemorySegment.ofArray(piece), segments, piece.length);
    return parity;
  }

  private List<Run> runs(DiskId disk) {
    var runs = new ArrayList<Run>();
    for (var series : List.of(packs, unpacked)) {
      for (int turn = 0; turn < series.groups.size(); turn++) {
        int shard = series.groups.get(turn).disks().indexOf(disk);
        if (shard >= 0 && !series.shape.isImplied(shard)) {
          runs.add(new Run(series, turn, shard));
        }
      }
    }
    runs.sort(Comparator.comparingInt(run -> run.group().id().value()));
    return runs;
  }

  /** Returns the length of all shards of a disk. */
  public long bytes(DiskId disk) {
    return runs(disk).stream().mapToLong(run -> run.count() * run.series.shape.shardBytes()).sum();
  }

  /**
   * Returns the place of a shard on its disk, whose shards lie one after the other in the order of
   * their creation.
   */
  public long offset(DiskId disk, ShardKey key) {
    long number = number(key).orElseThrow();
    long offset = 0;
    for (var run : runs(disk)) {
      long older = Math.ceilDiv(number - run.number(0), run.series.groups.size());
      offset += Math.clamp(older, 0, run.count()) * run.series.shape.shardBytes();
    }
    return offset;
  }

  /** Returns at most {@code limit} shards of a disk after a key, in the order of their keys. */
  public List<StoredShard> list(DiskId disk, Optional<ShardKey> after, int limit) {
    var shards = new ArrayList<StoredShard>();
    for (var run : runs(disk)) {
      long from = after.map(key -> positionAfter(run, key)).orElse(0L);
      LongStream.range(from, Math.min(run.count(), from + limit - shards.size()))
          .forEach(at -> shards.add(new StoredShard(key(run, at), run.series.shape.shardBytes())));
    }
    return shards;
  }

  private ShardKey key(Run run, long position) {
    return new ShardKey(run.group().id(), id(run.number(position)), run.shard);
  }

  private long positionAfter(Run run, ShardKey key) {
    int byGroup = Integer.compare(run.group().id().value(), key.group().value());
    long low = byGroup < 0 ? run.count() : 0;
    long high = byGroup > 0 ? 0 : run.count();
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (key(run, middle).compareTo(key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
