package ninebark.gateway.remote.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.erasure.Scheme;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.events.feed.ChangeRefusedException;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.gateway.s3.backend.StoredBytes;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ReplicationProgress;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Change;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Reply;
import ninebark.metadata.Retention;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.FairSemaphore;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.BandwidthLimit;
import ninebark.storagenode.fixture.MemoryStripes;
import ninebark.storagenode.fixture.Pace;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BucketReplicatorTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final ObjectKey KEY = new ObjectKey("k");

  private final MemoryIndex index = new MemoryIndex();
  private final MemoryStripes stripes = new MemoryStripes(1 << 20);
  private final DataCipher cipher = new DataCipher(new byte[32]);
  private final AtomicLong readBytes = new AtomicLong();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final ReplicationProgress.Count count =
      new ReplicationProgress(Instant.EPOCH, List::of).of(new BucketId(1), "any");
  private final Bucket bucket =
      ((Reply.CreateBucket.Created)
              index.submit(
                  new Command.CreateBucket(
                      new BucketName("photos"), OWNER, "us-east-1", true, Map.of())))
          .bucket();

  /** The target. While a copy arrives, a client deletes its version. */
  private void serve(HttpExchange exchange, VersionId version) throws IOException {
    requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
    index.submit(
        new Command.DeleteObject(
            bucket.id(), KEY, new VersionSelector.Exactly(version), Precondition.NONE, false));
    // The target is slow.
    Pace.pause(Duration.ofMillis(200));
    confirm(exchange, 1);
  }

  private static void confirm(HttpExchange exchange, int storedCount) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      exchange.sendResponseHeaders(200, 0);
      var result = "<Result><Stored>%d</Stored></Result>".formatted(storedCount);
      exchange.getResponseBody().write(result.getBytes(StandardCharsets.UTF_8));
    }
  }

  private VersionId put(int length) throws IOException {
    index.submit(new Command.SetVersioning(bucket.id(), Versioning.ENABLED));
    var object =
        new NewObject(
            new ETag("e"), length, "STANDARD", OWNER, List.of(), List.of(), store(length));
    var put = new Command.PutObject(bucket.id(), KEY, object, Precondition.NONE);
    return ((Reply.PutObject.Stored) index.submit(put)).version().orElseThrow();
  }

  private Content store(int length) throws IOException {
    if (length == 1) {
      return new Content.Inline(cipher.encrypt(new byte[length]));
    }
    try (var writer = stripes.write(new StripeOwner(1, KEY.value(), 1, 0), Scheme.rs(6, 2))) {
      writer.write(ByteBuffer.allocate(length));
      return new Content.Striped(writer.finish());
    }
  }

  /** Another process may have copied the deletion before. */
  @Test
  void a_replica_that_arrives_after_the_deletion_of_its_version_is_deleted() throws Exception {
    var version = put(1);

    copy(version, exchange -> serve(exchange, version));

    assertThat(requests).last().isEqualTo("DELETE /copy/k?versionId=" + version.text());
  }

  /** Otherwise the many copies to a distant site would need more memory than a server has. */
  @Test
  void an_object_is_sent_while_it_is_read_unless_it_is_small() throws Exception {
    var readBeforeArrival = new AtomicLong(Long.MAX_VALUE);
    int length = 48 << 20;

    copy(
        put(length),
        exchange -> {
          boolean hasBytes =
              Long.parseLong(exchange.getRequestHeaders().getFirst("content-length")) > length;
          if (hasBytes && exchange.getRequestBody().read() >= 0) {
            readBeforeArrival.set(readBytes.get());
          }
          confirm(exchange, hasBytes ? 1 : 0);
        });

    assertThat(readBeforeArrival).hasValueLessThan(length / 2);
    assertThat(readBytes).hasValue(length);
  }

  /** An empty document would remove the retention at the target. */
  @Test
  void a_retention_is_sent_although_it_has_ended_by_the_clock_of_this_machine() throws Exception {
    var version = put(1);
    var retention = new Retention(Retention.Mode.GOVERNANCE, Instant.parse("2001-01-01T00:00:00Z"));
    index.submit(
        new Command.SetRetention(
            bucket.id(), KEY, new VersionSelector.Exactly(version), Optional.of(retention), false));

    with(
        exchange -> {
          requests.add(
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          confirm(exchange, 1);
        },
        replica -> replica.receive(change(Change.Kind.PUT_RETENTION, version)));

    assertThat(requests).singleElement().asString().contains("2001-01-01T00:00:00Z");
  }

  @Test
  void a_large_object_that_the_target_has_is_not_read() throws Exception {
    copy(put(1 << 20), exchange -> confirm(exchange, 1));

    assertThat(readBytes).hasValue(0);
  }

  @Test
  void a_version_that_cannot_be_read_is_failed_and_retried_alone() throws Exception {
    var change = change(Change.Kind.COMPLETE_UPLOAD, put(100_000));
    stripes.readFailure = Optional.of(new IOException("too few shards"));

    with(
        exchange -> confirm(exchange, 1),
        replica -> {
          assertThatThrownBy(() -> replica.receiveAll(List.of(change)))
              .isInstanceOf(ChangeRefusedException.class)
              .hasMessageContaining("too few shards");
          assertThat(count.refused().sum()).isEqualTo(1);

          stripes.readFailure = Optional.empty();
          assertThat(replica.receiveAll(List.of(change))).isEqualTo(1);
          assertThat(count.refused().sum()).isZero();
        });
  }

  /** Returns the stripes, and counts the bytes that are requested from them. */
  private Stripes counted() {
    return (Stripes)
        Proxy.newProxyInstance(
            Stripes.class.getClassLoader(),
            new Class<?>[] {Stripes.class},
            (_, method, arguments) -> {
              readBytes.addAndGet(method.getName().equals("read") ? (long) arguments[2] : 0);
              return method.invoke(stripes, arguments);
            });
  }

  private static Change change(Change.Kind kind, VersionId version) {
    return new Change(
        1,
        kind,
        KEY,
        version,
        Optional.of(new ETag("e")),
        1,
        Instant.EPOCH,
        Optional.empty(),
        Optional.empty());
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 501})
  void the_deletion_of_an_object_without_an_id_is_not_dropped_while_the_other_site_fails(int status)
      throws Exception {
    var deletion = change(Change.Kind.DELETE, VersionId.NULL);

    with(
        exchange -> {
          exchange.sendResponseHeaders(status, -1);
          exchange.close();
        },
        replica ->
            assertThatThrownBy(() -> replica.receive(deletion)).isInstanceOf(IOException.class));
  }

  private void copy(VersionId version, HttpHandler stores) throws Exception {
    var change = change(Change.Kind.COMPLETE_UPLOAD, version);
    with(stores, replica -> assertThat(replica.receive(change)).isTrue());
  }

  private void with(HttpHandler stores, ThrowingConsumer<BucketReplicator> test) throws Exception {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", stores);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.start();
    var endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    var target =
        new ReplicationTarget(endpoint, "copy", "KEY", "secret", Bandwidth.UNLIMITED, false);

    var rule =
        new Rule(
            "r", 1, true, "", List.of(), true, true, true, true, target.arn(), Optional.empty());
    try (var store =
        new S3Client(
            endpoint, new ClientKey("KEY", "secret", Optional.empty()), Optional.empty())) {
      var replica =
          new BucketReplicator(
              index,
              bucket,
              target,
              new ReplicationDocument(List.of(rule)),
              name -> name,
              store,
              new StoredBytes(counted(), cipher, null),
              count,
              1,
              new FairSemaphore(1 << 20),
              new BandwidthLimit(0),
              _ -> {});
      test.accept(replica);
    } finally {
      server.stop(0);
    }
  }
}
