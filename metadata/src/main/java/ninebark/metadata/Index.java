package ninebark.metadata;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.background.Activity;

/**
 * The replicated index: submits commands and executes linearizable queries.
 *
 * <p>Threads: safe for any number; calls block (made for virtual threads).
 */
public interface Index {
  /**
   * Submits one command and waits until it is durable and applied.
   *
   * @throws IOException if the outcome is unknown, or the index cannot accept the command now
   */
  <R extends Reply> R submit(Command<R> command) throws IOException;

  /** Submits several commands; each is applied separately, in this order. */
  <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands) throws IOException;

  <R> R query(Query<R> query) throws IOException;

  /**
   * Returns the partitions, for background work on the rows of each one alone. What several of them
   * have, like the buckets, is used through this index.
   */
  default List<Index> partitions() throws IOException {
    return List.of(this);
  }

  /**
   * Finishes renames between partitions that a gateway began before this moment and left
   * unfinished, because it ended.
   */
  default void finishTransfers(long beforeMillis) throws IOException {}

  /** Returns the activity of this process, which learns of each change of the index. */
  default Activity activity() {
    return Activity.constant();
  }

  /** Returns the bucket with this name; empty also if no bucket can have it. */
  default Optional<Bucket> findBucket(String name) throws IOException {
    return BucketName.isLegal(name)
        ? query(new Query.FindBucket(new BucketName(name)))
        : Optional.empty();
  }

  /** Returns the state of the upgrade to this release. */
  default Upgrade upgrade() throws IOException {
    return new Upgrade(Upgrade.OLDEST_LEVEL, Upgrade.OLDEST_LEVEL, Optional.empty());
  }

  /**
   * Uses all features of this release from now on, unless a replica lacks them. Older releases can
   * no longer return then.
   *
   * @return the state afterwards
   */
  default Upgrade finishUpgrade() throws IOException {
    return upgrade();
  }

  /** Returns the reason why the index cannot store more data; empty if there is space. */
  default Optional<String> fullReason() {
    return Optional.empty();
  }
}
