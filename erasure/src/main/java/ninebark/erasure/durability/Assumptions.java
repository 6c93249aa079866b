package ninebark.erasure.durability;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * All inputs of a durability claim. Inputs that are {@code NONE} or empty are not counted, and the
 * claim lists them as not counted. The floor is the yearly loss per stripe through software and
 * operators, estimated from experience.
 */
public record Assumptions(
    Redundancy redundancy,
    Optional<AzLayout> layout,
    FailureRate disks,
    RepairTime repair,
    AssumedRepairOrder order,
    RepairSpread spread,
    BatchSpread batches,
    LatentCorruption latent,
    ReadErrors readErrors,
    AzLoss azLoss,
    Optional<MassFailure> massFailure,
    FailureRate floor,
    Optional<Acknowledgement> acknowledgement,
    Fleet fleet) {

  public Assumptions {
    layout.ifPresent(it -> {
      if (!it.redundancy().equals(redundancy)) {
        throw new IllegalArgumentException(
            "the AZ layout is for %s, the scheme is %s"
                .formatted(it.redundancy().label(), redundancy.label()));
      }
    });
    if (fleet.driveCount().orElse(redundancy.n()) < redundancy.n()) {
      throw new IllegalArgumentException(
          "%s needs at least %d drives, found %d"
              .formatted(redundancy.label(), redundancy.n(), fleet.driveCount().getAsInt()));
    }
    if (layout.isEmpty() && !azLoss.none()) {
      throw new IllegalArgumentException("an AZ loss rate needs the number of shards per AZ");
    }
  }

  /** Returns assumptions with independent failures alone. */
  public static Assumptions of(Redundancy redundancy, FailureRate disks, RepairTime repair) {
    return new Assumptions(
        redundancy,
        Optional.empty(),
        disks,
        repair,
        AssumedRepairOrder.PARALLEL,
        new RepairSpread.Exponential(),
        BatchSpread.NONE,
        LatentCorruption.NONE,
        ReadErrors.NONE,
        AzLoss.NONE,
        Optional.empty(),
        FailureRate.perYear(0),
        Optional.empty(),
        new Fleet(1e9, 1, 300));
  }

  /**
   * Returns the mean time to repair T: from the failure of a disk to the restored shard, detection
   * and queue included.
   */
  public Duration meanTimeToRepair() {
    return repair.mean(redundancy.repairReads());
  }

  /** Returns the process of one stripe with independent failures alone. */
  public StripeProcess independent() {
    return StripeProcess.of(redundancy, disks, meanTimeToRepair());
  }

  /**
   * Returns the process of one stripe with serial repair, bad batches, silent corruption and read
   * errors, as the models need it.
   */
  public StripeProcess stripe() {
    var strata =
        batches.none()
            ? List.of(stratum(1, 1))
            : List.of(
                stratum(batches.share(), batches.multiplier()),
                stratum(1 - batches.share(), batches.multiplierOfTheRest()));
    return new StripeProcess(redundancy, strata, order, spread);
  }

  private StripeProcess.Stratum stratum(double share, double multiplier) {
    return new StripeProcess.Stratum(
        share, disks.times(multiplier), meanTimeToRepair(), latent, readErrors);
  }

  public Assumptions withLayout(AzLayout it) {
    return with(copy -> copy.layout = Optional.of(it));
  }

  public Assumptions withOrder(AssumedRepairOrder newOrder, RepairSpread newSpread) {
    return with(copy -> {
      copy.order = newOrder;
      copy.spread = newSpread;
    });
  }

  public Assumptions withBatches(BatchSpread it) {
    return with(copy -> copy.batches = it);
  }

  public Assumptions withLatent(LatentCorruption it) {
    return with(copy -> copy.latent = it);
  }

  public Assumptions withReadErrors(ReadErrors it) {
    return with(copy -> copy.readErrors = it);
  }

  public Assumptions withAzLoss(AzLayout newLayout, AzLoss it) {
    return with(copy -> {
      copy.layout = Optional.of(newLayout);
      copy.azLoss = it;
    });
  }

  public Assumptions withMassFailure(MassFailure it) {
    return with(copy -> copy.massFailure = Optional.of(it));
  }

  public Assumptions withFloor(FailureRate it) {
    return with(copy -> copy.floor = it);
  }

  public Assumptions withAcknowledgement(Acknowledgement it) {
    return with(copy -> copy.acknowledgement = Optional.of(it));
  }

  public Assumptions withFleet(Fleet it) {
    return with(copy -> copy.fleet = it);
  }

  private Assumptions with(Consumer<Copy> change) {
    var copy = new Copy(this);
    change.accept(copy);
    return new Assumptions(
        redundancy,
        copy.layout,
        disks,
        repair,
        copy.order,
        copy.spread,
        copy.batches,
        copy.latent,
        copy.readErrors,
        copy.azLoss,
        copy.massFailure,
        copy.floor,
        copy.acknowledgement,
        copy.fleet);
  }

  /** A mutable copy of the inputs that may change. */
  private static final class Copy {
    private Optional<AzLayout> layout;
    private AssumedRepairOrder order;
    private RepairSpread spread;
    private BatchSpread batches;
    private LatentCorruption latent;
    private ReadErrors readErrors;
    private AzLoss azLoss;
    private Optional<MassFailure> massFailure;
    private FailureRate floor;
    private Optional<Acknowledgement> acknowledgement;
    private Fleet fleet;

    Copy(Assumptions it) {
      layout = it.layout;
      order = it.order;
      spread = it.spread;
      batches = it.batches;
      latent = it.latent;
      readErrors = it.readErrors;
      azLoss = it.azLoss;
      massFailure = it.massFailure;
      floor = it.floor;
      acknowledgement = it.acknowledgement;
      fleet = it.fleet;
    }
  }
}
