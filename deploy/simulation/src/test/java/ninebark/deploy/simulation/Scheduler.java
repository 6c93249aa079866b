package ninebark.deploy.simulation;

import java.lang.foreign.Arena;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs the threads of all simulated processes on the one thread that creates it. A seed decides
 * which one runs next; time passes only here.
 *
 * <p>Every simulated thread is a virtual one. It runs until it waits for something: a lock, a
 * queue, a timer. The JDK then gives its continuation back to the executor it came from, which is
 * its {@link SimulatedProcess}.
 *
 * <p>Threads: only the one that created it.
 */
public final class Scheduler implements SimulatedEdge.World {
  /** 2027-01-15, so that time stamps look like real ones. */
  private static final long START_MILLIS = 1_800_000_000_000L;

  private static final long START_NANOS = TimeUnit.HOURS.toNanos(1);

  /** The most time that passes while a thread runs. */
  private static final int MAX_STEP_NANOS = 20_000;

  /** Background tasks that wait for less may wait for this time instead. */
  private static final Duration LONG_PAUSE = Duration.ofSeconds(10);

  /** Shorter than the time after which a lease is renewed. */
  private static final Duration SHORT_PAUSE = Duration.ofSeconds(3);

  /** No thread outside the simulation has such an id. */
  private static final long FIRST_THREAD_ID = 1L << 40;

  /** State of a virtual thread that has not run yet. */
  private static final int STARTED = 1;

  /** States of a virtual thread that waits for a monitor. */
  private static final List<Integer> MONITOR_STATES = List.of(13, 16, 18);

  private static final Constructor<?> BUILDER;
  private static final VarHandle STATE;
  private static final VarHandle IS_LISTED;
  private static final VarHandle NEXT_LISTED;
  private static final MethodHandle TAKE_LISTED;
  private static final MethodHandle UNBLOCK;
  private static final VarHandle RANDOM_SEED;
  private static final VarHandle RANDOM_PROBE;
  private static final Field ID;
  private static Field threadOfTask;

  static {
    try {
      var virtual = Class.forName("java.lang.VirtualThread");
      BUILDER =
          Class.forName("java.lang.ThreadBuilders$VirtualThreadBuilder")
              .getDeclaredConstructor(Executor.class);
      BUILDER.setAccessible(true);
      var lookup = MethodHandles.privateLookupIn(virtual, MethodHandles.lookup());
      STATE = lookup.findVarHandle(virtual, "state", int.class);
      IS_LISTED = lookup.findVarHandle(virtual, "onWaitingList", boolean.class);
      NEXT_LISTED = lookup.findVarHandle(virtual, "next", virtual);
      TAKE_LISTED =
          lookup
              .findStatic(virtual, "takeVirtualThreadListToUnblock", MethodType.methodType(virtual))
              .asType(MethodType.methodType(Thread.class));
      UNBLOCK =
          lookup
              .findVirtual(virtual, "unblock", MethodType.methodType(void.class))
              .asType(MethodType.methodType(void.class, Thread.class));
      var any = MethodHandles.privateLookupIn(Thread.class, MethodHandles.lookup());
      RANDOM_SEED = any.findVarHandle(Thread.class, "threadLocalRandomSeed", long.class);
      RANDOM_PROBE = any.findVarHandle(Thread.class, "threadLocalRandomProbe", int.class);
      ID = Thread.class.getDeclaredField("tid");
      ID.setAccessible(true);
    } catch (ReflectiveOperationException changed) {
      throw new ExceptionInInitializerError(changed);
    }
  }

