package ninebark.erasure.durability;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * A Markov chain whose state is the missing shards. The loss rate is {@code L = 1 / (mean time from
 * a complete stripe to an undecodable one)}. The solution needs no subtraction, so it is as
 * accurate for 40 nines as for two.
 *
 * <p>MDS codes use the birth-death recursion of {@link #meanTimesUp}. Other codes use the state
 * elimination of Grassmann, Taksar and Heyman over losses per family, with interchangeable families
 * lumped.
 */
public record ExactChain() implements Model {
  /** Maximum number of states. Elimination takes cubic time: about a second for this many. */
  static final int MAX_STATES = 1_200;

  @Override
  public Estimate estimate(StripeProcess process) {
    boolean queued = process.order() == AssumedRepairOrder.SERIAL;
    boolean memoryless = process.spread() instanceof RepairSpread.Exponential;
    // Serial repair in the chain assumes exponential repair times. For other distributions the
    // chain assumes parallel repair, where only the mean matters, and the result is multiplied by
    // the moment ratio.
    boolean chainQueues = queued && memoryless;
    double loss = 0;
    for (var stratum : process.strata()) {
      loss += stratum.share() / meanTimeToLoss(process.redundancy(), stratum, chainQueues);
    }
    if (queued && !memoryless) {
      loss *= process.spread().momentRatio(process.redundancy().tolerance());
      return new Estimate(
          loss, "exact chain times E[T^m]/E[T]^m for one repair at a time (leading order)");
    }
    return new Estimate(loss, "exact Markov chain");
  }

  @Override
  public String method() {
    return "exact";
  }

  /**
   * Returns the exact chain, or the closed form if the code has so many groups that the chain would
   * be too large.
   */
  static Model orClosedForm(Redundancy redundancy) {
    return redundancy.families().size() == 1 || reachable(redundancy).size() <= MAX_STATES
        ? new ExactChain()
        : new ClosedForm();
  }

  private static double meanTimeToLoss(
      Redundancy redundancy, StripeProcess.Stratum stratum, boolean oneAtATime) {
    double l = stratum.lossPerYear();
    if (l == 0) {
      return Double.POSITIVE_INFINITY;
    }
    double repairs = 1 / stratum.repairYears();
    if (redundancy.families().size() == 1) {
      double years = 0;
      for (double up :
          meanTimesUp(redundancy.n(), redundancy.tolerance(), l, repairs, oneAtATime)) {
        years += up;
      }
      return Math.min(years, 1 / Estimate.LEAST_LOSS);
    }
    return eliminate(redundancy, l, repairs, oneAtATime);
  }

  /**
   * Returns {@code h_i} for i = 0..m: the mean years from {@code i} to {@code i+1} missing shards.
   */
  static double[] meanTimesUp(int n, int m, double l, double repairs, boolean oneAtATime) {
    var h = new double[m + 1];
    for (int i = 0; i <= m; i++) {
      double up = (n - i) * l;
      double down = oneAtATime ? Math.min(i, 1) * repairs : i * repairs;
      h[i] = 1 / up + (i == 0 ? 0 : down / up * h[i - 1]);
    }
    return h;
  }

  /** A change of state, and its rate. */
  record Transition(int from, int to, double perYear) {}

  /** The chain of a code. State 0 is the complete stripe, and {@code stateCount} the lost one. */
  record Transitions(int stateCount, List<Transition> all) {}

  static Transitions transitions(
      Redundancy redundancy, double l, double repairs, boolean oneAtATime) {
    var states = states(redundancy);
    var index = new HashMap<List<Integer>, Integer>();
    for (int s = 0; s < states.size(); s++) {
      index.put(states.get(s), s);
    }
    int count = states.size();
    var families = redundancy.families();
    var all = new ArrayList<Transition>();
    for (int s = 0; s < count; s++) {
      var state = states.get(s);
      int missing = state.stream().mapToInt(Integer::intValue).sum();
      for (int f = 0; f < families.size(); f++) {
        int here = state.get(f);
        if (here < families.get(f).size()) {
          double up = (families.get(f).size() - here) * l;
          var next = lumped(redundancy, state, f, +1);
          all.add(new Transition(s, redundancy.decodable(next) ? index.get(next) : count, up));
        }
        if (here > 0) {
          double down = oneAtATime ? repairs * here / missing : repairs * here;
          all.add(new Transition(s, index.get(lumped(redundancy, state, f, -1)), down));
        }
      }
    }
    return new Transitions(count, all);
  }

  private static double eliminate(
      Redundancy redundancy, double l, double repairs, boolean oneAtATime) {
    var chain = transitions(redundancy, l, repairs, oneAtATime);
    int count = chain.stateCount();
    var rate = new double[count][count];
    var lost = new double[count];
    for (var it : chain.all()) {
      if (it.to() == count) {
        lost[it.from()] += it.perYear();
      } else {
        rate[it.from()][it.to()] += it.perYear();
      }
    }
    // Mean time per visit of a state, in units of the inverse exit rate; initially one for each
    // state.
    var years = new double[count];
    Arrays.fill(years, 1);
    for (int s = count - 1; s > 0; s--) {
      double out = lost[s];
      for (int t = 0; t < s; t++) {
        out += rate[s][t];
      }
      for (int u = 0; u < s; u++) {
        double share = rate[u][s] / out;
        if (share == 0) {
          continue;
        }
        for (int t = 0; t < s; t++) {
          if (t != u) {
            rate[u][t] += share * rate[s][t];
          }
        }
        lost[u] += share * lost[s];
        years[u] += share * years[s];
      }
    }
    return years[0] / lost[0];
  }

  private static List<List<Integer>> states(Redundancy redundancy) {
    var states = reachable(redundancy);
    if (states.size() > MAX_STATES) {
      throw new IllegalArgumentException(
          "the exact chain of %s has more than %s states; use the closed form (--method closed)"
              .formatted(redundancy.label(), MAX_STATES));
    }
    return states;
  }

  /**
   * Returns all decodable combinations of losses per family, lumped. The complete stripe is first.
   * Stops soon after {@link #MAX_STATES}.
   */
  private static List<List<Integer>> reachable(Redundancy redundancy) {
    var seen = new LinkedHashSet<List<Integer>>();
    seen.add(redundancy.nothingLost());
    var queue = new ArrayDeque<>(seen);
    while (!queue.isEmpty() && seen.size() <= MAX_STATES) {
      var state = queue.removeFirst();
      for (int f = 0; f < redundancy.families().size(); f++) {
        if (state.get(f) < redundancy.families().get(f).size()) {
          var next = lumped(redundancy, state, f, +1);
          if (redundancy.decodable(next) && seen.add(next)) {
            queue.addLast(next);
          }
        }
      }
    }
    return new ArrayList<>(seen);
  }

  /**
   * Returns the state after one more loss or repair in a family, with interchangeable families
   * sorted.
   */
  private static List<Integer> lumped(
      Redundancy redundancy, List<Integer> state, int family, int change) {
    var next = new ArrayList<>(state);
    next.set(family, next.get(family) + change);
    var families = redundancy.families();
    for (int from = 0; from < families.size(); ) {
      int to = from + 1;
      while (to < families.size() && families.get(to).equals(families.get(from))) {
        to++;
      }
      next.subList(from, to).sort(Comparator.reverseOrder());
      from = to;
    }
    return List.copyOf(next);
  }
}
