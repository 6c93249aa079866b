package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DegradedStripe;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.WriteBatch;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.placement.HandoffDisks;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one stripe to the disks of one group, on its own virtual thread: compresses it if its kind
 * says so, encrypts and encodes it, appends all shards in parallel and waits for them. If a disk
 * fails or is much slower than the others, it writes the stripe again as {@link StripePlacement}
 * decides.
 *
 * <p>Invariant: the buffer is released only when no disk can touch it any more.
 */
final class StripeWrite {
  private static final Logger LOG = LoggerFactory.getLogger(StripeWrite.class);

  /**
   * Three attempts may each find another drive of a slow machine, before the whole machine is
   * excluded.
   */
  private static final int MAX_ATTEMPTS = 5;

  private final StripeStore store;

  /** Encrypts the data; empty if it is a copy of an encrypted stripe. */
  private final Optional<DataCipher> cipher;

  private final StripeKind kind;
  private final Scheme scheme;
  private final StripeOwner owner;
  private final AtomicLong serials;
  private final MemorySegment buffer;

  /** The length of the object's data. */
  private final int length;

  /** The id from which the stripe's key is derived: that of the first attempt to write it. */
  private final StripeId encryptionId;

  /** The length of the data after compression. */
  private int plainLength;

  /** The usual shape; an attempt may use a shortened one. */
  private StripeShape shape;

  /**
   * The shards that were encoded in the buffer. A slow disk may still read them, so they never
   * change.
   */
  private Optional<EncodedStripe> inBuffer = Optional.empty();

  /** Present if the stripe is a pack of copies, which background work writes. */
  private Optional<Packs.Target> pack = Optional.empty();

  /** Present if the stripe is a pack of an upload, which is written like the upload's stripes. */
  private Optional<Uploaded> uploaded = Optional.empty();

  private record Uploaded(UploadPack.Contents contents, StripeKind stripeKind) {}

  /** Present while the first attempt is part of a batch. */
  private Optional<StripeBatcher.Ticket> ticket = Optional.empty();

  private final Runnable release;
  private final List<ShardWrites> attempts = new ArrayList<>();
  private final CompletableFuture<Written> outcome = new CompletableFuture<>();

  /**
   * A stripe that was stored durably. The checksum of its data was computed from the bytes that
   * were encrypted, and the encrypted ones were the same after the disks had taken them.
   *
   * @param stored one stripe or pack, or the stripes that replace the pack of an upload
   * @param extents the stripe itself, or the blobs of an upload's pack
   */
  record Written(List<DegradedStripe> stored, List<Extent> extents, long crc64) {}

  private StripeWrite(
      StripeStore store,
      Optional<DataCipher> cipher,
      StripeKind kind,
      StripeOwner owner,
      AtomicLong serials,
      MemorySegment buffer,
      int length,
      int plainLength,
      StripeId encryptionId,
      Runnable release) {
    this.store = store;
    this.cipher = cipher;
    this.kind = kind;
    scheme = kind.scheme();
    this.owner = owner;
    this.serials = serials;
    this.release = release;
    this.buffer = buffer;
    this.length = length;

    this.encryptionId = encryptionId;
    this.plainLength = plainLength;
    shape = StripeShape.of(scheme, EncryptedLength.of(plainLength));
  }

  /**
   * Compresses the data if requested, and encrypts it.
   *
   * @return the checksums of the object's data and of the encrypted stripe
   */
  private DataCipher.Checksums compressAndEncrypt() throws IOException {
    if (uploaded.isPresent()) {
      return uploaded.get().contents.checksums();
    }
    if (cipher.isEmpty()) {
      long copied = Crc.CRC32C.of(buffer.asSlice(0, shape.length()));
      return new DataCipher.Checksums(copied, copied);
    }
    var piece =
        EncryptedPiece.of(buffer, length, encryptionId, kind, store.compressor, cipher.get());
    plainLength = piece.form().plainLength();
    shape = StripeShape.of(scheme, piece.form().storedLength());
    return piece.checksums();
  }

  /**
   * @param serials the serials of the writer's stripes; each attempt takes the next one
   * @param buffer holds {@code length} bytes, with space for padding and parity; in use until
   *     {@code release} is called
   */
  static StripeWrite start(
      StripeStore store,
      DataCipher cipher,
      StripeKind kind,
      StripeOwner owner,
      AtomicLong serials,
      MemorySegment buffer,
      int length,
      Runnable release) {
    return new StripeWrite(
            store,
            Optional.of(cipher),
            kind,
            owner,
            serials,
            buffer,
            length,
            length,
            store.newStripe(serials.getAndIncrement()),
            release)
        .start();
  }

