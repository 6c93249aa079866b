package ninebark.scrubber.repair;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.stream.IntStream;
import ninebark.erasure.Codec;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.journal.StripeKey;
import ninebark.scrubber.throttle.ShardMemory;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the lost shards of one stripe: reads k others, decodes, verifies and writes.
 *
 * <p>The shape of the stripe is read from the label of any shard. Verification needs no further
 * shard: the k shards also determine a further shard, which is compared with the checksums that its
 * disk stores. If these match, every set of k shards that includes it gives the same result. So a
 * repair reads no more than k times what it writes. A shard that was reported damaged is read once
 * more in addition, because it may have been repaired since.
 *
 * <p>Nothing readable is erased: a disk replaces an older record only when the new one is durable.
 * A repair that stops anywhere in between leaves the stripe as it was.
 *
 * <p>Threads: safe; a repair blocks its thread.
 */
final class StripeRepair {
  private static final Logger LOG = LoggerFactory.getLogger(StripeRepair.class);

  /** Number of attempts after which a shard is written although no other shard verifies it. */
  private static final int ATTEMPTS_BEFORE_UNVERIFIED = 5;

  /** With the usual heap, this is room for four packs of eight shards, or two of sixteen. */
  private static final int MEMORY_PERCENT = 55;

  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final Function<Scheme, Codec> codecs;
  private final Function<StripeKey, StripeReferenceState> referenceState;
  private final ParallelTasks parallel;
  private final Duration deadline;
  private final ShardMemory memoryPool = ShardMemory.percentOfHeap(MEMORY_PERCENT);
  private final SequentialReads reads = new SequentialReads();

  StripeRepair(
      Function<DiskId, Optional<ShardDisk>> disks,
      Function<Scheme, Codec> codecs,
      Function<StripeKey, StripeReferenceState> referenceState,
      ParallelTasks parallel,
      Duration deadline) {
    this.disks = disks;
    this.codecs = codecs;
    this.referenceState = referenceState;
    this.parallel = parallel;
    this.deadline = deadline;
  }

  /** Result of reading one shard. */
  private enum Found {
    READ,
    MISSING,
    DAMAGED,
    /** The disk is offline or the read failed. */
    UNAVAILABLE
  }

  private record DamagedShard(ShardDisk disk, ShardKey key) {}

  /** Frees memory while no repair runs. */
  void releaseMemory() {
    memoryPool.releaseIdle();
  }

  RepairOutcome run(PlannedRepair plan) throws InterruptedException {
    if (referenceState.apply(plan.loss().stripe()) == StripeReferenceState.ORPHANED) {
      return new RepairOutcome.Unreferenced();
    }
    return new Attempt(plan).run();
  }

  private final class Attempt {
    private final PlannedRepair plan;
    private final StripeKey stripe;

    private final Map<Integer, Found> results = new HashMap<>();
    private final Queue<DamagedShard> damagedShards = new ConcurrentLinkedQueue<>();
    private long readBytes;

    /** True if any disk did not respond, also one that may have a shard during a move. */
    private volatile boolean wasDiskUnavailable;

    Attempt(PlannedRepair plan) {
      this.plan = plan;

      stripe = plan.loss().stripe();
    }

    RepairOutcome run() throws InterruptedException {
      var label = label();
      if (label.isEmpty()) {
        return isErased()
            ? new RepairOutcome.Unreferenced()
            : beyondRepair(ShardSet.EMPTY, "no shard has a readable label");
      }
      if (!label.get().scheme().equals(plan.group().scheme())) {
        return attempted(
            ShardSet.EMPTY,
            "its shards are coded as %s, expected %s"
                .formatted(label.get().scheme(), plan.group().scheme()));
      }
      results.clear();
      try (var memory = memoryPool.take(StripeShards.memoryBytes(label.get()))) {
        return repair(new StripeShards(label.get(), codecs.apply(label.get().scheme()), memory));
      }
    }

