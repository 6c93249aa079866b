package ninebark.bench.stores;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import ninebark.bench.codec.BenchCodec;
import ninebark.bench.report.Machine;
import ninebark.bench.units.ByteSizeConverter;
import ninebark.bench.units.TimeSpanConverter;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.units.ByteSize;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code ninebark bench stores}: the same loads on several stores, as tables and as a chart. */
@Command(
    name = "stores",
    description = {
      "Measure Ninebark beside MinIO, Garage, SeaweedFS, another build or any other store.",
      "",
      "Starts a server, and each peer whose program is on the PATH: minio, garage and weed. Each load"
          + " runs on the stores by turns. All loads together take about half an hour on two cores."
          + " Use an idle machine."
    },
    footer = {
      "",
      "Loads: first-minute; put-4k, -64k, -1m, -16m and -64m; get-4k, -1m and -16m;",
      "mixed; list-5k and list-million; sync-4k, -64k, -1m, -16m and -64m; https-put-1m",
      "and https-get-1m. With --cluster: cluster-put-1m and cluster-get-1m. With --drives:",
      "drives. Only with --only: put-4k-alone and get-4k-alone (one client), and codecs.",
      "",
      "If a store fails, the others go on, and the exit code is 1."
    })
public abstract class BenchStores implements Callable<Integer> {
  private static final String CODECS = "codecs";
  private static final String CODEC_OPTIONS =
      "--scheme rs:10,4 --size 64KiB --operation encode,decode --forks 3";

  private static final Path NUMBERS = Path.of("bench/NUMBERS.md");
  private static final Path CHART = Path.of("deploy/docs/images/stores.svg");

