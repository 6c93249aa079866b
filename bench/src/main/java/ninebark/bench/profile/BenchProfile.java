package ninebark.bench.profile;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import ninebark.bench.ceiling.Ceilings;
import ninebark.bench.load.BenchS3;
import ninebark.bench.report.Report;
import ninebark.bench.report.Summary;
import ninebark.storagenode.failure.Failures;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code ninebark bench profile}: the standard loads of a release, beside the limits of the
 * machine. All loads run in one process, so that only the first needs a long warm-up of the client.
 */
@Command(
    name = "profile",
    description = "Run the standard loads of a release and print one table.",
    footer = {
      "",
      "Each line is one run of 'bench s3' with the options in the table. Keys come from",
      "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. The exit code is the highest of all runs,",
      "or 3 if a measurement failed. Targets are for two cores shared by client and server."
    })
public final class BenchProfile implements Callable<Integer> {
  private static final int MEASUREMENT_FAILED = 3;

  @Option(
      names = "--endpoint",
      paramLabel = "URL",
      description = "The server's URL (default: ${DEFAULT-VALUE}).")
  private String endpoint = "http://127.0.0.1:9000";

  @Option(
      names = "--only",
      paramLabel = "REGEX",
      defaultValue = ".*",
      description = "Run only loads with matching names, such as put-.*")
  private Pattern only;

  @Option(
      names = "--warmup",
      description = "Warm-up of each load but the first (default: ${DEFAULT-VALUE}).")
  private String warmUp = "3s";

  @Option(
      names = "--first-warmup",
      description =
          "Warm-up of the first load, longer because the server may have just started"
              + " (default: ${DEFAULT-VALUE}).")
  private String firstWarmUp = "20s";

  @Option(names = "--duration", description = "Duration of each load (default: ${DEFAULT-VALUE}).")
  private String duration = "10s";

  @Option(
      names = "--server-pid",
      paramLabel = "PID",
      description = "Process ID of a server on this machine, to report its CPU time as well.")
  private Optional<Long> serverPid;

  @Option(
      names = "--ceilings-dir",
      description = "Also measure the limits of this machine, in a folder on the server's device.")
  private Optional<Path> ceilingsFolder;

  @Option(
      names = "--json-dir",
      paramLabel = "DIR",
      description = "Write the result of each load to this folder, for 'bench compare'.")
  private Optional<Path> results;

  @Parameters(
      paramLabel = "OPTION",
      description = "After --: further options of 'bench s3' for each load, such as --no-verify.")
  private List<String> further = List.of();

  @Override
  public Integer call() throws InterruptedException {
    try {
      return measure();
    } catch (IOException failed) {
      System.err.println("ninebark bench: " + Failures.describe(failed));
      return MEASUREMENT_FAILED;
    }
  }

  private int measure() throws IOException, InterruptedException {
    var folder = results.isPresent() ? results.get() : Files.createTempDirectory("ninebark-bench-");
    Files.createDirectories(folder);
    var ceilings =
        ceilingsFolder.isPresent()
            ? Ceilings.brief(ceilingsFolder.get())
            : List.<Report.Ceiling>of();
    var loads = Load.all().stream().filter(load -> only.matcher(load.name()).matches()).toList();
    var reports = new LinkedHashMap<Load, Report>();
    int code = 0;
    for (var load : loads) {
      var file = folder.resolve(load.name() + ".json");
      Files.deleteIfExists(file);
      System.out.println();
      code = Math.max(code, run(load, reports.isEmpty() ? firstWarmUp : warmUp, file));
      if (Files.exists(file)) {
        reports.put(load, Report.read(file));
      }
      if (results.isEmpty()) {
        Files.deleteIfExists(file);
      }
    }
    if (results.isEmpty()) {
      Files.delete(folder);
    }
    System.out.println();
    Summary.ceilings(ceilings, System.out);
    print(reports, System.out);
    return code;
  }

  private int run(Load load, String loadWarmUp, Path file) {
    var arguments = new ArrayList<>(load.arguments());
    arguments.addAll(List.of("--endpoint", endpoint, "--warmup", loadWarmUp));
    arguments.addAll(List.of("--json", file.toString()));
    if (!load.arguments().getFirst().equals("delete")) {
      arguments.addAll(List.of("--duration", duration));
    }
    arguments.addAll(further);
    serverPid.ifPresent(pid -> arguments.addAll(List.of("--server-pid", Long.toString(pid))));
    return new CommandLine(new BenchS3(_ -> List.of(), System.getenv()))
        .execute(arguments.toArray(String[]::new));
  }

  private static void print(Map<Load, Report> reports, PrintStream out) {
    out.printf(
        "%-13s %16s %14s %10s %10s %10s %10s  %s%n",
        "load", "result", "target", "p50 ms", "p99 ms", "client us", "server us", "bench s3 ...");
    reports.forEach(
        (load, report) -> {
          var run = report.runs().getFirst();
          double value = load.figure().of(run);
          double count = Math.max(1, run.total().count());
          out.printf(
              Locale.ROOT,
              "%-13s %16s %14s %10.2f %10.2f %10.1f %10s  %s%n",
              load.name(),
              load.figure().text(value),
              load.target() == 0
                  ? ""
                  : (load.isTargetReached(value) ? "ok " : "not ")
                      + load.figure().text(load.target()),
              run.total().latency().p50() / 1e3,
              run.total().latency().p99() / 1e3,
              run.clientCpuSeconds() * 1e6 / count,
              run.serverCpuSeconds().isEmpty()
                  ? ""
                  : String.format(Locale.ROOT, "%.1f", run.serverCpuTotal() * 1e6 / count),
              String.join(" ", load.arguments()));
        });
  }
}
