package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.WorkBudget;
import org.junit.jupiter.api.Test;

/** Log entries with a command that changes the range of their partition. */
class RangeChangeTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final BucketId BUCKET = new BucketId(1);
  private static final Command<?> TRIM = new Command.TrimPartition(1_000);
  private static final Command.SplitPartition SPLIT =
      new Command.SplitPartition(
          new KeyPosition(BUCKET, new ObjectKey("m")),
          new UUID(4, 4),
          List.of(new Partition.Replica("server", "host", 1, "az")));

  private long sequence;

  private MemoryRows storeOfLevel(int featureLevel) {
    var rows = new MemoryRows(featureLevel);
    apply(rows, new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1"));
    return rows;
  }

  /** Applies one entry, and returns the number of its commands that were not deferred. */
  private long apply(MemoryRows rows, Command<?>... commands) {
    var envelope = new EntryFormat.Envelope(new UUID(3, 3), ++sequence, sequence - 1, 1_000);
    var outcome =
        (IndexStateMachine.Outcome.Evaluated)
            MemoryIndex.evaluateStrictly(new EntryFormat.Entry(envelope, List.of(commands)), rows);
    rows.write(outcome.changes());
    return outcome.replies().stream().filter(reply -> !(reply instanceof Reply.Deferred)).count();
  }

  @Test
  void a_split_and_a_merge_share_their_entry_with_no_other_command() {
    var rows = storeOfLevel(WorkBudget.LEVEL);

    assertThat(apply(rows, TRIM, TRIM, SPLIT, TRIM)).isEqualTo(2);
    assertThat(PartitionState.wasSplit(rows)).isFalse();
    assertThat(apply(rows, SPLIT, TRIM, TRIM)).isOne();

    var next = rows.newPartition();
    apply(rows, TRIM);
    apply(next, TRIM);
    apply(next, new Command.EndPartition(SPLIT.group()));
    var take = new Command.TakePartition(SPLIT.group(), MergedPartition.read(next).orElseThrow());

    assertThat(apply(rows, TRIM, take)).isOne();
    assertThat(PartitionState.boundsOf(rows).next()).isPresent();
    assertThat(apply(rows, take, TRIM)).isOne();
    assertThat(PartitionState.boundsOf(rows).next()).isEmpty();
  }

  @Test
  void until_the_upgrade_is_finished_the_whole_entry_is_applied_as_in_release_0_3_0() {
    assertThat(apply(storeOfLevel(WorkBudget.LEVEL - 1), TRIM, SPLIT, TRIM)).isEqualTo(3);
  }

  @Test
  void a_new_partition_goes_on_aborting_the_uploads_of_a_deleted_bucket() {
    var rows = storeOfLevel(WorkBudget.LEVEL);
    for (int number = 0; number < 250; number++) {
      var key = new ObjectKey("z" + number);
      var id = new UploadId("%032d".formatted(number));
      apply(
          rows,
          new Command.CreateUpload(
              BUCKET, key, id, 7_000 + number, "STANDARD", OWNER, List.of(), Optional.empty()));
    }
    apply(rows, new Command.DeleteBucket(BUCKET));
    apply(rows, SPLIT);
    var next = rows.newPartition();
    assertThat(next.size(Family.UPLOADS)).isPositive();

    for (int count = 0; count < 10; count++) {
      apply(next, TRIM);
    }

    assertThat(next.size(Family.UPLOADS)).isZero();
  }
}
