package ninebark.scrubber.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.ReportedLosses;
import ninebark.scrubber.state.ScrubProgress;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import org.junit.jupiter.api.Test;

class ParityCheckTest {
  private static final Scheme SCHEME = Scheme.rs(4, 3);

  private final Random random = new Random(17);
  private final MemoryCluster cluster = new MemoryCluster(SCHEME, 8, 4, random);
  private final List<StripeLoss> losses = new CopyOnWriteArrayList<>();
  private Instant now = Instant.parse("2026-11-21T00:00:00Z");
  private ScrubProgress progress = ScrubProgress.first(cluster.map.disks().getFirst().disk(), now);
  private ParityCheck parity = parityCheck(cluster.tasks);

  private ParityCheck parityCheck(DiskTasks tasks) {
    return new ParityCheck(
        () -> cluster.map,
        tasks,
        new ReportedLosses(losses::add),
        () -> now,
        new SimpleMeterRegistry());
  }

  private StripeKey stored(int dataShards) {
    return cluster.write(random.nextInt(4), now.toEpochMilli() - 1, dataShards, 128, random).key();
  }

  /** Presents all shards of all disks, as their scrubs do. Returns the compared stripes. */
  private List<StripeKey> pass() throws IOException, InterruptedException {
    List<StripeKey> compared = new ArrayList<>();
    for (var disk : cluster.disks.values()) {
      if (disk.state() == DiskState.UP) {
        for (var shard : disk.list(Optional.empty(), 10_000)) {
          long before = cluster.readBytes();
          parity.compareDue(disk.id(), List.of(shard), progress);
          if (cluster.readBytes() > before) {
            compared.add(StripeKey.of(shard.key()));
          }
        }
      }
    }
    now = now.plusSeconds(1);
    progress = progress.end(now).next(now);
    return compared;
  }

  @Test
  void a_pass_compares_new_stripes_once_and_one_in_eight_of_the_others() throws Exception {
    Set<StripeKey> old = new HashSet<>();
    for (int i = 0; i < 400; i++) {
      old.add(stored(1 + i % SCHEME.k()));
    }
    assertThat(pass()).containsExactlyInAnyOrderElementsOf(old);
    List<StripeKey> again = new ArrayList<>();
    for (int i = 0; i < ScrubConfig.PARITY_PARTS; i++) {
      var young = stored(SCHEME.k());
      var compared = pass();
      assertThat(compared).contains(young).hasSizeBetween(20, 90);
      compared.stream().filter(old::contains).forEach(again::add);
    }
    assertThat(again).containsExactlyInAnyOrderElementsOf(old);
    assertThat(losses).isEmpty();
  }

  @Test
  void a_shard_that_passes_its_checksums_and_contradicts_the_others_is_reported() throws Exception {
    List<StripeLoss> expected = new ArrayList<>();
    for (int shard = 0; shard < SCHEME.n(); shard++) {
      var stripe = stored(SCHEME.k());
      cluster.assignedDisk(stripe.shard(shard)).forge(stripe.shard(shard), 9);
      expected.add(new StripeLoss(stripe, ShardSet.EMPTY, ShardSet.of(shard), now));
    }
    pass();
    assertThat(losses).containsExactlyInAnyOrderElementsOf(expected);
  }

  @Test
  void a_damaged_shard_is_reported_and_one_on_an_offline_disk_is_not() throws Exception {
    var stripe = stored(SCHEME.k());
    cluster.assignedDisk(stripe.shard(0)).flip(stripe.shard(0), 9);
    cluster.assignedDisk(stripe.shard(1)).state = DiskState.OFFLINE;
    var expected = new StripeLoss(stripe, ShardSet.of(0), ShardSet.EMPTY, now);
    pass();
    assertThat(losses).containsExactly(expected);
  }

  @Test
  void a_node_that_does_not_respond_is_not_blamed_and_hides_no_wrong_shard() throws Exception {
    var stripe = stored(SCHEME.k());
    cluster.assignedDisk(stripe.shard(0)).forge(stripe.shard(0), 9);
    parity =
        parityCheck(
            cluster.tasksFailing((disk, task) ->
                task instanceof DiskTask.Sign
                    && disk.equals(cluster.assignedDisk(stripe.shard(1)).id())));
    var expected = new StripeLoss(stripe, ShardSet.EMPTY, ShardSet.of(0), now);

    pass();

    assertThat(losses).containsExactly(expected);
  }
}
