package ninebark.erasure.durability;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The arithmetic behind a claim, step by step, each with its formula and its numbers. */
public record DurabilityExplanation(List<Step> steps) {
  /**
   * One step of the arithmetic: a formula in symbols, then with the numbers of a claim and the
   * result.
   */
  public record Step(String title, String formula, String numbers) {}

  public DurabilityExplanation {
    steps = List.copyOf(steps);
  }

  public static DurabilityExplanation of(Assumptions assumptions) {
    return new Derivation(assumptions).derive();
  }

  /** Collects the steps for one set of assumptions. */
  private static final class Derivation {
    private static final double ELEVEN_NINES = 1e-11;

    private final Assumptions a;
    private final Redundancy code;
    private final int t;
    private final List<Step> steps = new ArrayList<>();

    Derivation(Assumptions assumptions) {
      this.a = assumptions;
      this.code = assumptions.redundancy();
      this.t = code.tolerance();
    }

    DurabilityExplanation derive() {
      rates();
      repair();
      oneStripe();
      queueAndBatches();
      silentCorruption();
      readErrors();
      rebuildWithoutRedundancy();
      azs();
      manyNodes();
      sum();
      wayToElevenNines();
      return new DurabilityExplanation(steps);
    }

    private void step(String title, String formula, String numbers) {
      steps.add(new Step(title, formula, numbers));
    }

    private static String n(double value) {
      return Figures.number(value);
    }

    private static String e(double value) {
      return Figures.scientific(value);
    }

    private void rates() {
      step(
          "Loss rate of a shard",
          "l = AFR / 100, failures per disk-year",
          "l = %s / 100 = %s".formatted(n(a.disks().percent()), n(a.disks().perYear())));
    }

    private void repair() {
      switch (a.repair()) {
        case RepairTime.Given given ->
            step(
                "Mean time to repair",
                "T, given; 1 year = 8,766 h",
                "T = %s = %s years"
                    .formatted(
                        Figures.duration(given.mean()), e(JulianYear.yearsIn(given.mean()))));
        case RepairTime.Declustered it ->
            step(
                "Mean time to repair",
                "T = detect + queue + C(1+r) / (peers b)",
                "T = %s + %s + %s x (1+%s) / (%d x %s/s) = %s = %s years"
                    .formatted(
                        Figures.duration(it.detect()),
                        Figures.duration(it.queue()),
                        Figures.bytes(it.diskBytes()),
                        n(code.repairReads()),
                        it.peerCount(),
                        Figures.bytes(it.peerBytesPerSecond()),
                        Figures.duration(a.meanTimeToRepair()),
                        e(JulianYear.yearsIn(a.meanTimeToRepair()))));
        case RepairTime.SingleSpare it ->
            step(
                "Mean time to repair",
                "T = detect + queue + C / b",
                "T = %s + %s + %s / %s/s = %s = %s years"
                    .formatted(
                        Figures.duration(it.detect()),
                        Figures.duration(it.queue()),
                        Figures.bytes(it.diskBytes()),
                        Figures.bytes(it.writeBytesPerSecond()),
                        Figures.duration(a.meanTimeToRepair()),
                        e(JulianYear.yearsIn(a.meanTimeToRepair()))));
      }
    }

    private void oneStripe() {
      double l = a.disks().perYear();
      double years = JulianYear.yearsIn(a.meanTimeToRepair());
      double fatal = code.fatalPatterns(code.nothingLost(), t + 1);
      var process = a.independent();
      step(
          "Tolerated losses",
          "any t of n shards may be lost; F sets of t+1 shards are fatal",
          "t = %d of n = %d; F = %s of %s"
              .formatted(t, code.n(), n(fatal), n(Combinatorics.choose(code.n(), t + 1))));
      step(
          "Independent failures, leading term",
          "L = (t+1) F l (lT)^t" + (code.families().size() == 1 ? " = n C(n-1,m) l (lT)^m" : ""),
          "L = %d x %s x %s x (%s)^%d = %s per year"
              .formatted(
                  t + 1,
                  n(fatal),
                  n(l),
                  e(l * years),
                  t,
                  e(new ClosedForm().estimate(process).lossPerYear())));
      if (code.families().size() == 1) {
        var h = ExactChain.meanTimesUp(code.n(), t, l, 1 / years, false);
        var up = new StringBuilder();
        for (int i = 0; i <= t; i++) {
          up.append(i == 0 ? "" : " + ").append(n(h[i]));
        }
        step(
            "Independent failures, exact Markov chain",
            "h_0 = 1/(n l), h_i = (1 + (i/T) h_(i-1)) / ((n-i) l), L = 1 / (h_0 + ... + h_m)",
            "L = 1 / (%s years) = %s per year".formatted(up, e(exact(process))));
      } else {
        step(
            "Independent failures, exact chain or closed form",
            "Markov chain over losses per group, by state elimination",
            "L = %s per year (%s)"
                .formatted(
                    e(exact(process)), ExactChain.orClosedForm(code).estimate(process).note()));
      }
      double windows = new FixedWindow().estimate(process).lossPerYear();
      double exact = exact(process);
      step(
          "Independent failures, fixed windows of T (an approximation)",
          "P(more than t of n shards are lost in any of the windows of a year)",
          "L = %s per year, %s"
              .formatted(
                  e(windows),
                  windows <= exact
                      ? "too low by a factor of %s: it misses losses that straddle two windows"
                          .formatted(n(exact / windows))
                      : "too high by a factor of %s: it counts any t+1 failures, also those that the code survives"
                          .formatted(n(windows / exact))));
    }

