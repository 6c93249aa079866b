package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.lifecycle.archive.StoredManifest;
import ninebark.lifecycle.backup.ObjectTable.ObjectId;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ReadRefusedException;
import ninebark.storagenode.units.Amounts;

/**
 * Compares the locks at the provider with those that this store has set, because at some providers
 * an intruder can remove a lock. If an object has lost its lock, the folder is {@linkplain
 * BackupState#isUnprotected marked}, and the object is locked again.
 *
 * <p>That mark lasts, so a false alarm would make the operator upload everything again. The store
 * does not record each lock, and therefore expects only the earliest end that a lock can have, for
 * only its own restore points within the retention. A name counts as locked if any of its versions
 * is, because the others may have been planted, which the check reports anyway.
 *
 * <p>Each version costs a request, so a large backup is verified completely only before each
 * extension, and in part on the other days. All tables keep only their first entries in the heap.
 *
 * <p>Threads: one.
 */
final class LockVerification implements AutoCloseable {
  /** Allows for the clocks of other gateways, and for a round that began before an extension. */
  private static final Duration TOLERANCE = Duration.ofDays(1);

  /** After so many failures, no further locks are read, so that their extension is not delayed. */
  private static final int MAX_FAILURES = 100;

  private static final BinaryOperator<Instant> LATER =
      BinaryOperator.maxBy(Comparator.naturalOrder());

  /** The lock of one version, from the worst to the best. */
  private enum LockState {
    UNLOCKED,
    UNKNOWN,
    LOCKED
  }

  /**
   * The locks of all versions of one name.
   *
   * @param needsLock true if any of the versions is unlocked
   */
  private record Finding(LockState best, boolean needsLock) {
    private static final List<LockState> STATES = List.of(LockState.values());

    Finding with(Finding other) {
      return new Finding(Collections.max(List.of(best, other.best)), needsLock || other.needsLock);
    }

    long encode() {
      return 2L * STATES.indexOf(best) + (needsLock ? 1 : 0);
    }

    static Finding decode(long code) {
      return new Finding(STATES.get((int) (code / 2)), code % 2 == 1);
    }
  }

  private final Archive archive;
  private final BackupState state;
  private final BackupPlan plan;
  private final BackupState.Locks extension;
  private final Instant now;

  /** The earliest end of the locks of each manifest and its new packs. */
  private final ObjectTable<Instant> expected = ObjectTable.ofTimes();

  private Optional<Manifest> oldest = Optional.empty();
  private Duration shortestKeep;

  /**
   * @param extension the last extension of locks
   */
  LockVerification(
      Archive archive,
      BackupState state,
      BackupPlan plan,
      BackupState.Locks extension,
      Instant now) {
    this.archive = archive;
    this.state = state;
    this.plan = plan;
    this.extension = extension;
    this.now = now;
    shortestKeep = plan.keep();
  }

  /** Adds a manifest of this store's chain. The newest must come first. */
  void expect(Manifest manifest) {
    // A repeated manifest has the retention of its predecessor, but the lock of its successor.
    shortestKeep = Collections.min(List.of(shortestKeep, manifest.keep().orElse(Duration.ZERO)));
    var keep =
        manifest.time().isAfter(extension.head())
            ? shortestKeep
            : Collections.min(List.of(plan.keep(), extension.keep()));
    var began = manifest.clock().minus(Duration.between(manifest.time(), manifest.finished()));
    var end = Collections.min(List.of(began, manifest.time())).plus(keep);
    // At feature level 1, a manifest has only its name, which may have been ahead of the clock.
    boolean hasClock = manifest.lineage().isPresent();
    if (end.isAfter(now) && (hasClock || !manifest.time().isAfter(now))) {
      var lockEnd = hasClock ? end.plus(BackupPlan.LOCK_MARGIN).minus(TOLERANCE) : end;
      expected.put(ObjectId.ofManifest(manifest.time()), lockEnd);
      oldest = Optional.of(manifest);
    }
  }

  /**
   * Verifies the lock of the newest manifest, with a single request unless that lock is missing.
   * Failures of that request are left to the next check, because they must not stop the backup.
   */
  void verifyNewest(StoredManifest head) throws IOException {
    expect(head.manifest());
    var end = expected.find(ObjectId.ofManifest(head.time()));
    if (end.isEmpty() || state.isUnprotected(plan)) {
      return;
    }
    try (var survey = new Survey(Optional.of(head.time().minusMillis(1)))) {
      var name = archive.manifests().namesOf(head).getFirst();
      if (survey.stateOf(name, Optional.empty(), end.get()) == LockState.UNLOCKED) {
        // The current version may have been planted.
        survey.run();
      }
    } catch (IOException failure) {
      if (Thread.currentThread().isInterrupted()) {
        throw failure;
      }
    }
  }

