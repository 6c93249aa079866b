package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Reply;
import ninebark.metadata.SettingsEpochs;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.rows.EntryFormat;
import org.junit.jupiter.api.Test;

/** Each command of a log entry sees what the commands before it have changed. */
class BatchTest {
  @Test
  void a_change_of_the_users_applies_to_the_next_command_of_the_same_entry() {
    var bucket = new OneBucket(Versioning.OFF);
    var put = OneBucket.putting("key", new Content.Inline(new byte[1]));
    var remembered = new SettingsEpochs(0, bucket.settings().epoch());
    var request = new Command.Requested(Optional.empty(), Optional.of(remembered), put);
    var change = new Command.ChangeIdentities(0, Map.of("user", Optional.of("{}")));
    var envelope = new EntryFormat.Envelope(new UUID(3, 3), 1, 0, bucket.nowMillis);

    var outcome =
        (IndexStateMachine.Outcome.Evaluated)
            MemoryIndex.evaluateStrictly(
                new EntryFormat.Entry(envelope, List.of(request, change, request)), bucket.rows);

    assertThat(outcome.replies().getFirst()).isInstanceOf(Reply.PutObject.Stored.class);
    assertThat(outcome.replies().getLast()).isEqualTo(new Reply.SettingsChanged());
  }
}
