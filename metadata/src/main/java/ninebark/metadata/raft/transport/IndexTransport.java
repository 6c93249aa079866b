package ninebark.metadata.raft.transport;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import ninebark.metadata.raft.IndexPeer;
import ninebark.storagenode.trust.HostNames;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;

/** Authentication between index replicas and their clients. */
public sealed interface IndexTransport {
  /**
   * Both sides present certificates.
   *
   * @param key this process's key and certificate; read for each connection, so that it can be
   *     rotated
   * @param trust accepts certificates of this cluster whose role may use the index
   * @param acceptance returns a check that is true while the peer of a connection is still accepted
   * @param listed returns the servers on the list of members, among which a client searches the
   *     leader when those that it began with were replaced
   */
  record MutualTls(
      KeyManager key,
      TrustManager trust,
      Function<SSLSession, BooleanSupplier> acceptance,
      Supplier<List<IndexPeer>> listed)
      implements IndexTransport {}

  /** No authentication: only between processes of one machine, and only if configured. */
  record PlaintextOnLoopback() implements IndexTransport {}

  /** Returns the source of the servers on the list of members; there are none without TLS. */
  default Supplier<List<IndexPeer>> listed() {
    return List::of;
  }

  /**
   * @throws IOException if this transport must not be used between these replicas
   */
  default void check(List<IndexPeer> peers) throws IOException {
    if (this instanceof PlaintextOnLoopback) {
      for (var peer : peers) {
        if (!HostNames.addresses(peer.host()).getFirst().isLoopbackAddress()) {
          throw new IOException(
              ("replica %s: found the address %s; without TLS, index replicas must"
                      + " listen on loopback")
                  .formatted(peer.id(), peer.host()));
        }
      }
    }
  }

  /** Returns the certificates that a client presents and accepts; empty without TLS. */
  default Optional<SslContext> clientTls() {
    return switch (this) {
      case MutualTls(var key, var trust, _, _) ->
          Optional.of(GrpcUtil.buildSslContextForClient(new GrpcTlsConfig(key, trust, true)));
      case PlaintextOnLoopback() -> Optional.empty();
    };
  }

  /** Returns a check that is true while the peer of a gRPC connection is still accepted. */
  default BooleanSupplier acceptance(Attributes connection) {
    return switch (this) {
      case MutualTls(_, _, var acceptance, _) ->
          Optional.ofNullable(connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
              .map(acceptance)
              .orElse(() -> false);
      case PlaintextOnLoopback() -> () -> true;
    };
  }

  /** Returns the transport's settings for Ratis. */
  default Parameters parameters() {
    var parameters = new Parameters();
    switch (this) {
      case MutualTls(var key, var trust, _, _) ->
          GrpcConfigKeys.TLS.setConf(parameters, new GrpcTlsConfig(key, trust, true));
      case PlaintextOnLoopback() -> {}
    }
    return parameters;
  }
}
