package ninebark.deploy.admin.client;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import ninebark.gateway.client.AdminConnection;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.http.client.WebClient;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.services.admin.AdminAuthorizer;
import ninebark.gateway.services.admin.AdminServer;

/** Client of a server's admin listener. */
public final class AdminClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String LIVE = "/health/live";

  private final URI endpoint;
  private final Optional<Path> authorities;
  private final KeySource keys;

  /** Finds the access key that signs the requests. */
  @FunctionalInterface
  public interface KeySource {
    ClientKey find() throws IOException;
  }

  /**
   * @param endpoint scheme, host and port
   * @param authorities as for {@link AdminConnection#open}
   */
  public AdminClient(URI endpoint, Optional<Path> authorities, KeySource keys) {
    this.endpoint = endpoint;
    this.authorities = authorities;
    this.keys = keys;
  }

  /**
   * Requests a page.
   *
   * @return the body of the response
   * @throws CommandRefusedException if the server refuses a command in its current state
   * @throws IOException if the server does not respond, or with another status than 200
   */
  public String query(String path, Map<String, String> parameters)
      throws IOException, InterruptedException {
    return query(path, parameters, TIMEOUT);
  }

  /** Requests a page with a timeout of its own. */
  public String query(String path, Map<String, String> parameters, Duration timeout)
      throws IOException, InterruptedException {
    return send("GET", path, parameters, "", timeout, false);
  }

  /** Requests a page that changes something. */
  public String command(String path, Map<String, String> parameters)
      throws IOException, InterruptedException {
    return command(path, parameters, TIMEOUT);
  }

  public String command(String path, Map<String, String> parameters, Duration timeout)
      throws IOException, InterruptedException {
    return send("POST", path, parameters, "", timeout, false);
  }

  /** Requests a page with a document in the request body. */
  public String send(String path, Map<String, String> parameters, String document, Duration timeout)
      throws IOException, InterruptedException {
    return send("POST", path, parameters, document, timeout, false);
  }

  /**
   * Requests a page with secrets in the request body.
   *
   * @throws IOException also if they would cross a network without TLS
   */
  public String sendSecrets(
      String path, Map<String, String> parameters, String document, Duration timeout)
      throws IOException, InterruptedException {
    return send("POST", path, parameters, document, timeout, true);
  }

  private String send(
      String method,
      String path,
      Map<String, String> parameters,
      String document,
      Duration timeout,
      boolean hasSecrets)
      throws IOException, InterruptedException {
    var query = parameters.isEmpty() ? "" : "?" + PercentCoding.encodeForm(parameters);
    try (var server = AdminConnection.open(endpoint, authorities)) {
      var process = send(server, at -> HttpRequest.newBuilder(at.resolve(LIVE)), TIMEOUT);
      var id = process.headers().firstValue(AdminServer.PROCESS_HEADER);
      if (id.isEmpty()) {
        throw new IOException(
            endpoint.getAuthority()
                + " belongs to a process without the role gateway, expected one with it");
      }
      if (hasSecrets && !server.isPrivate()) {
        throw new IOException(
            endpoint.getAuthority()
                + " has no TLS, so others could read the secrets; run this on the server's"
                + " machine");
      }
      var key = keys.find();
      var headers = Headers.builder();
      if (method.equals("POST")) {
        headers.add(AdminAuthorizer.COMMAND_HEADER, id.get() + "." + UUID.randomUUID());
      }
      return send(
              server,
              at ->
                  key.request(
                      AdminAuthorizer.SERVICE,
                      method,
                      at.resolve(path + query),
                      headers.build(),
                      document.getBytes(StandardCharsets.UTF_8)),
              timeout)
          .body();
    }
  }

  private WebClient.Response<String> send(
      AdminConnection server, Function<URI, HttpRequest.Builder> request, Duration timeout)
      throws IOException, InterruptedException {
    var response = server.send(request, timeout, HttpResponse.BodyHandlers.ofString());
    if (response.body().startsWith("<?xml")) {
      throw new IOException(
          endpoint.getAuthority()
              + ": found an S3 endpoint, expected the admin address of the server, such as"
              + " 127.0.0.1:9001; name it with --admin");
    }
    if (response.statusCode() == 404 && response.body().equals(AdminServer.UNKNOWN_PATH)) {
      throw new IOException(
          "the server at "
              + endpoint.getAuthority()
              + " does not know this command, probably because it runs an older release."
              + " 'ninebark upgrade' shows its release. After you have installed a new release,"
              + " restart the server");
    }
    return switch (response.statusCode()) {
      case 200 -> response;
      case 409 -> throw new CommandRefusedException(response.body().strip());
      default ->
          throw new IOException(
              "%s (status %d of %s)"
                  .formatted(
                      response.body().strip(), response.statusCode(), endpoint.getAuthority()));
    };
  }
}
