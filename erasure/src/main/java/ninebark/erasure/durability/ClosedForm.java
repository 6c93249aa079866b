package ninebark.erasure.durability;

/**
 * The leading term of the loss rate. For an MDS code it is {@code L = n C(n-1,m) l (lT)^m}.
 *
 * <p>In general, let any {@code t} losses be survived, and let {@code F} sets of {@code t+1} shards
 * be fatal. Then {@code L = (t+1) F l (lT)^t}, because each member of a fatal set may be the last
 * one lost. With parallel repair, L depends only on the mean of the repair time. Serial repair
 * multiplies L by {@code E[T^t]/E[T]^t}.
 */
public record ClosedForm() implements Model {
  @Override
  public Estimate estimate(StripeProcess process) {
    var redundancy = process.redundancy();
    int t = redundancy.tolerance();
    double last = (t + 1) * redundancy.fatalPatterns(redundancy.nothingLost(), t + 1);
    double loss = 0;
    for (var stratum : process.strata()) {
      double l = stratum.lossPerYear();
      // Factor by factor, because the power alone is too small for a double in a wide code.
      double term = last * l;
      for (int i = 0; i < t; i++) {
        term *= l * stratum.repairYears();
      }
      loss += l == 0 ? 0 : stratum.share() * Math.max(term, Estimate.LEAST_LOSS);
    }
    double queued =
        switch (process.order()) {
          case PARALLEL -> 1;
          case SERIAL -> process.spread().momentRatio(t);
        };
    return new Estimate(
        loss * queued,
        "leading term; accurate if the time to repair is short compared with a disk's lifetime");
  }

  @Override
  public String method() {
    return "closed";
  }
}
