package ninebark.storagenode.wire;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.WriteBatch;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.record.Since;
import ninebark.storagenode.task.DiskTask;

/** The content of a frame. */
sealed interface Message {
  sealed interface Request extends Message {}

  /** A request to one of the node's disks. */
  sealed interface DiskRequest extends Request {
    DiskId disk();
  }

  sealed interface Reply extends Message {}

  /** The first request of every connection: identifies the client and its cluster. */
  record Hello(UUID cluster, String caller) implements Request {}

  /**
   * Requests the status of the node's disks. Sent repeatedly, so that an unresponsive node is
   * detected.
   */
  record ReadStatus() implements Request {}

  /**
   * Requests the status like {@link ReadStatus}, but with the parts that releases before 0.5.0
   * cannot decode. Their nodes answer it with an error.
   */
  @Since(5)
  record ReadFullStatus() implements Request {}

  /**
   * Asks which offline disks are rebuilding their shard index. {@link NodeStatus} leaves that out,
   * because the format of the status is older than this request.
   */
  record ReadRebuilds() implements Request {}

  /**
   * Writes the frame's body as a shard.
   *
   * @param traceparent the trace to which the work belongs, if that is exported
   */
  record Append(DiskId disk, ShardLabel label, WriteBatch batch, Optional<String> traceparent)
      implements DiskRequest {}

  /**
   * Reads a range of a shard.
   *
   * @param traceparent as in {@link Append}
   */
  record Read(DiskId disk, ShardKey key, int offset, int length, Optional<String> traceparent)
      implements DiskRequest {
    public Read {
      if (offset < 0 || length < 0) {
        throw new IllegalArgumentException(
            "read: found length %s and offset %s, expected no negative number"
                .formatted(length, offset));
      }
    }
  }

  /**
   * Reads a range of a shard for a client that authenticates the bytes. The node does not check
   * them.
   */
  record ReadUnchecked(DiskId disk, ShardKey key, int offset, int length, ReadAhead ahead)
      implements DiskRequest {
    public ReadUnchecked {
      if (offset < 0 || length < 0) {
        throw new IllegalArgumentException(
            "read: found length %s and offset %s, expected no negative number"
                .formatted(length, offset));
      }
    }
  }

  record ReadLabel(DiskId disk, ShardKey key) implements DiskRequest {}

  record Erase(DiskId disk, List<ShardKey> keys) implements DiskRequest {
    /** The most shards in one frame. */
    static final int MAX_KEYS = 4096;

    public Erase {
      keys = List.copyOf(keys);
    }
  }

  record ListShards(DiskId disk, Optional<ShardKey> after, int limit) implements DiskRequest {
    /** The most shards in one frame. */
    static final int MAX_SHARDS = 4096;

    public ListShards {
      if (limit < 0) {
        throw new IllegalArgumentException(
            "list: found limit " + limit + ", expected no negative number");
      }
    }
  }

  record ListContainers(DiskId disk) implements DiskRequest {}

  /** Continues a list of containers that has filled its reply. */
  record ListContainersAfter(DiskId disk, int after) implements DiskRequest {}

  record InspectContainer(DiskId disk, int number) implements DiskRequest {}

  record InspectIndex(DiskId disk) implements DiskRequest {}

  @Since(5)
  record Probe(DiskId disk) implements DiskRequest {}

  @Since(5)
  record ClearErrors(DiskId disk) implements DiskRequest {}

  /** Closes the disk until an empty folder is in its place. */
  record BeginReplacement(DiskId disk) implements DiskRequest {}

  /** Cancels an unfinished replacement. */
  record CancelReplacement(DiskId disk) implements DiskRequest {}

  /**
   * Runs a task beside a disk.
   *
   * @param peers the nodes that have the task's other disks
   */
  record RunTask(DiskId disk, DiskTask<?> task, List<Peer> peers) implements DiskRequest {
    public RunTask {
      peers = List.copyOf(peers);
    }

    /** Returns the length of the body of the reply, if the task succeeds. */
    int outputBytes() {
      return task instanceof DiskTask.ForPeer<?> step ? step.outputBytes() : 0;
    }
  }

  /** A storage node, and those of its disks that a task uses. */
  record Peer(String node, String az, List<DiskId> disks) {}

  /**
   * Gives a node the addresses of the storage nodes. Only gateways may send this, and a node
   * connects to no other address.
   */
  record IntroducePeers(List<PeerAddress> addresses) implements Request {
    public IntroducePeers {
      addresses = List.copyOf(addresses);
    }
  }

  record PeerAddress(String node, String host, int port) {}

  /** A request of a newer build. The node replies with an error and keeps the connection. */
  record Unknown(String message) implements Request {}

  /** The reply to {@link Hello}. */
  record Welcome(UUID cluster, String node, List<ServedDisk> disks) implements Reply {
    public Welcome {
      disks = List.copyOf(disks);
    }
  }

  record ServedDisk(DiskLocation location, DeviceClass deviceClass) {}

  /** The reply to {@link ReadStatus}. */
  record NodeStatus(List<ReportedDisk> disks) implements Reply {
    public NodeStatus {
      disks = List.copyOf(disks);
    }
  }

  record ReportedDisk(DiskId disk, UUID incarnation, Drive drive, DiskStatus status) {}

  /** The reply to {@link ReadRebuilds}: the progress of each rebuild. */
  record Rebuilds(Map<DiskId, Integer> percents) implements Reply {
    public Rebuilds {
      percents = Map.copyOf(percents);
    }
  }

  /** The request succeeded; its changes are durable. */
  record Done() implements Reply {}

  /** The frame's body contains the requested bytes. */
  record ShardBytes() implements Reply {}

  /** The frame's body contains bytes that the client authenticates. It has no checksum. */
  record UncheckedBytes() implements Reply {}

  /** The reply to {@link RunTask}. The frame's body contains the task's output, if it has any. */
  record TaskDone(DiskTask.Result result) implements Reply {}

  record Label(ShardLabel label) implements Reply {}

  record Shards(List<StoredShard> shards) implements Reply {
    public Shards {
      shards = List.copyOf(shards);
    }
  }

  record Containers(List<Integer> numbers) implements Reply {
    /** The most containers in one frame; a drive of 20 TB has more. */
    static final int MAX_NUMBERS = 65_000;

    public Containers {
      numbers = List.copyOf(numbers);
    }
  }

  record Inspected(DiskInspector.Inspection inspection) implements Reply {}

  record Failed(DiskError error, String message) implements Reply {}

  /** The errors that clients of a disk distinguish. */
  enum DiskError {
    MISSING,
    DAMAGED,
    FULL,
    SUSPECT,
    OFFLINE,
    TIMEOUT,
    REFUSED,
    OTHER,
    PEER_UNREACHABLE
  }
}
