package ninebark.storagenode.stripe;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.annotation.Target;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DegradedStripe;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.UnreadableException;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.background.ParallelKeys;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.HugePages;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the packs of a {@link StripeStore} and reads their tables.
 *
 * <p>In a cluster it leaves the writing to the storage nodes, each of which runs this same class
 * for a {@link PackOrder}. Only a pack with blobs from a remote tier or from the index is written
 * here, because nodes have access to neither.
 *
 * <p>It takes no buffers of uploads, because those may be waiting for the space that a pack frees.
 * Threads: see {@link Packs}.
 */
final class PackStore implements Packs {
  private static final Logger LOG = LoggerFactory.getLogger(PackStore.class);

  /** Keys and recovery records may take this part of a pack. Further blobs get none. */
  private static final int OWNERS_DIVISOR = 8;

  /** The owner of a blob that only a snapshot of the index can name. */
  private static final StripeOwner NO_OWNER = StripeOwner.ofPack(0);

  private static final int READS_AT_ONCE = 16;
  private static final int LONG_READS_AT_ONCE = 3;

  private final StripeStore store;

  /** Short reads are mostly seeks, so many run at once: enough to keep eight drives busy. */
  private final Readers shortReads;

  private final Readers longReads;

  /** Permits the memory of the packs that are being filled or written, in KiB. */
  private final Semaphore memory;

  private final int memoryKib;

  private final Optional<PackNodes> nodes;

  /**
   * Buffers for reads. There are more buffers than readers, to reconstruct the shard of a slow
   * disk.
   */
  private record Readers(BufferPool buffers, Semaphore turns) {
    Readers(StripeStore store, int bufferBytes, int count, int spareCount) {
      this(
          store.newPool(bufferBytes, (long) bufferBytes * (count + spareCount)),
          new Semaphore(count, true));
    }
  }

  PackStore(StripeStore store, Optional<PackNodes> nodes) {
    this.store = store;
    this.nodes = nodes;
    shortReads =
        new Readers(
            store, EncryptedLength.of(store.config.internal().pieceBytes()), READS_AT_ONCE, 4);
    // Packs take their memory beside that of uploads. So a server whose buffers had to be reduced
    // fills one pack at a time, and reads one long blob at a time.
    long writeBytes = store.config.writeMemoryBytes();
    boolean isTight = writeBytes < StripeConfig.DEFAULT.writeMemoryBytes();
    longReads =
        new Readers(
            store,
            EncryptedLength.of(store.config.stripeBytes()),
            isTight ? 1 : LONG_READS_AT_ONCE,
            1);
    memoryKib = isTight ? 1 : Math.clamp(writeBytes >> 10, 1, Integer.MAX_VALUE);
    memory = new Semaphore(memoryKib, true);
  }

  @Override
  public int nodeCount() {
    return nodes.map(PackNodes::count).orElse(0);
  }

  /** A shard holds a full stripe, unless memory or disks are small. */
  @Override
  public long capacity(Target target) throws IOException {
    var group = store.disks.group(target.groups().getFirst());
    var scheme = group.scheme();
    long shardBytes =
        Math.min(longReads.buffers.bufferBytes(), store.config.writeMemoryBytes() / scheme.n());
    for (var id : group.disks()) {
      long diskBytes = store.disks.disk(id).map(disk -> disk.status().capacityBytes()).orElse(0L);
      if (diskBytes > 0) {
        shardBytes = Math.min(shardBytes, DiskStatus.compactionUnitBytes(diskBytes));
      }
    }
    return shardBytes * scheme.k();
  }

  @Override
  public Map<Extent, Extent> write(List<Extent> blobs, Target target, Throttle throttle)
      throws IOException {
    store.users.open();
    try {
      awaitGroup(target);
      int nodeCount = nodeCount();
      if (nodeCount == 0
          || blobs.stream().anyMatch(blob -> blob.location() instanceof Extent.Remote)) {
        return new PackWrite(target, throttle).write(blobs);
      }
      if (blobs.isEmpty()) {
        return Map.of();
      }
      throttle.await(blobs.stream().mapToLong(Extent::storedLength).sum() / nodeCount);
      return new DelegatedPack(store, this, nodes.orElseThrow(), blobs)
          .write(target, () -> writableGroups(target, target.freesSpace()).toList());
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while writing a pack");
    } finally {
      store.users.release();
    }
  }

