package ninebark.metadata.ratis;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/** A gRPC server that gives each vote and accepts each entry, with the replies of Ratis. */
final class AgreeingPeer extends RaftServerProtocolServiceImplBase implements AutoCloseable {
  /** Counts the heartbeats that name a previous entry. */
  final AtomicInteger heartbeats = new AtomicInteger();

  /** If true, the stream breaks instead of the next acknowledgement. */
  volatile boolean losesReply;

  volatile boolean isSilent;

  final AtomicInteger snapshotTransfers = new AtomicInteger();
  volatile long lastTransferNanos;

  /** If true, it refuses all entries, so that its leader sends snapshots. */
  volatile boolean needsSnapshot;

  /** A correct follower replies once to each chunk of a snapshot. */
  volatile int repliesPerChunk = 1;

  private final Server server;

  AgreeingPeer() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(this)
            .build()
            .start();
  }

  String address() {
    return "127.0.0.1:" + server.getPort();
  }

  @Override
  public void requestVote(
      RequestVoteRequestProto request, StreamObserver<RequestVoteReplyProto> replies) {
    replies.onNext(
        RequestVoteReplyProto.newBuilder()
            .setServerReply(success(request.getServerRequest()))
            .setTerm(request.getCandidateTerm())
            .build());
    replies.onCompleted();
  }

  @Override
  public StreamObserver<AppendEntriesRequestProto> appendEntries(
      StreamObserver<AppendEntriesReplyProto> replies) {
    return new StreamObserver<>() {
      @Override
      public void onNext(AppendEntriesRequestProto request) {
        if (request.getEntriesCount() > 0 && losesReply) {
          losesReply = false;
          replies.onError(Status.UNAVAILABLE.asException());
        } else if (!isSilent) {
          replies.onNext(append(request));
        }
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {
        replies.onCompleted();
      }
    };
  }

  /** Never ends a transfer, like a follower that loses its power during the installation. */
  @Override
  public StreamObserver<InstallSnapshotRequestProto> installSnapshot(
      StreamObserver<InstallSnapshotReplyProto> replies) {
    lastTransferNanos = System.nanoTime();
    snapshotTransfers.incrementAndGet();
    return new StreamObserver<>() {
      @Override
      public void onNext(InstallSnapshotRequestProto chunk) {
        for (int reply = 0; reply < repliesPerChunk; reply++) {
          replies.onNext(
              InstallSnapshotReplyProto.newBuilder()
                  .setServerReply(success(chunk.getServerRequest()))
                  .setRequestIndex(chunk.getSnapshotChunk().getRequestIndex())
                  .build());
        }
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {}
    };
  }

  private AppendEntriesReplyProto append(AppendEntriesRequestProto request) {
    boolean isHeartbeat = request.getEntriesCount() == 0;
    if (isHeartbeat && request.hasPreviousLog()) {
      heartbeats.incrementAndGet();
    }
    return AppendEntriesReplyProto.newBuilder()
        .setServerReply(success(request.getServerRequest()))
        .setTerm(request.getLeaderTerm())
        .setIsHearbeat(isHeartbeat)
        .setResult(needsSnapshot ? AppendResult.INCONSISTENCY : AppendResult.SUCCESS)
        .setMatchIndex(isHeartbeat ? -1 : request.getEntriesList().getLast().getIndex())
        .setFollowerCommit(request.getLeaderCommit())
        .build();
  }

  private static RaftRpcReplyProto.Builder success(RaftRpcRequestProto request) {
    return RaftRpcReplyProto.newBuilder()
        .setReplyId(request.getReplyId())
        .setCallId(request.getCallId())
        .setSuccess(true);
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
