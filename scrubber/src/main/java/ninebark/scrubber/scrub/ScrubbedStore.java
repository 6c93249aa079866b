package ninebark.scrubber.scrub;

import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.IndexInspector;
import ninebark.storagenode.Disks;
import ninebark.storagenode.task.DiskTasks;

/**
 * The parts of a store that scrubbing, the consistency check and repair examine.
 *
 * @param tasks reads shards where their disks are
 * @param replica inspects the index files of this process
 */
public record ScrubbedStore(
    CurrentClusterMap map, Disks disks, DiskTasks tasks, Index index, IndexInspector replica) {}
