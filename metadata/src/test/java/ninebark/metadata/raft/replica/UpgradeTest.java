package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.Command;
import ninebark.metadata.Reply;
import ninebark.metadata.Versioning;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.revert.DrivePositions;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades of a single server to an invented next release, in which versioning is new. */
@Tag("gate")
class UpgradeTest {
  private static final int THIS_LEVEL = Features.OF_THIS_BUILD.level();
  private static final int NEXT_LEVEL = THIS_LEVEL + 1;

  private static final Features NEXT_RELEASE =
      new Features(
          NEXT_LEVEL, message -> message instanceof Command.SetVersioning ? NEXT_LEVEL : 1);

  @TempDir Path folder;

  private RaftIndex open(Features release, RocksMemory memory) throws IOException {
    return RaftIndex.open(
        folder,
        new ReplicaMode.Standalone(),
        false,
        new ReplicaOptions(
            IndexLimits.DEFAULT,
            memory,
            InstantSource.system(),
            new SimpleMeterRegistry(),
            failure -> {
              throw new AssertionError("the index panicked", failure);
            },
            release,
            _ -> {},
            DrivePositions.none(),
            Optional.empty(),
            Activity.constant()));
  }

  private static Reply enableVersioning(RaftIndex index) throws IOException {
    return index.submit(
        new Command.SetVersioning(GroupTest.bucket(index).id(), Versioning.ENABLED));
  }

  private static void beginStore(RaftIndex index) throws IOException {
    var map = new ClusterMap(new UUID(0, 1), 1, List.of(), List.of());
    assertThat(index.submit(new Command.PublishClusterMap(map)))
        .isInstanceOf(Reply.PublishClusterMap.Published.class);
  }

  @Test
  void the_previous_release_can_return_until_the_upgrade_is_finished() throws IOException {
    try (var memory = new RocksMemory(16 << 20, 16 << 20)) {
      try (var old = open(Features.OF_THIS_BUILD, memory)) {
        beginStore(old);
        assertThat(old.upgrade().isFinished()).isTrue();
      }
      try (var upgraded = open(NEXT_RELEASE, memory)) {
        assertThatThrownBy(() -> enableVersioning(upgraded))
            .hasMessageContaining("'ninebark upgrade finish'");
        assertThat(upgraded.upgrade().isFinished()).isFalse();
      }
      try (var old = open(Features.OF_THIS_BUILD, memory)) {
        assertThat(GroupTest.bucket(old)).isNotNull();
      }
      try (var upgraded = open(NEXT_RELEASE, memory)) {
        assertThat(upgraded.finishUpgrade().isFinished()).isTrue();
        assertThat(enableVersioning(upgraded)).isInstanceOf(Reply.ChangeBucket.Changed.class);
      }
      assertThatThrownBy(() -> open(Features.OF_THIS_BUILD, memory))
          .hasMessageContaining(
              "uses feature level %d, but this release knows %d", NEXT_LEVEL, THIS_LEVEL);
    }
  }

  @Test
  void a_new_store_uses_all_features_at_once() throws IOException {
    try (var memory = new RocksMemory(16 << 20, 16 << 20);
        var index = open(NEXT_RELEASE, memory)) {
      beginStore(index);
      assertThat(enableVersioning(index)).isInstanceOf(Reply.ChangeBucket.Changed.class);
    }
  }
}
