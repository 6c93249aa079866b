package ninebark.metadata.ratis;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/**
 * Ratis' gRPC transport, which passes the requests between replicas through a {@link
 * CorrectedReplica}. Ratis creates it from this class's name.
 */
public final class FsyncedGrpc implements RpcType {
  private static final String GROUPS = "ninebark.groups";

  /** Passes the groups to the factory through Ratis' parameters. */
  public static void setGroups(Parameters parameters, HostedGroups groups) {
    parameters.put(GROUPS, groups, HostedGroups.class);
  }

  @Override
  public String name() {
    return FsyncedGrpc.class.getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new Factory(parameters);
  }

  private static final class Factory extends GrpcFactory {
    private final HostedGroups groups;

    Factory(Parameters parameters) {
      super(parameters);
      this.groups = parameters.getNonNull(GROUPS, HostedGroups.class);
    }

    @Override
    public LogAppender newLogAppender(
        RaftServer.Division leader, LeaderState state, FollowerInfo follower) {
      return new ResendingAppender(leader, state, follower);
    }

    @Override
    public GrpcServicesImpl newRaftServerRpc(RaftServer server) {
      var fsynced =
          (RaftServer)
              Proxy.newProxyInstance(
                  FsyncedGrpc.class.getClassLoader(),
                  new Class<?>[] {RaftServer.class},
                  (self, method, arguments) -> invoke(server, method, arguments));
      return (GrpcServicesImpl) super.newRaftServerRpc(fsynced);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The caller of the proxy gets the future.
    private Object invoke(RaftServer server, Method method, Object[] arguments) throws Throwable {
      return switch (arguments == null ? null : arguments[0]) {
        case AppendEntriesRequestProto request ->
            groups.receiver(request.getServerRequest()).appendEntries(request);
        case RequestVoteRequestProto request ->
            groups.receiver(request.getServerRequest()).requestVote(request);
        case InstallSnapshotRequestProto request ->
            groups.receiver(request.getServerRequest()).installSnapshot(request);
        case StartLeaderElectionRequestProto request ->
            groups.receiver(request.getServerRequest()).startElection(request);
        case null, default -> {
          try {
            yield method.invoke(server, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        }
      };
    }
  }
}
