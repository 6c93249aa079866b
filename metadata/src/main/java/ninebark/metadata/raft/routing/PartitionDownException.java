package ninebark.metadata.raft.routing;

import java.io.IOException;
import ninebark.metadata.Partition;
import ninebark.storagenode.failure.Failures;

/** A data partition gave no result, usually because it has no leader. */
public final class PartitionDownException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient Partition partition;

  public PartitionDownException(Partition partition, IOException cause) {
    super("partition %d: %s".formatted(partition.number(), Failures.describe(cause)), cause);
    this.partition = partition;
  }

  /** Returns the partition as its predecessor names it. */
  public Partition partition() {
    return partition;
  }
}
