package ninebark.storagenode.planner;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.erasure.durability.Assumptions;
import ninebark.erasure.durability.Claim;
import ninebark.erasure.durability.ExactChain;
import ninebark.erasure.durability.FailureRate;
import ninebark.erasure.durability.FirstYear;
import ninebark.erasure.durability.LatentCorruption;
import ninebark.erasure.durability.Redundancy;
import ninebark.erasure.durability.RepairTime;
import ninebark.storagenode.ChosenCodes.Schemes;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;

/**
 * Chooses the schemes of a storage class. It searches all schemes that the drives allow for the
 * cheapest that reaches the goal of durability with full drives, or that has the parity which the
 * owner chose. Pure.
 *
 * <p>The long-term scheme decides the usable space, so it is chosen first. Small uploads use it
 * too, unless it has so many shards that they would be slow.
 *
 * <p>Invariant: only the drives of the cluster map and the configuration count, no measurement. So
 * every gateway and every start makes the same choice.
 */
public final class SchemeChoice {
  /** Silent corruptions of one shard. */
  public static final double ASSUMED_CORRUPTIONS_PER_SHARD_YEAR = 1e-4;

  /** No wider scheme is chosen by default, because a repair reads all data shards. */
  static final Scheme WIDEST = Scheme.rs(10, 4);

  /**
   * Of two schemes that take the same space, the wider survives more failures. But where half of
   * the shards are parity, as with two AZs, every width would tie, so the narrower comes first.
   */
  private static final Comparator<Scheme> CHEAPEST_FIRST =
      Comparator.comparingDouble(SchemeChoice::overhead)
          .thenComparingInt(scheme -> scheme.k() > scheme.m() ? -scheme.n() : scheme.n());

  /** Two AZs need so many parity shards to keep a spare shard at a bearable cost. */
  private static final int MAX_PARITY = 6;

  /**
   * The schemes that a goal can lead to, the cheapest first. No goal justifies more space than
   * three copies take.
   */
  public static final List<Scheme> CANDIDATES =
      all(1, MAX_PARITY)
          .filter(scheme -> scheme.n() <= WIDEST.n() && overhead(scheme) <= 2)
          .toList();

  /** The usual schemes for uploads, best first. More shards would make uploads slower. */
  private static final List<Scheme> UPLOAD =
      List.of(Scheme.rs(6, 2), Scheme.rs(4, 2), Scheme.rs(2, 2), Scheme.rs(1, 2), Scheme.rs(1, 1));

  /** The usual schemes for data older than a day, best first. */
  private static final List<Scheme> LONG_TERM =
      Stream.concat(
              Stream.of(Scheme.rs(10, 4), Scheme.rs(6, 3), Scheme.rs(5, 3), Scheme.rs(3, 3)),
              UPLOAD.stream())
          .toList();

  /**
   * The usual schemes that survive the loss of an AZ and one more disk in some clusters, the
   * cheapest first. RS(10,4) needs five AZs for that, RS(8,4) four, RS(7,5) three, and RS(4,6) two.
   * The narrower ones are for clusters with fewer disks.
   */
  private static final List<Scheme> WITH_SPARE =
      List.of(
          Scheme.rs(10, 4),
          Scheme.rs(8, 4),
          Scheme.rs(6, 3),
          Scheme.rs(5, 3),
          Scheme.rs(7, 5),
          Scheme.rs(5, 4),
          Scheme.rs(3, 3),
          Scheme.rs(2, 2),
          Scheme.rs(4, 6),
          Scheme.rs(2, 3),
          Scheme.rs(3, 5),
          Scheme.rs(2, 4),
          Scheme.rs(1, 2),
          Scheme.rs(1, 3));

  /** The most shards of an upload. */
  static final int MAX_UPLOAD_SHARDS = 9;

  /** The scheme for uploads wherever it reaches the goal and survives an AZ. */
  static final Scheme PREFERRED_UPLOAD = UPLOAD.getFirst();

  /** The part of a hard disk's rate that is left for a rebuild while clients upload. */
  private static final double BUSY_HDD_SHARE = 0.45;

  private final List<DiskLocation> disks;
  private final PlannerConfig config;
  private final Predicate<Scheme> canBePlaced;
  private final boolean needsSpare;
  private final Optional<Integer> parity;
  private final boolean isCluster;

