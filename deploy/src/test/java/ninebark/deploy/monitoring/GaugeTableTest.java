package ninebark.deploy.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.storagenode.metrics.GaugeTable;
import org.junit.jupiter.api.Test;

class GaugeTableTest {
  private static final int SCRAPES = 3_000;

  private final PrometheusMeterRegistry meters =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final GaugeTable table = new GaugeTable(MultiGauge.builder("table"), meters);

  @Test
  void has_the_latest_rows() {
    table.replace(Map.of(Tags.of("row", "a"), 1.0, Tags.of("row", "b"), 2.0));
    table.replace(Map.of(Tags.of("row", "b"), 3.0, Tags.of("row", "c"), 4.0));
    assertThat(meters.scrape().lines().filter(line -> !line.startsWith("#")))
        .containsExactlyInAnyOrder("table{row=\"b\"} 3.0", "table{row=\"c\"} 4.0");
  }

  @Test
  void each_scrape_finds_a_row_once_while_the_rows_are_replaced() throws Exception {
    var labels = Tags.of("row", "a");
    table.replace(Map.of(labels, 1.0));
    var isDone = new AtomicBoolean();
    var replacing =
        Thread.ofPlatform()
            .start(() -> {
              while (!isDone.get()) {
                table.replace(Map.of(labels, 1.0));
              }
            });
    try {
      for (int i = 0; i < SCRAPES; i++) {
        assertThat(meters.scrape()).containsOnlyOnce("table{row=\"a\"} 1.0");
      }
    } finally {
      isDone.set(true);
      replacing.join();
    }
  }
}
