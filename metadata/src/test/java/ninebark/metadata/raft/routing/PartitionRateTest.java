package ninebark.metadata.raft.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.PortBlock;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.GroupTest;
import ninebark.metadata.raft.replica.RaftIndexTest;
import ninebark.metadata.raft.replica.ReplicaProcess;
import ninebark.metadata.raft.replica.TestGroup;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures how many more writes two partitions take than one, on six processes. With a machine for
 * each, the busiest one limits the rate. So its CPU time for each write is printed.
 */
@Tag("soak")
class PartitionRateTest {
  private static final int CLIENTS_PER_PARTITION = 64;
  private static final int WRITES_PER_CLIENT = 300;
  private static final int ROUNDS = 5;

  @TempDir Path folder;
  private final List<ReplicaProcess> processes = new ArrayList<>();
  private long written;

  @Test
  void two_partitions_on_different_servers_share_the_writes() throws Exception {
    try (var ports = PortBlock.reserve()) {
      var group = new IndexGroup(UUID.randomUUID(), ports.peers(6));
      for (var peer : group.peers()) {
        processes.add(ReplicaProcess.start(folder.resolve(peer.id()), group, peer.id()));
      }
      var patient = IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofMinutes(2));
      try (var index =
          PartitionedIndex.connect(
              group,
              TestGroup.PLAINTEXT,
              patient,
              InstantSource.system(),
              new SimpleMeterRegistry())) {
        var bucket = GroupTest.bucket(index);
        split(index, bucket, "b", group.replicas().subList(0, 3));
        split(index, bucket, "a", group.replicas().subList(3, 6));
        for (int round = 0; round < ROUNDS; round++) {
          long one = busiestNanos(index, bucket, List.of("a"));
          long two = busiestNanos(index, bucket, List.of("a", "b"));
          System.out.printf(
              "MEASURED a write takes %d us of the busiest process with one partition, %d us with two: %.2f times the rate%n",
              one / 1000, two / 1000, (double) one / two);
        }
        assertThat(index.query(new Query.CountObjects(bucket.id())).objects()).isEqualTo(written);
      } finally {
        for (var process : processes) {
          process.kill();
        }
      }
    }
  }

  /** Splits the root partition while it is empty, and so needs only these replicas. */
  private static void split(
      Index index, Bucket bucket, String from, List<Partition.Replica> replicas)
      throws IOException {
    index.submit(
        new Command.SplitPartition(
            new KeyPosition(bucket.id(), new ObjectKey(from)), UUID.randomUUID(), replicas));
  }

  private long busiestNanos(Index index, Bucket bucket, List<String> prefixes) throws Exception {
    var clients = new ArrayList<Callable<Void>>();
    for (var prefix : prefixes) {
      for (int client = 0; client < CLIENTS_PER_PARTITION; client++) {
        var start = prefix + written + "/" + client + "/";
        clients.add(() -> {
          for (int at = 0; at < WRITES_PER_CLIENT; at++) {
            index.submit(RaftIndexTest.put(bucket, start + at, "x".repeat(300)));
          }
          return null;
        });
      }
    }
    var before = processes.stream().map(ReplicaProcess::cpuTime).toList();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var done : threads.invokeAll(clients)) {
        done.get();
      }
    }
    long count = (long) clients.size() * WRITES_PER_CLIENT;
    written += count;
    return IntStream.range(0, processes.size())
            .mapToLong(at -> processes.get(at).cpuTime().minus(before.get(at)).toNanos())
            .max()
            .orElseThrow()
        / count;
  }
}
