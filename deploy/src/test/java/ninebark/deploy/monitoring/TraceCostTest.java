package ninebark.deploy.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.setup.config.TracesConfig;
import ninebark.deploy.setup.traces.TraceExport;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Tracer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures the processor time that traces add to a request, in all threads and with the collector,
 * which runs in this process. Comparing two servers under load does not work: each JVM compiles
 * them differently, which makes more difference than the traces.
 *
 * <p>Not part of the gate, where other tests use the processor at the same time.
 */
@Tag("soak")
class TraceCostTest {
  /** Processor time of the cheapest request, a GET of 1 KiB from the index: 104 to 132 us. */
  private static final double REQUEST_MICROS = 100;

  /** Steps of a GET from the index. */
  private static final int STEPS = 3;

  /** Few enough for the queue of the exporter, which would drop the others. */
  private static final int EXPORTED = 1000;

  /** The first rounds mostly measure the JVM's compilers, whose time counts too. */
  private static final int ROUNDS = 60;

  private static double processorMicros() {
    return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
            .getProcessCpuTime()
        / 1000.0;
  }

  private static void request(Tracer tracer) {
    var trace = tracer.begin(Optional.empty());
    for (int i = 0; i < STEPS; i++) {
      trace.add(StepKind.INDEX_QUERY, "FindObject", System.nanoTime());
    }
    trace.end("GetObject", () -> Map.of("http.request.method", "GET", "aws.s3.bucket", "photos"));
  }

  /** Returns the processor time per request. */
  private static double cost(double samplePercent, int requests) throws Exception {
    try (var collector = TraceCollector.start();
        var tracer =
            TraceExport.start(
                new TracesConfig(Optional.of(collector.endpoint()), samplePercent), "test", "1")) {
      double before = processorMicros();
      for (int i = 0; i < requests; i++) {
        request(tracer);
      }
      if (samplePercent > 0) {
        Await.await(
            Duration.ofSeconds(20), () -> collector.spans().size() == requests * (1 + STEPS));
      }
      return (processorMicros() - before) / requests;
    }
  }

  @Test
  void traces_of_one_percent_cost_less_than_a_fiftieth_of_a_request() throws Exception {
    double exported = Double.MAX_VALUE;
    double others = Double.MAX_VALUE;
    for (int round = 0; round < ROUNDS; round++) {
      exported = Math.min(exported, cost(100, EXPORTED));
      others = Math.min(others, cost(0, 100 * EXPORTED));
    }
    double added = exported / 100 + others;
    System.out.printf(
        "An exported request costs %.1f us, any other %.3f us: %.2f %% of a request at 1 %%%n",
        exported, others, 100 * added / REQUEST_MICROS);
    assertThat(added).isLessThan(REQUEST_MICROS / 50);
  }
}
