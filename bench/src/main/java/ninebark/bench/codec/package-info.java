/**
 * The command {@code bench codec}, which first checks that erasure coders are correct, and then
 * times the correct ones with JMH.
 *
 * <p>{@link BenchCodec} turns the options into a {@link CodecPlan}, and {@link CodecRun} carries it
 * out. A coder may be anybody's native code, so it runs only in forked JVMs, where a crash or a
 * hang becomes a result instead of ending the run.
 *
 * <p>In a {@link CheckFork}, {@link CoderCheck} treats the coder as a black box, and requires that
 * its parities lead back to the data. {@link GeneratorRecovery} derives the coder's matrix from its
 * output, from which {@link RankProof} proves which erasure patterns can be decoded, and {@link
 * LossSurvey} measures what repairs read. A {@link TimingFork} then runs {@link CodecBenchmark}.
 * The forks of one coder are spread over the run, so that its confidence interval includes slow
 * changes of the machine.
 *
 * <p>Start at {@link CodecRun}.
 */
package ninebark.bench.codec;
