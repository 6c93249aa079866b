package ninebark.metadata.raft.routing;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.PackUse;
import ninebark.metadata.Partition;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.ReferencePosition;
import ninebark.metadata.Reply;
import ninebark.metadata.SettingsEpochs;
import ninebark.metadata.Upgrade;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.metadata.message.QueryResponseFormat.Response;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.MovedException;
import ninebark.metadata.raft.RenamingException;
import ninebark.metadata.raft.client.FreeSpaceGuard;
import ninebark.metadata.raft.client.PartitionClient;
import ninebark.metadata.raft.client.RemoteIndex;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.QueryScope;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import org.apache.ratis.protocol.RaftPeer;

/**
 * The index of a cluster, in as many partitions as it has. Each request goes to the partition that
 * had its key when this process last heard of it. If that partition was split since, it names the
 * next one, and the request is sent there. No map must be current for that. If the partition was
 * merged away, its predecessor owns the key. Any client that finds an unfinished merge completes
 * it, idempotently.
 *
 * <p>For this process, a data partition is in one of four states:
 *
 * <ol>
 *   <li><b>Unknown.</b> At the start, only the root partition is known.
 *   <li><b>Known.</b> Its predecessor has named it, and {@link #learn} has connected to it.
 *   <li><b>Ended.</b> It refuses a request without naming another partition, so it was merged away.
 *       {@link #finishMerge} hands its rows to its predecessor, and the request is retried.
 *   <li><b>Forgotten.</b> It gets no new requests. Other threads may still use its connection, so
 *       only the second {@link #refresh} from now closes that.
 * </ol>
 *
 * <p>The root partition owns the settings of buckets, and the others have copies. So a change of
 * settings is acknowledged only after all partitions of the bucket have it.
 *
 * <p>Threads: safe for any number.
 */
public final class PartitionedIndex implements Index, AutoCloseable {
  /** Interval in which partitions that were merged away are forgotten, also without any request. */
  private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(1);

  /** Opens a connection to the group of a partition. */
  public interface Connector {
    PartitionClient connect(Partition partition) throws IOException;
  }

  /** This process's own replica of the root partition. */
  public interface LocalReplica extends PartitionClient {
    /** Returns the servers of the index. Does not block, because event loops call it. */
    List<RaftPeer> peers();
  }

  private final PartitionClient first;
  private final Connector connector;

  /** The other partitions by their numbers. */
  private final Map<Long, PartitionClient> byNumber = new ConcurrentHashMap<>();

  /** The other partitions by the rows of their first keys. Replaced as a whole. */
  private volatile TreeMap<byte[], PartitionClient> others = new TreeMap<>(Arrays::compareUnsigned);

  /** The same partitions, as others have named them. */
  private final Map<PartitionClient, Partition> known = new ConcurrentHashMap<>();

  /** Held while one partition absorbs another. */
  private final ReentrantLock merging = new ReentrantLock();

  private final BackgroundLoop refreshLoop =
      new BackgroundLoop("partition map", Cost.CONSTANT, REFRESH_INTERVAL, this::refresh);

  /** Newest state of each bucket that this process has seen, while there are several partitions. */
  private final Map<BucketId, Bucket> buckets = new ConcurrentHashMap<>();

  /** The same buckets. One may have been deleted since, and created again. */
  private final Map<BucketName, BucketId> ids = new ConcurrentHashMap<>();

  /** The clients that this object has opened, and closes. */
  private final List<PartitionClient> opened = new ArrayList<>();

  /** Those of partitions that were merged away. Other threads may still use them for a moment. */
  private final List<PartitionClient> unused = new ArrayList<>();

  /** Those that were unused at the last {@link #refresh}. */
  private List<PartitionClient> closing = List.of();

  private final QuotaRounds quotas = new QuotaRounds();
  private final ObjectTransfers transfers = new ObjectTransfers(this);

  private boolean isClosed;

  public PartitionedIndex(PartitionClient first, Connector connector) {
    this.first = first;
    this.connector = connector;
  }

  /**
   * Returns immediately; the first query shows whether the index can be reached.
   *
   * @param group the known replicas of the root partition
   */
  public static PartitionedIndex connect(
      IndexGroup group,
      IndexTransport transport,
      IndexLimits config,
      InstantSource clock,
      MeterRegistry registry)
      throws IOException {
    return connect(group, transport, config, clock, registry, Activity.constant());
  }

  /** Connects a server, whose workers wait on this activity while the server is idle. */
  public static PartitionedIndex connect(
      IndexGroup group,
      IndexTransport transport,
      IndexLimits config,
      InstantSource clock,
      MeterRegistry registry,
      Activity activity)
      throws IOException {
    var first =
        RemoteIndex.connect(
            group, transport, config, Features.OF_THIS_BUILD, clock, registry, activity);
    var index = start(first, connector(group, first::peers, transport, config, clock));
    index.opened.add(first);
    return index;
  }

  /** Returns an index that also forgets merged partitions without any request. */
  public static PartitionedIndex start(PartitionClient first, Connector connector) {
    var index = new PartitionedIndex(first, connector);
    index.refreshLoop.start(first.activity());
    return index;
  }

  /**
   * Returns the index for a process with a replica, which it uses for the root partition.
   *
   * @param replica is not closed
   * @param group the known replicas
   */
  public static PartitionedIndex beside(
      LocalReplica replica,
      IndexGroup group,
      IndexTransport transport,
      IndexLimits config,
      InstantSource clock) {
    return start(replica, connector(group, replica::peers, transport, config, clock));
  }

