package ninebark.metadata.raft;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import ninebark.storagenode.shard.RocksMemory;

/** Replicas of one group in this process, on loopback, each with its own folder. */
public final class TestGroup implements AutoCloseable {
  static final IndexTransport PLAINTEXT = new IndexTransport.PlaintextOnLoopback();

  private final Path folder;
  private final IndexLimits config;
  private final RocksMemory memory = new RocksMemory(16 << 20, 16 << 20);
  private final PortBlock ports = PortBlock.reserve();
  private final Map<String, RaftIndex> running = new LinkedHashMap<>();
  final List<Throwable> panics = new CopyOnWriteArrayList<>();
  final IndexGroup group;

  /** Receives the steps of splits on the replicas that start from now on. */
  Partitions.Observer splits = _ -> {};

  TestGroup(Path folder, int replicas, IndexLimits config) throws IOException {
    this.folder = folder;
    this.config = config;
    this.group = new IndexGroup(UUID.randomUUID(), ports.peers(replicas));
  }

  Path folderOf(String id) {
    return folder.resolve(id);
  }

  RaftIndex start(String id) throws IOException {
    return start(id, Features.OF_THIS_BUILD);
  }

  /** Starts a replica of a build with these features. */
  RaftIndex start(String id, Features features) throws IOException {
    return open(id, new ReplicaMembership.InitialMember(group, id, PLAINTEXT), features);
  }

  RaftIndex open(String id, ReplicaMembership replicaMembership) throws IOException {
    return open(id, replicaMembership, Features.OF_THIS_BUILD);
  }

  private RaftIndex open(String id, ReplicaMembership replicaMembership, Features features)
      throws IOException {
    var index =
        RaftIndex.open(
            folderOf(id),
            replicaMembership,
            false,
            new ReplicaOptions(
                config,
                memory,
                InstantSource.system(),
                new SimpleMeterRegistry(),
                panics::add,
                features,
                splits));
    running.put(id, index);
    return index;
  }

  void startAll() throws IOException {
    for (var peer : group.peers()) {
      start(peer.id());
    }
  }

  void stop(String id) throws IOException {
    running.remove(id).close();
  }

  RaftIndex replica(String id) {
    return running.get(id);
  }

  List<RaftIndex> replicas() {
    return List.copyOf(running.values());
  }

  String leader() throws Exception {
    return await(
        "a leader",
        () ->
            running.entrySet().stream()
                .filter(entry -> entry.getValue().isLeader())
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null));
  }

  String follower() throws Exception {
    var leader = leader();
    return running.keySet().stream().filter(id -> !id.equals(leader)).findFirst().orElseThrow();
  }

  RemoteIndex connect() throws IOException {
    return connect(config);
  }

  RemoteIndex connect(Features features) throws IOException {
    return RemoteIndex.connect(
        group, PLAINTEXT, config, features, InstantSource.system(), new SimpleMeterRegistry());
  }

  RemoteIndex connect(MeterRegistry meters) throws IOException {
    return RemoteIndex.connect(group, PLAINTEXT, config, InstantSource.system(), meters);
  }

  RemoteIndex connect(IndexLimits theirs) throws IOException {
    return RemoteIndex.connect(
        group, PLAINTEXT, theirs, InstantSource.system(), new SimpleMeterRegistry());
  }

  /** Waits until all running replicas have the same state. */
  String commonHash() throws Exception {
    return await(
        "equal replicas",
        () -> {
          var hashes = replicas().stream().map(RaftIndex::stateHash).distinct().toList();
          return hashes.size() == 1 ? hashes.getFirst() : null;
        });
  }

  /** Returns the files with matching names; a running replica may delete others meanwhile. */
  static List<Path> files(Path replica, String glob) throws Exception {
    var matcher = replica.getFileSystem().getPathMatcher("glob:" + glob);
    return await(
        "all files of " + replica,
        () -> {
          try (var files = Files.walk(replica)) {
            return files.filter(file -> matcher.matches(file.getFileName())).sorted().toList();
          } catch (UncheckedIOException deleted) {
            return null;
          }
        });
  }

  /** Returns the first value within a minute. */
  public static <T> T await(String description, Callable<T> value) throws Exception {
    return await(Duration.ofMinutes(1), description, value);
  }

  /** The same for what needs several elections, which take long on a busy machine. */
  static <T> T awaitPatiently(String description, Callable<T> value) throws Exception {
    return await(Duration.ofMinutes(5), description, value);
  }

  private static <T> T await(Duration atMost, String description, Callable<T> value)
      throws Exception {
    long deadline = System.nanoTime() + atMost.toNanos();
    while (System.nanoTime() - deadline < 0) {
      var found = value.call();
      if (found != null) {
        return found;
      }
      Thread.sleep(10);
    }
    throw new AssertionError("missing after %s: %s".formatted(atMost, description));
  }

  /** Stops all at the same time, because each may take a second. */
  @Override
  public void close() throws IOException {
    var stops = new ArrayList<Callable<Void>>();
    for (var replica : running.values()) {
      stops.add(
          () -> {
            replica.close();
            return null;
          });
    }
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var stopped : threads.invokeAll(stops)) {
        stopped.get();
      }
    } catch (InterruptedException | ExecutionException failure) {
      throw new IOException(failure);
    }
    running.clear();
    memory.close();
    ports.close();
  }
}
