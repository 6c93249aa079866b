package ninebark.deploy.simulation.consensus;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Causes the faults of a schedule. Each schedule has only some kinds of faults (swarm testing). A
 * fault comes at a random time, or at the next {@link Moment} of a random kind, because a state
 * that lasts for a millisecond would otherwise hardly ever be hit. For the same reason, faults may
 * end at a moment, and each schedule repeats a few {@link Reaction}s at its rare moments.
 */
final class Nemesis {
  enum Moment {
    START,
    CANDIDACY,
    VOTE,
    NEW_LEADER,
    ACKNOWLEDGEMENT,
    NEW_VOTERS,
    SNAPSHOT,
    INSTALLATION,
    TRUNCATION,
    PURGE,
    LOG_FSYNC,
    FSYNC,
    PREEMPTION
  }

  enum Fault {
    KILL,
    POWER_CUT,
    /** All machines lose their power. */
    BLACKOUT,
    RESTART,
    PAUSE,
    /** All machines stand still, so that all their timeouts fire together. */
    TIMEOUTS,
    ISOLATION,
    /** The leader is isolated, and still takes many entries. It may restart in the end. */
    BACKLOG,
    CUT_LINK,
    ONE_WAY,
    FIREWALL,
    SLOW_LINK,
    RESET,
    SLOW_DRIVE,
    CRAWLING_DRIVE,
    HUNG_DRIVE,
    FULL_DRIVE,
    HAND_OVER,
    LOST_FOLDER,
    REVERT
  }

  /** A small disturbance, from which a group recovers by itself. */
  private enum Reaction {
    OWN_TIMEOUT,
    ANY_TIMEOUTS,
    SLOW_ACCESS,
    OLD_MESSAGES
  }

  private record Waiter(BiPredicate<Moment, Machine> isDue, Runnable action) {}

  private static final List<Moment> RARE =
      List.of(
          Moment.START, Moment.NEW_LEADER, Moment.NEW_VOTERS, Moment.SNAPSHOT, Moment.PREEMPTION);

  /** The moments at which a replica changes its role or replaces its log. */
  private static final Set<Moment> CHANGES =
      Set.of(
          Moment.CANDIDACY, Moment.VOTE, Moment.NEW_LEADER, Moment.INSTALLATION, Moment.TRUNCATION);

  /** The faults that make logs differ. Each schedule favours one of them. */
  private static final List<Fault> DIVIDING =
      List.of(Fault.BACKLOG, Fault.BACKLOG, Fault.KILL, Fault.POWER_CUT, Fault.REVERT);

  private static final Duration LONGEST = Duration.ofSeconds(8);

  /** More would keep the group from ever getting beyond its elections. */
  private static final int MAX_EARLY_TIMEOUTS = 3;

  private final Schedule schedule;
  private final List<Fault> faults = new ArrayList<>();
  private final Set<Moment> awaited = EnumSet.noneOf(Moment.class);
  private final Set<Moment> noticed = EnumSet.noneOf(Moment.class);
  private final List<Runnable> repairs = new ArrayList<>();
  private final List<Waiter> waiters = new ArrayList<>();
  private final int intervalMillis;

  private final Map<Moment, List<Reaction>> reactions = new EnumMap<>(Moment.class);

  private int earlyTimeoutCount;

  private boolean isActive;

  Nemesis(Schedule schedule) {
    this.schedule = schedule;
    while (faults.size() < 2) {
      Stream.of(Fault.values())
          .filter(each -> each != Fault.FULL_DRIVE && schedule.random.nextInt(3) == 0)
          .forEach(faults::add);
    }
    intervalMillis = 1500 << schedule.random.nextInt(3);
    faults.addAll(Collections.nCopies(faults.size() / 2, schedule.any(DIVIDING)));
    // These moments are so rare that no schedule should leave them undisturbed.
    reactions.put(Moment.INSTALLATION, List.of(Reaction.values()));
    reactions.put(Moment.TRUNCATION, List.of(Reaction.values()));
    int percent = schedule.any(List.of(0, 30, 50, 70));
    for (var moment : RARE) {
      reactions.put(
          moment,
          Stream.of(Reaction.values())
              .filter(_ -> schedule.random.nextInt(100) < percent)
              .toList());
    }
  }

