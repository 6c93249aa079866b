package ninebark.deploy.alerts;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import ninebark.deploy.alerts.AlertState.Incident;
import ninebark.deploy.status.Finding;
import ninebark.deploy.status.MaintenanceFindings;
import ninebark.storagenode.units.Amounts;

/**
 * Turns the findings of one gateway into incidents and messages.
 *
 * <p>A finding counts when it has lasted for the delay of its {@link AlertRule}. It causes a
 * message if it has a mark that no gateway has announced yet. Each gateway that sees an open
 * incident is a witness of it, and the last witness sends the all-clear. So gateways with different
 * views do not contradict each other.
 *
 * <p>Threads: one at a time.
 */
final class Incidents {
  static final Duration REMINDER_INTERVAL = Duration.ofDays(1);

  /** The time for which a machine may be away after a planned stop. It covers a reboot. */
  static final Duration RESTART_TIME = Duration.ofMinutes(10);

  /** A planned stop is over when its machine has not been missed for this time. */
  private static final Duration RETURN_TIME = Duration.ofSeconds(30);

  /**
   * A fault explains impairments and symptoms only for this time after a message, because it may
   * last for weeks.
   */
  private static final Duration EXPLANATION_TIME = Duration.ofHours(2);

  /**
   * After a message about what tenants have caused, the next one waits for this time, also if it is
   * the all-clear. So tenants cannot flood the receivers, and what they add meanwhile is combined.
   */
  static final Duration TENANT_PAUSE = Duration.ofHours(2);

  /** Nothing is known about most of a longer time between two observations. */
  private static final Duration MAX_STEP = Duration.ofSeconds(15);

  private final String self;
  private final Map<Mark, MarkTimer> timers = new HashMap<>();
  private final Map<String, Timer> plannedStops = new HashMap<>();

  /** The age of each announcement by this gateway's own count, which no wrong clock affects. */
  private final Map<Instant, Duration> ages = new HashMap<>();

  private List<Finding> findings = List.of();
  private Map<String, String> incarnations = Map.of();

  private record Mark(String topic, String name) {}

  /** Adds up the time for which something was present, so that a flapping fault counts too. */
  private static class Timer {
    Duration present = Duration.ZERO;
    Duration absent = Duration.ZERO;
    boolean isPresent;

    void advance(boolean isPresentNow, Duration step) {
      present = isPresent && isPresentNow ? present.plus(step) : present;
      absent = isPresent || isPresentNow ? Duration.ZERO : absent.plus(step);
      isPresent = isPresentNow;
    }
  }

  /** Times each rule by itself, so that a long repair does not turn a short delay into an alert. */
  private static final class MarkTimer extends Timer {
    final Map<AlertRule, Timer> byRule = new EnumMap<>(AlertRule.class);
    boolean isDue;

    /** True if the mark belongs to a message that another gateway has sent. */
    boolean isCovered;

    void advance(Set<AlertRule> rules, Duration step, Duration clearingTime) {
      advance(!rules.isEmpty(), step);
      rules.forEach(rule -> byRule.computeIfAbsent(rule, _ -> new Timer()));
      byRule.forEach((rule, timer) -> timer.advance(rules.contains(rule), step));
      byRule.values().removeIf(timer -> timer.absent.compareTo(clearingTime) >= 0);
      isDue = rules.stream().anyMatch(rule -> byRule.get(rule).present.compareTo(rule.delay) >= 0);
    }
  }

  /** The incidents after a decision, and the messages that announce their changes. */
  record Decision(Map<String, Incident> incidents, List<Alert> alerts) {}

  Incidents(String self) {
    this.self = self;
  }

  /** Excuses the absence of a machine or AZ. Repeating this does not extend the time. */
  void expectAbsence(String name) {
    plannedStops.computeIfAbsent(name, _ -> new Timer()).absent = Duration.ZERO;
  }

  /** Takes the incarnation of each disk of the store, by its name. */
  void observeDisks(Map<String, String> all) {
    incarnations = all;
  }

