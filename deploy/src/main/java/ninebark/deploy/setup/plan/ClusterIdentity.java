package ninebark.deploy.setup.plan;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import ninebark.deploy.setup.config.ClusterConfig;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.storagenode.trust.ClusterSecurity;
import ninebark.storagenode.trust.Credentials;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;

/** The cluster of a process, its name and roles there, and its means to authenticate others. */
public record ClusterIdentity(
    UUID cluster, String node, Set<ProcessRole> roles, ClusterSecurity security) {
  /** Time for other processes of the cluster to start. */
  public static final Duration START_TIMEOUT = Duration.ofMinutes(1);

  public ClusterIdentity {
    roles = Set.copyOf(roles);
  }

  /** Reads the identity from the configuration and its certificate. */
  public static ClusterIdentity of(ClusterConfig config, Set<ProcessRole> roles)
      throws IOException, ConfigException {
    if (config.tls().isPresent()) {
      var files = config.tls().get();
      return of(
          config, roles, Credentials.open(files.authority(), files.certificate(), files.key()));
    }
    var id =
        config
            .id()
            .orElseThrow(
                () ->
                    refused(
                        "cluster.tls: missing; 'ninebark cert' makes certificates. To try a cluster"
                            + " without them on one machine, set cluster.id to a UUID"));
    return new ClusterIdentity(
        uuid(id), config.node(), roles, new ClusterSecurity.PlaintextOnLoopback());
  }

  private static ClusterIdentity of(
      ClusterConfig config, Set<ProcessRole> roles, Credentials credentials)
      throws ConfigException {
    var name = credentials.name();
    if (config.id().isPresent() && !uuid(config.id().get()).equals(name.cluster())) {
      throw refused("cluster.id: expected that of the certificate: " + name.cluster());
    }
    if (!name.node().equals(config.node())) {
      throw refused("cluster.node: expected that of the certificate: " + name.node());
    }
    for (var role : roles) {
      if (!name.roles().contains(role)) {
        throw refused(
            "cluster.tls: the certificate of " + name + " lacks the role " + role.label());
      }
    }
    return new ClusterIdentity(
        name.cluster(), name.node(), roles, new ClusterSecurity.MutualTls(credentials));
  }

  public StorageNodes connect(ClusterConfig config, MeterRegistry meters) {
    return connect(config, Set.of(), meters);
  }

  /** Connects to the storage nodes of the configuration, except the lost ones. */
  public StorageNodes connect(ClusterConfig config, Set<String> lost, MeterRegistry meters) {
    return StorageNodes.connect(
        cluster,
        node,
        config.nodes().stream()
            .filter(each -> !lost.contains(each.name()))
            .map(each -> new StorageNodes.Address(each.name(), each.address()))
            .toList(),
        security,
        meters);
  }

  private static UUID uuid(String text) throws ConfigException {
    try {
      return UUID.fromString(text);
    } catch (IllegalArgumentException bad) {
      throw refused("cluster.id: expected a UUID, found '" + text + "'");
    }
  }

  private static ConfigException refused(String problem) {
    return new ConfigException("configuration of the cluster", List.of(problem));
  }
}