  /**
   * Keeps the JDK's own thread from waking virtual threads that got a monitor: its speed would
   * decide when they continue. It wakes one last thread, and never returns from that.
   */
  public static void stopUnblocker() throws InterruptedException {
    var starter = Thread.currentThread();
    var steps = new ArrayDeque<Runnable>();
    var isStopped = new CountDownLatch(1);
    Executor executor =
        step -> {
          if (Thread.currentThread() == starter) {
            steps.add(step);
            return;
          }
          isStopped.countDown();
          while (true) {
            LockSupport.park();
          }
        };
    var monitor = new Object();
    for (var name : List.of("first", "last")) {
      Runnable task =
          () -> {
            synchronized (monitor) {
              Thread.yield();
            }
          };
      virtualThread(executor, name, task).start();
    }
    while (!steps.isEmpty()) {
      steps.remove().run();
    }
    isStopped.await();
  }

  private static Thread virtualThread(Executor executor, String name, Runnable task) {
    try {
      return ((Thread.Builder.OfVirtual) BUILDER.newInstance(executor)).name(name).unstarted(task);
    } catch (ReflectiveOperationException changed) {
      throw new IllegalStateException("this JDK cannot be simulated", changed);
    }
  }

  /** A thread that can continue. */
  record Task(SimulatedProcess process, Thread thread, Runnable step) {}

  /** An action that is due at some time. */
  private final class Timer implements ScheduledFuture<Void> {
    private final long atNanos;
    private final long number = timerCount++;
    private final Runnable action;
    private boolean isCancelled;
    private boolean isDone;

    Timer(long atNanos, Runnable action) {
      this.atNanos = atNanos;
      this.action = action;
    }

    void run() {
      isDone = true;
      action.run();
    }

    @Override
    public boolean cancel(boolean interrupts) {
      boolean wasPending = !isDone;
      isCancelled |= wasPending;
      isDone = true;
      return wasPending;
    }

    @Override
    public boolean isCancelled() {
      return isCancelled;
    }

    @Override
    public boolean isDone() {
      return isDone;
    }

    @Override
    public Void get() {
      throw new UnsupportedOperationException("a simulated event cannot be awaited");
    }

    @Override
    public Void get(long timeout, TimeUnit unit) {
      return get();
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(atNanos - nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      var timer = (Timer) other;
      return atNanos == timer.atNanos
          ? Long.compare(number, timer.number)
          : Long.compare(atNanos, timer.atNanos);
    }
  }

  private final Random random;

  /** Share of locks before which another thread may run. */
  private final int switchPermille;

  /** True if short pauses of background tasks are longer, which saves most idle work. */
  private final boolean isLazy;

  private final Thread carrier = Thread.currentThread();
  private final List<Task> ready = new ArrayList<>();
  private final PriorityQueue<Timer> timers = new PriorityQueue<>();

  /** Threads that wait for a monitor. */
  private final List<Thread> blocked = new ArrayList<>();

  private final List<Arena> arenas = new ArrayList<>();
  private SimulatedProcess current = new SimulatedProcess(this, "none");
  private long nanos = START_NANOS;
  private long timerCount;
  private long threadCount;
  private long hash;
  private Optional<Throwable> failure = Optional.empty();

  /**
   * @param isBusy true if clients send requests all the time, so that it matters what background
   *     tasks do between them
   */
  Scheduler(Random random, boolean isBusy) {
    this(random, random.nextInt(3) == 0 ? 200 : 10, random.nextInt(4) > 0 || !isBusy);
  }

  /** Creates a scheduler whose background tasks keep their intervals. */
  public Scheduler(Random random) {
    this(random, 200, false);
  }

  private Scheduler(Random random, int switchPermille, boolean isLazy) {
    this.random = random;
    this.switchPermille = switchPermille;
    this.isLazy = isLazy;
    try {
      long seed = random.nextLong();
      resetRandomness(seed);
      // Events without a thread of their own run on this thread.
      RANDOM_SEED.set(carrier, seed);
      var timersOfJdk =
          Class.forName("java.lang.VirtualThread$DelayedTaskSchedulers")
              .getDeclaredField("INSTANCE");
      timersOfJdk.setAccessible(true);
      Arrays.fill((Object[]) timersOfJdk.get(null), timerService());
    } catch (ReflectiveOperationException changed) {
      throw new IllegalStateException("this JDK cannot be simulated", changed);
    }
    SimulatedEdge.enter(this);
    // No thread of the store may end by an exception.
    Thread.setDefaultUncaughtExceptionHandler((_, unexpected) -> fail(unexpected));
  }

