package ninebark.deploy.admin.client;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.client.AdminConnection;
import ninebark.gateway.client.AwsKeys;
import ninebark.gateway.client.ClientKey;

/**
 * The server to which a command sends its requests, and the key that signs them. Without options,
 * it is the one that runs on this machine.
 */
public final class ChosenServer {
  private final Listener listener;
  private final Optional<URI> address;
  private final Optional<String> profile;
  private final Map<String, String> environment;
  private final boolean isNamed;
  private final LocalServers servers;
  private final Optional<LocalServer> local;

  /** One of the two addresses of a server. */
  public enum Listener {
    ADMIN("--admin", "http://127.0.0.1:9001"),
    ENDPOINT("--endpoint", "http://127.0.0.1:9000");

    private final String option;
    private final URI standard;

    Listener(String option, String standard) {
      this.option = option;
      this.standard = URI.create(standard);
    }

    private URI of(LocalServer server) {
      return this == ADMIN ? server.admin() : server.endpoint();
    }
  }

  /**
   * Chooses a server.
   *
   * @param address value of the option with the address: a URL, or HOST:PORT on this machine
   * @param data value of {@code --data}
   * @param profile value of {@code --profile}
   * @param environment variables, of which those of the AWS CLI have an effect
   * @throws IOException if several servers run on this machine, and no option names one
   */
  public ChosenServer(
      Listener listener,
      Optional<String> address,
      Optional<Path> data,
      Optional<String> profile,
      Map<String, String> environment)
      throws IOException {
    this.listener = listener;
    this.address =
        address.isPresent()
            ? Optional.of(parse(listener.option, address.get()))
            : Optional.<URI>empty();
    this.profile = profile;
    this.environment = environment;
    this.isNamed = data.isPresent() || address.filter(text -> text.contains("://")).isEmpty();
    this.servers = LocalServers.find(environment, data);
    this.local = local();
    if (data.isPresent() && local.isEmpty()) {
      var missing =
          data.get()
              + ": found no running server with this data folder"
              + servers.hint().map(hint -> "; " + hint).orElse("");
      throw new IOException(servers.damage().orElse(missing));
    }
  }

  static URI parse(String option, String text) throws IOException {
    try {
      var address = new URI(text.contains("://") ? text : "http://" + text);
      if (address.getHost() != null && List.of("http", "https").contains(address.getScheme())) {
        return address;
      }
    } catch (URISyntaxException invalid) {
      // The message below says what is expected.
    }
    throw new IOException(
        option + ": found '" + text + "', expected HOST:PORT or a URL such as https://HOST:PORT");
  }

  private Optional<LocalServer> local() throws IOException {
    if (address.isEmpty()) {
      return servers.only();
    }
    var same =
        servers.found().stream()
            .filter(server -> listener.of(server).getPort() == address.get().getPort())
            .findFirst();
    if (same.isPresent() && AdminConnection.isOnThisMachine(address.get().getHost())) {
      return same;
    }
    return servers.behindProxy();
  }

  /** Returns the address. */
  public URI address() throws IOException {
    if (address.isEmpty() && local.isEmpty() && AwsKeys.find(environment, profile).isEmpty()) {
      throw new IOException(explainMissing());
    }
    return address.or(() -> local.map(listener::of)).orElse(listener.standard);
  }

  /**
   * Returns the access key: of a profile, of the server on this machine, or that which the AWS CLI
   * uses. For a URL, the variables of the AWS CLI come first, so that operators can try the rights
   * of others.
   */
  public ClientKey key() throws IOException {
    boolean isOther = profile.isPresent() || (!isNamed && environment.containsKey(AwsKeys.ID));
    if (!isOther && local.isPresent()) {
      return local.get().key();
    }
    return AwsKeys.find(environment, profile).orElseThrow(() -> new IOException(explainMissing()));
  }

  private String explainMissing() {
    var problem =
        address.isPresent()
            ? "found no access key for " + address.get().getAuthority()
            : servers.hint().orElse("found no running server on this machine");
    return servers.damage().orElse(problem)
        + "; for another server, name it with "
        + listener.option
        + ", and set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to the keys of an administrator";
  }
}
