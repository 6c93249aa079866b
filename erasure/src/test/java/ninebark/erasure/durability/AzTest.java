package ninebark.erasure.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AzTest {
  @ParameterizedTest(name = "RS({0},{1}) needs {2} AZs for one of them, {3} for one and a node")
  @CsvSource({"6, 2, 4, 8", "10, 4, 4, 5", "12, 4, 4, 6", "17, 3, 7, 10"})
  void fewest_azs_of_the_popular_codes(int k, int m, int one, int oneAndNode) {
    assertThat(fewestAzs(k, m, 0)).isEqualTo(one);
    assertThat(fewestAzs(k, m, 1)).isEqualTo(oneAndNode);
  }

  private static int fewestAzs(int k, int m, int spare) {
    return IntStream.iterate(1, azs -> azs + 1)
        .filter(azs ->
            AzLayout.even(Redundancy.rs(k, m), azs).remainingRedundancyWithoutWorst() >= spare)
        .findFirst()
        .getAsInt();
  }

  @ParameterizedTest(name = "{0} over {1} AZs holds at most {2} in one; survives: {3}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          rs:4,2  | 2 | 3 | false
          rs:4,2  | 3 | 2 | true
          rs:6,2  | 3 | 3 | false
          rs:6,2  | 4 | 2 | true
          rs:6,3  | 2 | 5 | false
          rs:6,3  | 3 | 3 | true
          rs:8,4  | 3 | 4 | true
          rs:10,4 | 3 | 5 | false
          rs:10,4 | 4 | 4 | true
          rs:12,4 | 3 | 6 | false
          rs:12,4 | 4 | 4 | true
          rs:12,4 | 6 | 3 | true
          3x      | 2 | 2 | true
          3x      | 3 | 1 | true
          """)
  void even_spread_over_azs(String scheme, int azs, int most, boolean survives) {
    var layout = AzLayout.even(Redundancy.parse(scheme), azs);
    assertThat(layout.shardsPerAz().stream().max(Integer::compare)).contains(most);
    assertThat(layout.remainingRedundancyWithoutWorst() >= 0).isEqualTo(survives);
  }

  @Test
  void the_guarantee_is_a_sentence() {
    var six2 = Redundancy.rs(6, 2);
    assertThat(AzLayout.of(six2, List.of(4, 4)).guarantee())
        .isEqualTo("an AZ loss is fatal: 4 shards in az-1, 2 may be lost");
    assertThat(AzLayout.of(six2, List.of(3, 3, 2)).guarantee())
        .isEqualTo("an AZ loss is fatal: 3 shards in az-1, 2 may be lost");
    assertThat(AzLayout.even(six2, 4).guarantee())
        .isEqualTo("survives the loss of any one AZ, with no redundancy left");
    assertThat(AzLayout.even(Redundancy.rs(5, 4), 3).guarantee())
        .isEqualTo("survives the loss of any one AZ and 1 more shard");
  }

  @Test
  void a_layout_that_does_not_add_up_is_refused_with_both_numbers() {
    assertThatThrownBy(() -> AzLayout.of(Redundancy.rs(6, 2), List.of(3, 3, 3)))
        .hasMessage("RS(6,2) has 8 shards, but the AZs 3/3/3 hold 9");
  }

  @Test
  void repairing_the_least_redundant_stripes_first_is_worth_two_nines() {
    var layout = AzLayout.even(Redundancy.rs(5, 4), 3);
    var shards =
        StripeProcess.of(
            layout.redundancy(), FailureRate.ofAfrPercent(1.6), java.time.Duration.ofHours(5));
    var lz = FailureRate.perYear(1e-3);
    var week = java.time.Duration.ofDays(7);
    var hour = java.time.Duration.ofHours(1);
    double ordered =
        new AzLoss(lz, week, hour, AzLoss.RepairPriority.LEAST_REMAINING_REDUNDANCY_FIRST)
            .oneAzPerYear(layout, shards);
    double unordered =
        new AzLoss(lz, week, hour, AzLoss.RepairPriority.FIRST_COME_FIRST_SERVED)
            .oneAzPerYear(layout, shards);
    assertThat(Math.log10(unordered / ordered)).isCloseTo(1.9, within(0.1));
  }
}
