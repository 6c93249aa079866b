package ninebark.deploy.alerts;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import ninebark.deploy.alerts.AlertState.Pending;
import ninebark.deploy.status.Finding;
import ninebark.deploy.status.FindingText;

/**
 * Lets the gateways of a store send each message once.
 *
 * <p>A gateway stores its decision in the index with a compare-and-set, and only the winner
 * delivers the message. A gateway without the index first waits, because it is usually the one that
 * is cut off, and the others report that. Then it continues alone with its copy of the state, which
 * it merges into the index later.
 *
 * <p>Delivery is at least once, and in order for each receiver. Another gateway takes over a
 * message that stays undelivered, because its sender may be dead or lack a route to the receiver.
 *
 * <p>Threads: one at a time.
 */
final class AlertDispatch {
  /** The time for which a gateway relies on the others before it acts in their place. */
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final Duration FIRST_RETRY = Duration.ofSeconds(10);
  private static final int MAX_DOUBLINGS = 5;

  /** If more messages wait, the oldest is dropped. */
  static final int MAX_PENDING = 20;

  /** The state in the index. */
  interface Shared {
    AlertState read() throws IOException;

    /** Returns false if the state is no longer the expected one. */
    boolean replace(AlertState expected, AlertState next) throws IOException;
  }

  /**
   * A gateway's copy of the state.
   *
   * @param isAhead true if it has changes that the index lacks
   * @param delivered the deliveries that the index does not know yet
   */
  record Copy(AlertState state, boolean isAhead, Set<Receipt> delivered) {}

  /**
   * The circumstances of one round.
   *
   * @param machine the name of this machine in messages
   * @param uptime a monotonic time
   */
  record Round(
      Set<String> receivers, Set<String> gateways, String machine, Instant now, Duration uptime) {}

  record Receipt(String alertId, String receiver) {}

  private record Retry(int number, Duration due, String reason) {}

  final Incidents incidents;
  private final String self;
  private final Set<String> sending = new HashSet<>();
  private final Set<Receipt> delivered = new HashSet<>();
  private final Map<String, Retry> retries = new HashMap<>();
  private final Map<Pending, Duration> firstSeen = new HashMap<>();
  private AlertState known;
  private boolean isAhead;
  private Duration uptime = Duration.ZERO;
  private Optional<Duration> indexLost = Optional.empty();

  AlertDispatch(String self, Copy saved) {
    this.self = self;
    incidents = new Incidents(self);
    known = saved.state;
    isAhead = saved.isAhead;
    delivered.addAll(saved.delivered);
  }

  Copy copy() {
    return new Copy(known, isAhead, Set.copyOf(delivered));
  }

  /** Returns the message to send to each receiver. Each delivery must be {@link #finish}ed. */
  Map<String, Alert> run(Round round, List<Finding> findings, Shared shared) {
    var elapsed = round.uptime.minus(uptime);
    uptime = round.uptime;
    boolean isAlone =
        round.gateways.size() == 1
            || indexLost.filter(since -> since.plus(PATIENCE).compareTo(uptime) <= 0).isPresent();
    var all = new ArrayList<>(findings);
    if (indexLost.isPresent() && isAlone && Finding.worst(all) != Finding.Level.CRITICAL) {
      all.add(FindingText.INDEX_UNWRITABLE.with());
    }
    try {
      var stored = shared.read();
      var state = isAhead ? stored.withPartOf(self, known) : stored;
      incidents.observe(all, state.incidents(), elapsed);
      elapsed = Duration.ZERO;
      var next = decide(state, round);
      boolean isStored = next.equals(stored) || shared.replace(stored, next);
      indexLost = Optional.empty();
      if (!isStored) {
        return Map.of();
      }
      known = next;
      isAhead = false;
      delivered.clear();
      return beginDeliveries();
    } catch (IOException offline) {
      indexLost = Optional.of(indexLost.orElse(uptime));
      if (!isAlone) {
        return Map.of();
      }
      incidents.observe(all, known.incidents(), elapsed);
      return runAlone(round);
    }
  }

  /** Works like {@link #run}, without the index and without a new observation. */
  Map<String, Alert> runAlone(Round round) {
    uptime = round.uptime;
    var next = decide(known, round);
    isAhead |= !next.equals(known);
    known = next;
    return beginDeliveries();
  }

