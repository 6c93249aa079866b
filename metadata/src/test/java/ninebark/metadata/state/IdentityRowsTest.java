package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.Test;

class IdentityRowsTest {
  private final MemoryIndex index = new MemoryIndex();

  private Reply.ChangeIdentities change(long epoch, Map<String, Optional<String>> documents)
      throws IOException {
    return index.submit(new Command.ChangeIdentities(epoch, documents));
  }

  private long epoch() throws IOException {
    return index.query(new Query.ReadAccessState(Optional.empty())).identityEpoch();
  }

  private Query.IdentityChanges changesAfter(long epoch, int limit) throws IOException {
    return index.query(new Query.ListIdentityChanges(epoch, limit));
  }

  @Test
  void a_change_is_refused_if_another_change_came_first() throws IOException {
    assertThat(epoch()).isZero();

    assertThat(change(0, Map.of("ann", Optional.of("first"))))
        .isEqualTo(new Reply.ChangeIdentities.Changed(1));
    assertThat(change(0, Map.of("ann", Optional.of("second"))))
        .isEqualTo(new Reply.ChangeIdentities.StaleEpoch(1));

    assertThat(epoch()).isEqualTo(1);
    assertThat(changesAfter(0, 10).changes())
        .containsExactly(new Query.IdentityChange("ann", 1, Optional.of("first")));
  }

  @Test
  void a_reader_learns_of_each_identity_in_its_newest_state_and_of_deletions() throws IOException {
    change(0, Map.of("ann", Optional.of("a1"), "ben", Optional.of("b1")));
    change(1, Map.of("cat", Optional.of("c1")));
    change(2, Map.of("ann", Optional.of("a2")));
    change(3, Map.of("ben", Optional.empty()));

    assertThat(changesAfter(1, 10).changes())
        .containsExactly(
            new Query.IdentityChange("cat", 2, Optional.of("c1")),
            new Query.IdentityChange("ann", 3, Optional.of("a2")),
            new Query.IdentityChange("ben", 4, Optional.empty()));
  }

  @Test
  void a_page_ends_between_two_epochs() throws IOException {
    change(0, Map.of("ann", Optional.of("1"), "ben", Optional.of("1"), "cat", Optional.of("1")));
    change(1, Map.of("dan", Optional.of("1")));

    var first = changesAfter(0, 2);
    assertThat(first.changes()).hasSize(3);
    assertThat(first.hasMore()).isTrue();
    var second = changesAfter(1, 2);
    assertThat(second.changes()).extracting(Query.IdentityChange::name).containsExactly("dan");
    assertThat(second.hasMore()).isFalse();
  }
}
