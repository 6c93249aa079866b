package ninebark.bench.load;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.bench.client.ContentPattern;
import ninebark.bench.client.Endpoint;
import ninebark.bench.client.PayloadSigning;
import ninebark.bench.client.RequestSigner;
import ninebark.bench.client.RequestWriter;
import ninebark.bench.client.Transport;
import ninebark.bench.report.BenchHost;
import ninebark.bench.report.BenchResult;
import ninebark.bench.report.Progress;
import ninebark.bench.report.Summary;
import ninebark.bench.units.ByteSizeConverter;
import ninebark.bench.units.ObjectSizes;
import ninebark.bench.units.TimeSpanConverter;
import ninebark.storagenode.units.ByteSize;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code ninebark bench s3}: a load test for any S3 endpoint. */
@Command(
    name = "s3",
    description = "Run a load test against an S3 endpoint and report latency and throughput.",
    footer = {
      "",
      "Workloads: put, get, stat, list, walk, delete, mixed, multipart, versioned, ranges,",
      "conditional. Keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.",
      "",
      "Exit codes: 0 success, 1 some requests failed, 2 wrong usage, 3 set-up failed,",
      "4 the server returned wrong data."
    })
public class BenchS3 implements Callable<Integer> {
  /** Measures the limits of this machine, for a folder on the server's device. */
  @FunctionalInterface
  public interface CeilingSource {
    List<BenchResult.Ceiling> measure(Path folder) throws IOException, InterruptedException;
  }

  /** The exit code after a response with wrong data. */
  public static final int WRONG_BYTES = 4;

  private final CeilingSource ceilingSource;
  private final Map<String, String> environment;

  /**
   * @param environment environment variables with the keys of the store
   */
  public BenchS3(CeilingSource ceilingSource, Map<String, String> environment) {
    this.ceilingSource = ceilingSource;
    this.environment = Map.copyOf(environment);
  }

  private static final Set<String> NOT_REPORTED =
      Set.of(
          "--help",
          "--version",
          "--json",
          "--server-pid",
          "--ceilings",
          "--ceilings-dir",
          "--prefix");
  private static final int SOME_FAILED = 1;
  private static final int SET_UP_FAILED = 3;
  private static final long DEFAULT_KEYS = 2_000;
  private static final long DEFAULT_BYTES = 1L << 30;

  @Spec private CommandSpec spec;

  @Parameters(
      paramLabel = "WORKLOAD",
      converter = Workload.Converter.class,
      description = "The workload to run, see below.")
  private Workload workload;

  @Option(
      names = "--endpoint",
      paramLabel = "URL",
      defaultValue = "http://127.0.0.1:9000",
      converter = Endpoint.Converter.class,
      description = "The server's URL (default: ${DEFAULT-VALUE}).")
  private Endpoint endpoint;

  @Option(
      names = "--size",
      defaultValue = "4KiB",
      converter = ObjectSizes.Converter.class,
      description =
          "Object size: fixed 4KiB, uniform 4KiB..1MiB or logarithmic log:4KiB..64MiB"
              + " (default: ${DEFAULT-VALUE}).")
  private ObjectSizes sizes;

  @Option(
      names = "--concurrency",
      description = "Concurrent clients, each with one connection (default: ${DEFAULT-VALUE}).")
  private int concurrency = 16;

  @Option(
      names = "--duration",
      converter = TimeSpanConverter.class,
      description = "Duration of the measurement (default: 30s, unless --count is given).")
  private Optional<Duration> duration;

  @Option(names = "--count", description = "Number of requests to measure.")
  private long count;

  @Option(
      names = "--rate",
      description =
          "Open loop: send this many requests per second, regardless of the responses. Latency"
              + " counts from the scheduled start.")
  private Optional<Double> rate;

  @Option(
      names = "--warmup",
      defaultValue = "5s",
      converter = TimeSpanConverter.class,
      description = "Duration of the load before the measurement (default: ${DEFAULT-VALUE}).")
  private Duration warmUp;

  @Option(
      names = "--repeat",
      description =
          "Number of runs. 'bench compare' needs several to estimate the variation between runs.")
  private int repeat = 1;

  @Option(
      names = "--bucket",
      description = "The bucket, created if it does not exist (default: ${DEFAULT-VALUE}).")
  private String bucketName = "ninebark-bench";

