package ninebark.storagenode.wire;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.nio.NioIoHandler;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.CachedShard;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Disks;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeReader;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.shard.ShardStoreConfig;
import ninebark.storagenode.stripe.StripeStore;
import ninebark.storagenode.stripe.TestCluster;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.PeerUnreachableException;
import ninebark.storagenode.task.TaskRunner;
import ninebark.storagenode.trace.SampledRequest;
import ninebark.storagenode.trace.Step;
import ninebark.storagenode.trace.Trace;
import ninebark.storagenode.trust.ClusterSecurity;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.PeerLimits;
import ninebark.storagenode.trust.ProcessRole;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests disks that are used over the network. */
@Tag("gate")
class WireTest {
  private static final UUID CLUSTER = new UUID(1, 2);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path folder;

  private Optional<MemberKeys> authority = Optional.empty();
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final RocksMemory memory = new RocksMemory(32 << 20, 16 << 20);
  private final List<AutoCloseable> resources = new ArrayList<>();

  /** The traces that clients named to the nodes. */
  private final Set<String> traceparents = ConcurrentHashMap.newKeySet();

  private final Map<String, Running> running = new HashMap<>();

  /** Changes the disks as the nodes see them. */
  private UnaryOperator<Disks> view = UnaryOperator.identity();

  private Activity activity = Activity.constant();

  /** Set together with the stripe store. */
  private ClusterMap map;

  /** A storage node in this process. */
  private record Running(LocalDisks disks, WireServer server) {
    void stop() {
      server.close();
      disks.close();
    }
  }

  private MemberKeys authority() throws IOException {
    if (authority.isEmpty()) {
      authority = Optional.of(MemberKeys.generate(CLUSTER, Instant.now()));
    }
    return authority.get();
  }

  private ClusterSecurity security(String name, ProcessRole... roles) throws IOException {
    return security(authority(), name, roles);
  }

  private static ClusterSecurity security(MemberKeys keys, String name, ProcessRole... roles)
      throws IOException {
    return new ClusterSecurity.MutualTls(
        keys.credentials(name, Set.of(roles), Instant.now(), (_, _) -> true));
  }

  private Running node(int number, int port) throws IOException {
    return node(number, port, security("node-" + number, ProcessRole.STORAGE));
  }

  private Running node(int number, int port, ClusterSecurity security) throws IOException {
    var data = folder.resolve("node-" + number);
    var name = "node-" + number;
    var az = "az-" + ((number - 1) % 4 + 1);
    var layout = List.of(new LocalDisks.Layout(az, name, 2));
    var locations =
        LocalDisks.create(data, CLUSTER, layout, ShardStoreConfig.DEFAULT, UUID::randomUUID);
    var disks =
        LocalDisks.open(
            data, CLUSTER, locations, ShardStoreConfig.DEFAULT, memory, new SimpleMeterRegistry());
    var server =
        WireServer.start(
            new WireServer.Node(CLUSTER, name, locations),
            view.apply(disks),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
            security,
            parent -> {
              traceparents.add(parent.orElseThrow());
              return Trace.local();
            },
            registry);
    var node = new Running(disks, server);
    running.put(name, node);
    return node;
  }

  private StorageNodes connect(ClusterSecurity security) {
    var addresses = new ArrayList<StorageNodes.Address>();
    running.forEach(
        (name, node) -> addresses.add(new StorageNodes.Address(name, node.server.address())));
    var nodes = StorageNodes.connect(CLUSTER, "gateway-1", addresses, security, activity, registry);
    resources.add(nodes);
    return nodes;
  }

  private StorageNodes connectAll() throws Exception {
    var nodes = connect(security("gateway-1", ProcessRole.GATEWAY, ProcessRole.INDEX));
    assertThat(nodes.awaitAll(Deadline.after(TIMEOUT))).describedAs("%s", nodes.states()).isTrue();
    return nodes;
  }

