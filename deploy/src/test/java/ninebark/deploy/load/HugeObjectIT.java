package ninebark.deploy.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.metadata.Content;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.HugeObject;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * The life of an object of 5 TB on a packaged server with 512 MiB, while another client writes.
 *
 * <p>No test machine holds 5 TB, so the parts are committed directly to the index. The parts that
 * are read repeat the extents of a real upload. All others name stripes of their own, which the
 * index counts and erases like any others, but whose shards do not exist. The gate has fewer
 * readers, fewer parts and short stripes. With {@code -Dninebark.part.repeats=320}, the soak has
 * parts of 5 GiB and an object of 53 TB.
 */
class HugeObjectIT {
  private static final String BUCKET = "huge";
  private static final String KEY = "object";
  private static final int PARTS = Integer.getInteger("ninebark.parts", Soak.choose(25, 10_000));

  /** A part repeats the model so often, which gives 503 MB in the soak. */
  private static final int PART_REPEATS =
      Integer.getInteger("ninebark.part.repeats", Soak.choose(120, 30));

  private static final int READERS = Soak.choose(40, 400);

  /** The backup begins with these parts, so they can be read. */
  private static final int FIRST_READABLE_PARTS = Soak.choose(2, 20);

  /** The clients read the parts whose numbers are multiples of this. */
  private static final int READ_PART_STEP = 25;

  /** The soak waits for more than one round of the backup. */
  private static final long BACKED_UP_BYTES = Soak.choose(8L << 20, 1_200L << 20);

  /** The scrub would find that shards are missing. */
  private static final String CONFIG =
      """
      scrub: {start-delay: 1 d}
      snapshots: {interval: %s}
      garbage-collection: {grace: %<s}
      """
              .formatted(Soak.choose("1 s", "10 s"))
          + TestStore.FEW_DISKS
          + TestStore.OTHER_ACCOUNT;

  private static final Duration TIMEOUT = Duration.ofMinutes(Soak.choose(5, 60));

  @TempDir Path folder;

  /** Packs in the soak, and one stripe in the gate. */
  private final byte[] model = Bodies.of(1, Soak.choose(48 << 10, 16 << 20));

  private final Map<String, Duration> slowestWrites = new LinkedHashMap<>();
  private long partBytes;
  private long inventedStripeCount;

  private interface Step {
    void run() throws Exception;
  }

  @Test
  void a_huge_object_is_read_explained_backed_up_and_deleted_without_delaying_others()
      throws Exception {
    var data = folder.resolve("data");
    uploadParts(data);
    var environment = new HashMap<>(StoreProcess.thisBuild());
    environment.put("NINEBARK_JAVA_OPTS", Soak.choose("-XX:TieredStopAtLevel=1", ""));
    try (var provider = TestStore.start(folder.resolve("provider"), TestStore.FEW_DISKS);
        var limit = new MemoryLimit(512L << 20);
        var store =
            StoreProcess.startPackaged(
                limit.running(Path.of("package/ninebark").toAbsolutePath().toString()),
                data,
                environment,
                "--config=" + Files.writeString(folder.resolve("ninebark.yaml"), CONFIG));
        var s3 = store.client();
        var other =
            StoreProcess.client(
                store.endpoint(), AwsBasicCredentials.create("APPKEY", "app-secret"))) {
      other.createBucket(r -> r.bucket("other"));
      write(other);

      besideWrites(other, "complete", () -> complete(s3));
      // The server has just started, so a few readers first let it compile its code for downloads.
      besideWrites(other, "first reads", () -> readAtOnce(store, READERS / 20));
      besideWrites(other, "read", () -> readAtOnce(store, READERS));
      besideWrites(other, "explain", () -> explain(store));
      besideWrites(other, "back up", () -> backUpInPart(data, provider));
      besideWrites(
          other,
          "delete",
          () -> {
            s3.deleteObject(r -> r.bucket(BUCKET).key(KEY));
            while (store.metric("ninebark_gc_garbage_stripes_total") < inventedStripeCount) {
              // The page of metrics is too costly to poll more often.
              Pace.pause(Duration.ofSeconds(1));
            }
          });

      assertThat(store.log()).doesNotContain("OutOfMemoryError");
      assertThat(store.stop()).isZero();
    }
    assertThat(slowestWrites.values())
        .as("the slowest writes: %s", slowestWrites)
        .allMatch(time -> time.compareTo(Soak.latencyBound(Duration.ofSeconds(1))) < 0);
  }

