package ninebark.metadata.partition;

import java.io.IOException;
import java.util.UUID;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionPlacement;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.SplitLimits;

/** Splits a partition of the index, and merges two again. */
public final class PartitionSplit {
  private PartitionSplit() {}

  /** Creates a partition that begins with a key, on the servers of the one that has this key. */
  public static Partition at(KeyPosition from, Index index, PartitionBalancer balancer)
      throws IOException {
    var rows = PartitionList.read(index, SplitLimits.DEFAULT).partitions();
    var owner =
        rows.stream()
            .flatMap(row -> row.partition().stream())
            .filter(each -> each.from().compareTo(from) <= 0)
            .reduce((_, later) -> later);
    var servers = balancer.servers();
    var replicas =
        owner.isPresent()
            ? owner.get().replicas()
            : servers.stream().map(PartitionPlacement.Server::replica).toList();
    var obstacle =
        SplitObstacles.findInReplicas(rows)
            .or(() -> PartitionPlacement.memoryObstacle(servers, replicas));
    if (obstacle.isPresent()) {
      throw new IOException("the index is not split: " + obstacle.get());
    }
    var split = new Command.SplitPartition(from, UUID.randomUUID(), replicas);
    return switch (index.submit(split)) {
      case Reply.SplitPartition.Split(var created) -> created;
      case Reply.SplitPartition.Refused(var reason) ->
          throw new IOException("the index is not split: " + reason);
    };
  }

  /**
   * Merges a partition with the one before it.
   *
   * @return false if it does not exist, as after a merge
   */
  public static boolean merge(long number, Index index) throws IOException {
    for (var partition : index.partitions()) {
      var own = partition.query(new Query.ReadPartitionBounds()).own();
      if (own.isPresent() && own.get().number() == number) {
        if (index.submit(new Command.EndPartition(own.get().group()))
            instanceof Reply.EndPartition.Refused(var reason)) {
          throw new IOException("partition %d is not merged: %s".formatted(number, reason));
        }
        return true;
      }
    }
    return false;
  }
}
