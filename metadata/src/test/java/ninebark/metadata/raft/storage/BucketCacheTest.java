package ninebark.metadata.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Quota;
import ninebark.metadata.Versioning;
import org.junit.jupiter.api.Test;

class BucketCacheTest {
  private static final BucketName NAME = new BucketName("photos");

  private final BucketCache known = new BucketCache();
  private final AtomicInteger reads = new AtomicInteger();
  private final Bucket before = bucket(1);
  private final Bucket after = bucket(2);

  private static Bucket bucket(long epoch) {
    return new Bucket(
        new BucketId(7),
        NAME,
        new AccountId("owner"),
        "us-east-1",
        Instant.EPOCH,
        epoch,
        Versioning.OFF,
        Optional.empty(),
        Quota.NONE,
        Set.of());
  }

  private Optional<Bucket> find(Supplier<Optional<Bucket>> rows) {
    return known.find(
        NAME,
        () -> {
          reads.incrementAndGet();
          return rows.get();
        });
  }

  @Test
  void a_bucket_is_read_once_until_a_bucket_changes() {
    assertThat(find(() -> Optional.of(before))).contains(before);
    assertThat(find(() -> Optional.of(before))).contains(before);
    assertThat(reads).hasValue(1);

    known.beginChange();
    assertThat(find(() -> Optional.of(before))).contains(before);
    assertThat(find(() -> Optional.of(after))).as("during the change").contains(after);
    known.endChange();

    assertThat(find(() -> Optional.of(after))).contains(after);
    assertThat(find(() -> Optional.of(after))).contains(after);
    assertThat(reads).hasValue(4);
  }

  @Test
  void a_bucket_read_during_a_change_is_not_cached() {
    assertThat(
            find(() -> {
              known.beginChange();
              known.endChange();
              return Optional.of(before);
            }))
        .contains(before);

    assertThat(find(() -> Optional.of(after))).contains(after);
  }

  @Test
  void a_missing_bucket_is_not_cached() {
    assertThat(find(Optional::empty)).isEmpty();
    assertThat(find(() -> Optional.of(after))).contains(after);
  }
}
