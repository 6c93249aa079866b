package ninebark.deploy.admin.disk;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandRefusedException;
import ninebark.deploy.setup.text.Terminal;
import ninebark.deploy.status.Finding;
import ninebark.deploy.status.StatusEndpoints;
import ninebark.deploy.status.StatusView;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine;

/**
 * The dialog of {@code disk replace}: waits until the disk may be removed, until an empty file
 * system is in its place, and until its data is restored.
 *
 * <p>The server does the work. If the dialog ends, by Ctrl-C or because the server does not
 * respond, the same command continues it.
 */
final class Replacement {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /** Minimum time between two lines of progress. */
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);

  /**
   * Maximum time for the rest of the store to recover after the disk is restored. Shards on handoff
   * disks are moved back within about a minute.
   */
  private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

  /** Maximum time for a drive to write what is left. One that does not respond never does. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofMinutes(1);

  private final AdminOptions server;
  private final String name;
  private final boolean isConfirmed;
  private String lastLine = "";
  private long lastLineNanos = System.nanoTime();

  /**
   * @param name see {@link DiskName}
   * @param isConfirmed true to release a disk that works without a question
   */
  Replacement(AdminOptions server, String name, boolean isConfirmed) {
    this.server = server;
    this.name = name;
    this.isConfirmed = isConfirmed;
  }

  int run() throws IOException, InterruptedException {
    var before = status();
    var old = disk(before);
    if (old.restoration().isPresent()) {
      print("The drive was replaced. Its data is being restored.");
      return awaitRestoration();
    }
    print(
        "A drive of this store takes about %s to rebuild."
            .formatted(Amounts.span(Duration.ofSeconds(before.rebuildSeconds()))));
    if (old.state() == DiskState.UP
        && !isConfirmed
        && !Terminal.confirms(
            "Disk %s works. Release it? If you have just replaced its drive, you are done."
                .formatted(nameOf(old, before)))) {
      print("Disk " + nameOf(old, before) + " works, and stays in use. To release it: add --yes");
      // A script must not conclude that the drive can be pulled.
      return CommandLine.ExitCode.SOFTWARE;
    }
    release();
    var now = disk(status());
    // An empty folder may already be in the drive's place, and becomes the disk at once.
    long releasedNanos = System.nanoTime();
    while (has(now, DiskFault.CLOSING)
        || (isOpen(now) && now.incarnation().equals(old.incarnation()))) {
      if (System.nanoTime() - releasedNanos > CLOSE_TIMEOUT.toNanos()) {
        print("The drive does not respond, so its files stay open. Remove it all the same.");
        break;
      }
      Thread.sleep(POLL_INTERVAL);
      now = disk(status());
    }
    if (now.state() == DiskState.OFFLINE) {
      printInstructions(old, nameOf(old, before));
    }
    while (now.incarnation().equals(old.incarnation()) || now.state() != DiskState.UP) {
      if (now.state() == DiskState.UP) {
        print("The replacement was cancelled, and the old drive is in use again.");
        return CommandLine.ExitCode.OK;
      }
      if (!has(now, DiskFault.REPLACED)) {
        now.fault().ifPresent(fault -> printProgress("Waiting: " + fault));
      }
      Thread.sleep(POLL_INTERVAL);
      now = disk(status());
    }
    print("Found an empty file system at " + now.drive() + ". Its data is being restored.");
    return awaitRestoration();
  }

  /** Cancels the replacement. */
  int cancel() throws IOException, InterruptedException {
    var status = status();
    var disk = disk(status);
    boolean isReleased =
        Stream.of(DiskFault.values())
            .anyMatch(fault -> fault.isOfReplacement() && has(disk, fault));
    if (!isReleased) {
      print("Disk " + nameOf(disk, status) + " is not being replaced.");
      return CommandLine.ExitCode.SOFTWARE;
    }
    server.send(to -> to.command(DiskEndpoints.KEEP, Map.of(DiskEndpoints.DISK, name)));
    print(
        "The replacement of disk %s is cancelled. Its old drive is used as soon as it is at %s."
            .formatted(nameOf(disk, status), disk.drive().folder()));
    return CommandLine.ExitCode.OK;
  }

  private static String nameOf(StatusView.Disk disk, StatusView status) {
    return DiskLocation.name(
        disk.disk(), disk.node(), disk.drive().folder(), status.hasLocalDisks());
  }

  /** Returns true until the server has closed the files of the disk. */
  private static boolean isOpen(StatusView.Disk disk) {
    return disk.state() != DiskState.OFFLINE || has(disk, DiskFault.CLOSING);
  }

  private static boolean has(StatusView.Disk disk, DiskFault fault) {
    return disk.fault().equals(Optional.of(fault.description()));
  }

  private StatusView status() throws IOException, InterruptedException {
    return server.fetch(to -> to.query(StatusEndpoints.STATUS, Map.of()), StatusView.class);
  }

  private StatusView.Disk disk(StatusView status) throws IOException {
    var found =
        status.disks().stream()
            .filter(disk -> DiskName.isOf(name, disk.disk(), disk.node(), disk.drive()))
            .toList();
    if (found.size() != 1) {
      throw new IOException(
          "'%s' is the name of %s, expected 1; 'ninebark disk list' shows all"
              .formatted(name, Amounts.count(found.size(), "disk")));
    }
    return found.getFirst();
  }

  /** Waits until the store can do without the disk. Its files are then closed. */
  private void release() throws IOException, InterruptedException {
    while (true) {
      try {
        server.send(to -> to.command(DiskEndpoints.REPLACE, Map.of(DiskEndpoints.DISK, name)));
        return;
      } catch (CommandRefusedException notYet) {
        printProgress("Waiting: " + notYet.getMessage());
        Thread.sleep(POLL_INTERVAL);
      }
    }
  }

  private void printInstructions(StatusView.Disk old, String oldName) {
    var folder = old.drive().folder();
    print("Disk " + old.drive().after(oldName) + " is released:");
    print(
        old.drive().isMounted()
            ? "  1. unmount "
                + folder
                + " and remove that drive\n"
                + "  2. insert the new drive, create a file system on it, and mount it at "
                + folder
                + "\n"
                + "  3. give it to the server's user, for an installed service: sudo chown"
                + " ninebark: "
                + folder
            : "  Empty the folder " + folder + ", or mount an empty file system there.");
    print("Waiting for it. To use the old drive again: ninebark disk replace " + name + " --keep");
  }

  /** Waits until the disk holds its data, and then until the rest of the store is well. */
  private int awaitRestoration() throws IOException, InterruptedException {
    long restoredNanos = 0;
    while (true) {
      var status = status();
      var disk = disk(status);
      boolean isRestored = disk.state() == DiskState.UP && disk.restoration().isEmpty();
      if (isRestored && restoredNanos == 0) {
        print("The disk holds all its data again.");
        restoredNanos = System.nanoTime();
      }
      if (isRestored && (status.health() == Finding.Level.OK || status.hasOnlyTenantWarnings())) {
        print("You may replace the next one.");
        return CommandLine.ExitCode.OK;
      }
      if (isRestored && System.nanoTime() - restoredNanos > RECOVERY_TIMEOUT.toNanos()) {
        print(
            "Apart from it, the store still has a problem, so do not replace another disk yet: "
                + status.headline()
                + ".");
        return CommandLine.ExitCode.OK;
      }
      printProgress(
          disk.restoration()
              .map(it ->
                  Amounts.bytes(it.restoredBytes())
                      + " of about "
                      + Amounts.bytes(it.expectedBytes())
                      + it.secondsLeft()
                          .map(left -> ", ready in about " + Amounts.span(Duration.ofSeconds(left)))
                          .orElse(""))
              .orElse("Waiting: " + status.headline()));
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private void print(String line) {
    server.print(line + "\n");
  }

  /** Prints a line if it is new and the last one is old enough. */
  private void printProgress(String line) {
    boolean isDue =
        lastLine.isEmpty() || System.nanoTime() - lastLineNanos > REPORT_INTERVAL.toNanos();
    if (isDue && !line.equals(lastLine)) {
      print("  " + line);
      lastLine = line;
      lastLineNanos = System.nanoTime();
    }
  }
}
