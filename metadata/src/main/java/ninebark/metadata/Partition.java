package ninebark.metadata;

import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * A contiguous range of all keys, with a Raft group of its own. It ends where the next one begins.
 *
 * @param number unique in the store, and higher than that of the partition that it was split from
 * @param replicas the servers that should have it. Other partitions know those of its beginning
 * @param from its first key
 */
public record Partition(long number, UUID group, List<Replica> replicas, KeyPosition from) {
  public Partition {
    replicas = List.copyOf(replicas);
  }

  public Partition withReplicas(List<Replica> others) {
    return new Partition(number, group, others, from);
  }

  public Set<String> replicaIds() {
    return replicas.stream().map(Replica::id).collect(Collectors.toUnmodifiableSet());
  }

  /** A server of the index. Its replicas of all partitions have the same id and address. */
  public record Replica(String id, String host, int port, String az) {}
}
