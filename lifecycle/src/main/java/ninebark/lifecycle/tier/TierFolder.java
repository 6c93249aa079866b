package ninebark.lifecycle.tier;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.stream.Gatherers;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.ManifestChain;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.lifecycle.archive.TierOptions;
import ninebark.lifecycle.backup.PartialBackup;
import ninebark.lifecycle.backup.SecondWriterException;
import ninebark.lifecycle.backup.Transcript;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.BucketId;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.metadata.pack.VersionExtents;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.provider.Provider;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Uploads, checks and deletes the packs of one remote tier. Threads: one. */
final class TierFolder implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TierFolder.class);

  private static final int MAX_DOUBLINGS = 10;
  private static final int PAGE = 1_000;
  private static final String DAMAGE =
      "uploaded packs failed read-back verification; the source data is kept, and the upload is retried";

  private final Tiers tiers;
  private final TierWorker.Setup setup;
  private final Provider provider;
  private final PartialBackup backup;
  private final BooleanSupplier mayBeCopy;

  /** As it was when this object was made. */
  final Tier tier;

  /** The runs whose versions are offloaded. */
  private List<Manifest.Run> offloaded = List.of();

  /**
   * The finished re-encodings at that time. They give shared data its own copy, which no change
   * feed reports.
   */
  private List<Reencoding> reencodings = List.of();

  private boolean isCompared;

  /**
   * The number of consecutive rounds with damaged packs. Each doubles the pause, because it repeats
   * their upload.
   */
  private int damageCount;

  private Deadline retry = Deadline.after(Duration.ZERO);

  private Deadline nextAnnouncement = Deadline.after(Duration.ZERO);

  /** The newest manifest when {@link #watchForCopy} first ran. */
  private Optional<Instant> watched = Optional.empty();

  private boolean hasLeftNotice;

  /**
   * @param mayBeCopy true while the {@link TierWorker#DELETION_DELAY} applies
   */
  TierFolder(Tiers tiers, Tier tier, TierWorker.Setup setup, BooleanSupplier mayBeCopy)
      throws IOException {
    this.mayBeCopy = mayBeCopy;
    this.tiers = tiers;
    this.tier = tier;
    this.setup = setup;
    provider =
        tiers.providers.connect(
            tier.access(), Provider.Connector.TIMEOUT, tier.settings().providerClass());
    var source = setup.source().ofTier(tier.name()).with(TierOptions.of(tier.settings()));
    backup = new PartialBackup(source, tiers.cipher, tier.access(), provider, setup.keep());
  }

  private Archive archive() {
    return new Archive(provider, tiers.cipher, Optional.of(tier.name()));
  }

  /** Returns the time of the newest manifest, ignoring planted and forged names. */
  static Instant newestTime(Archive archive) throws IOException {
    var moments = archive.manifests().list().moments();
    return moments.isEmpty() ? Instant.EPOCH : moments.getLast();
  }

  /**
   * Returns false if the index is older than the folder, as after a recovery. A crash leaves only
   * one manifest that the index does not know, and no data leaves the disks before its manifest has
   * a successor.
   */
  private boolean isConfirmed() throws IOException {
    var archive = archive();
    var newest = newestTime(archive);
    var known =
        Collections.max(
            List.of(
                TierStatus.progress(tiers, tier).head().orElse(Instant.EPOCH),
                tier.confirmed().orElse(Instant.EPOCH)));
    return !tier.isPaused()
        && (!newest.isAfter(known)
            || backup.hasSent(newest)
            || archive
                .manifests()
                .find(new Manifest.Link(newest, ""))
                .filter(found -> found.manifest().previous().filter(known::isBefore).isEmpty())
                .isPresent());
  }

  /** Ends the work at the provider after a command, which no condition of the index can do. */
  private boolean mayUseFolder() throws IOException {
    return tiers.require(tier.name()).changed().equals(tier.changed()) && setup.mayWrite();
  }

  /**
   * Fails if the provider is offline, refuses reads or has lost the folder. A folder that was taken
   * over can still be drained.
   */
  void requireClaim() throws IOException {
    if (!hasClaim()) {
      throw new IOException(
          "%s: the ownership record in claims/ is missing or corrupt. To find lost data: ninebark lifecycle tier check %s"
              .formatted(tier.access(), tier.name()));
    }
  }

  private boolean hasClaim() throws IOException {
    return FolderClaim.read(provider, tiers.cipher, tier.epoch()).isPresent();
  }

  /**
   * Leaves a notice for a copy of the server that writes to the folder during a drain, when no
   * upload would notice it. The copy then stops deleting, and both stores warn.
   */
  void watchDrain() throws IOException {
    if (backup.hasOtherWriter() && !isConfirmed() && mayUseFolder()) {
      backup.leaveIfBehind(tiers.clock.instant());
    }
  }

  /**
   * Leaves a notice for a copy of the server while this store writes nothing, because it is on hold
   * or the tier is paused. The index may then be behind the folder, so only a manifest that arrives
   * during the watch shows a copy. Each store that may delete writes one at least daily.
   */
  void watchForCopy(boolean isHeld) throws IOException {
    if (hasLeftNotice || (!isHeld && backup.isExcluded())) {
      return;
    }
    if (watched.isEmpty()) {
      watched = Optional.of(newestTime(archive()));
    }
    hasLeftNotice = backup.leaveIfWrittenAfter(watched.get(), tiers.clock.instant());
  }

  /** Uploads changes, then frees their shards. Returns true if more is waiting. */
  boolean upload(Semaphore memory) throws IOException, InterruptedException {
    FolderClaim.requireNewest(provider, tier);
    if (retry.left().isPositive()) {
      throw new IOException(DAMAGE);
    }
    isCompared = isCompared || compare();
    if (!isCompared) {
      return false;
    }
    memory.acquire();
    try {
      boolean hasMore = backup.write(tiers.clock.instant());
      offload();
      return hasMore;
    } catch (SecondWriterException excluded) {
      if (setup.mayWrite()) {
        boolean _ = pause();
      }
      throw excluded;
    } finally {
      memory.release();
    }
  }

  /** Returns true if the index has caught up with the folder, and pauses the tier if it has not. */
  private boolean compare() throws IOException {
    if (isConfirmed()) {
      var newest = newestTime(archive());
      boolean isKnown =
          Optional.of(newest).equals(TierStatus.progress(tiers, tier).head())
              || Optional.of(newest).equals(tier.confirmed());
      return setup.mayWrite()
          && tiers.updateIfUnchanged(
              tier,
              stored -> {
                var now = stored.require(tier.name());
                if (!now.isPaused() && !isKnown) {
                  stored.save(now.confirm(newest));
                }
              })
          && tiers.find(tier.name()).filter(Tier::isWritable).isPresent();
    }
    if (mayUseFolder()) {
      // Before the pause, which ends all rounds: the writer that is ahead may be a mere copy.
      backup.leaveIfBehind(tiers.clock.instant());
      if (setup.mayWrite() && pause()) {
        LOG.warn(
            "tier {}: is newer than the index, and is paused; see 'ninebark lifecycle tier list'",
            tier.name());
      }
    }
    return false;
  }

  private boolean pause() throws IOException {
    return tiers.updateIfUnchanged(tier, stored -> stored.save(tier.pause()));
  }

  private void offload() throws IOException {
    var offload =
        new Offload(
            tier.name(),
            tiers.index,
            archive(),
            new Offload.Host() {
              private boolean isAcknowledged;

              @Override
              public boolean takes(ObjectLock lock) {
                return tier.takes(lock, tiers.clock.earliest());
              }

              @Override
              public void recall(BucketId bucket, ObjectInfo version) throws IOException {
                setup.recall().recall(bucket, version);
              }

              @Override
              public void throttle(long bytes) throws IOException {
                setup.throttle().await(bytes);
              }

              @Override
              public boolean mayMove() throws IOException {
                if (!isAcknowledged && mayUseFolder()) {
                  FolderClaim.requireNewest(provider, tier);
                  backup.acknowledge();
                  isAcknowledged = true;
                }
                return isAcknowledged && mayUseFolder();
              }

              @Override
              public void onOutdated(BucketId bucket, ObjectKey key) {
                backup.requested().touch(bucket, key);
              }
            });
    var finished =
        tiers.index.query(new Query.ListReencodings()).stream()
            .filter(run -> run.stage() == Reencoding.Stage.FINISHED)
            .toList();
    if (!reencodings.containsAll(finished)) {
      offloaded = List.of();
      reencodings = finished;
    }
    var runs = backup.head().runs();
    // No extent can move until a split of the index is trimmed.
    if (tiers.index.query(new Query.CountUntrimmedPartitions()) == 0
        && offload.run(runs.stream().dropWhile(offloaded::contains).toList())) {
      offloaded = List.copyOf(runs);
    }
    backup.requested().retireAlso(offload.damaged());
    damageCount = offload.damaged().isEmpty() ? 0 : Math.min(damageCount + 1, MAX_DOUBLINGS);
    if (damageCount > 0) {
      retry = Deadline.after(setup.interval().multipliedBy(1L << damageCount));
      throw new IOException(DAMAGE);
    }
  }

  void check(boolean readsAll, Transcript transcript) throws IOException {
    if (!hasClaim()) {
      transcript.problem(
          "the ownership record in claims/ is missing or corrupt, so a take-over by another store would go unnoticed");
    }
    checkReferences(transcript);
    backup.check(
        readsAll,
        Duration.ofSeconds(tier.settings().minimumAgeSeconds().orElse(0L)),
        mayBeCopy.getAsBoolean() ? TierWorker.DELETION_DELAY : Duration.ZERO,
        setup.isRootKeySaved(tiers),
        () ->
            tiers.require(tier.name()).isWritable()
                && FolderClaim.newestEpoch(provider) == tier.epoch()
                && isConfirmed(),
        transcript,
        tiers.clock.time());
  }

  /**
   * Looks for the packs that the index references. After a recovery, those may differ from the
   * catalog's.
   */
  private void checkReferences(Transcript transcript) throws IOException {
    var missing = new PackSizes();
    // A listing of all references would also load the bodies that are stored in the index.
    for (var bucket : AllBuckets.byId(tiers.index::query)) {
      VersionExtents.forEach(
          tiers.index,
          bucket.id(),
          (_, _, row) ->
              row.extents().stream()
                  .filter(extent -> extent.isIn(tier.name()))
                  .forEach(extent -> missing.put(extent.stripe(), extent.storedLength())));
    }
    archive().forEachPending(missing, (_, _) -> {});
    for (var pages = missing.stream().gather(Gatherers.windowFixed(PAGE)).iterator();
        pages.hasNext(); ) {
      for (var pack : Query.FindKnownStripes.inPages(tiers.index, pages.next())) {
        transcript.problem(ArchiveFormat.name(pack) + ": is missing, and the index references it");
      }
    }
    missing.close();
  }

  /**
   * Empties the folder, unless it may have data that this store does not know. Returns false while
   * the store needs a pack, or while the real store may need one if this is a copy.
   */
  boolean empty() throws IOException {
    if (!tier.isPaused() && isDelayed() && !backup.hasOtherWriter()) {
      if (!nextAnnouncement.left().isPositive() && mayUseFolder()) {
        backup.announce(tiers.clock.instant());
        nextAnnouncement = Deadline.after(ManifestChain.IDLE_INTERVAL);
      }
      return false;
    }
    // Data may have left during the command. Re-encoding brings it back.
    if (TierUsage.count(tiers.index, List.of(tier.name())).get(tier.name()).remoteBytes() > 0) {
      return false;
    }
    if (tier.isPaused()) {
      return true;
    }
    var archive = archive();
    var packs = archive.packLengths((_, _) -> {});
    if (!Query.FindKnownStripes.inPages(tiers.index, packs.stream().toList()).isEmpty()) {
      return false;
    }
    if (isDelayed()
        || FolderClaim.newestEpoch(provider) > tier.epoch()
        || !isConfirmed()
        || backup.hasOtherWriter()) {
      LOG.warn(
          "tier {}: {} is kept, because it may have data that this store lacks",
          tier.name(),
          tier.access());
      return true;
    }
    for (var folder : List.of(ArchiveFormat.PACKS, ArchiveFormat.MANIFESTS)) {
      if (provider.search(folder + ArchiveFormat.FIRST_DIGIT, "", this::keptOf).isPresent()) {
        return false;
      }
    }
    // The newest claim goes first, so that an interruption leaves no gap in the epochs.
    for (int epoch = tier.epoch(); epoch > 0; epoch--) {
      if (provider.search(FolderClaim.name(epoch), "", this::keptOf).isPresent()) {
        return false;
      }
    }
    return true;
  }

  private boolean isDelayed() {
    return mayBeCopy.getAsBoolean()
        && tier.changed()
            .plus(TierWorker.DELETION_DELAY)
            .isAfter(tiers.clock.time().earliestFor(tier.changed()));
  }

  /** Deletes a version of one of the archive's names, or returns it if it has to stay for now. */
  private Optional<Provider.Listed> keptOf(Provider.Listed object) throws IOException {
    var pack = ArchiveFormat.packOf(object.name());
    if (pack.isEmpty()
        && ArchiveFormat.manifestOf(object.name()).isEmpty()
        && !FolderClaim.isName(object.name())) {
      return Optional.empty();
    }
    // A former leader may have sent a late command.
    boolean isNeeded =
        pack.isPresent()
            && !Query.FindKnownStripes.inPages(tiers.index, Set.of(pack.get())).isEmpty();
    return isNeeded || !delete(object) ? Optional.of(object) : Optional.empty();
  }

  private boolean delete(Provider.Listed object) throws IOException {
    boolean mayDelete = mayUseFolder();
    if (mayDelete && !provider.delete(object)) {
      throw new IOException(
          "%s: may not be deleted. To leave it: ninebark lifecycle tier remove %s --keep-folder"
              .formatted(object.name(), tier.name()));
    }
    return mayDelete;
  }

  @Override
  public void close() {
    provider.close();
  }
}
