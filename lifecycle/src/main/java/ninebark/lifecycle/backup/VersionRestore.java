package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.CatalogEntry;
import ninebark.lifecycle.archive.CatalogEntry.Blob;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.lifecycle.archive.CatalogKey;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.EncryptionHeaders;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.metadata.Versioning;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.storagenode.Extent;
import ninebark.storagenode.WrongKeyException;
import ninebark.storagenode.background.ParallelKeys;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.units.Amounts;

/**
 * Restores the versions of a catalog, and counts them. A version that fails is named, and delays no
 * other. Threads: one.
 */
final class VersionRestore {
  /** Small objects are written in parallel, and committed together. */
  private static final int BATCH_COUNT = 64;

  private static final int BATCH_BYTES = 4 << 20;
  private static final int PARALLEL_WRITES = 16;

  private final RestoreTarget target;
  private final Archive archive;
  private final Catalog catalog;
  private final VersionOrder places;
  private final boolean overwrites;

  /** True if the data of existing versions is read, and replaced if it is unreadable. */
  private final boolean repairs;

  /** The tier that this archive is, if its stripes stay there. */
  private final Optional<String> tier;

  private final TierCopies copies;
  private final Transcript transcript;
  private final PackSizes packs;
  private final List<Fetched> batch = new ArrayList<>();
  private final RestoreCursor cursor;
  private final RestoreSample sample;
  private final Set<String> missingClasses = new HashSet<>();

  /** The key of the version that is being restored. */
  private CatalogKey savedKey = new CatalogKey(0, "");

  private int batchBytes;
  private long totalCount;
  private long restoredCount;
  private long presentCount;
  private long coveredCount;
  private long supersededCount;

  @SuppressWarnings("ArrayRecordComponent")
  private record Fetched(VersionImport version, List<Blob> blobs, byte[] bytes) {}

  /** Relates the archive to what one bucket has already. */
  private record Existing(SourceOrder order, ReplayedTwins twins, Runnable beforeAdding) {}

  VersionRestore(
      RestoreTarget target,
      Archive archive,
      Catalog catalog,
      VersionOrder places,
      boolean overwrites,
      Optional<String> tier,
      TierCopies copies,
      RestoreCursor cursor,
      RestoreSample sample,
      Transcript transcript)
      throws IOException {
    this.cursor = cursor;
    this.sample = sample;
    this.tier = tier;
    this.copies = copies;
    packs = tier.isPresent() ? archive.packLengths((_, _) -> {}) : new PackSizes();
    this.target = target;
    this.archive = archive;
    this.catalog = catalog;
    this.places = places;
    this.overwrites = overwrites;
    repairs = overwrites || LostVersions.of(target).isPresent();
    this.transcript = transcript;
  }

  /** Returns the ARNs of the KMS keys of all versions so far. */
  Set<String> kmsKeys() {
    return cursor.kmsKeys();
  }

  String summary() {
    if (totalCount == 0) {
      return "Found no versions to restore.";
    }
    return "%d of %d versions are in this store: %d restored, %d here already."
            .formatted(restoredCount + presentCount, totalCount, restoredCount, presentCount)
        + (supersededCount > 0
            ? " %s by newer objects here."
                .formatted(
                    Amounts.count(supersededCount, "other was replaced", "others were replaced"))
            : "")
        + (presentCount > 0 && !repairs
            ? " The data that was here already was not checked; 'ninebark backup restore --overwrite' replaces it if it is unreadable."
            : "");
  }

  /** Counts the selected versions as not restored. */
  void skip() throws IOException {
    for (var entry = catalog.next(); entry.isPresent(); entry = catalog.next()) {
      totalCount += entry.get().item().beginningOf().isPresent() ? 1 : 0;
    }
  }

