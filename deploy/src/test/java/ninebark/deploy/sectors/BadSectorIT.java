package ninebark.deploy.sectors;

import static ninebark.deploy.sectors.AgeingStore.SETTINGS;
import static ninebark.deploy.sectors.TestDrive.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.sectors.AgeingStore.Place;
import ninebark.storagenode.fixture.PlantedBugs;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets sectors below ext4, XFS and Btrfs fail until they are written again, and judges the store
 * while they are still bad.
 *
 * <p>A <em>round</em> breaks one file of each kind on one drive, and lets one phase of the store's
 * work meet them first. The store must then heal by itself, and survive as many drives as its
 * status says. The gate runs a sample of rounds, and the soak tests every combination. {@code
 * -Dninebark.rounds='0:START:START:1 2:SCRUB:END:8'} replays some. The logs are in {@code
 * target/sectors}.
 */
class BadSectorIT {
  private static final int BURST = 8;

  /** What meets the bad sectors first. Only the scrub finds them in spite of the page cache. */
  enum Phase {
    DOWNLOAD,
    SCRUB,
    REBUILD,
    COMPACTION,
    START
  }

  /**
   * @param drive the number of the drive in its machine; the data folder is on drive 0
   */
  record Round(int drive, Phase phase, Place place, int sectorCount) {
    static Round parse(String text) {
      var parts = text.split(":", -1);
      return new Round(
          Integer.parseInt(parts[0]),
          Phase.valueOf(parts[1]),
          Place.valueOf(parts[2]),
          Integer.parseInt(parts[3]));
    }

    @Override
    public String toString() {
      return drive + ":" + phase + ":" + place + ":" + sectorCount;
    }
  }

  @TempDir Path folder;
  private AgeingStore store;

  @BeforeEach
  void prepare() throws Exception {
    TestDrive.requireTools();
    store = new AgeingStore(folder, Seeds.choose());
  }

  @AfterEach
  void end() throws Exception {
    if (store != null) {
      store.close();
    }
  }

  private Machine addServer(String settings, String... ageing) throws Exception {
    var others = Stream.generate(() -> IN_MEMORY).limit(6 - ageing.length);
    return store.add(settings, Stream.concat(Stream.of(ageing), others).toArray(String[]::new));
  }

  /** Each file system gets its turn below the data folder in the soak tests. */
  private static String[] fileSystems(int count) {
    var all = new ArrayList<>(List.of("ext4", "xfs", "btrfs"));
    Collections.rotate(all, Soak.choose(0, Math.floorMod(Seeds.choose(), all.size())));
    return all.subList(0, count).toArray(String[]::new);
  }

  private static List<Round> rounds(int driveCount, String sample) {
    var all = new ArrayList<Round>();
    for (var phase : Phase.values()) {
      for (var place : Place.values()) {
        for (int drive = 0; drive < driveCount; drive++) {
          all.add(new Round(drive, phase, place, 1));
          all.add(new Round(drive, phase, place, BURST));
        }
      }
    }
    var chosen = System.getProperty("ninebark.rounds", Soak.choose(sample, ""));
    return chosen.isEmpty() ? all : Stream.of(chosen.split(" ")).map(Round::parse).toList();
  }

  @Test
  void a_server_heals_bad_sectors_in_every_kind_of_file() throws Exception {
    addServer(SETTINGS, fileSystems(3));
    store.start();
    run(rounds(3, "0:START:START:1 2:COMPACTION:MIDDLE:8"));
  }

  @Test
  void a_member_of_a_cluster_heals_them_too() throws Exception {
    store.add(SETTINGS, fileSystems(3));
    store.add(SETTINGS, IN_MEMORY, IN_MEMORY, IN_MEMORY);
    store.add(SETTINGS, IN_MEMORY, IN_MEMORY, IN_MEMORY);
    store.start();
    run(rounds(3, "0:SCRUB:START:1"));
  }

  private void run(List<Round> rounds) throws Exception {
    for (var round : rounds) {
      try {
        run(round);
      } catch (AssertionError failure) {
        throw new AssertionError("round " + round + ": " + failure.getMessage(), failure);
      }
    }
  }

  private void run(Round round) throws Exception {
    var machine = store.first();
    var drive = machine.drives.get(round.drive);
    store.upload();
    if (round.phase == Phase.START) {
      machine.kill();
    }
    int failedBefore = drive.failedReadCount();
    // The identity and its copy are in different parts of the drive, so one of them stays intact.
    var spared = round.sectorCount == 1 ? "spare/identity" : "identity";
    var kinds =
        store.breakSectors(drive, round.place, round.sectorCount, kind -> !kind.equals(spared));
    System.out.printf("%s on %s: %s%n", round, drive.fileSystem, kinds);
    assertThat(kinds).as("broken files").isNotEmpty();
    if (round.phase != Phase.SCRUB) {
      store.dropCaches();
    }
    switch (round.phase) {
      case DOWNLOAD -> store.downloadAll();
      case SCRUB -> {}
      case REBUILD ->
          store.replace(store.machines.getLast(), store.machines.getLast().drives.size() - 1);
      case COMPACTION -> store.deleteSome();
      case START -> machine.start();
    }
    store.scrub();
    var status = store.awaitHealed();
    assertThat(drive.failedReadCount() - failedBefore)
        .as("failed reads of the drive")
        .isBetween(0, 2000);
    store.takeAtItsWord(status);
  }

