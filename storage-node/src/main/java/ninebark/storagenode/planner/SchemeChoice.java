package ninebark.storagenode.planner;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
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
import ninebark.storagenode.file.Drive;

/**
 * Chooses the schemes of a storage class: the usual ones for its number of disks, or the cheapest
 * that reach its goal of durability with full drives. Pure.
 *
 * <p>Invariant: only the drives of the cluster map and the configuration count, no measurement. So
 * every gateway and every start makes the same choice.
 */
public final class SchemeChoice {
  /** Silent corruptions of one shard. */
  public static final double ASSUMED_CORRUPTIONS_PER_SHARD_YEAR = 1e-4;

  /** Schemes with three or four parity shards, the cheapest first. */
  public static final List<Scheme> STRONG =
      List.of(
          Scheme.rs(10, 4),
          Scheme.rs(8, 4),
          Scheme.rs(6, 3),
          Scheme.rs(5, 3),
          Scheme.rs(6, 4),
          Scheme.rs(4, 3),
          Scheme.rs(5, 4),
          Scheme.rs(4, 4),
          Scheme.rs(3, 3),
          Scheme.rs(3, 4),
          Scheme.rs(2, 3),
          Scheme.rs(2, 4));

  /** No scheme is chosen that has more data shards, all of which a repair reads. */
  static final Scheme WIDEST = Scheme.rs(10, 4);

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
   * The schemes that survive the loss of an AZ and one more disk in some clusters, the cheapest
   * first. RS(10,4) needs five AZs for that, RS(8,4) four, RS(7,5) three, and RS(4,6) two. The
   * narrower ones are for clusters with fewer disks.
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

  /** The schemes among which the choice is made, each list with the best first. */
  private record Candidates(List<Scheme> upload, List<Scheme> longTerm, List<Scheme> strong) {
    static final Candidates USUAL = new Candidates(UPLOAD, LONG_TERM, STRONG);

    static final Candidates SPARE =
        new Candidates(
            Stream.concat(Stream.of(PREFERRED_UPLOAD), WITH_SPARE.stream())
                .filter(scheme -> scheme.n() <= MAX_UPLOAD_SHARDS)
                .toList(),
            WITH_SPARE,
            Stream.concat(WITH_SPARE.stream(), STRONG.stream())
                .filter(scheme -> scheme.m() > 2)
                .distinct()
                .sorted(Comparator.comparingDouble(SchemeChoice::overhead))
                .toList());
  }

  private final List<DiskLocation> disks;
  private final PlannerConfig config;
  private final Predicate<Scheme> canBePlaced;
  private final Candidates candidates;
  private final boolean isCluster;

  /** One drive of each kind and size. */
  private final List<Drive> drives;

  private final Map<Scheme, Boolean> possible = new HashMap<>();
  private final Map<Scheme, Double> uploadLosses = new HashMap<>();
  private final Map<Scheme, Double> longTermLosses = new HashMap<>();

  /**
   * @param disks the disks that the class may use, each of which counts as a drive
   * @param isCluster true if storage nodes share the work of a rebuild
   * @param needsSpare true if the schemes must survive the loss of an AZ and one more disk
   * @param canBePlaced returns true if these disks can provide a scheme, with the spare if needed
   */
  SchemeChoice(
      List<DiskLocation> disks,
      PlannerConfig config,
      boolean isCluster,
      boolean needsSpare,
      Predicate<Scheme> canBePlaced) {
    this.disks = disks;
    this.config = config;
    this.isCluster = isCluster;
    this.canBePlaced = canBePlaced;
    candidates = needsSpare ? Candidates.SPARE : Candidates.USUAL;
    drives =
        disks.stream()
            .map(DiskLocation::drive)
            .map(drive -> new Drive("", "", "", "", drive.deviceClass(), drive.capacityBytes()))
            .distinct()
            .toList();
  }

  /** Returns the usual schemes for these disks, whatever their durability. */
  Schemes usual() {
    return new Schemes(firstPossible(candidates.upload), firstPossible(candidates.longTerm));
  }

  /** Returns the cheapest schemes that reach the goal, or else the most durable ones. */
  Schemes choose(double goalNines) {
    var usual = usual();
    if (!isPossible(usual.upload())) {
      return usual;
    }
    var best = usual;
    for (var next : alternatives(usual)) {
      if (nines(best) >= goalNines) {
        break;
      }
      if (nines(next) > nines(best) && isPossible(next.longTerm()) && isPossible(next.upload())) {
        best = next;
      }
    }
    return best;
  }

