package ninebark.metadata.raft;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;

/**
 * Timeouts of one replica's elections. They grow while it knows no leader, and shrink while it
 * does.
 *
 * <p>On an overloaded machine, votes arrive after the usual timeout. Ratis then ignores them and
 * asks again, which may go on for minutes. It has only constant timeouts, so {@link #install}
 * replaces them by reflection. Threads: safe.
 */
final class ElectionTimeouts implements DivisionProperties {
  /** A replica that found no other one for long may stand for election so much later. */
  static final TimeDuration LONGEST = TimeDuration.valueOf(4, TimeUnit.SECONDS);

  /** The maximum timeout is the time without a leader, divided by this. */
  private static final int DIVISOR = 4;

  private static final long MAX_LEADERLESS_NANOS = DIVISOR * LONGEST.toLong(TimeUnit.NANOSECONDS);

  /**
   * The maximum timeout grows by this with each group of the process. A pause would otherwise start
   * elections in all groups, whose work causes the next pause.
   */
  private static final long NANOS_PER_GROUP = 100_000_000;

  private final IntSupplier groupCount;
  private final DivisionProperties usual;
  private final DivisionInfo replica;
  private final LongSupplier nanoClock;

  /** Time without a leader, minus later time with one. */
  private long leaderlessNanos;

  private long updateNanos;

  ElectionTimeouts(
      DivisionProperties usual,
      DivisionInfo replica,
      IntSupplier groupCount,
      LongSupplier nanoClock) {
    this.groupCount = groupCount;
    this.usual = usual;
    this.replica = replica;
    this.nanoClock = nanoClock;
    this.updateNanos = nanoClock.getAsLong();
  }

  /** Lets a replica use such timeouts. */
  static void install(RaftServer.Division replica, HostedGroups groups) {
    var timeouts =
        new ElectionTimeouts(
            replica.properties(), replica.getInfo(), groups::count, System::nanoTime);
    RatisFields.set(replica, "divisionProperties", timeouts);
    // Until then, Ratis would use its constants for the first election.
    ((AtomicBoolean) RatisFields.get(replica, "firstElectionSinceStartup")).set(false);
  }

  @Override
  public TimeDuration minRpcTimeout() {
    return usual.minRpcTimeout();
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
