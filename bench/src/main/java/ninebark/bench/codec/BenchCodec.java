package ninebark.bench.codec;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.bench.codec.CodecPlan.Cache;
import ninebark.bench.codec.CodecPlan.Entrant;
import ninebark.bench.coder.BuiltInCoder;
import ninebark.bench.coder.CoderSource;
import ninebark.bench.coder.Positions;
import ninebark.bench.coder.Shape;
import ninebark.bench.report.BenchHost;
import ninebark.bench.report.CodecFiles;
import ninebark.bench.report.CodecReport;
import ninebark.bench.report.CodecTable;
import ninebark.bench.report.LossFigures;
import ninebark.bench.report.Progress;
import ninebark.bench.units.ByteSizeConverter;
import ninebark.bench.units.TimeSpanConverter;
import ninebark.storagenode.units.ByteSize;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code ninebark bench codec}. */
@Command(
    name = "codec",
    description = {"Check erasure coders, and compare their speed and that of code families.", ""},
    footer = {
      "",
      "Examples:",
      "  ninebark bench codec --html codecs.html",
      "  ninebark bench codec --scheme 'RS(17,3)' --size 1MiB --cache hot,cold --threads 1,4",
      "  ninebark bench codec --scheme 'RS(12,4)' 'Uniform-LRC(12,3,2)' --erasures 1,2,3 --latex paper",
      "  ninebark bench codec --scheme 'LRC(12,2,2)' 'RS(12,4)' --erasures 1,4 --no-timing",
      "  ninebark bench codec --library ./libmine.so --coder isa-l --forks 3 --json mine.json",
      "",
      "bench/README.md shows how to add a coder.",
      "Exit codes: 0 success, 1 a coder failed or has no result, 2 wrong usage."
    })
public final class BenchCodec implements Callable<Integer> {
  /** Enough for a trial, in which nearly every speed is noisy, so none is measured again. */
  static final int MIN_ITERATIONS = 2;

  private static final int CODER_FAILED = 1;
  private static final long MAX_SHARD_BYTES = 256L << 20;
  private static final int MAX_THREADS = 1024;

  /** Cold stripes are this many times as large as the CPU's last cache, within these limits. */
  private static final int COLD_FACTOR = 8;

  private static final long MIN_COLD_BYTES = 256L << 20;
  private static final long MAX_COLD_BYTES = 1L << 30;

  private static final List<ByteSize> USUAL_SIZES =
      Stream.of("4KiB", "64KiB", "1MiB").map(ByteSize::parse).toList();

  private static final Pattern NAMED = Pattern.compile("([\\w.+-]+)=(.*)", Pattern.DOTALL);

  @Spec private CommandSpec spec;

  @Option(
      names = "--scheme",
      paramLabel = "SCHEME",
      arity = "1..*",
      description =
          "Replication (3x), MDS codes such as Reed-Solomon (RS(6,2)), or LRC (LRC(12,2,2),"
              + " Azure-LRC+1(48,4,3), Uniform-LRC(48,4,3), AZ-LRC(12,3,6), or with the shards of each local"
              + " group: LRC(7,2,2:0-3/4-6)),"
              + " separated by blanks. Default: RS(6,2) RS(10,4) LRC(12,2,2) 3x.")
  private List<String> schemes = List.of("RS(6,2)", "RS(10,4)", "LRC(12,2,2)", "3x");

  @Option(
      names = "--operation",
      paramLabel = "NAME",
      split = ",",
      description = "${COMPLETION-CANDIDATES}. Default: encode,repair,decode.")
  private List<TimedOperation> operations =
      List.of(TimedOperation.ENCODE, TimedOperation.REPAIR, TimedOperation.DECODE);

  @Option(
      names = "--no-timing",
      description =
          "Time nothing. The coders are checked, and the exact figures of traffic and decodable patterns are reported.")
  private boolean isUntimed;

