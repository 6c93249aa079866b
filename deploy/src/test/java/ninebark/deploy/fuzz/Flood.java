package ninebark.deploy.fuzz;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.deploy.fuzz.FuzzedStore.BucketKind;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Soak;
import software.amazon.awssdk.core.sync.RequestBody;

/** A tenant and a stranger send costly requests, while another account stores and reads objects. */
record Flood(FuzzedStore store) {
  private static final int CONNECTIONS_EACH = 50;

  /**
   * Returns the findings.
   *
   * @param ofStranger is sent to a bucket whose policy makes it as costly as possible
   */
  List<String> faults(List<RequestText> ofTenant, RequestText ofStranger, boolean isLongForm) {
    var session = store.session(BucketKind.PLAIN);
    var patterns =
        IntStream.range(0, 500)
            .mapToObj("\"*${aws:UserAgent}%d\""::formatted)
            .collect(Collectors.joining(",", "[", "]"));
    var policy =
        RequestText.load("slow.txt").getFirst().text().replace(":\"*\"}}", ":" + patterns + "}}");
    int port = store.store().endpoint().getPort();
    if (RequestText.status(session.resolve(new RequestText(policy)).send(port, Instant.now())) / 100
        != 2) {
      return List.of("the costly policy was refused");
    }
    var hostile = new ArrayList<RequestText>();
    for (int i = 0; i < CONNECTIONS_EACH; i++) {
      hostile.add(session.resolve(ofStranger));
      hostile.add(ofTenant.get(i % ofTenant.size()));
    }
    var isOver = new AtomicBoolean();
    var answered = new AtomicInteger();
    var slowest = Duration.ZERO;
    try (var honest = store.store().otherClient();
        var threads = Executors.newCachedThreadPool()) {
      honest.createBucket(bucket -> bucket.bucket("honest"));
      Runnable upload =
          () ->
              honest.putObject(
                  put -> put.bucket("honest").key("cat"), RequestBody.fromBytes(new byte[100_000]));
      Runnable download = () -> honest.getObjectAsBytes(get -> get.bucket("honest").key("cat"));
      upload.run();
      download.run();
      try {
        for (var request : hostile) {
          var bytes = request.bytes(Instant.now());
          threads.execute(() -> {
            while (!isOver.get()) {
              try {
                if (RequestText.status(request.send(port, bytes)) % 503 == 0) {
                  // The senders share the processors with the server.
                  Pace.pause(Duration.ofMillis(200));
                }
                answered.incrementAndGet();
              } catch (UncheckedIOException _) {
                // A hostile request may wait for its turns for longer than its sender does.
              }
            }
          });
        }
        for (int i = 0; i < (isLongForm ? 200 : 20); i++) {
          long start = System.nanoTime();
          (i % 2 == 0 ? upload : download).run();
          var taken = Duration.ofNanos(System.nanoTime() - start);
          slowest = taken.compareTo(slowest) > 0 ? taken : slowest;
          Pace.pause(Duration.ofMillis(100));
        }
      } finally {
        isOver.set(true);
      }
    }
    var result =
        "amid %d hostile requests, the slowest honest one took %d ms"
            .formatted(answered.get(), slowest.toMillis());
    System.out.println(result);
    return slowest.compareTo(Soak.latencyBound(Duration.ofSeconds(1))) > 0
        ? List.of(result)
        : List.of();
  }
}
