package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import ninebark.gateway.protocol.document.ObjectOwnership;
import ninebark.gateway.remote.replication.Verification.Run;
import ninebark.gateway.s3.targets.ComparisonFormat.Terms;
import ninebark.gateway.s3.targets.RefusedCount;
import ninebark.gateway.s3.targets.VersionStatuses;
import ninebark.gateway.services.sites.MissingVersion;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.SettingTimes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one step of the comparison of a bucket with its target, repairs what differs, and saves how
 * far it has come. Threads: one, and only one step of a bucket and target at a time.
 */
final class BucketVerifier implements RangeRepair.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(BucketVerifier.class);

  /** The cutoff of a resync. The clock of another site may be ahead. */
  private static final Instant NO_CUTOFF = Instant.parse("9999-12-31T00:00:00Z");

  /** Far longer than the comparison of an equal range takes. */
  private static final Duration MAX_RANGE_TIME = Duration.ofSeconds(1);

  private final Index index;
  private final Bucket bucket;
  private final VersionStatuses statuses;
  private final TargetBucket target;
  private final RangeRepair.Sender sender;
  private final RefusedCount failedCount;
  private final InstantSource clock;
  private final List<MissingVersion> missing = new ArrayList<>();
  private Verification state;
  private long missingCount;
  private boolean isUndecided;

  /** The number of ranges that this step has finished. */
  private long rangeCount;

  /**
   * @param statuses must not change {@code failedCount}, nor may the sender
   * @param failedCount the bucket's count of failed versions, which a finished comparison corrects
   */
  BucketVerifier(
      Bucket bucket,
      VersionStatuses statuses,
      TargetBucket target,
      RangeRepair.Sender sender,
      RefusedCount failedCount,
      InstantSource clock)
      throws IOException {
    this.index = statuses.index();
    this.bucket = bucket;
    this.statuses = statuses;
    this.target = target;
    this.sender = sender;
    this.failedCount = failedCount;
    this.clock = clock;
    state = Verification.read(index, bucket, statuses.arn());
  }

  /**
   * Runs a step of a regular comparison. Returns true if it was the last one.
   *
   * @param sentUntil time until which the change feed has sent everything
   */
  boolean verify(Instant sentUntil, BooleanSupplier isTimeUp)
      throws IOException, InterruptedException {
    var running = state.running().filter(run -> run.cause().isEmpty());
    return step(running.isPresent() ? running.get() : begin("", sentUntil), isTimeUp);
  }

  /**
   * Runs a step of a resync. Returns true if it was the last one.
   *
   * @param cause identifies the resync; not empty
   * @param mayResume true if a saved resync with this cause may go on
   */
  boolean resync(String cause, boolean mayResume, BooleanSupplier isTimeUp)
      throws IOException, InterruptedException {
    var running = state.running().filter(run -> mayResume && run.cause().equals(cause));
    if (running.isEmpty()) {
      state = state.update(index, Verification::doubted);
      LOG.info("replication of bucket {} to {}: resyncing", bucket.name(), statuses.arn());
    }
    return step(running.isPresent() ? running.get() : begin(cause, NO_CUTOFF), isTimeUp);
  }

  private Run begin(String cause, Instant sentUntil) throws IOException, InterruptedException {
    var now = clock.instant();
    var targetTime = target.probe().now();
    return new Run(
        cause, now, sentUntil, targetTime, "", 0, now, failedCount.sum(), false, 0, List.of());
  }

  private boolean step(Run run, BooleanSupplier isTimeUp) throws IOException, InterruptedException {
    var began = clock.instant();
    missing.addAll(run.missing());
    missingCount = run.missingCount();
    isUndecided = run.isUndecided();
    var reached = compare(run, isTimeUp);
    var now = clock.instant();
    var next =
        new Run(
            run.cause(),
            run.began(),
            run.sentUntil(),
            run.targetTime(),
            reached.map(ObjectKey::value).orElse(""),
            run.busyMillis() + busyMillis(Duration.between(began, now)),
            now,
            run.failedBefore(),
            isUndecided,
            missingCount,
            List.copyOf(missing));
    if (reached.isPresent()) {
      state = state.update(index, stored -> stored.with(next));
      return false;
    }
    // Versions that have failed in the change feed meanwhile may be behind the comparison.
    failedCount.set(missingCount + Math.max(0, failedCount.sum() - run.failedBefore()));
    var site = target.probe();
    state =
        state.update(
            index,
            stored -> {
              var finished = stored.finished(next);
              // A target that was restarted or doubted meanwhile may have lost what was compared.
              return finished.predates(site.started(), site.now())
                      || (stored.isDoubted() && !state.isDoubted())
                  ? finished.doubted()
                  : finished;
            });
    return true;
  }

  /**
   * Returns a step's time, capped for each range unless versions are missing. The pause before the
   * next comparison is a multiple of it. Successful repairs, outages and jumps of the clock do not
   * recur, and must not delay the detection of the next loss.
   */
  private long busyMillis(Duration elapsed) {
    long limit = missingCount > 0 ? Long.MAX_VALUE : rangeCount * MAX_RANGE_TIME.toMillis();
    return Math.clamp(elapsed.toMillis(), 0, limit);
  }

  /** Returns the last finished key; empty at the end of the bucket. */
  private Optional<ObjectKey> compare(Run run, BooleanSupplier isTimeUp)
      throws IOException, InterruptedException {
    boolean isResync = !run.cause().isEmpty();
    var times =
        SettingTimes.parse(index.query(new Query.ReadDocument(bucket.id(), SettingTimes.DOCUMENT)));
    var scope =
        new ReplicationScope(statuses.rules(), statuses.arn(), times, isResync, run.sentUntil());
    var terms = new Terms(isResync ? NO_CUTOFF : run.began(), run.began(), hasAcls(index, bucket));
    var comparison =
        new BucketComparison(index, bucket.id(), terms, target, scope::expects, scope::isSettled);
    var repair = new RangeRepair(statuses, scope, terms, target, sender, this);
    var after = Optional.of(run.after()).filter(key -> !key.isEmpty()).map(ObjectKey::new);
    do {
      var span = comparison.compareAfter(after);
      for (var suspect : span.suspects()) {
        repair.repair(suspect);
        if (isTimeUp.getAsBoolean()) {
          rangeCount += span.ranges().indexOf(suspect.range()) + 1;
          return suspect.range().end();
        }
      }
      rangeCount += span.ranges().size();
      after = span.end();
    } while (after.isPresent() && !isTimeUp.getAsBoolean());
    return after;
  }

  static boolean hasAcls(Index index, Bucket bucket) throws IOException {
    return index
        .query(new Query.ReadDocument(bucket.id(), ObjectOwnership.KIND.name()))
        .map(ObjectOwnership.KIND.parser())
        .orElse(ObjectOwnership.OBJECT_WRITER)
        .allowsAcls();
  }

  @Override
  public void lost() throws IOException {
    if (state.equalAt().isPresent()) {
      LOG.warn(
          "replication of bucket {} to {}: the target has lost versions; they are sent again",
          bucket.name(),
          statuses.arn());
      state = state.update(index, Verification::doubted);
    }
  }

  @Override
  public void missing(VersionName version, String reason) {
    missingCount++;
    if (missing.size() < MissingVersion.MAX_NAMED) {
      missing.add(
          new MissingVersion(
              bucket.name().value(),
              version.key().value(),
              version.id().text(),
              statuses.arn(),
              reason));
    }
  }

  @Override
  public void undecided() {
    isUndecided = true;
  }
}
