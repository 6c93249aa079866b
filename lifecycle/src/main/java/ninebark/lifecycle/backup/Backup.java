package ninebark.lifecycle.backup;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.archive.ManifestChain;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.lifecycle.archive.StoredManifest;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.StoreClock;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ProviderAccess;

/**
 * The backup of a store. The background leader writes and checks it; any gateway starts, stops and
 * shows it. Threads: safe.
 */
public final class Backup implements Worker.Owner, AutoCloseable {
  private static final Duration DEFAULT_KEEP = Duration.ofDays(30);
  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private static final Duration CHECK_POLL_INTERVAL = Duration.ofMinutes(1);
  private static final Duration CHECK_RETRY_DELAY = Duration.ofHours(1);

  /**
   * Time after which writing or a check counts as late. {@link BackupStatus} warns much earlier.
   */
  private static final Duration ALLOWED_TIME = Duration.ofDays(1);

  private final ArchiveSource source;
  private final BackupState state;
  private final RestoreHold hold;
  private final Provider.Connector providers;
  private final BooleanSupplier isRootKeySaved;
  private final BooleanSupplier isBackgroundLeader;
  private final StoreClock clock;
  private final BackgroundLoop writing =
      new BackgroundLoop("backup", Cost.PER_CHANGE, POLL_INTERVAL, this::writeIfDue);
  private final BackgroundLoop checking =
      new BackgroundLoop("check of the backup", Cost.PER_PASS, CHECK_RETRY_DELAY, this::checkIfDue);
  private final ReentrantLock oneCheck = new ReentrantLock();
  private final Job requestedCheck = new Job();
  private volatile Optional<Connection> connection = Optional.empty();
  private volatile Optional<BackupStatus> lastStatus = Optional.empty();

  /** The time since which this process has known that a check is due. */
  private volatile Optional<Instant> checkDueSince = Optional.empty();

  /** Used by the loop that writes, like the next field. */
  private Optional<BackupPlan> lastPlan = Optional.empty();

  private long dueNanos;

  private record Connection(ProviderAccess access, Provider provider, BackupWriter writer) {}

  /** The moments of one day, in UTC, that can be restored. */
  public record Day(Instant first, Instant last, int momentCount) {}

  /**
   * The retention for a start that names none.
   *
   * @param isInUse true if the address has moments with it, which a shorter one deletes
   */
  public record DefaultKeep(long seconds, boolean isInUse) {}

  public Backup(
      ArchiveSource source,
      DataCipher cipher,
      Provider.Connector providers,
      BooleanSupplier isRootKeySaved,
      BooleanSupplier isBackgroundLeader,
      StoreClock clock,
      MeterRegistry meters) {
    this.source = source;
    this.providers = providers;
    this.state = new BackupState(source.index(), cipher);
    this.hold = new RestoreHold(source.index());
    this.isRootKeySaved = isRootKeySaved;
    this.isBackgroundLeader = isBackgroundLeader;
    this.clock = clock;
    writing.reportBacklog(() -> backlog(lastStatus.map(this::writingDue)));
    checking.reportBacklog(() -> backlog(checkDueSince));
    Gauge.builder(
            "ninebark.backup.delay", () -> lastStatus.map(BackupStatus::delaySeconds).orElse(0L))
        .baseUnit("seconds")
        .description("Time since the backup last had all changes; 0 without a backup")
        .register(meters);
    Gauge.builder(
            "ninebark.backup.problems",
            () -> lastStatus.map(status -> status.problems().size()).orElse(0))
        .description("Problems that 'ninebark backup status' names")
        .register(meters);
  }

  /** Returns the time at which the oldest change that the backup lacks should have been written. */
  private Instant writingDue(BackupStatus status) {
    return status.completeUntil().orElse(status.requested()).plus(INTERVAL);
  }

  private Backlog backlog(Optional<Instant> due) {
    return due.map(since -> Backlog.since(since, clock.instant(), ALLOWED_TIME))
        .orElse(Backlog.NONE);
  }

  public void start() {
    writing.start(source.index().activity());
    checking.start(source.index().activity());
  }

  /**
   * Begins the backup, or changes its access key or retention. The next manifest is written at
   * once.
   *
   * @param takesOver true to make this store the only writer, although another has written too
   * @return true if the backup relies on Object Lock at a provider that identifies itself as MinIO
   */
  public boolean enable(ProviderAccess access, Duration keep, boolean takesOver)
      throws IOException {
    requireStartable(access);
    try (var provider = providers.connect(access)) {
      var newest = newestOwn(access, provider);
      var plan = new BackupPlan(access, keep, provider.hasObjectLock(), clock.instant());
      if (takesOver) {
        state.requestTakeOver(plan);
      } else if (state.sent(plan).role() != BackupState.Role.WRITER
          || (newest.isPresent() && !hasWritten(plan))) {
        throw new IOException(
            "%s: %s. If this is the real store and it lacks nothing, add --take-over"
                .formatted(access, new SecondWriterException().getMessage()));
      }
      state.update(current -> {
        var written = current.written(plan);
        if (written.failure().isPresent()) {
          current.save(written.withFailure(Optional.empty()));
        }
        current.save(plan);
      });
      hold.setBackupMissing(false);
      return plan.hasObjectLock() && provider.isMinio();
    }
  }

