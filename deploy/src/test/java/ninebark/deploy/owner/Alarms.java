package ninebark.deploy.owner;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import ninebark.deploy.process.StoreParts;
import ninebark.deploy.status.Finding;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.wire.CutLink;

/**
 * Checks the levels of findings in both directions: a fault must raise its alarm, and an alarm must
 * have its fault. The other half is in {@link History}, where every warning must end with its
 * remedy.
 */
record Alarms(Rack rack, Contents contents, Random random) {
  private static final String UNREADABLE = "may be unreadable";
  private static final String LAST_DRIVE = "if one more disk fails";

  /** Both ends of a link have then assigned handoff disks, and seen those of the other end. */
  private static final int ROUNDS_WITHOUT_LINK = 2;

  /**
   * Requires a cause for each critical finding. This runs for every status that the owner sees.
   *
   * @param hasLostDrives true if a drive was destroyed since the store was last without a warning
   */
  static void requireCauses(Status status, boolean hasLostDrives) {
    boolean lacksDrives = hasLostDrives || status.disks().stream().anyMatch(Status.Disk::isOffline);
    for (var finding : status.findings()) {
      var what = finding.what();
      boolean hasCause;
      if (what.contains(UNREADABLE) || what.contains(LAST_DRIVE)) {
        hasCause = lacksDrives;
      } else if (what.startsWith("the index does not respond")) {
        hasCause = status.isCluster();
      } else if (what.startsWith("if the drive with the data folder fails")) {
        hasCause = status.drivesThatMayFail() <= 0;
      } else if (what.startsWith("uploads to")) {
        hasCause = lacksDrives || status.says("full") || status.says("takes no");
      } else {
        // The model does not control when these end. It causes no other critical finding.
        hasCause =
            Stream.of("nothing can be stored", "requests keep failing").anyMatch(what::startsWith);
      }
      assertThat(hasCause || finding.level() != Finding.Level.CRITICAL)
          .as("a false alarm, '%s', in: %s", what, status)
          .isTrue();
    }
  }

  /**
   * Unplugs one drive after the other until an object is unreadable, and plugs them in again. The
   * status must be critical from the last step before that, and not earlier. Each stripe must span
   * all drives.
   */
  void unplugDrives(Computer computer) throws Exception {
    var drives = new ArrayList<>(computer.drives);
    Collections.shuffle(drives, random);
    var unplugged = new ArrayList<Volume>();
    var seen = new ArrayList<Status>();
    do {
      var drive = drives.get(unplugged.size());
      unplugged.add(rack.move(drive, rack.newPath("d")));
      History.await(
          rack,
          "warns of " + drive,
          status -> status.disks().stream().anyMatch(disk -> disk.isOn(drive) && disk.isOffline()));
      seen.add(rack.status());
      assertThat(seen.getLast().warnings())
          .anyMatch(one -> one.what().startsWith("disk " + drive.path()));
    } while (contents.areReadable(rack.gateway()));
    assertThat(seen.removeLast().critical()).anyMatch(what -> what.contains(UNREADABLE));
    assertThat(seen.removeLast().critical())
        .anyMatch(what -> what.contains(LAST_DRIVE))
        .noneMatch(what -> what.contains(UNREADABLE));
    assertThat(seen).isNotEmpty().allSatisfy(status -> assertThat(status.critical()).isEmpty());
    for (int at = 0; at < unplugged.size(); at++) {
      rack.move(unplugged.get(at), drives.get(at).path());
    }
  }

  /**
   * Separates two of three machines from each other's disks, while all three take uploads. Each
   * must blame the link and nothing worse. Returns the promise behind that: the objects survive the
   * loss of a machine.
   */
  Promise cutLink() throws Exception {
    var ends = new ArrayList<>(rack.computers);
    ends.remove(random.nextInt(ends.size()));
    try (var _ = cut(ends);
        var _ = cut(ends.reversed())) {
      for (var computer : rack.computers) {
        History.await(
            rack,
            "blames the link at " + computer,
            _ ->
                rack.statusAt(computer).says("the link between")
                    && !rack.statusAt(computer).says("is offline"));
      }
      for (int round = 0; round < ROUNDS_WITHOUT_LINK; round++) {
        for (var computer : rack.computers) {
          contents.upload(rack.service(computer));
          assertThat(rack.statusAt(computer).findings())
              .as("false alarms at %s", computer)
              .extracting(Finding::what)
              .noneMatch(what ->
                  what.matches(
                      ".*(unreadable|being restored|uploads to|any one machine may fail).*"));
        }
        Pace.pause(Duration.ofSeconds(1));
      }
      return new Promise(
          rack.status(),
          rack.image(),
          contents.copy(),
          Script.pick(random, rack.computers).volumes(),
          false);
    }
  }

  private AutoCloseable cut(List<Computer> ends) throws Exception {
    return CutLink.between(
        new StoreParts(rack.service(ends.getFirst()).store()).nodes(), ends.getLast().name);
  }
}
