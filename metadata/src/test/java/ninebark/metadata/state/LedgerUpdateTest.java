package ninebark.metadata.state;

import static ninebark.metadata.state.TestPartition.BUCKET;
import static ninebark.metadata.state.TestPartition.key;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import ninebark.metadata.Command;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.ExpectedLedger;
import ninebark.storagenode.record.Since;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stripe that the ledger lacks would be neither repaired nor moved. */
class LedgerUpdateTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  void older_rows_enter_the_ledger_in_steps_although_objects_are_renamed_past_them(int stepSize)
      throws IOException {
    var store = TestPartition.atLevel(Since.FIRST);
    var _ = store.createBucket("bucket");
    List.of("b", "c", "d", "e", "f", "z").forEach(store::put);
    var _ = store.annotate("c");
    var _ = store.putInParts("parts", List.of(store.newStripe(), store.newStripe()));
    var _ = store.upload("open", List.of(store.newStripe()));

    store.submit(new Command.BuildLedger(stepSize));
    var none = Precondition.NONE;
    assertThat(store.submit(new Command.RenameObject(BUCKET, key("a"), key("z"), none, none)))
        .isInstanceOf(Reply.RenameObject.Renamed.class);
    int stepCount = 1;
    for (; !store.query(new Query.ReadLedgerStatus()).isComplete(); stepCount++) {
      store.submit(new Command.BuildLedger(stepSize));
    }

    ExpectedLedger.check(store.index());
    assertThat(stepCount)
        .as("each of the ten stripes counts for a step, like its row")
        .isGreaterThanOrEqualTo(2 * 10 / (stepSize + 1));
  }
}
