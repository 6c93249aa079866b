package ninebark.metadata.snapshot;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.record.RecordCodec;

/**
 * Copies of the changes of identities and encryption keys on the disks. Without them, the loss of
 * the index would destroy the objects whose keys are newer than the newest snapshot. {@link
 * IndexSnapshots} deletes the copies that all kept snapshots contain. Threads: safe.
 */
public final class IdentityCopies {
  private static final RecordCodec<Command.ChangeIdentities> CODEC =
      RecordCodec.of(Command.ChangeIdentities.class);

  private final SnapshotBucket storage;
  private final InstantSource clock;

  public IdentityCopies(Index index, IndexSnapshots.Storage storage, InstantSource clock) {
    this.storage = new SnapshotBucket(index, storage);
    this.clock = clock;
  }

  /**
   * Stores a committed change.
   *
   * @param epoch the identity epoch after it
   */
  public void store(long epoch, Map<String, Optional<String>> documents) throws IOException {
    var change = CODEC.encode(new Command.ChangeIdentities(epoch - 1, documents));
    var key = new ObjectKey(SnapshotNames.identities(epoch, clock.millis()));
    var _ = storage.store(storage.bucket(), key, change);
  }

  /** Returns true if a stripe contains a copy. */
  public static boolean isCopy(StripeOwner owner) {
    return owner.bucket() == SnapshotNames.OWNER_BUCKET
        && owner.key().startsWith(SnapshotNames.IDENTITIES_PREFIX);
  }

  /**
   * Replays a change in an index that was restored from a snapshot. Changes must be replayed in the
   * order of their keys.
   *
   * @return false if the snapshot contains the change
   */
  public static boolean replay(Index index, SnapshotReader reader, String key, List<Extent> extents)
      throws IOException {
    var bytes = new ByteArrayOutputStream();
    long length = extents.stream().mapToLong(Extent::length).sum();
    var _ = reader.read(extents, length, Channels.newChannel(bytes));
    var change = CODEC.decode(bytes.toByteArray());
    long current = index.query(new Query.ReadAccessState(Optional.empty())).identityEpoch();
    if (change.expectedEpoch() < current) {
      return false;
    }
    var reply = index.submit(new Command.ChangeIdentities(current, change.documents()));
    if (!(reply instanceof Reply.ChangeIdentities.Changed)) {
      throw new IOException(key + ": the index refused the change: " + reply);
    }
    return true;
  }
}
