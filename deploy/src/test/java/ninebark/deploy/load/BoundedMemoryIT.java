package ninebark.deploy.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Socket;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;

/**
 * The packaged server with the least memory that the documentation promises to be enough for each
 * purpose.
 */
class BoundedMemoryIT {
  private static final long LIMIT_BYTES = 512L << 20;

  /**
   * Memory that the system needs within the limit: for sockets, page tables, and the files that are
   * being read and written.
   */
  private static final long SYSTEM_BYTES = 48L << 20;

  private static final int CLIENTS = 64;
  private static final int READERS = 32;
  private static final int READ_ROUNDS = Soak.choose(1, 2);
  private static final int SMALL_OBJECTS = 500;

  /** All uploads together are larger than the memory of the store. */
  private static final int BYTES =
      Integer.getInteger("ninebark.upload.mib", Soak.choose(10, 16)) << 20;

  /** The least memory with which uploads fill packs. */
  private static final long PACKING_LIMIT_BYTES = 1L << 30;

  private static final int SLOW_CLIENTS = 1000;
  private static final int SLOW_BYTES = 8 << 20;

  /** Enough to make an upload ask for a pack and a stripe buffer. */
  private static final int FIRST_BYTES = 20 << 10;

  /**
   * By default one user's requests may take 27 MiB, and the slowest are disconnected beyond that.
   * These settings let all slow clients stay, however long the test takes.
   */
  private static final String KEEP_SLOW_CLIENTS =
      "gateway: {client-memory-bytes: 160 MiB, http: {idle-timeout: 1 h}}\n";

  private static final String STRIPES = "ninebark_stripes_written_total";
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private static final Duration VALIDITY = Duration.ofHours(1);

  @TempDir Path folder;

  private final AtomicLong peakBytes = new AtomicLong();

  @Test
  void the_server_works_within_512_mib_while_many_clients_write_and_read_large_objects()
      throws Exception {
    var body = Bodies.of(1, BYTES);
    try (var limit = new MemoryLimit(LIMIT_BYTES);
        var store =
            StoreProcess.startPackaged(
                limit.running(Path.of("package/ninebark").toAbsolutePath().toString()),
                folder.resolve("data"),
                StoreProcess.thisBuild());
        var s3 = store.client();
        var links = store.presigner()) {
      var observer = Thread.ofPlatform().daemon().start(() -> observe(store.pid()));
      s3.createBucket(r -> r.bucket("large"));
      // Presigned URLs, because an SDK would hash every body first, which takes longer than storing
      // it.
      var uploads = new ArrayList<Callable<Boolean>>();
      var downloads = new ArrayList<Callable<Boolean>>();
      for (int i = 0; i < CLIENTS; i++) {
        var key = "k" + i;
        var put = putLink(links, key);
        uploads.add(() -> put(put, body));
        var get = getLink(links, key);
        downloads.add(() -> get(get, body));
      }
      atOnce(CLIENTS, uploads);
      for (int round = 0; round < READ_ROUNDS; round++) {
        atOnce(READERS, downloads);
      }
      atOnce(READERS, smallObjects(s3));
      assertThat(s3.listObjectsV2(r -> r.bucket("large")).keyCount())
          .isEqualTo(CLIENTS + SMALL_OBJECTS);
      assertThat(store.isAlive()).isTrue();
      // The kernel ends a process in this way if other programs take the memory.
      store.kill();
      observer.join();
      restartWithin(limit, body);
    }
    System.out.println("peak of the process's own memory: " + (peakBytes.get() >> 20) + " MiB");
    // The system could give all other memory back, so it would have ended the server above this.
    assertThat(peakBytes.get()).isBetween(1L, LIMIT_BYTES - SYSTEM_BYTES);
  }

  /** The replay after a crash must fit the limit too, or the kernel would end each start. */
  private void restartWithin(MemoryLimit limit, byte[] body) throws Exception {
    try (var store =
            StoreProcess.startPackaged(
                limit.running(Path.of("package/ninebark").toAbsolutePath().toString()),
                folder.resolve("data"),
                StoreProcess.thisBuild());
        var links = store.presigner()) {
      assertThat(get(getLink(links, "k" + (CLIENTS - 1)), body)).isTrue();
      assertThat(store.stop()).isZero();
    }
  }

