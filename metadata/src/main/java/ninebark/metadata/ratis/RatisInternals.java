package ninebark.metadata.ratis;

import java.io.IOException;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import ninebark.storagenode.failure.Failures;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.JvmPauseMonitor;

/**
 * All private members of Ratis that the corrections need. They are resolved when this class is
 * loaded, so with a version of Ratis that lacks one, no replica starts.
 */
public final class RatisInternals {
  private static final Field PROPERTIES;
  private static final Field IS_FIRST_ELECTION;
  private static final Field CACHE_EVICTION;
  private static final Field CACHE;
  private static final Method OPEN_SEGMENT_BYTES;
  private static final Method PURGE;
  private static final Field STATE;
  private static final Field LAZY_LOG;
  private static final Field LOG_STORAGE;
  private static final Field UPDATER;
  private static final Field UPDATER_SIGNAL;
  private static final Field PAUSE_MONITOR;
  private static final Method NOTE_VOTERS;
  private static final Method START;
  private static final Method FOLLOW;
  private static final Method STAND;

  static {
    try {
      var replica = Class.forName("org.apache.ratis.server.impl.RaftServerImpl");
      PROPERTIES = replica.getDeclaredField("divisionProperties");
      IS_FIRST_ELECTION = replica.getDeclaredField("firstElectionSinceStartup");
      CACHE_EVICTION = SegmentedRaftLog.class.getDeclaredField("cacheEviction");
      CACHE = SegmentedRaftLog.class.getDeclaredField("cache");
      OPEN_SEGMENT_BYTES = CACHE.getType().getDeclaredMethod("getOpenSegmentSizeInBytes");
      PURGE = SegmentedRaftLog.class.getDeclaredMethod("purgeImpl", long.class);
      STATE = replica.getDeclaredField("state");
      LAZY_LOG = STATE.getType().getDeclaredField("log");
      LOG_STORAGE = SegmentedRaftLog.class.getDeclaredField("storage");
      UPDATER = STATE.getType().getDeclaredField("stateMachineUpdater");
      UPDATER_SIGNAL =
          Class.forName(replica.getPackageName() + ".StateMachineUpdater")
              .getDeclaredField("awaitForSignal");
      PAUSE_MONITOR =
          Class.forName(replica.getPackageName() + ".RaftServerProxy")
              .getDeclaredField("pauseMonitor");
      NOTE_VOTERS = STATE.getType().getDeclaredMethod("updateConfiguration", List.class);
      START = replica.getDeclaredMethod("startAsPeer", RaftPeerRole.class);
      FOLLOW =
          replica.getDeclaredMethod(
              "changeToFollowerAndPersistMetadata", long.class, boolean.class, Object.class);
      STAND = replica.getDeclaredMethod("changeToCandidate", boolean.class);
      List.<AccessibleObject>of(
              PROPERTIES,
              IS_FIRST_ELECTION,
              CACHE_EVICTION,
              CACHE,
              OPEN_SEGMENT_BYTES,
              PURGE,
              STATE,
              LAZY_LOG,
              LOG_STORAGE,
              UPDATER,
              UPDATER_SIGNAL,
              PAUSE_MONITOR,
              NOTE_VOTERS,
              START,
              FOLLOW,
              STAND)
          .forEach(each -> each.setAccessible(true));
    } catch (ReflectiveOperationException changed) {
      throw new IllegalStateException(
          "found a version of Ratis with other internals, expected 3.3.0", changed);
    }
  }

  private RatisInternals() {}

  /** Replaces the constant timeouts of a replica, including those of its first election. */
  static void setTimeouts(RaftServer.Division replica, DivisionProperties timeouts) {
    try {
      PROPERTIES.set(replica, timeouts);
      ((AtomicBoolean) IS_FIRST_ELECTION.get(replica)).set(false);
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Opens the log of a replica, and replaces the storage to which it writes term and vote. */
  static void setLogStorage(RaftServer.Division replica, RaftStorage storage) {
    try {
      LOG_STORAGE.set(((Supplier<?>) LAZY_LOG.get(STATE.get(replica))).get(), storage);
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Lets the thread that applies the entries of a running replica wait instead of polling. */
  public static void keepSignals(RaftServer.Division replica) {
    try {
      var updater = ((Supplier<?>) UPDATER.get(STATE.get(replica))).get();
      var replaced = (AwaitForSignal) UPDATER_SIGNAL.get(updater);
      UPDATER_SIGNAL.set(updater, new KeptSignal());
      replaced.signal();
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Ends the thread that looks for pauses of the process twice a second. */
  public static void stopPauseMonitor(RaftServer server) {
    try {
      ((JvmPauseMonitor) PAUSE_MONITOR.get(server)).stop();
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Returns the thread that evicts the segments of a log from its cache. */
  public static AwaitToRun cacheEviction(RaftLog log) {
    try {
      return (AwaitToRun) CACHE_EVICTION.get(log);
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Returns how much of the log's preallocated last file is used. */
  public static long openSegmentBytes(RaftLog log) {
    try {
      return (long) OPEN_SEGMENT_BYTES.invoke(CACHE.get(log));
    } catch (ReflectiveOperationException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Purges the log up to an entry, including the tail that Ratis is configured to keep. */
  public static CompletableFuture<?> purgeWithTail(RaftLog log, long index) {
    try {
      return (CompletableFuture<?>) PURGE.invoke(log, index);
    } catch (ReflectiveOperationException closed) {
      return CompletableFuture.failedFuture(closed);
    }
  }

  /** Lets a replica run although its log does not name it as a voter. */
  static void startAsFollower(RaftServer.Division replica) throws IOException {
    call(START, replica, RaftPeerRole.FOLLOWER);
  }

  /** Makes a replica a follower in a later term. */
  static void follow(RaftServer.Division replica, long term) throws IOException {
    call(FOLLOW, replica, term, false, "a vote");
  }

  /** Makes a follower a candidate that skips the pre-vote. */
  static void stand(RaftServer.Division replica) throws IOException {
    call(STAND, replica, true);
  }

  /** Makes a replica use the changes of voters among the last entries of its log. */
  static void noteVoters(RaftServer.Division replica, List<LogEntryProto> entries)
      throws IOException {
    try {
      call(NOTE_VOTERS, STATE.get(replica), entries);
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private static void call(Method method, Object owner, Object... arguments) throws IOException {
    try {
      method.invoke(owner, arguments);
    } catch (InvocationTargetException failed) {
      throw new IOException(Failures.describe(failed.getCause()), failed.getCause());
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
