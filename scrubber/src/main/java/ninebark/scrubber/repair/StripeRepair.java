package ninebark.scrubber.repair;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.state.StripeKey;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.StripeSignatures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Directs the repair of one stripe. It finds out which shards are lost and chooses the sources, and
 * the node that receives a shard then reconstructs, verifies and writes it ({@link
 * DiskTask.Reconstruct}). No bytes of shards pass through this class.
 *
 * <p>An attempt passes through these states, and keeps nothing for the next attempt but its {@link
 * RepairOutcome}:
 *
 * <ol>
 *   <li><b>Finding a label.</b> Without any, the stripe was deleted or is beyond repair, and the
 *       attempt ends.
 *   <li><b>Confirming the loss.</b> Each reported shard is read, and is then intact, missing,
 *       damaged or unavailable.
 *   <li><b>Judging suspects</b>, only if shards were reported as wrong. The signatures of all
 *       shards clear the suspects or single one out, which is reconstructed. If they do neither,
 *       the attempt ends.
 *   <li><b>Reconstructing</b> the damaged and then the missing shards, one at a time. Too few
 *       sources end the attempt, and a result that the witness contradicts leads to the last state.
 *   <li><b>Finding the wrong shard</b> among all of the stripe. The outcome names it, so the next
 *       attempt judges it as a suspect.
 * </ol>
 *
 * <p>The shape of the stripe is read from the label of any shard. The sources are chosen AZ by AZ,
 * so that few AZs take part. One further shard, the witness, verifies the result with the checksums
 * in its header. So a repair reads no more than k times what it writes. A shard that was reported
 * damaged is read once more in addition, because it may have been repaired since.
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

  private final Supplier<ClusterMap> map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final DiskTasks tasks;
  private final StripeReferences references;
  private final ParallelTasks parallel;

  StripeRepair(
      Supplier<ClusterMap> map,
      Function<DiskId, Optional<ShardDisk>> disks,
      DiskTasks tasks,
      StripeReferences references,
      ParallelTasks parallel) {
    this.map = map;
    this.disks = disks;
    this.tasks = tasks;
    this.references = references;
    this.parallel = parallel;
  }

  /** Result of reading one shard. */
  private enum Found {
    READ,
    MISSING,
    DAMAGED,
    /** The disk is offline or the read failed. */
    UNAVAILABLE
  }

  /** The end of the reconstruction of one shard. */
  private enum Ending {
    /** The shard is intact, or the attempt has noted why it is not. */
    DONE,
    TOO_FEW_SOURCES,
    CONTRADICTED
  }

  private record DamagedShard(DiskId disk, ShardKey key) {}

  private interface Query {
    void to(DiskId disk) throws IOException;
  }

  private interface ShardQuery {
    void to(DiskId disk, int shard) throws IOException;
  }

  RepairOutcome run(PlannedRepair plan) throws InterruptedException {
    if (references.stateOf(plan.loss().stripe()) == StripeReferenceState.ORPHANED
        && !holdsUpMove(plan)) {
      return new RepairOutcome.Unreferenced();
    }
    return new Attempt(plan).run();
  }

  /** A move waits for each damaged shard on its source, until that is repaired or erased. */
  private boolean holdsUpMove(PlannedRepair plan) {
    return plan.loss().shards().stream()
        .mapToObj(plan.group()::disksOf)
        .anyMatch(places -> places.size() > 1 && places.stream().allMatch(this::isOnline));
  }

  private boolean isOnline(DiskId id) {
    return disks.apply(id).filter(disk -> disk.state() != DiskState.OFFLINE).isPresent();
  }

  /** Returns the shards of each AZ together, and otherwise in the given order. */
  static List<Integer> groupedByAz(
      ClusterMap map, List<Integer> shards, Function<Integer, DiskId> diskOf) {
    var byAz = new LinkedHashMap<String, List<Integer>>();
    for (int shard : shards) {
      var az = map.location(diskOf.apply(shard)).map(DiskLocation::az).orElse("");
      byAz.computeIfAbsent(az, _ -> new ArrayList<>()).add(shard);
    }
    return byAz.values().stream().flatMap(List::stream).toList();
  }

  private final class Attempt {
    private final PlannedRepair plan;
    private final PlacementGroup group;
    private final StripeKey stripe;
    private final Map<Integer, Found> results = new ConcurrentHashMap<>();

    /** The disks on which shards were found. */
    private final Map<Integer, DiskId> foundOn = new ConcurrentHashMap<>();

    private final Queue<DamagedShard> damagedShards = new ConcurrentLinkedQueue<>();

    /** Shards that pass their checksums, but may neither be sources nor verify others. */
    private ShardSet distrusted;

    private ShardSet intact = ShardSet.EMPTY;
    private Optional<String> problem = Optional.empty();
    private long readBytes;
    private long writtenBytes;
    private int repairedCount;
    private int unverifiedCount;

    /** True if any disk did not respond, also one that may have a shard during a move. */
    private volatile boolean wasDiskUnavailable;

    Attempt(PlannedRepair plan) {
      this.plan = plan;
      group = plan.group();
      stripe = plan.loss().stripe();
      distrusted = plan.loss().wrong();
    }

    RepairOutcome run() throws InterruptedException {
      var label = label();
      if (label.isEmpty()) {
        // During a move, a shard can count as missing although its source has a damaged copy.
        return damagedShards.isEmpty() && isErased()
            ? new RepairOutcome.Unreferenced()
            : beyondRepair("no shard has a readable label");
      }
      if (!label.get().scheme().equals(group.scheme())) {
        return attempted(
            "its shards are coded as %s, expected %s"
                .formatted(label.get().scheme(), group.scheme()));
      }
      results.clear();
      return repair(label.get());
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
              && !references.judgeMissingShards(stripe).isLoss());
    }

    /**
     * Ends an attempt that found too few shards. They may be the rest of a failed upload. Its
     * damaged shards are erased then: until the consistency check does that hours later, the group
     * would count as incomplete, and no disk of it could be drained.
     */
    private RepairOutcome beyondRepair(String reason) {
      if (wasDiskUnavailable || repairedCount > 0) {
        return attempted(reason);
      }
      return switch (references.judgeMissingShards(stripe)) {
        case LOSS -> attempted(reason);
        // Garbage collection erases the remaining shards.
        case GARBAGE -> new RepairOutcome.Unreferenced();
        case UNCOMMITTED, ORPHANED -> eraseDamagedShards();
      };
    }

    private RepairOutcome eraseDamagedShards() {
      try {
        for (var each : damagedShards) {
          disk(each.disk).erase(List.of(each.key));
        }
        return new RepairOutcome.Unreferenced();
      } catch (IOException failure) {
        return attempted("its leftover shards cannot be erased: " + Failures.describe(failure));
      }
    }

    /**
     * Returns the shards, those of lost and avoided disks last. The first one supplies both the
     * label and the checksums for the verification, which share a header and so cost one seek.
     */
    private List<Integer> byPreference() {
      return IntStream.range(0, group.scheme().n())
          .boxed()
          .sorted(
              Comparator.comparing((Integer shard) -> plan.loss().shards().contains(shard))
                  .thenComparing(this::isAvoided))
          .toList();
    }

    private boolean isAvoided(int shard) {
      return plan.avoid().contains(group.disks().get(shard));
    }

    /** Returns the label of a shard, if possible of one that is not lost. */
    private Optional<ShardLabel> label() throws InterruptedException {
      for (int shard : byPreference()) {
        var label = new ArrayList<ShardLabel>(1);
        results.put(shard, query(shard, disk -> label.add(label(disk, shard))));
        stopIfInterrupted();
        if (!label.isEmpty()) {
          return Optional.of(label.getFirst());
        }
      }
      return Optional.empty();
    }

    private ShardLabel label(DiskId disk, int shard) throws IOException {
      plan.waitingFor().add(disk);
      try {
        return disk(disk).label(stripe.shard(shard));
      } finally {
        plan.waitingFor().remove(disk);
      }
    }

    private ShardSet stored(ShardLabel label) {
      return ShardSet.range(0, group.scheme().n())
          .minus(ShardSet.range(label.storedDataCount(), group.scheme().k()));
    }

    private RepairOutcome repair(ShardLabel label) throws InterruptedException {
      intact = plan.targets().minus(stored(label));
      var suspects = plan.targets().common(plan.loss().wrong()).minus(intact);
      var reported = plan.targets().minus(suspects).minus(intact);
      // They may have been repaired since, or a late write may have completed.
      verify(label, reported);
      intact = intact.plus(reported.common(found(Found.READ)));
      if (!suspects.isEmpty()) {
        return evaluate(label, suspects);
      }
      return reconstructLost(label);
    }

    /** Reconstructs the targets that were found missing or damaged. */
    private RepairOutcome reconstructLost(ShardLabel label) throws InterruptedException {
      var open = plan.targets().minus(intact);
      // Damaged shards come first: their own checksums may verify them, and they then verify
      // others.
      var lost =
          IntStream.concat(
                  open.common(found(Found.DAMAGED)).stream(),
                  open.common(found(Found.MISSING)).stream())
              .toArray();
      for (int shard : lost) {
        var ending = reconstruct(label, shard, Optional.empty());
        if (ending == Ending.TOO_FEW_SOURCES && plan.loss().wrong().isEmpty()) {
          // Shards that were reported as lost, or did not respond, may be readable after all.
          verify(label, unread(label).minus(found(Found.READ)));
          ending = reconstruct(label, shard, Optional.empty());
        }
        if (ending == Ending.CONTRADICTED) {
          return findWrongShard(label);
        }
        if (ending == Ending.TOO_FEW_SOURCES) {
          var reason = tooFew(usable(label).size() + group.scheme().k() - label.storedDataCount());
          // The remaining shards may include wrong ones, from which nothing may be decoded.
          return plan.loss().wrong().isEmpty() ? beyondRepair(reason) : attempted(reason);
        }
      }
      if (problem.isEmpty() && !plan.targets().minus(intact).isEmpty()) {
        return attempted("its assigned disk does not respond");
      }
      return attempted(ShardSet.EMPTY);
    }

    /** Has a shard reconstructed, with other sources for as long as some of them fail. */
    private Ending reconstruct(ShardLabel label, int shard, Optional<Long> wrongSignature)
        throws InterruptedException {
      while (true) {
        locateUncertainShards(label);
        var witness = witness(label);
        var candidates =
            usable(label)
                .minus(witness.map(one -> ShardSet.of(one.shard())).orElse(ShardSet.EMPTY));
        if (candidates.size() < label.storedDataCount()) {
          return Ending.TOO_FEW_SOURCES;
        }
        if (wrongSignature.isPresent() && witness.isEmpty()) {
          problem = Optional.of("no other shard can verify it now");
          return Ending.DONE;
        }
        Map<Integer, DiskId> sources = new TreeMap<>();
        byAz(candidates).stream()
            .limit(label.storedDataCount())
            .forEach(source -> sources.put(source, diskOf(source)));
        var task =
            new DiskTask.Reconstruct(
                label.withKey(stripe.shard(shard)),
                sources,
                witness,
                wrongSignature,
                plan.attempts() >= ATTEMPTS_BEFORE_UNVERIFIED || !canBeVerifiedLater());
        try {
          var ending = note(task, tasks.run(group.disks().get(shard), task, plan.waitingFor()));
          if (ending.isPresent()) {
            return ending.get();
          }
        } catch (IOException failure) {
          stopIfInterrupted();
          problem = Optional.of(Failures.describe(failure));
          return Ending.DONE;
        }
      }
    }

    /** Notes the result of a task. Returns nothing if the task must be tried with other sources. */
    private Optional<Ending> note(DiskTask.Reconstruct task, DiskTask.Reconstructed result)
        throws IOException {
      int shard = task.label().key().shard();
      int shardBytes = task.label().shardBytes();
      if (result.outcome() != DiskTask.Reconstructed.Outcome.UNVERIFIABLE) {
        long unreadCount =
            result.faults().values().stream()
                .filter(fault -> fault.kind() != DiskTask.Fault.Kind.DAMAGED)
                .count();
        readBytes += (task.sources().size() - unreadCount) * shardBytes;
      }
      switch (result.outcome()) {
        case WRITTEN -> {
          noteWritten(shard, shardBytes);
          distrusted = distrusted.without(shard);
        }
        case WRITTEN_UNVERIFIED -> {
          noteWritten(shard, shardBytes);
          unverifiedCount++;
          // It would confirm the sources that it was computed from.
          distrusted = distrusted.with(shard);
        }
        case NOT_NEEDED -> {
          if (task.wrongSignature().isPresent()) {
            problem = Optional.of("shard " + shard + " has changed, and is compared again");
          } else {
            intact = intact.with(shard);
          }
        }
        case UNVERIFIABLE -> problem = Optional.of("no other shard can verify it now");
        case CONTRADICTED -> {
          return Optional.of(Ending.CONTRADICTED);
        }
        case SOURCES_FAILED -> {
          if (result.faults().isEmpty()
              || !task.sources().keySet().containsAll(result.faults().keySet())) {
            throw new IOException("the node has reported faults of other shards than its sources");
          }
          result
              .faults()
              .forEach((source, fault) ->
                  results.put(
                      source, failed(task.sources().get(source), source, fault.exception())));
          return Optional.empty();
        }
      }
      return Optional.of(Ending.DONE);
    }

    private void noteWritten(int shard, int shardBytes) {
      intact = intact.with(shard);
      results.put(shard, Found.READ);
      foundOn.put(shard, group.disks().get(shard));
      writtenBytes += shardBytes;
      repairedCount++;
    }

    /** Returns the shards that can be sources or witnesses, as far as this attempt knows. */
    private ShardSet usable(ShardLabel label) {
      return ShardSet.of(
          stored(label).minus(distrusted).stream()
              .filter(shard ->
                  results.containsKey(shard)
                      ? results.get(shard) == Found.READ
                      : !plan.loss().shards().contains(shard)
                          && group.disksOf(shard).stream().anyMatch(StripeRepair.this::isOnline))
              .toArray());
    }

    /**
     * Looks for the shards that may not be on their assigned disk, because their position is being
     * moved, has a handoff disk or is being rebuilt. One missing source would waste the reads of
     * all others.
     */
    private void locateUncertainShards(ShardLabel label) throws InterruptedException {
      var unverified = group.missing().unverifiedShards();
      var uncertain =
          usable(label).stream()
              .filter(shard -> group.disksOf(shard).size() > 1 || unverified.contains(shard))
              .filter(shard -> !foundOn.containsKey(shard));
      queryAll(ShardSet.of(uncertain.toArray()), this::label);
    }

    private DiskId diskOf(int shard) {
      return foundOn.getOrDefault(shard, group.disks().get(shard));
    }

    /** Returns a shard to verify with, if there is one more than the sources. */
    private Optional<DiskTask.Witness> witness(ShardLabel label) throws InterruptedException {
      for (int shard : byPreference()) {
        var usable = usable(label);
        if (usable.size() > label.storedDataCount() && usable.contains(shard)) {
          var checksums = new ArrayList<DiskTask.Checksums>(1);
          var task = new DiskTask.ReadChecksums(stripe.shard(shard));
          var found = query(shard, disk -> checksums.add(tasks.run(disk, task, plan.waitingFor())));
          stopIfInterrupted();
          if (found == Found.READ) {
            return Optional.of(new DiskTask.Witness(shard, checksums.getFirst()));
          }
          results.put(shard, found);
        }
      }
      return Optional.empty();
    }

    /**
     * Orders sources by AZ, because each AZ that takes part sends one shard. Stripes begin at
     * different shards, so that the reads are spread over all disks. The target's own AZ is not
     * preferred: its drives also take the writes, and would limit the rebuild.
     */
    private List<Integer> byAz(ShardSet sources) {
      int n = group.scheme().n();
      int first = Math.floorMod(stripe.hashCode() + plan.attempts(), n);
      var rotated =
          IntStream.range(0, n)
              .map(i -> (first + i) % n)
              .filter(sources::contains)
              .boxed()
              .toList();
      return groupedByAz(map.get(), rotated, this::diskOf).stream()
          .sorted(Comparator.comparing(this::isAvoided))
          .toList();
    }

    /** Returns true if a reachable disk did not respond, and may respond to the next attempt. */
    private boolean canBeVerifiedLater() {
      return found(Found.UNAVAILABLE).stream()
          .mapToObj(group.disks()::get)
          .anyMatch(StripeRepair.this::isOnline);
    }

    /** Compares all shards to find out which one is wrong. */
    private RepairOutcome findWrongShard(ShardLabel label) throws InterruptedException {
      var signatures = signAll(label);
      var wrongShard = signatures.wrongShard();
      if (wrongShard.isPresent()) {
        LOG.error(
            "stripe {}: shard {} passes its checksums and contradicts all others",
            stripe,
            wrongShard.get());
        problem = Optional.of("shard " + wrongShard.get() + " contradicts the others");
        return attempted(ShardSet.of(wrongShard.get()));
      }
      if (signatures.agree()) {
        LOG.error(
            "stripe {}: a reconstructed shard failed its verification although the readable shards"
                + " agree; if this happens again, test the memory of the storage nodes",
            stripe);
        return attempted("the reconstructed shard failed its verification");
      }
      LOG.error(
          "stripe {}: shards that pass their checksums contradict each other, and the"
              + " wrong one is unknown",
          stripe);
      return attempted("its shards contradict each other");
    }

    /**
     * Checks shards that are suspected to be wrong although they pass their checksums. Only all
     * others together can decide it.
     */
    private RepairOutcome evaluate(ShardLabel label, ShardSet suspects)
        throws InterruptedException {
      var signatures = signAll(label);
      var known = signatures.known();
      if (known.size() <= group.scheme().k()) {
        return attempted(
            known.size() == group.scheme().k()
                ? "too few shards are left to find out which is wrong"
                : tooFew(known.size()));
      }
      var wrongShard = signatures.wrongShard().filter(suspects::contains);
      if (wrongShard.isEmpty() && !signatures.agree()) {
        return attempted("its shards contradict each other");
      }
      var cleared = wrongShard.map(known::without).orElse(known);
      distrusted = distrusted.minus(cleared);
      intact = intact.plus(suspects.common(cleared));
      if (wrongShard.isPresent()) {
        int shard = wrongShard.get();
        if (reconstruct(label, shard, Optional.of(signatures.get(shard))) != Ending.DONE) {
          return attempted("shard " + shard + " could not be reconstructed from the others");
        }
      }
      return reconstructLost(label);
    }

    /** Returns the stored shards that this attempt has not found missing or damaged. */
    private ShardSet unread(ShardLabel label) {
      return stored(label).minus(found(Found.MISSING)).minus(found(Found.DAMAGED));
    }

    private StripeSignatures signAll(ShardLabel label) throws InterruptedException {
      Map<Integer, Long> values = new ConcurrentHashMap<>();
      readAll(
          label,
          unread(label),
          (disk, shard) -> {
            var task =
                new DiskTask.Sign(
                    List.of(new StoredShard(stripe.shard(shard), label.shardBytes())));
            var signed = tasks.run(disk, task, plan.waitingFor());
            throwFault(signed.faults());
            values.put(shard, signed.signatures().get(0));
          });
      var signatures = new StripeSignatures(group.scheme(), label.storedDataCount());
      values.forEach(signatures::put);
      return signatures;
    }

    /** Has the disks read these shards and verify their checksums. */
    private void verify(ShardLabel label, ShardSet shards) throws InterruptedException {
      readAll(
          label,
          shards,
          (disk, shard) -> {
            var stored = new StoredShard(stripe.shard(shard), label.shardBytes());
            throwFault(
                tasks.run(disk, new DiskTask.Verify(List.of(stored)), plan.waitingFor()).faults());
          });
    }

    private static void throwFault(Map<Integer, DiskTask.Fault> ofOneShard) throws IOException {
      if (ofOneShard.containsKey(0)) {
        throw ofOneShard.get(0).exception();
      }
    }

    private void readAll(ShardLabel label, ShardSet shards, ShardQuery read)
        throws InterruptedException {
      queryAll(shards, read);
      var wereRead = shards.common(found(Found.READ).plus(found(Found.DAMAGED)));
      readBytes += (long) wereRead.size() * label.shardBytes();
    }

    private void queryAll(ShardSet shards, ShardQuery query) throws InterruptedException {
      List<Runnable> work = new ArrayList<>();
      for (int shard : shards.stream().toArray()) {
        work.add(() -> results.put(shard, query(shard, disk -> query.to(disk, shard))));
      }
      parallel.all(work);
      stopIfInterrupted();
    }

    /**
     * Calls the assigned disk, and then the others that may have the shard during a move or a
     * handoff.
     */
    private Found query(int shard, Query query) {
      var found = new ArrayList<Found>();
      for (var place : group.disksOf(shard)) {
        try {
          var _ = disk(place);
          query.to(place);
          foundOn.put(shard, place);
          return Found.READ;
        } catch (IOException failure) {
          found.add(failed(place, shard, failure));
        }
      }
      return found.getFirst();
    }

    private Found failed(DiskId disk, int shard, IOException failure) {
      LOG.debug("shard {} cannot be read from disk {}", stripe.shard(shard), disk, failure);
      return switch (failure) {
        case ShardMissingException _ -> Found.MISSING;
        case ShardDamagedException _ -> {
          damagedShards.add(new DamagedShard(disk, stripe.shard(shard)));
          yield Found.DAMAGED;
        }
        default -> {
          wasDiskUnavailable = true;
          yield Found.UNAVAILABLE;
        }
      };
    }

    private ShardDisk disk(DiskId id) throws IOException {
      return disks.apply(id).orElseThrow(() -> new IOException("disk " + id + " is offline"));
    }

    private ShardSet found(Found how) {
      return ShardSet.of(
          results.keySet().stream()
              .filter(shard -> results.get(shard) == how)
              .mapToInt(shard -> shard)
              .toArray());
    }

    private static void stopIfInterrupted() throws InterruptedException {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }

    private String tooFew(int readableCount) {
      return "found " + readableCount + " readable shards, expected " + group.scheme().k();
    }

    private RepairOutcome attempted(String reason) {
      problem = Optional.of(reason);
      return attempted(ShardSet.EMPTY);
    }

    private RepairOutcome attempted(ShardSet wrong) {
      var notReported = found(Found.MISSING).plus(found(Found.DAMAGED)).minus(plan.loss().shards());
      return new RepairOutcome.Attempted(
          intact,
          notReported,
          wrong,
          problem,
          new RepairOutcome.Work(readBytes, writtenBytes, repairedCount, unverifiedCount));
    }
  }
}
