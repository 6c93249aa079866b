package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import ninebark.deploy.fixture.ClusterProcess;
import ninebark.deploy.fixture.StoreProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Measures how long writes fail after the index leader was killed. It needs an otherwise idle
 * machine. In the gate, {@link ClusterIT} checks that writes resume at all.
 */
@Tag("soak")
class LeaderLossIT {
  private static final Duration AIM = Duration.ofSeconds(3);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int KILLS = Integer.getInteger("ninebark.kills", 10);
  private static final List<String> SHAPE = List.of("--nodes=4", "--replicas=3", "--gateways=1");

  @TempDir Path folder;

  @Test
  void writes_resume_within_three_seconds_after_a_leader_failure() throws Exception {
    var gaps = new ArrayList<Long>();
    try (var standstill = Standstill.measured();
        var cluster = new ClusterProcess(folder.resolve("cluster"), SHAPE);
        var s3 = StoreProcess.clientWithoutRetries(cluster.start())) {
      s3.createBucket(r -> r.bucket("gaps"));
      for (int i = 0; i < 200; i++) {
        untilWritten(s3);
      }
      for (int kill = 0; kill < KILLS; kill++) {
        var leader = cluster.leader();
        long struck = System.nanoTime();
        var stood = standstill.total();
        cluster.kill(leader);
        untilWritten(s3);
        gaps.add(
            Duration.ofNanos(System.nanoTime() - struck)
                .minus(standstill.total().minus(stood))
                .toMillis());
        cluster.run("start-node", leader);
        untilWritten(s3);
      }
    }
    System.out.println("ms from the failure of a leader to the next acknowledged write: " + gaps);
    assertThat(gaps).allMatch(gap -> gap < AIM.toMillis());
  }

  /** Returns when a write that started after this call is acknowledged. */
  private static void untilWritten(S3Client s3) {
    long now = System.nanoTime();
    while (true) {
      try {
        s3.putObject(r -> r.bucket("gaps").key("key"), RequestBody.fromString("small"));
        return;
      } catch (SdkException refused) {
        assertThat(System.nanoTime() - now).isLessThan(TIMEOUT.toNanos());
      }
    }
  }
}