  /**
   * Verifies the locks of the newest manifest, of the {@linkplain #expect expected} manifests, and
   * of their packs, with one request for each version.
   *
   * @param needed the packs of the kept manifests of all chains
   * @param maxCount if there are more objects, about so many are verified, and each day others
   * @param isSuspected selects packs that are verified in any case
   */
  void verify(
      Manifest head,
      PackSizes needed,
      int maxCount,
      Predicate<StripeId> isSuspected,
      Transcript transcript)
      throws IOException {
    if (!plan.hasObjectLock()) {
      return;
    }
    boolean wasMarked = state.isUnprotected(plan);
    try (var survey = new Survey(Optional.empty())) {
      addPacks(head, needed, survey.packEnds);
      int dayCount = (int) Math.ceilDiv(survey.packEnds.count() + 2L * expected.count(), maxCount);
      keepToday(survey.packEnds, dayCount, key -> isSuspected.test(key.asPack()));
      keepToday(expected, dayCount, ObjectId.ofManifest(head.time())::equals);
      expected.merge(ObjectId.ofManifest(head.time()), now, LATER);
      survey.run();
      survey.report(wasMarked, transcript);
    } catch (IOException failure) {
      if (Thread.currentThread().isInterrupted()) {
        throw failure;
      }
      transcript.problem("locks could not be verified: " + Failures.describe(failure));
    }
  }

  /** Spreads the entries of a table evenly over so many days, and removes those of other days. */
  private void keepToday(ObjectTable<Instant> table, int dayCount, Predicate<ObjectId> isKept) {
    long today = ChronoUnit.DAYS.between(Instant.EPOCH, now);
    if (dayCount > 1) {
      table
          .keys()
          .filter(isKept.negate())
          .filter(key ->
              new SplittableRandom(key.millis() ^ key.number()).nextInt(dayCount)
                  != Math.floorMod(today, dayCount))
          .forEach(table::remove);
    }
  }

  /** Adds each pack that must be locked, with the earliest end of its lock. */
  private void addPacks(Manifest head, PackSizes needed, ObjectTable<Instant> ends)
      throws IOException {
    for (var pack : needed) {
      expected
          .find(ObjectId.ofManifest(pack.created()))
          .ifPresent(end -> ends.put(ObjectId.ofPack(pack), end));
    }
    if (oldest.filter(manifest -> !manifest.equals(head)).isPresent()) {
      try (var inherited = archive.packsOf(oldest.get())) {
        inherited.forEach(pack -> ends.merge(ObjectId.ofPack(pack), now, LATER));
      }
    }
    // A 'backup start' since the extension may have taken over a chain with other packs.
    var extended =
        extension
            .end()
            .filter(_ -> !plan.requested().isAfter(extension.extended()))
            .map(end -> end.minus(TOLERANCE))
            .filter(now::isBefore)
            .orElse(now);
    try (var current = archive.packsOf(head)) {
      for (var pack : current) {
        var end = pack.created().isAfter(extension.head()) ? now : extended;
        ends.merge(ObjectId.ofPack(pack), end, LATER);
      }
    }
  }

  @Override
  public void close() throws IOException {
    expected.close();
  }

  /** Receives a version, with the key of its name and the expected end of its lock. */
  private interface VersionVisitor {
    void visit(ObjectId key, Provider.Listed object, Instant end) throws IOException;
  }

  /** The parallel requests of one verification, and their results, which its monitor guards. */
  private final class Survey implements AutoCloseable {
    private final Optional<Instant> after;
    private final ObjectTable<Instant> packEnds = ObjectTable.ofTimes();
    private final ObjectTable<Finding> findings =
        new ObjectTable<>(Finding::encode, Finding::decode);

    private Optional<IOException> readFailure = Optional.empty();
    private Optional<IOException> lockFailure = Optional.empty();
    private Optional<String> firstUnlocked = Optional.empty();
    private long unlistedCount;
    private int failureCount;
    private boolean hasAnswer;

    /**
     * @param after only later manifests are listed
     */
    Survey(Optional<Instant> after) {
      this.after = after;
    }

    void run() throws IOException {
      try (var requests = new ParallelRequests(ParallelRequests.SMALL)) {
        unlistedCount =
            forEachVersion((key, object, end) ->
                requests.start(() -> add(key, stateOf(object.name(), object.version(), end))));
        requests.await();
        // The mark comes first, because the new locks remove the evidence.
        if (countOf(LockState.UNLOCKED) > 0) {
          state.setUnprotected(plan, true);
        }
        if (findings.count(Finding::needsLock) > 0) {
          lockAgain(requests);
        }
      }
    }

