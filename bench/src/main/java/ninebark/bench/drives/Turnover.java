package ninebark.bench.drives;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import ninebark.bench.client.Request;
import ninebark.bench.drives.DriveClients.ObjectSet;

/**
 * Ages a real store by overwriting its objects at random, and measures what {@code ninebark plan}
 * predicts. Each day of a few seconds overwrites an eighth of the objects, and ends when the
 * background work is done. The first turnover only builds up the deleted data of a steady state.
 *
 * <p>Threads: one.
 */
public final class Turnover {
  /**
   * Large, so that a byte costs little CPU time, but several share a pack and leave holes in it.
   */
  public static final long OBJECT_BYTES = 3 << 20;

  public static final int DRIVES = DriveRun.DRIVES;
  public static final int DAYS = 8;

  private static final Duration DAY = Duration.ofSeconds(2);

  /** The figures that are compared. All but the last are seconds of all drives together. */
  public enum Figure {
    UPLOADS("uploads of one day"),
    REENCODING("re-encoding of one day"),
    DAY("one day of uploads, re-encoding and compaction"),
    SCRUB("scrub and consistency check"),
    REBUILD("rebuild of one drive"),
    DELETED_PERCENT("deleted data, % of the used space");

    private final String title;

    Figure(String title) {
      this.title = title;
    }
  }

  /**
   * The plan of the store.
   *
   * @param driveBytes the size of each drive
   * @param overhead the bytes on the drives for each byte in a pack
   */
  public record Forecast(long driveBytes, double overhead, Map<Figure, Double> figures) {}

  private final DriveRun run;
  private final ModelledDrives drives;
  private final Forecast forecast;
  private final ObjectSet objects;
  private final Map<Figure, Double> measured = new EnumMap<>(Figure.class);
  private int lastDay = 1;

  Turnover(DriveRun run, ModelledDrives drives, int objectCount, Forecast forecast) {
    this.run = run;
    this.drives = drives;
    this.forecast = forecast;
    objects = new ObjectSet("STANDARD", OBJECT_BYTES, objectCount);
  }

  void measure(int turnovers) throws IOException, InterruptedException {
    try {
      measureFirstDay();
      // Deleted data is freed at once, as it is within a quarter of an hour of a real day.
      run.start(DRIVES, settings(DAY, "0 s", "1 d"));
      var puts = objects.puts();
      for (int day = 1; day < DAYS; day++) {
        liveThroughDay(puts.subList(day * perDay(), (day + 1) * perDay()));
      }
      System.out.println("the store is filled");
      measureTurnovers(turnovers);
      measureScrub();
      measureRebuild();
    } finally {
      run.stop();
    }
  }

  private int perDay() {
    return objects.count() / DAYS;
  }

  private String settings(Duration day, String grace, String scrubDelay) {
    return """
    disk: {capacity-bytes: %d, reserve-bytes: 1 MiB}
    lifecycle: {day-length: %d s, transition-bytes-per-second: 1 GiB, busy-share-percent: 100}
    garbage-collection: {grace: %s}
    scrub: {start-delay: %s, max-bytes-per-second: 1 GiB}
    """
        .formatted(forecast.driveBytes, day.toSeconds(), grace, scrubDelay);
  }

  /** Measures uploads and re-encoding apart, in a store that frees and so compacts nothing yet. */
  private void measureFirstDay() throws IOException, InterruptedException {
    run.createStore(DRIVES, settings(Duration.ofDays(1), "1 h", "1 d"));
    run.settle();
    var start = drives.work();
    run.clients().send(objects.puts().subList(0, perDay()));
    report(Figure.UPLOADS, drives.work().since(start).busySeconds());
    drives.evict();
    start = drives.work();
    run.server().startReencoding();
    run.await("re-encoding", () -> !run.server().isReencoding());
    report(Figure.REENCODING, drives.work().since(start).busySeconds());
  }

