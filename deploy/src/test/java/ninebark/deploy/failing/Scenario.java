package ninebark.deploy.failing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.failing.Fault.Errno;
import ninebark.deploy.failing.Fault.Layout;
import ninebark.deploy.failing.Fault.Phase;
import ninebark.deploy.owner.Journal;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;

/**
 * A short scenario for a store, in some phases of which file operations fail. An instance injects
 * one of these faults.
 *
 * <p>During a shortage, the process must not end, and {@code status} must blame no drive. Without
 * free space, reads must go on. After any fault, and after one new start if the process has ended,
 * the store must take uploads, have every acknowledged object and become OK without a recovery. A
 * stopped store must have no open file, and must start again.
 */
final class Scenario {
  /** The time in which the workers that poll each second meet a lasting fault. */
  private static final Duration FAULT_TIME = Duration.ofMillis(2500);

  private static final String RECLAIMED = "ninebark_disk_reclaimed_bytes_total";

  static final String SNAPSHOTS = "ninebark_index_snapshots_taken_total";

  private final Fault fault;
  private final FailingFiles files;
  private final Site site;
  private Path oldDrive;
  private boolean isReplaced;
  private boolean wasRevived;
  private boolean wasRestarted;

  /**
   * @param kinds those of the operations in the phase
   * @param hasFailed false if the phase had no operation of the fault's kind this time
   */
  record Outcome(Fault fault, List<String> kinds, boolean hasFailed) {}

  private Scenario(Fault fault, FailingFiles files, Site site) {
    this.fault = fault;
    this.files = files;
    this.site = site;
  }

  /** Injects faults of one layout, one after the other, on the same store. */
  static List<Outcome> run(List<Fault> faults, FailingFiles files, Path folder) throws Exception {
    boolean needsSnapshots = faults.stream().anyMatch(fault -> fault.phase() == Phase.SNAPSHOT);
    var settings = needsSnapshots ? "snapshots: {interval: 2 s}" : "";
    try (var site = new Site(faults.getFirst().layout(), folder, settings)) {
      if (faults.getFirst().phase() != Phase.FIRST_START) {
        site.start();
        site.awaitHealthy();
      }
      var outcomes = new ArrayList<Outcome>();
      for (var fault : faults) {
        try {
          outcomes.add(new Scenario(fault, files, site).outlast());
        } catch (AssertionError broken) {
          throw new AssertionError("at " + fault + ": " + broken.getMessage(), broken);
        } finally {
          files.heal();
        }
      }
      if (outcomes.stream().anyMatch(Outcome::hasFailed)) {
        site.stop();
        site.start();
        site.awaitHealthy();
        site.checkObjects();
      }
      site.stop();
      return outcomes;
    }
  }

  private Outcome outlast() throws Exception {
    prepare();
    // After a clean stop the rows have every change, so no object would show an erased log.
    var logMark =
        fault.phase() == Phase.START && mustKeepIndex()
            ? Optional.of(site.markLog())
            : Optional.<Path>empty();
    Journal.note("begins " + fault);
    files.arm(site.root, fault);
    runPhase();
    if (fault.layout() == Layout.MEMBER
        && fault.phase() != Phase.STOP
        && fault.kind().matches("sync:.*/committed")) {
      // A member fsyncs this file in the background, which a quick phase would not see.
      Waiting.await(Site.TIMEOUT, files::hasFailed);
    }
    var outcome = new Outcome(fault, files.kinds(), files.hasFailed());
    if (outcome.hasFailed) {
      checkDuringFault();
    }
    Journal.note("ends the fault");
    watchIndex();
    files.heal();
    checkAfterFault();
    logMark.ifPresent(mark -> assertThat(mark).as("the log, which no shortage may erase").exists());
    return outcome;
  }

  private void prepare() throws IOException {
    if (fault.phase() != Phase.FIRST_START) {
      assertThat(site.put(Site.SMALL)).isEqualTo(200);
      // A read opens further descriptors, which must be closed too.
      site.checkObjects();
    }
    if (fault.phase() == Phase.DELETIONS) {
      // The object in the middle stays, so its containers get holes instead of being deleted.
      List.of(Site.MEDIUM, Site.MEDIUM + 1, Site.MEDIUM)
          .forEach(size -> assertThat(site.put(size)).isEqualTo(200));
      assertThat(site.put(Site.LARGE)).isEqualTo(200);
    }
    if (fault.phase() == Phase.REPLACEMENT) {
      // With any other drive, the phase would lack the operations that make a new mirror.
      Waiting.await(Site.TIMEOUT, () -> site.driveWithMirror().isPresent());
      oldDrive = site.driveWithMirror().orElseThrow();
    }
    if (fault.phase() == Phase.START) {
      site.stop();
    }
    watchIndex();
  }

  private boolean mustKeepIndex() {
    return fault.errno().isShortage() && fault.layout() == Layout.ONE_DRIVE;
  }

  private void watchIndex() throws IOException {
    if (mustKeepIndex()) {
      site.rememberIndex();
    } else {
      site.allowRestoredIndex();
    }
  }

