package ninebark.deploy.setup.config;

import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The keys with which the section {@code cluster} once described a process and its peers. They have
 * no effect, but the file of a member that release 0.3.0 has converted may still contain them.
 *
 * @param describeProcess true if they are more than the defaults that {@code ninebark config --all}
 *     has printed. A process with such a file must never start as a single server
 */
public record FormerClusterKeys(boolean describeProcess) {
  static final FormerClusterKeys NONE = new FormerClusterKeys(false);

  private static final Logger LOG = LoggerFactory.getLogger(FormerClusterKeys.class);

  private static final List<String> KEYS =
      List.of("az", "id", "index-joins", "index-replicas", "listen", "node", "nodes", "tls");

  /** Removes the former keys from a parsed file. */
  static FormerClusterKeys extract(JsonNode file) {
    if (!(file.path("cluster") instanceof ObjectNode section)) {
      return NONE;
    }
    var found = new FormerClusterKeys(section.hasNonNull("tls") || section.hasNonNull("id"));
    var former = KEYS.stream().filter(section::has).toList();
    if (!found.describeProcess && !former.isEmpty()) {
      LOG.warn(
          "the keys {} of the section 'cluster' have no effect; remove them, and see 'ninebark server --help' for the options of a machine",
          former);
    }
    section.remove(former);
    return found;
  }
}