  /**
   * Restores the selected versions, and returns the number of those that the bucket lacked.
   *
   * @param beforeAdding runs before each of those versions
   */
  long restoreInto(Bucket bucket, SourceOrder order, Runnable beforeAdding)
      throws IOException, InterruptedException {
    var existing =
        new Existing(
            order, new ReplayedTwins(target.index(), bucket.id(), order.replayed()), beforeAdding);
    long before = restoredCount;
    coveredCount = 0;
    var name = RestoreCursor.nameOf(bucket, order);
    long versionCount = resume(bucket, cursor.position(name));
    var lastKey = "";
    for (var entry = catalog.next(); entry.isPresent(); entry = catalog.next()) {
      var id = entry.get().item().beginningOf();
      if (id.isEmpty() || !sample.takes(entry.get())) {
        continue;
      }
      long began = System.nanoTime();
      var key = entry.get().key().key();
      if (!key.equals(lastKey) && cursor.isDue(name, versionCount)) {
        commitBatch();
        cursor.advance(name, new RestoreCursor.Position(key, versionCount));
      }
      restore(bucket, entry.get(), id.get(), existing);
      lastKey = key;
      versionCount++;
      sample.addWork(System.nanoTime() - began);
    }
    long began = System.nanoTime();
    commitBatch();
    sample.addWork(System.nanoTime() - began);
    transcript.note(
        "bucket %s: %s restored"
            .formatted(bucket.name(), Amounts.count(restoredCount - before, "version")));
    if (coveredCount > 0 && order.origin().isEmpty()) {
      transcript.note(
          "  %s newer versions here. To undo those: ninebark bucket rewind s3://%s --at TIME"
              .formatted(Amounts.count(coveredCount, "key has", "keys have"), bucket.name()));
    }
    return restoredCount - before;
  }

  /** Replaces lost data in a bucket that is newer than the archive, and so must get no versions. */
  void repairIn(Bucket bucket) throws IOException {
    if (!repairs) {
      return;
    }
    for (var entry = catalog.next(); entry.isPresent(); entry = catalog.next()) {
      if (entry.get().item() instanceof Item.Version saved) {
        var info = saved.info();
        if (sameAs(info, find(bucket, info.key(), new VersionSelector.Exactly(info.version())))
            .isPresent()) {
          savedKey = entry.get().key();
          totalCount++;
          try {
            repairData(bucket, saved);
          } catch (DamagedObjectException
              | WrongKeyException
              | VersionImport.RefusedException failure) {
            report(bucket, info.key(), info.version(), Failures.describe(failure));
          }
        }
      }
    }
  }

  private void repairData(Bucket bucket, Item.Version saved) throws IOException {
    var info = saved.info();
    var version =
        new VersionImport(
            target,
            bucket,
            info,
            storageClass(info),
            identity(bucket, VersionState.of(info), Optional.empty()),
            remoteData(savedKey, info));
    if (beginRepair(version, saved).finish()) {
      restoredCount++;
    } else {
      presentCount++;
    }
  }

  private DataRepair beginRepair(VersionImport version, Item.Version saved) throws IOException {
    var repair = new DataRepair(version, this::read);
    if (repairs) {
      repair.findUnreadable();
    }
    repair.offer(saved.blobs());
    for (int part = 0; part < saved.info().partCount(); part++) {
      repair.offer(catalog.nextPart(saved.info()).blobs());
    }
    return repair;
  }

  private static Optional<ObjectInfo> sameAs(ObjectInfo saved, Optional<VersionState> here) {
    return here.flatMap(VersionState::object)
        .filter(found ->
            found.lastModified().equals(saved.lastModified()) && found.etag().equals(saved.etag()));
  }

  /** Skips what an interrupted restore has finished, and returns the number of those versions. */
  private long resume(Bucket bucket, Optional<RestoreCursor.Position> position) {
    if (position.isEmpty()) {
      return 0;
    }
    transcript.note(
        "bucket %s: continuing an interrupted restore at '%s'"
            .formatted(bucket.name(), position.get().key()));
    catalog.skipTo(position.get().key());
    totalCount += position.get().versionCount();
    presentCount += position.get().versionCount();
    return position.get().versionCount();
  }

  private void restore(Bucket bucket, CatalogEntry entry, VersionId id, Existing existing)
      throws IOException, InterruptedException {
    savedKey = entry.key();
    var key = new ObjectKey(savedKey.key());
    totalCount++;
    transcript.setProgress(
        "%s so far, with %s"
            .formatted(
                Amounts.count(totalCount, "version"), Amounts.bytes(sample.taken().bytes())));
    var here = find(bucket, key, new VersionSelector.Exactly(id));
    if (here.isEmpty()) {
      existing.beforeAdding().run();
    }
    try {
      if (entry.item() instanceof Item.Version version) {
        restoreObject(bucket, version, here, existing, remoteData(entry.key(), version.info()));
      } else if (entry.item() instanceof Item.Marker(_, var time)) {
        restoreMarker(bucket, new VersionState(key, id, time, Optional.empty()), here);
      } else {
        throw new VersionImport.RefusedException("the old store could not read it");
      }
    } catch (DamagedObjectException | WrongKeyException | VersionImport.RefusedException failure) {
      report(bucket, key, id, Failures.describe(failure));
      return;
    }
    boolean mayBeCovered =
        bucket.versioning() != Versioning.OFF
            && !bucket.documents().contains(BucketRestore.RESTORING)
            && catalog.peek().filter(next -> next.key().equals(entry.key())).isEmpty();
    if (mayBeCovered && places.isCovered()) {
      coveredCount++;
    }
  }