  @Override
  public List<Extent> writeBodies(List<ShortBody> bodies, Target target) throws IOException {
    store.users.open();
    try {
      awaitGroup(target);
      return new PackWrite(target, Throttle.NONE).writeBodies(bodies);
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while writing a pack");
    } finally {
      store.users.release();
    }
  }

  /** Fails before anything is read if no group can take all shards. */
  private void awaitGroup(Target target) throws IOException, InterruptedException {
    if (!hasGroup(target, true)) {
      throw new UnwritableException("a pack would lack shards, because disks are offline");
    }
    var deadline = Deadline.after(StripeStore.SPACE_WAIT);
    while (!hasGroup(target, target.freesSpace())) {
      store.awaitSpace(new DiskFullException("too few disks have free space for a pack"), deadline);
    }
  }

  private boolean hasGroup(Target target, boolean mayBeFull) {
    return writableGroups(target, mayBeFull).findAny().isPresent();
  }

  private Stream<PlacementGroup> writableGroups(Target target, boolean mayBeFull) {
    return store.disks.groups(target).stream()
        .filter(group -> store.disks.takesPack(group, mayBeFull));
  }

  @Override
  public List<Blob> blobs(Extent pack, int tableOffset) throws IOException {
    return PackTableFormat.blobs(
        pack, tableOffset, PackTableFormat.decode(table(pack, tableOffset), pack.stripe()));
  }

  /** Reads the bytes of a pack that follow its blobs. */
  byte[] table(Extent pack, int tableOffset) throws IOException {
    var table = ByteBuffer.allocate(pack.storedLength() - tableOffset);
    store.users.open();
    try {
      read(pack, tableOffset, table.capacity(), table::put);
    } finally {
      store.users.release();
    }
    return table.array();
  }

  /** Returns the room for keys and recovery records in the table of a pack. */
  private static long ownerBytes(long blobBytes) {
    return blobBytes / OWNERS_DIVISOR + 2L * RecoveryRecord.MAX_BYTES;
  }

  /** Returns the greatest length of the table of a pack with these blobs. */
  static long mostTableBytes(List<Extent> blobs) {
    return mostTableBytes(blobs.stream().mapToLong(Extent::storedLength).sum(), blobs.size());
  }

  private static long mostTableBytes(long blobBytes, int blobCount) {
    return ownerBytes(blobBytes) + (blobCount + 1L) * PackTableFormat.FIXED_BYTES;
  }

  /** Reads stored bytes of an extent, piece by piece. */
  private void read(Extent extent, int from, int byteCount, Consumer<ByteBuffer> into)
      throws IOException {
    var readers = byteCount <= shortReads.buffers.bufferBytes() ? shortReads : longReads;
    Interruptibly.await(() -> readers.turns.acquire(), "interrupted while waiting for memory");
    try {
      for (int at = from; at < from + byteCount; ) {
        int length = (int) Math.min(from + byteCount - at, readers.buffers.bufferBytes());
        var piece =
            RangeFetch.fetch(
                store,
                extent,
                List.of(new RangeFetch.Range(at, length)),
                new ReadCheck.ByDisks(),
                SharedBuffer.from(readers.buffers));
        try {
          into.accept(piece.segment().asSlice(0, length).asByteBuffer());
        } finally {
          piece.release();
        }
        at += length;
      }
    } finally {
      readers.turns.release();
    }
  }

  /**
   * Reads as {@link #read} does, and returns the CRC32C of the bytes that the disks have checked.
   */
  private long readCrc(Extent extent, int from, int byteCount, Consumer<ByteBuffer> into)
      throws IOException {
    var crc = new AtomicLong();
    read(
        extent,
        from,
        byteCount,
        piece -> {
          crc.set(extended(crc.get(), piece));
          into.accept(piece);
        });
    return crc.get();
  }

