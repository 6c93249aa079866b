package ninebark.metadata.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import ninebark.metadata.ClockReadings;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.StoreClock;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.storagenode.background.Activity;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Machines with clocks of their own keep the time of one real state machine. */
class TimekeeperTest {
  private static final long SECOND = 1_000;
  private static final long MINUTE = 60 * SECOND;
  private static final long HOUR = 60 * MINUTE;
  private static final long DAY = 24 * HOUR;
  private static final long YEAR = 365 * DAY;
  private static final long ROUND = 30 * SECOND;

  private final MemoryRows rows = new MemoryRows();
  private final List<Machine> machines = new ArrayList<>();
  private long trueMillis = 1_800_000_000_000L;
  private boolean drivesSleep;
  private Activity activity = Activity.constant();

  private final class Machine implements Timekeeper.Peers {
    long wallError;
    long monotonicError;
    boolean isOff;
    ProcessClock clock;
    MemoryIndex index;
    Timekeeper keeper;

    void start() {
      isOff = false;
      monotonicError = -trueMillis;
      clock =
          new ProcessClock(
              () -> Instant.ofEpochMilli(trueMillis + wallError),
              () -> (trueMillis + monotonicError) * 1_000_000);
      index = new MemoryIndex(clock, rows);
      keeper =
          new Timekeeper(
              clock,
              new ForwardingIndex() {
                @Override
                public Index index() {
                  return index;
                }

                @Override
                public Activity activity() {
                  return activity;
                }
              },
              machines.size() == 1 ? Optional.empty() : Optional.of(this),
              new Timekeeper.Settings(Duration.ofDays(1), drivesSleep));
    }

    /** Returns the date that the index gives to something that this machine stores now. */
    long store() {
      index.submit(new Command.RaiseGcWatermark(clock.earliest().toEpochMilli() - DAY));
      return index.query(new Query.ReadClock()).millis();
    }

    long earliest() {
      return clock.earliest().toEpochMilli();
    }

    @Override
    public String self() {
      return "machine-" + machines.indexOf(this);
    }

    @Override
    public ClockReadings read() {
      var readings = new HashMap<String, Long>();
      running().forEach(one -> readings.put(one.self(), trueMillis + one.wallError));
      return new ClockReadings(readings, machines.size());
    }

    @Override
    public void handOver(List<String> successors) {
      assertThat(successors).isNotEmpty().doesNotContain(self());
    }
  }

  private List<Machine> running() {
    return machines.stream().filter(one -> !one.isOff).toList();
  }

  private Machine found(int count) {
    for (int number = 0; number < count; number++) {
      machines.add(new Machine());
    }
    machines.forEach(Machine::start);
    round();
    return machines.getFirst();
  }

  /** The machines of a cluster that is awake write all the time, because they ask for the lease. */
  private void round() {
    for (var machine : running()) {
      var _ = machine.keeper.runOnce();
      var _ = machine.store();
    }
  }

  private void run(long millis) {
    for (long passed = 0; passed < millis; passed += ROUND) {
      trueMillis += ROUND;
      round();
    }
  }

  private void setAllClocks(long error) {
    machines.forEach(one -> one.wallError = error);
    round();
  }

  private void restartAfter(long downtime, long wallError) {
    trueMillis += downtime;
    machines.forEach(Machine::start);
    setAllClocks(wallError);
  }

  private void confirm() throws IOException {
    assertThat(machines.getFirst().keeper.confirm(Instant.ofEpochMilli(trueMillis))).isTrue();
    round();
  }

