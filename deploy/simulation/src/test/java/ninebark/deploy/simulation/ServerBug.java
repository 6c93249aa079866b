package ninebark.deploy.simulation;

import java.io.IOException;
import java.util.List;
import ninebark.storagenode.fixture.PlantedBugs;

/** Bugs that a test plants in a single server. The simulation of servers must find each. */
enum ServerBug {
  /** As in release 0.4.0, an unreadable sector is no damage, and the scrub retries it for ever. */
  BAD_SECTOR_STOPS_SCRUB(
      "the scrub does not end",
      new Edit(
          "scrubber/src/main/java/ninebark/scrubber/scrub/DiskScrub.java",
          "MAX_ATTEMPTS = 5;",
          "MAX_ATTEMPTS = Integer.MAX_VALUE;"),
      new Edit(
          "storage-node/src/main/java/ninebark/storagenode/file/IoError.java",
          "if (of(failure) != DEVICE || !responds(probe))",
          "if (failure != null)")),

  /** As in release 0.4.0, a server with its own index starts with however few of its drives. */
  TWO_PARTIAL_STARTS(
      "is not linearizable|is missing|is back|kept-history|was refused: 404",
      new Edit(
          "metadata/src/main/java/ninebark/metadata/mirror/StartDecision.java",
          "if (newest.equals(MirrorSet.NONE)) {",
          "if (newest.equals(MirrorSet.NONE) || isReplicaCurrent) {")),

  /** The containers are never fsynced, which only a power cut can show. */
  UNSYNCED_DISKS(
      "is lost|are lost|objects are unreadable|on \\d+ disks, -\\d+ drives",
      new Edit(
          "storage-node/src/main/java/ninebark/storagenode/file/RealDiskFile.java",
          "channel.force(false);",
          "if (!path.toString().endsWith(\".nbc\")) channel.force(false);"));

  private record Edit(String source, String correct, String wrong) {}

  /** A pattern for the violation by which the simulation must report the bug. */
  final String symptom;

  private final List<Edit> edits;

  ServerBug(String symptom, Edit... edits) {
    this.symptom = symptom;
    this.edits = List.of(edits);
  }

  void plant(PlantedBugs planter) throws IOException {
    for (var edit : edits) {
      planter.plant(edit.source, edit.correct, edit.wrong);
    }
  }
}
