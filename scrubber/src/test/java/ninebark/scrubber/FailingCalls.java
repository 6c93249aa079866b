package ninebark.scrubber;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.ShardDisk;

/**
 * Lets one of the calls fail that a worker makes to the index and to the disks. {@link #sweep}
 * repeats a scenario until each of its calls has failed in each way, which runs the error handlers
 * that a disk in the state "offline" does not reach, because nobody calls such a disk.
 *
 * <p>Threads: safe.
 */
public final class FailingCalls {
  private enum Way {
    /** The call has no effect. */
    REFUSED,
    /** The call takes effect, but its caller gets an error, as after a time-out. */
    REPLY_LOST,
    /** This call and all later ones are refused until {@link #heal}. */
    OUTAGE
  }

  /** Sets a store up, runs a worker with these calls, and checks the outcome. */
  public interface Scenario {
    void run(FailingCalls calls) throws Exception;
  }

  private final Way way;
  private final int failingCall;
  private final AtomicInteger callCount = new AtomicInteger();
  private volatile Optional<String> failedMethod = Optional.empty();
  private volatile boolean isHealed;

  private FailingCalls(Way way, int failingCall) {
    this.way = way;
    this.failingCall = failingCall;
  }

  /** Runs a scenario for each of its calls and each way to fail, and at last without a failure. */
  public static void sweep(Scenario scenario) {
    for (var way : Way.values()) {
      var calls = new FailingCalls(way, 0);
      while (calls.failsIn(scenario)) {
        calls = new FailingCalls(way, calls.failingCall + 1);
      }
      assertThat(calls.failingCall).as("the calls of the scenario").isPositive();
    }
  }

  private boolean failsIn(Scenario scenario) {
    try {
      scenario.run(this);
    } catch (Exception | AssertionError failure) {
      throw new AssertionError(
          "%s at call %d, %s".formatted(way, failingCall, failedMethod.orElse("which is not made")),
          failure);
    }
    return failedMethod.isPresent();
  }

  /** Lets all further calls succeed. */
  public void heal() {
    isHealed = true;
  }

  /** Returns a view of some disks whose calls may fail. */
  public Function<DiskId, Optional<ShardDisk>> disksOf(MemoryCluster cluster) {
    return id -> cluster.disk(id).map(disk -> of(ShardDisk.class, disk));
  }

  /** Returns a view of an object, whose methods may fail if they declare an I/O error. */
  public <T> T of(Class<T> type, T real) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> call(real, method, arguments)));
  }

  private Object call(Object real, Method method, Object[] arguments) throws Throwable {
    boolean fails =
        !isHealed && List.of(method.getExceptionTypes()).contains(IOException.class) && isDue();
    if (fails) {
      failedMethod = failedMethod.or(() -> Optional.of(method.getName()));
    }
    try {
      var result = fails && way != Way.REPLY_LOST ? null : method.invoke(real, arguments);
      if (fails) {
        throw new IOException("a test has failed the call of " + method.getName());
      }
      return result;
    } catch (InvocationTargetException thrown) {
      throw thrown.getCause();
    }
  }

  private boolean isDue() {
    int number = callCount.getAndIncrement();
    return way == Way.OUTAGE ? number >= failingCall : number == failingCall;
  }
}
