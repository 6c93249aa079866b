package ninebark.deploy.partitions;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Partition;
import ninebark.metadata.Partition.Replica;
import ninebark.metadata.PartitionPlacement;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.raft.IndexMembers;

/**
 * Spreads the replicas and leaders of the partitions over the servers of the index. One replica
 * moves at a time, so the servers copy little at once. Any process may take the next step.
 */
public final class PartitionBalancer {
  /** Connects to the members of a partition. */
  public interface Groups {
    IndexMembers connect(UUID group) throws IOException;
  }

  private final Index index;
  private final List<Replica> configured;
  private final Groups groups;

  /**
   * @param configured addresses and AZs of servers; those that have a partition may be missing
   */
  public PartitionBalancer(Index index, List<Replica> configured, Groups groups) {
    this.index = index;
    this.configured = List.copyOf(configured);
    this.groups = groups;
  }

  /** Returns the replicas of a partition that is split from the first one now. */
  List<Replica> ofNewPartition(List<PartitionList.Row> rows) throws IOException {
    return placement(rows).ofNewPartition();
  }

  private PartitionPlacement placement(List<PartitionList.Row> rows) throws IOException {
    return new PartitionPlacement(servers(rows), online(rows), partitions(rows));
  }

  private static Set<String> online(List<PartitionList.Row> rows) {
    return rows.getFirst().use().members().responsive();
  }

  private static List<Partition> partitions(List<PartitionList.Row> rows) {
    return rows.stream().flatMap(row -> row.partition().stream()).toList();
  }

  /** Returns the members of the first partition. */
  private List<Replica> servers(List<PartitionList.Row> rows) throws IOException {
    var known =
        Stream.concat(
                partitions(rows).stream().flatMap(each -> each.replicas().stream()),
                configured.stream())
            .toList();
    var servers = new ArrayList<Replica>();
    for (var id : rows.getFirst().use().members().all()) {
      servers.add(
          known.stream()
              .filter(each -> each.id().equals(id))
              .findFirst()
              .orElseThrow(
                  () ->
                      new IOException(
                          "cluster.index-replicas: %s is missing, expected all replicas of the index"
                              .formatted(id))));
    }
    return servers;
  }

  /** Returns true if no partition is changing its replicas. */
  public static boolean isSettled(List<PartitionList.Row> rows) {
    return rows.stream().allMatch(row -> row.use().members().isSettled());
  }

  /**
   * Begins the next change of replicas, unless another one is in progress.
   *
   * @param rows all partitions
   * @return a sentence about the change; empty if none began
   */
  public Optional<String> moveReplica(List<PartitionList.Row> rows) throws IOException {
    if (rows.size() == 1) {
      return Optional.empty();
    }
    var change = isSettled(rows) ? placement(rows).next() : cancellation(rows);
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

  /**
   * Returns the end of a change whose new replica is offline, because it would delay all others.
   */
  private Optional<Command.PlacePartition> cancellation(List<PartitionList.Row> rows)
      throws IOException {
    for (var row : rows.subList(1, rows.size())) {
      var partition = row.partition().orElseThrow();
      var members = row.use().members().all();
      var kept = servers(rows).stream().filter(each -> members.contains(each.id())).toList();
      if (!kept.isEmpty()
          && partition.replicaIds().stream()
              .anyMatch(id -> !members.contains(id) && !online(rows).contains(id))) {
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
    var members = rows.stream().map(row -> row.use().members()).toList();
    if (moved.isPresent() || !members.stream().allMatch(PartitionUse.Members::isComplete)) {
      return moved;
    }
    var successor = PartitionPlacement.nextLeader(members);
    if (successor.isEmpty()) {
      return Optional.empty();
    }
    var partition = rows.get(successor.get().position()).partition().orElseThrow();
    try (var group = groups.connect(partition.group())) {
      group.transferLeadership(successor.get().replica());
    }
    return Optional.of(
        "partition %d is led by %s".formatted(partition.number(), successor.get().replica()));
  }
}
