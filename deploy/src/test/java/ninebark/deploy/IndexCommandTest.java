package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.List;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.process.ClusterIndex;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.plan.ClusterIdentity;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.RaftIndex;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.trust.ProcessRole;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("gate")
class IndexCommandTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final AccountId OWNER = new AccountId("owner");

  @TempDir Path folder;

  private List<Integer> ports;

  /** Returns the configuration of a replica; the third joins later. */
  private Path config(int number) throws IOException {
    var file = folder.resolve("index-" + number + ".yaml");
    var text =
        new StringBuilder(
            """
            cluster:
              id: 6ba7b810-9dad-11d1-80b4-00c04fd430c8
              node: index-%d
              index-joins: %s
              index-replicas:
            """
                .formatted(number, number == 3));
    for (int replica = 1; replica <= 3; replica++) {
      if (replica < 3 || number == 3) {
        text.append(
            "    - {name: index-%d, address: \"127.0.0.1:%d\", az: az-%d}\n"
                .formatted(replica, ports.get(replica - 1), replica));
      }
    }
    Files.writeString(file, text);
    return file;
  }

  private RaftIndex replica(int number, RocksMemory memory) throws Exception {
    var config = ConfigFile.read(config(number)).cluster();
    var member = ClusterIdentity.of(config, EnumSet.of(ProcessRole.INDEX));
    return RaftIndex.open(
        folder.resolve("data-" + number),
        ClusterIndex.of(member, config).orElseThrow().replicaMembership(member, config),
        IndexLimits.DEFAULT,
        memory,
        InstantSource.system(),
        new SimpleMeterRegistry(),
        panic -> {
          throw new AssertionError(panic);
        });
  }

  private static BucketId bucket(Index index) throws IOException {
    var create = new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1");
    return ((Reply.CreateBucket.Created) index.submit(create)).bucket().id();
  }

  private static Reply put(Index index, BucketId bucket, String key) throws IOException {
    var body = new Content.Inline(new byte[] {1});
    var object = new NewObject(new ETag("e"), 1, "STANDARD", OWNER, List.of(), List.of(), body);
    return index.submit(
        new Command.PutObject(bucket, new ObjectKey(key), object, Precondition.NONE));
  }

  private String run(String... arguments) {
    var out = new StringWriter();
    var err = new StringWriter();
    var line = new CommandLine(new IndexCommand());
    line.setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
    assertThat(line.execute(arguments)).describedAs("%s", err).isZero();
    return out.toString();
  }

  @Test
  void replicas_are_added_and_removed_while_the_index_is_used() throws Exception {
    ports = FreePorts.find(3);
    var any = config(1).toString();
    try (var memory = new RocksMemory(16 << 20, 16 << 20);
        var first = replica(1, memory);
        var second = replica(2, memory)) {
      ClusterIndex.awaitResponse(first, Deadline.after(TIMEOUT));
      assertThat(run("list", "--config", any))
          .contains("index-1", "index-2", "leads", "follows")
          .doesNotContain("index-3");
      assertThat(run("partitions", "--config", any))
          .contains("(the beginning)", "partition 0 needs no split");
      var bucket = bucket(first);
      for (int i = 0; i < 10; i++) {
        assertThat(put(first, bucket, "key-" + i)).isInstanceOf(Reply.PutObject.Stored.class);
      }
      assertThat(run("split", "--config", any)).contains("bucket/key-5", "partition 1 needs no");
      try (var third = replica(3, memory)) {
        var address = "127.0.0.1:" + ports.get(2);
        assertThat(run("add", "--config", any, "index-3", address, "az-3")).contains("index-3");
        assertThat(third.query(new Query.ReadGcWatermark())).isEqualTo(0);
        assertThat(run("remove", "--config", any, "index-2")).doesNotContain("index-2");
        assertThat(first.query(new Query.ReadGcWatermark())).isEqualTo(0);
        // Without index-2, both partitions need the new replica.
        var left = config(3).toString();
        assertThat(run("partitions", "--config", left)).contains("bucket/key-5");
        // Not before the rows of the split are removed.
        Await.await(
            TIMEOUT,
            () ->
                run("partitions", "--config", left)
                    .contains("it is merged with partition 0 if both stay so small"));
        assertThat(run("partitions", "--config", left))
            .containsPattern("bucket/key-5 +5 .* index-1, index-3\n");
        assertThat(run("merge", "--config", left, "1")).doesNotContain("bucket/key-5");
        assertThat(run("merge", "--config", left, "1")).contains("partition 0 needs no split");
        assertThat(first.query(new Query.CountObjects(bucket)).objects()).isEqualTo(10);
      }
      assertThat(second.isLeader()).isFalse();
    }
  }
}
