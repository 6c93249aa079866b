package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.shard.ShardStoreConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes to a cluster of 100 machines with 24 drives each, for which a few real disks stand in. */
@Tag("gate")
class ManyGroupsTest {
  private static final int DISK_COUNT = 2400;
  private static final int WIDTH = TestCluster.RS62.n();
  private static final ClusterMap MAP = map();

  @TempDir Path folder;
  private final Set<DiskId> asked = ConcurrentHashMap.newKeySet();

  private static DiskId id(int number) {
    return new DiskId(new UUID(0, number % DISK_COUNT));
  }

  private static ClusterMap map() {
    var disks =
        IntStream.range(0, DISK_COUNT)
            .mapToObj(
                at -> new DiskLocation(id(at), "n" + at % 100, "n" + at % 100, "az" + at % 4, 1))
            .toList();
    var groups =
        IntStream.range(0, DISK_COUNT)
            .mapToObj(at ->
                new PlacementGroup(
                    new GroupId(at),
                    TestCluster.RS62,
                    IntStream.range(at, at + WIDTH).mapToObj(ManyGroupsTest::id).toList()))
            .toList();
    return new ClusterMap(new UUID(1, 2), 1, disks, groups)
        .withCodes(Optional.of(ChosenCodes.NONE));
  }

  private static ShardDisk alias(ShardDisk real, DiskId id) {
    return (ShardDisk)
        Proxy.newProxyInstance(
            ShardDisk.class.getClassLoader(),
            new Class<?>[] {ShardDisk.class},
            (_, method, arguments) ->
                method.getName().equals("id") ? id : method.invoke(real, arguments));
  }

  /** Stores one stripe, and returns its group. */
  private GroupId write(IntPredicate isOnline) throws IOException {
    try (var cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT)) {
      cluster.store.close();
      cluster.store =
          new StripeStore(
              TestCluster.SMALL,
              new DataCipher(new byte[32]),
              () -> MAP,
              id -> {
                asked.add(id);
                int number = (int) id.value().getLeastSignificantBits();
                return isOnline.test(number)
                    ? cluster
                        .disks
                        .disk(cluster.locations.get(number % WIDTH).disk())
                        .map(real -> alias(real, id))
                    : Optional.empty();
              },
              InstantSource.system(),
              ThreadLocalRandom::current,
              (_, _, _, _) -> {},
              new ClientTraffic(),
              StripeStore.ClientServices.NONE,
              new SimpleMeterRegistry());
      return cluster.put(TestCluster.random(500_000, 1)).getFirst().group();
    }
  }

  @Test
  void a_stripe_looks_at_only_a_part_of_the_disks() throws IOException {
    write(_ -> true);

    assertThat(asked).hasSizeLessThan(DISK_COUNT / 4);
  }

  @Test
  void a_stripe_finds_the_only_complete_group_outside_its_sample() throws IOException {
    assertThat(write(disk -> disk % 8 != 0 || disk == 1000).value()).isBetween(993, 1000);
  }

  @Test
  void the_samples_of_successive_stripes_cover_all_groups() {
    var disks =
        new ClusterDisks(TestCluster.SMALL.internal(), () -> MAP, _ -> Optional.empty(), _ -> {});
    var sampled = new HashSet<PlacementGroup>();

    for (int stripe = 0; stripe < DISK_COUNT; stripe++) {
      sampled.addAll(disks.sample(MAP.groups(), disks.nextStripeNumber()));
    }

    assertThat(sampled).hasSameSizeAs(MAP.groups());
  }
}
