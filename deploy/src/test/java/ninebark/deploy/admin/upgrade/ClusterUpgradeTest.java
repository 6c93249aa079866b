package ninebark.deploy.admin.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.membership.MemberState;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Upgrade;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.client.ClusterUpgrade;
import org.junit.jupiter.api.Test;

class ClusterUpgradeTest {
  private long level = Features.LEVEL - 1;
  private Optional<MemberState> ofStorageNode = Optional.of(new MemberState(0, false));

  /** Its replicas all run the new release. */
  private final Index index =
      new ForwardingIndex() {
        private final MemoryIndex rows = new MemoryIndex(Instant::now);

        @Override
        public Index index() {
          return rows;
        }

        @Override
        public Upgrade upgrade() {
          return new Upgrade(level, Features.LEVEL, Optional.empty());
        }

        @Override
        public Upgrade finishUpgrade() {
          level = Features.LEVEL;
          return upgrade();
        }
      };

  private Optional<String> obstacle() {
    return MemberState.obstacleToUpgrade(Map.of("node-1", ofStorageNode));
  }

  @Test
  void the_command_refuses_while_a_member_is_older_or_silent() throws IOException {
    assertThat(ClusterUpgrade.finish(index, this::obstacle).obstacle().orElseThrow())
        .contains("older release runs on node-1");
    ofStorageNode = Optional.empty();
    assertThat(ClusterUpgrade.finish(index, this::obstacle).obstacle().orElseThrow())
        .contains("node-1 is unknown");
    assertThat(index.upgrade().isFinished()).isFalse();

    ofStorageNode = Optional.of(new MemberState(Features.LEVEL, false));
    assertThat(ClusterUpgrade.finish(index, this::obstacle).isFinished()).isTrue();
  }

  @Test
  void the_end_of_the_trial_waits_for_a_member_that_has_gone_back() throws IOException {
    var older = ofStorageNode;
    var newer = Optional.of(new MemberState(Features.LEVEL, false));
    try (var upgrade = new ClusterUpgrade(index, this::obstacle, Duration.ZERO)) {
      for (var state : List.of(older, older, newer, older, newer)) {
        assertThat(index.upgrade().isFinished()).isFalse();
        ofStorageNode = state;
        var _ = upgrade.run();
      }
    }
    assertThat(index.upgrade().isFinished()).isTrue();
  }
}
