package ninebark.deploy.security;

import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;

@Tag("gate")
class KeysCommandTest {
  @TempDir Path folder;

  @Test
  void what_a_key_protects_is_shown_before_and_after_its_deletion_is_scheduled() throws Exception {
    try (var store = TestStore.start(folder.resolve("data"), "");
        var s3 = store.client()) {
      var admin = store.admin();
      var key = KeyServiceTest.createKey(store.endpoint());
      s3.createBucket(r -> r.bucket("papers"));
      for (var name : new String[] {"a", "b"}) {
        s3.putObject(
            r ->
                r.bucket("papers")
                    .key(name)
                    .serverSideEncryption(ServerSideEncryption.AWS_KMS)
                    .ssekmsKeyId(key),
            RequestBody.fromString("x".repeat(1024)));
      }
      assertThat(printed(1, "keys", "kms", "delete", key, "--admin", admin))
          .containsPattern(key + " +- +enabled +2 +2.0 KiB");
      assertThat(s3.getObjectAsBytes(r -> r.bucket("papers").key("a")).asByteArray()).hasSize(1024);

      assertThat(printed(0, "keys", "kms", "delete", key, "--days", "7", "--yes", "--admin", admin))
          .contains("destroyed at");
      assertThatThrownBy(() -> s3.getObjectAsBytes(r -> r.bucket("papers").key("a")))
          .isInstanceOf(S3Exception.class)
          .hasMessageContaining("pending deletion");
      Await.await(
          Duration.ofSeconds(60),
          () ->
              store.pages().json("/status").toString().contains("and with it 2 objects (2.0 KiB)"));
    }
  }
}
