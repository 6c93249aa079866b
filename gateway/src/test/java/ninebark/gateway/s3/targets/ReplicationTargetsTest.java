package ninebark.gateway.s3.targets;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.RacingIndex;
import org.junit.jupiter.api.Test;

class ReplicationTargetsTest {
  private final MemoryIndex index = new MemoryIndex();
  private final RacingIndex racing = new RacingIndex(index);

  private static ReplicationTargets targets(Index connection) {
    return new ReplicationTargets(
        connection,
        new SecretBox(new byte[32]),
        name -> name,
        (_, _) -> {},
        new ReplicationProgress(Instant.EPOCH, List::of));
  }

  private static ReplicationTarget target(String bucket) {
    return new ReplicationTarget(
        URI.create("http://other:9000"), bucket, "key", "secret", Bandwidth.UNLIMITED, false);
  }

  @Test
  void no_change_undoes_what_another_gateway_does_just_before_its_command() throws IOException {
    index.submit(
        new Command.CreateBucket(new BucketName("source"), new AccountId("a".repeat(64)), "here"));
    var bucket = index.findBucket("source").orElseThrow();
    var writer = targets(racing);
    var rival = targets(index);

    racing.beforeNextCommand(() -> rival.add(bucket, target("first")));
    writer.add(bucket, target("second"));
    writer.add(bucket, target("third"));
    racing.beforeNextCommand(() -> rival.remove(bucket, target("second").arn()));
    writer.sealAgain();
    racing.beforeNextCommand(() -> rival.add(bucket, target("fourth")));
    writer.remove(bucket, target("third").arn());

    assertThat(rival.of(bucket.id()))
        .extracting(ReplicationTarget::bucket)
        .containsExactly("first", "fourth");
  }
}
