package ninebark.metadata.raft.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.PortBlock;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.GroupTest;
import ninebark.metadata.raft.replica.RaftIndexTest;
import ninebark.metadata.raft.replica.ReplicaProcess;
import ninebark.metadata.raft.replica.TestGroup;
import ninebark.storagenode.fixture.Pace;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the latency of requests before and during splits, with three replicas as processes. The
 * clients write and read without a pause, so all processors are busy. With {@code -Drate=N}, they
 * send N requests a second in all, and the latency counts from the scheduled start.
 */
@Tag("soak")
class SplitLatencyTest {
  private static final int CLIENTS_PER_HALF = 32;
  private static final Duration WARM_UP = Duration.ofSeconds(15);

  /** Time whose requests are compared: before a split, from its command on, and later. */
  private static final Duration WINDOW = Duration.ofSeconds(5);

  /** Time between two writes of a client; zero for no pause. */
  private static final long INTERVAL_NANOS =
      Optional.ofNullable(Integer.getInteger("rate"))
          .map(rate -> 2 * 2 * CLIENTS_PER_HALF * 1_000_000_000L / rate)
          .orElse(0L);

  private record Request(long beganNanos, long nanos) {}

  @TempDir Path folder;

  @Test
  void no_request_fails_while_a_partition_is_split_under_full_load() throws Exception {
    var processes = new ArrayList<ReplicaProcess>();
    try (var ports = PortBlock.reserve()) {
      var group = new IndexGroup(UUID.randomUUID(), ports.peers(3));
      for (var peer : group.peers()) {
        processes.add(
            ReplicaProcess.startWithDefaults(folder.resolve(peer.id()), group, peer.id()));
      }
      try (var index =
          PartitionedIndex.connect(
              group,
              TestGroup.PLAINTEXT,
              IndexLimits.DEFAULT,
              InstantSource.system(),
              new SimpleMeterRegistry())) {
        var bucket = GroupTest.bucket(index);
        for (int round = 0; round < Integer.getInteger("splits", 6); round++) {
          // The keys of each round are in the newest partition.
          split(
              index, group, bucket, "%03d/".formatted(round), round == 0 ? WARM_UP : Duration.ZERO);
        }
      } finally {
        for (var process : processes) {
          process.kill();
        }
      }
    }
  }

  /**
   * @param warmUp time with requests that do not count
   */
  private static void split(
      Index index, IndexGroup group, Bucket bucket, String prefix, Duration warmUp)
      throws Exception {
    long splitNanos = System.nanoTime() + warmUp.plus(WINDOW).toNanos();
    long endNanos = splitNanos + 3 * WINDOW.toNanos();
    var staying = new ConcurrentLinkedQueue<Request>();
    var moving = new ConcurrentLinkedQueue<Request>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var clients = new ArrayList<Future<Integer>>();
      for (int client = 0; client < CLIENTS_PER_HALF; client++) {
        var left = prefix + "a" + client + "/";
        var right = prefix + "b" + client + "/";
        clients.add(threads.submit(() -> work(index, bucket, left, endNanos, staying)));
        clients.add(threads.submit(() -> work(index, bucket, right, endNanos, moving)));
      }
      Pace.pause(Duration.ofNanos(splitNanos - System.nanoTime()));
      var from = new KeyPosition(bucket.id(), new ObjectKey(prefix + "b"));
      assertThat(
              index.submit(new Command.SplitPartition(from, UUID.randomUUID(), group.replicas())))
          .isInstanceOf(Reply.SplitPartition.Split.class);
      for (var client : clients) {
        assertThat(client.get()).isPositive();
      }
    }
    System.out.println("MEASURED keys that stay: " + summaries(staying, splitNanos));
    System.out.println("MEASURED keys that move: " + summaries(moving, splitNanos));
  }

  private static String summaries(Queue<Request> requests, long splitNanos) {
    return "before %s; during %s; later %s"
        .formatted(
            summary(requests, splitNanos - WINDOW.toNanos()),
            summary(requests, splitNanos),
            summary(requests, splitNanos + 2 * WINDOW.toNanos()));
  }

  /** Writes new objects, and reads each of them. Returns their number. */
  private static int work(
      Index index, Bucket bucket, String prefix, long endNanos, Queue<Request> requests)
      throws IOException, InterruptedException {
    int count = 0;
    long first = System.nanoTime() + ThreadLocalRandom.current().nextLong(INTERVAL_NANOS + 1);
    while (System.nanoTime() < endNanos) {
      long began = INTERVAL_NANOS == 0 ? System.nanoTime() : first + count * INTERVAL_NANOS;
      Pace.pause(Duration.ofNanos(began - System.nanoTime()));
      var key = prefix + count++;
      index.submit(RaftIndexTest.put(bucket, key, "x".repeat(300)));
      long written = System.nanoTime();
      var found = index.query(new Query.HeadObject(bucket.id(), new ObjectKey(key)));
      requests.addAll(
          List.of(
              new Request(began, written - began),
              new Request(written, System.nanoTime() - written)));
      assertThat(found.hit()).as(key).isPresent();
    }
    return count;
  }

  /** Describes the requests that began in one window. */
  private static String summary(Queue<Request> requests, long fromNanos) {
    long[] sorted =
        requests.stream()
            .filter(each -> each.beganNanos >= fromNanos)
            .filter(each -> each.beganNanos < fromNanos + WINDOW.toNanos())
            .mapToLong(each -> each.nanos / 1_000_000)
            .sorted()
            .toArray();
    return "%d/s p99 %d max %d ms"
        .formatted(
            sorted.length / WINDOW.toSeconds(),
            sorted[sorted.length * 99 / 100],
            sorted[sorted.length - 1]);
  }
}