  /** One drive of each kind and size. */
  private final List<Drive> drives;

  private final Map<Scheme, Boolean> possible = new HashMap<>();
  private final Map<Scheme, Double> losses = new HashMap<>();

  /**
   * @param disks the disks that the class may use, each of which counts as a drive
   * @param isCluster true if storage nodes share the work of a rebuild
   * @param needsSpare true if the schemes must survive the loss of an AZ and one more disk
   * @param parity the number of parity shards, if the owner has chosen it
   * @param canBePlaced returns true if these disks can provide a scheme, with the spare if needed
   */
  SchemeChoice(
      List<DiskLocation> disks,
      PlannerConfig config,
      boolean isCluster,
      boolean needsSpare,
      Optional<Integer> parity,
      Predicate<Scheme> canBePlaced) {
    this.disks = disks;
    this.config = config;
    this.isCluster = isCluster;
    this.canBePlaced = canBePlaced;
    this.needsSpare = needsSpare;
    this.parity = parity;
    drives =
        disks.stream()
            .map(DiskLocation::drive)
            .map(drive -> new Drive("", "", "", "", drive.deviceClass(), drive.capacityBytes()))
            .distinct()
            .toList();
  }

  /**
   * Returns the schemes for disks whose nines cannot guide a search, such as the folders of one
   * drive.
   */
  Schemes usual() {
    return parity.flatMap(this::withParity).orElseGet(this::byDiskCount);
  }

  private Schemes byDiskCount() {
    if (!needsSpare) {
      return new Schemes(firstPossible(UPLOAD), firstPossible(LONG_TERM));
    }
    var uploads =
        Stream.concat(Stream.of(PREFERRED_UPLOAD), WITH_SPARE.stream())
            .filter(scheme -> scheme.n() <= MAX_UPLOAD_SHARDS);
    return new Schemes(firstPossible(uploads.toList()), firstPossible(WITH_SPARE));
  }

  /**
   * Returns the cheapest schemes that reach the goal, or else the cheapest with the most parity.
   */
  Schemes choose(double goalNines) {
    var usual = usual();
    if (parity.isPresent() || !isPossible(usual.upload())) {
      return usual;
    }
    // The store is designed and measured for RS(6,2) and RS(10,4), so only a lower goal than the
    // default replaces them by cheaper schemes.
    boolean followsDesign = goalNines >= DurabilityConfig.ELEVEN_NINES;
    double leastOverhead = followsDesign && usual.longTerm().equals(WIDEST) ? overhead(WIDEST) : 0;
    boolean keepsUpload =
        followsDesign && usual.upload().equals(PREFERRED_UPLOAD) && nines(usual) >= goalNines;
    return CANDIDATES.stream()
        .filter(scheme -> scheme.n() <= disks.size() && overhead(scheme) >= leastOverhead)
        .flatMap(scheme ->
            keepsUpload ? Stream.of(new Schemes(PREFERRED_UPLOAD, scheme)) : withUploads(scheme))
        .filter(schemes -> nines(schemes) >= goalNines && arePossible(schemes))
        .findFirst()
        .or(() -> withMostParity(CANDIDATES.stream()))
        .orElse(usual);
  }

  /** A store that has lost too many drives for this parity gets as much as they allow. */
  private Optional<Schemes> withParity(int wanted) {
    return withMostParity(all(1, wanted));
  }

  private Optional<Schemes> withMostParity(Stream<Scheme> schemes) {
    return schemes
        .sorted(Comparator.comparingInt(Scheme::m).reversed().thenComparing(CHEAPEST_FIRST))
        .flatMap(SchemeChoice::withUploads)
        .filter(pair -> pair.upload().m() == pair.longTerm().m() && arePossible(pair))
        .findFirst();
  }

  /**
   * Returns a long-term scheme with each scheme that its uploads could have, the best first. A
   * single parity shard is left to those who chose it, because it stops uploads while a drive is
   * away.
   */
  private static Stream<Schemes> withUploads(Scheme longTerm) {
    if (longTerm.n() <= MAX_UPLOAD_SHARDS) {
      return Stream.of(new Schemes(longTerm, longTerm));
    }
    var narrow =
        all(Math.min(2, longTerm.m()), longTerm.m())
            .filter(scheme ->
                scheme.n() <= MAX_UPLOAD_SHARDS
                    && scheme.k() <= PREFERRED_UPLOAD.k()
                    && overhead(scheme) <= 2);
    return Stream.concat(narrow, Stream.of(longTerm)).map(upload -> new Schemes(upload, longTerm));
  }

