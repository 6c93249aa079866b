package ninebark.deploy.membership;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.metadata.raft.transport.MovedReplicas;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.trust.ClusterSecurity;
import ninebark.storagenode.trust.Credentials;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.PeerTrust;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;

/**
 * A member's means to reach and authenticate the other members. The server uses it, and so do
 * commands that run beside the server. Threads: safe.
 */
public final class ClusterIdentity implements AutoCloseable {
  /** Time for other processes of the cluster to start. */
  public static final Duration START_TIMEOUT = Duration.ofMinutes(1);

  private final Supplier<Machines> list;
  private final Machine self;
  private final Credentials credentials;
  private final MovedReplicas moved;

  ClusterIdentity(Supplier<Membership> membership) throws IOException {
    list = () -> membership.get().machines();
    self = membership.get().self();
    credentials =
        membership
            .get()
            .keys()
            .credentials(
                self.name(),
                self.roles(),
                Instant.now(),
                (key, claimed) -> list.get().confirm(key, claimed));
    moved = new MovedReplicas(() -> list.get().movedReplicas());
  }

  /** Returns true if a data folder is that of a member. */
  public static boolean existsIn(Path data) throws IOException {
    return Membership.read(data).filter(own -> own.stage() == Membership.Stage.MEMBER).isPresent();
  }

  /** Reads the identity for a command that needs the index, from the data folder of a member. */
  public static ClusterIdentity read(Path data) throws IOException {
    if (!existsIn(data)) {
      throw new IOException(
          data
              + ": found no member of a cluster. Name the data folder of one with --data or --config; the index of a single server has one replica and one partition");
    }
    var own = Membership.read(data).orElseThrow();
    if (!own.self().holdsKeys()) {
      throw new IOException(
          "this machine only stores, so it may not use the index; run the command on a gateway or an index replica");
    }
    return new ClusterIdentity(() -> own);
  }

  public UUID cluster() {
    return credentials.name().cluster();
  }

  /** Returns this member as it was at the start of the process. */
  public Machine self() {
    return self;
  }

  public Machines machines() {
    return list.get();
  }

  ClusterSecurity security() {
    return new ClusterSecurity.MutualTls(credentials);
  }

  /** Connects to the storage nodes, except the lost ones. */
  public StorageNodes connect(Set<String> lost, Activity activity, MeterRegistry meters) {
    var nodes =
        machines().members(ProcessRole.STORAGE).stream()
            .filter(one -> !lost.contains(one.name()))
            .map(Machine::node)
            .toList();
    return StorageNodes.connect(cluster(), self.name(), nodes, security(), activity, meters);
  }

  /** Returns the replicas that the present members may have. */
  public ClusterIndex replicas() {
    return new ClusterIndex(
        new IndexGroup(cluster(), machines().replicas()),
        new IndexTransport.MutualTls(
            credentials.keys(),
            new ReplicaTrust(),
            credentials::acceptance,
            () -> machines().replicas()));
  }

  /**
   * Also requires that the intended replica responds. When machines exchange their addresses, one
   * replica could otherwise be counted twice in a majority.
   */
  private final class ReplicaTrust extends PeerTrust {
    private final X509ExtendedTrustManager members =
        credentials.trust(Set.of(ProcessRole.INDEX, ProcessRole.GATEWAY), ProcessRole.INDEX);

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      members.checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("the connection does not say which replica is expected");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      members.checkServerTrusted(chain, type);
      var found = machines().withKey(MemberKeys.fingerprint(chain[0])).orElseThrow().replica();
      // gRPC leaves a name that no URI allows, such as one with an underscore, in one piece.
      var intended =
          engine.getPeerHost() + (engine.getPeerPort() < 0 ? "" : ":" + engine.getPeerPort());
      if (!found.address().equals(intended)) {
        throw new CertificateException(
            "expected the replica that joined at %s, found %s".formatted(intended, found.id()));
      }
    }
  }

  @Override
  public void close() {
    moved.close();
  }
}
