package ninebark.gateway.events.destination;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import ninebark.storagenode.failure.Failures;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.internals.ProducerInterceptors;
import org.apache.kafka.clients.producer.internals.ProducerMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelMetadataRegistry;
import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.SaslChannelBuilder;
import org.apache.kafka.common.network.TransportLayer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;

/**
 * Opens Kafka's producer with a limit on the size of responses. The library has no setting for it,
 * so this class sets private fields. If a release lacks one of them, no broker is read from.
 */
final class LimitedKafkaProducer {
  /** Enough for the metadata of a topic with 10,000 partitions. */
  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  private static final String UNSUPPORTED =
      "Kafka's client library: found another release, expected one whose responses can be limited";

  private LimitedKafkaProducer() {}

  static Producer<String, byte[]> open(Map<String, Object> settings) throws IOException {
    var clock = new HeldClock(Thread.currentThread(), new CompletableFuture<>());
    var producer = create(settings, clock);
    try {
      var selector = get(get(get(producer, "sender"), "client"), "selector");
      var channels = (ChannelBuilder) get(selector, "channelBuilder");
      set(selector, "channelBuilder", new LimitedChannels(channels));
      clock.released().complete(true);
      return producer;
    } catch (RuntimeException changed) {
      clock.released().complete(false);
      producer.close(Duration.ZERO);
      throw new IOException(UNSUPPORTED, changed);
    }
  }

  /** Calls the constructor behind the public ones, which alone takes a clock. */
  @SuppressWarnings("unchecked")
  private static Producer<String, byte[]> create(Map<String, Object> settings, Time clock)
      throws IOException {
    var all = new HashMap<>(settings);
    all.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, StringSerializer.class);
    all.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
    try {
      var constructor =
          KafkaProducer.class.getDeclaredConstructor(
              ProducerConfig.class,
              Serializer.class,
              Serializer.class,
              ProducerMetadata.class,
              KafkaClient.class,
              ProducerInterceptors.class,
              ApiVersions.class,
              Time.class);
      constructor.setAccessible(true);
      return constructor.newInstance(
          new ProducerConfig(all), null, null, null, null, null, new ApiVersions(), clock);
    } catch (InvocationTargetException failed) {
      throw new IOException(Failures.describe(failed.getCause()), failed);
    } catch (ReflectiveOperationException changed) {
      throw new IOException(UNSUPPORTED, changed);
    }
  }

  /**
   * Holds back the producer's thread until the limit is set. The constructor starts that thread,
   * which reads the time before it connects.
   *
   * @param released false if the limit could not be set
   */
  private record HeldClock(Thread opener, CompletableFuture<Boolean> released) implements Time {
    @Override
    public long milliseconds() {
      if (!Thread.currentThread().equals(opener) && !released.join()) {
        throw new KafkaException(UNSUPPORTED);
      }
      return SYSTEM.milliseconds();
    }

    @Override
    public long nanoseconds() {
      return SYSTEM.nanoseconds();
    }

    @Override
    public void sleep(long millis) {
      SYSTEM.sleep(millis);
    }
  }

  private record LimitedChannels(ChannelBuilder channels) implements ChannelBuilder {
    @Override
    public KafkaChannel buildChannel(
        String id,
        SelectionKey key,
        int unlimited,
        MemoryPool pool,
        ChannelMetadataRegistry registry) {
      var channel = channels.buildChannel(id, key, MAX_RESPONSE_BYTES, pool, registry);
      if (channels instanceof SaslChannelBuilder) {
        limitLogin(get(channel, "authenticator"));
        // A broker can demand further logins on the same connection.
        var logins = (Supplier<?>) get(channel, "authenticatorCreator");
        Supplier<?> limited = () -> limitLogin(logins.get());
        set(channel, "authenticatorCreator", limited);
      }
      return channel;
    }

    @Override
    public void configure(Map<String, ?> settings) {
      channels.configure(settings);
    }

    @Override
    public void close() {
      channels.close();
    }
  }

  /**
   * Limits the responses to a login by SASL, which ignores the limit of its channel. The login
   * reads the length of each response into a buffer of four bytes.
   */
  private static Object limitLogin(Object authenticator) {
    var transport = get(authenticator, "transportLayer");
    var limited =
        Proxy.newProxyInstance(
            TransportLayer.class.getClassLoader(),
            new Class<?>[] {TransportLayer.class},
            (_, method, arguments) -> {
              Object result;
              try {
                result = method.invoke(transport, arguments);
              } catch (InvocationTargetException failed) {
                throw failed.getCause();
              }
              if (method.getName().equals("read")
                  && arguments[0] instanceof ByteBuffer length
                  && length.capacity() == Integer.BYTES
                  && !length.hasRemaining()
                  && length.getInt(0) > MAX_RESPONSE_BYTES) {
                throw new IOException(
                    "response of the server: found %d bytes, expected at most 1 MiB"
                        .formatted(length.getInt(0)));
              }
              return result;
            });
    set(authenticator, "transportLayer", limited);
    return authenticator;
  }

  private static Object get(Object owner, String name) {
    try {
      return field(owner, name).get(owner);
    } catch (ReflectiveOperationException changed) {
      throw new KafkaException(UNSUPPORTED, changed);
    }
  }

  private static void set(Object owner, String name, Object value) {
    try {
      field(owner, name).set(owner, value);
    } catch (ReflectiveOperationException changed) {
      throw new KafkaException(UNSUPPORTED, changed);
    }
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    var field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
