package ninebark.metadata.partition;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.Query;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.SplitReason;
import ninebark.storagenode.text.Phrase;
import ninebark.storagenode.units.Amounts;

/**
 * The partitions of the index in the order of their keys, with size and load.
 *
 * @param obstacle the reason why none is split now, if one needs it
 */
public record PartitionList(List<Row> partitions, Optional<String> obstacle) {
  /**
   * @param partition empty for the root partition
   * @param from its first key; empty for the root partition
   * @param hotKey the key with the most requests, if any has many of them
   * @param limits above which it is split
   */
  public record Row(
      Optional<Partition> partition,
      Optional<String> from,
      PartitionUse use,
      Optional<String> hotKey,
      SplitLimits limits) {
    /** Returns the number of the partition; 0 for the root partition. */
    public long number() {
      return partition.map(Partition::number).orElse(0L);
    }

    /** Returns true if no leader responded. Size and load are then those of an earlier time. */
    public boolean isDown() {
      return use.voters().responsive().isEmpty();
    }

    /** Returns the names of the servers that have the partition, and of one that gets it. */
    public String replicas() {
      var voters = use.voters();
      var wanted = partition.map(Partition::replicaIds).orElse(voters.all());
      return Stream.concat(voters.all().stream(), wanted.stream())
          .distinct()
          .sorted()
          .map(id ->
              id
                  + (!voters.all().contains(id)
                      ? " (joins)"
                      : wanted.contains(id) ? "" : " (leaves)"))
          .collect(Collectors.joining(", "));
    }

    SplitReason reason() {
      return SplitReason.of(use, limits);
    }

    /** Returns why the partition should be split, or cannot be; empty if it is fine. */
    public Optional<String> problem() {
      return phrase().map(Phrase::text);
    }

    /** Returns the {@link #problem} for a finding. Its details may name a key. */
    public Optional<Phrase> phrase() {
      var key = reason().name();
      return switch (reason()) {
        case NONE -> Optional.empty();
        case SIZE -> Optional.of(Phrase.of(key, "is too large").withDetail(": " + size()));
        case LOAD ->
            Optional.of(Phrase.of(key, "has too much load").withDetail(": " + load() + hot()));
        case HOT_KEY ->
            Optional.of(
                Phrase.of(key, "has a hot key, which no split can divide")
                    .withDetail(": " + load() + hot()));
      };
    }

    private String size() {
      return Amounts.bytes(use.bytes()) + " of " + Amounts.bytes(limits.maxBytes());
    }

    private String load() {
      return "%d of %d requests/s"
          .formatted(use.requestsPerMinute() / 60, limits.maxRequestsPerSecond());
    }

    private String hot() {
      return hotKey
          .map(key -> ", %d %% for %s".formatted(use.hottest().orElseThrow().percent(), key))
          .orElse("");
    }

    private boolean needsSplit() {
      return reason().needsSplit();
    }

    /** Returns true if the predecessor can absorb this partition, and is small too. */
    boolean canBeMerged(Row before) {
      return limits.allowMerge(use, before.use)
          && before.use.isTrimmed()
          && use.mergeObstacle().isEmpty();
    }
  }

  /** Asks the leader of each partition. */
  public static PartitionList read(Index index, SplitLimits limits) throws IOException {
    var rows = new ArrayList<Row>();
    for (var partition : index.partitions()) {
      var own = partition.query(new Query.ReadPartitionBounds()).own();
      var use = partition.query(new Query.MeasurePartition());
      var hotKey = use.hottest().map(PartitionUse.HotKey::position);
      rows.add(
          new Row(
              own,
              own.isEmpty() ? Optional.empty() : Optional.of(name(index, own.get().from())),
              use,
              hotKey.isEmpty() ? Optional.empty() : Optional.of(name(index, hotKey.get())),
              limits));
    }
    return new PartitionList(
        List.copyOf(rows),
        rows.stream().anyMatch(Row::needsSplit)
            ? SplitObstacles.find(index, rows)
            : Optional.empty());
  }

  /** Returns earlier rows, in which a partition is down. It is added if it was never measured. */
  public static List<Row> withDown(List<Row> earlier, Partition down, SplitLimits limits) {
    var rows = new ArrayList<>(earlier);
    if (rows.stream().noneMatch(row -> row.number() == down.number())) {
      var voters = new PartitionUse.Voters("", down.replicaIds(), Set.of(), Set.of(), true);
      var use = new PartitionUse(voters, 0, 0, 0, Optional.empty(), true, Optional.empty());
      rows.add(new Row(Optional.of(down), Optional.empty(), use, Optional.empty(), limits));
    }
    rows.replaceAll(row -> {
      var silent = new PartitionUse.Voters("", row.use.voters().all(), Set.of(), Set.of(), true);
      return row.number() == down.number()
          ? new Row(row.partition, row.from, row.use.withVoters(silent), row.hotKey, limits)
          : row;
    });
    return List.copyOf(rows);
  }

  /** Returns a key as in addresses of S3. */
  public static String name(Index index, KeyPosition position) throws IOException {
    var bucket =
        AllBuckets.find(index, position.bucket())
            .map(found -> found.name().value())
            .orElse("(deleted bucket " + position.bucket().value() + ")");
    return bucket + "/" + position.key().value();
  }

  /** Returns a sentence that says why a partition is, or is not, split or merged. */
  public String explanation(Row row) {
    var problem = row.problem();
    return problem.isEmpty()
        ? "needs no split: " + row.size() + ", " + row.load() + merge(row)
        : problem.get()
            + (row.needsSplit()
                ? obstacle.map("; it is not split: "::concat).orElse("; it is split if that lasts")
                : "");
  }

  /** Explains whether a small partition is merged with the one before it. */
  private String merge(Row row) {
    int at = partitions.indexOf(row);
    if (at == 0 || !row.limits.allowMerge(row.use, partitions.get(at - 1).use)) {
      return "";
    }
    var before = partitions.get(at - 1);
    return row.canBeMerged(before)
        ? "; it is merged with partition %d if both stay so small for an hour"
            .formatted(before.number())
        : "; it is not merged: "
            + row.use.mergeObstacle().orElse("the last split is not finished yet");
  }
}
