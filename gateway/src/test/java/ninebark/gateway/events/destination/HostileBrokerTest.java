package ninebark.gateway.events.destination;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Brokers that announce or send huge responses, and honest ones that must not be affected. */
@Tag("gate")
@Timeout(60)
class HostileBrokerTest {
  /** Beyond all limits and the buffers of sockets, but harmless for the heap of the test. */
  private static final int HUGE = 32 << 20;

  private static final byte[] EVENT = "{}".getBytes(ISO_8859_1);

  private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

  /** True if the client has read a whole flood; false if it has closed the connection before. */
  private final CompletableFuture<Boolean> tookAll = new CompletableFuture<>();

  HostileBrokerTest() throws IOException {}

  private interface Broker {
    void talk(DataInputStream in, DataOutputStream out) throws IOException;
  }

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  private Destination destination(String scheme, Map<String, String> properties, Broker broker) {
    Thread.startVirtualThread(() -> {
      try {
        while (true) {
          var socket = server.accept();
          Thread.startVirtualThread(() -> serve(socket, broker));
        }
      } catch (IOException _) {
        // The test has ended.
      }
    });
    return new Destination(
        new DestinationConfig(
            scheme + "://127.0.0.1:" + server.getLocalPort(),
            Optional.of("t"),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            properties));
  }

  private static void serve(Socket socket, Broker broker) {
    try (socket) {
      socket.setTcpNoDelay(true);
      broker.talk(
          new DataInputStream(socket.getInputStream()),
          new DataOutputStream(socket.getOutputStream()));
    } catch (IOException _) {
      // The client has closed the connection.
    }
  }

  /** Sends a head, and then a text again and again. */
  private void flood(OutputStream out, String head, String repeated) {
    var chunk = repeated.repeat((1 << 16) / repeated.length()).getBytes(ISO_8859_1);
    try {
      write(out, head);
      for (int sent = 0; sent < HUGE - 2 * chunk.length; sent += chunk.length) {
        out.write(chunk);
      }
      tookAll.complete(true);
    } catch (IOException closed) {
      tookAll.complete(false);
    }
  }

  private void assertCutOff(Destination destination) throws Exception {
    try (destination) {
      var sender =
          Thread.startVirtualThread(() -> {
            try {
              destination.send("id", "key", EVENT);
            } catch (IOException | InterruptedException _) {
              // Expected. Some libraries retry until their timeout.
            }
          });
      boolean isRead = tookAll.get();
      sender.interrupt();
      assertThat(isRead).as("the client has read the huge response").isFalse();
    }
  }

