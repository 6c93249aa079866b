package ninebark.metadata.raft.client;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import ninebark.metadata.Query;
import ninebark.metadata.message.OutcomeFormat;
import ninebark.metadata.message.OutcomeFormat.EntryOutcome;
import ninebark.metadata.message.QueryBatchFormat;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.metadata.message.QueryResponseFormat.Response;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.metadata.raft.transport.OpenConnections;
import ninebark.metadata.raft.transport.ReplicaConnection;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.raft.transport.ReplicaService;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.metadata.rows.EntryFormat;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.retry.ExceptionDependentRetry;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.retry.RetryPolicy;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.TimeDuration;

/**
 * Raft client: finds the leader and forwards requests to it, from any process. One call makes a few
 * attempts; the caller decides whether to call again.
 *
 * <p>Threads: safe.
 */
public final class LeaderClient implements AutoCloseable {
  /**
   * Longer than most entries take. A slower one is requested again; the state machine then returns
   * its first replies.
   */
  private static final TimeDuration ATTEMPT_TIMEOUT =
      TimeDuration.valueOf(1500, TimeUnit.MILLISECONDS);

  /** For an attempt that opens a connection of its own. */
  private static final TimeDuration CONNECT_TIMEOUT =
      TimeDuration.valueOf(ReplicaConnection.CONNECT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);

  private static final int MAX_ATTEMPTS = 8;
  private static final TimeDuration RETRY_DELAY = TimeDuration.valueOf(25, TimeUnit.MILLISECONDS);

  /** A leader that gives up a change of voters would need as long to give it up again. */
  private static final RetryPolicy RETRY_POLICY =
      ExceptionDependentRetry.newBuilder()
          .setDefaultPolicy(
              RetryPolicies.retryUpToMaximumCountWithFixedSleep(MAX_ATTEMPTS, RETRY_DELAY))
          .setExceptionToPolicy(ReconfigurationTimeoutException.class, RetryPolicies.noRetry())
          .build();

  /** The leader responds to a change of the voters when new ones have caught up. */
  private static final TimeDuration CHANGE_TIMEOUT = TimeDuration.valueOf(1, TimeUnit.MINUTES);

  private final IndexTransport transport;
  private final RaftClient ratisClient;
  private final ReplicaConnections connections;

  /** Addresses of the configured replicas. */
  private final List<String> configured;

  /** Returns the servers that the index has now; a partition may have moved to newer ones. */
  private volatile Supplier<List<RaftPeer>> servers = List::of;

  private final LeaderRouter router;

  /** Creates a client over any connections; tests simulate them. */
  LeaderClient(
      IndexGroup group,
      IndexTransport transport,
      RaftClient client,
      ReplicaConnections connections) {
    this.transport = transport;
    this.ratisClient = client;
    this.connections = connections;
    this.configured = group.peers().stream().map(IndexPeer::address).toList();
    router =
        new LeaderRouter(
            connections,
            configured.getFirst(),
            () -> Stream.concat(configured.stream(), servers().stream().map(RaftPeer::getAddress)));
  }

  static LeaderClient open(IndexGroup group, IndexTransport transport) throws IOException {
    transport.check(group.peers());
    ReplicaService.silenceLibrary();
    return new LeaderClient(
        group,
        transport,
        client(transport, ATTEMPT_TIMEOUT).setRaftGroup(group.raftGroup()).build(),
        new OpenConnections(group.id(), transport));
  }

