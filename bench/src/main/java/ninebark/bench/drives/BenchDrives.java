package ninebark.bench.drives;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.bench.units.ByteSizeConverter;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.units.ByteSize;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code ninebark bench drives}: the cost of requests and background work on spinning drives. */
@Command(
    name = "drives",
    description = {
      "Measure requests, rebuilds and background work on a model of eight spinning drives.",
      "",
      "Needs Linux, root, gcc, pkg-config, libfuse3-dev and xfsprogs. Takes some minutes per build."
    },
    footer = {
      "",
      "Rows: put- and get-64k, -256k, -1m and -16m; rebuild-, rebuild-turned- and",
      "rebuild-spread-500k, -8m and -19m;",
      "rebuild-beside-clients-256k; space-20k, -100k and -1m; scrubbing, re-encoding, compaction,",
      "rebalancing. Downloads and space are measured after re-encoding.",
      "",
      "With --turnovers, the exit code is 1 unless the plan is right within a factor of two."
    })
public abstract class BenchDrives implements Callable<Integer> {
  static final long DRIVE_BYTES = 8L << 30;

  /** The room of a drive for XFS, the indexes and their mirrors; XFS needs no less. */
  private static final long SPARE_BYTES = 384 << 20;

  @Spec private CommandSpec spec;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      required = true,
      description =
          "New folder for the drives, with 15 GB of space. It is deleted after a success.")
  private Path folder;

  @Option(
      names = "--only",
      paramLabel = "REGEX",
      defaultValue = ".*",
      description = "Measure only rows with matching names, such as rebuild-.*")
  private Pattern only;

  @Option(
      names = "--build",
      paramLabel = "JAR",
      description = "Measure this build instead of the running one. Repeat it for more columns.")
  private List<Path> builds = List.of();

  @Option(
      names = "--bytes",
      paramLabel = "BYTES",
      defaultValue = "512MiB",
      converter = ByteSizeConverter.class,
      description = "Total size of the objects in each store (default: ${DEFAULT-VALUE}).")
  private ByteSize data;

  @Option(
      names = "--slowdown",
      paramLabel = "FACTOR",
      defaultValue = "1",
      description =
          "Run the drives and the clock of the rows 1 to 9 times slower, which shows the limit of"
              + " the drives on a machine with few cores. 0 leaves the model out, which shows the"
              + " limit of the processor (default: ${DEFAULT-VALUE}).")
  private int slowdown;

  @Option(
      names = "--turnovers",
      paramLabel = "COUNT",
      description =
          "Instead of the rows, overwrite the --bytes so many times at random, with days of a few"
              + " seconds, and compare the time of the drives with 'ninebark plan'. At least 2. The"
              + " folder needs four times the --bytes and 3 GB.")
  private Optional<Integer> turnovers = Optional.empty();

  /** Returns the plan for a {@link Turnover} of so many objects. */
  protected abstract Turnover.Forecast forecast(int objectCount) throws IOException;

  /** Returns the starter for servers of another jar, or of this build. */
  protected abstract DriveServer.Starter starter(Optional<Path> jar);

  /** Returns true for a {@link Turnover}, whose server runs for many minutes. */
  protected final boolean turnsOver() {
    return turnovers.isPresent();
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var rows = DriveRun.ROWS.stream().filter(only.asMatchPredicate()).toList();
    require(!rows.isEmpty(), "--only: found no such row, expected a name such as put-16m");
    require(
        builds.stream()
            .allMatch(jar -> Files.isRegularFile(jar) && jar.toString().endsWith(".jar")),
        "--build: found no jar, expected a file such as deploy/target/ninebark.jar");
    require(slowdown >= 0 && slowdown <= 9, "--slowdown: expected a factor from 0 to 9");
    require(!Files.exists(folder), "--dir: found an existing folder, expected a new one");
    require(
        turnovers.isEmpty() || (turnovers.get() >= 2 && builds.isEmpty() && data.bytes() >= 500e6),
        "--turnovers: expected 2 or more, --bytes of at least 500 MB, and no --build");
    var root = Files.createDirectories(folder).toRealPath();
    if (turnovers.isPresent()) {
      return turnOver(root, turnovers.get());
    }
    var jars =
        builds.isEmpty()
            ? List.of(Optional.<Path>empty())
            : builds.stream().map(jar -> Optional.of(jar.toAbsolutePath())).toList();
    var columns = new ArrayList<Map<String, String>>();
    try (var drives = new ModelledDrives(root, slowdown)) {
      Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(drives)));
      // Rebalancing adds one drive.
      drives.mount(DriveRun.DRIVES + 1, DRIVE_BYTES);
      for (var jar : jars) {
        columns.add(
            new DriveRun(drives, starter(jar), root.resolve("store"), data.bytes(), rows)
                .measure());
      }
    }
    Folders.delete(root);
    var out = spec.commandLine().getOut();
    out.println(
        "\n" + line("row", jars.stream().map(jar -> jar.map(Path::toString).orElse("this build"))));
    out.println("|---".repeat(jars.size() + 1) + "|");
    rows.forEach(row -> out.println(line(row, columns.stream().map(column -> column.get(row)))));
    return CommandLine.ExitCode.OK;
  }

  private int turnOver(Path root, int count) throws IOException, InterruptedException {
    int objectCount =
        Math.toIntExact(
            Math.ceilDiv(data.bytes(), Turnover.OBJECT_BYTES * Turnover.DAYS) * Turnover.DAYS);
    var forecast = forecast(objectCount);
    Turnover turnover;
    try (var drives = new ModelledDrives(root)) {
      Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(drives)));
      drives.mount(DriveRun.DRIVES, (forecast.driveBytes() + SPARE_BYTES) >> 20 << 20);
      var run =
          new DriveRun(drives, starter(Optional.empty()), root.resolve("store"), 0, List.of());
      turnover = new Turnover(run, drives, objectCount, forecast);
      turnover.measure(count);
    }
    Folders.delete(root);
    spec.commandLine().getOut().println("\n" + turnover.table());
    return turnover.isPlanRight() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
  }

  private static String line(String name, Stream<String> cells) {
    return cells.collect(Collectors.joining(" | ", "| " + name + " | ", " |"));
  }

  /** Stops the server and unmounts the drives of an interrupted run. */
  static void cleanUp(ModelledDrives drives) {
    ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
    try {
      drives.close();
    } catch (IOException failure) {
      System.err.println("ninebark bench: " + Failures.describe(failure));
    }
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), otherwise);
    }
  }
}
