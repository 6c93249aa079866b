package ninebark.deploy.status;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;

/**
 * Keeps the other gateways of a cluster from reporting OK while the background leader warns of its
 * work. Only the leader knows whether that work is late or keeps failing, so it writes its name
 * into a row of the index while such a warning lasts.
 *
 * <p>Threads: one of its own; the finding is safe to read from any.
 */
public final class LeaderWarning implements Worker.Owner, AutoCloseable {
  /** A warning is shared after a minute, so that the repair of a few shards writes no row. */
  static final int ROUNDS_UNTIL_SHARED = 12;

  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final String ROW = "status/leader-warning";
  private static final int FEATURE_LEVEL = 5;

  /** The findings that come from the memory of the process that does the work. */
  private static final Set<FindingText> OF_WORK =
      Set.of(
          FindingText.SHARDS_MISSING,
          FindingText.SCRUB_LATE,
          FindingText.SCRUB_TOO_SLOW,
          FindingText.REENCODING_FAILS,
          FindingText.NOTIFICATIONS_FAIL,
          FindingText.DELIVERY_REFUSED,
          FindingText.WORKER_LATE,
          FindingText.WORKER_BEHIND_CLIENTS,
          FindingText.WORKER_FAILS);

  private final Index index;
  private final String self;
  private final BooleanSupplier isBackgroundLeader;
  private final Supplier<List<Finding>> findings;
  private final BackgroundLoop loop =
      new BackgroundLoop("warning of the leader", Cost.CONSTANT, INTERVAL, this::run);
  private int roundsWithWarning;
  private volatile Optional<String> otherLeader = Optional.empty();

  /**
   * @param findings returns the recent findings of this gateway
   */
  public LeaderWarning(
      Index index,
      String self,
      BooleanSupplier isBackgroundLeader,
      Supplier<List<Finding>> findings) {
    this.index = index;
    this.self = self;
    this.isBackgroundLeader = isBackgroundLeader;
    this.findings = findings;
  }

  public void start() {
    loop.start(index.activity());
  }

  Duration run() throws IOException {
    var stored = index.query(new Query.ListReports(ROW)).stream().map(Report::text).findFirst();
    if (!isBackgroundLeader.getAsBoolean()) {
      roundsWithWarning = 0;
      otherLeader = stored.filter(name -> !name.equals(self));
      return INTERVAL;
    }
    otherLeader = Optional.empty();
    boolean warns =
        findings.get().stream().anyMatch(one -> OF_WORK.contains(FindingText.valueOf(one.kind())));
    roundsWithWarning = warns ? Math.min(roundsWithWarning + 1, ROUNDS_UNTIL_SHARED) : 0;
    if (roundsWithWarning < ROUNDS_UNTIL_SHARED) {
      if (stored.isPresent()) {
        Reports.update(index, reports -> reports.delete(ROW));
      }
      // An idle store would otherwise need twelve hours to count the rounds.
      return warns ? loop.dueIn(INTERVAL) : INTERVAL;
    }
    if (!stored.equals(Optional.of(self))
        && index.query(new Query.ReadFeatureLevel()) >= FEATURE_LEVEL) {
      Reports.save(index, ROW, self);
    }
    return INTERVAL;
  }

  /** Returns a warning if another gateway leads, and has warned of its work for a minute. */
  public Optional<Finding> finding() {
    return otherLeader.map(name -> FindingText.LEADER_WARNS.with(name, name));
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
