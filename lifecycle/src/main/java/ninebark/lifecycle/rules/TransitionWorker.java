package ninebark.lifecycle.rules;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Command.NewLocation;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidate.Kind;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartCursor;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.StoredPart;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.metadata.lifecycle.RemoteClasses;
import ninebark.metadata.pack.Packer;
import ninebark.metadata.pack.VersionExtents;
import ninebark.metadata.rows.RecoveryRecordFormat;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeWriter;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.WrongKeyException;
import ninebark.storagenode.background.Backlog;

/**
 * Moves versions to other storage classes. It copies the data into stripes of the new class, reads
 * the copy back and compares its MD5 with the ETag. Only then one command replaces the old stripes
 * in the index. A crash before that command leaves orphaned stripes, a crash after it leaves
 * garbage; both are erased later.
 *
 * <p>In a cluster the storage nodes make the copy, as packs that hold only this version. They have
 * no key, so they compare the stored bytes with the original instead. Compaction merges the small
 * ones among these packs later. Only data that changes its compression, or comes from or goes to a
 * remote tier, passes through this process.
 *
 * <p>Data stored in the index itself stays there until re-encoding packs it with the code of its
 * class.
 *
 * <p>Each version is copied on a platform thread. Hashing and encoding take milliseconds at a time,
 * and virtual threads would keep requests waiting for the few carrier threads. Threads: safe.
 */
public final class TransitionWorker {
  /** The most extents that one command replaces. Larger objects are moved part by part. */
  static final int MAX_EXTENTS = 20_000;

  /** Each transition has a thread. */
  private static final int MAX_AT_ONCE = 256;

  /** Interval for waiting until another transition of the same version has ended. */
  private static final long POLL_NANOS = 20_000_000;

  private final Index index;
  private final Stripes stripes;
  private final Supplier<Map<String, StripeKind>> kinds;
  private final RemoteClasses remote;
  private final Supplier<ClusterMap> map;
  private final LongSupplier contentIds;
  private final int concurrency;

  /**
   * Limits the copies in this process, which take the buffers of uploads. Buckets get it in turn.
   */
  private final Semaphore ownCopies;

  private final BooleanSupplier isBusy;
  private final LifecycleConfig config;
  private final CopyRate rate;

  /** The backlogs of the workers whose versions are copied here. */
  private final List<Supplier<Backlog>> backlogs = new CopyOnWriteArrayList<>();

  /**
   * Versions being moved. Lifecycle rules and re-encodings run concurrently and must not move the
   * same one.
   */
  private final Set<VersionKey> inProgress = ConcurrentHashMap.newKeySet();

  private record VersionKey(BucketId bucket, ObjectKey key, VersionId version) {}

  /**
   * @param kinds returns the stripe kinds of the storage classes that are available now
   * @param remote the classes whose data is left to their tiers
   * @param map returns the cluster map, which assigns placement groups to stripe kinds
   * @param contentIds random 63-bit numbers
   * @param isBusy returns true while most of the capacity is needed for clients
   */
  public TransitionWorker(
      Index index,
      Stripes stripes,
      Supplier<Map<String, StripeKind>> kinds,
      RemoteClasses remote,
      Supplier<ClusterMap> map,
      LongSupplier contentIds,
      BooleanSupplier isBusy,
      LifecycleConfig config) {
    this.index = index;
    this.stripes = stripes;
    this.kinds = kinds;
    this.remote = remote;
    this.map = map;
    this.contentIds = contentIds;
    concurrency = config.internal().transitionsAtOnce();
    ownCopies = new Semaphore(concurrency, true);
    this.isBusy = isBusy;
    this.config = config;
    rate =
        new CopyRate(
            config,
            isBusy,
            () -> backlogs.stream().map(Supplier::get).reduce(Backlog.NONE, Backlog::max));
  }

  /** Lets the backlog of a worker that asks for transitions raise their rate. */
  public void follow(Supplier<Backlog> backlog) {
    backlogs.add(backlog);
  }

  /**
   * Returns a limit with the same settings for other work that copies data. Each kind of work has
   * its own limit, so that a large compaction cannot make re-encoding late.
   */
  public Packs.Throttle throttleFor(Supplier<Backlog> backlog) {
    return new CopyRate(config, isBusy, backlog);
  }

  public RemoteClasses remoteClasses() {
    return remote;
  }

