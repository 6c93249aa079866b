package ninebark.deploy.admin.cluster;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.ToDoubleFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import ninebark.bench.load.BenchS3;
import ninebark.bench.report.Report;
import ninebark.deploy.setup.credentials.RootCredentials;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures the CPU time of requests in a cluster, beside one server in the same run. */
@Command(
    name = "bench",
    description = {
      "Measure the CPU time of requests in a cluster, compared with one server.",
      "",
      "Starts one server and a cluster with one gateway, three index replicas and four storage",
      "nodes, all as in production. Each load runs on them in turn. Stores that run already are",
      "used as they are, and go on."
    },
    footer = {
      "",
      "Loads: get-, head- and put-4k; get- and put-20k, -1m and -64m, with 16 clients each; and",
      "get- and put-4k-alone with one client."
    })
final class ClusterBench implements Callable<Integer> {
  private static final LocalCluster.Shape SHAPE =
      new LocalCluster.Shape(4, 4, 2, 3, 1, false, true);

  /** Arguments of {@code bench s3} by the name of the load. */
  private static final Map<String, String> LOADS = new LinkedHashMap<>();

  static {
    LOADS.put("get-4k", "get --size 4KiB --concurrency 16 --keys 200");
    LOADS.put("head-4k", "stat --size 4KiB --concurrency 16 --keys 200");
    LOADS.put("put-4k", "put --size 4KiB --concurrency 16");
    LOADS.put("get-4k-alone", "get --size 4KiB --concurrency 1 --keys 200");
    LOADS.put("put-4k-alone", "put --size 4KiB --concurrency 1");
    LOADS.put("get-20k", "get --size 20KiB --concurrency 16 --keys 200");
    LOADS.put("put-20k", "put --size 20KiB --concurrency 16");
    LOADS.put("get-1m", "get --size 1MiB --concurrency 16 --keys 200");
    LOADS.put("put-1m", "put --size 1MiB --concurrency 16");
    LOADS.put("get-64m", "get --size 64MiB --concurrency 16");
    LOADS.put("put-64m", "put --size 64MiB --concurrency 16");
  }