    /**
     * Returns true if the stripe was deleted. Called after a search that found no label. An
     * unreferenced stripe counts as deleted even if an offline disk may still have a shard:
     * otherwise its placement group would be incomplete until that disk is back.
     */
    private boolean isErased() {
      var found = Set.copyOf(results.values());
      return found.equals(Set.of(Found.MISSING))
          || (found.equals(Set.of(Found.MISSING, Found.UNAVAILABLE))
              && referenceState.apply(stripe).isUnreferenced());
    }

    /**
     * Ends an attempt that found too few shards. They may be the rest of a failed upload. Its
     * damaged shards are erased then: until the consistency check does that hours later, the group
     * would count as incomplete, and no disk of it could be drained.
     */
    private RepairOutcome beyondRepair(ShardSet intact, String problem) {
      if (wasDiskUnavailable || !referenceState.apply(stripe).isUnreferenced()) {
        return attempted(intact, problem);
      }
      try {
        for (var each : damagedShards) {
          each.disk.erase(List.of(each.key));
        }
        return new RepairOutcome.Unreferenced();
      } catch (IOException failure) {
        return attempted(
            intact, "its leftover shards cannot be erased: " + Failures.describe(failure));
      }
    }

    /**
     * Returns the shards, those of lost and avoided disks last. The first one supplies both the
     * label and the checksums for the verification, which share a header and so cost one seek.
     */
    private List<Integer> byPreference() {
      return IntStream.range(0, plan.group().scheme().n())
          .boxed()
          .sorted(
              Comparator.comparing((Integer shard) -> plan.loss().shards().contains(shard))
                  .thenComparing(shard -> plan.avoid().contains(plan.group().disks().get(shard))))
          .toList();
    }

    /** Returns the label of a shard, if possible of one that is not lost. */
    private Optional<ShardLabel> label() throws InterruptedException {
      for (int shard : byPreference()) {
        var label = new ArrayList<ShardLabel>(1);
        results.put(shard, query(shard, disk -> label.add(disk.label(stripe.shard(shard)))));
        stopIfInterrupted();
        if (!label.isEmpty()) {
          return Optional.of(label.getFirst());
        }
      }
      return Optional.empty();
    }

    private RepairOutcome repair(StripeShards bytes) throws InterruptedException {
      var intact = ShardSet.EMPTY;
      var lost = ShardSet.EMPTY;
      var suspects = plan.targets().common(plan.loss().wrong());
      for (int shard : plan.targets().minus(suspects).stream().toArray()) {
        if (bytes.isImplied(shard)) {
          intact = intact.with(shard);
          continue;
        }
        // It may have been repaired since, or a late write may have completed.
        read(List.of(shard), bytes);
        switch (results.get(shard)) {
          case READ -> intact = intact.with(shard);
          case MISSING, DAMAGED -> lost = lost.with(shard);
          case UNAVAILABLE -> {
            // The next attempt may read it.
          }
        }
      }
      if (!suspects.isEmpty()) {
        return evaluate(bytes, intact, lost, suspects);
      }
      if (lost.isEmpty()) {
        boolean all = plan.targets().minus(intact).isEmpty();
        return all ? attempted(intact) : attempted(intact, "its assigned disk does not respond");
      }
      readEnough(bytes);
      if (!bytes.isEnough() && !plan.loss().wrong().isEmpty()) {
        // The remaining shards include wrong ones, from which nothing may be decoded.
        return attempted(intact, tooFew(bytes));
      }
      if (!bytes.isEnough()) {
        readAll(bytes);
      }
      if (!bytes.isEnough()) {
        return beyondRepair(intact, tooFew(bytes));
      }
      // One pass over the shards that were read: reading them from memory again costs as much as
      // decoding.
      var made = lost.plus(verificationShard(bytes, lost));
      bytes.compute(made);
      return switch (verify(bytes, lost, made)) {
        case CONTRADICTED -> findWrongShard(bytes, intact);
        case VERIFIED -> write(bytes, intact, lost, 0);
        case UNVERIFIED ->
            plan.attempts() < ATTEMPTS_BEFORE_UNVERIFIED && canBeVerifiedLater(bytes)
                ? attempted(intact, "no other shard can verify it now")
                : write(bytes, intact, lost, lost.size());
      };
    }

