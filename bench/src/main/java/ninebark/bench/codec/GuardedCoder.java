package ninebark.bench.codec;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import ninebark.bench.coder.CoderCall;
import ninebark.bench.coder.CoderException;
import ninebark.bench.coder.Driver;
import ninebark.bench.coder.Layout;
import ninebark.bench.coder.Positions;
import ninebark.bench.coder.Shape;

/**
 * Makes single calls of a coder for a check. Before each call, the shards that the coder does not
 * get are filled with dirt, and all shards are surrounded by random guard bytes. Afterwards, its
 * inputs and the guards must be unchanged. A violation causes a {@link CoderException}. If the
 * layout has guard pages, a read beyond a shard crashes the coder.
 */
final class GuardedCoder {
  /** Four of the widest vectors, which is what an unrolled loop writes too many. */
  private static final int GUARD_BYTES = 256;

  /**
   * Guards and dirt are pieces of the same random bytes, from random places. That is faster than
   * new random bytes, and a coder that copies one guard to another is still noticed.
   */
  private static final int NOISE_PIECE_BYTES = 1 << 16;

  private final Driver driver;
  private final Shape shape;
  private final SplittableRandom random;
  private final Consumer<String> steps;
  private final byte[] noiseSource = new byte[2 * NOISE_PIECE_BYTES];
  private final MemorySegment guardSource = MemorySegment.ofArray(noiseSource);

  /** The contents of output buffers before a call. */
  enum Dirt {
    RANDOM,
    ZEROS,
    ONES
  }

  /** The shards of a stripe, the layout in which the coder gets them, and a description. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Stripe(Layout layout, byte[][] shards, String content) {
    int length() {
      return (int) layout.shardBytes();
    }

    Stripe with(byte[][] others) {
      return new Stripe(layout, others, content);
    }
  }

  /**
   * @param steps gets a description of each call before it is made
   */
  GuardedCoder(Driver driver, Shape shape, SplittableRandom random, Consumer<String> steps) {
    this.driver = driver;
    this.shape = shape;
    this.random = random;
    this.steps = steps;
    DataPattern.randomize(noiseSource, 0, noiseSource.length, random);
  }

  /**
   * Returns the layout of one stripe with room for guards.
   *
   * @param shift the distance of the first shard from an address that is a multiple of 64; below
   *     256
   * @param skew the distance that each further shard adds to that; below 64
   */
  static Layout layout(long length, int shift, int skew) {
    var roomy = Layout.of(length + 3 * GUARD_BYTES, 1, 0);
    return new Layout(roomy.offset() + GUARD_BYTES + shift, roomy.stride() + skew, 0, length, 1);
  }

  /** Returns the stride that the driver needs for shards up to this length. */
  static long stride(long length) {
    return Math.max(
        layout(length, 0, Layout.LINE_BYTES - 1).stride(), Layout.afterGuardPages(length).stride());
  }

  /** Returns the stripe with the parities that the coder computes for its first k shards. */
  Stripe encode(Stripe data, Dirt dirt) {
    var shards = Arrays.copyOf(data.shards, shape.n());
    for (int parity = shape.k(); parity < shards.length; parity++) {
      shards[parity] = dirt(dirt, data.length());
    }
    call("encode", CoderCall.encode(shape), data.with(shards));
    for (int parity = shape.k(); parity < shards.length; parity++) {
      shards[parity] = driver.shard(data.layout, 0, parity).toArray(JAVA_BYTE);
    }
    return data.with(shards);
  }

  /** Makes a call that must compute the wanted shards of a stripe from its present shards. */
  void compute(String step, CoderCall call, Stripe stripe, Dirt dirt) {
    var inputs = stripe.shards.clone();
    for (int shard = 0; shard < inputs.length; shard++) {
      if (!call.present().contains(shard)) {
        inputs[shard] = dirt(dirt, stripe.length());
        // So that a coder that omits the last byte is not right by chance.
        if (dirt == Dirt.RANDOM) {
          int last = stripe.length() - 1;
          inputs[shard][last] = (byte) ~stripe.shards[shard][last];
        }
      }
    }
    call(step, call, stripe.with(inputs));
    expect(stripe, call.wanted());
  }

