package ninebark.bench.drives;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import ninebark.bench.client.Request;

/** Downloads at the rate that takes a third of the drives' time while nothing else runs. */
final class SteadyReads {
  private static final Duration ROUND = Duration.ofMillis(500);
  private static final int SAMPLE_COUNT = 200;
  private static final int BASELINE_ROUNDS = 4;

  private final ModelledDrives drives;
  private final List<Request> gets;
  private final Duration interval;
  private final double aloneSeconds;

  /** Measures the cost and the duration of reads. The store must be idle. */
  SteadyReads(ModelledDrives drives, DriveClients clients, DriveClients.ObjectSet objects)
      throws IOException, InterruptedException {
    this.drives = drives;
    gets = new ArrayList<>(objects.gets());
    var sample = next(SAMPLE_COUNT);
    var start = drives.work();
    clients.send(sample);
    double driveSeconds = drives.work().since(start).busySeconds() / sample.size();
    interval = Duration.ofNanos(1 + (long) (driveSeconds * 1e9 * 3 / DriveRun.DRIVES));
    double sum = 0;
    for (int round = 0; round < BASELINE_ROUNDS; round++) {
      sum += meanSeconds(clients);
    }
    aloneSeconds = sum / BASELINE_ROUNDS;
  }

  /** Reads for half a second. Returns how many times longer reads took than in the idle store. */
  double round(DriveClients clients) throws IOException, InterruptedException {
    return meanSeconds(clients) / aloneSeconds;
  }

  private double meanSeconds(DriveClients clients) throws IOException, InterruptedException {
    return clients.send(next(1 + ROUND.dividedBy(interval)), interval);
  }

  /** Returns further downloads, whose objects are not in the page cache. */
  private List<Request> next(long count) throws IOException {
    drives.evict();
    var some = gets.stream().limit(count).toList();
    Collections.rotate(gets, -some.size());
    return some;
  }
}
