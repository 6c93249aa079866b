package ninebark.scrubber.state;

import java.time.Instant;
import java.util.Optional;
import ninebark.metadata.ReferencePosition;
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
    /**
     * The index, whose stripes are searched on the disks.
     *
     * @param from the first reference that is not checked yet
     */
    record InIndex(ReferencePosition from) implements Position {}

    /**
     * The ledger of the index, which lists the same stripes in the order of the disks.
     *
     * @param after the last stripe that was checked
     */
    record InLedger(StripeKey after) implements Position {}

    /**
     * A disk, whose shards are searched in the index.
     *
     * @param after the last shard that was checked
     * @param skipsOwnGroups true if the pass has read the ledger, and with it the shards of the
     *     groups that this disk belongs to
     */
    record OnDisk(DiskId disk, Optional<ShardKey> after, boolean skipsOwnGroups)
        implements Position {}

    record AtEnd() implements Position {}
  }

  public static CheckProgress first(Instant now) {
    return begin(1, now);
  }

  private static CheckProgress begin(int pass, Instant now) {
    return new CheckProgress(
        pass,
        now,
        Optional.empty(),
        new Position.InIndex(ReferencePosition.START),
        new CheckTally());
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
