package ninebark.deploy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.Plaintext;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ArchiveStatus;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.IntelligentTieringAccessTier;
import software.amazon.awssdk.services.s3.model.IntelligentTieringStatus;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.StorageClass;
import software.amazon.awssdk.services.s3.model.Tiering;

/** Moves objects between the access tiers of INTELLIGENT_TIERING, with days of 100 ms. */
@Tag("gate")
@Tag("split")
class TieringTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String BUCKET = "tiered";
  private static final String CONFIG =
      """
      lifecycle: {day-length: 100 ms}
      tiering: {infrequent-after-days: 10, archive-instant-after-days: 40}
      classes:
        STANDARD_IA: {compression: zstd}
        GLACIER: {compression: zstd}
      """;
  private static final String MOVES = "ninebark_lifecycle_actions_total{action=\"change-tier\"";

  @TempDir Path folder;

  private static long moves(TestStore store) throws IOException {
    return store
        .pages()
        .page("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(MOVES))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  private static HeadObjectResponse head(S3Client s3, String key) {
    return s3.headObject(r -> r.bucket(BUCKET).key(key));
  }

  private static byte[] get(S3Client s3, String key) {
    return s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(key)).asByteArray();
  }

  @Test
  void unread_objects_move_to_the_archive_tier_and_a_restore_moves_them_back() throws Exception {
    var bytes = Bodies.text(1, 3 << 20);
    var small = Bodies.of(2, 50_000);
    try (var store = TestStore.start(folder.resolve("data"), CONFIG);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(BUCKET));
      s3.putObject(
          r -> r.bucket(BUCKET).key("large").storageClass(StorageClass.INTELLIGENT_TIERING),
          RequestBody.fromBytes(bytes));
      s3.putObject(
          r -> r.bucket(BUCKET).key("small").storageClass(StorageClass.INTELLIGENT_TIERING),
          RequestBody.fromBytes(small));
      // A worker that stood still moves an object to the last tier at once.
      Await.await(
          TIMEOUT,
          () ->
              moves(store) > 0
                  && !store
                      .pages()
                      .json("/explain/object?bucket=" + BUCKET + "&key=large")
                      .hasNonNull("nextAction"));
      var head = head(s3, "large");
      assertThat(head.storageClass()).isEqualTo(StorageClass.INTELLIGENT_TIERING);
      assertThat(head.archiveStatus()).isNull();
      assertThat(get(s3, "large")).isEqualTo(bytes);

      s3.putBucketIntelligentTieringConfiguration(r ->
          r.bucket(BUCKET)
              .id("cold")
              .intelligentTieringConfiguration(c ->
                  c.id("cold")
                      .status(IntelligentTieringStatus.ENABLED)
                      .tierings(
                          Tiering.builder()
                              .accessTier(IntelligentTieringAccessTier.ARCHIVE_ACCESS)
                              .days(90)
                              .build())));
      Await.await(TIMEOUT, () -> head(s3, "large").archiveStatus() == ArchiveStatus.ARCHIVE_ACCESS);
      assertThatThrownBy(() -> get(s3, "large"))
          .isInstanceOfSatisfying(
              InvalidObjectStateException.class,
              refused -> assertThat(refused.accessTierAsString()).isEqualTo("ARCHIVE_ACCESS"));
      assertThatThrownBy(() ->
              s3.restoreObject(r -> r.bucket(BUCKET).key("large").restoreRequest(w -> w.days(1))))
          .isInstanceOfSatisfying(
              S3Exception.class, refused -> assertThat(refused.statusCode()).isEqualTo(400));
      long before = moves(store);
      s3.restoreObject(r -> r.bucket(BUCKET).key("large").restoreRequest(w -> {}));
      assertThat(get(s3, "large")).isEqualTo(bytes);
      assertThat(get(s3, "small")).as("small objects are never moved").isEqualTo(small);
      Await.await(TIMEOUT, () -> moves(store) > before);
      assertThat(TopCommands.run("lifecycle", "classes", "--admin", store.admin())).isZero();
      assertThat(TopCommands.run("lifecycle", "reencode", "STANDARD_IA", "--admin", store.admin()))
          .isZero();
      assertThat(TopCommands.run("lifecycle", "reencode", "NONE", "--admin", store.admin()))
          .isEqualTo(1);
    }
    Plaintext.assertNone(folder);
  }
}
