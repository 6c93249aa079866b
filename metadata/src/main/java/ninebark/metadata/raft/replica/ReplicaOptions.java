package ninebark.metadata.raft.replica;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.metadata.mirror.MemberMirrors;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.revert.DrivePositions;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.shard.RocksMemory;

/**
 * The limits and services that a process gives to its index replicas.
 *
 * @param memory shared with the other RocksDBs of the process; is not closed
 * @param clock timestamps of the log entries
 * @param panic called when continuing could lose or falsify data; must end the process
 * @param observer receives the steps of splits, merges and moves on this server
 */
record ReplicaOptions(
    IndexLimits limits,
    RocksMemory memory,
    InstantSource clock,
    MeterRegistry registry,
    Consumer<Throwable> panic,
    Features features,
    Partitions.Observer observer,
    DrivePositions drives,
    Optional<MemberMirrors> mirrors,
    Activity activity) {
  ReplicaOptions(
      IndexLimits limits,
      RocksMemory memory,
      InstantSource clock,
      MeterRegistry registry,
      Consumer<Throwable> panic,
      DrivePositions drives) {
    this(
        limits,
        memory,
        clock,
        registry,
        panic,
        Features.OF_THIS_BUILD,
        _ -> {},
        drives,
        Optional.empty(),
        Activity.constant());
  }

  ReplicaOptions with(Optional<MemberMirrors> ofRoot, Activity process) {
    return new ReplicaOptions(
        limits, memory, clock, registry, panic, features, observer, drives, ofRoot, process);
  }

  /** Returns the options of the data partition's replica in this folder. It exports no metrics. */
  ReplicaOptions forDataPartition(Path folder) {
    return new ReplicaOptions(
        limits,
        memory,
        clock,
        new SimpleMeterRegistry(),
        failure -> panic.accept(PartitionReplica.recordDamage(folder, failure)),
        features,
        observer,
        drives,
        Optional.empty(),
        activity);
  }
}
