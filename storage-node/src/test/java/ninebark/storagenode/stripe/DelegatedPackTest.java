package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.erasure.checksum.AlgebraicSignature;
import ninebark.storagenode.Compression;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.fixture.FailingMethod;
import ninebark.storagenode.record.RecordCodec;
import ninebark.storagenode.shard.ShardStoreConfig;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.NodePacks;
import ninebark.storagenode.task.TaskRunner;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what the leader makes of the packs that a node writes on real disks. */
@Tag("gate")
class DelegatedPackTest {
  private static final RecordCodec<PackOrder> ORDERS = RecordCodec.of(PackOrder.class);
  private static final RecordCodec<PackOrder.Outcome> OUTCOMES =
      RecordCodec.of(PackOrder.Outcome.class);

  @TempDir Path folder;
  private TestCluster cluster;
  private final Map<Extent, byte[]> contents = new LinkedHashMap<>();

  /** One entry for each order, which happens after the node has written the pack. */
  private final Deque<Event> events = new ArrayDeque<>();

  /** The disks as the node sees them that writes a pack. */
  private UnaryOperator<ShardDisk> onNode = UnaryOperator.identity();

  /** Changes the answers of the node. */
  private UnaryOperator<PackOrder.Outcome> answer = UnaryOperator.identity();

  /** The disks as the nodes see them that compute signatures. */
  private UnaryOperator<ShardDisk> onHolder = UnaryOperator.identity();

  /** The disks whose nodes fail to sign their shards. */
  private Predicate<DiskId> unsigning = _ -> false;

  private final List<PackOrder> orders = new ArrayList<>();

  private interface Event {
    void happen(PackOrder order) throws IOException;
  }

  private final class Nodes implements DiskTasks {
    @Override
    public boolean runOnNodes() {
      return true;
    }

    @Override
    public <R extends DiskTask.Result> R run(DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor)
        throws IOException {
      if (task instanceof DiskTask.SignRanges && unsigning.test(disk)) {
        throw new DiskOfflineException("the node is offline");
      }
      return task instanceof DiskTask.WritePack(var order)
          ? task.resultType().cast(new DiskTask.PackWritten(write(order)))
          : new TaskRunner(id -> cluster.disks.disk(id).map(onHolder)).run(disk, task);
    }

    private PackOrder.Outcome write(PackOrder order) throws IOException {
      orders.add(order);
      try {
        var outcome =
            new PackOrderRunner()
                .write(
                    ORDERS.decode(ORDERS.encode(order)), id -> cluster.disks.disk(id).map(onNode));
        if (!events.isEmpty()) {
          events.removeFirst().happen(order);
        }
        return OUTCOMES.decode(OUTCOMES.encode(answer.apply(outcome)));
      } catch (InterruptedException unexpected) {
        throw new AssertionError(unexpected);
      }
    }
  }

  @BeforeEach
  void writeStripes() throws IOException {
    cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT);
    for (int length : List.of(1, 20 << 10, 65_537, 300_001)) {
      var bytes = TestCluster.random(length, length);
      contents.put(cluster.put(bytes).getFirst(), bytes);
    }
    var text = "compressible ".repeat(30_000).getBytes(StandardCharsets.UTF_8);
    var kind = new StripeKind(TestCluster.RS62, Optional.empty(), Optional.of(Compression.ZSTD));
    contents.put(cluster.put(text, kind).getFirst(), text);
    cluster.restartStore(
        new StripeStore.ClientServices(
            Optional.empty(),
            Optional.empty(),
            () -> false,
            () -> 0,
            Optional.of(new NodePacks(new Nodes(), () -> cluster.map, cluster.disks::disk))));
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private Map<Extent, Extent> pack() throws IOException {
    var target = Packs.Target.of(cluster.map.groups(), false);
    return cluster.store.packs().write(List.copyOf(contents.keySet()), target, Packs.Throttle.NONE);
  }

  private void assertReadable(Map<Extent, Extent> moved) throws IOException {
    for (var each : moved.entrySet()) {
      assertThat(cluster.get(List.of(each.getValue()), 0, each.getValue().length()))
          .isEqualTo(contents.get(each.getKey()));
    }
  }