  /**
   * Writes the data of a stripe again, as it is stored.
   *
   * @param buffer holds the stored bytes of {@code from}; if it is read-only or has no room for
   *     parity, the disks get a copy
   */
  static StripeWrite copy(
      StripeStore store,
      StripeKind kind,
      StripeOwner owner,
      AtomicLong serials,
      MemorySegment buffer,
      StoredForm from,
      Runnable release) {
    return new StripeWrite(
            store,
            Optional.empty(),
            kind,
            owner,
            serials,
            buffer,
            from.length(),
            from.plainLength(),
            from.encryptionId(),
            release)
        .start();
  }

  /**
   * Writes a pack.
   *
   * @param buffer holds its {@code packBytes}, with space for padding and parity
   */
  static StripeWrite pack(
      StripeStore store,
      Scheme scheme,
      Packs.Target target,
      int tableOffset,
      MemorySegment buffer,
      int packBytes,
      Runnable release) {
    var serials = new AtomicLong(store.random().nextLong());
    int length = EncryptedLength.plain(packBytes);
    var write =
        new StripeWrite(
            store,
            Optional.empty(),
            StripeKind.of(scheme),
            StripeOwner.ofPack(tableOffset),
            serials,
            buffer,
            length,
            length,
            store.newStripe(serials.getAndIncrement()),
            release);
    write.pack = Optional.of(target);
    return write.start();
  }

  /**
   * Writes the pack of an upload.
   *
   * @param buffer holds the contents, with space for padding and parity
   */
  static StripeWrite upload(
      UploadPack.Source source, UploadPack.Contents contents, PackBuffers.Buffer buffer) {
    int length = EncryptedLength.plain(contents.packBytes());
    var write =
        new StripeWrite(
            source.store(),
            Optional.empty(),
            source.kind(),
            StripeOwner.ofUploadedPack(contents.blobBytes()),
            source.serials(),
            buffer.memory(),
            length,
            length,
            source.store().newStripe(source.serials().getAndIncrement()),
            buffer::release);
    var _ =
        write.outcome.whenComplete((_, _) -> {
          if (!write.attempts.stream().allMatch(ShardWrites::areDurable)) {
            buffer.endTurn();
          }
        });
    write.uploaded = Optional.of(new Uploaded(contents, source.stripeKind()));
    return write.start();
  }

  private StripeWrite start() {
    store.users.retain();
    Thread.ofVirtual().name("stripe-write").start(Trace.carry(this::run));
    return this;
  }

  /** Waits until the stripe is stored. */
  Written await() throws IOException, InterruptedException {
    try {
      return outcome.get();
    } catch (ExecutionException failure) {
      switch (failure.getCause()) {
        case DiskFullException full -> throw new DiskFullException(full.getMessage(), full);
        case IOException known -> throw new UnwritableException(Failures.describe(known), known);
        default -> throw new IllegalStateException("could not write a stripe", failure.getCause());
      }
    }
  }

  /** Waits until the write ends, successfully or not; returns the extents that must be erased. */
  List<Extent> abandon() {
    try {
      return outcome.join().stored().stream().map(DegradedStripe::extent).toList();
    } catch (RuntimeException _) {
      return List.of();
    }
  }

  private void run() {
    try {
      long began = System.nanoTime();
      var checksums = compressAndEncrypt();
      Trace.current().add(StepKind.ENCODING, encryptionId, began);
      outcome.complete(writeWhenSpaceIsFree(checksums));
    } catch (IOException | RuntimeException | Error failure) {
      outcome.completeExceptionally(failure);
    } catch (InterruptedException unexpected) {
      outcome.completeExceptionally(new IllegalStateException("interrupted", unexpected));
    } finally {
      leaveBatch();
      releaseWhenUnused();
    }
  }

  private List<Extent> extentsIn(Extent stripe) {
    return uploaded.map(upload -> upload.contents.extentsIn(stripe)).orElse(List.of(stripe));
  }

  private void releaseWhenUnused() {
    try {
      attempts.forEach(ShardWrites::awaitEnd);
      release.run();
    } finally {
      store.users.release();
    }
  }

  private Written writeWhenSpaceIsFree(DataCipher.Checksums checksums)
      throws IOException, InterruptedException {
    var placement =
        new StripePlacement(store, owner, kind, shape, pack, pack.isEmpty() && uploaded.isEmpty());
    var deadline = Deadline.after(StripeStore.SPACE_WAIT);
    while (true) {
      try {
        return writeToGroup(placement, checksums);
      } catch (DiskFullException full) {
        if (pack.isPresent()) {
          // Compaction needs this pack's memory to free space.
          throw full;
        }
        store.awaitSpace(full, deadline);
        placement.failed.clear();
      }
    }
  }