  /** Returns true while random faults happen. */
  boolean isActive() {
    return isActive;
  }

  /** Runs an action after a time, or perhaps at a moment before that. */
  void within(Duration time, Runnable action) {
    var chosen = schedule.any(List.of(Moment.values()));
    add(new Waiter((moment, _) -> moment == chosen, action), time);
  }

  /**
   * Provokes an election or a snapshot, and runs an action after a time, or at an earlier change on
   * a machine.
   */
  void amidChange(Machine machine, Duration time, Runnable action) {
    var leader = schedule.leader().filter(each -> !each.equals(machine));
    if (leader.isPresent() && schedule.random.nextInt(3) == 0) {
      // The machine misses many entries.
      leader.get().flood();
      schedule.after(time.dividedBy(2), cut(machine, schedule.servers, false, true));
    } else {
      timeOutSoon(schedule.any(schedule.wanted()));
    }
    add(new Waiter((moment, at) -> CHANGES.contains(moment) && at.equals(machine), action), time);
  }

  private void add(Waiter waiter, Duration time) {
    waiters.add(waiter);
    schedule.after(time, () -> wake(waiter));
  }

  private void wake(Waiter waiter) {
    if (waiters.remove(waiter)) {
      waiter.action.run();
    }
  }

  void start() {
    isActive = true;
    schedule.log("the faults are {}", faults);
    schedule.network.faultPermille = schedule.any(List.of(0, 2, 5, 20));
    plan();
  }

  private void plan() {
    if (isActive) {
      earlyTimeoutCount = 0;
      awaited.add(schedule.any(List.of(Moment.values())));
      if (schedule.random.nextInt(3) == 0) {
        strike(schedule.any(schedule.wanted()));
      }
      schedule.after(Duration.ofMillis(schedule.random.nextInt(intervalMillis)), this::plan);
    }
  }

  /** Lets time pass until a moment of a random kind, if one comes soon. */
  void awaitMoment() {
    var moment =
        schedule.random.nextBoolean() ? Moment.NEW_VOTERS : schedule.any(List.of(Moment.values()));
    noticed.clear();
    for (int millis = 0; millis < 5000 && !noticed.contains(moment); millis++) {
      schedule.scheduler.run(Duration.ofMillis(1));
    }
    schedule.scheduler.run(schedule.upTo(Duration.ofMillis(100)));
  }

  void notice(Moment moment, Machine machine) {
    noticed.add(moment);
    // These three are so frequent that nothing would last.
    if (moment != Moment.FSYNC && moment != Moment.LOG_FSYNC && moment != Moment.ACKNOWLEDGEMENT) {
      waiters.stream()
          .filter(each -> each.isDue.test(moment, machine) && schedule.random.nextBoolean())
          .forEach(each -> schedule.after(Duration.ZERO, () -> wake(each)));
    }
    if (isActive) {
      reactions.getOrDefault(moment, List.of()).stream()
          .filter(_ -> schedule.random.nextInt(3) > 0)
          .forEach(each -> react(each, machine));
    }
    if (awaited.remove(moment)) {
      schedule.after(
          schedule.random.nextBoolean() ? Duration.ZERO : schedule.upTo(Duration.ofMillis(30)),
          () -> strike(machine));
    }
  }

  private void react(Reaction reaction, Machine machine) {
    switch (reaction) {
      case OWN_TIMEOUT -> timeOutSoon(machine);
      case ANY_TIMEOUTS -> {
        while (schedule.random.nextBoolean()) {
          timeOutSoon(schedule.any(schedule.wanted()));
        }
      }
      case SLOW_ACCESS -> machine.drive.delayNextAccess();
      case OLD_MESSAGES -> schedule.network.repeatOldMessages(machine);
    }
  }

  private void timeOutSoon(Machine follower) {
    if (earlyTimeoutCount++ < MAX_EARLY_TIMEOUTS) {
      schedule.after(schedule.upTo(Duration.ofMillis(500)), follower::timeOut);
    }
  }

