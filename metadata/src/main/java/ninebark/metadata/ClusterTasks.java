package ninebark.metadata;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.PeerUnreachableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the tasks of a gateway on the storage nodes, or in the gateway while the nodes cannot.
 *
 * <p>A firewall may keep the nodes from reaching each other. Repair must not stop for that reason,
 * so the gateway then runs the same code with remote disks, and all bytes pass through it.
 *
 * <p>Threads: safe for any number.
 */
public final class ClusterTasks implements DiskTasks {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterTasks.class);

  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(10);

  private final DiskTasks onNodes;
  private final DiskTasks here;
  private final Counter inGateway;
  private volatile Deadline nextWarning = Deadline.after(Duration.ZERO);

  public ClusterTasks(DiskTasks onNodes, DiskTasks here, MeterRegistry meters) {
    this.onNodes = onNodes;
    this.here = here;
    inGateway =
        Counter.builder("ninebark.tasks.in.gateway")
            .description(
                "Steps of background work that this gateway ran, because storage nodes could not")
            .register(meters);
  }

  @Override
  public <R extends DiskTask.Result> R run(DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor)
      throws IOException {
    try {
      return onNodes.run(disk, task, waitingFor);
    } catch (PeerUnreachableException failure) {
      if (nextWarning.left().isZero()) {
        nextWarning = Deadline.after(WARNING_INTERVAL);
        LOG.warn(
            "the bytes of background work pass through this gateway, which is slower; check that"
                + " the storage nodes can connect to each other: {}",
            Failures.describe(failure));
      }
    }
    inGateway.increment();
    return here.run(disk, task, waitingFor);
  }

  @Override
  public boolean runOnNodes() {
    return true;
  }
}
