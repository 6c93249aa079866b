package ninebark.deploy.alerts;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.storagenode.record.Since;

/**
 * What the gateways of a store have told its owner, and what they still have to deliver.
 *
 * @param incidents those that are open, by their topics
 * @param informed the receivers to which all open incidents were announced
 * @param outbox oldest first
 * @param failures why the last delivery has failed, by the name of each receiver that still waits
 */
record AlertState(
    Map<String, Incident> incidents,
    Set<String> informed,
    List<Pending> outbox,
    Map<String, String> failures) {
  static final AlertState EMPTY = new AlertState(Map.of(), Set.of(), List.of(), Map.of());

  /**
   * A problem that the owner was told of. It ends when it has no witness left.
   *
   * @param announced the time of its last message
   * @param witnesses the {@linkplain AlertRule#marks marks} that each gateway still sees
   * @param incarnations those of its failed disks at the time of the failure, by their names
   */
  record Incident(
      String headline,
      Instant since,
      Instant announced,
      Map<String, Set<String>> witnesses,
      @Since(5) Map<String, String> incarnations) {
    Set<String> marks() {
      return witnesses.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
    }

    Set<String> marksOf(String gateway) {
      return witnesses.getOrDefault(gateway, Set.of());
    }

    Incident withMarks(String gateway, Set<String> marks) {
      var all = new HashMap<>(witnesses);
      all.put(gateway, Set.copyOf(marks));
      all.values().removeIf(Set::isEmpty);
      return new Incident(headline, since, announced, all, incarnations);
    }
  }

  /**
   * A message that some receivers do not have yet.
   *
   * @param sender the only gateway that may deliver it
   * @param takeoverCount how often its sender has changed
   */
  record Pending(Alert alert, Set<String> receivers, String sender, int takeoverCount) {}

  /** Returns true if an incident is open that no tenant can have caused. */
  boolean hasIncidentOfStore() {
    return incidents.keySet().stream().anyMatch(topic -> !topic.equals(AlertRule.TENANTS));
  }

  /** Replaces the part of one gateway by what that gateway has decided without the index. */
  AlertState withPartOf(String gateway, AlertState own) {
    var merged = new HashMap<>(incidents);
    merged.replaceAll((_, incident) -> incident.withMarks(gateway, Set.of()));
    own.incidents.forEach((topic, its) -> {
      var shared =
          merged.getOrDefault(
              topic,
              new Incident(its.headline, its.since, its.announced, Map.of(), its.incarnations));
      var newer = shared.announced.isAfter(its.announced) ? shared : its;
      merged.put(
          topic,
          new Incident(
                  newer.headline,
                  shared.since,
                  newer.announced,
                  shared.witnesses,
                  newer.incarnations)
              .withMarks(gateway, its.marksOf(gateway)));
    });
    merged.values().removeIf(incident -> incident.witnesses.isEmpty());
    var waiting = new ArrayList<>(outbox);
    waiting.removeIf(one -> one.sender.equals(gateway));
    var ofOthers = waiting.stream().map(Pending::alert).toList();
    own.outbox.stream()
        .filter(one -> one.sender.equals(gateway) && !ofOthers.contains(one.alert))
        .forEach(waiting::add);
    var informedByAny = new HashSet<>(informed);
    informedByAny.addAll(own.informed);
    return new AlertState(merged, informedByAny, waiting, failures);
  }

  /** Forgets that a receiver knows the open incidents, because its address may have changed. */
  AlertState withUninformed(String receiver) {
    var others = new HashSet<>(informed);
    others.remove(receiver);
    return new AlertState(incidents, others, outbox, failures);
  }
}
