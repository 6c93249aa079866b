package ninebark.gateway.access.federation;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import ninebark.gateway.http.client.AddressRule;
import ninebark.gateway.http.client.WebClient;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.AuthorityTrust;

/** Fetches the documents of an identity provider. Threads: one. */
final class ProviderClient implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_BYTES = 128 << 10;

  /** Plain HTTP is safe only if it does not leave the machine. */
  private static final Pattern ALLOWED =
      Pattern.compile(
          "https://[^/?#@]+(/[^?#]*)?"
              + "|http://(localhost|127\\.[0-9]+\\.[0-9]+\\.[0-9]+|\\[::1])(:[0-9]+)?(/[^?#]*)?");

  private final AddressRule addresses;
  private final ProviderRoute route;
  private final WebClient client;

  /**
   * @param thumbprints of certificates to accept in addition to those of the route's authorities
   */
  ProviderClient(ProviderRoute route, Set<String> thumbprints, AddressRule addresses)
      throws IOException {
    this.addresses = addresses;
    this.route = route;
    var tls =
        thumbprints.isEmpty() && route.authority().isEmpty()
            ? Optional.<SSLContext>empty()
            : Optional.of(trusting(route, thumbprints));
    client = new WebClient(addresses, tls, TIMEOUT, MAX_BYTES);
  }

  private static SSLContext trusting(ProviderRoute route, Set<String> thumbprints)
      throws IOException {
    try {
      var authorities =
          route.authority().isPresent()
              ? AuthorityTrust.read(route.authority().get())
              : AuthorityTrust.ofPublicAuthorities();
      var context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {new ThumbprintTrust(authorities, thumbprints)}, null);
      return context;
    } catch (GeneralSecurityException failed) {
      throw new IOException("TLS: cannot be used", failed);
    }
  }

  /** Returns true for HTTPS URLs, and for HTTP URLs of this machine. */
  static boolean isAllowed(String url) {
    return ALLOWED.matcher(url).matches();
  }

  /** Returns the body of a successful response. */
  byte[] get(String url) throws IOException {
    return send(route.translate(url), Optional.empty());
  }

  /** Sends a form and returns the body of a successful response. */
  byte[] post(String url, String form) throws IOException {
    return send(route.translate(url), Optional.of(form));
  }

  private byte[] send(String url, Optional<String> form) throws IOException {
    var request = request(url);
    form.ifPresent(text ->
        request
            .header("content-type", "application/x-www-form-urlencoded")
            .header("accept", "application/json")
            .POST(BodyPublishers.ofString(text)));
    WebClient.Response<byte[]> response;
    try {
      response = client.send(request, TIMEOUT, BodyHandlers.ofByteArray());
    } catch (HttpTimeoutException tooSlow) {
      throw new IOException(url + ": no response within " + TIMEOUT.toSeconds() + " s", tooSlow);
    } catch (IOException failed) {
      throw new IOException(url + ": " + Failures.describe(failed), failed);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException(url + ": interrupted", interrupted);
    }
    if (response.statusCode() != 200) {
      throw new IOException(url + ": found status " + response.statusCode() + ", expected 200");
    }
    return response.body();
  }

  private HttpRequest.Builder request(String url) throws IOException {
    // With TLS, a name that resolves to another address the second time reaches no other server.
    if (!route.allows(url) || (addresses == AddressRule.PUBLIC && !url.startsWith("https:"))) {
      throw new IOException("found the address '" + url + "', expected one with https");
    }
    try {
      return HttpRequest.newBuilder(URI.create(url));
    } catch (IllegalArgumentException invalid) {
      throw new IOException("found the address '" + url + "', expected a valid URL", invalid);
    }
  }

  /** Aborts what is still being received. */
  @Override
  public void close() {
    client.close();
  }
}
