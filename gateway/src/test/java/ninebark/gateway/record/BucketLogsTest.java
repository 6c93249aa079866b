package ninebark.gateway.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Quota;
import ninebark.metadata.Versioning;
import org.junit.jupiter.api.Test;

class BucketLogsTest {
  private final AtomicInteger lost = new AtomicInteger();
  private final RefusedDeliveries report = new RefusedDeliveries(InstantSource.system());
  private final BucketLogs logs = new BucketLogs(lost::addAndGet, report);

  private void add(String account, int bucket, int bytes) {
    var logged =
        new Bucket(
            new BucketId(bucket),
            new BucketName(account + bucket),
            new AccountId(account),
            "us-east-1",
            Instant.EPOCH,
            1,
            Versioning.OFF,
            Optional.empty(),
            Quota.NONE,
            Set.of());
    logs.putBack(
        new BucketLogs.Batch(logged, LocalDate.EPOCH, Instant.EPOCH, "x".repeat(bytes - 1) + "\n"));
  }

  @Test
  void the_buckets_of_one_account_drop_only_their_own_lines_and_that_is_reported() {
    for (int bucket = 1; bucket <= 33; bucket++) {
      add("noisy", bucket, 1 << 19);
    }
    add("quiet", 100, 1 << 19);

    assertThat(lost).hasValue(1);
    assertThat(report.recent()).singleElement().asString().contains("noisy33 are missing");
    assertThat(logs.take(Instant.EPOCH, Duration.ZERO))
        .hasSize(33)
        .anyMatch(batch -> batch.bucket().name().value().equals("quiet100"));
    add("noisy", 1, 1 << 19);
    assertThat(lost).hasValue(1);
  }
}