  private void measureTurnovers(int turnovers) throws IOException, InterruptedException {
    var random = new Random(1);
    var puts = new ArrayList<>(objects.puts());
    var start = drives.work();
    double deletedShares = 0;
    for (int turnover = 1; turnover <= turnovers; turnover++) {
      for (int day = 0; day < DAYS; day++) {
        Collections.shuffle(puts, random);
        liveThroughDay(puts.subList(0, perDay()));
        deletedShares += turnover == 1 ? 0 : deletedShare();
      }
      System.out.printf(
          "turnover %d of %d: deleted data takes %.0f %% of the used space%n",
          turnover, turnovers, 100 * deletedShare());
      start = turnover == 1 ? drives.work() : start;
    }
    int days = (turnovers - 1) * DAYS;
    report(Figure.DAY, drives.work().since(start).busySeconds() / days);
    report(Figure.DELETED_PERCENT, 100 * deletedShares / days);
  }

  private void liveThroughDay(List<Request> uploads) throws IOException, InterruptedException {
    var start = drives.work();
    run.clients().send(uploads);
    Thread.sleep(DAY);
    awaitQuiet();
    var work = drives.work().since(start);
    System.out.printf(
        Locale.ROOT,
        "day %d: the drives read %.1f GB and wrote %.1f GB in %.0f s of their time; %.1f GB are used%n",
        ++lastDay,
        work.readBytes() / 1e9,
        work.writtenBytes() / 1e9,
        work.busySeconds(),
        run.server().usedBytes() / 1e9);
  }

  /** Waits for the end of background work. No shard stays in the page cache meanwhile. */
  private void awaitQuiet() throws IOException, InterruptedException {
    DriveWork work;
    do {
      var start = drives.work();
      drives.evict();
      Thread.sleep(DAY);
      work = drives.work().since(start);
    } while (work.bytes() > OBJECT_BYTES);
  }

  private double deletedShare() throws IOException, InterruptedException {
    return 1 - forecast.overhead * objects.count() * OBJECT_BYTES / run.server().usedBytes();
  }

  private void measureScrub() throws IOException, InterruptedException {
    run.start(DRIVES, settings(Duration.ofDays(1), "0 s", "10 s"));
    drives.evict();
    var start = run.awaitReading();
    awaitQuiet();
    report(Figure.SCRUB, drives.work().since(start).busySeconds());
  }

  private void measureRebuild() throws IOException, InterruptedException {
    var disk = drives.mountPoints().get(DRIVES - 1);
    long lostBytes = run.server().heldBytes().get(disk);
    run.await("the release of a disk", () -> run.server().release(disk));
    drives.evict();
    drives.erase(disk);
    var start = run.awaitReading();
    run.await(
        "the rebuild",
        () -> {
          awaitQuiet();
          return run.server().heldBytes().getOrDefault(disk, 0L) >= lostBytes * 0.95;
        });
    report(Figure.REBUILD, drives.work().since(start).busySeconds());
  }

  /** Keeps a figure and prints it at once, so that it is not lost if a later step fails. */
  private void report(Figure figure, double value) {
    measured.put(figure, value);
    System.out.printf(
        Locale.ROOT,
        "%s: measured %.1f, planned %.1f%n",
        figure.title,
        value,
        forecast.figures.get(figure));
  }

  private double ratio(Figure figure) {
    return measured.get(figure) / forecast.figures.get(figure);
  }

  /** Returns true if each measured figure is between half and twice the planned figure. */
  boolean isPlanRight() {
    return measured.keySet().stream()
        .allMatch(figure -> ratio(figure) >= 0.5 && ratio(figure) <= 2);
  }

  String table() {
    var table =
        new StringBuilder(
            "| seconds of all drives | measured | planned | ratio |\n|---|---|---|---|\n");
    measured.forEach((figure, value) ->
        table.append(
            String.format(
                Locale.ROOT,
                "| %s | %.1f | %.1f | %.2f |\n",
                figure.title,
                value,
                forecast.figures.get(figure),
                ratio(figure))));
    return table.toString();
  }
}
