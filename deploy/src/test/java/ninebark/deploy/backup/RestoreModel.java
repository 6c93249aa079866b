package ninebark.deploy.backup;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import ninebark.lifecycle.archive.RestorePointId;

/**
 * The states that a store went through, and the rules for the result of a restore. Pure.
 *
 * <p>The test knows the exact state of a restore point only if {@code backup start --wait} has
 * confirmed it. The store also writes restore points by itself, between two observations. Such a
 * point has a span of states: it must contain all that they share, and nothing that all of them
 * lack.
 */
final class RestoreModel {
  /** A line of a question, with the time of a restore point and the length of its own chain. */
  static final Pattern CANDIDATE =
      Pattern.compile(
          "(\\S+Z/\\p{XDigit}+) +of store (?:.* in a chain with (\\d+) restore point)?");

  static final String NEEDLESS_FAILURE = "it failed, although nothing was damaged or withheld";

  private static final Pattern NAMED_POINT = Pattern.compile("the state of (\\d{4}-\\S+Z)");

  /** The messages for the loss of all copies of some metadata, whose objects cannot be named. */
  private static final Pattern LOST_METADATA =
      Pattern.compile("may be missing or older|are unknown|stopped: |found no ");

  /** The bytes of an object, by their digest. */
  record Body(String sha256, int length) {}

  /**
   * A version, a delete marker or a user.
   *
   * @param identity stays the same for the life of a version: its id and its time
   * @param attributes tags, lock, storage class and user metadata
   */
  record Version(String identity, Optional<Body> body, String attributes) {}

  /** The versions of each {@code bucket/key} and each {@code user NAME}, newest first. */
  record State(Map<String, List<Version>> byName) {
    List<Version> of(String name) {
      return byName.getOrDefault(name, List.of());
    }

    /**
     * Returns only the bodies of the current objects, which {@code backup offline extract} writes.
     */
    State asFiles() {
      var files = new TreeMap<String, List<Version>>();
      byName.forEach((name, versions) ->
          versions.getFirst().body.ifPresent(body -> files.put(name, List.of(file(body)))));
      return new State(files);
    }

    static Version file(Body body) {
      return new Version(body.sha256, Optional.of(body), "");
    }
  }

  /** The numbers of the first and the last state that a restore point may show. */
  record Span(int first, int last) {}

  /**
   * The result of a command.
   *
   * @param output begins with the exit code
   * @param view the part of a state that the command restores
   * @param addsTier true if the command also takes what a tier has received after the restore point
   */
  record Outcome(String output, State restored, UnaryOperator<State> view, boolean addsTier) {
    boolean isSuccess() {
      return output.startsWith("0 ");
    }
  }

  private final List<State> states = new ArrayList<>();
  private final Map<String, Span> byManifest = new HashMap<>();

  /** The manifests that appeared while a copy of the server ran, so that either wrote them. */
  private final Set<String> ofUnknownWriter = new HashSet<>();

  private Optional<String> newestManifest = Optional.empty();
  private int confirmed;

  /** Returns the number of the newest state that the store has reported as backed up. */
  int confirmed() {
    return confirmed;
  }

  /**
   * Adds a state.
   *
   * @param manifests all that were uploaded before the observation of the state began, in order
   * @param copyOf the state that was confirmed when a copy was made, if that copy is running
   */
  void observe(State state, List<String> manifests, OptionalInt copyOf) {
    states.add(state);
    for (var name : manifests) {
      if (byManifest.putIfAbsent(name, new Span(copyOf.orElse(confirmed), states.size() - 1))
          == null) {
        newestManifest = Optional.of(name);
        copyOf.ifPresent(_ -> ofUnknownWriter.add(name));
      }
    }
  }

  /**
   * Notes that the store has reported a complete backup between the last two observations. Returns
   * false if these differ, because lifecycle rules were at work.
   */
  boolean confirm() {
    int last = states.size() - 1;
    if (!states.get(last).equals(states.get(last - 1))) {
      return false;
    }
    confirmed = last;
    newestManifest
        .filter(name -> !ofUnknownWriter.contains(name))
        .ifPresent(name -> byManifest.put(name, new Span(last, last)));
    return true;
  }

  /** Returns the newest restore point of the real store among those that a command offers. */
  RestorePointId choose(String output) {
    var own = byManifest.keySet();
    return CANDIDATE
        .matcher(output)
        .results()
        .map(found -> RestorePointId.parse(found.group(1)))
        .filter(id -> own.stream().anyMatch(name -> name.contains(millis(id.time()))))
        .max(
            Comparator.<RestorePointId, Boolean>comparing(id ->
                    ofUnknownWriter.stream().noneMatch(name -> name.contains(millis(id.time()))))
                .thenComparing(RestorePointId::time))
        .orElseThrow(() -> new AssertionError("no point of the real store is offered: " + output));
  }

