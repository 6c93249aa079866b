package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.metadata.Command;
import ninebark.metadata.Reply;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.ClusterMapDelta;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;

/**
 * The rows of the cluster map: a whole map, called the base, and the changes since then. So the
 * cost of a change, and of the poll for changes, does not depend on the size of the cluster. From
 * time to time the changes are merged into the base.
 */
final class ClusterMapRows {
  /** The number of changes after which the base is written again. */
  private static final int CHANGES_PER_BASE = 256;

  /** A process that has missed more changes reads the whole map instead. */
  private static final int MAX_MISSED_CHANGES = 64;

  /** The epochs of the current map and of the base; 0 if there is no map. */
  private record Epochs(long current, long base) {}

  private ClusterMapRows() {}

  static long epoch(Rows rows) {
    return epochs(rows).current;
  }

  private static Epochs epochs(Rows rows) {
    var key = RowKeys.MAP_EPOCHS;
    return rows.get(Family.SYSTEM, key)
        .map(value -> NumbersRow.decode(key, value, 2))
        .map(numbers -> new Epochs(numbers[0], numbers[1]))
        .or(() -> base(rows).map(map -> new Epochs(map.epoch(), map.epoch())))
        .orElse(new Epochs(0, 0));
  }

  private static Optional<ClusterMap> base(Rows rows) {
    return rows.get(Family.SYSTEM, RowKeys.MAP)
        .map(value -> RecordRow.CLUSTER_MAP.decode(RowKeys.MAP, value));
  }

  static Optional<ClusterMap> read(Rows rows) {
    return base(rows).map(base -> ClusterMapDelta.apply(base, stored(rows, base.epoch())));
  }

  /** Returns the changes after an epoch; empty if they are too many, or no longer stored. */
  static Optional<List<ClusterMapDelta>> changesAfter(Rows rows, long epoch) {
    long current = epoch(rows);
    if (epoch >= current) {
      return Optional.of(List.of());
    }
    return epoch < Math.max(0, current - MAX_MISSED_CHANGES)
        ? Optional.empty()
        : Optional.of(stored(rows, epoch)).filter(found -> found.size() == current - epoch);
  }

  private static List<ClusterMapDelta> stored(Rows rows, long afterEpoch) {
    return rows
        .first(
            Integer.MAX_VALUE,
            Family.SYSTEM,
            RowKeys.mapChange(afterEpoch + 1),
            RowKeys.after(RowKeys.MAP_CHANGES))
        .stream()
        .map(row -> RecordRow.CLUSTER_MAP_DELTA.decode(row.key(), row.value()))
        .toList();
  }

  static Reply.PublishClusterMap publish(Draft rows, ClusterMap map) {
    long current = epoch(rows);
    if (map.epoch() != current + 1) {
      return new Reply.PublishClusterMap.StaleEpoch(current);
    }
    if (rows.get(Family.SYSTEM, RowKeys.MAP_EPOCHS).isPresent()) {
      rows.delete(Family.SYSTEM, RowKeys.MAP_EPOCHS);
    }
    deleteAll(rows, RowKeys.MAP_CHANGES);
    deleteAll(rows, RowKeys.MAP_PARTS);
    putBase(rows, map);
    return new Reply.PublishClusterMap.Published();
  }

  static Reply.PublishClusterMap change(Draft rows, Command.ChangeClusterMap command) {
    var epochs = epochs(rows);
    var delta = command.delta();
    var stale = new Reply.PublishClusterMap.StaleEpoch(epochs.current);
    if (delta.epoch() != epochs.current + 1) {
      return stale;
    }
    if (!command.isLast()) {
      var key = RowKeys.mapPart(command.id(), command.part());
      rows.put(Family.SYSTEM, key, RecordRow.CLUSTER_MAP_DELTA.encode(key, delta));
      return new Reply.PublishClusterMap.Published();
    }
    var parts = new ArrayList<ClusterMapDelta>();
    for (var row : rows.all(Family.SYSTEM, RowKeys.mapParts(command.id()))) {
      parts.add(RecordRow.CLUSTER_MAP_DELTA.decode(row.key(), row.value()));
    }
    parts.add(delta);
    boolean isFirstMap = epochs.current == 0;
    if (parts.size() - 1 != command.part()
        || (isFirstMap && parts.getFirst().settings().isEmpty())) {
      return stale;
    }
    append(rows, epochs, parts);
    return new Reply.PublishClusterMap.Published();
  }

