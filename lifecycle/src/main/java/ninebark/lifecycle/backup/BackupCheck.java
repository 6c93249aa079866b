package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.lifecycle.archive.CatalogEntry.Member;
import ninebark.lifecycle.archive.Chains;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.ManifestListing;
import ninebark.lifecycle.archive.ManifestSummary;
import ninebark.lifecycle.archive.Manifests;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.lifecycle.archive.StoredManifest;
import ninebark.metadata.EncryptionHeaders;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.StoreTime;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.WrongKeyException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.units.Amounts;

/**
 * One check of a backup. It also verifies and extends locks, and prunes what no kept manifest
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
  /** Each pack is read once in so many days. */
  private static final int READ_DAYS = 30;

  private static final Duration INTERVAL = Duration.ofDays(1);

  /** Reads of lost data report it again and again, which must not keep the checks running. */
  private static final Duration INTERVAL_AFTER_DAMAGE = Duration.ofHours(1);

  /** Each read holds a piece of 4 MiB in the heap, twice while it is received. */
  private static final int PARALLEL_READS =
      Math.clamp(Runtime.getRuntime().maxMemory() >> 26, 2, 16);

  /** The cursor moves after so many packs were read. */
  static final int PACKS_PER_CURSOR = 256;

  /** A cursor that has rested for so long is not that of a check at another gateway. */
  private static final Duration CURSOR_ABANDONED = Duration.ofMinutes(10);

  /** After so long, the packs before a cursor no longer count as just verified. */
  private static final Duration CURSOR_EXPIRED = Duration.ofDays(7);

  /** A check gives way so long after the last extension of locks, which is within their margin. */
  private static final Duration EXTENSION_DEADLINE = Duration.ofDays(8);

  /** The least time that a check has for reading, even if the locks are about to end. */
  private static final Duration MIN_READING_TIME = Duration.ofMinutes(10);

  /** A check that neither reads all packs nor extends the locks verifies about so many locks. */
  private static final int DAILY_LOCK_COUNT = 100_000;

  private static final int INDEX_PAGE = 500;
  private static final int SAMPLE_COUNT = 20;
  private static final int SMALL_PACK_BYTES = 1 << 20;

  /** The most packs that one check hands over for repair, and for compaction. */
  private static final int MAX_RETIRED = 10_000;

  private final Archive archive;
  private final BackupState state;
  private final BackupPlan plan;
  private final BooleanSupplier isRootKeySavedHere;
  private final Transcript transcript;
  private final Instant now;

  /** The time by which the date may be ahead. Restore points are kept for so much longer. */
  private final Duration uncertainty;

  private final Optional<BackupState.Checked> last;
  private final Optional<BackupState.Damage> reported;

  /** A manifest {@linkplain BackupState#adopted from elsewhere} that this check verifies. */
  private final Optional<Instant> adopted;

  private final PackSizes damaged = new PackSizes();

  /** The large tables of this check, whose scratch files are freed at its end. */
  private final List<PackSizes> tables = new ArrayList<>();

  /** The bytes of objects that the newest manifest needs in each pack. */
  private final PackSizes liveBytes = new PackSizes();

  /** Members for the trial restore, in an order that differs with each check. */
  private final NavigableMap<UUID, Member> sample = new TreeMap<>();

  /** The start of this check, or of the interrupted check that it continues. */
  private Instant began;

  /** Has the present time, whereas {@code now} is the time at which this check was started. */
  private volatile InstantSource clock;

  /** See {@link TimeLimitedProvider}. */
  private volatile Instant deadline = Instant.MAX;

  private int dailyLockCount = DAILY_LOCK_COUNT;
  private boolean hasTriedLocks;
  private long versionCount;
  private long readBytes;
  private Duration minimumAge = Duration.ZERO;
  private Duration extendedKeep = Duration.ZERO;
  private PartialBackup.Permission permission = () -> true;

  BackupCheck(
      Provider provider,
      BackupState state,
      BackupPlan plan,
      BooleanSupplier isRootKeySavedHere,
      Transcript transcript,
      StoreTime time)
      throws IOException {
    this.state = state;
    this.plan = plan;
    this.isRootKeySavedHere = isRootKeySavedHere;
    this.transcript = transcript;
    now = time.date();
    uncertainty = Duration.between(time.earliest(), now);
    began = now;
    last = state.checked(plan);
    reported = state.damage(plan);
    adopted = continuedAdoption(plan, state);
    long beganNanos = System.nanoTime();
    clock = () -> now.plusNanos(System.nanoTime() - beganNanos);
    archive =
        new Archive(
            new TimeLimitedProvider(provider, () -> clock.instant().isBefore(deadline)),
            state.cipher(),
            state.tier());
  }

  private static Optional<Instant> continuedAdoption(BackupPlan plan, BackupState state)
      throws IOException {
    var head = state.written(plan).head();
    return state.adopted(plan).filter(time -> head.filter(time::isBefore).isPresent());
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
    boolean isAdopting = continuedAdoption(plan, state).isPresent();
    if (state
        .reading(plan)
        .filter(cursor -> cursor.saved().plus(CURSOR_ABANDONED).isBefore(now))
        .isPresent()) {
      return true;
    }
    var interval = isAdopting || state.damage(plan).isPresent() ? INTERVAL_AFTER_DAMAGE : INTERVAL;
    return state
        .checked(plan)
        .map(
            last ->
                Duration.between(last.time(), now).abs().compareTo(interval) >= 0
                    || (last.problemCount() == 0 && interval.equals(INTERVAL_AFTER_DAMAGE))
                    || (plan.hasObjectLock()
                        && last.time().isBefore(plan.requested())
                        && plan.requested().isBefore(now)
                        && !last.locks().keep().equals(plan.keep())))
        .orElse(true);
  }

  /** Compacts no younger pack. */
  void setMinimumAge(Duration age) {
    minimumAge = age;
  }

  /** Keeps the manifests that still exist for at least this time, whatever the plan says. */
  void extendRetention(Duration keep) {
    extendedKeep = keep;
  }

  /** Replaces the clock, so that a test can let a check take days. */
  void setClock(InstantSource other) {
    clock = other;
  }

  /** Replaces the number of locks that are verified daily, so that a test needs few objects. */
  void setDailyLockCount(int count) {
    dailyLockCount = count;
  }

  void pruneOnlyWith(PartialBackup.Permission needed) {
    permission = needed;
  }

  void run(boolean isAllRequested) throws IOException {
    boolean readsAll = isAllRequested || adopted.isPresent();
    var cursor =
        state
            .reading(plan)
            .filter(found -> found.readsAll() || !readsAll)
            .filter(
                found -> Duration.between(found.saved(), now).abs().compareTo(CURSOR_EXPIRED) < 0);
    if (cursor.isPresent()) {
      began = cursor.get().began();
      readBytes = cursor.get().readBytes();
      transcript.note("Continuing the check that began at " + began + ".");
    }
    markIfLocksHaveEnded(now);
    setDeadlineBeforeExtension();
    try (liveBytes;
        damaged) {
      run(cursor.map(BackupState.Reading::readsAll).orElse(readsAll), cursor);
    } catch (IOException | RuntimeException failure) {
      if (!hasTriedLocks && !Thread.currentThread().isInterrupted()) {
        var _ = extendLocksOfAllListed();
      }
      throw failure;
    } finally {
      for (var table : tables) {
        table.close();
      }
    }
  }

  private void markIfLocksHaveEnded(Instant time) throws IOException {
    if (state.haveLocksEnded(plan, time)) {
      state.setUnprotected(plan, true);
    }
  }

  /** Lets the check read until the next extension of locks is overdue, and at least for a time. */
  private void setDeadline(BackupState.Locks locks, Duration minimum) {
    if (plan.hasObjectLock()) {
      var time = clock.instant();
      var extended = Collections.min(List.of(locks.extended(), time));
      deadline = Collections.max(List.of(extended.plus(EXTENSION_DEADLINE), time.plus(minimum)));
    }
  }

  /** Leaves most of the time that the locks still last to their extension. */
  private void setDeadlineBeforeExtension() throws IOException {
    var left =
        state
            .firstLockEnd(plan)
            .map(end -> Duration.between(clock.instant(), end).dividedBy(4))
            .filter(time -> time.compareTo(INTERVAL) < 0)
            .orElse(INTERVAL);
    setDeadline(locksBefore(), Collections.max(List.of(left, MIN_READING_TIME)));
  }

  private PackSizes own(PackSizes table) {
    tables.add(table);
    return table;
  }

  private void run(boolean readsAll, Optional<BackupState.Reading> cursor) throws IOException {
    // In this order, each is at least as new as what references it.
    var written = state.written(plan);
    var link = state.head(plan);
    var own =
        link.isEmpty() ? Optional.<StoredManifest>empty() : OwnChain.findOwn(archive, link.get());
    var manifests = archive.manifests().list();
    own.ifPresent(manifests::add);
    // After the listing, so that it has each manifest that this store has written meanwhile.
    var sent = state.sent(plan);
    var hidden = own(new PackSizes());
    var packs =
        archive.packLengths(
            (pack, object) -> {
              if (object.isHidden()) {
                hidden.put(pack, object.length());
              }
            });
    tables.add(packs);
    var prunedBefore = last.map(BackupState.Checked::oldest).orElse(Instant.EPOCH);
    var head =
        own.isPresent()
            ? own.map(StoredManifest::manifest)
            : otherHead(manifests, link.isPresent());
    var withheld =
        written
            .head()
            .filter(_ -> own.isEmpty())
            .or(
                () ->
                    written
                        .withheld()
                        .filter(
                            time ->
                                time.isAfter(now.minus(plan.keep()))
                                    && !hasReturned(time, manifests)));
    withheld.ifPresent(
        time ->
            transcript.problem(
                "%s: was written, but the provider does not return it (%s)"
                    .formatted(ArchiveFormat.name(time), time)));
    var earlierLoss = state.earlierLoss(plan).filter(now.minus(plan.keep())::isBefore);
    earlierLoss.ifPresent(
        time ->
            transcript.problem(
                "%s: the provider has lost the newest manifest more than once, so restore points up to %s may be missing. This is reported until they expire"
                    .formatted(ArchiveFormat.name(time), time)));
    if (head.isEmpty()) {
      if (withheld.isEmpty()) {
        throw new IOException(
            "there is nothing to check yet, because the first restore point has not been written");
      }
      save(packs, prunedBefore, extendLocksOfAllListed());
      return;
    }
    var kept =
        new KeptManifests(archive, head.get(), pack -> needsDigests(pack, readsAll), transcript);
    tables.add(kept.packs());
    var chains = new Chains(archive, manifests, (_, damage) -> transcript.problem(damage));
    boolean isExtended = extendedKeep.compareTo(plan.keep()) > 0 && !manifests.entries().isEmpty();
    BackupState.Locks locks;
    try (var verification = new LockVerification(archive, state, plan, locksBefore(), now)) {
      // The plan's shorter retention may have pruned manifests of which a recovered index knows
      // nothing.
      kept.read(
          chains,
          manifests,
          isExtended ? extendedKeep : plan.keep(),
          uncertainty,
          isExtended
              ? Collections.max(List.of(prunedBefore, manifests.entries().firstKey()))
              : prunedBefore,
          time -> readsAll || hasItsDay(time.toEpochMilli()),
          verification::expect);
      if (own.isPresent()) {
        // An extension would conceal that a lock was missing.
        boolean verifiesAll =
            readsAll
                || new LockExtension(archive, state, plan, packs)
                    .isDue(locksBefore(), Optional.of(kept), now);
        verification.verify(
            head.get(),
            kept.packs(),
            verifiesAll ? Integer.MAX_VALUE : dailyLockCount,
            this::isSuspected,
            transcript);
      }
    } finally {
      // Planted objects can delay or fail any read, and must not let the locks run out. Only the
      // store's own manifest shows which packs are needed, because an intruder chooses any other.
      locks =
          own.isPresent()
              ? extendLocks(packs, head.get().time(), Optional.of(kept))
              : extendLocksOfAllListed();
    }
    setDeadline(locks, INTERVAL);
    // An intruder can withhold earlier records just during this check, to keep packs from being
    // read.
    boolean endsAdoption =
        adopted.isPresent() && own.isPresent() && (kept.isIntact() || kept.addPacksOf(head.get()));
    boolean isOnlyWriter = own.isPresent() && checkWriters(chains, kept, sent);
    chains.refused().ifPresent(transcript::problem);
    if (isOnlyWriter) {
      noteFork(chains, kept);
    }
    manifests
        .foreign()
        .tailMap(kept.oldest())
        .keySet()
        .forEach(time -> transcript.problem(manifests.describeForeign(time)));
    manifests
        .entries()
        .tailMap(kept.oldest())
        .forEach(
            (time, entry) -> {
              if (entry.isOverwritten()) {
                reportHidden(ArchiveFormat.name(time));
              }
            });
    hidden.stream()
        .filter(kept.packs()::contains)
        .map(ArchiveFormat::name)
        .forEach(this::reportHidden);
    checkPacks(kept.packs(), packs, readsAll, cursor);
    // The daily check of a tier would download its data once more for that.
    if (readsAll || !archive.isTier()) {
      kept.checkDigests(this::reportDamaged);
    }
    checkCatalog(head.get(), kept.packs(), packs, readsAll);
    restoreSample();
    boolean isKeySaved = state.isRootKeySaved(isRootKeySavedHere);
    if (!isKeySaved) {
      transcript.note(
          "Nothing is pruned until the new root key is saved: ninebark keys backup FILE");
    }
    boolean isHeld = new RestoreHold(state.index()).state().covers(RestoreHold.Scope.BUCKETS);
    if (isHeld) {
      transcript.note("Nothing is pruned during the hold after a restore: ninebark recover resume");
    }
    // The notice of another writer may be older than the kept manifests, or newer than the listing.
    boolean hasRival = state.sent(plan).rival().isPresent();
    if (hasRival && isOnlyWriter) {
      transcript.note("Nothing is pruned until a take-over, because another writer was seen.");
    }
    // The retention may have been raised during this check.
    boolean mayPrune =
        permission.mayPrune()
            && !isHeld
            && isOnlyWriter
            && !hasRival
            && kept.isIntact()
            && withheld.isEmpty()
            && earlierLoss.isEmpty()
            && isKeySaved
            && state.keep().stream().allMatch(keep -> keep.time().equals(plan.keep()));
    save(packs, mayPrune ? kept.oldest() : prunedBefore, locks);
    if (endsAdoption) {
      state.confirmAdopted(plan, adopted.orElseThrow());
    }
    transcript.note(
        "Checked %s since %s, %s and %s. Read %s of packs, and decrypted %s."
            .formatted(
                Amounts.count(kept.count(), "manifest"),
                kept.oldest(),
                Amounts.count(kept.packs().count(), "pack"),
                Amounts.count(versionCount, "version"),
                Amounts.bytes(readBytes),
                Amounts.count(sample.size(), "sample")));
    if (mayPrune) {
      // Newer packs may belong to a manifest that is being written.
      for (var pack : packs) {
        if (kept.packs().contains(pack) || !pack.created().isBefore(head.get().time())) {
          packs.remove(pack);
        }
      }
      var expired = new TreeSet<>(manifests.entries().headMap(kept.oldest()).keySet());
      expired.addAll(manifests.foreign().headMap(kept.oldest()).keySet());
      prune(expired, packs);
    }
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
            .filter(
                chain ->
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

  /**
   * Reports a chain that this store has given up at feature level 1, where no manifest can say so.
   * Otherwise the operator would first learn of that chain during a restore.
   */
  private void noteFork(Chains chains, KeptManifests kept) {
    chains.found().stream()
        .filter(chain -> !chain.isAbandoned() && !kept.ownChains().contains(chain))
        .map(Chains.Chain::tip)
        .filter(tip -> !tip.hasLineage())
        .map(ManifestSummary::time)
        .findFirst()
        .or(chains::newestRetried)
        .ifPresent(
            time ->
                transcript.note(
                    "The restore points fork: %s (%s) is the newest manifest of a chain that this store does not continue, which the format of release 0.1.0 cannot record. Until that manifest is pruned, a restore asks which restore point is right."
                        .formatted(ArchiveFormat.name(time), time)));
  }

  private void reportHidden(String name) {
    transcript.problem(
        name
            + ": was overwritten or deleted; its authentic version is used. Replace the provider's access key");
  }

  private void checkPacks(
      PackSizes needed, PackSizes listed, boolean readsAll, Optional<BackupState.Reading> cursor)
      throws IOException {
    var due = new ArrayList<StripeId>();
    for (var pack : needed) {
      var length = listed.find(pack);
      boolean wasPassed =
          cursor
              .filter(at -> pack.compareTo(at.after()) <= 0 && !at.damaged().contains(pack))
              .isPresent();
      if (length.isEmpty() || length.getAsLong() < needed.find(pack).orElseThrow()) {
        reportDamaged(
            pack,
            new DamagedObjectException(
                ArchiveFormat.name(pack), length.isEmpty() ? "is missing" : "is truncated"));
      } else if (wasPassed ? isSuspected(pack) : readsAll || needsReading(pack)) {
        due.add(pack);
      }
      if (due.size() == PACKS_PER_CURSOR) {
        readPacks(due, listed);
        // A cursor must not pass damage that it cannot record, nor forget any that lies ahead.
        if (damaged.count() <= MAX_RETIRED
            && cursor.stream().allMatch(at -> pack.compareTo(at.after()) > 0)) {
          state.save(
              new BackupState.Reading(
                  plan.access().url(),
                  began,
                  clock.instant(),
                  readsAll,
                  pack,
                  readBytes,
                  damaged.stream().collect(Collectors.toSet())));
        }
        due.clear();
      }
    }
    readPacks(due, listed);
  }

  private void readPacks(List<StripeId> packs, PackSizes listed) throws IOException {
    var failures = new ConcurrentSkipListMap<StripeId, DamagedObjectException>();
    try (var requests = new ParallelRequests(PARALLEL_READS)) {
      for (var pack : packs) {
        long length = listed.find(pack).orElseThrow();
        requests.start(
            () -> {
              try {
                archive.verify(pack, length);
              } catch (DamagedObjectException lost) {
                failures.put(pack, lost);
              }
            });
        readBytes += length;
        transcript.setProgress(Amounts.bytes(readBytes) + " read");
      }
      requests.await();
    }
    failures.forEach(this::reportDamaged);
  }

  private void reportDamaged(StripeId pack, IOException reason) {
    reportDamaged(pack, Failures.describe(reason));
  }

  private void reportDamaged(StripeId pack, String reason) {
    if (!damaged.contains(pack)) {
      damaged.put(pack, 0);
      transcript.problem(reason);
    }
  }

  /** Returns true if the pack's day has come, or if the pack is suspected of damage. */
  private boolean needsReading(StripeId pack) {
    return hasItsDay(pack.serial()) || isSuspected(pack);
  }

  private boolean isSuspected(StripeId pack) {
    return last.filter(checked -> checked.damaged().contains(pack)).isPresent()
        || reported.filter(damage -> damage.packs().contains(pack)).isPresent();
  }

  /** Returns true if the day of the object with this number has come since the last check. */
  private boolean hasItsDay(long number) {
    long days = Math.max(1, day(began) - day(last.map(BackupState.Checked::time).orElse(began)));
    return Math.floorMod(day(began) - number % READ_DAYS, READ_DAYS) < days;
  }

  private static long day(Instant time) {
    return ChronoUnit.DAYS.between(Instant.EPOCH, time);
  }

  private void checkCatalog(Manifest head, PackSizes kept, PackSizes listed, boolean readsAll)
      throws IOException {
    try {
      var settings = archive.settings(head);
      var catalog = new Catalog(archive, head.runs(), transcript::problem);
      for (var each : settings.buckets()) {
        var name = each.bucket().name() + "/";
        head.progress()
            .get(each.bucket().id().value())
            .unreadable()
            .forEach(key -> transcript.problem(name + key + ": this store could not read it"));
        catalog.select(each.bucket().id(), "");
        for (var entry = catalog.next(); entry.isPresent(); entry = catalog.next()) {
          if (archive.isTier()) {
            checkMembers(entry.get().item(), kept, readsAll);
          }
          checkItem(name + entry.get().key().key(), entry.get().item(), listed);
        }
        for (var document : each.documents().values()) {
          var _ = archive.document(document);
        }
      }
      var _ = archive.identities(settings);
    } catch (DamagedObjectException lost) {
      transcript.problem("users or settings: " + lost.getMessage());
    }
  }

  /**
   * Returns true if a pack is read today, and the holder of a replaced root key could have forged
   * its trailer.
   */
  private boolean needsDigests(StripeId pack, boolean readsAll) {
    return isDue(pack, readsAll) && archive.hasReplacedKey(pack);
  }

  private boolean isDue(StripeId pack, boolean readsAll) {
    return (readsAll || needsReading(pack)) && !damaged.contains(pack);
  }

  /**
   * Compares members with their digests. A tier can have packs that no kept manifest names as new,
   * because the index still points into the packs of a manifest that the provider has lost.
   */
  private void checkMembers(Item item, PackSizes kept, boolean readsAll) throws IOException {
    for (var member : item.members()) {
      var pack = member.range().pack();
      if (isDue(pack, readsAll) && (archive.hasReplacedKey(pack) || !kept.contains(pack))) {
        try {
          var _ = archive.read(member.range());
        } catch (DamagedObjectException lost) {
          reportDamaged(pack, lost);
        }
      }
    }
  }

  private void checkItem(String name, Item item, PackSizes listed) {
    versionCount += item instanceof Item.Version || item instanceof Item.Marker ? 1 : 0;
    for (var member : item.members()) {
      var pack = member.range().pack();
      liveBytes.merge(pack, member.range().length(), Long::sum);
      if (!listed.contains(pack)) {
        damaged.put(pack, 0);
      }
    }
    if (item.members().stream().anyMatch(member -> damaged.contains(member.range().pack()))) {
      transcript.problem(
          name + ": needs a damaged pack; it is uploaded again if this store can read it");
    } else if (item instanceof Item.Version(var info, var members)
        && !members.isEmpty()
        && EncryptionHeaders.among(info.headers()).isEmpty()) {
      sample.put(UUID.randomUUID(), members.getLast());
      if (sample.size() > SAMPLE_COUNT) {
        sample.pollLastEntry();
      }
    }
  }

  private void restoreSample() throws IOException {
    for (var member : sample.values()) {
      try {
        var _ = member.decode(archive.cipher(), archive.read(member.range()));
      } catch (DamagedObjectException | WrongKeyException lost) {
        reportDamaged(member.range().pack(), lost);
      }
    }
  }

  /**
   * Extends the locks without reading anything, because the store's newest manifest is not
   * available.
   */
  private BackupState.Locks extendLocksOfAllListed() {
    try {
      var head = state.written(plan).head();
      return head.isPresent() && plan.hasObjectLock()
          ? extendLocks(own(archive.packLengths((_, _) -> {})), head.get(), Optional.empty())
          : BackupState.Locks.NONE;
    } catch (IOException unlisted) {
      return reportUnextended(unlisted);
    }
  }

  private BackupState.Locks extendLocks(
      PackSizes packs, Instant head, Optional<KeptManifests> kept) {
    hasTriedLocks = true;
    try {
      setDeadlineBeforeExtension();
      var locks =
          new LockExtension(archive, state, plan, packs).run(locksBefore(), head, kept, now);
      if (locks.end().isPresent()) {
        // Planted versions can delay an extension until the old locks have ended.
        markIfLocksHaveEnded(clock.instant());
        state.setLocksEnd(plan, new BackupState.LocksEnd(locks.end().get(), locks.head()));
      }
      if (last.isPresent() && !last.get().locks().equals(locks)) {
        state.save(last.get().with(locks));
      }
      return locks;
    } catch (IOException refused) {
      return reportUnextended(refused);
    }
  }

  private BackupState.Locks reportUnextended(IOException reason) {
    transcript.problem("locks were not extended: " + Failures.describe(reason));
    return locksBefore();
  }

  private BackupState.Locks locksBefore() {
    return last.filter(_ -> adopted.isEmpty())
        .map(BackupState.Checked::locks)
        .orElse(BackupState.Locks.NONE);
  }

  private void save(PackSizes packs, Instant oldest, BackupState.Locks locks) throws IOException {
    long problemCount = transcript.page(Integer.MAX_VALUE).problemCount();
    var sparse =
        liveBytes.stream()
            .filter(pack -> packs.contains(pack) && pack.created().isBefore(now.minus(plan.keep())))
            .filter(pack -> pack.created().isBefore(now.minus(minimumAge)))
            .filter(
                pack ->
                    2 * liveBytes.find(pack).orElseThrow()
                        < Math.max(SMALL_PACK_BYTES, packs.find(pack).orElseThrow()));
    var neededFirst =
        Stream.concat(
            damaged.stream().filter(liveBytes::contains),
            damaged.stream().filter(pack -> !liveBytes.contains(pack)));
    state.save(
        new BackupState.Checked(
            plan.access().url(),
            began,
            problemCount == 0 ? Optional.of(began) : last.flatMap(BackupState.Checked::passed),
            problemCount,
            neededFirst.limit(MAX_RETIRED).collect(Collectors.toSet()),
            sparse.limit(MAX_RETIRED).collect(Collectors.toSet()),
            oldest,
            locks,
            versionCount,
            packs.totalBytes()));
    state.endReading(plan);
    if (reported.isPresent()) {
      state.forget(plan, reported.get());
    }
  }

  private void prune(Set<Instant> manifests, PackSizes packs) throws IOException {
    // The index points into the packs of a tier.
    for (var pages = packs.stream().gather(Gatherers.windowFixed(INDEX_PAGE)).iterator();
        pages.hasNext(); ) {
      Query.FindKnownStripes.inPages(state.index(), pages.next()).forEach(packs::remove);
    }
    int all = manifests.size() + packs.count();
    var deletedManifests = ConcurrentHashMap.<Instant>newKeySet();
    var deleted = own(new PackSizes());
    try (var requests = new ParallelRequests(ParallelRequests.SMALL)) {
      // Manifests go first, so that none is left without its packs.
      if (!manifests.isEmpty()) {
        archive
            .manifests()
            .forEach(Optional.empty(), new OldestFirst(manifests, deletedManifests, requests));
        requests.await();
      }
      archive.forEachPending(
          packs,
          (pack, object) -> delete(requests, pack.created(), object, () -> deleted.put(pack, 0)));
      requests.await();
    }
    int deletedCount = deletedManifests.size() + deleted.count();
    if (all > 0) {
      transcript.note(
          "Pruned %d of %s.%s"
              .formatted(
                  deletedCount,
                  Amounts.count(all, "unneeded object"),
                  deletedCount < all
                      ? " The others are locked, or the access key may not delete."
                      : ""));
    }
  }

  /**
   * Deletes manifests one after the other, so that those which remain have no gap, at which a
   * restore would have to ask. After the retention was shortened, the locks of newer manifests end
   * first, and these manifests then wait for the older ones.
   */
  private final class OldestFirst implements Manifests.Visitor {
    private final Set<Instant> expired;
    private final Set<Instant> deleted;
    private final ParallelRequests requests;
    private boolean isWaiting;
    private boolean hasGap;

    OldestFirst(Set<Instant> expired, Set<Instant> deleted, ParallelRequests requests) {
      this.expired = expired;
      this.deleted = deleted;
      this.requests = requests;
    }

    @Override
    public void visit(Instant time, Provider.Listed object) throws IOException {
      if (isWaiting || !expired.contains(time) || isLocked(time)) {
        return;
      }
      if (hasGap || !archive.manifests().isAuthentic(time, object.name())) {
        delete(requests, time, object, () -> deleted.add(time));
      } else if (archive.provider().delete(object)) {
        deleted.add(time);
      } else {
        // An intruder's lock may never end, so it must not stop the pruning.
        isWaiting = state.longerLocksEnd(plan).isAfter(now);
        hasGap = !isWaiting;
      }
    }
  }

  private boolean isLocked(Instant created) {
    return plan.lockedUntil(created).filter(now::isBefore).isPresent();
  }

  /**
   * @param afterwards runs if the version was deleted, in one thread at a time
   */
  private void delete(
      ParallelRequests requests, Instant created, Provider.Listed object, Runnable afterwards)
      throws IOException {
    if (!isLocked(created)) {
      requests.start(
          () -> {
            if (archive.provider().delete(object)) {
              synchronized (this) {
                afterwards.run();
              }
            }
          });
    }
  }
}