  private static String millis(Instant point) {
    return String.format(Locale.ROOT, "%015d", point.toEpochMilli());
  }

  /** Returns the restore point that the output of a command names. */
  static Optional<Instant> namedPoint(String output) {
    return NAMED_POINT
        .matcher(output)
        .results()
        .map(found -> Instant.parse(found.group(1)))
        .findFirst();
  }

  /**
   * Returns the rules that a restore has broken.
   *
   * @param harms empty if the provider has at most added things
   * @param expected the number of the oldest state that the operator may be given without a reason
   */
  List<String> violations(Outcome outcome, List<ProviderAttacks.Harm> harms, int expected) {
    var found = new ArrayList<String>();
    if (!outcome.isSuccess() && harms.isEmpty()) {
      found.add(NEEDLESS_FAILURE);
    }
    var point = namedPoint(outcome.output);
    // With several harms, all copies of a record may be gone.
    boolean namesHarm =
        harms.stream().anyMatch(harm -> outcome.output.contains(harm.name().split("/", 2)[1]));
    boolean hasLostMetadata =
        !outcome.isSuccess()
            && harms.size() > 1
            && (LOST_METADATA.matcher(outcome.output).find() || (point.isEmpty() && namesHarm));
    var span = point.flatMap(this::spanOf);
    if (span.isEmpty()) {
      if (point.isPresent() || !hasLostMetadata) {
        found.add(
            point
                .map(time -> "the store never wrote the restore point " + time)
                .orElse("it names no restore point"));
      }
      return found;
    }
    // Nothing can show that the newest manifests are withheld, but a damaged one must be reported.
    boolean mayBeOlder =
        harms.stream()
            .anyMatch(harm -> harm.isOfManifest() && (harm.isWithheld() || !outcome.isSuccess()));
    int first = mayBeOlder ? span.get().first : Math.max(span.get().first, expected);
    int last = outcome.addsTier ? states.size() - 1 : Math.max(first, span.get().last);
    var allowed = states.subList(first, last + 1).stream().map(outcome.view).toList();
    var names = new TreeSet<>(outcome.restored.byName.keySet());
    allowed.forEach(state -> names.addAll(state.byName.keySet()));
    var lost = new HashSet<Body>();
    for (var name : names) {
      var restored = outcome.restored.of(name);
      if (hasLostMetadata) {
        var everything = states.stream().map(outcome.view).toList();
        foreign(restored, everything, name)
            .forEach(version -> found.add(name + ": never had " + version));
        continue;
      }
      foreign(restored, allowed, name)
          .forEach(version -> found.add(name + ": should not have " + version));
      if (allowed.stream().anyMatch(state -> !hasSameOrder(restored, state.of(name)))) {
        found.add(
            "%s: has the order %s, expected %s"
                .formatted(name, identities(restored), identities(allowed.getLast().of(name))));
      }
      for (var version : missing(restored, allowed, name)) {
        version.body.ifPresent(lost::add);
        if (outcome.isSuccess() || !outcome.output.contains(name)) {
          found.add(name + ": lacks, without saying so, " + version);
        }
      }
    }
    // Each harm costs the bodies that lay in its bytes, and at most one that reaches into them.
    long lostBytes =
        lost.stream()
            .map(Body::length)
            .sorted(Comparator.reverseOrder())
            .skip(harms.size())
            .mapToLong(length -> length)
            .sum();
    if (!harms.isEmpty()
        && lostBytes > harms.stream().mapToLong(ProviderAttacks.Harm::lostBytes).sum()) {
      found.add("it has lost %d bodies, more than the damage explains".formatted(lost.size()));
    }
    return found;
  }

  private Optional<Span> spanOf(Instant point) {

    return byManifest.entrySet().stream()
        .filter(manifest -> manifest.getKey().contains(millis(point)))
        .map(Map.Entry::getValue)
        .reduce((one, other) ->
            new Span(Math.min(one.first, other.first), Math.max(one.last, other.last)));
  }

  private static List<Version> foreign(List<Version> restored, List<State> allowed, String name) {
    return restored.stream()
        .filter(version -> allowed.stream().noneMatch(state -> state.of(name).contains(version)))
        .toList();
  }

  private static List<Version> missing(List<Version> restored, List<State> allowed, String name) {
    return allowed.getFirst().of(name).stream()
        .filter(version -> !identities(restored).contains(version.identity))
        .filter(version ->
            allowed.stream()
                .allMatch(state -> identities(state.of(name)).contains(version.identity)))
        .toList();
  }

  private static boolean hasSameOrder(List<Version> one, List<Version> other) {
    return identities(one).stream()
        .filter(identities(other)::contains)
        .toList()
        .equals(identities(other).stream().filter(identities(one)::contains).toList());
  }

  private static List<String> identities(List<Version> versions) {
    return versions.stream().map(Version::identity).toList();
  }
}