  private AlertState decide(AlertState state, Round round) {
    var decision = incidents.decide(state.incidents(), round.gateways, round.machine, round.now);
    var outbox = new ArrayList<Pending>();
    var failures = new HashMap<>(state.failures());
    delivered.forEach(receipt -> failures.remove(receipt.receiver));
    firstSeen.keySet().retainAll(state.outbox());
    for (var one : state.outbox()) {
      firstSeen.putIfAbsent(one, uptime);
      var waiting = new HashSet<>(one.receivers());
      waiting.removeIf(name -> delivered.contains(new Receipt(one.alert().id(), name)));
      if (one.sender().equals(self)) {
        waiting.retainAll(round.receivers);
        waiting.stream()
            .filter(retries::containsKey)
            .forEach(name -> failures.put(name, retries.get(name).reason));
      }
      outbox.add(
          one.sender().equals(self) || takeoverTime(one).compareTo(uptime) > 0
              ? new Pending(one.alert(), waiting, one.sender(), one.takeoverCount())
              : new Pending(one.alert(), waiting, self, one.takeoverCount() + 1));
    }
    outbox.addAll(alertsForNewReceivers(state, decision, round));
    decision.alerts().forEach(alert -> outbox.add(new Pending(alert, round.receivers, self, 0)));
    outbox.removeIf(one -> one.receivers().isEmpty());
    outbox.subList(0, Math.max(0, outbox.size() - MAX_PENDING)).clear();
    var waiting =
        outbox.stream().flatMap(one -> one.receivers().stream()).collect(Collectors.toSet());
    failures.keySet().retainAll(waiting);
    retries.keySet().retainAll(waiting);
    var informed = new HashSet<>(state.informed());
    informed.addAll(round.receivers);
    return new AlertState(
        decision.incidents(),
        decision.incidents().isEmpty() ? Set.of() : informed,
        outbox,
        failures);
  }

  /** Tells new receivers of each open incident that this round does not announce to all. */
  private List<Pending> alertsForNewReceivers(
      AlertState state, Incidents.Decision decision, Round round) {
    var uninformed = new HashSet<>(round.receivers);
    uninformed.removeAll(state.informed());
    return decision.incidents().entrySet().stream()
        .filter(open -> !uninformed.isEmpty() && !open.getValue().announced().equals(round.now))
        .map(open -> incidents.repeat(open.getKey(), open.getValue(), round.machine, round.now))
        .map(alert -> new Pending(alert, uninformed, self, 0))
        .toList();
  }

  private Duration takeoverTime(Pending pending) {
    return firstSeen.getOrDefault(pending, uptime).plus(doubled(PATIENCE, pending.takeoverCount()));
  }

  private static Duration doubled(Duration time, int count) {
    return time.multipliedBy(1L << Math.min(count, MAX_DOUBLINGS));
  }

  private Map<String, Alert> beginDeliveries() {
    var begun = new TreeMap<String, Alert>();
    var served = new HashSet<String>();
    for (var one : known.outbox()) {
      for (var name : one.receivers()) {
        boolean isDue = !retries.containsKey(name) || retries.get(name).due.compareTo(uptime) <= 0;
        if (served.add(name) && one.sender().equals(self) && isDue && sending.add(name)) {
          begun.put(name, one.alert());
        }
      }
    }
    return begun;
  }

  /** Takes the outcome of a delivery, which the next round stores. */
  void finish(String receiver, Alert alert, Optional<String> failure) {
    sending.remove(receiver);
    int number =
        Optional.ofNullable(retries.remove(receiver)).map(last -> last.number + 1).orElse(0);
    if (failure.isPresent()) {
      retries.put(
          receiver, new Retry(number, uptime.plus(doubled(FIRST_RETRY, number)), failure.get()));
    } else {
      delivered.add(new Receipt(alert.id(), receiver));
    }
  }

  /** Returns the time after which a round is needed even if nothing changes. */
  Duration untilDue() {
    if (incidents.isWaiting() || indexLost.isPresent()) {
      return FIRST_RETRY;
    }
    var times = new ArrayList<>(List.of(uptime.plus(Incidents.REMINDER_INTERVAL)));
    retries.values().forEach(retry -> times.add(retry.due));
    known.outbox().forEach(one -> times.add(takeoverTime(one)));
    times.removeIf(time -> time.compareTo(uptime) <= 0);
    return Collections.min(times).minus(uptime);
  }

  /**
   * Returns true if the store itself has no incident, and nothing would keep one from being
   * reported. A failure counts at once, because a server in a crash loop never opens its incident.
   */
  boolean isWell() {
    return !known.hasIncidentOfStore()
        && known.failures().isEmpty()
        && indexLost.isEmpty()
        && !incidents.seesFailure();
  }
}