  private static long anyError(SplittableRandom random) {
    long unit = List.of(2 * MINUTE, HOUR, DAY, YEAR).get(random.nextInt(4));
    return unit * random.nextInt(1, 20) * (random.nextBoolean() ? 1 : -1);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 5})
  void a_minority_moves_neither_dates_nor_deletions_and_is_named_by_all(int count) {
    found(count);
    var random = new SplittableRandom(count);
    for (int step = 0; step < 100; step++) {
      machines.forEach(one -> one.wallError = 0);
      for (int wrong = 0; wrong < Math.max(1, (count - 1) / 2); wrong++) {
        var machine = machines.get(random.nextInt(count));
        machine.wallError = anyError(random);
        switch (random.nextInt(4)) {
          case 0 -> machine.start();
          case 1 -> machine.monotonicError += Math.abs(machine.wallError) % (YEAR + 1);
          default -> {}
        }
        assertThat(machine.store()).as("before any machine has noticed").isEqualTo(trueMillis);
        assertThat(machine.earliest()).isLessThanOrEqualTo(trueMillis);
      }
      round();
      run(ROUND);
      var wrong = machines.stream().filter(one -> one.wallError != 0).map(Machine::self).toList();
      for (var machine : machines) {
        assertThat(machine.store()).isEqualTo(trueMillis);
        assertThat(machine.earliest()).isEqualTo(trueMillis);
        assertThat(machine.keeper.state().wrongClocks()).containsOnlyKeys(wrong);
        assertThat(machine.keeper.isOwnClockRight()).isEqualTo(machine.wallError == 0);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {YEAR, -YEAR})
  void one_right_clock_prevails_over_a_wrong_one_while_the_third_machine_is_off(long error) {
    var first = found(3);
    trueMillis += DAY;
    machines.forEach(Machine::start);
    machines.getLast().isOff = true;
    first.wallError = error;
    round();
    assertThat(first.store()).isEqualTo(trueMillis);
  }

  /**
   * Clocks that are behind show a time that the store has passed. Others look like a shorter
   * downtime, and no store could notice them.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void whatever_all_clocks_show_nothing_ages_more_than_a_tenth_too_fast(int count)
      throws IOException {
    record Stored(long date, long trueMillis) {}
    var first = found(count);
    long began = trueMillis;
    var random = new SplittableRandom(count);
    var stored = new ArrayList<Stored>();
    long aheadMillis = 0;
    for (int step = 0; step < 400; step++) {
      long error = random.nextInt(3) == 0 ? 0 : anyError(random);
      long downtime = random.nextBoolean() ? 0 : random.nextLong(200 * DAY);
      error -= error < 0 ? trueMillis + downtime - began + HOUR : 0;
      if (downtime > 0) {
        restartAfter(downtime, error);
      } else {
        setAllClocks(error);
      }
      stored.add(new Stored(first.store(), trueMillis));
      run(2 * MINUTE);
      aheadMillis += error > 0 ? 2 * MINUTE : 0;
      if (error == 0 && random.nextBoolean()) {
        confirm();
        aheadMillis = 0;
        assertThat(first.earliest()).isEqualTo(trueMillis);
        assertThat(first.store()).isEqualTo(trueMillis);
      }
      var time = first.clock.time();
      long excess = Long.MIN_VALUE;
      for (var one : stored) {
        long age = time.earliestFor(Instant.ofEpochMilli(one.date)).toEpochMilli() - one.date;
        excess = Math.max(excess, age - (trueMillis - one.trueMillis));
      }
      assertThat(excess).as("step %d", step).isLessThanOrEqualTo(aheadMillis / 10);
      assertThat(time.estimates()).hasSizeLessThan(10);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void the_time_catches_up_with_a_downtime_in_ten_times_its_length(int count) {
    var first = found(count);
    restartAfter(10 * MINUTE, 0);
    assertThat(first.store()).isEqualTo(trueMillis);
    run(50 * MINUTE);
    assertThat(first.earliest()).isEqualTo(trueMillis - 5 * MINUTE);
    run(51 * MINUTE);
    assertThat(first.earliest()).isEqualTo(trueMillis);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void restarts_do_not_make_a_wrong_date_true(int count) {
    var first = found(count);
    for (int restart = 0; restart < 5; restart++) {
      restartAfter(0, YEAR);
    }
    assertThat(first.earliest()).isEqualTo(trueMillis);
  }

  @ParameterizedTest
  @ValueSource(longs = {20 * MINUTE, YEAR, -20 * MINUTE, -YEAR})
  void a_corrected_clock_leaves_no_trace(long error) {
    var first = found(1);
    setAllClocks(error);
    run(2 * HOUR);
    setAllClocks(0);
    assertThat(first.store()).isEqualTo(trueMillis);
    assertThat(first.clock.time().gap()).isZero();
    assertThat(first.clock.time().estimates()).isEmpty();
  }

  @Test
  void a_store_that_began_with_a_clock_ahead_ends_no_lock_and_can_be_set_back() throws IOException {
    trueMillis += YEAR;
    var first = found(1);
    restartAfter(-YEAR, 0);
    assertThat(first.clock.time().areClocksBehind()).isTrue();
    assertThat(first.earliest()).isEqualTo(trueMillis);
    confirm();
    assertThat(first.store()).isEqualTo(trueMillis);
  }

  @Test
  void a_confirmation_does_not_hold_for_a_clock_that_has_jumped_since() throws IOException {
    var first = found(1);
    setAllClocks(YEAR);
    assertThat(first.keeper.confirm(Instant.ofEpochMilli(trueMillis))).isFalse();
    assertThat(first.earliest()).isEqualTo(trueMillis);
  }

  @Test
  void garbage_waits_for_its_grace_time_after_a_jump_but_not_for_the_whole_gap() {
    var first = found(1);
    var grace = Duration.ofMinutes(15);
    run(HOUR);
    var before = Instant.ofEpochMilli(first.store());
    first.wallError = YEAR;
    assertThat(first.clock.ago(grace)).isBefore(before);
    round();
    var after = Instant.ofEpochMilli(first.store());
    run(13 * MINUTE);
    assertThat(first.clock.ago(grace)).isBefore(before);
    run(3 * MINUTE);
    assertThat(first.clock.ago(grace)).isAfter(after);
  }

  @Test
  void an_idle_server_whose_drives_sleep_writes_its_time_only_when_it_stops() {
    drivesSleep = true;
    var first = found(1);
    var recorded = first.index.query(new Query.ReadStoreTime());
    trueMillis += DAY;
    var _ = first.keeper.runOnce();
    assertThat(first.index.query(new Query.ReadStoreTime())).isEqualTo(recorded);
    first.keeper.close();
    restartAfter(MINUTE, 0);
    assertThat(first.earliest()).isEqualTo(trueMillis - MINUTE);
  }

  @Test
  void an_idle_cluster_keeps_its_time_without_entries_despite_a_wrong_clock_and_restarts() {
    var first = found(3);
    activity = new Activity(Duration.ZERO);
    var recorded = first.index.query(new Query.ReadStoreTime());
    first.wallError = YEAR;
    stayIdle(DAY);
    assertThat(first.index.query(new Query.ReadStoreTime())).isEqualTo(recorded);
    assertThat(first.keeper.isOwnClockRight()).isFalse();

    machines.getLast().start();
    stayIdle(MINUTE);
    assertThat(machines).allMatch(one -> one.earliest() == trueMillis);

    stayIdle(DAY);
    first.keeper.close();
    restartAfter(MINUTE, 0);
    assertThat(first.earliest()).isEqualTo(trueMillis - MINUTE);
  }

  private void stayIdle(long millis) {
    for (long passed = 0; passed < millis; passed += ROUND) {
      trueMillis += ROUND;
      for (var machine : machines) {
        var _ = machine.keeper.runOnce();
        assertThat(machine.earliest()).isLessThanOrEqualTo(trueMillis);
      }
    }
  }

  @Test
  void the_time_returns_by_itself_to_a_clock_that_was_some_minutes_ahead_for_long() {
    var first = found(1);
    setAllClocks(5 * MINUTE);
    run(HOUR);
    setAllClocks(0);
    run(HOUR);
    assertThat(first.store()).isEqualTo(trueMillis);
    assertThat(first.clock.time().gap()).isZero();
    assertThat(first.clock.time().estimates()).isEmpty();
  }

  @Test
  void a_mistyped_correction_of_the_clock_does_not_keep_objects_for_years() {
    var first = found(1);
    setAllClocks(-50 * YEAR);
    var dated = Instant.ofEpochMilli(first.store());
    setAllClocks(10 * YEAR);
    run(MINUTE);
    setAllClocks(0);
    assertThat(first.clock.time().earliestFor(dated).toEpochMilli()).isEqualTo(trueMillis - MINUTE);
  }

  @Test
  void many_starts_without_a_battery_do_not_spread_the_error_of_one_long_downtime()
      throws IOException {
    var first = found(1);
    var dates = new ArrayList<Instant>();
    for (int start = 0; start < 20; start++) {
      restartAfter(start == 0 ? 60 * DAY : MINUTE, -50 * YEAR);
      setAllClocks(0);
      confirm();
      dates.add(Instant.ofEpochMilli(first.store()));
      run(MINUTE);
    }
    assertThat(dates)
        .allMatch(
            date -> first.clock.time().earliestFor(date).toEpochMilli() >= trueMillis - MINUTE);
  }

  @Test
  void the_state_machine_lets_no_entry_make_the_time_jump() {
    var first = found(1);
    var right = first.clock.time();
    var wrong = right.advancedTo(right.runningMillis(), trueMillis + YEAR).confirmed();
    var claiming =
        new StoreClock() {
          @Override
          public Instant instant() {
            return wrong.date();
          }

          @Override
          public Stamp stamp() {
            return new Stamp(wrong.dateMillis(), Optional.of(wrong));
          }
        };
    new MemoryIndex(claiming, rows).submit(new Command.RecordTime(wrong));
    new MemoryIndex(wrong::date, rows).submit(new Command.RecordTime(wrong));
    assertThat(first.index.query(new Query.ReadStoreTime()).orElseThrow().steadyMillis())
        .isEqualTo(trueMillis);
  }
}
