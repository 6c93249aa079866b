package ninebark.gateway.events.destination;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.gateway.access.StoredDestinations;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.AuthorityTrust;
import tools.jackson.databind.exc.ValueInstantiationException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The destinations that the operator has declared, in the configuration or by a command. Nothing
 * else is ever reached. Threads: safe.
 */
public final class Destinations implements AutoCloseable {
  /** An ARN as MinIO writes it; some versions add a region and the number of the target. */
  private static final Pattern ARN =
      Pattern.compile("arn:(?:minio|aws):sqs:[^:]*:(?<name>[^:]+):(?<kind>[a-z]+)");

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");
  private static final JsonMapper JSON = new JsonMapper();

  private final Map<String, DestinationConfig> configured;
  private final StoredDestinations stored;

  /** Those that were used, by name. */
  private final Map<String, Destination> open = new TreeMap<>();

  private boolean isClosed;

  /**
   * A declared destination.
   *
   * @param isStored true if a command declared it, which can remove it too
   */
  public record Declared(String arn, DestinationConfig config, boolean isStored) {}

  /**
   * A parsed declaration.
   *
   * @param fault the reason why its properties are refused; the configuration then has none
   */
  private record Declaration(DestinationConfig config, Optional<String> fault) {
    /** Parses a declaration. One that another site has sent may have forbidden properties. */
    static Declaration parse(String text) {
      try {
        return new Declaration(JSON.readValue(text, DestinationConfig.class), Optional.empty());
      } catch (ValueInstantiationException refused) {
        var fields = JSON.readValue(text, ObjectNode.class);
        fields.putObject("properties");
        return new Declaration(
            JSON.treeToValue(fields, DestinationConfig.class),
            Optional.of(Failures.describe(refused.getCause()) + "; add the destination again"));
      }
    }
  }

  /**
   * @param configured those of the configuration, by name
   * @param stored has those that a command declared, with their encrypted passwords
   */
  public Destinations(Map<String, DestinationConfig> configured, StoredDestinations stored) {
    for (var name : configured.keySet()) {
      requireName(name);
    }
    this.configured = Map.copyOf(configured);
    this.stored = stored;
  }

  private static void requireName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "destination '"
              + name
              + "': expected a name of letters, digits and the characters . _ -");
    }
  }

  private static String arn(String name, DestinationConfig config) {
    return "arn:minio:sqs::" + name + ":" + config.kind().label();
  }

  /** Returns all destinations, sorted by ARN. */
  public List<Declared> all() throws IOException {
    var all = new ArrayList<Declared>();
    for (var each : declarations().entrySet()) {
      var name = each.getKey();
      var config = each.getValue().config();
      all.add(new Declared(arn(name, config), config, !configured.containsKey(name)));
    }
    return all;
  }

  private Map<String, Declaration> declarations() throws IOException {
    var all = new TreeMap<String, Declaration>();
    stored.destinations().forEach((name, text) -> all.put(name, Declaration.parse(text)));
    configured.forEach((name, config) -> all.put(name, new Declaration(config, Optional.empty())));
    return all;
  }

  /** Returns the name in the ARN of a destination; empty for other ARNs. */
  public static Optional<String> nameIn(String arn) {
    return Optional.of(ARN.matcher(arn)).filter(Matcher::matches).map(parts -> parts.group("name"));
  }

  /** Returns the destination with this ARN, if it is declared. */
  public Optional<Destination> find(String arn) throws IOException {
    var parts = ARN.matcher(arn);
    if (!parts.matches()) {
      return Optional.empty();
    }
    var name = parts.group("name");
    return Optional.ofNullable(declarations().get(name))
        .filter(found -> found.config().kind().label().equals(parts.group("kind")))
        .map(found -> open(name, found));
  }

  private synchronized Destination open(String name, Declaration declared) {
    var before = Optional.ofNullable(open.get(name));
    if (before.isPresent()
        && declared.equals(new Declaration(before.get().config(), before.get().fault()))) {
      return before.get();
    }
    before.ifPresent(Destination::close);
    var opened = new Destination(declared.config(), declared.fault());
    if (isClosed) {
      opened.close();
    }
    open.put(name, opened);
    return opened;
  }

  /**
   * Declares a destination for all gateways, or changes it.
   *
   * @return its ARN
   * @throws IllegalArgumentException if the configuration declares another destination with this
   *     name
   */
  public String add(String name, DestinationConfig config) throws IOException {
    requireName(name);
    requireStored(name);
    config.authority().ifPresent(AuthorityTrust::requireText);
    stored.setDestination(name, Optional.of(JSON.writeValueAsString(config)));
    return arn(name, config);
  }

  /**
   * Removes a destination that a command declared.
   *
   * @throws IllegalArgumentException if there is none with this name
   */
  public void remove(String name) throws IOException {
    requireStored(name);
    if (!stored.destinations().containsKey(name)) {
      throw new IllegalArgumentException("destination " + name + ": is not declared");
    }
    stored.setDestination(name, Optional.empty());
  }

  private void requireStored(String name) {
    if (configured.containsKey(name)) {
      throw new IllegalArgumentException(
          "destination " + name + ": is declared in the configuration, please change it there");
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    open.values().forEach(Destination::close);
  }
}
