package ninebark.metadata.state;

import java.util.ArrayList;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.IdentityRow;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * The rows of users, groups, roles and policies. Gateways keep a copy of all identities. Each
 * identity has a second row, and these rows are in the order of the changes, so that gateways read
 * only what is new. The rows of deleted identities stay, so that no gateway misses a deletion.
 */
public final class IdentityRows {
  private IdentityRows() {}

  static Reply.ChangeIdentities change(Draft rows, Command.ChangeIdentities change) {
    long epoch = epochOf(rows);
    if (change.expectedEpoch() != epoch) {
      return new Reply.ChangeIdentities.StaleEpoch(epoch);
    }
    long next = epoch + 1;
    change
        .documents()
        .forEach((name, document) -> {
          var key = RowKeys.identity(name);
          rows.get(Family.BUCKETS, key)
              .ifPresent(row -> {
                long last = IdentityRow.decode(key, row).epoch();
                rows.delete(Family.BUCKETS, RowKeys.identityChange(last, name));
              });
          rows.put(Family.BUCKETS, key, IdentityRow.encode(key, new IdentityRow(next, document)));
          var byEpoch = RowKeys.identityChange(next, name);
          rows.put(Family.BUCKETS, byEpoch, NumbersRow.encode(byEpoch));
        });
    rows.put(
        Family.BUCKETS, RowKeys.IDENTITY_EPOCH, NumbersRow.encode(RowKeys.IDENTITY_EPOCH, next));
    return new Reply.ChangeIdentities.Changed(next);
  }

  /** Returns the epoch of the last change; 0 if there was none. */
  public static long epochOf(Rows rows) {
    return rows.get(Family.BUCKETS, RowKeys.IDENTITY_EPOCH)
        .map(value -> NumbersRow.decode(RowKeys.IDENTITY_EPOCH, value, 1)[0])
        .orElse(0L);
  }

  /**
   * Returns the identities that changed after an epoch. All changes of one epoch are returned
   * together, so that a reader can continue after the last one.
   */
  static Query.IdentityChanges changesAfter(Rows rows, long afterEpoch, int limit) {
    var changes = new ArrayList<Query.IdentityChange>();
    try (var walk =
        rows.scan(
            Family.BUCKETS,
            RowKeys.identityChange(afterEpoch + 1, ""),
            RowKeys.identityChange(Long.MAX_VALUE, ""))) {
      for (; walk.isValid(); walk.next()) {
        var name = RowKeys.changedIdentityOf(walk.row().key());
        var key = RowKeys.identity(name);
        var identity = IdentityRow.decode(key, rows.get(Family.BUCKETS, key).orElseThrow());
        boolean isFull = changes.size() >= limit || (!changes.isEmpty() && rows.budget().isSpent());
        if (isFull && identity.epoch() != changes.getLast().epoch()) {
          return new Query.IdentityChanges(changes, true);
        }
        changes.add(new Query.IdentityChange(name, identity.epoch(), identity.document()));
      }
    }
    return new Query.IdentityChanges(changes, false);
  }
}
