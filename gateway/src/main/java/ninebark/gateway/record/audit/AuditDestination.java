package ninebark.gateway.record.audit;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import ninebark.gateway.client.LocalClient;
import ninebark.gateway.http.client.AddressRule;
import ninebark.gateway.http.client.WebClient;

/** A place that receives a copy of the audit log. */
public sealed interface AuditDestination {
  Duration TIMEOUT = Duration.ofSeconds(30);

  /** Returns the key of the configuration that names it. */
  String kind();

  /**
   * Sends lines. Returns when they are durable there.
   *
   * @param copy the time when the copy began
   * @param firstLine number of the first line
   */
  void send(Instant copy, long firstLine, byte[] lines) throws IOException, InterruptedException;

  /**
   * A bucket of this store. Its objects have the names of the log's files, so that the same command
   * verifies them.
   *
   * @param process whose log it is
   */
  record Bucket(LocalClient client, String name, String process) implements AuditDestination {
    @Override
    public String kind() {
      return "bucket";
    }

    @Override
    public void send(Instant copy, long firstLine, byte[] lines) throws IOException {
      var folder = process + "/" + copy.toString().replace(":", "");
      client.put(name, folder + "/" + AuditFiles.name(firstLine), lines, TIMEOUT);
    }

    @Override
    public String toString() {
      return "bucket " + name;
    }
  }

  /** A log collector that accepts JSON lines by POST. */
  record Webhook(WebClient client, URI address, Optional<String> authorization)
      implements AuditDestination {
    private static final int MAX_RESPONSE_BYTES = 1 << 20;

    public Webhook(URI address, Optional<String> authorization) {
      this(
          new WebClient(AddressRule.DECLARED, Optional.empty(), TIMEOUT, MAX_RESPONSE_BYTES),
          address,
          authorization);
    }

    @Override
    public String kind() {
      return "webhook";
    }

    @Override
    public void send(Instant copy, long firstLine, byte[] lines)
        throws IOException, InterruptedException {
      var request =
          HttpRequest.newBuilder(address)
              .header("content-type", "application/x-ndjson")
              .POST(HttpRequest.BodyPublishers.ofByteArray(lines));
      authorization.ifPresent(value -> request.header("authorization", value));
      int status =
          client.send(request, TIMEOUT, HttpResponse.BodyHandlers.discarding()).statusCode();
      if (status / 100 != 2) {
        throw new IOException("responded with status " + status);
      }
    }

    /** Returns the host only, because the rest of an address may be secret. */
    @Override
    public String toString() {
      return "webhook " + address.getHost();
    }
  }
}
