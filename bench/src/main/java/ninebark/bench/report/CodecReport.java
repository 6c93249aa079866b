package ninebark.bench.report;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.storagenode.units.ByteSize;

/**
 * The result of {@code bench codec}, stored as JSON.
 *
 * @param commandLine repeats the run
 * @param versions the version of each part of the software, by its name
 * @param coders the description of each coder
 * @param operations for each operation its work, and the bytes that it counts
 * @param assumptions those of the nines
 * @param memoryCopy the speed of copying one shard, as the operation {@code encode}
 */
public record CodecReport(
    int format,
    String command,
    String startedAt,
    String commandLine,
    Map<String, String> versions,
    Map<String, String> parameters,
    BenchHost machine,
    List<String> vectorInstructions,
    Map<String, String> coders,
    Map<String, String> operations,
    String assumptions,
    List<Scheme> schemes,
    List<Row> rows,
    List<Speed> memoryCopy) {
  public static final int FORMAT = 2;
  public static final String COMMAND = "codec";

  static final String REPAIRS =
      "Repair traffic is the bytes read per repaired byte, and separate reads are its byte ranges."
          + " They and the speed of repair are means over all positions. Ninebark's matrix repairs"
          + " the data shards and the first parity by XOR alone, which makes these repairs cheaper.";

  static final String COUNTING =
      "Parity bytes are not counted. The benchmarks of ISA-L and klauspost/reedsolomon count them:"
          + " to compare encoding with their figures, multiply by the scheme's overhead.";

  private static final String LOSSES =
      "Several lost shards are repaired from what the coder declares for them. Otherwise each is"
          + " repaired on its own, or all are decoded from k shards, whichever reads less. The"
          + " traffic is in shards, as a mean over the patterns that decode. Between AZs, it includes"
          + " repaired shards that are sent on. Sampled figures have 95 % confidence intervals.";

  private static final String REQUESTS =
      "A degraded read returns a range of a lost data shard; a coder with sub-chunks must repair the"
          + " whole shard for it. An update writes one data shard and the parities that change. It"
          + " reads these shards, or the other data shards if they are fewer.";

  /** A speed is noisy if its interval reaches further from the mean than this. */
  private static final int NOISY_PERCENT = 10;

  /** The overview shows the shard size that is nearest to the store's block size. */
  static final long USUAL_SHARD_BYTES = 1 << 16;

  /**
   * The properties of a scheme, whichever coder computes it.
   *
   * @param overhead bytes stored per byte of data
   */
  public record Scheme(String name, double overhead) {}

  /**
   * The correct coders of one scheme whose codes have the same figures.
   *
   * @param label the scheme, with the coders if they differ from a plain code of the scheme
   */
  record Code(String label, Scheme scheme, CodeFigures figures, List<Row> rows) {
    String coders() {
      return rows.stream().map(Row::coder).collect(Collectors.joining(", "));
    }

    /**
     * Returns the coder with the highest mean, followed by all whose intervals reach its interval.
     * Only if there are none of those does the measurement show which coder is the fastest.
     */
    List<Row> fastest(Setting setting) {
      Function<Row, Speed> speed = row -> row.speed(setting).orElseThrow();
      var timed =
          rows.stream()
              .filter(row -> row.speed(setting).isPresent())
              .sorted(Comparator.comparingDouble(row -> -speed.apply(row).bytesPerSecond))
              .toList();
      return timed.stream()
          .filter(row -> speed.apply(row).most >= speed.apply(timed.getFirst()).least)
          .toList();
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
   * @param isTimeout whether a failed coder was stopped for giving no result; absent before release
   *     0.5.0
   */
  public record Row(
      String coder,
      String scheme,
      Status status,
      String failure,
      Optional<CodeFigures> figures,
      List<Speed> speeds,
      Optional<Boolean> isTimeout) {
    public Row(
        String coder,
        String scheme,
        Status status,
        String failure,
        Optional<CodeFigures> figures,
        List<Speed> speeds) {
      this(coder, scheme, status, failure, figures, speeds, Optional.empty());
    }

    /** Returns the name that papers use: the scheme, unless the coder has a family of its own. */
    String code() {
      return switch (coder) {
        case "clay" -> scheme.replace("RS(", "Clay(");
        case "hitchhiker" -> scheme.replace("RS(", "Hitchhiker(");
        default -> scheme;
      };
    }

    String label() {
      return code().equals(scheme) ? scheme + " " + coder : code();
    }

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
   * @param byPosition for repairs, the bytes per second of each lost position; otherwise empty
   */
  public record Speed(
      Setting setting,
      double bytesPerSecond,
      double least,
      double most,
      List<List<Double>> samples,
      List<Double> byPosition) {
    /**
     * Computes the interval from the means of the forks, because the iterations of one process are
     * not independent. A single fork has only its iterations.
     */
    public static Speed of(Setting setting, List<List<Double>> samples) {
      var values =
          samples.size() == 1
              ? samples.getFirst().stream()
              : samples.stream()
                  .map(fork -> fork.stream().collect(Collectors.averagingDouble(it -> it)));
      var mean = MeasuredValue.ofMean(values.mapToDouble(Double::doubleValue).toArray());
      return new Speed(setting, mean.value(), mean.least(), mean.most(), samples, List.of());
    }

    @JsonIgnore
    public boolean isNoisy() {
      return errorPercent() > NOISY_PERCENT;
    }

    /** Returns the half width of the interval as a text, with a star if the speed is noisy. */
    String error() {
      return "+-" + errorPercent() + (isNoisy() ? "%*" : "%");
    }

    /** Adds the speed of each position, from the time that each took for equally many bytes. */
    public Speed dividedBy(List<Long> nanos) {
      double mean = nanos.stream().mapToLong(Long::longValue).average().orElseThrow();
      var speeds = nanos.stream().map(it -> bytesPerSecond * mean / it);
      return nanos.size() == 1
          ? this
          : new Speed(setting, bytesPerSecond, least, most, samples, speeds.toList());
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
    int decimals =
        value >= 100 ? 0 : value >= 10 ? 1 : value >= 0.1 || value == 0 ? 2 : value >= 0.01 ? 3 : 5;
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

  /** Returns the setting of the tables that have room for only one. */
  Optional<Setting> usualSetting() {
    return settings().stream()
        .min(
            Comparator.comparing((Setting it) -> it.operation.equals("range"))
                .thenComparingDouble(
                    it -> Math.abs(Math.log((double) it.shardBytes / USUAL_SHARD_BYTES))));
  }

  /** Returns the correct coders of all schemes. */
  List<Row> correctRows() {
    return schemes.stream().flatMap(scheme -> rowsOf(scheme).stream()).toList();
  }

  /** Returns the correct coders of a scheme. */
  List<Row> rowsOf(Scheme scheme) {
    return rows.stream()
        .filter(row -> row.scheme.equals(scheme.name) && row.status == Status.CORRECT)
        .toList();
  }

  /** Returns the different codes, in the order of the schemes. */
  List<Code> codes() {
    var codes = new ArrayList<Code>();
    for (var scheme : schemes) {
      var byFigures = new LinkedHashMap<CodeFigures, List<Row>>();
      for (var row : rowsOf(scheme)) {
        byFigures.computeIfAbsent(row.figures.orElseThrow(), _ -> new ArrayList<>()).add(row);
      }
      boolean hasPlain = false;
      for (var entry : byFigures.entrySet()) {
        var code = new Code(scheme.name, scheme, entry.getKey(), entry.getValue());
        boolean isPlain = !hasPlain && code.figures.readsWholeShards();
        hasPlain |= isPlain;
        codes.add(
            isPlain
                ? code
                : new Code(
                    code.rows.size() == 1
                        ? code.rows.getFirst().label()
                        : scheme.name + " " + code.coders(),
                    scheme,
                    code.figures,
                    code.rows));
      }
    }
    return codes;
  }

  /** Returns a sentence for each code whose nines need a qualification, and one about noise. */
  List<String> reservations() {
    var sentences = new ArrayList<String>();
    for (var code : codes()) {
      var evidence = code.figures.evidence();
      if (code.figures.ninesRestOnSample()) {
        sentences.add(
            ("The nines of %s are not proven: only a sample of its erasure patterns was decoded,"
                    + " and its ranks could not be computed for all.")
                .formatted(code.label));
      }
      if (code.figures.ninesAreLowerBound()) {
        sentences.add(
            ("The nines of %s are a lower bound: all losses of %d or more shards count as fatal,"
                    + " because the ranks of its matrix could not be computed for them. The"
                    + " option --erasures estimates their share.")
                .formatted(code.label, code.figures.decodable().size() + 1));
      }
      if (!evidence.avoidableLoss().isEmpty()) {
        sentences.add(
            ("%s is not maximally recoverable: for example, it cannot decode the loss of %s. Its"
                    + " nines count only the patterns that it can decode.")
                .formatted(code.label, evidence.avoidableLoss()));
      }
    }
    long noisy = allSpeeds().stream().filter(Speed::isNoisy).count();
    if (noisy > 0) {
      sentences.add(
          ("Noisy speeds: %d of %d have an interval of more than +-%d %%, and therefore a star or a"
                  + " hollow mark. Repeat them on an idle machine, with more --forks or a longer --time.")
              .formatted(noisy, allSpeeds().size(), NOISY_PERCENT));
    }
    return sentences;
  }

  /** Returns all that is needed to repeat the run, by name. */
  Map<String, String> origin() {
    var origin = new LinkedHashMap<String, String>();
    origin.put("command", commandLine);
    origin.put("started", startedAt);
    origin.put(
        "machine",
        "%s, %s of memory; %s"
            .formatted(processor(), new ByteSize(machine.memoryBytes()), machine.os()));
    origin.putAll(versions);
    origin.putAll(parameters);
    // The command names it.
    origin.remove("forks");
    return origin;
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
      } else if (isTimed()
          && own.stream().allMatch(row -> row.status != Status.FAILED && row.speeds.isEmpty())) {
        problems.add(coder + ": supports none of these operations and sizes");
      }
    }
    return problems;
  }

  boolean isTimed() {
    return !operations.isEmpty();
  }

  String machineLine() {
    return processor() + "; " + machine.java();
  }

  String processor() {
    return "%s, %d cores, %s"
        .formatted(
            machine.cpu(),
            machine.cores(),
            vectorInstructions.isEmpty()
                ? "no known vector instructions"
                : String.join(" ", vectorInstructions));
  }

  private List<Speed> allSpeeds() {
    return Stream.concat(rows.stream().flatMap(row -> row.speeds.stream()), memoryCopy.stream())
        .toList();
  }

  boolean hasSingleForks() {
    return allSpeeds().stream().anyMatch(speed -> speed.samples.size() == 1);
  }

  /** Returns the meaning of the intervals. */
  String intervals() {
    return hasSingleForks()
        ? "Intervals are 95 % confidence intervals within one fork of JMH; --forks 3 includes the"
            + " variation between processes."
        : "Intervals are 95 % confidence intervals over the means of the forks of JMH.";
  }

  /** Returns the sentences that explain the tables. */
  List<String> notes() {
    return Stream.of(
            reservations(),
            isTimed() ? List.of(COUNTING, REPAIRS) : List.of(REPAIRS),
            costNotes(),
            isTimed() ? List.of(assumptions, intervals()) : List.of(assumptions))
        .flatMap(List::stream)
        .toList();
  }

  List<String> costNotes() {
    return hasLosses() ? List.of(LOSSES, REQUESTS) : List.of(REQUESTS);
  }

  boolean hasLosses() {
    return codes().stream().anyMatch(code -> !code.figures.losses().isEmpty());
  }

  public void write(Path file) throws IOException {
    BenchResult.write(this, file);
  }

  static CodecReport read(Path file) throws IOException {
    var report = BenchResult.read(file, CodecReport.class);
    // Reports of format 1 lack some figures, but have the speeds that a comparison needs.
    if (report.format < 1
        || report.format > FORMAT
        || report.rows == null
        || report.parameters == null) {
      throw new IOException(file + " is not a report of bench codec of format 1 to " + FORMAT);
    }
    return report;
  }
}
