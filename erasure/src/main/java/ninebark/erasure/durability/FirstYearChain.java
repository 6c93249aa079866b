package ninebark.erasure.durability;

import java.time.Duration;
import java.util.Arrays;

/**
 * The Markov chain of {@link ExactChain}, followed through the first year of a complete stripe.
 *
 * <p>The rate of the long run describes that year only if repairs are much shorter than a year. A
 * mirror that is never repaired, for example, is lost after 50 years on average, but in its first
 * year with a probability of only 1 in 1,100. The estimate is the constant rate that gives the same
 * probability within a year.
 *
 * <p>The method is uniformization (Jensen, 1953). It adds only positive terms, so it is accurate
 * for tiny probabilities too.
 */
public record FirstYearChain() implements Model {
  /**
   * Up to this time to repair, the rate of the long run is used for the first year too, because the
   * work of uniformization grows with the repairs per year. That rate is then too high by at most 4
   * % with one parity, and 9 % with four.
   */
  static final Duration LONGEST_SHORT_REPAIR = Duration.ofDays(14);

  /** The year is cut into slices with at most so many jumps on average, so that none underflows. */
  private static final double JUMPS_PER_SLICE = 100;

  /** At this rate, the loss within a year is certain in any number of digits. */
  private static final double CERTAIN = 1000;

  /** Returns the model for the first year: this one instead of an exact chain with long repairs. */
  static Model insteadOf(Model longRun, Assumptions assumptions) {
    return longRun instanceof ExactChain
            && assumptions.meanTimeToRepair().compareTo(LONGEST_SHORT_REPAIR) > 0
        ? new FirstYearChain()
        : longRun;
  }

  @Override
  public Estimate estimate(StripeProcess process) {
    var code = process.redundancy();
    boolean queued = process.order() == AssumedRepairOrder.SERIAL;
    boolean memoryless = process.spread() instanceof RepairSpread.Exponential;
    double loss = 0;
    for (var stratum : process.strata()) {
      double l = stratum.lossPerYear();
      if (l == 0) {
        continue;
      }
      double rate = rate(code, l, 1 / stratum.repairYears(), queued && memoryless);
      if (queued && !memoryless) {
        // The factor of ExactChain, but slow repairs cannot be worse than none.
        rate =
            Math.min(
                rate * process.spread().momentRatio(code.tolerance()), rate(code, l, 0, false));
      }
      loss += stratum.share() * Math.max(rate, Estimate.LEAST_LOSS);
    }
    return new Estimate(loss, "exact Markov chain, in the first year of a complete stripe");
  }

  @Override
  public String method() {
    return "exact";
  }

  private static double rate(Redundancy code, double l, double repairs, boolean oneAtATime) {
    var chain = ExactChain.transitions(code, l, repairs, oneAtATime);
    int lost = chain.stateCount();
    var leaving = new double[lost + 1];
    chain.all().forEach(it -> leaving[it.from()] += it.perYear());
    double jumps = Arrays.stream(leaving).max().orElseThrow();
    double slices = Math.ceil(jumps / JUMPS_PER_SLICE);
    double mean = jumps / slices;
    double mostJumps = mean + 10 * Math.sqrt(mean) + 30 + 2 * (code.tolerance() + 1) / slices;
    var shares = new double[lost + 1];
    shares[0] = 1;
    double rate = 0;
    for (long slice = 0; slice < slices && rate < CERTAIN; slice++) {
      var atEnd = new double[lost + 1];
      double weight = Math.exp(-mean);
      for (int count = 1; count < mostJumps; count++) {
        var next = new double[lost + 1];
        for (int s = 0; s <= lost; s++) {
          atEnd[s] += weight * shares[s];
          next[s] = shares[s] * (1 - leaving[s] / jumps);
        }
        for (var it : chain.all()) {
          next[it.to()] += shares[it.from()] * it.perYear() / jumps;
        }
        shares = next;
        weight *= mean / count;
      }
      double alive = Arrays.stream(atEnd, 0, lost).sum();
      rate += Math.log1p(atEnd[lost] / alive);
      // The next slice follows only the stripes that have survived.
      Arrays.setAll(shares, s -> s == lost ? 0 : atEnd[s] / alive);
    }
    return rate;
  }
}
