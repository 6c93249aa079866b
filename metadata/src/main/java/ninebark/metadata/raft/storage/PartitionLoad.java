package ninebark.metadata.raft.storage;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.PartitionUse.HotKey;
import ninebark.metadata.Query;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.QueryScope;

/**
 * Samples of the requests to a partition. They show its load, the keys that have it, and where a
 * split would halve it.
 *
 * <p>Threads: safe for any number.
 */
final class PartitionLoad {
  /** One of so many requests is a sample, so that the others pay nothing. */
  static final int REQUESTS_PER_SAMPLE = 16;

  private static final int MAX_SAMPLES = 4096;
  private static final long PERIOD_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int HOT_PERCENT = 10;

  /**
   * @param key empty if the request concerns no single key
   */
  private record Sample(long nanos, Optional<KeyPosition> key) {}

  private final AtomicReferenceArray<Sample> samples = new AtomicReferenceArray<>(MAX_SAMPLES);
  private final AtomicInteger next = new AtomicInteger();
  private final long began = System.nanoTime();

  private static boolean isSampled() {
    return ThreadLocalRandom.current().nextInt(REQUESTS_PER_SAMPLE) == 0;
  }

  void add(Query<?> query, Object result) {
    if (isSampled()) {
      add(keyOf(query, result));
    }
  }

  void add(List<Command<?>> commands) {
    for (var command : commands) {
      if (isSampled()) {
        add(keyOf(command));
      }
    }
  }

  private void add(Optional<KeyPosition> key) {
    samples.set(
        Math.floorMod(next.getAndIncrement(), MAX_SAMPLES), new Sample(System.nanoTime(), key));
  }

  private static Optional<KeyPosition> keyOf(Query<?> query, Object result) {
    if (query instanceof Query.ReadAccessState(var _, var object)
        && result instanceof Query.AccessState state) {
      return object.flatMap(
          requested -> state.bucket().map(bucket -> new KeyPosition(bucket.id(), requested.key())));
    }
    return QueryScope.of(query) instanceof QueryScope.At(var row)
        ? Optional.of(positionOf(row))
        : Optional.empty();
  }

  private static Optional<KeyPosition> keyOf(Command<?> command) {
    return switch (command) {
      case Command.Keyspace<?> each -> Optional.of(new KeyPosition(each.bucket(), each.key()));
      case Command.Requested(var _, var _, var inner) -> keyOf(inner);
      case Command.Transferred(var _, var _, var inner) -> keyOf(inner);
      case Command.InPartition(long _, var inner) -> keyOf(CommandFormat.decode(inner));
      case Command.Root<?> _ -> Optional.empty();
    };
  }

  /** Returns the key of a row in OBJECTS or VERSIONS. */
  static KeyPosition positionOf(byte[] row) {
    return new KeyPosition(new BucketId(RowKeys.idOf(row)), RowKeys.keyOf(row));
  }

  private List<Sample> recent() {
    long now = System.nanoTime();
    var found = new ArrayList<Sample>();
    for (int i = 0; i < MAX_SAMPLES; i++) {
      var sample = samples.get(i);
      if (sample != null && now - sample.nanos <= PERIOD_NANOS) {
        found.add(sample);
      }
    }
    return found;
  }

  long requestsPerMinute() {
    var recent = recent();
    long now = System.nanoTime();
    // Under high load, the samples cover a shorter time.
    long since =
        recent.size() < MAX_SAMPLES
            ? Math.max(began, now - PERIOD_NANOS)
            : recent.stream().mapToLong(Sample::nanos).min().orElse(began);
    double minutes = (double) Math.max(1, now - since) / PERIOD_NANOS;
    return Math.round(recent.size() * REQUESTS_PER_SAMPLE / minutes);
  }

  private SortedMap<KeyPosition, Integer> byKey() {
    var counts = new TreeMap<KeyPosition, Integer>();
    recent().forEach(sample -> sample.key.ifPresent(key -> counts.merge(key, 1, Integer::sum)));
    return counts;
  }

  Optional<HotKey> hottest() {
    var counts = byKey();
    int all = counts.values().stream().mapToInt(Integer::intValue).sum();
    return counts.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .map(most -> new HotKey(most.getKey(), 100 * most.getValue() / all))
        .filter(hot -> hot.percent() >= HOT_PERCENT);
  }

  /** Returns the key that halves the requests best; empty if all concern one key. */
  Optional<KeyPosition> middle() {
    var counts = byKey();
    int all = counts.values().stream().mapToInt(Integer::intValue).sum();
    int before = 0;
    int smallestDifference = all;
    Optional<KeyPosition> middle = Optional.empty();
    for (var each : counts.entrySet()) {
      int difference = Math.abs(all - 2 * before);
      if (difference < smallestDifference) {
        smallestDifference = difference;
        middle = Optional.of(each.getKey());
      }
      before += each.getValue();
    }
    return middle;
  }
}
