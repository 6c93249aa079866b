package ninebark.deploy.buckets;

import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.TestStore;
import ninebark.metadata.AccountId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

@Tag("gate")
@Tag("split")
class QuotaCommandTest {
  @TempDir Path folder;

  @Test
  void a_quota_is_set_shown_enforced_and_removed() throws Exception {
    try (var store = TestStore.start(folder.resolve("data"), "");
        var s3 = store.client()) {
      var admin = store.admin();
      s3.createBucket(r -> r.bucket("photos"));
      s3.putObject(r -> r.bucket("photos").key("a"), RequestBody.fromBytes(new byte[95_000]));
      assertThat(printed(0, "bucket", "quota", "show", "--admin", admin))
          .contains("No bucket or account has a quota.\n");

      assertThat(
              printed(0, "bucket", "quota", "set", "photos", "--bytes", "100kB", "--admin", admin))
          .containsPattern("bucket photos +92.8 KiB +97.7 KiB +1 +- +95 %");
      assertThatThrownBy(() ->
              s3.putObject(
                  r -> r.bucket("photos").key("b"), RequestBody.fromString("x".repeat(6000))))
          .hasMessageContaining("quota of 100000 bytes");
      assertThat(printed(3, "status", "--admin", admin))
          .contains("bucket photos uses 95 % of its quota", "'ninebark bucket quota show'");
      assertThat(store.pages().page("/metrics").body())
          .contains("ninebark_quota_used_ratio{name=\"photos\",scope=\"bucket\"} 0.95");

      assertThat(printed(0, "bucket", "quota", "remove", "photos", "--admin", admin))
          .contains("photos");
      s3.putObject(r -> r.bucket("photos").key("b"), RequestBody.fromBytes(new byte[6000]));
      var root = new AccountId(s3.listBuckets().owner().id()).number();
      assertThat(
              printed(
                  0,
                  "bucket",
                  "quota",
                  "set",
                  "--account",
                  root,
                  "--objects",
                  "2",
                  "--admin",
                  admin))
          .containsPattern("account " + root + " +98.6 KiB +- +2 +2 +100 %");
      assertThatThrownBy(
              () -> s3.putObject(r -> r.bucket("photos").key("c"), RequestBody.fromString("c")))
          .hasMessageContaining("account that owns the bucket has a quota of 2 objects");
      assertThat(
              printed(0, "bucket", "quota", "rate", "photos", "--requests", "1", "--admin", admin))
          .containsPattern("bucket photos +1 +-");
      try (var impatient = store.clientWithoutRetries()) {
        assertThatThrownBy(
                () -> {
                  for (int i = 0; i < 100; i++) {
                    impatient.listObjectsV2(r -> r.bucket("photos"));
                  }
                })
            .hasMessageContaining("reduce your request rate");
      }
      assertThat(printed(0, "bucket", "quota", "rate", "photos", "--admin", admin))
          .contains("No user");

      assertThat(
              TopCommands.run("bucket", "quota", "set", "none", "--objects", "1", "--admin", admin))
          .isEqualTo(1);
      assertThat(TopCommands.run("bucket", "quota", "set", "photos", "--admin", admin))
          .isEqualTo(2);
    }
  }
}
