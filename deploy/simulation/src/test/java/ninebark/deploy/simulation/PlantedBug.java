package ninebark.deploy.simulation;

/** Bugs that a test plants in the store, one for each part of it. The simulation must find them. */
enum PlantedBug {
  /** Shards that a lost handoff disk took stay missing. */
  LOST_HANDOFF(
      "scrubber/src/main/java/ninebark/scrubber/failover/DiskFailover.java",
      ": HandoffDisks.release(current, lostHandoffDisks(current, lost));",
      ": Optional.<ClusterMap>empty();"),

  /** Two threads disagree about the one that continues an upload. */
  STALLED_UPLOAD(
      "gateway/src/main/java/ninebark/gateway/http/BodyQueue.java",
      "      return !paused;",
      "      boolean mayRead = !paused; paused = false; return mayRead;"),

  /** Versions with a legal hold can be deleted. */
  WEAK_LOCK(
      "metadata/src/main/java/ninebark/metadata/state/Locks.java",
      "if (lock.legalHold()) {",
      "if (lock.legalHold() && bypass) {"),

  /** A renamed object keeps its old name, too. */
  TWO_NAMES(
      "metadata/src/main/java/ninebark/metadata/state/KeyspaceState.java",
      "from.detach(source.get());",
      ""),

  /** A drained disk is released before its shards are on another disk. */
  EARLY_RELEASE(
      "scrubber/src/main/java/ninebark/scrubber/rebalance/Rebalancer.java",
      "waiting.put(move.group(), reason);\n        yield false;",
      "yield true;"),

  /** The saved position of a replica is ahead of what it has received. */
  SKIPPED_CHANGES(
      "gateway/src/main/java/ninebark/gateway/events/feed/SendingWindow.java",
      "return feed == null || feed.isEmpty() ? last : feed.firstKey() - 1;",
      "return last;"),

  /** Changes that could not be sent while the other site was away are never sent. */
  FORGOTTEN_CHANGES(
      "gateway/src/main/java/ninebark/gateway/events/feed/Delivery.java",
      "progress.rewind(window.position(partition, progress.read()))",
      "progress.rewind(progress.read())"),

  /** The parts of uploads do not count for the quota of their bucket. */
  WEAK_QUOTA(
      "metadata/src/main/java/ninebark/metadata/state/BucketUse.java",
      "uploads, bytes + partBytes);",
      "uploads, bytes);"),

  /** A partition erases stripes that objects of another partition share. */
  SHARED_STRIPES(
      "metadata/src/main/java/ninebark/metadata/state/GarbageQueue.java",
      "NumbersRow.encode(key, count | CROSS_PARTITION)",
      "NumbersRow.encode(key, count)"),

  /** A pack is erased with the first blob that is deleted. */
  ERASED_PACK(
      "metadata/src/main/java/ninebark/metadata/state/GarbageQueue.java",
      "if (count == seen) {",
      "if (count == seen || isCountedInBytes(extent)) {"),

  /** A comparison of two sites overlooks versions that the target has lost. */
  TRUSTED_TARGET(
      "gateway/src/main/java/ninebark/gateway/remote/replication/BucketComparison.java",
      "i >= digests.size() || digests.get(i) != range.digest",
      "false"),

  /** An object of the past is read as it is now. */
  PRESENT_AS_PAST(
      "gateway/src/main/java/ninebark/gateway/s3/past/PastIndex.java",
      "new PastVersions(moment, clock)",
      "new PastVersions(moment.plus(Duration.ofDays(365)), clock)");

  /** Path of the class. */
  final String source;

  final String correct;
  final String wrong;

  PlantedBug(String source, String correct, String wrong) {
    this.source = source;
    this.correct = correct;
    this.wrong = wrong;
  }
}
