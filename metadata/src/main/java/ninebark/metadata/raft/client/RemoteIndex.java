package ninebark.metadata.raft.client;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Upgrade;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexMetrics;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.storagenode.background.Activity;
import org.apache.ratis.protocol.RaftPeer;

/**
 * The index for a process without a replica: batches commands into log entries and sends them to
 * the leader.
 *
 * <p>An entry without a response is sent again unchanged, and is applied once. Threads: safe for
 * any number.
 */
public final class RemoteIndex implements PartitionClient {
  private final IndexLimits config;
  private final LeaderClient client;
  private final IndexVoters voters;
  private final CommandBatcher batcher;
  private final FeatureLevelGate featureGate;
  private final FreeSpaceGuard freeSpace;
  private final QueryBatcher queryBatcher;
  private final IndexMetrics metrics;
  private final Activity activity;
  private volatile boolean closed;

  private RemoteIndex(
      IndexLimits config,
      IndexGroup group,
      LeaderClient client,
      Features features,
      InstantSource clock,
      MeterRegistry registry,
      Activity activity)
      throws IOException {
    this.activity = activity;
    this.config = config;
    this.client = client;
    this.metrics = new IndexMetrics(registry);
    this.batcher =
        new CommandBatcher(
            config, clock, System::nanoTime, UUID.randomUUID(), client::propose, metrics);
    this.voters = new IndexVoters(group, client);
    this.featureGate = new FeatureLevelGate(this, Optional.of(voters), features);
    this.freeSpace = new FreeSpaceGuard(Optional.empty(), Optional.of(voters), _ -> {}, _ -> false);
    this.queryBatcher = new QueryBatcher(client, metrics);
    metrics.gauge(
        "queue.commands", "Changes that wait for a Raft entry", this, i -> i.batcher.queued());
  }

  /**
   * Returns immediately; the first query shows whether the index can be reached.
   *
   * @param group the known replicas; one that can be reached is enough
   */
  public static RemoteIndex connect(
      IndexGroup group,
      IndexTransport transport,
      IndexLimits config,
      InstantSource clock,
      MeterRegistry registry)
      throws IOException {
    return connect(
        group, transport, config, Features.OF_THIS_BUILD, clock, registry, Activity.constant());
  }

  public static RemoteIndex connect(
      IndexGroup group,
      IndexTransport transport,
      IndexLimits config,
      Features features,
      InstantSource clock,
      MeterRegistry registry,
      Activity activity)
      throws IOException {
    var index =
        new RemoteIndex(
            config,
            group,
            LeaderClient.open(group, transport),
            features,
            clock,
            registry,
            activity);
    index.featureGate.start();
    index.freeSpace.start(index.activity());
    return index;
  }

  /**
   * Connects to another partition than the root partition.
   *
   * @param servers returns those of the index, on which the partition is searched too
   */
  public static RemoteIndex connect(
      IndexGroup group,
      Supplier<List<RaftPeer>> servers,
      IndexTransport transport,
      IndexLimits config,
      InstantSource clock)
      throws IOException {
    var client = LeaderClient.open(group, transport);
    client.setServers(servers);
    // It polls nothing: the root partition is on all servers, and knows their space and releases.
    return new RemoteIndex(
        config,
        group,
        client,
        Features.OF_THIS_BUILD,
        clock,
        new SimpleMeterRegistry(),
        Activity.constant());
  }

  /** Returns the voters of the group as they were at most half a minute ago. */
  public List<RaftPeer> peers() {
    return voters.lastSeen();
  }

  @Override
  public <R extends Reply> List<R> submitHere(List<? extends Command<R>> commands)
      throws IOException {
    for (var command : commands) {
      featureGate.require(command);
      FreeSpaceGuard.require(command, freeSpace::fullReason);
    }
    return batcher.submitAll(commands);
  }

  @Override
  public <R> R query(Query<R> query) throws IOException {
    if (closed) {
      throw new IOException("the index is closed");
    }
    var emulated = featureGate.emulate(query);
    if (emulated.isPresent()) {
      return emulated.get();
    }
    featureGate.require(query);
    long start = System.nanoTime();
    R result = LeaderRetry.until(start + config.submitTimeout().toNanos(), query, queryBatcher);
    metrics.queries(query).record(System.nanoTime() - start, TimeUnit.NANOSECONDS);
    return result;
  }

  @Override
  public Activity activity() {
    return activity;
  }

  @Override
  public Upgrade upgrade() throws IOException {
    return featureGate.state();
  }

  @Override
  public Upgrade finishUpgrade() throws IOException {
    return featureGate.finish();
  }

  @Override
  public Optional<String> fullReason() {
    return freeSpace.fullReason();
  }

  /** Completes the queued commands. */
  @Override
  public void close() throws IOException {
    if (!closed) {
      closed = true;
      featureGate.close();
      freeSpace.close();
      batcher.close();
      client.close();
    }
  }
}
