package ninebark.deploy.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import ninebark.gateway.http.message.QueryParameters;

/** An OpenID Connect provider that logs every browser in as Ann, and accepts every code. */
final class WillingProvider implements AutoCloseable {
  static final String CLIENT = "console";

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

  WillingProvider() throws IOException, JOSEException {
    var key = new ECKeyGenerator(Curve.P_256).keyID("only").generate();
    var token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("only").build(),
            new JWTClaimsSet.Builder()
                .issuer(issuer())
                .subject("ann")
                .audience(CLIENT)
                .issueTime(Date.from(Instant.now()))
                .expirationTime(Date.from(Instant.now().plus(Duration.ofHours(1))))
                .build());
    token.sign(new ECDSASigner(key));
    serve(
        "/.well-known/openid-configuration",
        """
        {"issuer": "%1$s", "jwks_uri": "%1$s/keys", "authorization_endpoint": "%1$s/log-in", "token_endpoint": "%1$s/token"}
        """
            .formatted(issuer()));
    serve("/keys", new JWKSet(key).toString());
    serve("/token", "{\"id_token\": \"" + token.serialize() + "\"}");
    server.createContext(
        "/staff/log-in",
        exchange -> {
          var query =
              QueryParameters.parse(exchange.getRequestURI().getRawQuery(), 20).orElseThrow();
          var back = query.first("redirect_uri").orElseThrow();
          exchange
              .getResponseHeaders()
              .add("location", back + "?code=any&state=" + query.first("state").orElseThrow());
          exchange.sendResponseHeaders(302, -1);
          exchange.close();
        });
    server.start();
  }

  private void serve(String path, String document) {
    server.createContext(
        "/staff" + path,
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write(document.getBytes(UTF_8));
          exchange.close();
        });
  }

  String issuer() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/staff";
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