  /** Returns the same for rarely read data, for which a scheme of any width may save more space. */
  Schemes chooseForArchive(double goalNines) {
    var usual = choose(goalNines);
    if (usual.longTerm().equals(WIDEST)) {
      return usual;
    }
    return all(2, WIDEST.m())
        .filter(scheme -> overhead(scheme) < overhead(usual.longTerm()) && leavesSpareDisk(scheme))
        .sorted(Comparator.comparingDouble(SchemeChoice::overhead))
        .flatMap(
            scheme -> Stream.of(new Schemes(usual.upload(), scheme), new Schemes(scheme, scheme)))
        .filter(schemes -> nines(schemes) >= goalNines && isPossible(schemes.longTerm()))
        .findFirst()
        .orElse(usual);
  }

  /** Returns the schemes of every width with so many parity shards. */
  static Stream<Scheme> all(int leastParity, int mostParity) {
    return IntStream.rangeClosed(leastParity, mostParity)
        .boxed()
        .flatMap(m -> IntStream.rangeClosed(1, WIDEST.k()).mapToObj(k -> Scheme.rs(k, m)));
  }

  private static double overhead(Scheme scheme) {
    return (double) scheme.m() / scheme.k();
  }

  /**
   * Returns true if the scheme still survives an AZ without any one disk, so that each can be
   * drained.
   */
  private boolean leavesSpareDisk(Scheme scheme) {
    var perAz =
        disks.stream()
            .collect(Collectors.groupingBy(DiskLocation::az, Collectors.counting()))
            .values();
    long positions = perAz.stream().mapToLong(count -> Math.min(count, scheme.m())).sum();
    return positions - (perAz.stream().anyMatch(count -> count <= scheme.m()) ? 1 : 0)
        >= scheme.n();
  }

  /** Returns all pairs by the space of older data, and then by the parity shards of uploads. */
  private List<Schemes> alternatives(Schemes usual) {
    var uploads =
        Stream.concat(Stream.of(usual.upload()), candidates.strong.stream())
            .sorted(Comparator.comparingInt(Scheme::m))
            .toList();
    return Stream.concat(Stream.of(usual.longTerm()), candidates.strong.stream())
        .flatMap(
            longTerm ->
                uploads.stream()
                    .filter(upload -> upload.m() < longTerm.m() || upload.equals(longTerm))
                    .map(upload -> new Schemes(upload, longTerm)))
        .toList();
  }

  private Scheme firstPossible(List<Scheme> schemes) {
    return schemes.stream().filter(this::isPossible).findFirst().orElse(schemes.getLast());
  }

  private boolean isPossible(Scheme scheme) {
    return possible.computeIfAbsent(scheme, canBePlaced::test);
  }

  double nines(Schemes schemes) {
    return new FirstYear(
            uploadLosses.computeIfAbsent(schemes.upload(), this::uploadLoss),
            longTermLosses.computeIfAbsent(schemes.longTerm(), this::lossWithoutRoom),
            0)
        .nines()
        .value();
  }

  /** Counts on other disks to take over: a store that takes uploads is expected to have room. */
  private double uploadLoss(Scheme scheme) {
    return disks.size() > scheme.n() ? lossPerYear(scheme, Duration.ZERO) : lossWithoutRoom(scheme);
  }

  private double lossWithoutRoom(Scheme scheme) {
    return lossPerYear(scheme, config.durability().replacementTime());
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
   * Only the preferred scheme counts on the help of many drives. Otherwise some clusters whose
   * codes were chosen without such help would get less parity.
   */
  private double rebuildBytesPerSecond(Drive drive, Scheme scheme, Duration replacement) {
    double ofOneDrive = MissingTime.assumedBytesPerSecond(drive.deviceClass());
    if (!isCluster) {
      return ofOneDrive;
    }
    var rate = RebuildRate.of(drive.deviceClass(), disks, config.durability());
    return replacement.isZero() && scheme.equals(PREFERRED_UPLOAD)
        ? rate.ofDrive(scheme)
        : Math.min(ofOneDrive, rate.overLinks(scheme, 1));
  }
}
