package ninebark.scrubber.scrub;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.repair.RepairRequests;
import ninebark.scrubber.state.ScrubProgress;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.StripeSignatures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The step of a scrub that compares the shards of a stripe, because a shard can pass its checksums
 * and still contradict the others. Each node reads its own shards and returns a signature of eight
 * bytes for each, and only the {@link StripeSignatures} are compared.
 *
 * <p>Such a shard comes from a bug, or from a memory fault while it was written. So a pass compares
 * every stripe that is new since the previous pass, and only one in {@link
 * ScrubConfig#PARITY_PARTS} of the older stripes. One parity shard of each stripe triggers the
 * comparison when its disk's scrub reaches it. The check therefore needs no cursor, schedule or
 * rate of its own, and does not read the index.
 *
 * <p>Threads: safe for any number.
 */
final class ParityCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ParityCheck.class);

  private final Supplier<ClusterMap> map;
  private final DiskTasks tasks;
  private final RepairRequests repairs;
  private final InstantSource clock;
  private final Counter stripes;
  private final Counter bytes;
  private final Counter wrong;
  private final Counter undecided;

  ParityCheck(
      Supplier<ClusterMap> map,
      DiskTasks tasks,
      RepairRequests repairs,
      InstantSource clock,
      MeterRegistry meters) {
    this.map = map;
    this.tasks = tasks;
    this.repairs = repairs;
    this.clock = clock;
    stripes = counter(meters, "parity.stripes", "Stripes read whole to compare their shards");
    bytes = counter(meters, "parity.bytes", "Bytes of shards read to compare them");
    wrong = counter(meters, "wrong.shards", "Shards that contradict all others of their stripe");
    undecided =
        counter(meters, "undecided.stripes", "Stripes whose shards contradict each other equally");
  }

  private static Counter counter(MeterRegistry meters, String name, String description) {
    return Counter.builder("ninebark.check." + name).description(description).register(meters);
  }

  /**
   * Compares the stripes of shards that a pass has just read, as far as that is due, and reports
   * what is wrong to repair.
   *
   * @return the time that all disks together have spent on reading the stripes
   */
  Duration compareDue(DiskId disk, List<StoredShard> shards, ScrubProgress pass)
      throws IOException, InterruptedException {
    var now = map.get();
    var due =
        shards.stream()
            .filter(shard ->
                now.group(shard.key().group())
                    .filter(group -> isDue(shard.key(), group.scheme(), pass))
                    .isPresent())
            .toList();
    if (due.isEmpty()) {
      return Duration.ZERO;
    }
    // A shard without a count was erased since it was read, or the next read reports its damage.
    List<Comparison> comparisons = new ArrayList<>();
    tasks
        .run(disk, new DiskTask.CountDataShards(due.stream().map(StoredShard::key).toList()))
        .counts()
        .forEach((at, count) -> {
          var group = now.group(due.get(at).key().group()).orElseThrow();
          comparisons.add(new Comparison(group, due.get(at), count));
        });
    var took = Duration.ZERO;
    // During a move or a handoff, a shard that its own disk lacks may be on a second or third one.
    for (int place = 0; place < PlacementGroup.MAX_DISKS_OF_SHARD; place++) {
      took = took.plus(signUnknown(comparisons, place));
    }
    comparisons.forEach(Comparison::report);
    return took;
  }

  private static boolean isDue(ShardKey key, Scheme scheme, ScrubProgress pass) {
    long serial = key.stripe().serial();
    int parts = ScrubConfig.PARITY_PARTS;
    // Parity shards are always stored, while a short stripe leaves out some data shards.
    if (scheme.m() == 0 || key.shard() != scheme.k() + Math.floorMod(serial / parts, scheme.m())) {
      return false;
    }
    long newSince = pass.previous().map(span -> span.began().toEpochMilli()).orElse(0L);
    return key.stripe().createdMillis() >= newSince
        || Math.floorMod(serial, parts) == pass.pass() % parts;
  }

  /** Asks each disk once for the signatures that are still unknown; returns the disks' time. */
  private Duration signUnknown(List<Comparison> comparisons, int place)
      throws InterruptedException {
    Map<DiskId, List<Wanted>> byDisk = new LinkedHashMap<>();
    for (var comparison : comparisons) {
      for (int shard : comparison.unknown().stream().toArray()) {
        var places = comparison.group.disksOf(shard);
        if (place < places.size()) {
          byDisk
              .computeIfAbsent(places.get(place), _ -> new ArrayList<>())
              .add(new Wanted(comparison, comparison.stripe.shard(shard)));
        }
      }
    }
    var nanos = new LongAdder();
    List<Runnable> requests = new ArrayList<>();
    byDisk.forEach((disk, wanted) -> requests.add(() -> nanos.add(sign(disk, wanted))));
    ParallelTasks.VIRTUAL.all(requests);
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    return Duration.ofNanos(nanos.sum());
  }

  /** Returns the time that the disk has taken, in nanoseconds. */
  private long sign(DiskId disk, List<Wanted> wanted) {
    long began = System.nanoTime();
    try {
      var signed = tasks.run(disk, new DiskTask.Sign(wanted.stream().map(Wanted::shard).toList()));
      signed
          .signatures()
          .forEach((at, signature) -> wanted.get(at).comparison.add(wanted.get(at).key, signature));
      signed
          .faults()
          .forEach((at, fault) -> wanted.get(at).comparison.add(wanted.get(at).key, fault));
      return System.nanoTime() - began;
    } catch (IOException unavailable) {
      LOG.debug("the shards of disk {} are not compared", disk, unavailable);
      return 0;
    }
  }

  private record Wanted(Comparison comparison, ShardKey key) {
    StoredShard shard() {
      return new StoredShard(key, comparison.shardBytes);
    }
  }

  /** The comparison of one stripe. Threads: safe. */
  private final class Comparison {
    final PlacementGroup group;
    final StripeKey stripe;
    final int shardBytes;
    private final StripeSignatures signatures;
    private ShardSet damaged = ShardSet.EMPTY;

    Comparison(PlacementGroup group, StoredShard shard, int storedDataCount) {
      this.group = group;
      stripe = StripeKey.of(shard.key());
      shardBytes = shard.shardBytes();
      signatures = new StripeSignatures(group.scheme(), storedDataCount);
    }

    synchronized ShardSet unknown() {
      return ShardSet.range(0, group.scheme().n()).minus(signatures.known());
    }

    synchronized void add(ShardKey key, long signature) {
      signatures.put(key.shard(), signature);
      damaged = damaged.without(key.shard());
      bytes.increment(shardBytes);
    }

    synchronized void add(ShardKey key, DiskTask.Fault fault) {
      if (fault.kind() == DiskTask.Fault.Kind.DAMAGED) {
        LOG.error("stripe {}: shard {} is damaged: {}", stripe, key.shard(), fault.message());
        damaged = damaged.with(key.shard());
      }
    }

    synchronized void report() {
      if (!damaged.isEmpty()) {
        repairs.reportDamage(new StripeLoss(stripe, damaged, ShardSet.EMPTY, clock.instant()));
      } else if (!signatures.agree()) {
        reportContradiction(stripe, signatures);
      }
      stripes.increment();
    }
  }

  private void reportContradiction(StripeKey stripe, StripeSignatures shards) {
    var wrongShard = shards.wrongShard();
    if (wrongShard.isPresent()) {
      wrong.increment();
      LOG.error(
          "stripe {}: shard {} passes its checksums and contradicts all others",
          stripe,
          wrongShard.get());
      repairs.reportDamage(
          new StripeLoss(stripe, ShardSet.EMPTY, ShardSet.of(wrongShard.get()), clock.instant()));
    } else {
      undecided.increment();
      LOG.error("stripe {}: its shards contradict each other, the wrong one is unknown", stripe);
    }
  }
}
