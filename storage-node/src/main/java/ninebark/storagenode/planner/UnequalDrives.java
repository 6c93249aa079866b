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
  /** A new code must hold this share of what the best code with as much parity holds. */
  private static final double GOOD_SHARE = 0.97;

  /** A code in use stays while it holds this share, because a change re-encodes all data. */
  private static final double KEPT_SHARE = 0.93;

  /** Amounts of space that differ only by rounding. */
  private static final double SAME_SHARE = 0.999;

  /** More parity must leave this share of the space that any code could give. */
  private static final double AFFORDABLE_SHARE = 0.25;

  /**
   * The bytes of objects that the drives hold with a code, and the AZs or drives that may then
   * fail.
   */
  record Yield(long usableBytes, int survivedAzCount, int survivedDriveCount) {
    /** That of a code that the drives cannot provide. */
    static final Yield NONE = new Yield(0, 0, 0);

    boolean isAtLeast(Yield other) {
      return (double) usableBytes >= SAME_SHARE * (double) other.usableBytes
          && survivedAzCount >= other.survivedAzCount;
    }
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

  Schemes forNewStore() {
    return settled(best(one -> isAffordable(one.longTerm())).orElse(usual));
  }

  /** A store that loses drives needs its space, so it spends none on more parity than it had. */
  Schemes afterRemoval(Schemes present) {
    var best =
        best(one -> isAffordable(one.longTerm()) && one.longTerm().m() <= present.longTerm().m())
            .orElseGet(this::forNewStore);
    return settled(mayStay(present, best) ? present : best);
  }

  /** Returns codes with at least the parity, the tolerance of AZs and the space of before. */
  Schemes afterAddition(Schemes present, Yield before) {
    if (bytes(present.upload()) == 0 || bytes(present.longTerm()) == 0) {
      // A second or third AZ has raised the demands.
      int parity = before.survivedDriveCount;
      Predicate<Schemes> isAsSafe =
          one ->
              one.longTerm().m() >= parity
                  && one.upload().m() >= Math.min(parity, present.upload().m())
                  && isAffordable(one.longTerm());
      return best(isAsSafe.and(one -> bytes(one.longTerm()) >= (double) before.usableBytes))
          .or(() -> best(isAsSafe))
          .map(this::settled)
          .orElseGet(this::forNewStore);
    }
    return new UnequalDrives(
            usual,
            yields.andThen(one -> one.survivedAzCount < before.survivedAzCount ? Yield.NONE : one),
            nines,
            mostParity)
        .holding(present, (double) before.usableBytes);
  }

  private Schemes holding(Schemes present, double leastBytes) {
    int parity = present.longTerm().m();
    var best =
        best(one ->
                hasParityOf(one, present)
                    && bytes(one.longTerm()) >= leastBytes
                    && (one.longTerm().m() == parity || isAffordable(one.longTerm())))
            .or(
                () ->
                    possible()
                        .filter(code -> code.m() >= parity)
                        .max(Comparator.comparingDouble(this::bytes))
                        .map(this::withUploadCode))
            .orElse(present);
    return bytes(present.longTerm()) >= leastBytes
            && (mayStay(present, best) || nines.applyAsDouble(best) < nines.applyAsDouble(present))
        ? present
        : best;
  }

  /** Takes further parity that costs no space now, so that it need not be offered later. */
  private Schemes settled(Schemes chosen) {
    return afterAddition(chosen, yields.apply(chosen.longTerm()));
  }

  private boolean mayStay(Schemes present, Schemes best) {
    return usesDrives(present, KEPT_SHARE) && hasParityOf(present, best);
  }

  private Optional<Schemes> best(Predicate<Schemes> isAllowed) {
    var isCandidate = isAllowed.and(one -> usesDrives(one, GOOD_SHARE));
    return Optional.of(usual)
        .filter(isCandidate)
        .or(
            () ->
                possible()
                    .map(this::withUploadCode)
                    .filter(isCandidate)
                    .max(
                        Comparator.comparingDouble(nines)
                            .thenComparingDouble(one -> bytes(one.longTerm()))));
  }

  private Stream<Scheme> possible() {
    return SchemeChoice.all(1, mostParity).filter(code -> bytes(code) > 0);
  }

  static boolean hasParityOf(Schemes one, Schemes other) {
    return one.longTerm().m() >= other.longTerm().m() && one.upload().m() >= other.upload().m();
  }

  /** As with equal drives, no goal justifies more than three full copies. */
  private boolean isAffordable(Scheme code) {
    return (code.k() > 1 || code.m() <= 2)
        && bytes(code) >= AFFORDABLE_SHARE * mostBytes(_ -> true);
  }

  /** The code of uploads must reach as much of the drives, or uploads would stop too early. */
  private boolean usesDrives(Schemes schemes, double share) {
    var code = schemes.longTerm();
    return bytes(code) > 0
        && bytes(code) >= share * mostBytes(other -> other.m() == code.m())
        && shardBytes(schemes.upload()) >= share * shardBytes(code);
  }

  private Schemes withUploadCode(Scheme code) {
    var narrow =
        new Schemes(
            Scheme.rs(Math.min(code.k(), SchemeChoice.MAX_UPLOAD_SHARDS - code.m()), code.m()),
            code);
    return usesDrives(narrow, GOOD_SHARE) ? narrow : new Schemes(code, code);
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
