package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DegradedStripe;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeWriter;
import ninebark.storagenode.UnwritableException;

/**
 * Splits one object or part into stripes and writes a few of them in parallel.
 *
 * <p>A large upload fills an {@link UploadPack} instead of stripes whenever it can get one. The
 * writer decides that again after each stripe and pack, so one object may have both.
 *
 * <p>Threads: one.
 */
final class ExtentWriter implements StripeWriter {
  /**
   * Data up to this length is kept outside the stripe buffers, so that a slow client does not
   * occupy one.
   */
  private static final int PENDING_BYTES = 16 * 1024;

  /** The most stripes of one object on their way to the disks. */
  private static final int STRIPES_IN_FLIGHT = 2;

  /** At this age a buffer is written even if it is not full, if other writers wait for one. */
  private static final long MAX_BUFFER_AGE_NANOS = 250_000_000;

  /** The same age while the store is overloaded. */
  private static final long MAX_CONGESTED_AGE_NANOS = 1_000_000_000;

  /** The most stripes of one object that may be short because its client was slow. */
  private static final int MAX_SHORT_STRIPES = 8000;

  /**
   * Time before a slow client gets its next buffer, once for each short stripe so far. Its data
   * gathers in the socket, so it writes few stripes.
   */
  private static final long SLOW_CLIENT_DELAY_NANOS = 1_000_000_000;

  private static final int MAX_DELAYS = 4;

  private final StripeStore store;
  private final DataCipher cipher;
  private final StripeOwner owner;
  private final StripeKind kind;

  /**
   * Distinguishes the stripes of this writer from those of another attempt to write the same part.
   */
  private final AtomicLong serials;

  private final ArrayDeque<StripeWrite> inFlight = new ArrayDeque<>();
  private final List<Extent> extents = new ArrayList<>();
  private final List<DegradedStripe> degraded = new ArrayList<>();
  private Optional<StripeBuffer> current = Optional.empty();

  /** The pack that is being filled. There is never a current buffer beside it. */
  private Optional<UploadPack> pack = Optional.empty();

  /** Present while the writer may fill packs. */
  private Optional<Upload> upload;

  /** True if the last data went into a pack, whose length was chosen to leave a long rest. */
  private boolean isAfterPack;

  /** The data received since the last buffer was written, as long as it is short. */
  private final ByteBuffer pending = ByteBuffer.allocate(PENDING_BYTES);

  /** The stripe to copy next. It waits for its successor, because the last one is different. */
  private Optional<Copy> nextCopy = Optional.empty();

  private int shortStripes;

  /** True if the client was slow, so that it gets a small buffer again. */
  private boolean isClientSlow;

  private RecoveryRecord recoveryRecord = RecoveryRecord.NONE;
  private long nextOffset;

  /** A failure during {@link #pause}, which the next call that writes reports. */
  private Optional<IOException> pauseFailure = Optional.empty();

  private long crc64;
  private boolean finished;
  private boolean closed;

  /**
   * The facts that a writer needs to fill packs.
   *
   * @param length empty if it is unknown until the upload ends
   */
  record Upload(StripeKind longTermKind, OptionalLong length) {}

  /** Starts to write a stripe that is encrypted already. */
  private interface Copy {
    void send(RecoveryRecord record) throws IOException;
  }

  /** A buffer that is being filled. */
  private static final class StripeBuffer {
    final BufferPool pool;
    final MemorySegment buffer;
    final ByteBuffer bytes;
    final long sinceNanos = System.nanoTime();

    StripeBuffer(BufferPool pool, MemorySegment buffer, int capacity) {
      this.pool = pool;
      this.buffer = buffer;
      bytes = buffer.asByteBuffer().limit(capacity);
    }
  }

  ExtentWriter(
      StripeStore store,
      DataCipher cipher,
      StripeOwner owner,
      StripeKind kind,
      Optional<Upload> upload) {
    this.upload = upload;
    this.store = store;
    this.cipher = cipher;
    this.owner = store.cipher.encrypt(owner);
    this.kind = kind;
    serials = new AtomicLong(store.random().nextLong());
    nextOffset = owner.offset();
  }

