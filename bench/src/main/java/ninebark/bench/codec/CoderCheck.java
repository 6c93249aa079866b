package ninebark.bench.codec;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.ObjDoubleConsumer;
import java.util.stream.IntStream;
import ninebark.bench.codec.GuardedCoder.Dirt;
import ninebark.bench.codec.GuardedCoder.Stripe;
import ninebark.bench.coder.CoderCall;
import ninebark.bench.coder.CoderException;
import ninebark.bench.coder.Driver;
import ninebark.bench.coder.Granularity;
import ninebark.bench.coder.Layout;
import ninebark.bench.coder.Positions;
import ninebark.bench.coder.Shape;
import ninebark.bench.report.CodeFigures;

/**
 * Checks that a coder is correct, whatever its matrix, and measures what its repairs read. A wrong
 * coder causes a {@link CoderException}.
 *
 * <p>The check does not know the right parities, so it requires that they lead back to the data.
 * All combinations of erasure pattern, content, length and address would be too many. So it varies
 * one at a time: all patterns with short shards, then all contents, lengths and addresses with a
 * few patterns that together need every parity. The seed chooses only the random bytes, and the
 * sample of a scheme with very many patterns.
 */
final class CoderCheck {
  /** The most copies of a stripe that a check holds at a time. */
  static final long STRIPE_COPIES = 6;

  /** Every length up to this is checked: two of the widest vectors, and a tail. */
  private static final int ALL_LENGTHS_TO = 130;

  /** Coders with coarse lengths get every number of their units up to this. */
  private static final int ALL_UNITS_TO = 17;

  /** Lengths around the usual sizes of unrolled loops and of chunks. */
  private static final List<Integer> LONGER_LENGTHS =
      List.of(192, 255, 256, 257, 511, 1023, 1024, 2049, 4095, 4096, 4097, 8193, 32768, 65537);

  /** Lengths that are not timed are left out if their stripe would be larger than this. */
  private static final long MAX_STRIPE_BYTES = 32 << 20;

  /** Long enough that no wrong result is right by chance. */
  private static final List<Integer> PATTERN_LENGTHS = List.of(67, 521, 1031);

  /** Whole vectors of any width, for which coders have code of their own. */
  private static final int ALIGNED_PATTERN_LENGTH = 512;

  /** Contains whole pages of zeros, and two periods of the longest repetition. */
  private static final int LONG_CONTENT_LENGTH = 16 * 1024;

  /** Repair traffic is reported for this length, which most numbers of sub-chunks divide. */
  private static final int TRAFFIC_LENGTH = 16 * 1024;

  /** Shorter, because a number of losses may have a hundred thousand patterns. */
  private static final int LOSS_LENGTH = 1024;

  /** Loops that are repeated for many stripes take at most this many positions or patterns. */
  private static final int FEW = 32;

  private static final int REVISITED_PATTERNS = 200;
  private static final int PARTIAL_FIRST_INTERVAL = 5;

  private final Driver driver;
  private final Shape shape;
  private final Granularity granularity;
  private final Options options;
  private final SplittableRandom random;
  private final Consumer<String> steps;
  private final ObjDoubleConsumer<Stage> progress;
  private final GuardedCoder coder;
  private final Set<TimedOperation> operations =
      EnumSet.of(TimedOperation.ENCODE, TimedOperation.DECODE, TimedOperation.REPAIR);

  /**
   * The choices of a check.
   *
   * @param shardSizes those that will be timed
   * @param losses those for which the user wants figures
   */
  record Options(
      ErasurePatterns.Limits limits,
      long seed,
      int azCount,
      List<Long> shardSizes,
      List<Loss> losses)
      implements Serializable {}

  /** The parts of a check, in their order. */
  enum Stage {
    MATRIX,
    RANKS,
    PATTERNS,
    REPAIRS,
    LOSSES,
    CONTENTS,
    LENGTHS,
    SIZES,
    GUARD_PAGES
  }

  CoderCheck(
      Driver driver,
      Shape shape,
      Options options,
      Consumer<String> steps,
      ObjDoubleConsumer<Stage> progress) {
    this.driver = driver;
    this.shape = shape;
    this.granularity = driver.granularity();
    this.options = options;
    this.random = new SplittableRandom(options.seed);
    this.steps = steps;
    this.progress = progress;
    this.coder = new GuardedCoder(driver, shape, random, steps);
  }