  static void reportGaps(Draft rows, Command.ReportGaps report) {
    var groups =
        currentGroups(rows, report).stream()
            .filter(group -> report.gaps().containsKey(group.id()))
            .map(
                group -> group.withMissing(group.missing().withGaps(report.gaps().get(group.id()))))
            .toList();
    var epochs = epochs(rows);
    if (epochs.current > 0 && !groups.isEmpty()) {
      append(
          rows,
          epochs,
          List.of(
              new ClusterMapDelta(
                  epochs.current + 1, List.of(), Set.of(), groups, Optional.empty())));
    }
  }

  /** Returns groups of the current map, among which are all of the report that still exist. */
  private static Collection<PlacementGroup> currentGroups(Rows rows, Command.ReportGaps report) {
    // Groups may have left the map, and a recovered index can be behind the sender.
    var changes =
        changesAfter(rows, report.knownEpoch())
            .filter(all -> all.stream().noneMatch(ClusterMapDelta::mayRemoveGroups));
    if (changes.isEmpty() || report.knownEpoch() > epoch(rows)) {
      return read(rows).map(ClusterMap::groups).orElse(List.of());
    }
    var groups = new LinkedHashMap<GroupId, PlacementGroup>();
    report.groups().forEach(group -> groups.put(group.id(), group));
    changes
        .get()
        .forEach(change -> change.groups().forEach(group -> groups.put(group.id(), group)));
    return groups.values();
  }

  private static void append(Draft rows, Epochs epochs, List<ClusterMapDelta> parts) {
    var delta = parts.getLast();
    // The parts of other changes for this epoch have lost the race, or their sender has died.
    deleteAll(rows, RowKeys.MAP_PARTS);
    long baseEpoch = epochs.base;
    if (epochs.current == 0 || parts.size() > 1) {
      // Such a change is about as large as the map, so other processes read the map instead.
      var before = read(rows).or(() -> parts.getFirst().settings()).orElseThrow();
      putBase(rows, ClusterMapDelta.apply(before, parts));
      deleteAll(rows, RowKeys.MAP_CHANGES);
      baseEpoch = delta.epoch();
    } else {
      var key = RowKeys.mapChange(delta.epoch());
      rows.put(Family.SYSTEM, key, RecordRow.CLUSTER_MAP_DELTA.encode(key, delta));
      if (delta.epoch() - epochs.base >= CHANGES_PER_BASE) {
        putBase(rows, read(rows).orElseThrow());
        delete(rows, RowKeys.MAP_CHANGES, RowKeys.mapChange(delta.epoch() - MAX_MISSED_CHANGES));
        baseEpoch = delta.epoch();
      }
    }
    var key = RowKeys.MAP_EPOCHS;
    rows.put(Family.SYSTEM, key, NumbersRow.encode(key, delta.epoch(), baseEpoch));
  }

  private static void putBase(Draft rows, ClusterMap map) {
    rows.put(Family.SYSTEM, RowKeys.MAP, RecordRow.CLUSTER_MAP.encode(RowKeys.MAP, map));
  }

  private static void deleteAll(Draft rows, byte[] prefix) {
    delete(rows, prefix, RowKeys.after(prefix));
  }

  private static void delete(Draft rows, byte[] from, byte[] until) {
    rows.first(Integer.MAX_VALUE, Family.SYSTEM, from, until)
        .forEach(row -> rows.delete(Family.SYSTEM, row.key()));
  }
}
