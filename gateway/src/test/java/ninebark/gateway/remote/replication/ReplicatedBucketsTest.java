package ninebark.gateway.remote.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ReplicationProgress;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.Test;

class ReplicatedBucketsTest {
  private static final ReplicationTarget SITE =
      new ReplicationTarget(
          URI.create("http://other:9000"), "", "key", "secret", Bandwidth.UNLIMITED, true);

  private final MemoryIndex index = new MemoryIndex();
  private final ReplicationTargets targets =
      new ReplicationTargets(
          index,
          new SecretBox(new byte[32]),
          name -> name,
          (_, _) -> {},
          new ReplicationProgress(Instant.EPOCH, List::of));

  @Test
  void a_start_that_has_only_saved_its_target_is_repeated_unless_the_bucket_is_stopped()
      throws IOException {
    index.submit(new Command.CreateBucket(new BucketName("photos"), new AccountId("o"), "here"));
    var bucket = index.findBucket("photos").orElseThrow();
    // Stopping needs neither a client of the site nor the identities.
    var buckets =
        new ReplicatedBuckets(
            index, targets, null, new IdentityReplication(null, InstantSource.system()));
    targets.add(bucket, SITE.of("photos"));

    assertThat(buckets.missingTargets(bucket, List.of(SITE))).containsExactly(SITE.of("photos"));

    buckets.stop(bucket, "");

    assertThat(buckets.missingTargets(bucket, List.of(SITE))).isEmpty();
  }
}