  /**
   * @param open starts a new instance of the coder, with memory for the given stride
   * @param steps gets a description of each call before it is made
   * @param progress gets the current stage, and the share of it that is done
   */
  static CoderProperties run(
      LongFunction<Driver> open,
      Shape shape,
      Options options,
      Consumer<String> steps,
      ObjDoubleConsumer<Stage> progress) {
    long stride;
    try (var driver = open.apply(GuardedCoder.stride(1))) {
      var granularity = driver.granularity();
      long longest = granularity.roundUp(longestShard(shape, options.shardSizes));
      stride = GuardedCoder.stride(longest + granularity.unitBytes());
    }
    CoderProperties findings;
    Stripe stripe;
    try (var driver = open.apply(stride)) {
      var check = new CoderCheck(driver, shape, options, steps, progress);
      findings = check.everything();
      stripe = check.unaligned(DataPattern.RANDOM, PATTERN_LENGTHS.getLast());
    }
    // A repair usually runs in a process that has not encoded anything.
    try (var driver = open.apply(stride)) {
      new CoderCheck(
              driver, shape, options, step -> steps.accept("a new coder's first " + step), progress)
          .decode(stripe, ErasurePatterns.runs(shape).getFirst(), Dirt.RANDOM);
    }
    return findings;
  }

  /** Returns the longest shard of a check, before it is rounded to the coder's unit. */
  static long longestShard(Shape shape, List<Long> shardSizes) {
    long own = Math.min(LONGER_LENGTHS.getLast(), MAX_STRIPE_BYTES / shape.n());
    return shardSizes.stream().reduce(own, Math::max);
  }

  private CoderProperties everything() {
    // Simple bugs come first, so that their message is not about a matrix.
    var first = unaligned(DataPattern.RANDOM, PATTERN_LENGTHS.getFirst());
    few(shape.all()).forEach(lost -> decode(first, Positions.of(lost), Dirt.RANDOM));
    var ranks = recoverMatrix();
    progress.accept(Stage.RANKS, 0);
    var proven = ranks.map(RankProof::run).orElse(new RankProof.Proven(List.of(), ""));
    progress.accept(Stage.PATTERNS, 0);
    var patterns =
        ErasurePatterns.of(
            shape,
            lost -> ranks.isPresent() && ranks.get().isDecodable(lost),
            options.limits,
            options.seed);
    everyPattern(patterns.patterns());
    var repairs = everyRepair();
    var losses = everyLoss(new LossSurvey.Decodability(shape, ranks, proven.shares()));
    double updatedParities = updatedParities();
    optionalFunctions();
    everyContent();
    everyLength();
    everyAddress();
    each(Stage.SIZES, options.shardSizes, this::timedSize);
    betweenGuardPages();
    boolean isProven = proven.shares().size() >= shape.tolerance();
    var decodable =
        !patterns.isSample()
            ? patterns.shares(shape)
            : isProven ? proven.shares() : Collections.nCopies(shape.tolerance(), 1.0);
    return new CoderProperties(
        operations,
        granularity,
        driver.version(),
        repairs,
        decodable,
        new CodeFigures.Evidence(
            patterns.patterns().size(), patterns.isSample(), isProven, proven.avoidableLoss()),
        updatedParities,
        losses);
  }

  private <T> void each(Stage stage, List<T> all, Consumer<T> check) {
    for (int i = 0; i < all.size(); i++) {
      progress.accept(stage, (double) i / all.size());
      check.accept(all.get(i));
    }
  }

  private Optional<RankProof> recoverMatrix() {
    return GeneratorRecovery.recover(
            shape,
            granularity,
            data -> {
              var layout = GuardedCoder.layout(data[0].length, 0, 0);
              return coder.encode(new Stripe(layout, data, "single bits"), Dirt.RANDOM).shards();
            })
        .map(codes -> new RankProof(shape, codes, steps, it -> progress.accept(Stage.RANKS, it)));
  }