  /**
   * @param servers returns the current replicas of the root partition
   */
  public static Connector connector(
      IndexGroup configured,
      Supplier<List<RaftPeer>> servers,
      IndexTransport transport,
      IndexLimits config,
      InstantSource clock) {
    return partition ->
        RemoteIndex.connect(configured.around(partition), servers, transport, config, clock);
  }

  private PartitionClient partitionOf(byte[] key) {
    var found = others.floorEntry(key);
    return found == null ? first : found.getValue();
  }

  private PartitionClient partitionOf(Command<?> command) {
    return switch (command) {
      case Command.Keyspace<?> each -> partitionOf(RowKeys.object(each.bucket(), each.key()));
      case Command.Requested(var _, var _, var inner) -> partitionOf(inner);
      case Command.MoveBodies move -> byNumber.getOrDefault(move.partition(), first);
      case Command.MoveStripes move -> byNumber.getOrDefault(move.partition(), first);
      case Command.SaveReceived save -> byNumber.getOrDefault(save.partition(), first);
      case Command.Transferred(var _, var _, var inner) -> partitionOf(inner);
      case Command.SplitPartition split ->
          partitionOf(RowKeys.object(split.from().bucket(), split.from().key()));
      case Command.PlacePartition(var placed, var _) ->
          partitionOf(RowKeys.object(placed.from().bucket(), placed.from().key()));
      case Command.Root<?> _ -> first;
      case Command.InPartition _ ->
          throw new IllegalArgumentException("already addressed to a partition: " + command);
    };
  }

  /** Returns a partition that another partition named, and remembers it. */
  private synchronized PartitionClient learn(Optional<Partition> next) throws IOException {
    if (isClosed) {
      throw new IOException("the index is closed");
    }
    if (next.isEmpty()) {
      throw new IOException("the request concerns keys of two partitions of the index");
    }
    var from = next.get().from();
    var key = RowKeys.object(from.bucket(), from.key());
    var same = others.get(key);
    if (same != null && known.get(same).group().equals(next.get().group())) {
      return same;
    }
    if (same != null) {
      forget(same);
    }
    var more = new TreeMap<>(others);
    var connected = connector.connect(next.get());
    opened.add(connected);
    known.put(connected, next.get());
    byNumber.put(next.get().number(), connected);
    more.put(key, connected);
    others = more;
    return connected;
  }

  /** Forgets a partition that was merged away. */
  private synchronized void forget(PartitionClient ended) {
    var left = new TreeMap<>(others);
    left.values().removeIf(ended::equals);
    others = left;
    byNumber.values().removeIf(ended::equals);
    known.remove(ended);
    if (opened.remove(ended)) {
      unused.add(ended);
    }
  }

  /** Queries a partition, unless it was merged away. */
  private static <R> R read(PartitionClient partition, Query<R> query) throws IOException {
    try {
      return partition.query(query);
    } catch (MovedException moved) {
      if (moved.next().isEmpty()) {
        throw new MergedAwayException(partition);
      }
      throw moved;
    }
  }

  private static Optional<Partition> readNext(PartitionClient partition) throws IOException {
    return read(partition, new Query.ReadPartitionBounds()).next();
  }

  private interface Work<T> {
    T run() throws IOException;
  }

  /** Retries work if a partition was merged away meanwhile. */
  private <T> T retried(Work<T> work) throws IOException {
    while (true) {
      try {
        return work.run();
      } catch (MergedAwayException ended) {
        finishMerge(ended.partition());
      }
    }
  }

  /** Merges a partition into its predecessor. */
  private Reply.EndPartition merge(Command.EndPartition end) throws IOException {
    for (var before = first; ; ) {
      var next = readNext(before);
      if (next.isEmpty()) {
        // A retried command does not find it any more.
        return new Reply.EndPartition.Ended();
      }
      var partition = learn(next);
      if (next.get().group().equals(end.group())) {
        // Otherwise its keys would have no owner until then.
        if (!read(before, new Query.MeasurePartition()).isTrimmed()) {
          return new Reply.EndPartition.Refused("the last split is not finished yet");
        }
        var reply = partition.submitHere(List.of(end)).getFirst();
        if (reply instanceof Reply.EndPartition.Ended) {
          finishMerge(partition);
        }
        return reply;
      }
      before = partition;
    }
  }

  /**
   * Lets the predecessor absorb a partition that was merged away. It is idempotent. Any process can
   * do this, also after the one that began it has ended.
   */
  private void finishMerge(PartitionClient ended) throws IOException {
    merging.lock();
    try {
      while (known.containsKey(ended)) {
        var partition = known.get(ended);
        var before = retried(() -> before(partition, nearest(partition)));
        if (before.isEmpty() || take(before.get(), ended, partition)) {
          forget(ended);
        }
      }
    } finally {
      merging.unlock();
    }
  }

  /** Returns false if the predecessor has changed. */
  private static boolean take(PartitionClient before, PartitionClient ended, Partition partition)
      throws IOException {
    var rows = ended.query(new Query.ReadEndedPartition());
    if (rows.isEmpty()) {
      throw new IOException(
          "partition %d of the index refuses its own keys, although it was not merged"
              .formatted(partition.number()));
    }
    var take = new Command.TakePartition(partition.group(), rows.get());
    Reply reply = before.submitHere(List.of(take)).getFirst();
    if (reply instanceof Reply.TakePartition(boolean isTrimmed) && !isTrimmed) {
      throw new IOException(
          "partition %d of the index cannot be merged before the last split is finished"
              .formatted(partition.number()));
    }
    return reply instanceof Reply.TakePartition;
  }

