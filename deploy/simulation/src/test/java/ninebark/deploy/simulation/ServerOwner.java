package ninebark.deploy.simulation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.backup.BackupEndpoints;
import ninebark.deploy.owner.Status;
import ninebark.deploy.process.StoreParts;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.status.Finding;
import ninebark.gateway.http.message.Headers;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.storagenode.file.Folders;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/**
 * The owner of a simulated server, who knows only its admin API, and holds the server to what that
 * says. Each method blocks the calling thread while simulated time passes.
 */
final class ServerOwner {
  private static final Logger LOG = LoggerFactory.getLogger(ServerOwner.class);

  /** Longer than each grace time, and than the longest delay between retries. */
  private static final Duration PATIENCE = Duration.ofMinutes(40);

  /** A scrub of these few objects takes seconds, after a start delay of up to two minutes. */
  private static final Duration SCRUB_PATIENCE = Duration.ofMinutes(10);

  /**
   * A recovery replays uploads that are up to this much older than its snapshot, because they may
   * have been committed after it. That brings back those of them that were deleted.
   */
  private static final Duration REPLAYED_TIME = Duration.ofMinutes(10);

  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

  /** A condition that the owner waits for. An exception means that it does not hold yet. */
  interface Check {
    Optional<String> problem() throws IOException, InterruptedException;
  }

  /** The place of the copy of the root key. */
  final Path rootKey;

  private final Scheduler scheduler;
  private final SimulatedServer server;
  private final Clients clients;
  private boolean isQuotaLifted;
  private boolean isDamagedDataFolderExpected;

  ServerOwner(Scheduler scheduler, SimulatedServer server, Clients clients) {
    this.scheduler = scheduler;
    this.server = server;
    this.clients = clients;
    rootKey = server.machine.folder.resolveSibling("root.key");
  }

  /** Writes a step of the scenario into the log. */
  static void note(String text, Object... values) {
    LOG.warn("=== {}", text.formatted(values));
  }

  Instant now() {
    return Instant.ofEpochMilli(scheduler.trueMillis());
  }

  /**
   * Waits until a check finds no problem.
   *
   * @param violation what it means if that does not happen
   */
  void await(String violation, Check check) throws InterruptedException {
    await(violation, PATIENCE, check);
  }

  private void await(String violation, Duration patience, Check check) throws InterruptedException {
    var began = scheduler.elapsed();
    while (true) {
      Optional<String> problem;
      try {
        problem = check.problem();
      } catch (IOException unavailable) {
        problem = Optional.of(unavailable.toString());
      }
      if (problem.isEmpty()) {
        return;
      }
      var waited = scheduler.elapsed().minus(began);
      if (waited.compareTo(patience) > 0) {
        throw new Violation(violation + ": " + problem.get());
      }
      LOG.info("waiting: {}", problem.get());
      Thread.sleep(Collections.min(List.of(waited.dividedBy(2).plusSeconds(1), LONGEST_PAUSE)));
    }
  }

  /** Repeats an action until it succeeds. */
  void insist(String violation, Network.Action action) throws InterruptedException {
    await(
        violation,
        () -> {
          action.run();
          return Optional.empty();
        });
  }

  void saveRootKey() throws IOException {
    Files.deleteIfExists(rootKey);
    new StoreParts(server.store()).rootKey().backUp(rootKey);
  }

  /** Sets the quota of the {@link LimitedBucket}. */
  void setQuota(Quota quota) throws IOException {
    var index = new StoreParts(server.store()).index();
    var limited = index.query(new Query.FindBucket(new BucketName(LimitedBucket.NAME)));
    var _ = index.submit(new Command.SetQuota(limited.orElseThrow().id(), quota));
    isQuotaLifted = quota.equals(Quota.NONE);
  }

  /**
   * Follows the advice of {@code status} until it has no warning and no repair is left. The clients
   * must be idle.
   */
  Status awaitOk() throws InterruptedException {
    var seen = new ArrayList<Status>();
    await(
        "the server does not become OK",
        () -> {
          var status = server.status();
          seen.add(status);
          // The clients fill their limited bucket on purpose.
          var warnings =
              status.warnings().stream()
                  .filter(one -> !one.what().startsWith("bucket " + LimitedBucket.NAME + " uses"))
                  .toList();
          for (var finding : warnings) {
            follow(finding);
          }
          return warnings.isEmpty() && !status.isRepairing()
              ? Optional.empty()
              : Optional.of(status.toString());
        });
    if (isQuotaLifted) {
      insist("the quota cannot be set again", () -> setQuota(LimitedBucket.QUOTA));
    }
    return seen.getLast();
  }

  private void follow(Finding finding) throws IOException, InterruptedException {
    if (finding.remedy().contains("'ninebark disk clear")) {
      server.command("/disks/clear", Map.of("disk", finding.alert().disk()));
    } else if (finding.remedy().contains("ninebark recover resume")) {
      server.command("/recovery/resume", Map.of());
    } else if (finding.remedy().contains("restart the server")) {
      note("restart, because %s", finding.what());
      server.stop();
      server.start();
    } else if (finding.what().contains("QuotaExceeded") && !isQuotaLifted) {
      // Delete markers may exceed a quota. If they overtake an upload, the second site refuses it.
      note("the quota is lifted, because %s", finding.what());
      setQuota(Quota.NONE);
    } else if (finding.remedy().contains("delete objects")) {
      clients.deleteBulk();
    } else if (finding.what().matches("the backup had .* at its last check")) {
      // A check that ran without some drives has reported the objects that it could not read.
      server.command(BackupEndpoints.CHECK, Map.of());
    } else if (finding.what().contains("run 'ninebark lifecycle tier check")) {
      server.command("/tiers/check", Map.of("name", ServerCopies.TIER));
    } else if (finding.remedy().contains("move that folder off") && isDamagedDataFolderExpected) {
      note("a folder is removed, because %s", finding.what());
      Folders.delete(Path.of(finding.what().substring(0, finding.what().indexOf(' '))));
      server.machine.drives().forEach(SimulatedDrive::forgetUsage);
    }
  }

