package ninebark.gateway.events.destination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import ninebark.gateway.http.TestCertificate;
import ninebark.storagenode.trust.AuthorityTrust;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DestinationConfigTest {
  @TempDir Path folder;

  private static DestinationConfig config(String url, String topic, String user, String secret) {
    return new DestinationConfig(
        url, given(topic), given(user), given(secret), Optional.empty(), Map.of());
  }

  private static Optional<String> given(String text) {
    return Optional.of(text).filter(value -> !value.equals("-"));
  }

  @ParameterizedTest
  @CsvSource({
    "https://example.org/events?key=1, -, -, key, webhook",
    "'kafka://a:1,b:2', t, -, -, kafka",
    "tls://a, t, -, token, nats",
    "amqps://a:1/vhost, t, u, p, amqp",
    "mqtt://a, a/b, -, -, mqtt",
    "rediss://[::1]:7, t, -, p, redis",
    "sqs+https://sqs.eu-west-1.amazonaws.com, 1/q.fifo, u, p, sqs",
    "sns+http://a, arn:aws:sns:eu-west-1:1:t, u, p, sns",
  })
  void the_scheme_says_which_kind_of_server_it_is(
      String url, String topic, String user, String secret, String kind) {
    assertThat(config(url, topic, user, secret).kind().label()).isEqualTo(kind);
  }

  @ParameterizedTest
  @CsvSource({
    "ftp://a, -, -, -, url: found another address",
    "amqp://user:s3cret@a, t, -, -, url: found another address",
    "https:///path, -, -, -, url: found another address",
    "nats://a, -, -, -, topic: found nothing",
    "https://a, t, -, -, topic: has no effect",
    "redis://a/2, t, -, -, 'url, path: has no effect'",
    "mqtt://a, t, u, -, secret: found nothing",
    "sqs+https://a, t, -, -, user: found nothing",
  })
  void a_declaration_that_would_not_work_is_refused(
      String url, String topic, String user, String secret, String message) {
    assertThatThrownBy(() -> config(url, topic, user, secret))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith(message)
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void a_web_server_knows_only_its_own_properties() {
    assertThatThrownBy(() -> webhook(Map.of("authorization", "bearer")))
        .hasMessageStartingWith("secret: found none");
    assertThat(webhook(Map.of("max-records", "100")).maxRecords()).isEqualTo(100);
    assertThatThrownBy(() -> webhook(Map.of("max-records", "0")))
        .hasMessageStartingWith("properties: found");
    assertThatThrownBy(() -> webhook(Map.of("acks", "all")))
        .hasMessageStartingWith("properties: found");
  }

  private static DestinationConfig webhook(Map<String, String> properties) {
    return new DestinationConfig(
        "https://a",
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        properties);
  }

  @Test
  void secrets_are_in_no_message() {
    assertThat(config("amqp://a", "t", "u", "s3cret").toString())
        .isEqualTo("DestinationConfig[amqp://a t]");
  }

  /** Some client libraries do not ask Java to compare the names. */
  @Test
  @Tag("gate")
  void a_certificate_for_another_host_is_refused() throws Exception {
    assertThat(isAccepted("localhost")).isTrue();
    assertThat(isAccepted("other.example")).isFalse();
  }

  /** Connects to localhost as client libraries do, without any parameters. */
  private boolean isAccepted(String certificateHost) throws Exception {
    var files = TestCertificate.create(folder, certificateHost);
    var config =
        new DestinationConfig(
            "amqps://localhost",
            Optional.of("t"),
            Optional.empty(),
            Optional.empty(),
            AuthorityTrust.text(Optional.of(files.certificate())),
            Map.of());
    try (var server =
        server(folder.resolve(certificateHost + ".p12"))
            .getServerSocketFactory()
            .createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread.ofVirtual()
          .start(() -> {
            try (var socket = server.accept()) {
              var _ = socket.getInputStream().read();
            } catch (IOException refused) {
              // The client ends the connection.
            }
          });
      try (var socket =
          (SSLSocket)
              config.tls().getSocketFactory().createSocket("localhost", server.getLocalPort())) {
        socket.startHandshake();
        return true;
      } catch (SSLException refused) {
        return false;
      }
    }
  }

  /** Returns the TLS of a server with the key of a store. */
  static SSLContext server(Path store) throws Exception {
    var password = "password".toCharArray();
    var keys = KeyStore.getInstance("PKCS12");
    try (var in = Files.newInputStream(store)) {
      keys.load(in, password);
    }
    var factory = KeyManagerFactory.getInstance("PKIX");
    factory.init(keys, password);
    var context = SSLContext.getInstance("TLS");
    context.init(factory.getKeyManagers(), null, null);
    return context;
  }

  private static DestinationConfig kafka(String property, String value) {
    return new DestinationConfig(
        "kafka://a:1",
        Optional.of("t"),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Map.of(property, value));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          config.providers | s3cret
          client.id | ${file:s3cret}
          interceptor.classes | s3cret
          metric.reporters | s3cret
          bootstrap.servers | s3cret:1
          acks | 0
          ssl.keystore.location | /etc/s3cret
          sasl.mechanism | OAUTHBEARER
          sasl.oauthbearer.token.endpoint.url | file:/s3cret
          sasl.jaas.config | com.sun.security.auth.module.JndiLoginModule required user.provider.url="ldap://s3cret";
          sasl.jaas.config | org.apache.kafka.common.security.plain.PlainLoginModule required password="s3cret"; a.B required;
          """)
  void kafka_gets_no_property_that_reads_files_loads_classes_or_loses_events(
      String name, String value) {
    assertThatThrownBy(() -> kafka(name, value))
        .hasMessageStartingWith("properties: found")
        .hasMessageContaining(name)
        .hasMessageNotContaining("s3cret");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          security.protocol | SASL_SSL
          sasl.jaas.config | org.apache.kafka.common.security.scram.ScramLoginModule required username="a" password="b;\\"c";
          ssl.truststore.certificates | -----BEGIN CERTIFICATE----- AAAA -----END CERTIFICATE-----
          compression.type | zstd
          """)
  void kafka_gets_the_properties_for_tls_and_passwords(String name, String value) {
    assertThat(kafka(name, value).properties()).containsEntry(name, value);
  }

  @ParameterizedTest
  @CsvSource({
    "http://169.254.169.254/latest, -",
    "'kafka://127.0.0.1:1,169.254.169.254:80', t",
    "redis://[fd00:ec2::254]:80, t"
  })
  void no_destination_reaches_the_metadata_service_of_a_cloud(String url, String topic) {
    try (var destination = new Destination(config(url, topic, "-", "-"))) {
      assertThatThrownBy(() -> destination.send("id", "key", new byte[0]))
          .hasMessageContaining("metadata service");
    }
  }

  @Test
  void an_authority_that_is_no_small_file_is_refused() throws IOException {
    var large = Files.write(folder.resolve("large"), new byte[5 << 20]);
    var config =
        new DestinationConfig(
            "https://a",
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(large.toString()),
            Map.of());
    assertThatThrownBy(config::tls).hasMessageContaining("up to 4 MiB");
  }
}
