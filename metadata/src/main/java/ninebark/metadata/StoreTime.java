package ninebark.metadata;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The time of a store, which no wrong clock can use to destroy data early. Pure.
 *
 * <p>A store cannot distinguish a year of downtime from a clock that is a year ahead. So it keeps
 * two bounds of the present, which are equal while all is well. New things get the upper bound, the
 * {@linkplain #date date}, so that they never seem older than they are. Old things are destroyed by
 * the {@linkplain #earliest() lower bound}, which advances only as far as monotonic clocks have
 * witnessed, and a tenth faster while it has to catch up with the wall clocks.
 *
 * <p>All numbers are milliseconds, and all but the first and {@code gainedMillis} count from 1970.
 *
 * @param runningMillis a count that advances with the monotonic clocks of the running processes
 * @param wallMillis what the wall clocks of most machines show
 * @param steadyMillis the time that never jumps ahead, unless an operator confirms the date
 * @param gainedMillis how much of the present gap the steady time has caught up; it is given back
 *     if the wall clocks return
 * @param estimates the periods in which the wall clocks were behind, oldest first
 */
public record StoreTime(
    long runningMillis,
    long wallMillis,
    long steadyMillis,
    long gainedMillis,
    long dateMillis,
    List<Estimate> estimates) {

  /** Readings of one clock over the network differ by less than this. */
  public static final long PRECISION_MILLIS = Duration.ofSeconds(5).toMillis();

  /** A clock that differs by more than this is wrong. */
  public static final long TOLERANCE_MILLIS = Duration.ofMinutes(1).toMillis();

  /** To close a gap takes so many times its length. */
  public static final int CATCH_UP_FACTOR = 10;

  /**
   * The time slows down for clocks that are behind by less, which is also what S3 tolerates in
   * signatures. A larger step back needs an operator, because it shortens new locks if it is wrong.
   */
  private static final long MAX_SLOWED_MILLIS = Duration.ofMinutes(15).toMillis();

  /** Other processes go on estimating until they have learned that the clocks are corrected. */
  private static final long ESTIMATE_MARGIN_MILLIS = Duration.ofHours(1).toMillis();

  private static final int MAX_ESTIMATES = 8;

  /**
   * A period in which the store continued its own dates, because the wall clocks were behind. If it
   * was switched off before, these dates are too early by that downtime.
   *
   * @param errorMillis how far the date jumped when the clocks were corrected; 0 until then
   */
  public record Estimate(long fromMillis, long untilMillis, long errorMillis) {
    /**
     * The period cannot really have begun after the present, so such an error came from a wrong
     * clock.
     */
    private Estimate limitedTo(long date) {
      return new Estimate(fromMillis, untilMillis, Math.min(errorMillis, date - fromMillis));
    }

    /** Returns a period that covers both, which keeps more, never less. */
    private Estimate joined(Estimate next) {
      return new Estimate(
          Math.min(fromMillis, next.fromMillis),
          Math.max(untilMillis, next.untilMillis),
          Math.max(errorMillis, next.errorMillis));
    }
  }

  public StoreTime {
    estimates = List.copyOf(estimates);
  }

  /** Returns the time of a store that believes this reading of the wall clocks. */
  public static StoreTime at(long millis) {
    return new StoreTime(0, millis, millis, 0, millis, List.of());
  }

  /**
   * Returns true if a date of the past lies in the future, because the clocks were ahead when it
   * was noted. A schedule must not wait for such a date.
   */
  public static boolean isInFuture(Instant noted, Instant now) {
    return noted.isAfter(now.plusMillis(TOLERANCE_MILLIS));
  }

  /**
   * Returns the date by which work on something is scheduled. A date in the future says nothing
   * about the age, and must not postpone a check or a re-encoding for years, so it counts as the
   * oldest of all dates. Nothing may be destroyed by the result.
   */
  public static Instant forScheduling(Instant dated, Instant now) {
    // Ranges of dates that begin at the epoch exclude it.
    return isInFuture(dated, now) ? Instant.ofEpochMilli(1) : dated;
  }

  /** Returns the date for new versions, locks and waiting periods. */
  public Instant date() {
    return Instant.ofEpochMilli(dateMillis);
  }

  /** Returns the earliest that the present can be. Everything that destroys waits for this time. */
  public Instant earliest() {
    return Instant.ofEpochMilli(Math.min(steadyMillis, wallMillis));
  }

  /**
   * Returns the time for destroying something that was dated between two moments. If its date may
   * be an estimate, the time is earlier by the error of that estimate.
   */
  public Instant earliestFor(Instant from, Instant until) {
    long errorMillis = 0;
    for (var each : estimates) {
      if (each.fromMillis <= until.toEpochMilli() && from.toEpochMilli() <= each.untilMillis) {
        errorMillis = Math.max(errorMillis, each.errorMillis);
      }
    }
    return earliest().minusMillis(errorMillis);
  }

  /** Returns the time for destroying something with this date. */
  public Instant earliestFor(Instant dated) {
    return earliestFor(dated, dated);
  }

  /** Returns how far the wall clocks are ahead of the steady time; negative if they are behind. */
  public Duration gap() {
    return Duration.ofMillis(wallMillis - steadyMillis);
  }

  /** Returns true if the wall clocks show a time that the store has already passed. */
  public boolean areClocksBehind() {
    return !estimates.isEmpty() && estimates.getLast().errorMillis == 0;
  }

  /** Returns what the wall clocks show at a running time, unless they are set meanwhile. */
  public long expectedWall(long running) {
    return wallMillis + running - runningMillis;
  }

  /** Returns the time after a reading of the clocks. An outdated reading changes nothing. */
  public StoreTime advancedTo(long running, long wall) {
    if (running < runningMillis) {
      return this;
    }
    long witnessed = steadyMillis + running - runningMillis;
    long continuedDate = dateMillis + running - runningMillis;
    long gap = wall - witnessed;
    // Both times are rounded, so that many short steps add up to as much as one long step.
    long limit = running / CATCH_UP_FACTOR - runningMillis / CATCH_UP_FACTOR;
    long slowed = areClocksBehind() && -gap <= MAX_SLOWED_MILLIS ? limit : 0;
    if (-gap - slowed > gainedMillis + TOLERANCE_MILLIS) {
      long estimated = continuedDate - slowed;
      return new StoreTime(
          running, wall, witnessed - slowed, gainedMillis, estimated, estimatedUntil(estimated));
    }

    // Only a gap that the previous reading has shown too can have shrunk since then.
    long knownGap = Math.max(0, wallMillis - steadyMillis);
    long step = Math.clamp(gap, -gainedMillis - limit, Math.min(limit, knownGap));
    long steady = witnessed + step;
    long date = steady - wall > PRECISION_MILLIS ? steady : wall;
    return new StoreTime(
        running,
        wall,
        steady,
        steady < wall ? gainedMillis + step : 0,
        date,
        estimatesAfterCorrection(continuedDate, date));
  }

  /** Returns the time after an operator has confirmed that the wall clocks are right. */
  public StoreTime confirmed() {
    return new StoreTime(
        runningMillis,
        wallMillis,
        wallMillis,
        0,
        wallMillis,
        estimatesAfterCorrection(dateMillis, wallMillis));
  }

  /** Begins or extends the newest estimate, which stays open while the clocks are behind. */
  private List<Estimate> estimatedUntil(long date) {
    var all = new ArrayList<>(estimates);
    long from = areClocksBehind() ? all.removeLast().fromMillis : dateMillis;
    all.add(new Estimate(from, date, 0));
    return all;
  }

  /** Closes the open estimate, and forgets it unless its dates were too early. */
  private List<Estimate> estimatesAfterCorrection(long estimatedDate, long date) {
    if (estimates.isEmpty()) {
      return estimates;
    }
    var all = new ArrayList<>(estimates);
    if (areClocksBehind()) {
      all.add(
          new Estimate(
              all.removeLast().fromMillis,
              estimatedDate + ESTIMATE_MARGIN_MILLIS,
              date - estimatedDate));
    }
    all.replaceAll(each -> each.limitedTo(date));
    all.removeIf(each -> each.errorMillis <= PRECISION_MILLIS);
    if (all.size() > MAX_ESTIMATES) {
      int smallest =
          IntStream.range(1, all.size())
              .boxed()
              .min(Comparator.comparingLong(at -> all.get(at - 1).joined(all.get(at)).errorMillis))
              .orElseThrow();
      var next = all.remove(smallest);
      all.set(smallest - 1, all.get(smallest - 1).joined(next));
    }
    return all;
  }
}
