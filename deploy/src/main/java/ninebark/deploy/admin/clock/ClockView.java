package ninebark.deploy.admin.clock;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import ninebark.metadata.StoreTime;
import ninebark.metadata.time.Timekeeper;
import ninebark.storagenode.units.Amounts;

/**
 * The store's time and the clocks of its machines, as {@code GET /clock} returns them.
 *
 * @param clock what the wall clocks of most machines show
 */
record ClockView(
    Instant clock, Instant storeTime, List<WrongClock> wrongClocks, List<EarlyDates> earlyDates) {
  /** A period whose dates are too early, because the clock was behind after a downtime. */
  record EarlyDates(Instant from, Instant until, long errorSeconds) {}

  /**
   * @param aheadSeconds negative if the clock is behind
   */
  record WrongClock(String machine, long aheadSeconds) {}

  static ClockView of(Timekeeper.State state) {
    return new ClockView(
        seconds(state.time().wallMillis()),
        seconds(state.time().steadyMillis()),
        state.wrongClocks().entrySet().stream()
            .map(one -> new WrongClock(one.getKey(), one.getValue().toSeconds()))
            .toList(),
        state.time().estimates().stream()
            .filter(one -> one.errorMillis() > 0)
            .map(one ->
                new EarlyDates(
                    seconds(one.fromMillis()),
                    seconds(one.untilMillis()),
                    one.errorMillis() / 1000))
            .toList());
  }

  private static Instant seconds(long millis) {
    return Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS);
  }

  private Duration gap() {
    return Duration.between(storeTime, clock);
  }

  boolean agrees() {
    return gap().abs().toMillis() <= StoreTime.PRECISION_MILLIS;
  }

  String text() {
    var text =
        new StringBuilder("clock          %s%nstore's time   %s%n%n".formatted(clock, storeTime));
    if (agrees()) {
      text.append("The store's time agrees with the clock.\n");
    } else if (gap().isPositive()) {
      text.append(
          "The clock is %s ahead, because the store was stopped or the clock has jumped.%nLocks end and data expires by the store's time, which gains one second in ten, and so needs%n%s to catch up, unless you confirm the date.%n"
              .formatted(
                  Amounts.span(gap()),
                  Amounts.span(gap().multipliedBy(StoreTime.CATCH_UP_FACTOR))));
    } else {
      text.append(
          "The clock is %s behind. New objects are dated by the store's time, while locks and%nlifecycle rules wait for the clock.%n"
              .formatted(Amounts.span(gap().abs())));
    }
    for (var wrong : wrongClocks) {
      text.append(
          "The clock of %s shows %s, and is ignored.%n"
              .formatted(wrong.machine, clock.plusSeconds(wrong.aheadSeconds)));
    }
    for (var early : earlyDates) {
      text.append(
          "Objects dated from %s to %s are kept %s longer, because the clock was behind.%n"
              .formatted(
                  early.from, early.until, Amounts.span(Duration.ofSeconds(early.errorSeconds))));
    }
    return text.toString();
  }

  /** Describes the consequences of confirming the clock, for the operator. */
  String consequence() {
    return gap().isPositive()
        ? "%nIf you confirm the date, everything that is due in these %s happens now and for good:%nlocks end, lifecycle rules delete objects, and KMS keys that wait for deletion are destroyed.%n'ninebark lifecycle preview --bucket NAME' shows how much a bucket's rules would delete.%n"
            .formatted(Amounts.span(gap()))
        : "%nIf you confirm the date, new objects and their locks are dated by the clock. Existing ones%nkeep their later dates.%n"
            .formatted();
  }
}
