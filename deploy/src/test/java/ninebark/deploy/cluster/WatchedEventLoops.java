package ninebark.deploy.cluster;

import io.netty.util.concurrent.FastThreadLocalThread;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import reactor.blockhound.BlockHound;
import reactor.blockhound.BlockingMethod;
import reactor.blockhound.BlockingOperationError;

/**
 * Records each blocking call on an event loop of Netty, with the help of BlockHound. That changes
 * the classes of the JDK for good, so it needs a JVM of its own, with {@link #JVM_OPTION}.
 */
final class WatchedEventLoops {
  static final String JVM_OPTION = "-XX:+AllowRedefinitionToAddDeleteMethods";

  private final Set<BlockingOperationError> calls = ConcurrentHashMap.newKeySet();

  WatchedEventLoops() {
    BlockHound.builder()
        // Netty's own rules mark its threads, and allow the waits inside Netty.
        .loadIntegrations()
        // A lock is held only for a moment, whereas a wait for a condition is not allowed.
        .allowBlockingCallsInside("java.util.concurrent.locks.ReentrantLock", "lock")
        // These read local files once, or append a line to the log.
        .allowBlockingCallsInside("java.lang.ClassLoader", "loadClass")
        .allowBlockingCallsInside("ch.qos.logback.classic.Logger", "callAppenders")
        // For each context of TLS, Netty reads a few bytes of /dev/urandom, which never waits.
        .allowBlockingCallsInside(
            "io.netty.util.SecureObjectIdentityHash", "updateWithIdentityHash")
        .blockingMethodCallback(this::record)
        .install();
  }

  private void record(BlockingMethod method) {
    var call = new BlockingOperationError(method);
    if (!(Thread.currentThread() instanceof FastThreadLocalThread)) {
      // BlockHound tests itself on a thread of its own, and expects this error there.
      throw call;
    }
    // Ordinary pools use Netty's threads too.
    if (ThreadExecutorMap.currentExecutor() instanceof SingleThreadEventExecutor) {
      calls.add(call);
    }
  }

  /** Returns the blocking calls since the last call of this method. */
  Set<BlockingOperationError> takeCalls() {
    var taken = Set.copyOf(calls);
    calls.removeAll(taken);
    return taken;
  }
}
