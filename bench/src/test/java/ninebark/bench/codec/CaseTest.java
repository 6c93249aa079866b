package ninebark.bench.codec;

import static ninebark.bench.coder.Granularity.BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import ninebark.bench.coder.CoderCall;
import ninebark.bench.coder.Granularity;
import ninebark.bench.coder.Positions;
import ninebark.bench.coder.Shape;
import org.junit.jupiter.api.Test;

class CaseTest {
  private static final Shape SHAPE = Shape.parse("rs:6,2");

  @Test
  void encoding_counts_data_without_parity() {
    assertThat(
            new Case(TimedOperation.ENCODE, 1000, 0, Batching.NONE, BYTES)
                .countedBytesPerInvocation(SHAPE))
        .isEqualTo(6000);
  }

  @Test
  void a_repair_is_timed_for_every_position_and_counts_one_shard_for_each() {
    assertThat(TimedOperation.REPAIR.calls(SHAPE, SHAPE::usualRepairSources))
        .map(call -> call.wanted().toString())
        .containsExactly("{0}", "{1}", "{2}", "{3}", "{4}", "{5}", "{6}", "{7}");
    assertThat(
            new Case(TimedOperation.REPAIR, 1 << 20, 0, Batching.NONE, BYTES)
                .countedBytesPerInvocation(SHAPE))
        .isEqualTo(8 << 20);
  }

  @Test
  void the_repair_of_a_chosen_loss_counts_every_repaired_shard() {
    var calls =
        List.of(
            CoderCall.decode(Positions.range(2, 8), Positions.of(0, 1)),
            CoderCall.decode(Positions.range(0, 6), Positions.of(6, 7)));
    var timed = new Case(TimedOperation.REPAIR, 1 << 20, 0, Batching.NONE, BYTES, "2", calls);
    assertThat(timed.name()).isEqualTo("repair 2");
    assertThat(timed.countedBytesPerInvocation(SHAPE)).isEqualTo(4 << 20);
  }

  @Test
  void a_size_is_rounded_up_to_the_unit_of_the_coder() {
    var timed = new Case(TimedOperation.ENCODE, 4096, 0, Batching.NONE, new Granularity(2, 81));
    assertThat(timed.layout(SHAPE).shardBytes()).isEqualTo(26 * 162);
    assertThat(timed.countedBytesPerInvocation(SHAPE)).isEqualTo(6 * 26 * 162);
  }

  @Test
  void a_batch_counts_all_its_stripes_and_stays_within_the_cold_ones() {
    assertThat(
            new Case(TimedOperation.ENCODE, 1000, 0, new Batching(600_000, 8), BYTES)
                .countedBytesPerInvocation(SHAPE))
        .isEqualTo(600_000);
    var cold = new Case(TimedOperation.ENCODE, 1000, 80_000, new Batching(600_000, 8), BYTES);
    assertThat(cold.layout(SHAPE).stripeCount()).isEqualTo(10);
    assertThat(cold.stripesPerCall(SHAPE)).isEqualTo(10);
  }

  @Test
  void a_decoder_with_a_high_cost_per_call_gets_fewer_stripes_than_its_encoder() {
    var batching = new Batching(600_000, 8);
    assertThat(new Case(TimedOperation.ENCODE, 1000, 0, batching, BYTES).stripesPerCall(SHAPE))
        .isEqualTo(100);
    assertThat(new Case(TimedOperation.REPAIR, 1000, 0, batching, BYTES).stripesPerCall(SHAPE))
        .isEqualTo(8);
  }

  @Test
  void a_fork_gets_the_same_cases() {
    var cases =
        List.of(
            new Case(TimedOperation.RANGE, 1, 2, new Batching(3, 4), new Granularity(5, 6)),
            new Case(TimedOperation.UPDATE, 4, 0, Batching.NONE, BYTES));
    assertThat(ForkMessage.parse(ForkMessage.of(cases.toArray(Case[]::new)), Case[].class))
        .containsExactlyElementsOf(cases);
  }
}
