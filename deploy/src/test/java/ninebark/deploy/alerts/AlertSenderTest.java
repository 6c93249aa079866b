package ninebark.deploy.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import ninebark.deploy.setup.config.ReceiverConfig;
import ninebark.deploy.status.Finding;
import ninebark.gateway.services.admin.AdminJson;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AlertSenderTest {
  private static final Alert ALERT =
      Alert.of(
          Alert.Type.ALERT,
          Finding.Level.CRITICAL,
          "nas",
          Instant.EPOCH,
          "disk\r\nBcc: x",
          "<!all> $(replace) it");
  private static final String TITLE = "Ninebark on nas, CRITICAL: disk Bcc: x";
  private static final String SENT = "sent";

  @TempDir Path folder;
  private Inboxes inboxes;

  @BeforeEach
  void start() throws IOException {
    inboxes = new Inboxes(folder);
  }

  @AfterEach
  void stop() {
    inboxes.close();
  }

  private static String send(Map<String, ?> receiver) {
    return AlertSender.send(AdminJson.read(AdminJson.write(receiver), ReceiverConfig.class), ALERT)
        .orElse(SENT);
  }

  private String mail(String url, String password) {
    return send(
        Map.of(
            "kind",
            "mail",
            "url",
            url,
            "to",
            "me@example.org",
            "user",
            "me",
            "secret",
            password,
            "authority",
            inboxes.authority));
  }

  @Test
  void mail_needs_a_verified_server_and_the_right_password() {
    for (var scheme : List.of("smtp", "smtps")) {
      var url = inboxes.mailUrl(scheme);
      inboxes.passwords.clear();
      assertThat(mail(url.replace("localhost", "127.0.0.1"), Inboxes.PASSWORD))
          .contains("127.0.0.1 found");
      assertThat(send(Map.of("kind", "mail", "url", url, "to", "me@example.org")))
          .contains("unknown authority", "--authority");
      assertThat(inboxes.passwords).isEmpty();
      assertThat(mail(url, "wrong")).contains("535");
      assertThat(mail(url, Inboxes.PASSWORD)).isEqualTo(SENT);
    }
    assertThat(inboxes.mails)
        .hasSize(2)
        .allMatch(mail -> mail.startsWith("me@example.org " + TITLE + "\n" + ALERT.text()));
  }

  @Test
  void mail_is_sent_in_plain_text_only_on_request_and_without_a_password() {
    var url = inboxes.mailUrl("smtp+plain");
    assertThat(mail(url.replace("+plain", ""), Inboxes.PASSWORD)).contains("STARTTLS is required");
    assertThatThrownBy(() -> mail(url, Inboxes.PASSWORD))
        .hasMessageContaining("only sent over TLS");
    assertThat(send(Map.of("kind", "mail", "url", url, "to", "me@example.org"))).isEqualTo(SENT);
    assertThat(inboxes.passwords).isEmpty();
    assertThat(inboxes.mails).hasSize(1);
  }

  @Test
  void a_mail_server_cannot_fill_the_heap() throws Exception {
    try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread.startVirtualThread(
          new FutureTask<>(() -> {
            try (var socket = server.accept()) {
              socket.getOutputStream().write("220-more\r\n".repeat(100_000).getBytes(UTF_8));
              return socket.getInputStream().read();
            }
          }));
      assertThat(mail("smtp://localhost:" + server.getLocalPort(), "word")).contains("do not end");
    }
  }

  @Test
  void no_receiver_reaches_the_metadata_service_of_a_cloud() {
    assertThat(mail("smtp://169.254.169.254", "word")).contains("metadata service");
    for (var kind : List.of("webhook", "ntfy", "slack", "heartbeat")) {
      assertThat(send(Map.of("kind", kind, "url", "http://169.254.169.254/a")))
          .contains("metadata service");
    }
  }

  @Test
  void each_web_service_gets_its_own_form() {
    send(Map.of("kind", "ntfy", "url", inboxes.webUrl("/my-topic"), "secret", "tk_1"));
    send(Map.of("kind", "slack", "url", inboxes.webUrl("/hook")));
    send(Map.of("kind", "heartbeat", "url", inboxes.webUrl("/push?status=up")));
    assertThat(inboxes.requests)
        .map(request -> request.replaceAll("\\s+", " ").replace('"', '\'').strip())
        .containsExactly(
            "POST / [Bearer tk_1] { 'topic' : 'my-topic', 'title' : '%s', 'message' : '%s', 'priority' : 5 }"
                .formatted(TITLE, ALERT.text()),
            "POST /hook [] { 'text' : '*%s*\\n&lt;!all&gt; $(replace) it' }".formatted(TITLE),
            "GET /push?status=up []");
  }

  @Test
  void a_command_gets_the_message_and_none_of_the_servers_variables() {
    var output = folder.resolve("variables");
    assertThat(
            send(
                Map.of(
                    "kind",
                    "command",
                    "command",
                    List.of("sh", "-c", "env >\"$0\"; exit 3", output.toString()))))
        .endsWith("exit code 3");
    assertThat(output)
        .content()
        .contains(
            "ALERT_TYPE=alert",
            "ALERT_LEVEL=critical",
            "ALERT_TITLE=" + TITLE,
            "ALERT_TEXT=" + ALERT.text())
        .matches("((ALERT_\\w+|PATH|HOME|LANG|PWD|SHLVL|_\\w*)=.*\n)+");
  }
}