  /** Returns the stripes on the disks other than those of the uploads. */
  private Set<StripeId> newStripes() throws IOException {
    var stripes = new HashSet<StripeId>();
    for (var disk : cluster.disks.all()) {
      disk.list(Optional.empty(), 1_000).forEach(shard -> stripes.add(shard.key().stripe()));
    }
    contents.keySet().forEach(upload -> stripes.remove(upload.stripe()));
    return stripes;
  }

  @Test
  void a_node_without_a_key_writes_a_pack_with_its_table_and_reports_the_damage_that_it_meets()
      throws IOException {
    var uploads = List.copyOf(contents.keySet());
    var hurt = new ShardKey(uploads.get(3).group(), uploads.get(3).stripe(), 1);
    var disk = cluster.group(uploads.get(3)).disks().get(1);
    cluster.disks.disk(disk).orElseThrow().erase(List.of(hurt));
    cluster.store.erase(List.of(uploads.get(1)));

    var moved = pack();

    assertThat(moved).hasSize(4).doesNotContainKey(uploads.get(1));
    assertThat(cluster.found).contains(new TestCluster.Found(uploads.get(3), 1, disk, "MISSING"));
    assertReadable(moved);
    var any = moved.get(uploads.getFirst());
    var table =
        cluster.store.packs().blobs(any.wholeStripe(), any.inPack().orElseThrow().blobBytes());
    assertThat(table).extracting(Packs.Blob::extent).containsExactlyElementsOf(moved.values());
    for (var blob : table) {
      assertThat(cluster.store.cipher.decrypt(blob.owner()).key()).isEqualTo("a/key");
    }
  }

  @Test
  void the_order_is_given_again_if_the_node_dies_before_it_answers() throws IOException {
    events.add(_ -> {
      throw new DiskOfflineException("the node is offline");
    });

    var moved = pack();

    assertThat(moved).hasSameSizeAs(contents);
    assertReadable(moved);
    assertThat(newStripes()).containsExactly(orders.get(1).pack());
  }

  @Test
  void a_pack_is_erased_and_written_again_if_its_group_has_got_another_disk_meanwhile()
      throws IOException {
    events.add(order -> {
      var group = order.groups().getFirst();
      var other = cluster.locations.stream().filter(place -> !group.uses(place.disk())).findFirst();
      var changed = group.withMove(0, other.orElseThrow().disk());
      cluster.map =
          cluster.map.withGroups(
              cluster.map.groups().stream().map(it -> it.equals(group) ? changed : it).toList());
    });

    var moved = pack();

    assertReadable(moved);
    assertThat(newStripes()).containsExactly(orders.get(1).pack());
  }

