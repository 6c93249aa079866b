package ninebark.gateway.services.iam;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;

/** An OpenID Connect provider on this machine, with one key at a time. */
final class TestProvider implements AutoCloseable {
  static final String CLIENT = "archive";

  private final HttpServer server;
  private final String address;
  private volatile ECKey key;

  /** The challenge of the login that goes on. */
  volatile String challenge = "";

  /** The address that its documents and tokens name in place of its listener. */
  volatile Optional<String> outerAddress = Optional.empty();

  /** The responses so far. */
  final AtomicInteger served = new AtomicInteger();

  TestProvider() throws IOException, JOSEException {
    this(HttpServer.create(loopback(), 0), "http://127.0.0.1");
  }

  private TestProvider(HttpServer server, String host) throws JOSEException {
    this.server = server;
    this.address = host + ":" + server.getAddress().getPort();
    this.key = newKey("first");
    serve("/staff/.well-known/openid-configuration", () -> discovery(issuer()));
    serve("/staff/keys", () -> new JWKSet(key).toString());
    server.createContext("/staff/token", this::exchangeCode);
    server.start();
  }

  /** Returns a provider with HTTPS. */
  static TestProvider secure(String host, SSLContext tls) throws IOException, JOSEException {
    var server = HttpsServer.create(loopback(), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    return new TestProvider(server, "https://" + host);
  }

  private static InetSocketAddress loopback() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  }

  private interface Document {
    String text();
  }

  private void serve(String path, Document document) {
    server.createContext(
        path,
        exchange -> {
          served.incrementAndGet();
          var body = document.text().getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
  }

  private String discovery(String issuer) {
    return """
    {"issuer": "%s", "jwks_uri": "%s/keys", "authorization_endpoint": "%s/log-in",
     "token_endpoint": "%s/token"}
    """
        .formatted(issuer, issuer(), issuer(), issuer());
  }

  /** Returns a token for the code {@code code of SUBJECT}, if the form has the right secrets. */
  private void exchangeCode(HttpExchange exchange) throws IOException {
    var form =
        URLDecoder.decode(
            new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.US_ASCII),
            StandardCharsets.UTF_8);
    var code = Pattern.compile("code=code of (\\w+)").matcher(form);
    var verifier = Pattern.compile("code_verifier=([^&]+)").matcher(form);
    String response;
    int status = 400;
    try {
      if (code.find()
          && verifier.find()
          && form.contains("client_secret=secret of the console")
          && challenge.equals(
              Base64URL.encode(
                      MessageDigest.getInstance("SHA-256")
                          .digest(verifier.group(1).getBytes(StandardCharsets.US_ASCII)))
                  .toString())) {
        status = 200;
        response = "{\"id_token\": \"%s\"}".formatted(sign(claims(code.group(1))));
      } else {
        response = "{\"error\": \"invalid_grant\"}";
      }
    } catch (JOSEException | NoSuchAlgorithmException failed) {
      throw new IOException(failed);
    }
    var body = response.getBytes(StandardCharsets.US_ASCII);
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  /** Returns scheme, host and port of the listener. */
  String address() {
    return address;
  }

  String issuer() {
    return outerAddress.orElse(address) + "/staff";
  }

  /** Returns the name with which ARNs end and condition keys begin. */
  String name() {
    return issuer().substring("http://".length());
  }

  static ECKey newKey(String id) throws JOSEException {
    return new ECKeyGenerator(Curve.P_256).keyID(id).generate();
  }

  /** Publishes another key instead of the current one. */
  void rotate(String id) throws JOSEException {
    key = newKey(id);
  }

  /** Returns the claims of a token that is valid for an hour. */
  JWTClaimsSet.Builder claims(String subject) {
    return new JWTClaimsSet.Builder()
        .issuer(issuer())
        .subject(subject)
        .audience(CLIENT)
        .issueTime(Date.from(Instant.now()))
        .expirationTime(Date.from(Instant.now().plus(Duration.ofHours(1))));
  }

  String sign(JWTClaimsSet.Builder claims) throws JOSEException {
    return sign(claims, key);
  }

  static String sign(JWTClaimsSet.Builder claims, ECKey key) throws JOSEException {
    var token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(key.getKeyID()).build(),
            claims.build());
    token.sign(new ECDSASigner(key));
    return token.serialize();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
