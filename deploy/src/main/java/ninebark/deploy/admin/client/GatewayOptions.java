package ninebark.deploy.admin.client;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import ninebark.gateway.client.AdminConnection;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.S3Client;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options with which commands find a gateway and an administrator's access key. */
public final class GatewayOptions {
  @Option(
      names = "--endpoint",
      paramLabel = "URL",
      scope = ScopeType.INHERIT,
      description =
          "Address of the S3 endpoint, such as https://s3.example.org (default: the server on this"
              + " machine).")
  private Optional<String> endpoint = Optional.empty();

  @Option(
      names = "--data",
      paramLabel = "DIR",
      scope = ScopeType.INHERIT,
      description = "Data folder of the server, if several run on this machine.")
  private Optional<Path> data = Optional.empty();

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description = "Use the access key of this profile of the AWS CLI.")
  private Optional<String> profile = Optional.empty();

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description =
          "Certificate of the authority that a server's certificate must have, in PEM (default:"
              + " AWS_CA_BUNDLE, or the public authorities).")
  private Optional<Path> authorities = Optional.empty();

  private Optional<ChosenServer> chosen = Optional.empty();

  private ChosenServer server() throws IOException {
    if (chosen.isEmpty()) {
      chosen =
          Optional.of(
              new ChosenServer(
                  ChosenServer.Listener.ENDPOINT, endpoint, data, profile, System.getenv()));
    }
    return chosen.get();
  }

  public URI endpoint() throws IOException {
    return server().address();
  }

  /** Prepares a connection to the gateway. */
  public AdminConnection connect() throws IOException {
    return AdminConnection.open(endpoint(), authorities);
  }

  /** Returns a client of the admin listener of the server on this machine. */
  public AdminClient localAdmin() throws IOException {
    if (endpoint.isPresent() || profile.isPresent()) {
      throw new IOException(
          "found --endpoint or --profile, expected neither: run this on the server's machine");
    }
    var server =
        new ChosenServer(
            ChosenServer.Listener.ADMIN, Optional.empty(), data, profile, System.getenv());
    return new AdminClient(server.address(), authorities, server::key);
  }

  /** Returns a client of the store that speaks S3. */
  public S3Client store() throws IOException {
    return new S3Client(endpoint(), key(), authorities);
  }

  public GatewayClient client() throws IOException {
    return new GatewayClient(this::connect, key());
  }

  /** Returns the access key of an administrator. */
  public ClientKey key() throws IOException {
    return server().key();
  }
}
