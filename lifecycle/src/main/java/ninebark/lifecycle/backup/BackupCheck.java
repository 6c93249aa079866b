package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.Chains;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.ManifestChain;
import ninebark.lifecycle.archive.ManifestListing;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.lifecycle.archive.StoredManifest;
import ninebark.lifecycle.backup.PruningDecision.Obstacle;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.StoreTime;
import ninebark.storagenode.provider.Provider;

/**
 * One check of a backup. It lists the archive, reads the kept manifests, verifies and extends the
 * locks ({@link LockVerification}, {@link LockUpkeep}), and reads the data ({@link ContentCheck}).
 * If the {@link PruningDecision} allows it, {@link Pruning} then deletes what no kept manifest
 * needs.
 *
 * <p>Invariant with Object Lock: the status is free of problems only if every object that a kept
 * restore point needs was uploaded by the store with a lock that has never ended, and no answer to
 * a read keeps a check from extending those locks.
 *
 * <p>Nearly all its time goes into requests for single packs: reading, locking and deleting them.
 * Those run in parallel, and the first two have cursors in the index. After a restart, the check
 * lists the archive and reads its manifests and catalog again, and then continues at its cursors.
 * Pruning needs no cursor, because what is deleted is no longer listed.
 *
 * <p>Threads: one.
 */
final class BackupCheck {

  private static final Duration INTERVAL = Duration.ofDays(1);

  /** Reads of lost data report it again and again, which must not keep the checks running. */
  private static final Duration INTERVAL_AFTER_DAMAGE = Duration.ofHours(1);

  /** A cursor that has not moved for so long is not that of a check at another gateway. */
  private static final Duration CURSOR_ABANDONED = Duration.ofMinutes(10);

  /** A check that neither reads all packs nor extends the locks verifies about so many locks. */
  private static final int DAILY_LOCK_COUNT = 100_000;

  private final Archive archive;
  private final BackupState state;
  private final BackupPlan plan;
  private final BooleanSupplier isRootKeySavedHere;
  private final Transcript transcript;
  private final Instant now;

  /** The time by which the date may be ahead. Restore points are kept for so much longer. */
  private final Duration uncertainty;

  /** The large tables of this check, whose scratch files are freed at its end. */
  private final List<PackSizes> tables = new ArrayList<>();

  /** Has the present time, whereas {@code now} is the time at which this check was started. */
  private final InstantSource clock;

  private final Options options;
  private final CheckHistory history;
  private final LockUpkeep upkeep;

  /**
   * The settings that differ for a tier or in a test.
   *
   * @param minimumAge no younger pack is compacted
   * @param extendedKeep the manifests that still exist are kept at least so long, whatever the plan
   *     says
   * @param clock replaces the elapsed time, so that a test can let a check take days
   */
  record Options(
      Duration minimumAge,
      Duration extendedKeep,
      PartialBackup.Permission permission,
      int dailyLockCount,
      Optional<InstantSource> clock) {
    static final Options OF_BACKUP = new Options(Duration.ZERO, Duration.ZERO, () -> true);

    Options(Duration minimumAge, Duration extendedKeep, PartialBackup.Permission permission) {
      this(minimumAge, extendedKeep, permission, DAILY_LOCK_COUNT, Optional.empty());
    }

    Options withClock(InstantSource other) {
      return new Options(minimumAge, extendedKeep, permission, dailyLockCount, Optional.of(other));
    }

    Options withDailyLockCount(int count) {
      return new Options(minimumAge, extendedKeep, permission, count, clock);
    }
  }

  /**
   * The objects that the provider lists, and those that this store has sent to it.
   *
   * @param own this store's newest manifest, if the provider returns it
   * @param head the manifest from which the check begins
   * @param hidden the packs that were overwritten or deleted
   */
  private record Listing(
      BackupState.Written written,
      BackupState.Sent sent,
      Optional<StoredManifest> own,
      Optional<Manifest> head,
      ManifestListing manifests,
      PackSizes packs,
      PackSizes hidden) {}

  /** The provider's loss of a manifest that was this store's newest. */
  private enum ManifestLoss {
    NONE,
    EARLIER,
    WITHHELD
  }

  BackupCheck(
      Provider provider,
      BackupState state,
      BackupPlan plan,
      BooleanSupplier isRootKeySavedHere,
      Transcript transcript,
      StoreTime time)
      throws IOException {
    this(provider, state, plan, isRootKeySavedHere, transcript, time, Options.OF_BACKUP);
  }

