package ninebark.deploy.simulation.consensus;

import java.util.Optional;
import ninebark.deploy.simulation.SimulatedEdge;

/** A thread of Ratis. It is never started itself, but lets a simulated thread do its work. */
public class SimulatedThread extends Thread {
  private Optional<Thread> worker = Optional.empty();

  public SimulatedThread(Runnable task) {
    super(task);
  }

  public SimulatedThread(ThreadGroup group, Runnable task) {
    super(group, task);
  }

  /** Returns the thread that does the work of any thread. */
  static Thread workerOf(Thread thread) {
    return thread instanceof SimulatedThread simulated ? simulated.worker.orElse(thread) : thread;
  }

  @Override
  public void start() {
    worker = Optional.of(SimulatedEdge.ofPlatform().name(getName()).start(this));
  }

  @Override
  public void interrupt() {
    worker.ifPresent(Thread::interrupt);
  }
}
