package ninebark.bench.drives;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import ninebark.bench.client.Body;
import ninebark.bench.client.BodyHandling;
import ninebark.bench.client.ContentPattern;
import ninebark.bench.client.Endpoint;
import ninebark.bench.client.Outcome;
import ninebark.bench.client.PayloadSigning;
import ninebark.bench.client.Request;
import ninebark.bench.client.RequestSigner;
import ninebark.bench.client.RequestWriter;
import ninebark.bench.client.Transport;
import ninebark.bench.load.BlockingClient;
import ninebark.storagenode.failure.Failures;

/** Sixteen S3 clients that send each request of a list once, and verify what they download. */
final class DriveClients implements AutoCloseable {
  static final String BUCKET = "/drives";

  private static final int CLIENTS = 16;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Transport transport = new Transport(1, false);
  private final RequestWriter writer;

  /** Numbered objects of one size. Their keys are in no order, like hashes. */
  record ObjectSet(String storageClass, long objectBytes, int count) {
    List<Request> puts() {
      return each(i ->
          request("PUT", i)
              .header("x-amz-storage-class", storageClass)
              .body(new Body.Patterned(i % ContentPattern.VARIANT_COUNT, 0, objectBytes)));
    }

    /** Returns the downloads in random order. */
    List<Request> gets() {
      return shuffled(
          each(i ->
              request("GET", i)
                  .reading(
                      new BodyHandling.Verify(i % ContentPattern.VARIANT_COUNT, 0, objectBytes))));
    }

    /** Returns the deletions in random order. */
    List<Request> deletes() {
      return shuffled(each(i -> request("DELETE", i)));
    }

    private Request request(String method, int number) {
      return Request.of(
          method,
          "%s/%s/%d/%08x".formatted(BUCKET, storageClass, objectBytes, Integer.reverse(number)));
    }

    private List<Request> each(IntFunction<Request> request) {
      return IntStream.range(0, count).mapToObj(request).toList();
    }

    private static List<Request> shuffled(List<Request> requests) {
      var copy = new ArrayList<>(requests);
      Collections.shuffle(copy, new Random(1));
      return copy;
    }
  }

  DriveClients(Endpoint endpoint, RequestSigner signer) {
    writer = new RequestWriter(endpoint, signer, PayloadSigning.UNSIGNED, new ContentPattern(1, 0));
  }

  /** Sends requests as fast as the server responds. */
  void send(List<Request> requests) throws IOException, InterruptedException {
    var _ = send(requests, Duration.ZERO);
  }

  /** Sends one request in each interval, at most. Returns their mean duration in seconds. */
  double send(List<Request> requests, Duration interval) throws IOException, InterruptedException {
    var next = new AtomicInteger();
    var nanos = new LongAdder();
    long start = System.nanoTime();
    Callable<Void> client =
        () -> {
          try (var connection = new BlockingClient(transport, writer, TIMEOUT)) {
            for (int i = next.getAndIncrement(); i < requests.size(); i = next.getAndIncrement()) {
              Thread.sleep(interval.multipliedBy(i).minusNanos(System.nanoTime() - start));
              long began = System.nanoTime();
              check(requests.get(i), connection.send(requests.get(i)));
              nanos.add(System.nanoTime() - began);
            }
          }
          return null;
        };
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var result : threads.invokeAll(Collections.nCopies(CLIENTS, client))) {
        result.get();
      }
    } catch (ExecutionException failed) {
      throw new IOException(Failures.describe(failed.getCause()), failed);
    }
    return nanos.sum() / 1e9 / requests.size();
  }

  private static void check(Request request, Outcome outcome) throws IOException {
    if (!(outcome instanceof Outcome.Answer success && success.status() < 300)) {
      throw new IOException(
          "%s %s: found %s, expected success"
              .formatted(
                  request.method(),
                  request.path(),
                  outcome instanceof Outcome.Answer error ? error.text() : outcome));
    }
  }

  @Override
  public void close() {
    transport.close();
  }
}