  /**
   * Returns the encodings of all classes, as text that changes with them. It also changes when
   * disks begin to retire, because their data must move even if the codes stay the same.
   */
  public String encoding() {
    return new TreeMap<>(kinds.get())
        + (map.get().retiringDisks().isEmpty() ? "" : " with retiring disks");
  }

  /** Returns how each available storage class encodes its data. */
  public Map<String, StripeKind> kinds() {
    return kinds.get();
  }

  /** Returns the available storage classes in their order. */
  public ClassOrder classOrder() {
    return new ClassOrder(kinds.get().keySet());
  }

  /**
   * Request to move one version.
   *
   * @param target the version as it was when the rule was evaluated
   * @param tierChange the new access tier for INTELLIGENT_TIERING. Without one, and with equal
   *     classes, the version is only re-encoded
   */
  record Request(
      ObjectKey key,
      LifecycleTarget.VersionTarget target,
      String from,
      String to,
      Optional<Command.TierChange> tierChange) {
    private boolean isReencoding() {
      return from.equals(to) && tierChange.isEmpty();
    }

    /** Returns the storage class that determines the encoding of the data. */
    private String targetClass(ObjectInfo info) {
      return tierChange
          .map(Command.TierChange::to)
          .or(() ->
              isReencoding() ? info.accessHistory().map(AccessHistory::tier) : Optional.empty())
          .map(AccessTier::equivalentClass)
          .orElse(to);
    }
  }

  public sealed interface Result {
    record Responded(Reply.Transition reply) implements Result {}

    /** The data already has the requested encoding. */
    record Unchanged() implements Result {}

    /** The data could not be read, written or verified. The version stays unchanged. */
    record Failed(IOException cause) implements Result {}
  }

  /** Runs tasks concurrently and returns their results in the same order. */
  public <T> List<T> runConcurrently(List<Callable<T>> tasks) throws IOException {
    if (tasks.isEmpty()) {
      return List.of();
    }
    int atOnce = Math.min(MAX_AT_ONCE, concurrency * stripes.packs().writerCount());
    try (var executor =
        Executors.newFixedThreadPool(
            Math.min(atOnce, tasks.size()), Thread.ofPlatform().name("transition-", 0).factory())) {
      var results = new ArrayList<T>();
      for (var result : executor.invokeAll(tasks)) {
        results.add(result.get());
      }
      return Collections.unmodifiableList(results);
    } catch (ExecutionException unexpected) {
      throw new IllegalStateException("transition: internal error", unexpected.getCause());
    } catch (InterruptedException interruption) {
      throw Interruptibly.failure("interrupted during transitions");
    }
  }