  private Written writeToGroup(StripePlacement placement, DataCipher.Checksums checksums)
      throws IOException, InterruptedException {
    Optional<IOException> firstFailure = Optional.empty();
    for (int number = 1; number <= MAX_ATTEMPTS; number++) {
      var ofPack =
          uploaded.flatMap(
              _ -> placement.withoutOutliers().filter(plan -> plan.missing().findAny().isEmpty()));
      if (uploaded.isPresent() && ofPack.isEmpty()) {
        return writeBlobs(uploaded.get());
      }
      boolean mayRetry = number < MAX_ATTEMPTS;
      var attempt =
          attempt(
              ofPack.isPresent() ? ofPack.get() : placement.await(firstFailure),
              () -> mayRetry && (uploaded.isPresent() || placement.withoutOutliers().isPresent()));
      var result = attempt.result;
      placement.failed.addAll(result.failures().keySet());
      if (attempt.crc32c != checksums.encrypted()) {
        eraseLater(attempt.extent);
        throw changedInMemory();
      }
      boolean hasBetterGroup = !result.missing().isEmpty() && placement.hasCompleteGroup();
      if (result.firstFailure().orElse(null) instanceof DiskFullException full
          && !hasBetterGroup
          && placement.prefersWaiting()) {
        eraseLater(attempt.extent);
        throw full;
      }
      if (!(mayRetry && hasBetterGroup)
          && store.disks.isSafe(attempt.group, result.holders())
          && isWhereReadersLook(attempt)) {
        var stored = acknowledge(attempt.group, attempt.extent, result.missing());
        return new Written(List.of(stored), extentsIn(attempt.extent), checksums.plain());
      }
      firstFailure = firstFailure.or(result::firstFailure);
      store.metrics.retriedStripes.increment();
      eraseLater(attempt.extent);
    }
    throw firstFailure.orElseGet(
        () -> new UnwritableException("no placement group accepted the stripe"));
  }

  /** Erases the misplaced shards, because erasing the stripe would not find them either. */
  private boolean isWhereReadersLook(Attempt attempt) throws IOException {
    Map<Integer, DiskId> misplaced;
    try {
      misplaced = store.disks.misplaced(attempt.group, attempt.result.written());
    } catch (IOException unconfirmed) {
      eraseLater(attempt.extent);
      throw unconfirmed;
    }
    misplaced.forEach((shard, disk) -> {
      var key = new ShardKey(attempt.group.id(), attempt.extent.stripe(), shard);
      runLater(() -> store.eraseShards(Map.of(disk, Set.of(key))));
    });
    return misplaced.isEmpty();
  }

  private IOException changedInMemory() {
    return new IOException(
        "stripe " + encryptionId + ": the encrypted data changed in memory while it was written");
  }

  /**
   * @param crc32c that of the stored data, after the disks have taken it
   */
  private record Attempt(
      PlacementGroup group, Extent extent, ShardWrites.Result result, long crc32c) {}

  /**
   * @param hasAlternative returns true if a further attempt could avoid the slow disks
   */
  private Attempt attempt(StripePlacement.Plan plan, BooleanSupplier hasAlternative)
      throws InterruptedException {
    var encoded = encode(plan.shape());
    var writes =
        new ShardWrites(
            store.disks.health,
            plan.shape(),
            Deadline.after(store.config.internal().writeTimeout()));
    try {
      // Packs of copies, retries and stripes on handoff disks are written alone.
      if (pack.isEmpty() && attempts.isEmpty() && plan.isOnOwnDisks()) {
        ticket =
            Optional.of(store.batcher(kind, shape).join(plan.candidates(), plan.group(), length));
      }
      var group = ticket.map(StripeBatcher.Ticket::group).orElse(plan.group());
      var batch = ticket.map(StripeBatcher.Ticket::batch).orElse(WriteBatch.ALONE);
      var extent = nextExtent(group, plan.shape());
      attempts.add(writes);
      for (int shard : plan.shape().positions().toArray()) {
        var key = new ShardKey(group.id(), extent.stripe(), shard);
        var label =
            new ShardLabel(
                key, scheme, shape.length(), extent.shardBytes(), owner, length, encryptionId);
        HandoffDisks.writeTarget(group, shard, plan.takesWrites())
            .flatMap(store.disks::disk)
            .ifPresent(disk -> writes.start(disk, label, encoded.shard(shard), batch));
      }
      // No client waits for a pack of copies, which needs all its shards.
      var result =
          writes.await(soFar ->
              pack.isEmpty()
                  && (store.disks.isSafe(group, soFar.holders()) || hasAlternative.getAsBoolean()));
      return new Attempt(group, extent, result, encoded.dataCrc32c());
    } finally {
      leaveBatch();
      if (!inBuffer.equals(Optional.of(encoded))) {
        // The next attempt needs the permits. An outlier that keeps the memory gets no further
        // shards.
        store.encodingMemory.release(EncodedStripe.permits(store, plan.shape()));
        runLater(() -> {
          writes.awaitEnd();
          encoded.release().run();
        });
      }
    }
  }

