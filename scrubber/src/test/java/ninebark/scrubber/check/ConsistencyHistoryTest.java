package ninebark.scrubber.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.UploadId;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random histories of writes, deletions, lost and misplaced shards, outages, clocks that are years
 * ahead, and restarts of the consistency check. Afterwards the disks hold all shards of referenced
 * stripes and no others.
 */
@Tag("gate")
class ConsistencyHistoryTest {
  private static final int SEEDS = Integer.getInteger("ninebark.seeds", Soak.choose(20, 60));

  /** A durable stripe that is not yet committed. */
  private record InFlight(Stripe stripe, String key) {}

  private static final class History {
    final SimulatedStore store;
    final List<InFlight> inFlight = new ArrayList<>();
    final List<UploadId> uploads = new ArrayList<>();

    History(long seed) throws IOException {
      store = new SimulatedStore(seed);
    }

    private String key() {
      return "key-" + store.random.nextInt(6);
    }

    void step() throws IOException, InterruptedException {
      switch (store.random.nextInt(21)) {
        case 0, 1, 2 -> store.put(key(), List.of(store.write(), store.write()));
        case 3 -> inFlight.add(new InFlight(store.write(), key()));
        case 4 -> commitOne();
        case 5 -> abandonOne();
        case 6 -> store.annotate(key(), "note-" + store.random.nextInt(3), store.write());
        case 7 -> beginUpload();
        case 8 -> putPart();
        case 9 -> store.delete(key());
        case 10 -> loseShard();
        case 11 -> misplaceShard();
        case 12 -> moveDisk();
        case 13 -> store.collectGarbage(1 + store.random.nextInt(5));
        case 14 -> store.raiseGcWatermark(Duration.ofMillis(store.random.nextInt(60)));
        case 15 -> store.repair();
        case 16 -> store.open();
        case 17 -> store.setClockError(Duration.ofDays(365L * store.random.nextInt(3)));
        default -> checkSomePages();
      }
    }

    private void checkSomePages() throws IOException, InterruptedException {
      for (int i = store.random.nextInt(12); i > 0; i--) {
        store.checker.step();
      }
    }

    private void commitOne() {
      if (inFlight.isEmpty()) {
        return;
      }
      var one = inFlight.remove(store.random.nextInt(inFlight.size()));
      if (store.put(one.key, List.of(one.stripe))) {
        assertThat(readable(one.stripe))
            .as("a committed stripe can be read: %s", one.stripe.key())
            .isTrue();
      }
    }

    private void abandonOne() {
      if (!inFlight.isEmpty()) {
        inFlight.remove(store.random.nextInt(inFlight.size()));
      }
    }

    private void beginUpload() {
      var upload = new UploadId(String.format("%032x", uploads.size()));
      uploads.add(upload);
      store.createUpload("upload-" + (uploads.size() - 1), upload);
    }

    private void putPart() {
      if (!uploads.isEmpty()) {
        int which = store.random.nextInt(uploads.size());
        store.putPart(
            "upload-" + which, uploads.get(which), 1 + store.random.nextInt(3), store.write());
      }
    }

    private boolean readable(Stripe stripe) {
      int implied = SimulatedStore.SCHEME.n() - stripe.shards().size();
      return store.cluster.intactShards(stripe).size() + implied >= SimulatedStore.SCHEME.k();
    }

    private Optional<Stripe> any() {
      var all = List.copyOf(store.cluster.stripes.values());
      return all.isEmpty()
          ? Optional.empty()
          : Optional.of(all.get(store.random.nextInt(all.size())));
    }

    /** Loses a shard, but never so many of a stripe that it becomes unreadable. */
    private void loseShard() {
      any()
          .ifPresent(stripe -> {
            var right = store.cluster.intactShards(stripe);
            int implied = SimulatedStore.SCHEME.n() - stripe.shards().size();
            if (right.size() + implied > SimulatedStore.SCHEME.k()) {
              var key = stripe.key().shard(right.get(store.random.nextInt(right.size())));
              store.cluster.assignedDisk(key).lose(key);
            }
          });
    }

    /** Copies or moves a shard to a wrong disk. */
    private void misplaceShard() {
      any()
          .ifPresent(stripe -> {
            var right = store.cluster.intactShards(stripe);
            if (right.isEmpty()) {
              return;
            }
            int shard = right.get(store.random.nextInt(right.size()));
            var key = stripe.key().shard(shard);
            var disks = List.copyOf(store.cluster.disks.values());
            var other = disks.get(store.random.nextInt(disks.size()));
            if (other != store.cluster.assignedDisk(key)) {
              other.put(MemoryCluster.label(stripe, shard), stripe.shards().get(shard));
              int implied = SimulatedStore.SCHEME.n() - stripe.shards().size();
              if (right.size() + implied > SimulatedStore.SCHEME.k()
                  && store.random.nextBoolean()) {
                store.cluster.assignedDisk(key).lose(key);
              }
            }
          });
    }

    private void moveDisk() {
      var disks = List.copyOf(store.cluster.disks.values());
      var disk = disks.get(store.random.nextInt(disks.size()));
      disk.state = disk.state == DiskState.UP ? DiskState.OFFLINE : DiskState.UP;
    }

    void quiesce() throws IOException, InterruptedException {
      store.cluster.disks.values().forEach(disk -> disk.state = DiskState.UP);
      store.setClockError(Duration.ZERO);
      // The first may continue a pass, the second is complete, and the third erases the orphans
      // whose dates the second has corrected. The fourth counts what remains.
      for (int i = 0; i < 4; i++) {
        store.eraseUnreferenced();
        store.checker.finishPass();
        store.repair();
      }
    }
  }

  @Test
  void after_any_history_disks_hold_all_referenced_shards_and_no_others() throws Exception {
    SimulatedStore.eachSeed(SEEDS, ConsistencyHistoryTest::run);
  }

  private static void run(long seed) throws IOException, InterruptedException {
    var history = new History(seed);
    for (int step = 0; step < 300; step++) {
      history.step();
      history.store.cluster.checkNothingWrong();
    }
    history.quiesce();
    history.store.checkAllIsReferencedAndComplete();
  }
}