  @Test
  @Tag("soak")
  void the_rounds_notice_a_scrub_that_a_bad_sector_stops_for_good() throws Exception {
    var classes = Files.createDirectory(folder.resolve("planted"));
    var planter = new PlantedBugs(classes);
    planter.plant(
        "scrubber/src/main/java/ninebark/scrubber/scrub/DiskScrub.java",
        "MAX_ATTEMPTS = 5;",
        "MAX_ATTEMPTS = Integer.MAX_VALUE;");
    planter.plant(
        "storage-node/src/main/java/ninebark/storagenode/file/IoError.java",
        "if (of(failure) != DEVICE || !responds(probe))",
        "if (failure != null)");
    addServer(SETTINGS, "ext4", "xfs", "ext4").patch(classes);
    store.start();
    breakOneSectorIn(store.first().drives.get(1), 1, 3, 5, 7);

    assertThatThrownBy(store::scrub)
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("\"done\":false");
  }

  @Test
  void a_rebuild_succeeds_beside_two_drives_with_bad_sectors_and_the_worse_one_is_named()
      throws Exception {
    var alerts = Files.createFile(folder.resolve("alerts"));
    var server =
        store.add(
            SETTINGS + alertsInto(alerts),
            IN_MEMORY,
            "ext4",
            "xfs",
            IN_MEMORY,
            IN_MEMORY,
            IN_MEMORY);
    store.start();
    store.upload();
    store.upload();
    var worse = server.drives.get(1);
    breakOneSectorIn(worse, 1, 3, 5, 7, 9, 11);
    breakOneSectorIn(server.drives.get(2), 2, 4);
    store.dropCaches();

    store.replace(server, 5);
    store.scrub();
    // Packing may have erased shards before their sectors were read, so the drive goes on ageing.
    for (int i = 0;
        i < 20 && !AgeingStore.says(server.await("/status", _ -> true), "series of errors");
        i++) {
      store.upload();
      for (var place : List.of(Place.MIDDLE, Place.END)) {
        var _ = store.breakSectors(worse, place, 1, kind -> kind.startsWith("containers"));
      }
      store.scrub();
    }

    var warning = worse.folder + ".* has had a series of errors";
    Await.await(Machine.TIMEOUT, () -> Files.readString(alerts).matches("(?s).*" + warning + ".*"));
    server.kill();
    server.start();
    var status = store.awaitHealed();
    assertThat(status.path("headline").asString()).matches("WARNING: disk " + warning + ".*");
    store.clearCounts(status);
    assertThat(server.await("/status", _ -> true).path("health").asString())
        .isEqualToIgnoringCase("ok");
    store.takeAtItsWord(status);
  }

  /**
   * Each drive has its shards in the same order, so different halves of a MiB are other stripes.
   */
  private static void breakOneSectorIn(TestDrive drive, int... halfMebibytes) throws Exception {
    var container = drive.folder.resolve("containers/00000001.nbc");
    for (int at : halfMebibytes) {
      assertThat(drive.breakSector(container, (long) at << 19)).isTrue();
    }
  }

  private static String alertsInto(Path file) {
    return "alerts: {note: {kind: command, command: [/bin/sh, -c, 'echo \"$ALERT_TITLE\" >> %s']}}\n"
        .formatted(file);
  }

  @Test
  void the_scrub_finds_a_bad_sector_whose_bytes_are_still_in_the_page_cache() throws Exception {
    var server = store.add(SETTINGS, IN_MEMORY, "ext4", IN_MEMORY, IN_MEMORY);
    store.start();
    store.scrub();
    var drive = server.drives.get(1);
    var container = drive.folder.resolve("containers/00000001.nbc");
    assertThat(Files.readAllBytes(container)).isNotEmpty();
    breakOneSectorIn(drive, 1, 3, 5);
    assertThat(Files.readAllBytes(container)).as("read from the cache").isNotEmpty();
    assertThat(drive.failedReadCount()).isZero();

    store.scrub();

    assertThat(drive.failedReadCount()).isPositive();
    store.takeAtItsWord(store.awaitHealed());
  }

  @Test
  void a_dead_drive_is_named_although_drives_may_sleep() throws Exception {
    var alerts = Files.createFile(folder.resolve("alerts"));
    var server =
        store.add(
            "disk: {sleep: true}\n" + SETTINGS + alertsInto(alerts),
            IN_MEMORY,
            "ext4",
            IN_MEMORY,
            IN_MEMORY);
    store.start();
    var dying = server.drives.get(1);
    store.dropCaches();
    dying.die();

    store.downloadAll();
    var _ = server.command("disk", "scrub", "start");

    var _ = server.await("/status", status -> AgeingStore.says(status, dying.folder.toString()));
    Await.await(Machine.TIMEOUT, () -> Files.readString(alerts).contains(dying.folder.toString()));
  }

  @Test
  void a_drive_that_keeps_vanishing_is_emptied_if_the_others_can_take_its_data() throws Exception {
    // The widest default code has 14 shards.
    var server = store.add(SETTINGS, Collections.nCopies(15, IN_MEMORY).toArray(String[]::new));
    store.start();
    var loose = server.drives.get(5);

    for (int outage = 1; outage <= 5; outage++) {
      int count = outage;
      loose.unplug();
      var _ = server.await("/status", status -> AgeingStore.says(status, "is offline"));
      loose.plugIn();
      var _ =
          server.await(
              "/status", status -> status.findValuesAsString("outageCount").contains("" + count));
      if (outage == 3) {
        server.kill();
        server.start();
      }
    }

    var status = server.await("/status", now -> AgeingStore.says(now, "to other disks"));
    assertThat(status.path("findings").toString()).contains(loose.folder.toString(), "5 outages");
    store.downloadAll();
  }
}
