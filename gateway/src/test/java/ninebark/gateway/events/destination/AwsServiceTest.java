package ninebark.gateway.events.destination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import ninebark.gateway.events.feed.ChangeRefusedException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Responses to batches that the servers in {@code BrokersIT} do not give. */
class AwsServiceTest {
  private static final String ACCEPTED =
      "<SendMessageBatchResultEntry><MessageId>m</MessageId></SendMessageBatchResultEntry>";
  private static final List<EventMessage> MESSAGES =
      List.of(
          new EventMessage("1", "a", new byte[] {'A'}),
          new EventMessage("2", "b", new byte[] {'B'}));

  private final List<String> requests = new CopyOnWriteArrayList<>();
  private HttpServer server;
  private Destination queue;

  @BeforeEach
  void open() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.start();
    queue =
        new Destination(
            new DestinationConfig(
                "sqs+http://127.0.0.1:" + server.getAddress().getPort(),
                Optional.of("1/queue"),
                Optional.of("user"),
                Optional.of("secret"),
                Optional.empty(),
                Map.of()));
  }

  @AfterEach
  void close() {
    queue.close();
    server.stop(0);
  }

  private void respond(int status, String body) {
    server.createContext(
        "/",
        exchange -> {
          requests.add(
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          exchange.sendResponseHeaders(status, body.length());
          exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
          exchange.close();
        });
  }

  @Test
  void several_messages_share_one_request() throws Exception {
    respond(200, ACCEPTED + ACCEPTED);

    queue.sendAll(MESSAGES);

    assertThat(requests)
        .singleElement()
        .asString()
        .contains("Action=SendMessageBatch", "Entry.1.MessageBody=A", "Entry.2.MessageBody=B");
  }

  @Test
  void a_batch_is_refused_if_one_of_its_messages_fails() {
    respond(
        200, ACCEPTED + "<BatchResultErrorEntry><Message>busy</Message></BatchResultErrorEntry>");

    assertThatThrownBy(() -> queue.sendAll(MESSAGES))
        .isInstanceOf(ChangeRefusedException.class)
        .hasMessageContaining("busy");
  }

  /** The messages of a refused batch are sent one by one. */
  @Test
  void a_server_without_batches_refuses_them() {
    respond(400, "<Error><Message>unknown action</Message></Error>");

    assertThatThrownBy(() -> queue.sendAll(MESSAGES)).isInstanceOf(ChangeRefusedException.class);
  }
}
