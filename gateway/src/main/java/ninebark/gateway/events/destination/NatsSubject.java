package ninebark.gateway.events.destination;

import io.nats.client.Connection;
import io.nats.client.ErrorListener;
import io.nats.client.JetStream;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.nats.client.PublishOptions;
import io.nats.client.impl.SocketDataPortWithWriteTimeout;
import io.nats.client.support.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import ninebark.storagenode.failure.Failures;

/**
 * A subject of NATS that a stream of JetStream stores. The stream drops a message that arrives
 * again soon, by its id.
 */
final class NatsSubject implements DestinationClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final String subject;
  private final Connection connection;
  private final JetStream stream;

  NatsSubject(DestinationConfig config) throws Exception {
    subject = config.place();
    var servers =
        config.servers().stream()
            .map(server -> config.scheme() + "://" + server)
            .toArray(String[]::new);
    var options = new Options.Builder().servers(servers).connectionTimeout(TIMEOUT).noReconnect();
    // Failures are reported by the method that sends. Otherwise the library prints them, too.
    options.errorListener(new ErrorListener() {});
    options.dataPortType(LimitedPort.class.getName());
    if (config.scheme().equals("tls")) {
      options.sslContext(config.tls());
    }
    if (config.user().isPresent()) {
      options.userInfo(config.user().get(), config.secret().orElseThrow());
    } else {
      config.secret().ifPresent(token -> options.token(token.toCharArray()));
    }
    connection = Nats.connect(options.build());
    stream = connection.jetStream();
  }

  @Override
  public String send(String id, String key, byte[] body) throws Exception {
    try {
      var stored =
          stream.publish(
              subject, body, PublishOptions.builder().messageId(id).streamTimeout(TIMEOUT).build());
      return "stream %s, sequence %d".formatted(stored.getStream(), stored.getSeqno());
    } catch (IOException failure) {
      throw explained(failure);
    }
  }

  @Override
  public void sendAll(List<EventMessage> messages) throws Exception {
    var sent =
        messages.stream()
            .map(each ->
                stream.publishAsync(
                    subject, each.body(), PublishOptions.builder().messageId(each.id()).build()))
            .toList();
    for (var each : sent) {
      try {
        var _ = each.get(2 * TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      } catch (ExecutionException failure) {
        throw explained(failure);
      }
    }
  }

  /** Returns a failure that names its cause, if no stream stores the subject. */
  private Exception explained(Exception failure) {
    return Failures.describe(failure).contains(Status.NO_RESPONDERS_TEXT)
        ? new IOException("no stream of JetStream stores the subject " + subject, failure)
        : failure;
  }

  @Override
  public boolean isOpen() {
    return connection.getStatus() == Connection.Status.CONNECTED;
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  /** The library's default connection, with a limit. Public, because the library creates it. */
  public static final class LimitedPort extends SocketDataPortWithWriteTimeout {
    private final ResponseLimit limit = new ResponseLimit.Nats();

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      int count = super.read(bytes, offset, length);
      limit.check(bytes, offset, count);
      return count;
    }
  }
}
