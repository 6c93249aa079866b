package ninebark.deploy.process;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.JoiningDisks;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.tier.Tiers;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.metadata.time.Timekeeper;
import ninebark.storagenode.Disks;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.TaskRunner;

/** The index and the disks below a gateway: those of a single server, or those of a cluster. */
sealed interface StoreBackend permits ServerBackend, MemberBackend {
  Index index();

  /** Returns the index replica in this process, if there is one. */
  Optional<SelfRepairingIndex> replica();

  Timekeeper time();

  /** Brings the cluster map up to date, and opens its disks. */
  Shards openShards(Tiers tiers) throws IOException, ConfigException;

  /**
   * The places of shards.
   *
   * @param settings returns the configuration as the present disks can fulfil it
   * @param own the disks in this process
   * @param tasks runs background work on shards where their disks are, given the runner in this
   *     process
   */
  record Shards(
      CurrentClusterMap map,
      StorageClasses classes,
      Supplier<NinebarkConfig> settings,
      Disks disks,
      Optional<LocalDisks> own,
      Function<TaskRunner, DiskTasks> tasks,
      JoiningDisks joining) {}
}
