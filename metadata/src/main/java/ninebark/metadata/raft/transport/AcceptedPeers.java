package ninebark.metadata.raft.transport;

import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Drops the messages of a peer that was removed from the cluster after its TLS handshake, for our
 * own service and for those of Ratis. The stream is not closed here, because another thread may be
 * responding on it.
 */
public record AcceptedPeers(IndexTransport transport) implements ServerInterceptor {
  @Override
  public <T, R> ServerCall.Listener<T> interceptCall(
      ServerCall<T, R> call, Metadata headers, ServerCallHandler<T, R> next) {
    var isAccepted = transport.acceptance(call.getAttributes());
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(T message) {
        if (isAccepted.getAsBoolean()) {
          super.onMessage(message);
        }
      }
    };
  }
}
