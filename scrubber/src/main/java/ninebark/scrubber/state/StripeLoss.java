package ninebark.scrubber.state;

import java.time.Instant;
import java.util.Optional;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.ShardKey;

/**
 * The shards that a stripe is known to have lost.
 *
 * @param unreadable shards that are missing or damaged
 * @param wrong shards that pass their checksums and contradict the others of the stripe
 * @param since when the first of them was reported
 */
public record StripeLoss(StripeKey stripe, ShardSet unreadable, ShardSet wrong, Instant since) {
  public StripeLoss {
    if (unreadable.isEmpty() && wrong.isEmpty()) {
      throw new IllegalArgumentException(
          "stripe " + stripe + ": found no lost shard, expected at least one");
    }
  }

  public static StripeLoss of(ShardKey shard, Instant since) {
    return new StripeLoss(StripeKey.of(shard), ShardSet.of(shard.shard()), ShardSet.EMPTY, since);
  }

  /** Returns all shards that need repair. */
  public ShardSet shards() {
    return unreadable.plus(wrong);
  }

  /** Returns what is left to repair once these shards are intact, empty if nothing is. */
  public Optional<StripeLoss> without(ShardSet whole) {
    var stillGone = unreadable.minus(whole);
    var stillWrong = wrong.minus(whole);
    return stillGone.isEmpty() && stillWrong.isEmpty()
        ? Optional.empty()
        : Optional.of(new StripeLoss(stripe, stillGone, stillWrong, since));
  }

  /** Returns the sum of both losses of a stripe, with the earlier time. */
  public StripeLoss and(StripeLoss other) {
    if (!stripe.equals(other.stripe)) {
      throw new IllegalArgumentException(stripe + " is not " + other.stripe);
    }
    return new StripeLoss(
        stripe,
        unreadable.plus(other.unreadable),
        wrong.plus(other.wrong),
        since.isBefore(other.since) ? since : other.since);
  }
}
