package ninebark.deploy.growth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.deploy.sizing.Installation;
import ninebark.deploy.sizing.Network;
import ninebark.deploy.sizing.WorkCosts;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.pack.CompactionProgress;
import ninebark.lifecycle.pack.PackCompactor;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.lifecycle.rules.TransitionWorker;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.ExpectedLedger;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.Packs;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Counts the work of packing for one server with eight drives, for three machines with 24 and for
 * nine with 108, and compares it with the formulas of {@code ninebark plan}.
 */
@Tag("gate")
class ClusterPackingTest {
  /** Stripes have a 128th of their real size, so that a test can write many packs of 13 objects. */
  private static final WorkCosts SMALL =
      new WorkCosts(Scheme.rs(5, 4), Scheme.rs(7, 5), 32 << 10, 17_000);

  private static final int SMALL_BLOBS = 13;

  @ParameterizedTest
  @CsvSource({"1, 8, 3, 4, 4, 260000", "3, 24, 4, 7, 5, 450000", "9, 108, 4, 7, 5, 410000"})
  void the_costs_of_the_plan_equal_the_counts_and_no_data_passes_the_leader_of_a_cluster(
      int nodes, int drives, int uploadParity, int k, int m, int objectBytes) throws IOException {
    var costs = new WorkCosts(Scheme.rs(5, uploadParity), Scheme.rs(k, m), 4 << 20, objectBytes);
    int objects = 2 * (int) (costs.packBytes() / objectBytes);
    try (var cluster = new PackingCluster(nodes, drives, costs, objects)) {
      var before = cluster.work();
      cluster.reencode(cluster.index);
      var packing = cluster.work().minus(before);
      assertThat(cluster.collectGarbage()).isEqualTo(objects);
      var erasure = cluster.work().minus(before).minus(packing);

      var planned = costs.reencoding(drives, 1, nodes).times(objects);
      assertClose(planned.seeks(), packing.seeks(), "seeks");
      assertClose(planned.bytes(), packing.bytes(), "bytes");
      assertClose(planned.rows(), packing.rows(), "rows");
      assertClose(costs.garbageCollection(objects, drives).rows(), erasure.rows(), "erased rows");
      assertThat(erasure.seeks()).as("one sync on each drive").isLessThanOrEqualTo(drives);
      if (nodes > 1) {
        var network =
            new Network(
                new Installation(
                    nodes,
                    3,
                    drives / nodes,
                    1,
                    DeviceClass.HDD,
                    1,
                    1,
                    OptionalLong.empty(),
                    0,
                    0,
                    0));
        double traffic = costs.packedTraffic() * objects * objectBytes;
        assertThat(cluster.leaderBytes.sum()).as("the tables").isLessThan(100L * objects);
        assertThat(cluster.taskCount.sum() / 2)
            .as("the order of a pack, its announcements, and one request to each drive")
            .isLessThanOrEqualTo(1 + k + m + drives);
        assertClose(network.betweenNodes(traffic), cluster.nodeBytes.sum(), "bytes between nodes");
        assertClose(network.betweenAzs(traffic), cluster.azBytes.sum(), "bytes between AZs");
      }
    }
  }

  private static void assertClose(double planned, long counted, String what) {
    assertThat(planned).as(what).isCloseTo((double) counted, withinPercentage(20));
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 9, 18})
  void every_node_writes_four_packs_at_the_same_time(int nodes) throws IOException {
    int packs = Packs.PACKS_PER_WRITER * nodes;
    try (var cluster = new PackingCluster(nodes, 12 * nodes, SMALL, packs * SMALL_BLOBS)) {
      var arrived = new CountDownLatch(packs);
      cluster.arrival =
          (_, task) -> {
            arrived.countDown();
            assertThat(arrived.await(2, TimeUnit.MINUTES)).as("all packs have begun").isTrue();
            return task.call();
          };

      cluster.reencode(cluster.index);

      assertThat(cluster.packsByNode).hasSize(nodes);
      assertThat(cluster.packsByNode.values()).containsOnly(Packs.PACKS_PER_WRITER);
      assertThat(cluster.collectGarbage()).isEqualTo((long) packs * SMALL_BLOBS);
    }
  }

  @Test
  void packing_goes_on_after_a_node_and_then_the_leader_have_died() throws IOException {
    int packs = 20;
    try (var cluster = new PackingCluster(3, 24, SMALL, packs * SMALL_BLOBS)) {
      cluster.arrival =
          (node, task) -> {
            var result = task.call();
            if (node.equals("node-1")) {
              throw new DiskOfflineException("the node died before it answered");
            }
            return result;
          };
      var commits = new AtomicInteger();
      var dying =
          new ForwardingIndex() {
            @Override
            public Index index() {
              return cluster.index;
            }

            @Override
            public <R extends Reply> R submit(Command<R> command) throws IOException {
              if ((command instanceof Command.MoveStripes
                      ? commits.incrementAndGet()
                      : commits.get())
                  > packs / 2) {
                throw new IOException("the leader died");
              }
              return cluster.index.submit(command);
            }
          };
      assertThatThrownBy(() -> cluster.reencode(dying)).hasMessage("the leader died");
      cluster.arrival = (_, task) -> task.call();
      cluster.packsByNode.clear();

      cluster.reencode(cluster.index);

      assertThat(cluster.packsByNode.values().stream().mapToInt(count -> count).sum())
          .as("the committed packs are not written again")
          .isEqualTo(packs / 2);
      assertThat(cluster.collectGarbage()).isEqualTo((long) packs * SMALL_BLOBS);
      ExpectedLedger.check(cluster.index);
    }
  }

  @Test
  void the_nodes_also_copy_the_data_of_transitions_and_of_compaction() throws IOException {
    try (var cluster = new PackingCluster(3, 24, SMALL, 4)) {
      var bucket = cluster.index.bucket();
      var list = new Query.ListLifecycleCandidates(bucket.id(), "", Optional.empty(), 10);
      for (var version : cluster.index.query(list).versions()) {
        var stored = (LifecycleCandidate.Kind.Stored) version.kind();
        assertThat(cluster.transitions.reencode(bucket, version, stored))
            .isEqualTo(new TransitionWorker.Result.Responded(new Reply.Transition.Done()));
      }
      assertThat(cluster.collectGarbage()).isEqualTo(4);

      try (var compactor =
          new PackCompactor(
              cluster.index,
              cluster.stripes,
              cluster::map,
              cluster::status,
              _ -> Packs.Throttle.NONE,
              new CompactionProgress(),
              InstantSource.system(),
              LifecycleConfig.DEFAULT,
              new SimpleMeterRegistry())) {
        compactor.request();
        compactor.start(() -> true);
        Waiting.await(() -> cluster.index.query(new Query.CountGarbage()).objects() > 0);
      }

      assertThat(cluster.collectGarbage()).as("the four small packs were merged").isEqualTo(4);
      assertThat(cluster.index.query(new Query.ListPacks(Optional.empty(), 10))).hasSize(1);
      assertThat(cluster.leaderBytes.sum()).as("the tables of five packs").isLessThan(5 * 200);
    }
  }
}
