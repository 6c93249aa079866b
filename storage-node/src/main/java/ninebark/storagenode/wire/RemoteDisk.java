package ninebark.storagenode.wire;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.WriteBatch;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.trace.Trace;

/** A disk of a storage node. Threads: safe for any number. */
final class RemoteDisk implements ShardDisk, DiskInspector {
  private final DiskId id;
  private final NodeClient node;

  /** Returns the disk itself if it is online in this process. */
  private final Supplier<Optional<ShardDisk>> local;

  RemoteDisk(DiskId id, NodeClient node) {
    this(id, node, Optional::empty);
  }

  RemoteDisk(DiskId id, NodeClient node, Supplier<Optional<ShardDisk>> local) {
    this.local = local;
    this.id = id;
    this.node = node;
  }

  @Override
  public DiskId id() {
    return id;
  }

  @Override
  public DiskState state() {
    return status().state();
  }

  @Override
  public DiskStatus status() {
    return node.diskStatuses(id).map(Message.ReportedDisk::status).orElse(DiskStatus.OFFLINE);
  }

  @Override
  public Drive drive() {
    return node.diskStatuses(id).map(Message.ReportedDisk::drive).orElse(Drive.UNKNOWN);
  }

  @Override
  public UUID incarnation() {
    return node.diskStatuses(id)
        .map(Message.ReportedDisk::incarnation)
        .orElse(DiskLocation.UNKNOWN_INCARNATION);
  }

  DeviceClass deviceClass() {
    return node.welcome().stream()
        .flatMap(welcome -> welcome.disks().stream())
        .filter(disk -> disk.location().disk().equals(id))
        .map(Message.ServedDisk::deviceClass)
        .findFirst()
        .orElse(DeviceClass.FLASH);
  }

  @Override
  public ShardAppend append(ShardLabel label, MemorySegment bytes, Deadline deadline)
      throws IOException {
    return append(label, bytes, WriteBatch.ALONE, deadline);
  }

  @Override
  public ShardAppend append(
      ShardLabel label, MemorySegment bytes, WriteBatch batch, Deadline deadline)
      throws IOException {
    if (bytes.byteSize() != label.shardBytes()) {
      throw new IllegalArgumentException(
          "shard: the label gives " + label.shardBytes() + " bytes, found " + bytes.byteSize());
    }
    return node.append(
        new Message.Append(id, label, batch, Trace.current().traceparent()), bytes, deadline);
  }

  @Override
  public void read(ShardKey key, int offset, MemorySegment into) throws IOException {
    var request =
        new Message.Read(
            id, key, offset, Math.toIntExact(into.byteSize()), Trace.current().traceparent());
    query(request, Optional.of(into), Message.ShardBytes.class);
  }

  @Override
  public boolean startUncheckedRead(
      ShardKey key,
      int offset,
      MemorySegment into,
      ReadAhead ahead,
      Consumer<Optional<IOException>> onEnd)
      throws IOException {
    var cached = local.get().flatMap(disk -> disk.cached(key));
    if (cached.isPresent() && cached.get().read(offset, into)) {
      onEnd.accept(Optional.empty());
      return true;
    }
    var request =
        new Message.ReadUnchecked(id, key, offset, Math.toIntExact(into.byteSize()), ahead);
    node.start(request, into, onEnd);
    return true;
  }

  @Override
  public ShardLabel label(ShardKey key) throws IOException {
    return query(new Message.ReadLabel(id, key), Message.Label.class).label();
  }

  @Override
  public void erase(Collection<ShardKey> keys) throws IOException {
    var all = List.copyOf(keys);
    for (int from = 0; from < all.size(); from += Message.Erase.MAX_KEYS) {
      var batch = all.subList(from, Math.min(all.size(), from + Message.Erase.MAX_KEYS));
      query(new Message.Erase(id, batch), Message.Done.class);
    }
  }

  @Override
  public List<StoredShard> list(Optional<ShardKey> after, int limit) throws IOException {
    var all = new ArrayList<StoredShard>();
    var from = after;
    while (all.size() < limit) {
      int wanted = Math.min(limit - all.size(), Message.ListShards.MAX_SHARDS);
      var batch = query(new Message.ListShards(id, from, wanted), Message.Shards.class).shards();
      all.addAll(batch);
      if (batch.size() < wanted) {
        break;
      }
      from = Optional.of(batch.getLast().key());
    }
    return all;
  }

  @Override
  public List<Integer> containers() throws IOException {
    var page = query(new Message.ListContainers(id), Message.Containers.class).numbers();
    var all = new ArrayList<>(page);
    while (page.size() == Message.Containers.MAX_NUMBERS) {
      page =
          query(new Message.ListContainersAfter(id, page.getLast()), Message.Containers.class)
              .numbers();
      all.addAll(page);
    }
    return all;
  }

  @Override
  public Inspection inspectContainer(int number) throws IOException {
    return query(new Message.InspectContainer(id, number), Message.Inspected.class).inspection();
  }

  @Override
  public Inspection inspectIndex() throws IOException {
    return query(new Message.InspectIndex(id), Message.Inspected.class).inspection();
  }

  @Override
  public void probe() throws IOException {
    try {
      query(new Message.Probe(id), Message.Done.class);
    } finally {
      node.refreshStatus();
    }
  }

  void clearErrors() throws IOException {
    query(new Message.ClearErrors(id), Message.Done.class);
    node.refreshStatus();
  }

  void beginReplacement() throws IOException {
    query(new Message.BeginReplacement(id), Message.Done.class);
  }

  void cancelReplacement() throws IOException {
    query(new Message.CancelReplacement(id), Message.Done.class);
  }

  private <R extends Message.Reply> R query(Message.Request request, Class<R> expected)
      throws IOException {
    return query(request, Optional.empty(), expected);
  }

  private <R extends Message.Reply> R query(
      Message.Request request, Optional<MemorySegment> into, Class<R> expected) throws IOException {
    var reply = node.query(request, into);
    if (!expected.isInstance(reply)) {
      throw new IOException(node.node() + ": the reply does not match the request");
    }
    return expected.cast(reply);
  }

  /** Does nothing; the node continues to serve the disk. */
  @Override
  public void close() {
    // The connections belong to the node's client.
  }
}
