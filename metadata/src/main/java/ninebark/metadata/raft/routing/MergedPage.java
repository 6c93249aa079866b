package ninebark.metadata.raft.routing;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;

/**
 * Builds one page of a sorted listing to which every partition contributes, such as that of packs.
 *
 * <p>Asking each partition for a whole page would read the listing once for each partition. So each
 * is asked for its share, and only those that have run out before the page is full are asked for
 * more. That reads each entry about twice at most, however many partitions there are.
 *
 * <p>Threads: one.
 */
final class MergedPage<K extends Comparable<K>, T> {
  /** Lists the entries of one partition. */
  interface Source<K, T> {
    /** Returns fewer entries than the limit only at the end. */
    List<T> list(Optional<K> after, int limit) throws IOException;
  }

  /** A partition that has further entries behind its last page. */
  private record Unfinished<K, T>(Source<K, T> source, K last, int askedCount) {}

  private final Optional<K> after;
  private final int limit;
  private final Function<T, K> key;
  private final BinaryOperator<T> sum;
  private final TreeMap<K, T> entries = new TreeMap<>();
  private final PriorityQueue<Unfinished<K, T>> unfinished =
      new PriorityQueue<>(Comparator.comparing(Unfinished::last));

  /**
   * @param sum combines the entries that two partitions have for the same key
   */
  MergedPage(Optional<K> after, int limit, Function<T, K> key, BinaryOperator<T> sum) {
    this.after = after;
    this.limit = limit;
    this.key = key;
    this.sum = sum;
  }

  /** Reads the first entries of a partition, which is one of about so many. */
  void add(Source<K, T> source, int partitionCount) throws IOException {
    read(source, after, limit * 5L / 4 / partitionCount + 1);
  }

  private void read(Source<K, T> source, Optional<K> from, long wanted) throws IOException {
    int count = (int) Math.min(wanted, limit);
    var page = source.list(from, count);
    page.forEach(entry -> entries.merge(key.apply(entry), entry, sum));
    if (!page.isEmpty() && page.size() == count) {
      unfinished.add(new Unfinished<>(source, key.apply(page.getLast()), count));
    }
  }

  /** Returns the page, after all partitions were added. */
  List<T> finish() throws IOException {
    // An entry is complete only if every partition was read up to it.
    while (!unfinished.isEmpty() && entries.headMap(unfinished.peek().last, true).size() < limit) {
      var shortest = unfinished.remove();
      read(shortest.source, Optional.of(shortest.last), shortest.askedCount * 3L / 2 + 1);
    }
    return entries.values().stream().limit(limit).toList();
  }
}
