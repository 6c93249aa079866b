package ninebark.storagenode.trust;

import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.Set;

/** The way in which processes of a cluster authenticate each other. */
public sealed interface ClusterSecurity {
  /** Both sides present a certificate of the cluster's authority. */
  record MutualTls(Credentials credentials) implements ClusterSecurity {}

  /** No authentication; allowed on the loopback interface only. */
  record PlaintextOnLoopback() implements ClusterSecurity {}

  /**
   * Returns the TLS handler for an accepted connection, whose peer must have one of these roles.
   * Empty if connections are not encrypted.
   */
  default Optional<SslHandler> server(InetSocketAddress address, Set<ProcessRole> allowed)
      throws IOException {
    return switch (this) {
      case MutualTls(var credentials) -> Optional.of(credentials.server(allowed));
      case PlaintextOnLoopback() -> {
        checkLoopback(address);
        yield Optional.empty();
      }
    };
  }

  /**
   * Returns the TLS handler for a connection to a peer, which must be that node and have that role.
   */
  default Optional<SslHandler> client(InetSocketAddress address, String node, ProcessRole role)
      throws IOException {
    return switch (this) {
      case MutualTls(var credentials) -> Optional.of(credentials.client(node, role));
      case PlaintextOnLoopback() -> {
        checkLoopback(address);
        yield Optional.empty();
      }
    };
  }

  private static void checkLoopback(InetSocketAddress address) throws IOException {
    if (!HostNames.resolve(address).getAddress().isLoopbackAddress()) {
      throw new IOException(
          address + ": expected a loopback address, since there are no certificates");
    }
  }
}