  private void requireStartable(ProviderAccess access) throws IOException {
    if (hold.state().covers(RestoreHold.Scope.STORE)) {
      throw new IOException(
          "this store is on hold after a restore, so it writes no backup: first run 'ninebark recover resume'");
    }
    if (!state.isRootKeySaved(isRootKeySaved)) {
      throw new IOException(
          "the backup cannot be read without the root key: first run 'ninebark keys root backup FILE', and keep that file elsewhere");
    }
    var other =
        state.plan().map(plan -> plan.access().url()).filter(url -> !url.equals(access.url()));
    if (other.isPresent()) {
      throw new IOException(
          "found a backup to " + other.get() + "; first end it with 'ninebark backup stop'");
    }
  }

  /**
   * Creates the bucket if it is missing, and returns its newest manifest. Refuses the archive of
   * another store.
   */
  private Optional<StoredManifest> newestOwn(ProviderAccess access, Provider provider)
      throws IOException {
    provider.createBucket();
    var archive = new Archive(provider, state.cipher());
    var plan = BackupPlan.at(access);
    var head = state.head(plan);
    if (head.isPresent()) {
      // Nothing that was planted may keep the operator from replacing the provider's key.
      return OwnChain.findOwn(archive, head.get());
    }
    var newest =
        new OwnChain(archive, state, plan, source.store())
            .tips().stream().filter(found -> found.store().equals(source.store())).findFirst();
    if (newest.isEmpty() && !hasWritten(plan) && !archive.manifests().list().isEmpty()) {
      throw new IOException(access + ": has the backup of another store; choose another folder");
    }
    return newest.isEmpty()
        ? Optional.empty()
        : Optional.of(archive.manifests().read(newest.get()));
  }

  private boolean hasWritten(BackupPlan plan) throws IOException {
    return state.head(plan).isPresent() || !state.sent(plan).manifests().isEmpty();
  }

  /**
   * Returns the last retention at this address, or else that of the last started or restored
   * backup.
   */
  public DefaultKeep defaultKeep(ProviderAccess access) throws IOException {
    requireStartable(access);
    var last = state.keep();
    var inUse = last.filter(keep -> keep.url().equals(access.url())).map(BackupState.Keep::time);
    if (inUse.isEmpty()) {
      try (var provider = providers.connect(access)) {
        var sent = state.sent(BackupPlan.at(access));
        // A forged manifest must not shorten the retention.
        inUse =
            newestOwn(access, provider)
                .filter(found ->
                    found.keyVersion() == state.cipher().newestVersion()
                        || sent.has(found.manifest().link()))
                .flatMap(found -> found.manifest().keep());
      }
    }
    return new DefaultKeep(
        inUse.or(() -> last.map(BackupState.Keep::time)).orElse(DEFAULT_KEEP).toSeconds(),
        inUse.isPresent());
  }

  /** Ends the backup, and returns its last restore point. The provider keeps what it has. */
  public Optional<RestorePointId> disable() throws IOException {
    var plan = state.plan();
    state.removePlan();
    hold.setBackupMissing(false);
    return plan.isEmpty() ? Optional.empty() : state.head(plan.get()).flatMap(RestorePointId::of);
  }

  /** Returns the state; empty if there is no backup. */
  public Optional<BackupStatus> status() throws IOException {
    var plan = state.plan();
    Optional<BackupStatus> status =
        plan.isEmpty()
            ? Optional.empty()
            : Optional.of(
                BackupStatus.of(
                    plan.get(), state, state.isRootKeySaved(isRootKeySaved), clock.instant()));
    lastStatus = status;
    return status;
  }

  /**
   * Returns the state, or the last known one if the index is offline. A server must call this
   * regularly, because the checks and the metrics learn only in this way that there is a backup.
   */
  public Optional<BackupStatus> knownStatus() {
    try {
      return status();
    } catch (IOException offline) {
      return lastStatus;
    }
  }

  private BackupPlan requirePlan() throws IOException {
    return state
        .plan()
        .orElseThrow(
            () -> new IOException("this store has no backup; see 'ninebark backup start --help'"));
  }

