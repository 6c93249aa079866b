package ninebark.storagenode.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.Map;

/**
 * Gauges with one name, one for each row of a table.
 *
 * <p>A row that stays keeps its gauge. {@code MultiGauge} alone would remove and add it again, and
 * a scrape at that moment would fail, because it finds two gauges with the same labels. Threads:
 * one replaces the rows, any number may read the gauges.
 */
public final class GaugeTable {
  private final MultiGauge gauges;
  private volatile Map<Tags, Double> rows = Map.of();

  public GaugeTable(MultiGauge.Builder description, MeterRegistry meters) {
    gauges = description.register(meters);
  }

  /** Replaces the rows. */
  public void replace(Map<Tags, Double> next) {
    rows = Map.copyOf(next);
    gauges.register(
        rows.keySet().stream()
            .map(labels -> MultiGauge.Row.of(labels, this, table -> table.value(labels)))
            .toList(),
        false);
  }

  /** Returns the value of a row. One that is being removed has none. */
  private double value(Tags labels) {
    return rows.getOrDefault(labels, Double.NaN);
  }
}
