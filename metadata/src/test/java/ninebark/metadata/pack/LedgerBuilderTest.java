package ninebark.metadata.pack;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.metadata.Command;
import ninebark.metadata.Ledger;
import ninebark.metadata.fixture.ComputedIndex;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.stripe.ComputedStripes;
import org.junit.jupiter.api.Test;

/** Counts the steps of a small ledger, and extends them to 200 million objects. */
class LedgerBuilderTest {
  private static final long LARGE_OBJECT_COUNT = 200_000_000;

  /** A read of an SSD, as if no row were cached or next to another. */
  private static final Duration ROW_TIME = Duration.ofNanos(100_000);

  /** The syncs of the log and the mirrors, and the CPU time that a step took on a slow core. */
  private static final Duration COMMIT_TIME = Duration.ofMillis(50);

  @Test
  void the_ledger_of_a_large_server_is_built_in_time_beside_clients_that_are_always_busy()
      throws IOException {
    var now = Instant.parse("2026-01-01T00:00:00Z");
    var disks = IntStream.range(0, 3).mapToObj(disk -> new DiskId(new UUID(1, disk))).toList();
    var groups = List.of(new PlacementGroup(new GroupId(1), Scheme.rs(2, 1), disks));
    var size = new ComputedStripes.Size(250_000, 16, 1, 300, 0);
    var index = new ComputedIndex(new ComputedStripes(1, size, groups, groups, now), 0, () -> now);
    long stepCount = 0;
    long rowCount = 0;
    while (Ledger.ifComplete(index).isEmpty()) {
      long before = index.work().rows();
      index.submit(new Command.BuildLedger(LedgerBuilder.STEP_ROWS));
      rowCount += index.work().rows() - before;
      stepCount++;
    }
    assertThat(rowCount).isGreaterThan(2 * size.objectCount());

    var step = COMMIT_TIME.plus(ROW_TIME.multipliedBy(rowCount).dividedBy(stepCount));
    var time = Duration.ZERO;
    for (long left = stepCount * LARGE_OBJECT_COUNT / size.objectCount(); left > 0; left -= 1_000) {
      var backlog = Backlog.since(now, now.plus(time), LedgerBuilder.ALLOWED_TIME);
      time = time.plus(step.plus(LedgerBuilder.restAfter(step, backlog)).multipliedBy(1_000));
    }

    assertThat(time).isLessThan(LedgerBuilder.ALLOWED_TIME);
  }
}
