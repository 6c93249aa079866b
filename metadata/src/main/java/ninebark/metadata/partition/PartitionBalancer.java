package ninebark.metadata.partition;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Partition;
import ninebark.metadata.Partition.Replica;
import ninebark.metadata.PartitionPlacement;
import ninebark.metadata.PartitionPlacement.Server;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.raft.client.IndexVoters;

/**
 * Spreads the replicas and leaders of the partitions over the servers of the index. One replica
 * moves at a time, so the servers copy little at once. Any process may take the next step.
 */
public final class PartitionBalancer {
  /** Connects to the voters of a partition. */
  public interface Groups {
    IndexVoters connect(UUID group) throws IOException;
  }

  private final Index index;
  private final UUID first;
  private final Groups groups;
  private final Predicate<String> mayLead;

  /**
   * @param first group of the root partition
   */
  public PartitionBalancer(Index index, UUID first, Groups groups) {
    this(index, first, groups, _ -> true);
  }

  /**
   * @param mayLead returns false for a server that would give its leadership away again
   */
  public PartitionBalancer(Index index, UUID first, Groups groups, Predicate<String> mayLead) {
    this.mayLead = mayLead;
    this.index = index;
    this.first = first;
    this.groups = groups;
  }

  /** Returns the voters of the root partition. */
  List<Server> servers() throws IOException {
    try (var voters = groups.connect(first)) {
      return voters.servers();
    }
  }

  /** Returns true if no partition is changing its replicas. */
  public static boolean isSettled(List<PartitionList.Row> rows) {
    return rows.stream().allMatch(row -> row.use().voters().isSettled());
  }

  /**
   * Begins the next change of replicas, unless another change is in progress.
   *
   * @param rows all partitions
   * @return a sentence about the change; empty if none began
   */
  public Optional<String> moveReplica(List<PartitionList.Row> rows) throws IOException {
    if (rows.size() == 1) {
      return Optional.empty();
    }
    var change = isSettled(rows) ? next(rows) : cancellation(rows);
    if (change.isEmpty()) {
      return Optional.empty();
    }
    var _ = index.submit(change.get());
    return Optional.of(
        "partition %d moves to %s"
            .formatted(
                change.get().partition().number(),
                String.join(
                    ", ", change.get().replicas().stream().map(Replica::id).sorted().toList())));
  }

  private Optional<Command.PlacePartition> next(List<PartitionList.Row> rows) throws IOException {
    var bytes = new LinkedHashMap<Partition, Long>();
    rows.forEach(row -> row.partition().ifPresent(each -> bytes.put(each, row.use().bytes())));
    return new PartitionPlacement(servers(), List.copyOf(bytes.keySet()), bytes::get).next();
  }

  /**
   * Returns the end of a change whose new replica is offline, because it would delay all others.
   */
  private Optional<Command.PlacePartition> cancellation(List<PartitionList.Row> rows)
      throws IOException {
    var online = rows.getFirst().use().voters().responsive();
    for (var row : rows.subList(1, rows.size())) {
      var partition = row.partition().orElseThrow();
      var voters = row.use().voters().all();
      if (partition.replicaIds().stream()
          .anyMatch(id -> !voters.contains(id) && !online.contains(id))) {
        var kept =
            servers().stream()
                .map(Server::replica)
                .filter(each -> voters.contains(each.id()))
                .toList();
        return Optional.of(new Command.PlacePartition(partition, kept));
      }
    }
    return Optional.empty();
  }

  /**
   * Takes the next step: moves a replica, or else a leader if all replicas respond.
   *
   * @return a sentence about the change; empty if none began
   */
  Optional<String> step(List<PartitionList.Row> rows) throws IOException {
    var moved = moveReplica(rows);
    var voters = rows.stream().map(row -> row.use().voters()).toList();
    if (moved.isPresent() || !voters.stream().allMatch(PartitionUse.Voters::isComplete)) {
      return moved;
    }
    var successor =
        PartitionPlacement.nextLeader(voters).filter(next -> mayLead.test(next.replica()));
    if (successor.isEmpty()) {
      return Optional.empty();
    }
    var partition = rows.get(successor.get().position()).partition().orElseThrow();
    try (var group = groups.connect(partition.group())) {
      if (group.staysAway(successor.get().replica())) {
        return Optional.empty();
      }
      group.transferLeadership(successor.get().replica());
    }
    return Optional.of(
        "partition %d is led by %s".formatted(partition.number(), successor.get().replica()));
  }
}
