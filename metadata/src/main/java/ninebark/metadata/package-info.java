/**
 * The index, which holds the metadata of all buckets and objects, the identities and the cluster
 * map. It is a replicated state machine: Raft puts all changes in one order, and each replica
 * applies them to its own RocksDB. A single server runs the same code with one replica.
 *
 * <p>This package has the interface of the index and its values. Start at {@link
 * ninebark.metadata.Index}, and then read {@link ninebark.metadata.Command} and {@link
 * ninebark.metadata.Query}, which list everything that it can do. A command carries its own
 * conditions, and these are evaluated when it is applied. So callers need no locks, and the {@code
 * Reply} tells them whether another change came first. Queries are linearizable.
 *
 * <p>A command passes through {@code raft}, which batches and commits it, to {@code state}, which
 * decides its effect. {@code rows} encodes the changed rows, and {@code rocks} stores them. A large
 * index is split into ranges of keys with a Raft group each, as {@code partition} decides.
 *
 * <p>Shards are of little use without the index, so three packages guard against its loss: {@code
 * mirror} keeps current copies on other drives while there are too few replicas, {@code snapshot}
 * stores periodic copies as stripes, and {@code recovery} rebuilds the index from those. The
 * workers of higher modules also rely on {@code lease} to elect their leader, on {@code time} for a
 * clock that cannot jump ahead, and on {@code pack} to move data.
 */
package ninebark.metadata;