    /** Reads shards until k are known or none is left. */
    private void readEnough(StripeShards bytes) throws InterruptedException {
      int n = plan.group().scheme().n();
      List<Integer> candidates = new ArrayList<>();
      // Stripes begin at different shards, so that the reads are spread over all disks.
      int first = Math.floorMod(stripe.hashCode(), n);
      for (int i = 0; i < n; i++) {
        int shard = (first + i) % n;
        if (!results.containsKey(shard)
            && !bytes.known().contains(shard)
            && !plan.loss().shards().contains(shard)) {
          boolean avoided = plan.avoid().contains(plan.group().disks().get(shard));
          candidates.add(avoided ? candidates.size() : preferredCount(candidates), shard);
        }
      }
      // The shard that has supplied the label is kept for the verification.
      int labelled = byPreference().getFirst();
      if (candidates.removeIf(shard -> shard == labelled)) {
        candidates.add(preferredCount(candidates), labelled);
      }
      while (!bytes.isEnough() && !candidates.isEmpty()) {
        int needed = plan.group().scheme().k() - bytes.known().size();
        var some = candidates.subList(0, Math.min(needed, candidates.size()));
        read(List.copyOf(some), bytes);
        some.clear();
      }
    }

    private int preferredCount(List<Integer> candidates) {
      int count = 0;
      while (count < candidates.size()
          && !plan.avoid().contains(plan.group().disks().get(candidates.get(count)))) {
        count++;
      }
      return count;
    }

    private enum Verification {
      VERIFIED,
      /** No other shard is left to compare with. */
      UNVERIFIED,
      CONTRADICTED
    }

    /** Returns the first shard to verify with, if there is one. */
    private ShardSet verificationShard(StripeShards bytes, ShardSet lost) {
      for (int shard = 0; shard < plan.group().scheme().n(); shard++) {
        if (canVerify(shard, bytes, lost)) {
          return ShardSet.of(shard);
        }
      }
      return ShardSet.EMPTY;
    }

    private boolean canVerify(int shard, StripeShards bytes, ShardSet lost) {
      return !bytes.known().contains(shard) && !lost.contains(shard) && !isKnownToBeOffline(shard);
    }

    /**
     * @param made the shards that are computed already: the lost ones and the first one to verify
     *     with
     */
    private Verification verify(StripeShards bytes, ShardSet lost, ShardSet made)
        throws InterruptedException {
      var verification = Verification.UNVERIFIED;
      for (int shard = 0; shard < plan.group().scheme().n(); shard++) {
        // The checksums of a damaged shard may be intact, and are then the best reference.
        boolean damaged = lost.contains(shard) && results.get(shard) == Found.DAMAGED;
        if (damaged || (verification == Verification.UNVERIFIED && canVerify(shard, bytes, lost))) {
          var right = made.contains(shard) ? bytes.segment(shard) : bytes.computeSeparately(shard);
          var decision = new ArrayList<Boolean>(1);
          int index = shard;
          var found = query(shard, disk -> decision.add(disk.matches(stripe.shard(index), right)));
          stopIfInterrupted();
          if (!damaged) {
            results.put(shard, found);
          }
          if (!decision.isEmpty() && !decision.getFirst()) {
            return Verification.CONTRADICTED;
          }
          verification = decision.isEmpty() ? verification : Verification.VERIFIED;
        }
      }
      return verification;
    }

    /** Returns true if a reachable disk did not respond, and may respond to the next attempt. */
    private boolean canBeVerifiedLater(StripeShards bytes) {
      for (int shard = 0; shard < plan.group().scheme().n(); shard++) {
        var disk = disks.apply(plan.group().disks().get(shard));
        if (results.get(shard) == Found.UNAVAILABLE
            && !bytes.isImplied(shard)
            && disk.isPresent()
            && disk.get().state() != DiskState.OFFLINE) {
          return true;
        }
      }
      return false;
    }

    private boolean isKnownToBeOffline(int shard) {
      var disk = disks.apply(plan.group().disks().get(shard));
      return results.containsKey(shard)
          || plan.loss().shards().contains(shard)
          || disk.isEmpty()
          || disk.get().state() == DiskState.OFFLINE;
    }

