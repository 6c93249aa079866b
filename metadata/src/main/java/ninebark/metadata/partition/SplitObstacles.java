package ninebark.metadata.partition;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import ninebark.metadata.BucketId;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.rows.WorkBudget;
import ninebark.metadata.state.PartitionState;

/** Finds the reasons why the index cannot be split now. */
public final class SplitObstacles {
  private static final int PAGE = 1_000;

  private SplitObstacles() {}

  /**
   * Returns the reason why the store splits no partition by itself now; empty if there is none.
   *
   * @param partitions all of them
   */
  static Optional<String> find(Index index, List<PartitionList.Row> partitions) throws IOException {
    var obstacle = findInReplicas(partitions);
    if (obstacle.isPresent()) {
      return obstacle;
    }
    return partitions.stream().allMatch(row -> row.use().isTrimmed())
        ? find(index)
        : Optional.of("the last split is not finished yet");
  }

  /** Returns a sentence about the first one that is found; empty if the index can be split. */
  public static Optional<String> find(Index index) throws IOException {
    // Below this level, a split can share its log entry with a trim, which would delete the keys of
    // the new partition before they are copied.
    if (index.query(new Query.ReadFeatureLevel()) < WorkBudget.LEVEL) {
      return Optional.of("the upgrade is not finished yet; see 'ninebark upgrade'");
    }
    for (var from = new BucketId(0); ; ) {
      var page = index.query(new Query.ListAllBuckets(from, PAGE));
      for (var bucket : page) {
        if (bucket.hasOrigin()) {
          return Optional.of(PartitionState.originObstacle(bucket));
        }
      }
      if (page.size() < PAGE) {
        return Optional.empty();
      }
      from = new BucketId(page.getLast().id().value() + 1);
    }
  }

  /**
   * Returns the reason why the replicas are not ready for a split; empty if they are. A replica
   * that is away may later receive a snapshot instead of the split's entry. The new partition
   * cannot elect its first leader unless a majority has applied that entry.
   */
  static Optional<String> findInReplicas(List<PartitionList.Row> partitions) {
    if (!PartitionBalancer.isSettled(partitions)) {
      return Optional.of("a replica is being moved");
    }
    for (var row : partitions) {
      var voters = row.use().voters();
      for (var id : new TreeSet<>(voters.all())) {
        if (!voters.keepsUp(id)) {
          return Optional.of("the replica %s does not respond or has not caught up".formatted(id));
        }
      }
    }
    return Optional.empty();
  }
}
