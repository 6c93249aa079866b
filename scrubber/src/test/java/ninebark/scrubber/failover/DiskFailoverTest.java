package ninebark.scrubber.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Random;
import ninebark.erasure.Scheme;
import ninebark.metadata.Command;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Maintenance;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskState;
import org.junit.jupiter.api.Test;

class DiskFailoverTest {
  private DiskFault fault = DiskFault.REBUILDING;

  @Test
  void a_disk_is_not_given_up_while_it_rebuilds_its_shard_index() throws IOException {
    var cluster = new MemoryCluster(Scheme.rs(4, 2), 9, 5, new Random(1));
    var index = new MemoryIndex(Instant::now);
    index.submit(new Command.PublishClusterMap(cluster.map));
    var map = new CurrentClusterMap(index, cluster.map);
    var disk = cluster.disks.keySet().iterator().next();
    cluster.disks.get(disk).state = DiskState.OFFLINE;
    var failover =
        new DiskFailover(
            map,
            cluster::disk,
            id -> Optional.of(fault).filter(_ -> id.equals(disk)),
            _ -> false,
            () -> true,
            _ -> {},
            () -> {},
            new Maintenance(index, Instant::now),
            RepairConfig.DEFAULT.withGrace(Duration.ZERO),
            Duration.ZERO);

    failover.update();
    failover.update();
    assertThat(map.get().failed()).isEmpty();
    assertThat(failover.untilFailed(disk)).isEmpty();

    fault = DiskFault.STALLED;
    failover.update();
    assertThat(map.get().failed()).containsExactly(disk);
  }
}
