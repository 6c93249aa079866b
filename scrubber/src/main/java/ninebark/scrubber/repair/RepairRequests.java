package ninebark.scrubber.repair;

import java.util.List;
import java.util.Map;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;

/** Takes stripes that need repair, from all that search for them. Threads: safe. */
public interface RepairRequests {
  /** Adds a stripe with missing shards to the repair queue; does not wait. */
  void report(StripeLoss loss);

  /** Adds stripes of a rebuild, which are repaired in batches; does not wait. */
  default void reportListed(Map<StripeLoss, ListedStripe> losses) {
    losses.keySet().forEach(this::report);
  }

  /**
   * Adds a stripe with damaged shards that their disks still list, which are also saved in the
   * index until they are repaired.
   */
  void reportDamage(StripeLoss loss);

  /** Returns true if the repair queue has room; a search for many losses waits until it has. */
  boolean hasRoom();

  /** Returns the stripes that are not repaired yet, including those that are beyond repair. */
  List<StripeLoss> losses();

  /** Returns the shards of a stripe whose repair is waiting or running. It asks no disk. */
  ShardSet pendingShards(StripeKey stripe);

  /** Returns true while a stripe without remaining redundancy is repaired: all reading waits. */
  boolean isUrgent();

  /** Returns how many reports were dropped since the start because the queue was full. */
  long droppedCount();
}
