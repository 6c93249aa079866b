package ninebark.deploy.setup.config;

import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A process of a cluster as releases 0.1.0 and 0.2.0 described it in the section {@code cluster}.
 * Only its conversion to a member needs this.
 *
 * @param raftAddress its address among the {@code index-replicas}, if it was listed there
 */
public record ConfiguredProcess(String name, String az, Optional<String> raftAddress) {
  private static final Logger LOG = LoggerFactory.getLogger(ConfiguredProcess.class);

  private static final List<String> KEYS =
      List.of("az", "id", "index-joins", "index-replicas", "listen", "node", "nodes", "tls");

  /**
   * Removes the former keys from a parsed file. The result is empty unless they describe a cluster,
   * because a file that {@code ninebark config --all} has printed contains them with their
   * defaults.
   */
  static Optional<ConfiguredProcess> extract(JsonNode file) {
    if (!(file.path("cluster") instanceof ObjectNode section)) {
      return Optional.empty();
    }
    var found =
        Optional.of(section)
            .filter(keys -> keys.hasNonNull("tls") || keys.hasNonNull("id"))
            .map(ConfiguredProcess::read);
    var former = KEYS.stream().filter(section::has).toList();
    if (found.isEmpty() && !former.isEmpty()) {
      LOG.warn(
          "the keys {} of the section 'cluster' have no effect; remove them, and see 'ninebark server --help' for the options of a machine",
          former);
    }
    section.remove(former);
    return found;
  }

  private static ConfiguredProcess read(JsonNode section) {
    var name = section.path("node").asString("node-1");
    var replica =
        section
            .path("index-replicas")
            .valueStream()
            .filter(one -> one.path("name").asString("").equals(name))
            .findFirst();
    var az = section.hasNonNull("az") ? section : replica.orElse(section);
    return new ConfiguredProcess(
        name, az.path("az").asString("az-1"), replica.map(one -> one.path("address").asString("")));
  }
}
