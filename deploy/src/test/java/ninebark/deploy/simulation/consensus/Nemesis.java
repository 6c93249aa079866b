package ninebark.deploy.simulation.consensus;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Causes the faults of a schedule. Each schedule has only some kinds of faults (swarm testing). A
 * fault comes at a random time, or at the next {@link Moment} of a random kind, because a state
 * that lasts for a millisecond would otherwise hardly ever be hit. For the same reason, faults may
 * end at a moment, and election timeouts may fire at one.
 */
final class Nemesis {
  enum Moment {
    START,
    CANDIDACY,
    VOTE,
    NEW_LEADER,
    ACKNOWLEDGEMENT,
    NEW_MEMBERS,
    SNAPSHOT,
    PURGE,
    SYNC,
    PREEMPTION
  }

  enum Fault {
    KILL,
    POWER_CUT,
    RESTART,
    PAUSE,
    /** All machines stand still, so that all their timeouts fire together. */
    TIMEOUTS,
    ISOLATION,
    /** The leader is isolated, and still takes many entries. */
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

  private record Waiter(Moment moment, Runnable action) {}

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

  /** The moments at which an election timeout may fire early. */
  private final Set<Moment> hasty = EnumSet.noneOf(Moment.class);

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
    if (schedule.random.nextInt(3) > 0) {
      Stream.of(
              Moment.START,
              Moment.NEW_LEADER,
              Moment.NEW_MEMBERS,
              Moment.SNAPSHOT,
              Moment.PREEMPTION)
          .filter(_ -> schedule.random.nextBoolean())
          .forEach(hasty::add);
    }
  }

  /** Returns true while random faults happen. */
  boolean isActive() {
    return isActive;
  }

  /** Runs an action after a time, or perhaps at a moment before that. */
  void within(Duration time, Runnable action) {
    var waiter = new Waiter(schedule.any(List.of(Moment.values())), action);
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
        schedule.random.nextBoolean() ? Moment.NEW_MEMBERS : schedule.any(List.of(Moment.values()));
    noticed.clear();
    for (int millis = 0; millis < 5000 && !noticed.contains(moment); millis++) {
      schedule.scheduler.run(Duration.ofMillis(1));
    }
    schedule.scheduler.run(schedule.upTo(Duration.ofMillis(100)));
  }

  void notice(Moment moment, Machine machine) {
    noticed.add(moment);
    // These two are so frequent that nothing would last.
    if (moment != Moment.SYNC && moment != Moment.ACKNOWLEDGEMENT) {
      waiters.stream()
          .filter(each -> each.moment == moment && schedule.random.nextBoolean())
          .forEach(each -> schedule.after(Duration.ZERO, () -> wake(each)));
    }
    while (isActive
        && hasty.contains(moment)
        && earlyTimeoutCount < MAX_EARLY_TIMEOUTS
        && schedule.random.nextBoolean()) {
      earlyTimeoutCount++;
      var follower = schedule.random.nextInt(4) == 0 ? machine : schedule.any(schedule.wanted());
      schedule.after(schedule.upTo(Duration.ofMillis(500)), follower::timeOut);
    }
    if (awaited.remove(moment)) {
      schedule.after(
          schedule.random.nextBoolean() ? Duration.ZERO : schedule.upTo(Duration.ofMillis(30)),
          () -> strike(machine));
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
          schedule.random.nextBoolean()
              ? schedule.upTo(LONGEST)
              : Duration.ofMillis(schedule.random.nextLong(LONGEST.toMillis() / 2));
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
      repairs.add(
          () -> {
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
      case POWER_CUT -> {
        victim.kill();
        victim.drive.cutPower();
      }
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
        return cut(leader, schedule.servers, true, true);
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
