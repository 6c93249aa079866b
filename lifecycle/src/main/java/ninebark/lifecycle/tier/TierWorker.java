package ninebark.lifecycle.tier;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.backup.Job;
import ninebark.lifecycle.backup.PartialBackup;
import ninebark.lifecycle.backup.Transcript;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.pack.TierRecall;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.Packs;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.text.Texts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves data to remote tiers, and checks them daily.
 *
 * <p>Packs come first, then the manifest, then the packs are read back, then the index points at
 * them. Garbage collection erases the shards last. So at each instant, every version is on the
 * disks, or can be restored from provider and root key alone. Threads: safe.
 */
public final class TierWorker implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TierWorker.class);

  /**
   * A server that has just started may be a copy, while the real store is stopped. For so long
   * after a start, the tiers therefore delete only what has been unneeded for this time.
   */
  public static final Duration DELETION_DELAY = Duration.ofDays(14);

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration CHECK_POLL_INTERVAL = Duration.ofMinutes(1);
  private static final Duration CHECK_RETRY_DELAY = Duration.ofHours(1);

  /**
   * The store for which tiers work.
   *
   * @param interval time between two uploads of changes
   * @param keep time for which a provider keeps unreferenced packs
   */
  public record Setup(
      ArchiveSource source,
      Duration interval,
      Duration keep,
      Packs.Throttle throttle,
      TierRecall recall,
      BooleanSupplier isBackgroundLeader,
      BooleanSupplier isRootKeySavedHere) {
    /** Returns true if this process may upload and delete. */
    boolean mayWrite() {
      return new RestoreHold(source.index())
          .unlessHeld(RestoreHold.Scope.STORE, isBackgroundLeader)
          .getAsBoolean();
    }

    boolean isRootKeySaved(Tiers tiers) throws IOException {
      return PartialBackup.isRootKeySaved(tiers.index, tiers.cipher, isRootKeySavedHere);
    }
  }

  private final Tiers tiers;
  private final Setup setup;

  /** The tiers that existed at the start, whose data another server may therefore need. */
  private final Set<String> inherited;

  private final Deadline delayEnd = Deadline.after(DELETION_DELAY);

  private final BackgroundLoop watching =
      new BackgroundLoop("remote tiers", Cost.CONSTANT, POLL_INTERVAL, this::watch);
  private final BackgroundLoop checking =
      new BackgroundLoop(
          "check of remote tiers", Cost.PER_PASS, CHECK_RETRY_DELAY, this::checkIfDue);

  /** One upload thread per tier, to avoid head-of-line blocking by an unreachable provider. */
  private final Map<String, Uploads> running = new ConcurrentHashMap<>();

  /** Each upload holds its packs in the heap. */
  private final Semaphore memory = new Semaphore(2, true);

  private final ReentrantLock oneCheck = new ReentrantLock();
  private final Job requestedCheck = new Job();
  private volatile List<TierStatus> lastStatus = List.of();

  /**
   * @param tiers must have been refreshed
   */
  public TierWorker(Tiers tiers, Setup setup, MeterRegistry meters) {
    this.tiers = tiers;
    this.setup = setup;
    inherited = Set.copyOf(tiers.names());
    Gauge.builder(
            "ninebark.tier.problems",
            () -> lastStatus.stream().mapToInt(status -> status.problems().size()).sum())
        .description("Problems that 'ninebark lifecycle tier list' names")
        .register(meters);
  }

  public void start() {
    watching.start(tiers.index.activity());
    checking.start(tiers.index.activity());
  }

  private TierFolder open(Tier tier) throws IOException {
    return new TierFolder(
        tiers, tier, setup, () -> inherited.contains(tier.name()) && delayEnd.left().isPositive());
  }

  /** The rounds of one tier, until a command changes it, or a hold begins or ends. */
  private final class Uploads implements AutoCloseable {
    final TierFolder folder;
    final BackgroundLoop loop;
    final boolean isHeld;

    Uploads(Tier tier, boolean isHeld) throws IOException {
      this.isHeld = isHeld;
      folder = open(tier);
      loop =
          new BackgroundLoop(
              "tier " + tier.name(), Cost.PER_CHANGE, setup.interval, this::runRound);
    }

    private Duration runRound() throws IOException, InterruptedException {
      var tier =
          tiers.find(folder.tier.name()).filter(now -> now.changed().equals(folder.tier.changed()));
      if (tier.isEmpty()) {
        return setup.interval;
      }
      if (isHeld || !tier.get().isWritable()) {
        // A copy of this server, or the end of a drain, shows only at the provider.
        loop.wake();
      }
      try {
        if (isHeld || (tier.get().isPaused() && tier.get().stage() != Tier.Stage.REMOVING)) {
          folder.watchForCopy(isHeld);
        }
        if (isHeld) {
          TierStatus.saveFailure(tiers, folder.tier, Optional.empty());
          return setup.interval;
        }
        if (tier.get().stage() == Tier.Stage.REMOVING
            && folder.empty()
            && tiers.delete(tier.get())) {
          LOG.info("tier {}: removed", folder.tier.name());
        }
        // Whatever emptied a folder would delete new data too, so none may leave the disks.
        if (tier.get().stage() != Tier.Stage.REMOVING) {
          folder.requireClaim();
        }
        if (tier.get().stage() == Tier.Stage.DRAINING && !tier.get().isPaused()) {
          folder.watchDrain();
        }
        boolean hasMore = tier.get().isWritable() && folder.upload(memory);
        TierStatus.saveFailure(tiers, folder.tier, Optional.empty());
        return hasMore ? Duration.ZERO : setup.interval;
      } catch (IOException | RuntimeException failure) {
        if (!Thread.currentThread().isInterrupted()) {
          TierStatus.saveFailure(
              tiers, folder.tier, Optional.of(Texts.withoutControls(Failures.describe(failure))));
        }
        throw failure;
      }
    }

    @Override
    public void close() {
      loop.close();
      folder.close();
    }
  }

  private Duration watch() throws IOException {
    tiers.refresh();
    var wanted = setup.isBackgroundLeader.getAsBoolean() ? tiers.all() : List.<Tier>of();
    boolean isHeld =
        !wanted.isEmpty() && new RestoreHold(tiers.index).state().covers(RestoreHold.Scope.STORE);
    running.forEach((name, uploads) -> {
      if (uploads.isHeld != isHeld
          || wanted.stream()
              .noneMatch(tier ->
                  tier.name().equals(name)
                      && tier.changed().equals(uploads.folder.tier.changed()))) {
        running.remove(name).close();
      }
    });
    for (var tier : wanted) {
      if (!running.containsKey(tier.name())) {
        var uploads = new Uploads(tier, isHeld);
        running.put(tier.name(), uploads);
        uploads.loop.start(tiers.index.activity());
      }
    }
    return POLL_INTERVAL;
  }

  private Duration checkIfDue() throws IOException, InterruptedException {
    var delay = CHECK_POLL_INTERVAL;
    for (var tier : setup.mayWrite() ? tiers.all() : List.<Tier>of()) {
      if (tier.stage() != Tier.Stage.REMOVING
          && PartialBackup.isCheckDue(
              tiers.index, tiers.cipher, tier.name(), tier.access(), tiers.clock.instant())) {
        try {
          check(tier.name(), false, new Transcript());
        } catch (IOException failure) {
          // The other tiers are checked all the same, and the status names an overdue check.
          LOG.warn("tier {}: not checked: {}", tier.name(), Failures.describe(failure));
          delay = CHECK_RETRY_DELAY;
        }
      }
    }
    return delay;
  }

  private void check(String name, boolean readsAll, Transcript transcript)
      throws IOException, InterruptedException {
    oneCheck.lockInterruptibly();
    try (var folder = open(tiers.require(name))) {
      folder.check(readsAll, transcript);
    } finally {
      oneCheck.unlock();
    }
  }

  /** Starts a check, which {@link #requestedCheck} shows. */
  public void startCheck(String name, boolean readsAll) throws IOException {
    var _ = tiers.require(name);
    requestedCheck.start(
        (readsAll ? "check of all bytes of " : "check of ") + name,
        transcript -> check(name, readsAll, transcript));
  }

  public Job requestedCheck() {
    return requestedCheck;
  }

  /** Returns the states, or the last known ones if the index is offline. */
  public List<TierStatus> status() {
    try {
      var all = new ArrayList<TierStatus>();
      for (var tier : tiers.all()) {
        all.add(TierStatus.of(tiers, tier, setup.isRootKeySaved(tiers)));
      }
      lastStatus = List.copyOf(all);
      return lastStatus;
    } catch (IOException offline) {
      return lastStatus;
    }
  }

  @Override
  public List<Worker> workers() {
    return List.of(watching, checking);
  }

  @Override
  public void close() {
    watching.close();
    checking.close();
    requestedCheck.close();
    running.values().forEach(Uploads::close);
  }
}
