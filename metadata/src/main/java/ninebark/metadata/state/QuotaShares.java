package ninebark.metadata.state;

import java.util.List;
import java.util.Optional;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Reply;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * The shares of quotas that this partition may use, while there are several.
 *
 * <p>A share is a limit of what this partition counts. Without one, nothing may be added. To get
 * more, a gateway first {@linkplain Command.CollectShare collects} what the partitions do not use,
 * and then {@linkplain Command.GrantShare grants} it to one. Each such round has a number, and a
 * partition ignores older rounds. So the sum of all shares never exceeds the quota.
 */
final class QuotaShares {
  /** A share that allows no addition, also not after a deletion, which may free it for others. */
  private static final long NONE = Long.MIN_VALUE / 2;

  private static final Query.Count NOTHING = new Query.Count(NONE, NONE);

  private QuotaShares() {}

  private record Share(long round, Query.Count limit) {}

  private static Optional<Share> read(Rows rows, byte[] key) {
    return rows.get(Family.COUNTERS, key)
        .map(row -> NumbersRow.decode(key, row, 3))
        .map(numbers -> new Share(numbers[0], new Query.Count(numbers[1], numbers[2])));
  }

  private static void write(Draft rows, byte[] key, long round, Query.Count limit) {
    rows.put(Family.COUNTERS, key, NumbersRow.encode(key, round, limit.objects(), limit.bytes()));
  }

  /** Returns the response to a write that leads to this use, if the share does not allow it. */
  static Optional<Reply> refusal(
      Rows rows, Quota.Holder holder, Quota quota, Query.Count before, Query.Count after) {
    if (quota.equals(Quota.NONE)) {
      return Optional.empty();
    }
    var limit = read(rows, RowKeys.quotaShare(holder)).map(Share::limit).orElse(NOTHING);
    boolean isAllowed =
        (quota.bytes().isEmpty() || isAllowed(limit.bytes(), before.bytes(), after.bytes()))
            && (quota.objects().isEmpty()
                || isAllowed(limit.objects(), before.objects(), after.objects()));
    return isAllowed
        ? Optional.empty()
        : Optional.of(new Reply.ShareExceeded(holder, after.minus(before)));
  }

  /** Returns the quota whose share has no room for so much more. Other partitions may have it. */
  static Optional<Quota.Excess> excess(Batch batch, Bucket bucket, Query.Count more) {
    var account = new Quota.Holder.OfAccount(bucket.owner());
    return excess(
            batch, Quota.Scope.BUCKET, new Quota.Holder.OfBucket(bucket.id()), bucket.quota(), more)
        .or(() ->
            excess(
                batch, Quota.Scope.ACCOUNT, account, batch.account(bucket.owner()).quota(), more));
  }

  private static Optional<Quota.Excess> excess(
      Batch batch, Quota.Scope scope, Quota.Holder holder, Quota quota, Query.Count more) {
    var before = batch.use(holder);
    var after = before.plus(more);
    return refusal(batch.rows(), holder, quota, before, after)
        .map(_ -> new Quota.Excess(scope, quota, before, after));
  }

  private static boolean isAllowed(long limit, long before, long after) {
    return after <= before || after <= limit;
  }

  static Reply.CollectShare collect(Batch batch, Command.CollectShare collect) {
    var rows = batch.rows();
    var key = RowKeys.quotaShare(collect.holder());
    var known = read(rows, key);
    long round = collect.round() == 0 ? batch.nextContent() : collect.round();
    if (!isCurrent(batch, collect.holder(), collect.quota())
        || known.filter(share -> share.round() > round).isPresent()) {
      return new Reply.CollectShare.Outdated();
    }
    var use = batch.use(collect.holder());
    var limit = known.map(Share::limit).orElse(NOTHING);
    var kept =
        new Query.Count(
            kept(use.objects(), limit.objects(), collect.leavesHalf()),
            kept(use.bytes(), limit.bytes(), collect.leavesHalf()));
    write(rows, key, round, kept);
    return new Reply.CollectShare.Collected(
        round,
        use,
        new Query.Count(
            Math.max(use.objects(), kept.objects()), Math.max(use.bytes(), kept.bytes())));
  }

  private static long kept(long use, long limit, boolean leavesHalf) {
    return leavesHalf && limit > use ? use + (limit - use) / 2 : NONE;
  }

  /** Raises a share, unless another round has begun or the quota has changed. */
  static void grant(Batch batch, Command.GrantShare grant) {
    var key = RowKeys.quotaShare(grant.holder());
    if (isCurrent(batch, grant.holder(), grant.quota())
        && read(batch.rows(), key).filter(share -> share.round() == grant.round()).isPresent()) {
      write(batch.rows(), key, grant.round(), grant.limit());
    }
  }

  private static boolean isCurrent(Batch batch, Quota.Holder holder, Quota quota) {
    return switch (holder) {
      case Quota.Holder.OfBucket(var id) ->
          batch.bucket(id).filter(bucket -> bucket.quota().equals(quota)).isPresent();
      case Quota.Holder.OfAccount(var id) -> batch.account(id).quota().equals(quota);
    };
  }

  /**
   * Lowers the shares by what a renamed object had here, because it needs the same in another
   * partition.
   */
  static void move(Batch after, Bucket bucket, Batch before) {
    for (var holder :
        List.of(
            new Quota.Holder.OfBucket(bucket.id()), new Quota.Holder.OfAccount(bucket.owner()))) {
      lower(after.rows(), holder, before.use(holder).minus(after.use(holder)));
    }
  }

  /**
   * Lowers the share of an account that has one bucket less. What the partitions count of a deleted
   * bucket is 0 in total, but not in each of them, and must not give any of them room.
   */
  static void lower(Draft rows, Quota.Holder holder, Query.Count by) {
    var key = RowKeys.quotaShare(holder);
    read(rows, key).ifPresent(share -> write(rows, key, share.round(), lowered(share.limit(), by)));
  }

  private static Query.Count lowered(Query.Count limit, Query.Count by) {
    return new Query.Count(
        limit.objects() == NONE ? NONE : limit.objects() - by.objects(),
        limit.bytes() == NONE ? NONE : limit.bytes() - by.bytes());
  }

  /** Takes all shares away, and the grants of running rounds, because the use has changed. */
  static void revokeAll(Draft rows) {
    for (var row : rows.all(Family.COUNTERS, RowKeys.quotaShares())) {
      write(rows, row.key(), read(rows, row.key()).orElseThrow().round() + 1, NOTHING);
    }
  }

  /** Ends the share of a quota that has changed. */
  static void end(Draft rows, Quota.Holder holder) {
    rows.delete(Family.COUNTERS, RowKeys.quotaShare(holder));
  }
}
