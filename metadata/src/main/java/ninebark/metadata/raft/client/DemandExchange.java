package ninebark.metadata.raft.client;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.raft.IndexPeer;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;

/**
 * Lets the gateways and index replicas of a cluster wake and become idle together. A request to one
 * member needs the others awake too: it takes the probes of a majority to replace an impaired
 * leader, and the background leader may not have a replica of the partition that has changed.
 *
 * <p>A member tells all replicas for how long it stays {@linkplain Activity awake}, and learns the
 * same from them. It does so as soon as it wakes, and needs no leader for it. Only the remaining
 * time is passed on, so members cannot keep each other awake. A gateway without a replica cannot
 * receive that message, so a replica that wakes has it {@linkplain #exchangeNow ask}.
 *
 * <p>A cluster does not become idle while a replica is silent, or before its upgrade from release
 * 0.3.0 is finished, because the members of that release expect the others to be awake.
 *
 * <p>Threads: one of its own.
 */
public final class DemandExchange implements Worker.Owner, AutoCloseable {
  /** Longer than the timeout of a message. */
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private static final Duration MIN_PAUSE = Duration.ofMillis(200);

  private final Index index;
  private final Activity activity;
  private final LeaderClient client;
  private final Supplier<List<IndexPeer>> replicas;
  private final String self;
  private final BackgroundLoop loop =
      new BackgroundLoop("demand of members", Cost.CONSTANT, INTERVAL, this::run);
  private final Runnable callGateways;
  private boolean isUpgraded;

  /** True if the others were idle in the last round, or were about to become idle. */
  private boolean wasQuiet;

  /**
   * @param replicas returns those on the list of members, whether they vote or not
   * @param self the name of this member
   * @param callGateways lets the gateways without a replica call {@link #exchangeNow}; it must not
   *     wait
   */
  public DemandExchange(
      Index index,
      LeaderClient client,
      Supplier<List<IndexPeer>> replicas,
      String self,
      Runnable callGateways) {
    this.callGateways = callGateways;
    this.index = index;
    this.client = client;
    this.replicas = replicas;
    this.self = self;
    activity = index.activity();
  }

  public void start() {
    loop.start(activity);
  }

  public void exchangeNow() {
    loop.wake();
  }

  /** Keeps a process awake as long as its peer, and returns its own remaining time. */
  public static long follow(Activity activity, long awakeMillis) {
    // A smaller difference may be the delay of the message, which must not add up.
    if (awakeMillis > activity.awakeTime().plus(INTERVAL).toMillis()) {
      activity.stayAwake(Duration.ofMillis(awakeMillis));
    }
    return activity.awakeTime().toMillis();
  }

  private Duration run() throws IOException {
    if (!isUpgraded) {
      isUpgraded = checkUpgrade();
      return INTERVAL;
    }
    var all = replicas.get();
    var others =
        all.stream().filter(one -> !one.id().equals(self)).map(IndexPeer::address).toList();
    long sentMillis = activity.awakeTime().toMillis();
    boolean isQuiet = sentMillis <= 2 * INTERVAL.toMillis();
    if (wasQuiet && !isQuiet && others.size() < all.size()) {
      callGateways.run();
    }
    wasQuiet = isQuiet;
    var answers = client.queryEach(others, new Query.ShareDemand(sentMillis));
    answers.values().forEach(millis -> follow(activity, millis));
    if (!answers.keySet().containsAll(others)) {
      activity.noteDemand();
    }
    loop.dueIn(Activity.PEER_INTERVAL);
    // New demand must reach idle members at once.
    return isQuiet ? MIN_PAUSE : INTERVAL;
  }

  /** Returns true if all replicas understand the exchange, and keeps this process awake. */
  private boolean checkUpgrade() {
    try (var _ = activity.begin()) {
      return index.query(new Query.ReadFeatureLevel()) >= Query.ShareDemand.LEVEL;
    } catch (IOException offline) {
      // The gateway reports that the index is offline.
      return false;
    }
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