  BackupCheck(
      Provider provider,
      BackupState state,
      BackupPlan plan,
      BooleanSupplier isRootKeySavedHere,
      Transcript transcript,
      StoreTime time,
      Options options)
      throws IOException {
    this.options = options;
    this.state = state;
    this.plan = plan;
    this.isRootKeySavedHere = isRootKeySavedHere;
    this.transcript = transcript;
    now = time.date();
    uncertainty = Duration.between(time.earliest(), now);
    history = CheckHistory.read(plan, state);
    long beganNanos = System.nanoTime();
    clock = options.clock.orElse(() -> now.plusNanos(System.nanoTime() - beganNanos));
    upkeep = new LockUpkeep(provider, state, plan, transcript, now, clock, history);
    archive = upkeep.archive();
  }

  /**
   * Returns true daily, after damage was reported, and once after the retention of a locked backup
   * was changed.
   */
  static boolean isDue(BackupPlan plan, BackupState state, Instant now) throws IOException {
    var written = state.written(plan);
    // The first upload of a large store can take longer than its first locks last.
    boolean needsLocks =
        plan.hasObjectLock()
            && written.head().isPresent()
            && plan.requested().plus(INTERVAL).isBefore(now);
    return (written.completeUntil().isPresent() || needsLocks) && isOutdated(plan, state, now);
  }

  /** Returns true if a check is due, also for an archive that was never complete. */
  static boolean isOutdated(BackupPlan plan, BackupState state, Instant now) throws IOException {
    // A check that has found problems may leave an adoption open, and must not repeat at once.
    boolean isAdopting = CheckHistory.continuedAdoption(plan, state).isPresent();
    if (state
        .reading(plan)
        .filter(cursor -> cursor.saved().plus(CURSOR_ABANDONED).isBefore(now))
        .isPresent()) {
      return true;
    }
    boolean isUrgent = isAdopting || state.damage(plan).isPresent();
    var activity = state.index().activity();
    return state
        .checked(plan)
        .map(last ->
            areApart(activity.forSchedule(last.time()), now, INTERVAL)
                || (isUrgent
                    && (last.problemCount() == 0
                        || areApart(last.time(), now, INTERVAL_AFTER_DAMAGE)))
                || (plan.hasObjectLock()
                    && last.time().isBefore(plan.requested())
                    && plan.requested().isBefore(now)
                    && !last.locks().keep().equals(plan.keep())))
        .orElse(true);
  }

  private static boolean areApart(Instant one, Instant other, Duration least) {
    return Duration.between(one, other).abs().compareTo(least) >= 0;
  }

  void run(boolean isAllRequested) throws IOException {
    var start =
        ContentCheck.Start.of(
            state.reading(plan), isAllRequested || history.adopted().isPresent(), now);
    if (start.cursor().isPresent()) {
      transcript.note("Continuing the check that began at " + start.began() + ".");
    }
    upkeep.begin();
    try (var content = new ContentCheck(archive, state, plan, transcript, clock, history, start)) {
      check(list(), content);
    } catch (IOException | RuntimeException failure) {
      upkeep.afterFailure();
      throw failure;
    } finally {
      for (var table : tables) {
        table.close();
      }
    }
  }

  private void check(Listing listing, ContentCheck content) throws IOException {
    var loss = reportLostManifests(listing);
    var compactBefore = now.minus(Collections.max(List.of(plan.keep(), options.minimumAge)));
    if (listing.head.isEmpty()) {
      if (loss != ManifestLoss.WITHHELD) {
        throw new IOException(
            "there is nothing to check yet, because the first restore point has not been written");
      }
      content.save(
          listing.packs, history.prunedBefore(), upkeep.extendLocksOfAllListed(), compactBefore);
      return;
    }
    var head = listing.head.get();
    var idleInterval =
        state.index().activity().letsDrivesSleep() ? INTERVAL : ManifestChain.IDLE_INTERVAL;
    var kept = new KeptManifests(archive, head, idleInterval, content::needsDigests, transcript);
    tables.add(kept.packs());
    var chains = new Chains(archive, listing.manifests, (_, damage) -> transcript.problem(damage));
    var locks = readManifestsAndLock(listing, chains, kept, content);
    upkeep.allowReading(locks);
    // An intruder can withhold earlier records just during this check, to keep packs from being
    // read.
    boolean endsAdoption =
        history.adopted().isPresent()
            && listing.own.isPresent()
            && (kept.isIntact() || kept.addPacksOf(head));
    boolean isOnlyWriter = listing.own.isPresent() && checkWriters(chains, kept, listing.sent);
    chains.refused().ifPresent(transcript::problem);
    reportTampering(listing.manifests, listing.hidden, kept);
    content.run(head, kept, listing.packs);

    var decision = decidePruning(isOnlyWriter, kept.isIntact() && loss == ManifestLoss.NONE);
    decision.notes().forEach(transcript::note);
    content.save(
        listing.packs,
        decision.mayPrune() ? kept.oldest() : history.prunedBefore(),
        locks,
        compactBefore);
    if (endsAdoption) {
      state.confirmAdopted(plan, history.adopted().orElseThrow());
    }
    content.noteSummary(kept);
    if (decision.mayPrune()) {
      new Pruning(archive, state, plan, transcript, now)
          .run(head, kept, listing.manifests, listing.packs);
    }
  }