    /** Reads all shards to find out which one is wrong. */
    private RepairOutcome findWrongShard(StripeShards bytes, ShardSet intact)
        throws InterruptedException {
      readAll(bytes);
      var wrongShard = bytes.wrongShard();
      if (wrongShard.isEmpty()) {
        LOG.error(
            "stripe {}: shards that pass their checksums contradict each other, and the"
                + " wrong one is unknown",
            stripe);
        return attempted(intact, "its shards contradict each other");
      }
      LOG.error(
          "stripe {}: shard {} passes its checksums and contradicts all others",
          stripe,
          wrongShard.get());
      return new RepairOutcome.Attempted(
          intact,
          unreadable(),
          ShardSet.of(wrongShard.get()),
          Optional.of("shard " + wrongShard.get() + " contradicts the others"),
          new RepairOutcome.Work(readBytes, 0, 0, 0));
    }

    /**
     * Checks shards that are suspected to be wrong although they pass their checksums. Only all
     * others together can decide it.
     */
    private RepairOutcome evaluate(
        StripeShards bytes, ShardSet intact, ShardSet lostBefore, ShardSet suspectsBefore)
        throws InterruptedException {
      var lost = lostBefore;
      var suspects = suspectsBefore;
      readAll(bytes);
      for (int shard : suspectsBefore.stream().toArray()) {
        if (results.get(shard) == Found.MISSING || results.get(shard) == Found.DAMAGED) {
          lost = lost.with(shard);
          suspects = suspects.without(shard);
        }
      }
      if (bytes.known().size() <= plan.group().scheme().k()) {
        return attempted(
            intact,
            bytes.isEnough()
                ? "too few shards are left to find out which is wrong"
                : tooFew(bytes));
      }
      if (bytes.agree()) {
        return write(bytes, intact.plus(suspects), lost);
      }
      var wrongShard = bytes.wrongShard().filter(suspects::contains);
      if (wrongShard.isEmpty()) {
        return attempted(intact, "its shards contradict each other");
      }
      bytes.forget(wrongShard.get());
      return write(
          bytes, intact.plus(suspects.without(wrongShard.get())), lost.with(wrongShard.get()));
    }

    private RepairOutcome write(StripeShards bytes, ShardSet intact, ShardSet lost)
        throws InterruptedException {
      if (lost.isEmpty()) {
        return attempted(intact);
      }
      bytes.compute(lost);
      return write(bytes, intact, lost, 0);
    }

    private void readAll(StripeShards bytes) throws InterruptedException {
      List<Integer> unread = new ArrayList<>();
      for (int shard = 0; shard < plan.group().scheme().n(); shard++) {
        var before = results.get(shard);
        if (!bytes.known().contains(shard) && before != Found.MISSING && before != Found.DAMAGED) {
          unread.add(shard);
        }
      }
      read(unread, bytes);
    }

    private void read(List<Integer> shards, StripeShards bytes) throws InterruptedException {
      Map<Integer, Found> found = new ConcurrentHashMap<>();
      List<Runnable> work = new ArrayList<>();
      for (int shard : shards) {
        work.add(
            () -> {
              var into = bytes.segment(shard);
              found.put(shard, query(shard, disk -> reads.read(disk, stripe.shard(shard), into)));
            });
      }
      parallel.all(work);
      stopIfInterrupted();
      found.forEach(
          (shard, how) -> {
            results.put(shard, how);
            if (how == Found.READ) {
              bytes.markKnown(shard);
            }
            if (how == Found.READ || how == Found.DAMAGED) {
              readBytes += bytes.shardBytes();
            }
          });
    }