  @Override
  public void write(ByteBuffer bytes) throws IOException {
    checkOpen();
    checkPauses();
    if (shortStripes > MAX_SHORT_STRIPES) {
      throw new UnwritableException(
          "the data arrived too slowly while other writers waited for memory");
    }
    if (current.isEmpty() && pack.isEmpty()) {
      if (bytes.remaining() <= pending.remaining()) {
        pending.put(bytes);
        return;
      }
      fillWithPending();
    }
    fill(bytes);
    if (pack.isPresent()) {
      sendPackIfWanted();
    } else if (System.nanoTime() - current.orElseThrow().sinceNanos > MAX_BUFFER_AGE_NANOS) {
      pause();
    }
  }

  @Override
  public void copy(Extent stripe) throws IOException {
    boolean isReadIntoBuffer =
        switch (stripe.location()) {
          case Extent.OwnStripe _, Extent.InPack _ ->
              stripe.plainLength() <= capacity(store.largeStripeBuffers);
          // No buffer of uploads waits for a provider.
          case Extent.Remote _ -> false;
        };
    if (!isReadIntoBuffer) {
      copy(StoredForm.of(stripe), store.storedBytes(stripe));
      return;
    }
    checkOpen();
    sendCopy(RecoveryRecord.NONE);
    nextCopy =
        Optional.of(record -> {
          var buffer = nextLargeBuffer();
          var stored = store.readStored(stripe, SharedBuffer.of(buffer.pool, buffer.buffer));
          sendStored(StoredForm.of(stripe), stored.segment(), stored::release, record);
        });
  }

  @Override
  public void copy(StoredForm form, byte[] stored) throws IOException {
    checkOpen();
    sendCopy(RecoveryRecord.NONE);
    nextCopy =
        Optional.of(record -> {
          var buffer = nextLargeBuffer();
          // A stripe cannot be split without its key, and it may come from a store with longer
          // stripes.
          var memory =
              stored.length <= buffer.buffer.byteSize()
                  ? buffer.buffer
                  : Arena.ofAuto().allocate(stored.length);
          memory.copyFrom(MemorySegment.ofArray(stored));
          sendStored(form, memory, () -> buffer.pool.release(buffer.buffer), record);
        });
  }

  private void sendStored(
      StoredForm form, MemorySegment memory, Runnable release, RecoveryRecord record) {
    send(
        owner -> StripeWrite.copy(store, kind, owner, serials, memory, form, release),
        form.length(),
        record);
  }

  private void sendCopy(RecoveryRecord record) throws IOException {
    if (nextCopy.isPresent()) {
      var copy = nextCopy.get();
      nextCopy = Optional.empty();
      copy.send(record);
    }
  }

  private void fillWithPending() throws IOException {
    fill(pending.flip());
    pending.clear();
  }

