package ninebark.gateway.access.identities;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.federation.OpenIdProvider;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.MfaDevice;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.client.AddressRule;
import ninebark.gateway.http.error.S3Error;

/**
 * Logins to the web console. A login is a session of STS, encrypted under the root key, so every
 * gateway accepts it, and it ends with the access key that began it. The page keeps it in the
 * storage of its origin and sends it in a header. Where a browser cannot send a header, as for a
 * download, the page gets a <i>ticket</i>, which is the same session for one address and one
 * minute. Threads: safe.
 */
public final class ConsoleSessions {
  /** Time after the last request until the session ends. */
  public static final Duration IDLE_TIME = Duration.ofHours(1);

  /** Time after the login until the session ends in any case. */
  static final Duration MAX_TIME = Duration.ofHours(12);

  /** Time in which a download must begin. */
  private static final Duration TICKET_TIME = Duration.ofMinutes(1);

  /** Begins the text of a login, so that neither a ticket nor a cookie of 0.4.0 passes for one. */
  private static final String LOGIN = "login ";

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

  /** Returns the login for a session token. */
  public String login(String token) {
    return secrets.seal(SecretBox.Purpose.CONSOLE_COOKIE, LOGIN + token);
  }

  /** Returns the credentials in a login; empty if it is forged or has expired. */
  public Optional<Credentials> open(String login, Instant now) {
    return textAfter(LOGIN, login).flatMap(token -> unexpired(token, now));
  }

  /** Returns a ticket, which stands for a login in requests to one address. */
  public String ticket(Credentials credentials, String address, Instant now) {
    return secrets.seal(
        SecretBox.Purpose.CONSOLE_COOKIE,
        ticketPrefix(address) + now.plus(TICKET_TIME) + " " + credentials.token());
  }

  /** Returns the credentials in a ticket; empty if it is forged, too old or for another address. */
  public Optional<Credentials> openTicket(String ticket, String address, Instant now) {
    return textAfter(ticketPrefix(address), ticket)
        .filter(text -> now.isBefore(Instant.parse(text.substring(0, text.indexOf(' ')))))
        .flatMap(text -> unexpired(text.substring(text.indexOf(' ') + 1), now));
  }

  private static String ticketPrefix(String address) {
    return "ticket " + Sha256.hex(address.getBytes(StandardCharsets.UTF_8)) + " ";
  }

  private Optional<String> textAfter(String prefix, String sealed) {
    return identities
        .openRecent(SecretBox.Purpose.CONSOLE_COOKIE, sealed)
        .filter(text -> text.startsWith(prefix))
        .map(text -> text.substring(prefix.length()));
  }

  private Optional<Credentials> unexpired(String token, Instant now) {
    return identities
        .session(token)
        .filter(session -> now.isBefore(session.expires()))
        .map(session -> credentials(session, token));
  }

  /** Ends a login at all gateways, together with its renewals and tickets. */
  public void logOut(Credentials credentials, Instant now) throws IOException {
    Logouts.add(identities.index(), sessionOf(credentials), now);
  }

  /** Reads from the index whether a login was ended by {@link #logOut}. */
  public boolean isLoggedOut(Credentials credentials) throws IOException {
    return Logouts.contain(identities.index(), sessionOf(credentials));
  }

  private Session sessionOf(Credentials credentials) {
    return identities.session(credentials.token()).orElseThrow(S3Error.EXPIRED_TOKEN::exception);
  }

  /** Returns the login that continues a session in use; empty if it is not needed yet. */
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
        ? Optional.of(login(session.until(expires).seal(secrets)))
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
        .map(found ->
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
