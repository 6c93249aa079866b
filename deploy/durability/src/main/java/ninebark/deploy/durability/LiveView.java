package ninebark.deploy.durability;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.setup.text.Table;
import ninebark.erasure.durability.JulianYear;
import ninebark.erasure.durability.Nines;
import ninebark.erasure.durability.Redundancy;
import ninebark.scrubber.state.FailureStatistics;
import ninebark.storagenode.planner.DurabilityConfig;
import ninebark.storagenode.units.Amounts;

/**
 * The durability of a running cluster, as {@code GET /durability/live} returns it.
 *
 * @param assumed the assumptions, which have less weight the longer the cluster runs
 * @param waitingByRemainingRedundancy stripes that wait for repair, by how many more disks they can
 *     lose
 * @param worstBucket the bucket that is most likely to lose an object
 */
public record LiveView(
    FailureStatistics measured,
    Assumptions assumed,
    List<StorageClass> classes,
    List<String> remoteClasses,
    Map<Integer, Integer> waitingByRemainingRedundancy,
    Optional<Bucket> worstBucket) {
  /**
   * @param diskYears the weight of the assumptions: after as many measured years, both count the
   *     same
   */
  record Assumptions(
      double afrPercent,
      double diskYears,
      long replacementSeconds,
      double azLossesPerYear,
      int indexCopies,
      long snapshotSeconds,
      Optional<String> drives) {}

  /**
   * @param nines the durability per stripe and year in the current state
   * @param ninesWhenFull the durability of complete stripes when the drives are full
   * @param missingShards shards that the weakest stripe may miss now
   * @param advice the cheapest way to the goal, if the class is below it
   * @param adviceForAzLoss the same for the nines with AZ loss
   * @param arithmetic the steps that lead to the nines, now and with full drives, as text
   * @param explanation the claim for complete stripes, with all its inputs, as text
   * @param labSettings the same inputs as the address of the lab's page, after {@code /lab#}
   */
  record StorageClass(
      String name,
      String scheme,
      int groups,
      double nines,
      double ninesWhenFull,
      int missingShards,
      Optional<Double> ninesWithAzLoss,
      double goalNines,
      boolean belowGoal,
      Optional<String> advice,
      Optional<String> adviceForAzLoss,
      String arithmetic,
      String explanation,
      String labSettings) {}

  /**
   * @param nines the durability of the bucket as a whole
   * @param stripesPerLoss the mean number of its stripes that are lost together
   */
  record Bucket(String bucket, long maxStripes, double nines, double stripesPerLoss) {}

  static LiveView of(
      LiveClaims.Snapshot snapshot,
      DurabilityConfig config,
      List<LiveClaims.ClassClaim> claims,
      List<LiveClaims.ClassClaim> whenFull,
      List<String> remoteClasses,
      Optional<LiveClaims.WorstBucket> worst) {
    return new LiveView(
        snapshot.statistics(),
        new Assumptions(
            config.assumedAfrPercent(),
            LiveClaims.ASSUMED_DISK_YEARS,
            config.replacementTime().toSeconds(),
            LiveClaims.ASSUMED_AZ_LOSSES_PER_YEAR,
            snapshot.indexCopies(),
            snapshot.snapshotInterval().toSeconds(),
            Optional.of(DriveNotes.of(snapshot.map().activeDomains()))),
        IntStream.range(0, claims.size())
            .mapToObj(i -> storageClass(snapshot, config, claims.get(i), whenFull.get(i)))
            .toList(),
        remoteClasses,
        new TreeMap<>(snapshot.waitingByRemainingRedundancy()),
        worst.map(one ->
            new Bucket(one.name(), one.maxStripes(), one.nines().value(), one.stripesPerLoss())));
  }

  private static StorageClass storageClass(
      LiveClaims.Snapshot snapshot,
      DurabilityConfig config,
      LiveClaims.ClassClaim one,
      LiveClaims.ClassClaim full) {
    return new StorageClass(
        one.name(),
        both(one, encoding -> label(encoding), ", then ")
            + one.earlier().stream()
                .map(encoding -> "; older data " + label(encoding))
                .sorted()
                .collect(Collectors.joining()),
        one.longTerm().groupCount(),
        one.nines().value(),
        full.complete().nines().value(),
        one.missingShards(),
        one.ninesWithAzLoss().map(Nines::value),
        one.goal(),
        one.isBelowGoal(),
        new GoalAdvice(snapshot, one, config).text(),
        new GoalAdvice(snapshot, one, config).textForAzLoss(),
        "Now, "
            + ClaimArithmetic.of(snapshot, one)
            + "When full, "
            + ClaimArithmetic.of(snapshot.whenFull(), full),
        both(one, LiveView::explanation, "\nAfter a day:\n"),
        LabAddress.of(snapshot, one));
  }

  private static String label(LiveClaims.Encoding encoding) {
    var scheme = encoding.kind().scheme();
    return Redundancy.rs(scheme.k(), scheme.m()).label();
  }

  private static String explanation(LiveClaims.Encoding encoding) {
    var overDrives = encoding.claim().assumptions().redundancy().label();
    return (overDrives.equals(label(encoding))
            ? ""
            : "Shards of %s share drives, so it survives as many failed drives as %s does.%n"
                .formatted(label(encoding), overDrives))
        + encoding.claim().explanation();
  }

  /** Describes both encodings of a class, or the one it has. */
  private static String both(
      LiveClaims.ClassClaim one, Function<LiveClaims.Encoding, String> text, String between) {
    return Stream.of(one.first(), one.longTerm())
        .distinct()
        .map(text)
        .collect(Collectors.joining(between));
  }

  /**
   * @param explain true to add the claim of each scheme with all its inputs
   */
  public String text(boolean explain) {
    boolean hasAzs = hasAzs();
    var table =
        hasAzs
            ? new Table(
                "storage class",
                "scheme",
                "nines",
                "when full",
                "nines with AZ loss",
                "goal",
                "state")
            : new Table("storage class", "scheme", "nines", "when full", "goal", "state");
    alike(one -> List.of(one.scheme, one.nines, one.ninesWithAzLoss, one.missingShards))
        .forEach(same -> {
          var one =
              same.stream().max(Comparator.comparingDouble(each -> each.goalNines)).orElseThrow();
          var row = new ArrayList<>(List.of(names(same), one.scheme, tenths(one.nines)));
          row.add(tenths(one.ninesWhenFull));
          if (hasAzs) {
            row.add(one.ninesWithAzLoss.map(LiveView::tenths).orElse("-"));
          }
          row.add(one.goalNines > 0 ? tenths(one.goalNines) : "none");
          row.add(
              (one.belowGoal ? "BELOW THE GOAL" : "ok")
                  + (one.missingShards == 0
                      ? ""
                      : ", some stripes may miss " + Amounts.count(one.missingShards, "shard")));
          table.row(row.toArray());
        });
    var text =
        new StringBuilder(table.text())
            .append(
                "\nN nines mean that a stripe is lost within a year with a probability of 1 in 10^N. The stripes of a placement group are lost together.\n");
    remoteClasses.forEach(
        name -> text.append(name + ": one copy, at the provider; no nines are claimed for it.\n"));
    alike(StorageClass::advice).stream()
        .filter(same -> same.getFirst().advice.isPresent())
        .forEach(same -> text.append("To raise it: %s.%n".formatted(same.getFirst().advice.get())));
    classes.stream()
        .flatMap(one -> one.adviceForAzLoss.stream())
        .distinct()
        .forEach(advice ->
            text.append("The figure with AZ loss is below the goal: %s.%n".formatted(advice)));
    for (var same : alike(StorageClass::arithmetic)) {
      text.append(same.size() == classes.size() ? "\n" : "\n" + names(same) + "\n")
          .append(same.getFirst().arithmetic);
    }
    text.append('\n')
        .append(
            assumed.drives.map(lines -> "Drives: " + lines.replace("\n", "; ") + ".\n").orElse(""))
        .append(measurements())
        .append(
            """
            Not counted: drives of one machine that fail together, software faults and operator errors.
            """);
    worstBucket.ifPresent(worst ->
        text.append(
            "Lowest durability: bucket %s with up to %s, %s nines that nothing in it is lost within a year; the mean loss takes at most %s.%n"
                .formatted(
                    worst.bucket,
                    Amounts.count(worst.maxStripes, "stripe"),
                    tenths(worst.nines),
                    Amounts.count(Math.round(worst.stripesPerLoss), "stripe"))));
    return text.append(
            explain ? cards() : "For all inputs: 'ninebark durability --live --explain'\n")
        .toString();
  }

  /** Returns true unless all disks are in one machine. */
  private boolean hasAzs() {
    return classes.stream().anyMatch(one -> one.ninesWithAzLoss.isPresent());
  }

  private String measurements() {
    double diskYears = JulianYear.yearsIn(Duration.ofMillis(measured.diskMillis()));
    return String.format(
        Locale.ROOT,
        """
        Measured since %s: %s failed in %.3g disk-years, %s in %.3g shard-years, %s repaired.
        Assumed%s: %.3g %% of the disks fail per year, and a new drive is in place within %s.%s
        Of two schemes, the first counts until data is re-encoded, normally a day.%s
        """,
        measured.since().truncatedTo(ChronoUnit.SECONDS),
        Amounts.count(measured.failedDiskCount(), "disk"),
        diskYears,
        Amounts.count(measured.damageCount(), "damaged place"),
        JulianYear.yearsIn(Duration.ofMillis(measured.shardMillis())),
        Amounts.count(measured.repairCount(), "stripe"),
        diskYears < assumed.diskYears ? ", because little was measured yet" : "",
        assumed.afrPercent,
        Amounts.span(Duration.ofSeconds(assumed.replacementSeconds)),
        hasAzs()
            ? String.format(
                Locale.ROOT,
                " Each AZ is destroyed once in %,.0f years, and its rebuild on new nodes begins after %s.",
                1 / assumed.azLossesPerYear,
                Amounts.span(LiveClaims.ASSUMED_AZ_REPLACEMENT))
            : "",
        assumed.indexCopies == 0
            ? ""
            : "%nCounted too: %s of the index. With all of them, small objects of the last %s are lost."
                .formatted(
                    Amounts.count(assumed.indexCopies, "copy", "copies"),
                    Amounts.span(Duration.ofSeconds(assumed.snapshotSeconds))));
  }

  /** Returns the classes in groups with equal properties. */
  private Collection<List<StorageClass>> alike(Function<StorageClass, Object> properties) {
    return classes.stream()
        .collect(Collectors.groupingBy(properties, LinkedHashMap::new, Collectors.toList()))
        .values();
  }

  private String names(List<StorageClass> some) {
    return some.size() > 1 && some.size() == classes.size()
        ? (remoteClasses.isEmpty() ? "all" : "all local")
        : some.stream().map(StorageClass::name).collect(Collectors.joining(", "));
  }

  private String cards() {
    return alike(StorageClass::explanation).stream()
        .map(same -> "\n" + names(same) + "\n" + same.getFirst().explanation.indent(2))
        .collect(Collectors.joining());
  }

  /** Rounds down, so that no text claims more than was calculated. */
  private static String tenths(double nines) {
    return String.format(Locale.ROOT, "%.1f", Math.floor(nines * 10 + 1e-9) / 10);
  }
}