  /** Makes a call with exactly these shards. Returns false if it reports a mismatch. */
  boolean call(String step, CoderCall call, Stripe inputs) {
    var layout = inputs.layout;
    int length = inputs.length();
    boolean isAligned = (layout.offset() | layout.stride()) % Layout.LINE_BYTES == 0;
    steps.accept(
        (step + ", " + length + " bytes per shard, ")
            + (isAligned ? "aligned, " : "unaligned, ")
            + (layout.hasGuardPages() ? "between unreadable pages, " : "")
            + inputs.content);
    var guarded = layout.slice(-GUARD_BYTES, length + 2L * GUARD_BYTES);
    long back = GUARD_BYTES + (long) length;
    var guards = new int[2 * shape.n()];
    Arrays.setAll(guards, _ -> random.nextInt(NOISE_PIECE_BYTES));
    for (int i = 0; i < shape.n(); i++) {
      var memory = driver.shard(guarded, 0, i);
      MemorySegment.copy(guardSource, guards[2 * i], memory, 0, GUARD_BYTES);
      MemorySegment.copy(inputs.shards[i], 0, memory, JAVA_BYTE, GUARD_BYTES, length);
      MemorySegment.copy(guardSource, guards[2 * i + 1], memory, back, GUARD_BYTES);
    }
    boolean matches =
        layout.hasGuardPages()
            ? driver.runBetweenGuardPages(call, layout)
            : driver.prepare(call, layout).run(0, 1);
    for (int i = 0; i < shape.n(); i++) {
      var memory = driver.shard(guarded, 0, i);
      if (!isIntact(memory, 0, guards[2 * i]) || !isIntact(memory, back, guards[2 * i + 1])) {
        throw new CoderException("wrote outside of shard " + i);
      }
      if (call.present().contains(i) && mismatch(inputs, i) >= 0) {
        throw new CoderException("changed shard " + i + ", which is an input");
      }
    }
    return matches;
  }

  private boolean isIntact(MemorySegment memory, long at, long guard) {
    return MemorySegment.mismatch(
            memory, at, at + GUARD_BYTES, guardSource, guard, guard + GUARD_BYTES)
        < 0;
  }

  private long mismatch(Stripe expected, int shard) {
    return driver
        .shard(expected.layout, 0, shard)
        .mismatch(MemorySegment.ofArray(expected.shards[shard]));
  }

  /** Requires that the last call left these shards of the stripe in the coder's memory. */
  void expect(Stripe expected, Positions wanted) {
    for (int shard : wanted.toArray()) {
      long at = mismatch(expected, shard);
      if (at >= 0) {
        byte found = driver.shard(expected.layout, 0, shard).get(JAVA_BYTE, at);
        throw new CoderException(
            "byte %d of shard %d is %02x, expected %02x"
                .formatted(at, shard, found, expected.shards[shard][(int) at]));
      }
    }
  }

  private byte[] dirt(Dirt dirt, int length) {
    if (dirt == Dirt.RANDOM) {
      return noise(length);
    }
    var bytes = new byte[length];
    Arrays.fill(bytes, (byte) (dirt == Dirt.ONES ? 0xff : 0));
    return bytes;
  }

  /** Returns random bytes for a buffer that the coder must not depend on. */
  byte[] noise(int length) {
    var bytes = new byte[length];
    for (int at = 0; at < length; at += NOISE_PIECE_BYTES) {
      int from = random.nextInt(NOISE_PIECE_BYTES);
      System.arraycopy(noiseSource, from, bytes, at, Math.min(NOISE_PIECE_BYTES, length - at));
    }
    return bytes;
  }
}
