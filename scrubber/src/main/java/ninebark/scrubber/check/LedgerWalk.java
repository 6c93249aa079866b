package ninebark.scrubber.check;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.scrubber.state.CheckTally;
import ninebark.scrubber.state.StripeKey;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.background.ParallelKeys;

/**
 * The remaining part of a walk over the {@link Ledger}, which checks several placement groups at
 * once.
 *
 * <p>The ledger is cut into sections of whole groups. Each step checks the next page of the first
 * few sections in parallel: one section for every twelve disks, so that the rate grows with the
 * cluster. The walk's {@linkplain #position position} is that of its first section, and the counts
 * of a section join those of the pass only when it has become the first. So a single cursor
 * describes the progress, and a process that continues from it repeats only the other sections that
 * had begun.
 *
 * <p>Immutable, so that a step can be discarded.
 */
record LedgerWalk(List<Section> sections) {
  /** A section has at least so many pages, because its last page is read only in part. */
  private static final int MIN_SECTION_PAGES = 8;

  /**
   * Some consecutive placement groups.
   *
   * @param after the last stripe that was checked; empty at the beginning of the ledger
   * @param last the end of the section's last group
   * @param tally the counts that are not yet part of the pass
   */
  record Section(Optional<StripeKey> after, StripeKey last, CheckTally tally) {
    boolean isDone() {
      return after.equals(Optional.of(last));
    }
  }

  /**
   * The result of a step.
   *
   * @param tally the counts up to the new position
   */
  record Step(LedgerWalk next, CheckTally tally) {}

  /** Returns the walk over everything behind a stripe. */
  static LedgerWalk after(Optional<StripeKey> after, Index index, int pageCount)
      throws IOException {
    int firstGroup = after.map(stripe -> stripe.group().value()).orElse(0);
    var counts = new TreeMap<Integer, Long>();
    for (var total : index.query(new Query.ReadLedgerTotals()).groups()) {
      counts.merge(total.group().value(), total.stripeCount(), Long::sum);
    }
    var sections = new ArrayList<Section>();
    var begin = after;
    long count = 0;
    for (var group : counts.tailMap(firstGroup).entrySet()) {
      count += group.getValue();
      if (count >= (long) MIN_SECTION_PAGES * pageCount) {
        var last = StripeKey.endOf(new GroupId(group.getKey()));
        sections.add(new Section(begin, last, new CheckTally()));
        begin = Optional.of(last);
        count = 0;
      }
    }
    var end = StripeKey.endOf(new GroupId(Integer.MAX_VALUE));
    sections.add(new Section(begin, end, new CheckTally()));
    return new LedgerWalk(sections);
  }

  /** Returns the stripe up to which everything is checked; empty at the end. */
  Optional<StripeKey> position() {
    return sections.stream().findFirst().flatMap(Section::after);
  }

  /**
   * Checks the next page of several sections.
   *
   * @param settledMillis younger stripes may still be written
   * @param suspects receives the stripes that may be lost
   */
  Step step(RangeCheck check, long settledMillis, Suspects suspects)
      throws IOException, InterruptedException {
    int atOnce = ConsistencyChecker.groupsAtOnce(check.lookup().map().get().disks().size());
    var pages = new ConcurrentSkipListMap<Integer, RangeCheck.Page>();
    try (var threads = new ParallelKeys(atOnce)) {
      for (int at :
          IntStream.range(0, sections.size())
              .filter(each -> !sections.get(each).isDone())
              .limit(atOnce)
              .toArray()) {
        var section = sections.get(at);
        threads.start(() -> pages.put(at, check.page(section.after, section.last, settledMillis)));
      }
      threads.finish();
    }
    var left = new ArrayList<>(sections);
    pages.forEach((at, page) -> {
      var before = sections.get(at);
      left.set(
          at, new Section(Optional.of(page.last()), before.last, before.tally.plus(page.tally())));
      suspects.addAll(page.suspects());
    });
    var tally = new CheckTally();
    while (!left.isEmpty() && left.getFirst().isDone()) {
      tally = tally.plus(left.removeFirst().tally);
    }
    if (!left.isEmpty()) {
      var first = left.getFirst();
      tally = tally.plus(first.tally);
      left.set(0, new Section(first.after, first.last, new CheckTally()));
    }
    return new Step(new LedgerWalk(left), tally);
  }
}
