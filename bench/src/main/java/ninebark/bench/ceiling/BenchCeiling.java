package ninebark.bench.ceiling;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import ninebark.bench.report.BenchHost;
import ninebark.bench.report.BenchResult;
import ninebark.bench.report.BenchResult.Ceiling;
import ninebark.bench.report.Summary;
import ninebark.bench.units.ByteSizeConverter;
import ninebark.bench.units.TimeSpanConverter;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.units.ByteSize;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Base class of the commands that measure the limits of this machine. */
public abstract class BenchCeiling implements Callable<Integer> {
  private static final int MEASUREMENT_FAILED = 3;

  @Spec private CommandSpec spec;

  @Option(names = "--trials", description = "Trials per measurement (default: ${DEFAULT-VALUE}).")
  private int count = 5;

  @Option(
      names = "--each",
      defaultValue = "1s",
      converter = TimeSpanConverter.class,
      description = "Duration of a trial (default: ${DEFAULT-VALUE}).")
  private Duration each;

  @Option(names = "--json", paramLabel = "FILE", description = "Write the result as JSON.")
  private Optional<Path> json;

  abstract List<Ceiling> measure(Trials trials) throws IOException, InterruptedException;

  @Override
  public final Integer call() throws InterruptedException {
    if (count < 1 || each.isZero()) {
      throw new ParameterException(
          spec.commandLine(), "expected --trials of at least 1 and --each above zero");
    }
    try {
      var startedAt = Instant.now();
      var ceilings = measure(new Trials(count, each));
      Summary.ceilings(ceilings, System.out);
      if (json.isPresent()) {
        new BenchResult(
                BenchResult.FORMAT,
                spec.name(),
                startedAt.toString(),
                new LinkedHashMap<>(),
                BenchHost.current(),
                ceilings,
                List.of())
            .write(json.get());
      }
      return 0;
    } catch (IOException failed) {
      System.err.println("ninebark bench: " + Failures.describe(failed));
      return MEASUREMENT_FAILED;
    }
  }

  @Command(
      name = "disk",
      description = "Measure fsync rate, bandwidth and random reads of a device.")
  public static final class Disk extends BenchCeiling {
    @Option(
        names = "--dir",
        defaultValue = ".",
        description = "A folder on the device (default: the current one).")
    private Path folder;

    @Option(
        names = "--file-size",
        defaultValue = "1GiB",
        converter = ByteSizeConverter.class,
        description = "File size for the bandwidth tests (default: ${DEFAULT-VALUE}).")
    private ByteSize fileSize;

    @Override
    List<Ceiling> measure(Trials trials) throws IOException, InterruptedException {
      return new DiskCeiling(folder, fileSize.bytes(), trials).measure();
    }
  }

  @Command(
      name = "net",
      description = "Measure the loopback interface, and the client of this tool.")
  public static final class Net extends BenchCeiling {
    @Override
    List<Ceiling> measure(Trials trials) throws IOException, InterruptedException {
      return new NetCeiling(trials).measure();
    }
  }

  @Command(
      name = "hash",
      description = "Measure digests, encryption and memory copies on one core.")
  public static final class Hash extends BenchCeiling {
    @Override
    List<Ceiling> measure(Trials trials) throws IOException, InterruptedException {
      return CoreLimits.measure(trials);
    }
  }

  @Command(
      name = "index",
      description = "Measure commits and look-ups of one index replica, in process.")
  public static final class Index extends BenchCeiling {
    @Option(
        names = "--dir",
        defaultValue = ".",
        description = "A folder on the device (default: the current one).")
    private Path folder;

    @Override
    List<Ceiling> measure(Trials trials) throws IOException, InterruptedException {
      return new IndexCeiling(folder, trials).measure();
    }
  }

  @Command(name = "all", description = "Measure all limits of this machine.")
  public static final class All extends BenchCeiling {
    @Option(
        names = "--dir",
        defaultValue = ".",
        description = "A folder on the device (default: the current one).")
    private Path folder;

    @Override
    List<Ceiling> measure(Trials trials) throws IOException, InterruptedException {
      return Ceilings.measure(folder, 1L << 30, trials);
    }
  }
}
