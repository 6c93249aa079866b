package ninebark.deploy.failing;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.failing.Fault.Errno;
import ninebark.deploy.failing.Fault.Extent;
import ninebark.deploy.failing.Fault.Layout;
import ninebark.deploy.failing.Fault.Phase;

/**
 * Chooses the faults of a sweep, and divides them among scenarios. Most of the cost of a scenario
 * lies in its starts, so the faults of later phases share the scenarios that the faults of the
 * first start need.
 */
final class Plan {
  /** A longer scenario would be hard to replay, and would keep the sweep waiting at its end. */
  private static final int MAX_FAULTS_PER_SCENARIO = 8;

  private Plan() {}

  /**
   * Returns one fault for each {@linkplain Fault#subject subject} among the recorded operations.
   * Chance chooses its error and its extent, and its layout if several have the subject.
   */
  static List<Fault> faults(List<Fault> recorded, Random random) {
    var candidates = new ArrayList<>(recorded);
    Collections.shuffle(candidates, random);
    candidates.sort(Comparator.comparing(Fault::phase));
    var subjects = new HashSet<String>();
    var faults = new ArrayList<Fault>();
    for (var one : candidates) {
      if (subjects.add(one.subject())) {
        var errors = Stream.of(Errno.values()).filter(errno -> errno.hits(one.kind())).toList();
        var errno = errors.get(random.nextInt(errors.size()));
        var extent = Extent.values()[random.nextInt(Extent.values().length)];
        faults.add(new Fault(one.layout(), one.phase(), errno, extent, one.kind()));
      }
    }
    return faults;
  }

  /**
   * Moves a fault that has missed its operation to the last other phase or layout that has had it.
   * Background work may have fallen into the first by chance.
   */
  static Fault elsewhere(Fault missed, List<Fault> recorded) {
    return recorded.reversed().stream()
        .filter(one -> one.subject().equals(missed.subject()))
        .map(one ->
            new Fault(one.layout(), one.phase(), missed.errno(), missed.extent(), one.kind()))
        .filter(one -> !one.equals(missed))
        .findFirst()
        .orElse(missed);
  }

  /** Deals the faults out like cards, and returns each scenario as its faults joined by a plus. */
  static List<String> scenarios(List<Fault> faults) {
    var scenarios = new ArrayList<String>();
    for (var layout : Layout.values()) {
      var deck =
          faults.stream()
              .filter(fault -> fault.layout() == layout)
              .sorted(Comparator.comparing(Fault::phase))
              .toList();
      int count =
          Stream.of(Phase.FIRST_START, Phase.NEW_KEY, Phase.REPLACEMENT)
              .mapToInt(once -> (int) deck.stream().filter(fault -> fault.phase() == once).count())
              .reduce(Math.ceilDiv(deck.size(), MAX_FAULTS_PER_SCENARIO), Math::max);
      for (int scenario = 0; scenario < count; scenario++) {
        scenarios.add(
            IntStream.iterate(scenario, at -> at < deck.size(), at -> at + count)
                .mapToObj(at -> deck.get(at).toString())
                .collect(Collectors.joining("+")));
      }
    }
    return scenarios;
  }
}
