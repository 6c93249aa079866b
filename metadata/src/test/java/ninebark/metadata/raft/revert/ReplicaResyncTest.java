package ninebark.metadata.raft.revert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import ninebark.metadata.folder.ChecksummedText;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.storagenode.shard.RocksMemory;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaResyncTest {
  @TempDir private Path path;

  /** The drive may be full, and get its space back only when the resync deletes the old rows. */
  @Test
  void an_interrupted_resync_begins_again_without_a_new_file_and_withdraws_the_early_vote()
      throws IOException {
    var joined = TermIndex.valueOf(5, 100);
    try (var folder = IndexFolder.open(path, "r4", UUID.randomUUID())) {
      ReplicaResync.begin(path);
      ReplicaResync.join(
          folder, new IndexVoters.Standing(false, joined.getTerm(), joined.getIndex()));
      assertThat(ReplicaResync.isNewcomerTo(folder, joined)).isTrue();
      // A folder with the name of the temporary file makes each write of the marker fail.
      Files.createDirectory(path.resolve("resync.new"));

      ReplicaResync.begin(path);

      assertThat(ReplicaResync.isPending(path)).isTrue();
      assertThat(ReplicaResync.isNewcomerTo(folder, joined)).isFalse();
    }
  }

  /** The sample of release 0.2.0 lacks this file, because none of its replicas has joined later. */
  @Test
  void a_new_voter_knows_where_it_joined_although_the_file_newcomer_is_damaged()
      throws IOException {
    try (var folder = IndexFolder.open(path, "r4", UUID.randomUUID())) {
      ChecksummedText.write(path.resolve("joined"), "ninebark-joined 1\nindex 100\n");
      Files.writeString(
          path.resolve("newcomer"), "ninebark-newcomer 1\nterm 5\nindex 101\ncrc32c 54a062b5\n");

      assertThat(ReplicaResync.joinIndex(folder)).isEqualTo(100);
    }
  }

  @Test
  void the_file_newcomer_of_release_020_stays_readable() throws IOException {
    try (var folder = IndexFolder.open(path, "r4", UUID.randomUUID())) {
      Files.writeString(
          path.resolve("newcomer"), "ninebark-newcomer 1\nterm 5\nindex 100\ncrc32c 54a062b5\n");

      assertThat(ReplicaResync.isNewcomerTo(folder, TermIndex.valueOf(5, 100))).isTrue();
      assertThat(ReplicaResync.isNewcomerTo(folder, TermIndex.valueOf(5, 99))).isFalse();
    }
  }

  @Test
  void a_replica_that_cannot_tell_when_it_joined_assumes_that_it_may_have_applied_each_entry()
      throws IOException {
    var joined = path.resolve("joined");
    ChecksummedText.write(joined, "ninebark-joined 1\nindex 100\n");
    assertThat(ReplicaResync.precedesJoin(path, 101)).isFalse();

    Files.writeString(joined, "damaged");

    assertThat(ReplicaResync.precedesJoin(path, 101)).isTrue();
  }

  @Test
  void a_kept_replica_with_a_gap_in_its_log_is_refused_and_is_not_left_locked() throws IOException {
    Files.createFile(CommitFile.path(path));
    Files.createFile(path.resolve("log_5-6"));
    try (var memory = new RocksMemory(8 << 20)) {
      for (int attempt = 0; attempt < 2; attempt++) {
        assertThatThrownBy(() -> KeptReplicas.open(path, memory))
            .hasMessageContaining("entry 0 is missing");
      }
    }
  }
}
