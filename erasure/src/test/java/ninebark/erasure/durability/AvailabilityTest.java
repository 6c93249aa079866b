package ninebark.erasure.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import org.junit.jupiter.api.Test;

class AvailabilityTest {
  private static final Availability THREE_NINES = Availability.ofPercent(99.9);

  @Test
  void three_nines_are_almost_nine_hours_of_downtime_per_year() {
    assertThat(Figures.duration(THREE_NINES.downtimePerYear())).isEqualTo("8.77 h");
    assertThat(THREE_NINES.nines()).hasToString("3.0");
  }

  @Test
  void three_azs_lack_a_majority_three_millionths_of_the_time() {
    assertThat(THREE_NINES.atLeast(2, 3).downShare()).isCloseTo(2.998e-6, withinPercentage(1e-6));
    assertThat(THREE_NINES.atLeast(1, 3).downShare()).isCloseTo(1e-9, withinPercentage(1e-6));
    assertThat(THREE_NINES.atLeast(2, 2).downShare())
        .isCloseTo(THREE_NINES.and(THREE_NINES).downShare(), withinPercentage(1e-9));
  }

  /** RS(2,1), two gateways and three replicas on three AZs are 11 things that are up or down. */
  @Test
  void the_whole_read_equals_the_sum_over_all_states_of_all_parts() {
    double shared = 0.25 * 0.2;
    double azAlone = (0.2 - shared) / (1 - shared);
    double up = 0;
    for (int state = 0; state < 1 << 11; state++) {
      double chance = 1;
      for (int part = 0; part < 11; part++) {
        double down = part < 3 ? azAlone : 0.1;
        chance *= (state >> part & 1) == 1 ? 1 - down : down;
      }
      int azs = state & 7;
      boolean works =
          Integer.bitCount(azs & state >> 3) >= 2
              && Integer.bitCount(azs & state >> 6) >= 2
              && (azs & state >> 9) != 0;
      up += works ? chance : 0;
    }
    var path =
        new RequestPath(
            AzLayout.even(Redundancy.rs(2, 1), 3),
            2,
            3,
            new Availability(0.2),
            0.25,
            new Availability(0.1),
            new Availability(0.01));
    assertThat(path.wholeRead().downShare())
        .isCloseTo(1 - 0.99 * (1 - shared) * up, withinPercentage(1e-9));
  }

  @Test
  void with_two_of_eight_cells_one_pair_of_customers_in_28_shares_both() {
    var cells = new ShuffleSharding(8, 2);
    assertThat(cells.sharing(2)).isEqualTo(1.0 / 28);
    assertThat(cells.sharing(1)).isEqualTo(12.0 / 28);
    assertThat(cells.sharing(0)).isEqualTo(15.0 / 28);
    assertThat(cells.fixedSetCount()).isEqualTo(4);
  }

  @Test
  void impossible_inputs_are_refused_with_the_value_found() {
    assertThatThrownBy(() -> Availability.ofPercent(101)).hasMessageContaining("found 101.0%");
    assertThatThrownBy(() -> new ShuffleSharding(2, 3)).hasMessageContaining("found 3 of 2");
  }
}
