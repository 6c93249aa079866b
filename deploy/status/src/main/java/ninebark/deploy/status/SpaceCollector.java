package ninebark.deploy.status;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.units.Amounts;

/**
 * Gathers the inputs of a {@link SpaceBreakdown} when an operator asks for the status. It reads
 * only totals, so its cost does not depend on the number of objects.
 *
 * <p>Threads: safe.
 */
public final class SpaceCollector {
  /** The time for the reports of other machines. */
  public static final Duration PEER_TIMEOUT = Duration.ofMillis(2500);

  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /**
   * A result is reused for a second for so many file systems, so a large cluster is asked rarely.
   */
  private static final int FILE_SYSTEMS_PER_SECOND = 50;

  private final Index index;
  private final StorageClasses classes;
  private final Duration grace;
  private final Supplier<List<MachineSpace>> machines;
  private final RecentResult<Optional<Measurement>> recent =
      new RecentResult<>(Duration.ZERO, this::measure);
  private Optional<Measurement> last = Optional.empty();

  private record Measurement(
      SpaceBreakdown.Contents contents,
      List<MachineSpace.FileSystem> fileSystems,
      Deadline reusedUntil) {}

  /**
   * @param machines returns the reports of all machines that answer
   */
  public SpaceCollector(
      Index index, StorageClasses classes, Duration grace, Supplier<List<MachineSpace>> machines) {
    this.index = index;
    this.classes = classes;
    this.grace = grace;
    this.machines = machines;
  }

  /** Returns the space; empty if the index or all disks fail to respond. */
  Optional<SpaceView> view(StatusSnapshot now) {
    if (now.replicas() instanceof Replicas.Unavailable) {
      return Optional.empty();
    }
    return recent
        .getFresh(TIMEOUT)
        .flatMap(found -> found)
        .map(found -> viewOf(found, now))
        .filter(view -> view.sizeBytes() > 0);
  }

  private SpaceView viewOf(Measurement found, StatusSnapshot now) {
    var until =
        found
            .contents
            .leftovers()
            .map(known -> Instant.ofEpochMilli(known.lastDeletionMillis()))
            .filter(now.at()::isAfter)
            .orElse(now.at())
            .plus(grace);
    return new SpaceBreakdown(now.map(), found.contents, found.fileSystems)
        .view(
            Optional.of(until).filter(_ -> found.contents.garbageBytes() > 0),
            deletedNote(now, until));
  }

  private static String deletedNote(StatusSnapshot now, Instant until) {
    if (now.trouble().recovery().hold().equals(Optional.of(RestoreHold.Scope.DISKS))) {
      return "returns when the hold ends";
    }
    if (now.work().erasesEarly()) {
      return "returns early, because disks are nearly full";
    }
    return until.isAfter(now.at())
        ? "returns within " + Amounts.span(now.at(), until)
        : "is being freed";
  }

  private Optional<Measurement> measure() {
    if (last.isEmpty() || last.get().reusedUntil.left().isZero()) {
      try {
        var contents = contents();
        var all = machines.get().stream().flatMap(one -> one.fileSystems().stream()).toList();
        last =
            Optional.of(
                new Measurement(
                    contents,
                    all,
                    Deadline.after(Duration.ofSeconds(all.size() / FILE_SYSTEMS_PER_SECOND))));
      } catch (IOException offline) {
        last = Optional.empty();
      }
    }
    return last;
  }

  private SpaceBreakdown.Contents contents() throws IOException {
    var snapshots = index.query(new Query.FindBucket(SnapshotNames.BUCKET));
    return new SpaceBreakdown.Contents(
        index.query(new Query.ReadLedgerTotals()),
        index.query(new Query.ReadLedgerStatus()).isSplit(),
        index.query(new Query.ReadFeatureLevel()) >= Ledger.Leftovers.LEVEL
            ? index.query(new Query.ReadLeftovers())
            : Optional.empty(),
        index.query(new Query.CountGarbage()).bytes(),
        snapshots.isPresent()
            ? index.query(new Query.CountObjects(snapshots.get().id())).bytes()
            : 0,
        Set.copyOf(classes.remote().names()),
        classes.longTermKinds().entrySet().stream()
            .filter(kind -> kind.getValue().compression().isPresent())
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet()));
  }
}
