package ninebark.gateway.record;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import ninebark.gateway.http.Exchange;
import ninebark.metadata.Content;

/**
 * The running requests that may read objects, and what they read. It may have been deleted since
 * they began. Threads: safe.
 */
public final class RunningReads {
  private static final String COPY_SOURCE = "x-amz-copy-source";

  private sealed interface Read {
    /** The request may look up any object. */
    record Undecided(long beganNanos) implements Read {}

    /** The request looks up nothing further. */
    record Sending(Optional<Content> content) implements Read {}
  }

  private final ConcurrentMap<Exchange, Read> reads = new ConcurrentHashMap<>();

  /** Called before the request looks up anything. Uploads read nothing, and may be long. */
  public void begin(Exchange exchange) {
    if (!exchange.method().equals("PUT") || exchange.headers().has(COPY_SOURCE)) {
      reads.put(exchange, new Read.Undecided(System.nanoTime()));
    }
  }

  /** Called when nothing remains to be done but to send this content. */
  public void send(Exchange exchange, Optional<Content> content) {
    reads.replace(exchange, new Read.Sending(content));
  }

  public void end(Exchange exchange) {
    reads.remove(exchange);
  }

  /**
   * Returns true if a request that began before this moment, by {@link System#nanoTime}, may still
   * look up objects.
   */
  public boolean anyUndecidedSince(long nanos) {
    return reads.values().stream()
        .anyMatch(read -> read instanceof Read.Undecided(long began) && began - nanos <= 0);
  }

  /** Returns the contents that are being sent. */
  public List<Content> sending() {
    return reads.values().stream()
        .flatMap(read ->
            read instanceof Read.Sending(var content)
                ? content.stream()
                : Optional.<Content>empty().stream())
        .toList();
  }
}
