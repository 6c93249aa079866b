package ninebark.gateway.services.console;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.federation.CodeLogin;
import ninebark.gateway.access.identities.ConsoleSessions;
import ninebark.gateway.access.identities.FailedLogins;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.message.Target;
import ninebark.gateway.record.audit.AuditedCall;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.services.iam.IamApi;

/**
 * Exchanges the key or the password of a person for a session token. It sends the same requests to
 * STS as other clients, so the same checks apply. Threads: safe.
 *
 * @param hasDirectory true if users of an LDAP directory may log in
 */
record ConsoleLogin(
    IamApi sts,
    Identities identities,
    ConsoleSessions sessions,
    boolean hasDirectory,
    String region,
    InstantSource clock) {
  private static final int MAX_NAME_LENGTH = 256;
  private static final Pattern TOKEN = Pattern.compile("<SessionToken>([^<]+)</SessionToken>");
  private static final Pattern CODE = Pattern.compile("<Code>([^<]+)</Code>");
  private static final Pattern MESSAGE = Pattern.compile("<Message>([^<]+)</Message>");

  /**
   * Returns a session token.
   *
   * @param name id of an access key, or name of a user of the directory
   * @param secret the secret key or the password
   * @param code of an MFA device, or an empty string
   * @throws S3Exception {@code AccessDenied} with a message for the person
   */
  String token(Exchange exchange, String name, String secret, String code) throws IOException {
    if (name.length() > MAX_NAME_LENGTH) {
      throw wrong();
    }
    var _ = identities.refresh();
    var key = identities.find(name, Optional.empty());
    var parameters = new LinkedHashMap<String, String>();
    parameters.put("DurationSeconds", Long.toString(ConsoleSessions.IDLE_TIME.toSeconds()));
    // Any account can add an access key whose id is the name of a person in the directory.
    if (hasDirectory
        && key.filter(found -> SignatureVerifier.constantTimeEquals(found.secret(), secret))
            .isEmpty()) {
      // STS counts the wrong passwords of the directory itself.
      parameters.put("Action", "AssumeRoleWithLDAPIdentity");
      parameters.put("LDAPUsername", name);
      parameters.put("LDAPPassword", secret);
      return send(exchange, parameters, Optional.empty());
    }
    FailedLogins.Attempt attempt;
    try {
      attempt = identities.failedLogins().begin(exchange.clientAddress(), name);
    } catch (IamException throttled) {
      throw S3Error.SLOW_DOWN.because(throttled.getMessage());
    }
    if (key.isEmpty()) {
      throw wrong();
    }
    parameters.put("Action", "GetSessionToken");
    if (!code.isEmpty()) {
      parameters.put(
          "SerialNumber",
          sessions
              .mfaDevice(key.get().principal())
              .orElseThrow(
                  () -> S3Error.ACCESS_DENIED.because("This user has no authenticator app.")));
      parameters.put("TokenCode", code);
    }
    var token = send(exchange, parameters, Optional.of(new Signer(name, secret, region, "sts")));
    attempt.forgive();
    return token;
  }

  /** Returns a session token for the owner of an ID token, who gets a role. */
  String tokenOfRole(Exchange exchange, String idToken, String role) throws IOException {
    var parameters = new LinkedHashMap<String, String>();
    parameters.put("Action", "AssumeRoleWithWebIdentity");
    parameters.put("DurationSeconds", Long.toString(ConsoleSessions.IDLE_TIME.toSeconds()));
    parameters.put("RoleArn", role);
    parameters.put("RoleSessionName", CodeLogin.sessionName(idToken));
    parameters.put("WebIdentityToken", idToken);
    return send(exchange, parameters, Optional.empty());
  }

  private static S3Exception wrong() {
    return S3Error.ACCESS_DENIED.because("The access key or the secret key is wrong.");
  }

  private String send(Exchange exchange, Map<String, String> parameters, Optional<Signer> signer)
      throws IOException {
    var body = PercentCoding.encodeForm(parameters).getBytes(StandardCharsets.US_ASCII);
    var now = clock.instant();
    var headers = Headers.builder().add("host", "localhost").build();
    var response =
        sts.handle(
            "sts",
            new IamApi.Request(
                UUID.randomUUID().toString(),
                "POST",
                new Target("/", ""),
                signer
                    .map(one ->
                        one.sign("POST", "/", QueryParameters.NONE, headers, Sha256.hex(body), now)
                            .headers())
                    .orElse(headers),
                body,
                Console.origin(exchange),
                now,
                new AuditedCall()));
    var document =
        response.body() instanceof S3Response.Body.Buffered(var bytes)
            ? new String(bytes, StandardCharsets.UTF_8)
            : "";
    return first(TOKEN, document).orElseThrow(() -> refusal(document));
  }

  private static S3Exception refusal(String document) {
    return switch (first(CODE, document).orElse("")) {
      case "InvalidClientTokenId", "SignatureDoesNotMatch" -> wrong();
      case FailedLogins.THROTTLING ->
          S3Error.SLOW_DOWN.because(first(MESSAGE, document).orElse(""));
      default ->
          S3Error.ACCESS_DENIED.because(
              first(MESSAGE, document).orElse("The login was refused.").replace("&apos;", "'"));
    };
  }

  private static Optional<String> first(Pattern element, String document) {
    var matcher = element.matcher(document);
    return matcher.find() ? Optional.of(matcher.group(1)) : Optional.empty();
  }
}