  @Option(
      names = "--erasures",
      paramLabel = "COUNT",
      split = ",",
      description =
          "Numbers of lost shards. Each gets the share of patterns that decode, their repair"
              + " traffic, and the speed of the operation repair, which otherwise loses one shard.")
  private List<Integer> erasures = List.of();

  @Option(
      names = "--erased",
      paramLabel = "SHARDS",
      arity = "1..*",
      description =
          "Single patterns that get the same figures, such as 0,1 0-2,7, separated by blanks.")
  private List<String> erased = List.of();

  @Option(
      names = "--size",
      paramLabel = "BYTES",
      split = ",",
      converter = ByteSizeConverter.class,
      description =
          "Sizes of one shard. Default: 4KiB,64KiB,1MiB; with a scheme of more than 255 shards, 4KiB.")
  private List<ByteSize> sizes = List.of();

  @Option(
      names = "--range",
      paramLabel = "BYTES",
      converter = ByteSizeConverter.class,
      description = "Bytes of a degraded read, for the operation range. Default: 4KiB.")
  private Optional<ByteSize> range = Optional.empty();

  @Option(
      names = "--cache",
      paramLabel = "STATE",
      split = ",",
      description = "hot (one stripe) or cold (more stripes than the CPU caches). Default: hot.")
  private List<Cache> caches = List.of(Cache.hot);

  @Option(
      names = "--threads",
      paramLabel = "COUNT",
      split = ",",
      description = "Threads, each with its own coder and stripes. Default: 1.")
  private List<Integer> threads = List.of(1);

  @Option(
      names = "--coder",
      paramLabel = "NAME",
      split = ",",
      description =
          "Built-in coders: table, doubling, isa-l, backblaze, hitchhiker, clay, copy; or none."
              + " Default: all that are installed.")
  private List<String> builtIn = List.of();

  @Option(names = "--jar", paramLabel = "[NAME=]FILE", description = "Add a coder for the JVM.")
  private List<String> jars = List.of();

  @Option(
      names = "--library",
      paramLabel = "[NAME=]FILE",
      description = "Add a coder in a shared library.")
  private List<String> libraries = List.of();

  @Option(
      names = "--external",
      paramLabel = "[NAME=]COMMAND",
      description = "Add a coder that is a program.")
  private List<String> externals = List.of();

  @Mixin private CodecFiles files = new CodecFiles();

  @Option(
      names = "--forks",
      paramLabel = "COUNT",
      description =
          "JVMs per coder and scheme. With 3 or more, intervals include the variation between"
              + " processes. Default: ${DEFAULT-VALUE}.")
  private int forks = 1;

  @Option(
      names = "--iterations",
      paramLabel = "COUNT",
      description =
          "Samples per result and fork. From 3 on, a noisy result is measured again with four"
              + " times as many. Default: ${DEFAULT-VALUE}.")
  private int iterations = 5;

  @Option(
      names = "--time",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description = "Duration of one sample. Default: 15ms.")
  private Duration time = Duration.ofMillis(15);

