package ninebark.bench.stores;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import ninebark.bench.codec.BenchCodec;
import ninebark.bench.load.BenchS3;
import ninebark.bench.report.Machine;
import ninebark.bench.report.Report;
import ninebark.bench.stores.StoreTables.Column;
import ninebark.storagenode.file.Folders;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code ninebark bench stores}: the same loads on several stores. The stores take turns in each
 * round, so that a slow minute of the machine affects all of them.
 */
@Command(
    name = "stores",
    description = {
      "Measure a Ninebark server beside MinIO, another build, a cluster or any other store.",
      "",
      "Starts a server, and MinIO if 'minio' is on the PATH. Each load runs on all stores in turn.",
      "Takes some five minutes. Use an idle machine: other programs also count as flushes."
    },
    footer = {
      "",
      "Loads: put- and get-4k, -4k-alone (one client), -1m and -16m. A load with failed requests ends",
      "the run with exit code 1."
    })
public abstract class BenchStores implements Callable<Integer> {
  private static final int FLUSHED_UPLOADS = 100;
  private static final String CODEC_OPTIONS =
      "--scheme rs:10,4 --size 64KiB --operation encode,decode --forks 3";

  @Spec private CommandSpec spec;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      required = true,
      description =
          "Folder for the stores, on the device to measure, with 30 GB of space. A new folder is"
              + " deleted at the end. Stores that run in an existing one are used, and go on.")
  private Path folder;

  @Option(
      names = "--only",
      paramLabel = "REGEX",
      defaultValue = ".*",
      description = "Run only loads with matching names, such as get-.*")
  private Pattern only;

  @Option(names = "--before", paramLabel = "JAR", description = "Measure this other build too.")
  private Optional<Path> before;

  @Option(
      names = "--cluster",
      description = "Measure a cluster of eight processes too. It needs --warmup 40s.")
  private boolean withCluster;

  @Option(
      names = "--peer",
      paramLabel = "NAME=URL",
      description =
          "Measure a running store too, whose data is on the same device. Its keys come from"
              + " AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.")
  private Map<String, String> peers = Map.of();

  @Option(
      names = "--first-warmup",
      description = "Warm-up of Ninebark with the first load (default: ${DEFAULT-VALUE}).")
  private String firstWarmUp = "25s";

  @Option(
      names = "--warmup",
      description = "Warm-up of Ninebark with each other load (default: ${DEFAULT-VALUE}).")
  private String warmUp = "5s";

  @Option(names = "--duration", description = "Duration of a round (default: ${DEFAULT-VALUE}).")
  private String duration = "2s";

  @Option(names = "--rounds", description = "Rounds of each load (default: ${DEFAULT-VALUE}).")
  private int rounds = 3;

  @Option(
      names = "--publish",
      description =
          "In the top folder of a source tree: measure the codecs too, and write bench/NUMBERS.md"
              + " and the numbers in README.md.")
  private boolean publish;

  /** New for each run, because an interrupted run leaves its objects in the stores. */
  private final String prefix = "stores-" + UUID.randomUUID().toString().substring(0, 8) + "/";

  /** A store of Ninebark to start, from another jar or from this build. */
  public record Build(String name, String version, boolean isCluster, Optional<Path> jar) {}

  /** Starts a store in a folder, unless it runs there. */
  protected abstract MeasuredStore start(Build build, Path folder)
      throws IOException, InterruptedException;

  @Override
  public Integer call() throws IOException, InterruptedException {
    var loads = StoreLoad.ALL.stream().filter(load -> only.matcher(load.name()).matches()).toList();
    require(!loads.isEmpty(), "--only: found no such load, expected a name such as put-4k");
    require(rounds >= 1, "--rounds: expected at least 1");
    require(before.map(Files::isRegularFile).orElse(true), "--before: found no such file");
    if (!publish) {
      spec.commandLine().getOut().println("\n" + measure(loads).all());
      return CommandLine.ExitCode.OK;
    }
    var page = GeneratedPart.of(Path.of("bench/NUMBERS.md"));
    var readme = GeneratedPart.of(Path.of("README.md"));
    var tables = measure(loads);
    spec.commandLine().getOut().println("\n" + tables.all());
    var codecs = codecs();
    page.replace(
        "\nMeasured %s.\nEach load: %d rounds of %s, after a warm-up of %s (the first: %s).\n\n## Stores\n\n%s\n## Erasure codecs\n\n%s\n"
            .formatted(
                circumstances(), rounds, duration, warmUp, firstWarmUp, tables.all(), codecs));
    readme.replace(tables.headline() + "Measured " + circumstances() + ".\n");
    spec.commandLine().getOut().println("Wrote " + page.page() + " and " + readme.page() + ".");
    return CommandLine.ExitCode.OK;
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), otherwise);
    }
  }

  private String circumstances() throws IOException {
    var machine = Machine.current();
    var remaining = Files.exists(folder) ? folder : folder.toAbsolutePath().getParent();
    return "%s on %d cores (%s) with %d GiB and one %s file system, which client and server share"
        .formatted(
            LocalDate.now(ZoneOffset.UTC),
            machine.cores(),
            machine.cpu(),
            Math.round(machine.memoryBytes() / (double) (1 << 30)),
            Folders.fileSystem(remaining).type());
  }

  /** Starts, measures and stops all stores. After a failure, their logs remain. */
  private StoreTables measure(List<StoreLoad> loads) throws IOException, InterruptedException {
    boolean isNewFolder = !Files.exists(folder);
    Files.createDirectories(folder);
    var stores = new ArrayList<MeasuredStore>();
    var columns = new ArrayList<Column>();
    try {
      startAll(stores);
      for (var store : stores) {
        columns.add(new Column(store, new HashMap<>(), flushes(store)));
      }
      for (var load : loads) {
        System.out.printf("%n== load %d of %d%n", loads.indexOf(load) + 1, loads.size());
        measure(load, load.equals(loads.getFirst()) ? firstWarmUp : warmUp, columns);
      }
    } finally {
      for (var store : stores) {
        store.stop().run();
      }
    }
    if (isNewFolder) {
      Folders.delete(folder);
    }
    return new StoreTables(loads, columns);
  }

  private void startAll(List<MeasuredStore> started) throws IOException, InterruptedException {
    System.out.println("Starting the stores ...");
    for (var kind : withCluster ? List.of("server", "cluster") : List.of("server")) {
      boolean isCluster = kind.equals("cluster");
      var name = isCluster ? "cluster" : "Ninebark";
      var version =
          Programs.commit(Path.of("."))
              .filter(_ -> publish)
              .map("commit "::concat)
              .orElse("this build");
      started.add(
          start(new Build(name, version, isCluster, Optional.empty()), folder.resolve(kind)));
      if (before.isPresent()) {
        var jar = before.get().toAbsolutePath();
        var other = Programs.commit(jar.getParent()).map("commit "::concat).orElse("another build");
        started.add(
            start(
                new Build(name + " before", other, isCluster, Optional.of(jar)),
                folder.resolve(kind + "-before")));
      }
    }
    MinioPeer.start(folder.resolve("minio"))
        .ifPresentOrElse(
            started::add,
            () -> System.out.println("MinIO is left out: found no 'minio' on the PATH."));
    peers.forEach(
        (name, url) ->
            started.add(
                new MeasuredStore(
                    name, "started by hand.", url, System.getenv(), Map.of(), false, () -> {})));
  }

  /** Returns the flushes per upload of a single client, for each size. */
  private List<Double> flushes(MeasuredStore store) throws IOException {
    var perUpload = new ArrayList<Double>();
    var device = DeviceFlushes.of(folder);
    if (device.isPresent()) {
      for (var size : StoreTables.FLUSHED_SIZES) {
        long first = device.get().count();
        // The objects are kept, because their deletion would add flushes.
        var _ =
            run(
                store,
                "flushes",
                List.of(
                    "put",
                    "--size=" + size,
                    "--concurrency=1",
                    "--warmup=0s",
                    "--keep",
                    "--count=" + FLUSHED_UPLOADS));
        perUpload.add((device.get().count() - first) / (double) FLUSHED_UPLOADS);
      }
    }
    return perUpload;
  }

  /** Runs the rounds of one load. Round 0 is the warm-up, which creates the objects to read. */
  private void measure(StoreLoad load, String loadWarmUp, List<Column> columns) throws IOException {
    for (int round = 0; round <= rounds; round++) {
      for (var column : columns) {
        var arguments = new ArrayList<>(load.arguments());
        arguments.add("--warmup=" + (round == 0 ? "0s" : "500ms"));
        arguments.add(
            "--duration=" + (round == 0 && column.store().needsWarmUp() ? loadWarmUp : duration));
        if (load.reads()) {
          arguments.add("--prefix=" + prefix + load.name() + "/");
          arguments.add("--prepared=" + (round > 0));
          arguments.add("--keep=" + (round < rounds));
        }
        var run = run(column.store(), round == 0 ? "warm-up" : "round " + round, arguments);
        if (round > 0) {
          if (run.total().count() == 0) {
            throw new IOException(
                column.store().name() + ": no request ended in a round; raise --duration");
          }
          column.runs().computeIfAbsent(load, _ -> new ArrayList<>()).add(run);
        }
      }
    }
  }

  private Report.Run run(MeasuredStore store, String step, List<String> load) throws IOException {
    var file = folder.resolve("result.json");
    var arguments = new ArrayList<>(load);
    arguments.addAll(List.of("--endpoint=" + store.endpoint(), "--json=" + file));
    store.processes().keySet().forEach(id -> arguments.add("--server-pid=" + id));
    System.out.printf("%n%s, %s: ", store.name(), step);
    var command = new CommandLine(new BenchS3(_ -> List.of(), store.keys()));
    if (command.execute(arguments.toArray(String[]::new)) != CommandLine.ExitCode.OK) {
      throw new IOException(store.name() + ": the load failed, see above; logs are in " + folder);
    }
    return Report.read(file).runs().getFirst();
  }

  /** Returns the output of {@code bench codec}, with its command line. */
  private static String codecs() throws IOException {
    var output = new StringWriter();
    var command = new CommandLine(new BenchCodec()).setOut(new PrintWriter(output));
    if (command.execute(CODEC_OPTIONS.split(" ")) != CommandLine.ExitCode.OK) {
      throw new IOException("the codecs could not be measured:\n" + output);
    }
    return "```console\n$ ninebark bench codec %s\n%s```\n".formatted(CODEC_OPTIONS, output);
  }
}