  /** Takes the present findings, which are ordered by importance. */
  void observe(List<Finding> all, Map<String, Incident> open, Duration elapsed) {
    var step = Collections.min(List.of(elapsed, MAX_STEP));
    findings = all.stream().filter(one -> AlertRule.of(one) != AlertRule.NONE).toList();
    plannedStops.forEach((name, timer) ->
        timer.advance(findings.stream().anyMatch(one -> isAbsenceOf(name, one)), step));
    plannedStops.values().removeIf(timer -> timer.absent.compareTo(RETURN_TIME) >= 0);
    var seen = new HashMap<Mark, Set<AlertRule>>();
    for (var one : findings) {
      for (var name : AlertRule.marks(one)) {
        var mark = new Mark(AlertRule.topic(one), name);
        boolean isKnown =
            open.containsKey(mark.topic) && open.get(mark.topic).marks().contains(name);
        if (!isKnown && AlertRule.of(one) == AlertRule.SYMPTOM && hasRecentFault(open)) {
          timers.remove(mark);
        } else if (isKnown || !isExcused(one)) {
          seen.computeIfAbsent(mark, _ -> new HashSet<>()).add(AlertRule.of(one));
        }
      }
    }
    var watched = new HashSet<>(seen.keySet());
    open.forEach(
        (topic, one) -> one.marksOf(self).forEach(name -> watched.add(new Mark(topic, name))));
    // A cleared timer stays until its mark has left the incident, or until the finding returns.
    timers
        .keySet()
        .removeIf(mark -> isCleared(mark) && (seen.containsKey(mark) || !watched.contains(mark)));
    watched.forEach(mark -> timers.computeIfAbsent(mark, _ -> new MarkTimer()));
    boolean isIncomplete = findings.stream().anyMatch(AlertRule::hidesOthers);
    var kept = keptOpen(all, open);
    timers.forEach((mark, timer) -> {
      boolean mayBeHidden =
          kept.contains(mark) || (isIncomplete && !mark.topic.equals(AlertRule.FAULTS));
      timer.advance(
          seen.getOrDefault(mark, Set.of()),
          mayBeHidden && !seen.containsKey(mark) ? Duration.ZERO : step,
          AlertRule.clearingTime(mark.topic));
    });
    followAnnouncements(open, elapsed);
  }

  /**
   * Returns the marks that keep incidents open during a maintenance. A machine that is stopped for
   * a new drive no longer reports its dead one, which is no reason for an all-clear. Only the mark
   * of the topic is kept, so that each further problem is still news.
   */
  private static Set<Mark> keptOpen(List<Finding> all, Map<String, Incident> open) {
    return all.stream().noneMatch(MaintenanceFindings::replacesOthers)
        ? Set.of()
        : open.keySet().stream()
            .filter(AlertRule::mayBeExcused)
            .map(topic -> new Mark(topic, topic))
            .collect(Collectors.toSet());
  }

  private boolean hasRecentFault(Map<String, Incident> open) {
    var fault = open.get(AlertRule.FAULTS);
    return fault != null
        && ages.getOrDefault(fault.announced(), Duration.ZERO).compareTo(EXPLANATION_TIME) < 0;
  }

  /** Returns true if a drive has failed or something is critical, however briefly. */
  boolean seesFailure() {
    return findings.stream()
        .anyMatch(
            one -> AlertRule.of(one) == AlertRule.DRIVE || one.level() == Finding.Level.CRITICAL);
  }

  private void followAnnouncements(Map<String, Incident> open, Duration elapsed) {
    ages.keySet().retainAll(open.values().stream().map(Incident::announced).toList());
    ages.replaceAll((_, age) -> age.plus(elapsed));
    open.forEach((topic, incident) -> {
      // A fault that is a warning for the others is often critical for its own machine.
      for (var name : List.of(AlertRule.CRITICAL, AlertRule.FULL_INDEX)) {
        var own = timers.get(new Mark(topic, name));
        if (own != null && own.present.isPositive() && !ages.containsKey(incident.announced())) {
          own.isCovered = true;
        }
      }
    });
    open.values().forEach(incident -> ages.putIfAbsent(incident.announced(), Duration.ZERO));
  }

  /** Takes a finding that cannot wait, from a process that knows no other findings. */
  void observeOnly(Finding finding) {
    findings = List.of(finding);
    for (var name : AlertRule.marks(finding)) {
      var timer =
          timers.computeIfAbsent(new Mark(AlertRule.topic(finding), name), _ -> new MarkTimer());
      timer.isPresent = true;
      timer.isDue = true;
    }
  }