  /** Returns the nearest known partition before this partition. */
  private PartitionClient nearest(Partition partition) {
    var from = partition.from();
    var found = others.lowerEntry(RowKeys.object(from.bucket(), from.key()));
    return found == null ? first : found.getValue();
  }

  /**
   * Returns the predecessor of a partition; empty if it has none.
   *
   * @param start any partition before it
   */
  private Optional<PartitionClient> before(Partition partition, PartitionClient start)
      throws IOException {
    var from = partition.from();
    for (var before = start; ; ) {
      var next = readNext(before);
      if (next.isEmpty() || next.get().from().compareTo(from) > 0) {
        return Optional.empty();
      }
      if (next.get().group().equals(partition.group())) {
        return Optional.of(before);
      }
      before = learn(next);
    }
  }

  /**
   * Forgets partitions that were merged away, and closes the connections to those forgotten long
   * ago.
   */
  Duration refresh() throws IOException {
    List<PartitionClient> longUnused;
    synchronized (this) {
      longUnused = closing;
      closing = List.copyOf(unused);
      unused.clear();
    }
    for (var each : longUnused) {
      each.close();
    }
    for (var each : List.copyOf(known.entrySet())) {
      try {
        var _ = readNext(each.getKey());
      } catch (MergedAwayException ended) {
        finishMerge(ended.partition());
      } catch (IOException unreachable) {
        // Its replicas may be gone, if this process was paused for long.
        if (retried(() -> before(each.getValue(), first)).isEmpty()) {
          forget(each.getKey());
        }
      }
    }
    return known.isEmpty() ? REFRESH_INTERVAL : refreshLoop.dueIn(REFRESH_INTERVAL);
  }

  @Override
  public <R extends Reply> R submit(Command<R> command) throws IOException {
    return submitAll(List.of(command)).getFirst();
  }

