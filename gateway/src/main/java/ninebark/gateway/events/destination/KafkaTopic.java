package ninebark.gateway.events.destination;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * A Kafka topic. The key of a record is that of the object, so the changes of an object are in one
 * partition, in their order.
 */
final class KafkaTopic implements DestinationClient {
  private static final Map<String, Object> DEFAULTS =
      Map.of(
          "acks", "all",
          "enable.idempotence", true,
          "max.block.ms", 10_000,
          "request.timeout.ms", 5_000,
          "delivery.timeout.ms", 10_000,
          "linger.ms", 0,
          "buffer.memory", 4L << 20);

  private final String topic;
  private final Producer<String, byte[]> producer;

  KafkaTopic(DestinationConfig config) throws Exception {
    topic = config.place();
    var settings = new HashMap<>(DEFAULTS);
    settings.put("bootstrap.servers", String.join(",", config.servers()));
    settings.putAll(config.properties());
    producer = LimitedKafkaProducer.open(settings);
  }

  @Override
  public String send(String id, String key, byte[] body) throws Exception {
    var stored = producer.send(new ProducerRecord<>(topic, key, body)).get();
    return "partition %d, offset %d".formatted(stored.partition(), stored.offset());
  }

  @Override
  public void sendAll(List<EventMessage> messages) throws Exception {
    var sent =
        messages.stream()
            .map(each -> producer.send(new ProducerRecord<>(topic, each.key(), each.body())))
            .toList();
    for (var each : sent) {
      var _ = each.get();
    }
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
  }
}
