package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import ninebark.metadata.folder.ChecksummedText;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.PrivateFields;
import ninebark.metadata.raft.transport.NotLeaderException;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.metadata.ratis.HardState;
import ninebark.storagenode.fixture.Waiting;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The safety gaps of Ratis that this module closes; {@code DamagedLogTest} covers damage in the
 * log.
 */
@Tag("gate")
class RatisSafetyTest {
  @TempDir Path folder;

  private static RaftProperties safe() {
    var properties = new RaftProperties();
    RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    return properties;
  }

  private static void refused(Consumer<RaftProperties> change, String reason) {
    var properties = safe();
    assertThatCode(() -> RaftReplica.requireSafe(properties)).doesNotThrowAnyException();
    change.accept(properties);
    assertThatThrownBy(() -> RaftReplica.requireSafe(properties)).hasMessageContaining(reason);
  }

  @Test
  void unsafe_raft_settings_are_refused() {
    refused(
        p -> RaftServerConfigKeys.Read.setOption(p, RaftServerConfigKeys.Read.Option.DEFAULT),
        "not linearizable");
    refused(p -> RaftServerConfigKeys.Read.setLeaderLeaseEnabled(p, true), "depend on clocks");
    refused(
        p -> RaftServerConfigKeys.Log.setUnsafeFlushEnabled(p, true), "before they are fsynced");
    refused(p -> RaftServerConfigKeys.Log.setAsyncFlushEnabled(p, true), "failed fsync");
    refused(p -> RaftServerConfigKeys.Log.setUseMemory(p, true), "not be stored on a disk");
    refused(
        p ->
            RaftServerConfigKeys.Log.setCorruptionPolicy(
                p, RaftServerConfigKeys.Log.CorruptionPolicy.WARN_AND_RETURN),
        "be ignored");
    refused(
        p -> RaftServerConfigKeys.LeaderElection.setMemberMajorityAdd(p, true), "replaced at once");
  }

  @Test
  void every_replica_saves_the_hard_state_of_its_responses() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var remote = group.connect()) {
      group.startAll();
      GroupTest.bucket(remote);
      group.commonHash();
      for (var peer : group.group.peers()) {
        assertThat(Files.readString(group.folderOf(peer.id()).resolve("hard-state")))
            .matches("ninebark-hard-state 1\nterm [1-9]\\d*\nvote \\S*\ncrc32c [0-9a-f]{8}\n");
      }
      TestGroup.await(
          "a leader that has saved its own vote",
          () -> {
            var leader = group.leader();
            var saved = Files.readString(group.folderOf(leader).resolve("hard-state"));
            return saved.contains("vote " + leader + "\n") ? leader : null;
          });

      // After a power failure the folder can be as it was before the rename, with the previous
      // term.
      var id = group.follower();
      group.stop(id);
      var meta = meta(group.folderOf(id));
      var now = Files.readString(meta);
      Files.writeString(meta, now.replaceAll("term=\\d+", "term=0"));
      group.start(id);
      group.commonHash();
      group.stop(id);
      Files.delete(meta);
      group.start(id);
      group.commonHash();
    }
  }

  /** Such a replica is a candidate whose drive hangs, so it never deposes the leader. */
  @Test
  void one_replica_with_a_later_term_does_not_stop_the_reads_but_a_majority_does()
      throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      group.startAll();
      // It is repeated if an election comes in between.
      Waiting.await(() -> confirmsRead(group, 1));
      assertThat(confirmsRead(group, 2)).isFalse();
    }
  }

  /** The replicas with the later term respond first. */
  private static boolean confirmsRead(TestGroup group, int laterCount) throws Exception {
    var replica = PrivateFields.get(group.replica(group.leader()), "replica");
    var leader = (RaftServer.Division) PrivateFields.get(replica, "division");
    var others =
        new ReplicaConnections() {
          private int responseCount;

          @Override
          public CompletableFuture<byte[]> request(String address, Kind kind, byte[] message) {
            long term = leader.getInfo().getCurrentTerm() + (responseCount++ < laterCount ? 1 : 0);
            return CompletableFuture.completedFuture(
                ByteBuffer.allocate(2 * Long.BYTES).putLong(term).array());
          }

          @Override
          public void close() {}
        };
    try {
      var _ = new LeaderCheck(leader, others, Optional.empty()).begin(List.of()).await();
      return true;
    } catch (NotLeaderException _) {
      return false;
    }
  }

  private static Path meta(Path place) throws IOException {
    try (var files = Files.walk(place.resolve("log"))) {
      return files
          .filter(file -> file.getFileName().toString().equals("raft-meta"))
          .findFirst()
          .orElseThrow();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "5, r1, 5, r1, true",
    "5, '', 5, '', true",
    "5, '', 5, r1, true",
    "5, r1, 6, '', true",
    "5, r1, 5, '', false",
    "5, r1, 5, r2, false",
    "5, r1, 4, r1, false"
  })
  void an_outdated_hard_state_is_restored(
      long term, String vote, long found, String foundVote, boolean isAccepted) throws Exception {
    try (var index = IndexFolder.open(folder, "r1", new UUID(1, 2))) {
      Files.createDirectories(index.segments());
      var meta = index.segments().resolve("raft-meta");
      Files.writeString(meta, "term=" + term + "\nvotedFor=" + vote + "\n");
      var promised = Files.readString(meta);
      assertThat(new HardState(index, true).saveVote(term, vote)).isTrue();
      Files.writeString(meta, "term=" + found + "\nvotedFor=" + foundVote + "\n");
      var newer = Files.readString(meta);
      new HardState(index, true).check();
      assertThat(Files.readString(meta)).isEqualTo(isAccepted ? newer : promised);
      Files.delete(meta);
      new HardState(index, true).check();
      assertThat(Files.readString(meta)).isEqualTo(promised);
      Files.writeString(index.hardState(), "ninebark-hard-state 1\nterm 9\nvote r1\n");
      assertThatThrownBy(() -> new HardState(index, true).check())
          .hasMessageContaining("is damaged")
          .hasMessageContaining("could vote twice");
    }
  }

  @Test
  void the_text_files_of_a_replica_keep_their_format() throws Exception {
    try (var index = IndexFolder.open(folder, "r1", new UUID(1, 2))) {
      Files.createDirectories(index.segments());
      Files.writeString(index.segments().resolve("raft-meta"), "term=7\nvotedFor=r2\n");
      assertThat(new HardState(index, true).saveVote(7, "r2")).isTrue();
      assertThat(Files.readString(index.hardState()))
          .isEqualTo("ninebark-hard-state 1\nterm 7\nvote r2\ncrc32c 793af94a\n");
      ChecksummedText.write(index.installed(), "ninebark-index-installed 1\nterm 7\nindex 42\n");
      assertThat(Files.readString(index.installed()))
          .isEqualTo("ninebark-index-installed 1\nterm 7\nindex 42\ncrc32c 1695884b\n");
      assertThat(index.installedPosition().index()).isEqualTo(42);
      Files.writeString(index.installed(), "ninebark-index-installed 1\nterm 7\nindex 43\n");
      assertThatThrownBy(() -> index.installedPosition()).hasMessageContaining("is damaged");
      Files.writeString(index.installed(), "ninebark-index-installed 2\n");
      assertThatThrownBy(() -> index.installedPosition())
          .hasMessageContaining("written by a newer Ninebark");
    }
  }
}
