package ninebark.metadata;

import java.util.Optional;

/**
 * The range of a partition as its own log knows it. So no other partition needs to agree when a
 * request is accepted or refused.
 *
 * @param own empty for the root partition, which also has the root state
 * @param next the partition with the keys behind this range; empty for the last one
 * @param hasEnded true if the partition before it has its keys, or gets them
 */
public record PartitionBounds(Optional<Partition> own, Optional<Partition> next, boolean hasEnded) {
  /** The bounds of a keyspace that was never split. */
  public static final PartitionBounds ALL = new PartitionBounds(Optional.empty(), Optional.empty());

  public PartitionBounds(Optional<Partition> own, Optional<Partition> next) {
    this(own, next, false);
  }

  /**
   * Returns the partition to ask for a key that this partition does not have; empty if it is
   * before.
   */
  public Optional<Partition> referral() {
    return hasEnded ? Optional.empty() : next;
  }

  /** Returns the number of the partition; 0 for the first. */
  public long number() {
    return own.map(Partition::number).orElse(0L);
  }

  /** Returns true if the partition may have keys of a bucket. */
  public boolean has(BucketId bucket) {
    return own.filter(first -> first.from().bucket().value() > bucket.value()).isEmpty()
        && next.filter(behind -> behind.from().bucket().value() < bucket.value()).isEmpty();
  }

  public boolean contains(KeyPosition position) {
    return !hasEnded
        && own.map(Partition::from).filter(from -> position.compareTo(from) < 0).isEmpty()
        && next.map(Partition::from).filter(from -> position.compareTo(from) >= 0).isEmpty();
  }
}
