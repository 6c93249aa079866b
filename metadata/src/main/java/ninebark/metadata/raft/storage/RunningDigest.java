package ninebark.metadata.raft.storage;

import com.dynatrace.hash4j.hashing.Hashing;
import java.util.Optional;
import ninebark.metadata.Upgrade;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.Draft;

/**
 * The digest of all changes that a replica has applied since the log has reached {@link
 * Upgrade#OLDEST_LEVEL}. Each entry's digest includes the previous one, so replicas that differed
 * once differ at each later entry. The newest digest is a row, and those of the last entries stay
 * in memory for {@code DivergenceCheck}.
 *
 * <p>Threads: the updater's adds; any may read.
 */
public final class RunningDigest {
  /** More entries than a group applies in the second between a sample and its comparison. */
  private static final int KEPT_COUNT = 4096;

  private final long[] digests = new long[KEPT_COUNT];
  private long lastIndex;
  private int count;

  /** Reads the rows at the start, and after a snapshot has replaced them. */
  public synchronized void load(Rows rows, long index) {
    count = 0;
    rows.number(Family.SYSTEM, RowKeys.DIGEST).ifPresent(digest -> keep(index, digest));
  }

  /** Adds the digest after the next entry to the changes of that entry. */
  public void add(long index, Draft changes) {
    var before = at(index - 1);
    if (before.isEmpty() && !isUpgraded(changes)) {
      return;
    }
    var hash = Hashing.xxh3_64().hashStream().putLong(before.orElse(0L));
    changes.forEach((family, key, value) -> {
      hash.putString(family.columnFamily()).putByteArray(key).putBoolean(value.isPresent());
      value.ifPresent(hash::putByteArray);
    });
    long digest = hash.getAsLong() >>> 1;
    changes.put(Family.SYSTEM, RowKeys.DIGEST, NumbersRow.encode(RowKeys.DIGEST, digest));
    keep(index, digest);
  }

  /**
   * A partition that is older than the upgrade does not know the level, but gets the store's time.
   */
  private static boolean isUpgraded(Rows rows) {
    return rows.number(Family.SYSTEM, RowKeys.LEVEL).orElse(0L) >= Upgrade.OLDEST_LEVEL
        || rows.get(Family.SYSTEM, RowKeys.TIME).isPresent();
  }

  private synchronized void keep(long index, long digest) {
    digests[Math.floorMod(index, KEPT_COUNT)] = digest;
    lastIndex = index;
    count = Math.min(count + 1, KEPT_COUNT);
  }

  /** Returns the digest after an entry; empty if that entry is not applied yet, or is too old. */
  public synchronized Optional<Long> at(long index) {
    return index <= lastIndex && index > lastIndex - count
        ? Optional.of(digests[Math.floorMod(index, KEPT_COUNT)])
        : Optional.empty();
  }
}
