package ninebark.gateway.services.minio;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("gate")
class EncryptedBodyTest {
  @ParameterizedTest
  @CsvSource({"0, 0", "1, 1", "2, 16384", "2, 16385", "2, 50000"})
  void a_body_can_be_read_with_the_same_key_only(byte algorithm, int length) {
    var text = new byte[length];
    new Random(length).nextBytes(text);
    var encrypted = EncryptedBody.encrypt("a secret", text, algorithm);
    assertThat(EncryptedBody.decrypt("a secret", encrypted)).contains(text);
    assertThat(EncryptedBody.decrypt("another", encrypted)).isEmpty();
    encrypted[encrypted.length - 1] ^= 1;
    assertThat(EncryptedBody.decrypt("a secret", encrypted)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "Gz2no7R2KFw/6ajxIm39g7A1k10QpOApz06xfDBom20A9PyWI6bJAsRCLRp5Yds7kVak9xfLjW9VpnS4PGxtiB+5vlOX2j6auzOaVKg=",
    "5Kmfyi4qvVMEF8/ZigYNp2XKP5XAsH43VWt/OX466AEB/PMk2+sGwRP5Yx4VyQBJQ3cjNhP7+plx3Q7kTuI2gRNF8xdqcViardygIps="
  })
  void a_body_from_a_client_of_minio_can_be_read(String body) {
    assertThat(EncryptedBody.decrypt("minio123", Base64.getDecoder().decode(body)))
        .contains("{\"status\":\"enabled\"}".getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void a_body_that_is_not_encrypted_is_refused() {
    assertThat(EncryptedBody.decrypt("a secret", new byte[0])).isEmpty();
    assertThat(EncryptedBody.decrypt("a secret", "{}".repeat(100).getBytes(StandardCharsets.UTF_8)))
        .isEmpty();
  }
}