  private static void resetRandomness(long seed) throws ReflectiveOperationException {
    SimulatedRandom.reset(seed);
    var threadRandom = Class.forName("java.util.concurrent.ThreadLocalRandom");
    ((AtomicLong) staticField(threadRandom, "seeder")).set(seed);
    ((AtomicInteger) staticField(threadRandom, "probeGenerator")).set((int) seed);
    ((AtomicLong) staticField(Random.class, "seedUniquifier")).set(seed);
  }

  private static Object staticField(Class<?> type, String name)
      throws ReflectiveOperationException {
    var field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field.get(null);
  }

  /** Returns the service with which the JDK wakes virtual threads after a timeout. */
  private ScheduledExecutorService timerService() {
    return (ScheduledExecutorService)
        Proxy.newProxyInstance(
            Scheduler.class.getClassLoader(),
            new Class<?>[] {ScheduledExecutorService.class},
            (_, method, arguments) -> {
              if (!method.getName().equals("schedule")) {
                throw new UnsupportedOperationException(method.toString());
              }
              var unit = (TimeUnit) arguments[2];
              return after(
                  Duration.ofNanos(unit.toNanos((Long) arguments[1])), (Runnable) arguments[0]);
            });
  }

  public Random random() {
    return random;
  }

  /** Returns the simulated time so far. */
  public Duration elapsed() {
    return Duration.ofNanos(nanos - START_NANOS);
  }

  /** Returns a digest of all decisions so far. */
  public long hash() {
    return hash;
  }

  /** Adds something that happened to the digest. */
  void note(long event) {
    hash = (hash ^ event) * 0x9E37_79B9_7F4A_7C15L;
    hash ^= hash >>> 29;
  }

  /** Ends the simulation because a thread met something that must not happen. */
  public void fail(Throwable unexpected) {
    if (failure.isEmpty()) {
      failure = Optional.of(unexpected);
    }
  }

  public SimulatedProcess current() {
    return current;
  }

  /** Runs an action later. It must not wait. */
  public ScheduledFuture<?> after(Duration delay, Runnable action) {
    var timer = new Timer(nanos + Math.max(0, delay.toNanos()), action);
    timers.add(timer);
    return timer;
  }

  /** Lets time pass, and everything happen that is due meanwhile. */
  public void run(Duration duration) {
    long until = nanos + duration.toNanos();
    while (nanos < until && failure.isEmpty()) {
      while (!timers.isEmpty() && (timers.peek().atNanos <= nanos || ready.isEmpty())) {
        if (timers.peek().atNanos > until) {
          nanos = until;
          return;
        }
        var timer = timers.remove();
        if (!timer.isCancelled()) {
          nanos = Math.max(nanos, timer.atNanos);
          timer.run();
          unblock();
        }
      }
      if (ready.isEmpty()) {
        nanos = until;
        return;
      }
      step();
    }
  }

  /** Returns the first thing that must not happen. */
  public Optional<Throwable> failure() {
    return failure;
  }

  private void step() {
    int chosen = random.nextInt(ready.size());
    var task = ready.get(chosen);
    var last = ready.removeLast();
    if (chosen < ready.size()) {
      ready.set(chosen, last);
    }
    if (!task.process.mayRun(task)) {
      return;
    }
    if ((int) STATE.getVolatile(task.thread) == STARTED) {
      begin(task.thread);
    }
    nanos += 1 + random.nextInt(MAX_STEP_NANOS);
    note(nanos);
    current = task.process;
    task.step.run();
    if (waitsForMonitor(task.thread)) {
      blocked.add(task.thread);
    }
    unblock();
  }