  /**
   * Moves one version. A failure is part of the result, so that the caller continues with other
   * versions.
   */
  Result transition(Bucket bucket, Request request) {
    var version = new VersionKey(bucket.id(), request.key(), request.target().version());
    while (!inProgress.add(version)) {
      if (Thread.currentThread().isInterrupted()) {
        return new Result.Failed(new InterruptedIOException("interrupted during a transition"));
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    try {
      return transitionExclusively(bucket, request);
    } finally {
      inProgress.remove(version);
    }
  }

  /**
   * Rewrites one version with the encoding of the storage class that it has, as {@link
   * #transition}.
   */
  public Result reencode(Bucket bucket, LifecycleCandidate version, Kind.Stored stored) {
    return transition(
        bucket,
        new Request(
            version.key(),
            LifecyclePass.target(version, stored, 0),
            stored.storageClass(),
            stored.storageClass(),
            Optional.empty()));
  }

  private Result transitionExclusively(Bucket bucket, Request request) {
    try {
      var found =
          index.query(
              new Query.ReadObject(
                  bucket.id(),
                  request.key(),
                  new VersionSelector.Exactly(request.target().version())));
      return switch (found) {
        case Query.Lookup.Hit<Query.StoredObject>(var object) ->
            object.info().storageClass().equals(request.from())
                ? new Rewrite(
                        bucket, request, object.info(), kind(request.targetClass(object.info())))
                    .transition(object.content())
                : new Result.Responded(new Reply.Transition.TargetChanged());
        case Query.Lookup.DeleteMarker<Query.StoredObject> _,
            Query.Lookup.NoSuchKey<Query.StoredObject> _,
            Query.Lookup.NoSuchVersion<Query.StoredObject> _ ->
            new Result.Responded(new Reply.Transition.TargetChanged());
      };
    } catch (IOException failure) {
      return new Result.Failed(failure);
    }
  }

  private void awaitOwnCopy() throws InterruptedIOException {
    try {
      ownCopies.acquire();
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted during a transition");
    }
  }

  private StripeKind kind(String storageClass) throws IOException {
    var kind = kinds.get().get(storageClass);
    if (kind == null) {
      throw new IOException("storage class " + storageClass + ": not available");
    }
    return kind;
  }

  /** Copy of one version. */
  private final class Rewrite {
    private final Bucket bucket;
    private final Request request;
    private final ObjectInfo info;
    private final StripeKind kind;

    /** True if a remote tier will take the data. */
    private final boolean isLeaving;

    private final long contentId = contentIds.getAsLong();

    /** Stripes written so far, which the index does not reference yet. */
    private final List<Extent> unreferenced = new ArrayList<>();

    Rewrite(Bucket bucket, Request request, ObjectInfo info, StripeKind kind) {
      this.bucket = bucket;
      this.request = request;
      this.info = info;
      this.kind = kind;
      isLeaving = remote.takes(request.targetClass(info), info.lock());
    }

    Result transition(Content content) throws IOException {
      return switch (content) {
        case Content.Inline _ -> keepData(new NewLocation.Inline());
        case Content.Striped(var extents) -> {
          if (mayStay(extents)
              || (request.isReencoding() && !isLeaving && weakensCopies(extents))) {
            yield keepData(new NewLocation.Unchanged());
          }
          yield submit(
              new NewLocation.Stripes(
                  extents.getFirst().stripe(),
                  copy(extents, info.etag(), 0, recoveryRecord()),
                  isLeaving));
        }
        case Content.Parts stored -> {
          var parts = partsForOneCommand(stored);
          if (parts.isEmpty()) {
            yield isLeaving && !hasRowInOtherTier()
                ? keepData(new NewLocation.Unchanged())
                : movePartByPart(stored);
          }
          yield mayStay(parts.get().stream().flatMap(part -> extents(part).stream()).toList())
              ? keepData(new NewLocation.Unchanged())
              : submit(copy(stored.contentId(), parts.get()));
        }
      };
    }

    /**
     * Returns true if the stripes already have the requested encoding, so that only the index entry
     * must change.
     */
    private boolean isStoredAsRequested(List<Extent> extents) throws IOException {
      var groups =
          map.get().groups(kind).stream().map(PlacementGroup::id).collect(Collectors.toSet());
      return extents.stream().allMatch(extent -> groups.contains(extent.group()))
          && stripes.matchCompression(extents, kind.compression());
    }

    /**
     * Replaces the stripes of one part after the other, and changes the class at the end. A retry
     * continues behind the parts that were moved. Copies that share the parts get the new stripes
     * too, unless those are less durable.
     */
    private Result movePartByPart(Content.Parts content) throws IOException {
      var version = new Query.VersionName(request.key(), request.target().version());
      VersionExtents.forEach(
          index,
          bucket.id(),
          List.of(version),
          (_, holder, row) -> {
            if (row.reference() instanceof ExtentReference.PartReference(long id, int number)
                && id == content.contentId()
                && !holder.forbids(map.get(), row.extents().getFirst(), kind.scheme())
                && !isStoredAsRequested(row.extents())) {
              var part =
                  index
                      .query(new Query.ReadPart(content, number))
                      .orElseThrow(TransitionWorker::replaced);
              var copy =
                  copy(
                      row.extents(),
                      part.info().etag(),
                      StripeOwner.offsetOfPart(number),
                      RecoveryRecord.NONE);
              unreferenced.clear();
              var move = new Command.ExtentMove(row.reference(), row.extents(), copy);
              if (!(index.submit(new Command.MoveStripes(holder.partition(), List.of(move)))
                  instanceof Reply.MoveStripes.Moved)) {
                stripes.erase(copy);
                throw new IOException("part " + number + " changed while it was being copied");
              }
            }
          });
      return submit(new NewLocation.Unchanged());
    }

    /**
     * Returns true if copies would get a weaker scheme: a re-encoding replaces their stripes too.
     */
    private boolean weakensCopies(List<Extent> extents) throws IOException {
      return holders().stream()
          .anyMatch(holder ->
              extents.stream()
                  .anyMatch(extent -> holder.forbids(map.get(), extent, kind.scheme())));
    }

    private Set<VersionExtents.Holder> holders() throws IOException {
      var holders = new HashSet<VersionExtents.Holder>();
      var version = new Query.VersionName(request.key(), request.target().version());
      VersionExtents.forEach(
          index, bucket.id(), List.of(version), (_, holder, _) -> holders.add(holder));
      return holders;
    }

    /**
     * Returns true if the data needs no copy. Data that leaves may have any scheme, but must not
     * take the data of copies with it.
     */
    private boolean mayStay(List<Extent> extents) throws IOException {
      if (!isLeaving || isInOtherTier(extents)) {
        return isStoredAsRequested(extents);
      }
      return holders().stream().noneMatch(VersionExtents.Holder::isShared)
          && (kind.compression().isEmpty()
              || stripes.matchCompression(extents, kind.compression()));
    }

    /** Such data goes by the disks, because its old tier drops it from its catalog at once. */
    private boolean isInOtherTier(List<Extent> extents) {
      return extents.stream()
          .anyMatch(extent ->
              switch (extent.location()) {
                case Extent.OwnStripe _, Extent.InPack _ -> false;
                case Extent.Remote place -> !place.tier().equals(request.targetClass(info));
              });
    }

    /** Looks at all parts, because an interrupted attempt has moved only the first ones. */
    private boolean hasRowInOtherTier() throws IOException {
      var found = new AtomicBoolean();
      var version = new Query.VersionName(request.key(), request.target().version());
      VersionExtents.forEach(
          index,
          bucket.id(),
          List.of(version),
          0,
          found::get,
          (_, _, row) -> found.set(found.get() || isInOtherTier(row.extents())));
      return found.get();
    }

    private Result keepData(NewLocation location) throws IOException {
      return request.isReencoding() ? new Result.Unchanged() : submit(location);
    }

    private Result submit(NewLocation location) throws IOException {
      // If this call fails, the command may still have been committed. Only a reply proves that the
      // copy is unreferenced and can be erased.
      var reply =
          index.submit(
              new Command.Transition(
                  bucket.id(),
                  request.key(),
                  bucket.epoch(),
                  request.target(),
                  request.from(),
                  request.to(),
                  location,
                  request.tierChange()));
      if (!(reply instanceof Reply.Transition.Done)) {
        stripes.erase(unreferenced);
      }
      return new Result.Responded(reply);
    }

    /** Returns the parts of the object; empty if they have too many extents for one command. */
    private Optional<List<StoredPart>> partsForOneCommand(Content.Parts content)
        throws IOException {
      var parts = new ArrayList<StoredPart>();
      var cursor = PartCursor.of(index, content);
      for (int extentCount = 0; parts.size() < content.count(); ) {
        int number = cursor.next().orElseThrow(TransitionWorker::replaced).number();
        parts.add(
            index
                .query(new Query.ReadPart(content, number))
                .orElseThrow(TransitionWorker::replaced));
        extentCount += extents(parts.getLast()).size();
        if (extentCount > MAX_EXTENTS) {
          return Optional.empty();
        }
      }
      return Optional.of(parts);
    }

    private static List<Extent> extents(StoredPart part) {
      return part.content() instanceof Content.Striped(var extents) ? extents : List.of();
    }

    private NewLocation copy(long id, List<StoredPart> parts) throws IOException {
      var rewritten = new ArrayList<Command.RewrittenPart>();
      for (var part : parts) {
        if (!extents(part).isEmpty()) {
          int number = part.info().number();
          rewritten.add(
              new Command.RewrittenPart(
                  number,
                  copy(
                      extents(part),
                      part.info().etag(),
                      StripeOwner.offsetOfPart(number),
                      RecoveryRecord.NONE)));
        }
      }
      return new NewLocation.Parts(id, contentId, rewritten);
    }

    /**
     * Returns the recovery record for the last stripe, from which the object can be found without
     * the index. A version has none, because a recovery would make it the current one.
     */
    private RecoveryRecord recoveryRecord() {
      if (bucket.versioning() != Versioning.OFF) {
        return RecoveryRecord.NONE;
      }
      return RecoveryRecordFormat.encode(
          bucket,
          new Command.PutObject(
              bucket.id(),
              request.key(),
              new NewObject(
                  info.etag(),
                  info.length(),
                  request.to(),
                  info.owner(),
                  info.headers(),
                  info.checksums(),
                  info.tags(),
                  info.grants(),
                  info.lock(),
                  new Content.Inline(new byte[0]),
                  // With the object's own date, a recovery does not put the copy over a newer one.
                  Optional.of(new ImportedVersion(VersionId.NULL, info.lastModified()))),
              Precondition.NONE));
    }

    private List<Extent> copy(
        List<Extent> from, ETag md5, long offset, RecoveryRecord recoveryRecord)
        throws IOException {
      try {
        if (stripes.packs().nodeCount() > 0
            && !isLeaving
            && from.stream().noneMatch(extent -> extent.location() instanceof Extent.Remote)
            && stripes.matchCompression(from, kind.compression())) {
          return copyOnNodes(from);
        }
        awaitOwnCopy();
        try {
          return copyHere(from, md5, offset, recoveryRecord);
        } finally {
          ownCopies.release();
        }
      } catch (IOException | RuntimeException failure) {
        stripes.erase(unreferenced);
        throw failure;
      }
    }

    private List<Extent> copyHere(
        List<Extent> from, ETag md5, long offset, RecoveryRecord recoveryRecord)
        throws IOException {
      var owner = new StripeOwner(bucket.id().value(), request.key().value(), contentId, offset);
      var copy = write(from, owner, recoveryRecord);
      unreferenced.addAll(copy);
      verify(from, copy, md5);
      return copy;
    }

    /**
     * Copies the stored bytes into packs. A pack holds only this version, because all its blobs
     * must be committed by one command: garbage collection could erase it between two.
     */
    private List<Extent> copyOnNodes(List<Extent> from) throws IOException {
      var groups = map.get().groups(kind);
      if (groups.isEmpty()) {
        throw new IOException("the cluster map has no placement group for " + kind);
      }
      var target = Packs.Target.of(groups, false);
      var copies = new HashMap<Extent, Extent>();
      for (var blobs : Packer.split(from, stripes.packs().capacity(target))) {
        var written = stripes.packs().write(blobs, target, rate);
        unreferenced.addAll(written.values());
        if (written.size() < blobs.size()) {
          throw new IOException("some of its stripes cannot be read");
        }
        copies.putAll(written);
      }
      return from.stream().map(copies::get).toList();
    }

    private List<Extent> write(List<Extent> from, StripeOwner owner, RecoveryRecord recoveryRecord)
        throws IOException {
      try (var writer = stripes.write(owner, kind)) {
        if (stripes.canCopy(from, kind)) {
          for (var stripe : from) {
            throttle(stripe.length());
            writer.copy(stripe);
          }
        } else {
          writeAgain(from, writer);
        }
        writer.setRecoveryRecord(recoveryRecord);
        var copy = writer.finish();
        if (!writer.degraded().isEmpty()) {
          stripes.erase(copy);
          throw new IOException(
              "the copy lacks shards in %s stripes because disks are offline"
                  .formatted(writer.degraded().size()));
        }
        return copy;
      }
    }

    /** Decrypts the data and encrypts it again. */
    private void writeAgain(List<Extent> from, StripeWriter writer) throws IOException {
      try (var reader = stripes.read(from, 0, Extent.length(from))) {
        for (var next = reader.next(); next.isPresent(); next = reader.next()) {
          try (var piece = next.get()) {
            throttle(piece.bytes().remaining());
            writer.write(piece.bytes().duplicate());
          }
        }
      }
    }

    /**
     * Verifies end to end that the copy on the disks equals the data that the client sent; or, if
     * only the client can read it, that it equals the original.
     */
    private void verify(List<Extent> from, List<Extent> copy, ETag md5) throws IOException {
      try {
        verify(copy, md5);
      } catch (WrongKeyException needsClient) {
        for (int i = 0; i < copy.size(); i++) {
          if (stripes.storedCrc32c(copy.get(i)) != stripes.storedCrc32c(from.get(i))) {
            throw new IOException("copy: stripe " + i + " differs from the original");
          }
        }
      }
    }

    private void verify(List<Extent> copy, ETag md5) throws IOException {
      var digest = md5();
      try (var reader = stripes.read(copy, 0, Extent.length(copy))) {
        for (var next = reader.next(); next.isPresent(); next = reader.next()) {
          try (var piece = next.get()) {
            digest.update(piece.bytes().duplicate());
          }
        }
      }
      var found = HexFormat.of().formatHex(digest.digest());
      if (!found.equals(md5.value())) {
        throw new IOException("copy: found MD5 " + found + ", expected the ETag " + md5.value());
      }
    }
  }

  private static IOException replaced() {
    return new IOException("the object was replaced while it was being read");
  }

  private static MessageDigest md5() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException brokenRuntime) {
      throw new IllegalStateException(brokenRuntime);
    }
  }

  /** Waits until the configured rate allows this many more bytes. */
  public void throttle(long bytes) throws IOException {
    rate.await(bytes);
  }
}