  private void everyPattern(List<Positions> patterns) {
    var odd = PATTERN_LENGTHS.stream().map(it -> unaligned(DataPattern.RANDOM, it)).toList();
    var even = aligned(DataPattern.MIXED, ALIGNED_PATTERN_LENGTH);
    for (int i = 0; i < patterns.size(); i++) {
      progress.accept(Stage.PATTERNS, (double) i / patterns.size());
      var lost = patterns.get(i);
      // A cache that ignores the wanted shards is wrong only if its first call wants fewer.
      if ((patterns.size() - 1 - i) % PARTIAL_FIRST_INTERVAL == 0) {
        decodeOnly(even, lost, lost.toArray()[i % lost.size()]);
      }
      decode(odd.get(i % odd.size()), lost, Dirt.RANDOM);
      decode(even, lost, Dirt.RANDOM);
    }
    // For coders that cache what they prepare: patterns return after many others, and consecutive
    // calls differ only in the wanted shards, or only in the present ones.
    for (var lost : spread(patterns, REVISITED_PATTERNS).reversed()) {
      for (int shard : spread(lost.stream().boxed().toList(), 2)) {
        decodeOnly(even, lost, shard);
      }
      decode(even, lost, Dirt.RANDOM);
    }
    for (int shard : few(shape.all())) {
      var containing = patterns.stream().filter(lost -> lost.contains(shard)).toList();
      spread(containing, 4).forEach(lost -> decodeOnly(odd.getFirst(), lost, shard));
    }
  }

  /** Repairs each position, and returns the cost of each repair. */
  List<CodeFigures.Repair> everyRepair() {
    var odd = unaligned(DataPattern.RANDOM, PATTERN_LENGTHS.getLast());
    // The time for all positions grows with the square of their number.
    var even = aligned(DataPattern.RANDOM, shape.isWide() ? TRAFFIC_LENGTH / 8 : TRAFFIC_LENGTH);
    int[] azs = shape.azOfEachShard(options.azCount);
    var costs = new ArrayList<CodeFigures.Repair>();
    boolean readsWholeShards = true;
    for (int lost = 0; lost < shape.n(); lost++) {
      progress.accept(Stage.REPAIRS, (double) lost / shape.n());
      repair(odd, lost);
      var reads = repair(even, lost);
      costs.add(reads.cost(azs));
      readsWholeShards &= reads.areWholeShards();
    }
    // A code with sub-chunks mixes different offsets of its shards, so a range is no stripe.
    if (readsWholeShards && granularity.subPacketization() == 1) {
      few(shape.data()).forEach(lost -> range(even, lost));
      operations.add(TimedOperation.RANGE);
    }
    return costs;
  }

  /** Repairs the patterns of each chosen loss, and returns their figures. */
  List<LossSurvey.Result> everyLoss(LossSurvey.Decodability code) {
    var stripe = aligned(DataPattern.RANDOM, LOSS_LENGTH);
    var survey = new LossSurvey(driver, options, code, stripe.length(), it -> repair(stripe, it));
    var results = new ArrayList<LossSurvey.Result>();
    for (var loss : options.losses) {
      steps.accept("reads to repair the loss of " + loss);
      results.add(
          survey.run(
              loss,
              it -> progress.accept(Stage.LOSSES, (results.size() + it) / options.losses.size())));
    }
    return results;
  }

  /** Returns the mean number of parities that change if one data shard gets other bytes. */
  private double updatedParities() {
    var before = aligned(DataPattern.RANDOM, PATTERN_LENGTHS.getFirst());
    long changed = 0;
    for (int shard = 0; shard < shape.k(); shard++) {
      var data = before.shards().clone();
      data[shard] = DataPattern.RANDOM.generate(1, before.length(), random)[0];
      var after = coder.encode(before.with(data), Dirt.RANDOM).shards();
      changed +=
          shape.parity().stream().filter(i -> !Arrays.equals(before.shards()[i], after[i])).count();
    }
    return (double) changed / shape.k();
  }

  private void optionalFunctions() {
    var stripe = unaligned(DataPattern.RANDOM, PATTERN_LENGTHS.getLast());
    if (supports(CoderCall.verify(shape), stripe)) {
      operations.add(TimedOperation.VERIFY);
      shape.all().stream().forEach(shard -> verify(stripe, shard));
      var brief = aligned(DataPattern.RANDOM, ALL_LENGTHS_TO);
      for (int at : spread(IntStream.range(0, brief.length()).boxed().toList(), 256)) {
        requireMismatch(brief, at % Byte.SIZE, Positions.of(0), at);
        requireMismatch(brief, at % Byte.SIZE, Positions.of(shape.n() - 1), at);
      }
      verifyFlipsThatCancel(stripe);
    }
    if (supports(CoderCall.update(shape, 0), stripe)) {
      operations.add(TimedOperation.UPDATE);
      shape.data().stream().forEach(shard -> update(stripe, shard, DataPattern.RANDOM));
    }
  }

