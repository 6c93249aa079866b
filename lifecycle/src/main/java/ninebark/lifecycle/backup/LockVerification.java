package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.lifecycle.archive.StoredManifest;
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
 * extension, and in part on the other days. All tables are {@link PackSizes}, which keep only their
 * first entries in the heap.
 *
 * <p>Threads: one.
 */
final class LockVerification implements AutoCloseable {
  /** Allows for the clocks of other gateways, and for a round that began before an extension. */
  private static final Duration TOLERANCE = Duration.ofDays(1);

  /** After so many failures, no further locks are read, so that their extension is not delayed. */
  private static final int MAX_FAILURES = 100;

  /** The states of a version. A name has the highest state of its versions. */
  private static final long UNLOCKED = 0;

  private static final long UNKNOWN = 1;
  private static final long LOCKED = 2;

  private final Archive archive;
  private final BackupState state;
  private final BackupPlan plan;
  private final BackupState.Locks extension;
  private final Instant now;

  /**
   * The earliest end of the locks of each {@linkplain #idOf manifest} and its new packs, in epoch
   * seconds.
   */
  private final PackSizes expected = new PackSizes();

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
      expected.put(idOf(manifest.time()), lockEnd.getEpochSecond());
      oldest = Optional.of(manifest);
    }
  }

  /** Returns the key of a manifest in a table that was made for packs. */
  private static StripeId idOf(Instant manifest) {
    return new StripeId(manifest.toEpochMilli(), 0);
  }

  /**
   * Verifies the lock of the newest manifest, with a single request unless that lock is missing.
   * Failures of that request are left to the next check, because they must not stop the backup.
   */
  void verifyNewest(StoredManifest head) throws IOException {
    expect(head.manifest());
    var end = expected.find(idOf(head.time()));
    if (end.isEmpty() || state.isUnprotected(plan)) {
      return;
    }
    try (var survey = new Survey(Optional.of(head.time().minusMillis(1)))) {
      var name = archive.manifests().namesOf(head).getFirst();
      if (survey.stateOf(name, Optional.empty(), end.getAsLong()) == UNLOCKED) {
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
      keepToday(survey.packEnds, dayCount, isSuspected);
      keepToday(expected, dayCount, idOf(head.time())::equals);
      expected.merge(idOf(head.time()), now.getEpochSecond(), Math::max);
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
  private void keepToday(PackSizes table, int dayCount, Predicate<StripeId> isKept) {
    long today = ChronoUnit.DAYS.between(Instant.EPOCH, now);
    for (var id : table) {
      if (dayCount > 1
          && !isKept.test(id)
          && new SplittableRandom(id.createdMillis() ^ id.serial()).nextInt(dayCount)
              != Math.floorMod(today, dayCount)) {
        table.remove(id);
      }
    }
  }

  /** Adds each pack that must be locked, with the earliest end of its lock in epoch seconds. */
  private void addPacks(Manifest head, PackSizes needed, PackSizes ends) throws IOException {
    for (var pack : needed) {
      expected.find(idOf(pack.created())).ifPresent(end -> ends.put(pack, end));
    }
    if (oldest.filter(manifest -> !manifest.equals(head)).isPresent()) {
      try (var inherited = archive.packsOf(oldest.get())) {
        inherited.forEach(pack -> ends.merge(pack, now.getEpochSecond(), Math::max));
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
        ends.merge(pack, end.getEpochSecond(), Math::max);
      }
    }
  }

  @Override
  public void close() throws IOException {
    expected.close();
  }

  /** Receives a version, with an id for its name and the expected end of its lock. */
  private interface VersionVisitor {
    void visit(StripeId id, Provider.Listed object, long endSeconds) throws IOException;
  }

  /** The parallel requests of one verification, and their results, which its monitor guards. */
  private final class Survey implements AutoCloseable {
    private final Optional<Instant> after;
    private final PackSizes packEnds = new PackSizes();
    private final PackSizes states = new PackSizes();

    /** The names of which at least one version needs a lock. */
    private final PackSizes toLock = new PackSizes();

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
            forEachVersion(
                (id, object, end) ->
                    requests.start(() -> add(id, stateOf(object.name(), object.version(), end))));
        requests.await();
        // The mark comes first, because the new locks remove the evidence.
        if (countOf(UNLOCKED) > 0) {
          state.setUnprotected(plan, true);
        }
        if (toLock.count() > 0) {
          lockAgain(requests);
        }
      }
    }

    /** Visits the versions to verify, and returns the number of objects that are not listed. */
    private long forEachVersion(VersionVisitor visitor) throws IOException {
      try (var pendingManifests = new PackSizes();
          var pendingPacks = new PackSizes()) {
        expected.forEach(manifest -> pendingManifests.put(manifest, 0));
        packEnds.forEach(pack -> pendingPacks.put(pack, 0));
        archive
            .manifests()
            .forEach(
                after,
                (time, object) -> {
                  var end = expected.find(idOf(time));
                  if (end.isPresent() && archive.manifests().isAuthentic(time, object.name())) {
                    pendingManifests.remove(idOf(time));
                    // Each copy of a manifest has a lock of its own.
                    var copy = new StripeId(time.toEpochMilli(), object.name().hashCode());
                    visitor.visit(copy, object, end.getAsLong());
                  }
                });
        archive.forEachPending(
            pendingPacks,
            (pack, object) -> visitor.visit(pack, object, packEnds.find(pack).orElseThrow()));
        return (long) pendingManifests.count() + pendingPacks.count();
      }
    }

    long stateOf(String name, Optional<String> version, long endSeconds) throws IOException {
      synchronized (this) {
        if (failureCount >= MAX_FAILURES) {
          return UNKNOWN;
        }
      }
      try {
        var until = archive.provider().lockedUntil(name, version);
        synchronized (this) {
          hasAnswer = true;
        }
        // A provider keeps only whole seconds.
        return until.filter(found -> found.getEpochSecond() >= endSeconds).isPresent()
            ? LOCKED
            : UNLOCKED;
      } catch (IOException failure) {
        if (Thread.currentThread().isInterrupted()) {
          throw failure;
        }
        synchronized (this) {
          failureCount++;
          readFailure = readFailure.or(() -> Optional.of(failure));
        }
        return UNKNOWN;
      }
    }

    private synchronized void add(StripeId id, long found) {
      states.merge(id, found, Math::max);
      if (found == UNLOCKED) {
        toLock.put(id, 0);
      }
    }

    private long countOf(long wanted) {
      return states.stream().filter(id -> states.find(id).orElseThrow() == wanted).count();
    }

    /** Locks all versions of a name, for the same reason as a {@link LockExtension}. */
    private void lockAgain(ParallelRequests requests) throws IOException {
      long _ =
          forEachVersion(
              (id, object, _) -> {
                if (toLock.contains(id)) {
                  if (firstUnlocked.isEmpty() && states.find(id).orElseThrow() == UNLOCKED) {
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
      long unlockedCount = countOf(UNLOCKED);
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
      long unknownCount = countOf(UNKNOWN);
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
      try (packEnds;
          states) {
        toLock.close();
      }
    }
  }
}
