package ninebark.bench.drives;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.ToLongFunction;
import ninebark.bench.client.Request;
import ninebark.bench.drives.DriveClients.ObjectSet;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.file.Folders;

/** The measurements of one build. Each object size gets a new store. Threads: one. */
final class DriveRun {
  static final int DRIVES = 8;

  /** The names of all rows, in the order of the table. */
  static final List<String> ROWS =
      List.of(
          "rebuild-500k",
          "rebuild-8m",
          "rebuild-19m",
          "rebuild-turned-500k",
          "rebuild-turned-8m",
          "rebuild-turned-19m",
          "rebuild-spread-500k",
          "rebuild-spread-8m",
          "rebuild-spread-19m",
          "rebuild-beside-clients-256k",
          "get-64k",
          "get-256k",
          "get-1m",
          "get-16m",
          "put-64k",
          "put-256k",
          "put-1m",
          "put-16m",
          "space-20k",
          "space-100k",
          "space-1m",
          "scrubbing",
          "re-encoding",
          "compaction",
          "rebalancing");

  private static final List<String> SIZES = List.of("64k", "256k", "1m", "16m");

  /** With {@link #FIXED_CODE}, these objects have shards of 100 KiB, 1.6 MiB and 3.8 MiB. */
  private static final List<String> REBUILT_SIZES = List.of("500k", "8m", "19m");

  private static final String FIXED_CODE =
      "classes: {STANDARD: {scheme: \"RS(5,3)\"}}\nstripes: {pack-memory-bytes: 128 MiB}\n";
  private static final int MEASURED_REQUESTS = 600;
  private static final int MEASURED_SECONDS = 10;
  private static final int MAX_OBJECTS = 4096;
  private static final int READ_ROUNDS = 8;
  private static final long SPACE_BYTES = 16 << 20;

  /** Background work has begun when the drives have transferred this much. */
  private static final long NOTICEABLE_BYTES = 1 << 20;

  /** The rate at which a full drive of 16 TB is scrubbed in 14 days. */
  private static final long SCRUB_BYTES_PER_SECOND = 13_000_000;

  static final String NO_SCRUB = "scrub: {start-delay: 1 h}\n";

  /** Frees space at once. Its frequent commits cost the drives that mirror the index. */
  static final String NO_GRACE = NO_SCRUB + "garbage-collection: {grace: 0 s}\n";

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration QUIET_TIME = Duration.ofSeconds(4);
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private final ModelledDrives drives;
  private final DriveServer.Starter starter;
  private final Path folder;
  private final long dataBytes;
  private final List<String> rows;
  private final Map<String, String> results = new HashMap<>();
  private Optional<Running> running = Optional.empty();

  private record Running(DriveServer server, DriveClients clients) {}

  DriveRun(
      ModelledDrives drives,
      DriveServer.Starter starter,
      Path folder,
      long dataBytes,
      List<String> rows) {
    this.drives = drives;
    this.starter = starter;
    this.folder = folder;
    this.dataBytes = dataBytes;
    this.rows = rows;
  }

  /** Returns the result of each row. */
  Map<String, String> measure() throws IOException, InterruptedException {
    try {
      if (wants("put-.*")) {
        measureUploads();
      }
      for (var size : SIZES) {
        if (wants("(get|rebuild.*)-" + size)) {
          measureObjects(size);
        }
      }
      for (var size : REBUILT_SIZES) {
        measureRebuilds(size);
      }
      if (wants("space-.*")) {
        measureSpace();
      }
      if (wants("compaction")) {
        measureCompaction();
      }
      if (wants("re-encoding|scrubbing|rebalancing")) {
        measureBackgroundWork();
      }

      return results;
    } finally {
      stop();
    }
  }

  private void measureUploads() throws IOException, InterruptedException {
    createStore(DRIVES, NO_SCRUB);
    // The first uploads create containers, and run before the server's code is compiled.
    clients().send(objects("STANDARD", "512k", dataBytes / 4).puts());
    settle();
    for (var size : SIZES) {
      if (wants("put-" + size)) {
        var objects = objects("STANDARD", size, dataBytes);
        measureRequests("put-" + size, objects.puts(), objects);
      }
    }
  }

