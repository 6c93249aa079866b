package ninebark.metadata.raft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Ratis' gRPC transport with four changes, and with {@link Votes}, {@link RevertGuard} and {@link
 * IncomingSnapshots}. Ratis creates it from this class's name.
 *
 * <p>A response is sent only after the term and vote that it contains are durable. A candidate's
 * vote for itself is saved when it becomes the leader, see {@link
 * RatisStateMachine#notifyLeaderChanged}. Until then nothing depends on that vote.
 *
 * <p>Entries are appended only after those of the previous request are synced. A leader resends
 * entries whose acknowledgement is late, together with newer ones. Ratis would acknowledge the
 * resent request when the first one is complete, although the log lacks the newer entries.
 *
 * <p>Entries are acknowledged only if the leader's term is still the current one afterwards. Ratis
 * checks the term and appends in two steps. In between, the replica could vote for a candidate that
 * lacks the entries, while its acknowledgement would let the old leader commit them.
 *
 * <p>A request without a previous entry commits only the entries that it contains. Ratis would
 * commit one more, which the leader may have replaced. The replica would then refuse all further
 * entries.
 */
public final class SyncedGrpc implements RpcType {
  private static final String GROUPS = "ninebark.groups";

  /** Far longer than a replica waits for its device before it gives up. */
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);

  /** Passes the groups and our own service to the factory through Ratis' parameters. */
  static Parameters with(IndexTransport transport, HostedGroups groups, ReplicaService service) {
    var parameters = transport.parameters();
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, types) ->
            service.customize(builder, types).intercept(new AcceptedPeers(transport)));
    parameters.put(GROUPS, groups, HostedGroups.class);
    return parameters;
  }

  @Override
  public String name() {
    return SyncedGrpc.class.getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new Factory(parameters);
  }

  private static final class Factory extends GrpcFactory {
    private final HostedGroups groups;

    /** For each group, completes when the entries of its last request are synced. */
    private final Map<ByteString, CompletableFuture<AppendEntriesReplyProto>> lastAppends =
        new HashMap<>();

    Factory(Parameters parameters) {
      super(parameters);
      this.groups = parameters.getNonNull(GROUPS, HostedGroups.class);
    }

    @Override
    public GrpcServicesImpl newRaftServerRpc(RaftServer server) {
      var synced =
          (RaftServer)
              Proxy.newProxyInstance(
                  SyncedGrpc.class.getClassLoader(),
                  new Class<?>[] {RaftServer.class},
                  (self, method, arguments) -> invoke(server, method, arguments));
      return (GrpcServicesImpl) super.newRaftServerRpc(synced);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The caller of the proxy gets the future.
    private Object invoke(RaftServer server, Method method, Object[] arguments) throws Throwable {
      return switch (arguments == null ? null : arguments[0]) {
        case AppendEntriesRequestProto received -> {
          var hardState = groups.hardState(received.getServerRequest());
          var guard = groups.guard(received.getServerRequest());
          guard.admit(received);
          var request = Votes.deferCandidacy(server, limitCommit(received));
          boolean isHeartbeat = request.getEntriesCount() == 0;
          var response = isHeartbeat ? server.appendEntriesAsync(request) : append(server, request);
          yield response.thenApply(
              reply -> saveTermOf(request, guard.withDurableCommit(reply), hardState));
        }
        case RequestVoteRequestProto request -> {
          groups.guard(request.getServerRequest()).admit(request);
          yield groups.votes(request.getServerRequest()).request(server, request);
        }
        case InstallSnapshotRequestProto request -> {
          var hardState = groups.hardState(request.getServerRequest());
          groups.guard(request.getServerRequest()).admit(request);
          var reply = groups.snapshots(request.getServerRequest()).receive(server, request);
          hardState.saveTerm(Math.max(reply.getTerm(), request.getLeaderTerm()));
          if (request.getSnapshotChunk().getDone()
              && reply.getResult() == InstallSnapshotResult.SUCCESS) {
            forgetAppend(request.getServerRequest());
          }
          yield reply;
        }
        case StartLeaderElectionRequestProto request -> {
          if (!groups.hardState(request.getServerRequest()).mayVote()) {
            throw new ServerNotReadyException(server.getId() + ": does not lead before its resync");
          }
          yield server.startLeaderElection(request);
        }
        case null, default -> {
          try {
            yield method.invoke(server, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        }
      };
    }

    /** Corrects ServerImplUtils.effectiveCommitIndex of Ratis 3.3.0. */
    private static AppendEntriesRequestProto limitCommit(AppendEntriesRequestProto request) {
      long last = request.getEntriesCount() - 1L;
      return request.hasPreviousLog() || request.getLeaderCommit() <= last
          ? request
          : request.toBuilder().setLeaderCommit(last).build();
    }

    private synchronized CompletableFuture<AppendEntriesReplyProto> append(
        RaftServer server, AppendEntriesRequestProto request) {
      var group = request.getServerRequest().getRaftGroupId().getId();
      var last = lastAppends.getOrDefault(group, CompletableFuture.completedFuture(null));
      var append =
          last.isDone()
              ? appendNow(server, request)
              : last.copy()
                  .orTimeout(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS)
                  .handle((_, _) -> request)
                  .thenComposeAsync(next -> appendNow(server, next), Thread::startVirtualThread);
      lastAppends.put(group, append);
      return append;
    }

    /** A snapshot replaces entries that are not written yet, and their request never completes. */
    private synchronized void forgetAppend(RaftRpcRequestProto request) {
      lastAppends.remove(request.getRaftGroupId().getId());
    }

    private CompletableFuture<AppendEntriesReplyProto> appendNow(
        RaftServer server, AppendEntriesRequestProto request) {
      try {
        groups.guard(request.getServerRequest()).requireOneLeader(request);
        var replica = HostedGroups.division(server, request.getServerRequest());
        return server
            .appendEntriesAsync(request)
            .thenApply(reply -> refuseIfDeposed(request, reply, replica));
      } catch (IOException refused) {
        return CompletableFuture.failedFuture(refused);
      }
    }

    private static AppendEntriesReplyProto refuseIfDeposed(
        AppendEntriesRequestProto request,
        AppendEntriesReplyProto reply,
        RaftServer.Division replica) {
      long term;
      // A vote holds this lock from its comparison of the logs until it has raised the term.
      // Ratis waits for this thread when it closes a replica, but does not hold the lock then.
      synchronized (replica) {
        term = replica.getInfo().getCurrentTerm();
      }
      if (term <= request.getLeaderTerm()) {
        return reply;
      }
      var refusal =
          reply.toBuilder()
              .setResult(AppendResult.NOT_LEADER)
              .setTerm(term)
              .setMatchIndex(RaftLog.INVALID_LOG_INDEX);
      refusal.getServerReplyBuilder().setSuccess(false);
      return refusal.build();
    }

    private static AppendEntriesReplyProto saveTermOf(
        AppendEntriesRequestProto request, AppendEntriesReplyProto reply, HardState hardState) {
      try {
        // The first reply to a new leader still names the term before.
        hardState.saveTerm(Math.max(reply.getTerm(), request.getLeaderTerm()));
        return reply;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
