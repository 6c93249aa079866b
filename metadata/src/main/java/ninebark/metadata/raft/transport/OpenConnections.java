package ninebark.metadata.raft.transport;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;

/** Keeps one connection to each replica that was ever needed. Threads: safe. */
public final class OpenConnections implements ReplicaConnections {
  private final UUID group;
  private final IndexTransport transport;
  private final Optional<SslContext> tls;
  private final Map<String, ReplicaConnection> byAddress = new ConcurrentHashMap<>();

  /**
   * @param group the Raft group that receives the requests
   */
  public OpenConnections(UUID group, IndexTransport transport) {
    this.group = group;
    this.transport = transport;
    this.tls = transport.clientTls();
  }

  @Override
  public CompletableFuture<byte[]> request(String address, Kind kind, byte[] message) {
    return byAddress
        .computeIfAbsent(address, each -> new ReplicaConnection(group, each, transport, tls))
        .request(kind, message);
  }

  @Override
  public void close() {
    byAddress.values().forEach(ReplicaConnection::close);
  }
}
