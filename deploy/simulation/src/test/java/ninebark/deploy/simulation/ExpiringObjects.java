package ninebark.deploy.simulation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import ninebark.deploy.process.SimulatedGateway;
import ninebark.gateway.http.message.Headers;

/** Objects that a lifecycle rule deletes after a day: not sooner, and not much later. */
final class ExpiringObjects {
  static final String BUCKET = "expiring";

  private static final byte[] RULES =
      ("<LifecycleConfiguration><Rule><ID>all</ID><Status>Enabled</Status><Filter/>"
              + "<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>")
          .getBytes(StandardCharsets.UTF_8);

  private record Written(String key, long nanos) {}

  private final Scheduler scheduler;
  private final List<Written> objects = new ArrayList<>();

  ExpiringObjects(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  static HttpConnection.Response putRules(Clients.Session session) throws IOException {
    return session.send("PUT", "/" + BUCKET, "lifecycle=", Headers.EMPTY, RULES);
  }

  void put(Clients.Session session, byte[] body) throws IOException {
    var key = "object-" + objects.size() + "-" + scheduler.nanoTime();
    long now = scheduler.nanoTime();
    var stored = session.send("PUT", "/" + BUCKET + "/" + key, "", Headers.EMPTY, body);
    if (stored.status() != 200) {
      throw Clients.unexpected("PUT " + key, stored);
    }
    objects.add(new Written(key, now));
  }

  /** Checks an object that is not a day old yet. */
  void check(Clients.Session session) throws IOException {
    if (objects.isEmpty()) {
      return;
    }
    var object = objects.get(scheduler.random().nextInt(objects.size()));
    var found =
        session.send("HEAD", "/" + BUCKET + "/" + object.key, "", Headers.EMPTY, new byte[0]);
    // Clocks of processes differ by some minutes.
    long day = SimulatedGateway.DAY.toNanos() / 2;
    if (found.status() != 200 && scheduler.nanoTime() - object.nanos < day) {
      throw new Violation(object.key + " was deleted before its time");
    }
  }

  /** Waits until all have expired. */
  void awaitEnd(Clients.Session session) throws IOException, InterruptedException {
    for (var object : objects) {
      var path = "/" + BUCKET + "/" + object.key;
      while (isAwaited(session.send("HEAD", path, "", Headers.EMPTY, new byte[0]))) {
        Thread.sleep(SimulatedGateway.DAY.dividedBy(10));
      }
    }
  }

  /** An object that was stored while most clocks were days ahead keeps that date. */
  private boolean isAwaited(HttpConnection.Response head) {
    var latest = Instant.ofEpochMilli(scheduler.trueMillis()).plus(Duration.ofHours(1));
    return head.status() != 404
        && head.headers()
            .first("last-modified")
            .map(date -> DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from))
            .filter(latest::isBefore)
            .isEmpty();
  }
}