  private void everyContent() {
    each(
        Stage.CONTENTS,
        List.of(DataPattern.values()),
        content -> {
          var even = aligned(content, ALIGNED_PATTERN_LENGTH);
          few(shape.all()).forEach(lost -> repair(even, lost));
          for (var dirt : Dirt.values()) {
            roundTrip(even, dirt, FEW);
          }
          optionalOperations(even, content);
          everyOperation(unaligned(content, PATTERN_LENGTHS.getLast()), content);
          everyOperation(unaligned(content, 7), content);
          everyOperation(aligned(content, LONG_CONTENT_LENGTH), content);
        });
    for (int special : few(shape.data())) {
      var some = aligned(DataPattern.RANDOM, ALIGNED_PATTERN_LENGTH);
      for (boolean isZero : List.of(true, false)) {
        var data = new byte[shape.k()][];
        Arrays.setAll(
            data, i -> (i == special) == isZero ? new byte[some.length()] : some.shards()[i]);
        var content = (isZero ? "zeros in shard " : "zeros except in shard ") + special;
        roundTrip(
            coder.encode(new Stripe(some.layout(), data, content), Dirt.RANDOM), Dirt.RANDOM, FEW);
      }
    }
  }

  private int[] lengths() {
    var units = IntStream.rangeClosed(1, ALL_UNITS_TO).map(it -> it * granularity.unitBytes());
    var bytes =
        IntStream.concat(
            IntStream.rangeClosed(1, ALL_LENGTHS_TO),
            LONGER_LENGTHS.stream().mapToInt(Integer::intValue));
    return IntStream.concat(units, bytes).map(this::valid).distinct().toArray();
  }

  private void everyLength() {
    each(
        Stage.LENGTHS,
        Arrays.stream(lengths()).boxed().toList(),
        length -> {
          var stripe = aligned(DataPattern.RANDOM, length);
          few(shape.all()).forEach(lost -> decode(stripe, Positions.of(lost), Dirt.RANDOM));
          decodeInPart(stripe);
          everyOperation(stripe, DataPattern.RANDOM);
          everyOperation(unaligned(DataPattern.RANDOM, length), DataPattern.RANDOM);
        });
  }

  /**
   * Finds reads beyond a shard. It comes last, because a crash explains less than other failures.
   */
  private void betweenGuardPages() {
    var timed =
        options.shardSizes.stream().mapToInt(it -> Math.toIntExact(granularity.roundUp(it)));
    var lengths = IntStream.concat(Arrays.stream(lengths()), timed).distinct().boxed().toList();
    each(
        Stage.GUARD_PAGES,
        lengths,
        length -> {
          var data = DataPattern.RANDOM.generate(shape.k(), length, random);
          for (var layout :
              List.of(Layout.beforeGuardPages(length), Layout.afterGuardPages(length))) {
            var stripe = new Stripe(layout, data, DataPattern.RANDOM.toString());
            everyOperation(coder.encode(stripe, Dirt.RANDOM), DataPattern.RANDOM);
          }
        });
  }

  /** Shards that are aligned for narrow vectors only, all alike or each in another way. */
  private void everyAddress() {
    for (int distance : List.of(1, 2, 4, 8, 16, 32, 63)) {
      int bytes = granularity.misalignment(distance);
      for (int length : List.of(ALIGNED_PATTERN_LENGTH, PATTERN_LENGTHS.getLast())) {
        everyOperation(
            encoded(DataPattern.RANDOM, valid(length), 128 + bytes, 0), DataPattern.RANDOM);
        everyOperation(encoded(DataPattern.RANDOM, valid(length), 64, bytes), DataPattern.RANDOM);
      }
    }
  }

  /** Coders split long shards into pieces, or among threads, and have other shortcuts for them. */
  private void timedSize(long size) {
    int length = Math.toIntExact(granularity.roundUp(size));
    var stripe = encoded(DataPattern.RANDOM, length, 0, 0);
    everyOperation(stripe, DataPattern.RANDOM);
    decodeInPart(stripe);
    // The timing repairs all positions, but compares only one of them after each iteration.
    IntStream.range(1, shape.n()).forEach(lost -> repair(stripe, lost));
    int odd = granularity.misalignment(13);
    int longer = length + granularity.unitBytes();
    var runs = ErasurePatterns.runs(shape);
    decode(encoded(DataPattern.HOLES, longer, odd, odd), runs.getFirst(), Dirt.RANDOM);
    for (var content :
        List.of(
            DataPattern.ZEROS,
            DataPattern.SHORT_OBJECT,
            DataPattern.INNER_BYTE,
            DataPattern.PERIOD_4096)) {
      decode(encoded(content, length, 0, 0), runs.getFirst(), Dirt.RANDOM);
    }
  }