  private Optional<VersionState> find(Bucket bucket, ObjectKey key, VersionSelector version)
      throws IOException {
    return VersionState.of(
        key, target.index().query(new Query.HeadObject(bucket.id(), key, version)));
  }

  private void report(Bucket bucket, ObjectKey key, VersionId id, String reason) {
    transcript.problem(
        "%s/%s (version %s): not restored: %s".formatted(bucket.name(), key, id.text(), reason));
  }

  private ImportedVersion identity(Bucket bucket, VersionState version, Optional<VersionId> twin)
      throws IOException {
    return places.next(
        bucket,
        savedKey,
        version,
        twin,
        id ->
            batch.stream()
                .map(queued -> queued.version.info())
                .anyMatch(info -> info.version().equals(id) && info.key().equals(version.key())));
  }

  private void restoreMarker(Bucket bucket, VersionState marker, Optional<VersionState> here)
      throws IOException, InterruptedException {
    var identity = identity(bucket, marker, Optional.empty());
    if (here.flatMap(VersionState::object).isPresent()) {
      throw new VersionImport.RefusedException("this delete marker would replace an object");
    }
    // Without versioning, a marker only hides an object of the bucket's origin.
    if (here.isPresent() || bucket.versioning() == Versioning.OFF) {
      presentCount++;
      return;
    }
    commitBatch();
    var reply =
        target.index().submit(new Command.ImportDeleteMarker(bucket.id(), marker.key(), identity));
    if (!(reply instanceof Reply.ImportDeleteMarker.Added)) {
      throw new VersionImport.RefusedException(VersionImport.refusal(reply));
    }
    restoredCount++;
  }

  private void restoreObject(
      Bucket bucket,
      Item.Version saved,
      Optional<VersionState> here,
      Existing existing,
      VersionImport.RemoteData remote)
      throws IOException, InterruptedException {
    var info = saved.info();
    var order = existing.order();
    existing.twins().note(info);
    var same = sameAs(info, here);
    var twin = same.isPresent() ? Optional.<ObjectInfo>empty() : existing.twins().find(saved);
    var version =
        new VersionImport(
            target,
            bucket,
            info,
            storageClass(info),
            identity(bucket, VersionState.of(info), twin.map(ObjectInfo::version)),
            remote);
    EncryptionHeaders.kmsKey(info.headers()).ifPresent(kmsKeys()::add);
    if (same.isPresent()) {
      refresh(version, saved, same.get(), order);
    } else if (twin.isPresent()) {
      replaceTwin(version, saved, twin.get(), order);
    } else if (here.isPresent()) {
      resolveConflict(version, saved, here.get(), order);
    } else if (saved.blobs().size() == 1 && info.annotationCount() == 0) {
      addToBatch(version, saved, remote);
    } else {
      write(version, saved, Optional.empty());
    }
  }

  /** Updates the metadata of a version that is here already, and repairs its data on request. */
  private void refresh(
      VersionImport version, Item.Version saved, ObjectInfo here, SourceOrder order)
      throws IOException, InterruptedException {
    var repair = beginRepair(version, saved);
    // A newer tier has only its own class, so it has not added what a failed attempt lacks.

    if (!order.isOlder() || order.isUnfinishedBackup()) {
      version.update(here, overwrites || order.isNewer());
      version.annotate(catalog, this::read, overwrites || order.isNewer(), repair);
    }
    if (repair.finish()) {
      restoredCount++;
    } else {
      presentCount++;
    }
  }

  /** Replaces the same write, which the recovery of the index has replayed under another id. */
  private void replaceTwin(
      VersionImport version, Item.Version saved, ObjectInfo twin, SourceOrder order)
      throws IOException, InterruptedException {
    if (twin.lock().equals(ObjectLock.NONE)) {
      write(version, saved, Optional.of(twin.version()));
    } else {
      // A locked version cannot be replaced, so it keeps the id that the recovery gave it.
      version.update(twin, overwrites || order.isNewer());
      presentCount++;
    }
  }

