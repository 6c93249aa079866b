package ninebark.metadata.raft.replica;

import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.transport.IndexTransport;

/** The way in which a replica belongs to its Raft group. */
public sealed interface ReplicaMode {
  /**
   * The only replica, without a network.
   *
   * @param mirrors its mirrors on other disks, if there may be some
   */
  record Standalone(Optional<IndexMirrors> mirrors) implements ReplicaMode {
    public Standalone() {
      this(Optional.empty());
    }
  }

  /** Returns the id of the replica in its group, which its folder stores. */
  default String replicaId() {
    return switch (this) {
      case Standalone _ -> IndexFolder.STANDALONE_ID;
      case InitialVoter(var _, var self, var _) -> self;
      case JoiningVoter(var _, var self, var _) -> self;
    };
  }

  /** Returns the id of the group; a new one for a standalone replica, until its folder exists. */
  default UUID groupId() {
    return switch (this) {
      case Standalone _ -> UUID.randomUUID();
      case InitialVoter(var group, var _, var _) -> group.id();
      case JoiningVoter(var group, var _, var _) -> group.id();
    };
  }

  /** Returns the configured replicas of the group. */
  default IndexGroup group() {
    throw new IllegalArgumentException("a standalone replica has no group");
  }

  /** Returns the transport between the replicas of a group. */
  default IndexTransport transport() {
    throw new IllegalArgumentException("a standalone replica has no others");
  }

  /** Returns the mirrors of a standalone replica. */
  default Optional<IndexMirrors> indexMirrors() {
    return this instanceof Standalone(var mirrors) ? mirrors : Optional.empty();
  }

  /**
   * A replica that creates the index together with others; all of them start with the same group.
   * Later starts use the same value, but then the voters in the log count.
   *
   * @param self this replica's id
   */
  record InitialVoter(IndexGroup group, String self, IndexTransport transport)
      implements ReplicaMode {}

  /**
   * A replica that starts empty and joins when {@code IndexVoters} adds it. It does not vote before
   * it has caught up.
   */
  record JoiningVoter(IndexGroup group, String self, IndexTransport transport)
      implements ReplicaMode {}
}
