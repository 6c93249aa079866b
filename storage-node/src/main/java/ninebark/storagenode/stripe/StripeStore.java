package ninebark.storagenode.stripe;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import ninebark.erasure.Codec;
import ninebark.erasure.Codecs;
import ninebark.erasure.Scheme;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.Compression;
import ninebark.storagenode.DamageListener;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.FairSemaphore;
import ninebark.storagenode.KnownClusterMap;
import ninebark.storagenode.Packs;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.RemotePacks;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeReader;
import ninebark.storagenode.StripeWriter;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.UnreadableException;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.WrongKeyException;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes and reads stripes on the disks of a cluster map.
 *
 * <p>This class owns what all transfers share: the pools of buffers, the codecs, and the {@link
 * ClusterDisks} with their health. The state of a single transfer is in its {@link ExtentWriter} or
 * {@link ExtentReader}. The store is <em>open</em> until {@link #close}, then <em>closing</em>
 * while it refuses new transfers and waits for those that run, and at last <em>closed</em>, with
 * its native memory freed.
 *
 * <p>Threads: see {@link Stripes}. Must be closed before the disks; closing waits for open writers
 * and readers.
 */
public final class StripeStore implements Stripes, AutoCloseable {
  /** The wait for a first buffer beyond which an overloaded store takes no further uploads. */
  private static final Duration MAX_QUEUE_TIME = Duration.ofSeconds(2);

  /** Memory for the buffers of all reconstructions; further ones wait. */
  private static final long REPAIR_MEMORY_BYTES = 16L << 20;

  /** Room for the tags of a whole stripe, in full pages. */
  private static final int TAGS_BYTES = 4 << 10;

  /** Short reads take a small buffer, which has room for one encrypted block. */
  private static final int SMALL_PIECE_BYTES = EncryptedLength.BLOCK_BYTES + TAGS_BYTES;

  /**
   * The longest wait of a stripe for space that is being freed; clients time out after 30 s or
   * more.
   */
  static final Duration SPACE_WAIT = Duration.ofSeconds(20);

  private static final Duration SPACE_POLL_INTERVAL = Duration.ofMillis(100);

  private static final Logger LOG = LoggerFactory.getLogger(StripeStore.class);

  final StripeConfig config;
  final ClusterDisks disks;
  final ShardReader shards;
  final DamageListener listener;
  final ClientTraffic traffic;
  final StripeMetrics metrics;

  private final Arena arena = Arena.ofShared();
  private final List<BufferPool> pools = new ArrayList<>();
  final BufferPool smallStripeBuffers;
  final BufferPool largeStripeBuffers;
  final PackBuffers packBuffers;

  /** Permits for the bytes of shards that do not fit into the buffers of their stripes. */
  final FairSemaphore encodingMemory;

  final BufferPool smallPieceBuffers;
  final BufferPool pieceBuffers;

  final DataCipher cipher;

  /** Permits for the downloads whose disks read ahead. */
  final Semaphore readAheadPermits = new Semaphore(ExtentReader.MAX_READING_AHEAD);

  /** For compressed bytes, which are decompressed from there. */
  private final BufferPool compressedPieceBuffers;

  /**
   * Remote extents have buffers of their own, so that a provider that hangs delays no other
   * download.
   */
  final BufferPool remotePieceBuffers;

  private final BufferPool remoteCompressedBuffers;

  final BufferPool reconstructionBuffers;

  /** At least as many zeros as any implied shard range needs. */
  final MemorySegment zeros;

  final Compressor compressor = new Compressor(arena);

  /** Counts the users of this store's memory and disks. */
  final UseCount users = new UseCount();

  private final Function<Scheme, Codec> codecs = Codecs.cached();
  private final PackStore packs;
  private volatile Optional<StripeId> orderedPack = Optional.empty();
  private final Optional<RemoteFetch> remote;
  private final Optional<StripeCache> cache;
  private final BooleanSupplier isReclaiming;
  private final Map<BatchShape, StripeBatcher> batchers = new ConcurrentHashMap<>();
  private final InstantSource clock;
  private final Supplier<RandomGenerator> randomness;

  /**
   * The parts that a store needs besides the disks if it serves clients.
   *
   * @param cache for downloads; must stay open until the store is closed
   * @param remotePacks empty if remote extents cannot be read
   * @param isReclaiming returns true while the space of deleted data is being freed. Writes to full
   *     disks then wait instead of failing
   * @param packMemoryBytes returns the memory in which large uploads may fill packs; 0 if they must
   *     write stripes
   * @param packNodes write the packs whenever they accept orders; empty if this process writes all
   */
  public record ClientServices(
      Optional<StripeCache> cache,
      Optional<RemotePacks> remotePacks,
      BooleanSupplier isReclaiming,
      LongSupplier packMemoryBytes,
      Optional<PackNodes> packNodes) {
    /** For a store that uses only the disks, such as that of index snapshots. */
    public static final ClientServices NONE =
        new ClientServices(
            Optional.empty(), Optional.empty(), () -> false, () -> 0, Optional.empty());
  }

  /**
   * @param cipher encrypts all data
   * @param disks returns a disk, empty if it is offline
   * @param clock supplies the creation times of stripes
   * @param randomness supplies serials of stripes and chooses groups; called on the thread that
   *     uses the result
   * @param listener receives reports of missing and damaged shards
   * @param traffic counts the object bytes read and written
   */
  public StripeStore(
      StripeConfig config,
      DataCipher cipher,
      KnownClusterMap map,
      Function<DiskId, Optional<ShardDisk>> disks,
      InstantSource clock,
      Supplier<RandomGenerator> randomness,
      DamageListener listener,
      ClientTraffic traffic,
      ClientServices services,
      MeterRegistry registry) {
    this.config = config;
    this.cipher = cipher;
    this.disks = new ClusterDisks(config.internal(), map, disks, this::setReservesOpen);
    this.clock = clock;
    this.randomness = randomness;
    this.listener = listener;
    this.traffic = traffic;
    cache = services.cache();
    isReclaiming = services.isReclaiming();
    long readAheadBytes = Math.min(config.readMemoryBytes(), Runtime.getRuntime().maxMemory() / 8);
    remote =
        services
            .remotePacks()
            .map(tiers -> new RemoteFetch(tiers, readAheadBytes, System::nanoTime));
    metrics = new StripeMetrics(traffic, this.disks.health, registry);
    shards = new ShardReader(this.disks, metrics, listener, users);
    // A quarter is for small buffers. A writer that holds a small buffer and waits for a large one
    // never blocks the return of large ones.
    smallStripeBuffers =
        newPool(
            StripeShape.bufferBytes(config.internal().smallStripeBytes()),
            config.writeMemoryBytes() / 4);
    largeStripeBuffers =
        newPool(StripeShape.bufferBytes(config.stripeBytes()), config.writeMemoryBytes() * 3 / 4);
    packBuffers =
        new PackBuffers(
            services.packMemoryBytes(), 2 * config.writeMemoryBytes(), System::nanoTime);
    encodingMemory = new FairSemaphore(encodingMemoryBytes());
    smallPieceBuffers = newPool(SMALL_PIECE_BYTES, config.readMemoryBytes() / 4);
    long pieceBytes =
        (long) Math.max(config.internal().pieceBytes(), FrameTable.FRAME_BYTES) + TAGS_BYTES;
    pieceBuffers = newPool(pieceBytes, config.readMemoryBytes() * 3 / 4);
    // Frames begin and end within encrypted blocks, which are read whole.
    compressedPieceBuffers =
        newPool(pieceBytes + 2L * EncryptedLength.BLOCK_BYTES, config.readMemoryBytes() / 4);
    remotePieceBuffers = newPool(pieceBytes, config.readMemoryBytes() / 4);
    remoteCompressedBuffers =
        newPool(compressedPieceBuffers.bufferBytes(), config.readMemoryBytes() / 8);
    reconstructionBuffers = newPool(ShardReconstruction.BUFFER_BYTES, REPAIR_MEMORY_BYTES);
    zeros =
        arena.allocate(
            Math.max(ShardReconstruction.BUFFER_BYTES, 2L * StripeShape.SHARD_TARGET_BYTES), 64);
    metrics.registerPool("small-stripe", smallStripeBuffers);
    metrics.registerPool("stripe", largeStripeBuffers);
    metrics.registerPool("pack", packBuffers, PackBuffers::usedBytes);
    metrics.registerPool("shortened-stripe", encodingMemory, FairSemaphore::acquiredCount);
    metrics.registerPool("small-piece", smallPieceBuffers);
    metrics.registerPool("piece", pieceBuffers);
    metrics.registerPool("compressed-piece", compressedPieceBuffers);
    metrics.registerPool("remote-piece", remotePieceBuffers);
    metrics.registerPool("remote-compressed-piece", remoteCompressedBuffers);
    metrics.registerPool("rebuild", reconstructionBuffers);
    packs = new PackStore(this, services.packNodes());
  }

  long encodingMemoryBytes() {
    return config.writeMemoryBytes() / 2;
  }

  private void setReservesOpen(boolean isOpen) {
    List.of(
            smallStripeBuffers,
            largeStripeBuffers,
            smallPieceBuffers,
            pieceBuffers,
            compressedPieceBuffers,
            reconstructionBuffers)
        .forEach(pool -> pool.setReserveOpen(isOpen));
  }

  /**
   * Returns the online disks that this process avoids, because they are much slower than the
   * others. A slow machine or link shows as all disks of that machine.
   */
  public Set<DiskId> slowDisks() {
    return disks.health.slowDisks();
  }

  RemoteFetch remote() throws UnreadableException {
    return remote.orElseThrow(() -> new UnreadableException("this process reads no remote tiers"));
  }

  Optional<StripeCache> cacheOf(Extent extent) {
    return cache.filter(present -> present.serves(extent));
  }

  BufferPool compressedPieceBuffers(Extent extent) {
    return switch (extent.location()) {
      case Extent.OwnStripe _, Extent.InPack _ -> compressedPieceBuffers;
      case Extent.Remote _ -> remoteCompressedBuffers;
    };
  }

  boolean isReclaiming() {
    return isReclaiming.getAsBoolean();
  }

  /** Waits a moment if space is being freed. After the deadline, the failure asks for a retry. */
  void awaitSpace(DiskFullException full, Deadline deadline)
      throws IOException, InterruptedException {
    if (!isReclaiming()) {
      throw full;
    }
    if (deadline.left().isZero()) {
      throw new UnwritableException("the disks are full until deleted data is freed", full);
    }
    long began = System.nanoTime();
    Thread.sleep(SPACE_POLL_INTERVAL);
    Trace.current().add(StepKind.PLACEMENT, "free space", began);
  }

  @Override
  public Packs packs() {
    return packs;
  }

  @Override
  public boolean isCongested() {
    return disks.health.isCongested();
  }

  @Override
  public boolean isOverloaded() {
    return isCongested()
        && smallStripeBuffers.longestWait(ClientId.current()).compareTo(MAX_QUEUE_TIME) > 0;
  }

  /**
   * Makes this the store of one {@link PackOrder}. Its pack gets this id, and the leader verifies
   * it, and erases it if necessary.
   */
  void dedicateTo(StripeId pack) {
    orderedPack = Optional.of(pack);
  }

  boolean isDedicated() {
    return orderedPack.isPresent();
  }

  @Override
  public StripeWriter write(StripeOwner owner, StripeKind kind) throws IOException {
    return write(cipher, owner, kind, Optional.empty());
  }

  @Override
  public StripeWriter write(
      StripeOwner owner, StripeKind kind, StripeKind longTermKind, OptionalLong length)
      throws IOException {
    return write(cipher, owner, kind, Optional.of(new ExtentWriter.Upload(longTermKind, length)));
  }

  private StripeWriter write(
      DataCipher keys, StripeOwner owner, StripeKind kind, Optional<ExtentWriter.Upload> upload)
      throws IOException {
    users.open();
    return new ExtentWriter(this, keys, owner, kind, upload);
  }

  @Override
  public StripeReader read(List<Extent> extents, long offset, long length) throws IOException {
    return read(cipher, extents, offset, length);
  }

  private StripeReader read(DataCipher keys, List<Extent> extents, long offset, long length)
      throws IOException {
    long total = 0;
    for (var extent : extents) {
      total += extent.length();
    }
    if (offset < 0 || length < 0 || offset > total - length) {
      throw new IllegalArgumentException(
          "range: found " + offset + " to " + (offset + length) + ", expected at most " + total);
    }
    users.open();
    return new ExtentReader(this, keys, extents, offset, length);
  }

  @Override
  public boolean matchCompression(List<Extent> extents, Optional<Compression> compression)
      throws IOException {
    for (var extent : extents) {
      boolean shouldBeCompressed =
          compression.isPresent() && (extent.isCompressed() || isCompressible(extent));
      if (shouldBeCompressed != extent.isCompressed() && !needsOtherKey(extent)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns true if only a request can decrypt the stripe, so that it must stay as it is stored.
   */
  private boolean needsOtherKey(Extent extent) throws IOException {
    try {
      new EncryptedStripe(this, cipher, extent, ReadAhead.NONE)
          .fetch(0, 1, SharedBuffer.from(compressedPieceBuffers(extent)))
          .release();
      return false;
    } catch (WrongKeyException _) {
      return true;
    }
  }

  private boolean isCompressible(Extent extent) throws IOException {
    int length = FrameTable.frameLength(extent.length(), 0);
    SharedBuffer first;
    try {
      first =
          new EncryptedStripe(this, cipher, extent, ReadAhead.NONE)
              .fetch(0, length, SharedBuffer.from(compressedPieceBuffers(extent)));
    } catch (WrongKeyException needsClient) {
      // Only a request with the right key could compress the data.
      return false;
    }
    try {
      return compressor.isCompressible(first.segment().asSlice(0, length));
    } finally {
      first.release();
    }
  }

  @Override
  public boolean canCopy(List<Extent> extents, StripeKind kind) throws IOException {
    int capacity =
        StripeShape.capacity(kind.scheme(), largeStripeBuffers.bufferBytes(), config.stripeBytes());
    return (extents.stream().allMatch(extent -> extent.plainLength() <= capacity)
            || needsOtherKey(extents.getFirst()))
        && matchCompression(extents, kind.compression());
  }

  @Override
  public long storedCrc32c(Extent extent) throws IOException {
    return withStored(extent, Crc.CRC32C::of);
  }

  @Override
  public byte[] storedBytes(Extent extent) throws IOException {
    return withStored(extent, stored -> stored.toArray(ValueLayout.JAVA_BYTE));
  }

  private <T> T withStored(Extent extent, Function<MemorySegment, T> reader) throws IOException {
    return switch (extent.location()) {
      case Extent.OwnStripe _, Extent.InPack _ -> withStoredOnDisks(extent, reader);
      case Extent.Remote _ ->
          reader.apply(MemorySegment.ofArray(remote().packs.readVerified(extent)));
    };
  }

  private <T> T withStoredOnDisks(Extent extent, Function<MemorySegment, T> reader)
      throws IOException {
    users.open();
    try {
      var stored = readStored(extent, SharedBuffer.from(largeStripeBuffers));
      try {
        return reader.apply(stored.segment().asSlice(0, extent.storedLength()));
      } finally {
        stored.release();
      }
    } finally {
      users.release();
    }
  }

  /** Reads a stripe as it is stored. Releases the memory if this fails. */
  SharedBuffer readStored(Extent extent, SharedBuffer into) throws IOException {
    return RangeFetch.fetch(
        this,
        extent,
        List.of(new RangeFetch.Range(0, extent.storedLength())),
        new ReadCheck.ByDisks(),
        into);
  }

  @Override
  public Stripes with(DataCipher other) {
    return new OtherKeys(this, other);
  }

  /** The stripes of a store, encrypted with other keys. */
  private record OtherKeys(StripeStore store, DataCipher keys) implements Stripes {
    @Override
    public boolean isCongested() {
      return store.isCongested();
    }

    @Override
    public boolean isOverloaded() {
      return store.isOverloaded();
    }

    @Override
    public StripeWriter write(StripeOwner owner, StripeKind kind) throws IOException {
      return store.write(keys, owner, kind, Optional.empty());
    }

    @Override
    public StripeWriter write(
        StripeOwner owner, StripeKind kind, StripeKind longTermKind, OptionalLong length)
        throws IOException {
      return store.write(
          keys, owner, kind, Optional.of(new ExtentWriter.Upload(longTermKind, length)));
    }

    @Override
    public StripeReader read(List<Extent> extents, long offset, long length) throws IOException {
      return store.read(keys, extents, offset, length);
    }

    @Override
    public boolean matchCompression(List<Extent> extents, Optional<Compression> compression)
        throws IOException {
      return store.matchCompression(extents, compression);
    }

    @Override
    public boolean canCopy(List<Extent> extents, StripeKind kind) throws IOException {
      return store.canCopy(extents, kind);
    }

    @Override
    public long storedCrc32c(Extent extent) throws IOException {
      return store.storedCrc32c(extent);
    }

    @Override
    public byte[] storedBytes(Extent extent) throws IOException {
      return store.storedBytes(extent);
    }

    @Override
    public Stripes with(DataCipher other) {
      return store.with(other);
    }

    @Override
    public Packs packs() {
      return store.packs;
    }

    @Override
    public void erase(Collection<Extent> extents) throws IOException {
      store.erase(extents);
    }
  }

  @Override
  public void erase(Collection<Extent> extents) throws IOException {
    if (isDedicated()) {
      return;
    }
    // The blobs of a pack name the same shards.
    Map<DiskId, Set<ShardKey>> byDisk = new HashMap<>();
    for (var extent : extents) {
      switch (extent.location()) {
        case Extent.OwnStripe _, Extent.InPack _ -> {}
        case Extent.Remote _ -> {
          // Its tier prunes the pack when nothing in it is needed.
          continue;
        }
      }
      if (disks.wasRemoved(extent.group())) {
        // No disk of the store has its shards any more.
        continue;
      }
      var group = disks.group(extent.group());
      var shape = StripeShape.of(group.scheme(), extent);
      for (int shard = 0; shard < group.scheme().n(); shard++) {
        if (!shape.isImplied(shard)) {
          for (var disk : group.disksOf(shard)) {
            byDisk
                .computeIfAbsent(disk, _ -> new LinkedHashSet<>())
                .add(new ShardKey(extent.group(), extent.stripe(), shard));
          }
        }
      }
    }
    eraseShards(byDisk);
  }

  /** Erases the stripes of a write that has failed or was abandoned, as far as that is possible. */
  void eraseUnreferenced(List<Extent> extents) {
    try {
      erase(extents);
    } catch (IOException _) {
      // Garbage collection erases unreferenced stripes.
    }
  }

  /** Erases shards on all their disks at once, as far as those are online. */
  void eraseShards(Map<DiskId, Set<ShardKey>> byDisk) {
    users.retain();
    try {
      List<Thread> erasers = new ArrayList<>();
      byDisk.forEach((disk, keys) ->
          erasers.add(
              Thread.ofVirtual().name("erase").start(() -> eraseOn(disk, List.copyOf(keys)))));
      erasers.forEach(Uninterruptibly::join);
    } finally {
      users.release();
    }
  }

  private void eraseOn(DiskId disk, List<ShardKey> keys) {
    var reachable = disks.disk(disk);
    if (reachable.isEmpty()) {
      return;
    }
    try {
      reachable.get().erase(keys);
    } catch (IOException failure) {
      LOG.warn(
          "could not erase {} shards on disk {}; scrubbing will find them",
          keys.size(),
          disk,
          failure);
    }
  }

  /** Creates a pool during the construction of this store. */
  BufferPool newPool(long bufferBytes, long totalBytes) {
    pools.add(new BufferPool(arena, bufferBytes, totalBytes));
    return pools.getLast();
  }

  /** Returns the memory of unused buffers to the system. */
  public void discardIdleBuffers() {
    pools.forEach(BufferPool::discardIdle);
  }

  /** Waits for open writers and readers, then releases all memory. */
  @Override
  public void close() {
    users.closeAndAwait();
    packBuffers.close();
    arena.close();
  }

  RandomGenerator random() {
    return randomness.get();
  }

  /** Stripes with the same shape use the same disks of a group. */
  private record BatchShape(StripeKind kind, int storedShards) {}

  StripeBatcher batcher(StripeKind kind, StripeShape shape) {
    return batchers.computeIfAbsent(
        new BatchShape(kind, shape.storedShards()),
        _ -> new StripeBatcher(System::nanoTime, random().nextLong()));
  }

  Codec codec(Scheme scheme) {
    return codecs.apply(scheme);
  }

  StripeId newStripe(long serial) {
    return orderedPack.orElseGet(() -> new StripeId(clock.millis(), serial));
  }

  /** Loads zstd's native library. If that fails, each use of compression tries again. */
  public static void loadLibrary() {
    try {
      Compressor.decompressor().close();
    } catch (IOException missing) {
      LOG.warn("compression does not work at the moment", missing);
    }
  }
}
