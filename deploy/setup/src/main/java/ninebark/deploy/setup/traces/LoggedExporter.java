package ninebark.deploy.setup.traces;

import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.io.IOException;
import java.net.URI;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.gateway.http.client.AddressRule;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs once when a collector stops accepting spans, and once when it accepts them again.
 *
 * @param host of the collector; the rest of its address may be secret
 */
record LoggedExporter(SpanExporter exporter, String host, AtomicBoolean failing)
    implements SpanExporter {
  private static final Logger LOG = LoggerFactory.getLogger(LoggedExporter.class);

  /** The library's own logger, which would write each failure to standard error. */
  private static final java.util.logging.Logger LIBRARY =
      java.util.logging.Logger.getLogger("io.opentelemetry");

  LoggedExporter(SpanExporter exporter, String endpoint) {
    this(exporter, URI.create(endpoint).getHost(), new AtomicBoolean());
    LIBRARY.setLevel(java.util.logging.Level.OFF);
  }

  @Override
  public CompletableResultCode export(Collection<SpanData> spans) {
    var result = send(spans);
    return result.whenComplete(() -> {
      boolean failed = !result.isSuccess();
      if (failing.getAndSet(failed) != failed) {
        if (failed) {
          LOG.warn(
              "traces are lost: {} does not accept them: {}",
              host,
              String.valueOf(result.getFailureThrowable()));
        } else {
          LOG.info("{} accepts traces again", host);
        }
      }
    });
  }

  private CompletableResultCode send(Collection<SpanData> spans) {
    try {
      AddressRule.DECLARED.check(host);
    } catch (IOException refused) {
      return CompletableResultCode.ofExceptionalFailure(refused);
    }
    return exporter.export(spans);
  }

  @Override
  public CompletableResultCode flush() {
    return exporter.flush();
  }

  @Override
  public CompletableResultCode shutdown() {
    return exporter.shutdown();
  }
}
