package ninebark.metadata.lifecycle;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The transitions that match one version, in the order of their times. Pure.
 *
 * <p>Invariant: a version only moves forward in its schedule, so no rules move it in circles.
 */
final class TransitionSchedule {
  record Step(Instant at, String rule, DueAction.Action.Transition action) {
    String target() {
      return action.storageClass();
    }
  }

  /** The coldest of simultaneous steps applies, and then the first in the document. */
  private static final Comparator<Step> ORDER =
      Comparator.comparing(Step::at).thenComparingInt(step -> -ClassOrder.rank(step.target()));

  private TransitionSchedule() {}

  /** Returns the last step that is due, or else the next one. */
  static Optional<DueAction> next(
      List<Step> matching, String current, ClassOrder classes, Instant now) {
    Optional<Step> next = Optional.empty();
    for (var step : steps(matching, current, classes)) {
      boolean isDue = !step.at.isAfter(now);
      // Versions begin in STANDARD, so that class does not show that they passed the earlier steps.
      if (step.target().equals(current) && (isDue || !current.equals(ClassOrder.STANDARD))) {
        next = Optional.empty();
      } else if (ClassOrder.allows(current, step.target()) && (isDue || next.isEmpty())) {
        next = Optional.of(step);
      }
    }
    return next.map(step -> new DueAction(step.at, step.rule, step.action));
  }

  private static List<Step> steps(List<Step> matching, String current, ClassOrder classes) {
    var steps = new ArrayList<Step>();
    for (var step : matching.stream().sorted(ORDER).toList()) {
      boolean exists = classes.available().contains(step.target()) || step.target().equals(current);
      if (exists && (steps.isEmpty() || follows(step, steps.getLast()))) {
        steps.add(step);
      }
    }
    return steps;
  }

  private static boolean follows(Step step, Step previous) {
    return step.at.isAfter(previous.at) && ClassOrder.allows(previous.target(), step.target());
  }
}
