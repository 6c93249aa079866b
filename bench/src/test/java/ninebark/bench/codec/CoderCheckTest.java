package ninebark.bench.codec;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import ninebark.bench.coder.BuiltInCoder;
import ninebark.bench.coder.Coder;
import ninebark.bench.coder.Positions;
import ninebark.bench.coder.Shape;
import ninebark.bench.coder.TableCoders;
import ninebark.erasure.ShardSet;
import ninebark.erasure.durability.Redundancy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("gate")
class CoderCheckTest {
  private static final Shape SHAPE = Shape.parse("rs:4,2");

  /** A correct coder, in which each test breaks one thing. */
  private static class Correct implements Coder {
    private final Coder coder = BuiltInCoder.TABLE.create(SHAPE).orElseThrow();

    @Override
    public void encode(MemorySegment[] shards) {
      coder.encode(shards);
    }

    @Override
    public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
      coder.decode(shards, present, wanted);
    }
  }

  private static CoderProperties check(Coder coder, Shape shape) {
    return Checks.passed(() -> coder, shape, ErasurePatterns.Limits.DEFAULT);
  }

  private static void assertRefused(Coder coder, String step, String message) {
    assertThat(Checks.failure(() -> coder, SHAPE, 1)).containsSubsequence(step, message);
  }

  private static Coder afterEncoding(Consumer<MemorySegment[]> fault) {
    return new Correct() {
      @Override
      public void encode(MemorySegment[] shards) {
        super.encode(shards);
        fault.accept(shards);
      }
    };
  }

  private static void flip(MemorySegment shard, long at) {
    shard.set(JAVA_BYTE, at, (byte) ~shard.get(JAVA_BYTE, at));
  }

  private static MemorySegment[] slices(MemorySegment[] shards, long from, long length) {
    return Arrays.stream(shards).map(it -> it.asSlice(from, length)).toArray(MemorySegment[]::new);
  }

  @ParameterizedTest
  @CsvSource({
    "table, 5+3, 5",
    "backblaze, 5+3, 5",
    "copy, 3x, 1",
    "lrc, 'lrc:9,3,2', 3",
    "lrc, 'lrc:4,2,1', 2"
  })
  void built_in_coders_pass_with_the_repair_traffic_of_the_durability_model(
      String name, String scheme, int reads) {
    var shape = Shape.parse(scheme);
    var coder =
        name.equals("lrc")
            ? TableCoders.lrc(shape)
            : BuiltInCoder.named(name).create(shape).orElseThrow();
    var passed = check(coder, shape);
    var figures = DurabilityFigures.of(shape, passed);
    assertThat(figures.dataTraffic())
        .isEqualTo(reads)
        .isEqualTo(Redundancy.parse(scheme).repairReads());
    assertThat(figures.evidence().ranksAreProven()).isTrue();
    assertThat(figures.evidence().avoidableLoss()).isEmpty();
    assertThat(passed.operations()).contains(TimedOperation.VERIFY, TimedOperation.RANGE);
  }

  @Test
  void a_coder_without_optional_functions_passes_without_their_operations() {
    assertThat(check(new Correct(), SHAPE).operations())
        .containsExactly(
            TimedOperation.ENCODE,
            TimedOperation.REPAIR,
            TimedOperation.DECODE,
            TimedOperation.RANGE);
  }

  @Test
  void one_wrong_pattern_is_named() {
    var coder =
        new Correct() {
          @Override
          public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
            super.decode(shards, present, wanted);
            if (wanted.equals(ShardSet.of(2, 5))) {
              flip(shards[5], 40);
            }
          }
        };
    assertRefused(coder, "lost shards {2,5}", "byte 40 of shard 5");
  }

  @Test
  void a_pattern_that_is_wrong_only_for_whole_vectors_is_found() {
    var coder = wrongFor(ShardSet.of(1, 3), length -> length % 64 == 0);
    assertRefused(coder, "lost shards {1,3}", "byte 0 of shard 3");
  }

  @Test
  void a_single_loss_that_is_wrong_only_for_one_length_is_found() {
    var coder = wrongFor(ShardSet.of(3), length -> length == 4096);
    assertRefused(coder, "lost shards {3}, 4096 bytes", "byte 0 of shard 3");
  }

  private static Coder wrongFor(ShardSet lost, LongPredicate lengths) {
    return new Correct() {
      @Override
      public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
        super.decode(shards, present, wanted);
        if (wanted.equals(lost) && lengths.test(shards[0].byteSize())) {
          flip(shards[3], 0);
        }
      }
    };
  }

  @Test
  void a_decoder_that_does_nothing_fails() {
    var coder =
        new Correct() {
          @Override
          public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {}
        };
    assertRefused(coder, "lost shards {0}", "of shard 0");
  }

  @Test
  void an_omitted_tail_is_found() {
    var coder =
        new Correct() {
          @Override
          public void encode(MemorySegment[] shards) {
            super.encode(slices(shards, 0, shards[0].byteSize() & ~7));
          }
        };
    assertRefused(coder, "67 bytes", "byte 64");
  }

  @Test
  void faults_of_one_alignment_or_of_a_timed_size_are_found() {
    assertRefused(
        afterEncoding(shards -> flipIf(shards[4].address() % 2 == 1, shards[4])),
        "unaligned",
        "byte 0");
    assertRefused(
        afterEncoding(shards -> flipIf(shards[4].byteSize() == Checks.TIMED_BYTES, shards[4])),
        "100000 bytes",
        "byte 0");
  }

  private static void flipIf(boolean condition, MemorySegment shard) {
    if (condition) {
      flip(shard, 0);
    }
  }

  @Test
  @SuppressWarnings("restricted")
  void writes_to_inputs_and_beyond_shards_are_found() {
    assertRefused(afterEncoding(shards -> flip(shards[1], 0)), "encode", "changed shard 1");
    assertRefused(
        afterEncoding(
            shards -> flip(shards[5].reinterpret(shards[5].byteSize() + 1), shards[5].byteSize())),
        "encode",
        "outside of shard 5");
  }

  @Test
  void a_verification_that_skips_a_shard_and_an_update_without_effect_fail() {
    var table = BuiltInCoder.TABLE.create(SHAPE).orElseThrow();
    var skipping =
        new Correct() {
          @Override
          public boolean verify(MemorySegment[] shards) {
            var copy = shards.clone();
            copy[5] = MemorySegment.ofArray(shards[5].toArray(JAVA_BYTE));
            decode(copy, ShardSet.range(0, 4), ShardSet.of(5));
            return table.verify(copy);
          }
        };
    assertRefused(skipping, "of shards {5}", "reports no mismatch");
    var idle =
        new Correct() {
          @Override
          public void update(MemorySegment[] shards, int changed) {}
        };
    assertRefused(idle, "update of shard 0", "of shard 4");
  }

  @Test
  void a_repair_that_reads_more_than_it_declares_fails() {
    var coder =
        new Correct() {
          @Override
          public List<Read> repairReads(int lost, long shardBytes) {
            return SHAPE.usualRepairSources(lost).stream()
                .mapToObj(shard -> new Read(shard, 0, shardBytes - (shard == 3 ? 8 : 0)))
                .toList();
          }
        };
    assertRefused(coder, "repair of shard 0 from only its declared reads", "of shard 0");
  }

  @Test
  void a_repair_may_not_read_the_lost_shard() {
    var coder =
        new Correct() {
          @Override
          public List<Read> repairReads(int lost, long shardBytes) {
            return List.of(new Read(lost, 0, shardBytes));
          }
        };
    assertRefused(coder, "repair shard 0", "expected a range within another shard");
  }

  @Test
  void reads_of_parts_of_shards_are_counted_by_their_bytes() {
    var shape = Shape.parse("3x");
    var copies = BuiltInCoder.COPY.create(shape).orElseThrow();
    var halves =
        new Coder() {
          @Override
          public void encode(MemorySegment[] shards) {
            copies.encode(shards);
          }

          @Override
          public List<Read> repairReads(int lost, long shardBytes) {
            int[] others = IntStream.range(0, 3).filter(it -> it != lost).toArray();
            return List.of(
                new Read(others[0], 0, shardBytes * 3 / 4),
                new Read(others[1], shardBytes / 2, shardBytes - shardBytes / 2));
          }

          @Override
          public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
            long length = shards[0].byteSize();
            var last = ShardSet.of(present.stream().max().orElseThrow());
            copies.decode(slices(shards, 0, length / 2), present, wanted);
            copies.decode(slices(shards, length / 2, length - length / 2), last, wanted);
          }
        };
    var passed = check(halves, shape);
    assertThat(DurabilityFigures.of(shape, passed).traffic()).isEqualTo(1.25);
    assertThat(passed.operations()).doesNotContain(TimedOperation.RANGE);
  }

  private static ErasurePatterns patterns(String scheme, int limit, long seed) {
    var limits = new ErasurePatterns.Limits(limit, limit);
    return ErasurePatterns.of(Shape.parse(scheme), _ -> true, limits, seed);
  }

  @Test
  void all_patterns_are_those_that_the_scheme_survives() {
    assertThat(patterns("rs:10,4", 1470, 1).patterns())
        .hasSize(14 + 91 + 364 + 1001)
        .doesNotHaveDuplicates();
    // Huang and others: 86 % of the 210 patterns of four losses.
    var lrc = patterns("lrc:6,2,2", 2500, 1);
    assertThat(lrc.isSample()).isFalse();
    assertThat(lrc.patterns()).filteredOn(it -> it.size() == 4).hasSize(180);
  }

  @Test
  void by_default_every_pattern_of_a_stripe_of_26_shards_is_decoded() {
    var all =
        ErasurePatterns.of(Shape.parse("rs:22,4"), _ -> true, ErasurePatterns.Limits.DEFAULT, 1);
    assertThat(all.patterns()).filteredOn(it -> it.size() == 4).hasSize(14_950);
  }

  @Test
  void a_sample_depends_on_its_seed_and_has_all_single_losses() {
    var sample = patterns("rs:40,10", 300, 7);
    assertThat(sample.isSample()).isTrue();
    assertThat(sample.patterns()).hasSize(300).allMatch(it -> it.size() <= 10);
    assertThat(sample.patterns()).contains(Positions.range(0, 10), Positions.range(40, 50));
    assertThat(sample.patterns()).filteredOn(it -> it.size() == 1).hasSize(50);
    assertThat(sample)
        .isEqualTo(patterns("rs:40,10", 300, 7))
        .isNotEqualTo(patterns("rs:40,10", 300, 8));
  }
}
