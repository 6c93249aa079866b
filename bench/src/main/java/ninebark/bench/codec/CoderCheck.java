package ninebark.bench.codec;

import static ninebark.bench.coder.Layout.GUARD_BYTES;

import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import ninebark.bench.coder.Call;
import ninebark.bench.coder.Coder;
import ninebark.bench.coder.CoderException;
import ninebark.bench.coder.Driver;
import ninebark.bench.coder.Layout;
import ninebark.bench.coder.Shape;
import ninebark.erasure.ShardSet;

/**
 * Checks that a coder is correct, whatever its matrix. Before each call, every byte that the coder
 * must not need is replaced by a random one. Afterwards, the outputs must be right, and inputs and
 * the bytes around all shards unchanged. A wrong coder causes a {@link CoderException}.
 */
final class CoderCheck {
  /** The most copies of a stripe that a check holds at a time. */
  static final long STRIPE_COPIES = 6;

  /** Lengths around the widths of vectors, and around usual sizes of chunks. */
  private static final List<Integer> LENGTHS =
      List.of(1, 2, 3, 7, 15, 16, 17, 31, 33, 63, 64, 65, 127, 255, 257, 1023, 4096, 4097, 65537);

  /** Long enough that no wrong result is right by chance. */
  private static final List<Integer> PATTERN_LENGTHS = List.of(67, 521, 1031);

  /** Whole vectors of any width, for which coders have code of their own. */
  private static final int ALIGNED_PATTERN_LENGTH = 512;

  /** Repair traffic is reported for this length, which most numbers of sub-shards divide. */
  private static final int TRAFFIC_LENGTH = 16 * 1024;

  private static final int MAX_MISALIGNMENT = 63;

  private final Driver driver;
  private final Shape shape;
  private final SplittableRandom random;
  private final Consumer<String> steps;

  /**
   * The properties of a correct coder.
   *
   * @param operations those that it supports
   * @param repairReads shards read to repair a data shard, the mean over all data shards
   */
  record Passed(Set<Operation> operations, double repairReads) {}

  /** An encoded stripe, and the layout in which the coder gets it. */
  private record Stripe(Layout layout, List<byte[]> shards) {
    int length() {
      return (int) layout.shardBytes();
    }

    List<byte[]> copy() {
      return new ArrayList<>(shards.stream().map(byte[]::clone).toList());
    }
  }

  /**
   * @param steps gets a description of each call before it is made
   */
  CoderCheck(Driver driver, Shape shape, long seed, Consumer<String> steps) {
    this.driver = driver;
    this.shape = shape;
    this.random = new SplittableRandom(seed);
    this.steps = steps;
  }

  /** Returns the stride that the driver needs for a check with these sizes. */
  static long stride(List<Long> shardSizes) {
    long longest = shardSizes.stream().reduce((long) LENGTHS.getLast(), Math::max);
    return Layout.of(longest, 1, MAX_MISALIGNMENT).stride();
  }

  /**
   * @param shardSizes those that will be timed
   */
  Passed run(List<ShardSet> patterns, List<Long> shardSizes) {
    var stripes = PATTERN_LENGTHS.stream().map(it -> encoded(it, oddMisalignment())).toList();
    for (int i = 0; i < patterns.size(); i++) {
      decode(stripes.get(i % stripes.size()), patterns.get(i));
    }
    var aligned = encoded(ALIGNED_PATTERN_LENGTH, 0);
    patterns.forEach(pattern -> decode(aligned, pattern));
    var operations = EnumSet.of(Operation.ENCODE, Operation.DECODE, Operation.REPAIR);
    var odd = stripes.getLast();
    var even = encoded(TRAFFIC_LENGTH, 0);
    long readBytes = 0;
    for (int lost = 0; lost < shape.n(); lost++) {
      repair(odd, lost);
      long bytes = repair(even, lost);
      readBytes += lost < shape.k() ? bytes : 0;
    }
    // A code that repairs from parts of shards mixes their positions, so a range is no stripe.
    if (reads(driver, shape, 0, TRAFFIC_LENGTH).stream()
        .allMatch(read -> read.length() == TRAFFIC_LENGTH)) {
      range(even);
      operations.add(Operation.RANGE);
    }
    if (supports(Call.verify(shape), odd)) {
      operations.add(Operation.VERIFY);
      IntStream.range(0, shape.n()).forEach(shard -> verify(odd, shard));
    }
    if (supports(Call.update(shape, 0), odd)) {
      operations.add(Operation.UPDATE);
      shape.data().stream().forEach(shard -> update(odd, shard));
    }
    for (int length : LENGTHS) {
      var stripe = encoded(length, 0);
      everyOperation(stripe, operations);
      shape.all().stream().forEach(lost -> decode(stripe, ShardSet.of(lost)));
      everyOperation(encoded(length, oddMisalignment()), operations);
    }
    shardSizes.forEach(size -> everyOperation(encoded(Math.toIntExact(size), 0), operations));
    return new Passed(operations, (double) readBytes / shape.k() / TRAFFIC_LENGTH);
  }

