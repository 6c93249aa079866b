package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import ninebark.metadata.fixture.LiveFolder;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.storagenode.file.Folders;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class RevertedFirstReplicaTest {
  @TempDir Path folder;

  @Test
  void a_replica_that_is_its_own_majority_again_ends_its_process() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      var alone = new IndexGroup(group.group.id(), List.of(group.group.peer("r1")));
      var first = new ReplicaMode.InitialVoter(alone, "r1", TestGroup.PLAINTEXT);
      var bucket = GroupTest.bucket(group.open("r1", first));
      LiveFolder.copy(group.folderOf("r1"), folder.resolve("snapshot"));
      try (var voters = IndexVoters.connect(alone, TestGroup.PLAINTEXT)) {
        for (var id : List.of("r2", "r3")) {
          group.startJoining(id);
          voters.add(group.group.peer(id));
        }
        long joined = voters.commitNoOp();
        TestGroup.await(
            "the voters at all replicas",
            () ->
                voters.list().stream().allMatch(each -> each.committedIndex() >= joined)
                    ? true
                    : null);
      }
      group.crash(List.of("r1", "r2", "r3"), () -> {});
      assertThat(group.panics).isEmpty();
      Folders.delete(group.folderOf("r1"));
      Files.move(folder.resolve("snapshot"), group.folderOf("r1"));
      group.open("r1", first).submit(RaftIndexTest.put(bucket, "second-index", "x"));

      group.startJoining("r2");
      group.startJoining("r3");

      assertThat(
              TestGroup.awaitPatiently(
                  "a panic", () -> group.panics.stream().findFirst().orElse(null)))
          .hasMessageContaining("it was the only replica");
    }
  }
}
