package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.WriteBatch;
import org.junit.jupiter.api.Test;

class StripeBatcherTest {
  private static final long WRITE_NANOS = 10_000_000;

  private long now;
  private int turn;
  private final StripeBatcher batcher = new StripeBatcher(() -> now, 1);
  private final List<PlacementGroup> groups =
      IntStream.range(0, 7).mapToObj(StripeBatcherTest::group).toList();

  private static PlacementGroup group(int number) {
    return new PlacementGroup(
        new GroupId(number),
        Scheme.rs(2, 1),
        IntStream.range(0, 3).mapToObj(disk -> new DiskId(new UUID(number, disk))).toList());
  }

  private StripeBatcher.Ticket join() {
    return batcher.join(groups, groups.get(turn++ % groups.size()), 1 << 20);
  }

  /** Keeps so many stripes in flight. Returns them from the time when the load is steady. */
  private List<StripeBatcher.Ticket> write(int atOnce) {
    var all = new ArrayList<StripeBatcher.Ticket>();
    for (int i = 0; i < 200 + atOnce; i++) {
      if (i >= atOnce) {
        batcher.leave(all.get(i - atOnce));
      }
      if (i < 200) {
        all.add(join());
      }
      now += WRITE_NANOS / atOnce;
    }
    return all.subList(100, 200);
  }

  @Test
  void the_two_stripes_of_a_single_upload_do_not_wait() {
    assertThat(write(2)).allMatch(ticket -> ticket.batch().size() == 1);
  }

  @Test
  void concurrent_stripes_share_batches_that_have_one_group_each() {
    var byBatch =
        write(16).stream()
            .collect(
                Collectors.groupingBy(
                    ticket -> ticket.batch().id(),
                    Collectors.mapping(StripeBatcher.Ticket::group, Collectors.toSet())));
    assertThat(write(16)).allMatch(ticket -> ticket.batch().size() == 8);
    assertThat(byBatch.values()).hasSizeBetween(13, 14).allMatch(used -> used.size() == 1);
  }

  @Test
  void a_stripe_after_a_pause_does_not_wait() {
    write(16);
    now += WriteBatch.MAX_DELAY_NANOS;
    assertThat(join().batch().size()).isOne();
  }

  @Test
  void a_stripe_does_not_follow_its_batch_to_a_group_that_does_not_suit_it() {
    write(16);
    for (var only : groups) {
      assertThat(batcher.join(List.of(only), only, 1).group()).isEqualTo(only);
    }
  }
}
