package ninebark.metadata.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.Random;
import ninebark.metadata.BucketId;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.Query;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.SplitReason;
import org.junit.jupiter.api.Test;

class PartitionLoadTest {
  private static final BucketId BUCKET = new BucketId(7);

  private final PartitionLoad load = new PartitionLoad();

  private static KeyPosition key(int number) {
    return new KeyPosition(BUCKET, new ObjectKey("key-%03d".formatted(number)));
  }

  private void read(int number) {
    load.add(new Query.HeadObject(BUCKET, key(number).key()), Optional.empty());
  }

  private SplitReason reason() {
    long requests = 60L * SplitLimits.DEFAULT.maxRequestsPerSecond() + 1;
    return SplitReason.of(
        new PartitionUse(
            PartitionUse.Voters.alone("r1"),
            1,
            1,
            requests,
            load.hottest(),
            true,
            Optional.empty()),
        SplitLimits.DEFAULT);
  }

  @Test
  void a_split_halves_the_requests_and_not_the_keys() {
    var random = new Random(1);
    for (int i = 0; i < 40_000; i++) {
      // Keys from 900 on have nine tenths of the requests.
      read(random.nextInt(10) == 0 ? random.nextInt(900) : 900 + random.nextInt(100));
    }
    assertThat(load.middle()).isPresent();
    assertThat(load.middle().get()).isBetween(key(920), key(965));
    assertThat(load.hottest()).isEmpty();
    assertThat(load.requestsPerMinute()).isGreaterThan(30_000);
    assertThat(reason()).isEqualTo(SplitReason.LOAD);
  }

  @Test
  void a_hot_key_is_named_and_not_a_reason_to_split() {
    var random = new Random(1);
    for (int i = 0; i < 40_000; i++) {
      read(random.nextInt(10) < 7 ? 5 : random.nextInt(100));
    }
    var hottest = load.hottest().orElseThrow();
    assertThat(hottest.position()).isEqualTo(key(5));
    assertThat(hottest.percent()).isBetween(60, 80);
    assertThat(reason()).isEqualTo(SplitReason.HOT_KEY);
  }

  @Test
  void requests_to_a_single_key_have_no_middle() {
    for (int i = 0; i < 1000; i++) {
      read(5);
    }
    assertThat(load.middle()).isEmpty();
  }
}
