package ninebark.erasure.durability;

/**
 * An estimate of the yearly loss rate of a stripe.
 *
 * @param lossPerYear expected losses per stripe and year
 * @param note the method in one sentence, with its limitations
 */
public record Estimate(double lossPerYear, String note) {
  /** The loss that is reported for any smaller one, which a double could round to zero. */
  static final double LEAST_LOSS = 1e-300;

  public Nines nines() {
    return Nines.ofYearlyLoss(lossPerYear);
  }
}
