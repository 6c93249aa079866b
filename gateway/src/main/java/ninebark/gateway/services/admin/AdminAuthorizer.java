package ninebark.gateway.services.admin;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.UUID;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv4.PayloadMode;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.access.sigv4.VerifiedSignature;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.s3.RunningAuthorization;
import ninebark.gateway.s3.condition.ConditionSource;
import ninebark.gateway.s3.condition.RequestConditionValues;
import ninebark.metadata.AccountId;
import ninebark.storagenode.background.Activity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates and authorizes requests to admin endpoints. They are signed with Signature Version
 * 4 for the service {@code ninebark}, and the policies of the principal must allow the action of
 * the endpoint. Only the account that owns the store has such rights.
 *
 * <p>Threads: safe.
 */
public final class AdminAuthorizer {
  /** The service in credential scopes and in the names of actions. */
  public static final String SERVICE = "ninebark";

  /**
   * Header of commands: the id of this process, a dot, and a text that no other command has. So a
   * recorded command can be replayed neither here nor at another gateway. The signature covers the
   * header, because it covers all {@code x-amz-*} headers.
   */
  public static final String COMMAND_HEADER = "x-amz-ninebark-command";

  private static final Logger LOG = LoggerFactory.getLogger(AdminAuthorizer.class);
  private static final int MAX_COMMAND_LENGTH = 100;

  private final Identities identities;
  private final AccountId owner;
  private final BucketRights buckets;
  private final InstantSource clock;
  private final SignatureVerifier verifier;
  private final String processId = UUID.randomUUID().toString();
  private final UsedCommands commands = new UsedCommands();

  /**
   * @param localKeys access keys that are accepted by this process only, and only here
   * @param owner the account that owns the store
   */
  public AdminAuthorizer(
      Accounts localKeys,
      Identities identities,
      AccountId owner,
      BucketRights buckets,
      InstantSource clock) {
    this.buckets = buckets;
    this.identities = identities;
    this.owner = owner;
    this.clock = clock;
    this.verifier =
        new SignatureVerifier(
            (id, token) -> localKeys.find(id).or(() -> identities.find(id, token)),
            Optional.empty());
  }

  /** Returns the id of this process, with which the ids of commands begin. */
  public String processId() {
    return processId;
  }

  Activity activity() {
    return identities.activity();
  }

  /**
   * An accepted request.
   *
   * @param bodyHash the SHA-256 that the body must have, in hexadecimal
   */
  record Accepted(AdminSender sender, String bodyHash, Instant time) {
    Principal.Authenticated principal() {
      return sender.principal();
    }
  }

  /**
   * Verifies the signature of a request and the rights of its principal, before the body is read.
   *
   * @throws ninebark.gateway.http.error.S3Exception if the request is refused
   * @throws IOException if the index does not respond; only root users need no index
   */
  Accepted authorize(Exchange exchange, QueryParameters query, AdminEndpoint endpoint)
      throws IOException {
    if (!exchange.headers().has("authorization")) {
      throw S3Error.ACCESS_DENIED.because(
          "The request is not signed. Use the command 'ninebark', or sign with Signature Version 4"
              + " for the service "
              + SERVICE
              + ".");
    }
    var accepted = decide(exchange, query, endpoint);
    if (endpoint.isPost()) {
      requireFirstUse(exchange.headers().first(COMMAND_HEADER).orElse(""), accepted.time());
    }
    return accepted;
  }

  /** Decides again after the body has arrived, if the client has taken long to send it. */
  void confirm(Accepted accepted, Exchange exchange, QueryParameters query, AdminEndpoint endpoint)
      throws IOException {
    if (RunningAuthorization.isOutdated(accepted.time(), clock.instant())) {
      var _ = decide(exchange, query, endpoint);
    }
  }

  private Accepted decide(Exchange exchange, QueryParameters query, AdminEndpoint endpoint)
      throws IOException {
    var now = clock.instant();
    var verified = verified(exchange, query, now);
    if (!(verified.payload() instanceof PayloadMode.Hashed(var bodyHash))) {
      throw S3Error.ACCESS_DENIED.because("The signature must cover the request body.");
    }
    if (!verified.principal().account().equals(owner)) {
      throw denied(
          verified.principal(), endpoint.action(), "because the store belongs to another account");
    }
    requireRight(
        endpoint.action(),
        verified.principal(),
        exchange.headers(),
        origin(exchange, verified),
        now);
    var origin = origin(exchange, verified);
    var conditions =
        new RequestConditionValues(
            ConditionSource.withoutBucket(verified.principal(), exchange.headers(), origin, now));
    return new Accepted(
        new AdminSender(verified.principal(), origin, conditions, identities, buckets),
        bodyHash,
        now);
  }

  private VerifiedSignature verified(Exchange exchange, QueryParameters query, Instant now)
      throws IOException {
    try {
      var verified = verify(exchange, query, now);
      // Operators need the status most when the index does not respond, and a root user can be
      // authorized without it.
      if (verified.principal().holder().permissions().isEmpty()) {
        return verified;
      }
    } catch (S3Exception unknown) {
      LOG.debug("verified again with the newest identities", unknown);
    }
    var _ = identities.refresh();
    return verify(exchange, query, now);
  }

  private VerifiedSignature verify(Exchange exchange, QueryParameters query, Instant now) {
    return verifier.verifyHead(
        SERVICE, exchange.method(), exchange.signedTarget(), query, exchange.headers(), now);
  }

  /** Refuses a request unless the policies of its sender allow an action on the whole store. */
  public static void requireRight(
      AdminAction action,
      Principal.Authenticated sender,
      Headers headers,
      RequestOrigin origin,
      Instant now) {
    var source = ConditionSource.withoutBucket(sender, headers, origin, now);
    var decision =
        Authorizer.decide(
            new Authorizer.AccessRequest(
                sender, action.iamName(), "*", new RequestConditionValues(source)));
    if (decision instanceof Authorizer.Decision.Deny(_, var reason)) {
      throw denied(sender, action, reason);
    }
  }

  private static RequestOrigin origin(Exchange exchange, VerifiedSignature verified) {
    return new RequestOrigin(
        exchange.client() instanceof InetSocketAddress client
            ? Optional.ofNullable(client.getAddress())
            : Optional.empty(),
        exchange.isEncrypted(),
        Optional.of(
            new RequestOrigin.Signature(
                RequestOrigin.SignaturePlace.HEADER, false, verified.signedAt())),
        verified.payload().headerValue());
  }

  private static S3Exception denied(
      Principal.Authenticated principal, AdminAction action, String reason) {
    return S3Error.ACCESS_DENIED.because(
        "User: %s is not authorized to perform: %s %s"
            .formatted(principal.caller().arn(), action.iamName(), reason));
  }

  private void requireFirstUse(String command, Instant now) {
    if (!command.startsWith(processId + ".") || command.length() > MAX_COMMAND_LENGTH) {
      throw S3Error.ACCESS_DENIED.because(
          "A command needs the header %s: %s.TEXT, with a new text for each command."
              .formatted(COMMAND_HEADER, processId));
    }
    if (!commands.add(command, now)) {
      throw S3Error.ACCESS_DENIED.because("This command was already received.");
    }
  }
}
