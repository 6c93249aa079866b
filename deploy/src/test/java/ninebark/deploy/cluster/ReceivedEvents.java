package ninebark.deploy.cluster;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.deploy.broker.Broker;
import tools.jackson.databind.json.JsonMapper;

/**
 * The events of a bucket that a broker has received: each at least once, and those of one key in
 * their order. Threads: one.
 */
final class ReceivedEvents {
  private static final JsonMapper JSON = new JsonMapper();

  private final Broker broker;
  private final String kind;

  /** The ETag after each change, by key and sequencer; empty for removals. */
  private final Map<String, NavigableMap<String, Optional<String>>> changes = new TreeMap<>();

  private final List<String> violations = new ArrayList<>();

  /**
   * @param kind of the destination
   */
  ReceivedEvents(Broker broker, String kind) {
    this.broker = broker;
    this.kind = kind;
  }

  /** Reads the events that have arrived since the last call, and returns the number of all. */
  int read() throws Exception {
    for (var message : broker.receive(kind)) {
      var event = JSON.readTree(message).at("/Records/0");
      // The first message tests the destination.
      if (!event.isMissingNode()) {
        var object = event.at("/s3/object");
        add(
            object.get("key").asString(),
            object.get("sequencer").asString(),
            Optional.ofNullable(object.get("eTag")).map(etag -> etag.asString()));
      }
    }
    return changes.values().stream().mapToInt(Map::size).sum();
  }

  private void add(String key, String sequencer, Optional<String> etag) {
    var known = changes.computeIfAbsent(key, _ -> new TreeMap<>());
    if (known.containsKey(sequencer)) {
      if (!known.get(sequencer).equals(etag)) {
        violations.add(key + ": two changes have the sequencer " + sequencer);
      }
    } else if (!known.isEmpty() && known.lastKey().compareTo(sequencer) > 0) {
      violations.add(key + ": " + sequencer + " arrived after " + known.lastKey());
    }
    known.put(sequencer, etag);
  }

  /** Returns the ETags of the objects that exist after all changes, by key. */
  Map<String, String> objects() {
    var objects = new TreeMap<String, String>();
    changes.forEach(
        (key, all) -> all.lastEntry().getValue().ifPresent(etag -> objects.put(key, etag)));
    return objects;
  }

  /**
   * Compares the events with the uploads of clients.
   *
   * @param uploads true for the acknowledged ones, by {@link MixedLoad#upload}; others may have
   *     happened
   */
  List<String> violations(Map<String, Boolean> uploads) {
    var wrong = new ArrayList<>(violations);
    var missing = new HashMap<>(uploads);
    changes.forEach((key, all) -> {
      var before = Optional.<String>empty();
      for (var change : all.entrySet()) {
        var etag = change.getValue();
        if (etag.isPresent()
            ? missing.remove(MixedLoad.upload(key, etag.get())) == null
            : before.isEmpty()) {
          wrong.add(key + ": " + change + " has not happened");
        }
        before = etag;
      }
    });
    missing.forEach((upload, isAcknowledged) -> {
      if (isAcknowledged) {
        wrong.add(upload + ": has no event");
      }
    });
    return wrong;
  }
}
