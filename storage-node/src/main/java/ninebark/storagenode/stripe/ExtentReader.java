package ninebark.storagenode.stripe;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeReader;
import ninebark.storagenode.trace.Trace;

/**
 * Reads a range across extents piece by piece; prefetches pieces if memory allows. Pieces that are
 * in memory are read by the caller, others by a thread of their own.
 *
 * <p>A single server prefetches one piece. A cluster requests the first pieces together, and that
 * window doubles whenever the caller has had to wait, so it grows until it covers the round trip to
 * the other machines. Further pieces take only the first half of the memory for downloads.
 *
 * <p>Once a download from a single server has had to wait for a disk, the disks of the following
 * extents load their shards into the page cache. So they read while the earlier bytes are decrypted
 * and sent, and a single download uses several drives at once.
 *
 * <p>Threads: one; other threads may close pieces.
 */
final class ExtentReader implements StripeReader {
  /** With pieces of 512 KiB, this allows 330 MB/s at a round trip of 25 ms. */
  private static final int MAX_WINDOW = 16;

  /** A cluster reads an object of up to 2 MiB in one round trip. */
  private static final int FIRST_REMOTE_WINDOW = 4;

  /** The shortest wait for a piece that widens the window. */
  private static final long LONG_WAIT_NANOS = 5_000_000;

  /** The number of following extents that the disks load, with up to 4 MiB each. */
  private static final int EXTENTS_AHEAD = 3;

  /**
   * The most downloads for which the disks do so. More downloads keep the drives busy anyway, and
   * might displace each other's bytes from a small page cache.
   */
  static final int MAX_READING_AHEAD = 2;

  private final StripeStore store;
  private final DataCipher cipher;
  private final List<Extent> extents;
  private int extentIndex;
  private int offsetInExtent;
  private long left;
  private final ArrayDeque<Prefetch> prefetched = new ArrayDeque<>();
  private int window;
  private boolean closed;

  /** True while this reader holds one of the store's permits for reading ahead. */
  private boolean isReadingAhead;

  /** The last extent and the last shard that the disks were told to load. */
  private int announcedIndex;

  private Optional<ShardKey> announcedShard = Optional.empty();

  /** The current extent; its pieces are fetched one after the other. */
  private Optional<StripeRanges> stripe = Optional.empty();

  /** A piece that is being fetched, and where it starts in its buffer. */
  private record Prefetch(
      CompletableFuture<SharedBuffer> buffer, int skip, int length, boolean fromMemory) {}

  ExtentReader(
      StripeStore store, DataCipher cipher, List<Extent> extents, long offset, long length) {
    this.store = store;
    this.cipher = cipher;
    this.extents = List.copyOf(extents);
    left = length;
    window = store.disks.areRemote() ? FIRST_REMOTE_WINDOW : 1;
    long skip = offset;
    while (left > 0 && skip >= this.extents.get(extentIndex).length()) {
      skip -= this.extents.get(extentIndex).length();
      extentIndex++;
    }
    offsetInExtent = (int) skip;
    announcedIndex = extentIndex;
  }

  @Override
  public Optional<Piece> next() throws IOException {
    if (closed) {
      throw new IllegalStateException("the reader is closed");
    }
    if (prefetched.isEmpty() && left == 0) {
      return Optional.empty();
    }
    if (prefetched.isEmpty()) {
      prefetched.add(startFetch(SharedBuffer.from(nextPool())));
      if (!prefetched.getFirst().fromMemory) {
        prefetch();
      }
    }
    var current = prefetched.remove();
    long began = System.nanoTime();
    var buffer = await(current);
    if (System.nanoTime() - began >= LONG_WAIT_NANOS && store.disks.areRemote()) {
      window = Math.min(2 * window, MAX_WINDOW);
    }
    store.traffic.addRead(current.length);
    if (!current.fromMemory && !isReadingAhead && left > 0 && !store.disks.areRemote()) {
      isReadingAhead = store.readAheadPermits.tryAcquire();
    }
    if (isReadingAhead) {
      announce();
    }
    if (!current.fromMemory) {
      // The disks can read the next piece while the current piece is in use.
      prefetch();
    }
    return Optional.of(new ReadPiece(store.users, buffer, current.skip, current.length));
  }

  @Override
  public void prefetch() {
    while (left > 0 && (prefetched.isEmpty() || mayPrefetchMore())) {
      if (!prefetched.isEmpty()) {
        // An earlier piece may still use it.
        stripe = Optional.empty();
      }
      var buffer = SharedBuffer.tryFrom(nextPool());
      if (buffer.isEmpty()) {
        return;
      }
      prefetched.add(startFetch(buffer.get()));
    }
  }

  /** Remote tiers have a read-ahead of their own. */
  private boolean mayPrefetchMore() {
    return prefetched.size() < window
        && nextPool() != store.remotePieceBuffers
        && nextPool().isMostlyFree();
  }

  private BufferPool nextPool() {
    return switch (extents.get(extentIndex).location()) {
      case Extent.OwnStripe _, Extent.InPack _ -> nextPoolForDisks();
      case Extent.Remote _ -> store.remotePieceBuffers;
    };
  }

  private BufferPool nextPoolForDisks() {
    int bytes = stripe().bufferBytes(offsetInExtent, nextLength());
    return bytes <= store.smallPieceBuffers.bufferBytes()
        ? store.smallPieceBuffers
        : store.pieceBuffers;
  }

