package ninebark.scrubber.state;

import ninebark.erasure.Scheme;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeId;

/** The id of a stripe and its placement group. */
public record StripeKey(GroupId group, StripeId stripe) implements Comparable<StripeKey> {
  public static StripeKey of(ShardKey shard) {
    return new StripeKey(shard.group(), shard.stripe());
  }

  /** Returns a key that sorts behind all stripes of a group, and before those of the next. */
  public static StripeKey endOf(GroupId group) {
    return new StripeKey(group, new StripeId(-1, -1));
  }

  /** Returns a key that sorts behind all shards of this stripe, and before those of the next. */
  public ShardKey lastShard() {
    return shard(Scheme.MAX_SHARDS - 1);
  }

  public ShardKey shard(int index) {
    return new ShardKey(group, stripe, index);
  }

  @Override
  public int compareTo(StripeKey other) {
    int byGroup = Integer.compare(group.value(), other.group.value());
    return byGroup != 0 ? byGroup : stripe.compareTo(other.stripe);
  }

  @Override
  public String toString() {
    return group + "/" + stripe;
  }
}