  private void measureObjects(String size) throws IOException, InterruptedException {
    createStore(DRIVES, NO_GRACE);
    var objects = objects("STANDARD", size, dataBytes);
    clients().send(objects.puts());
    server().startReencoding();
    settle();
    start(DRIVES, NO_SCRUB);
    settle();
    if (wants("get-" + size)) {
      measureRequests("get-" + size, objects.gets(), objects);
    }
    if (wants("rebuild-beside-clients-" + size)) {
      settle();
      measureRebuild(
          "rebuild-beside-clients-" + size,
          replaceDrive(DRIVES - 1),
          Optional.of(new SteadyReads(drives, clients(), objects)));
    }
  }

  private void measureRequests(String row, List<Request> all, ObjectSet objects)
      throws IOException, InterruptedException {
    var requests = all.stream().limit(MEASURED_REQUESTS).toList();
    var start = drives.work();
    clients().send(requests);
    report(row, drives.work().since(start).perRequest(requests.size(), objects.objectBytes()));
  }

  /** Measures rebuilds of objects as they were uploaded, without re-encoding. */
  private void measureRebuilds(String size) throws IOException, InterruptedException {
    var objects = objects("STANDARD", size, dataBytes);
    if (wants("rebuild-(turned-)?" + size)) {
      createStore(DRIVES, NO_GRACE + FIXED_CODE);
      upload(objects, objects.puts());
      settle();
      measureRebuild("rebuild-" + size, replaceDrive(DRIVES - 1), Optional.empty());
    }
    if (wants("rebuild-turned-" + size)) {
      // One source has been rebuilt itself, and all have holes.
      drives.setDelays(false);
      var random = new Random(1);
      for (int half = 0; half < 2; half++) {
        upload(objects, objects.puts().stream().filter(_ -> random.nextBoolean()).toList());
      }
      settle();
      measureRebuild("rebuild-turned-" + size, replaceDrive(DRIVES - 2), Optional.empty());
    }
    if (wants("rebuild-spread-" + size)) {
      createStore(DRIVES + 1, NO_SCRUB + FIXED_CODE);
      upload(objects, objects.puts());
      settle();
      var loss = loss(DRIVES);
      var disk = drives.mountPoints().get(DRIVES);
      await("the release of a disk", () -> server().release(disk));
      server().fail(disk);
      measureRebuild("rebuild-spread-" + size, loss, Optional.empty());
    }
  }

  /** Sends few large objects at once, because those without memory for a pack get short shards. */
  private void upload(ObjectSet objects, List<Request> puts)
      throws IOException, InterruptedException {
    int atOnce = objects.objectBytes() > 1 << 20 ? 3 : puts.size();
    for (int from = 0; from < puts.size(); from += atOnce) {
      clients().send(puts.subList(from, Math.min(puts.size(), from + atOnce)));
    }
  }

  /** The bytes of shards on a lost drive, and on all others. */
  private record Loss(long lostBytes, long keptBytes) {}

  private Loss loss(int drive) throws IOException, InterruptedException {
    long lostBytes = server().heldBytes().get(drives.mountPoints().get(drive));
    return new Loss(lostBytes, heldBytes() - lostBytes);
  }

  private Loss replaceDrive(int drive) throws IOException, InterruptedException {
    var loss = loss(drive);
    var disk = drives.mountPoints().get(drive);
    await("the release of a disk", () -> server().release(disk));
    drives.evict();
    drives.setDelays(false);
    drives.erase(disk);
    drives.setDelays(true);
    return loss;
  }

  private static Duration serverCpuTime() {
    return ProcessHandle.current()
        .descendants()
        .flatMap(process -> process.info().totalCpuDuration().stream())
        .reduce(Duration.ZERO, Duration::plus);
  }

  /** The state of a rebuild just after a write. */
  private record Progress(long rebuiltBytes, DriveWork work) {}

  /**
   * Without clients, leaves out the first quarter, in which batches grow and code is compiled,
   * because a real rebuild takes hours.
   */
  private void measureRebuild(String row, Loss loss, Optional<SteadyReads> reads)
      throws IOException, InterruptedException {
    var slowdown = new DoubleSummaryStatistics();
    Step meanwhile =
        reads.isPresent()
            ? () -> slowdown.accept(reads.get().round(clients()))
            : () -> Thread.sleep(POLL_INTERVAL);
    var start = reads.isPresent() ? readUntilWritten(reads.get()) : awaitReading();
    var first =
        reads.isPresent()
            ? new Progress(0, start)
            : awaitRebuilt(loss, loss.lostBytes / 4, meanwhile);
    var cpuBefore = serverCpuTime();
    var last = awaitRebuilt(loss, loss.lostBytes / 100 * 98, meanwhile);
    long bytes = last.rebuiltBytes - first.rebuiltBytes;
    report(
        row,
        bytes <= 0
            ? "too short to measure; raise --bytes"
            : last.work.since(first.work).asRebuild(bytes, serverCpuTime().minus(cpuBefore))
                + (reads.isPresent() ? describe(slowdown) : ""));
  }