  private static RaftClient.Builder client(IndexTransport transport, TimeDuration timeout) {
    var properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, SupportedRpcType.GRPC);
    RaftClientConfigKeys.Rpc.setRequestTimeout(properties, timeout);
    return RaftClient.newBuilder()
        .setProperties(properties)
        .setParameters(transport.parameters())
        .setRetryPolicy(RETRY_POLICY);
  }

  /**
   * Replaces the current voters by others. With the timeout of other requests, a retried request
   * would be refused while the leader still works on the first one.
   */
  RaftClientReply setVoters(RaftPeerId leader, List<RaftPeer> current, List<RaftPeer> target)
      throws IOException {
    var arguments =
        SetConfigurationRequest.Arguments.newBuilder()
            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
            .setServersInCurrentConf(current)
            .setServersInNewConf(target)
            .build();
    try (var client = clientOf(leader, current, CHANGE_TIMEOUT)) {
      return client.admin().setConfiguration(arguments);
    }
  }

  private RaftClient clientOf(RaftPeerId leader, List<RaftPeer> voters, TimeDuration timeout)
      throws IOException {
    if (voters.stream().noneMatch(voter -> voter.getId().equals(leader))) {
      // Ratis' client would throw a NullPointerException.
      throw new IOException(
          "replica " + leader + " leads the index while its voters change; try again");
    }
    return client(transport, timeout)
        .setRaftGroup(RaftGroup.valueOf(ratisClient.getGroupId(), voters))
        .setLeaderId(leader)
        .build();
  }

  /**
   * Proposes an entry; fails if it is not known whether it will be applied. What follows the future
   * must not block.
   */
  public CompletableFuture<EntryOutcome> propose(byte[] entry) {
    return router
        .send(Kind.ENTRY, entry)
        .thenCompose(outcome -> {
          try {
            return CompletableFuture.completedFuture(OutcomeFormat.decode(outcome));
          } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
          }
        });
  }

  /** Lets this client search the leader on further servers. */
  public void setServers(Supplier<List<RaftPeer>> current) {
    servers = current;
  }

  List<RaftPeer> servers() {
    return Stream.concat(
            servers.get().stream(), transport.listed().get().stream().map(IndexGroup::raftPeer))
        .distinct()
        .toList();
  }

  /** Returns the log index of a new no-op entry, which leaves the time as it is. */
  long commitNoOp(RaftPeerId leader, List<RaftPeer> voters) throws IOException {
    var envelope = new EntryFormat.Envelope(UUID.randomUUID(), 1, 0, 0);
    try (var client = clientOf(leader, voters, CONNECT_TIMEOUT)) {
      var reply = client.io().send(message(EntryFormat.encode(envelope, List.of())));
      var _ = content(reply);
      return reply.getLogIndex();
    }
  }

  /**
   * Lets a replica take over. If it cannot do so within a second, the old leader goes on.
   *
   * @param to empty for an election
   */
  void transferLeadership(RaftPeerId leader, List<RaftPeer> voters, Optional<RaftPeerId> to)
      throws IOException {
    try (var client = clientOf(leader, voters, CONNECT_TIMEOUT)) {
      var reply =
          client
              .admin()
              .transferLeadership(to.orElse(null), ATTEMPT_TIMEOUT.toLong(TimeUnit.MILLISECONDS));
      if (!reply.isSuccess()) {
        throw new IOException("leader of the index: did not step down, " + reply);
      }
    }
  }

  /**
   * Queries the leader. Ratis' own read index is not used: the leader confirms itself by {@code
   * LeaderCheck}.
   */
  <R> Response<R> query(Query<R> query) throws IOException {
    try {
      var response = router.send(Kind.QUERY, QueryFormat.encode(query)).get();
      return QueryResponseFormat.decode(query, response);
    } catch (InterruptedException e) {
      throw Interruptibly.failure("interrupted while querying the index");
    } catch (ExecutionException failed) {
      throw new IOException(Failures.describe(failed.getCause()), failed.getCause());
    }
  }

  /**
   * Sends short queries to the leader in one message. What follows the future must not block.
   *
   * @return the responses, in the same order
   */
  CompletableFuture<List<byte[]>> queryAll(List<byte[]> queries) {
    return router
        .send(Kind.LOOKUPS, QueryBatchFormat.encode(queries))
        .thenCompose(batch -> responses(batch, queries.size()));
  }

  private static CompletableFuture<List<byte[]>> responses(byte[] batch, int queryCount) {
    try {
      var responses = QueryBatchFormat.decode(batch);
      return responses.size() == queryCount
          ? CompletableFuture.completedFuture(responses)
          : CompletableFuture.failedFuture(
              new IOException(
                  "the index returned %d responses to %d queries"
                      .formatted(responses.size(), queryCount)));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Queries replicas at the same time, and returns the results of those that respond, by address.
   */
  public <R> Map<String, R> queryEach(List<String> addresses, Query<R> query) throws IOException {
    var requests = new TreeMap<String, CompletableFuture<byte[]>>();
    for (var address : addresses) {
      requests.put(
          address,
          connections
              .request(address, Kind.QUERY, QueryFormat.encode(query))
              .orTimeout(ATTEMPT_TIMEOUT.getDuration(), ATTEMPT_TIMEOUT.getUnit()));
    }
    var results = new TreeMap<String, R>();
    for (var request : requests.entrySet()) {
      try {
        if (QueryResponseFormat.decode(query, request.getValue().get())
            instanceof Response.Success<R>(var result)) {
          results.put(request.getKey(), result);
        }
      } catch (ExecutionException _) {
        // That replica is offline.
      } catch (InterruptedException _) {
        throw Interruptibly.failure("interrupted while querying the replicas of the index");
      }
    }
    return results;
  }

  /** Queries one replica, whether it leads or not. */
  public <R> R queryReplica(String replica, Query<R> query) throws IOException {
    var reply =
        ratisClient
            .io()
            .sendStaleRead(message(QueryFormat.encode(query)), 0, RaftPeerId.valueOf(replica));
    return LeaderRetry.resultOf(QueryResponseFormat.decode(query, content(reply)));
  }

  private static Message message(byte[] bytes) {
    return Message.valueOf(UnsafeByteOperations.unsafeWrap(bytes));
  }

  private static byte[] content(RaftClientReply reply) throws IOException {
    if (!reply.isSuccess()) {
      throw new IOException("the index did not respond: " + reply);
    }
    return reply.getMessage().getContent().toByteArray();
  }

  RaftClient ratisClient() {
    return ratisClient;
  }

  public ReplicaConnections connections() {
    return connections;
  }

  @Override
  public void close() throws IOException {
    router.close();
    connections.close();
    ratisClient.close();
  }
}
