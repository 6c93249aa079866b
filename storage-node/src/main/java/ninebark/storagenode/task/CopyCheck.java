package ninebark.storagenode.task;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.MemorySegment;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import ninebark.erasure.ShardSet;
import ninebark.erasure.checksum.AlgebraicSignature;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.StripeCopy;
import ninebark.storagenode.background.ParallelTasks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies a stripe that storage nodes have written, before it replaces its sources. The check
 * trusts no single node, neither the writer nor one that holds a source, and no data passes through
 * this process.
 *
 * <p>Each node reads its own shards and returns their {@link AlgebraicSignature}s, which are linear
 * like the code. First the sources are confirmed: their signatures must agree with those of so many
 * parity shards that the data would follow without any one node. From the confirmed signatures
 * follow those of all shards of the copy, parity included, and its disks must report exactly these.
 *
 * <p>Other bytes with the same signature are easy to construct if the signature's divisor is known.
 * So each check draws a random divisor, and reveals it only when every shard of the copy exists,
 * which no other node may then replace. A node can still misreport the shards on its own disks, but
 * that does no more damage than losing them.
 *
 * <p>Threads: safe for any number.
 */
public record CopyCheck(
    DiskTasks tasks, Supplier<ClusterMap> map, Function<DiskId, Optional<ShardDisk>> disks) {
  private static final Logger LOG = LoggerFactory.getLogger(CopyCheck.class);

  private static final SecureRandom RANDOM = new SecureRandom();

  /** So many ranges fit into a request, and a hard disk reads them within the task's time. */
  private static final int RANGES_PER_TASK = 1_000;

  /**
   * Compares a copy with its sources.
   *
   * @return the sources that their parity does not confirm. The copy is verified only if there are
   *     none
   * @throws IOException if the copy differs from its sources, or one of its shards cannot be read
   */
  public Set<Extent> verify(StripeCopy copy) throws IOException {
    requireLabels(copy);
    return new Comparison(copy, map.get(), AlgebraicSignature.random(RANDOM)).run();
  }

  private void requireLabels(StripeCopy copy) throws IOException {
    var failures = new ConcurrentLinkedQueue<IOException>();
    List<Runnable> requests = new ArrayList<>();
    copy.holders()
        .forEach((key, id) ->
            requests.add(() -> {
              try {
                requireLabel(copy, key, id);
              } catch (IOException failure) {
                failures.add(failure);
              }
            }));
    runAll(requests);
    if (!failures.isEmpty()) {
      throw failures.element();
    }
  }

  private void requireLabel(StripeCopy copy, ShardKey key, DiskId id) throws IOException {
    var disk =
        disks.apply(id).orElseThrow(() -> new DiskOfflineException("disk " + id + " is offline"));
    if (!disk.label(key).equals(copy.label().withKey(key))) {
      throw new IOException("shard %s on disk %s has a wrong label".formatted(key, id));
    }
  }

  private static void runAll(List<Runnable> requests) throws InterruptedIOException {
    ParallelTasks.VIRTUAL.all(requests);
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("interrupted while verifying a copy");
    }
  }

  /** The same range of all shards of a stripe, whose signatures form a stripe of the same code. */
  private static final class Column {
    final PlacementGroup group;
    final Extent stripe;
    final int offset;
    final int length;
    final StripeSignatures signatures;

    /** The node that has supplied each signature. */
    final List<String> nodes = new ArrayList<>();

    Column(PlacementGroup group, Extent stripe, int offset, int length) {
      this.group = group;
      this.stripe = stripe;
      this.offset = offset;
      this.length = length;
      signatures = new StripeSignatures(group.scheme(), stripe.storedDataShardCount());
    }

    ShardSet unknown() {
      return ShardSet.range(0, group.scheme().n()).minus(signatures.known());
    }

    /** Returns true if the shards on these nodes determine the data without any one node. */
    boolean survivesAnyOf(List<String> holders) {
      int most =
          holders.stream().mapToInt(node -> Collections.frequency(holders, node)).max().orElse(0);
      return holders.size() - most >= stripe.storedDataShardCount();
    }

    synchronized void add(int shard, long signature, String node) {
      signatures.put(shard, signature);
      nodes.add(node);
    }
  }

  /** The part of a column that lies in one shard. */
  private record Cell(Column column, int shard) {
    ShardRange range() {
      var key = new ShardKey(column.stripe.group(), column.stripe.stripe(), shard);
      return new ShardRange(key, column.offset, column.length);
    }
  }

  /** Bytes of a source that lie in one data shard of its own stripe and in one of the copy. */
  private record Piece(Extent source, int shard, int from, int to, int copyShard) {}

  private final class Comparison {
    private final StripeCopy copy;
    private final Extent stripe;
    private final ClusterMap now;
    private final AlgebraicSignature algorithm;
    private final List<Piece> pieces = new ArrayList<>();

    /** The columns that contain pieces, by their stripe and their offset. They do not overlap. */
    private final Map<Extent, NavigableMap<Integer, Column>> columns = new LinkedHashMap<>();

    private int sourceBytes;

    Comparison(StripeCopy copy, ClusterMap now, AlgebraicSignature algorithm) {
      this.copy = copy;
      this.now = now;
      this.algorithm = algorithm;
      stripe = copy.label().extent();
    }

    Set<Extent> run() throws IOException {
      copy.sources().forEach(this::cutIntoPieces);
      cutIntoColumns();
      var written = new Column(group(stripe), stripe, 0, stripe.shardBytes());
      var ofSources = columns.values().stream().flatMap(some -> some.values().stream()).toList();

      var wanted = new LinkedHashMap<Cell, DiskId>();
      for (var column : ofSources) {
        fewestShards(column)
            .forEach(shard -> wanted.put(new Cell(column, shard), column.group.disks().get(shard)));
      }
      copy.holders().forEach((key, disk) -> wanted.put(new Cell(written, key.shard()), disk));
      sign(wanted);
      signTheRest(ofSources.stream().filter(each -> !each.survivesAnyOf(each.nodes)).toList());

      var unconfirmed = unconfirmedSources();
      if (unconfirmed.isEmpty()) {
        compare(written);
      }
      return unconfirmed;
    }

    private PlacementGroup group(Extent extent) throws IOException {
      return now.group(extent.group())
          .orElseThrow(() -> new IOException(extent.group() + " is not in the cluster map"));
    }

    private String node(DiskId disk) {
      return now.location(disk).map(DiskLocation::node).orElse("");
    }

    private void cutIntoPieces(Extent source) {
      int end = source.offset() + source.storedLength();
      for (int at = source.offset(); at < end; ) {
        int from = at % source.shardBytes();
        int leftInCopyShard = stripe.shardBytes() - sourceBytes % stripe.shardBytes();
        int length = Math.min(end - at, Math.min(source.shardBytes() - from, leftInCopyShard));
        pieces.add(
            new Piece(
                source,
                at / source.shardBytes(),
                from,
                from + length,
                sourceBytes / stripe.shardBytes()));
        at += length;
        sourceBytes += length;
      }
    }

    /** Cuts each stripe wherever a piece begins or ends, so that no range is read twice. */
    private void cutIntoColumns() throws IOException {
      var cuts = new HashMap<Extent, TreeSet<Integer>>();
      for (var piece : pieces) {
        cuts.computeIfAbsent(piece.source.wholeStripe(), _ -> new TreeSet<>())
            .addAll(List.of(piece.from, piece.to));
      }
      for (var piece : pieces) {
        var whole = piece.source.wholeStripe();
        var group = group(whole);
        var ofStripe = columns.computeIfAbsent(whole, _ -> new TreeMap<>());
        int from = piece.from;
        for (int to : cuts.get(whole).subSet(piece.from, false, piece.to, true)) {
          ofStripe.computeIfAbsent(from, offset -> new Column(group, whole, offset, to - offset));
          from = to;
        }
      }
    }

    private Iterable<Column> columnsOf(Piece piece) {
      return columns.get(piece.source.wholeStripe()).subMap(piece.from, piece.to).values();
    }

    /**
     * Returns the data shards, which are still in the page cache because the writer has read them,
     * and no more parity shards than are needed to do without any one node.
     */
    private List<Integer> fewestShards(Column column) {
      var assigned = column.group.disks();
      var left = new ArrayList<Integer>();
      column.unknown().stream().filter(shard -> isOnline(assigned.get(shard))).forEach(left::add);
      var chosen = new ArrayList<Integer>();
      var nodes = new ArrayList<String>();
      var order =
          Comparator.<Integer, Boolean>comparing(shard -> shard >= column.group.scheme().k())
              .thenComparingInt(shard -> Collections.frequency(nodes, node(assigned.get(shard))));
      while (!left.isEmpty() && !column.survivesAnyOf(nodes)) {
        var next = Collections.min(left, order);
        left.remove(/* element */ next);
        chosen.add(next);
        nodes.add(node(assigned.get(next)));
      }
      return chosen;
    }

    private boolean isOnline(DiskId disk) {
      return disks.apply(disk).isPresent();
    }

    /** Asks for all shards that are still unknown, also where a move or a handoff has put them. */
    private void signTheRest(List<Column> open) throws InterruptedIOException {
      for (int place = 0; place < PlacementGroup.MAX_DISKS_OF_SHARD; place++) {
        var wanted = new LinkedHashMap<Cell, DiskId>();
        for (var column : open) {
          for (int shard : column.unknown().stream().toArray()) {
            var places = column.group.disksOf(shard);
            if (place < places.size() && isOnline(places.get(place))) {
              wanted.put(new Cell(column, shard), places.get(place));
            }
          }
        }
        sign(wanted);
      }
    }

    private void sign(Map<Cell, DiskId> wanted) throws InterruptedIOException {
      var byDisk = new LinkedHashMap<DiskId, List<Cell>>();
      wanted.forEach(
          (cell, disk) -> byDisk.computeIfAbsent(disk, _ -> new ArrayList<>()).add(cell));
      List<Runnable> requests = new ArrayList<>();
      byDisk.forEach((disk, cells) -> requests.add(() -> sign(disk, cells)));
      runAll(requests);
    }

    private void sign(DiskId disk, List<Cell> cells) {
      try {
        for (int first = 0; first < cells.size(); first += RANGES_PER_TASK) {
          var some = cells.subList(first, Math.min(cells.size(), first + RANGES_PER_TASK));
          var ranges = some.stream().map(Cell::range).toList();
          var signed = tasks.run(disk, new DiskTask.SignRanges(algorithm.divisor(), ranges));
          for (int at = 0; at < some.size(); at++) {
            if (signed.signatures().containsKey(at)) {
              some.get(at).column.add(some.get(at).shard, signed.signatures().get(at), node(disk));
            }
          }
        }
      } catch (IOException unavailable) {
        LOG.debug("the signatures of disk {} stay unknown", disk, unavailable);
      }
    }

    /**
     * A stripe that would not survive the loss of a node cannot be checked against that node. Its
     * data must be copied all the same, so it is enough that all of its readable shards agree.
     */
    private Set<Extent> unconfirmedSources() {
      var unconfirmed = new LinkedHashSet<Extent>();
      var agrees = new HashMap<Column, Boolean>();
      for (var piece : pieces) {
        for (var column : columnsOf(piece)) {
          if (!agrees.computeIfAbsent(column, _ -> column.signatures.complete())
              || !column.signatures.known().contains(piece.shard)) {
            unconfirmed.add(piece.source);
          }
        }
      }
      return unconfirmed;
    }

    private void compare(Column written) throws IOException {
      var expected = new long[stripe.storedDataShardCount()];
      for (var piece : pieces) {
        for (var column : columnsOf(piece)) {
          expected[piece.copyShard] =
              algorithm.combine(
                  expected[piece.copyShard], column.signatures.get(piece.shard), column.length);
        }
      }
      // The suffix follows the sources, and zeros fill the last data shard.
      int shardBytes = stripe.shardBytes();
      var suffix = MemorySegment.ofBuffer(copy.suffix());
      for (int at = sourceBytes; at < expected.length * shardBytes; ) {
        int shard = at / shardBytes;
        int length = (shard + 1) * shardBytes - at;
        var bytes = suffix.asSlice(0, Math.min(length, suffix.byteSize()));
        suffix = suffix.asSlice(bytes.byteSize());
        expected[shard] =
            algorithm.combine(
                algorithm.extend(expected[shard], bytes), 0, length - bytes.byteSize());
        at += length;
      }
      if (!written.unknown().isEmpty()) {
        throw new IOException(
            "stripe %s: the shards %s cannot be read back"
                .formatted(stripe.stripe(), written.unknown()));
      }
      if (IntStream.range(0, expected.length)
              .anyMatch(shard -> expected[shard] != written.signatures.get(shard))
          || !written.signatures.agree()) {
        throw new IOException(
            ("stripe %s differs from its sources; if this happens again, a storage node has faulty"
                    + " memory or is compromised")
                .formatted(stripe.stripe()));
      }
    }
  }
}