  @Spec private CommandSpec spec;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      required = true,
      description =
          "Folder on the device to measure, with 40 GB of space. The stores in it are deleted"
              + " afterwards. It keeps their logs, the page, the chart, and the results, to which"
              + " later runs add.")
  private Path folder;

  @Option(
      names = "--only",
      paramLabel = "REGEX",
      description =
          "Run only loads with matching names, such as get-.*, and replace their earlier results.")
  private Optional<Pattern> only = Optional.empty();

  @Option(
      names = "--skip",
      paramLabel = "REGEX",
      description = "Leave out the loads with matching names, such as list-million.")
  private Optional<Pattern> skip = Optional.empty();

  @Option(
      names = "--time-limit",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description =
          "Start no new stores after this time, and present what was measured. The loads of the"
              + " running stores still end. The cluster, the drives and HTTPS come last, and each"
              + " takes up to three minutes.")
  private Optional<Duration> timeLimit = Optional.empty();

  @Option(
      names = "--resume",
      description = "Leave out the loads that the folder has results for, unless a store failed.")
  private boolean resume;

  @Option(
      names = "--before",
      paramLabel = "JAR",
      description =
          "Measure this other build too: the ninebark.jar in its source tree or installation.")
  private Optional<Path> before = Optional.empty();

  @Option(names = "--cluster", description = "Measure a cluster with three storage nodes too.")
  private boolean withCluster;

  @Option(
      names = "--drives",
      description =
          "Measure large uploads on modelled spinning drives too. This needs root and the packages"
              + " that 'bench drives' names.")
  private boolean withDrives;

  @Option(
      names = "--peer",
      paramLabel = "NAME=URL",
      description =
          "Measure a running store too, whose data is on the same device. Its keys come from"
              + " AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.")
  private Map<String, String> peers = Map.of();

  @Option(
      names = "--first-warmup",
      paramLabel = "TIME",
      defaultValue = Method.USUAL_FIRST_WARM_UP_SECONDS + "s",
      converter = TimeSpanConverter.class,
      description =
          "Duration of the uploads that each new server of Ninebark gets first, which are the load"
              + " first-minute. With HTTPS and in the cluster it is half as long (default: ${DEFAULT-VALUE}).")
  private Duration firstWarmUp;

  @Option(
      names = "--warmup",
      paramLabel = "TIME",
      defaultValue = Method.USUAL_WARM_UP_SECONDS + "s",
      converter = TimeSpanConverter.class,
      description =
          "Warm-up of Ninebark with each load. Peers get a quarter of it (default:"
              + " ${DEFAULT-VALUE}).")
  private Duration warmUp;

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      defaultValue = Method.USUAL_ROUND_SECONDS + "s",
      converter = TimeSpanConverter.class,
      description = "Duration of a round (default: ${DEFAULT-VALUE}).")
  private Duration duration;

  @Option(
      names = "--rounds",
      paramLabel = "COUNT",
      description = "Rounds of each load (default: ${DEFAULT-VALUE}).")
  private int rounds = Range.MIN_ROUNDS;

  @Option(
      names = "--objects",
      paramLabel = "COUNT",
      description = "List at most so many objects, for a short trial (default: ${DEFAULT-VALUE}).")
  private int maxObjects = StoreLoad.MILLION;

  @Option(
      names = "--fill-limit",
      paramLabel = "TIME",
      defaultValue = "8m",
      converter = TimeSpanConverter.class,
      description =
          "Time for each store to accept the objects of a listing. Its uploads end as soon as it is"
              + " clear that it would need longer (default: ${DEFAULT-VALUE}).")
  private Duration fillLimit;

  @Option(
      names = "--drive-bytes",
      paramLabel = "BYTES",
      defaultValue = Method.USUAL_DRIVE_MIB + "MiB",
      converter = ByteSizeConverter.class,
      description = "Size of a round on the modelled drives (default: ${DEFAULT-VALUE}).")
  private ByteSize driveBytes;

  @Option(
      names = "--publish",
      description =
          "In the top folder of a source tree: write all results of the folder into"
              + " bench/NUMBERS.md, and the chart that it shows.")
  private boolean publish;

  private final long startNanos = System.nanoTime();
  private Results results = Results.NONE;
  private boolean hasFailure;

  /** Returns another build of Ninebark, or this build without a jar. */
  protected abstract ComparedStore build(String name, Optional<Path> jar)
      throws IOException, InterruptedException;

  /** Returns ports that are free now. */
  protected abstract List<Integer> freePorts(int count) throws IOException;

  @Override
  public Integer call() throws IOException, InterruptedException {
    var selected = StoreLoad.ALL.stream().filter(this::isSelected).toList();
    boolean withCodecs = only.filter(names -> names.matcher(CODECS).matches()).isPresent();
    checkUsage(!selected.isEmpty() || withCodecs);
    if (publish) {
      // Fails now instead of after the measurements.
      var _ = GeneratedPart.of(NUMBERS, GeneratedPart.STORES);
    }
    var root = Files.createDirectories(folder).toRealPath();
    if (!selected.isEmpty()) {
      measure(selected, root);
      present(root);
    }
    if (withCodecs) {
      measureCodecs();
    }
    return hasFailure ? CommandLine.ExitCode.SOFTWARE : CommandLine.ExitCode.OK;
  }

  private boolean isSelected(StoreLoad load) {
    boolean isUsual =
        switch (load.setup()) {
          case SYNC, SERVER, HTTPS -> !load.isOptional();
          case CLUSTER -> withCluster;
          case DRIVES -> withDrives;
        };
    return only.map(names -> names.matcher(load.name()).matches()).orElse(isUsual)
        && skip.filter(names -> names.matcher(load.name()).matches()).isEmpty();
  }

  private void checkUsage(boolean hasWork) {
    require(hasWork, "--only: found no such load, expected a name such as put-4k");
    require(rounds >= 1, "--rounds: expected at least 1");
    require(
        List.of(firstWarmUp, warmUp, duration).stream().allMatch(time -> time.toMillis() >= 10),
        "--first-warmup, --warmup and --duration: expected at least 10ms");
    require(maxObjects >= 1 && maxObjects <= StoreLoad.MILLION, "--objects: expected 1 to 1000000");
    require(driveBytes.bytes() > 0, "--drive-bytes: expected more than 0");
    require(before.map(Files::isRegularFile).orElse(true), "--before: found no such file");
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), otherwise);
    }
  }

  private void measure(List<StoreLoad> selected, Path root)
      throws IOException, InterruptedException {
    var file = root.resolve("results.json");
    results = Results.read(file);
    var loads =
        selected.stream()
            .filter(
                load -> !resume || results.of(load).map(Results.OfLoad::hasFailure).orElse(true))
            .toList();
    if (loads.isEmpty()) {
      return;
    }
    var stores = stores();
    var method =
        new Method(
            firstWarmUp, warmUp, duration, rounds, maxObjects, fillLimit, driveBytes.bytes());
    var circumstances = circumstances(root);
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly)));
    StoreRun.Sink sink =
        (load, measured) -> {
          var ofLoad = new Results.OfLoad(circumstances, method.describe(load), measured);
          results = results.with(load, ofLoad);
          results.write(file);
          hasFailure |= ofLoad.hasFailure();
          report(
              "%s is saved: load %d of %d"
                  .formatted(load.name(), loads.indexOf(load) + 1, loads.size()));
        };
    for (var setup : Setup.values()) {
      var own = loads.stream().filter(load -> load.setup() == setup).toList();
      if (own.isEmpty()) {
        continue;
      }
      if (timeLimit.filter(limit -> elapsed().compareTo(limit) > 0).isPresent()) {
        report(setup + ": left out because of --time-limit; add --resume to measure it later");
      } else {
        new StoreRun(own, stores, method, root, this::report, sink).measure();
      }
    }
  }

  private List<ComparedStore> stores() throws IOException, InterruptedException {
    var stores = new ArrayList<>(List.of(build(ComparedStore.NINEBARK, Optional.empty())));
    if (before.isPresent()) {
      stores.add(build(ComparedStore.BEFORE, before));
    }
    addPeer(stores, MinioPeer.find(this::freePorts), "minio", "minio-server");
    addPeer(stores, GaragePeer.find(this::freePorts), "garage", "garage");
    addPeer(stores, SeaweedPeer.find(this::freePorts), "weed", "seaweedfs");
    peers.forEach((name, url) -> stores.add(new RunningPeer(name, url, System.getenv())));
    var names = stores.stream().map(ComparedStore::name).toList();
    require(
        Set.copyOf(names).size() == names.size(),
        "--peer: found a name twice among " + String.join(", ", names) + "; choose another");
    return stores;
  }

  private void addPeer(
      List<ComparedStore> stores,
      Optional<ComparedStore> peer,
      String program,
      String packageName) {
    peer.ifPresentOrElse(
        stores::add,
        () ->
            report(
                ("Found no '%s' on the PATH, so that peer is left out. To get it, run 'micromamba"
                        + " create -p DIR -c conda-forge %s' and add DIR/bin to the PATH.")
                    .formatted(program, packageName)));
  }

  /** Prints a line of progress, with the minutes and seconds since the start. */
  private void report(String line) {
    var elapsed = elapsed();
    out().printf("%2d:%02d %s%n", elapsed.toMinutes(), elapsed.toSecondsPart(), line);
    out().flush();
  }

  private Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  private PrintWriter out() {
    return spec.commandLine().getOut();
  }

  private void present(Path root) throws IOException {
    var tables = new StoreTables(results);
    var chart = new StoreChart(results).svg();
    var page = root.resolve("stores.md");
    Files.writeString(root.resolve(CHART.getFileName()), chart);
    Files.writeString(page, tables.page(CHART.getFileName().toString()));
    out().println("\n" + tables.tables());
    out()
        .printf(
            "Wrote %s and its chart. The stores' logs are in %s.%n", page, root.resolve("logs"));
    if (publish) {
      Files.writeString(CHART, chart);
      GeneratedPart.of(NUMBERS, GeneratedPart.STORES).replace(tables.page(chartLink(NUMBERS)));
      out().printf("Published %s and %s.%n", NUMBERS, CHART);
    }
    var rough = tables.roughLoads().stream().map(StoreLoad::name).collect(Collectors.joining("|"));
    if (!rough.isEmpty()) {
      out()
          .printf(
              "Some rates are rough. To repeat their loads with longer rounds, add: --only '%s'"
                  + " --duration %ds%n",
              rough, Math.max(1, 3 * duration.toSeconds()));
    }
    out().flush();
  }

  private static String chartLink(Path page) {
    return page.toAbsolutePath().getParent().relativize(CHART.toAbsolutePath()).toString();
  }

  private static String circumstances(Path root) throws IOException {
    var machine = Machine.current();
    return "%s on %d cores (%s) with %d GiB and one %s file system, which client and server share"
        .formatted(
            LocalDate.now(ZoneOffset.UTC),
            machine.cores(),
            machine.cpu(),
            Math.round(machine.memoryBytes() / (double) (1 << 30)),
            Folders.fileSystem(root).type());
  }

  private void measureCodecs() throws IOException {
    var output = new StringWriter();
    var command = new CommandLine(new BenchCodec()).setOut(new PrintWriter(output));
    if (command.execute(CODEC_OPTIONS.split(" ")) != CommandLine.ExitCode.OK) {
      throw new IOException("the codecs could not be measured:\n" + output);
    }
    out().println(output);
    if (publish) {
      GeneratedPart.of(NUMBERS, GeneratedPart.CODECS)
          .replace(
              "\nMeasured %s.\n\n```console\n$ ninebark bench codec %s\n%s```\n\n"
                  .formatted(LocalDate.now(ZoneOffset.UTC), CODEC_OPTIONS, output));
    }
  }
}
