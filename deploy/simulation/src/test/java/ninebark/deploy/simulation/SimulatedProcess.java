package ninebark.deploy.simulation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The threads of one process. Threads that it starts belong to it, too. A killed process simply
 * never continues, like after {@code kill -9}.
 */
public final class SimulatedProcess implements Executor {
  private final Scheduler scheduler;
  private final String name;
  private final List<Scheduler.Task> held = new ArrayList<>();
  private final List<Runnable> heldEvents = new ArrayList<>();
  private boolean isAlive = true;
  private boolean isPaused;
  private long clockErrorMillis;
  private Consumer<Thread> observer = _ -> {};

  public SimulatedProcess(Scheduler scheduler, String name) {
    this.scheduler = scheduler;
    this.name = name;
  }

  public boolean isAlive() {
    return isAlive;
  }

  boolean isPaused() {
    return isPaused;
  }

  public void kill() {
    isAlive = false;
    held.clear();
    heldEvents.clear();
  }

  /** Handles an event without a thread: now, or when the process no longer stands still. */
  void run(Runnable event) {
    if (isAlive && isPaused) {
      heldEvents.add(event);
    } else if (isAlive) {
      event.run();
    }
  }

  /** Stands still for a while, as a virtual machine that is moved. */
  public void pause(Duration duration) {
    if (!isPaused) {
      isPaused = true;
      scheduler.after(
          duration,
          () -> {
            isPaused = false;
            held.forEach(scheduler::resume);
            held.clear();
            var events = List.copyOf(heldEvents);
            heldEvents.clear();
            events.forEach(this::run);
          });
    }
  }

  /** Sets how far the wall clock is ahead. */
  void setClockError(Duration error) {
    clockErrorMillis = error.toMillis();
  }

  long clockErrorMillis() {
    return clockErrorMillis;
  }

  /** Sets the observer of all threads of this process that start or wake up. */
  void onWakeUp(Consumer<Thread> newObserver) {
    observer = newObserver;
  }

  /** Called by the JDK when a thread can continue. */
  @Override
  public void execute(Runnable step) {
    scheduler.continueLater(this, step);
  }

  /** Returns true if the thread may continue now; otherwise it waits here, or ends. */
  boolean mayRun(Scheduler.Task task) {
    observer.accept(task.thread());
    if (isAlive && isPaused) {
      held.add(task);
    }
    return isAlive && !isPaused;
  }

  public Thread start(String threadName, Runnable task) {
    var thread = scheduler.threadOf(this, name + "/" + threadName, task);
    thread.start();
    return thread;
  }

  @Override
  public String toString() {
    return name;
  }
}