  /** Lists the kept moments at the provider. */
  public List<Day> days() throws IOException {
    var plan = requirePlan();
    var oldest = state.checked(plan).map(BackupState.Checked::oldest).orElse(Instant.MIN);
    try (var provider = providers.connect(plan.access())) {
      return days(
          new Archive(provider, state.cipher()).manifests().list().moments().tailSet(oldest));
    }
  }

  /** Groups sorted moments by day. */
  private static List<Day> days(Collection<Instant> moments) {
    var days = new TreeMap<Instant, Day>();
    moments.forEach(time ->
        days.merge(
            time.truncatedTo(ChronoUnit.DAYS),
            new Day(time, time, 1),
            (day, _) -> new Day(day.first, time, day.momentCount + 1)));
    return List.copyOf(days.values());
  }

  /** Starts a check, which {@link #requestedCheck} shows. */
  public void startCheck(boolean readsAll) throws IOException {
    var plan = requirePlan();
    requestedCheck.start(
        readsAll ? "check of all bytes" : "check", transcript -> check(plan, readsAll, transcript));
  }

  public Job requestedCheck() {
    return requestedCheck;
  }

  private void check(BackupPlan plan, boolean readsAll, Transcript transcript)
      throws IOException, InterruptedException {
    oneCheck.lockInterruptibly();
    try (var provider = providers.connect(plan.access())) {
      if (plan.hasObjectLock()) {
        checkObjectLock(provider, transcript);
      }
      new BackupCheck(provider, state, plan, isRootKeySaved, transcript, clock.time())
          .run(readsAll);
    } finally {
      oneCheck.unlock();
    }
  }

  /** Reports a failure as a problem, because the check must still extend the locks. */
  private static void checkObjectLock(Provider provider, Transcript transcript) {
    try {
      if (!provider.hasObjectLock()) {
        transcript.problem("the bucket no longer shows Object Lock");
      }
    } catch (IOException refused) {
      transcript.problem("the bucket no longer shows Object Lock: " + Failures.describe(refused));
    }
  }

  private Duration checkIfDue() throws IOException, InterruptedException {
    var plan =
        lastStatus.isPresent() && isBackgroundLeader.getAsBoolean()
            ? state.plan()
            : Optional.<BackupPlan>empty();
    if (plan.isPresent() && BackupCheck.isDue(plan.get(), state, clock.instant())) {
      checkDueSince = checkDueSince.or(() -> Optional.of(clock.instant()));
      try {
        check(plan.get(), false, new Transcript());
      } catch (SupersededException _) {
        // The first check of the new folder must not wait as it would after a failure.
      }
    }
    checkDueSince = Optional.empty();
    return CHECK_POLL_INTERVAL;
  }

  private Duration writeIfDue() throws IOException {
    var plan = isBackgroundLeader.getAsBoolean() ? state.plan() : Optional.<BackupPlan>empty();
    if (plan.isPresent() && hold.state().covers(RestoreHold.Scope.STORE)) {
      plan = Optional.empty();
    }
    if (!plan.map(BackupPlan::access).equals(connection.map(Connection::access))) {
      disconnect();
    }
    if (plan.isEmpty()) {
      return POLL_INTERVAL;
    }
    if (plan.equals(lastPlan) && System.nanoTime() - dueNanos < 0) {
      // The change or the failure that has led to this round still needs a write.
      writing.dueIn(Duration.ofNanos(dueNanos - System.nanoTime()));
      return POLL_INTERVAL;
    }
    lastPlan = plan;
    dueNanos = System.nanoTime() + INTERVAL.toNanos();
    if (connection.isEmpty()) {
      var provider = providers.connect(plan.get().access());
      connection =
          Optional.of(
              new Connection(
                  plan.get().access(), provider, new BackupWriter(source, state, provider)));
    }
    try {
      if (connection.orElseThrow().writer.write(plan.get(), clock.instant())) {
        dueNanos = System.nanoTime();
        return Duration.ZERO;
      }
      state
          .written(plan.get())
          .head()
          .map(head -> Duration.between(clock.instant(), head.plus(ManifestChain.IDLE_INTERVAL)))
          .filter(_ -> !source.index().activity().isAsleep())
          .ifPresent(writing::dueIn);
    } catch (SupersededException _) {
      // The next poll finds out whether this gateway still leads, and which folder is in use.
    }
    return POLL_INTERVAL;
  }

  private void disconnect() {
    connection.ifPresent(open -> open.provider.close());
    connection = Optional.empty();
  }

  @Override
  public List<Worker> workers() {
    return List.of(writing, checking);
  }

  @Override
  public void close() {
    writing.close();
    checking.close();
    requestedCheck.close();
    disconnect();
  }
}