  @Option(
      names = "--prefix",
      description =
          "Prefix of all keys (default: a new one for each run). Without --prepared, it must have no"
              + " objects.")
  private Optional<String> prefix;

  @Option(
      names = "--keys",
      description =
          "Objects created before reading, listing or deleting"
              + " (default: 2,000, or fewer if that exceeds 1 GiB).")
  private long keys;

  @Option(
      names = "--prepared",
      description =
          "Use the objects of an earlier run with --keep and the same --prefix, --seed, --size and"
              + " --keys. They are deleted at the end, unless --keep is given again.")
  private boolean prepared;

  @Option(names = "--keep", description = "Keep the objects that the run created.")
  private boolean keep;

  @Option(names = "--seed", description = "Seed of keys and contents (default: ${DEFAULT-VALUE}).")
  private long seed = 1;

  @Option(
      names = "--text",
      description = "Use compressible text as content instead of random bytes.")
  private boolean text;

  @Option(
      names = "--payload-mode",
      paramLabel = "MODE",
      defaultValue = "signed",
      converter = PayloadSigning.Converter.class,
      description =
          "signed, unsigned, chunked-signed or chunked-unsigned-trailer"
              + " (default: ${DEFAULT-VALUE}).")
  private PayloadSigning payloadMode;

  @Option(
      names = "--part-size",
      defaultValue = "8MiB",
      converter = ByteSizeConverter.class,
      description = "Part size of multipart uploads (default: ${DEFAULT-VALUE}).")
  private ByteSize partSize;

  @Option(
      names = "--range-size",
      defaultValue = "64KiB",
      converter = ByteSizeConverter.class,
      description = "Range size of the ranges workload (default: ${DEFAULT-VALUE}).")
  private ByteSize rangeSize;

  @Option(
      names = "--max-keys",
      description = "Keys per page of a listing (default: ${DEFAULT-VALUE}).")
  private int maxKeys = 1000;

  @Option(
      names = "--delete-batch",
      description = "Keys per request; more than 1 uses DeleteObjects (default: ${DEFAULT-VALUE}).")
  private int deleteBatch = 1;

  @Option(
      names = "--mix",
      paramLabel = "SHARES",
      defaultValue = "get=45,stat=30,put=15,delete=10",
      converter = Mix.Converter.class,
      description = "Shares of the mixed workload (default: ${DEFAULT-VALUE}).")
  private Mix mix;

  @Option(names = "--region", description = "Region for the signature (default: ${DEFAULT-VALUE}).")
  private String region = "us-east-1";

  @Option(
      names = "--timeout",
      defaultValue = "60s",
      converter = TimeSpanConverter.class,
      description = "Timeout of a request (default: ${DEFAULT-VALUE}).")
  private Duration timeout;

  @Option(
      names = "--client-threads",
      description = "Event loops of the client (default: one per four cores).")
  private int clientThreads;

  @Option(
      names = "--server-pid",
      paramLabel = "PID",
      split = ",",
      description = "Process IDs of the server on this machine, to report their CPU time as well.")
  private List<Long> serverPids = List.of();

  @Option(names = "--no-verify", description = "Do not verify the data that is read.")
  private boolean noVerify;

  @Option(names = "--tls-insecure", description = "Accept any TLS certificate.")
  private boolean tlsInsecure;

  @Option(names = "--anonymous", description = "Do not sign requests.")
  private boolean anonymous;

  @Option(
      names = "--ceilings",
      description =
          "Measure the limits of this machine before the load, and print them with the result.")
  private boolean withCeilings;

