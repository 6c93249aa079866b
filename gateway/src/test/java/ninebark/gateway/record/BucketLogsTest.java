package ninebark.gateway.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.gateway.protocol.document.LoggingDocument;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Quota;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import ninebark.metadata.lifecycle.DueAction.Action;
import ninebark.metadata.lifecycle.ExecutedAction;
import org.junit.jupiter.api.Test;

class BucketLogsTest {
  private final AtomicInteger lost = new AtomicInteger();
  private final DeliveryProblems report = new DeliveryProblems(InstantSource.system());
  private final BucketLogs logs = new BucketLogs(lost::addAndGet, report);

  private static Bucket bucket(String account, int number) {
    return new Bucket(
        new BucketId(number),
        new BucketName(account + number),
        new AccountId(account),
        "us-east-1",
        Instant.EPOCH,
        1,
        Versioning.OFF,
        Optional.empty(),
        Quota.NONE,
        Set.of(LoggingDocument.KIND.name()));
  }

  private void add(String account, int bucket, int bytes) {
    logs.putBack(
        new BucketLogs.Batch(
            bucket(account, bucket), LocalDate.EPOCH, Instant.EPOCH, "x".repeat(bytes - 1) + "\n"));
  }

  private void add(Action action, Optional<VersionId> marker) {
    logs.add(
        new ExecutedAction(
            bucket("owner", 1),
            new ObjectKey("a b"),
            action,
            Optional.of(VersionId.NULL),
            marker,
            7,
            Instant.EPOCH));
  }

  @Test
  void the_actions_of_lifecycle_rules_have_the_names_of_s3() {
    add(new Action.ExpireCurrent(), Optional.empty());
    add(new Action.ExpireCurrent(), Optional.of(new VersionId.Numbered(1, 2)));
    add(new Action.Transition("STANDARD_IA", 0), Optional.empty());
    add(new Action.Transition("GLACIER", 0), Optional.empty());
    add(new Action.AbortUpload(), Optional.empty());

    assertThat(logs.take(Instant.EPOCH, Duration.ZERO).getFirst().lines().lines())
        .allMatch(line -> line.contains("] - AmazonS3 ") && line.contains(" a%20b \"-\" - - - 7 "))
        .extracting(line -> line.split(" ", -1)[7])
        .containsExactly(
            "S3.EXPIRE.OBJECT",
            "S3.CREATE.DELETEMARKER",
            "S3.TRANSITION_SIA.OBJECT",
            "S3.TRANSITION.OBJECT",
            "S3.DELETE.UPLOAD");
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