  private StripeStore stripes(StorageNodes nodes) {
    List<DiskLocation> locations = nodes.diskLocations();
    var placed =
        (Placement.Result.Placed)
            Placement.place(locations, Scheme.rs(6, 2), 16, 0, 42, Placement.Demand.NOTHING);
    map = new ClusterMap(CLUSTER, 1, locations, placed.groups());
    var disks = nodes.disks(locations);
    var store =
        new StripeStore(
            TestCluster.SMALL,
            new DataCipher(new byte[32]),
            () -> map,
            disks::disk,
            InstantSource.system(),
            ThreadLocalRandom::current,
            (_, _, _, _) -> {},
            new ClientTraffic(),
            StripeStore.ClientServices.NONE,
            registry);
    resources.add(store);
    return store;
  }

  @AfterEach
  void closeAll() throws Exception {
    for (var part : resources.reversed()) {
      part.close();
    }
    running.values().forEach(Running::stop);
    memory.close();
  }

  private static List<Extent> put(StripeStore store, byte[] bytes) throws IOException {
    try (var writer = store.write(new StripeOwner(1, "a/key", 7, 0), Scheme.rs(6, 2))) {
      writer.write(ByteBuffer.wrap(bytes));
      return writer.finish();
    }
  }

  private static byte[] get(StripeStore store, List<Extent> extents, int length)
      throws IOException {
    var bytes = ByteBuffer.allocate(length);
    try (var reader = store.read(extents, 0, length)) {
      for (var piece = reader.next(); piece.isPresent(); piece = reader.next()) {
        try (StripeReader.Piece held = piece.get()) {
          bytes.put(held.bytes());
        }
      }
    }
    return bytes.array();
  }

  private static Trace traced(String traceparent) {
    return Trace.exported(
        new SampledRequest() {
          @Override
          public String traceparent() {
            return traceparent;
          }

          @Override
          public void end(String name, Map<String, String> attributes, List<Step> steps) {
            throw new AssertionError("the test does not end the request");
          }
        });
  }