  private StripeRanges stripe() {
    if (stripe.isEmpty()) {
      var extent = extents.get(extentIndex);
      stripe =
          Optional.of(
              extent.isCompressed()
                  ? new CompressedStripe(store, cipher, extent, readAhead())
                  : new EncryptedStripe(store, cipher, extent, readAhead()));
    }
    return stripe.get();
  }

  /**
   * Returns the bytes of the current stripe that are still needed, with adjacent blobs of a pack.
   */
  private ReadAhead readAhead() {
    var first = extents.get(extentIndex);
    if (first.isCompressed() && offsetInExtent > 0) {
      return ReadAhead.NONE;
    }
    int block = EncryptedLength.BLOCK_BYTES;
    return new ReadAhead(
        first.offset() + offsetInExtent / block * block,
        endInStripe(extentIndex, offsetInExtent + left));
  }

  /** Returns the position in an extent's stripe at which so many bytes from its start end. */
  private int endInStripe(int index, long bytes) {
    var first = extents.get(index);
    int block = EncryptedLength.BLOCK_BYTES;
    int end = first.offset();
    long needed = bytes;
    for (var extent : extents.subList(index, extents.size())) {
      if (needed <= 0 || !extent.stripe().equals(first.stripe()) || extent.offset() != end) {
        break;
      }
      if (needed >= extent.length()) {
        end += extent.storedLength();
      } else if (!extent.isCompressed()) {
        end += Math.min(extent.storedLength(), Math.ceilDiv((int) needed, block) * block);
      }
      needed -= extent.length();
    }
    return end;
  }

  /** Tells the disks of the following extents to load them, as far as they are needed whole. */
  private void announce() {
    long needed = offsetInExtent + left;
    for (int index = extentIndex; index <= extentIndex + EXTENTS_AHEAD; index++) {
      if (needed == 0 || needed < extents.get(index).length()) {
        return;
      }
      if (index > announcedIndex) {
        announcedIndex = index;
        announce(extents.get(index), endInStripe(index, needed));
      }
      needed -= extents.get(index).length();
    }
  }

  /** Each shard is announced only once, with all its needed bytes, so that it costs one seek. */
  private void announce(Extent extent, int end) {
    if (extent.location() instanceof Extent.Remote) {
      return;
    }
    var range = new ReadAhead(extent.offset(), end);
    var group = store.disks.find(extent.group());
    for (var part : RangeFetch.shardRanges(extent)) {
      var key = part.key();
      if (!announcedShard.equals(Optional.of(key))) {
        announcedShard = Optional.of(key);
        var inShard = range.within(key.shard() * extent.shardBytes(), extent.shardBytes());
        group
            .map(found -> found.disks().get(key.shard()))
            .filter(disk -> !store.disks.health.isAvoided(disk))
            .flatMap(store.disks::disk)
            .ifPresent(disk -> disk.readAhead(key, inShard));
      }
    }
  }

  private int nextLength() {
    long rest = Math.min(left, (long) extents.get(extentIndex).length() - offsetInExtent);
    return (int) Math.min(rest, stripe().mostBytes(offsetInExtent));
  }

  private Prefetch startFetch(SharedBuffer into) {
    int from = offsetInExtent;
    int length = nextLength();
    var current = stripe();
    left -= length;
    offsetInExtent += length;
    if (offsetInExtent == extents.get(extentIndex).length()) {
      extentIndex++;
      offsetInExtent = 0;
      stripe = Optional.empty();
    }
    if (current.fetchCached(from, length, into.segment())) {
      return new Prefetch(
          CompletableFuture.completedFuture(into), current.offsetInBuffer(from), length, true);
    }
    var result = new CompletableFuture<SharedBuffer>();
    store.users.retain();
    Thread.ofVirtual()
        .name("piece")
        .start(
            Trace.carry(() -> {
              try {
                result.complete(current.fetch(from, length, into));
              } catch (IOException | RuntimeException | Error failure) {
                // Also without memory, or the request would wait for ever.
                result.completeExceptionally(failure);
              } finally {
                store.users.release();
              }
            }));
    return new Prefetch(result, current.offsetInBuffer(from), length, false);
  }

  private SharedBuffer await(Prefetch current) throws IOException {
    try {
      return current.buffer.get();
    } catch (InterruptedException _) {
      releaseLater(current);
      throw Interruptibly.failure("interrupted while reading a stripe");
    } catch (ExecutionException failure) {
      switch (failure.getCause()) {
        case IOException known -> throw known;
        case RuntimeException bug -> throw bug;
        default -> throw new IllegalStateException(failure.getCause());
      }
    }
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    if (isReadingAhead) {
      store.readAheadPermits.release();
    }
    prefetched.forEach(ExtentReader::releaseLater);
    prefetched.clear();
    store.users.release();
  }

  private static void releaseLater(Prefetch unwanted) {
    var _ =
        unwanted.buffer.whenComplete((buffer, _) -> {
          if (buffer != null) {
            buffer.release();
          }
        });
  }

  private static final class ReadPiece implements Piece {
    private final UseCount users;
    private final SharedBuffer buffer;
    private final ByteBuffer bytes;
    private final AtomicBoolean closed = new AtomicBoolean();

    ReadPiece(UseCount users, SharedBuffer buffer, int skip, int length) {
      this.users = users;
      this.buffer = buffer;
      bytes = buffer.segment().asSlice(skip, length).asByteBuffer().asReadOnlyBuffer();
      users.retain();
    }

    @Override
    public ByteBuffer bytes() {
      return bytes;
    }

    @Override
    public boolean hasWaiters() {
      return buffer.hasWaiters();
    }

    @Override
    public void close() {
      if (!closed.getAndSet(true)) {
        buffer.release();
        users.release();
      }
    }
  }
}