  private void everyOperation(Stripe stripe, DataPattern content) {
    roundTrip(stripe, Dirt.RANDOM, 2);
    repair(stripe, 0);
    optionalOperations(stripe, content);
  }

  private void optionalOperations(Stripe stripe, DataPattern content) {
    if (operations.contains(TimedOperation.VERIFY)) {
      verify(stripe, shape.n() - 1);
    }
    if (operations.contains(TimedOperation.UPDATE)) {
      update(stripe, shape.k() - 1, content);
    }
  }

  /** Requires the same parities from a second encoding, and the data from these parities. */
  private void roundTrip(Stripe stripe, Dirt dirt, int patternCount) {
    coder.compute("second encode into other dirty buffers", CoderCall.encode(shape), stripe, dirt);
    var runs = ErasurePatterns.runs(shape);
    // The first run alone needs all parities, unless they are local or more than the data shards.
    int count = shape.l() == 0 && shape.m() <= shape.k() ? patternCount : FEW;
    spread(runs, count).forEach(lost -> decode(stripe, lost, dirt));
  }

  /** Returns at most {@code count} elements at equal distances, with the first and the last. */
  private static <T> List<T> spread(List<T> all, int count) {
    return all.size() <= count
        ? all
        : IntStream.range(0, count)
            .mapToObj(i -> all.get((int) ((long) i * (all.size() - 1) / (count - 1))))
            .toList();
  }

  private static List<Integer> few(Positions positions) {
    return spread(positions.stream().boxed().toList(), FEW);
  }

  /** Returns a length near the given one that the coder accepts and that fits the memory. */
  private int valid(int length) {
    return (int) granularity.roundUp(Math.min(length, longestShard(shape, List.of())));
  }

  private Stripe aligned(DataPattern content, int length) {
    return encoded(content, valid(length), 0, 0);
  }

  private Stripe unaligned(DataPattern content, int length) {
    int odd = granularity.misalignment(length | 1);
    return encoded(content, valid(length), odd, odd);
  }

  private Stripe encoded(DataPattern content, int length, int shift, int skew) {
    var data = content.generate(shape.k(), length, random);
    var layout = GuardedCoder.layout(length, shift, skew);
    return coder.encode(new Stripe(layout, data, content.toString()), Dirt.RANDOM);
  }

  private void decode(Stripe stripe, Positions lost, Dirt dirt) {
    var call = CoderCall.decode(shape.all().minus(lost), lost);
    coder.compute("decode of lost shards " + lost, call, stripe, dirt);
  }

  private void decodeOnly(Stripe stripe, Positions lost, int wanted) {
    var call = CoderCall.decode(shape.all().minus(lost), Positions.of(wanted));
    coder.compute(
        "decode of only shard " + wanted + " of lost shards " + lost, call, stripe, Dirt.RANDOM);
  }

  /** Loses a data shard and a parity, and wants each of them without the other. */
  private void decodeInPart(Stripe stripe) {
    if (shape.tolerance() >= 2) {
      var lost = Positions.of(0, shape.n() - 1);
      lost.stream().forEach(wanted -> decodeOnly(stripe, lost, wanted));
    }
  }

  private RepairReads repair(Stripe stripe, int lost) {
    int length = stripe.length();
    steps.accept("reads to repair shard " + lost + " of " + length + " bytes");
    var reads = RepairReads.of(driver, shape, lost, length);
    repair(stripe, reads);
    return reads;
  }