  private void strike(Machine concerned) {
    var victim =
        switch (schedule.random.nextInt(4)) {
          case 0 -> schedule.any(schedule.wanted());
          case 1 -> schedule.leader().orElse(concerned);
          default -> concerned;
        };
    if (isActive && victim.isWanted) {
      var repair = cause(schedule.any(faults), victim);
      var time =
          schedule.random.nextInt(3) == 0
              ? schedule.upTo(LONGEST)
              : Duration.ofMillis(schedule.random.nextLong(LONGEST.toMillis() * 3 / 4));
      within(
          time,
          () -> {
            if (repairs.remove(repair)) {
              repair.run();
            }
          });
    }
  }

  /** Causes a fault, which lasts until the returned action or {@link #repairAll} runs. */
  Runnable cause(Fault fault, Machine victim) {
    schedule.log("fault {} at {}", fault, victim);
    schedule.count("faults");
    try {
      var undo = begin(fault, victim);
      repairs.add(() -> {
        schedule.log("end of fault {} at {}", fault, victim);
        undo.run();
      });
      return repairs.getLast();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private Runnable begin(Fault fault, Machine victim) throws IOException {
    var pause = Duration.ofMillis(schedule.random.nextInt(3000));
    switch (fault) {
      case KILL -> victim.kill();
      case POWER_CUT -> victim.cutPower();
      case BLACKOUT -> blackOut();
      case RESTART -> victim.restart();
      case PAUSE -> victim.process.pause(pause);
      case TIMEOUTS -> schedule.servers.forEach(each -> each.process.pause(pause));
      case RESET -> schedule.network.reset(victim);
      case HAND_OVER -> schedule.operator.handOver();
      case LOST_FOLDER -> schedule.amnesia.loseFolder(victim);
      case REVERT -> schedule.amnesia.revert(victim);
      case ISOLATION -> {
        return cut(victim, schedule.servers, true, true);
      }
      case BACKLOG -> {
        var leader = schedule.leader().orElse(victim);
        leader.flood();
        var connect = cut(leader, schedule.servers, true, true);
        return () -> {
          connect.run();
          if (schedule.random.nextBoolean()) {
            // So it never gets the messages that were held.
            leader.kill();
            leader.start();
          }
        };
      }
      case CUT_LINK -> {
        return cut(victim, List.of(schedule.any(schedule.wanted())), true, true);
      }
      case ONE_WAY -> {
        boolean isOutgoing = schedule.random.nextBoolean();
        return cut(victim, schedule.servers, isOutgoing, !isOutgoing);
      }
      case FIREWALL -> {
        return list(schedule.network.firewalled, victim);
      }
      case SLOW_LINK -> {
        return list(schedule.network.distant, victim);
      }
      case CRAWLING_DRIVE -> {
        return degrade(victim.drive, Drive.Health.CRAWLING);
      }
      case SLOW_DRIVE -> {
        return degrade(victim.drive, Drive.Health.SLOW);
      }
      case HUNG_DRIVE -> {
        return degrade(victim.drive, Drive.Health.HUNG);
      }
      case FULL_DRIVE -> {
        return degrade(victim.drive, Drive.Health.FULL);
      }
    }
    return victim::start;
  }

  void blackOut() {
    schedule.wanted().forEach(Machine::cutPower);
    schedule.wanted().forEach(Machine::start);
  }

  private static Runnable list(List<Machine> victims, Machine victim) {
    victims.add(victim);
    return () -> victims.remove(victim);
  }

  private static Runnable degrade(Drive drive, Drive.Health health) {
    drive.health = health;
    return () -> drive.health = Drive.Health.GOOD;
  }

  private Runnable cut(
      Machine victim, List<Machine> others, boolean isOutgoing, boolean isIncoming) {
    Consumer<BiConsumer<Machine, Machine>> forLinks =
        action -> {
          for (var other : others) {
            if (isOutgoing) {
              action.accept(victim, other);
            }
            if (isIncoming) {
              action.accept(other, victim);
            }
          }
        };
    forLinks.accept(schedule.network::cut);
    return () -> forLinks.accept(schedule.network::connect);
  }

  /** Ends all faults, and causes no random ones any more. */
  void repairAll() {
    isActive = false;
    schedule.network.faultPermille = 0;
    repairs.forEach(Runnable::run);
    repairs.clear();
  }
}