  private static boolean isAbsenceOf(String name, Finding finding) {
    return AlertRule.of(finding) == AlertRule.MACHINE && finding.alert().identity().equals(name);
  }

  /** A planned stop explains neither a failed drive nor the absence of another machine. */
  private boolean isExcused(Finding finding) {
    var away =
        plannedStops.entrySet().stream()
            .filter(stop ->
                stop.getValue().isPresent && stop.getValue().present.compareTo(RESTART_TIME) < 0)
            .map(Map.Entry::getKey)
            .toList();
    return switch (AlertRule.of(finding)) {
      case MACHINE -> away.contains(finding.alert().identity());
      case IMPAIRMENT, CONSEQUENCE, SYMPTOM -> !away.isEmpty();
      case DRIVE, DECAY, OTHER_CRITICAL, OTHER_WARNING, NONE -> false;
    };
  }

  private boolean isCleared(Mark mark) {
    return timers.containsKey(mark)
        && timers.get(mark).absent.compareTo(AlertRule.clearingTime(mark.topic)) >= 0;
  }

  /** Returns true if time alone can lead to a message other than a reminder. */
  boolean isWaiting() {
    return plannedStops.values().stream()
            .anyMatch(stop -> !stop.isPresent || stop.present.compareTo(RESTART_TIME) < 0)
        || timers.entrySet().stream()
            // The hourly check finds the end of a pause.
            .filter(
                one -> !(one.getKey().topic.equals(AlertRule.TENANTS) && isCleared(one.getKey())))
            .anyMatch(one -> !one.getValue().isDue);
  }

  /**
   * Applies the observations to the open incidents. This changes nothing here, because another
   * gateway may store its decision first.
   *
   * @param gateways the names of those that are members now
   * @param machine the name of this machine in messages
   */
  Decision decide(Map<String, Incident> open, Set<String> gateways, String machine, Instant now) {
    var decision = new Decision(new TreeMap<>(), new ArrayList<>());
    var topics = new TreeSet<>(open.keySet());
    timers.keySet().forEach(mark -> topics.add(mark.topic));
    for (var topic : topics) {
      var before = open.getOrDefault(topic, new Incident("", now, now, Map.of(), Map.of()));
      if (topic.equals(AlertRule.TENANTS) && open.containsKey(topic) && isPaused(before, now)) {
        decision.incidents.put(topic, before);
        continue;
      }
      var news =
          findNews(topic, before.marks(), topic.equals(AlertRule.FAULTS) && hasRecentFault(open));
      var incident = witness(topic, before, gateways, news.isPresent());
      if (incident.witnesses().isEmpty()) {
        continue;
      }
      if (news.isPresent() || isReminderDue(incident, now)) {
        var shown = new ArrayList<>(findingsOf(topic));
        shown.sort(Comparator.comparing(one -> !news.equals(Optional.of(one))));
        var headline = shown.isEmpty() ? before.headline() : Alert.headline(shown.getFirst());
        decision.alerts.add(
            Alert.of(
                news.isPresent() ? Alert.Type.ALERT : Alert.Type.REMINDER,
                levelOf(incident),
                machine,
                now,
                headline,
                Alert.describe(shown)));
        incident =
            new Incident(
                headline, before.since(), now, incident.witnesses(), failedDisks(topic, before));
      }
      decision.incidents.put(topic, incident);
    }
    topics.stream()
        .filter(topic -> open.containsKey(topic) && !decision.incidents.containsKey(topic))
        .filter(topic -> !continuesAmongTenants(open.get(topic)))
        .map(topic -> allClear(topic, open.get(topic), decision.incidents, machine, now))
        .forEach(decision.alerts::add);
    return decision;
  }

  /** Returns true if an incident of release 0.4.0 has not ended, but only changed its topic. */
  private boolean continuesAmongTenants(Incident incident) {
    return incident.marks().stream()
        .anyMatch(
            mark -> findings.stream().anyMatch(one -> AlertRule.hasMovedToTenants(mark, one)));
  }

  private static Finding.Level levelOf(Incident incident) {
    return incident.marks().contains(AlertRule.CRITICAL)
        ? Finding.Level.CRITICAL
        : Finding.Level.WARNING;
  }

  /** Returns the alert about an open incident for a receiver that has not heard of it. */
  Alert repeat(String topic, Incident incident, String machine, Instant now) {
    return Alert.of(
        Alert.Type.ALERT,
        levelOf(incident),
        machine,
        now,
        incident.headline(),
        Alert.describe(findingsOf(topic)));
  }

