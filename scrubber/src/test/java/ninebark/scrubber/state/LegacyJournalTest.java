package ninebark.scrubber.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.erasure.ShardSet;
import ninebark.metadata.Reports;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.file.DeviceClass;
import org.junit.jupiter.api.Test;

/** Reads a journal that release 0.3.0 has written, with records of each kind. */
class LegacyJournalTest {
  private static final UUID CLUSTER = new UUID(1, 2);

  private static byte[] golden() throws IOException {
    var hex = Files.readString(Path.of("src/test/resources/golden/journal.hex"));
    return HexFormat.of().parseHex(hex.replaceAll("\\s", ""));
  }

  private static StripeKey stripe(int number) {
    return new StripeKey(
        new GroupId(number % 4), new StripeId(1_700_000_000_000L + number, number));
  }

  private static StripeLoss loss(int number) {
    return new StripeLoss(
        stripe(number),
        ShardSet.of(number % 8),
        number % 5 == 0 ? ShardSet.of(8, 200) : ShardSet.EMPTY,
        Instant.ofEpochMilli(1_700_000_100_000L + number));
  }

  private static ScrubProgress progress(int number) {
    var disk = new DiskId(new UUID(3, number % 3));
    var progress = ScrubProgress.first(disk, Instant.ofEpochMilli(1000L + number));
    return switch (number % 4) {
      case 0 -> progress;
      case 1 -> progress.checked(new ShardKey(new GroupId(2), stripe(9).stripe(), 7), 4096, 1);
      case 2 ->
          new ScrubProgress(
              progress.disk(),
              progress.pass(),
              progress.began(),
              progress.ended(),
              progress.previous(),
              Optional.empty(),
              true,
              progress.bytes() + 70,
              progress.shardCount(),
              progress.damageCount() + 2);
      default -> progress.end(Instant.ofEpochMilli(5000)).next(Instant.ofEpochMilli(6000));
    };
  }

  @Test
  void the_last_record_of_each_stripe_and_disk_counts() throws IOException {
    var journal = new LegacyJournal(golden(), CLUSTER);
    assertThat(journal.losses()).containsExactly(loss(0), loss(2), loss(3), loss(4), loss(5));
    assertThat(journal.scrubs()).containsExactly(progress(3), progress(4), progress(5));
  }

  @Test
  void the_journals_of_several_gateways_count_each_failure_once() throws IOException {
    var index = new MemoryIndex();
    for (int gateway = 0; gateway < 3; gateway++) {
      Reports.update(index, new LegacyJournal(golden(), CLUSTER)::mergeHistory);
    }

    var disk = new DiskId(new UUID(3, 2));
    assertThat(Reports.compute(index, FailureHistory::read))
        .contains(
            new FailureHistory(
                new FailureStatistics(Instant.ofEpochMilli(99), 1, 2, 3, 4, 5, 6, 7, 8),
                Map.of(disk, new OfflineDisk(disk, Instant.ofEpochMilli(66), false)),
                Map.of(
                    DeviceClass.HDD,
                    new MeasuredRebuild(DeviceClass.HDD, 44, Duration.ofMillis(33)))));
  }

  @Test
  void a_journal_that_is_cut_or_damaged_at_any_byte_invents_nothing() throws IOException {
    var whole = golden();
    var written = IntStream.range(0, 6).mapToObj(LegacyJournalTest::loss).toList();
    for (int at = 0; at < whole.length; at++) {
      var damaged = whole.clone();
      damaged[at] ^= 0x10;
      assertThat(new LegacyJournal(damaged, CLUSTER).losses()).isSubsetOf(written);
      assertThat(new LegacyJournal(Arrays.copyOf(whole, at), CLUSTER).losses()).isSubsetOf(written);
    }
  }

  @Test
  void the_journal_of_another_cluster_is_ignored() throws IOException {
    assertThat(new LegacyJournal(golden(), new UUID(1, 3)).losses()).isEmpty();
  }
}
