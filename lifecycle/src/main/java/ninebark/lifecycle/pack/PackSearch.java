package ninebark.lifecycle.pack;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.IntSupplier;
import java.util.stream.Gatherers;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.PackUse;
import ninebark.metadata.Query;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;

/**
 * The source from which a round of compaction learns of deleted data in packs.
 *
 * <ul>
 *   <li>An index with one partition has the totals and the queue of the {@link Ledger}.
 *   <li>In a split index, each partition's ledger takes the blobs that another partition references
 *       for deleted. So the packs are listed, one {@link Window} in each round.
 * </ul>
 */
sealed interface PackSearch {
  /** The stored length of the blobs of some packs, and the part of it that is deleted. */
  record Sums(long blobBytes, long deletedBytes) {
    static final Sums ZERO = new Sums(0, 0);

    Sums plus(Sums other) {
      return new Sums(blobBytes + other.blobBytes, deletedBytes + other.deletedBytes);
    }
  }

  /**
   * @param byGroup the sums of the packs that are not emptied
   * @param stillEmptied the emptied packs that garbage collection has not changed yet
   */
  record Census(Map<GroupId, Sums> byGroup, Set<PackUse> stillEmptied) {
    private void add(PackUse use, Set<PackUse> emptied) {
      if (emptied.contains(use)) {
        stillEmptied.add(use);
      } else {
        byGroup.merge(
            use.pack().group(), new Sums(use.blobBytes(), use.deletedBytes()), Sums::plus);
      }
    }
  }

  /**
   * @param after the end of the previous window, if there is one
   * @param windowPacks the number of packs in a window
   */
  static PackSearch of(Index index, Optional<StripeId> after, int windowPacks) throws IOException {
    return index.query(new Query.ReadLedgerStatus()).isSplit()
        ? Window.read(index, after, windowPacks)
        : new InLedger(index.partitions().getFirst());
  }

  /** Returns the pack behind which the next round continues; empty if no pack is left. */
  default Optional<StripeId> resumeAfter() {
    return Optional.empty();
  }

  /**
   * @param emptied packs whose blobs were moved, as they were listed then
   */
  Census count(Set<PackUse> emptied) throws IOException;

  /**
   * Visits the packs that may be worth rewriting; a pack may be visited twice.
   *
   * @param deletedLimit returns the deleted share above which packs are still wanted, up to 1
   * @param includesSmall true if small packs are wanted too
   */
  void forEach(DoubleSupplier deletedLimit, boolean includesSmall, Consumer<PackUse> visitor)
      throws IOException;

  /** Reads the emptiest packs first, and stops when the others are not wanted. */
  record InLedger(Index partition) implements PackSearch {
    private static final int PAGE = 250;

    @Override
    public Census count(Set<PackUse> emptied) throws IOException {
      var byGroup = new HashMap<GroupId, Sums>();
      for (var total : partition.query(new Query.ReadLedgerTotals()).groups()) {
        byGroup.merge(total.group(), new Sums(total.blobBytes(), total.deletedBytes()), Sums::plus);
      }
      var stillEmptied = new HashSet<PackUse>();
      for (var ids :
          emptied.stream().map(PackUse::id).gather(Gatherers.windowFixed(PAGE)).toList()) {
        stillEmptied.addAll(partition.query(new Query.FindPacks(ids)));
      }
      stillEmptied.retainAll(emptied);
      return new Census(byGroup, stillEmptied);
    }

    @Override
    public void forEach(
        DoubleSupplier deletedLimit, boolean includesSmall, Consumer<PackUse> visitor)
        throws IOException {
      visit(0, () -> Ledger.QueuedPack.rankOf(deletedLimit.getAsDouble()), visitor);
      if (includesSmall) {
        visit(Ledger.QueuedPack.SMALL_RANK, () -> Ledger.QueuedPack.SMALL_RANK, visitor);
      }
    }

    private void visit(int firstRank, IntSupplier lastRank, Consumer<PackUse> visitor)
        throws IOException {
      Optional<Ledger.QueuedPack> after = Optional.empty();
      do {
        var page =
            partition.query(new Query.ListQueuedPacks(firstRank, lastRank.getAsInt(), after, PAGE));
        if (!page.isEmpty()) {
          var ids = page.stream().map(entry -> entry.position().stripe()).toList();
          partition.query(new Query.FindPacks(ids)).forEach(visitor);
        }
        after = page.size() < PAGE ? Optional.empty() : Optional.of(page.getLast());
      } while (after.isPresent());
    }
  }

  /**
   * Some packs of similar age. The limits of {@link CompactionPlan} apply to each window by itself,
   * and so to the whole store as well, without any totals of it.
   */
  record Window(Index index, List<PackUse> packs, Optional<StripeId> resumeAfter)
      implements PackSearch {
    private static final int PAGE = 1_000;

    static Window read(Index index, Optional<StripeId> after, int count) throws IOException {
      var packs = new ArrayList<PackUse>();
      var last = after;
      while (packs.size() < count) {
        int limit = Math.min(PAGE, count - packs.size());
        var page = index.query(new Query.ListPacks(last, limit));
        packs.addAll(page);
        if (page.size() < limit) {
          return new Window(index, packs, Optional.empty());
        }
        last = Optional.of(page.getLast().id());
      }
      return new Window(index, packs, last);
    }

    @Override
    public Census count(Set<PackUse> emptied) throws IOException {
      var census = new Census(new HashMap<>(), new HashSet<>());
      var elsewhere = new HashMap<StripeId, PackUse>();
      emptied.forEach(use -> elsewhere.put(use.id(), use));
      for (var use : packs) {
        census.add(use, emptied);
        elsewhere.remove(use.id());
      }
      Query.FindKnownStripes.inPages(index, elsewhere.keySet())
          .forEach(id -> census.stillEmptied.add(elsewhere.get(id)));
      return census;
    }

    @Override
    public void forEach(
        DoubleSupplier deletedLimit, boolean includesSmall, Consumer<PackUse> visitor) {
      packs.forEach(visitor);
    }
  }
}