  private Progress awaitRebuilt(Loss loss, long leastBytes, Step meanwhile)
      throws IOException, InterruptedException {
    var deadline = Deadline.after(TIMEOUT);
    while (!deadline.left().isZero()) {
      meanwhile.run();
      var held = server().heldBytes();
      double seconds = drives.seconds();
      long bytes =
          drives.mountPoints().stream()
                  .limit(DRIVES)
                  .mapToLong(disk -> held.getOrDefault(disk, 0L))
                  .sum()
              - loss.keptBytes;
      if (bytes >= leastBytes) {
        // A busy drive reports its counters late.
        return new Progress(bytes, new DriveWork(seconds, drives.work().drives()));
      }
    }
    throw timeout("a rebuild");
  }

  private void measureSpace() throws IOException, InterruptedException {
    // The default of sixteen folders re-encodes with RS(10,4).
    createStore(0, NO_GRACE);
    for (var size : List.of("20k", "100k", "1m")) {
      if (wants("space-" + size)) {
        long before = heldBytes();
        var objects = objects("STANDARD", size, SPACE_BYTES);
        clients().send(objects.puts());
        server().startReencoding();
        settle();
        report(
            "space-" + size,
            String.format(
                Locale.ROOT,
                "**%.2f** bytes per byte",
                (heldBytes() - before) / (double) (objects.count() * objects.objectBytes())));
      }
    }
  }

  private void measureCompaction() throws IOException, InterruptedException {
    var objects = objects("STANDARD", "256k", dataBytes);
    var reads = createStoreWithReads(objects);
    drives.setDelays(false);
    server().startReencoding();
    await("re-encoding", () -> !server().isReencoding());
    settle();
    clients().send(objects.deletes().subList(0, objects.count() / 2));
    // Compaction follows a re-encoding at once.
    server().startReencoding();
    measureWork("compaction", reads, DriveWork::writtenBytes);
  }

  private void measureBackgroundWork() throws IOException, InterruptedException {
    var reads = createStoreWithReads(objects("STANDARD", "256k", dataBytes));
    server().startReencoding();
    if (wants("re-encoding")) {
      measureWork("re-encoding", reads, DriveWork::writtenBytes);
    }
    if (wants("scrubbing|rebalancing")) {
      settle();
    }
    if (wants("scrubbing")) {
      long seconds = Math.ceilDiv(heldBytes() / DRIVES, SCRUB_BYTES_PER_SECOND);
      start(DRIVES, "scrub: {start-delay: 0 s, hdd-interval: %d s}\n".formatted(seconds));
      measureWork("scrubbing", reads, DriveWork::readBytes);
    }
    if (wants("rebalancing")) {
      start(DRIVES + 1, NO_SCRUB);
      measureWork("rebalancing", reads, DriveWork::writtenBytes);
    }
  }

  /** Creates a store with these objects, and with others for clients, which are not re-encoded. */
  private SteadyReads createStoreWithReads(ObjectSet objects)
      throws IOException, InterruptedException {
    createStore(DRIVES, NO_GRACE);
    var read = objects("REDUCED_REDUNDANCY", "256k", dataBytes / 4);
    clients().send(read.puts());
    clients().send(objects.puts());
    settle();
    return new SteadyReads(drives, clients(), read);
  }

  /**
   * Measures background work, first alone and then beside reads.
   *
   * @param progress a counter that grows until the work ends; later reads are left out
   */
  private void measureWork(String row, SteadyReads reads, ToLongFunction<DriveWork> progress)
      throws IOException, InterruptedException {
    drives.evict();
    var start = awaitReading();
    await(
        row,
        () -> {
          var work = drives.work().since(start);
          return work.bytes() > dataBytes / 4 || work.seconds() > MEASURED_SECONDS;
        });
    var alone = drives.work().since(start);
    var slowdown = new DoubleSummaryStatistics();
    var sinceProgress = new DoubleSummaryStatistics();
    var last = drives.work();
    for (int round = 0; round < READ_ROUNDS; round++) {
      sinceProgress.accept(reads.round(clients()));
      var now = drives.work();
      if (progress.applyAsLong(now.since(last)) > NOTICEABLE_BYTES) {
        slowdown.combine(sinceProgress);
        sinceProgress = new DoubleSummaryStatistics();
        last = now;
      }
    }
    report(
        row,
        String.format(
                Locale.ROOT,
                "**%.2f MB** per seek",
                alone.bytes() / 1e6 / Math.max(1, alone.seeks()))
            + describe(slowdown));
  }

