package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.erasure.checksum.Sha256;
import ninebark.storagenode.fixture.Waiting;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchBucketException;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * A client of several machines, which writes a new object and reads an older one in each round. It
 * retries a failed request at the next machine, as a load balancer would. An acknowledged object
 * that is missing or has other bytes fails the test at once.
 */
final class FailoverClient implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration PAUSE = Duration.ofSeconds(2);
  private static final String BUCKET = "written-meanwhile";

  /** Objects in the index, in stripes, and now and then in packs of their own. */
  private static final int[] SIZES = {100, 40_000, 3_000, 300_000, 20_000};

  private static final int LARGE_BYTES = 5 << 20;
  private static final int ROUNDS_PER_LARGE = 40;

  private record Stored(String bucket, String key, String sha256) {}

  private final Supplier<List<URI>> endpoints;
  private final Map<URI, S3Client> clients = new ConcurrentHashMap<>();
  private final List<Stored> stored = new CopyOnWriteArrayList<>();
  private final AtomicInteger requestCount = new AtomicInteger();
  private final AtomicInteger roundCount = new AtomicInteger();
  private final AtomicLong longestNanos = new AtomicLong();
  private final CountDownLatch closing = new CountDownLatch(1);
  private final FutureTask<Void> rounds = new FutureTask<>(this::run);
  private int earlierCount;

  FailoverClient(Supplier<List<URI>> endpoints) {
    this.endpoints = endpoints;
  }

  /** Remembers the present objects, except those that need a tier, a restore or a client's key. */
  void learnStoredObjects() {
    var s3 = client(endpoints.get().getFirst());
    for (var bucket : s3.listBuckets().buckets()) {
      for (var object :
          s3.listObjectsV2Paginator(r -> r.bucket(bucket.name()).encodingType("url")).contents()) {
        try {
          stored.add(
              new Stored(bucket.name(), object.key(), read(s3, bucket.name(), object.key())));
        } catch (S3Exception _) {
          // It cannot be read before the test either.
        }
      }
    }
    earlierCount = stored.size();
    assertThat(earlierCount).isGreaterThan(10);
    s3.createBucket(r -> r.bucket(BUCKET));
  }

  void start() {
    Thread.ofPlatform().daemon().start(rounds);
  }

  private Void run() throws InterruptedException {
    var random = new Random(1);
    do {
      int round = roundCount.get();
      var body =
          new byte[round % ROUNDS_PER_LARGE == 0 ? LARGE_BYTES : SIZES[round % SIZES.length]];
      random.nextBytes(body);
      var key = "object-" + round;
      var _ = send(s3 -> s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromBytes(body)));
      stored.add(new Stored(BUCKET, key, Sha256.hex(body)));
      verify(stored.get(random.nextInt(stored.size())));
      roundCount.incrementAndGet();
    } while (!closing.await(PAUSE.toMillis(), TimeUnit.MILLISECONDS));
    return null;
  }

  /** Waits until so many further objects are written. */
  void awaitRounds(int count) throws Exception {
    int wanted = roundCount.get() + count;
    Waiting.await(TIMEOUT, () -> roundCount.get() > wanted || rounds.isDone());
    if (rounds.isDone()) {
      rounds.get();
    }
  }

  void verifyAll() {
    stored.parallelStream().forEach(this::verify);
  }

  private void verify(Stored object) {
    String found = send(s3 -> read(s3, object.bucket, object.key));
    assertThat(found).as("%s", object).isEqualTo(object.sha256);
  }

  private static String read(S3Client s3, String bucket, String key) {
    return Sha256.hex(s3.getObjectAsBytes(r -> r.bucket(bucket).key(key)).asByteArrayUnsafe());
  }

  private <R> R send(Function<S3Client, R> request) {
    long start = System.nanoTime();
    var result = new AtomicReference<R>();
    Waiting.awaitAsserted(
        TIMEOUT,
        () -> {
          var all = endpoints.get();
          assertThat(all).isNotEmpty();
          try {
            result.set(request.apply(client(all.get(requestCount.incrementAndGet() % all.size()))));
          } catch (NoSuchKeyException | NoSuchBucketException lost) {
            throw lost;
          } catch (SdkException | UncheckedIOException unavailable) {
            throw new AssertionError("no machine has served the request", unavailable);
          }
        });
    longestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
    return result.get();
  }

  private S3Client client(URI endpoint) {
    return clients.computeIfAbsent(
        endpoint, _ -> StoreProcess.clientWithoutRetries(endpoint, REQUEST_TIMEOUT));
  }

  String summary() {
    return "%d earlier and %d new objects are intact; the longest request took %d s with its retries"
        .formatted(
            earlierCount, roundCount.get(), Duration.ofNanos(longestNanos.get()).toSeconds());
  }

  @Override
  public void close() {
    closing.countDown();
    rounds.cancel(true);
    clients.values().forEach(S3Client::close);
  }
}