    private static double exact(StripeProcess process) {
      return ExactChain.orClosedForm(process.redundancy()).estimate(process).lossPerYear();
    }

    private void queueAndBatches() {
      if (a.order() == AssumedRepairOrder.SERIAL) {
        step(
            "One repair at a time",
            "L x E[T^t] / E[T]^t",
            "L x %s (repair times %s)".formatted(n(a.spread().momentRatio(t)), a.spread().label()));
      }
      if (!a.batches().none()) {
        var batch = a.batches();
        step(
            "Bad batches",
            "L x E[x^(t+1)]",
            "L x (%s x %s^%d + %s x %s^%d) = L x %s"
                .formatted(
                    n(batch.share()),
                    n(batch.multiplier()),
                    t + 1,
                    n(1 - batch.share()),
                    n(batch.multiplierOfTheRest()),
                    t + 1,
                    n(batch.moment(t + 1))));
      }
    }

    private void silentCorruption() {
      if (a.latent().none()) {
        return;
      }
      double ld = a.disks().perYear();
      double lc = a.latent().perShard().perYear();
      double td = JulianYear.yearsIn(a.meanTimeToRepair());
      double tc = JulianYear.yearsIn(a.latent().exposure());
      step(
          "Silent corruption",
          "l -> ld + lc, lT -> ld Td + lc (scrub interval / 2 + repair)",
          "l = %s + %s = %s, lT = %s + %s = %s"
              .formatted(n(ld), n(lc), n(ld + lc), e(ld * td), e(lc * tc), e(ld * td + lc * tc)));
    }

    private void readErrors() {
      var errors = a.readErrors();
      if (!errors.none()) {
        step(
            "Read errors",
            "lT -> lT + u, u = errors per bit x 8 x bytes of a shard",
            "u = %s x 8 x %s = %s"
                .formatted(
                    n(errors.perBit()), Figures.bytes(errors.shardBytes()), e(errors.perShard())));
      }
    }

    private void rebuildWithoutRedundancy() {
      double bad = a.stripe().strata().getFirst().badWithin(0);
      if (bad > 0 && t > 0) {
        double count = code.k() * a.fleet().stripesPerGroup() * bad;
        step(
            "Bad shards in a rebuild without redundancy",
            "b = k x stripes of a group x P(corrupt or unreadable); P(loss) = 1 - e^-b",
            "b = %d x %s x %s = %s, P(loss) = %s"
                .formatted(
                    code.k(),
                    n(a.fleet().stripesPerGroup()),
                    e(bad),
                    n(count),
                    Figures.percent(-Math.expm1(-count))));
      }
    }

    private void azs() {
      if (a.layout().isEmpty()) {
        return;
      }
      var layout = a.layout().get();
      step(
          "Remaining redundancy after an AZ loss",
          "number of further shards that may be lost",
          "%s shards per AZ, remaining redundancy %s: %s"
              .formatted(
                  layout,
                  IntStream.range(0, layout.azCount())
                      .mapToObj(az -> String.valueOf(layout.remainingRedundancyWithout(az)))
                      .collect(Collectors.joining("/")),
                  layout.guarantee()));
      if (a.azLoss().none()) {
        return;
      }
      var az = a.azLoss();
      step(
          "One AZ destroyed",
          "sum over AZs of lz P(more losses than the remaining redundancy before the AZ is"
              + " repaired)",
          "%s per year at lz = %s, repaired in %s"
              .formatted(
                  e(az.oneAzPerYear(layout, a.stripe())),
                  n(az.perAz().perYear()),
                  Figures.duration(az.repair())));
      step(
          "Two AZs destroyed",
          "fatal ordered pairs x lz^2 Taz",
          "%s per year".formatted(e(az.twoAzsPerYear(layout))));
    }

