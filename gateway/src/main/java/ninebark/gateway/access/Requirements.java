package ninebark.gateway.access;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.gateway.access.Authorizer.AccessRequest;
import ninebark.gateway.access.policy.Assumption;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.http.RequestBudget;

/**
 * The requirements for a request that is known only in part. The code that decides requests is run
 * with each combination of answers to the conditions that it meets, so both always agree. Pure.
 *
 * @param alternatives each suffices, and consists of conditions that must all hold; none if the
 *     request is always denied, an empty one if it is always allowed
 * @param isComplete false if there are too many combinations; the alternatives then name all
 *     conditions that were met
 */
public record Requirements(List<List<String>> alternatives, boolean isComplete) {
  /** Those of a request that is always denied. */
  public static final Requirements NEVER = new Requirements(List.of(), true);

  /** Enough for seven independent conditions. */
  private static final int MAX_RUNS = 256;

  public Requirements {
    alternatives = alternatives.stream().map(List::copyOf).toList();
  }

  /** Determines the requirements for a request with unknown values of condition keys. */
  public static Requirements of(AccessRequest request) {
    return of(request, Requirements::simplified);
  }

  /** Returns true if no values allow a request. That is much cheaper than naming the values. */
  public static boolean isNeverAllowed(AccessRequest request) {
    return of(request, allowed -> allowed.stream().limit(1).toList()).isNever();
  }

  private static Requirements of(
      AccessRequest request,
      Function<List<Map<Assumption, Boolean>>, Collection<Map<Assumption, Boolean>>> simplify) {
    var allowed = new ArrayList<Map<Assumption, Boolean>>();
    var met = new LinkedHashSet<Assumption>();
    var pending = new ArrayDeque<List<Boolean>>();
    pending.add(List.of());
    for (int runs = 0; !pending.isEmpty(); runs++) {
      if (runs == MAX_RUNS) {
        var texts = met.stream().map(Assumption::ifTrue).toList();
        return new Requirements(List.of(texts), false);
      }
      var answers = pending.pop();
      var run = new Run(request.conditions(), answers);
      if (Authorizer.decide(request.with(run)) instanceof Authorizer.Decision.Allow) {
        allowed.add(run.assumed);
      }
      met.addAll(run.assumed.keySet());
      // The run has assumed that further conditions hold. Their opposites follow.
      var all = List.copyOf(run.assumed.values());
      for (int i = answers.size(); i < all.size(); i++) {
        var other = new ArrayList<>(all.subList(0, i));
        other.add(false);
        pending.push(other);
        RequestBudget.current().spend(i);
      }
    }
    return new Requirements(
        simplify.apply(allowed).stream()
            .map(each ->
                each.entrySet().stream()
                    .map(condition -> condition.getKey().text(condition.getValue()))
                    .toList())
            .toList(),
        true);
  }

  /** The values of one run. Threads: one. */
  private static final class Run implements ConditionValues {
    private final ConditionValues known;
    private final List<Boolean> answers;
    private final Map<Assumption, Boolean> assumed = new LinkedHashMap<>();

    Run(ConditionValues known, List<Boolean> answers) {
      this.known = known;
      this.answers = answers;
    }

    @Override
    public List<String> of(String key) {
      return known.of(key);
    }

    @Override
    public boolean isUnknown(String key) {
      return known.isUnknown(key);
    }

    @Override
    public boolean assume(Assumption assumption) {
      return assumed.computeIfAbsent(
          assumption, _ -> assumed.size() >= answers.size() || answers.get(assumed.size()));
    }
  }

  /**
   * Removes conditions that make no difference, and alternatives that include another alternative.
   */
  private static Set<Map<Assumption, Boolean>> simplified(List<Map<Assumption, Boolean>> allowed) {
    var all = new ArrayList<>(allowed);
    boolean changed = true;
    while (changed) {
      changed = false;
      for (int i = 0; i < all.size(); i++) {
        var alternative = all.get(i);
        // One at a time: each of two may make no difference only because the other condition is
        // there.
        var needless =
            alternative.keySet().stream()
                .filter(condition -> makesNoDifference(condition, alternative, all))
                .reduce((_, last) -> last);
        if (needless.isPresent()) {
          var shorter = new LinkedHashMap<>(alternative);
          shorter.remove(needless.get());
          all.set(i, shorter);
          changed = true;
        }
      }
    }
    return all.stream()
        .filter(each ->
            all.stream()
                .noneMatch(
                    other -> !other.equals(each) && each.entrySet().containsAll(other.entrySet())))
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /** Returns true if another alternative suffices where this condition is the opposite. */
  private static boolean makesNoDifference(
      Assumption condition,
      Map<Assumption, Boolean> alternative,
      List<Map<Assumption, Boolean>> all) {
    RequestBudget.current().spend(10L * (alternative.size() + all.size()));
    var opposite = new HashMap<>(alternative);
    opposite.put(condition, !alternative.get(condition));
    return all.stream().anyMatch(other -> opposite.entrySet().containsAll(other.entrySet()));
  }

  public boolean isAlways() {
    return isComplete && alternatives.stream().anyMatch(List::isEmpty);
  }

  public boolean isNever() {
    return alternatives.isEmpty();
  }

  /** Returns the requirements in words; empty if there are none, or nothing suffices. */
  public String text() {
    if (isAlways() || isNever()) {
      return "";
    }
    return isComplete
        ? alternatives.stream()
            .map(each -> String.join(" and ", each))
            .collect(Collectors.joining("; or if "))
        : "it depends on many conditions: " + String.join("; ", alternatives.getFirst());
  }
}
