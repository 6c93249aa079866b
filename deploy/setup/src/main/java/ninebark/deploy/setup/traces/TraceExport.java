package ninebark.deploy.setup.traces;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import ninebark.deploy.setup.config.TracesConfig;
import ninebark.storagenode.text.Texts;
import ninebark.storagenode.trace.Trace;
import ninebark.storagenode.trace.Tracer;

/**
 * Exports traces by OTLP over HTTP. A sample of the requests is exported, and each request whose
 * client exports its own trace. Requests never wait for the collector: if it is slow or down,
 * traces are lost.
 *
 * <p>Threads: safe.
 */
public final class TraceExport implements Tracer {
  private static final String PATH = "/v1/traces";
  private static final String TRACEPARENT = "traceparent";
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  /** The most spans that wait for the collector, about 1 MiB. */
  private static final int MAX_QUEUED_SPANS = 4096;

  private final double sampleRatio;
  private final SdkTracerProvider provider;
  private final io.opentelemetry.api.trace.Tracer tracer;

  private TraceExport(String endpoint, double sampleRatio, String process, String version) {
    this.sampleRatio = sampleRatio;
    var exporter =
        OtlpHttpSpanExporter.builder()
            .setEndpoint(Texts.withoutTrailing('/', endpoint) + PATH)
            .setCompression("gzip")
            .setTimeout(TIMEOUT)
            .build();
    provider =
        SdkTracerProvider.builder()
            .setResource(
                Resource.create(
                    Attributes.of(
                        AttributeKey.stringKey("service.name"),
                        "ninebark",
                        AttributeKey.stringKey("service.instance.id"),
                        process,
                        AttributeKey.stringKey("service.version"),
                        version)))
            .setSampler(Sampler.parentBased(Sampler.alwaysOn()))
            .addSpanProcessor(
                BatchSpanProcessor.builder(new LoggedExporter(exporter, endpoint))
                    .setMaxQueueSize(MAX_QUEUED_SPANS)
                    .setScheduleDelay(INTERVAL)
                    .build())
            .build();
    tracer = provider.get("ninebark");
  }

  /**
   * Starts the export.
   *
   * @param process the name of this process in traces
   * @return exports nothing if no endpoint is configured; then nothing of OpenTelemetry is loaded
   */
  public static Tracer start(TracesConfig config, String process, String version) {
    return config
        .endpoint()
        .<Tracer>map(
            endpoint -> new TraceExport(endpoint, config.samplePercent() / 100, process, version))
        .orElse(LOCAL);
  }

  @Override
  public Trace begin(Optional<String> parent) {
    var caller =
        parent
            .map(header ->
                W3CTraceContextPropagator.getInstance()
                    .extract(Context.root(), header, TraceExport::header))
            .filter(context -> Span.fromContext(context).getSpanContext().isValid());
    // The library's own sampler would cost more than all steps of a fast request.
    if (caller.isEmpty() && ThreadLocalRandom.current().nextDouble() >= sampleRatio) {
      return Trace.local();
    }
    var span =
        tracer
            .spanBuilder("request")
            .setSpanKind(SpanKind.SERVER)
            .setParent(caller.orElse(Context.root()))
            .startSpan();
    return span.getSpanContext().isSampled()
        ? Trace.exported(new ExportedRequest(tracer, span))
        : Trace.local();
  }

  private static String header(String traceparent, String name) {
    return name.equals(TRACEPARENT) ? traceparent : null;
  }

  /** Sends the spans that wait. */
  @Override
  public void close() {
    provider.shutdown().join(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }
}