  /** Accepts from now on that the server cannot recognize a former data folder as its own. */
  void expectDamagedDataFolder() {
    isDamagedDataFolderExpected = true;
  }

  /**
   * Waits for the consistency check that follows the last start, and returns the status after its
   * repairs. A start may have taken a damaged shard for a torn write, which no scrub can find.
   */
  Status awaitCheckAfterStart() throws InterruptedException {
    await(
        "no consistency check follows the start",
        () -> {
          var check = server.json("/scrub").required("check");
          return Optional.of(check.toString())
              .filter(_ -> !isAfter(check.at("/finished/began"), server.lastStart()));
        });
    return awaitOk();
  }

  /** Follows the advice of {@code status} for a server that does not start by itself. */
  void recoverUnlessStarted() throws IOException, InterruptedException {
    Thread.sleep(Duration.ofMinutes(1));
    try {
      var _ = server.store();
    } catch (IOException _) {
      note("recover index, because the server does not start");
      server.stop();
      server.recover("index", "--yes");
      server.start();
    }
  }

  /**
   * Restarts a server that has not repaired its file {@code admin.key}, as the commands advise. It
   * does not look at that file between scrubs if its drives may sleep.
   */
  void restartIfLockedOut() throws InterruptedException {
    if (server.hasDamagedAdminKey()) {
      Thread.sleep(Duration.ofMinutes(1));
    }
    if (server.hasDamagedAdminKey()) {
      note("restart, because admin.key is damaged");
      server.stop();
      server.start();
    }
  }

  /** Has all disks and the index scrubbed, and waits for the end. */
  void scrub() throws InterruptedException {
    note("scrub");
    var began = now();
    var startedIn = new ArrayList<Object>();
    await(
        "the scrub does not end",
        SCRUB_PATIENCE,
        () -> {
          // A server that restarts from a mirror forgets the request.
          var store = server.store();
          if (!startedIn.contains(store)) {
            server.command("/scrub/start", Map.of());
            startedIn.add(store);
          }
          var scrub = server.json("/scrub");
          boolean isDone =
              isAfter(scrub.at("/index/finished"), began)
                  && scrub
                      .required("disks")
                      .valueStream()
                      .allMatch(disk ->
                          disk.required("done").asBoolean() && isAfter(disk.path("finish"), began));
          return isDone ? Optional.empty() : Optional.of(scrub.toString());
        });
  }

  private static boolean isAfter(JsonNode time, Instant other) {
    return time.isString() && Instant.parse(time.asString()).isAfter(other);
  }

  /** Reads all objects, and checks that no history has lost a write or undone a deletion. */
  void readAll(String violation) throws InterruptedException {
    await(
        violation,
        () -> Optional.of(clients.readAll()).filter(all -> !all.isEmpty()).map(Map::toString));
    insist(violation, () -> clients.readVersions(clients.original));
    clients.check();
  }

  /**
   * Deletes the index and its mirrors after the next snapshot, and recovers the index from that.
   * The clients must be idle.
   */
  void recoverFromSnapshot() throws IOException, InterruptedException {
    Thread.sleep(REPLAYED_TIME.plusMinutes(1));
    // Only a change leads to a new snapshot.
    var session = clients.new Session();
    insist(
        "no bucket can be created",
        () -> {
          var _ = session.send("PUT", "/last", "", Headers.EMPTY, new byte[0]);
        });
    Thread.sleep(server.config().snapshots().interval().plusMinutes(1));
    note("the index and its mirrors are deleted");
    server.cutPower();
    try (var all = Files.walk(server.machine.folder)) {
      for (var folder : all.filter(ServerOwner::isCopyOfIndex).toList()) {
        Folders.delete(folder);
      }
    }
    server.machine.drives().forEach(SimulatedDrive::forgetUsage);
    server.recover("index", "--yes");
    server.start();
    readAll("the recovery from a snapshot lacks objects");
  }

  private static boolean isCopyOfIndex(Path folder) {
    return folder.endsWith("index-mirror") || folder.endsWith("server/" + DataFolder.INDEX);
  }

  /** Fails if {@code status} takes a drive for online that has been unplugged for a while. */
  void requireNoFalseOk() throws InterruptedException {
    try {
      var status = server.status();
      for (var drive : server.machine.dataDrives) {
        if (!drive.isMounted() && status.uses(drive.mountPoint)) {
          throw new Violation(
              "status counts the missing %s as online: %s".formatted(drive, status));
        }
      }
    } catch (IOException unavailable) {
      LOG.info("no status: {}", unavailable.toString());
    }
  }

  /** Unplugs as many drives as may fail according to a status, and reads all objects. */
  void takeAtItsWord(Status status) throws IOException, InterruptedException {
    var drives = new ArrayList<>(server.machine.dataDrives);
    Collections.shuffle(drives, scheduler.random());
    int count = Math.min(status.drivesThatMayFail(), drives.size());
    // The owner would have to give the drives up for good.
    while (status.announcesRecoveryAfter(count)) {
      count--;
    }
    var victims = drives.subList(0, count);
    if (victims.isEmpty()) {
      return;
    }
    note("without %s, which may fail: %s", victims, status);
    server.cutPower();
    for (var drive : victims) {
      drive.unplug();
    }
    server.start();
    readAll("objects are unreadable without %s, in spite of %s".formatted(victims, status));
    requireNoFalseOk();
    for (var drive : victims) {
      drive.plugIn();
    }
  }
}