  private static long extended(long crc, ByteBuffer piece) {
    return Crc.CRC32C.combine(crc, Crc.CRC32C.of(MemorySegment.ofBuffer(piece)), piece.remaining());
  }

  /**
   * A blob whose bytes are in the buffer of its pack.
   *
   * @param owner from the label of the blob's own stripe; empty if it has none
   */
  private record Fetched(int offset, long crc, Optional<StripeOwner> owner) {}

  /** Puts the blobs into the buffer of a pack, and into its table. */
  private interface Filler {
    void fill(MemorySegment buffer) throws IOException, InterruptedException;
  }

  /** Writes one pack. */
  private final class PackWrite {
    private final Target target;
    private final Throttle throttle;
    private final List<Extent> copied = new ArrayList<>();
    private final List<PackTableFormat.Entry> entries = new ArrayList<>();

    /** The table of the pack that the last blob came from. */
    private Map<Extent, StripeOwner> sourceOwners = Map.of();

    private long ownerBytesLeft;
    private int blobBytes;

    /** The CRC32C of the pack so far, computed from the bytes that the disks had checked. */
    private long crc;

    PackWrite(Target target, Throttle throttle) {
      this.target = target;
      this.throttle = throttle;
    }

    Map<Extent, Extent> write(List<Extent> blobs) throws IOException, InterruptedException {
      Filler filler =
          buffer -> {
            var fetched = fetchAll(blobs, buffer);
            for (var blob : blobs) {
              if (fetched.containsKey(blob)) {
                append(blob, fetched.get(blob), buffer);
              }
            }
          };
      var packed =
          write(blobs.stream().mapToLong(Extent::storedLength).sum(), blobs.size(), filler);
      var moved = new LinkedHashMap<Extent, Extent>();
      for (int i = 0; i < copied.size(); i++) {
        moved.put(copied.get(i), packed.get(i));
      }
      return moved;
    }

    List<Extent> writeBodies(List<ShortBody> bodies) throws IOException, InterruptedException {
      Filler filler =
          buffer -> {
            for (var body : bodies) {
              var stored = MemorySegment.ofArray(body.storedBytes());
              buffer.asSlice(blobBytes).copyFrom(stored);
              addEntry(body.form(), Crc.CRC32C.of(stored), NO_OWNER);
            }
          };
      return write(
          bodies.stream().mapToLong(body -> body.form().storedLength()).sum(),
          bodies.size(),
          filler);
    }

    /** Returns the extents of the blobs that the filler has added. */
    private List<Extent> write(long mostBlobBytes, int mostCount, Filler filler)
        throws IOException, InterruptedException {
      var scheme = store.disks.group(target.groups().getFirst()).scheme();
      ownerBytesLeft = ownerBytes(mostBlobBytes);
      long mostBytes = mostBlobBytes + mostTableBytes(mostBlobBytes, mostCount);
      long mostShardBytes =
          Math.max(mostBytes / scheme.k(), StripeShape.SHARD_TARGET_BYTES) + DiskFile.PAGE_BYTES;
      // The room for the table is mostly unused, and unused pages take no memory.
      int kib = Math.clamp((mostBlobBytes / scheme.k() * scheme.n()) >> 10, 1, memoryKib);
      Optional<DegradedStripe> written;
      memory.acquire(kib);
      try {
        written = fillAndStore(filler, scheme, mostShardBytes * scheme.n());
      } finally {
        memory.release(kib);
      }
      return written.isEmpty()
          ? List.of()
          : PackTableFormat.blobs(verified(written.get()), blobBytes, entries).stream()
              .map(Blob::extent)
              .toList();
    }

    /** Returns the written pack; empty if no blob can be read. */
    @SuppressWarnings("MustBeClosedChecker") // The write closes the arena when it ends.
    private Optional<DegradedStripe> fillAndStore(Filler filler, Scheme scheme, long bufferBytes)
        throws IOException, InterruptedException {
      var arena = Arena.ofShared();
      Optional<StripeWrite> started = Optional.empty();
      try {
        var buffer = HugePages.allocate(arena, bufferBytes);
        filler.fill(buffer);
        if (entries.isEmpty()) {
          return Optional.empty();
        }
        var bytes = buffer.asByteBuffer().position(blobBytes);
        appendTable(bytes);
        started =
            Optional.of(
                StripeWrite.pack(
                    store, scheme, target, blobBytes, buffer, bytes.position(), arena::close));
      } finally {
        if (started.isEmpty()) {
          arena.close();
        }
      }
      return Optional.of(started.get().await().stored().getFirst());
    }

