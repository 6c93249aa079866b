package ninebark.deploy.membership;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.deploy.sizing.Addition;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.trust.PeerLimits;
import ninebark.storagenode.units.Amounts;

/**
 * Records the disks that members report, and the owner's consent to them, as {@link WaitingDisks}.
 * A report plans nothing, so it returns at once, and may be repeated at any gateway.
 *
 * <p>Threads: safe.
 */
public final class DiskConsent {
  static final String COMMAND = "'ninebark node accept' with %s";

  private final MapChanges changes;
  private final PeerLimits.Rate announcements = PeerLimits.announcements();

  /** The disks that wait for consent, as their machine describes them, and their effect. */
  public record Offer(List<Drive> drives, Addition result) {
    public String text(boolean isAccepted) {
      var options = JoinReview.options(JoinReview.losses(result).keySet());
      return drives.stream()
              .map(drive ->
                  "New:    %s, %s%n".formatted(drive, Amounts.bytes(drive.capacityBytes())))
              .collect(Collectors.joining())
          + result.text()
          + (isAccepted
              ? "The disks are added.\n"
              : "Nothing was changed. To add these disks, repeat the command with %s.%n"
                  .formatted(("--yes " + options).strip()));
    }
  }

  public DiskConsent(MapChanges changes) {
    this.changes = changes;
  }

  /** Records the consent of an admission to the first disks of its machine. */
  void grant(Machine machine, Set<JoinReview.Loss> accepted) throws IOException {
    if (!machine.holdsKeys()) {
      new WaitingDisks(Optional.of(accepted), List.of()).save(changes.index(), machine);
    }
  }

  /** See {@link Admission.Cluster#addDisks}. */
  Optional<Set<DiskId>> report(Machine machine, List<DiskLocation> reported) throws IOException {
    // The leader deletes the row after it has changed the map. In the other order, disks that it
    // has just added would look like new ones without a consent.
    var seen = WaitingDisks.read(changes.index(), machine);
    var disks = notInMap(reported);
    // Disks that the configuration rules out are refused at once.
    var _ = changes.label(machine, disks);
    var row = seen;
    if (!disks.equals(row.disks())) {
      if (!machine.holdsKeys() && !announcements.allows(machine.key())) {
        throw new IOException("this machine has reported other disks too often");
      }
      row =
          WaitingDisks.update(
              changes.index(),
              machine,
              now -> now.equals(seen) ? now.reported(machine, disks) : now);
    }

    if (disks.isEmpty()) {
      return Optional.of(changes.disksOf(machine));
    }
    if (row.needsOwner()) {
      throw new IOException(
          "they need the owner's consent; run 'ninebark node accept %s' on a gateway"
              .formatted(machine.name()));
    }
    changes.index().activity().noteDemand();
    return Optional.empty();
  }

  /** Reports the new disks of this machine, and updates its file once the map has them. */
  public void reportOwn(MembershipFile file) throws IOException {
    var own = file.get();
    var inMap =
        notInMap(own.joiningDisks()).isEmpty()
            ? Optional.of(changes.disksOf(own.self()))
            : report(own.self(), own.joiningDisks());
    if (inMap.isPresent()) {
      file.update(now -> now.withDisksInMap(inMap.get()));
    }
  }

  /**
   * @throws IllegalArgumentException if no disks of the machine wait
   */
  public Offer preview(Machine machine) throws IOException {
    return offer(machine, waiting(machine));
  }

  /**
   * @throws IllegalArgumentException with the reason if the disks are not added
   */
  public Offer accept(Machine machine, Set<JoinReview.Loss> accepted) throws IOException {
    var disks = waiting(machine);
    var offer = offer(machine, disks);
    var refusal = JoinReview.refusal(offer.result, accepted, COMMAND);
    if (refusal.isPresent()) {
      throw new IllegalArgumentException(machine.name() + ": " + refusal.get());
    }
    new WaitingDisks(Optional.of(accepted), disks).save(changes.index(), machine);
    return offer;
  }

  private Offer offer(Machine machine, List<DiskLocation> disks) throws IOException {
    return new Offer(
        disks.stream().map(DiskLocation::drive).toList(),
        changes.preview(changes.label(machine, disks)));
  }

  private List<DiskLocation> waiting(Machine machine) throws IOException {
    var disks = notInMap(WaitingDisks.read(changes.index(), machine).disks());
    if (disks.isEmpty()) {
      throw new IllegalArgumentException(
          "no disk of %s waits for consent. To add a drive, list its folder in 'disks' on that machine, and restart it"
              .formatted(machine.name()));
    }
    return disks;
  }

  private List<DiskLocation> notInMap(List<DiskLocation> disks) throws IOException {
    var map = changes.map().refresh();
    return disks.stream().filter(disk -> map.location(disk.disk()).isEmpty()).toList();
  }
}
