package ninebark.gateway.record;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.Exchange;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.trace.Trace;
import ninebark.storagenode.trace.Tracer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Records requests in everything that operators, users and the store itself look at: metrics, logs,
 * audit events, traces, and the last failed and slow requests. Threads: safe.
 */
public final class RequestRecorder {
  private static final Logger LOG = LoggerFactory.getLogger(RequestRecorder.class);
  private static final String REQUEST_ID = "requestId";
  private static final String TRACEPARENT = "traceparent";

  private final RequestAudit audit;
  private final BucketLogs bucketLogs;
  private final InstantSource clock;
  private final ClientTraffic traffic;
  private final Activity activity;
  private final Tracer tracer;
  private final Meters meters;
  private final AtomicInteger active = new AtomicInteger();
  private final RunningReads runningReads = new RunningReads();
  private final RequestFailures failures = new RequestFailures(System::nanoTime);
  private final SlowRequests slowRequests = new SlowRequests();
  private final RecentRequests recentRequests;

  /**
   * @param audit gets changes of settings and denied requests
   * @param bucketLogs gets the requests to buckets with an access log
   * @param traffic counts the requests
   * @param tracer begins a trace for each request
   */
  public RequestRecorder(
      RequestAudit audit,
      BucketLogs bucketLogs,
      ClientTraffic traffic,
      Activity activity,
      Tracer tracer,
      InstantSource clock,
      MeterRegistry registry) {
    this.audit = audit;
    this.bucketLogs = bucketLogs;
    this.clock = clock;
    this.traffic = traffic;
    this.activity = activity;
    this.tracer = tracer;
    this.recentRequests = new RecentRequests(clock);
    this.meters = new Meters(registry, active::get);
  }

  public RequestFailures failures() {
    return failures;
  }

  public BucketMeters bucketMeters() {
    return meters.buckets;
  }

  public RecentRequests recentRequests() {
    return recentRequests;
  }

  public BucketLogs bucketLogs() {
    return bucketLogs;
  }

  public RunningReads runningReads() {
    return runningReads;
  }

  public SlowRequests slowRequests() {
    return slowRequests;
  }

  /**
   * Begins to record a request. Its thread must call {@link Running#end}.
   *
   * @param isMonitoring true if the request only asks for the state of the store, and does not wake
   *     an idle server
   */
  public Running begin(Exchange exchange, boolean isMonitoring) {
    return new Running(exchange, isMonitoring ? () -> {} : activity.begin());
  }

  /** A request that is being served. Threads: one. */
  public final class Running {
    private final Exchange exchange;
    private final AccessRecord accessRecord = new AccessRecord();
    private final Optional<String> parent;
    private final Trace trace;
    private final Activity.Demand demand;
    private Optional<Throwable> failure = Optional.empty();

    private Running(Exchange exchange, Activity.Demand demand) {
      this.demand = demand;
      this.exchange = exchange;
      MDC.put(REQUEST_ID, accessRecord.requestId);
      active.incrementAndGet();
      runningReads.begin(exchange);
      // Clients without a user must not decide how much is exported.
      parent =
          exchange.headers().has("authorization")
              ? exchange.headers().first(TRACEPARENT)
              : Optional.empty();
      trace = tracer.begin(parent);
    }

    public AccessRecord accessRecord() {
      return accessRecord;
    }

    public Trace trace() {
      return trace;
    }

    /** Notes why the store could not serve the request. */
    public void failed(Throwable cause) {
      failure = Optional.of(cause);
    }

    /** Records the end of the request, after its response. */
    public void end() {
      demand.close();
      active.decrementAndGet();
      runningReads.end(exchange);
      long nanos = System.nanoTime() - exchange.startedNanos();
      // "Not ready" is the right response to a health check during a start.
      boolean isHealthCheck = exchange.target().path().startsWith("/minio/health/");
      // A client must not be able to raise an alarm, for example by exceeding its rate.
      if (!accessRecord.isRefusal && (failure.isPresent() || !isHealthCheck)) {
        failures.record(accessRecord.status, failure);
        // A failure with an exception was logged where it was caught.
        if (failure.isEmpty()
            && RequestFailures.isServerError(accessRecord.status)
            && !AccessLog.isHealthCheck(accessRecord, exchange)) {
          LOG.warn(
              "{} {} got status {} {}",
              accessRecord.label(),
              LogText.of(accessRecord.resource()),
              accessRecord.status,
              accessRecord.errorCode);
        }
      }
      traffic.addRequest();
      meters.served(accessRecord, exchange);
      recentRequests.add(
          accessRecord.status, exchange.bytesIn(), exchange.bytesOut(), exchange.firstByteNanos());
      // The log may lie on a drive that sleeps.
      if (accessRecord.status != 200 || !activity.isIdle()) {
        AccessLog.write(accessRecord, exchange, nanos);
      }
      audit.ended(accessRecord, exchange);
      accessRecord
          .existingBucket
          .filter(BucketLogs::areKeptFor)
          .ifPresent(bucket ->
              bucketLogs.add(
                  BucketLogLine.of(
                      bucket, accessRecord, exchange, clock.instant().minusNanos(nanos), nanos)));
      slowRequests.ended(accessRecord, trace, exchange.startedNanos(), nanos);
      if (parent.isEmpty() || accessRecord.principal instanceof Principal.Authenticated) {
        trace.end(accessRecord.name(), this::attributes);
      }
      MDC.remove(REQUEST_ID);
    }

    /** Returns the attributes of a trace, by their names in OpenTelemetry's conventions. */
    private Map<String, String> attributes() {
      return Map.of(
          "http.request.method",
          exchange.method(),
          Trace.STATUS,
          Integer.toString(accessRecord.status),
          "aws.request_id",
          accessRecord.requestId,
          "aws.s3.bucket",
          accessRecord.bucket,
          "aws.s3.key",
          accessRecord.key);
    }
  }
}