  /** Repairs shards from only the bytes that the coder asks for; all others are random. */
  private void repair(Stripe stripe, RepairReads reads) {
    int length = stripe.length();
    int[] lost = reads.lost().toArray();
    var inputs = new byte[shape.n()][];
    Arrays.setAll(inputs, _ -> coder.noise(length));
    // So that a coder that needs one byte more than it declares is not right by chance.
    for (var read : reads.ranges()) {
      for (long at : new long[] {read.offset() - 1, read.offset() + read.length()}) {
        if (at >= 0 && at < length) {
          inputs[read.shard()][(int) at] = (byte) ~stripe.shards()[read.shard()][(int) at];
        }
      }
    }
    for (int shard : lost) {
      inputs[shard][length - 1] = (byte) ~stripe.shards()[shard][length - 1];
    }
    for (var read : reads.ranges()) {
      int from = (int) read.offset();
      System.arraycopy(
          stripe.shards()[read.shard()], from, inputs[read.shard()], from, (int) read.length());
    }
    var call = reads.call();
    var shards = lost.length == 1 ? "shard " + lost[0] : "shards " + reads.lost();
    var step = "repair of " + shards + " from only its declared reads in " + call.present();
    coder.call(step, call, stripe.with(inputs));
    coder.expect(stripe, call.wanted());
  }

  private void range(Stripe whole, int lost) {
    var sources = RepairReads.of(driver, shape, lost, whole.length()).sources();
    int unit = granularity.unitBytes();
    for (int bytes : PATTERN_LENGTHS) {
      int length = valid(bytes);
      int from = (whole.length() - length) / unit * (lost + 1) / (shape.k() + 1) * unit;
      var shards = new byte[shape.n()][];
      Arrays.setAll(shards, i -> Arrays.copyOfRange(whole.shards()[i], from, from + length));
      coder.compute(
          "degraded read of shard " + lost + " from byte " + from,
          CoderCall.decode(sources, Positions.of(lost)),
          new Stripe(whole.layout().slice(from, length), shards, whole.content()),
          Dirt.RANDOM);
    }
  }

  private boolean supports(CoderCall call, Stripe stripe) {
    try {
      coder.call(TimedOperation.valueOf(call.function().name()).toString(), call, stripe);
      return true;
    } catch (UnsupportedOperationException missing) {
      return false;
    }
  }

  private void verify(Stripe stripe, int damaged) {
    if (!coder.call("verify of an intact stripe", CoderCall.verify(shape), stripe)) {
      throw new CoderException("reports a mismatch, expected none");
    }
    int length = stripe.length();
    for (int at : IntStream.of(0, length / 2, length - 1).distinct().toArray()) {
      requireMismatch(stripe, (at + damaged) % Byte.SIZE, Positions.of(damaged), at);
    }
  }

  /** A coder that sums up differences, or checks only the XOR of all shards, misses these. */
  private void verifyFlipsThatCancel(Stripe stripe) {
    int last = shape.n() - 1;
    for (int distance : List.of(1, 8, 64)) {
      requireMismatch(stripe, Byte.SIZE - 1, Positions.of(last), 0, distance);
    }
    if (shape.tolerance() >= 2) {
      requireMismatch(stripe, 0, Positions.of(0, 1), 0);
      requireMismatch(stripe, 0, Positions.of(last - 1, last), 0);
    }
  }

  private void requireMismatch(Stripe stripe, int bit, Positions damaged, int... offsets) {
    var inputs = stripe.shards().clone();
    for (int shard : damaged.toArray()) {
      inputs[shard] = inputs[shard].clone();
      for (int at : offsets) {
        inputs[shard][at] ^= (byte) (1 << bit);
      }
    }
    var step =
        ("verify with bit " + bit + " flipped in bytes " + Positions.of(offsets))
            + (" of shards " + damaged);
    if (coder.call(step, CoderCall.verify(shape), stripe.with(inputs))) {
      throw new CoderException("reports no mismatch, expected one");
    }
  }

  /** Requires that an update by a difference of this content gives the parities of an encoding. */
  private void update(Stripe stripe, int changed, DataPattern content) {
    var delta = content.generate(1, stripe.length(), random)[0];
    var data = stripe.shards().clone();
    data[changed] = data[changed].clone();
    for (int i = 0; i < delta.length; i++) {
      data[changed][i] ^= delta[i];
    }
    var expected = coder.encode(stripe.with(data), Dirt.RANDOM);
    var inputs = stripe.shards().clone();
    shape.data().stream()
        .forEach(i -> inputs[i] = i == changed ? delta : coder.noise(delta.length));
    var call = CoderCall.update(shape, changed);
    coder.call("update of shard " + changed, call, stripe.with(inputs));
    coder.expect(expected, call.wanted());
  }
}
