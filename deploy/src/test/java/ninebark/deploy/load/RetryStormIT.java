package ninebark.deploy.load;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.PreloadedLibrary;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.failure.Backoff;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * Clients arrive at a fixed rate, which the drive can serve, and retry after a time-out. A pause of
 * the server creates a backlog. If the server then works only for clients that have left, their
 * retries keep it overloaded for ever, which is called a metastable failure.
 */
@Tag("soak")
class RetryStormIT {
  private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(5);
  private static final int ATTEMPTS = 4;
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(1));
  private static final double LOAD = 0.6;
  private static final int SAMPLE = 100;
  private static final int BYTES = 20_000;

  @TempDir Path folder;

  /** The number of attempts that have succeeded since the last one that has failed. */
  private final AtomicInteger streak = new AtomicInteger();

  private final Map<String, Integer> outcomes = new ConcurrentSkipListMap<>();

  @Test
  void an_overload_of_the_drive_ends_although_the_load_stays_and_clients_retry() throws Exception {
    var config = Files.writeString(folder.resolve("ninebark.yaml"), TestStore.FEW_DISKS);
    var options =
        StoreProcess.Options.PLAIN
            .within(List.of("env", PreloadedLibrary.compile("drives/one-head.c", folder)))
            .with("--config", config.toString());
    try (var store = StoreProcess.start(folder.resolve("data"), options);
        var s3 = store.client();
        var links = store.presigner();
        var clients = Executors.newVirtualThreadPerTaskExecutor();
        var arrivals = Executors.newSingleThreadScheduledExecutor()) {
      s3.createBucket(r -> r.bucket("busy"));
      s3.putObject(r -> r.bucket("busy").key("k"), RequestBody.fromBytes(Bodies.of(1, BYTES)));
      var link =
          links
              .presignGetObject(wish ->
                  wish.signatureDuration(Duration.ofHours(1))
                      .getObjectRequest(r -> r.bucket("busy").key("k")))
              .url();
      long interval = (long) (nanosPerDownload(link) / LOAD);
      var _ =
          arrivals.scheduleAtFixedRate(
              () -> clients.execute(() -> download(link)), 0, interval, TimeUnit.NANOSECONDS);

      signal(store, "STOP");
      Pace.pause(CLIENT_TIMEOUT.multipliedBy(3));
      streak.set(0);
      signal(store, "CONT");

      assertThat(Waiting.holdsWithin(Duration.ofMinutes(2), () -> streak.get() > 4 * SAMPLE))
          .as("downloads succeed at their first attempt again: %s", outcomes)
          .isTrue();
    }
  }

  private static void signal(StoreProcess store, String signal) throws Exception {
    Program.run(new ProcessBuilder("kill", "-" + signal, "" + store.pid()), StoreProcess.TIMEOUT);
  }

  private static long nanosPerDownload(URL link) throws Exception {
    long began = System.nanoTime();
    try (var threads = Executors.newFixedThreadPool(4)) {
      Callable<String> one = () -> attempt(link);
      for (var outcome : threads.invokeAll(Collections.nCopies(SAMPLE, one))) {
        assertThat(outcome.get()).isEqualTo("200");
      }
    }
    return (System.nanoTime() - began) / SAMPLE;
  }

  private void download(URL link) {
    for (int count = 0; count < ATTEMPTS; count++) {
      var outcome = attempt(link);
      outcomes.merge(outcome, 1, Integer::sum);
      if (outcome.equals("200")) {
        streak.incrementAndGet();
        return;
      }
      streak.set(0);
      Pace.pause(BACKOFF.pause(count));
    }
  }

  /** Returns the status of the response, or the kind of the failure. */
  private static String attempt(URL link) {
    try (var socket = new Socket(link.getHost(), link.getPort())) {
      socket.setSoTimeout((int) CLIENT_TIMEOUT.toMillis());
      var request = "GET %s HTTP/1.1\r\nhost: %s\r\nconnection: close\r\n\r\n";
      socket
          .getOutputStream()
          .write(request.formatted(link.getFile(), link.getAuthority()).getBytes(ISO_8859_1));
      var response = new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
      return response.startsWith("HTTP/1.1 200") && response.length() > BYTES
          ? "200"
          : response.lines().findFirst().orElse("closed");
    } catch (IOException failure) {
      return failure.getClass().getSimpleName();
    }
  }
}