  /** Returns disks whose reads of some shards return other bytes, which pass all checksums. */
  private UnaryOperator<ShardDisk> misreading(Predicate<ShardKey> isWrong) {
    return disk ->
        (ShardDisk)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ShardDisk.class},
                (_, method, arguments) -> {
                  assertThat(method.getName()).isNotEqualTo("erase");
                  try {
                    var result = method.invoke(disk, arguments);
                    if (method.getName().equals("read") && isWrong.test((ShardKey) arguments[0])) {
                      changeUnnoticed((MemorySegment) arguments[2]);
                    }
                    return result;
                  } catch (InvocationTargetException failed) {
                    throw failed.getCause();
                  }
                });
  }

  /** Adds a multiple of the divisor, which the parity check of the scrub would not notice. */
  private static void changeUnnoticed(MemorySegment bytes) {
    var change = ByteBuffer.allocate(9).put((byte) 1).putLong(AlgebraicSignature.FIXED.divisor());
    var buffer = bytes.asByteBuffer();
    for (int at = 0; at < Math.min(change.capacity(), buffer.capacity()); at++) {
      buffer.put(at, (byte) (buffer.get(at) ^ change.get(at)));
    }
  }

  private ShardDisk holder(PackOrder order, int shard) {
    return cluster.disks.disk(order.holders().get(shard)).orElseThrow();
  }

  private static void rewrite(
      ShardDisk disk, ShardKey key, UnaryOperator<ShardLabel> label, Consumer<MemorySegment> bytes)
      throws IOException {
    var before = disk.label(key);
    var stored = Arena.ofAuto().allocate(before.shardBytes());
    disk.read(key, 0, stored);
    bytes.accept(stored);
    var deadline = Deadline.after(Duration.ofMinutes(2));
    try {
      disk.append(label.apply(before), stored, deadline).awaitDurable(deadline);
    } catch (InterruptedException unexpected) {
      throw new AssertionError(unexpected);
    }
  }

  @Test
  void a_pack_that_its_node_has_spoiled_in_any_way_is_erased_and_another_node_writes_it()
      throws IOException {
    var faults = new ArrayList<Event>();
    for (int shard : List.of(0, 3, 5, 6, 7)) {
      faults.add(order ->
          rewrite(
              holder(order, shard),
              order.key(shard),
              UnaryOperator.identity(),
              DelegatedPackTest::changeUnnoticed));
    }
    faults.add(order -> holder(order, 7).erase(List.of(order.key(7))));
    faults.add(order ->
        rewrite(
            holder(order, 2),
            order.key(2),
            label ->
                new ShardLabel(
                    label.key(),
                    label.scheme(),
                    label.stripeLength(),
                    label.shardBytes(),
                    StripeOwner.ofPack(1)),
            _ -> {}));
    var packs = new HashSet<StripeId>();

    for (var fault : faults) {
      orders.clear();
      events.add(fault);
      var moved = pack();

      assertThat(orders).hasSize(2);
      packs.add(orders.getLast().pack());
      assertThat(newStripes()).isEqualTo(packs);
      assertThat(moved).hasSameSizeAs(contents);
      assertReadable(moved);
    }
  }

  @Test
  void a_pack_with_valid_parity_but_other_data_never_replaces_its_blobs() throws IOException {
    var victim = List.copyOf(contents.keySet()).get(3).stripe();
    onNode = misreading(key -> key.stripe().equals(victim) && key.shard() == 2);

    assertThatThrownBy(this::pack).hasMessageContaining("differs from its sources");

    assertThat(newStripes()).isEmpty();
  }

  @Test
  void a_node_cannot_destroy_data_by_misreporting_its_own_shards_to_the_writer_and_the_leader()
      throws IOException {
    var victim = List.copyOf(contents.keySet()).get(3);
    var disks = cluster.group(victim).disks();
    Function<Integer, String> node =
        shard -> cluster.map.location(disks.get(shard)).orElseThrow().node();
    onNode =
        misreading(key ->
            key.stripe().equals(victim.stripe()) && node.apply(key.shard()).equals(node.apply(0)));
    onHolder = onNode;

    var moved = pack();

    assertThat(moved).hasSize(contents.size() - 1).doesNotContainKey(victim);
    assertReadable(moved);
    assertThat(newStripes()).containsExactly(orders.getLast().pack());
  }

  @Test
  void blobs_of_packs_are_confirmed_too_also_while_shards_are_missing() throws IOException {
    var packed = new LinkedHashMap<Extent, byte[]>();
    pack().forEach((from, to) -> packed.put(to, contents.get(from)));
    var first = orders.getFirst();
    contents.clear();
    packed.reversed().entrySet().stream()
        .filter(blob -> blob.getKey().length() != 65_537)
        .forEach(blob -> contents.put(blob.getKey(), blob.getValue()));

    holder(first, 1).erase(List.of(first.key(1)));
    var moved = pack();
    assertThat(moved).hasSameSizeAs(contents);
    assertReadable(moved);

    onNode = misreading(key -> key.equals(first.key(2)));
    assertThatThrownBy(this::pack).hasMessageContaining("differs from its sources");
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "0, 7", "6, 7"})
  void blobs_without_any_redundancy_left_are_packed(int lost, int alsoLost) throws IOException {
    for (var blob : contents.keySet()) {
      for (int shard : List.of(lost, alsoLost)) {
        var disk = cluster.disks.disk(cluster.group(blob).disks().get(shard)).orElseThrow();
        disk.erase(List.of(new ShardKey(blob.group(), blob.stripe(), shard)));
      }
    }

    var moved = pack();

    assertThat(orders).hasSize(1);
    assertThat(moved).hasSameSizeAs(contents);
    assertReadable(moved);
  }

  @Test
  void a_node_that_reports_other_blobs_or_lengths_than_it_has_written_is_not_believed()
      throws IOException {
    List<UnaryOperator<PackOrder.Result.Written>> lies =
        List.of(
            written -> new PackOrder.Result.Written(written.packBytes(), List.of(0)),
            written -> new PackOrder.Result.Written(written.packBytes(), List.of(0, 1, 2, 3, 4)),
            written -> new PackOrder.Result.Written(written.packBytes() + 1, List.of()),
            _ -> new PackOrder.Result.Written(Integer.MAX_VALUE, List.of()),
            _ -> new PackOrder.Result.Written(-1, List.of()));

    for (var lie : lies) {
      answer =
          outcome ->
              new PackOrder.Outcome(
                  lie.apply((PackOrder.Result.Written) outcome.result()), List.of());
      assertThatThrownBy(this::pack).isInstanceOf(UnwritableException.class);
      assertThat(newStripes()).isEmpty();
    }
  }

  @Test
  void the_largest_order_leaves_room_in_a_request_for_the_names_of_300_nodes() {
    var ids = IntStream.range(0, 16).mapToObj(_ -> new DiskId(UUID.randomUUID())).toList();
    var groups =
        IntStream.range(0, Packs.MAX_SOURCE_GROUPS + 1)
            .mapToObj(id -> new PlacementGroup(new GroupId(9_000 + id), Scheme.rs(12, 4), ids))
            .toList();
    var id = new StripeId(1L << 41, Long.MAX_VALUE);
    var blob =
        new Extent(id, groups.getFirst().id(), 4 << 20, 1 << 20)
            .compressedTo(3 << 20)
            .packedInto(
                new Extent(id, groups.getFirst().id(), 40 << 20, 4 << 20), 1 << 24, 1 << 25);
    var order =
        new PackOrder(
            Collections.nCopies(Packs.MAX_BLOBS, blob),
            id,
            Packs.Target.of(groups.subList(0, 1), false),
            ids,
            groups,
            Set.of(),
            4 << 20);

    int peerBytes = 300 * 80 + groups.size() * ids.size() * 20;
    assertThat(ORDERS.encode(order).length + peerBytes).isLessThan(256 << 10);
  }

  @Test
  void the_reason_for_which_a_node_cannot_write_reaches_the_leader() throws IOException {
    onNode =
        disk -> FailingMethod.on(ShardDisk.class, disk, "append", new DiskFullException("full"));
    assertThatThrownBy(this::pack).isInstanceOf(DiskFullException.class);

    onNode = disk -> FailingMethod.on(ShardDisk.class, disk, "append", new IOException("broken"));
    assertThatThrownBy(this::pack)
        .isInstanceOf(UnwritableException.class)
        .hasMessageContaining("broken");

    assertThat(newStripes()).isEmpty();
  }

  @Test
  void an_order_that_is_stopped_is_not_given_again() {
    var leader = Thread.currentThread();
    onNode =
        disk -> {
          leader.interrupt();
          return disk;
        };

    var failure = catchThrowable(this::pack);

    assertThat(Thread.interrupted()).isTrue();
    assertThat(failure).isInstanceOf(InterruptedIOException.class);
    assertThat(orders).hasSize(1);
  }

  @Test
  void a_pack_that_cannot_be_verified_never_replaces_its_blobs() throws IOException {
    unsigning = disk -> disk.equals(orders.getLast().holders().getLast());

    assertThatThrownBy(this::pack).hasMessageContaining("cannot be read back");

    assertThat(newStripes()).isEmpty();
  }
}