  /**
   * All its extents name one real stripe, so this tests the rows of the parts and not the ledger.
   */
  @Test
  @Tag("soak")
  void the_largest_object_that_s3_allows_is_completed_and_read_at_its_end() throws Exception {
    var stripe = Bodies.of(2, 4 << 20);
    try (var store =
            TestStore.start(
                folder.resolve("data"), TestStore.FEW_DISKS + "scrub: {start-delay: 1 d}");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(BUCKET));
      s3.putObject(r -> r.bucket(BUCKET).key(KEY), RequestBody.fromBytes(stripe));
      var index = store.parts().index();
      var object =
          new HugeObject(index.findBucket(BUCKET).orElseThrow(), new ObjectKey(KEY), PARTS);
      var stored =
          index.query(new Query.ReadObject(object.bucket().id(), object.key())).hit().orElseThrow();
      var extents =
          Collections.nCopies(
                  HugeObject.LARGEST_PART_EXTENTS, ((Content.Striped) stored.content()).extents())
              .stream()
              .flatMap(List::stream)
              .toList();
      partBytes = Extent.length(extents);
      object.upload(index, _ -> new Content.Striped(extents));

      complete(s3);

      assertThat(partBytes).isEqualTo(5L << 30);
      assertThat(
              s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(KEY).range("bytes=-" + stripe.length))
                  .asByteArray())
          .isEqualTo(stripe);
    }
  }

  private void uploadParts(Path data) throws Exception {
    try (var store = TestStore.start(data, TestStore.FEW_DISKS + "scrub: {start-delay: 1 d}");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(BUCKET));
      s3.putObject(r -> r.bucket(BUCKET).key(KEY), RequestBody.fromBytes(model));
      var index = store.parts().index();
      var object =
          new HugeObject(index.findBucket(BUCKET).orElseThrow(), new ObjectKey(KEY), PARTS);
      var stored =
          index.query(new Query.ReadObject(object.bucket().id(), object.key())).hit().orElseThrow();
      var real = ((Content.Striped) stored.content()).extents();
      object.upload(index, number -> part(number, real));
    }
  }

  private Content part(int number, List<Extent> real) {
    var extents = new ArrayList<Extent>();
    for (int repeat = 0; repeat < PART_REPEATS; repeat++) {
      if (number <= FIRST_READABLE_PARTS || number % READ_PART_STEP == 0) {
        extents.addAll(real);
      } else {
        var invented = new StripeId(System.currentTimeMillis(), ++inventedStripeCount);
        real.forEach(extent -> extents.add(extent.withStripe(extent.group(), invented)));
      }
    }
    partBytes = Extent.length(extents);
    return new Content.Striped(extents);
  }

  private void besideWrites(S3Client other, String name, Step step) throws Exception {
    var task =
        new FutureTask<>(() -> {
          step.run();
          return name;
        });
    long stepBegan = System.nanoTime();
    Thread.ofPlatform().daemon().start(task);
    long slowest = 0;
    do {
      long began = System.nanoTime();
      assertThat(Duration.ofNanos(began - stepBegan)).as(name).isLessThan(TIMEOUT);
      write(other);
      slowest = Math.max(slowest, System.nanoTime() - began);
      Pace.pause(Duration.ofMillis(50));
    } while (!task.isDone());
    slowestWrites.put(task.get(), Duration.ofNanos(slowest));
    System.out.printf(
        "%s, with %,d bytes: took %d ms, and the slowest write %d ms%n",
        name, PARTS * partBytes, (System.nanoTime() - stepBegan) / 1_000_000, slowest / 1_000_000);
  }

  private static void write(S3Client other) {
    other.putObject(r -> r.bucket("other").key("small"), RequestBody.fromString("x"));
  }

  private void complete(S3Client s3) {
    var parts =
        IntStream.rangeClosed(1, PARTS)
            .mapToObj(number ->
                CompletedPart.builder()
                    .partNumber(number)
                    .eTag(HugeObject.PART_ETAG.value())
                    .build())
            .toList();
    s3.completeMultipartUpload(r ->
        r.bucket(BUCKET)
            .key(KEY)
            .uploadId(HugeObject.UPLOAD.value())
            .multipartUpload(all -> all.parts(parts)));
    assertThat(s3.headObject(r -> r.bucket(BUCKET).key(KEY)).contentLength())
        .isEqualTo(PARTS * partBytes);
  }

  private void readAtOnce(StoreProcess store, int readerCount) throws Exception {
    try (var links = store.presigner();
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var link =
          links
              .presignGetObject(wish ->
                  wish.signatureDuration(TIMEOUT).getObjectRequest(r -> r.bucket(BUCKET).key(KEY)))
              .url();
      var begun = new CountDownLatch(readerCount);
      var readers = new ArrayList<Callable<Boolean>>();
      for (int reader = 0; reader < readerCount; reader++) {
        long endOfPart = (1 + reader % (PARTS / READ_PART_STEP)) * partBytes * READ_PART_STEP;
        readers.add(() -> hasModelBefore(link, endOfPart, begun));
      }
      for (var result : threads.invokeAll(readers)) {
        assertThat(result.get()).isTrue();
      }
    }
  }

  /** Reads a range, but only after the responses to all other readers have begun too. */
  private boolean hasModelBefore(URL link, long end, CountDownLatch begun)
      throws IOException, InterruptedException {
    var connection = (HttpURLConnection) link.openConnection();
    connection.setRequestProperty("Range", "bytes=" + (end - model.length) + "-" + (end - 1));
    try {
      assertThat(connection.getResponseCode()).isEqualTo(206);
    } finally {
      begun.countDown();
    }
    begun.await();
    var buffer = new byte[16 << 10];
    try (var in = connection.getInputStream()) {
      for (int at = 0; at < model.length; at += buffer.length) {
        if (!Arrays.equals(
            buffer, 0, in.readNBytes(buffer, 0, buffer.length), model, at, at + buffer.length)) {
          return false;
        }
      }
    }
    return true;
  }

  private void explain(StoreProcess store) {
    var path = "/explain/object?bucket=" + BUCKET + "&key=" + KEY;
    var ofCommand = store.json(path);
    assertThat(ofCommand.get("bytes").asLong()).isEqualTo(PARTS * partBytes);
    assertThat(ofCommand.get("stripeCount").asInt()).isEqualTo(2_000);
    var ofConsole = store.json(path + "&stripes=64");
    assertThat(ofConsole.get("stripes").size()).isEqualTo(64);
    assertThat(ofConsole.get("examinedBytes").asLong()).isBetween(1L, partBytes);
  }

  private void backUpInPart(Path data, TestStore provider) {
    CommandOutput.printed(
        0, "keys", "root", "backup", folder.resolve("saved.key").toString(), "--data=" + data);
    CommandOutput.succeed(
        TopCommands.backup(TestStore.BOTH_KEYS),
        "start",
        "--to=" + provider.endpoint() + "/backup",
        "--data=" + data);
    try (var archive = provider.client()) {
      while (archive.listObjectsV2(r -> r.bucket("backup")).contents().stream()
              .mapToLong(S3Object::size)
              .sum()
          < BACKED_UP_BYTES) {
        Pace.pause(Duration.ofMillis(500));
      }
    }
  }
}