    /**
     * Reads the blobs into consecutive places of the buffer, and leaves out the unreadable ones.
     * The reads begin in the order of the blobs, so that each drive moves forward through them.
     */
    private Map<Extent, Fetched> fetchAll(List<Extent> blobs, MemorySegment buffer)
        throws IOException, InterruptedException {
      prefetch(blobs);
      var fetched = new ConcurrentHashMap<Extent, Fetched>();
      try (var reads = new ParallelKeys(READS_AT_ONCE)) {
        int next = 0;
        for (var blob : blobs) {
          int offset = next;
          next += blob.storedLength();
          throttle.await(blob.storedLength());
          ParallelKeys.Work read =
              () -> fetch(blob, buffer, offset).ifPresent(it -> fetched.put(blob, it));
          switch (blob.location()) {
            case Extent.OwnStripe _, Extent.InPack _ -> reads.start(read);
            // Neighbours share a request to the provider only if they are read in their order.
            case Extent.Remote _ -> read.run();
          }
        }
        reads.finish();
      }
      return fetched;
    }

    /**
     * Announces the reads to the disks. Blobs of the same age are neighbours on each disk, so a
     * hard disk needs a few seeks for all of them instead of one for each shard.
     */
    private void prefetch(List<Extent> blobs) throws IOException, InterruptedException {
      var byDisk = new LinkedHashMap<DiskId, List<ShardRange>>();
      for (var blob : blobs) {
        // A remote extent has no group.
        for (var group : store.disks.find(blob.group()).stream().toList()) {
          for (var range : RangeFetch.shardRanges(blob)) {
            var disk = group.disks().get(range.key().shard());
            byDisk.computeIfAbsent(disk, _ -> new ArrayList<>()).add(range);
          }
        }
      }
      try (var hints = new ParallelKeys(READS_AT_ONCE)) {
        for (var each : byDisk.entrySet()) {
          var disk = store.disks.disk(each.getKey());
          hints.start(() -> disk.ifPresent(online -> online.prefetch(each.getValue())));
        }
        hints.finish();
      }
    }

    private Optional<Fetched> fetch(Extent blob, MemorySegment buffer, int offset)
        throws IOException {
      try {
        var into = buffer.asSlice(offset, blob.storedLength()).asByteBuffer();
        long blobCrc = readCrc(blob, 0, blob.storedLength(), into::put);
        Optional<StripeOwner> owner =
            switch (blob.location()) {
              case Extent.OwnStripe _ -> Optional.of(label(blob).owner());
              case Extent.InPack _, Extent.Remote _ -> Optional.empty();
            };
        return Optional.of(new Fetched(offset, blobCrc, owner));
      } catch (IOException failure) {
        leaveOut(blob, failure);
        return Optional.empty();
      }
    }

    /** Logs that a blob is not packed, unless the failure concerns the whole pack. */
    private void leaveOut(Extent blob, IOException failure) throws IOException {
      if (failure instanceof InterruptedIOException || isProviderOffline(blob)) {
        throw failure;
      }
      LOG.warn("stripe {}: not packed, {}", blob.stripe(), Failures.describe(failure));
    }

    /** Adds a blob to the table, and closes the gap that blobs before it may have left. */
    private void append(Extent blob, Fetched fetched, MemorySegment buffer) throws IOException {
      StripeOwner owner;
      try {
        owner =
            switch (blob.location()) {
              case Extent.OwnStripe _, Extent.Remote _ -> fetched.owner.orElse(NO_OWNER);
              case Extent.InPack place -> ownerInPack(blob, place);
            };
      } catch (IOException failure) {
        leaveOut(blob, failure);
        return;
      }
      if (fetched.offset != blobBytes) {
        MemorySegment.copy(buffer, fetched.offset, buffer, blobBytes, blob.storedLength());
      }
      addEntry(StoredForm.of(blob), fetched.crc, fitting(owner));
      copied.add(blob);
    }

