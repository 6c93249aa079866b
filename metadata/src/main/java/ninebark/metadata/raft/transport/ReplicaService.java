package ninebark.metadata.raft.transport;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import ninebark.storagenode.failure.Failures;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallExecutorSupplier;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;

/**
 * Serves the requests of gateways and other replicas, on the port of this replica's Raft server.
 *
 * <p>Each client keeps one gRPC stream open for each kind of request. Ratis' own client opens a
 * stream for each request, which costs ten times as much as sending the request.
 */
public final class ReplicaService implements GrpcServices.Customizer {
  private static final String NAME = "ninebark.Index";

  /** The library's own logger, which would write its choice of sockets to standard error. */
  private static final Logger LIBRARY = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc");

  static {
    silenceLibrary();
  }

  /** Must be called before gRPC is used for the first time. */
  public static void silenceLibrary() {
    LIBRARY.setLevel(Level.WARNING);
  }

  /** Handles requests of one kind. Called on an event loop: must not block. */
  public interface Handler {
    /** Returns the response; a {@link NotLeaderException} sends the client to the leader. */
    CompletableFuture<byte[]> respond(byte[] request);
  }

  /** Kinds of requests, which do not wait for each other. */
  public enum Kind {
    /** Short queries, in batches. */
    LOOKUPS(8),
    /** A query that may take long. */
    QUERY(128),
    /** An entry for the log. */
    ENTRY(8),
    /** The replica's term, for a leader that makes sure that it still leads. */
    TERM(8),
    /** The same with {@code SettingsLog.newestChange}, from a replica of the root partition. */
    SETTINGS(8),
    /**
     * A partition of which the server should have a replica; sent to that of the root partition.
     */
    INVITATION(8),
    /** A request for the leader, from a client that cannot reach it. */
    FORWARD(144);

    /** Maximum requests of one client that have no response yet. */
    public final int limit;

    Kind(int limit) {
      this.limit = limit;
    }

    /** Returns true if a response takes work, which a retry would have to do again. */
    boolean isCostly() {
      return switch (this) {
        case LOOKUPS, QUERY, ENTRY, FORWARD -> true;
        case TERM, SETTINGS, INVITATION -> false;
      };
    }
  }

  private static final Map<Kind, MethodDescriptor<ReplicaFrame, ReplicaFrame>> METHODS =
      Arrays.stream(Kind.values())
          .collect(Collectors.toUnmodifiableMap(kind -> kind, ReplicaService::describe));

  private static MethodDescriptor<ReplicaFrame, ReplicaFrame> describe(Kind kind) {
    return MethodDescriptor.newBuilder(ReplicaFrame.MARSHALLER, ReplicaFrame.MARSHALLER)
        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
        .setFullMethodName(MethodDescriptor.generateFullMethodName(NAME, kind.name()))
        .build();
  }

  /** Returns the gRPC method whose streams carry this kind of requests. */
  static MethodDescriptor<ReplicaFrame, ReplicaFrame> method(Kind kind) {
    return METHODS.get(kind);
  }

  /** Names the Raft group, once for all requests of a stream. */
  static final Metadata.Key<String> GROUP =
      Metadata.Key.of("index-group", Metadata.ASCII_STRING_MARSHALLER);

  /** Requests of one kind to the replica of one group. */
  private record Route(String group, Kind kind) {}

  private final Map<Route, Handler> handlers = new ConcurrentHashMap<>();
  private volatile boolean isClosing;

  /** Sets the handler of a kind of requests to a group, which are refused until then. */
  public void serve(UUID group, Kind kind, Handler handler) {
    handlers.put(new Route(group.toString(), kind), handler);
  }

  /** Refuses requests to a group whose replica is closed. */
  public void end(UUID group) {
    handlers.keySet().removeIf(route -> route.group().equals(group.toString()));
  }

  /**
   * Ends all connections that complete their handshake from now on. Must be called before the
   * server closes: gRPC overlooks a connection that it is just accepting, and then waits until its
   * client leaves, which a leader never does.
   */
  public void refuseConnections() {
    isClosing = true;
  }

  @Override
  public NettyServerBuilder customize(
      NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
    var service = ServerServiceDefinition.builder(NAME);
    for (var kind : Kind.values()) {
      service.addMethod(method(kind), (call, headers) -> open(kind, headers, call));
    }
    return builder
        .addService(service.build())
        .addTransportFilter(new ClosingFilter())
        .callExecutor(new EventLoopExecutor());
  }

  private final class ClosingFilter extends ServerTransportFilter {
    @Override
    public Attributes transportReady(Attributes connection) {
      if (isClosing) {
        // gRPC closes the connection for any exception.
        throw Status.UNAVAILABLE.withDescription("the replica is closing").asRuntimeException();
      }
      return connection;
    }
  }

  /** Saves the hand-over to another thread; Ratis' own services keep their threads. */
  private static final class EventLoopExecutor implements ServerCallExecutorSupplier {
    @Override
    public <T, R> Executor getExecutor(ServerCall<T, R> call, Metadata metadata) {
      // gRPC means its usual threads by null.
      return NAME.equals(call.getMethodDescriptor().getServiceName()) ? Runnable::run : null;
    }
  }

  private ServerCall.Listener<ReplicaFrame> open(
      Kind kind, Metadata headers, ServerCall<ReplicaFrame, ReplicaFrame> call) {
    var route = new Route(headers.get(GROUP), kind);
    call.sendHeaders(new Metadata());
    call.request(kind.limit);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(ReplicaFrame request) {
        var _ =
            respond(route, request.message())
                .whenComplete((message, failure) -> send(call, request.number(), message, failure));
      }

      @Override
      public void onHalfClose() {
        synchronized (call) {
          call.close(Status.OK, new Metadata());
        }
      }
    };
  }

  private CompletableFuture<byte[]> respond(Route route, byte[] request) {
    var handler = handlers.get(route);
    return handler == null
        ? CompletableFuture.failedFuture(new IOException("the replica is starting"))
        : handler.respond(request);
  }

  private static void send(
      ServerCall<ReplicaFrame, ReplicaFrame> call, long number, byte[] message, Throwable failure) {
    var frame =
        failure == null
            ? new ReplicaFrame(number, ReplicaFrame.Type.MESSAGE, message)
            : failed(number, failure);
    synchronized (call) {
      if (!call.isCancelled()) {
        call.sendMessage(frame);
        call.request(1);
      }
    }
  }

  private static ReplicaFrame failed(long number, Throwable failure) {
    var cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof NotLeaderException elsewhere
        ? new ReplicaFrame(
            number,
            ReplicaFrame.Type.NOT_LEADER,
            elsewhere.leaderAddress().getBytes(StandardCharsets.UTF_8))
        : new ReplicaFrame(
            number,
            ReplicaFrame.Type.FAILURE,
            Failures.describe(cause).getBytes(StandardCharsets.UTF_8));
  }
}