  @Override
  public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands)
      throws IOException {
    if (commands.size() == 1 && commands.getFirst().has(Command.Trait.FOR_ALL_PARTITIONS)) {
      return retried(() -> submitToAll(commands));
    }
    if (commands.size() == 1 && commands.getFirst() instanceof Command.EndPartition end) {
      return List.of(typed(retried(() -> merge(end))));
    }
    if (!others.isEmpty()
        && !commands.isEmpty()
        && commands.stream()
            .allMatch(
                command -> command instanceof Command.SaveReceived save && save.partition() == 0)) {
      return saveReceivedInRoot(commands);
    }
    var replies = submitToOwners(commands);
    for (var command : commands) {
      var changed = changedBucket(command);
      if (changed.isPresent()) {
        updateCopies(changed.get());
      }
    }
    return replies;
  }

  /** If a watch ends by such a command, the settings of its bucket change. */
  private <R extends Reply> List<R> saveReceivedInRoot(List<? extends Command<R>> commands)
      throws IOException {
    var before = new LinkedHashMap<BucketId, Optional<Bucket>>();
    for (Command<?> command : commands) {
      var bucket = ((Command.SaveReceived) command).bucket();
      before.put(bucket, current(bucket));
    }
    var replies = first.submitHere(commands);
    for (var bucket : before.entrySet()) {
      if (!current(bucket.getKey()).equals(bucket.getValue())) {
        updateCopies(bucket.getKey());
      }
    }
    return replies;
  }

  /** Returns the bucket of which a command changes the settings. */
  private static Optional<BucketId> changedBucket(Command<?> command) {
    if (!(command instanceof Command.Settings<?> settings)) {
      return Optional.empty();
    }
    return switch (settings) {
      case Command.ChangeSetting change -> Optional.of(change.bucket());
      case Command.CopySetting(var _, var change) -> Optional.of(change.bucket());
      case Command.SetVersioning set -> Optional.of(set.bucket());
      case Command.ReplaceDocument replace -> Optional.of(replace.bucket());
      case Command.FinishMigration finish -> Optional.of(finish.bucket());
      case Command.SetReplication set -> Optional.of(set.bucket());
      case Command.WatchChanges watch -> Optional.of(watch.bucket());
      case Command.CreateBucket _,
          Command.DeleteBucket _,
          Command.DeleteClosedBucket _,
          Command.SaveReceived _,
          Command.ChangeIdentities _ ->
          Optional.empty();
    };
  }

  /**
   * Sends the settings of a bucket to all its partitions. Only then a change is acknowledged,
   * because a background worker may still follow an old rule, and no request of a client brings the
   * new settings there.
   */
  private void updateCopies(BucketId id) throws IOException {
    if (!isBehind(readNext(first), id)) {
      sendToPartitions(copyOf(id, current(id)));
      var _ = confirmCopies(id);
    }
  }

  /**
   * Must follow each copy of a bucket that was sent. A partition does not remember deleted buckets,
   * so a copy that was overtaken by the deletion would let it accept objects that nobody can read.
   *
   * @return false if the bucket does not exist any more, whose copies are then removed
   */
  boolean confirmCopies(BucketId id) throws IOException {
    if (current(id).isPresent()) {
      return true;
    }
    sendToPartitions(copyOf(id, Optional.empty()));
    return false;
  }

  /**
   * Sends the state of a bucket to all partitions that may have, or have had, its keys. The next
   * one is read afterwards: one that was split from it before lacks the new state.
   */
  private void sendToPartitions(Command.CopyBucket copy) throws IOException {
    var _ =
        retried(() -> {
          for (var next = readNext(first); !isBehind(next, copy.bucket()); ) {
            var partition = learn(next);
            submitTo(partition, copy);
            next = readNext(partition);
          }
          return copy;
        });
  }

  private static void submitTo(PartitionClient partition, Command<?> command) throws IOException {
    Reply reply = partition.submitHere(List.of(command)).getFirst();
    if (reply instanceof Reply.Moved(var next) && next.isEmpty()) {
      throw new MergedAwayException(partition);
    }
  }

  /** Returns a command that updates the copy of a bucket, with the consumers of its changes. */
  Command.CopyBucket copyOf(BucketId id, Optional<Bucket> current) throws IOException {
    var feeds = current.isEmpty() ? List.<ChangeFeed>of() : ask(first, new Query.FindFeeds(id));
    return new Command.CopyBucket(id, current, feeds.stream().findFirst());
  }

  private <R extends Reply> List<R> submitToOwners(List<? extends Command<R>> commands)
      throws IOException {
    if (others.isEmpty()) {
      var replies = first.submitHere(commands);
      if (!needsOthers(replies)) {
        return replies;
      }
      var pending = new Pending<>(commands, replies);
      pending.accept(first, range(commands.size()), replies);
      return pending.finish();
    }
    var pending = new Pending<R>(commands, List.of());
    for (int at = 0; at < commands.size(); at++) {
      FreeSpaceGuard.require(commands.get(at), first::fullReason);
      var partition = partitionOf(commands.get(at));
      // The log of another partition cannot show whether settings are current.
      if (!partition.equals(first)
          && commands.get(at) instanceof Command.Requested(var requester, var remembered, var inner)
          && remembered.isPresent()) {
        if (!areCurrent(remembered.get(), inner)) {
          pending.refuseSettings(at);
          continue;
        }
        pending.replace(at, new Command.Requested(requester, Optional.empty(), inner));
      }
      pending.send(at, partition);
    }
    return pending.finish();
  }

  /** Returns true if the settings with which a request was authorized are still the newest. */
  private boolean areCurrent(SettingsEpochs remembered, Command.Keyspace<?> command)
      throws IOException {
    var known = Optional.ofNullable(buckets.get(command.bucket()));
    if (known.isEmpty()) {
      return false;
    }
    var object = new Query.RequestedObject(command.key(), Query.ObjectPart.NOTHING);
    var current =
        accessState(
            new Query.ReadAccessState(Optional.of(known.get().name()), Optional.of(object)));
    return current.identityEpoch() == remembered.identities()
        && current
            .bucket()
            .filter(bucket -> bucket.id().equals(command.bucket()))
            .filter(bucket -> bucket.epoch() == remembered.bucket())
            .isPresent();
  }

  /**
   * Submits commands to one partition after the other, in the order of their keys. One that is
   * split meanwhile has applied the commands already, and gives their effects to the new partition.
   */
  private <R extends Reply> List<R> submitToAll(List<? extends Command<R>> commands)
      throws IOException {
    var replies = first.submitHere(commands);
    for (var next = nextOf(first); next.isPresent(); next = nextOf(next.get())) {
      submitTo(next.get(), commands.getFirst());
    }
    return replies;
  }

  private Optional<PartitionClient> nextOf(PartitionClient partition) throws IOException {
    Optional<Partition> next;
    try {
      next = readNext(partition);
    } catch (MergedAwayException | InterruptedIOException e) {
      throw e;
    } catch (IOException e) {
      var named = known.get(partition);
      throw named == null ? e : new PartitionDownException(named, e);
    }
    return next.isEmpty() ? Optional.empty() : Optional.of(learn(next));
  }

  @Override
  public List<Index> partitions() throws IOException {
    return allPartitions().stream().<Index>map(OnePartition::new).toList();
  }

  @Override
  public void finishTransfers(long beforeMillis) throws IOException {
    for (var each : query(new Query.ListTransfers(beforeMillis))) {
      transfers.finish(each);
    }
  }

  /** The rows of one partition. */
  private record OnePartition(PartitionClient index) implements ForwardingIndex {
    @Override
    public <R> R query(Query<R> query) throws IOException {
      return switch (QueryScope.of(query)) {
        case QueryScope.All _, QueryScope.Chosen _ -> ask(index, query);
        case QueryScope.Root _, QueryScope.At _, QueryScope.Range _ -> index.query(query);
      };
    }
  }

  @Override
  public Activity activity() {
    return first.activity();
  }

  @Override
  public Upgrade upgrade() throws IOException {
    return first.upgrade();
  }

  @Override
  public Upgrade finishUpgrade() throws IOException {
    // Only the root partition is on all servers.
    var state = first.upgrade();
    if (state.obstacle().isPresent()) {
      return state;
    }
    for (var partition : allPartitions()) {
      if (!partition.equals(first)) {
        var _ = partition.finishUpgrade();
      }
    }
    return first.finishUpgrade();
  }

  @Override
  public Optional<String> fullReason() {
    return first.fullReason();
  }

  private static List<Integer> range(int count) {
    var numbers = new ArrayList<Integer>(count);
    for (int at = 0; at < count; at++) {
      numbers.add(at);
    }
    return numbers;
  }

  private static boolean needsOthers(List<? extends Reply> replies) {
    for (Reply reply : replies) {
      if (reply instanceof Reply.Moved
          || reply instanceof Reply.OutdatedBucket
          || reply instanceof Reply.ShareExceeded
          || reply instanceof Reply.RenameElsewhere
          || reply instanceof Reply.TransferPending) {
        return true;
      }
    }
    return false;
  }

  /** The reply has the type that the command declares. */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  private static <R extends Reply> R typed(Reply reply) {
    return (R) reply;
  }

  /** Commands of several partitions, and their replies so far. */
  private final class Pending<R extends Reply> {
    private final List<Command<R>> commands;
    private final List<R> replies;
    private final LinkedHashMap<PartitionClient, List<Integer>> unsent = new LinkedHashMap<>();

    /** Attempts to get a larger share of a quota, by command. */
    private final Map<Integer, Integer> dealt = new HashMap<>();

    /** The grants of shares that preceded the last request. */
    private long knownGrants = quotas.grantCount();

    /** Commands for a bucket that does not exist. The partition says so in their own reply. */
    private final Set<Integer> withoutBucket = new HashSet<>();

    Pending(List<? extends Command<R>> commands, List<R> first) {
      this.commands = new ArrayList<>(commands);
      this.replies = new ArrayList<>(first);
      while (replies.size() < commands.size()) {
        replies.add(null);
      }
    }

    @SuppressWarnings("unchecked") // The reply is that of the command which it replaces.
    void replace(int number, Command<?> command) {
      commands.set(number, (Command<R>) command);
    }

    /** Replies as the root partition would. */
    void refuseSettings(int number) {
      replies.set(number, typed(new Reply.SettingsChanged()));
    }

    void send(int number, PartitionClient to) {
      unsent.computeIfAbsent(to, _ -> new ArrayList<>()).add(number);
    }

    void accept(PartitionClient from, List<Integer> numbers, List<R> received) throws IOException {
      for (int i = 0; i < numbers.size(); i++) {
        int number = numbers.get(i);
        if (!(received.get(i) instanceof Reply.Unfinished reply)) {
          replies.set(number, received.get(i));
          continue;
        }
        switch (reply) {
          case Reply.Moved(var next) when next.isEmpty() && !from.equals(first) -> {
            finishMerge(from);
            send(number, partitionOf(commands.get(number)));
          }
          case Reply.Moved(var next) -> {
            var partition = learn(next);
            if (commands.get(number) instanceof Command.DeleteBucket(var bucket)) {
              replies.set(number, typed(deleteBucket(bucket)));
            } else {
              send(number, partition);
            }
          }
          case Reply.OutdatedBucket(var bucket) -> {
            if (!updateCopy(from, bucket)) {
              withoutBucket.add(number);
            }
            send(number, from);
          }
          case Reply.RenameElsewhere _ -> replies.set(number, typed(rename(commands.get(number))));
          case Reply.TransferPending(var transfer) -> {
            transfers.finish(transfer);
            send(number, from);
          }
          case Reply.ShareExceeded refused -> {
            var excess =
                quotas.deal(
                    PartitionedIndex.this,
                    from,
                    refused,
                    knownGrants,
                    () -> dealt.merge(number, 1, Integer::sum));
            if (excess.isPresent()) {
              replies.set(number, typed(new Reply.QuotaExceeded(excess.get())));
            } else {
              send(number, from);
            }
          }
        }
      }
    }

    /** Adds the epoch of the bucket for a partition with a copy of it. */
    @SuppressWarnings("unchecked") // The reply is that of the inner command.
    private Command<R> addressed(int number, PartitionClient to) throws IOException {
      var command = commands.get(number);
      if (command instanceof Command.SplitPartition split && !to.equals(first)) {
        // The partition may name the next one, which needs no other number.
        if (split.number() == 0) {
          replace(number, numbered(split));
        }
        return commands.get(number);
      }
      if (to.equals(first)
          || withoutBucket.contains(number)
          || command instanceof Command.Root<?>) {
        return command;
      }
      long epoch = Math.max(epochOf(bucketOf(command)), expectedEpoch(command));
      return (Command<R>)
          (Command<?>) new Command.InPartition(epoch, CommandFormat.encode(command));
    }

    List<R> finish() throws IOException {
      for (var served = first; !unsent.isEmpty(); ) {
        // One partition is served to the end. Another partition would take its new share of a quota
        // away.
        served = unsent.containsKey(served) ? served : unsent.firstEntry().getKey();
        var numbers = unsent.remove(served);
        var sent = new ArrayList<Command<R>>(numbers.size());
        for (int number : numbers) {
          sent.add(addressed(number, served));
        }
        knownGrants = quotas.grantCount();
        accept(served, numbers, served.submitHere(sent));
      }
      return replies;
    }
  }

  private Command.SplitPartition numbered(Command.SplitPartition split) throws IOException {
    var assigned = first.submitHere(List.of(new Command.AssignPartitionNumber())).getFirst();
    return new Command.SplitPartition(
        split.from(), split.group(), split.replicas(), assigned.number());
  }

  private Reply rename(Command<?> command) throws IOException {
    return command instanceof Command.Requested(var requester, var _, var inner)
        ? transfers.rename((Command.RenameObject) inner, requester)
        : transfers.rename((Command.RenameObject) command, Optional.empty());
  }

  /** Returns the epoch of the rules that a worker follows; it may have read them elsewhere. */
  private static long expectedEpoch(Command<?> command) {
    return switch (command) {
      case Command.Expire expire -> expire.bucketEpoch();
      case Command.Transition transition -> transition.bucketEpoch();
      case Command.Requested(var _, var _, var inner) -> expectedEpoch(inner);
      case Command.Keyspace<?> _, Command.Root<?> _, Command.InPartition _, Command.Transferred _ ->
          0;
    };
  }

  private static BucketId bucketOf(Command<?> command) {
    return switch (command) {
      case Command.Keyspace<?> each -> each.bucket();
      case Command.Requested(var _, var _, var inner) -> inner.bucket();
      case Command.Transferred(var _, var _, var inner) -> inner.bucket();
      case Command.Root<?> _, Command.InPartition _ ->
          throw new IllegalArgumentException("concerns no bucket: " + command);
    };
  }

  /** Returns the epoch of a bucket that this process knows; the highest if it does not exist. */
  private long epochOf(BucketId bucket) throws IOException {
    var known = Optional.ofNullable(buckets.get(bucket));
    return (known.isEmpty() ? current(bucket) : known).map(Bucket::epoch).orElse(Long.MAX_VALUE);
  }

  Optional<Bucket> current(BucketId id) throws IOException {
    var found = AllBuckets.find(first, id);
    found.ifPresent(this::remember);
    return found;
  }

  private void remember(Bucket bucket) {
    var _ =
        buckets.merge(
            bucket.id(), bucket, (old, found) -> found.epoch() > old.epoch() ? found : old);
    ids.put(bucket.name(), bucket.id());
  }

  /**
   * Sends the current settings of a bucket to a partition. They reach each partition with the first
   * request that needs them. If the bucket is being deleted, the request cancels that.
   *
   * @return false if the bucket does not exist
   */
  private boolean updateCopy(PartitionClient partition, BucketId id) throws IOException {
    var bucket = current(id);
    if (bucket.filter(Bucket::isClosing).isPresent()) {
      var _ = first.submitHere(List.of(new Command.DeleteDocument(id, DocumentName.CLOSING)));
      bucket = current(id);
    }
    if (partition.equals(first)) {
      return bucket.isPresent();
    }
    var _ = partition.submitHere(List.of(copyOf(id, bucket)));
    return bucket.isPresent() && confirmCopies(id);
  }

  /**
   * Deletes a bucket from all partitions. First no partition accepts objects any more; then, if all
   * are empty, the bucket is removed. Any request for its objects cancels that, also after a crash.
   */
  private Reply.DeleteBucket deleteBucket(BucketId id) throws IOException {
    var close = new Command.PutDocument(id, DocumentName.CLOSING, "");
    if (!(first.submitHere(List.of(close)).getFirst()
        instanceof Reply.ChangeBucket.Changed(var closing))) {
      return new Reply.DeleteBucket.NoSuchBucket();
    }
    var copy = copyOf(id, Optional.of(closing));
    sendToPartitions(copy);
    var found = query(new Query.ListVersions(id, "", "", Optional.empty(), 1));
    if (!found.entries().isEmpty()) {
      var _ = first.submitHere(List.of(new Command.DeleteDocument(id, DocumentName.CLOSING)));
      return new Reply.DeleteBucket.NotEmpty();
    }
    var delete = new Command.DeleteClosedBucket(id, closing.epoch());
    var reply = first.submitHere(List.of(delete)).getFirst();
    if (reply instanceof Reply.DeleteBucket.Deleted) {
      var deleted = copyOf(id, Optional.empty());
      sendToPartitions(deleted);
    }
    return reply;
  }

  /** Returns all partitions, the root partition first. */
  List<PartitionClient> allPartitions() throws IOException {
    return retried(() -> {
      var found = new ArrayList<PartitionClient>();
      for (var next = Optional.of(first); next.isPresent(); next = nextOf(next.get())) {
        found.add(next.get());
      }
      return found;
    });
  }

  /** Returns the partitions except the first that may have, or have had, keys of a bucket. */
  List<PartitionClient> partitionsOf(BucketId bucket) throws IOException {
    return retried(() -> findPartitionsOf(bucket));
  }

  private List<PartitionClient> findPartitionsOf(BucketId bucket) throws IOException {
    var found = new ArrayList<PartitionClient>();
    for (var partition = first; ; ) {
      var next = readNext(partition);
      if (isBehind(next, bucket)) {
        return found;
      }
      partition = learn(next);
      found.add(partition);
    }
  }

  @Override
  public <R> R query(Query<R> query) throws IOException {
    return FullPages.read(query, this::queryOwner);
  }

  private <R> R queryOwner(Query<R> query) throws IOException {
    return retried(() -> queryOnce(query));
  }

  private <R> R queryOnce(Query<R> query) throws IOException {
    if (others.isEmpty()) {
      try {
        return first.query(query);
      } catch (MovedException moved) {
        var _ = learn(moved.next());
      } catch (RenamingException _) {
        // It is asked again below, where renames are finished.
      }
    }
    return switch (QueryScope.of(query)) {
      case QueryScope.Root _ -> queryRoot(query);
      case QueryScope.At(var key) -> follow(partitionOf(key), query);
      case QueryScope.Range(var from, var _) -> follow(partitionOf(from), query);
      case QueryScope.All _ -> queryAll(query);
      case QueryScope.Chosen _ ->
          throw new IllegalArgumentException(query + ": expected by one of Index.partitions()");
    };
  }

  private <R> R follow(PartitionClient start, Query<R> query) throws IOException {
    for (var partition = start; ; ) {
      try {
        return readAfterRenames(partition, query);
      } catch (MovedException moved) {
        partition = learn(moved.next());
      }
    }
  }

  /**
   * Queries a partition, but shows no object that had its new name before this call. A client could
   * take the rename for failed, and delete the new name.
   */
  private <R> R readAfterRenames(PartitionClient partition, Query<R> query) throws IOException {
    try {
      return read(partition, query);
    } catch (RenamingException renaming) {
      for (var each : renaming.transfers()) {
        transfers.finishIfCompleted(each);
      }
      return ask(partition, query);
    }
  }

  /** The result has the type that the query declares. */
  @SuppressWarnings("unchecked")
  private <R> R queryRoot(Query<R> query) throws IOException {
    if (query instanceof Query.ReadAccessState access) {
      return (R) accessState(access);
    }
    var result = first.query(query);
    if (query instanceof Query.FindBucket && result instanceof Optional<?> found) {
      found.map(Bucket.class::cast).ifPresent(this::remember);
    }
    return result;
  }

  /**
   * Asks the partition of the key that the request concerns. It knows the current settings, too,
   * except for the moment after a change. Requests without a key change settings, which only the
   * root partition can do; they need no other one.
   */
  private Query.AccessState accessState(Query.ReadAccessState access) throws IOException {
    Query.AccessState state;
    try {
      state = partitionOf(access).query(access);
    } catch (MovedException | RenamingException _) {
      state = access.withObject(first.query(access.withoutObject()), this::query);
    }
    state.bucket().ifPresent(this::remember);
    return state;
  }

  private PartitionClient partitionOf(Query.ReadAccessState access) {
    return access
        .bucket()
        .map(ids::get)
        .flatMap(id -> access.object().map(object -> RowKeys.object(id, object.key())))
        .map(this::partitionOf)
        .orElse(first);
  }

  /** Returns what one partition contributes to the result of a query to all. */
  private static <R> R ask(PartitionClient partition, Query<R> query) throws IOException {
    return resultOf(query, read(partition, new Query.OfPartition(QueryFormat.encode(query))));
  }

  private static <R> R resultOf(Query<R> query, Query.Share share) throws IOException {
    return switch (QueryResponseFormat.decode(query, share.response())) {
      case Response.Success<R>(var result) -> result;
      case Response.Failure<R>(var reason) -> throw new IOException(reason);
      case Response.Moved<R>(var next) -> throw new MovedException(next);
      case Response.Renaming<R>(var transfers) -> throw new RenamingException(transfers);
    };
  }

  /** Returns the results of all partitions, in the order of their keys. */
  private <R> List<R> askAll(Query<R> query) throws IOException {
    var results = new ArrayList<R>();
    var ofPartition = new Query.OfPartition(QueryFormat.encode(query));
    for (var partition = first; ; ) {
      var share = read(partition, ofPartition);
      results.add(resultOf(query, share));
      if (share.next().isEmpty()) {
        return results;
      }
      partition = learn(share.next());
    }
  }

  /** The result has the type that the query declares. */
  @SuppressWarnings("unchecked")
  private <R> R queryAll(Query<R> query) throws IOException {
    return (R)
        switch (query) {
          case Query.CountObjects count -> sum(askAll(count));
          case Query.MeasureUse measure -> sum(askAll(measure));
          case Query.CountGarbage count -> sum(askAll(count));
          case Query.ReadLowestGcWatermark read -> Collections.min(askAll(read));
          case Query.CountUntrimmedPartitions count -> askAll(count).stream().reduce(0L, Long::sum);
          case Query.MeasureAccount measure ->
              askAll(measure).stream()
                  .reduce((all, one) -> all.plus(one.use().objects(), one.use().bytes()))
                  .orElseThrow();
          case Query.CheckQuota check -> checkQuota(check);
          case Query.FindKnownStripes find -> union(askAll(find));
          case Query.ListTransfers list -> union(askAll(list));
          case Query.FindStripesCreatedSince find -> union(askAll(find));
          case Query.FindSharedStripes find -> union(askAll(find));
          case Query.ListPacks list -> packs(list);
          case Query.ReadLedgerStatus read ->
              askAll(read).stream().reduce(Ledger.Status::plus).orElseThrow();
          case Query.ReadLeftovers read ->
              askAll(read).stream()
                  .reduce((sum, one) -> sum.flatMap(known -> one.map(known::plus)))
                  .orElseThrow();
          case Query.ReadLedgerTotals read -> totals(askAll(read));
          case Query.ListStripes list -> stripes(list);
          case Query.FindReferences find -> union(askAll(find));
          case Query.ListReferences list -> references(list);
          case Query.ListTieredBuckets list -> tieredBuckets(list);
          case Query.FindFeeds find -> feeds(find);
          case Query.ListChanges list -> ask(numbered(list.partition()), list);
          case Query.MeasureHeader _,
              Query.ListGarbage _,
              Query.FindPacks _,
              Query.ListQueuedPacks _,
              Query.ListDueVersions _,
              Query.ListFeeds _,
              Query.OfRoot<?> _,
              Query.OfReplica<?> _,
              Query.OfKey<?> _,
              Query.OfRange<?> _ ->
              throw new IllegalArgumentException(query + ": expected for all partitions");
        };
  }

  private List<PackUse> packs(Query.ListPacks list) throws IOException {
    return merged(
        () -> new MergedPage<>(list.after(), list.limit(), PackUse::id, PackUse::plus),
        Query.ListPacks::new);
  }

  /** Returns a page of a listing of all partitions. It begins again if they change meanwhile. */
  private <K extends Comparable<K>, T> List<T> merged(
      Supplier<MergedPage<K, T>> pages, BiFunction<Optional<K>, Integer, Query<List<T>>> listing)
      throws IOException {
    while (true) {
      var page = pages.get();
      // Each partition names one successor, unless it is split or merged between two requests.
      var successors = new ArrayList<Set<Optional<Partition>>>();
      for (var next = Optional.of(first); next.isPresent(); ) {
        var partition = next.get();
        var named = new HashSet<Optional<Partition>>();
        successors.add(named);
        page.add(
            (after, limit) -> {
              var query = listing.apply(after, limit);
              var share = read(partition, new Query.OfPartition(QueryFormat.encode(query)));
              named.add(share.next());
              return resultOf(query, share);
            },
            others.size() + 1);
        var successor = named.iterator().next();
        next = successor.isEmpty() ? Optional.empty() : Optional.of(learn(successor));
      }
      var entries = page.finish();
      if (successors.stream().allMatch(named -> named.size() == 1)) {
        return entries;
      }
    }
  }

  private static Ledger.Totals totals(List<Ledger.Totals> parts) {
    return new Ledger.Totals(
        parts.stream().flatMap(part -> part.groups().stream()).toList(),
        parts.stream().flatMap(part -> part.classes().stream()).toList());
  }

  private List<Ledger.Stripe> stripes(Query.ListStripes list) throws IOException {
    return merged(
        () ->
            new MergedPage<>(
                list.after(), list.limit(), Ledger.Stripe::position, Ledger.Stripe::plus),
        Query.ListStripes::new);
  }

  private List<ChangeFeed> feeds(Query.FindFeeds find) throws IOException {
    var found = new ArrayList<ChangeFeed>();
    var partition = partitionOf(RowKeys.bucketPrefix(find.bucket()));
    if (!partition.equals(first)) {
      found.addAll(ask(first, find));
    }
    while (true) {
      var feed = ask(partition, find);
      feed.stream()
          .filter(each -> each.partition() == 0 || each.bounds().has(find.bucket()))
          .forEach(found::add);
      // The one that was next when the feed was read. So its changes up to then are all here.
      var next =
          (feed.isEmpty()
                  ? read(partition, new Query.ReadPartitionBounds())
                  : feed.getFirst().bounds())
              .next();
      if (isBehind(next, find.bucket())) {
        return found;
      }
      partition = learn(next);
    }
  }

  /** Returns true if there is no next partition, or it has only keys of later buckets. */
  private static boolean isBehind(Optional<Partition> next, BucketId bucket) {
    return next.isEmpty() || next.get().from().bucket().value() > bucket.value();
  }

  /** Returns a page of one partition. At its end, the next page begins with the next one. */
  private Query.ReferencePage references(Query.ListReferences list) throws IOException {
    var partition = numbered(list.from().partition());
    var page = ask(partition, list);
    return page.resumeFrom().isPresent()
        ? page
        : new Query.ReferencePage(
            page.references(),
            readNext(partition)
                .map(next -> new ReferencePosition(next.number(), Optional.empty())));
  }

  /** Returns a partition by its number; the root partition if it does not exist any more. */
  private PartitionClient numbered(long number) throws IOException {
    for (var next = Optional.of(first);
        number != 0 && !byNumber.containsKey(number) && next.isPresent();
        next = nextOf(next.get())) {}
    return byNumber.getOrDefault(number, first);
  }

  /** Returns buckets in their current state, of which the partitions have copies. */
  private List<Bucket> tieredBuckets(Query.ListTieredBuckets list) throws IOException {
    var ids = new TreeSet<Long>();
    askAll(list).forEach(some -> some.forEach(bucket -> ids.add(bucket.id().value())));
    var found = new ArrayList<Bucket>();
    for (long id : ids) {
      if (found.size() < list.limit()) {
        current(new BucketId(id)).ifPresent(found::add);
      }
    }
    return found;
  }

  /** If the share of one partition has no room, the sum of all decides. */
  private Optional<Quota.Excess> checkQuota(Query.CheckQuota check) throws IOException {
    var found = ask(partitionOf(RowKeys.object(check.bucket(), check.key())), check);
    var bucket = found.isEmpty() ? Optional.<Bucket>empty() : current(check.bucket());
    if (bucket.isEmpty()) {
      return Optional.empty();
    }
    var excess = found.get();
    var before =
        switch (excess.scope()) {
          case BUCKET -> query(new Query.MeasureUse(check.bucket()));
          case ACCOUNT -> query(new Query.MeasureAccount(bucket.get().owner())).use();
        };
    var more = excess.after().minus(excess.before());
    return excess.quota().excess(excess.scope(), before, before.plus(more));
  }

  private static Query.Count sum(List<Query.Count> counts) {
    return counts.stream().reduce(new Query.Count(0, 0), Query.Count::plus);
  }

  private static <T> List<T> union(List<List<T>> parts) {
    var all = new LinkedHashSet<T>();
    parts.forEach(all::addAll);
    return List.copyOf(all);
  }

  @Override
  public void close() throws IOException {
    List<PartitionClient> all;
    synchronized (this) {
      isClosed = true;
      opened.addAll(unused);
      opened.addAll(closing);
      all = List.copyOf(opened).reversed();
    }
    refreshLoop.close();
    for (var each : all) {
      each.close();
    }
  }
}
