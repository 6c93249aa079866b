package ninebark.gateway.record;

import java.util.concurrent.TimeUnit;
import ninebark.gateway.http.Exchange;
import ninebark.storagenode.wire.AddressText;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one line of JSON per request. Text from clients is escaped, so it cannot leave its quotes.
 */
public final class AccessLog {
  private static final Logger LOG = LoggerFactory.getLogger("ninebark.access");

  /** The bucket that the gateway looks up to check its own health. */
  public static final String HEALTH_BUCKET = "ninebark-health";

  private AccessLog() {}

  public static void write(AccessRecord accessRecord, Exchange exchange, long nanos) {
    if (!LOG.isInfoEnabled() || isHealthCheck(accessRecord, exchange)) {
      return;
    }
    var line = new StringBuilder(320);
    line.append('{');
    text(line, "requestId", accessRecord.requestId);
    text(line, "operation", accessRecord.label());
    text(line, "method", exchange.method());
    text(line, "bucket", accessRecord.bucket);
    text(line, "key", accessRecord.key);
    number(line, "status", accessRecord.status);
    number(line, "bytesIn", exchange.bytesIn());
    number(line, "bytesOut", exchange.bytesOut());
    number(line, "micros", TimeUnit.NANOSECONDS.toMicros(nanos));
    text(line, "error", accessRecord.errorCode);
    text(line, "accessKeyId", accessRecord.accessKeyId);
    text(line, "client", AddressText.of(exchange.client()));
    line.setLength(line.length() - 1);
    LOG.info("{}", line.append('}'));
  }

  /** Kubernetes causes such a request every five seconds, and each would look like a failure. */
  static boolean isHealthCheck(AccessRecord accessRecord, Exchange exchange) {
    return accessRecord.bucket.equals(HEALTH_BUCKET)
        && accessRecord.label().equals("GetBucketLocation")
        && (accessRecord.status == 404 || accessRecord.status >= 500)
        && exchange.isFromThisMachine();
  }

  private static void number(StringBuilder line, String name, long value) {
    line.append('"').append(name).append("\":").append(value).append(',');
  }

  private static void text(StringBuilder line, String name, String value) {
    if (value.isEmpty()) {
      return;
    }
    line.append('"').append(name).append("\":\"");
    LogText.append(line, value);
    line.append("\",");
  }
}