  /** Returns an object like the target, of which one method has a fixed result. */
  private static <T> T returning(Class<T> type, T target, String methodName, Object result) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) ->
                method.getName().equals(methodName) ? result : method.invoke(target, arguments)));
  }

  @Test
  void a_download_takes_cached_shards_of_its_own_process_without_a_message_and_still_verifies_them()
      throws Exception {
    for (int number = 1; number <= 4; number++) {
      node(number, 0);
    }
    var nodes = connectAll();
    var store = stripes(nodes);
    var bytes = TestCluster.random(600_000, 1);
    var extents = put(store, bytes);
    var sent = registry.get("ninebark.node.sent.bytes").counter();
    var firstDisk = map.group(extents.getFirst().group()).orElseThrow().disks().getFirst();
    var own = running.get(map.location(firstDisk).orElseThrow().node()).disks;
    var disk = own.disk(firstDisk).orElseThrow();
    var key = new ShardKey(extents.getFirst().group(), extents.getFirst().stripe(), 0);
    // A checked read opens the container for reads from the page cache.
    disk.read(key, 0, Arena.ofAuto().allocate(1));

    nodes.readCachedFrom(own::disk);
    assertThat(get(store, extents, bytes.length)).isEqualTo(bytes);
    assertThat(sent.count()).isLessThan(bytes.length * 0.9);

    CachedShard ones =
        (_, into) -> {
          into.fill((byte) 1);
          return true;
        };
    var lying = returning(ShardDisk.class, disk, "cached", Optional.of(ones));
    nodes.readCachedFrom(id -> Optional.of(lying).filter(_ -> id.equals(firstDisk)));
    assertThat(get(store, extents, bytes.length)).isEqualTo(bytes);
  }

  @Test
  void a_gateway_lists_more_containers_than_fit_into_a_frame() throws Exception {
    var numbers = IntStream.rangeClosed(1, 75_000).boxed().toList();
    view =
        disks -> {
          var real = disks.inspector(disks.all().iterator().next().id()).orElseThrow();
          var large = returning(DiskInspector.class, real, "containers", numbers);
          return returning(Disks.class, disks, "inspector", Optional.of(large));
        };
    node(1, 0);
    var nodes = connectAll();
    var disk = nodes.diskLocations().getFirst().disk();
    assertThat(nodes.disks(nodes.diskLocations()).inspector(disk).orElseThrow().containers())
        .isEqualTo(numbers);
  }

  @Test
  void a_gateway_learns_the_progress_of_a_disk_that_rebuilds_its_shard_index() throws Exception {
    var rebuilding = DiskStatus.rebuilding(42);
    view = disks -> returning(Disks.class, disks, "status", rebuilding);
    node(1, 0);
    var nodes = connectAll();
    var disk = nodes.diskLocations().getFirst().disk();
    assertThat(nodes.disks(nodes.diskLocations()).status(disk)).isEqualTo(rebuilding);
  }

  @Test
  void what_a_node_says_about_its_disks_is_cut_to_size() throws Exception {
    long most = Long.MAX_VALUE;
    var huge = new DiskStatus(DiskState.UP, Optional.empty(), most, -1, most, most, most, -1, most);
    view = disks -> returning(Disks.class, disks, "status", huge);
    node(1, 0);
    var nodes = connectAll();

    var disk = nodes.diskLocations().getFirst().disk();
    var status = nodes.disks(nodes.diskLocations()).status(disk);
    assertThat(List.of(status.capacityBytes(), status.usedBytes(), status.freeBytes()))
        .containsExactly(1L << 50, 0L, 1L << 50);
    var drive = PeerLimits.limit(new Drive("\033[2J" + "x".repeat(200_000), "", "", ""));
    assertThat(drive.folder()).startsWith("?[2Jx").hasSizeLessThan(1000);
  }

  @Test
  void only_the_use_of_its_disks_wakes_a_node_and_its_failure_wakes_the_client() throws Exception {
    activity = new Activity(Duration.ofSeconds(2));
    var ofNode = new Activity(Duration.ofSeconds(2));
    node(1, 0).server.reportTo(ofNode);
    var nodes = connectAll();
    var disk = nodes.disks(nodes.diskLocations()).all().iterator().next();
    try (var _ = activity.begin()) {
      await(ofNode::isIdle);
    }
    await(() -> disk.list(Optional.empty(), 1).isEmpty() && !ofNode.isIdle());
    await(activity::isIdle);

    running.remove("node-1").stop();

    await(() -> !activity.isIdle() && onlineCount(nodes) == 0);
  }

  @Test
  void a_request_of_a_newer_build_is_refused_and_the_connection_stays_open() throws Exception {
    var server = node(1, 0).server;
    var loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    resources.add(() -> {
      var _ = loops.shutdownGracefully();
    });
    var client =
        new NodeClient(
            new StorageNodes.Address("node-1", server.address()),
            CLUSTER,
            "gateway-1",
            security("gateway-1", ProcessRole.GATEWAY),
            // With a single connection, a new handshake would show that the connection was lost.
            1,
            loops,
            () -> Duration.ZERO,
            _ -> {});
    resources.add(client);
    client.start(Activity.constant());
    await(client::isUp);
    var welcome = client.welcome();
    assertThatThrownBy(
            () -> client.query(new Message.Unknown("Request: unknown 'Count'"), Optional.empty()))
        .hasMessageContaining("unknown 'Count': upgrade this node");
    assertThat(client.isUp()).isTrue();
    assertThat(client.query(new Message.ReadStatus(), Optional.empty()))
        .isInstanceOf(Message.NodeStatus.class);
    assertThat(client.welcome()).isSameAs(welcome);
  }

  @Test
  void stripes_can_be_written_and_read_remotely_also_without_an_az() throws Exception {
    for (int number = 1; number <= 8; number++) {
      node(number, 0);
    }
    var nodes = connectAll();
    var store = stripes(nodes);
    var bytes = TestCluster.random(3_000_000, 1);
    var extents = put(store, bytes);
    assertThat(get(store, extents, bytes.length)).isEqualTo(bytes);
    assertThat(traceparents).as("the request is not traced").isEmpty();
    assertThat(traced("writing").call(() -> put(store, bytes))).isNotEmpty();
    assertThat(traced("reading").call(() -> get(store, extents, bytes.length))).isEqualTo(bytes);
    assertThat(traceparents).containsExactlyInAnyOrder("writing", "reading");

    int port = running.get("node-1").server.address().getPort();
    running.remove("node-1").stop();
    running.remove("node-5").stop();
    assertThat(get(store, extents, bytes.length)).isEqualTo(bytes);
    // RS(6,2) in four AZs: without one AZ only six shards could be written.
    assertThatThrownBy(() -> put(store, bytes)).isInstanceOf(UnwritableException.class);

    await(() -> onlineCount(nodes) == 6);

    node(1, port);
    await(() -> onlineCount(nodes) == 7);
    var degraded = put(store, bytes);
    assertThat(get(store, degraded, bytes.length)).isEqualTo(bytes);
  }

  @Test
  void data_that_changed_in_the_memory_of_a_node_is_reconstructed() throws Exception {
    for (int number = 1; number <= 8; number++) {
      node(number, 0);
    }
    var store = stripes(connectAll());
    var objects = new HashMap<List<Extent>, byte[]>();
    for (int number = 0; number < 8; number++) {
      var bytes = TestCluster.random(1_200_000, number);
      objects.put(put(store, bytes), bytes);
    }
    try (var files = Files.walk(folder.resolve("node-1"))) {
      for (var file : files.filter(each -> each.toString().endsWith(".nbc")).toList()) {
        changeEachShard(file);
      }
    }
    for (var object : objects.entrySet()) {
      var bytes = object.getValue();
      assertThat(get(store, object.getKey(), bytes.length)).isEqualTo(bytes);
    }
    assertThat(registry.get("ninebark.shards.damaged").counter().count()).isPositive();
  }

  /** Changes a byte in every 150 KB, which is less than a shard has. */
  private static void changeEachShard(Path container) throws IOException {
    try (var file =
        FileChannel.open(container, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      var one = ByteBuffer.allocate(1);
      for (long at = 100_000; at < Math.min(file.size(), 4 << 20); at += 150_000) {
        assertThat(file.read(one.clear(), at)).isEqualTo(1);
        one.put(0, (byte) (one.get(0) ^ 1));
        assertThat(file.write(one.flip(), at)).isEqualTo(1);
      }
    }
  }

  @Test
  void a_remote_disk_behaves_like_the_local_disk() throws Exception {
    var node = node(1, 0);
    var nodes = connectAll();
    var locations = nodes.diskLocations();
    var disks = nodes.disks(locations);
    var id = locations.getFirst().disk();
    var remote = disks.disk(id).orElseThrow();
    var local = node.disks.disk(id).orElseThrow();
    var shards = new ShardsOnDisk(remote);
    shards.append(0, 5000, 100);
    shards.append(5000, 5001, 3 << 20);
    assertThat(shards.read(5000, 65_000, 200_000)).isEqualTo(shards.slice(5000, 65_000, 200_000));
    assertThat(remote.list(Optional.empty(), 10_000))
        .isEqualTo(local.list(Optional.empty(), 10_000));
    assertThat(remote.list(Optional.empty(), 10_000)).hasSize(5001);
    assertThat(remote.label(shards.key(3))).isEqualTo(local.label(shards.key(3)));
    assertThat(remote.checksums(shards.key(3)).equals(BlockChecksums.of(shards.bytes(3)))).isTrue();
    remote.erase(remote.list(Optional.empty(), 5000).stream().map(state -> state.key()).toList());
    assertThat(local.list(Optional.empty(), 10)).hasSize(1);
    assertThatThrownBy(() -> shards.read(3, 0, 10)).isInstanceOf(ShardMissingException.class);
    var inspector = disks.inspector(id).orElseThrow();
    assertThat(inspector.containers()).isNotEmpty();
    assertThat(inspector.inspectContainer(inspector.containers().getFirst()).bytes()).isPositive();
    assertThat(inspector.inspectIndex().damageCount()).isZero();
    assertThat(disks.deviceClass(id)).isEqualTo(node.disks.deviceClass(id));
    await(() -> remote.status().liveBytes() == local.status().liveBytes());
    shards.close();

    running.remove("node-1").stop();
    await(() -> remote.state() == DiskState.OFFLINE);
    assertThat(disks.disk(id)).isEmpty();
    assertThatThrownBy(() -> remote.label(shards.key(3))).isInstanceOf(DiskOfflineException.class);
  }

  @Test
  void a_peer_of_another_cluster_is_refused_before_its_first_request() throws Exception {
    node(1, 0);
    var foreign = MemberKeys.generate(new UUID(9, 9), Instant.now());
    var sameCluster = MemberKeys.generate(CLUSTER, Instant.now());
    for (var security :
        List.of(
            security(foreign, "gateway-1", ProcessRole.GATEWAY),
            security(sameCluster, "gateway-1", ProcessRole.GATEWAY),
            new ClusterSecurity.PlaintextOnLoopback())) {
      var nodes = connect(security);
      await(() ->
          nodes
              .states()
              .getFirst()
              .offlineReason()
              .filter(reason -> !reason.contains("not reached"))
              .isPresent());
      assertThat(nodes.diskLocations()).isEmpty();
    }
    assertThat(registry.get("ninebark.node.requests").counter().count()).isZero();
  }

  @Test
  void a_node_reconstructs_and_copies_shards_without_sending_them_to_the_gateway()
      throws Exception {
    for (int number = 1; number <= 8; number++) {
      node(number, 0);
    }
    var nodes = connectAll();
    var extent = put(stripes(nodes), TestCluster.random(1_000_000, 1)).getFirst();
    var group = map.group(extent.group()).orElseThrow();
    var disks = nodes.disks(() -> map);
    var tasks = nodes.tasks(() -> map);
    var key = new ShardKey(extent.group(), extent.stripe(), 7);
    var target = disks.disk(group.disks().get(7)).orElseThrow();
    var label = target.label(key);
    var checksums = tasks.run(target.id(), new DiskTask.ReadChecksums(key));
    target.erase(List.of(key));
    var sources = new HashMap<Integer, DiskId>();
    IntStream.range(0, label.storedDataCount()).forEach(i -> sources.put(i, group.disks().get(i)));
    var witness = new ShardKey(key.group(), key.stripe(), 6);
    var task =
        new DiskTask.Reconstruct(
            label,
            sources,
            Optional.of(
                new DiskTask.Witness(
                    6, tasks.run(group.disks().get(6), new DiskTask.ReadChecksums(witness)))),
            Optional.empty(),
            false);

    assertThat(tasks.run(target.id(), task).outcome())
        .isEqualTo(DiskTask.Reconstructed.Outcome.WRITTEN);
    assertThat(tasks.run(target.id(), new DiskTask.ReadChecksums(key))).isEqualTo(checksums);
    var otherAzs =
        sources.values().stream()
            .map(this::az)
            .filter(az -> !az.equals(az(target.id())))
            .distinct()
            .count();
    assertThat(otherAzs).isLessThan(sources.size() - 1);
    assertThat(peerBytes("other")).isEqualTo(otherAzs * label.shardBytes());

    var far =
        group.disks().stream()
            .filter(disk -> !az(disk).equals(az(target.id())))
            .toList()
            .getFirst();
    assertThat(tasks.run(far, new DiskTask.Copy(target.id(), key, key)).isNew()).isTrue();
    assertThat(tasks.run(far, new DiskTask.ReadChecksums(key))).isEqualTo(checksums);
    assertThat(peerBytes("other")).isEqualTo((otherAzs + 1) * label.shardBytes());
    assertThat((long) registry.get("ninebark.node.sent.bytes").counter().count())
        .describedAs("nodes have sent shards to other nodes only")
        .isEqualTo(peerBytes("other") + peerBytes("same"));

    var holders = new HashMap<>(sources);
    holders.put(6, group.disks().get(6));
    var lost =
        new DiskTask.LostShard(
            key, target.id(), label.scheme(), label.shardBytes(), holders, Optional.of(6));
    // The gateway runs a batch itself if the node's release does not know the task.
    for (var runner : List.of(tasks, new TaskRunner(disks::disk))) {
      target.erase(List.of(key));
      assertThat(runner.run(target.id(), new DiskTask.Rebuild(List.of(lost))).outcomes())
          .isEqualTo(Map.of(0, DiskTask.Reconstructed.Outcome.WRITTEN));
      assertThat(tasks.run(target.id(), new DiskTask.ReadChecksums(key))).isEqualTo(checksums);
    }

    var other = new ShardKey(key.group(), new StripeId(1, 1), 7);
    assertThatThrownBy(() -> tasks.run(far, new DiskTask.Copy(target.id(), other, other)))
        .isInstanceOf(ShardMissingException.class);
    running.remove(map.location(target.id()).orElseThrow().node()).stop();
    await(() ->
        catchThrowable(() -> tasks.run(far, new DiskTask.Copy(target.id(), key, other)))
            instanceof PeerUnreachableException);
  }

  private String az(DiskId disk) {
    return map.location(disk).orElseThrow().az();
  }

  private long peerBytes(String az) {
    return (long) registry.get("ninebark.node.peer.bytes").tag("peer_az", az).counter().count();
  }

  /** Returns a client with the certificate of a storage node, connected to the first node. */
  private NodeClient intruder() throws Exception {
    var loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    var client =
        new NodeClient(
            new StorageNodes.Address("node-1", running.get("node-1").server.address()),
            CLUSTER,
            "node-7",
            security("node-7", ProcessRole.STORAGE),
            1,
            loops,
            () -> Duration.ofHours(1),
            _ -> {});
    resources.add(() -> {
      client.close();
      loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
    });
    client.start(Activity.constant());
    await(client::isUp);
    return client;
  }

  @Test
  void a_storage_node_may_read_shards_of_another_node_and_add_only_those_that_were_announced()
      throws Exception {
    node(1, 0);
    var gateway = connectAll();
    var locations = gateway.diskLocations();
    var id = locations.getFirst().disk();
    var intruder = intruder();
    var remote = new RemoteDisk(id, intruder);
    var shards = new ShardsOnDisk(remote);
    var key = shards.key(0);
    var announce = new DiskTask.ExpectShard(key);
    var tasks = gateway.tasks(() -> new ClusterMap(CLUSTER, 1, locations, List.of()));
    var deadline = Deadline.after(TIMEOUT);

    assertThatThrownBy(() -> shards.append(0, 1, 100)).hasMessageContaining("may only read");
    var _ = tasks.run(id, announce);
    shards.append(0, 1, 100);
    var _ = tasks.run(id, announce);

    List<ThrowingCallable> refused =
        List.of(
            () -> shards.append(0, 1, 100),
            () -> shards.append(1, 2, 100),
            () -> remote.erase(List.of(key)),
            remote::beginReplacement,
            () -> intruder.run(id, announce, List.of(), Optional.empty(), deadline),
            () ->
                intruder.run(
                    id, new DiskTask.Copy(id, key, key), List.of(), Optional.empty(), deadline),
            () -> intruder.query(new Message.IntroducePeers(List.of()), Optional.empty()));
    for (var request : refused) {
      assertThatThrownBy(request).hasMessageContaining("a storage node may only read");
    }
    assertThat(shards.read(0, 0, 100)).isEqualTo(shards.slice(0, 0, 100));
    shards.close();
  }

  @Test
  void a_storage_node_can_neither_make_another_connect_elsewhere_nor_take_much_of_its_memory()
      throws Exception {
    var id = node(1, 0).server.node().locations().getFirst().disk();
    var intruder = intruder();
    var key = new ShardKey(new GroupId(0), new StripeId(1, 1), 1);
    var far = new DiskId(new UUID(7, 7));
    var sum =
        new DiskTask.AddUp(
            new DiskTask.Equations(Scheme.rs(1, 1), key, 64, ShardSet.of(0), 0, 0), Map.of(0, far));
    var peers = List.of(new Message.Peer("elsewhere", "az-2", List.of(far)));
    var output = Optional.of(Arena.ofAuto().allocate(64));

    assertThatThrownBy(() -> intruder.run(id, sum, peers, output, Deadline.after(TIMEOUT)))
        .hasMessageContaining("no gateway has given node-1 the address of node 'elsewhere'");

    var huge = new Message.Read(id, key, 0, 9 << 20, Optional.empty());
    assertThatThrownBy(() -> intruder.query(huge, Optional.empty()))
        .isInstanceOf(DiskOfflineException.class);

    // The clients reconnect for ever, and close each other's connections.
    await(intruder::isUp);
    var clients = List.of(intruder, intruder(), intruder());
    await(() -> clients.stream().anyMatch(client -> !client.isUp()));
  }

  @Test
  void a_task_is_stopped_when_the_process_that_asked_for_it_is_gone() throws Exception {
    var began = new CountDownLatch(1);
    var stopped = new CountDownLatch(1);
    view =
        disks -> {
          var real = disks.all().iterator().next();
          var hanging =
              Proxy.newProxyInstance(
                  ShardDisk.class.getClassLoader(),
                  new Class<?>[] {ShardDisk.class},
                  (_, method, arguments) -> {
                    if (!method.getName().equals("checksums")) {
                      return method.invoke(real, arguments);
                    }
                    began.countDown();
                    try {
                      new CountDownLatch(1).await();
                    } catch (InterruptedException _) {
                      stopped.countDown();
                    }
                    throw new InterruptedIOException("stopped");
                  });
          return returning(Disks.class, disks, "disk", Optional.of(hanging));
        };
    node(1, 0);
    var nodes = connectAll();
    var locations = nodes.diskLocations();
    var tasks = nodes.tasks(() -> new ClusterMap(CLUSTER, 1, locations, List.of()));
    var task = new DiskTask.ReadChecksums(new ShardKey(new GroupId(0), new StripeId(1, 1), 0));
    Thread.ofVirtual().start(new FutureTask<>(() -> tasks.run(locations.getFirst().disk(), task)));
    await(() -> began.getCount() == 0);
    resources.remove(nodes);
    nodes.close();
    await(() -> stopped.getCount() == 0);
  }

  @Test
  void a_node_that_stops_answers_running_requests_and_refuses_new_requests() throws Exception {
    var proceed = new Semaphore(0);
    view =
        disks -> {
          var real = disks.all().iterator().next();
          var waiting =
              Proxy.newProxyInstance(
                  ShardDisk.class.getClassLoader(),
                  new Class<?>[] {ShardDisk.class},
                  (_, method, arguments) -> {
                    if (method.getName().equals("list")) {
                      proceed.acquire();
                    }
                    return method.invoke(real, arguments);
                  });
          return returning(Disks.class, disks, "disk", Optional.of(waiting));
        };
    var server = node(1, 0).server;
    var nodes = connectAll();
    var locations = nodes.diskLocations();
    var disk = nodes.disks(locations).disk(locations.getFirst().disk()).orElseThrow();
    var listing = new FutureTask<>(() -> disk.list(Optional.empty(), 1));
    Thread.startVirtualThread(listing);
    await(proceed::hasQueuedThreads);
    var stop =
        Thread.startVirtualThread(
            new FutureTask<>(() -> {
              server.drain(Deadline.after(TIMEOUT));
              running.remove("node-1").stop();
              return null;
            }));
    try {
      await(() -> stop.getState() == Thread.State.TIMED_WAITING);
      assertThatThrownBy(() -> disk.label(new ShardKey(new GroupId(0), new StripeId(1, 1), 0)))
          .hasMessageContaining("it is stopping");
    } finally {
      proceed.release();
    }
    assertThat(listing.get()).isEmpty();
    stop.join();
  }

  @Test
  void an_idle_node_gets_no_more_status_requests_in_a_larger_cluster() {
    for (int nodeCount : new int[] {10, 20, 40, 300}) {
      // Each node has a gateway, with two connections to every node.
      assertThat(2_000 * nodeCount / StorageNodes.idleInterval(nodeCount).toMillis()).isEqualTo(40);
    }
  }

  @Test
  void a_node_with_another_name_than_expected_is_not_used() throws Exception {
    node(1, 0, security("node-2", ProcessRole.STORAGE));
    var nodes = connect(security("gateway-1", ProcessRole.GATEWAY));
    await(() ->
        nodes
            .states()
            .getFirst()
            .offlineReason()
            .filter(reason -> reason.contains("expected node-1"))
            .isPresent());
    assertThat(nodes.diskLocations()).isEmpty();
  }

  @Test
  void an_open_connection_ends_once_either_side_is_removed() throws Exception {
    var keys = MemberKeys.generate(CLUSTER, Instant.now());
    var isClientMember = new AtomicBoolean(true);
    var isServerMember = new AtomicBoolean(true);
    var node = node(1, 0, member(keys, "node-1", isClientMember));
    var nodes = connect(member(keys, "gateway-1", isServerMember));
    for (var isMember : List.of(isClientMember, isServerMember)) {
      assertThat(nodes.awaitAll(Deadline.after(TIMEOUT))).isTrue();
      var locations = node.server.node().locations();
      var disk = nodes.disks(locations).disk(locations.getFirst().disk()).orElseThrow();

      isMember.set(false);

      assertThatThrownBy(() -> disk.list(Optional.empty(), 1)).isInstanceOf(IOException.class);
      await(() -> !nodes.describeOffline().isEmpty());
      isMember.set(true);
    }
  }

  private ClusterSecurity member(MemberKeys keys, String name, AtomicBoolean isPeerMember)
      throws IOException {

    return new ClusterSecurity.MutualTls(
        keys.credentials(name, ProcessRole.ALL, Instant.now(), (_, _) -> isPeerMember.get()));
  }

  @Test
  void a_connection_whose_peer_cannot_be_named_is_closed() throws Exception {
    var server = node(1, 0).server;
    var security = security("node-1", ProcessRole.STORAGE);
    var channel = new EmbeddedChannel();
    var connection = new ServerConnection(server);
    FrameChannel.install(
        channel, security, security.server(server.address(), ProcessRole.ALL), connection);

    connection.opened();

    assertThat(channel.isOpen()).isFalse();
    assertThat(registry.get("ninebark.node.refused").counter().count()).isPositive();
  }

  @Test
  void connections_without_certificates_are_limited_to_loopback() {
    var plain = new ClusterSecurity.PlaintextOnLoopback();
    assertThatThrownBy(
            () -> plain.server(new InetSocketAddress(1), EnumSet.of(ProcessRole.GATEWAY)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("loopback");
    assertThatThrownBy(() ->
            plain.client(
                InetSocketAddress.createUnresolved("192.0.2.1", 1), "node-1", ProcessRole.STORAGE))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("loopback");
  }

  private static long onlineCount(StorageNodes nodes) {
    return nodes.states().stream().filter(state -> state.offlineReason().isEmpty()).count();
  }
}
