package ninebark.deploy.owner;

import java.util.List;

/**
 * The fixes of bugs in earlier releases, each with the edits that turn it off and a history that
 * must then fail.
 */
enum Fix {
  /** The shares of the root key were written only at a start, and were not counted. */
  RENEWED_SHARES(
      "1001:SYSTEM_DISK:3:REPLACE_DRIVE,REPLACE_DRIVE,LOSE_SYSTEM_DISK",
      "root.key is missing",
      new Edit(
          "process/SecretFiles",
          "isLate || !verified.equals(Optional.of(situation()))",
          "verified.isEmpty()"),
      new Edit(
          "deploy/status/src/main/java/ninebark/deploy/",
          "status/DataFolderTolerance",
          "Optional.ofNullable(keys().shares().get(machine))",
          "Optional.empty()")),

  /** The codes waited for the disks of a replaced machine to leave, and those for the codes. */
  NARROWER_CODES(
      "1013:SYSTEM_DISK:3:JOIN,JOIN,LOSE_MACHINE",
      "have not taken over all of its data",
      new Edit(
          "deploy/membership/src/main/java/ninebark/deploy/",
          "membership/MemberMap",
          "draining.add(disk.disk())",
          "{}")),

  /** A start derived its disks from their number, and so created a disk on the system disk. */
  LISTED_DISKS(
      "5:SYSTEM_DISK:5:DRAIN_DRIVE,SWAP_DRIVES",
      "has the owner's drives",
      new Edit(
          "deploy/setup/src/main/java/ninebark/deploy/",
          "setup/plan/ListedDisks",
          "var knownIds =",
          "if (!layout.isEmpty()) return LocalDisks.extend(data.root(), data.cluster(), known, layout, config.disk(), UUID::randomUUID); var knownIds =")),

  /** The two ends of a cut link released each other's handoff disks, as if those were empty. */
  KEPT_HANDOFF_DISKS(
      "31:SYSTEM_DISK:3:CUT_LINK+KILL",
      "false alarm",
      new Edit("process/StoreCore", "data::isBehindBrokenLink", "_ -> false")),

  /** Each folder of a cluster counted as a drive. */
  PHYSICAL_DRIVES(
      "7:ONE_FOLDER:2:JOIN,JOIN",
      "the drives that may fail",
      new Edit(
          "storage-node/src/main/java/ninebark/storagenode/",
          "FailureDomains",
          "grouped(own, driveName)",
          "grouped(own, isSingleServer ? driveName : one -> one.disk().toString())"));

  record Edit(String folder, String type, String on, String off) {
    Edit(String type, String on, String off) {
      this("deploy/src/main/java/ninebark/deploy/", type, on, off);
    }

    String source() {
      return folder + type + ".java";
    }
  }

  final String script;

  /** A part of the message with which the history fails. */
  final String symptom;

  @SuppressWarnings("ImmutableEnumChecker") // The list is immutable.
  final List<Edit> edits;

  Fix(String script, String symptom, Edit... edits) {
    this.script = script;
    this.symptom = symptom;
    this.edits = List.of(edits);
  }
}
