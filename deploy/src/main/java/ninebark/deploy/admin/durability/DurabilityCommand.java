package ninebark.deploy.admin.durability;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.durability.ClaimView;
import ninebark.deploy.durability.DurabilityEndpoints;
import ninebark.deploy.durability.LabPage;
import ninebark.deploy.durability.LiveView;
import ninebark.deploy.setup.text.Table;
import ninebark.erasure.durability.Assumptions;
import ninebark.erasure.durability.Claim;
import ninebark.erasure.durability.ClosedForm;
import ninebark.erasure.durability.DurabilityExplanation;
import ninebark.erasure.durability.ExactChain;
import ninebark.erasure.durability.Figures;
import ninebark.erasure.durability.FirstYear;
import ninebark.erasure.durability.FixedWindow;
import ninebark.erasure.durability.Misconception;
import ninebark.erasure.durability.Model;
import ninebark.erasure.durability.Redundancy;
import ninebark.erasure.durability.RepairBudget;
import ninebark.erasure.durability.RequestPath;
import ninebark.erasure.durability.Waterfall;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code ninebark durability}: calculates the durability of an erasure code from assumptions, or of
 * a running cluster from its failure statistics.
 */
@Command(
    name = "durability",
    subcommands = AvailabilityCommand.class,
    description = {
      "Calculate the probability that a stripe is lost within a year, and list all assumptions and"
          + " all causes that are not counted.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ninebark durability --scheme 'RS(6,2)' --azs 2/2/2/2 --afr 1.6 --repair 6h",
      "  ninebark durability --scheme 'RS(5,4)' --azs 3/3/3 --az-loss-rate 1e-4 --corruption 1e-4"
          + " --scrub 14d",
      "  ninebark durability --scheme 'RS(6,2)' --method all --explain",
      "  ninebark durability --scheme 'RS(3,1)' --repair 2d --read-errors 1e-14 --objects 4e6 --groups 1",
      "  ninebark durability --scheme 'RS(10,4)' --first-day 'RS(6,2)' --index-copies 3",
      "  ninebark durability compare 'RS(6,2)' 'RS(5,4)' 3x --azs 3 --az-loss-rate 1e-3",
      "  ninebark durability --common-mistakes",
      "  ninebark durability page nines.html",
      "  ninebark durability --live",
      "",
      "Exit codes: 0 success, 1 no server responded, 2 invalid command line."
    })
public final class DurabilityCommand implements Callable<Integer> {
  /** The calculation methods. {@code all} runs each and prints the results side by side. */
  enum Method {
    exact,
    closed,
    window,
    all
  }

  private static final String DEFAULT_SCHEME = "RS(6,2)";
  private static final Duration SNAPSHOT_INTERVAL = Duration.ofMinutes(10);

  @Spec private CommandSpec spec;

  @Option(
      names = "--scheme",
      description =
          "RS(6,2), or 6+2 without quotes in a shell. Also 3x, LRC(12,2,2) (local parities over data), AZ-LRC(12,3,6) (over global"
              + " parities too), Clay(10,4), Hitchhiker(10,4). A code may have 1000 shards, an LRC 255. Default: ${DEFAULT-VALUE}.")
  private String scheme = DEFAULT_SCHEME;

  @Option(
      names = "--first-day",
      paramLabel = "SCHEME",
      description =
          "Also calculate the first year of an object that is written in this scheme and re-encoded"
              + " after a day.")
  private Optional<String> firstDay = Optional.empty();

  @Option(
      names = "--index-copies",
      paramLabel = "COUNT",
      defaultValue = "3",
      description =
          "Disks that hold the index, for --first-day; 0 to leave it out. Default: ${DEFAULT-VALUE}.")
  private int indexCopies = 3;

  @Mixin private AssumptionOptions assumed;

  @Option(
      names = "--method",
      description =
          "exact (Markov chain), closed (leading term), window (Backblaze's fixed windows, too low), all."
              + " Default: ${DEFAULT-VALUE}.")
  private Method method = Method.exact;

  @Option(names = "--explain", description = "Show each step of the arithmetic.")
  private boolean explain;

  @Option(
      names = "--common-mistakes",
      paramLabel = "NAME",
      arity = "0..1",
      fallbackValue = "all",
      description = "Show common mistakes about durability, with the numbers that refute them.")
  private Optional<String> mistake = Optional.empty();

  @Option(
      names = "--live",
      description =
          "Show the durability of each storage class of a running server, from its failure"
              + " statistics. With --explain: all inputs.")
  private boolean live;

