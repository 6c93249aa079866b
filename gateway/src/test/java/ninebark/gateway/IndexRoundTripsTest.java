package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.ReadScope;
import ninebark.metadata.Reply;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;

/** Counts how often a request waits for the other replicas of the index. */
@Tag("gate")
class IndexRoundTripsTest {
  private static final int ATTEMPTS = 10;

  /** Charges what a follower pays: one round trip for a query, and two for a command. */
  private record Follower(Index index, AtomicInteger roundTrips) implements ForwardingIndex {
    @Override
    public <R> R query(Query<R> query) throws IOException {
      if (!ReadScope.hasConfirmed(this)) {
        roundTrips.incrementAndGet();
        ReadScope.confirm(this);
      }
      return index.query(query);
    }

    @Override
    public <R extends Reply> R submit(Command<R> command) throws IOException {
      roundTrips.addAndGet(2);
      return index.submit(command);
    }

    /** Returns the least count, because first requests fill caches, and workers query too. */
    int count(Runnable request) {
      int least = Integer.MAX_VALUE;
      for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
        roundTrips.set(0);
        request.run();
        least = Math.min(least, roundTrips.get());
      }
      return least;
    }
  }

  @Test
  void a_read_takes_one_round_trip_and_an_upload_two_or_three() throws IOException {
    try (var store = TestStore.start()) {
      var follower = new Follower(store.index, new AtomicInteger());
      var gateway = store.secondGateway(follower);
      try {
        var s3 =
            TestStore.sdk(
                URI.create("http://127.0.0.1:" + gateway.address().getPort()),
                AwsBasicCredentials.create(TestStore.ACCESS_KEY, TestStore.SECRET_KEY));
        s3.createBucket(r -> r.bucket("far"));
        for (int length : List.of(4096, 1 << 20)) {
          var body = RequestBody.fromBytes(new byte[length]);
          assertThat(follower.count(() -> s3.putObject(r -> r.bucket("far").key("a/b"), body)))
              .isEqualTo(length == 4096 ? 2 : 3);
          assertThat(follower.count(() -> s3.getObjectAsBytes(r -> r.bucket("far").key("a/b"))))
              .isOne();
        }
        assertThat(follower.count(() -> s3.headObject(r -> r.bucket("far").key("a/b")))).isOne();
        assertThat(follower.count(() -> s3.listObjectsV2(r -> r.bucket("far").prefix("a/"))))
            .isOne();
        assertThat(follower.count(() -> s3.listObjects(r -> r.bucket("far").delimiter("/"))))
            .isOne();
        assertThat(follower.count(() -> s3.listObjectVersions(r -> r.bucket("far")))).isOne();
      } finally {
        gateway.close(Duration.ZERO);
      }
    }
  }
}