  private EncodedStripe encode(StripeShape wanted) throws InterruptedException {
    long began = System.nanoTime();
    if (inBuffer.isEmpty() && !buffer.isReadOnly() && wanted.storedBytes() <= buffer.byteSize()) {
      inBuffer = Optional.of(EncodedStripe.inPlace(store, wanted, buffer));
    }
    var encoded =
        inBuffer.isPresent() && inBuffer.get().shape().equals(wanted)
            ? inBuffer.get()
            : EncodedStripe.ofCopy(store, wanted, buffer);
    Trace.current().add(StepKind.ENCODING, encryptionId, began);
    return encoded;
  }

  private Extent nextExtent(PlacementGroup group, StripeShape planned) {
    var plain = new Extent(encryptionId, group.id(), length, planned.shardBytes());
    var first = plainLength < length ? plain.compressedTo(plainLength) : plain;
    return attempts.isEmpty() && cipher.isPresent()
        ? first
        : first.withStripe(group.id(), store.newStripe(serials.getAndIncrement()));
  }

  /**
   * Stores the blobs of an upload's pack as stripes, because a machine went away while the pack was
   * filled or written.
   */
  private Written writeBlobs(Uploaded upload) throws IOException, InterruptedException {
    var writes = new ArrayList<StripeWrite>();
    long offset = 0;
    for (var entry : upload.contents.entries()) {
      var form = new StoredForm(entry.encryptionId(), entry.length(), entry.plainLength());
      var bytes = buffer.asSlice(offset, form.storedLength()).asReadOnly();
      writes.add(copy(store, upload.stripeKind, entry.owner(), serials, bytes, form, () -> {}));
      offset += form.storedLength();
    }
    // All must have ended before the buffer is released, even if one fails.
    var extents = writes.stream().flatMap(write -> write.abandon().stream()).toList();
    try {
      var stored = new ArrayList<DegradedStripe>();
      for (var write : writes) {
        stored.addAll(write.await().stored());
      }
      if (Crc.CRC32C.of(buffer.asSlice(0, shape.length()))
          != upload.contents.checksums().encrypted()) {
        throw changedInMemory();
      }
      return new Written(stored, extents, upload.contents.checksums().plain());
    } catch (IOException failure) {
      runLater(() -> store.eraseUnreferenced(extents));
      throw failure;
    }
  }

  private DegradedStripe acknowledge(PlacementGroup group, Extent extent, ShardSet missing)
      throws IOException {
    if (!missing.isEmpty()) {
      store.listener.degraded(extent, group, missing);
    }
    store.metrics.stripesWritten.increment();
    if (extent.shardBytes() != shape.shardBytes()) {
      store.metrics.shortenedStripes.increment();
    }
    if (pack.isEmpty()) {
      for (var each : extentsIn(extent)) {
        store.traffic.addWritten(each.length());
        store.metrics.bytesSaved.increment((double) each.length() - each.plainLength());
        store.metrics.packedBytes.increment(uploaded.isPresent() ? each.length() : 0);
      }
    }
    store.metrics.remainingRedundancy.record((double) scheme.m() - missing.size());
    if (!missing.isEmpty()) {
      store.metrics.degradedStripes.increment();
      LOG.debug("stripe {} was stored without shards {}", extent.stripe(), missing);
    }
    return new DegradedStripe(extent, missing);
  }

  private void leaveBatch() {
    ticket.ifPresent(joined -> store.batcher(kind, shape).leave(joined));
    ticket = Optional.empty();
  }

  /** Erases the shards of the last attempt, including those that are still on their way. */
  private void eraseLater(Extent extent) {
    var writes = attempts.getLast();
    runLater(() -> {
      writes.awaitAnswers();
      store.eraseUnreferenced(List.of(extent));
    });
  }

  private void runLater(Runnable work) {
    store.users.retain();
    Thread.ofVirtual()
        .name("stripe-cleanup")
        .start(() -> {
          try {
            work.run();
          } finally {
            store.users.release();
          }
        });
  }
}