  @Mixin private AdminOptions server = new AdminOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    try {
      if (live) {
        return server.print(
            to -> to.query(DurabilityEndpoints.LIVE, Map.of()),
            LiveView.class,
            view -> view.text(explain));
      }
      print(mistake.isPresent() ? mistakes(mistake.get()) : claim());
      return CommandLine.ExitCode.OK;
    } catch (IllegalArgumentException impossible) {
      throw new CommandLine.ParameterException(
          spec.commandLine(), Failures.describe(impossible), impossible);
    }
  }

  private void print(String text) {
    var out = spec.commandLine().getOut();
    out.print(text.endsWith("\n") ? text : text + "\n");
    out.flush();
  }

  private String claim() {
    var assumptions = assumed.of(Redundancy.parse(scheme), Optional.empty());
    var claims = new ArrayList<Claim>();
    for (var model : models()) {
      claims.add(Claim.ofFirstYear(assumptions, model));
    }
    var uploads = firstDay.map(Redundancy::parse);
    var year = uploads.map(code -> firstYear(code, claims.getFirst()));
    if (server.json()) {
      return AdminJson.write(
          new ClaimView.Calculation(
              ClaimView.of(claims.getFirst()),
              claims.stream().map(ClaimView.MethodResult::of).toList(),
              year.map(it -> ClaimView.Loss.of(it.loss(), it.nines())),
              explain
                  ? Optional.of(DurabilityExplanation.of(assumptions).steps())
                  : Optional.empty()));
    }
    var text = new StringBuilder(claims.getFirst().explanation());
    year.ifPresent(it -> text.append(text(it, uploads.orElseThrow(), assumptions.redundancy())));
    if (claims.size() > 1) {
      text.append("\nAll methods, devices alone\n").append(side(claims).indent(2));
    }
    if (claims.getFirst().counted().size() > 1) {
      text.append("\nNines after each cause of loss\n")
          .append(waterfall(claims.getFirst()).indent(2));
    }
    if (explain) {
      text.append("\nArithmetic\n").append(explanation(assumptions));
    }
    return text.toString();
  }

  private FirstYear firstYear(Redundancy uploads, Claim longTerm) {
    if (indexCopies < 0 || indexCopies > RequestPath.MAX_PROCESSES) {
      throw new IllegalArgumentException(
          "--index-copies: found %d, expected 0 to %d"
              .formatted(indexCopies, RequestPath.MAX_PROCESSES));
    }
    var first = assumed.of(uploads, Optional.empty());
    return new FirstYear(
        Claim.ofFirstYear(first, longTerm.model()).lossPerStripeYear(),
        longTerm.lossPerStripeYear(),
        indexCopies == 0 ? 0 : FirstYear.indexLoss(first, indexCopies, SNAPSHOT_INTERVAL));
  }

  private String text(FirstYear year, Redundancy uploads, Redundancy longTerm) {
    return "\nFirst year of an object: %s nines\n  one day in %s, the rest in %s%s%n"
        .formatted(
            year.nines(),
            uploads.label(),
            longTerm.label(),
            indexCopies == 0
                ? ""
                : ", and the index on %s with snapshots every 10 min"
                    .formatted(Amounts.count(indexCopies, "disk")));
  }

  private List<Model> models() {
    return Stream.<Model>of(new ExactChain(), new ClosedForm(), new FixedWindow())
        .filter(model -> method == Method.all || model.method().equals(method.name()))
        .toList();
  }

  private static String side(List<Claim> claims) {
    var table = new Table("method", "loss per year", "nines", "of exact");
    double exact = claims.getFirst().devices().lossPerYear();
    for (var claim : claims) {
      var estimate = claim.devices();
      table.row(
          claim.model().method(),
          Figures.scientific(estimate.lossPerYear()),
          estimate.nines().toString(),
          exact == 0 ? "" : String.format(Locale.ROOT, "x%.3f", estimate.lossPerYear() / exact));
    }
    return table.text();
  }

  static String waterfall(Claim claim) {
    var table = new Table("with", "loss per year", "nines");
    for (Waterfall.Step step : claim.waterfall().steps()) {
      table.row(
          step.cause().label(),
          step.counted() ? Figures.scientific(step.lossPerYear()) : "not counted",
          step.counted() ? step.nines().toString() : "");
    }
    return table.text();
  }

  private static String explanation(Assumptions assumptions) {
    var text = new StringBuilder();
    int number = 1;
    for (var step : DurabilityExplanation.of(assumptions).steps()) {
      text.append(
          "%4d. %s%n        %s%n        %s%n"
              .formatted(number++, step.title(), step.formula(), step.numbers()));
    }
    return text.toString();
  }

  private String mistakes(String name) {
    var all = Misconception.all();
    var chosen =
        name.equals("all") ? all : all.stream().filter(it -> it.name().equals(name)).toList();
    if (chosen.isEmpty()) {
      throw new IllegalArgumentException(
          "no mistake is called '%s'; there are %s"
              .formatted(name, String.join(", ", all.stream().map(Misconception::name).toList())));
    }
    if (server.json()) {
      return AdminJson.write(new ClaimView.Mistakes(chosen));
    }
    var text = new StringBuilder();
    for (var each : chosen) {
      text.append(text.isEmpty() ? "" : "\n").append(each.name()).append('\n');
      text.append("  They say  ").append(wrapped(each.argument())).append('\n');
      text.append("  But       ").append(wrapped(each.fault())).append('\n');
      text.append(Claim.aligned(each.numbers()).indent(12));
    }
    return text.toString();
  }

  private static String wrapped(String text) {
    return text.replaceAll("(.{1,80})( |$)", "$1\n            ").strip();
  }

  @Command(
      name = "compare",
      description = {"Compare schemes under the same assumptions.", ""})
  int compare(
      @Parameters(
              paramLabel = "SCHEME",
              arity = "0..*",
              description =
                  "Schemes to compare. Default: 3x RS(4,2) RS(6,2) RS(6,3) RS(5,4) RS(10,4) RS(11,7) RS(17,3)"
                      + " LRC(12,2,2) AZ-LRC(12,3,6).")
          List<String> schemes,
      @Mixin AssumptionOptions compared,
      @Option(names = "--json", description = "Print JSON.") boolean asJson) {
    var compare = spec.subcommands().get("compare");
    try {
      var names = schemes == null || schemes.isEmpty() ? COMPARED : schemes;
      var claims = new ArrayList<Claim>();
      for (var name : names) {
        claims.add(
            Claim.ofFirstYear(
                compared.of(Redundancy.parse(name), Optional.of("3")), new ExactChain()));
      }
      var out = compare.getOut();
      out.print(
          asJson
              ? AdminJson.write(
                  new ClaimView.Comparison(claims.stream().map(ClaimView::of).toList()))
              : comparison(claims));
      out.flush();
      return CommandLine.ExitCode.OK;
    } catch (IllegalArgumentException impossible) {
      throw new CommandLine.ParameterException(compare, Failures.describe(impossible), impossible);
    }
  }

  @Command(
      name = "page",
      description = {
        "Write the interactive page of the durability lab, one file that needs no server.",
        ""
      })
  int page(@Parameters(paramLabel = "FILE", description = "The new file.") Path file)
      throws IOException {
    try {
      Files.writeString(file, LabPage.html(), StandardOpenOption.CREATE_NEW);
    } catch (FileAlreadyExistsException exists) {
      throw new CommandLine.ParameterException(
          spec.subcommands().get("page"), "expected a new file, found " + file, exists);
    }
    return CommandLine.ExitCode.OK;
  }

  private static final List<String> COMPARED =
      List.of(
          "3x",
          "RS(4,2)",
          "RS(6,2)",
          "RS(6,3)",
          "RS(5,4)",
          "RS(10,4)",
          "RS(11,7)",
          "17+3",
          "LRC(12,2,2)",
          "AZ-LRC(12,3,6)");

  private static final double ELEVEN_NINES = 1e-11;

  private static String comparison(List<Claim> claims) {
    var table =
        new Table(
            "scheme",
            "shards per AZ",
            "bytes per byte",
            "reads per repair",
            "redundancy after AZ loss",
            "time to repair",
            "nines, disks",
            "nines, all counted",
            "eleven nines if repaired in");
    for (var claim : claims) {
      var a = claim.assumptions();
      table.row(
          a.redundancy().label(),
          a.layout().map(Object::toString).orElse(""),
          String.format(Locale.ROOT, "%.2f", a.redundancy().overhead()),
          Figures.number(a.redundancy().repairReads()),
          a.layout()
              .map(it ->
                  it.remainingRedundancyWithoutWorst() < 0
                      ? "LOST"
                      : String.valueOf(it.remainingRedundancyWithoutWorst()))
              .orElse(""),
          Figures.duration(a.meanTimeToRepair()),
          claim.waterfall().step(Waterfall.Cause.INDEPENDENT).nines().toString(),
          claim.ninesPerStripe().toString(),
          Figures.duration(RepairBudget.longest(a.redundancy(), a.disks(), ELEVEN_NINES)));
    }
    var first = claims.getFirst();
    return ("%s\n"
            + "Counted: %s.\n"
            + "Not counted: %s.\n"
            + "Reads per repair: bytes read for each byte of a lost data shard.\n"
            + "LOST: the loss of one AZ can lose the stripe. Above 13 nines, causes that are"
            + " not counted are more likely.\n")
        .formatted(
            table.text(),
            String.join(", ", first.counted()),
            String.join(", ", first.notCounted()));
  }
}