    private void addEntry(StoredForm blob, long blobCrc, StripeOwner owner) {
      blobBytes += blob.storedLength();
      crc = Crc.CRC32C.combine(crc, blobCrc, blob.storedLength());
      entries.add(
          new PackTableFormat.Entry(blob.encryptionId(), blob.length(), blob.plainLength(), owner));
    }

    private void appendTable(ByteBuffer into) {
      var padded = ByteBuffer.wrap(PackTableFormat.encode(entries, into.position()));
      crc = extended(crc, padded);
      into.put(padded);
    }

    private StripeOwner fitting(StripeOwner owner) {
      int bytes = owner.key().length() + owner.recoveryRecord().length();
      if (bytes > ownerBytesLeft) {
        return NO_OWNER;
      }
      ownerBytesLeft -= bytes;
      return owner;
    }

    private boolean isProviderOffline(Extent blob) throws UnreadableException {
      return switch (blob.location()) {
        case Extent.OwnStripe _, Extent.InPack _ -> false;
        case Extent.Remote remote -> !store.remote().packs.isOnline(remote.tier());
      };
    }

    private StripeOwner ownerInPack(Extent blob, Extent.InPack place) throws IOException {
      if (!sourceOwners.containsKey(blob)) {
        try {
          sourceOwners =
              blobs(blob.wholeStripe(), place.blobBytes()).stream()
                  .collect(Collectors.toMap(Blob::extent, Blob::owner));
        } catch (UnreadableException _) {
          // The readable blobs of a pack that has lost too many shards are saved all the same.
          return NO_OWNER;
        }
      }
      return sourceOwners.getOrDefault(blob, NO_OWNER);
    }

    private ShardLabel label(Extent stripe) throws IOException {
      var group = store.disks.group(stripe.group());
      for (int shard = 0; shard < group.scheme().n(); shard++) {
        for (var id : group.disksOf(shard)) {
          var disk = store.disks.disk(id).filter(_ -> store.disks.isHealthy(id));
          try {
            if (disk.isPresent()) {
              return disk.get().label(new ShardKey(group.id(), stripe.stripe(), shard));
            }
          } catch (InterruptedIOException closing) {
            throw closing;
          } catch (IOException _) {
            // Each shard has the label.
          }
        }
      }
      throw new UnreadableException("no label of its shards can be read");
    }

    /** Reads a pack back, several shards at once, and returns its CRC32C. */
    private long crcOnDisks(Extent pack) throws IOException {
      var crcs = new ConcurrentHashMap<Integer, Long>();
      IntUnaryOperator lengthAt = at -> Math.min(pack.shardBytes(), pack.storedLength() - at);
      try (var reads = new ParallelKeys(LONG_READS_AT_ONCE)) {
        for (int next = 0; next < pack.storedLength(); next += pack.shardBytes()) {
          int at = next;
          reads.start(() -> crcs.put(at, readCrc(pack, at, lengthAt.applyAsInt(at), _ -> {})));
        }
        reads.finish();
      } catch (InterruptedException _) {
        throw Interruptibly.failure("interrupted while verifying a pack");
      }
      long found = 0;
      for (int at = 0; at < pack.storedLength(); at += pack.shardBytes()) {
        found = Crc.CRC32C.combine(found, crcs.get(at), lengthAt.applyAsInt(at));
      }
      return found;
    }

    /** Returns the pack if the disks hold all of it; erases it otherwise. */
    private Extent verified(DegradedStripe written) throws IOException {
      var pack = written.extent();
      try {
        if (!written.missing().isEmpty()) {
          throw new UnwritableException("a new pack lacks the shards " + written.missing());
        }
        if (!store.isDedicated() && crcOnDisks(pack) != crc) {
          throw new IOException("pack " + pack.stripe() + ": differs from its blobs");
        }
        return pack;
      } catch (IOException failure) {
        store.eraseUnreferenced(List.of(pack));
        throw failure;
      }
    }
  }
}
