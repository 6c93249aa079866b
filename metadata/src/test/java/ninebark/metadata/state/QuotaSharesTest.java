package ninebark.metadata.state;

import static ninebark.metadata.state.TestPartition.BUCKET;
import static ninebark.metadata.state.TestPartition.LENGTH;
import static ninebark.metadata.state.TestPartition.OWNER;
import static ninebark.metadata.state.TestPartition.key;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Command;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Reply;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The shares of a quota in a split index, whose sum must never exceed the quota. */
class QuotaSharesTest {
  private static final Quota QUOTA = new Quota(Optional.of(20L * LENGTH), Optional.of(20L));
  private static final Quota OTHER = new Quota(Optional.of(9L * LENGTH), Optional.of(9L));
  private static final Quota.Holder ACCOUNT = new Quota.Holder.OfAccount(OWNER);

  private final TestPartition root = TestPartition.withBucket();

  static List<Quota.Holder> holders() {
    return List.of(new Quota.Holder.OfBucket(BUCKET), ACCOUNT);
  }

  private static Query.Count count(long objects) {
    return new Query.Count(objects, objects * LENGTH);
  }

  private void limit(Quota.Holder holder, Quota quota) {
    root.submit(
        holder.equals(ACCOUNT)
            ? new Command.SetAccountQuota(OWNER, quota)
            : new Command.SetQuota(BUCKET, quota));
  }

  /** Splits a store with two objects and a quota, and returns the new partition. */
  private TestPartition splitWithQuota(Quota.Holder holder) {
    List.of("a", "b").forEach(root::put);
    limit(holder, QUOTA);
    return root.splitAndTrim("m");
  }

  private Reply.CollectShare.Collected collect(Quota.Holder holder, boolean leavesHalf) {
    return (Reply.CollectShare.Collected)
        root.submit(new Command.CollectShare(holder, QUOTA, 0, leavesHalf));
  }

  /** Gives the root partition a share, and returns the number of that round. */
  private long grant(Quota.Holder holder, Query.Count share) {
    long round = collect(holder, false).round();
    root.submit(new Command.GrantShare(holder, QUOTA, round, share));
    return round;
  }

  /** Returns the number of further objects that a partition takes, and checks its early answer. */
  private static int room(TestPartition partition, String prefix) {
    var trial = partition.snapshot();
    for (int count = 0; count < 30; count++) {
      var key = prefix + count;
      var excess = trial.query(new Query.CheckQuota(BUCKET, key(key), Optional.empty(), LENGTH));
      boolean isRefused = trial.submit(trial.putting(BUCKET, key)) instanceof Reply.ShareExceeded;
      assertThat(excess.isPresent()).isEqualTo(isRefused);
      if (isRefused) {
        return count;
      }
    }
    throw new AssertionError("the partition has no limit");
  }

  private int room() {
    return room(root, "c");
  }

  @ParameterizedTest
  @MethodSource("holders")
  void a_partition_fills_its_share_exactly_and_gives_back_half_or_all_of_the_rest(
      Quota.Holder holder) {
    splitWithQuota(holder);
    assertThat(room()).isZero();
    grant(holder, new Query.Count(5, 9 * LENGTH));
    assertThat(room()).isEqualTo(3);
    grant(holder, new Query.Count(9, 5 * LENGTH));
    assertThat(room()).isEqualTo(3);

    grant(holder, count(10));
    assertThat(collect(holder, true).limit()).isEqualTo(count(6));
    assertThat(room()).isEqualTo(4);

    assertThat(collect(holder, false).limit()).isEqualTo(count(2));
    root.put("a");
    root.delete("b");
    assertThat(room()).as("another partition may have got what was deleted").isZero();
  }

  @ParameterizedTest
  @MethodSource("holders")
  void late_commands_of_an_earlier_round_or_for_an_earlier_quota_give_no_room(Quota.Holder holder) {
    splitWithQuota(holder);
    long earlier = grant(holder, count(10));
    long round = collect(holder, false).round();
    var outdated = new Reply.CollectShare.Outdated();

    root.submit(new Command.GrantShare(holder, QUOTA, earlier, count(10)));
    root.submit(new Command.GrantShare(holder, OTHER, round, count(10)));

    assertThat(room()).isZero();
    assertThat(root.submit(new Command.CollectShare(holder, QUOTA, earlier, true)))
        .isEqualTo(outdated);
    assertThat(root.submit(new Command.CollectShare(holder, OTHER, 0, true))).isEqualTo(outdated);
    assertThat(root.submit(new Command.CollectShare(holder, QUOTA, round, true)))
        .isInstanceOf(Reply.CollectShare.Collected.class);
  }

  @ParameterizedTest
  @MethodSource("holders")
  void no_share_outlasts_a_new_quota_a_merge_or_a_recovery_and_a_split_does_not_copy_it(
      Quota.Holder holder) throws IOException {
    var next = splitWithQuota(holder);
    long round = grant(holder, count(10));
    var recovered = root.recoveredWith(next);
    recovered.splitAndTrim("m");
    assertThat(room(recovered, "c")).isZero();

    var middle = root.splitAndTrim("k");
    assertThat(room(middle, "k")).isZero();
    assertThat(room()).isEqualTo(8);

    root.absorb(middle);
    root.submit(new Command.GrantShare(holder, QUOTA, round, count(10)));
    assertThat(room()).isZero();

    grant(holder, count(10));
    limit(holder, OTHER);
    assertThat(room()).isZero();
  }

  @ParameterizedTest
  @MethodSource("holders")
  void an_object_that_is_renamed_to_another_partition_takes_its_share_along(Quota.Holder holder) {
    splitWithQuota(holder);
    grant(holder, count(5));
    var upload = root.newUploadId();
    root.submit(
        new Command.BeginTransfer(
            BUCKET, key("a"), root.head("a"), Precondition.NONE, key("z"), upload));

    root.submit(new Command.EndTransfer(BUCKET, key("a"), upload, true));

    assertThat(room()).isEqualTo(3);
    assertThat(collect(holder, true).limit()).isEqualTo(new Query.Count(2, 5 * LENGTH / 2));
  }
}
