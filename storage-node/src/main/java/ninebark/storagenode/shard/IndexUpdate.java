package ninebark.storagenode.shard;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import ninebark.storagenode.ShardKey;

/**
 * The changes of the index that the records of one commit cause, before they are applied. Writing
 * and replaying records follow the same rules.
 *
 * <p>Threads: one.
 */
final class IndexUpdate {
  /** The changes of one container. Its row is read only once, when they are applied. */
  private static final class ContainerChange {
    final Map<Integer, Long> tombstoneBytes = new HashMap<>();
    final List<Long> erasedOffsets = new ArrayList<>();
    long liveBytes;
    long punchedBytes;
    OptionalLong endOffset = OptionalLong.empty();

    ContainerStats appliedTo(ContainerStats row) {
      return new ContainerStats(
          endOffset.orElse(row.endOffset()),
          row.liveBytes() + liveBytes,
          row.tombstones().plus(tombstoneBytes),
          row.holes().plusPunched(punchedBytes));
    }
  }

  private final ShardIndex index;
  private final ContainerTable containers;
  private final Map<ShardKey, Optional<ShardLocation>> shards = new HashMap<>();
  private final Map<Integer, ContainerChange> changes = new TreeMap<>();

  IndexUpdate(ShardIndex index, ContainerTable containers) {
    this.index = index;
    this.containers = containers;
  }

  /** Returns the location of a shard after this change. */
  Optional<ShardLocation> find(ShardKey key) throws IOException {
    var changed = shards.get(key);
    return changed != null ? changed : index.find(key);
  }

  /** Adds a record, in the order of the log. */
  void add(ContainerRecord record, LogPosition position, int headerBytes) throws IOException {
    long recordBytes = RecordFormat.recordBytes(headerBytes, record.bodyBytes());
    int container = position.container();
    switch (record) {
      case ContainerRecord.Shard(var label, var _) -> {
        find(label.key()).ifPresent(this::becomeGarbage);
        shards.put(
            label.key(), Optional.of(new ShardLocation(position, headerBytes, label.shardBytes())));
        change(container).liveBytes += recordBytes;
      }
      case ContainerRecord.Tombstone(var key, var target, var asOf) -> {
        var before = find(key);
        if (before.isPresent() && before.get().position().compareTo(asOf) < 0) {
          becomeGarbage(before.get());
          shards.put(key, Optional.empty());
        }
        change(container).tombstoneBytes.merge(target, recordBytes, Long::sum);
      }
      case ContainerRecord.Filler _ -> {
        // Assumed until the reclaimer has looked, so that a rebuilt disk does not seem overfull.
        var region = new ContainerScan.Gap(position.offset(), position.offset() + recordBytes);
        change(container).punchedBytes += Fillers.holeIn(region).bytes();
      }
    }
    endContainerAt(container, position.offset() + recordBytes);
  }

  void endContainerAt(int container, long offset) {
    change(container).endOffset = OptionalLong.of(offset);
  }

  /** Applies the changes to the index, and then to the table of containers. */
  void applyUpTo(LogPosition position) throws IOException {
    Map<Integer, Optional<ContainerStats>> rows = new HashMap<>();
    for (var change : changes.entrySet()) {
      var before = containers.row(change.getKey());
      rows.put(change.getKey(), Optional.of(change.getValue().appliedTo(before)));
    }
    index.apply(new ShardIndex.Change(shards, rows, Optional.of(position)));
    changes.forEach((number, change) ->
        containers.update(number, rows.get(number).orElseThrow(), change.erasedOffsets));
  }

  private void becomeGarbage(ShardLocation location) {
    var change = change(location.position().container());
    change.liveBytes -= location.recordBytes();
    change.erasedOffsets.add(location.position().offset());
  }

  private ContainerChange change(int container) {
    return changes.computeIfAbsent(container, _ -> new ContainerChange());
  }
}
