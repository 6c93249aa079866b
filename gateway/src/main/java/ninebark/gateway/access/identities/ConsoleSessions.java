package ninebark.gateway.access.identities;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.access.federation.OpenIdProvider;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.MfaDevice;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.client.AddressRule;

/**
 * Sessions of people who are logged in to the web console. They are temporary credentials of STS,
 * in a cookie that is encrypted under the root key. So every gateway accepts them, and they end
 * with the access key of the login. Threads: safe.
 */
public final class ConsoleSessions {
  /** Time after the last request until the session ends. */
  public static final Duration IDLE_TIME = Duration.ofHours(1);

  /** Time after the login until the session ends in any case. */
  private static final Duration MAX_TIME = Duration.ofHours(12);

  /** Name of the federated user in links of a root user, whom no session policy can limit. */
  private static final String LINK = "shared-link";

  private final Identities identities;
  private final SecretBox secrets;

  public ConsoleSessions(Identities identities, SecretBox secrets) {
    this.identities = identities;
    this.secrets = secrets;
  }

  /**
   * Temporary credentials. The text form does not contain the secret.
   *
   * @param expires when they stop working, unless they are renewed before
   */
  public record Credentials(String accessKeyId, String secret, String token, Instant expires) {
    @Override
    public String toString() {
      return "Credentials[" + accessKeyId + ", secret not shown]";
    }
  }

  /** Returns the cookie for the session token of a login. */
  public String cookie(String token) {
    return secrets.seal(SecretBox.Purpose.CONSOLE_COOKIE, token);
  }

  /** Returns the credentials in a cookie; empty if it is forged or has expired. */
  public Optional<Credentials> open(String cookie, Instant now) {
    return identities
        .openRecent(SecretBox.Purpose.CONSOLE_COOKIE, cookie)
        .flatMap(
            token ->
                identities
                    .session(token)
                    .filter(session -> now.isBefore(session.expires()))
                    .map(session -> credentials(session, token)));
  }

  /** Returns the cookie that continues a session in use; empty if it is not needed yet. */
  public Optional<String> renewed(Credentials credentials, Instant now) {
    if (now.isBefore(credentials.expires().minus(IDLE_TIME.dividedBy(2)))) {
      return Optional.empty();
    }
    var session = identities.session(credentials.token()).orElseThrow();
    var last = session.issued().plus(MAX_TIME);
    var next = now.plus(IDLE_TIME);
    var expires = next.isBefore(last) ? next : last;
    // A login that a replaced root key has forged with a future date would never end.
    return expires.isAfter(session.expires()) && !session.issued().isAfter(next)
        ? Optional.of(cookie(session.until(expires).seal(secrets)))
        : Optional.empty();
  }

  /**
   * Returns credentials for a link that others may use. Policies see them as the person who is
   * logged in, within one more policy. They may outlive the session, but not its access key.
   */
  public Credentials forLink(Credentials credentials, String policy, Instant expires) {
    var session = identities.session(credentials.token()).orElseThrow();
    var link =
        new Session(
            Ids.temporaryAccessKey(),
            Ids.secret(),
            session.account(),
            session.row(),
            session.holderId(),
            session.row().isEmpty() ? LINK : session.name(),
            List.of(policy),
            session.tags(),
            session.claims(),
            session.issued(),
            expires,
            session.permanentKey());
    return credentials(link, link.seal(secrets));
  }

  private static Credentials credentials(Session session, String token) {
    return new Credentials(session.accessKeyId(), session.secret(), token, session.expires());
  }

  /** Returns the registered provider with this issuer in the account that owns the store. */
  public Optional<OpenIdProvider> provider(String issuer) throws IOException {
    var _ = identities.refresh();
    return identities
        .provider(identities.accounts().owner().id().number(), issuer)
        .map(
            found ->
                new OpenIdProvider(
                    found.url, found.clientIds, found.thumbprints, AddressRule.DECLARED));
  }

  /** Returns the serial number of a user's MFA device; empty if the user has none. */
  public Optional<String> mfaDevice(Principal.Authenticated user) throws IOException {
    return identities.change(
        user.account(),
        draft ->
            draft.list(Kind.MFA).stream()
                .map(MfaDevice.class::cast)
                .filter(device -> device.userId.equals(user.holder().id()))
                .map(device -> device.arn(draft.account()))
                .findFirst());
  }
}
