package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The sums from which the reclaimer learns what a container needs. */
class ContainerStatsTest {
  /** Returns a container whose records are live, erased, punched, refused or overhead. */
  private static ContainerStats row(long liveBytes, long overheadBytes, long mergedBytes) {
    var tombstones = TombstoneSizes.NONE.plus(Map.of(1, 80L, 2, 80L)).plus(Map.of(2, 80L, 3, 80L));
    long handledBytes = 40_960 + 4_096 + overheadBytes - 320;
    return new ContainerStats(
        ContainerFormat.HEADER_BYTES + liveBytes + 5_000 + handledBytes + 320,
        liveBytes,
        tombstones,
        new ContainerStats.Holes(handledBytes, 40_960, 4_096, mergedBytes));
  }

  @Test
  void forgetting_obsolete_tombstones_changes_neither_the_erased_bytes_nor_the_overhead() {
    var row = row(1_000, 2_000, 0);
    assertThat(row.tombstones().sum(target -> target == 2)).isEqualTo(160);

    for (var each : List.of(row, row.withoutTombstones())) {
      assertThat(each.erasedBytes()).isEqualTo(5_000);
      assertThat(each.overheadBytes()).isEqualTo(2_000);
    }
  }

  @ParameterizedTest
  @CsvSource({"1000, 0, 8192", "1000, 100000, 25000", "12800000, 100000, 100000"})
  void holes_are_merged_when_the_overhead_has_grown_by_two_pages_a_quarter_and_a_percent(
      long liveBytes, long mergedBytes, long toleratedBytes) {
    assertThat(row(liveBytes, mergedBytes + toleratedBytes, mergedBytes).needsMerging()).isFalse();
    assertThat(row(liveBytes, mergedBytes + toleratedBytes + 1, mergedBytes).needsMerging())
        .isTrue();
  }
}
