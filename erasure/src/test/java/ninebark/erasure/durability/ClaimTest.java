package ninebark.erasure.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClaimTest {
  private static final Assumptions PLAIN =
      Assumptions.of(
          Redundancy.rs(5, 4),
          FailureRate.ofAfrPercent(1.6),
          new RepairTime.Declustered(
              Duration.ofMinutes(15), Duration.ofMinutes(30), 16e12, 299, 20e6));

  private static final Assumptions EVERYTHING =
      PLAIN
          .withOrder(AssumedRepairOrder.SERIAL, new RepairSpread.Exponential())
          .withBatches(new BatchSpread(0.1, 5))
          .withLatent(
              new LatentCorruption(FailureRate.perYear(1e-4), Duration.ofDays(14), Duration.ZERO))
          .withReadErrors(new ReadErrors(1e-14, 4e6))
          .withAzLoss(
              AzLayout.even(PLAIN.redundancy(), 3),
              new AzLoss(
                  FailureRate.perYear(1e-4),
                  Duration.ofDays(7),
                  Duration.ofHours(1),
                  AzLoss.RepairPriority.LEAST_REMAINING_REDUNDANCY_FIRST))
          .withMassFailure(
              new MassFailure(FailureRate.perYear(0.01), 6, new PlacementGroups(300, 300)))
          .withFloor(FailureRate.perYear(1e-9))
          .withAcknowledgement(new Acknowledgement(PLAIN.redundancy(), 8))
          .withFleet(new Fleet(1e9, 4, 300));

  @Test
  void each_step_of_the_waterfall_can_only_go_down() {
    var steps = Waterfall.of(EVERYTHING).steps();
    assertThat(steps).hasSize(Waterfall.Cause.values().length);
    for (int i = 1; i < steps.size(); i++) {
      assertThat(steps.get(i).lossPerYear())
          .as("%s", steps.get(i).cause())
          .isGreaterThan(steps.get(i - 1).lossPerYear());
    }
  }

  @Test
  void the_claim_is_the_bottom_of_its_waterfall_when_the_model_is_exact() {
    var claim = Claim.of(EVERYTHING, new ExactChain());
    assertThat(claim.lossPerStripeYear())
        .isCloseTo(claim.waterfall().steps().getLast().lossPerYear(), withinPercentage(1e-9));
  }

  @Test
  void the_card_names_every_input_what_is_counted_and_what_is_not() {
    var explanation = Claim.of(EVERYTHING, new ExactChain()).explanation();
    assertThat(explanation)
        .contains("RS(5,4)", "1.6 per 100 disk-years", "15 min to detect", "30 min in the queue")
        .contains("16 TB", "299 peers", "20 MB/s", "10% of stripes", "scrub every 14 d")
        .contains("3/3/3", "1e-4 per AZ-year", "6 of 300 nodes", "per stripe-year, estimated")
        .contains("8 of 9 shards fsynced: at that moment 3 may be lost", "1e9 objects of 4 stripes")
        .contains("+ two AZs destroyed", "- loss of the index");
    var plain = Claim.of(PLAIN, new ExactChain());
    assertThat(plain.counted()).containsExactly("independent failures");
    assertThat(plain.notCounted()).contains("bad batches", "one AZ destroyed", "silent corruption");
  }

  @Test
  void more_than_thirteen_nines_are_printed_with_a_warning() {
    assertThat(Claim.of(PLAIN, new ExactChain()).explanation()).contains(Claim.IMPLAUSIBLE);
    assertThat(Claim.of(EVERYTHING, new ExactChain()).explanation())
        .doesNotContain(Claim.IMPLAUSIBLE);
  }

  private static Claim fleet(Assumptions assumptions, double stripes, double groups) {
    return Claim.of(assumptions.withFleet(new Fleet(1e9, stripes, groups)), new ExactChain());
  }

  @Test
  void an_object_is_lost_as_often_as_the_groups_that_hold_its_stripes() {
    double stripe = fleet(PLAIN, 1, 1).lossPerStripeYear();
    assertThat(fleet(PLAIN, 4, 1).lossPerObjectYear()).isEqualTo(stripe);
    assertThat(fleet(PLAIN, 2, 2).lossPerObjectYear())
        .isCloseTo(1.5 * stripe, withinPercentage(1e-9));
    assertThat(fleet(PLAIN, 4, 1e12).lossPerObjectYear())
        .isCloseTo(4 * stripe, withinPercentage(1e-6));
  }

  @Test
  void more_groups_lose_data_more_often_and_less_of_it_with_the_same_mean() {
    var one = fleet(PLAIN, 1, 1);
    var many = fleet(PLAIN, 1, 1000);
    assertThat(one.lossEventsPerYear()).isEqualTo(one.lossPerStripeYear());
    assertThat(one.objectsLostPerEvent()).isCloseTo(1e9, withinPercentage(1e-9));
    assertThat(many.lossEventsPerYear())
        .isCloseTo(1000 * one.lossEventsPerYear(), withinPercentage(1e-9));
    assertThat(many.objectsLostPerEvent()).isCloseTo(1e6, withinPercentage(1e-9));
    assertThat(many.objectsLostPerYear()).isEqualTo(one.objectsLostPerYear());
  }

  @Test
  void a_fatal_az_loss_is_one_event_that_destroys_all_groups() {
    var claim =
        fleet(PLAIN.withAzLoss(AzLayout.even(PLAIN.redundancy(), 1), EVERYTHING.azLoss()), 50, 300);
    assertThat(claim.lossEventsPerYear()).isCloseTo(1e-4, withinPercentage(1e-6));
    assertThat(claim.lossPerObjectYear()).isCloseTo(1e-4, withinPercentage(1e-6));
    assertThat(claim.objectsLostPerEvent()).isCloseTo(1e9, withinPercentage(1e-6));
  }

  @Test
  void
      the_loss_of_a_stripe_in_a_mass_failure_does_not_depend_on_the_number_of_groups_but_that_of_any_does() {
    var code = PLAIN.redundancy();
    var few = new MassFailure(FailureRate.perYear(1), 9, new PlacementGroups(300, 100));
    var many = new MassFailure(FailureRate.perYear(1), 9, new PlacementGroups(300, 30_000));
    assertThat(few.perStripeAndYear(PLAIN.stripe()))
        .isEqualTo(many.perStripeAndYear(PLAIN.stripe()));
    assertThat(many.anyPerYear(code)).isGreaterThan(100 * few.anyPerYear(code));
  }

  @Test
  void nines_are_rounded_down() {
    assertThat(Nines.ofYearlyLoss(1.01e-11).toString()).isEqualTo("10.9");
    assertThat(Nines.ofYearlyLoss(1e-11).toString()).isEqualTo("11.0");
    assertThat(Nines.ofYearlyLoss(0).toString()).isEqualTo("no loss modelled");
    assertThat(Nines.ofYearlyLoss(50).toString()).isEqualTo("0.0");
  }

  @Test
  void invalid_inputs_are_refused_with_the_value_found() {
    assertThatThrownBy(() -> FailureRate.perYear(-1)).hasMessageContaining("found -1.0");
    assertThatThrownBy(() -> new RepairTime.Given(Duration.ZERO)).hasMessageContaining("PT0S");
    assertThatThrownBy(() -> new BatchSpread(0.5, 5)).hasMessageContaining("found 2.5");
    assertThatThrownBy(() -> new Acknowledgement(PLAIN.redundancy(), 4))
        .hasMessageContaining("needs 5 to 9 fsynced shards, found 4");
    assertThatThrownBy(() -> new PlacementGroups(5, 1).groupLost(PLAIN.redundancy(), 2))
        .hasMessageContaining("5 nodes");
    assertThatThrownBy(
            () -> PLAIN.withAzLoss(AzLayout.of(Redundancy.rs(4, 2), List.of(2, 2, 2)), AzLoss.NONE))
        .hasMessageContaining("RS(4,2)");
  }

  @Test
  void figures_have_units_and_three_digits() {
    assertThat(Figures.duration(Duration.ofMinutes(15))).isEqualTo("15 min");
    assertThat(Figures.duration(Duration.ofHours(6))).isEqualTo("6 h");
    assertThat(Figures.duration(Duration.ofDays(14))).isEqualTo("14 d");
    assertThat(Figures.bytes(16e12)).isEqualTo("16 TB");
    assertThat(Figures.scientific(3.2243e-10)).isEqualTo("3.22e-10");
    assertThat(Figures.scientific(1e-11)).isEqualTo("1e-11");
    assertThat(Figures.number(0.016)).isEqualTo("0.016");
    assertThat(Figures.onceIn(1e-2)).isEqualTo("once in 100 years");
  }
}
