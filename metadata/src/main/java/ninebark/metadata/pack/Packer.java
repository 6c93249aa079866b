package ninebark.metadata.pack;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.ParallelWork;
import ninebark.storagenode.failure.Failures;

/**
 * Collects extents and moves them into new packs. It writes and verifies each pack, and then one
 * command replaces the old extents. A crash before that command leaves an orphan, a crash after it
 * garbage. In a cluster the storage nodes write the packs, and this class only chooses their blobs
 * and commits them.
 *
 * <p>Only small objects share packs. The extents of a {@linkplain Packs#SMALL_BYTES large} object
 * get packs of their own, whatever the reason of their move, so compaction never copies them again.
 *
 * <p>Threads: one caller. Packs are pipelined: the blobs of the next pack are read while the
 * previous pack is verified and committed; {@link Packs} limits their memory.
 */
public final class Packer {
  /** Callers write what they have collected at this number of extents, to bound their memory. */
  public static final int MAX_SOURCES = 50_000;

  /** An extent, with the row that references it. */
  public record Source(long partition, ExtentReference reference, Extent extent) {}

  private final Index index;
  private final Stripes stripes;
  private final Packs.Target target;
  private final Packs.Throttle throttle;
  private final Consumer<Source> onMoved;
  private final Set<Source> sources = new LinkedHashSet<>();
  private long bytes;

  /**
   * @param onMoved receives each extent that has moved into a pack, once for all rows that share it
   *     there
   */
  public Packer(
      Index index,
      Stripes stripes,
      Packs.Target target,
      Packs.Throttle throttle,
      Consumer<Source> onMoved) {
    this.index = index;
    this.stripes = stripes;
    this.target = target;
    this.throttle = throttle;
    this.onMoved = onMoved;
  }

  public void add(Source source) {
    if (sources.add(source)) {
      bytes += source.extent.storedLength();
    }
  }

  public int sourceCount() {
    return sources.size();
  }

  /** Returns the stored length of the collected extents. */
  public long bytes() {
    return bytes;
  }

  /**
   * Writes the collected extents, and forgets them also if that fails. Extents that are unreadable
   * or no longer referenced stay where they are.
   *
   * @param mustMove selects the stripes that move even if the number of stripes does not fall
   */
  public void flush(Predicate<Extent> mustMove) throws IOException {
    var byPartition =
        sources.stream()
            .collect(Collectors.groupingBy(Source::partition, TreeMap::new, Collectors.toList()));
    sources.clear();
    bytes = 0;
    var all = new ArrayList<List<Source>>();
    for (var some : byPartition.values().stream().flatMap(Packer::separateLarge).toList()) {
      var packs = split(inDiskOrder(some), Source::extent, stripes.packs().capacity(target));
      if (some.stream().map(Source::extent).anyMatch(mustMove)
          || packs.size()
              < some.stream().map(source -> source.extent.stripe()).distinct().count()) {
        all.addAll(packs);
      }
    }
    writeAll(all);
  }

  /** Returns the sources of each large object, and those of all small objects together. */
  private static Stream<List<Source>> separateLarge(List<Source> sources) {
    // Copies share their extents, and each extent counts for the first object that has it.
    var objects = new HashMap<Extent, Object>();
    sources.forEach(source -> objects.putIfAbsent(source.extent, objectOf(source)));
    var lengths = new HashMap<Object, Long>();
    objects.forEach(
        (extent, object) -> lengths.merge(object, (long) extent.storedLength(), Long::sum));
    return sources.stream()
        .collect(
            Collectors.groupingBy(
                source ->
                    Optional.of(objects.get(source.extent))
                        .filter(object -> lengths.get(object) >= Packs.SMALL_BYTES),
                LinkedHashMap::new,
                Collectors.toList()))
        .values()
        .stream();
  }

  /** Returns a key that is equal for the extents of one object, in all its parts. */
  private static Object objectOf(Source source) {
    return source.reference instanceof ExtentReference.PartReference(long content, int _)
        ? content
        : source.reference;
  }

  /**
   * Sorts by age, which is the order on the disks, and the order in which lifecycle rules and locks
   * end. The stripes of one object stay together.
   */
  private static List<Source> inDiskOrder(List<Source> sources) {
    var firstStripes = new HashMap<Object, StripeId>();
    sources.forEach(source -> firstStripes.putIfAbsent(unit(source), source.extent.stripe()));
    return sources.stream()
        .sorted(
            Comparator.<Source, StripeId>comparing(source -> firstStripes.get(unit(source)))
                .thenComparingInt(source -> source.extent.offset()))
        .toList();
  }

