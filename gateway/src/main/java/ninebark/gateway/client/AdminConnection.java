package ninebark.gateway.client;

import java.io.IOException;
import java.net.ConnectException;
import java.net.NetworkInterface;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.TrustManager;
import ninebark.gateway.http.client.AddressRule;
import ninebark.gateway.http.client.WebClient;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.AuthorityTrust;
import ninebark.storagenode.trust.HostNames;
import ninebark.storagenode.trust.PeerTrust;

/** A client of one HTTP listener, with or without TLS. Threads: safe. */
public final class AdminConnection implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(60);
  private static final int PERMANENT_REDIRECT = 308;
  private static final String BUNDLE_VARIABLE = "AWS_CA_BUNDLE";

  /** The longest response of an admin endpoint is a support bundle. */
  private static final int MAX_RESPONSE_BYTES = 128 << 20;

  private final WebClient client;
  private volatile URI endpoint;

  private AdminConnection(WebClient client, URI endpoint) {
    this.client = client;
    this.endpoint = endpoint;
  }

  /**
   * Prepares a connection, which the first request opens.
   *
   * @param endpoint scheme, host and port
   * @param authorities PEM file with the only accepted authorities; empty for those that {@code
   *     AWS_CA_BUNDLE} names, or those of the JDK
   */
  public static AdminConnection open(URI endpoint, Optional<Path> authorities) throws IOException {
    return open(endpoint, authorities, MAX_RESPONSE_BYTES);
  }

  /**
   * Prepares a connection with another limit.
   *
   * @param maxBytes of all responses together that are received at the same time
   */
  public static AdminConnection open(URI endpoint, Optional<Path> authorities, int maxBytes)
      throws IOException {
    var tls = Optional.<SSLContext>empty();
    var file =
        authorities.or(() -> Optional.ofNullable(System.getenv(BUNDLE_VARIABLE)).map(Path::of));
    if (endpoint.getScheme().equals("http") && isOnThisMachine(endpoint.getHost())) {
      // Certificates are made for other names than these addresses, where plain HTTP would be as
      // safe.
      tls = Optional.of(context(new AnyCertificate()));
    } else if (file.isPresent()) {
      tls = Optional.of(context(AuthorityTrust.read(file.get())));
    }
    return new AdminConnection(
        new WebClient(AddressRule.DECLARED, tls, CONNECT_TIMEOUT, maxBytes), endpoint);
  }

  /**
   * Sends a request. If the server only serves HTTPS, this and all further requests use it.
   *
   * @param request creates the request for an endpoint
   * @param timeout as for {@link WebClient#send}
   */
  public <T> WebClient.Response<T> send(
      Function<URI, HttpRequest.Builder> request,
      Duration timeout,
      HttpResponse.BodyHandler<T> body)
      throws IOException, InterruptedException {
    try {
      // A concurrent request may change the endpoint before this request is redirected.
      var used = endpoint;
      var response = client.send(request.apply(used), timeout, body);
      if (response.statusCode() != PERMANENT_REDIRECT || !used.getScheme().equals("http")) {
        return response;
      }
      endpoint = URI.create("https://" + endpoint.getRawAuthority());
      return client.send(request.apply(endpoint), timeout, body);
    } catch (ConnectException refused) {
      throw new IOException("no server responds at " + endpoint.getAuthority(), refused);
    } catch (SSLHandshakeException untrusted) {
      // A proxy without its server closes the connection before any certificate is seen.
      if (Failures.describe(untrusted).startsWith("Remote host")) {
        throw new IOException(endpoint.getAuthority() + " has closed the connection", untrusted);
      }
      throw new IOException(
          ("the certificate of %1$s is not accepted: %2$s. If it comes from a private authority,"
                  + " give a command the authority's certificate with --ca or %3$s. A server"
                  + " needs %3$s in its own environment, and a restart")
              .formatted(endpoint.getAuthority(), Failures.describe(untrusted), BUNDLE_VARIABLE),
          untrusted);
    }
  }

  /** Returns true if the next request cannot be read on a network. */
  public boolean isPrivate() {
    return endpoint.getScheme().equals("https") || isOnThisMachine(endpoint.getHost());
  }

  /** Returns true for the addresses of this machine. */
  public static boolean isOnThisMachine(String host) {
    try {
      var resolved = HostNames.addresses(host).getFirst();
      return resolved.isLoopbackAddress() || NetworkInterface.getByInetAddress(resolved) != null;
    } catch (IOException unknown) {
      return false; // The first request fails and names the host.
    }
  }

  @Override
  public void close() {
    client.close();
  }

  private static SSLContext context(TrustManager... trust) throws IOException {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(null, trust, null);
      return context;
    } catch (GeneralSecurityException lacking) {
      throw new IOException("this JDK has no TLS: " + Failures.describe(lacking), lacking);
    }
  }

  private static final class AnyCertificate extends PeerTrust {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}
  }
}
