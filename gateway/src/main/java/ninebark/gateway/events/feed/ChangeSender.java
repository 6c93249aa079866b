package ninebark.gateway.events.feed;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Index;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.background.WorkerRounds;

/**
 * Sends the changes that {@link ChangeFeeds} finds to the consumers of one kind: each at least
 * once, and those of one key in their order. A consumer that fails delays only itself.
 *
 * <p>Threads: one for each bucket and consumer with new changes.
 */
public final class ChangeSender implements Worker.Owner, AutoCloseable {
  /** Time within which a change should arrive; the same as S3's Replication Time Control. */
  private static final Duration ALLOWED_DELAY = Duration.ofMinutes(15);

  private final Consumers consumers;
  private final Index index;
  private final InstantSource clock;
  private final DeliveryCounters counters;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<Recipient, Delivery> deliveries = new ConcurrentHashMap<>();
  private final Slots slots = new Slots();
  private final WorkerRounds rounds;
  private volatile long waiting;

  /** Written before the first changes are sent. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  /**
   * A consumer that does not accept the changes of a bucket.
   *
   * @param since time of the oldest change that it has not accepted
   */
  public record Failure(String bucket, String consumer, Instant since, String reason) {}

  /**
   * @param work the kind of work, which metrics and the log name: {@code notifications}
   */
  public ChangeSender(
      String work, Consumers consumers, Index index, InstantSource clock, MeterRegistry meters) {
    this.consumers = consumers;
    this.index = index;
    this.clock = clock;
    counters = DeliveryCounters.register(work, meters);
    rounds = new WorkerRounds(work, Cost.PER_CHANGE, threads::isShutdown);
    rounds.reportBacklog(this::backlog);
    var name = "ninebark." + work;
    Gauge.builder(name + ".waiting", this, sender -> sender.waiting)
        .description("Changes that the slowest receiver of each bucket does not have")
        .register(meters);
    Gauge.builder(name + ".delay.seconds", this, ChangeSender::delaySeconds)
        .description("Age of the oldest change that a receiver does not have")
        .register(meters);
  }

  String work() {
    return rounds.name();
  }

  void setLeader(BooleanSupplier leads) {
    isBackgroundLeader = leads;
  }

  private double delaySeconds() {
    var now = clock.instant();
    return deliveries.values().stream()
        .flatMap(delivery -> delivery.oldest().stream())
        .mapToDouble(since -> Math.max(0, Duration.between(since, now).toMillis()) / 1000.0)
        .max()
        .orElse(0);
  }

  /**
   * Returns the age of the oldest change that waits although its consumer accepts changes. A
   * consumer that fails is reported with its reason instead, by {@link #failures}.
   */
  private Backlog backlog() {
    return deliveries.values().stream()
        .filter(delivery -> delivery.failure().isEmpty())
        .flatMap(delivery -> delivery.oldest().stream())
        .min(Comparator.naturalOrder())
        .map(since -> Backlog.since(since, clock.instant(), ALLOWED_DELAY))
        .orElse(Backlog.NONE);
  }

  /** Returns the consumers that fail, if this process sends the changes. */
  public List<Failure> failures() {
    return deliveries.entrySet().stream()
        .flatMap(entry ->
            entry.getValue().failure().stream()
                .map(reason ->
                    new Failure(
                        entry.getKey().bucket(),
                        entry.getKey().name(),
                        entry.getValue().oldest().orElseGet(clock::instant),
                        reason)))
        .sorted(Comparator.comparing(Failure::since))
        .toList();
  }

  /** Forgets what it knows of the consumers, because another process sends the changes. */
  void pause() {
    rounds.clearFailure();
    waiting = 0;
    deliveries.values().removeIf(delivery -> !delivery.isRunning());
  }

  /** Calls {@link #send} as one round of this worker, whose failure does not affect the others. */
  void runRound(List<ChangeFeed> feeds) throws InterruptedException {
    var _ = rounds.attempt(() -> send(feeds));
  }

  /** Starts to send the changes that consumers have not received. */
  void send(List<ChangeFeed> feeds) {
    long behind = 0;
    var late = new LinkedHashMap<Recipient, List<ChangeFeed>>();
    for (var feed : feeds) {
      long slowest = feed.last();
      for (var position : feed.positions().entrySet()) {
        if (position.getValue() < feed.last() && consumers.include(position.getKey())) {
          slowest = Math.min(slowest, position.getValue());
          var recipient =
              new Recipient(feed.bucket().id(), feed.bucket().name().value(), position.getKey());
          late.computeIfAbsent(recipient, _ -> new ArrayList<>()).add(feed);
        }
      }
      behind += feed.last() - slowest;
    }
    waiting = behind;
    deliveries.forEach((recipient, delivery) -> {
      if (!late.containsKey(recipient)) {
        // It has everything, or is no longer a consumer.
        delivery.setFeeds(List.of());
      }
    });
    late.forEach(this::start);
    deliveries
        .entrySet()
        .removeIf(entry -> !entry.getValue().isRunning() && !late.containsKey(entry.getKey()));
  }

  /** Starts to send the changes of a bucket to a consumer, unless that is running already. */
  private void start(Recipient recipient, List<ChangeFeed> feeds) {
    var delivery =
        deliveries.computeIfAbsent(
            recipient,
            _ ->
                new Delivery(
                    recipient, consumers, index, clock, counters, slots, isBackgroundLeader));
    delivery.setFeeds(feeds);
    delivery.startIfDue(threads);
  }

  @Override
  public List<Worker> workers() {
    return List.of(rounds);
  }

  @Override
  public void close() {
    var _ = threads.shutdownNow();
    threads.close();
    consumers.close();
  }
}
