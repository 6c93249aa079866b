package ninebark.deploy.setup.traces;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import ninebark.storagenode.trace.SampledRequest;
import ninebark.storagenode.trace.Step;
import ninebark.storagenode.trace.Trace;

/** A request whose steps become spans when it ends. */
final class ExportedRequest implements SampledRequest {
  /** The attribute with the subject of a step, such as the id of a disk. */
  private static final String SUBJECT = "ninebark.subject";

  private final Tracer tracer;
  private final Span span;

  /** The difference between the clock of spans and that of steps. */
  private final long epochNanos;

  ExportedRequest(Tracer tracer, Span span) {
    this.tracer = tracer;
    this.span = span;
    var now = Instant.now();
    epochNanos = TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano() - System.nanoTime();
  }

  @Override
  public String traceparent() {
    var context = span.getSpanContext();
    return "00-%s-%s-01".formatted(context.getTraceId(), context.getSpanId());
  }

  @Override
  public void end(String name, Map<String, String> attributes, List<Step> steps) {
    var parent = Context.root().with(span);
    for (var step : steps) {
      long start = step.startNanos() + epochNanos;
      var child =
          tracer
              .spanBuilder(step.kind().label())
              .setParent(parent)
              .setStartTimestamp(start, TimeUnit.NANOSECONDS)
              .startSpan();
      var subject = step.subject().toString();
      if (!subject.isEmpty()) {
        child.setAttribute(SUBJECT, subject);
      }
      child.end(start + step.nanos(), TimeUnit.NANOSECONDS);
    }
    span.updateName(name);
    attributes.forEach(span::setAttribute);
    if (isFailure(Optional.ofNullable(attributes.get(Trace.STATUS)))) {
      span.setStatus(StatusCode.ERROR);
    }
    span.end();
  }

  /** Returns true for an error of the server, and for an aborted response. */
  private static boolean isFailure(Optional<String> status) {
    return status.filter(text -> text.equals("0") || text.startsWith("5")).isPresent();
  }
}