  @Test
  void a_thousand_slow_uploads_that_announce_8_gb_stay_within_1_gib_and_let_others_pass()
      throws Exception {
    var body = Bodies.of(2, SLOW_BYTES);
    var config =
        Files.writeString(folder.resolve("ninebark.yaml"), KEEP_SLOW_CLIENTS + TestStore.FEW_DISKS);
    var environment = new HashMap<>(StoreProcess.thisBuild());
    environment.put("NINEBARK_JAVA_OPTS", Soak.choose("-XX:TieredStopAtLevel=1", ""));
    var slow = new ArrayList<Socket>();
    try (var limit = new MemoryLimit(PACKING_LIMIT_BYTES);
        var store =
            StoreProcess.startPackaged(
                limit.running(Path.of("package/ninebark").toAbsolutePath().toString()),
                folder.resolve("data"),
                environment,
                "--config=" + config);
        var s3 = store.client();
        var links = store.presigner()) {
      var observer = Thread.ofPlatform().daemon().start(() -> observe(store.pid()));
      s3.createBucket(r -> r.bucket("large"));
      var slowLink = putLink(links, "slow");
      for (int i = 0; i < SLOW_CLIENTS; i++) {
        slow.add(beginUpload(slowLink));
      }
      double stripesBefore = store.metric(STRIPES);
      for (var client : slow) {
        client.getOutputStream().write(body, 0, FIRST_BYTES);
      }
      // A few clients keep a pack or a buffer. The others must write what they have, and give way.
      Await.await(TIMEOUT, () -> store.metric(STRIPES) - stripesBefore > SLOW_CLIENTS * 0.9);

      assertThat(put(putLink(links, "fast"), body)).isTrue();
      assertThat(get(getLink(links, "fast"), body)).isTrue();
      for (var client : List.of(slow.getFirst(), slow.get(SLOW_CLIENTS / 2), slow.getLast())) {
        client.getOutputStream().write(body, FIRST_BYTES, SLOW_BYTES - FIRST_BYTES);
        assertThat(responseHead(client)).startsWith("HTTP/1.1 200");
        assertThat(get(getLink(links, "slow"), body)).isTrue();
      }
      // Each pack is written at the latest when its client has kept it for ten seconds.
      Await.await(TIMEOUT, () -> store.metric("ninebark_stripes_packed_bytes_total") > 0);

      closeAll(slow);
      Await.await(TIMEOUT, () -> store.metric("ninebark_stripes_memory_bytes") == 0);
      assertThat(store.stop()).isZero();
      observer.join();
    } finally {
      closeAll(slow);
    }
    System.out.println("peak with slow uploads: " + (peakBytes.get() >> 20) + " MiB");
    assertThat(peakBytes.get()).isBetween(1L, PACKING_LIMIT_BYTES - SYSTEM_BYTES);
  }

  /** Sends the head of an upload, and waits until the server has begun to read its body. */
  private static Socket beginUpload(URL link) throws IOException {
    var client = new Socket(link.getHost(), link.getPort());
    client.setSoTimeout((int) TIMEOUT.toMillis());
    var head =
        "PUT %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\nExpect: 100-continue\r\n\r\n"
            .formatted(link.getFile(), link.getAuthority(), SLOW_BYTES);
    client.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
    assertThat(responseHead(client)).startsWith("HTTP/1.1 100");
    return client;
  }

  private static String responseHead(Socket client) throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = client.getInputStream().read();
      assertThat(next).as("the byte after '%s'", head).isNotNegative();
      head.append((char) next);
    }
    return head.toString();
  }

  private static void closeAll(List<Socket> clients) throws IOException {
    for (var client : clients) {
      client.close();
    }
  }

  private static URL putLink(S3Presigner links, String key) {
    return links
        .presignPutObject(wish ->
            wish.signatureDuration(VALIDITY).putObjectRequest(r -> r.bucket("large").key(key)))
        .url();
  }

  private static URL getLink(S3Presigner links, String key) {
    return links
        .presignGetObject(wish ->
            wish.signatureDuration(VALIDITY).getObjectRequest(r -> r.bucket("large").key(key)))
        .url();
  }

  private static void atOnce(int clients, List<Callable<Boolean>> requests) throws Exception {
    try (var threads = Executors.newFixedThreadPool(clients)) {
      for (var done : threads.invokeAll(requests)) {
        assertThat(done.get()).isTrue();
      }
    }
  }

  private static List<Callable<Boolean>> smallObjects(S3Client s3) {
    var requests = new ArrayList<Callable<Boolean>>();
    for (int i = 0; i < SMALL_OBJECTS; i++) {
      var key = "small/" + i;
      requests.add(() ->
          s3.putObject(r -> r.bucket("large").key(key), RequestBody.fromString(key))
              .sdkHttpResponse()
              .isSuccessful());
    }
    return requests;
  }

  /** Returns true if the object was stored. The body is not copied, because many are sent. */
  private static boolean put(URL link, byte[] body) throws IOException {
    var connection = (HttpURLConnection) link.openConnection();
    connection.setRequestMethod("PUT");
    connection.setDoOutput(true);
    connection.setFixedLengthStreamingMode(body.length);
    try (var out = connection.getOutputStream()) {
      out.write(body);
    }
    return connection.getResponseCode() == 200;
  }

  /** Returns true if an object has the expected content. */
  private static boolean get(URL link, byte[] expected) throws IOException {
    var buffer = new byte[64 << 10];
    int at = 0;
    try (var in = link.openStream()) {
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        if (at + count > expected.length
            || !Arrays.equals(buffer, 0, count, expected, at, at + count)) {
          return false;
        }
        at += count;
      }
    }
    return at == expected.length;
  }

  /** Records the peak of the memory that belongs to no file, until the process has ended. */
  private void observe(long pid) {
    var status = Path.of("/proc/" + pid + "/status");
    try {
      while (!Thread.currentThread().isInterrupted()) {
        for (var line : Files.readAllLines(status)) {
          if (line.startsWith("RssAnon:")) {
            long bytes = Long.parseLong(line.replaceAll("\\D", "")) << 10;
            peakBytes.accumulateAndGet(bytes, Math::max);
          }
        }
        Pace.pause(Duration.ofMillis(20));
      }
    } catch (IOException ended) {
      // The process is gone.
    }
  }
}
