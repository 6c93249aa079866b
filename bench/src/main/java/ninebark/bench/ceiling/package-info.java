/**
 * Measures the limits of this machine: its disk, its loopback interface, the digests on one core,
 * and one replica of the index. The result of a load test is meaningful only beside these limits,
 * measured in the same run, because they show whether the store or the hardware was the bottleneck.
 *
 * <p>Each limit has a class of its own, such as {@link DiskCeiling}, and {@link Trials} repeats its
 * measurement to determine the spread. {@link BenchCeiling} offers the measurements as commands,
 * and {@link Ceilings} runs a brief form of all of them for a load test. Start at {@link Ceilings}.
 */
package ninebark.bench.ceiling;
