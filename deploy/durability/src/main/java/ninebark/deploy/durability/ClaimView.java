package ninebark.deploy.durability;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.erasure.durability.AzLayout;
import ninebark.erasure.durability.Claim;
import ninebark.erasure.durability.DurabilityExplanation;
import ninebark.erasure.durability.Estimate;
import ninebark.erasure.durability.JulianYear;
import ninebark.erasure.durability.Misconception;
import ninebark.erasure.durability.Nines;

/**
 * A durability claim for scripts, not rounded, with all assumptions as text. After the failure of
 * its disk, a shard is missing for so many hours on average.
 */
public record ClaimView(
    String scheme,
    double bytesPerByte,
    int toleratedLosses,
    double shardsReadPerRepair,
    Optional<List<Integer>> shardsPerAz,
    double missingHours,
    Loss perStripe,
    Loss perObject,
    double lossEventsPerYear,
    double objectsLostPerEvent,
    double objectsLostPerYear,
    Map<String, String> inputs,
    List<String> counted,
    List<String> notCounted,
    boolean implausible,
    List<Step> waterfall) {
  /**
   * @param nines empty if the model has no loss
   */
  public record Loss(double lossPerYear, Optional<Double> nines) {
    public static Loss of(double perYear, Nines nines) {
      return new Loss(
          perYear, Double.isFinite(nines.value()) ? Optional.of(nines.value()) : Optional.empty());
    }
  }

  /** The loss with one more cause. */
  record Step(String with, boolean counted, Loss loss) {}

  /** A claim, calculated with one or more methods. */
  public record Calculation(
      ClaimView claim,
      List<MethodResult> estimates,
      Optional<Loss> firstYear,
      Optional<List<DurabilityExplanation.Step>> explanation) {}

  public record MethodResult(String method, double lossPerYear, Estimate details) {
    public static MethodResult of(Claim claim) {
      return new MethodResult(
          claim.model().method(), claim.devices().lossPerYear(), claim.devices());
    }
  }

  public record Comparison(List<ClaimView> claims) {}

  public record Mistakes(List<Misconception> mistakes) {}

  public static ClaimView of(Claim claim) {
    var inputs = new LinkedHashMap<String, String>();
    claim.inputs().forEach(line -> inputs.put(line.name(), line.value()));
    var assumptions = claim.assumptions();
    return new ClaimView(
        assumptions.redundancy().label(),
        assumptions.redundancy().overhead(),
        assumptions.redundancy().tolerance(),
        assumptions.redundancy().repairReads(),
        assumptions.layout().map(AzLayout::shardsPerAz),
        JulianYear.hoursIn(assumptions.meanTimeToRepair()),
        Loss.of(claim.lossPerStripeYear(), claim.ninesPerStripe()),
        Loss.of(claim.lossPerObjectYear(), claim.ninesPerObject()),
        claim.lossEventsPerYear(),
        claim.objectsLostPerEvent(),
        claim.objectsLostPerYear(),
        inputs,
        claim.counted(),
        claim.notCounted(),
        claim.implausible(),
        claim.waterfall().steps().stream()
            .map(step ->
                new Step(
                    step.cause().label(),
                    step.counted(),
                    Loss.of(step.lossPerYear(), step.nines())))
            .toList());
  }
}