  /**
   * Gives a new thread an id and random numbers of its own. The JDK would derive both from counters
   * that threads outside the simulation use, too.
   */
  private void begin(Thread thread) {
    if (thread.threadId() < FIRST_THREAD_ID) {
      identify(thread);
    }
    RANDOM_SEED.set(thread, random.nextLong());
    RANDOM_PROBE.set(thread, random.nextInt() | 1);
  }

  /** Sets the id of a thread. It is also its hash code, so no set may contain the thread yet. */
  private Thread identify(Thread thread) {
    try {
      ID.setLong(thread, FIRST_THREAD_ID + threadCount++);
      return thread;
    } catch (IllegalAccessException changed) {
      throw new IllegalStateException("this JDK cannot be simulated", changed);
    }
  }

  private static boolean waitsForMonitor(Thread thread) {
    return MONITOR_STATES.contains((int) STATE.getVolatile(thread));
  }

  /** Lets the threads continue that have got their monitors. */
  private void unblock() {
    blocked.removeIf(thread -> !waitsForMonitor(thread));
    if (blocked.stream().noneMatch(thread -> (boolean) IS_LISTED.getVolatile(thread))) {
      return;
    }
    try {
      var thread = (Thread) TAKE_LISTED.invokeExact();
      while (thread != null) {
        var next = (Thread) NEXT_LISTED.getVolatile(thread);
        NEXT_LISTED.setVolatile(thread, null);
        IS_LISTED.setVolatile(thread, false);
        UNBLOCK.invokeExact(thread);
        // A thread that a timeout has woken stays listed, and may be in its next wait by now.
        if (!waitsForMonitor(thread)) {
          blocked.remove(thread);
        }
        thread = next;
      }
    } catch (Throwable changed) {
      throw new IllegalStateException("this JDK cannot be simulated", changed);
    }
  }

  /** Called when a thread of a process can continue. */
  void continueLater(SimulatedProcess process, Runnable step) {
    var caller = Thread.currentThread();
    if (caller != carrier && !caller.isVirtual()) {
      throw new IllegalStateException(caller + " is no part of the simulation");
    }
    ready.add(new Task(process, threadOf(step), step));
  }

  /** Adds a task that its process has held back. */
  void resume(Task task) {
    ready.add(task);
  }

  private static Thread threadOf(Runnable step) {
    try {
      if (threadOfTask == null) {
        var field = step.getClass().getDeclaredFields()[0];
        field.setAccessible(true);
        threadOfTask = field;
      }
      return (Thread) threadOfTask.get(step);
    } catch (ReflectiveOperationException changed) {
      throw new IllegalStateException("this JDK cannot be simulated", changed);
    }
  }

  Thread threadOf(SimulatedProcess process, String name, Runnable task) {
    return identify(virtualThread(process, name, task));
  }

  @Override
  public long nanoTime() {
    return nanos;
  }

  /** Returns the true time, which no process knows. */
  long trueMillis() {
    return START_MILLIS + nanos / 1_000_000;
  }

  @Override
  public long currentTimeMillis() {
    return trueMillis() + current.clockErrorMillis();
  }

  @Override
  public Duration pause(Duration wanted) {
    return isLazy && wanted.compareTo(SHORT_PAUSE) <= 0 ? LONG_PAUSE : wanted;
  }

  @Override
  public void interleave() {
    if (Thread.currentThread().isVirtual() && random.nextInt(1000) < switchPermille) {
      Thread.yield();
    }
  }

  @Override
  public Thread thread(String name, Runnable task) {
    return threadOf(current, name, task);
  }

  @Override
  public Arena sharedArena() {
    var arena = Arena.ofShared();
    arenas.add(arena);
    return arena;
  }

  /** Ends the simulation and frees the memory of its processes. */
  public void close() {
    SimulatedEdge.enter(null);
    for (var arena : arenas) {
      try {
        if (arena.scope().isAlive()) {
          arena.close();
        }
      } catch (IllegalStateException _) {
        // A thread was killed while it used the memory.
      }
    }
  }
}
