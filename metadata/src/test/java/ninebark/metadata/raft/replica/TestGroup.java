package ninebark.metadata.raft.replica;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import ninebark.metadata.fixture.LiveFolder;
import ninebark.metadata.fixture.PortBlock;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.client.RemoteIndex;
import ninebark.metadata.raft.revert.DrivePositions;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.RocksMemory;

/** Replicas of one group in this process, on loopback, each with its own folder. */
public final class TestGroup implements AutoCloseable {
  public static final IndexTransport PLAINTEXT = new IndexTransport.PlaintextOnLoopback();

  private final Path folder;
  private final IndexLimits config;
  private final RocksMemory memory = new RocksMemory(16 << 20, 16 << 20);
  private final PortBlock ports = PortBlock.reserve();
  private final Map<String, RaftIndex> running = new LinkedHashMap<>();
  public final List<Throwable> panics = new CopyOnWriteArrayList<>();
  public final IndexGroup group;

  /** Receives the steps of splits, merges and moves on the replicas that start from now on. */
  Partitions.Observer splits = _ -> {};

  /** Creates the activity of each replica or client that starts from now on. */
  Supplier<Activity> activities = Activity::constant;

  public TestGroup(Path folder, int replicas, IndexLimits config) throws IOException {
    this.folder = folder;
    this.config = config;
    this.group = new IndexGroup(UUID.randomUUID(), ports.peers(replicas));
  }

  public Path folderOf(String id) {
    return folder.resolve(id);
  }

  public RaftIndex start(String id) throws IOException {
    return start(id, Features.OF_THIS_BUILD);
  }

  /** Starts a replica of a build with these features. */
  RaftIndex start(String id, Features features) throws IOException {
    return open(id, new ReplicaMode.InitialVoter(group, id, PLAINTEXT), features, false);
  }

  public RaftIndex open(String id, ReplicaMode replicaMode) throws IOException {
    return open(id, replicaMode, Features.OF_THIS_BUILD, false);
  }

  /** Starts a joining replica, which begins its resync if its folder is marked for one. */
  public RaftIndex startJoining(String id) throws IOException {
    var joining = new ReplicaMode.JoiningVoter(group, id, PLAINTEXT);
    return open(id, joining, Features.OF_THIS_BUILD, ReplicaResync.isPending(folderOf(id)));
  }

  private RaftIndex open(String id, ReplicaMode replicaMode, Features features, boolean resync)
      throws IOException {
    var index =
        RaftIndex.open(
            folderOf(id),
            replicaMode,
            resync,
            new ReplicaOptions(
                config,
                memory,
                InstantSource.system(),
                new SimpleMeterRegistry(),
                panics::add,
                features,
                splits,
                DrivePositions.none(),
                Optional.empty(),
                activities.get()));
    running.put(id, index);
    return index;
  }

  public void startAll() throws IOException {
    for (var peer : group.peers()) {
      start(peer.id());
    }
  }

  public void stop(String id) throws IOException {
    running.remove(id).close();
  }

  /**
   * Ends replicas at once, and leaves the files that kill -9 would: they are copied when the
   * replicas can reach no other any more.
   *
   * @param onCopied lets threads go on that stand still at a step
   */
  void crash(List<String> ids, Runnable onCopied) throws IOException {
    var crashed = new LinkedHashMap<Path, RaftIndex>();
    ids.forEach(id -> crashed.put(folderOf(id), running.remove(id)));
    try {
      inParallel(
          crashed.keySet(),
          path -> {
            crashed.get(path).disconnect();
            LiveFolder.copy(path, Path.of(path + ".crashed"));
          });
    } finally {
      onCopied.run();
      crashed.values().forEach(RaftIndex::abandon);
      inParallel(crashed.values(), RaftIndex::close);
    }
    for (var path : crashed.keySet()) {
      Folders.delete(path);
      Files.move(Path.of(path + ".crashed"), path);
    }
  }

  public RaftIndex replica(String id) {
    return running.get(id);
  }

  List<RaftIndex> replicas() {
    return List.copyOf(running.values());
  }

  public String leader() throws Exception {
    return await(
        "a leader",
        () ->
            running.entrySet().stream()
                .filter(entry -> entry.getValue().isLeader())
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null));
  }

  public String follower() throws Exception {
    var leader = leader();
    return running.keySet().stream().filter(id -> !id.equals(leader)).findFirst().orElseThrow();
  }

  public RemoteIndex connect() throws IOException {
    return connect(config);
  }

  RemoteIndex connect(Features features) throws IOException {
    return RemoteIndex.connect(
        group,
        PLAINTEXT,
        config,
        features,
        InstantSource.system(),
        new SimpleMeterRegistry(),
        activities.get());
  }

  RemoteIndex connect(MeterRegistry meters) throws IOException {
    return RemoteIndex.connect(group, PLAINTEXT, config, InstantSource.system(), meters);
  }

  RemoteIndex connect(IndexLimits theirs) throws IOException {
    return RemoteIndex.connect(
        group, PLAINTEXT, theirs, InstantSource.system(), new SimpleMeterRegistry());
  }

  /** Waits until all running replicas have the same state. */
  public String commonHash() throws Exception {
    return await(
        "equal replicas",
        () -> {
          var hashes = replicas().stream().map(RaftIndex::stateHash).distinct().toList();
          return hashes.size() == 1 ? hashes.getFirst() : null;
        });
  }

  /** Returns the files with matching names; a running replica may delete others meanwhile. */
  public static List<Path> files(Path replica, String glob) throws Exception {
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
  public static <T> T awaitPatiently(String description, Callable<T> value) throws Exception {
    return await(Duration.ofMinutes(5), description, value);
  }

  private static <T> T await(Duration atMost, String description, Callable<T> value)
      throws Exception {
    return Waiting.awaitValue(atMost, () -> description, () -> Optional.ofNullable(value.call()));
  }

  /** The same for a value that is costly to find, so that attempts need an interval. */
  static <T> T await(Duration atMost, Duration interval, String description, Callable<T> value)
      throws Exception {
    return await(
        atMost,
        description,
        () -> {
          var found = value.call();
          if (found == null) {
            Pace.pause(interval);
          }
          return found;
        });
  }

  private interface Action<T> {
    void on(T each) throws IOException;
  }

  private static <T> void inParallel(Collection<T> all, Action<T> action) throws IOException {
    var tasks = new ArrayList<Callable<Void>>();
    for (var each : all) {
      tasks.add(() -> {
        action.on(each);
        return null;
      });
    }
    try (var threads = Executors.newCachedThreadPool()) {
      for (var task : threads.invokeAll(tasks)) {
        task.get();
      }
    } catch (InterruptedException | ExecutionException failure) {
      throw new IOException(failure);
    }
  }

  /** Stops all at the same time, because each may take a second. */
  @Override
  public void close() throws IOException {
    inParallel(running.values(), RaftIndex::close);
    running.clear();
    memory.close();
    ports.close();
  }
}