  @Option(
      names = "--ceilings-dir",
      defaultValue = ".",
      description = "A folder on the server's device, for --ceilings (default: the current one).")
  private Path ceilingsFolder;

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "Write the result as JSON, with values per second, for 'bench compare'.")
  private Optional<Path> json;

  @Override
  public Integer call() throws InterruptedException, IOException {
    checkUsage();
    var signer = signer();
    var ceilings =
        withCeilings ? ceilingSource.measure(ceilingsFolder) : List.<BenchResult.Ceiling>of();
    int loops =
        clientThreads > 0
            ? clientThreads
            : Math.max(1, Runtime.getRuntime().availableProcessors() / 4);
    try (var transport = new Transport(Math.min(loops, concurrency), tlsInsecure);
        var progress = Progress.standard()) {
      return measure(transport, signer, ceilings, progress);
    } catch (SetUpException cannotBegin) {
      System.err.println("ninebark bench: " + cannotBegin.getMessage());
      return SET_UP_FAILED;
    }
  }

  private void checkUsage() {
    require(concurrency >= 1 && concurrency <= 100_000, "--concurrency must be from 1 to 100,000");
    require(count >= 0, "--count must not be negative");
    require(keys >= 0, "--keys must not be negative");
    require(repeat >= 1, "--repeat must be at least 1");
    require(maxKeys >= 1 && maxKeys <= 1000, "--max-keys must be from 1 to 1,000");
    require(deleteBatch >= 1 && deleteBatch <= 1000, "--delete-batch must be from 1 to 1,000");
    require(rate.isEmpty() || rate.get() > 0, "--rate must be above zero");
    require(partSize.bytes() > 0, "--part-size must be above zero");
    require(rangeSize.bytes() > 0, "--range-size must be above zero");
    require(
        workload != Workload.RANGES
            || !(sizes instanceof ObjectSizes.Fixed(var bytes) && bytes == 0),
        "the ranges workload needs a --size above zero");
    require(
        serverPids.stream().allMatch(pid -> ProcessHandle.of(pid).isPresent()),
        "--server-pid: no such process on this machine");
    require(!prepared || prefix.isPresent(), "--prepared needs the --prefix of the earlier run");
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), otherwise);
    }
  }

  private RequestSigner signer() {
    if (anonymous) {
      return RequestSigner.ANONYMOUS;
    }
    var accessKey = environment.get("AWS_ACCESS_KEY_ID");
    var secretKey = environment.get("AWS_SECRET_ACCESS_KEY");
    require(
        accessKey != null && secretKey != null,
        "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use --anonymous");
    return RequestSigner.of(accessKey, secretKey, region);
  }

  private int measure(
      Transport transport,
      RequestSigner signer,
      List<BenchResult.Ceiling> ceilings,
      Progress progress)
      throws SetUpException, InterruptedException, IOException {
    var startedAt = Instant.now();
    var objects =
        new LoadObjects(
            bucketName,
            prefix.orElse("bench-" + Long.toHexString(startedAt.toEpochMilli()) + "/"),
            seed,
            sizes);
    var steps = new S3Steps(objects, !noVerify);
    long cachedLength = workload == Workload.MULTIPART ? partSize.bytes() : sizes.largestBytes();
    var pattern =
        text ? ContentPattern.ofText(seed, cachedLength) : new ContentPattern(seed, cachedLength);
    var writer = new RequestWriter(endpoint, signer, payloadMode, pattern);
    var plan = plan(objects, steps);
    try (var client = new BlockingClient(transport, writer, timeout)) {
      var bucket = new LoadBucket(client, endpoint, objects, steps);
      bucket.prepare();
      if (!(prepared && workload.prepared())) {
        bucket.requireUnusedPrefix(workload == Workload.VERSIONED);
      }
      if (workload == Workload.VERSIONED) {
        if (!bucket.isCreated()) {
          System.err.println(
              ("ninebark bench: this turns on versioning in the bucket %s, and leaves it on."
                      + " Deleted and overwritten objects then keep their space.")
                  .formatted(bucketName));
        }
        bucket.enableVersioning();
      }
      var runs = new ArrayList<LoadRun.Ended>();
      try {
        for (int i = 0; i < repeat; i++) {
          boolean used = workload == Workload.DELETE || i == 0;
          if (workload.prepared() && !prepared && used) {
            prepareObjects(plan, transport, writer, progress);
          }
          plan.nextDeleted().set(0);
          runs.add(
              LoadRun.execute(
                  settings(),
                  transport,
                  writer,
                  worker -> workload.script(plan, worker),
                  state -> show(workload.toString(), state, progress)));
        }
      } finally {
        progress.close();
        if (!keep) {
          cleanUp(bucket, plan);
        }
      }
      return finish(startedAt, ceilings, runs);
    }
  }

  private WorkloadState plan(LoadObjects objects, S3Steps steps) {
    long fitting = (long) Math.max(1, DEFAULT_BYTES / Math.max(1, sizes.meanBytes()));
    long usual = Math.max(concurrency, Math.min(DEFAULT_KEYS, fitting));
    long ready = workload.prepared() ? keys > 0 ? keys : usual : 0;
    return new WorkloadState(
        objects,
        steps,
        seed,
        concurrency,
        ready,
        new AtomicLong(ready),
        new AtomicLong(),
        partSize.bytes(),
        rangeSize.bytes(),
        maxKeys,
        deleteBatch,
        mix);
  }

  private LoadRun.Settings settings() {
    var usual = count > 0 ? Optional.<Duration>empty() : Optional.of(Duration.ofSeconds(30));
    // Deletion ends when no object is left, and a warm-up would delete objects without measuring
    // them.
    boolean endsByItself = workload == Workload.DELETE;
    return new LoadRun.Settings(
        concurrency,
        rate,
        endsByItself ? Duration.ZERO : warmUp,
        endsByItself && duration.isEmpty() ? Optional.empty() : duration.or(() -> usual),
        count,
        timeout,
        serverPids.stream().flatMap(pid -> ProcessHandle.of(pid).stream()).toList());
  }

  private void prepareObjects(
      WorkloadState plan, Transport transport, RequestWriter writer, Progress progress)
      throws InterruptedException, SetUpException {
    var next = new AtomicLong();
    var ended =
        LoadRun.execute(
            once(plan.keys(), concurrency),
            transport,
            writer,
            worker -> Workload.preparation(plan, next),
            state -> show("prepare", state, progress));
    var run = ended.run();
    if (run.total().count() < plan.keys()) {
      var why =
          run.errors().stream()
              .max(Comparator.comparingLong(BenchResult.ErrorCount::count))
              .map(error -> error.code() + ": " + error.message())
              .orElse("no error reported");
      throw new SetUpException(
          "only %s of %s objects could be created for the run; first error: %s"
              .formatted(run.total().count(), plan.keys(), why));
    }
  }

  private LoadRun.Settings once(long requests, int workers) {
    return new LoadRun.Settings(
        (int) Math.min(workers, Math.max(1, requests)),
        Optional.empty(),
        Duration.ZERO,
        Optional.empty(),
        requests,
        timeout,
        List.of());
  }

  private void cleanUp(LoadBucket bucket, WorkloadState plan) throws InterruptedException {
    try {
      bucket.cleanUp(workload == Workload.VERSIONED, plan.nextNew().get());
    } catch (SetUpException left) {
      System.err.println("ninebark bench: clean-up incomplete: " + left.getMessage());
    }
  }

  private static void show(String label, LoadRun.Progress state, Progress progress) {
    double seconds = Math.max(0.001, state.seconds());
    progress.show(
        state.warmingUp() ? "warm-up" : label,
        state.share(),
        String.format(
            Locale.ROOT,
            "%,d requests, %,.0f/s, %.1f MB/s, %,d errors",
            state.count(),
            state.count() / seconds,
            state.bytes() / seconds / 1e6,
            state.errors()));
  }

  private int finish(
      Instant startedAt, List<BenchResult.Ceiling> ceilings, List<LoadRun.Ended> runs)
      throws IOException {
    var report =
        new BenchResult(
            BenchResult.FORMAT,
            "s3 " + workload,
            startedAt.toString(),
            parameters(),
            BenchHost.current(),
            ceilings,
            runs.stream().map(LoadRun.Ended::run).toList());
    System.out.println(
        "%s of %s at %s, %s clients, %s, payload %s"
            .formatted(
                workload,
                sizes,
                endpoint,
                concurrency,
                rate.map(r -> "open loop at " + r + "/s").orElse("closed loop"),
                payloadMode));
    Summary.print(report, System.out);
    if (json.isPresent()) {
      report.write(json.get());
    }
    int code = 0;
    for (var run : runs) {
      if (run.abortReason().isPresent()) {
        System.err.println(
            "ninebark bench: stopped, because all requests fail: " + run.abortReason().get());
        code = Math.max(code, SOME_FAILED);
      }
      if (run.corruption().isPresent()) {
        System.err.println("ninebark bench: WRONG DATA: " + run.corruption().get());
        code = WRONG_BYTES;
      } else if (!run.run().errors().isEmpty()) {
        code = Math.max(code, SOME_FAILED);
      }
    }
    return code;
  }

  /** Returns the values of all options that may explain a result. */
  private Map<String, String> parameters() {
    var parameters = new LinkedHashMap<String, String>();
    for (var option : spec.options()) {
      if (!NOT_REPORTED.contains(option.longestName())) {
        parameters.put(
            option.longestName().substring(2), String.valueOf(option.<Object>getValue()));
      }
    }
    return parameters;
  }
}