  private Listing list() throws IOException {
    // In this order, each is at least as new as what references it.
    var written = state.written(plan);
    var link = state.head(plan);
    var own =
        link.isEmpty() ? Optional.<StoredManifest>empty() : OwnChain.findOwn(archive, link.get());
    var manifests = archive.manifests().list();
    own.ifPresent(manifests::add);
    // After the listing, so that it has each manifest that this store has written meanwhile.
    var sent = state.sent(plan);
    var hidden = new PackSizes();
    tables.add(hidden);
    var packs =
        archive.packLengths((pack, object) -> {
          if (object.isHidden()) {
            hidden.put(pack, object.length());
          }
        });
    tables.add(packs);
    var head =
        own.isPresent()
            ? own.map(StoredManifest::manifest)
            : otherHead(manifests, link.isPresent());
    return new Listing(written, sent, own, head, manifests, packs, hidden);
  }

  private ManifestLoss reportLostManifests(Listing listing) throws IOException {
    var written = listing.written;
    var withheld =
        written
            .head()
            .filter(_ -> listing.own.isEmpty())
            .or(() ->
                written
                    .withheld()
                    .filter(time ->
                        time.isAfter(now.minus(plan.keep()))
                            && !hasReturned(time, listing.manifests)));
    withheld.ifPresent(time ->
        transcript.problem(
            "%s: was written, but the provider does not return it (%s)"
                .formatted(ArchiveFormat.name(time), time)));
    var earlierLoss = state.earlierLoss(plan).filter(now.minus(plan.keep())::isBefore);
    earlierLoss.ifPresent(time ->
        transcript.problem(
            "%s: the provider has lost the newest manifest more than once, so restore points up to %s may be missing. This is reported until they expire"
                .formatted(ArchiveFormat.name(time), time)));
    if (withheld.isPresent()) {
      return ManifestLoss.WITHHELD;
    }
    return earlierLoss.isPresent() ? ManifestLoss.EARLIER : ManifestLoss.NONE;
  }

  /** Reads the kept manifests, verifies their locks, and then extends the locks in any case. */
  private BackupState.Locks readManifestsAndLock(
      Listing listing, Chains chains, KeptManifests kept, ContentCheck content) throws IOException {
    var own = listing.own;
    var manifests = listing.manifests;
    boolean isExtended =
        options.extendedKeep.compareTo(plan.keep()) > 0 && !manifests.entries().isEmpty();
    BackupState.Locks locks;
    try (var verification =
        new LockVerification(archive, state, plan, history.locksBefore(), now)) {
      // The plan's shorter retention may have pruned manifests of which a recovered index knows
      // nothing.
      kept.read(
          chains,
          manifests,
          isExtended ? options.extendedKeep : plan.keep(),
          uncertainty,
          isExtended
              ? Collections.max(List.of(history.prunedBefore(), manifests.entries().firstKey()))
              : history.prunedBefore(),
          content::readsManifest,
          verification::expect);
      if (own.isPresent()) {
        // An extension would conceal that a lock was missing.
        boolean verifiesAll =
            content.readsAll()
                || new LockExtension(archive, state, plan, listing.packs)
                    .isDue(history.locksBefore(), Optional.of(kept), now);
        verification.verify(
            own.get().manifest(),
            kept.packs(),
            verifiesAll ? Integer.MAX_VALUE : options.dailyLockCount,
            history::isSuspected,
            transcript);
      }
    } finally {
      // Planted objects can delay or fail any read, and must not let the locks run out. Only the
      // store's own manifest shows which packs are needed, because an intruder chooses any other.
      locks =
          own.isPresent()
              ? upkeep.extendLocks(listing.packs, own.get().manifest().time(), Optional.of(kept))
              : upkeep.extendLocksOfAllListed();
    }
    return locks;
  }

