package ninebark.deploy.simulation.consensus;

import java.util.List;

/**
 * The corrections of Ratis, each with an edit of the source that turns it off. The explorer must
 * notice each edit; metadata/CONSENSUS.md has the numbers of schedules.
 */
enum Correction {
  DURABLE_TERM("ratis/HardState", "write(copy, next);", ""),
  APPEND_AFTER_FSYNC(
      new Edit("ratis/Appends", "replica.getRaftLog().getFlushIndex() < index", "false"),
      new Edit(
          "ratis/CorrectedReplica", "writing = new Semaphore(1,", "writing = new Semaphore(1000,")),
  ONE_REQUEST(
      "ratis/CorrectedReplica", "inTurn(() -> appends.append(request))", "appends.append(request)"),
  COMPARED_COMMIT("ratis/Appends", "request.hasPreviousLog() ||", "true ||"),
  FSYNCED_COMMIT("ratis/CorrectedReplica", "writing.availablePermits() == 0", "false"),
  FSYNCED_CANDIDATE("ratis/CorrectedReplica", "&& !appends.isReplacing()", ""),
  REPEATED_ENTRIES(
      "ratis/Appends",
      "return repeat(request, last);",
      "requireFsynced(replica, last.getIndex());"),
  REPLACED_ENTRIES("ratis/Appends", "? replace(request)", "? pass(request)"),
  DEPOSED_SNAPSHOT("ratis/IncomingSnapshots", ".clearLastRaftConfigurationLogEntryProto()", ""),
  SNAPSHOT_VOTERS(
      "ratis/IncomingSnapshots",
      "Math.min(voters.getIndex(), position.getIndex())",
      "voters.getIndex()"),
  SNAPSHOT_AFTER_APPLY("ratis/IncomingSnapshots", "requireApplied(replica);", ""),
  DURABLE_SNAPSHOT("ratis/IncomingSnapshots", "fsyncFiles(chunk);", ""),
  CONTRADICTING_LOG("ratis/IncomingSnapshots", "log.truncate(position.getIndex()).join();", ""),
  VOTE_AFTER_SNAPSHOT("ratis/CorrectedReplica", "IncomingSnapshots.requireInstalled(replica);", ""),
  FSYNC_AT_START("raft/storage/LogInspector", "Folders.fsync(segments.getLast().file);", ""),
  ONE_ELECTION("ratis/ElectionTimeouts", "elections.isEmpty() &&", ""),
  ONE_CHANGE("raft/client/IndexVoters", "next.size() == current.size()", "true"),
  CONFIRMED_READS(
      "raft/replica/RaftIndex", "newestOfOthers = claim.await();", "newestOfOthers = 0;"),
  FOLLOWER_READS("raft/replica/FollowerReads", "&& follower.appliedIndex() >= applied.index()", ""),
  UNKNOWN_CANDIDATE("ratis/Votes", "isVoter(candidate) &&", ""),
  NEW_VOTER("ratis/Votes", "&& isVoter(voter.getId());", ";"),
  REMOVED_VOTER("ratis/Votes", "lastBeforeRemoval().orElseGet(this::last)", "last()"),
  LOST_REPLY("ratis/ResendingAppender", "&& isIdle()", "&& false"),
  LAST_CHUNK("ratis/ResendingAppender", "&& isRunning()", "&& false"),
  CHUNK_ORDER("ratis/IncomingSnapshots", "chunk.getRequestIndex() != nextChunk", "false"),
  REMOVED_LEADER("raft/health/Succession", "return leader;", "return Optional.empty();"),
  STALE_FOLLOWER("raft/client/IndexVoters", "&& hasStaleFollower(info)", "&& false"),
  FORMER_VOTER(
      "raft/replica/PartitionFolders",
      "ReplicaResync.join(empty, standing);",
      "if (wasStarted(group)) ReplicaResync.begin(part); ReplicaResync.join(empty, standing);"),
  LOST_FOLDER("raft/revert/RevertGuard", "return hasOwnEntries() ||", "return true ||"),
  REVERTED_FOLDER("raft/revert/RevertGuard", "if (index > missedIndex", "if (false"),
  REVERTED_VOTE("raft/revert/RevertGuard", "hardState.abstain(replica, found.get().term());", "");

  record Edit(String type, String on, String off) {
    String source() {
      return "metadata/src/main/java/ninebark/metadata/" + type + ".java";
    }
  }

  @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
  final List<Edit> edits;

  Correction(String type, String on, String off) {
    this(new Edit(type, on, off));
  }

  Correction(Edit... edits) {
    this.edits = List.of(edits);
  }
}
