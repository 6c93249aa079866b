package ninebark.deploy.process;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.background.Workers;
import ninebark.storagenode.file.StalledDevices;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Open resources of a process, which are closed in reverse order, and their workers. */
public final class OpenResources implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OpenResources.class);

  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private final Workers workers = new Workers();
  private final Activity activity = new Activity();
  private Duration spinUpTime = Duration.ZERO;

  /** Allows the drive of the index this further time to respond when the parts are closed. */
  void allowSpinUp(Duration time) {
    spinUpTime = time;
  }

  /** Returns the activity that all parts share. */
  public Activity activity() {
    return activity;
  }

  /** Returns the workers of all parts. */
  Workers workers() {
    return workers;
  }

  /** Adds the workers of a part, if it has any. */
  void addWorkers(Object part) {
    if (part instanceof Worker.Owner owner) {
      workers.add(owner);
    } else if (part instanceof Worker worker) {
      workers.add(() -> List.of(worker));
    }
  }

  public <T extends AutoCloseable> T add(T part) {
    addWorkers(part);
    open.push(part);
    return part;
  }

  /**
   * Adds a part that writes to the folder of an index when it is closed. If the folder's device
   * does not respond, the part is closed when it does, and the others do not wait.
   */
  public <T extends AutoCloseable> T add(T part, Path index) {
    addWorkers(part);
    open.push(() -> close(part, index));
    return part;
  }

  private void close(AutoCloseable part, Path index) throws Exception {
    if (!StalledDevices.contain(index, StalledDevices.TIMEOUT.plus(spinUpTime))) {
      part.close();
      return;
    }
    LOG.error("{}: not closed, because the device of {} does not respond", part, index);
    Thread.ofPlatform().daemon().name("closer").start(() -> close(part));
  }

  /** Closes a part, and logs a failure. */
  static void close(AutoCloseable part) {
    try {
      part.close();
    } catch (Exception failure) {
      LOG.error("closing {} failed; acknowledged data is safe", part, failure);
    }
  }

  @Override
  public void close() {
    while (!open.isEmpty()) {
      close(open.pop());
    }
  }
}
