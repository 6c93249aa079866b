package ninebark.storagenode.task;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.storagenode.DiskId;

/** Runs tasks in the process that has their disk. Threads: safe for any number; calls block. */
public interface DiskTasks {
  /**
   * Runs a task and returns its result. After an exception the task may still have its effect.
   *
   * @param waitingFor a set, safe for any thread, that contains the disks for which the task is
   *     known to wait at the moment
   */
  <R extends DiskTask.Result> R run(DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor)
      throws IOException;

  /** Returns true if tasks are sent to storage nodes, and false if they run in this process. */
  default boolean runOnNodes() {
    return false;
  }

  default <R extends DiskTask.Result> R run(DiskId disk, DiskTask<R> task) throws IOException {
    return run(disk, task, ConcurrentHashMap.newKeySet());
  }
}
