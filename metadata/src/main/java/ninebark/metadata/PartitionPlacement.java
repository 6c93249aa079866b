package ninebark.metadata;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;
import ninebark.metadata.Partition.Replica;

/**
 * Decides which servers of the index have which partition, and which of them leads it. The root
 * partition is on all servers, so it is never placed. Pure.
 */
public final class PartitionPlacement {
  /** Up to so many servers, each has all partitions, so that two of five may fail. */
  private static final int MAX_FULL_REPLICAS = 5;

  /** Replicas of a partition if there are more servers. */
  private static final int SPREAD_REPLICAS = 3;

  /**
   * A server of the index.
   *
   * @param freeBytes that its device can store; empty if the server is offline
   * @param hasMemory false if it has reported that one more partition does not fit into its memory
   */
  public record Server(Replica replica, OptionalLong freeBytes, boolean hasMemory) {
    public boolean isOnline() {
      return freeBytes.isPresent();
    }
  }

  private final List<Server> servers;
  private final List<Partition> partitions;
  private final ToLongFunction<Partition> bytes;
  private final Map<String, Integer> partitionCounts = new HashMap<>();

  /**
   * @param servers all of the index
   * @param partitions all but the root partition
   * @param bytes returns the size of a partition
   */
  public PartitionPlacement(
      List<Server> servers, List<Partition> partitions, ToLongFunction<Partition> bytes) {
    this.servers =
        servers.stream().sorted(Comparator.comparing(each -> each.replica.id())).toList();
    this.bytes = bytes;
    this.partitions = List.copyOf(partitions);
    for (var partition : partitions) {
      partition.replicas().forEach(each -> partitionCounts.merge(each.id(), 1, Integer::sum));
    }
  }

  /**
   * Returns the number of replicas that each partition but the root partition has on so many
   * servers.
   */
  public static int replicaCount(int serverCount) {
    return serverCount <= MAX_FULL_REPLICAS ? serverCount : SPREAD_REPLICAS;
  }

  /**
   * Returns the most urgent change of one replica; empty if none helps. First come replicas on
   * servers that were removed, then the number of replicas, their AZs, and the number of partitions
   * on each server. Each change improves one of these, so the changes end. While a server is
   * offline, a replica only moves if it must.
   */
  public Optional<Command.PlacePartition> next() {
    boolean areAllOnline = servers.stream().allMatch(Server::isOnline);
    var best = new long[4];
    Optional<Command.PlacePartition> found = Optional.empty();
    for (var partition : partitions) {
      var before = cost(partition, partition.replicas());
      for (var replicas : changesOf(partition)) {
        var change = cost(partition, replicas);
        Arrays.setAll(change, at -> change[at] - before[at]);
        boolean isNeeded =
            change[0] < 0 || (change[1] < 0 && replicas.size() > partition.replicas().size());
        if ((areAllOnline || isNeeded) && Arrays.compare(change, best) < 0) {
          best = change;
          found = Optional.of(new Command.PlacePartition(partition, replicas));
        }
      }
    }
    return found;
  }

  /** Returns why these replicas cannot get a new partition; empty if they can. */
  public static Optional<String> memoryObstacle(List<Server> servers, List<Replica> replicas) {
    return servers.stream()
        .filter(each -> !each.hasMemory)
        .map(each -> each.replica.id())
        .filter(id -> replicas.stream().anyMatch(each -> each.id().equals(id)))
        .findFirst()
        .map(id ->
            "server %s has no memory for one more partition; raise -Xmx and -XX:MaxDirectMemorySize in NINEBARK_JAVA_OPTS, or merge partitions"
                .formatted(id));
  }

  /** Returns the replicas with one more, one less, and one other. */
  private List<List<Replica>> changesOf(Partition partition) {
    var kept = new ArrayList<List<Replica>>();
    for (var leaver : partition.replicas()) {
      kept.add(partition.replicas().stream().filter(each -> !each.equals(leaver)).toList());
    }
    var changes = new ArrayList<>(kept);
    changes.removeIf(List::isEmpty);
    kept.add(partition.replicas());
    var present = partition.replicaIds();
    for (var joiner : servers) {
      // A full device would stop the root partition, too. Compactions need as much again.
      boolean hasRoom = joiner.freeBytes.orElse(0) > 2 * bytes.applyAsLong(partition);
      if (hasRoom && joiner.hasMemory && !present.contains(joiner.replica.id())) {
        for (var others : kept) {
          var replicas = new ArrayList<>(others);
          replicas.add(joiner.replica);
          changes.add(replicas);
        }
      }
    }
    return changes;
  }

  /** Returns the drawbacks of placing a partition on these replicas, the most important first. */
  private long[] cost(Partition partition, List<Replica> replicas) {
    var cost = new long[4];
    cost[1] = Math.abs(replicas.size() - replicaCount(servers.size()));
    for (var replica : replicas) {
      cost[0] += servers.stream().anyMatch(each -> each.replica.id().equals(replica.id())) ? 0 : 1;
      cost[2] += countInAz(replicas, replica);
      cost[3] += partitionCount(replica) - (partition.replicas().contains(replica) ? 1 : 0);
    }
    return cost;
  }

  private static long countInAz(List<Replica> replicas, Replica like) {
    return replicas.stream().filter(each -> each.az().equals(like.az())).count();
  }

  private int partitionCount(Replica server) {
    return partitionCounts.getOrDefault(server.id(), 0);
  }

  /**
   * Another leader for a partition.
   *
   * @param position of the partition in the order of all
   */
  public record Successor(int position, String replica) {}

  /**
   * Returns a change after which the servers lead more equal numbers of partitions. Leaders gather
   * on few servers when these restart one after the other.
   *
   * @param groups of all partitions in their order; the root partition keeps its leader
   */
  public static Optional<Successor> nextLeader(List<PartitionUse.Voters> groups) {
    var counts = new HashMap<String, Integer>();
    groups.forEach(group -> counts.merge(group.leader(), 1, Integer::sum));
    int greatest = 1;
    Optional<Successor> found = Optional.empty();
    for (int at = 1; at < groups.size(); at++) {
      var group = groups.get(at);
      for (var other : group.responsive().stream().sorted().toList()) {
        int difference = counts.get(group.leader()) - counts.getOrDefault(other, 0);
        if (difference > greatest && group.all().contains(other)) {
          greatest = difference;
          found = Optional.of(new Successor(at, other));
        }
      }
    }
    return found;
  }
}
