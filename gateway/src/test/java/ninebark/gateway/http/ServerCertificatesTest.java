package ninebark.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import ninebark.gateway.http.ServerCertificates.PemFiles;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcePEMEncryptorBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Kinds of certificates: with each one HTTPS works, or the start is refused with the reason. */
@Tag("gate")
class ServerCertificatesTest {
  @TempDir Path folder;

  /** Opening them includes a handshake. */
  @ParameterizedTest
  @CsvSource({"Ed25519, 0", "EC, 384", "EC, 521", "RSA, 2048", "RSASSA-PSS, 2048"})
  void https_works_with_each_kind_of_key(String algorithm, int bits) throws Exception {
    var files = create(TestCertificate.pair(algorithm, bits));
    assertThat(ServerCertificates.open(List.of(files)).byHost().map("store.example")).isNotNull();
  }

  private PemFiles create(KeyPair pair) throws Exception {
    var end = Instant.now().plus(1, ChronoUnit.DAYS);
    return TestCertificate.create(folder, "store.example", pair, end);
  }

  @Test
  void clients_on_this_machine_are_sent_to_a_host_of_the_certificate() throws Exception {
    var files = TestCertificate.create(folder, "store.example");
    var certificates = ServerCertificates.open(List.of(files));
    assertThat(certificates.host("127.0.0.1")).isEqualTo("127.0.0.1");
    assertThat(certificates.host("10.0.0.1")).isEqualTo("store.example");
  }

  @Test
  void a_key_in_the_format_of_openssl_is_read_unless_it_has_a_password() throws Exception {
    var pair = TestCertificate.pair("RSA", 2048);
    var files = create(pair);
    var key = pair.getPrivate();
    var plain = new StringWriter();
    try (var writer = new JcaPEMWriter(plain)) {
      writer.writeObject(key);
    }
    assertThat(plain.toString()).startsWith("-----BEGIN RSA PRIVATE KEY-----");
    Files.writeString(files.key(), plain.toString());
    assertThat(ServerCertificates.open(List.of(files)).validUntil()).isNotNull();

    var encrypted = new StringWriter();
    try (var writer = new JcaPEMWriter(encrypted)) {
      writer.writeObject(
          key,
          new JcePEMEncryptorBuilder("AES-128-CBC")
              .setProvider(new BouncyCastleProvider())
              .build("password".toCharArray()));
    }
    Files.writeString(files.key(), encrypted.toString());
    assertThatThrownBy(() -> ServerCertificates.open(List.of(files)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("has a password")
        .hasMessageContaining("openssl pkey");
  }

  @Test
  void the_certificates_of_a_file_may_have_any_order() throws Exception {
    var files = TestCertificate.create(folder, "store.example");
    var other = TestCertificate.create(folder, "authority.example");
    Files.writeString(
        files.certificate(),
        Files.readString(other.certificate()) + Files.readString(files.certificate()));
    assertThat(ServerCertificates.open(List.of(files)).validUntil()).isNotNull();
  }

  @Test
  void an_expired_certificate_is_refused_with_its_end() throws Exception {
    var pair = TestCertificate.pair("EC", 256);
    var end = Instant.now().minus(1, ChronoUnit.DAYS);
    var files = TestCertificate.create(folder, "store.example", pair, end);
    assertThatThrownBy(() -> ServerCertificates.open(List.of(files)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("the certificate expired at ");
  }
}