  /** Returns the schemes of every width with so many parity shards, the cheapest first. */
  static Stream<Scheme> all(int leastParity, int mostParity) {
    return IntStream.rangeClosed(leastParity, mostParity)
        .boxed()
        .flatMap(m -> IntStream.rangeClosed(1, WIDEST.k()).mapToObj(k -> Scheme.rs(k, m)))
        .sorted(CHEAPEST_FIRST);
  }

  private static double overhead(Scheme scheme) {
    return (double) scheme.m() / scheme.k();
  }

  private boolean arePossible(Schemes schemes) {
    return isPossible(schemes.longTerm()) && isPossible(schemes.upload());
  }

  private Scheme firstPossible(List<Scheme> schemes) {
    return schemes.stream().filter(this::isPossible).findFirst().orElse(schemes.getLast());
  }

  private boolean isPossible(Scheme scheme) {
    return possible.computeIfAbsent(scheme, canBePlaced::test);
  }

  double nines(Schemes schemes) {
    return new FirstYear(uploadLoss(schemes.upload()), lossWithoutRoom(schemes.longTerm()), 0)
        .nines()
        .value();
  }

  /** Only the preferred scheme counts on other disks to take over, which need room for that. */
  private double uploadLoss(Scheme scheme) {
    return scheme.equals(PREFERRED_UPLOAD) && disks.size() > scheme.n()
        ? lossPerYear(scheme, Duration.ZERO)
        : lossWithoutRoom(scheme);
  }

  private double lossWithoutRoom(Scheme scheme) {
    return losses.computeIfAbsent(
        scheme, _ -> lossPerYear(scheme, config.durability().replacementTime()));
  }

  private double lossPerYear(Scheme scheme, Duration replacement) {
    var slowest =
        drives.stream()
            .max(Comparator.comparing(drive -> missingTime(drive, scheme, replacement)))
            .orElseThrow();
    var assumptions =
        Assumptions.of(
                Redundancy.rs(scheme.k(), scheme.m()),
                FailureRate.perYear(config.durability().assumedAfrPercent() / 100),
                new RepairTime.Given(missingTime(slowest, scheme, replacement)))
            .withLatent(
                new LatentCorruption(
                    FailureRate.perYear(ASSUMED_CORRUPTIONS_PER_SHARD_YEAR),
                    config.scrubIntervals().get(slowest.deviceClass()),
                    Duration.ofMinutes(1)));
    return Claim.of(assumptions, new ExactChain()).lossPerStripeYear();
  }

  private Duration missingTime(Drive drive, Scheme scheme, Duration replacement) {
    return new MissingTime(
            config.grace(),
            replacement,
            Math.min(drive.capacityBytes(), config.maxDiskBytes()),
            rebuildBytesPerSecond(drive, scheme, replacement))
        .total();
  }

  /**
   * Only the preferred scheme counts on the help of many drives. A few hard disks count as busy
   * with uploads instead, so that this weak scheme is not chosen where it would cost a cheaper
   * long-term scheme.
   */
  private double rebuildBytesPerSecond(Drive drive, Scheme scheme, Duration replacement) {
    var rate = RebuildRate.of(drive.deviceClass(), disks, config.durability());
    boolean isTakenOver = replacement.isZero() && scheme.equals(PREFERRED_UPLOAD);
    boolean isHdd = drive.deviceClass() == DeviceClass.HDD;
    if (isTakenOver && isCluster && (!isHdd || disks.size() >= WIDEST.n())) {
      return rate.ofDrive(scheme);
    }
    double ofOneDrive =
        MissingTime.assumedBytesPerSecond(drive.deviceClass())
            * (isTakenOver && isHdd ? BUSY_HDD_SHARE : 1);
    return isCluster ? Math.min(ofOneDrive, rate.overLinks(scheme, 1)) : ofOneDrive;
  }
}
