package ninebark.deploy.alerts;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.ReceiverConfig;
import ninebark.deploy.status.Finding;
import ninebark.deploy.status.FindingText;
import ninebark.deploy.status.RecentResult;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.metadata.Index;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the alerts and heartbeats of a gateway. It starts before the store does, so that it can
 * also report a start that fails or does not end.
 *
 * <p>Threads: safe. One thread decides, one sends the heartbeats, and each delivery has its own, so
 * that a slow receiver delays no other.
 */
public final class Alerter implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Alerter.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofMinutes(5);

  /** Metrics that were read within this time count as collected. */
  private static final Duration SCRAPE_LIFETIME = Duration.ofHours(1);

  /**
   * The process that sends.
   *
   * @param name identifies it among the gateways, also after a restart
   * @param machine returns its name in messages
   * @param gateways returns the names of all gateways, including this one
   * @param rootKey reads the key if the store has not started
   */
  public record Host(
      String name,
      Supplier<String> machine,
      Supplier<Set<String>> gateways,
      Path dataFolder,
      KeySource rootKey,
      InstantSource clock) {}

  /** Reads the root key. */
  public interface KeySource {
    RootKeys read() throws IOException;
  }

  private record Started(
      Index index,
      SecretBox box,
      RecentResult<List<Finding>> findings,
      Supplier<Map<String, String>> incarnations) {}

  private final Host host;
  private final Map<String, ReceiverConfig> configured;
  private final AlertStorage storage;
  private final AlertDispatch dispatch;
  private final long startNanos = System.nanoTime();
  private final BackgroundLoop loop =
      new BackgroundLoop("alerts", Cost.CONSTANT, INTERVAL, this::run);
  private final BackgroundLoop heartbeat =
      new BackgroundLoop("heartbeat", Cost.CONSTANT, HEARTBEAT_INTERVAL, this::beat);
  private final Queue<Runnable> outcomes = new ConcurrentLinkedQueue<>();
  private final Set<String> stopping = ConcurrentHashMap.newKeySet();
  private final Map<String, Thread> deliveries = new ConcurrentHashMap<>();
  private final Map<String, String> heartbeatFailures = new ConcurrentHashMap<>();
  private volatile Optional<Started> started = Optional.empty();
  private volatile Map<String, ReceiverConfig> receivers;
  private volatile AlertState state = AlertState.EMPTY;
  private volatile boolean isWell;
  private volatile Duration scrapedUntil = Duration.ZERO;

  /** The encrypted text from which the stored receivers were taken. */
  private volatile Optional<String> opened = Optional.empty();

  public Alerter(Host host, Map<String, ReceiverConfig> configured) {
    this.host = host;
    this.configured = configured;
    receivers = configured;
    storage = new AlertStorage(host.dataFolder);
    dispatch = new AlertDispatch(host.name, storage.savedCopy());
  }

  public void start(Activity activity) {
    loop.start(activity);
    heartbeat.start(activity);
  }

  /**
   * Begins to follow the findings of the store, which has started.
   *
   * @param incarnations returns that of each disk by its name, so that an all-clear can tell a new
   *     drive from one that has returned
   */
  public void watch(
      Index index,
      RootKeys rootKeys,
      Supplier<List<Finding>> findings,
      Supplier<Map<String, String>> incarnations) {
    started =
        Optional.of(
            new Started(
                index,
                new SecretBox(rootKeys),
                new RecentResult<>(Duration.ZERO, findings),
                incarnations));
    loop.wake();
  }

  /** Sends no alert if this machine or AZ is away for the time of a restart. */
  public void expectAbsence(String name) {
    stopping.add(name);
    loop.wake();
  }

  private Duration uptime() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  private Duration run() {
    takeOutcomes();
    if (started.isEmpty()) {
      if (uptime().compareTo(Incidents.RESTART_TIME) > 0) {
        openReceivers();
        dispatch.incidents.observeOnly(
            FindingText.START_FAILS.with(
                host.machine.get(), "it has been starting for more than ten minutes"));
        dispatch.runAlone(round()).forEach(this::deliver);
        storage.save(dispatch.copy());
      }
      return loop.dueIn(INTERVAL);
    }
    var store = started.get();
    try {
      storage.refreshReceivers(store.index, store.box);
    } catch (IOException offline) {
      loop.dueIn(INTERVAL);
    }
    openReceivers();
    // Without a receiver, the status is not evaluated, and open incidents run out.
    var findings =
        receivers.isEmpty() ? Optional.of(List.<Finding>of()) : store.findings.get(INTERVAL);
    for (var name : List.copyOf(stopping)) {
      stopping.remove(name);
      if (!receivers.isEmpty()) {
        dispatch.incidents.expectAbsence(name);
      }
    }
    boolean isFresh = findings.isPresent() && store.findings.runningTime().isZero();
    if (!(receivers.isEmpty() && dispatch.copy().state().equals(AlertState.EMPTY))) {
      var all = withStatusFailure(findings, store.findings.runningTime());
      dispatch.incidents.observeDisks(store.incarnations.get());
      dispatch.run(round(), all, storage.stateIn(store.index)).forEach(this::deliver);
      state = dispatch.copy().state();

      storage.addToHistory(store.index, decided());
      loop.dueIn(dispatch.untilDue());
    }
    // Without a receiver nothing was examined, so a first heartbeat must wait for the next round.
    isWell = isFresh && !receivers.isEmpty() && dispatch.isWell();
    if (!receivers.isEmpty()) {
      heartbeat.wake();
    }
    storage.save(dispatch.copy());
    return isFresh ? INTERVAL : loop.dueIn(INTERVAL);
  }

  /** Returns the messages of this gateway that are on their way. */
  private List<Alert> decided() {
    return state.outbox().stream()
        .filter(one -> one.sender().equals(host.name))
        .map(AlertState.Pending::alert)
        .toList();
  }

  /** Adds a finding if the status has no result, or if its next result is overdue. */
  static List<Finding> withStatusFailure(Optional<List<Finding>> newest, Duration runningTime) {
    var all = new ArrayList<>(newest.orElse(List.of()));
    if (newest.isEmpty() || runningTime.compareTo(STATUS_TIMEOUT) > 0) {
      all.add(FindingText.STATUS_UNKNOWN.with());
    }
    return all;
  }

  private void takeOutcomes() {
    for (var outcome = outcomes.poll(); outcome != null; outcome = outcomes.poll()) {
      outcome.run();
    }
  }

  private void openReceivers() {
    var sealed = storage.sealedReceivers();
    try {
      if (!sealed.equals(opened)) {
        var box = started.isPresent() ? started.get().box : new SecretBox(host.rootKey.read());
        receivers = withConfigured(AlertStorage.open(sealed, box));
        opened = sealed;
      }
    } catch (IOException failure) {
      LOG.debug("the former receivers of alerts stay until the root key is available", failure);
    }
  }

  Map<String, ReceiverConfig> withConfigured(Map<String, ReceiverConfig> stored) {
    var all = new TreeMap<>(stored);
    all.putAll(configured);
    return all;
  }

  private AlertDispatch.Round round() {
    var names =
        receivers.entrySet().stream()
            .filter(one -> one.getValue().kind() != ReceiverConfig.Kind.HEARTBEAT)
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    return new AlertDispatch.Round(
        names, host.gateways.get(), host.machine.get(), host.clock.instant(), uptime());
  }

  private void deliver(String name, Alert alert) {
    var receiver = Optional.ofNullable(receivers.get(name));
    Runnable delivery =
        () -> {
          var failure = receiver.flatMap(one -> AlertSender.send(one, alert));
          failure.ifPresentOrElse(
              reason -> LOG.warn("an alert to {} is retried: {}", name, reason),
              () -> LOG.info("sent to {}: {}", name, alert.title()));
          outcomes.add(() -> dispatch.finish(name, alert, failure));
          loop.wake();
        };
    deliveries.values().removeIf(thread -> !thread.isAlive());
    deliveries.put(name, Thread.ofVirtual().name("alert to " + name).start(delivery));
  }

  /** Uses only what the last round has found, so that a heartbeat touches no drive. */
  private Duration beat() {
    boolean isDue = isWell && loop.status().failure().isEmpty();
    var called = new TreeMap<>(receivers);
    called.values().removeIf(one -> !isDue || one.kind() != ReceiverConfig.Kind.HEARTBEAT);
    heartbeatFailures.keySet().retainAll(called.keySet());
    called.forEach((name, receiver) ->
        AlertSender.send(receiver, notice("heartbeat", ""))
            .ifPresentOrElse(
                reason -> heartbeatFailures.put(name, reason),
                () -> heartbeatFailures.remove(name)));
    return called.isEmpty() ? INTERVAL : heartbeat.dueIn(HEARTBEAT_INTERVAL);
  }

  /**
   * Reports that the store cannot start, and waits for the deliveries. A service manager repeats
   * such a start every few seconds, so nothing is sent that the data folder cannot remember.
   */
  public void reportFailedStart(Throwable failure) {
    close();
    openReceivers();
    if (!receivers.isEmpty()) {
      dispatch.incidents.observeOnly(
          FindingText.START_FAILS.with(host.machine.get(), Failures.describe(failure)));
      var due = dispatch.runAlone(round());
      if (storage.save(dispatch.copy())) {
        due.forEach(this::deliver);
        finishDeliveries(AlertSender.TIMEOUT);
      }
    }
  }

  /** Saves what was delivered, so that the next start does not send it again. */
  private void finishDeliveries(Duration timeout) {
    try {
      for (var thread : deliveries.values()) {
        if (!thread.join(timeout)) {
          thread.interrupt();
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    takeOutcomes();
    storage.save(dispatch.copy());
  }

  Alert notice(String headline, String text) {
    return Alert.of(
        Alert.Type.NOTICE,
        Finding.Level.OK,
        host.machine.get(),
        host.clock.instant(),
        headline,
        text);
  }

  boolean isConfigured(String name) {
    return configured.containsKey(name);
  }

  AlertState state() {
    return state;
  }

  /** Returns why deliveries fail, by the names of their receivers. */
  Map<String, String> failures() {
    var all = new TreeMap<>(state.failures());
    all.putAll(heartbeatFailures);
    all.keySet().retainAll(receivers.keySet());
    return all;
  }

  /** Notes that a monitoring system has read the metrics. */
  public void noteScrape() {
    scrapedUntil = uptime().plus(SCRAPE_LIFETIME);
  }

  /** Returns what {@code status} says about the alerts themselves. */
  public List<Finding> findings(boolean hasSeveralDrives) {
    var found = new ArrayList<Finding>();
    failures().forEach((name, reason) -> found.add(FindingText.ALERTS_FAIL.with(name, reason)));
    if (hasSeveralDrives
        && receivers.isEmpty()
        && storage.sealedReceivers().isEmpty()
        && uptime().compareTo(scrapedUntil) > 0) {
      found.add(FindingText.UNWATCHED.with());
    }
    return found;
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop, heartbeat);
  }

  @Override
  public void close() {
    heartbeat.close();
    loop.close();
    finishDeliveries(INTERVAL);
  }
}