  private void runPhase() throws Exception {
    switch (fault.phase()) {
      case FIRST_START, START -> {
        site.start();
        awaitUnlessFailed(() -> site.problems().isEmpty());
      }
      case UPLOADS -> {
        List.of(Site.SMALL, Site.MEDIUM, Site.LARGE).forEach(site::put);
        if (fault.layout() == Layout.MEMBER) {
          // A member saves its positions in the background.
          awaitUnlessFailed(
              () -> files.kinds().stream().anyMatch(kind -> kind.matches("rename:.*positions")));
        }
      }
      case LONG_LOG -> site.deleteManyKeys();
      case ELECTION -> {
        boolean wasLeader = site.server().isLeader();
        for (boolean shouldLead : List.of(!wasLeader, wasLeader)) {
          awaitUnlessFailed(() -> site.moveLeadership(shouldLead));
          site.put(Site.SMALL);
        }
      }
      case DELETIONS -> {
        double before = site.server().metric(RECLAIMED);
        List.of(Site.LARGE, Site.MEDIUM).forEach(site::delete);
        awaitUnlessFailed(() -> site.server().metric(RECLAIMED) > before + Site.LARGE);
        awaitUnlessFailed(
            () -> files.kinds().stream().anyMatch(kind -> kind.startsWith("sync-hole")));
      }
      case SNAPSHOT -> {
        double before = site.server().metric(SNAPSHOTS);
        // The first may have begun before this phase, and each needs a change.
        for (int count = 1; count <= 2; count++) {
          site.put(Site.SMALL);
          double wanted = before + count;
          awaitUnlessFailed(() -> site.server().metric(SNAPSHOTS) >= wanted);
        }
      }
      case NEW_KEY -> {
        var reply = site.server().admin("POST", "/keys/rotate");
        assertThat(files.hasFailed() || reply.status() == 200).as("%s", reply).isTrue();
      }
      case REPLACEMENT -> awaitUnlessFailed(() -> replaceDrive() && site.problems().isEmpty());
      case STOP -> site.server().stop();
    }
  }

  private void awaitUnlessFailed(Waiting.Condition<IOException> condition) throws IOException {
    Waiting.await(Site.TIMEOUT, () -> files.hasFailed() || condition.holds());
  }

  /** Takes the next step of a replacement, and returns true once the new drive is mounted. */
  private boolean replaceDrive() throws IOException {
    if (!isReplaced && requestReplacement().contains(DiskFault.REPLACED.description())) {
      site.exchange(oldDrive);
      isReplaced = true;
    }
    return isReplaced;
  }

  private String requestReplacement() {
    return site.server().admin("POST", "/disks/replace?disk=" + oldDrive).text();
  }

  /** Follows the advice for a drive to which the fault has moved the data folder. */
  private boolean finishReplacement() throws Exception {
    if (!isReplaced && requestReplacement().contains("Stop the server, replace the drive")) {
      site.stop();
      site.exchange(oldDrive);
      boolean isReleased = site.remembersRelease();
      site.start();
      // Otherwise the server takes the new drive by itself, and the request would release that too.
      if (!isReleased) {
        Waiting.await(Site.TIMEOUT, () -> requestReplacement().contains(oldDrive.toString()));
      }
      isReplaced = true;
    }
    return replaceDrive();
  }

  private void checkDuringFault() throws IOException {
    if (fault.extent() != Fault.Extent.ONCE) {
      Pace.pause(FAULT_TIME);
    }
    site.put(Site.MEDIUM);
    if (fault.phase() == Phase.REPLACEMENT && !fault.errno().isShortage()) {
      // A new start must still meet the fault, however slow the machine is.
      Waiting.await(
          Site.TIMEOUT, () -> site.server().isServing() || site.server().failure().isPresent());
    }
    if (mustKeepRunning()) {
      assertThat(site.server().failure()).as("the process has ended").isEmpty();
    }
    if (fault.errno().isShortage() && fault.phase() != Phase.REPLACEMENT) {
      site.checkNoDriveIsBlamed();
    }
    // A member leaves its clients to the others while it starts again.
    if (fault.errno() == Errno.ENOSPC
        && fault.layout() != Layout.MEMBER
        && fault.phase().isRunning()) {
      Waiting.awaitAsserted(Site.TIMEOUT, site::checkObjects);
    }
  }

  /** Ratis hides why it cannot create its folder, so the first start of a store may be refused. */
  private boolean mustKeepRunning() {
    return fault.errno().isShortage() && fault.phase() != Phase.FIRST_START;
  }

  private void checkAfterFault() throws Exception {
    if (fault.phase() == Phase.STOP) {
      site.stop();
      site.start();
    }
    if (fault.phase() == Phase.REPLACEMENT) {
      Waiting.await(Site.TIMEOUT, () -> revive() && finishReplacement());
    }
    if (!Waiting.holdsWithin(Site.TIMEOUT, this::isHealthy)) {
      assertThat(site.problems()).as("problems after the fault").isEmpty();
    }
    site.checkObjects();
  }

  /** Follows the advice to restart a server that has left the drive of its data folder. */
  private boolean isHealthy() throws Exception {
    if (!revive()) {
      return false;
    }
    // Only a change shows the server that a flush or compaction of its index has failed.
    site.server().s3("DELETE", "/site/missing", new byte[0]);
    var problems = site.problems();
    if (!wasRestarted
        && fault.errno() != Errno.EMFILE
        && problems.stream().anyMatch(text -> text.contains("then restart the server"))) {
      wasRestarted = true;
      site.stop();
      site.start();
    }
    return problems.isEmpty();
  }

  /** Starts a process again that the fault has ended, and returns true if the server runs. */
  private boolean revive() throws Exception {
    var failure = site.server().failure();
    if (failure.isPresent()) {
      assertThat(mustKeepRunning()).as("the process has ended: %s", failure).isFalse();
      assertThat(wasRevived).as("the server does not start: %s", failure).isFalse();
      wasRevived = true;
      site.stop();
      site.start();
    }
    return site.server().isServing();
  }
}
