package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import ninebark.deploy.buckets.WatchCommandTest;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestCluster;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.setup.config.HostPort;
import ninebark.metadata.Command;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Reply;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Event;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Requests of S3 clients to a cluster whose index is split. All processes run in this JVM. */
@Tag("gate")
class SplitIndexTest {
  private static final String BUCKET = "bucket";
  private static final UUID PARTITION = new UUID(1, 2);
  private static final byte[] BODY = Bodies.of(1, 300 << 10);

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final Pattern EVENT =
      Pattern.compile("\"EventName\":\"s3:[^:]+:(\\w+)\",\"Key\":\"bucket/(\\w+)\"");

  @TempDir Path folder;

  private final List<String> events = new CopyOnWriteArrayList<>();

  /** Starts a server that receives the events of the bucket. */
  private HttpServer receiver() throws Exception {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          var body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
          var event = EVENT.matcher(body);
          if (event.find()) {
            events.add(event.group(1) + " " + event.group(2));
          }
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    return server;
  }

  private static void notify(S3Client s3) {
    s3.putBucketNotificationConfiguration(r ->
        r.bucket(BUCKET)
            .notificationConfiguration(all ->
                all.queueConfigurations(
                    QueueConfiguration.builder()
                        .queueArn("arn:minio:sqs::receiver:webhook")
                        .events(Event.S3_OBJECT_CREATED, Event.S3_OBJECT_REMOVED)
                        .build())));
  }

  private String[] watch() {
    var data = folder.resolve("gateway-1").toString();
    var position = folder.resolve("position").toString();
    return new String[] {
      "bucket", "watch", "s3://" + BUCKET, "--data", data, "--position", position
    };
  }

  private static String line(String event, String size, String key) {
    return "%-32s  %9s  %s\n".formatted(event, size, key);
  }

  private static byte[] read(S3Client s3, String key) {
    return s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(key)).asByteArray();
  }

  @Test
  void clients_do_not_notice_that_the_index_is_split() throws Exception {
    var receiver = receiver();
    var config =
        "gateway: {destinations: {receiver: {url: \"http://127.0.0.1:%d\"}}}"
            .formatted(receiver.getAddress().getPort());
    try (var cluster = new TestCluster(folder.resolve("gateway-1"), config, TestStore.KEYS);
        var s3 =
            StoreProcess.client(
                URI.create("http://" + HostPort.format(cluster.gateway.address())))) {
      s3.createBucket(r -> r.bucket(BUCKET));
      notify(s3);
      var watch = watch();
      assertThat(
              WatchCommandTest.printedUntil(
                  line("ObjectCreated:Put", "300 KiB", "z"),
                  () -> {
                    WatchCommandTest.awaitFile(folder.resolve("position"));
                    for (var key : List.of("a", "z")) {
                      s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromBytes(BODY));
                    }
                  },
                  watch))
          .contains(line("ObjectCreated:Put", "300 KiB", "a"));
      split(cluster);

      assertThat(read(s3, "a")).isEqualTo(BODY);
      assertThat(read(s3, "z")).isEqualTo(BODY);
      s3.copyObject(
          r -> r.sourceBucket(BUCKET).sourceKey("a").destinationBucket(BUCKET).destinationKey("y"));
      s3.renameObject(r -> r.bucket(BUCKET).key("x").renameSource(BUCKET + "/a"));
      s3.deleteObject(r -> r.bucket(BUCKET).key("z"));
      assertThat(s3.listObjectsV2(r -> r.bucket(BUCKET)).contents())
          .extracting(S3Object::key)
          .containsExactly("x", "y");
      assertThat(read(s3, "x")).isEqualTo(BODY);
      assertThat(read(s3, "y")).isEqualTo(BODY);

      // Those of one key in order, and some of the last seconds perhaps twice.
      var all = List.of("Put a", "Put z", "Copy y", "Copy x", "Delete a", "Delete z");
      Await.await(TIMEOUT, () -> events.containsAll(all));
      assertThat(events)
          .hasSameElementsAs(all)
          .containsSubsequence("Put a", "Delete a")
          .containsSubsequence("Put z", "Delete z");

      // A client that watches goes on where it stopped, before and after the split.
      assertThat(
              WatchCommandTest.printedUntil(
                  line("ObjectRemoved:Delete", "-", "z"), () -> {}, watch))
          .contains(line("ObjectRemoved:Delete", "-", "a"), "ObjectCreated:Copy")
          .doesNotContain("ObjectCreated:Put");
      s3.deleteObject(r -> r.bucket(BUCKET).key("y"));
      assertThat(
              WatchCommandTest.printedUntil(
                  line("ObjectRemoved:Delete", "-", "y"), () -> {}, watch))
          .hasLineCount(1);

      // The changes of the bucket have receivers, so it keeps its partitions until it is deleted.
      assertThat(merge(cluster)).isInstanceOf(Reply.EndPartition.Refused.class);
      s3.deleteObject(r -> r.bucket(BUCKET).key("x"));
      s3.deleteBucket(r -> r.bucket(BUCKET));
      Await.await(
          TIMEOUT.multipliedBy(3), () -> merge(cluster) instanceof Reply.EndPartition.Ended);
      s3.createBucket(r -> r.bucket(BUCKET));
      s3.putObject(r -> r.bucket(BUCKET).key("z"), RequestBody.fromBytes(BODY));
      assertThat(read(s3, "z")).isEqualTo(BODY);
    } finally {
      receiver.stop(0);
    }
  }

  private static Reply merge(TestCluster cluster) throws Exception {
    return cluster.index.submit(new Command.EndPartition(PARTITION));
  }

  /** Gives the second half of the alphabet to a new partition. */
  private static void split(TestCluster cluster) throws Exception {
    var bucket = cluster.index.findBucket(BUCKET).orElseThrow().id();
    var from = new KeyPosition(bucket, new ObjectKey("m"));
    var split = new Command.SplitPartition(from, PARTITION, cluster.replicas.group().replicas());
    assertThat(cluster.index.submit(split)).isInstanceOf(Reply.SplitPartition.Split.class);
  }
}
