package ninebark.gateway.access.identities;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import ninebark.gateway.access.identities.ChangeTimes.Part;
import ninebark.gateway.access.identities.IamResource.Kind;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.MissingNode;

/**
 * An identity as two stores exchange it, to merge their changes. Of each part, the last writer
 * wins: an access key or a right that was removed stays removed, even if the other store has
 * changed something else of the same user later. So both stores end with the same identity, in
 * whatever order and however often they receive it. Pure.
 *
 * @param document its secrets are not encrypted; empty if there is no identity of this name
 */
record ReplicatedIdentity(Optional<String> document, ChangeTimes times) {
  /** The kinds whose parts are merged. The parts of others only make sense together. */
  private static final Set<Kind> WITH_PARTS =
      EnumSet.of(Kind.USER, Kind.GROUP, Kind.ROLE, Kind.MEMBER, Kind.CONTROL, Kind.PROVIDER);

  /**
   * Parts that change whenever an identity is used. These are no changes, or the use of an access
   * key at one site would undo that another site has disabled it.
   */
  private static final Set<String> USES = Set.of("lastUse", "lastStep");

  private static final JsonNode NOTHING = MissingNode.getInstance();

  /** A part of a document, or nothing, and when it was changed. */
  private record Value(JsonNode json, Part times) {
    static final Value NONE = new Value(NOTHING, Part.NONE);

    boolean exists() {
      return !json.isMissingNode();
    }
  }

  /**
   * Returns the rows with the new times of changed identities.
   *
   * @param changes documents by the names of their rows; some may come with their times
   */
  static Map<String, Optional<String>> times(
      IdentitySnapshot base,
      Map<String, Optional<String>> changes,
      SecretBox secrets,
      Instant now) {
    var removed =
        changes.keySet().stream()
            .filter(name -> changes.get(name).isEmpty() && base.find(name).isPresent())
            .toList();
    var rows = new HashMap<String, Optional<String>>();
    changes.forEach((name, text) -> {
      boolean hasTimes =
          !name.equals(RootKeyHistory.ROW)
              && !name.startsWith(ChangeTimes.ROW)
              && !changes.containsKey(ChangeTimes.ROW + name);
      if (hasTimes) {
        var changed = text.map(each -> IamResourceFormat.decodeRow(name, each));
        var times =
            before(base, name, changed, removed, secrets)
                .changed(
                    IamResourceFormat.kindOf(name),
                    changed.map(each -> open(each, secrets)),
                    ChronoUnit.MICROS.between(Instant.EPOCH, now));
        if (!times.equals(base.times(name))) {
          rows.put(ChangeTimes.ROW + name, Optional.of(IamResourceFormat.encode(times)));
        }
      }
    });
    return rows;
  }

  /** Returns an identity before its change, which may give it the name of the row. */
  private static ReplicatedIdentity before(
      IdentitySnapshot base,
      String name,
      Optional<IamResource> changed,
      List<String> removed,
      SecretBox secrets) {
    var before = of(base, name, secrets);
    return removed.stream()
        .filter(_ -> before.document.isEmpty())
        .filter(old -> IamResourceFormat.kindOf(old) == IamResourceFormat.kindOf(name))
        .filter(old -> changed.map(each -> each.id).equals(base.find(old).map(each -> each.id)))
        .findFirst()
        .map(old -> before.renamedFrom(of(base, old, secrets)))
        .orElse(before);
  }

  /** Returns the identity that had another name before, with the times of its changes. */
  ReplicatedIdentity renamedFrom(ReplicatedIdentity old) {
    return new ReplicatedIdentity(
        old.document, new ChangeTimes(times.removed(), old.times.document()));
  }

  /** Returns the identity of a row. */
  static ReplicatedIdentity of(IdentitySnapshot base, String name, SecretBox secrets) {
    return new ReplicatedIdentity(
        base.find(name)
            .map(stored ->
                open(IamResourceFormat.decodeRow(name, IamResourceFormat.encode(stored)), secrets)),
        base.times(name));
  }

  private static String open(IamResource copy, SecretBox secrets) {
    StoredSecrets.replace(copy, secrets::open);
    return IamResourceFormat.encode(copy);
  }

  /**
   * Returns the times after a change.
   *
   * @param now in microseconds since 1970
   */
  ChangeTimes changed(Kind kind, Optional<String> next, long now) {
    var before = json(document);
    var after = json(next);
    long time = times.next(now);
    boolean isSame =
        !before.isMissingNode()
            && !after.isMissingNode()
            && id(kind, before).equals(id(kind, after));
    if (isSame && !times.isRemoved(id(kind, after))) {
      var parts = changed(before, after, times.document(), time);
      return new ChangeTimes(
          times.removed(),
          WITH_PARTS.contains(kind) || parts.equals(times.document())
              ? parts
              : new Part(time, Map.of()));
    }
    var removed = new TreeMap<>(times.removed());
    if (!before.isMissingNode() && !isSame) {
      removed.put(id(kind, before), time);
    }
    // Without a time, an import of the same identity at another site is no later change.
    boolean hasTime =
        !after.isMissingNode()
            && (!WITH_PARTS.contains(kind) || removed.containsKey(id(kind, after)));
    return new ChangeTimes(removed, hasTime ? new Part(time, Map.of()) : Part.NONE);
  }