  /** Adds the disks that have failed now to those of an incident. */
  private Map<String, String> failedDisks(String topic, Incident before) {
    var failed = new TreeMap<>(before.incarnations());
    for (var one : findingsOf(topic)) {
      var name = one.alert().disk();
      if (AlertRule.of(one) == AlertRule.DRIVE && incarnations.containsKey(name)) {
        failed.putIfAbsent(name, incarnations.get(name));
      }
    }
    return failed;
  }

  /** Says what has become of the failed disks, or else which problem has ended. */
  private String outcome(Incident ended) {
    if (ended.incarnations().isEmpty() || incarnations.isEmpty()) {
      return "it is no longer true that " + ended.headline();
    }
    var outcomes = new ArrayList<String>();
    new TreeMap<>(ended.incarnations())
        .forEach((name, before) ->
            outcomes.add(
                "disk "
                    + name
                    + (!incarnations.containsKey(name)
                        ? " was removed, and other disks hold its data"
                        : before.equals(incarnations.get(name))
                            ? " works again with the same drive"
                            : " was replaced, and its data is rebuilt")));
    return String.join("; ", outcomes);
  }

  /** Names the other incidents, so that the end of one is not taken for a healthy store. */
  private Alert allClear(
      String topic, Incident ended, Map<String, Incident> open, String machine, Instant now) {
    var text =
        new StringBuilder(
            "This incident is over after %s. Its last message was: %s"
                .formatted(Amounts.span(ended.since(), now), ended.headline()));
    if (topic.equals(AlertRule.FAULTS) && findingsOf(topic).isEmpty()) {
      text.append("\n\nNo drive or machine is missing now, and all data has its full redundancy.");
    }
    open.values().forEach(other -> text.append("\n\nStill open: ").append(other.headline()));
    return Alert.of(
        Alert.Type.RESOLVED, Finding.Level.OK, machine, now, outcome(ended), text.toString());
  }

  /** Returns causes before their consequences. */
  private List<Finding> findingsOf(String topic) {
    return findings.stream()
        .filter(one -> AlertRule.topic(one).equals(topic))
        .sorted(Comparator.comparing(AlertRule::of))
        .toList();
  }

  private Optional<Finding> findNews(
      String topic, Set<String> known, boolean areProblemsExplained) {
    var due = new HashSet<String>();
    timers.forEach((mark, timer) -> {
      if (mark.topic.equals(topic)
          && timer.isDue
          && !timer.isCovered
          && !(areProblemsExplained && mark.name.startsWith(AlertRule.PROBLEM))
          && !known.contains(mark.name)) {
        due.add(mark.name);
      }
    });
    return findingsOf(topic).stream()
        .filter(one -> !isExcused(one) && !Collections.disjoint(AlertRule.marks(one), due))
        .findFirst();
  }

  /** Updates the marks of this gateway, which inherits those of gateways that have left. */
  private Incident witness(String topic, Incident before, Set<String> gateways, boolean announces) {
    var known = before.marks();
    var own = new HashSet<>(before.marksOf(self));
    var incident = before;
    for (var name : before.witnesses().keySet()) {
      if (!gateways.contains(name)) {
        own.addAll(before.marksOf(name));
        incident = incident.withMarks(name, Set.of());
      }
    }
    own.removeIf(name -> isCleared(new Mark(topic, name)));
    timers.forEach((mark, timer) -> {
      if (mark.topic.equals(topic)
          && timer.isPresent
          && (announces || known.contains(mark.name) || (timer.isCovered && !known.isEmpty()))) {
        own.add(mark.name);
      }
    });
    return incident.withMarks(self, own);
  }

  private boolean isPaused(Incident incident, Instant now) {
    return now.isBefore(incident.announced().plus(TENANT_PAUSE))
        && ages.getOrDefault(incident.announced(), Duration.ZERO).compareTo(TENANT_PAUSE) < 0;
  }

  private boolean isReminderDue(Incident incident, Instant now) {
    return !now.isBefore(incident.announced().plus(REMINDER_INTERVAL))
        || ages.getOrDefault(incident.announced(), Duration.ZERO).compareTo(REMINDER_INTERVAL) > 0;
  }
}
