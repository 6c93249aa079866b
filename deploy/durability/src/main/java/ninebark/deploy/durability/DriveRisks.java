package ninebark.deploy.durability;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.deploy.status.ShareReport;
import ninebark.erasure.Scheme;
import ninebark.erasure.durability.Assumptions;
import ninebark.erasure.durability.AzLoss;
import ninebark.erasure.durability.DriveLayout;
import ninebark.erasure.durability.FailureRate;
import ninebark.erasure.durability.JulianYear;
import ninebark.erasure.durability.LatentCorruption;
import ninebark.erasure.durability.Redundancy;
import ninebark.erasure.durability.RepairTime;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.FailureDomains.PhysicalDrive;
import ninebark.storagenode.placement.StripeSpread;
import ninebark.storagenode.planner.MissingTime;

/**
 * Calculates the losses of whatever is stored on the drives of the {@link FailureDomains}. Pure.
 *
 * @param failures the rate of one real drive
 * @param repair the time for which the shards of a failed drive are missing
 * @param replacement the same if no other drive can take over, as in a mirror
 */
record DriveRisks(
    FailureRate failures, Duration repair, Duration replacement, LatentCorruption latent) {
  private static final int MAX_KEY_COPIES = 9;

  static final Comparator<PhysicalDrive> WEAKEST_FIRST =
      Comparator.comparing((PhysicalDrive drive) -> drive.hardware().isMirror())
          .thenComparingInt(drive -> -drive.hardware().names().size());

  /** The limits of the rate at which any data is lost. They differ if groups share some drives. */
  record Events(double atLeast, double atMost) {}

  /** A volume fails with any of its drives, and a mirror with any two of them. */
  private FailureRate rate(PhysicalDrive drive) {
    int count = Math.max(drive.hardware().isMirror() ? 2 : 1, drive.hardware().names().size());
    double first = count * failures.perYear();
    if (!drive.hardware().isMirror()) {
      return FailureRate.perYear(first);
    }
    // A RAID copies its whole drive, however little the store has written.
    var resync =
        new MissingTime(
            Duration.ZERO,
            replacement,
            drive.capacityBytes() / (count - 1),
            MissingTime.assumedBytesPerSecond(drive.folders().getFirst().drive().deviceClass()));
    return FailureRate.perYear(
        first * Math.min(1, (count - 1) * failures.perYear() * JulianYear.yearsIn(resync.total())));
  }

  /** Returns the risks of a data folder, which may be on any drive, or on one outside the tree. */
  DriveRisks ofWeakestDrive(FailureDomains tree) {
    double most =
        tree.drives().stream()
            .mapToDouble(drive -> rate(drive).perYear())
            .reduce(failures.perYear(), Math::max);
    return new DriveRisks(FailureRate.perYear(most), repair, replacement, latent);
  }

  Assumptions assumptions(Redundancy redundancy) {
    return Assumptions.of(redundancy, failures, new RepairTime.Given(repair)).withLatent(latent);
  }

  private DriveLayout layout(StripeSpread spread) {
    return new DriveLayout(
        spread.holders().stream()
            .map(one -> new DriveLayout.Holder(one.shardCount(), rate(one.drive())))
            .toList(),
        spread.spareShards());
  }

  /** Returns true if each shard has an ordinary drive of its own. */
  boolean areApart(List<StripeSpread> spreads) {
    return spreads.stream().allMatch(spread -> layout(spread).isApart(failures));
  }

  /**
   * Returns the yearly loss of the weakest stripe; without any, that with a drive for each shard.
   */
  double loss(Scheme scheme, List<StripeSpread> spreads) {
    return spreads.stream()
        .map(this::layout)
        .distinct()
        .mapToDouble(this::loss)
        .max()
        .orElseGet(() -> loss(DriveLayout.apart(scheme.n(), scheme.m(), failures)));
  }

  private double loss(DriveLayout layout) {
    return layout.lossesPerYear(repair, latent, 1);
  }

  /** Returns a code with one shard per drive that survives as many drives as the weakest stripe. */
  Assumptions overDrives(List<StripeSpread> complete) {
    var weakest = Collections.min(complete, Comparator.comparingInt(StripeSpread::survivedDrives));
    int survived = weakest.survivedDrives();
    var drive =
        weakest.holders().stream().map(StripeSpread.Holder::drive).min(WEAKEST_FIRST).orElseThrow();
    return new DriveRisks(rate(drive), repair, replacement, latent)
        .assumptions(Redundancy.rs(weakest.holders().size() - survived, survived));
  }

  /** A stripe, and what the loss of each of its AZs leaves of it. */
  private record AzShape(DriveLayout whole, List<DriveLayout> remainders, int spareDrives) {}

  /** Returns the risk of the weakest stripe if AZs can be destroyed too. */
  Optional<LiveClaims.AzRisk> withAzLoss(List<StripeSpread> spreads, AzLoss azLoss) {
    return spreads.stream()
        .map(this::shape)
        .distinct()
        .map(shape -> withAzLoss(shape, azLoss))
        .max(Comparator.comparingDouble(LiveClaims.AzRisk::lossPerYear));
  }

  private AzShape shape(StripeSpread spread) {
    var left =
        spread.azs().stream()
            .map(spread::without)
            .sorted(Comparator.comparingInt(StripeSpread::spareShards))
            .toList();
    return new AzShape(
        layout(spread),
        left.stream().map(this::layout).toList(),
        left.stream().mapToInt(StripeSpread::survivedDrives).min().orElse(spread.spareShards()));
  }

  private LiveClaims.AzRisk withAzLoss(AzShape shape, AzLoss azLoss) {
    double rate = azLoss.perAz().perYear();
    // A drive or a shard may have been lost before the AZ was.
    double years = JulianYear.yearsIn(azLoss.repair().plus(repair).plus(latent.exposure()));
    double oneAz = 0;
    double twoAzs = 0;
    for (var left : shape.remainders) {
      oneAz += rate * Math.min(1, loss(left) * years);
      var others = new ArrayList<>(shape.remainders);
      others.remove(left);
      long fatal =
          others.stream()
              .filter(other -> left.spareShards() + other.spareShards() < shape.whole.spareShards())
              .count();
      twoAzs += fatal * rate * rate * JulianYear.yearsIn(azLoss.repair());
    }
    return new LiveClaims.AzRisk(loss(shape.whole) + oneAz + twoAzs, twoAzs, shape.spareDrives);
  }

  /**
   * Returns how often any of so many stripes is lost, if they are spread evenly over the groups.
   */
  Events events(List<StripeSpread> groups, double stripes) {
    var alike =
        groups.stream()
            .collect(
                Collectors.groupingBy(group ->
                    group.holders().stream()
                        .collect(
                            Collectors.toMap(
                                one -> one.drive().name(), StripeSpread.Holder::shardCount))));
    Map<List<Object>, Double> known = new HashMap<>();
    double sum = 0;
    double largest = 0;
    for (var same : stripes > 0 ? alike.values() : List.<List<StripeSpread>>of()) {
      double own = stripes * same.size() / groups.size();
      var layout = layout(same.getFirst());
      double rate =
          known.computeIfAbsent(
              List.of(layout, own),
              _ -> Math.min(1, own) * layout.lossesPerYear(repair, latent, Math.max(1, own)));
      sum += rate;
      largest = Math.max(largest, rate);
    }
    // A failure strikes only the groups of its drive.
    Map<String, Integer> setsByDrive = new HashMap<>();
    alike
        .keySet()
        .forEach(set -> set.keySet().forEach(name -> setsByDrive.merge(name, 1, Integer::sum)));
    return new Events(
        Math.max(largest, sum / setsByDrive.values().stream().reduce(1, Math::max)), sum);
  }

  /**
   * Returns the yearly loss of a root key without a backup, which is lost when all its machines
   * have lost it. A key that is lost only with the store's single drive adds nothing to that risk.
   */
  double keyLoss(List<ShareReport> machines, FailureDomains tree) {
    if (machines.isEmpty()
        || (tree.drives().size() == 1
            && machines.stream().anyMatch(one -> !one.hasDrives() || one.threshold() > 0))) {
      return 0;
    }
    var risks = ofWeakestDrive(tree);
    // Further machines only add nines far beyond any goal.
    var copies =
        machines.stream()
            .limit(MAX_KEY_COPIES)
            .map(machine -> new DriveLayout.Holder(1, FailureRate.perYear(risks.keyLoss(machine))))
            .toList();
    return new DriveLayout(copies, copies.size() - 1)
        .lossesPerYear(replacement, LatentCorruption.NONE, 1);
  }

  /** The key's file in the data folder is worth as many shares as restore the key. */
  private double keyLoss(ShareReport machine) {
    if (machine.threshold() == 0) {
      return failures.perYear();
    }
    var shares = new HashMap<>(Map.of(machine.dataDrive().orElse(""), machine.threshold()));
    machine.holders().values().forEach(drive -> shares.merge(drive, 1, Integer::sum));
    var holders =
        shares.values().stream().map(count -> new DriveLayout.Holder(count, failures)).toList();
    return new DriveLayout(holders, machine.holders().size())
        .lossesPerYear(replacement, LatentCorruption.NONE, 1);
  }
}