  private static Part changed(JsonNode before, JsonNode after, Part times, long now) {
    if (before.equals(after)) {
      return times;
    }
    var old = parts(before);
    var current = parts(after);
    if (old.isEmpty() || current.isEmpty()) {
      return new Part(now, Map.of());
    }
    var changed = new TreeMap<>(times.parts());
    for (var name : union(old.get().keySet(), current.get().keySet())) {
      if (!USES.contains(name)) {
        var part =
            changed(
                old.get().getOrDefault(name, NOTHING),
                current.get().getOrDefault(name, NOTHING),
                times.part(name),
                now);
        if (!part.equals(Part.NONE)) {
          changed.put(name, part);
        }
      }
    }
    return new Part(times.changed(), changed).bounded();
  }

  /**
   * Returns the identity with the changes of both stores; empty if each has another identity of
   * this name.
   */
  Optional<ReplicatedIdentity> merge(Kind kind, ReplicatedIdentity other) {
    var removed = new TreeMap<>(times.removed());
    other.times.removed().forEach((id, time) -> removed.merge(id, time, Math::max));
    var own = existing(kind, new ChangeTimes(removed, times.document()));
    var others = other.existing(kind, new ChangeTimes(removed, other.times.document()));
    if (own.exists() && others.exists() && !id(kind, own.json).equals(id(kind, others.json))) {
      return Optional.empty();
    }
    var merged =
        own.exists() && others.exists()
            ? merge(own, others, WITH_PARTS.contains(kind))
            : own.exists() ? own : others;
    return Optional.of(
        new ReplicatedIdentity(
            merged.exists() ? Optional.of(merged.json.toString()) : Optional.empty(),
            new ChangeTimes(removed, merged.times)));
  }

  /** Returns the document, unless one of the stores has removed it. */
  private Value existing(Kind kind, ChangeTimes ofBoth) {
    var json = json(document);
    return json.isMissingNode() || ofBoth.isRemoved(id(kind, json))
        ? Value.NONE
        : new Value(json, times.document());
  }

  private static Value merge(Value one, Value other, boolean hasParts) {
    if (one.times.changed() != other.times.changed()) {
      return one.times.changed() > other.times.changed() ? one : other;
    }
    var left = parts(one.json);
    var right = parts(other.json);
    if (!hasParts || left.isEmpty() || right.isEmpty()) {
      // Changed at the same moment, or never: any rule will do that is the same at both stores.
      return one.json.toString().compareTo(other.json.toString()) >= 0 ? one : other;
    }
    var values = new TreeMap<String, JsonNode>();
    var times = new TreeMap<String, Part>();
    for (var name :
        union(
            union(left.get().keySet(), right.get().keySet()),
            union(one.times.parts().keySet(), other.times.parts().keySet()))) {
      var part =
          merge(
              new Value(left.get().getOrDefault(name, NOTHING), one.times.part(name)),
              new Value(right.get().getOrDefault(name, NOTHING), other.times.part(name)),
              !USES.contains(name));
      if (part.exists()) {
        values.put(name, part.json);
      }
      if (!part.times.equals(Part.NONE)) {
        times.put(name, part.times);
      }
    }
    return new Value(
        one.json.isObject() ? object(values) : array(values), new Part(one.times.changed(), times));
  }

  private static JsonNode json(Optional<String> document) {
    return document.map(IamResourceFormat::tree).orElse(NOTHING);
  }

  /** Returns what differs between two identities of the same name, for kinds that have it. */
  private static String id(Kind kind, JsonNode json) {
    return kind.idPrefix.isEmpty() ? "" : json.path("id").asString("");
  }

  /** Returns the fields of an object, or the elements of a list; empty for a single value. */
  private static Optional<Map<String, JsonNode>> parts(JsonNode json) {
    var parts = new TreeMap<String, JsonNode>();
    if (json.isObject()) {
      json.properties().forEach(field -> parts.put(field.getKey(), field.getValue()));
    } else if (json.isArray()) {
      json.forEach(element ->
          parts.put(
              element.isObject() ? element.path("id").asString("") : element.asString(""),
              element));
    } else {
      return Optional.empty();
    }
    return Optional.of(parts);
  }

  private static JsonNode object(Map<String, JsonNode> fields) {
    var object = JsonNodeFactory.instance.objectNode();
    fields.forEach(object::set);
    return object;
  }

  /** Returns a list. The first access key of a user is the oldest one. */
  private static JsonNode array(Map<String, JsonNode> elements) {
    var array = JsonNodeFactory.instance.arrayNode();
    elements.values().stream()
        .sorted(Comparator.comparing(element -> element.path("created").asString("")))
        .forEach(array::add);
    return array;
  }

  private static Set<String> union(Set<String> one, Set<String> other) {
    var all = new TreeSet<>(one);
    all.addAll(other);
    return all;
  }
}
