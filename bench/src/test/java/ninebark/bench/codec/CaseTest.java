package ninebark.bench.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import ninebark.bench.coder.Shape;
import org.junit.jupiter.api.Test;

class CaseTest {
  private static final Shape SHAPE = Shape.parse("rs:6,2");

  @Test
  void encoding_counts_data_without_parity_and_a_repair_its_one_shard() {
    assertThat(new Case(Operation.ENCODE, 1000, 0, 0).countedBytesPerInvocation(SHAPE))
        .isEqualTo(6000);
    assertThat(new Case(Operation.REPAIR, 1000, 0, 0).countedBytesPerInvocation(SHAPE))
        .isEqualTo(1000);
  }

  @Test
  void a_batch_counts_all_its_stripes_and_stays_within_the_cold_ones() {
    assertThat(new Case(Operation.ENCODE, 1000, 0, 600_000).countedBytesPerInvocation(SHAPE))
        .isEqualTo(600_000);
    var cold = new Case(Operation.ENCODE, 1000, 80_000, 600_000);
    assertThat(cold.layout(SHAPE).stripeCount()).isEqualTo(10);
    assertThat(cold.stripesPerInvocation(SHAPE)).isEqualTo(10);
  }

  @Test
  void a_fork_gets_the_same_cases() {
    var cases = List.of(new Case(Operation.RANGE, 1, 2, 3), new Case(Operation.UPDATE, 4, 0, 0));
    assertThat(Case.parse(Case.format(cases))).isEqualTo(cases);
  }
}
