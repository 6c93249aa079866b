package ninebark.erasure.durability;

/**
 * Binomial coefficients and tail probabilities in doubles, as sums of positive terms, which avoids
 * cancellation.
 */
final class Combinatorics {
  private Combinatorics() {}

  /** Returns {@code n} choose {@code r}; 0 if {@code r} is not between 0 and {@code n}. */
  static double choose(double n, int r) {
    if (r < 0 || r > n) {
      return 0;
    }
    double ways = 1;
    for (int i = 1; i <= r; i++) {
      ways = ways * (n - r + i) / i;
    }
    return ways;
  }

  static double binomial(int n, int events, double p) {
    if (events < 0 || events > n) {
      return 0;
    }
    double noOther = events == n ? 1 : Math.exp((n - events) * Math.log1p(-p));
    return choose(n, events) * Math.pow(p, events) * noOther;
  }

  /** Returns the probability of at least {@code events} of {@code n}. */
  static double binomialTail(int n, int events, double p) {
    double tail = 0;
    for (int i = n; i >= events; i--) {
      tail += binomial(n, i, p);
    }
    return tail;
  }

  /** Returns the probability of exactly {@code events} events if {@code mean} are expected. */
  static double poisson(int events, double mean) {
    double p = Math.exp(-mean);
    for (int i = 1; i <= events; i++) {
      p *= mean / i;
    }
    return p;
  }

  /**
   * Returns the probability of at least one success in {@code trials} trials with probability
   * {@code p} each: {@code 1-(1-p)^trials}.
   */
  static double atLeastOnce(double p, double trials) {
    return p >= 1 ? 1 : -Math.expm1(trials * Math.log1p(-p));
  }

  static double factorial(int n) {
    double product = 1;
    for (int i = 2; i <= n; i++) {
      product *= i;
    }
    return product;
  }
}