  /** Chooses between the saved version and a different version with the same key and id. */
  private void resolveConflict(
      VersionImport version, Item.Version saved, VersionState here, SourceOrder order)
      throws IOException, InterruptedException {
    var winner = order.winner(here.lastModified(), saved.info().lastModified());
    if (winner == SourceOrder.Winner.BUCKET) {
      supersededCount++;
    } else if (winner == SourceOrder.Winner.ARCHIVE || overwrites) {
      write(version, saved, Optional.of(here.id()));
    } else {
      throw new VersionImport.RefusedException("another object has its name; see --overwrite");
    }
  }

  private void addToBatch(
      VersionImport version, Item.Version saved, VersionImport.RemoteData remote)
      throws IOException, InterruptedException {
    var blob = saved.blobs().getFirst();
    Optional<List<Extent>> inTier =
        blob.stripe().isPresent() ? remote.find(saved.blobs()) : Optional.empty();
    var stored = inTier.isPresent() ? new byte[0] : read(blob);
    batch.add(new Fetched(version.with(_ -> inTier), saved.blobs(), stored));
    batchBytes += stored.length;
    if (batch.size() == BATCH_COUNT || batchBytes >= BATCH_BYTES) {
      commitBatch();
    }
  }

  private void write(VersionImport version, Item.Version saved, Optional<VersionId> replaced)
      throws IOException, InterruptedException {
    commitBatch();
    boolean hasParts = saved.blobs().isEmpty();
    Command<?> commit =
        hasParts
            ? version.prepareParts(catalog, this::read)
            : version.prepare(saved.blobs(), this::read);
    if (replaced.isPresent()) {
      version.remove(replaced.get());
    }
    Class<? extends Reply> accepted =
        hasParts ? Reply.CompleteUpload.Completed.class : Reply.PutObject.Stored.class;
    var _ = version.submit(commit, accepted);
    version.annotate(catalog, this::read, overwrites, new DataRepair(version, this::read));
    restoredCount++;
  }

  private byte[] read(Blob blob) throws IOException {
    return archive.read(blob.range());
  }

  /** Returns the data of a version that stays in a remote tier. */
  private VersionImport.RemoteData remoteData(CatalogKey key, ObjectInfo info) throws IOException {
    if (VersionImport.mustBeOnDisks(target, info)) {
      return VersionImport.RemoteData.NONE;
    }
    return tier.isPresent() ? this::inThisTier : copies.of(key, info.storageClass());
  }

  /** The stripes are read only in a recovery that verifies them, but their packs must exist. */
  private Optional<List<Extent>> inThisTier(List<Blob> blobs) throws IOException {
    for (var blob : blobs) {
      var range = blob.range();
      if (packs.find(range.pack()).orElse(0) < range.end()) {
        throw new DamagedObjectException(
            ArchiveFormat.name(range.pack()), "is missing or truncated");
      }
      if (copies.verifies()) {
        var _ = archive.read(range);
      }
    }
    return Optional.of(blobs.stream().map(blob -> blob.in(tier.orElseThrow())).toList());
  }

  private String storageClass(ObjectInfo info) {
    var name = info.storageClass();
    if (target.stripeKinds().apply(name).isPresent()) {
      return name;
    }
    if (missingClasses.add(name)) {
      transcript.problem(
          "storage class "
              + name
              + ": is not available here, so its versions become STANDARD; to keep it, restore into a store that has it");
    }
    return ClassOrder.STANDARD;
  }

  private void commitBatch() throws IOException, InterruptedException {
    if (batch.isEmpty()) {
      return;
    }
    var commands = new Command.PutObject[batch.size()];
    try (var threads = new ParallelKeys(PARALLEL_WRITES)) {
      for (int i = 0; i < commands.length; i++) {
        int at = i;
        var each = batch.get(at);
        threads.start(() -> commands[at] = each.version.prepare(each.blobs, _ -> each.bytes));
      }
      threads.finish();
    }
    var replies = target.index().submitAll(List.of(commands));
    for (int at = 0; at < commands.length; at++) {
      var version = batch.get(at).version;
      if (replies.get(at) instanceof Reply.PutObject.Stored) {
        restoredCount++;
      } else {
        report(
            version.bucket(),
            version.info().key(),
            version.info().version(),
            VersionImport.refusal(replies.get(at)));
      }
    }
    batch.clear();
    batchBytes = 0;
  }
}
