package ninebark.scrubber.state;

import java.time.Instant;
import java.util.Optional;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.ShardKey;

/**
 * The progress of a pass of the consistency check.
 *
 * @param pass the number of the pass, from 1
 * @param ended the end of the pass, empty while it runs
 * @param position what is checked next
 */
public record CheckProgress(
    int pass, Instant began, Optional<Instant> ended, Position position, CheckTally tally) {

  /** A position in a pass: first the index, then each disk. */
  public sealed interface Position {
    record AtStart() implements Position {}

    /**
     * The ledger of the index, whose stripes are searched on the disks.
     *
     * @param after the last stripe that was checked
     */
    record InLedger(StripeKey after) implements Position {}

    /**
     * A disk, whose shards are searched in the index, except those of its own groups, which were
     * compared with the ledger.
     *
     * @param after the last shard that was checked
     */
    record OnDisk(DiskId disk, Optional<ShardKey> after) implements Position {}

    record AtEnd() implements Position {}
  }

  public static CheckProgress first(Instant now) {
    return begin(1, now);
  }

  private static CheckProgress begin(int pass, Instant now) {
    return new CheckProgress(pass, now, Optional.empty(), new Position.AtStart(), new CheckTally());
  }

  public CheckProgress next(Instant now) {
    return begin(pass + 1, now);
  }

  /** Returns the progress after a step that counted {@code more}. */
  public CheckProgress advance(Position next, CheckTally more) {
    return new CheckProgress(pass, began, ended, next, tally.plus(more));
  }

  public CheckProgress end(Instant now) {
    return new CheckProgress(pass, began, Optional.of(now), new Position.AtEnd(), tally);
  }

  public boolean isDone() {
    return ended.isPresent();
  }
}