    private void manyNodes() {
      a.massFailure()
          .ifPresent(it ->
              step(
                  "Many nodes lost at once",
                  "p = sum_{j>m} C(n,j) C(N-n,f-j) / C(N,f); one stripe: rate x (p + losses before the repair); any of G"
                      + " groups: 1-(1-p)^G",
                  "p = %s; one stripe %s per year; any of %s groups %s per event"
                      .formatted(
                          e(it.groups().groupLost(code, it.deadNodes())),
                          e(it.perStripeAndYear(a.stripe())),
                          n(it.groups().groupCount()),
                          e(it.groups().anyLost(code, it.deadNodes())))));
    }

    private void sum() {
      var claim = Claim.ofFirstYear(a, ExactChain.orClosedForm(code));
      double disks = claim.waterfall().step(Waterfall.Cause.READ_ERRORS).lossPerYear();
      if (claim.isOfFirstYear()) {
        step(
            "The first year of a complete stripe, because repairs take too long for the rate of the long run",
            "the chain is followed for one year; L = -ln(1 - P(lost within that year))",
            "L = %s instead of %s per year".formatted(e(disks), e(claim.devices().lossPerYear())));
      }
      var terms = new StringBuilder(e(disks));
      for (var added : Waterfall.beyondTheStripe(a)) {
        if (added.counted()) {
          terms.append(" + ").append(e(added.lossPerYear()));
        }
      }
      step(
          "Sum of all counted causes",
          "disks + one AZ + two AZs + many nodes + floor; nines = -log10",
          "%s = %s per stripe and year = %s nines"
              .formatted(terms, e(claim.lossPerStripeYear()), claim.ninesPerStripe()));
      step(
          "The fleet: how often, and how much",
          "groups in use x (losses of a whole group + repairs that meet too many bad shards), but one event for all groups that an AZ or many nodes destroy together",
          "%s groups: %s events per year, %s; each destroys %s of %s objects"
              .formatted(
                  n(a.fleet().groupsInUse()),
                  e(claim.lossEventsPerYear()),
                  Figures.onceIn(claim.lossEventsPerYear()),
                  n(claim.objectsLostPerEvent()),
                  n(a.fleet().objectCount())));
    }

    /** Counts only independent failures, because the other causes have remedies of their own. */
    private void wayToElevenNines() {
      double loss = exact(a.independent());
      if (loss > ELEVEN_NINES) {
        step(
            "The way to eleven nines against independent failures; other causes come on top",
            "f = L / 1e-11, the factor by which L must fall",
            "f = %s / 1e-11 = %s".formatted(e(loss), n(loss / ELEVEN_NINES)));
        fasterRepair();
        moreParity();
      }
    }

    private void fasterRepair() {
      double longest = JulianYear.hoursIn(RepairBudget.longest(code, a.disks(), ELEVEN_NINES));
      // Rounded down, so that the printed time reaches the goal too.
      double hours =
          BigDecimal.valueOf(longest).round(new MathContext(2, RoundingMode.DOWN)).doubleValue();
      var time = JulianYear.ofYears(hours / JulianYear.HOURS);
      if (time.toSeconds() >= 1) {
        step(
            "To eleven nines with a faster repair",
            "L grows with T^t, so T must fall by about f^(1/t)",
            "T = %s instead of %s: %s"
                .formatted(
                    Figures.duration(time),
                    Figures.duration(a.meanTimeToRepair()),
                    outcome(loss(code, time))));
      }
    }

    private void moreParity() {
      if (code.families().size() > 1) {
        return;
      }
      for (int m = t + 1; code.k() + m <= Redundancy.MAX_SHARDS; m++) {
        var stronger = Redundancy.rs(code.k(), m);
        double loss = loss(stronger, a.meanTimeToRepair());
        if (loss <= ELEVEN_NINES) {
          step(
              "To eleven nines with more parity, at the same time to repair",
              "each further parity shard multiplies L by about lT (n+1) / (m+1)",
              "%s, which stores %s bytes per byte instead of %s: %s"
                  .formatted(
                      stronger.label(), n(stronger.overhead()), n(code.overhead()), outcome(loss)));
          return;
        }
      }
    }

    private double loss(Redundancy other, Duration timeToRepair) {
      return exact(StripeProcess.of(other, a.disks(), timeToRepair));
    }

    private static String outcome(double loss) {
      return "L = %s per year = %s nines".formatted(e(loss), Nines.ofYearlyLoss(loss));
    }
  }
}
