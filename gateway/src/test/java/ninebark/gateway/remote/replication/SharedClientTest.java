package ninebark.gateway.remote.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.Test;

class SharedClientTest {
  private final MemoryIndex index = new MemoryIndex();

  @Test
  void all_buckets_share_one_client_of_the_second_site() throws Exception {
    var measurements = new AtomicInteger();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            boolean isHealth = exchange.getRequestURI().getPath().equals("/minio/health/live");
            measurements.addAndGet(isHealth ? 1 : 0);
            exchange.sendResponseHeaders(isHealth ? 200 : 403, -1);
          }
        });
    server.start();
    var endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());

    var site = new ReplicationTarget(endpoint, "", "KEY", "secret", Bandwidth.UNLIMITED, true);

    // Copying settings to a second site needs none of the omitted parts.
    try (var replication = new Replication(index, null, null, null, null)) {
      var _ = replication.copySettings(bucket("first"), site.of("first"));
      int forOneClient = measurements.get();
      var _ = replication.copySettings(bucket("second"), site.of("second"));

      assertThat(measurements.get()).isPositive().isEqualTo(forOneClient);
    } finally {
      server.stop(0);
    }
  }

  private Bucket bucket(String name) {
    var create = new Command.CreateBucket(new BucketName(name), new AccountId("o"), "us-east-1");
    return ((Reply.CreateBucket.Created) index.submit(create)).bucket();
  }
}