  /** Returns a key that is equal for extents that are read one after the other. */
  private static Object unit(Source source) {
    return switch (source.extent.location()) {
      case Extent.OwnStripe _, Extent.Remote _ -> objectOf(source);
      case Extent.InPack _ -> source.extent.stripe();
    };
  }

  /** Cuts some extents into the blobs of packs of similar length, and keeps their order. */
  public static List<List<Extent>> split(List<Extent> extents, long capacity) {
    return split(extents.stream().distinct().toList(), Function.identity(), capacity);
  }

  /** Cuts the sources into packs of similar length. Rows that share an extent get the same pack. */
  private static <S> List<List<S>> split(
      List<S> sources, Function<S, Extent> extentOf, long capacity) {
    var byExtent =
        sources.stream()
            .collect(Collectors.groupingBy(extentOf, LinkedHashMap::new, Collectors.toList()));
    long left = byExtent.keySet().stream().mapToLong(Extent::storedLength).sum();
    long even = capacity;
    var packs = new ArrayList<List<S>>();
    var groups = new HashSet<GroupId>();
    long filled = capacity;
    for (var blob : byExtent.entrySet()) {
      int length = blob.getKey().storedLength();
      boolean isFull =
          filled >= even || filled + length > capacity || groups.size() == Packs.MAX_SOURCE_GROUPS;
      filled += length;
      for (var source : blob.getValue()) {
        // The moves of a pack must fit into one command, so each row counts as a blob.
        if (isFull || packs.getLast().size() == Packs.MAX_BLOBS) {
          packs.add(new ArrayList<>());
          groups.clear();
          // The rest is divided again, so that the last pack is not short.
          even = Math.ceilDiv(left, Math.ceilDiv(left, capacity));
          filled = length;
          isFull = false;
        }
        packs.getLast().add(source);
        groups.add(blob.getKey().group());
      }
      left -= length;
    }
    return packs;
  }

  /**
   * Writes packs until one fails. The others that have begun are completed: an interrupted pack
   * would be an orphan for a day, on disks that may be full.
   */
  private void writeAll(List<List<Source>> packs) throws IOException {
    try (var writers = new ParallelWork(Packs.PACKS_PER_WRITER * stripes.packs().writerCount())) {
      for (var pack : packs) {
        writers.start(() -> write(pack));
      }
    } catch (RuntimeException bug) {
      // Callers skip the blobs of a pack that fails, and go on with others.
      throw new IOException(Failures.describe(bug), bug);
    }
  }

  /** Calls the listener, which is not safe for several threads. */
  private synchronized void reportMoved(Source source) {
    onMoved.accept(source);
  }

  private void write(List<Source> pack) throws IOException {
    // Stripes that were erased since they were collected would be reported as damaged.
    var known =
        Set.copyOf(
            index.query(
                new Query.FindKnownStripes(
                    pack.stream().map(source -> source.extent.stripe()).distinct().toList())));
    var extents =
        pack.stream()
            .map(Source::extent)
            .filter(extent -> known.contains(extent.stripe()))
            .distinct()
            .toList();
    var blobs = stripes.packs().write(extents, target, throttle);
    var copied = pack.stream().filter(source -> blobs.containsKey(source.extent)).toList();
    if (copied.isEmpty()) {
      return;
    }
    var moves =
        copied.stream()
            .map(source ->
                new Command.ExtentMove(
                    source.reference, List.of(source.extent), List.of(blobs.get(source.extent))))
            .toList();
    // After an exception the outcome is unknown: only a reply proves that the pack is unreferenced.
    var reply = index.submit(new Command.MoveStripes(copied.getFirst().partition, moves));
    if (reply instanceof Reply.MoveStripes.Moved moved) {
      var skipped = Set.copyOf(moved.skipped());
      var reported = new HashSet<Extent>();
      IntStream.range(0, copied.size())
          .filter(i -> !skipped.contains(i))
          .mapToObj(copied::get)
          .filter(source -> reported.add(source.extent))
          .forEach(this::reportMoved);
    } else {
      stripes.erase(moves.getFirst().to());
    }
  }
}
