package ninebark.deploy.simulation;

import java.io.Serial;
import java.lang.foreign.Arena;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Clocks, threads and native memory of simulated processes. {@link SimulationAgent} redirects calls
 * of the JDK to the static methods here. Outside a simulation they do what the JDK does.
 *
 * <p>The boot loader loads this class, because classes of the JDK call it, too. So it uses nothing
 * but the JDK.
 */
public final class SimulatedEdge {
  /** Time and threads of the running simulation. */
  public interface World {
    long nanoTime();

    /** Returns the wall clock of the current process. */
    long currentTimeMillis();

    /** Creates a thread of the current process, which is not started yet. */
    Thread thread(String name, Runnable task);

    /** Returns how long a background task that wants to wait so long really waits. */
    Duration pause(Duration wanted);

    /** Lets another thread run, perhaps. */
    void interleave();

    /** Returns memory that is freed at the end of the simulation, if its process was killed. */
    Arena sharedArena();
  }

  /** The methods of {@link Thread.Builder.OfPlatform}, which only the JDK may implement. */
  public interface PlatformThreads {
    PlatformThreads name(String name);

    PlatformThreads name(String prefix, long start);

    PlatformThreads daemon();

    PlatformThreads daemon(boolean on);

    Thread unstarted(Runnable task);

    Thread start(Runnable task);

    ThreadFactory factory();
  }

  private static final class ThreadsOfProcess implements PlatformThreads {
    private String name = "";
    private long next = -1;

    @Override
    public PlatformThreads name(String newName) {
      name = newName;
      return this;
    }

    @Override
    public PlatformThreads name(String prefix, long start) {
      name = prefix;
      next = start;
      return this;
    }

    @Override
    public PlatformThreads daemon() {
      return this;
    }

    @Override
    public PlatformThreads daemon(boolean on) {
      return this;
    }

    @Override
    public Thread unstarted(Runnable task) {
      var full = next < 0 ? name : name + next++;
      var now = world;
      return now == null
          ? Thread.ofPlatform().daemon().name(full).unstarted(task)
          : now.thread(full, task);
    }

    @Override
    public Thread start(Runnable task) {
      var thread = unstarted(task);
      thread.start();
      return thread;
    }

    @Override
    public ThreadFactory factory() {
      return this::unstarted;
    }
  }

  /** The threads of Netty's event loops. */
  public static final class Threads implements ThreadFactory {
    private final ThreadFactory factory;

    public Threads(String name, boolean isDaemon) {
      factory = new ThreadsOfProcess().name(name + "-", 0).daemon(isDaemon).factory();
    }

    @Override
    public Thread newThread(Runnable task) {
      return factory.newThread(task);
    }
  }

  /** A lock of the store. Other threads may run before it is taken. */
  public static final class Lock extends ReentrantLock {
    @Serial private static final long serialVersionUID = 1L;

    public Lock() {}

    public Lock(boolean isFair) {
      super(isFair);
    }

    @Override
    public void lock() {
      var now = world;
      if (now != null) {
        now.interleave();
      }
      super.lock();
    }
  }

  private static volatile World world;

  private SimulatedEdge() {}

  /** Begins a simulation; null ends it. */
  public static void enter(World begun) {
    world = begun;
  }

  /** Replaces the method of {@link System}. */
  public static long nanoTime() {
    var now = world;
    return now == null ? System.nanoTime() : now.nanoTime();
  }

  /** Replaces the method of {@link System}. */
  public static long currentTimeMillis() {
    var now = world;
    return now == null ? System.currentTimeMillis() : now.currentTimeMillis();
  }

  /** Replaces the method with which {@link java.time.Clock} reads the time. */
  public static long getNanoTimeAdjustment(long offsetSeconds) {
    return (currentTimeMillis() - offsetSeconds * 1000) * 1_000_000;
  }

  /** Replaces the method of {@link Thread} between two rounds of a background task. */
  public static void sleep(Duration delay) throws InterruptedException {
    var now = world;
    Thread.sleep(now == null ? delay : now.pause(delay));
  }

  /** Replaces the method of {@link Thread}. */
  public static PlatformThreads ofPlatform() {
    return new ThreadsOfProcess();
  }

  /** Replaces the method of {@link Executors}. */
  public static ExecutorService newCachedThreadPool() {
    return Executors.newCachedThreadPool(new ThreadsOfProcess().factory());
  }

  /** Replaces the method of {@link Executors}. The executor keeps its threads in a set. */
  public static ExecutorService newVirtualThreadPerTaskExecutor() {
    return world == null
        ? Executors.newVirtualThreadPerTaskExecutor()
        : Executors.newThreadPerTaskExecutor(new ThreadsOfProcess().factory());
  }

  /** Replaces the method of {@link Arena}. */
  public static Arena ofShared() {
    var now = world;
    return now == null ? Arena.ofShared() : now.sharedArena();
  }

  /** Replaces the method of {@link java.util.concurrent.CompletableFuture}. */
  public static Executor delayedExecutor(long delay, TimeUnit unit, Executor executor) {
    return task ->
        new ThreadsOfProcess()
            .name("delay")
            .start(() -> {
              try {
                unit.sleep(delay);
                executor.execute(task);
              } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
              }
            });
  }
}
