package ninebark.metadata.raft.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.Command;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.GroupTest;
import ninebark.metadata.raft.replica.RaftIndexTest;
import ninebark.metadata.raft.replica.TestGroup;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Access rights of requests to a second partition, with three replicas. */
@Tag("gate")
class PartitionSettingsTest {
  private static final int CHANGES = 20;
  private static final IndexLimits PATIENT =
      IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofMinutes(5));

  @TempDir Path folder;

  @Test
  void a_right_that_was_revoked_has_no_effect_in_any_partition() throws Exception {
    var meters = new SimpleMeterRegistry();
    try (var replicas = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      replicas.startAll();
      try (var index =
          PartitionedIndex.connect(
              replicas.group, TestGroup.PLAINTEXT, PATIENT, InstantSource.system(), meters)) {
        var read = readInSecondPartition(index, replicas.group);
        var revoked = new AtomicLong();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
          var readers = new ArrayList<Future<Integer>>();
          for (int i = 0; i < 2; i++) {
            readers.add(threads.submit(reader(index, read, revoked)));
          }
          try {
            revoke(index, read, revoked, replicas, meters);
          } finally {
            revoked.set(CHANGES);
          }
          int reads = 0;
          for (var reader : readers) {
            reads += reader.get();
          }
          assertThat(reads).isPositive();
          System.out.printf(
              "MEASURED %d reads during %d changes of rights, %d asked the root partition%n",
              reads, CHANGES, queriesOfFirst(meters));
        }
      }
      assertThat(replicas.panics).isEmpty();
    }
  }

  private static long queriesOfFirst(MeterRegistry meters) {
    return meters.find("ninebark.index.query").tag("query", "read_access_state").timers().stream()
        .mapToLong(Timer::count)
        .sum();
  }

  /** Changes rights again and again, also while the root partition gets another leader. */
  private static void revoke(
      PartitionedIndex index,
      Query.ReadAccessState read,
      AtomicLong revoked,
      TestGroup replicas,
      MeterRegistry meters)
      throws Exception {
    for (long epoch = 0; epoch < CHANGES; epoch++) {
      if (epoch == CHANGES / 2) {
        replicas.stop(replicas.leader());
      }
      var rights = Map.of("user", Optional.of("rights " + epoch));
      assertThat(index.submit(new Command.ChangeIdentities(epoch, rights)))
          .isEqualTo(new Reply.ChangeIdentities.Changed(epoch + 1));
      revoked.set(epoch + 1);
      TestGroup.await(
          "a request that needs only the second partition",
          () -> {
            long before = queriesOfFirst(meters);
            var _ = index.query(read);
            return queriesOfFirst(meters) == before ? true : null;
          });
    }
  }

  /** Splits the index, and returns the query of a request for an object behind the split. */
  private static Query.ReadAccessState readInSecondPartition(
      PartitionedIndex index, IndexGroup group) throws IOException {
    var bucket = GroupTest.bucket(index);
    var _ = index.submit(RaftIndexTest.put(bucket, "z", "body"));
    var from = new KeyPosition(bucket.id(), new ObjectKey("m"));
    assertThat(index.submit(new Command.SplitPartition(from, UUID.randomUUID(), group.replicas())))
        .isInstanceOf(Reply.SplitPartition.Split.class);
    var object = new Query.RequestedObject(new ObjectKey("z"), Query.ObjectPart.CONTENT);
    return new Query.ReadAccessState(Optional.of(bucket.name()), Optional.of(object));
  }

  /** Reads until the last change. Each read must know the changes that were acknowledged before. */
  private static Callable<Integer> reader(
      PartitionedIndex index, Query.ReadAccessState read, AtomicLong revoked) {
    return () -> {
      int count = 0;
      while (revoked.get() < CHANGES) {
        long before = revoked.get();
        var found = index.query(read);
        assertThat(found.identityEpoch()).isGreaterThanOrEqualTo(before);
        assertThat(found.object().flatMap(Query.Lookup::hit)).isPresent();
        count++;
      }
      return count;
    };
  }
}
