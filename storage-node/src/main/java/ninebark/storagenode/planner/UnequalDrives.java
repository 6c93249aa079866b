package ninebark.storagenode.planner;

import java.util.Comparator;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ChosenCodes.Schemes;

/**
 * Chooses the codes of a storage class for drives or machines of different sizes. A code that is as
 * wide as the store is full with its smallest drive, so a narrower code often holds much more.
 * Pure.
 *
 * <p>For each number of parity shards, only the codes that hold nearly the most are considered. Of
 * those, the usual codes for this number of drives come first, then the roomiest that reach the
 * goal of durability, and last the most durable.
 */
final class UnequalDrives {
  /** A code must hold this share of what the best code with as much parity holds. */
  private static final double GOOD_SHARE = 0.97;

  /** More parity must leave this share of the space that any code could give. */
  private static final double AFFORDABLE_SHARE = 0.25;

  /** The bytes of objects that the drives hold with a code, and the AZs that may then fail. */
  record Yield(long usableBytes, int survivedAzCount) {
    /** That of a code that the drives cannot provide. */
    static final Yield NONE = new Yield(0, 0);
  }

  private final Schemes usual;
  private final int mostParity;
  private final Function<Scheme, Yield> yields;
  private final ToDoubleFunction<Schemes> nines;

  /**
   * @param usual the codes that as many equal drives would get
   * @param nines returns the durability of codes, but no more than the goal
   */
  UnequalDrives(
      Schemes usual,
      Function<Scheme, Yield> yields,
      ToDoubleFunction<Schemes> nines,
      int mostParity) {
    this.mostParity = mostParity;
    this.usual = usual;
    this.yields = yields;
    this.nines = nines;
  }

  Schemes choose() {
    var chosen = best(one -> isAffordable(one.longTerm())).orElse(usual);
    int azCount = yields.apply(chosen.longTerm()).survivedAzCount;
    return new UnequalDrives(
            usual,
            yields.andThen(one -> one.survivedAzCount < azCount ? Yield.NONE : one),
            nines,
            mostParity)
        .withFreeParity(chosen);
  }

  /** Takes further parity that costs no space, so that it need not be offered later. */
  private Schemes withFreeParity(Schemes chosen) {
    return best(one ->
            hasParityOf(one, chosen)
                && bytes(one.longTerm()) >= bytes(chosen.longTerm())
                && isAffordable(one.longTerm()))
        .filter(better -> !hasParityOf(chosen, better))
        .filter(better -> nines.applyAsDouble(better) >= nines.applyAsDouble(chosen))
        .orElse(chosen);
  }

  private Optional<Schemes> best(Predicate<Schemes> isAllowed) {
    var isCandidate = isAllowed.and(one -> usesDrives(one));
    return Optional.of(usual)
        .filter(isCandidate)
        .or(() ->
            possible()
                .map(this::withUploadCode)
                .filter(isCandidate)
                .max(
                    Comparator.comparingDouble(nines)
                        .thenComparingDouble(one -> bytes(one.longTerm()))));
  }

  private Stream<Scheme> possible() {
    // As with equal drives, no goal justifies more than three full copies.
    return SchemeChoice.all(1, mostParity)
        .filter(code -> (code.k() > 1 || code.m() <= 2) && bytes(code) > 0);
  }

  private static boolean hasParityOf(Schemes one, Schemes other) {
    return one.longTerm().m() >= other.longTerm().m() && one.upload().m() >= other.upload().m();
  }

  private boolean isAffordable(Scheme code) {
    return bytes(code) >= AFFORDABLE_SHARE * mostBytes(_ -> true);
  }

  /** The code of uploads must reach as much of the drives, or uploads would stop too early. */
  private boolean usesDrives(Schemes schemes) {
    var code = schemes.longTerm();
    return bytes(code) > 0
        && bytes(code) >= GOOD_SHARE * mostBytes(other -> other.m() == code.m())
        && shardBytes(schemes.upload()) >= GOOD_SHARE * shardBytes(code);
  }

  private Schemes withUploadCode(Scheme code) {
    var narrow =
        new Schemes(
            Scheme.rs(Math.min(code.k(), SchemeChoice.MAX_UPLOAD_SHARDS - code.m()), code.m()),
            code);
    return usesDrives(narrow) ? narrow : new Schemes(code, code);
  }

  private double mostBytes(Predicate<Scheme> isCompared) {
    return possible().filter(isCompared).mapToDouble(this::bytes).max().orElse(0);
  }

  private double shardBytes(Scheme code) {
    return bytes(code) / code.k() * code.n();
  }

  private double bytes(Scheme code) {
    return (double) yields.apply(code).usableBytes;
  }
}
