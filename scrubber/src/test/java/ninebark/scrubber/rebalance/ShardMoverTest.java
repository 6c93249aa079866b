package ninebark.scrubber.rebalance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Test;

class ShardMoverTest {
  private static int movedAtOnce(int shardBytes) {
    var shard = new StoredShard(new ShardKey(new GroupId(0), new StripeId(1, 1), 0), shardBytes);
    return ShardMover.firstBatch(Collections.nCopies(20, shard)).size();
  }

  @Test
  void short_shards_are_moved_together_and_those_of_packs_one_by_one() {
    assertThat(movedAtOnce(700 << 10)).isEqualTo(8);
    assertThat(movedAtOnce(4 << 20)).isEqualTo(1);
    assertThat(movedAtOnce(16 << 20)).isEqualTo(1);
  }
}