  @Spec private CommandSpec spec;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      required = true,
      description = "Folder for the stores: 'server', 'cluster' and 'before'.")
  private Path folder;

  @Option(
      names = "--only",
      paramLabel = "REGEX",
      defaultValue = ".*",
      description = "Run only loads with matching names, such as get-.*")
  private Pattern only;

  @Option(
      names = "--before",
      paramLabel = "JAR",
      description = "Measure a cluster of this other build as well.")
  private Optional<Path> before;

  @Option(
      names = "--warmup",
      description = "Duration of each load on each store before it is measured.")
  private String warmUp = "40s";

  @Option(names = "--duration", description = "Duration of each measurement.")
  private String duration = "8s";

  @Option(names = "--rounds", description = "Measurements of each load on each store.")
  private int rounds = 3;

  /** New for each run, because an interrupted run leaves its objects in the stores. */
  private final String prefix =
      "cluster-bench-" + UUID.randomUUID().toString().substring(0, 8) + "/";

  /** One of the compared stores. */
  private record Store(String name, LocalCluster processes, boolean wasRunning) {
    static Store of(String name, LocalCluster processes) throws IOException {
      boolean isRunning = true;
      for (var member : processes.members()) {
        isRunning &= member.process().isPresent();
      }
      return new Store(name, processes, isRunning);
    }

    /** Returns the names of the processes by their IDs. */
    Map<Long, String> processIds() throws IOException {
      var names = new TreeMap<Long, String>();
      for (var member : processes.members()) {
        member.process().ifPresent(process -> names.put(process.pid(), member.name()));
      }
      return names;
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var loads = LOADS.keySet().stream().filter(only.asMatchPredicate()).toList();
    if (loads.isEmpty()) {
      throw new CommandLine.ParameterException(
          spec.commandLine(), "--only: found no such load, expected one of " + LOADS.keySet());
    }
    Files.createDirectories(folder);
    var stores = new ArrayList<Store>();
    try {
      stores.add(Store.of("server", LocalCluster.openOrCreateServer(folder.resolve("server"), "")));
      if (before.isPresent()) {
        var older = LocalCluster.openOrCreate(folder.resolve("before"), SHAPE);
        stores.add(Store.of("before", older.withBuild(before.get().toAbsolutePath())));
      }
      stores.add(Store.of("cluster", LocalCluster.openOrCreate(folder.resolve("cluster"), SHAPE)));
      for (var store : stores) {
        store.processes().startAll();
      }
      var table = new ArrayList<String>();
      int code = 0;
      for (var load : loads) {
        code = Math.max(code, measure(load, stores, table));
      }
      var out = spec.commandLine().getOut();
      print(table, out);
      return code;
    } finally {
      for (var store : stores) {
        if (!store.wasRunning()) {
          store.processes().stopAll();
        }
      }
    }
  }

  /** Runs one load on all stores in turn, and adds its lines to the table. */
  private int measure(String load, List<Store> stores, List<String> table) throws IOException {
    var runs = new LinkedHashMap<Store, List<Report.Run>>();
    int code = 0;
    for (int round = 0; round <= rounds; round++) {
      for (var store : stores) {
        var file = folder.resolve(load + ".json");
        Files.deleteIfExists(file);
        code = Math.max(code, run(load, store, round, file));
        if (round > 0 && Files.exists(file)) {
          runs.computeIfAbsent(store, _ -> new ArrayList<>()).addAll(Report.read(file).runs());
        }
        Files.deleteIfExists(file);
      }
    }
    double server =
        runs.containsKey(stores.getFirst()) ? cpuMicros(runs.get(stores.getFirst())) : 0;
    for (var store : runs.keySet()) {
      table.add(line(load, store, runs.get(store), server));
    }
    return code;
  }

  /** Runs one load on one store; round 0 is the warm-up. */
  private int run(String load, Store store, int round, Path file) throws IOException {
    var arguments = new ArrayList<>(List.of(LOADS.get(load).split(" ")));
    arguments.addAll(List.of("--endpoint", store.processes().endpoint()));
    arguments.addAll(List.of("--json", file.toString()));
    arguments.addAll(List.of("--warmup", round == 0 ? "0s" : "1s"));
    arguments.addAll(List.of("--duration", round == 0 ? warmUp : duration));
    if (!load.startsWith("put")) {
      arguments.addAll(List.of("--prefix", prefix + load + "/"));
      if (round > 0) {
        arguments.add("--prepared");
      }
      if (round < rounds) {
        arguments.add("--keep");
      }
    }
    var ids =
        store.processIds().keySet().stream().map(String::valueOf).collect(Collectors.joining(","));
    arguments.addAll(List.of("--server-pid", ids));
    var keys = RootCredentials.find(System.getenv(), store.processes().credentials()).orElseThrow();
    var environment =
        Map.of("AWS_ACCESS_KEY_ID", keys.accessKey(), "AWS_SECRET_ACCESS_KEY", keys.secretKey());
    System.out.printf("%n%s, %s, ", store.name(), round == 0 ? "warm-up" : "round " + round);
    return new CommandLine(new BenchS3(_ -> List.of(), environment))
        .execute(arguments.toArray(String[]::new));
  }

  private static void print(List<String> table, PrintWriter out) {
    out.printf(
        "%n%-13s %-8s %10s %9s %9s %9s %9s  %s%n",
        "load",
        "store",
        "requests/s",
        "p50 ms",
        "p99 ms",
        "CPU us",
        "x server",
        "CPU us by process");
    table.forEach(out::println);
    out.flush();
  }

  private static String line(String load, Store store, List<Report.Run> runs, double server)
      throws IOException {
    var names = store.processIds();
    var micros = new TreeMap<String, Double>();
    for (var run : runs) {
      run.serverCpuSeconds()
          .forEach((pid, seconds) -> micros.merge(names.get(pid), seconds * 1e6, Double::sum));
    }
    long count = count(runs);
    var byProcess =
        micros.entrySet().stream()
            .map(
                each ->
                    String.format(Locale.ROOT, "%s %,.0f", each.getKey(), each.getValue() / count))
            .collect(Collectors.joining(", "));
    return String.format(
        Locale.ROOT,
        "%-13s %-8s %,10.0f %9.2f %9.2f %,9.0f %9.1f  %s",
        load,
        store.name(),
        median(runs, run -> run.total().operationsPerSecond()),
        median(runs, run -> run.total().latency().p50() / 1e3),
        median(runs, run -> run.total().latency().p99() / 1e3),
        cpuMicros(runs),
        cpuMicros(runs) / server,
        byProcess);
  }

  private static long count(List<Report.Run> runs) {
    return Math.max(1, runs.stream().mapToLong(run -> run.total().count()).sum());
  }

  /** Returns the CPU time of a request on all processes of a store, in microseconds. */
  private static double cpuMicros(List<Report.Run> runs) {
    return 1e6 * runs.stream().mapToDouble(Report.Run::serverCpuTotal).sum() / count(runs);
  }

  private static double median(List<Report.Run> runs, ToDoubleFunction<Report.Run> figure) {
    var sorted = runs.stream().mapToDouble(figure).sorted().toArray();
    return sorted[sorted.length / 2];
  }
}
