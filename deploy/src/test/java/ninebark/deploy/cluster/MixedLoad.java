package ninebark.deploy.cluster;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.metadata.fixture.KeyHistory;
import ninebark.metadata.fixture.KeyHistory.Step;
import ninebark.storagenode.fixture.Pace;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Clients that write, delete and read through all gateways, with the history of every key.
 *
 * <p>A few keys have concurrent writers, with and without conditions. All others are written once,
 * and some are deleted. Writes are never retried, because it would be unknown which attempt took
 * effect.
 */
final class MixedLoad implements AutoCloseable {
  /** Some are stored in the index, others as stripes. */
  private static final int[] SIZES = {100, 40 << 10, 5_000, 300 << 10, 300, 1 << 20};

  /** From this size on, a stripe has a shard on every disk of its group. */
  private static final int LARGE = 300 << 10;

  /** From this size on, an upload is written as a pack with the long-term code. */
  private static final int PACKED = (4 << 20) + 1;

  private static final Duration PACK_PACE = Duration.ofSeconds(1);
  private static final Duration PACK_TIMEOUT = Duration.ofMinutes(1);

  private static final int WRITERS = 4;
  private static final int READERS = 2;
  private static final int CONTESTED_COUNT = 8;
  private static final Duration PACE = Duration.ofMillis(8);

  /**
   * Pause after a request without a response. Otherwise thousands of keys with an unknown outcome
   * would have to be read at the end.
   */
  private static final Duration BACK_OFF = Duration.ofMillis(250);

  /** An unreachable gateway must not block all clients for long. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final String bucket;
  private final Duration readLimit;
  private final List<URI> endpoints;
  private final List<S3Client> gateways;
  private final List<Thread> threads = new ArrayList<>();
  private final Map<String, KeyHistory> histories = new ConcurrentHashMap<>();
  private final Map<String, Long> values = new ConcurrentHashMap<>();
  private final List<String> written = new CopyOnWriteArrayList<>();
  private final AtomicLong lastValue = new AtomicLong(KeyHistory.ABSENT);
  private final AtomicLong smallWritten = new AtomicLong(Long.MIN_VALUE);
  private final AtomicLong largeWritten = new AtomicLong(Long.MIN_VALUE);
  private final AtomicLong packWritten = new AtomicLong(Long.MIN_VALUE);
  private final AtomicInteger reads = new AtomicInteger();

  /** True for the acknowledged uploads. */
  private final Map<String, Boolean> uploads = new ConcurrentHashMap<>();

  private final AtomicInteger unacknowledged = new AtomicInteger();
  private final Queue<String> errors = new ConcurrentLinkedQueue<>();
  private final Queue<String> unreadableKeys = new ConcurrentLinkedQueue<>();
  private final Queue<String> errorResponses = new ConcurrentLinkedQueue<>();
  private volatile boolean stopped;

  /**
   * Creates the bucket and starts the clients.
   *
   * @param readLimit every key must be readable at one of the gateways within this time
   */
  static MixedLoad start(
      String bucket, List<URI> endpoints, SplittableRandom random, Duration readLimit) {
    var load = new MixedLoad(bucket, endpoints, readLimit);
    // Processes that have just started may respond late.
    try (var client = StoreProcess.client(endpoints.getFirst())) {
      client.createBucket(r -> r.bucket(bucket));
    }
    for (int i = 0; i < WRITERS + READERS; i++) {
      var choices = random.split();
      Runnable work = i < WRITERS ? () -> load.write(choices) : () -> load.read(choices);
      load.threads.add(Thread.ofPlatform().name("client-" + i).start(() -> load.repeat(work)));
    }
    return load;
  }

  private MixedLoad(String bucket, List<URI> endpoints, Duration readLimit) {
    this.bucket = bucket;
    this.readLimit = readLimit;
    this.endpoints = endpoints;
    gateways =
        endpoints.stream().map(each -> StoreProcess.clientWithoutRetries(each, TIMEOUT)).toList();
  }

  /** Adds a patient client with bodies above 4 MiB to each gateway, which may block it for long. */
  void addPackWriters(SplittableRandom random) {
    for (var endpoint : endpoints) {
      var choices = random.split();
      threads.add(
          Thread.ofPlatform()
              .name("pack-client")
              .start(() -> {
                try (var s3 = StoreProcess.clientWithoutRetries(endpoint, PACK_TIMEOUT)) {
                  repeat(() -> writePack(s3, choices));
                }
              }));
    }
  }

