package ninebark.bench.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import ninebark.bench.coder.BuiltInCoder;
import ninebark.bench.coder.CoderException;
import ninebark.bench.coder.Driver;
import ninebark.bench.coder.Granularity;
import ninebark.bench.coder.Positions;
import ninebark.bench.coder.Shape;
import ninebark.bench.coder.TableCoders;
import ninebark.bench.report.LossFigures.Basis;
import ninebark.bench.report.MeasuredValue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class LossSurveyTest {
  private static final ErasurePatterns.Limits LIMITS = new ErasurePatterns.Limits(1500, 100);

  private static LossSurvey.Result lrc(String scheme, Loss loss) {
    var shape = Shape.parse(scheme);
    var ranks = new RankProof(shape, recovered(shape), _ -> {}, _ -> {});
    return Checks.survey(TableCoders.lrc(shape), shape, Optional.of(ranks), loss);
  }

  private static Loss exactly(int... shards) {
    return new Loss.Exactly(Positions.of(shards));
  }

  @Test
  void two_losses_of_an_lrc_are_repaired_locally_unless_they_share_a_group_or_need_k_shards() {
    // Of 136 pairs, 3 x 25 lie in two of the three groups of five shards, and read 4 + 4.
    var result = lrc("lrc:12,3,2", new Loss.Any(2));
    assertThat(result.figures().repaired()).isEqualTo(136);
    assertThat(result.figures().traffic().value())
        .isCloseTo((75 * 8 + 61 * 12) / 136.0, within(1e-9));
    // The 32 timed patterns have the same proportion: 18 of two calls, and 14 of one.
    assertThat(result.timed()).filteredOn(it -> it.wanted().size() == 1).hasSize(2 * 18);
    assertThat(result.timed()).filteredOn(it -> it.wanted().size() == 2).hasSize(14);
  }

  @Test
  void traffic_between_azs_counts_the_repaired_shards_that_are_sent_on() {
    assertThat(lrc("azlrc:6,3,3", exactly(0, 2)).figures().crossAzTraffic().value()).isZero();
    // Shards 2 to 5 are read. Shard 3 is in the AZ of shard 0, and shard 1 is sent to another.
    var shape = Shape.parse("rs:4,2");
    var figures =
        Checks.survey(
                BuiltInCoder.TABLE.create(shape).orElseThrow(),
                shape,
                Optional.empty(),
                exactly(0, 1))
            .figures();
    assertThat(figures.traffic().value()).isEqualTo(4);
    assertThat(figures.crossAzTraffic().value()).isEqualTo(3 + 1);
  }

  @Test
  void clay_repairs_two_shards_of_one_row_from_two_thirds_of_the_others() {
    var shape = Shape.parse("rs:6,3");
    var figures =
        Checks.survey(TableCoders.clay(shape), shape, Optional.empty(), new Loss.Any(2)).figures();
    // Each of the three rows has three of the 36 pairs.
    assertThat(figures.traffic().value()).isCloseTo((9 * 7 * 2 / 3.0 + 27 * 6) / 36, within(1e-9));
  }

  @Test
  void a_repair_of_several_shards_that_needs_more_than_it_declares_fails() {
    var shape = Shape.parse("rs:4,2");
    var boasting =
        new PlainCoder() {
          @Override
          public List<Read> repairReads(Positions lost, long shardBytes) {
            return shape.all().minus(lost).stream()
                .mapToObj(it -> new Read(it, 0, shardBytes / 2))
                .toList();
          }
        };
    assertThatThrownBy(() -> Checks.survey(boasting, shape, Optional.empty(), new Loss.Any(2)))
        .isInstanceOf(CoderException.class)
        .hasMessageContaining("of shard 0");
  }

  @Test
  void losses_beyond_the_tolerance_have_the_share_that_decodes_and_the_check_reports_progress() {
    var shape = Shape.parse("lrc:6,2,2");
    var losses = List.of(new Loss.Any(4), new Loss.Any(5), exactly(0, 1, 2, 6));
    var progress = new ArrayList<Double>();
    var findings =
        CoderCheck.run(
            stride -> Driver.of(TableCoders.lrc(shape), shape, stride),
            shape,
            new CoderCheck.Options(LIMITS, 1, 3, List.of(), losses),
            _ -> {},
            (stage, share) ->
                progress.add(new CheckFork.Position(stage, (int) (100 * share)).share()));
    assertThat(findings.losses())
        .map(it -> it.figures().decodable())
        .containsExactly(
            MeasuredValue.exactly(180 / 210.0), MeasuredValue.exactly(0), MeasuredValue.exactly(0));
    assertThat(findings.losses().getFirst().figures().traffic().value()).isEqualTo(6);
    // The local parity of the group, and both global parities.
    assertThat(findings.updatedParities()).isEqualTo(3);
    assertThat(progress).isSorted();
    for (int i = 1; i < progress.size(); i++) {
      assertThat(progress.get(i) - progress.get(i - 1)).isLessThan(0.15);
    }
    assertThat(progress.getLast()).isGreaterThan(0.99);
  }

  @Test
  void a_sampled_share_has_an_interval_that_contains_the_true_one() {
    var figures = lrc("lrc:6,2,2", new Loss.Any(4)).figures();
    assertThat(figures.basis()).isEqualTo(Basis.SAMPLE);
    assertThat(180 / 210.0)
        .isStrictlyBetween(figures.decodable().least(), figures.decodable().most());
    assertThat(figures.decodable().most() - figures.decodable().least()).isBetween(0.05, 0.2);
  }

  @Test
  void without_a_matrix_the_share_beyond_the_tolerance_is_unknown() {
    var shape = Shape.parse("lrc:6,2,2");
    var result = Checks.survey(TableCoders.lrc(shape), shape, Optional.empty(), new Loss.Any(4));
    assertThat(result.figures().basis()).isEqualTo(Basis.UNKNOWN);
  }

  private static List<BinaryCode> recovered(Shape shape) {
    var coder = TableCoders.lrc(shape);
    return GeneratorRecovery.recover(
            shape,
            Granularity.BYTES,
            data -> {
              var shards = Arrays.copyOf(data, shape.n());
              shape.parity().stream().forEach(i -> shards[i] = new byte[data[0].length]);
              coder.encode(
                  Arrays.stream(shards).map(MemorySegment::ofArray).toArray(MemorySegment[]::new));
              return shards;
            })
        .orElseThrow();
  }
}