    private RepairOutcome write(
        StripeShards bytes, ShardSet intact, ShardSet lost, int unverifiedCount)
        throws InterruptedException {
      var until = Deadline.after(deadline);
      Map<Integer, ShardAppend> appends = new HashMap<>();
      var made = ShardSet.EMPTY;
      Optional<String> problem = Optional.empty();
      try {
        for (int shard = 0; shard < plan.group().scheme().n(); shard++) {
          if (lost.contains(shard)) {
            try {
              appends.put(shard, append(bytes, shard, until));
            } catch (IOException failure) {
              problem = Optional.of(Failures.describe(failure));
            }
          }
        }
        for (var entry : appends.entrySet()) {
          var id = plan.group().disks().get(entry.getKey());
          plan.waitingFor().add(id);
          try {
            entry.getValue().awaitDurable(until);
            made = made.with(entry.getKey());
          } catch (IOException failure) {
            problem = Optional.of(Failures.describe(failure));
          } finally {
            plan.waitingFor().remove(id);
          }
        }
      } finally {
        // The disks must have released the memory before it is freed.
        for (var append : appends.values()) {
          append.awaitReleased();
        }
      }
      var work =
          new RepairOutcome.Work(
              readBytes, (long) made.size() * bytes.shardBytes(), made.size(), unverifiedCount);
      return new RepairOutcome.Attempted(
          intact.plus(made), unreadable(), ShardSet.EMPTY, problem, work);
    }

    private ShardAppend append(StripeShards bytes, int shard, Deadline until) throws IOException {
      var id = plan.group().disks().get(shard);
      var disk = disks.apply(id).orElseThrow(() -> new IOException("disk " + id + " is offline"));
      plan.waitingFor().add(id);
      try {
        return disk.append(bytes.label(stripe.shard(shard)), bytes.segment(shard), until);
      } finally {
        plan.waitingFor().remove(id);
      }
    }

    private interface Query {
      void to(ShardDisk disk) throws IOException;
    }

    /**
     * Calls the assigned disk, and then the others that may have the shard during a move or a
     * handoff.
     */
    private Found query(int shard, Query query) {
      var found = new ArrayList<Found>();
      for (var place : plan.group().disksOf(shard)) {
        found.add(query(place, shard, query));
        if (found.getLast() == Found.READ) {
          return Found.READ;
        }
      }
      if (found.contains(Found.UNAVAILABLE)) {
        wasDiskUnavailable = true;
      }
      return found.getFirst();
    }

    private Found query(DiskId id, int shard, Query query) {
      var disk = disks.apply(id);
      if (disk.isEmpty()) {
        return Found.UNAVAILABLE;
      }
      plan.waitingFor().add(id);
      try {
        query.to(disk.get());
        return Found.READ;
      } catch (ShardMissingException _) {
        return Found.MISSING;
      } catch (ShardDamagedException damaged) {
        LOG.debug("shard {} is damaged", stripe.shard(shard), damaged);
        damagedShards.add(new DamagedShard(disk.get(), stripe.shard(shard)));
        return Found.DAMAGED;
      } catch (InterruptedIOException _) {
        Thread.currentThread().interrupt();
        return Found.UNAVAILABLE;
      } catch (IOException failure) {
        LOG.debug("shard {} cannot be read now", stripe.shard(shard), failure);
        return Found.UNAVAILABLE;
      } catch (IllegalArgumentException otherLength) {
        LOG.error("shard {} has another length than the others of its stripe", stripe.shard(shard));
        return Found.UNAVAILABLE;
      } finally {
        plan.waitingFor().remove(id);
      }
    }

    private static void stopIfInterrupted() throws InterruptedException {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }

    private String tooFew(StripeShards bytes) {
      return "found "
          + bytes.known().size()
          + " readable shards, expected "
          + plan.group().scheme().k();
    }

    /** Returns missing or damaged shards that were not reported before. */
    private ShardSet unreadable() {
      var unreadable = ShardSet.EMPTY;
      for (var entry : results.entrySet()) {
        if (entry.getValue() == Found.MISSING || entry.getValue() == Found.DAMAGED) {
          unreadable = unreadable.with(entry.getKey());
        }
      }
      return unreadable.minus(plan.loss().shards());
    }

    private RepairOutcome attempted(ShardSet intact, String problem) {
      return new RepairOutcome.Attempted(
          intact,
          unreadable(),
          ShardSet.EMPTY,
          Optional.of(problem),
          new RepairOutcome.Work(readBytes, 0, 0, 0));
    }

    private RepairOutcome attempted(ShardSet intact) {
      return new RepairOutcome.Attempted(
          intact,
          unreadable(),
          ShardSet.EMPTY,
          Optional.empty(),
          new RepairOutcome.Work(readBytes, 0, 0, 0));
    }
  }
}