  private void writePack(S3Client s3, SplittableRandom choices) {
    long value = lastValue.incrementAndGet();
    var key = choices.nextInt(3) == 0 ? contested(choices) : "once-" + value;
    put(s3, key, new Step.Write(value), value, "", PACKED + choices.nextInt(2 << 20));
    written.add(key);
    Pace.pause(PACK_PACE);
  }

  private void repeat(Runnable work) {
    try {
      while (!stopped) {
        work.run();
        Pace.pause(PACE);
      }
    } catch (RuntimeException | Error broken) {
      errors.add("client failed: " + broken);
    }
  }

  private KeyHistory history(String key) {
    return histories.computeIfAbsent(key, _ -> new KeyHistory());
  }

  private S3Client gateway(SplittableRandom choices) {
    return gateways.get(choices.nextInt(gateways.size()));
  }

  private void write(SplittableRandom choices) {
    boolean fight = choices.nextInt(3) == 0;
    if (choices.nextInt(8) == 0) {
      var key =
          fight || written.isEmpty()
              ? contested(choices)
              : written.get(choices.nextInt(written.size()));
      change(new Step.Delete(), () -> delete(gateway(choices), key), history(key));
    } else if (fight) {
      fight(gateway(choices), contested(choices), choices);
    } else {
      long value = lastValue.incrementAndGet();
      var key = "once-" + value;
      put(gateway(choices), key, new Step.Write(value), value, "");
      written.add(key);
    }
  }

  private static String contested(SplittableRandom choices) {
    return "contested-" + choices.nextInt(CONTESTED_COUNT);
  }

  /** Writes a key that has other writers; every second write has a condition. */
  private void fight(S3Client s3, String key, SplittableRandom choices) {
    long value = lastValue.incrementAndGet();
    if (choices.nextBoolean()) {
      put(s3, key, new Step.Write(value), value, "");
      return;
    }
    look(s3, key, true)
        .ifPresent(found -> put(s3, key, new Step.Swap(found.value, value), value, found.etag));
  }

  private void put(S3Client s3, String key, Step step, long value, String expected) {
    put(s3, key, step, value, expected, SIZES[(int) (value % SIZES.length)]);
  }

  private void put(S3Client s3, String key, Step step, long value, String expected, int size) {
    var body = Bodies.of(value, size);
    var md5 = Bodies.md5(body);
    values.put(md5, value);
    uploads.put(upload(key, md5), false);
    long called = System.nanoTime();
    boolean acknowledged =
        change(
            step,
            () ->
                s3.putObject(
                    r -> {
                      r.bucket(bucket).key(key);
                      if (step instanceof Step.Swap(long held, _)) {
                        if (held == KeyHistory.ABSENT) {
                          r.ifNoneMatch("*");
                        } else {
                          r.ifMatch(expected);
                        }
                      }
                    },
                    RequestBody.fromBytes(body)),
            history(key));
    if (acknowledged) {
      uploads.put(upload(key, md5), true);
      (size < LARGE ? smallWritten : size < PACKED ? largeWritten : packWritten)
          .accumulateAndGet(called, Math::max);
    }
  }

  /**
   * Uses DeleteObjects with one key. The JDK's client retries a request without a body if the
   * connection is closed, and the retry could undo a write of another client.
   */
  private void delete(S3Client s3, String key) {
    var only = ObjectIdentifier.builder().key(key).build();
    var answer = s3.deleteObjects(r -> r.bucket(bucket).delete(d -> d.objects(only)));
    if (answer.hasErrors()) {
      throw SdkClientException.create("not deleted: " + answer.errors());
    }
  }

  private boolean change(Step step, Runnable request, KeyHistory history) {
    long called = System.nanoTime();
    try {
      request.run();
      history.completed(step, called, System.nanoTime());
      return true;
    } catch (S3Exception refused) {
      boolean conditionFailed = refused.statusCode() == 412 || refused.statusCode() == 404;
      if (conditionFailed && step instanceof Step.Swap(long expected, _)) {
        history.completed(new Step.RefusedSwap(expected), called, System.nanoTime());
      } else {
        history.unacknowledged(step, called);
        if (refused.statusCode() < 500 && refused.statusCode() != 409) {
          errors.add(step + ": " + refused.getMessage());
        }
      }
    } catch (SdkException unknownOutcome) {
      history.unacknowledged(step, called);
      Pace.pause(BACK_OFF);
    }
    unacknowledged.incrementAndGet();
    return false;
  }

