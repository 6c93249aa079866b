package ninebark.deploy.admin.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import org.junit.jupiter.api.Test;

class StorageCostsTest {
  private static final long TB = 1_000_000_000_000L;

  /** Returns the costs of RS(2,2) on one SSD and three hard disks. */
  private static StorageCosts costs(Map<String, Double> prices) {
    var disks =
        IntStream.range(0, 4)
            .mapToObj(i ->
                new DiskLocation(new DiskId(new UUID(0, i)), "n", "r", "a", 1)
                    .withDeviceClass(Optional.of(i == 0 ? "flash" : "hdd")))
            .toList();
    var group =
        new PlacementGroup(
            new GroupId(0), Scheme.rs(2, 2), disks.stream().map(DiskLocation::disk).toList());
    return StorageCosts.of(
        StorageClasses.of(Map.of("STANDARD", group.scheme())),
        new ClusterMap(new UUID(0, 0), 1, disks, List.of(group)),
        prices);
  }

  @Test
  void each_shard_costs_the_price_of_its_drive() {
    var costs = costs(Map.of("flash", 10.0, "hdd", 2.0));
    assertThat(costs.ofData(Map.of("STANDARD", 3 * TB)))
        .isEqualTo(new StorageCosts.Cost(6 * TB, Optional.of(24.0)));
    assertThat(costs.ofStored("STANDARD", TB).text()).isEqualTo("4.00");
    assertThat(costs.ofStored("STANDARD", TB / 3000).text()).isEqualTo("0.0013");
  }

  @Test
  void a_missing_price_is_not_taken_for_zero() {
    assertThat(costs(Map.of("hdd", 2.0)).ofStored("STANDARD", TB).perMonth()).isEmpty();
    assertThat(
            costs(Map.of("flash", 10.0, "hdd", 2.0))
                .ofData(Map.of("STANDARD", TB, "GONE", 1L))
                .perMonth())
        .isEmpty();
  }
}