  private void reportTampering(ManifestListing manifests, PackSizes hidden, KeptManifests kept) {
    manifests
        .foreign()
        .tailMap(kept.oldest())
        .keySet()
        .forEach(time -> transcript.problem(manifests.describeForeign(time)));
    manifests
        .entries()
        .tailMap(kept.oldest())
        .forEach((time, entry) -> {
          if (entry.isOverwritten()) {
            reportHidden(ArchiveFormat.name(time));
          }
        });
    hidden.stream()
        .filter(kept.packs()::contains)
        .map(ArchiveFormat::name)
        .forEach(this::reportHidden);
  }

  /** Reads the index again, because it may have changed during the hours of a check. */
  private PruningDecision decidePruning(boolean isOnlyWriter, boolean hasAllManifests)
      throws IOException {
    var obstacles = EnumSet.noneOf(Obstacle.class);
    for (var obstacle : Obstacle.values()) {
      boolean applies =
          switch (obstacle) {
            case ROOT_KEY_NOT_SAVED -> !state.isRootKeySaved(isRootKeySavedHere);
            case HOLD -> new RestoreHold(state.index()).state().covers(RestoreHold.Scope.BUCKETS);
            case NOT_ONLY_WRITER -> !isOnlyWriter;
            case OTHER_WRITER_SEEN -> state.sent(plan).rival().isPresent();
            case MANIFESTS_LOST -> !hasAllManifests;
            case NO_PERMISSION -> !options.permission.mayPrune();
            case RETENTION_CHANGED ->
                state.keep().filter(keep -> !keep.time().equals(plan.keep())).isPresent();
          };
      if (applies) {
        obstacles.add(obstacle);
      }
    }
    return new PruningDecision(obstacles);
  }

  /** A replaced root key can make a name for any time, so only the newest key shows a return. */
  private boolean hasReturned(Instant manifest, ManifestListing listing) {
    var entry = listing.entries().get(manifest);
    return entry != null && entry.keyVersion() == archive.cipher().newestVersion();
  }

  /**
   * Returns the manifest from which a check begins if the provider returns none of this store.
   *
   * @param hasWritten true if this store has written here. It then needs nothing of a manifest
   *     under a replaced root key, whose records may be forged to keep the check busy
   */
  private Optional<Manifest> otherHead(ManifestListing listing, boolean hasWritten)
      throws IOException {
    var tip = new Chains(archive, listing, (_, _) -> {}).next(Instant.MIN).map(Chains.Step::stored);
    if (tip.filter(found -> found.keyVersion() < archive.cipher().newestVersion()).isPresent()) {
      if (hasWritten) {
        return Optional.empty();
      }
      archive.limitRecordsOf(tip.get().manifest());
    }
    return tip.map(StoredManifest::manifest);
  }

  /**
   * Compares the newest manifest of each chain with those that this store has sent. Returns false
   * if there is a second writer, which may need any pack.
   */
  private boolean checkWriters(Chains chains, KeptManifests kept, BackupState.Sent sent)
      throws IOException {
    var newestSent =
        sent.manifests().stream().map(Manifest.Link::time).max(Comparator.naturalOrder());
    var head = kept.retentions().lastKey();
    var rivals =
        chains.found().stream()
            .filter(chain -> !chain.isAbandoned())
            .filter(chain ->
                !kept.ownChains().contains(chain)
                    || (chain.tip().time().isAfter(head)
                        && newestSent.stream().allMatch(chain.tip().time()::isAfter)))
            .map(Chains.Chain::tip)
            .filter(tip -> !sent.has(tip.link()) && !sent.abandoned().contains(tip.time()))
            .toList();
    if (state.isTakeOverRequested(plan)) {
      return rivals.isEmpty() && sent.role() == BackupState.Role.WRITER;
    }
    for (var tip : rivals) {
      transcript.problem(
          "%s: was not written by this store, but by a copy of it or another store with its root key (%s). Nothing is pruned until a take-over"
              .formatted(ArchiveFormat.name(tip.time()), tip.time()));
    }
    if (rivals.isEmpty() && sent.role() != BackupState.Role.WRITER) {
      transcript.problem(new SecondWriterException().getMessage());
    }
    return rivals.isEmpty() && sent.role() == BackupState.Role.WRITER;
  }

  private void reportHidden(String name) {
    transcript.problem(
        name
            + ": was overwritten or deleted; its authentic version is used. Replace the provider's access key");
  }
}