  private void read(SplittableRandom choices) {
    var key =
        written.isEmpty() || choices.nextInt(4) == 0
            ? contested(choices)
            : written.get(choices.nextInt(written.size()));
    readAnywhere(key, choices.nextInt(gateways.size()), choices.nextInt(3) == 0);
  }

  /** Reads at the next gateway if one is unavailable, until the limit has passed. */
  private void readAnywhere(String key, int first, boolean head) {
    long started = System.nanoTime();
    int next = first;
    do {
      if (look(gateways.get(next++ % gateways.size()), key, head).isPresent()) {
        return;
      }
    } while (next - first < gateways.size() || System.nanoTime() - started < readLimit.toNanos());
    unreadableKeys.add(
        key + " was not readable at any gateway for " + readLimit.toSeconds() + " s");
  }

  /** The value and the ETag of a key. */
  private record Found(long value, String etag) {}

  /** Returns the value of a key; empty if the gateway is unavailable or responds with an error. */
  private Optional<Found> look(S3Client s3, String key, boolean head) {
    long called = System.nanoTime();
    var found = new Found(KeyHistory.ABSENT, "");
    try {
      if (head) {
        var etag = s3.headObject(r -> r.bucket(bucket).key(key)).eTag();
        found = new Found(value(key, etag.replace("\"", "")), etag);
      } else {
        var body = s3.getObjectAsBytes(r -> r.bucket(bucket).key(key)).asByteArrayUnsafe();
        found = new Found(value(key, Bodies.md5(body)), "");
      }
    } catch (NoSuchKeyException absent) {
      // Valid if it matches the history.
    } catch (S3Exception refused) {
      errorResponses.add("reading " + key + ": " + refused.getMessage());
      return Optional.empty();
    } catch (SdkException unreachable) {
      return Optional.empty();
    }
    history(key).completed(new Step.Read(found.value), called, System.nanoTime());
    reads.incrementAndGet();
    return Optional.of(found);
  }

  private long value(String key, String md5) {
    var value = values.get(md5);
    if (value == null) {
      errors.add(key + " has data that was never written");
      return -1;
    }
    return value;
  }

  /** Returns true if a small and a large write that started after this time were acknowledged. */
  boolean hasWrittenSince(long moment) {
    return smallWritten.get() - moment > 0 && largeWritten.get() - moment > 0;
  }

  boolean hasWrittenPackSince(long moment) {
    return packWritten.get() - moment > 0;
  }

  int reads() {
    return reads.get();
  }

  /** Names the upload of a body, which happens at most once. */
  static String upload(String key, String md5) {
    return key + " " + md5;
  }

  /** Returns all uploads by their names, with true for the acknowledged ones. */
  Map<String, Boolean> uploads() {
    return Map.copyOf(uploads);
  }

  /** Returns the reads that a gateway answered with an error. */
  List<String> failedReads() {
    return List.copyOf(errorResponses);
  }

  /** Ignores previous failed reads, after all gateways were down. */
  void ignoreFailedReads() {
    unreadableKeys.clear();
  }

  /** Reads every key once more, and returns all violations of the histories. */
  List<String> evaluate() {
    int next = 0;
    for (var key : histories.keySet()) {
      readAnywhere(key, next++ % gateways.size(), false);
    }
    var wrong = new ArrayList<>(errors);
    wrong.addAll(unreadableKeys);
    histories.forEach(
        (key, history) -> history.violation().ifPresent(why -> wrong.add(key + ": " + why)));
    return wrong;
  }

  @Override
  public String toString() {
    return uploads.values().stream().filter(isAcknowledged -> isAcknowledged).count()
        + " writes acknowledged, "
        + unacknowledged
        + " not acknowledged, "
        + reads
        + " reads";
  }

  /** Returns when every client has finished its last request. */
  void stop() throws InterruptedException {
    stopped = true;
    for (var thread : threads) {
      thread.join();
    }
  }

  @Override
  public void close() {
    try {
      stop();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    gateways.forEach(S3Client::close);
  }
}