  private void everyOperation(Stripe stripe, Set<Operation> operations) {
    decode(stripe, Operation.DECODE.call(shape, ShardSet.EMPTY).wanted());
    decode(stripe, ShardSet.of(shape.n() - 1));
    repair(stripe, 0);
    if (operations.contains(Operation.VERIFY)) {
      verify(stripe, shape.n() - 1);
    }
    if (operations.contains(Operation.UPDATE)) {
      update(stripe, shape.k() - 1);
    }
  }

  private int oddMisalignment() {
    return random.nextInt(MAX_MISALIGNMENT) | 1;
  }

  private Stripe encoded(int length, int misalignment) {
    var shards = IntStream.range(0, shape.n()).mapToObj(_ -> noise(length)).toList();
    return encode(new Stripe(Layout.of(length, 1, misalignment), shards));
  }

  private Stripe encode(Stripe stripe) {
    var call = Call.encode(shape);
    return new Stripe(stripe.layout, call("encode", call, stripe, withheld(stripe, call)).shards);
  }

  private void decode(Stripe stripe, ShardSet lost) {
    var call = Call.decode(shape.all().minus(lost), lost);
    var result = call("decode of lost shards " + lost, call, stripe, withheld(stripe, call));
    expect(stripe, result, lost);
  }

  /** Returns the ranges that a repair reads: those that the coder names, or the usual ones. */
  static List<Coder.Read> reads(Driver driver, Shape shape, int lost, long length) {
    List<Coder.Read> reads;
    try {
      reads = driver.repairReads(lost, length);
    } catch (UnsupportedOperationException usual) {
      return shape.usualRepairSources(lost).stream()
          .mapToObj(shard -> new Coder.Read(shard, 0, length))
          .toList();
    }
    for (var read : reads) {
      if (read.shard() < 0
          || read.shard() >= shape.n()
          || read.shard() == lost
          || read.offset() < 0
          || read.length() < 0
          || read.length() > length - read.offset()) {
        throw new CoderException(
            "asks for %d bytes at %d of shard %d, expected a range within another shard"
                .formatted(read.length(), read.offset(), read.shard()));
      }
    }
    return reads;
  }

  static ShardSet sources(List<Coder.Read> reads) {
    return ShardSet.of(reads.stream().mapToInt(Coder.Read::shard).toArray());
  }

  /** Repairs a shard from only the bytes that the coder asks for, and returns their number. */
  private long repair(Stripe stripe, int lost) {
    steps.accept("reads to repair shard " + lost + " of " + stripe.length() + " bytes");
    var reads = reads(driver, shape, lost, stripe.length());
    var inputs = IntStream.range(0, shape.n()).mapToObj(_ -> noise(stripe.length())).toList();
    var given = IntStream.range(0, shape.n()).mapToObj(_ -> new BitSet()).toList();
    for (var read : reads) {
      int from = (int) read.offset();
      int length = (int) read.length();
      System.arraycopy(
          stripe.shards.get(read.shard()), from, inputs.get(read.shard()), from, length);
      given.get(read.shard()).set(from, from + length);
    }
    var call = Call.decode(sources(reads), ShardSet.of(lost));
    differ(inputs.get(lost), stripe.shards.get(lost));
    var step = "repair of shard " + lost + " from only its declared reads in " + call.present();
    expect(stripe, call(step, call, stripe, inputs), call.wanted());
    return given.stream().mapToLong(BitSet::cardinality).sum();
  }

  private void range(Stripe whole) {
    var call = Call.decode(sources(reads(driver, shape, 0, whole.length())), ShardSet.of(0));
    for (int length : PATTERN_LENGTHS) {
      int from = random.nextInt(whole.length() - length);
      var part =
          new Stripe(
              whole.layout.slice(from, length),
              whole.shards.stream()
                  .map(it -> Arrays.copyOfRange(it, from, from + length))
                  .toList());
      var step = "degraded read of shard 0 from byte " + from;
      expect(part, call(step, call, part, withheld(part, call)), call.wanted());
    }
  }

