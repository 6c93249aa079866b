package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeWriter;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.placement.HandoffDisks;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.shard.ShardStoreConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Writes and reads while one machine is dead or hangs, and then destroys each other machine in
 * turn. The timeouts are longer than the test may take, so a request that waits for a hung machine
 * fails the test.
 */
@Tag("gate")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SickMachineTest {
  private static final Duration NEVER = Duration.ofHours(1);
  private static final StripeConfig CONFIG =
      new StripeConfig(
          32L << 20,
          2L << 20,
          new StripeConfig.Internal(
              4 << 20,
              64 << 10,
              256 << 10,
              NEVER,
              Duration.ofMillis(100),
              NEVER,
              Duration.ofMillis(20),
              Duration.ofMillis(10),
              5,
              Duration.ofSeconds(1),
              Duration.ofSeconds(5)));

  private enum Fault {
    DEAD,
    DEAD_WITH_HANDOFF_DISKS,
    DIES_UNNOTICED,
    HANGS
  }

  @TempDir Path folder;
  private TestCluster cluster;
  private Scheme scheme;
  private volatile CompletableFuture<Void> healed = new CompletableFuture<>();

  @BeforeEach
  void open() throws IOException {
    cluster = new TestCluster(folder, CONFIG, ShardStoreConfig.DEFAULT);
  }

  @AfterEach
  void close() {
    healed.complete(null);
    cluster.close();
  }

  private void arrange(int machineCount, int drivesEach, Scheme chosen) {
    scheme = chosen;
    var disks =
        IntStream.range(0, machineCount * drivesEach)
            .mapToObj(i ->
                cluster
                    .locations
                    .get(i)
                    .onNode("m" + i / drivesEach, "az" + i / drivesEach)
                    .withDrive(Drive.UNKNOWN))
            .toList();
    var placed =
        (Placement.Result.Placed)
            Placement.place(
                disks,
                scheme,
                Placement.defaultGroupCount(disks.size(), scheme),
                0,
                1,
                new Placement.Demand(1, 1, 1));
    cluster.map =
        new ClusterMap(cluster.cluster, 1, disks, placed.groups())
            .withCodes(Optional.of(new ChosenCodes(Map.of(), false)));
    heal();
  }

  private List<DiskId> machine(int number) {
    return cluster.map.disks().stream()
        .filter(disk -> disk.node().equals("m" + number))
        .map(DiskLocation::disk)
        .toList();
  }

  private void inject(Fault fault, List<DiskId> sick) {
    switch (fault) {
      case DEAD -> sick.forEach(cluster::remove);
      case DEAD_WITH_HANDOFF_DISKS -> {
        sick.forEach(cluster::remove);
        cluster.map =
            HandoffDisks.assign(cluster.map, disk -> !sick.contains(disk), sick::contains)
                .orElse(cluster.map);
      }
      case DIES_UNNOTICED, HANGS ->
          cluster.wrapper =
              disk ->
                  !sick.contains(disk.id())
                      ? disk
                      : new TroubleTest.Intercepted(disk) {
                        @Override
                        void beforeAppend() throws IOException {
                          beforeRead();
                          throw new IOException("the shard never arrived");
                        }

                        @Override
                        public boolean startUncheckedRead(
                            ShardKey key,
                            int offset,
                            MemorySegment into,
                            ReadAhead ahead,
                            Consumer<Optional<IOException>> onEnd) {
                          if (fault == Fault.HANGS) {
                            // A connection ends such a read after a while.
                            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS)
                                .execute(() ->
                                    onEnd.accept(Optional.of(new IOException("no reply in time"))));
                          }
                          return fault == Fault.HANGS;
                        }

                        @Override
                        void beforeRead() throws IOException {
                          if (fault == Fault.DIES_UNNOTICED) {
                            sick.forEach(cluster::remove);
                            throw new IOException("connection reset");
                          }
                          healed.join();
                        }
                      };
    }
  }

  /**
   * The new store knows nothing of the past, and the old one closes only if all its memory was
   * released.
   */
  private void heal() {
    healed.complete(null);
    cluster.restartStore(
        new StripeStore.ClientServices(
            Optional.empty(), Optional.empty(), () -> false, () -> 256L << 20, Optional.empty()));
    cluster.wrapper = TroubleTest.Intercepted::new;
    cluster.putAllBack();
    healed = new CompletableFuture<>();
  }

  private record Stored(List<Extent> extents, ByteBuffer bytes) {}

  private Stored put(int length) throws IOException {
    var bytes = TestCluster.random(length, length);
    var kind = StripeKind.of(scheme);
    try (var writer =
        cluster.store.write(new StripeOwner(1, "key", 7, 0), kind, kind, OptionalLong.of(length))) {
      writer.write(ByteBuffer.wrap(bytes));
      var extents = writer.finish();
      assertThat(writer.crc64()).isEqualTo(Crc.CRC64NVME.of(MemorySegment.ofArray(bytes)));
      return new Stored(extents, ByteBuffer.wrap(bytes));
    }
  }

  private boolean isIntact(Stored object) throws IOException {
    return ByteBuffer.wrap(cluster.get(object.extents, 0, object.bytes.capacity()))
        .equals(object.bytes);
  }

  @ParameterizedTest
  @CsvSource({"3, 4, 5, 4", "3, 2, 4, 2", "3, 1, 2, 1", "4, 4, 6, 2", "5, 1, 3, 2"})
  void a_write_without_one_machine_survives_the_destruction_of_any_other(
      int machineCount, int drivesEach, int k, int m) throws IOException {
    for (var fault : Fault.values()) {
      arrange(machineCount, drivesEach, Scheme.rs(k, m));
      var objects = new ArrayList<>(List.of(put(300_000)));
      inject(fault, machine(fault.ordinal() % machineCount));
      // The longest upload begins as a pack, and is left to one layout because of its cost.
      for (int length : new int[] {k == 5 ? 4_500_000 : 500_000, 1, 70_000, 200_001}) {
        objects.add(put(length));
      }
      for (int destroyed = -1; destroyed < machineCount; destroyed++) {
        machine(destroyed).forEach(cluster::remove);
        for (var object : objects) {
          assertThat(isIntact(object)).as("%s, without machine %d", fault, destroyed).isTrue();
        }
        heal();
      }
    }
  }

  @Test
  void a_machine_that_is_alone_acknowledges_nothing() {
    arrange(3, 4, Scheme.rs(5, 4));
    inject(
        Fault.DEAD_WITH_HANDOFF_DISKS,
        Stream.concat(machine(1).stream(), machine(2).stream()).toList());
    assertThatThrownBy(() -> put(20_000)).isInstanceOf(UnwritableException.class);
  }

  private enum Freeing {
    NOTHING,
    SOON,
    IN_VAIN
  }

  @ParameterizedTest
  @CsvSource({
    "5, SOON, true, false",
    "5, SOON, false, false",
    "5, IN_VAIN, true, true",
    "5, IN_VAIN, false, true",
    "5, NOTHING, true, true",
    "5, NOTHING, false, true",
    "50, SOON, true, true"
  })
  void a_nearly_full_cluster_shortens_no_stripe_if_its_full_machine_soon_has_space(
      int freePercent, Freeing freeing, boolean isKnownAsFull, boolean isShortened)
      throws IOException {
    arrange(3, 4, Scheme.rs(5, 4));
    int usualShardBytes = put(200_000).extents.getFirst().shardBytes();
    var waitCount = new AtomicInteger();
    cluster.restartStore(
        new StripeStore.ClientServices(
            Optional.empty(),
            Optional.empty(),
            () -> freeing != Freeing.NOTHING && waitCount.incrementAndGet() > 0,
            () -> 256L << 20,
            Optional.empty()));
    Predicate<DiskId> isFull =
        disk -> machine(0).contains(disk) && (freeing != Freeing.SOON || waitCount.get() < 2);
    cluster.wrapper =
        disk ->
            new TroubleTest.Intercepted(disk) {
              @Override
              void beforeAppend() throws IOException {
                if (isFull.test(id())) {
                  throw new DiskFullException("the disk is full");
                }
              }

              @Override
              public DiskState state() {
                return isKnownAsFull && isFull.test(id()) ? DiskState.FULL : DiskState.UP;
              }

              @Override
              public DiskStatus status() {
                long free = isFull.test(id()) ? 0 : freePercent;
                return new DiskStatus(
                    state(), Optional.empty(), 100, 100 - free, free, 100 - free, 0, 1, 0);
              }
            };

    var object = put(200_000);

    assertThat(isIntact(object)).isTrue();
    assertThat(object.extents.getFirst().shardBytes() > usualShardBytes).isEqualTo(isShortened);
  }

  @Test
  void no_data_is_moved_into_a_pack_that_would_not_survive_a_machine() throws IOException {
    arrange(3, 4, Scheme.rs(5, 4));
    var object = put(300_000);
    inject(Fault.DEAD_WITH_HANDOFF_DISKS, machine(0));
    var target = Packs.Target.of(cluster.map.groups(), false);
    assertThatThrownBy(
            () -> cluster.store.packs().write(object.extents, target, Packs.Throttle.NONE))
        .isInstanceOf(UnwritableException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void clients_go_on_although_a_hung_machine_holds_all_their_buffers(boolean areWriters)
      throws Exception {
    arrange(3, 1, Scheme.rs(2, 1));
    var object = put(200_000);
    var sick = cluster.group(object.extents.getFirst()).disks().subList(0, 1);
    inject(Fault.HANGS, sick);
    Callable<Boolean> request = () -> isIntact(areWriters ? put(200_000) : object);
    try (var clients = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var result : clients.invokeAll(Collections.nCopies(40, request))) {
        assertThat(result.get()).isTrue();
      }
    }
    assertThat(cluster.store.slowDisks()).containsAll(sick);
  }

  @Test
  void an_excluded_machine_is_read_when_nothing_else_has_the_data() throws IOException {
    arrange(3, 4, Scheme.rs(5, 4));
    var object = put(200_000);
    heal();
    inject(Fault.HANGS, machine(0));
    put(200_000);
    assertThat(cluster.store.slowDisks()).containsAll(machine(0));
    cluster.wrapper = TroubleTest.Intercepted::new;
    inject(Fault.DEAD, machine(1));
    assertThat(isIntact(object)).isTrue();
  }

  @Test
  void a_group_that_survives_no_machine_does_not_attract_the_writes() throws IOException {
    arrange(3, 4, Scheme.rs(4, 2));
    var groups = new ArrayList<>(cluster.map.groups());
    var onTwoMachines =
        Stream.of(1, 2).flatMap(number -> machine(number).stream().limit(3)).toList();
    groups.set(0, new PlacementGroup(groups.getFirst().id(), scheme, onTwoMachines));
    cluster.map = cluster.map.withGroups(groups);
    inject(Fault.DEAD, machine(0));
    var object = put(300_000);
    heal();
    inject(Fault.DEAD, machine(2));
    assertThat(isIntact(object)).isTrue();
  }

  @Test
  void uploads_that_have_filled_their_packs_go_on_without_a_hung_drive() throws IOException {
    arrange(3, 3, Scheme.rs(5, 4));
    var kind = StripeKind.of(scheme);
    var bytes = new byte[14 << 20];
    var writers = new ArrayList<StripeWriter>();
    for (int number = 0; number < 3; number++) {
      writers.add(
          cluster.store.write(
              new StripeOwner(1, "key", number, 0), kind, kind, OptionalLong.of(bytes.length)));
      writers.getLast().write(ByteBuffer.wrap(bytes));
    }
    inject(Fault.HANGS, machine(0).subList(0, 1));
    // Together, the packs are more than may be on the way to the disks.
    var uploads =
        writers.stream()
            .map(writer ->
                CompletableFuture.supplyAsync(() -> finish(writer), Thread::startVirtualThread))
            .toList();
    assertThat(uploads).allMatch(upload -> Extent.length(upload.join()) == bytes.length);
  }

  private static List<Extent> finish(StripeWriter writer) {
    try (writer) {
      return writer.finish();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
