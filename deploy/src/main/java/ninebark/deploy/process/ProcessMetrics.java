package ninebark.deploy.process;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import java.time.Instant;
import java.util.function.Supplier;
import ninebark.storagenode.background.Activity;

/** Metrics that all processes have: those of the Java runtime, and the expiry of certificates. */
final class ProcessMetrics {
  private ProcessMetrics() {}

  static void bind(MeterRegistry meters, StorePlace place, Activity activity) {
    if (place instanceof StorePlace.SingleServer) {
      // The nodes and AZs of a single server are only names, which would mislead its operator.
      meters.config().meterFilter(MeterFilter.ignoreTags("node", "az"));
    }
    if (place instanceof StorePlace.InCluster) {
      Gauge.builder("ninebark.member", () -> 1)
          .description("1, with the name of this member of a cluster as a label")
          .tag("machine", place.name())
          .register(meters);
    }
    new JvmMemoryMetrics().bindTo(meters);
    new ProcessorMetrics().bindTo(meters);
    new FileDescriptorMetrics().bindTo(meters);
    new UptimeMetrics().bindTo(meters);
    Gauge.builder("ninebark.resting", () -> activity.isIdle() ? 1 : 0)
        .description("1 if the store has had no request, command or repair for a minute")
        .register(meters);
  }

  /**
   * Adds a certificate.
   *
   * @param use the label of the metric
   */
  static void addCertificate(MeterRegistry meters, String use, Supplier<Instant> expiry) {
    Gauge.builder("ninebark.tls.certificate.expiry.timestamp", () -> expiry.get().getEpochSecond())
        .description("When the first TLS certificate for clients expires")
        .baseUnit("seconds")
        .tag("use", use)
        .register(meters);
  }
}
