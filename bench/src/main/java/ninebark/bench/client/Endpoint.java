package ninebark.bench.client;

import java.net.URI;
import java.net.URISyntaxException;
import ninebark.storagenode.failure.Failures;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The address of an S3 server. */
public record Endpoint(boolean tls, String host, int port) {
  /** Parses a URL; an exception has a message for the user. */
  public static Endpoint parse(String url) {
    var text = url.contains("://") ? url : "http://" + url;
    URI uri;
    try {
      uri = new URI(text);
    } catch (URISyntaxException notAUrl) {
      throw wrong(url);
    }
    var scheme = uri.getScheme();
    var path = uri.getRawPath();
    if (uri.getHost() == null
        || !(scheme.equals("http") || scheme.equals("https"))
        || !(path.isEmpty() || path.equals("/"))
        || uri.getRawQuery() != null
        || uri.getRawUserInfo() != null) {
      throw wrong(url);
    }
    boolean tls = scheme.equals("https");
    int port = uri.getPort() >= 0 ? uri.getPort() : tls ? 443 : 80;
    return new Endpoint(tls, uri.getHost(), port);
  }

  /** Returns the value of the Host header, which omits the scheme's default port. */
  public String hostHeader() {
    return port == (tls ? 443 : 80) ? host : host + ":" + port;
  }

  /** Returns the address to connect to: an IPv6 literal without its brackets. */
  public String address() {
    return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
  }

  @Override
  public String toString() {
    return (tls ? "https://" : "http://") + hostHeader();
  }

  private static IllegalArgumentException wrong(String url) {
    return new IllegalArgumentException(
        "'" + url + "' is not an endpoint, expected a URL such as http://127.0.0.1:9000");
  }

  public static final class Converter implements ITypeConverter<Endpoint> {
    @Override
    public Endpoint convert(String text) {
      try {
        return parse(text);
      } catch (IllegalArgumentException notAnEndpoint) {
        throw new TypeConversionException(Failures.describe(notAnEndpoint));
      }
    }
  }
}
