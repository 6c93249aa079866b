package ninebark.erasure.durability;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A durability claim: the resulting number, all inputs, and what is not counted. The total adds
 * AZs, mass failures and the floor to the losses of a stripe's own shards.
 *
 * @param model gives the rates of the long run: {@code devices}, how often and how much
 * @param yearModel gives the nines
 */
public record Claim(
    Assumptions assumptions,
    Model model,
    Model yearModel,
    Estimate devices,
    Waterfall waterfall,
    double lossPerStripeYear) {

  /** One line of the explanation. */
  public record Line(String name, String value) {}

  /** Returns the claim for any year of a store that keeps running. */
  public static Claim of(Assumptions assumptions, Model model) {
    return of(assumptions, model, model, Waterfall.of(assumptions));
  }

  /** Returns the claim whose nines are those of a year that begins with complete stripes. */
  public static Claim ofFirstYear(Assumptions assumptions, Model model) {
    var exact = ExactChain.orClosedForm(assumptions.redundancy());
    return of(
        assumptions,
        model,
        FirstYearChain.insteadOf(model, assumptions),
        Waterfall.of(assumptions, FirstYearChain.insteadOf(exact, assumptions)));
  }

  private static Claim of(
      Assumptions assumptions, Model model, Model yearModel, Waterfall waterfall) {
    var devices = model.estimate(assumptions.stripe());
    double beyond = beyondTheStripe(assumptions);
    var inTheYear = yearModel.equals(model) ? devices : yearModel.estimate(assumptions.stripe());
    return new Claim(
        assumptions, model, yearModel, devices, waterfall, inTheYear.lossPerYear() + beyond);
  }

  /** Returns true if repairs take so long that the first year differs from the long run. */
  boolean isOfFirstYear() {
    return !yearModel.equals(model);
  }

  private static double beyondTheStripe(Assumptions assumptions) {
    return Waterfall.beyondTheStripe(assumptions).stream()
        .mapToDouble(Waterfall.Step::lossPerYear)
        .sum();
  }

  public Nines ninesPerStripe() {
    return Nines.ofYearlyLoss(lossPerStripeYear);
  }

  /**
   * Returns the yearly rate of the events that destroy at least one of so many stripes, which lie
   * in random groups. Disks, bad shards and the floor strike one group at a time; the loss of AZs
   * or of many nodes may strike many at once.
   */
  private double lossOfAny(double stripes, Model chosen) {
    var a = assumptions;
    var process = a.stripe();
    double groups = Fleet.groupsHolding(stripes, a.fleet().groupCount());
    double each = stripes / groups;
    double azs =
        a.layout()
            .map(it ->
                a.azLoss().oneAzPerYear(it, process, groups, each) + a.azLoss().twoAzsPerYear(it))
            .orElse(0.0);
    double nodes = a.massFailure().map(it -> it.perYear(process, groups, each)).orElse(0.0);
    return groups
            * (GroupLoss.perYear(process, chosen, each, groups, a.fleet().driveCount())
                + a.floor().perYear())
        + azs
        + nodes;
  }

  /** Returns the yearly loss per object. An object is lost with any of its stripes. */
  public double lossPerObjectYear() {
    double stripes = assumptions.fleet().stripesPerObject();
    return stripes == 1 ? lossPerStripeYear : lossOfAny(stripes, yearModel);
  }

  /** Returns how often the fleet loses any data, in events per year. */
  public double lossEventsPerYear() {
    return lossOfAny(assumptions.fleet().stripeCount(), model);
  }

  /** Returns how much one such event destroys: the mean number of objects. */
  public double objectsLostPerEvent() {
    double events = lossEventsPerYear();
    double stripes = assumptions.fleet().stripesPerObject();
    double perObject =
        stripes == 1
            ? devices.lossPerYear() + beyondTheStripe(assumptions)
            : lossOfAny(stripes, model);
    return events == 0 ? 0 : assumptions.fleet().objectCount() * perObject / events;
  }

  public Nines ninesPerObject() {
    return Nines.ofYearlyLoss(lossPerObjectYear());
  }

  /** Returns the expected number of objects lost in the whole fleet per year. */
  public double objectsLostPerYear() {
    return assumptions.fleet().objectCount() * Nines.probabilityWithinAYear(lossPerObjectYear());
  }

  /**
   * Returns true if the result has more nines than the model can support, because causes outside
   * the model are then more likely.
   */
  public boolean implausible() {
    return ninesPerStripe().value() > Nines.MAX_CREDIBLE;
  }

  public List<String> counted() {
    return causes(true);
  }

  private List<String> causes(boolean counted) {
    return waterfall.steps().stream()
        .filter(step -> step.counted() == counted)
        .map(step -> step.cause().label())
        .toList();
  }

  public List<String> notCounted() {
    var missing = new ArrayList<>(causes(false));
    missing.add("loss of the index");
    missing.add("deletion by a client with valid keys");
    missing.add("corruption of a shard before its checksum was computed");
    return missing;
  }

  /** Returns all inputs, in the order of the arithmetic. */
  public List<Line> inputs() {
    var a = assumptions;
    var lines = new ArrayList<Line>();
    lines.add(
        new Line(
            "scheme",
            "%s: %d data shards of %d, stores %s bytes per byte, survives the loss of any %d shards"
                .formatted(
                    a.redundancy().label(),
                    a.redundancy().k(),
                    a.redundancy().n(),
                    Figures.number(a.redundancy().overhead()),
                    a.redundancy().tolerance())));
    a.layout().ifPresent(it -> lines.add(new Line("shards per AZ", it + ": " + it.guarantee())));
    lines.add(
        new Line(
            "disk failures", Figures.number(a.disks().percent()) + " per 100 disk-years (AFR)"));
    lines.addAll(repairLines());
    lines.add(
        new Line(
            "repairs of a stripe",
            switch (a.order()) {
              case PARALLEL -> "in parallel (only the mean repair time matters)";
              case SERIAL -> "one at a time, repair times " + a.spread().label();
            }));
    lines.addAll(furtherCauses());
    if (a.floor().perYear() > 0) {
      lines.add(
          new Line(
              "software and operators",
              Figures.scientific(a.floor().perYear()) + " per stripe-year, estimated"));
    }
    a.acknowledgement()
        .ifPresent(it ->
            lines.add(
                new Line(
                    "acknowledged at",
                    "%d of %d shards fsynced: at that moment %d may be lost"
                        .formatted(
                            it.fsyncedShards(),
                            it.redundancy().n(),
                            it.remainingRedundancyAtFirst()))));
    lines.add(
        new Line(
            "fleet",
            "%s objects of %s stripe%s, in %s placement group%s"
                .formatted(
                    Figures.number(a.fleet().objectCount()),
                    Figures.number(a.fleet().stripesPerObject()),
                    a.fleet().stripesPerObject() == 1 ? "" : "s",
                    Figures.number(a.fleet().groupCount()),
                    a.fleet().groupCount() == 1
                        ? ""
                        : a.fleet().driveCount().isPresent()
                            ? "s on " + a.fleet().driveCount().getAsInt() + " drives"
                            : "s that share no drives")));
    return lines;
  }

  private List<Line> furtherCauses() {
    var a = assumptions;
    var lines = new ArrayList<Line>();
    if (!a.batches().none()) {
      lines.add(
          new Line(
              "bad batches",
              "%s of stripes on disks that fail %s times as often, same fleet AFR"
                  .formatted(
                      Figures.percent(a.batches().share()),
                      Figures.number(a.batches().multiplier()))));
    }
    if (!a.latent().none()) {
      lines.add(
          new Line(
              "silent corruption",
              "%s per shard-year, found by a scrub every %s"
                  .formatted(
                      Figures.number(a.latent().perShard().perYear()),
                      Figures.duration(a.latent().scrubInterval()))));
    }
    if (!a.readErrors().none()) {
      lines.add(
          new Line(
              "read errors",
              "%s per bit read; with shards of %s, a group has %s on each of its disks"
                  .formatted(
                      Figures.number(a.readErrors().perBit()),
                      Figures.bytes(a.readErrors().shardBytes()),
                      Figures.bytes(a.readErrors().shardBytes() * a.fleet().stripesPerGroup()))));
    }
    if (!a.azLoss().none()) {
      lines.add(
          new Line(
              "AZ destroyed",
              "%s per AZ-year, repaired in %s, %s"
                  .formatted(
                      Figures.number(a.azLoss().perAz().perYear()),
                      Figures.duration(a.azLoss().repair()),
                      switch (a.azLoss().priority()) {
                        case LEAST_REMAINING_REDUNDANCY_FIRST ->
                            "least remaining redundancy first, in "
                                + Figures.duration(a.azLoss().urgentRepair());
                        case FIRST_COME_FIRST_SERVED -> "without priority";
                      })));
    }
    a.massFailure()
        .ifPresent(it ->
            lines.add(
                new Line(
                    "many nodes lost at once",
                    "%s per year: %d of %d nodes are lost, %s placement groups"
                        .formatted(
                            Figures.number(it.events().perYear()),
                            it.deadNodes(),
                            it.groups().nodeCount(),
                            Figures.number(it.groups().groupCount())))));
    return lines;
  }

  private List<Line> repairLines() {
    var missing = Figures.duration(assumptions.meanTimeToRepair());
    return switch (assumptions.repair()) {
      case RepairTime.Given given ->
          List.of(
              new Line("time to repair", missing + " on average, detection and queue included"));
      case RepairTime.Declustered it ->
          List.of(
              new Line(
                  "time to repair",
                  "%s = %s to detect + %s in the queue + %s to repair"
                      .formatted(
                          missing,
                          Figures.duration(it.detect()),
                          Figures.duration(it.queue()),
                          Figures.duration(it.repair(assumptions.redundancy().repairReads())))),
              new Line(
                  "rebuild",
                  "%s on the disk, %s shards read per shard, %d peers at %s/s each"
                      .formatted(
                          Figures.bytes(it.diskBytes()),
                          Figures.number(assumptions.redundancy().repairReads()),
                          it.peerCount(),
                          Figures.bytes(it.peerBytesPerSecond()))));
      case RepairTime.SingleSpare it ->
          List.of(
              new Line(
                  "time to repair",
                  "%s = %s to detect + %s in the queue + %s onto one spare at %s/s"
                      .formatted(
                          missing,
                          Figures.duration(it.detect()),
                          Figures.duration(it.queue()),
                          Figures.bytes(it.diskBytes()),
                          Figures.bytes(it.writeBytesPerSecond()))));
    };
  }

  /** Returns the results per stripe, per object and for the fleet. */
  public List<Line> results() {
    var lines = new ArrayList<Line>();
    lines.add(new Line("per stripe", withinAYear(lossPerStripeYear)));
    lines.add(
        new Line(
            "by disks alone",
            "%s nines, %s per year%s (%s)"
                .formatted(
                    devices.nines(),
                    Figures.scientific(devices.lossPerYear()),
                    isOfFirstYear() ? " in the long run" : "",
                    devices.note())));
    lines.add(new Line("per object", withinAYear(lossPerObjectYear())));
    if (isOfFirstYear()) {
      lines.add(
          new Line(
              "whole fleet", withinAYear(lossOfAny(assumptions.fleet().stripeCount(), yearModel))));
    }
    lines.add(
        new Line(
            "how often",
            "the fleet loses data "
                + Figures.onceIn(lossEventsPerYear())
                + (isOfFirstYear() ? " in the long run" : "")));
    lines.add(
        new Line(
            "how much",
            "%s objects each time; the mean is %s objects %s"
                .formatted(
                    Figures.number(objectsLostPerEvent()),
                    Figures.number(objectsLostPerYear()),
                    isOfFirstYear() ? "in the first year" : "per year")));
    assumptions
        .massFailure()
        .ifPresent(it ->
            lines.add(
                new Line(
                    "fleet, many nodes lost",
                    "%s probability per year that any group is lost"
                        .formatted(Figures.scientific(it.anyPerYear(assumptions.redundancy()))))));
    return lines;
  }

  private String withinAYear(double rate) {
    return Nines.ofYearlyLoss(rate)
        + (isOfFirstYear()
            ? " nines, a loss in the first year has the probability "
                + Figures.scientific(Nines.probabilityWithinAYear(rate))
            : " nines, " + Figures.scientific(rate) + " lost per year");
  }

  /** Returns the claim with its inputs as text. */
  public String explanation() {
    var text = new StringBuilder();
    text.append("CLAIM  ")
        .append(assumptions.redundancy().label())
        .append(": ")
        .append(ninesPerStripe())
        .append(" nines per stripe and year\n\n");
    section(text, "Result", results());
    section(text, "Inputs", inputs());
    text.append("Counted\n");
    counted().forEach(it -> text.append("  + ").append(it).append('\n'));
    text.append("\nNot counted\n");
    notCounted().forEach(it -> text.append("  - ").append(it).append('\n'));
    if (implausible()) {
      text.append('\n').append(IMPLAUSIBLE).append('\n');
    }
    return text.toString();
  }

  /** Warning for results with more nines than the model can support. */
  public static final String IMPLAUSIBLE =
      "More than 13 nines: causes that are not counted are now more likely than those that are.";

  private static void section(StringBuilder text, String title, List<Line> lines) {
    text.append(title).append('\n').append(aligned(lines).indent(2)).append('\n');
  }

  /** Returns the lines as text, with their values in one column. */
  public static String aligned(List<Line> lines) {
    int width = lines.stream().mapToInt(line -> line.name().length()).max().orElse(0) + 2;
    return lines.stream()
        .map(line -> line.name() + " ".repeat(width - line.name().length()) + line.value())
        .collect(Collectors.joining("\n"));
  }
}
