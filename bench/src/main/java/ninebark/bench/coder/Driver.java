package ninebark.bench.coder;

import java.lang.foreign.MemorySegment;
import java.util.List;

/**
 * A running coder for one scheme, with the memory that it codes. Functions that the coder does not
 * have throw {@link UnsupportedOperationException}.
 *
 * <p>Threads: one at a time.
 */
public sealed interface Driver extends AutoCloseable permits InProcessDriver, ExternalDriver {
  /** A call whose arguments are prepared, so that their preparation is not timed. */
  interface Batch {
    /**
     * Calls the coder {@code count} times, for consecutive stripes or always for the only one.
     * Returns false if a verification found a mismatch.
     */
    boolean run(int firstStripe, int count);
  }

  /**
   * @param stride the largest of all layouts that will be used
   */
  static Driver of(Coder coder, Shape shape, long stride) {
    return new InProcessDriver(coder, shape, stride);
  }

  Granularity granularity();

  /** Returns the version that the coder reports, or an empty text. */
  String version();

  MemorySegment shard(Layout layout, int stripe, int shard);

  Batch prepare(CoderCall call, Layout layout);

  /**
   * Makes one call while the {@linkplain Layout#hasGuardPages guard pages} of the layout are
   * unreadable. Returns false if a verification found a mismatch.
   */
  boolean runBetweenGuardPages(CoderCall call, Layout layout);

  /** See {@link Coder#repairReads}. */
  List<Coder.Read> repairReads(Positions lost, long shardBytes);

  @Override
  void close();
}