  private static void write(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(ISO_8859_1));
  }

  private static String hex(String digits) {
    return new String(HexFormat.of().parseHex(digits), ISO_8859_1);
  }

  private static String line(DataInputStream in) throws IOException {
    var line = new StringBuilder();
    for (int next = in.readUnsignedByte(); next != '\n'; next = in.readUnsignedByte()) {
      line.append((char) next);
    }
    return line.toString().strip();
  }

  private static Map<String, String> kafkaProperties(String protocol) {
    return Map.of(
        "security.protocol",
        protocol,
        "max.block.ms",
        "40000",
        "sasl.mechanism",
        "PLAIN",
        "sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=u password=p;");
  }

  @ParameterizedTest
  @ValueSource(strings = {"PLAINTEXT", "SASL_PLAINTEXT"})
  void a_huge_response_of_kafka_ends_the_connection(String protocol) throws Exception {
    assertCutOff(
        destination(
            "kafka", kafkaProperties(protocol), (_, out) -> flood(out, hex("02000000"), "x")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"PLAINTEXT", "SASL_PLAINTEXT"})
  void an_honest_kafka_gets_events(String protocol) throws Exception {
    try (var kafka = destination("kafka", kafkaProperties(protocol), this::kafka)) {
      assertThat(kafka.send("id", "key", EVENT)).isEqualTo("partition 0, offset 7");
    }
  }

  private void kafka(DataInputStream in, DataOutputStream out) throws IOException {
    while (true) {
      var request = RequestHeader.parse(ByteBuffer.wrap(in.readNBytes(in.readInt())));
      var header = request.toResponseHeader();
      var response =
          RequestUtils.serialize(
              header.data(),
              header.headerVersion(),
              kafkaResponse(request.apiKey()),
              request.apiVersion());
      out.writeInt(response.remaining());
      out.write(response.array(), response.position(), response.remaining());
    }
  }

  private ApiMessage kafkaResponse(ApiKeys request) {
    return switch (request) {
      case API_VERSIONS -> {
        var versions = new ApiVersionsResponseData();
        for (var key :
            List.of(
                ApiKeys.API_VERSIONS,
                ApiKeys.SASL_HANDSHAKE,
                ApiKeys.SASL_AUTHENTICATE,
                ApiKeys.METADATA,
                ApiKeys.INIT_PRODUCER_ID,
                ApiKeys.PRODUCE)) {
          // Later versions name topics by their ids.
          var version = ApiVersionsResponse.toApiVersion(key);
          versions.apiKeys().add(version.setMaxVersion((short) Math.min(9, version.maxVersion())));
        }
        yield versions;
      }
      case SASL_HANDSHAKE -> new SaslHandshakeResponseData().setMechanisms(List.of("PLAIN"));
      case SASL_AUTHENTICATE -> new SaslAuthenticateResponseData();
      case INIT_PRODUCER_ID -> new InitProducerIdResponseData().setProducerId(1);
      case METADATA -> {
        var metadata = new MetadataResponseData();
        metadata
            .brokers()
            .add(
                new MetadataResponseData.MetadataResponseBroker()
                    .setHost("127.0.0.1")
                    .setPort(server.getLocalPort()));
        metadata
            .topics()
            .add(
                new MetadataResponseData.MetadataResponseTopic()
                    .setName("t")
                    .setPartitions(List.of(new MetadataResponseData.MetadataResponsePartition())));
        yield metadata;
      }
      case PRODUCE -> {
        var produced = new ProduceResponseData();
        produced
            .responses()
            .add(
                new ProduceResponseData.TopicProduceResponse()
                    .setName("t")
                    .setPartitionResponses(
                        List.of(
                            new ProduceResponseData.PartitionProduceResponse().setBaseOffset(7))));
        yield produced;
      }
      default -> throw new AssertionError(request);
    };
  }

  @Test
  void an_endless_greeting_of_nats_ends_the_connection() throws Exception {
    assertCutOff(destination("nats", Map.of(), (_, out) -> flood(out, "INFO ", "x")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-ERR ", "MSG a 1 33554432\r\n", "hmsg\ta 1 b 33554432 33554433 1\r\n"})
  void a_huge_message_of_nats_ends_the_connection(String head) throws Exception {
    var filler = head.endsWith("\n") ? "x\r\n" : "x\n";
    assertCutOff(destination("nats", Map.of(), nats((_, out) -> flood(out, head, filler))));
  }

  @Test
  void an_honest_nats_gets_events() throws Exception {
    try (var nats = destination("nats", Map.of(), nats((_, _) -> {}))) {
      assertThat(nats.send("id", "key", EVENT)).isEqualTo("stream s, sequence 1234567");
    }
  }

  private static Broker nats(Broker beforeAcknowledgement) {
    return (in, out) -> {
      write(
          out,
          "INFO {\"server_id\":\"a\",\"version\":\"2.11.0\",\"proto\":1,\"headers\":true,"
              + "\"jetstream\":true,\"max_payload\":1048576} \r\n");
      var subscription = "";
      while (true) {
        var fields = line(in).split(" +", -1);
        switch (fields[0]) {
          case "PING" -> write(out, "PONG\r\n");
          case "SUB" -> subscription = fields[fields.length - 1];
          case "HPUB" -> {
            beforeAcknowledgement.talk(in, out);
            var reply = "{\"stream\":\"s\", \"seq\":1234567}";
            write(
                out,
                "MSG %s %s %d\r\n%s\r\n".formatted(fields[2], subscription, reply.length(), reply));
          }
          default -> {}
        }
      }
    };
  }

  @ParameterizedTest
  @ValueSource(strings = {"2080808010", "200200003080808010"})
  void a_huge_packet_of_mqtt_ends_the_connection(String head) throws Exception {
    assertCutOff(
        destination(
            "mqtt",
            Map.of(),
            (in, out) -> {
              in.readByte();
              flood(out, hex(head), "x");
            }));
  }

  @Test
  void an_honest_mqtt_server_gets_events() throws Exception {
    Broker broker =
        (in, out) -> {
          while (true) {
            int type = in.readUnsignedByte() >> 4;
            var packet = new String(in.readNBytes(in.readUnsignedByte()), ISO_8859_1);
            // A PUBACK has the id that follows the topic.
            write(out, type == 1 ? hex("20020000") : hex("4002") + packet.substring(3, 5));
          }
        };
    try (var mqtt = destination("mqtt", Map.of(), broker)) {
      assertThat(mqtt.send("1", "key", EVENT)).isEqualTo("acknowledged");
      assertThat(mqtt.send("2", "key", EVENT)).isEqualTo("acknowledged");
    }
  }

  /** Jedis takes any character for a digit: {@code N} is 30. */
  @ParameterizedTest
  @ValueSource(strings = {"+", "$33554432\r\n", "$N999999\r\n", "*9999999\r\n"})
  void a_huge_reply_of_redis_ends_the_connection(String head) throws Exception {
    var filler = head.startsWith("*") ? "+" + "x".repeat(999) + "\r\n" : "x";
    assertCutOff(destination("redis", Map.of(), redis((_, out) -> flood(out, head, filler))));
  }

  @Test
  void an_honest_redis_gets_more_events_than_one_reply_could_acknowledge() throws Exception {
    var broker = redis((_, out) -> write(out, "$15\r\n1798315200000-0\r\n"));
    try (var redis = destination("redis", Map.of(), broker)) {
      for (int i = 0; i < 1100; i++) {
        assertThat(redis.send("id", "key", EVENT)).isEqualTo("added to the stream");
      }
    }
  }

  private static Broker redis(Broker onEntry) {
    return (in, out) -> {
      while (true) {
        switch (line(in)) {
          case "HELLO" ->
              write(
                  out,
                  "%4\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$5\r\n8.0.0\r\n"
                      + "$5\r\nproto\r\n:3\r\n$7\r\nmodules\r\n*1\r\n%1\r\n$4\r\nargs\r\n*0\r\n");
          case "CLIENT" -> write(out, "-ERR unknown subcommand\r\n");
          case "{}" -> onEntry.talk(in, out);
          default -> {}
        }
      }
    };
  }

  @Test
  void a_huge_first_frame_of_amqp_ends_the_connection() throws Exception {
    assertCutOff(destination("amqp", Map.of(), (_, out) -> flood(out, hex("01000002000000"), "x")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"00000000", "7fff0000", "ffffffff"})
  void an_amqp_server_cannot_negotiate_huge_frames(String frameMax) throws Exception {
    Broker broker =
        (in, out) -> {
          in.skipNBytes(8);
          // Connection.Start with the mechanism PLAIN, then Connection.Tune.
          write(out, hex("01000000000017000a000a00090000000000000005504c41494e00000000ce"));
          skipFrame(in);
          write(out, hex("0100000000000c000a001e0000" + frameMax + "0000ce"));
          skipFrame(in);
          skipFrame(in);
          flood(out, hex("01000002000000"), "x");
        };
    assertCutOff(destination("amqp", Map.of(), broker));
  }

  private static void skipFrame(DataInputStream in) throws IOException {
    in.skipNBytes(3);
    in.skipNBytes(in.readInt() + 1L);
  }
}