    /** Visits the versions to verify, and returns the number of objects that are not listed. */
    private long forEachVersion(VersionVisitor visitor) throws IOException {
      try (var pendingManifests = ObjectTable.ofTimes();
          var pendingPacks = new PackSizes()) {
        expected.keys().forEach(key -> pendingManifests.put(key, expected.find(key).orElseThrow()));
        packEnds.keys().forEach(key -> pendingPacks.put(key.asPack(), 0));
        archive
            .manifests()
            .forEach(
                after,
                (time, object) -> {
                  var end = expected.find(ObjectId.ofManifest(time));
                  if (end.isPresent() && archive.manifests().isAuthentic(time, object.name())) {
                    pendingManifests.remove(ObjectId.ofManifest(time));
                    // Each copy of a manifest has a lock of its own.
                    var copy = ObjectId.ofManifestCopy(time, object.name());
                    visitor.visit(copy, object, end.get());
                  }
                });
        archive.forEachPending(
            pendingPacks,
            (pack, object) ->
                visitor.visit(
                    ObjectId.ofPack(pack),
                    object,
                    packEnds.find(ObjectId.ofPack(pack)).orElseThrow()));
        return (long) pendingManifests.count() + pendingPacks.count();
      }
    }

    LockState stateOf(String name, Optional<String> version, Instant end) throws IOException {
      synchronized (this) {
        if (failureCount >= MAX_FAILURES) {
          return LockState.UNKNOWN;
        }
      }
      try {
        var until = archive.provider().lockedUntil(name, version);
        synchronized (this) {
          hasAnswer = true;
        }
        return until.filter(found -> !found.isBefore(end)).isPresent()
            ? LockState.LOCKED
            : LockState.UNLOCKED;
      } catch (IOException failure) {
        if (Thread.currentThread().isInterrupted()) {
          throw failure;
        }
        synchronized (this) {
          failureCount++;
          readFailure = readFailure.or(() -> Optional.of(failure));
        }
        return LockState.UNKNOWN;
      }
    }

    private synchronized void add(ObjectId key, LockState found) {
      findings.merge(key, new Finding(found, found == LockState.UNLOCKED), Finding::with);
    }

    private long countOf(LockState wanted) {
      return findings.count(finding -> finding.best == wanted);
    }

    /** Locks all versions of a name, for the same reason as a {@link LockExtension}. */
    private void lockAgain(ParallelRequests requests) throws IOException {
      long _ =
          forEachVersion((key, object, _) -> {
            var finding = findings.find(key).filter(Finding::needsLock);
            if (finding.isPresent()) {
              if (firstUnlocked.isEmpty() && finding.get().best == LockState.UNLOCKED) {
                firstUnlocked = Optional.of(object.name());
              }
              requests.start(() -> lock(object));
            }
          });
      requests.await();
    }

    private void lock(Provider.Listed object) throws IOException {
      try {
        archive.provider().lock(object, plan.lockedUntil(now).orElseThrow());
      } catch (IOException failure) {
        if (Thread.currentThread().isInterrupted()) {
          throw failure;
        }
        synchronized (this) {
          lockFailure = lockFailure.or(() -> Optional.of(failure));
        }
      }
    }

    /**
     * @param wasMarked true if the status already warns, so that missing locks are no new problem
     */
    void report(boolean wasMarked, Transcript transcript) throws IOException {
      long unlockedCount = countOf(LockState.UNLOCKED);
      if (unlockedCount > 0) {
        var finding =
            "%s had no lock, or a lock that ends too early%s. The store locks such objects again."
                .formatted(
                    Amounts.count(unlockedCount, "object"),
                    firstUnlocked.map(", for example "::concat).orElse(""));
        if (wasMarked) {
          transcript.note(finding);
        } else {
          transcript.problem(
              finding + " Replace the provider's access key, and start a backup in another folder");
        }
      }
      lockFailure.ifPresent(
          failure -> transcript.problem("locks were not set again: " + Failures.describe(failure)));
      boolean lacksRight =
          !hasAnswer && readFailure.filter(ReadRefusedException.class::isInstance).isPresent();
      state.setLocksUnreadable(plan, lacksRight);
      long unknownCount = countOf(LockState.UNKNOWN);
      if (unknownCount > 0) {
        transcript.problem(
            "the locks of %s could not be verified%s: %s"
                .formatted(
                    Amounts.count(unknownCount, "object"),
                    lacksRight ? ", which needs the right s3:GetObjectRetention" : "",
                    Failures.describe(readFailure.orElseThrow())));
      }
      // An intruder can hide a folder just while it is listed.
      if (unlistedCount > 0) {
        transcript.problem(
            "the locks of %s could not be verified, because the provider does not list them"
                .formatted(Amounts.count(unlistedCount, "object")));
      }
    }

    @Override
    public void close() throws IOException {
      try (packEnds) {
        findings.close();
      }
    }
  }
}
