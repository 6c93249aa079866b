package ninebark.metadata.state;

import java.util.List;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.storagenode.StripeId;

/**
 * The rows of {@link Command.RedateStripes}, which correct creation times that lie in the future.
 *
 * <p>Invariant: a stripe that is behind the GC watermark stays behind it. A correction only ever
 * makes a stripe older, and it is kept until the watermark has passed the time in the stripe's id.
 */
final class RedatedStripes {
  /** Maximum number of obsolete rows that are deleted each time the GC watermark advances. */
  private static final int DELETED_AT_ONCE = 1_000;

  private RedatedStripes() {}

  /** Returns the creation time that is compared with the GC watermark. */
  static long createdMillis(Rows rows, StripeId stripe) {
    return rows.number(Family.SYSTEM, RowKeys.redatedStripe(stripe)).orElse(stripe.createdMillis());
  }

  static List<StripeId> createdSince(Rows rows, Query.FindStripesCreatedSince query) {
    return query.stripes().stream()
        .filter(stripe -> createdMillis(rows, stripe) >= query.sinceMillis())
        .toList();
  }

  static void redate(Draft rows, Command.RedateStripes command) {
    for (var stripe : command.stripes()) {
      if (command.createdMillis() < createdMillis(rows, stripe)) {
        var key = RowKeys.redatedStripe(stripe);
        rows.put(Family.SYSTEM, key, NumbersRow.encode(key, command.createdMillis()));
      }
    }
  }

  /** Deletes corrections of stripes that are behind the GC watermark without them. */
  static void deleteBehind(Draft rows, long gcWatermark) {
    var from = RowKeys.redatedStripe(new StripeId(0, 0));
    var until = RowKeys.redatedStripe(new StripeId(gcWatermark, 0));
    rows.first(DELETED_AT_ONCE, Family.SYSTEM, from, until)
        .forEach(row -> rows.delete(Family.SYSTEM, row.key()));
  }
}
