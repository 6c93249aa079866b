package ninebark.deploy.simulation;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A web server that gets notifications about a bucket: each at least once, and those of one key in
 * their order. Threads: one for each connection.
 */
final class EventReceiver {
  static final int PORT = 8000;

  private static final Duration MAX_IDLE = Duration.ofHours(1);

  private static final Pattern EVENT =
      Pattern.compile(
          "\"key\":\"([^\"]*)\".*\"versionId\":\"([^\"]*)\",\"sequencer\":\"([^\"]*)\"");

  private final Scheduler scheduler;
  private final Set<String> versions = new HashSet<>();
  private final Set<Long> numbers = new HashSet<>();
  private final Map<String, Long> newest = new HashMap<>();
  private boolean isCalm;

  EventReceiver(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /** Starts to listen in the current process. */
  void start() {
    SimulatedSockets.listen(PORT, this::serve);
  }

  /** Accepts each message from now on. */
  void calm() {
    isCalm = true;
  }

  boolean has(String version) {
    return versions.contains(version);
  }

  private void serve(SimulatedSockets.Stream stream) {
    var reader = new HttpReader(stream);
    try (stream) {
      while (true) {
        long end = scheduler.nanoTime() + MAX_IDLE.toNanos();
        reader.setEnd(end);
        var _ = reader.readLine();
        var body = new String(reader.readBody(reader.readHeaders()), StandardCharsets.UTF_8);
        boolean isAccepted = isCalm || scheduler.random().nextInt(20) > 0;
        if (isAccepted) {
          receive(body);
        }
        var response =
            "HTTP/1.1 %s\r\ncontent-length: 0\r\n\r\n"
                .formatted(isAccepted ? "200 OK" : "503 Busy");
        var _ = stream.write(ByteBuffer.wrap(response.getBytes(StandardCharsets.US_ASCII)), end);
      }
    } catch (IOException ended) {
      // The gateway has closed the connection, or was killed.
    } catch (RuntimeException unexpected) {
      scheduler.fail(unexpected);
    }
  }

  private void receive(String message) {
    var event = EVENT.matcher(message);
    // There is also one that tests the destination.
    if (event.find()) {
      long number = Long.parseLong(event.group(3), 16);
      var key = event.group(1);
      if (numbers.add(number) && number < newest.getOrDefault(key, 0L)) {
        throw new Violation(
            "change %d of %s was received after change %d".formatted(number, key, newest.get(key)));
      }
      newest.merge(key, number, Math::max);
      versions.add(event.group(2));
    }
  }
}
