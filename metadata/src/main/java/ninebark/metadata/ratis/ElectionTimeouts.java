package ninebark.metadata.ratis;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.util.TimeDuration;

/**
 * Timeouts of one replica's elections. They grow while it knows no leader, and shrink while it
 * does.
 *
 * <p>On an overloaded machine, votes arrive after the usual timeout. Ratis then ignores them and
 * asks again, which may go on for minutes. It has only constant timeouts, so {@link RatisInternals}
 * replaces them.
 *
 * <p>A follower's timer asks for its timeout before each round, and is held there while the replica
 * must not stand for election. That includes the time until its previous election has ended: Ratis
 * runs elections without the replica's lock, so a late one could win with the votes of an earlier
 * term. Threads: safe.
 */
public final class ElectionTimeouts implements DivisionProperties {
  /** A replica that found no other one for long may stand for election so much later. */
  public static final TimeDuration LONGEST = TimeDuration.valueOf(4, TimeUnit.SECONDS);

  /** The maximum timeout is the time without a leader, divided by this. */
  private static final int DIVISOR = 4;

  private static final long MAX_LEADERLESS_NANOS = DIVISOR * LONGEST.toLong(TimeUnit.NANOSECONDS);

  /**
   * The maximum timeout grows by this with each group of the process. A pause would otherwise start
   * elections in all groups, whose work causes the next pause.
   */
  private static final long NANOS_PER_GROUP = 100_000_000;

  private static final Duration HOLD_INTERVAL = Duration.ofMillis(250);

  /** A replica that stays away stands so much later. It may be the only one that can win. */
  private static final Duration HEAD_START = Duration.ofSeconds(2);

  private final BooleanSupplier isEligible;
  private final BooleanSupplier staysAway;
  private final IntSupplier groupCount;
  private final DivisionProperties usual;
  private final DivisionInfo replica;
  private final LongSupplier nanoClock;

  /** Time without a leader, minus later time with one. */
  private long leaderlessNanos;

  private long updateNanos;

  /** The threads of the elections that have asked for votes. */
  private final Queue<Thread> elections = new ConcurrentLinkedQueue<>();

  ElectionTimeouts(
      DivisionProperties usual,
      DivisionInfo replica,
      IntSupplier groupCount,
      LongSupplier nanoClock,
      BooleanSupplier isEligible,
      BooleanSupplier staysAway) {
    this.staysAway = staysAway;
    this.isEligible = isEligible;
    this.groupCount = groupCount;
    this.usual = usual;
    this.replica = replica;
    this.nanoClock = nanoClock;
    this.updateNanos = nanoClock.getAsLong();
  }

  boolean mayStand() {
    elections.removeIf(election -> !election.isAlive());
    return elections.isEmpty() && isEligible.getAsBoolean();
  }

  @Override
  public TimeDuration minRpcTimeout() {
    var caller = Thread.currentThread();
    if (caller.getName().endsWith("-FollowerState")) {
      holdTimer();
    } else if (caller.getName().contains("-LeaderElection") && !elections.contains(caller)) {
      elections.add(caller);
    }
    return usual.minRpcTimeout();
  }

  private void holdTimer() {
    try {
      if (staysAway.getAsBoolean()) {
        Thread.sleep(HEAD_START);
      }
      while (!mayStand()) {
        Thread.sleep(HOLD_INTERVAL);
      }
    } catch (InterruptedException _) {
      // Ratis has stopped this timer.
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public synchronized TimeDuration maxRpcTimeout() {
    boolean hasLeader = replica.getLeaderId() != null;
    long now = nanoClock.getAsLong();
    long passed = now - updateNanos;
    updateNanos = now;
    leaderlessNanos =
        Math.clamp(leaderlessNanos + (hasLeader ? -passed : passed), 0, MAX_LEADERLESS_NANOS);
    long nanos =
        Math.clamp(
            groupCount.getAsInt() * NANOS_PER_GROUP,
            leaderlessNanos / DIVISOR,
            LONGEST.toLong(TimeUnit.NANOSECONDS));
    return TimeDuration.max(
        usual.maxRpcTimeout(), TimeDuration.valueOf(nanos, TimeUnit.NANOSECONDS));
  }

  @Override
  public TimeDuration rpcSleepTime() {
    return usual.rpcSleepTime();
  }

  @Override
  public TimeDuration rpcSlownessTimeout() {
    return usual.rpcSlownessTimeout();
  }
}
