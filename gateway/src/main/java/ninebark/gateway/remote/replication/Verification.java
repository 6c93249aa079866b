package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.gateway.services.sites.MissingVersion;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.storagenode.background.Activity;

/**
 * The state of the comparisons of a bucket with one target. It is kept in the index, so that a
 * comparison goes on after a restart, and every gateway can report it. Immutable.
 *
 * @param id as {@link ReplicationReports#key} returns it
 * @param target ARN
 * @param equalAt the target was seen to have everything from before this time. Empty if it never
 *     was, or if it may have lost something since
 * @param isDoubted true if it may have, and no comparison has finished since
 * @param last the last finished comparison
 * @param running the comparison that has not finished
 */
public record Verification(
    String id,
    String target,
    Optional<Instant> equalAt,
    boolean isDoubted,
    Optional<Run> last,
    Optional<Run> running) {
  private static final String REPORT = Report.VERIFICATION;

  /** Comparisons of equal sites take at most one part in so many of the time. */
  private static final int PAUSE_FACTOR = 200;

  private static final Duration MIN_PAUSE = Duration.ofMinutes(5);
  private static final Duration MAX_PAUSE = Duration.ofDays(1);

  /** The same after a comparison that has not ended with equal sites. */
  private static final int RETRY_FACTOR = 10;

  private static final Duration MIN_RETRY = Duration.ofSeconds(15);

  /**
   * One comparison, as far as it has come.
   *
   * @param cause identifies a resync; empty for a regular comparison
   * @param sentUntil time until which the change feed had sent everything
   * @param targetTime the target's clock at the beginning
   * @param after the last finished key; empty before the first one
   * @param busyMillis time of all its steps, capped for each range unless versions are missing
   * @param saved end of its last step
   * @param failedBefore the bucket's count of failed versions at the beginning
   * @param isUndecided true if the target was changing a version that differs
   * @param missing some of the versions that {@code missingCount} counts
   */
  public record Run(
      String cause,
      Instant began,
      Instant sentUntil,
      Instant targetTime,
      String after,
      long busyMillis,
      Instant saved,
      long failedBefore,
      boolean isUndecided,
      long missingCount,
      List<MissingVersion> missing) {
    boolean isEqual() {
      return missingCount == 0 && !isUndecided;
    }
  }

  static Verification read(Index index, Bucket bucket, String arn) throws IOException {
    var id = ReplicationReports.key(bucket.id(), arn);
    return list(index, REPORT + id).stream()
        .filter(each -> each.id.equals(id))
        .findFirst()
        .orElse(
            new Verification(id, arn, Optional.empty(), false, Optional.empty(), Optional.empty()));
  }

  /** Returns the states of all buckets that are replicated to a second site. */
  public static List<Verification> all(Index index) throws IOException {
    return list(index, REPORT);
  }

  private static List<Verification> list(Index index, String prefix) throws IOException {
    return index.query(new Query.ListReports(prefix)).stream()
        .map(report -> AdminJson.read(report.text(), Verification.class))
        .toList();
  }

  /** Changes the stored state, which another worker may have changed since this was read. */
  Verification update(Index index, UnaryOperator<Verification> change) throws IOException {
    return Reports.compute(
        index,
        reports -> {
          var stored =
              reports.get(REPORT + id).map(text -> AdminJson.read(text, Verification.class));
          var next = change.apply(stored.orElse(this));
          reports.put(REPORT + id, AdminJson.write(next));
          return next;
        });
  }

  void forget(Index index) throws IOException {
    Reports.save(index, REPORT + id, "");
  }

  /** Returns the state of a target that may have lost versions. */
  Verification doubted() {
    return new Verification(id, target, Optional.empty(), true, last, running);
  }

  Verification with(Run step) {
    return new Verification(id, target, equalAt, isDoubted, last, Optional.of(step));
  }

  Verification finished(Run run) {
    var until = run.sentUntil.isBefore(run.began) ? run.sentUntil : run.began;
    return new Verification(
        id,
        target,
        run.isEqual() ? Optional.of(until) : equalAt,
        false,
        Optional.of(run),
        Optional.empty());
  }

  /**
   * Returns true if the target's process has started since it was compared, or its time went back.
   */
  boolean predates(Instant started, Instant targetTime) {
    return last.map(Run::targetTime)
        .filter(
            compared -> started.isAfter(compared) || targetTime.isBefore(compared.minus(MIN_PAUSE)))
        .isPresent();
  }

  /**
   * Returns true if a comparison should begin or go on.
   *
   * @param hasFailed true if versions have the status FAILED
   */
  boolean isDue(Instant now, boolean hasFailed, Activity activity) {
    if (running.isPresent() || last.isEmpty() || isDoubted) {
      return true;
    }
    var busy = Duration.ofMillis(last.get().busyMillis);
    var pause =
        hasFailed || !last.get().isEqual()
            ? within(busy.multipliedBy(RETRY_FACTOR), MIN_RETRY)
            : within(busy.multipliedBy(PAUSE_FACTOR), activity.isIdle() ? MAX_PAUSE : MIN_PAUSE);
    var since = pause.equals(MAX_PAUSE) ? activity.forSchedule(last.get().saved) : last.get().saved;
    return Duration.between(since, now).abs().compareTo(pause) >= 0;
  }

  private static Duration within(Duration pause, Duration least) {
    return Duration.ofMillis(Math.clamp(pause.toMillis(), least.toMillis(), MAX_PAUSE.toMillis()));
  }

  /**
   * Returns the number of versions and deletions that could not be replicated.
   *
   * @param failed the counts of {@link ReplicationReports}, which are saved a moment later
   */
  public long missingCount(Map<String, Long> failed) {
    long found =
        Stream.of(last, running)
            .flatMap(Optional::stream)
            .mapToLong(Run::missingCount)
            .max()
            .orElse(0);
    return Math.max(found, failed.getOrDefault(id, 0L));
  }

  /** Returns some of the versions that the last comparison could not replicate. */
  public List<MissingVersion> missing() {
    return last.map(Run::missing).orElse(List.of());
  }
}