  private void fill(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      if (pack.isPresent()) {
        pack.get().fill(bytes);
      } else if (current.isPresent()) {
        var into = current.get().bytes;
        int length = Math.min(bytes.remaining(), into.remaining());
        into.put(bytes.slice(bytes.position(), length));
        bytes.position(bytes.position() + length);
      }
      if (bytes.hasRemaining()) {
        makeRoom();
      }
    }
  }

  /** Writes or enlarges what is full, or else begins the next pack or stripe. */
  private void makeRoom() throws IOException {
    if (pack.isPresent()) {
      sendPack(RecoveryRecord.NONE);
    } else if (current.isEmpty()) {
      // An upload that had to write a stripe does not wait for a pack before each further stripe.
      boolean mayWait = isFirstStripe() || isAfterPack;
      pack = isRestLong() && !isClientSlow ? openPack(mayWait) : Optional.empty();
      isAfterPack = false;
      if (pack.isEmpty()) {
        current =
            Optional.of(isFirstStripe() || isClientSlow ? nextSmallBuffer() : nextLargeBuffer());
      }
    } else if (current.get().pool == store.smallStripeBuffers) {
      isClientSlow = false;
      var large = nextLargeBuffer();
      large.bytes.put(current.get().bytes.flip());
      releaseCurrent();
      current = Optional.of(large);
    } else {
      // Only now does an upload of unknown length turn out to be longer than a stripe.
      pack = leftBytes().isEmpty() ? openPack(false) : Optional.empty();
      if (pack.isPresent()) {
        pack.get().fill(current.get().bytes.flip());
        releaseCurrent();
      } else {
        send(current.get(), RecoveryRecord.NONE);
      }
    }
  }

  private void releaseCurrent() {
    current.ifPresent(buffer -> buffer.pool.release(buffer.buffer));
    current = Optional.empty();
  }

  /** Returns the bytes of the upload that have not been sent to the disks, if that is known. */
  private OptionalLong leftBytes() {
    var length = upload.map(Upload::length).orElse(OptionalLong.empty());
    return length.isPresent()
        ? OptionalLong.of(length.getAsLong() - (nextOffset - owner.offset()))
        : length;
  }

  private boolean isRestLong() {
    return leftBytes().orElse(0) > (isAfterPack ? 0 : store.config.stripeBytes());
  }

  private Optional<UploadPack> openPack(boolean mayWait) throws IOException {
    if (upload.isEmpty()) {
      return Optional.empty();
    }
    while (inFlight.size() >= STRIPES_IN_FLIGHT) {
      awaitFirst();
    }
    return UploadPack.open(
        new UploadPack.Source(store, cipher, upload.get().longTermKind, kind, owner, serials),
        leftBytes(),
        capacity(store.largeStripeBuffers),
        mayWait);
  }

  private void sendPack(RecoveryRecord record) throws IOException {
    var full = pack.orElseThrow();
    pack = Optional.empty();
    isAfterPack = true;
    long offset = nextOffset;
    nextOffset += full.length();
    inFlight.addLast(full.send(offset, record));
  }

  /** Writes the pack of a slow client early if others need its memory. The rest becomes stripes. */
  private void sendPackIfWanted() throws IOException {
    if (pack.filter(UploadPack::isWanted).isPresent()) {
      upload = Optional.empty();
      isClientSlow = true;
      // One byte is kept back, because only finish() may write the last stripe.
      pending.put(pack.get().removeLast());
      if (pack.get().length() > 0) {
        sendPack(RecoveryRecord.NONE);
      } else {
        pack.get().discard();
        pack = Optional.empty();
      }
    }
  }

  @Override
  public void pause() {
    try {
      sendPackIfWanted();
    } catch (IOException cause) {
      pauseFailure = Optional.of(cause);
    }
    var awaited = current.filter(buffer -> buffer.pool.hasWaiters() && !isDelayedByStore(buffer));
    if (awaited.isEmpty()) {
      return;
    }
    isClientSlow = true;
    // One byte is kept back, because only finish() may write the last stripe.
    var bytes = awaited.get().bytes;
    int last = bytes.position() - 1;
    pending.put(bytes.get(last));
    bytes.position(last);
    if (last > 0) {
      shortStripes++;
      send(awaited.get(), RecoveryRecord.NONE);
      LockSupport.parkNanos(Math.min(shortStripes, MAX_DELAYS) * SLOW_CLIENT_DELAY_NANOS);
    } else {
      releaseCurrent();
    }
  }

  /** An overloaded store makes every client look slow, and short stripes would add to its load. */
  private boolean isDelayedByStore(StripeBuffer buffer) {
    return store.disks.health.isCongested()
        && System.nanoTime() - buffer.sinceNanos < MAX_CONGESTED_AGE_NANOS;
  }

  @Override
  public void setRecoveryRecord(RecoveryRecord record) {
    checkOpen();
    recoveryRecord = store.cipher.encrypt(record);
  }

  @Override
  public List<Extent> finish() throws IOException {
    checkOpen();
    checkPauses();
    if (pending.position() > 0) {
      fillWithPending();
    }
    // A full buffer is written only when more data follows, so the stripe written here is always
    // the last.
    if (current.isPresent()) {
      send(current.get(), recoveryRecord);
    } else if (pack.isPresent()) {
      sendPack(recoveryRecord);
    }
    sendCopy(recoveryRecord);
    while (!inFlight.isEmpty()) {
      awaitFirst();
    }
    finished = true;
    return List.copyOf(extents);
  }

  @Override
  public long crc64() {
    if (!finished) {
      throw new IllegalStateException("the checksum is available only after finish()");
    }
    return crc64;
  }

  @Override
  public List<DegradedStripe> degraded() {
    return List.copyOf(degraded);
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    releaseCurrent();
    if (finished) {
      store.users.release();
      return;
    }
    // The client disconnected or was refused, so nothing will reference these stripes.
    Thread.ofVirtual()
        .name("abandon")
        .start(() -> {
          try {
            pack.ifPresent(UploadPack::discard);
            while (!inFlight.isEmpty()) {
              extents.addAll(inFlight.removeFirst().abandon());
            }
            store.eraseUnreferenced(extents);
          } finally {
            store.users.release();
          }
        });
  }

  private boolean isFirstStripe() {
    return extents.isEmpty() && inFlight.isEmpty();
  }

  private StripeBuffer nextSmallBuffer() throws IOException {
    while (inFlight.size() >= STRIPES_IN_FLIGHT) {
      awaitFirst();
    }
    return acquire(store.smallStripeBuffers);
  }

  private StripeBuffer acquire(BufferPool pool) throws IOException {
    return newBuffer(pool, pool.acquire());
  }

  private StripeBuffer newBuffer(BufferPool pool, MemorySegment buffer) {
    return new StripeBuffer(pool, buffer, capacity(pool));
  }

  private int capacity(BufferPool pool) {
    return StripeShape.capacity(kind.scheme(), pool.bufferBytes(), store.config.stripeBytes());
  }

  /**
   * Returns a large buffer. A writer with stripes in flight takes one only if no other writer
   * waits, and writes its own stripes before it waits. So writers never wait for each other in a
   * cycle.
   */
  private StripeBuffer nextLargeBuffer() throws IOException {
    while (!inFlight.isEmpty()) {
      if (inFlight.size() < STRIPES_IN_FLIGHT) {
        var spare = store.largeStripeBuffers.tryAcquire();
        if (spare.isPresent()) {
          return newBuffer(store.largeStripeBuffers, spare.get());
        }
      }
      awaitFirst();
    }
    return acquire(store.largeStripeBuffers);
  }

  private void send(StripeBuffer buffer, RecoveryRecord record) {
    current = Optional.empty();
    int length = buffer.bytes.position();
    send(
        stripeOwner ->
            StripeWrite.start(
                store,
                cipher,
                kind,
                stripeOwner,
                serials,
                buffer.buffer,
                length,
                () -> buffer.pool.release(buffer.buffer)),
        length,
        record);
  }

  private void send(Function<StripeOwner, StripeWrite> start, int length, RecoveryRecord record) {
    var stripeOwner =
        new StripeOwner(owner.bucket(), owner.key(), owner.content(), nextOffset, record);
    nextOffset += length;
    inFlight.addLast(start.apply(stripeOwner));
  }

  /** Waits for the oldest stripe in flight; a failed one stays there, to be abandoned by close. */
  private void awaitFirst() throws IOException {
    try {
      var written = inFlight.getFirst().await();

      // Stripes are awaited in the order of their data.
      crc64 = Crc.CRC64NVME.combine(crc64, written.crc64(), Extent.length(written.extents()));
      extents.addAll(written.extents());
      written.stored().stream()
          .filter(stripe -> !stripe.missing().isEmpty())
          .forEach(degraded::add);
      inFlight.removeFirst();
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while writing a stripe");
    }
  }

  private void checkPauses() throws IOException {
    if (pauseFailure.isPresent()) {
      throw pauseFailure.get();
    }
  }

  private void checkOpen() {
    if (finished || closed) {
      throw new IllegalStateException("the writer is finished or closed");
    }
  }
}
