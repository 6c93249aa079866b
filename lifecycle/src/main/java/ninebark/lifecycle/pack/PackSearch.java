package ninebark.lifecycle.pack;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.Ledger.QueuedPack;
import ninebark.metadata.PackUse;
import ninebark.metadata.Query;
import ninebark.metadata.pack.PackRewrite;
import ninebark.storagenode.GroupId;

/**
 * The source from which compaction learns how much of the packs is deleted, and which packs are the
 * emptiest. A blob counts as deleted at once, also during its grace time.
 *
 * <p>An index with one partition has both answers in its {@link Ledger}. In a split index, each
 * partition takes the blobs that another partition references for deleted, so a {@link Scan} must
 * find the same answers.
 */
sealed interface PackSearch {
  /** The stored length of the blobs of some packs, and the part of it that is deleted. */
  record Sums(long blobBytes, long deletedBytes) {
    static final Sums ZERO = new Sums(0, 0);

    static Sums of(List<Ledger.GroupTotal> totals, Predicate<GroupId> groups) {
      return totals.stream()
          .filter(total -> groups.test(total.group()))
          .map(total -> new Sums(total.blobBytes(), total.deletedBytes()))
          .reduce(ZERO, Sums::plus);
    }

    Sums plus(Sums other) {
      return new Sums(blobBytes + other.blobBytes, deletedBytes + other.deletedBytes);
    }
  }

  Sums sums(Predicate<GroupId> groups);

  /**
   * Visits the packs of some groups that have one of these {@linkplain QueuedPack ranks}, the
   * emptiest first, until the visitor returns false.
   */
  void visit(Set<GroupId> groups, int firstRank, int lastRank, Predicate<PackUse> visitor)
      throws IOException;

  /** Reads the queue of the only partition. */
  record InLedger(Index partition, List<Ledger.GroupTotal> totals) implements PackSearch {
    private static final int PAGE = 250;

    @Override
    public Sums sums(Predicate<GroupId> groups) {
      return Sums.of(totals, groups);
    }

    @Override
    public void visit(Set<GroupId> groups, int firstRank, int lastRank, Predicate<PackUse> visitor)
        throws IOException {
      Optional<QueuedPack> after = Optional.empty();
      do {
        var page = partition.query(new Query.ListQueuedPacks(firstRank, lastRank, after, PAGE));
        var wanted =
            page.stream().filter(entry -> groups.contains(entry.position().group())).toList();
        var ids = wanted.stream().map(entry -> entry.position().stripe()).toList();
        var shares =
            wanted.stream()
                .collect(
                    Collectors.toMap(
                        entry -> entry.position().stripe(), QueuedPack::leastDeletedShare));
        for (var use : partition.query(new Query.FindPacks(ids))) {
          // The reference count still includes the blobs that are in their grace time.
          long liveBytes =
              Math.min(
                  use.referencedBytes(), (long) ((1 - shares.get(use.id())) * use.blobBytes()));
          if (!visitor.test(new PackUse(use.pack(), use.blobBytes(), liveBytes))) {
            return;
          }
        }
        after = page.size() < PAGE ? Optional.empty() : Optional.of(page.getLast());
      } while (after.isPresent());
    }
  }

  /**
   * A pass over the ledgers of all partitions. It only reads, and keeps about as many packs as one
   * {@link PackRewrite} takes. Threads: one.
   */
  final class Scan implements PackSearch {
    private static final int PAGE = 1_000;

    private record Ranked(int rank, PackUse use) {}

    private static final Comparator<Ranked> EMPTIEST_FIRST = Comparator.comparingInt(Ranked::rank);

    private final int packsPerGroup;
    private final Map<GroupId, Sums> sums = new HashMap<>();
    private final Map<GroupId, PriorityQueue<Ranked>> emptiest = new HashMap<>();
    private final List<Ranked> small = new ArrayList<>();
    private Optional<Ledger.Position> cursor = Optional.empty();

    Scan(List<Ledger.GroupTotal> totals) {
      long groupCount =
          totals.stream()
              .filter(total -> total.deletedBytes() > 0)
              .map(Ledger.GroupTotal::group)
              .distinct()
              .count();
      packsPerGroup = Math.ceilDiv(PackRewrite.MAX_PACKS, (int) Math.max(1, groupCount));
    }

    /** Reads the next page, and returns true if it was the last. */
    boolean advance(Index index) throws IOException {
      var page = index.query(new Query.ListStripes(cursor, PAGE));
      page.forEach(this::add);
      return page.isEmpty();
    }

    private void add(Ledger.Stripe stripe) {
      cursor = Optional.of(stripe.position());
      var group = stripe.extent().group();
      sums.merge(group, new Sums(stripe.blobBytes(), stripe.deletedBytes()), Sums::plus);
      for (var entry : QueuedPack.of(stripe)) {
        var pack =
            new Ranked(
                entry.rank(),
                new PackUse(stripe.extent(), stripe.blobBytes(), stripe.referencedBytes()));
        if (entry.rank() != QueuedPack.SMALL_RANK) {
          var kept =
              emptiest.computeIfAbsent(group, _ -> new PriorityQueue<>(EMPTIEST_FIRST.reversed()));
          kept.add(pack);
          if (kept.size() > packsPerGroup) {
            kept.remove();
          }
        } else if (small.size() < PackRewrite.MAX_PACKS) {
          small.add(pack);
        }
      }
    }

    @Override
    public Sums sums(Predicate<GroupId> groups) {
      return sums.keySet().stream().filter(groups).map(sums::get).reduce(Sums.ZERO, Sums::plus);
    }

    @Override
    public void visit(
        Set<GroupId> groups, int firstRank, int lastRank, Predicate<PackUse> visitor) {
      var packs = new ArrayList<>(small);
      emptiest.values().forEach(packs::addAll);
      packs.removeIf(pack -> pack.rank < firstRank || pack.rank > lastRank);
      packs.sort(EMPTIEST_FIRST);
      for (var pack : packs) {
        if (groups.contains(pack.use.pack().group()) && !visitor.test(pack.use)) {
          return;
        }
      }
    }
  }
}
