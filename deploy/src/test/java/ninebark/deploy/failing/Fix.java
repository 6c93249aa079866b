package ninebark.deploy.failing;

/**
 * The fixes of bugs in release 0.3.0, each with the edit that turns it off and a case that must
 * then fail.
 */
enum Fix {
  /** The disks got a set of mirrors that the index had not stored, so it counted as outdated. */
  STORED_SET(
      "ONE_DRIVE,FIRST_START,ENOSPC,ONCE,create:system/data/index/mirrors.new",
      "no shortage may make outdated",
      "metadata/src/main/java/ninebark/metadata/mirror/Witnesses.java",
      "set.write(replicaSet);",
      "content = new Content(content.proposals, set); isChanging = false; set.write(replicaSet);"),

  /** Each failed write of the index ended the process. */
  OUTLASTED_SHORTAGE(
      "ONE_DRIVE,UPLOADS,ENOSPC,DRIVE,write:system/data/index/log/#/current/log_inprogress_#",
      "the process has ended",
      "deploy/src/main/java/ninebark/deploy/process/ServerLoop.java",
      "isShortage = Shortage.of(cause).isPresent()",
      "isShortage = false"),

  /** The reserve was only free space. Without it, any step of the case may be the first to fail. */
  LENT_RESERVE(
      "BYTES",
      "FAILED BYTES",
      "storage-node/src/main/java/ninebark/storagenode/file/Reserve.java",
      "shortage().isPresent() ? lend(2)",
      "false ? lend(2)"),

  /** Ratis erased a log whose folder it could not list. */
  KEPT_LOG(
      "ONE_DRIVE,START,EMFILE,DRIVE,open:system/data/index/log",
      "no shortage may erase",
      "metadata/src/main/java/ninebark/metadata/ratis/LogOpening.java",
      "isNew = Files.notExists(folder.segments())",
      "isNew = true"),

  /** A failed truncation left a container open, so that its drive could not be unmounted. */
  CLOSED_FILES(
      "ONE_DRIVE,STOP,EIO,DRIVE,truncate:system/data/disks/az-#/disk-#/containers/#.nbc",
      "files that stay open",
      "storage-node/src/main/java/ninebark/storagenode/file/RealDiskFile.java",
      "finishWriting();",
      "closeDirect();");

  final String fault;

  /** A part of the message with which the case fails. */
  final String symptom;

  final String source;
  final String on;
  final String off;

  Fix(String fault, String symptom, String source, String on, String off) {
    this.fault = fault;
    this.symptom = symptom;
    this.source = source;
    this.on = on;
    this.off = off;
  }
}
