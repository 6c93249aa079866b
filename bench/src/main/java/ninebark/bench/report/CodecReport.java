package ninebark.bench.report;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import ninebark.storagenode.units.ByteSize;
import org.openjdk.jmh.util.ListStatistics;

/**
 * The result of {@code bench codec}, stored as JSON.
 *
 * @param coders the description of each coder
 * @param operations for each operation its work, and the bytes that it counts
 * @param assumptions those of the nines
 * @param memoryCopy the speed of copying one shard, as the operation {@code encode}
 */
public record CodecReport(
    int format,
    String command,
    String startedAt,
    Map<String, String> parameters,
    Machine machine,
    List<String> vectorInstructions,
    Map<String, String> coders,
    Map<String, String> operations,
    String assumptions,
    List<Scheme> schemes,
    List<Row> rows,
    List<Speed> memoryCopy) {
  public static final int FORMAT = 1;
  public static final String COMMAND = "codec";

  static final String COUNTING =
      "Parity bytes are not counted. The benchmarks of ISA-L and klauspost/reedsolomon count them:"
          + " to compare encoding with their figures, multiply by the scheme's overhead.";

  /**
   * The properties of a scheme, whichever coder computes it.
   *
   * @param overhead bytes stored per byte of data
   * @param tolerance shards that may be lost, whichever they are
   * @param repairReads bytes read per repaired byte of a data shard
   * @param patterns number of erasure patterns that each coder had to decode
   */
  public record Scheme(
      String name,
      double overhead,
      int tolerance,
      int repairReads,
      String nines,
      int patterns,
      boolean patternsAreSample) {
    String checked() {
      return String.format(Locale.ROOT, patternsAreSample ? "%,d sampled" : "all %,d", patterns);
    }
  }

  public enum Status {
    CORRECT,
    UNSUPPORTED,
    FAILED
  }

  /**
   * One coder with one scheme. Only a correct coder has figures.
   *
   * @param repairReads bytes read per repaired byte of a data shard, as verified for this coder
   */
  public record Row(
      String coder,
      String scheme,
      Status status,
      String failure,
      double repairReads,
      List<Speed> speeds) {
    Optional<Speed> speed(Setting setting) {
      return speeds.stream().filter(speed -> speed.setting.equals(setting)).findFirst();
    }
  }

  /** The conditions of one speed. */
  public record Setting(String operation, long shardBytes, String cache, int threads) {
    String size() {
      return new ByteSize(shardBytes).toString();
    }

    String conditions() {
      return cache + " cache, " + threads + (threads == 1 ? " thread" : " threads");
    }

    Setting withOperation(String other) {
      return new Setting(other, shardBytes, cache, threads);
    }
  }

  /**
   * Bytes per second of all threads together: the mean and its 95 % confidence interval.
   *
   * @param samples the iterations of each fork
   */
  public record Speed(
      Setting setting,
      double bytesPerSecond,
      double least,
      double most,
      List<List<Double>> samples) {
    /**
     * Computes the interval from the means of the forks, because the iterations of one process are
     * not independent. A single fork has only its iterations.
     */
    public static Speed of(Setting setting, List<List<Double>> samples) {
      var values = new ListStatistics();
      if (samples.size() == 1) {
        samples.getFirst().forEach(values::addValue);
      } else {
        for (var fork : samples) {
          values.addValue(fork.stream().mapToDouble(Double::doubleValue).average().orElseThrow());
        }
      }
      // JMH has no interval for two values; this is Student's t for them.
      double error =
          values.getN() == 2
              ? 12.706 * values.getStandardDeviation() / Math.sqrt(2)
              : values.getMeanErrorAt(0.95);
      double mean = values.getMean();
      return new Speed(setting, mean, Math.max(0, mean - error), mean + error, samples);
    }

    /** Returns the mean in GB/s. */
    String gigabytes() {
      return significant(bytesPerSecond / 1e9);
    }

    /** Returns the half width of the interval, in percent of the mean. */
    long errorPercent() {
      return (long) Math.ceil(100 * (most - bytesPerSecond) / bytesPerSecond);
    }
  }

  /** Returns a number with about three digits. */
  static String significant(double value) {
    int decimals = value >= 100 ? 0 : value >= 10 ? 1 : value >= 0.1 ? 2 : value >= 0.01 ? 3 : 5;
    return String.format(Locale.ROOT, "%." + decimals + "f", value);
  }

  /** Returns the settings that at least one coder was timed with. */
  List<Setting> settings() {
    return rows.stream()
        .flatMap(row -> row.speeds.stream())
        .map(Speed::setting)
        .distinct()
        .toList();
  }

  /** Returns the correct coders of a scheme. */
  List<Row> rowsOf(Scheme scheme) {
    return rows.stream()
        .filter(row -> row.scheme.equals(scheme.name) && row.status == Status.CORRECT)
        .toList();
  }

  Optional<Speed> memoryCopyAt(Setting setting) {
    var copy = setting.withOperation("encode");
    return memoryCopy.stream().filter(speed -> speed.setting.equals(copy)).findFirst();
  }

  /** Returns a sentence for each failure, and for each coder that supports none of the schemes. */
  public List<String> problems() {
    var problems = new ArrayList<String>();
    for (var row : rows) {
      if (row.status == Status.FAILED) {
        problems.add(row.coder + ", " + row.scheme + ": " + row.failure);
      }
    }
    for (var coder : coders.keySet()) {
      var own = rows.stream().filter(row -> row.coder.equals(coder)).toList();
      if (own.stream().allMatch(row -> row.status == Status.UNSUPPORTED)) {
        problems.add(coder + ": supports none of these schemes; choose others with --scheme");
      } else if (own.stream()
          .allMatch(row -> row.status != Status.FAILED && row.speeds.isEmpty())) {
        problems.add(coder + ": supports none of these operations");
      }
    }
    return problems;
  }

  String machineLine() {
    return "%s, %d cores, %s; %s"
        .formatted(
            machine.cpu(),
            machine.cores(),
            vectorInstructions.isEmpty()
                ? "no known vector instructions"
                : String.join(" ", vectorInstructions),
            machine.java());
  }

  /** Returns the meaning of the intervals. */
  String intervals() {
    return parameters.get("forks").equals("1")
        ? "Intervals are 95 % confidence intervals within one fork of JMH; --forks 3 includes the"
            + " variation between processes."
        : "Intervals are 95 % confidence intervals over the means of the forks of JMH.";
  }

  public void write(Path file) throws IOException {
    Report.write(this, file);
  }

  static CodecReport read(Path file) throws IOException {
    var report = Report.read(file, CodecReport.class);
    if (report.format != FORMAT || report.rows == null || report.parameters == null) {
      throw new IOException(file + " is not a report of bench codec of format " + FORMAT);
    }
    return report;
  }
}