  @Option(
      names = "--warmup",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description = "Warm-up of each fork. Default: 500ms.")
  private Duration warmUp = Duration.ofMillis(500);

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = TimeSpanConverter.class,
      description = "A coder hangs if one step takes longer. Default: 30s.")
  private Duration timeout = Duration.ofSeconds(30);

  @Option(
      names = "--patterns",
      paramLabel = "COUNT",
      description =
          "Decode a sample of this size if a scheme has more erasure patterns. Default: all if"
              + " there are at most 100000, otherwise 2500.")
  private Optional<Integer> patterns = Optional.empty();

  @Option(
      names = "--azs",
      paramLabel = "COUNT",
      description = "AZs, for the repair traffic between them. Default: ${DEFAULT-VALUE}.")
  private int azCount = 3;

  @Option(
      names = "--seed",
      paramLabel = "NUMBER",
      description = "Seed of the check's data and sample. Default: ${DEFAULT-VALUE}.")
  private long seed = 1;

  @Override
  public Integer call() throws IOException, InterruptedException {
    CodecPlan plan;
    try {
      plan = plan();
    } catch (IllegalArgumentException wrong) {
      throw new CommandLine.ParameterException(spec.commandLine(), wrong.getMessage(), wrong);
    }
    var startedAt = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    CodecRun.Results results;
    try (var jvms = new Forks(plan.memoryBytes());
        var progress = Progress.standard()) {
      results = new CodecRun(plan, jvms, progress).run();
    }
    var report = report(plan, startedAt, results);
    var out = spec.commandLine().getOut();
    out.print(CodecTable.text(report));
    if (builtIn.isEmpty() && !BuiltInCoder.ISAL.isInstalled()) {
      out.println("ISA-L is not installed. Debian and Ubuntu: apt install libisal2");
    }
    out.flush();
    files.write(report);
    return report.problems().isEmpty() ? CommandLine.ExitCode.OK : CODER_FAILED;
  }

  private CodecPlan plan() {
    var shapes = schemes.stream().map(BenchCodec::shape).distinct().toList();
    if (sizes.isEmpty()) {
      sizes = shapes.stream().anyMatch(Shape::isWide) ? USUAL_SIZES.subList(0, 1) : USUAL_SIZES;
    }
    sizes.forEach(size -> require("--size", size.bytes(), 1, MAX_SHARD_BYTES));
    range.ifPresent(size -> require("--range", size.bytes(), 1, MAX_SHARD_BYTES));
    if (range.isPresent() && !operations.contains(TimedOperation.RANGE)) {
      throw new IllegalArgumentException("--range: expected --operation range as well");
    }
    threads.forEach(count -> require("--threads", count, 1, MAX_THREADS));
    require("--forks", forks, 1, 1000);
    require("--iterations", iterations, MIN_ITERATIONS, 10_000);
    patterns.ifPresent(count -> require("--patterns", count, 1, 1_000_000));
    require("--azs", azCount, 1, Shape.MAX_SHARDS);
    require("--time in ms", time.toMillis(), 1, Duration.ofHours(1).toMillis());
    require("--warmup in s", warmUp.toSeconds(), 0, Duration.ofHours(1).toSeconds());
    require("--timeout in s", timeout.toSeconds(), 1, Duration.ofDays(1).toSeconds());
    files.requireWritable();
    var plan =
        new CodecPlan(
            coders(shapes),
            shapes,
            isUntimed ? List.of() : operations.stream().distinct().toList(),
            range.orElse(ByteSize.parse("4KiB")).bytes(),
            caches.stream().distinct().toList(),
            Math.clamp(COLD_FACTOR * BenchHost.lastCacheBytes(), MIN_COLD_BYTES, MAX_COLD_BYTES),
            threads.stream().distinct().toList(),
            forks,
            iterations,
            time,
            warmUp,
            timeout,
            new CoderCheck.Options(
                patterns
                    .map(it -> new ErasurePatterns.Limits(it, it))
                    .orElse(ErasurePatterns.Limits.DEFAULT),
                seed,
                azCount,
                sizes.stream().map(ByteSize::bytes).distinct().sorted().toList(),
                losses(shapes)));
    long memory = BenchHost.current().memoryBytes();
    if (memory > 0 && plan.memoryBytes() > memory / 4) {
      throw new IllegalArgumentException(
          "--size and --threads: the stripes need %s, expected at most a quarter of the memory, %s"
              .formatted(new ByteSize(plan.memoryBytes()), new ByteSize(memory / 4)));
    }
    return plan;
  }

  private static Shape shape(String text) {
    try {
      return Shape.parse(text);
    } catch (IllegalArgumentException wrong) {
      throw new IllegalArgumentException("--scheme: " + wrong.getMessage(), wrong);
    }
  }

  private static void require(String option, long found, long least, long most) {
    if (found < least || found > most) {
      throw new IllegalArgumentException(
          "%s: found %d, expected %d to %d".formatted(option, found, least, most));
    }
  }

  private List<Loss> losses(List<Shape> shapes) {
    erasures.forEach(count -> require("--erasures", count, 1, Shape.MAX_SHARDS));
    var losses = new ArrayList<Loss>(erasures.stream().sorted().map(Loss.Any::new).toList());
    for (var text : erased) {
      var lost = Positions.parse(text);
      for (var shape : shapes) {
        if (lost.minus(shape.all()).size() > 0) {
          throw new IllegalArgumentException(
              "--erased: found %s, expected shards of %s, which are %s"
                  .formatted(lost, shape, shape.all()));
        }
      }
      losses.add(new Loss.Exactly(lost));
    }
    return losses.stream().distinct().toList();
  }

  private List<Entrant> coders(List<Shape> shapes) {
    var coders = new ArrayList<Entrant>();
    for (var coder : builtInCoders(shapes)) {
      coders.add(new Entrant(coder.toString(), coder.description(), coder.source()));
    }
    jars.forEach(text -> coders.add(added("--jar", CoderSource.Kind.JAR, text)));
    libraries.forEach(text -> coders.add(added("--library", CoderSource.Kind.LIBRARY, text)));
    externals.forEach(text -> coders.add(added("--external", CoderSource.Kind.EXTERNAL, text)));
    if (coders.isEmpty()) {
      throw new IllegalArgumentException(
          "found no coder for these schemes; add one with --jar, --library or --external");
    }
    var names = new HashSet<String>();
    for (var coder : coders) {
      if (!names.add(coder.name())) {
        throw new IllegalArgumentException(
            "found two coders called '%s'; name one as in --jar NAME=FILE".formatted(coder.name()));
      }
    }
    return coders;
  }

  private List<BuiltInCoder> builtInCoders(List<Shape> shapes) {
    if (builtIn.isEmpty()) {
      return Arrays.stream(BuiltInCoder.values())
          .filter(coder -> shapes.stream().anyMatch(coder::supports) && coder.isInstalled())
          .toList();
    }
    var named =
        builtIn.stream().filter(it -> !it.equals("none")).map(BuiltInCoder::named).distinct();
    var chosen = named.toList();
    if (!chosen.stream().allMatch(BuiltInCoder::isInstalled)) {
      throw new IllegalArgumentException(
          "--coder isa-l: found no libisal.so.2. Debian and Ubuntu: apt install libisal2");
    }
    return chosen;
  }

  private static Entrant added(String option, CoderSource.Kind kind, String text) {
    var named = NAMED.matcher(text);
    var location = (named.matches() ? named.group(2) : text).strip();
    boolean isFile = kind != CoderSource.Kind.EXTERNAL;
    if (isFile ? !Files.isRegularFile(Path.of(location)) : location.isEmpty()) {
      throw new IllegalArgumentException(
          "%s: found '%s', expected %s"
              .formatted(option, location, isFile ? "a file that exists" : "a command"));
    }
    // Of "python3 mine.py --fast", the script.
    var file = isFile ? location : location.replaceAll("\\s+-.*", "").replaceAll(".*\\s", "");
    var name =
        file.replaceAll(".*/", "").replaceAll("^lib(?=.+\\.(so|dylib))|(?<=.)\\.[a-z].*", "");
    return new Entrant(
        named.matches() ? named.group(1) : name,
        option + " " + location,
        new CoderSource(kind, isFile ? Path.of(location).toAbsolutePath().toString() : location));
  }

  private CodecReport report(CodecPlan plan, Instant startedAt, CodecRun.Results results) {
    var coders = new LinkedHashMap<String, String>();
    plan.coders().forEach(coder -> coders.put(coder.name(), coder.description()));
    var operations = new LinkedHashMap<String, String>();
    for (var operation : plan.operations()) {
      if (operation == TimedOperation.REPAIR && !plan.check().losses().isEmpty()) {
        plan.check()
            .losses()
            .forEach(it ->
                operations.put(
                    LossFigures.operation(it.toString()), TimedOperation.explanation(it)));
      } else {
        operations.put(operation.toString(), operation.explanation());
      }
    }
    return new CodecReport(
        CodecReport.FORMAT,
        CodecReport.COMMAND,
        startedAt.toString(),
        commandLine(plan),
        Versions.of(plan.coders(), results.versions()),
        parameters(plan),
        BenchHost.current(),
        BenchHost.vectorInstructions(),
        coders,
        operations,
        DurabilityFigures.assumptions(azCount),
        plan.schemes().stream()
            .map(it -> new CodecReport.Scheme(it.toString(), (double) it.n() / it.k()))
            .toList(),
        results.rows(),
        results.memoryCopy());
  }

  /** Returns a command that repeats the run. It names the defaults too, which may change. */
  private String commandLine(CodecPlan plan) {
    var words = new ArrayList<>(List.of("ninebark", "bench", "codec", "--scheme"));
    words.addAll(schemes);
    BiConsumer<String, List<?>> option =
        (name, values) -> {
          words.add(name);
          words.add(values.stream().map(Object::toString).collect(Collectors.joining(",")));
        };
    var chosen = builtInCoders(plan.schemes());
    option.accept("--coder", chosen.isEmpty() ? List.of("none") : chosen);
    jars.forEach(text -> option.accept("--jar", List.of(text)));
    libraries.forEach(text -> option.accept("--library", List.of(text)));
    externals.forEach(text -> option.accept("--external", List.of(text)));
    if (isUntimed) {
      words.add("--no-timing");
    } else {
      option.accept("--operation", plan.operations());
    }
    if (!erasures.isEmpty()) {
      option.accept("--erasures", erasures);
    }
    erased.forEach(text -> option.accept("--erased", List.of(text)));
    option.accept("--size", plan.shardSizes().stream().map(BenchCodec::exactSize).toList());
    if (plan.operations().contains(TimedOperation.RANGE)) {
      option.accept("--range", List.of(exactSize(plan.rangeBytes())));
    }
    if (!isUntimed) {
      option.accept("--cache", plan.caches());
      option.accept("--threads", plan.threadCounts());
      option.accept("--forks", List.of(forks));
      option.accept("--iterations", List.of(iterations));
      option.accept("--time", List.of(time.toMillis() + "ms"));
      option.accept("--warmup", List.of(warmUp.toMillis() + "ms"));
    }
    option.accept("--timeout", List.of(timeout.toSeconds() + "s"));
    patterns.ifPresent(count -> option.accept("--patterns", List.of(count)));
    option.accept("--azs", List.of(azCount));
    option.accept("--seed", List.of(seed));
    return words.stream()
        .map(it -> it.matches("[\\w,:+=./-]+") ? it : "'" + it.replace("'", "'\\''") + "'")
        .collect(Collectors.joining(" "));
  }

  private static String exactSize(long bytes) {
    return bytes % (1 << 20) == 0
        ? (bytes >> 20) + "MiB"
        : bytes % (1 << 10) == 0 ? (bytes >> 10) + "KiB" : String.valueOf(bytes);
  }

  private static Map<String, String> parameters(CodecPlan plan) {
    var parameters = new LinkedHashMap<String, String>();
    parameters.put("forks", String.valueOf(plan.forks()));
    if (BenchHost.lastCacheBytes() > 0) {
      parameters.put("L3 cache", new ByteSize(BenchHost.lastCacheBytes()).toString());
    }
    if (plan.caches().contains(Cache.cold)) {
      parameters.put("cold stripes", new ByteSize(plan.coldBytes()).toString());
    }
    // Not properties, which may contain secrets, on a page that is made to be shared.
    var options = ManagementFactory.getRuntimeMXBean().getInputArguments().stream();
    parameters.put("JVM", String.join(" ", options.filter(it -> it.startsWith("-X")).toList()));
    return parameters;
  }
}
