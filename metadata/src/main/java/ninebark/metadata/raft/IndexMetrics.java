package ninebark.metadata.raft;

import com.google.re2j.Pattern;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import ninebark.storagenode.text.Texts;

/** Metrics of the index. Threads: safe. */
public final class IndexMetrics {
  /** Upper limits of the histogram of commits. */
  private static final Duration[] BUCKETS =
      Stream.of(1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 5000)
          .map(Duration::ofMillis)
          .toArray(Duration[]::new);

  private final MeterRegistry registry;
  private final Timer commits;
  private final DistributionSummary batchCommands;
  private final DistributionSummary batchBytes;
  private final DistributionSummary bundleQueries;
  private final Counter refused;
  private final Counter retried;
  private final Counter rowsTouched;
  private final List<Gauge> gauges = new ArrayList<>();
  private final Map<Class<?>, Counter> commands = new ConcurrentHashMap<>();
  private final Map<Class<?>, Timer> queries = new ConcurrentHashMap<>();

  public IndexMetrics(MeterRegistry registry) {
    this.registry = registry;
    commits =
        Timer.builder("ninebark.index.commit")
            .description("Time from submitting a change until it is durable and applied")
            .serviceLevelObjectives(BUCKETS)
            .register(registry);
    batchCommands =
        DistributionSummary.builder("ninebark.index.batch.commands")
            .description("Changes in one Raft entry")
            .register(registry);
    batchBytes =
        DistributionSummary.builder("ninebark.index.batch.bytes")
            .description("Size of one Raft entry")
            .baseUnit("bytes")
            .register(registry);
    bundleQueries =
        DistributionSummary.builder("ninebark.index.batch.queries")
            .description("Queries in one message to the leader")
            .register(registry);
    refused =
        Counter.builder("ninebark.index.refused.commands")
            .description("Changes refused because the queue was full")
            .register(registry);
    retried =
        Counter.builder("ninebark.index.retried.entries")
            .description("Raft entries proposed again because their result was unknown")
            .register(registry);
    rowsTouched =
        Counter.builder("ninebark.index.listing.rows")
            .description("Rows read by listings")
            .register(registry);
  }

  public <T> void gauge(String name, String description, T index, ToDoubleFunction<T> value) {
    gauges.add(
        Gauge.builder("ninebark.index." + name, index, value)
            .description(description)
            .register(registry));
  }

  /** Removes the gauges, so that a reopened index can register its own. */
  public void close() {
    gauges.forEach(registry::remove);
  }

  public Timer commits() {
    return commits;
  }

  public void submitted(Command<?> command) {
    commands
        .computeIfAbsent(
            command.getClass(),
            type ->
                Counter.builder("ninebark.index.commands")
                    .description("Changes submitted, by command")
                    .tag("command", name(type))
                    .register(registry))
        .increment();
  }

  public Timer queries(Query<?> query) {
    return queries.computeIfAbsent(
        query.getClass(),
        type ->
            Timer.builder("ninebark.index.query")
                .description("Duration of a query")
                .tag("query", name(type))
                .register(registry));
  }

  private static String name(Class<?> type) {
    return Texts.lowerCase(
        Pattern.compile("([a-z])([A-Z])").matcher(type.getSimpleName()).replaceAll("$1_$2"));
  }

  public void packed(int count, int bytes) {
    batchCommands.record(count);
    batchBytes.record(bytes);
  }

  public void bundled(int count) {
    bundleQueries.record(count);
  }

  public void refused() {
    refused.increment();
  }

  public void retried() {
    retried.increment();
  }

  public void listed(long rows) {
    rowsTouched.increment((double) rows);
  }
}
