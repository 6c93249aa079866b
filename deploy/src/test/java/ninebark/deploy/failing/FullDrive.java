package ninebark.deploy.failing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import ninebark.deploy.fixture.Program;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.Shortage;
import ninebark.storagenode.fixture.Waiting;

/**
 * Another program uses up the bytes or the inodes of the only drive, and before each step it takes
 * again whatever has become free. No call fails artificially, so this shows that the reserve works.
 */
record FullDrive(Shortage shortage, Site site) {
  static void outlast(Shortage shortage, Path folder) throws Exception {
    try (var site = new Site(Fault.Layout.ONE_DRIVE, folder, "")) {
      new FullDrive(shortage, site).outlast();
    }
  }

  private void outlast() throws Exception {
    run("mount -n -o remount,nr_inodes=1000 " + drive());
    site.start();
    site.awaitHealthy();
    List.of(Site.SMALL, Site.LARGE).forEach(size -> assertThat(site.put(size)).isEqualTo(200));
    // The first snapshot flushes the index. A drive that fills during a flush makes the store start
    // again, which the scenarios with ENOSPC check.
    Waiting.await(Site.TIMEOUT, () -> site.server().metric(Scenario.SNAPSHOTS) >= 1);
    Files.createDirectory(others());

    checkShortage();
    int startCount = site.server().startCount();
    assertThat(site.deleteManyKeys()).as("deletions that fill the log").containsExactly(200);
    fill();
    assertThat(site.delete(Site.LARGE) && site.delete(Site.MEDIUM)).as("deletions").isTrue();
    assertThat(site.server().startCount()).as("starts").isEqualTo(startCount);

    site.stop();
    fill();
    site.start();
    Waiting.await(Site.TIMEOUT, site.server()::isServing);
    assertThat(Folders.list(drive().resolve("data"), ".pin-*")).as("pins").hasSize(1);
    checkShortage();
    assertThat(site.delete(Site.SMALL)).as("a deletion after a start on the full drive").isTrue();

    Folders.delete(others());
    site.awaitHealthy();
    site.checkObjects();
    assertThat(site.server().startCount()).as("starts").isOne();
    site.stop();
  }

  private void checkShortage() throws Exception {
    Waiting.awaitAsserted(
        Site.TIMEOUT,
        () -> {
          fill();
          assertThat(site.warnings()).anyMatch(text -> text.contains(shortage.description()));
        });
    site.checkNoDriveIsBlamed();
    List.of(Site.SMALL, Site.LARGE).forEach(size -> assertThat(site.put(size)).isEqualTo(507));
    site.checkObjects();
    assertThat(site.server().s3("GET", "/site", new byte[0]).status()).isEqualTo(200);
    fill();
  }

  private Path drive() {
    return site.root.resolve("system");
  }

  private Path others() {
    return drive().resolve("others");
  }

  /**
   * Takes what is free, but not what the reserve lends at this moment. A program may win that race,
   * and then the store starts again, which the scenarios with {@code ENOSPC} check.
   */
  private void fill() throws IOException, InterruptedException {
    var measure = "stat -f -c %s %s".formatted(shortage == Shortage.BYTES ? "%a" : "%d", drive());
    var take =
        shortage == Shortage.BYTES
            ? "[ $n -gt 256 ] && fallocate -l $(((n - 256) * 4096)) $f; head -c $(((n > 256 ? 256 : n) * 4096)) /dev/zero >>$f"
            : "while [ $n -gt 0 ] && true >$f.$n; do n=$((n - 1)); done";
    run(
        "f=%s/$$; kill -STOP $PPID; n=$(%s); [ -e %s ] && { %s; }; kill -CONT $PPID"
            .formatted(others(), measure, drive().resolve("data/index/reserve/36"), take));
  }

  private static void run(String script) throws IOException, InterruptedException {
    var shell = new ProcessBuilder("sh", "-c", script);
    shell.environment().remove("LD_PRELOAD");
    Program.run(shell, Site.TIMEOUT);
  }
}
