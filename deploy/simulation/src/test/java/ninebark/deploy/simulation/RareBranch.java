package ninebark.deploy.simulation;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;

/**
 * Methods of the product that run only after a fault or in an unusual scenario. The simulation of
 * servers counts their calls, as FoundationDB does with its code probes, because a run without
 * findings says nothing about the code that it has not reached. {@link ServerAgent} inserts the
 * counters.
 */
public enum RareBranch {
  BAD_SECTOR_CONFIRMED("storagenode/file/BadSectorException", "<init>"),
  SHARD_RECONSTRUCTED("scrubber/repair/StripeRepair$Attempt", "reconstructLost"),
  SHARD_INDEX_ERASED("storagenode/shard/RocksShardIndex", "erase"),
  RAFT_LOG_TRIMMED("metadata/raft/storage/LogInspector", "trim"),
  INDEX_RESTORED_FROM_MIRROR("metadata/mirror/IndexMirrors", "build"),
  MIRROR_REMOVED("metadata/mirror/IndexMirrors", "remove"),
  START_WAITS_FOR_DRIVES("deploy/process/ServerLoop", "awaitOtherDrives"),
  RESTART_AFTER_FAILED_INDEX("deploy/process/Store", "abandonIndex"),
  RESTART_AFTER_SHORTAGE("deploy/process/ServerLoop", "awaitRoom"),
  EARLY_ERASURE("lifecycle/garbage/GarbageCollector", "eraseEarly", "erase"),
  MOVED_TO_TIER("lifecycle/tier/Offload", "commit"),
  READ_FROM_TIER("lifecycle/tier/TierReader", "read"),
  INDEX_RECOVERED_FROM_SNAPSHOT("metadata/recovery/IndexRecovery", "recover");

  private static final Map<RareBranch, Integer> COUNTS = new EnumMap<>(RareBranch.class);

  /** The internal name of the class. */
  final String type;

  final String method;

  /** The method before whose calls from there the counter stands; empty for the beginning. */
  final Optional<String> callee;

  RareBranch(String type, String method) {
    this(type, method, Optional.empty());
  }

  RareBranch(String type, String method, String callee) {
    this(type, method, Optional.of(callee));
  }

  RareBranch(String type, String method, Optional<String> callee) {
    this.type = "ninebark/" + type;
    this.method = method;
    this.callee = callee;
  }

  public static void reach(int number) {
    COUNTS.merge(values()[number], 1, Integer::sum);
  }

  /** Returns the counts since the last call. */
  static Map<RareBranch, Integer> takeCounts() {
    var counts = new EnumMap<>(COUNTS);
    COUNTS.clear();
    return counts;
  }
}
