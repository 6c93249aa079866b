package ninebark.deploy.sizing;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.text.Table;
import ninebark.erasure.durability.Nines;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.units.Amounts;

/**
 * The trade between space and durability on some drives, with a row for each number of parity
 * shards.
 */
public record ParityTable(Plan plan) {
  /** More parity than this is shown only up to the default or the chosen parity. */
  private static final int USUAL_MAX_PARITY = 4;

  private static final int MAX_RAIDZ_PARITY = 3;

  public String text() {
    var byGoal = plan.withParity(Map.of()).orElse(plan);
    var table =
        new Table(
            "option",
            "code",
            "after parity",
            "plan with",
            "may fail",
            "nines",
            "any loss once in",
            "like");
    int most = Math.max(USUAL_MAX_PARITY, Math.max(parity(plan), parity(byGoal)));
    for (int count = 1; count <= most; count++) {
      var row =
          plan.withParity(Map.of(StorageClasses.STANDARD, count))
              .filter(_ -> !plan.hasConfiguredScheme());
      boolean isDefault = row.filter(one -> codes(one).equals(codes(byGoal))).isPresent();
      boolean isChosen =
          plan.standard().map().chosenParity(StorageClasses.STANDARD).equals(Optional.of(count));
      if (row.isPresent()) {
        addRow(
            table,
            "--parity " + count + (isDefault ? " (default)" : "") + (isChosen ? " (chosen)" : ""),
            row.get());
      }
      if (count == parity(byGoal) && !isDefault) {
        addRow(table, plan.hasConfiguredScheme() ? "(configured)" : "(default)", byGoal);
      }
    }
    return table.text()
        + "\n"
        + explanation(byGoal)
        + PlanText.sizeWarning(plan.installation())
            .map(text -> PlanText.wrap("WARNING: " + text))
            .orElse("");
  }

  private static int parity(Plan one) {
    return one.costs().longTerm().m();
  }

  private static String codes(Plan one) {
    var upload = one.standard().classes().kind(StorageClasses.STANDARD).scheme();
    var longTerm = one.costs().longTerm();
    return upload.equals(longTerm) ? upload.toString() : upload + ", then " + longTerm;
  }

  private static void addRow(Table table, String option, Plan one) {
    var code = one.costs().longTerm();
    var durability = one.durabilityOfParts();
    table.row(
        option,
        codes(one),
        PlanText.bytes(one.installation().rawBytes() * code.k() / code.n()),
        PlanText.bytes(one.usable().dataBytes()),
        mayFail(one),
        Stream.of(durability, one.durability())
            .map(each -> each.nines().toString())
            .distinct()
            .collect(Collectors.joining(" to ")),
        years(1 / durability.lossesPerYear().applyAsDouble(one.stripeCount())),
        equivalents(one));
  }

  /** Returns the failures that both codes survive. */
  private static String mayFail(Plan one) {
    var map = one.standard().map();
    var survived = FaultTolerance.of(map.groups(), map.domains());
    var drives = Amounts.count(survived.drives(), "drive");
    return one.installation().isCluster() && survived.azs().survived() > 0
        ? drives + ", or 1 AZ" + (survived.spareDrives() > 0 ? " and 1 drive" : "")
        : drives;
  }

  /** MinIO gives at most half of its drives to parity. */
  private static String equivalents(Plan one) {
    var names = new StringJoiner(", ");
    int parity = Math.min(parity(one), one.costs().uploadScheme().m());
    if (!one.installation().isCluster() && parity <= MAX_RAIDZ_PARITY) {
      names.add(one.costs().longTerm().k() == 1 ? "a mirror" : "RAIDZ" + parity);
    }
    if (2 * parity <= one.installation().driveCount()) {
      names.add("MinIO's EC:" + parity);
    }
    return names.toString();
  }

  private static String years(double count) {
    if (count >= 1e9) {
      return "1,000,000,000+ years";
    }
    var rounded = BigDecimal.valueOf(count).round(new MathContext(2, RoundingMode.DOWN));
    return String.format(Locale.ROOT, count < 10 ? "%.1f years" : "%,.0f years", rounded);
  }

  private String explanation(Plan byGoal) {
    var durability = byGoal.durability();
    var goal = new Nines(durability.goal());
    var choice =
        durability.nines().value() >= durability.goal()
            ? "The default is chosen for the goal of %s nines.".formatted(goal)
            : "The default misses the goal of %s nines when these drives are so full."
                .formatted(goal);
    return PlanText.wrap(
            ("'After parity' is the figure to compare with other calculators. 'Plan with' fills the drives to %s, and leaves room for deleted data."
                    + " The nines are those of one object in a year, and assume a copy of the root key; 'any loss' is about the whole store.")
                .formatted(PlanText.percent(Space.ADVISED_FILL)))
        + (plan.installation().deviceClass() == DeviceClass.HDD
            ? PlanText.wrap(
                "The lower nines and 'any loss' hold if all data comes in parts of 8 MiB, as from the AWS CLI, because those are rebuilt more slowly. Parts of 32 MiB avoid nearly all of that.")
            : "")
        + (plan.hasConfiguredScheme()
            ? ""
            : PlanText.wrap(
                choice
                    + " To take another row, give its option to 'ninebark server', or for an existing store to 'ninebark disk codes'. With a parity of 1, uploads can stop while a drive is missing."))
        + PlanText.wrap(
            "To check memory and background work too, add --objects and --uploads-per-day.");
  }
}
