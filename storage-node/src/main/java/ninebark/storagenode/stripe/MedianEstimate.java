package ninebark.storagenode.stripe;

/**
 * Estimates the median of recent positive values without keeping them. The estimate moves by a
 * small step towards each value, so a minority of extreme values hardly changes it.
 *
 * <p>Threads: guarded by its owner.
 */
final class MedianEstimate {
  private static final double STEP = 1.05;

  private final double min;
  private final double max;
  private double value;

  MedianEstimate(double initial, double min, double max) {
    value = initial;
    this.min = min;
    this.max = max;
  }

  void add(double sample) {
    value = Math.clamp(sample > value ? value * STEP : value / STEP, min, max);
  }

  double value() {
    return value;
  }
}
