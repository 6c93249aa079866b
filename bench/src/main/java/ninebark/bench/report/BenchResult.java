package ninebark.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The result of a benchmark, stored as JSON.
 *
 * @param format version of the JSON format
 * @param command the command, e.g. {@code s3 put}
 * @param parameters the options, including defaults
 * @param ceilings limits of the machine; empty if not measured
 * @param runs one or more runs of the same measurement
 */
public record BenchResult(
    int format,
    String command,
    String startedAt,
    Map<String, String> parameters,
    BenchHost machine,
    List<Ceiling> ceilings,
    List<Run> runs) {
  public static final int FORMAT = 2;

  /** A limit of the machine: median, lowest and highest value of some trials. */
  public record Ceiling(String name, double value, double least, double most, String unit) {}

  /**
   * One run.
   *
   * @param seconds duration without the warm-up
   * @param total all operations together
   * @param clientCpuSeconds CPU time of the client's event loops
   * @param missedArrivals requests of an open loop that were due but never sent
   * @param serverCpuSeconds CPU time of each server process whose ID was given
   */
  public record Run(
      String startedAt,
      double seconds,
      Measured total,
      List<Measured> operations,
      List<ErrorCount> errors,
      double clientCpuSeconds,
      long missedArrivals,
      Map<Long, Double> serverCpuSeconds) {
    /** Returns the CPU time of all server processes together. */
    public double serverCpuTotal() {
      return serverCpuSeconds.values().stream().mapToDouble(Double::doubleValue).sum();
    }
  }

  /**
   * The results of one kind of operation. Rates include operations that ended during the
   * measurement; latencies include those that started during it.
   */
  public record Measured(
      String operation,
      long count,
      long bytes,
      long items,
      double operationsPerSecond,
      double bytesPerSecond,
      double itemsPerSecond,
      Latency latency,
      List<Second> series) {}

  /** Latencies in microseconds. */
  public record Latency(double mean, double p50, double p90, double p99, double p999, double max) {}

  /** One second of a run, with latencies in microseconds of the operations that ended in it. */
  public record Second(long count, long bytes, long items, double p50, double p99) {}

  /** The number of errors with one code, and the message of the first. */
  public record ErrorCount(String code, long count, String message) {}

  public void write(Path file) throws IOException {
    write(this, file);
  }

  /** Writes any result as JSON. */
  public static void write(Record report, Path file) throws IOException {
    try {
      Files.writeString(file, mapper().writeValueAsString(report) + "\n");
    } catch (JacksonException notJson) {
      throw new IOException(file + ": " + notJson.getOriginalMessage(), notJson);
    }
  }

  public static BenchResult read(Path file) throws IOException {
    var report = read(file, BenchResult.class);
    if (report.format() != FORMAT || report.runs() == null) {
      throw new IOException(file + " is not a benchmark report of format " + FORMAT);
    }
    return report;
  }

  /** Reads any result from JSON. */
  public static <T> T read(Path file, Class<T> type) throws IOException {
    var text = Files.readString(file);
    try {
      var report = mapper().readValue(text, type);
      if (report == null) {
        throw new IOException(file + " is not a benchmark report");
      }
      return report;
    } catch (JacksonException notJson) {
      throw new IOException(file + " is not a benchmark report: " + notJson.getOriginalMessage());
    }
  }

  private static JsonMapper mapper() {
    return JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();
  }
}
