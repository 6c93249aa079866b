package ninebark.metadata.raft.routing;

import java.io.IOException;
import ninebark.metadata.raft.client.PartitionClient;

/** A partition was merged away, and its predecessor owns its keys. The request had no effect. */
final class MergedAwayException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient PartitionClient partition;

  MergedAwayException(PartitionClient partition) {
    super("the partition of the index was merged away");
    this.partition = partition;
  }

  PartitionClient partition() {
    return partition;
  }
}
