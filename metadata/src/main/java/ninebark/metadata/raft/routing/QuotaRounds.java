package ninebark.metadata.raft.routing;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntSupplier;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Reply;
import ninebark.metadata.raft.client.PartitionClient;

/**
 * Gives a partition a larger share of a quota, from what the others do not use.
 *
 * <p>Threads: safe. One at a time, because others would take the share away again.
 */
final class QuotaRounds {
  /** Rounds for one write, while other gateways take the last of a quota for theirs. */
  private static final int MAX_ATTEMPTS = 20;

  private final ReentrantLock lock = new ReentrantLock();

  /** The last share that this process has given each partition. Guarded by the lock. */
  private final Map<PartitionClient, Grant> lastGrants = new WeakHashMap<>();

  private final AtomicLong grantCount = new AtomicLong();

  private record Grant(Quota.Holder holder, long number) {}

  /** A quota as all partitions must know it. */
  private record Limited(
      Quota.Holder holder, Quota quota, Command<?> update, List<PartitionClient> partitions) {}

  /** Returns the number of grants so far. */
  long grantCount() {
    return grantCount.get();
  }

  /**
   * @param knownGrants {@link #grantCount} when the write was sent
   * @param attempts returns the number of this round for the same write, from 1
   * @return the excess, if all partitions together have no room for the write. Otherwise it must be
   *     sent again
   */
  Optional<Quota.Excess> deal(
      PartitionedIndex index,
      PartitionClient needy,
      Reply.ShareExceeded refused,
      long knownGrants,
      IntSupplier attempts)
      throws IOException {
    lock.lock();
    try {
      var last = lastGrants.get(needy);
      if (last != null && last.number > knownGrants && last.holder.equals(refused.holder())) {
        // The round of another write has served this write, too. More would leave others nothing.
        return Optional.empty();
      }
      int attempt = attempts.getAsInt();
      if (attempt > MAX_ATTEMPTS) {
        throw new IOException("other writes take all that is left of a quota; try again");
      }
      var limited = limited(index, refused.holder());
      if (limited.isEmpty()) {
        return Optional.empty();
      }
      var excess = deal(limited.get(), needy, refused.more(), attempt == 1);
      if (refused.holder() instanceof Quota.Holder.OfBucket(var id) && !index.confirmCopies(id)) {
        return Optional.empty();
      }
      if (excess.isEmpty()) {
        lastGrants.put(needy, new Grant(refused.holder(), grantCount.incrementAndGet()));
      }
      return excess;
    } finally {
      lock.unlock();
    }
  }

  /** Returns the quota as it is now; empty if its bucket does not exist any more. */
  private static Optional<Limited> limited(PartitionedIndex index, Quota.Holder holder)
      throws IOException {
    return switch (holder) {
      case Quota.Holder.OfBucket(var id) -> {
        var partitions = new ArrayList<>(index.allPartitions().subList(0, 1));
        partitions.addAll(index.partitionsOf(id));
        var bucket = index.current(id);
        yield bucket.isEmpty()
            ? Optional.empty()
            : Optional.of(
                new Limited(holder, bucket.get().quota(), index.copyOf(id, bucket), partitions));
      }
      case Quota.Holder.OfAccount(var id) -> {
        var quota = index.query(new Query.MeasureAccount(id)).quota();
        yield Optional.of(
            new Limited(
                holder, quota, new Command.SetAccountQuota(id, quota), index.allPartitions()));
      }
    };
  }

  private static Optional<Quota.Excess> deal(
      Limited limited, PartitionClient needy, Query.Count more, boolean leavesHalf)
      throws IOException {
    long round = 0;
    var used = new Query.Count(0, 0);
    var kept = new Query.Count(0, 0);
    var own = new Query.Count(0, 0);
    for (var partition : limited.partitions()) {
      if (round > 0) {
        var _ = partition.submitHere(List.of(limited.update()));
      }
      var collect = new Command.CollectShare(limited.holder(), limited.quota(), round, leavesHalf);
      if (!(partition.submitHere(List.of(collect)).getFirst()
          instanceof Reply.CollectShare.Collected collected)) {
        // The quota has changed, or another gateway began a later round.
        return Optional.empty();
      }
      round = collected.round();
      used = used.plus(collected.use());
      kept = kept.plus(collected.limit());
      if (partition.equals(needy)) {
        own = collected.limit();
      }
    }
    var scope =
        limited.holder() instanceof Quota.Holder.OfBucket
            ? Quota.Scope.BUCKET
            : Quota.Scope.ACCOUNT;
    var excess = limited.quota().excess(scope, used, used.plus(more));
    if (excess.isPresent()) {
      return excess;
    }
    var quota =
        new Query.Count(limited.quota().objects().orElse(0L), limited.quota().bytes().orElse(0L));
    var share = own.plus(quota.minus(kept));
    var grant = new Command.GrantShare(limited.holder(), limited.quota(), round, share);
    var _ = needy.submitHere(List.of(grant));
    return Optional.empty();
  }
}