  private static String describe(DoubleSummaryStatistics slowdown) {
    return slowdown.getCount() == 0
        ? "; no progress beside reads"
        : String.format(Locale.ROOT, "; reads take **%.1f** times as long", slowdown.getAverage());
  }

  /** Waits until background work reads. Returns the last counters from before that. */
  DriveWork awaitReading() throws IOException, InterruptedException {
    return awaitGrowth(DriveWork::readBytes, () -> Thread.sleep(POLL_INTERVAL.dividedBy(4)));
  }

  /** Reads until background work writes. Returns the last counters from before that. */
  private DriveWork readUntilWritten(SteadyReads reads) throws IOException, InterruptedException {
    return awaitGrowth(DriveWork::writtenBytes, () -> reads.round(clients()));
  }

  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  private DriveWork awaitGrowth(ToLongFunction<DriveWork> bytes, Step meanwhile)
      throws IOException, InterruptedException {
    var first = drives.work();
    var last = first;
    while (last.since(first).seconds() < TIMEOUT.toSeconds()) {
      meanwhile.run();
      var now = drives.work();
      if (bytes.applyAsLong(now.since(first)) > NOTICEABLE_BYTES) {
        return last;
      }
      last = now;
    }
    throw timeout("background work");
  }

  /** Lets all background work end, and empties the page cache. */
  void settle() throws IOException, InterruptedException {
    drives.setDelays(false);
    await(
        "the end of background work",
        () -> {
          boolean wasReencoding = server().isReencoding();
          long held = heldBytes();
          var start = drives.work();
          Thread.sleep(wasReencoding ? Duration.ofSeconds(1) : QUIET_TIME);
          return !wasReencoding
              && held == heldBytes()
              && drives.work().since(start).bytes() < NOTICEABLE_BYTES;
        });
    drives.evict();
    drives.setDelays(true);
  }

  interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  void await(String what, Condition condition) throws IOException, InterruptedException {
    var deadline = Deadline.after(TIMEOUT);
    while (!condition.holds()) {
      if (deadline.left().isZero()) {
        throw timeout(what);
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private IOException timeout(String what) {
    return new IOException(
        "waited %d minutes for %s; the server's log is in %s"
            .formatted(TIMEOUT.toMinutes(), what, folder));
  }

  void createStore(int driveCount, String settings) throws IOException, InterruptedException {
    drives.setDelays(false);
    stop();
    Folders.delete(Files.createDirectories(folder));
    for (var mountPoint : drives.mountPoints()) {
      drives.erase(mountPoint);
    }
    start(driveCount, settings);
    clients().send(List.of(Request.of("PUT", DriveClients.BUCKET)));
  }

  void start(int driveCount, String settings) throws IOException, InterruptedException {
    stop();
    var disks = drives.mountPoints().stream().limit(driveCount).map("\"%s\""::formatted).toList();
    var server = starter.start(folder, "disks: " + disks + "\n" + settings);
    running =
        Optional.of(new Running(server, new DriveClients(server.endpoint(), server.signer())));
  }

  void stop() throws IOException, InterruptedException {
    if (running.isPresent()) {
      clients().close();
      server().stop();
      running = Optional.empty();
    }
  }

  DriveServer server() {
    return running.orElseThrow().server();
  }

  DriveClients clients() {
    return running.orElseThrow().clients();
  }

  long heldBytes() throws IOException, InterruptedException {
    return server().heldBytes().values().stream().mapToLong(Long::longValue).sum();
  }

  private static ObjectSet objects(String storageClass, String size, long totalBytes) {
    long bytes =
        Long.parseLong(size.substring(0, size.length() - 1)) << (size.endsWith("m") ? 20 : 10);
    return new ObjectSet(
        storageClass, bytes, (int) Math.min(MAX_OBJECTS, Math.ceilDiv(totalBytes, bytes)));
  }

  private boolean wants(String pattern) {
    return rows.stream().anyMatch(row -> row.matches(pattern));
  }

  private void report(String row, String result) {
    if (rows.contains(row)) {
      results.put(row, result);
      System.out.println(row + ": " + result.replace("**", ""));
    }
  }
}