  private boolean supports(Call call, Stripe stripe) {
    try {
      call(Operation.valueOf(call.function().name()).toString(), call, stripe, stripe.shards);
      return true;
    } catch (UnsupportedOperationException missing) {
      return false;
    }
  }

  private void verify(Stripe stripe, int damaged) {
    var call = Call.verify(shape);
    if (!call("verify of an intact stripe", call, stripe, stripe.shards).matches) {
      throw new CoderException("reports a mismatch, expected none");
    }
    int length = stripe.length();
    for (int at : IntStream.of(0, random.nextInt(length), length - 1).distinct().toArray()) {
      var inputs = stripe.copy();
      inputs.get(damaged)[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
      var step = "verify with a flipped bit in byte " + at + " of shard " + damaged;
      if (call(step, call, stripe, inputs).matches) {
        throw new CoderException("reports no mismatch, expected one");
      }
    }
  }

  private void update(Stripe stripe, int changed) {
    var delta = noise(stripe.length());
    var data = stripe.copy();
    for (int i = 0; i < delta.length; i++) {
      data.get(changed)[i] ^= delta[i];
    }
    var expected = encode(new Stripe(stripe.layout, data));
    var inputs = stripe.copy();
    shape.data().stream().forEach(i -> inputs.set(i, i == changed ? delta : noise(delta.length)));
    var call = Call.update(shape, changed);
    expect(expected, call("update of shard " + changed, call, stripe, inputs), call.wanted());
  }

  /** Returns the shards of a stripe, with other bytes in those that a call does not get. */
  private List<byte[]> withheld(Stripe stripe, Call call) {
    var inputs = new ArrayList<>(stripe.shards);
    for (int shard = 0; shard < shape.n(); shard++) {
      if (!call.present().contains(shard)) {
        inputs.set(shard, noise(stripe.length()));
        differ(inputs.get(shard), stripe.shards.get(shard));
      }
    }
    return inputs;
  }

  /** Ensures that a coder that omits the last byte is not right by chance. */
  private static void differ(byte[] noise, byte[] original) {
    noise[noise.length - 1] = (byte) ~original[original.length - 1];
  }

  private record Result(List<byte[]> shards, boolean matches) {}

  private Result call(String step, Call call, Stripe stripe, List<byte[]> inputs) {
    var layout = stripe.layout;
    int length = stripe.length();
    var alignment = layout.offset() % GUARD_BYTES == 0 ? "aligned" : "unaligned";
    steps.accept(step + ", " + length + " bytes per shard, " + alignment);
    var guard = MemorySegment.ofArray(noise(GUARD_BYTES));
    var before = layout.slice(-GUARD_BYTES, GUARD_BYTES);
    var after = layout.slice(length, GUARD_BYTES);
    for (int i = 0; i < shape.n(); i++) {
      driver.shard(before, 0, i).copyFrom(guard);
      driver.shard(layout, 0, i).copyFrom(MemorySegment.ofArray(inputs.get(i)));
      driver.shard(after, 0, i).copyFrom(guard);
    }
    boolean matches = driver.prepare(call, layout).run(0, 1);
    var outputs = new ArrayList<byte[]>();
    for (int i = 0; i < shape.n(); i++) {
      if (driver.shard(before, 0, i).mismatch(guard) >= 0
          || driver.shard(after, 0, i).mismatch(guard) >= 0) {
        throw new CoderException("wrote outside of shard " + i);
      }
      outputs.add(new byte[length]);
      MemorySegment.ofArray(outputs.getLast()).copyFrom(driver.shard(layout, 0, i));
      if (call.present().contains(i) && !Arrays.equals(outputs.getLast(), inputs.get(i))) {
        throw new CoderException("changed shard " + i + ", which is an input");
      }
    }
    return new Result(outputs, matches);
  }

  private static void expect(Stripe expected, Result found, ShardSet wanted) {
    for (int shard : wanted.stream().toArray()) {
      var right = expected.shards.get(shard);
      var computed = found.shards.get(shard);
      int at = Arrays.mismatch(right, computed);
      if (at >= 0) {
        throw new CoderException(
            "byte %d of shard %d is %02x, expected %02x"
                .formatted(at, shard, computed[at], right[at]));
      }
    }
  }

  private byte[] noise(int length) {
    var bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }
}
