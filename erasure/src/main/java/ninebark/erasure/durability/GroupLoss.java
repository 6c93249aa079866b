package ninebark.erasure.durability;

import java.util.OptionalInt;
import java.util.function.IntToDoubleFunction;

/**
 * Derives the loss of any stripe of a placement group from the loss of one given stripe.
 *
 * <p>A failed disk strikes all stripes of its group, but corruption and read errors strike single
 * shards, which are called <em>bad</em> here. So the losses of a stripe are divided by the number
 * of failed disks that take part in them. If disks alone are fatal, the group is lost as often as
 * the stripe. Otherwise, each time that so many disks are missing is one <em>occasion</em>, on
 * which every stripe has its own chance to be lost. With millions of stripes, nearly every occasion
 * without redundancy loses data, which is why a large RAID 5 fails during its rebuild.
 */
final class GroupLoss {
  private GroupLoss() {}

  /**
   * Returns how often per year a group loses data through disks and bad shards. All losses during
   * one rebuild count as one event. An event that strikes several of so many groups, because they
   * share drives, is divided among them.
   */
  static double perYear(
      StripeProcess process, Model model, double stripes, double groups, OptionalInt drives) {
    int n = process.redundancy().n();
    int t = process.redundancy().tolerance();
    // The probability that a group uses all of so many given drives.
    IntToDoubleFunction uses =
        disks ->
            drives.isEmpty()
                ? 0
                : Combinatorics.choose(n, disks) / Combinatorics.choose(drives.getAsInt(), disks);
    double ofFatalSet =
        shareOfEvent(
            uses.applyAsDouble(t + 1)
                * process.redundancy().fatalPatterns(process.redundancy().nothingLost(), t + 1)
                / Combinatorics.choose(n, t + 1),
            groups);
    double events = 0;
    for (var stratum : process.strata()) {
      double loss = model.estimate(process.only(stratum)).lossPerYear();
      if (loss == 0 || stratum.badWithin(0) == 0) {
        events += stratum.share() * loss * ofFatalSet;
        continue;
      }
      double failures = stratum.disks().perYear();
      double missing = stratum.failedWithin(0);
      // A fatal set consists of the shard that is lost last, and t that were unusable before.
      double lastIsDisk = failures / stratum.lossPerYear();
      double earlierIsDisk = missing / (missing + stratum.badWithin(0));
      IntToDoubleFunction lossWith =
          disks ->
              loss
                  * (lastIsDisk * Combinatorics.binomial(t, disks - 1, earlierIsDisk)
                      + (1 - lastIsDisk) * Combinatorics.binomial(t, disks, earlierIsDisk));
      double ofGroup =
          stripes * lossWith.applyAsDouble(0) + lossWith.applyAsDouble(t + 1) * ofFatalSet;
      for (int disks = 1; disks <= t; disks++) {
        double occasions =
            n * failures * Combinatorics.binomial(n - 1, disks - 1, missing / (1 + missing));
        if (process.order() == AssumedRepairOrder.SERIAL) {
          occasions *= process.spread().momentRatio(disks - 1);
        }
        double own = ofAnyStripe(lossWith.applyAsDouble(disks), occasions, stripes);
        ofGroup +=
            own * shareOfEvent(uses.applyAsDouble(disks) * Math.min(1, own / occasions), groups);
      }
      events += stratum.share() * ofGroup;
    }
    return events;
  }

  /**
   * A group that has lost several shards at once, with an AZ or with many nodes, until its repair.
   *
   * @param alive the shards that are left
   * @param fatal the least number of them whose loss is fatal
   * @param bad the probability that one of them is bad
   * @param failedTogether the probability that so many given disks are missing at the same time
   */
  record Weakened(int alive, int fatal, double bad, IntToDoubleFunction failedTogether) {
    /** Returns the probability that a given set of {@code fatal} shards is lost. */
    double lossOfOneSet() {
      double loss = 0;
      for (int disks = 0; disks <= fatal; disks++) {
        loss += lossOfOneSetWith(disks);
      }
      return loss;
    }

    private double lossOfOneSetWith(int disks) {
      return Combinatorics.choose(fatal, disks)
          * Math.pow(bad, fatal - disks)
          * failedTogether.applyAsDouble(disks);
    }

    /** Returns the probability that the group loses data, from that for one of its stripes. */
    double lossOfAny(double lossOfOne, double stripes) {
      double all = lossOfOneSet();
      if (all == 0) {
        return Combinatorics.atLeastOnce(lossOfOne, bad == 0 ? 1 : stripes);
      }
      double loss = lossOfOneSetWith(fatal) / all * lossOfOne;
      for (int disks = 0; disks < fatal; disks++) {
        double occasions =
            Math.min(1, Combinatorics.choose(alive, disks) * failedTogether.applyAsDouble(disks));
        loss += ofAnyStripe(lossOfOneSetWith(disks) / all * lossOfOne, occasions, stripes);
      }
      return Math.min(1, loss);
    }
  }

  /** Returns the events per struck group, if an occasion strikes each group with this chance. */
  private static double shareOfEvent(double chance, double groups) {
    return chance > 0 ? Combinatorics.atLeastOnce(chance, groups) / (chance * groups) : 1;
  }

  private static double ofAnyStripe(double lossOfOne, double occasions, double stripes) {
    double chance = Math.min(1, lossOfOne / occasions);
    return lossOfOne * (chance > 0 ? Combinatorics.atLeastOnce(chance, stripes) / chance : stripes);
  }
}
