package ninebark.bench.codec;

import java.io.Serializable;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.SplittableRandom;
import ninebark.bench.coder.CoderCall;
import ninebark.bench.coder.Driver;
import ninebark.bench.coder.Layout;
import ninebark.bench.coder.Shape;

/**
 * The amount of work that one timed request gives a coder, chosen by its speed.
 *
 * @param bytes data bytes per request, which has at least one stripe
 * @param maxDecodes limits the stripes of a decoding. Some decoders need a millisecond even for the
 *     shortest shards, although they encode fast.
 */
record Batching(long bytes, int maxDecodes) implements Serializable {
  static final Batching NONE = new Batching(0, Integer.MAX_VALUE);

  /** A round trip through the pipes of an external coder is below a hundredth of this. */
  private static final Duration TIME = Duration.ofMillis(10);

  private static final int MAX_STRIPES = 1 << 14;

  /**
   * Measures a coder that is correct.
   *
   * @param layout one stripe that is long enough to show the speed of encoding
   * @param isExternal false if a call costs so little that single stripes can be timed
   */
  static Batching measure(Driver driver, Shape shape, Layout layout, boolean isExternal) {
    // Not zeros, for which a coder may have a shortcut.
    var data =
        DataPattern.RANDOM.generate(shape.k(), (int) layout.shardBytes(), new SplittableRandom(0));
    for (int shard = 0; shard < shape.k(); shard++) {
      driver.shard(layout, 0, shard).copyFrom(MemorySegment.ofArray(data[shard]));
    }
    int encodes = isExternal ? stripesInTime(driver.prepare(CoderCall.encode(shape), layout)) : 0;
    var shortest = layout.slice(0, driver.granularity().unitBytes());
    driver.prepare(CoderCall.encode(shape), shortest).run(0, 1);
    var decode = TimedOperation.DECODE.calls(shape, shape::usualRepairSources).getFirst();
    return new Batching(
        encodes * layout.shardBytes() * shape.k(), stripesInTime(driver.prepare(decode, shortest)));
  }

  /** Returns the number of stripes that take {@link #TIME}, at the coder's best. */
  private static int stripesInTime(Driver.Batch batch) {
    int count = 1;
    // Three times in a row, because another process may have taken the CPU.
    for (int longEnough = 0; longEnough < 3 && count < MAX_STRIPES; ) {
      long start = System.nanoTime();
      batch.run(0, count);
      if (System.nanoTime() - start >= TIME.toNanos()) {
        longEnough++;
      } else {
        longEnough = 0;
        count *= 2;
      }
    }
    return count;
  }
}
