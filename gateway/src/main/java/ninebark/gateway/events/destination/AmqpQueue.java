package ninebark.gateway.events.destination;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.ShutdownSignalException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;

/**
 * A queue of RabbitMQ, or another server that speaks AMQP 0.9.1 and confirms messages. {@code
 * EXCHANGE/KEY} names an exchange and a routing key instead.
 */
final class AmqpQueue implements DestinationClient {
  private static final int TIMEOUT_MILLIS = 5_000;
  private static final int PERSISTENT = 2;

  /** The server only sends confirmations, and events that no queue takes. */
  private static final int MAX_RECEIVED_BYTES = 1 << 20;

  private final String exchange;
  private final String routingKey;
  private final Connection connection;
  private final Channel channel;

  /** Messages that the server has not confirmed, by their numbers in the channel. */
  private final ConcurrentNavigableMap<Long, Sent> unconfirmed = new ConcurrentSkipListMap<>();

  private record Sent(String id, CompletableFuture<String> reply) {}

  AmqpQueue(DestinationConfig config) throws Exception {
    int slash = config.place().indexOf('/');
    exchange = config.place().substring(0, Math.max(0, slash));
    routingKey = config.place().substring(slash + 1);
    boolean isEncrypted = config.scheme().equals("amqps");
    var server = config.server(isEncrypted ? 5671 : 5672);
    var factory = new ConnectionFactory();
    factory.setHost(server.getHost());
    factory.setPort(server.getPort());
    config.path().ifPresent(factory::setVirtualHost);
    config.user().ifPresent(factory::setUsername);
    config.secret().ifPresent(factory::setPassword);
    if (isEncrypted) {
      factory.useSslProtocol(config.tls());
    }
    factory.setConnectionTimeout(TIMEOUT_MILLIS);
    factory.setHandshakeTimeout(TIMEOUT_MILLIS);
    factory.setAutomaticRecoveryEnabled(false);
    factory.setMaxInboundMessageBodySize(MAX_RECEIVED_BYTES);
    connection = factory.newConnection("ninebark");
    channel = connection.createChannel();
    channel.addConfirmListener(
        (number, multiple) -> confirmed(number, multiple, true),
        (number, multiple) -> confirmed(number, multiple, false));
    channel.addReturnListener(
        returned -> refused(returned.getProperties().getMessageId(), returned.getReplyText()));
    channel.addShutdownListener(this::lost);
    var _ = channel.confirmSelect();
  }

  private void confirmed(long number, boolean multiple, boolean isStored) {
    var confirmed =
        multiple
            ? unconfirmed.headMap(number, true)
            : unconfirmed.subMap(number, true, number, true);
    for (var sent : confirmed.values()) {
      var _ =
          isStored
              ? sent.reply().complete("confirmed")
              : sent.reply().completeExceptionally(new IOException("the server refused it"));
    }
    confirmed.clear();
  }

  /** A message that no queue gets is returned before it is confirmed. */
  private void refused(String id, String reason) {
    unconfirmed.values().stream()
        .filter(sent -> sent.id().equals(id))
        .forEach(sent -> sent.reply().completeExceptionally(new IOException(reason)));
  }

  private void lost(ShutdownSignalException reason) {
    unconfirmed.values().forEach(sent -> sent.reply().completeExceptionally(reason));
  }

  @Override
  public String send(String id, String key, byte[] body) throws Exception {
    return publish(id, body).get(2 * TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void sendAll(List<EventMessage> messages) throws Exception {
    var replies = new ArrayList<CompletableFuture<String>>();
    for (var each : messages) {
      replies.add(publish(each.id(), each.body()));
    }
    for (var each : replies) {
      var _ = each.get(2 * TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** Sends a message, and returns the reply that will follow. */
  private CompletableFuture<String> publish(String id, byte[] body) throws IOException {
    var properties =
        new BasicProperties.Builder()
            .messageId(id)
            .contentType("application/json")
            .deliveryMode(PERSISTENT)
            .build();
    var reply = new CompletableFuture<String>();
    synchronized (channel) {
      unconfirmed.put(channel.getNextPublishSeqNo(), new Sent(id, reply));
      channel.basicPublish(exchange, routingKey, true, properties, body);
    }
    return reply;
  }

  @Override
  public boolean isOpen() {
    return channel.isOpen();
  }

  @Override
  public void close() {
    connection.abort(TIMEOUT_MILLIS);
  }
}
