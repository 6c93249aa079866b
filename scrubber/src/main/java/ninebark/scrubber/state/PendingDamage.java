package ninebark.scrubber.state;

import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.erasure.ShardSet;
import ninebark.metadata.Index;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.record.RecordCodec;

/**
 * Keeps the damaged shards that wait for repair in the index, so that they outlive the process that
 * has found them.
 *
 * <p>The repair queue is only in memory, and the cluster map records no more than that some stripe
 * of a placement group lacks certain shards. That is enough to find missing shards again, by
 * comparing the lists of the disks. But a damaged shard is listed like an intact shard. So the
 * process that finds damage adds it to the report {@code scrub/damage/GROUP}, and the background
 * leader has these shards read, and removes them from the report, before the group counts as
 * complete again.
 *
 * <p>Threads: one at a time calls {@link #save}; the other methods are safe for any.
 */
public final class PendingDamage {
  /** The most stripes in the report of a group, which then has less than 40 KiB. */
  public static final int MAX_LISTED = 256;

  private static final RecordCodec<OfGroup> CODEC = RecordCodec.of(OfGroup.class);

  /**
   * The damage in one placement group.
   *
   * @param unlisted the positions of the damage for which the list had no room. Any stripe of the
   *     group may be damaged there
   * @param unlistedCount the number of those losses, which shows whether more have been added
   */
  public record OfGroup(List<StripeLoss> listed, ShardSet unlisted, long unlistedCount) {
    private static final OfGroup NONE = new OfGroup(List.of(), ShardSet.EMPTY, 0);

    public boolean isEmpty() {
      return listed.isEmpty() && unlisted.isEmpty();
    }

    private OfGroup plus(List<StripeLoss> more) {
      // Wrong shards come first, because they pass their checksums when a whole position is read.
      var all =
          Stream.concat(listed.stream(), more.stream())
              .distinct()
              .sorted(Comparator.comparing(loss -> loss.wrong().isEmpty()))
              .toList();
      var omitted = all.stream().skip(MAX_LISTED).map(StripeLoss::shards).toList();
      return new OfGroup(
          all.stream().limit(MAX_LISTED).toList(),
          omitted.stream().reduce(unlisted, ShardSet::plus),
          unlistedCount + omitted.size());
    }

    /** Returns the damage that none of these gaps of the cluster map includes. */
    public OfGroup outside(Collection<ShardSet> gaps) {
      return new OfGroup(
          listed.stream()
              .filter(loss -> gaps.stream().noneMatch(gap -> loss.shards().minus(gap).isEmpty()))
              .toList(),
          unlisted.minus(gaps.stream().reduce(ShardSet.EMPTY, ShardSet::plus)),
          unlistedCount);
    }

    private OfGroup minus(OfGroup checked, ShardSet positions) {
      return new OfGroup(
          listed.stream()
              .flatMap(loss ->
                  checked.listed.contains(loss)
                      ? loss.without(positions).stream()
                      : Stream.of(loss))
              .toList(),
          unlistedCount == checked.unlistedCount
              ? unlisted.minus(checked.unlisted.common(positions))
              : unlisted,
          unlistedCount);
    }
  }

  private final Index index;
  private final Supplier<List<StripeLoss>> own;

  /** The part of this process's damage that it has saved already. */
  private final Set<StripeLoss> saved = new HashSet<>();

  /**
   * @param own returns the stripes with damaged shards that this process has to repair
   */
  public PendingDamage(Index index, Supplier<List<StripeLoss>> own) {
    this.index = index;
    this.own = own;
  }

  /** Saves this process's new damage. Without any, it does not use the index. */
  public void save() throws IOException {
    var pending = own.get();
    saved.retainAll(new HashSet<>(pending));
    var byGroup =
        pending.stream()
            .filter(loss -> !saved.contains(loss))
            .collect(Collectors.groupingBy(loss -> loss.stripe().group()));
    for (var added : byGroup.entrySet()) {
      change(added.getKey(), stored -> stored.plus(added.getValue()));
      saved.addAll(added.getValue());
    }
  }

  /** Returns the damage that any process has saved for a group. */
  public OfGroup of(GroupId group) throws IOException {
    return Reports.compute(index, reports -> read(reports, group));
  }

  /**
   * Removes damage whose shards at these positions are intact. Damage that was added since stays.
   */
  public void remove(GroupId group, OfGroup checked, ShardSet positions) throws IOException {
    change(group, stored -> stored.minus(checked, positions));
  }

  private void change(GroupId group, UnaryOperator<OfGroup> change) throws IOException {
    Reports.update(
        index,
        reports -> {
          var stored = read(reports, group);
          var next = change.apply(stored);
          if (!next.equals(stored)) {
            reports.put(name(group), next.isEmpty() ? "" : ReportFormat.encode(CODEC, next));
          }
        });
  }

  private static OfGroup read(Reports reports, GroupId group) throws IOException {
    return reports
        .get(name(group))
        .flatMap(text -> ReportFormat.decode(CODEC, text))
        .orElse(OfGroup.NONE);
  }

  /** Reports are read by prefix, so all names have the same length. */
  private static String name(GroupId group) {
    return Report.SCRUB + "damage/" + HexFormat.of().toHexDigits(group.value());
  }
}
