package ninebark.gateway.access.identities;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.principal.KeyHolder;

/**
 * Temporary credentials. They are stored nowhere: the session token contains them, encrypted under
 * the root key, so that every gateway can verify them. Immutable.
 *
 * @param accessKeyId the access key with which the token must be used
 * @param account number of the account
 * @param row name of the user or role in the index; empty for the root user, {@link #DIRECTORY} for
 *     users of the LDAP directory
 * @param holderId unique id of the user or role: the token ends with it, even if a new one gets the
 *     same name
 * @param name name of a role session or federated user; empty for sessions of users
 * @param policies session policies, which together limit the session: documents, and ARNs of
 *     managed policies
 * @param tags of the session
 * @param claims as in {@link KeyHolder.Token}
 * @param permanentKey id of the access key that must exist and be active for as long as the
 *     session, or id of the identity provider that must exist
 */
public record Session(
    String accessKeyId,
    String secret,
    String account,
    String row,
    String holderId,
    String name,
    List<String> policies,
    Map<String, String> tags,
    Map<String, List<String>> claims,
    Instant issued,
    Instant expires,
    String permanentKey) {
  /**
   * Replaces the row, and the permanent key, of users of the LDAP directory. No access key has this
   * id, because none contains a comma.
   */
  public static final String DIRECTORY = "ldap,";

  /** The longest time for which AWS issues tokens. */
  public static final Duration LONGEST = Duration.ofHours(36);

  /**
   * Name under which {@link #claims} has the {@linkplain #proofOf proof} of the permanent key, so
   * that gateways of release 0.4.0 can read the token. Policies do not see it.
   */
  private static final String PROOF = "ninebark:proof";

  /**
   * Returns what identifies a permanent key apart from its id. Clients of MinIO choose their ids,
   * so anybody can take that of a deleted key, and a key can get a new secret.
   */
  static String proofOf(String account, String holderId, String secret) {
    var text = String.join("\n", account, holderId, secret);
    return Sha256.hex(text.getBytes(StandardCharsets.UTF_8)).substring(0, 32);
  }

  /** Returns the same credentials, which work only while their permanent key has this proof. */
  Session withProof(String proof) {
    var all = new HashMap<>(claims);
    all.put(PROOF, List.of(proof));
    return new Session(
        accessKeyId,
        secret,
        account,
        row,
        holderId,
        name,
        policies,
        tags,
        all,
        issued,
        expires,
        permanentKey);
  }

  /** Empty after a login with an identity provider, and for sessions of release 0.4.0. */
  Optional<String> proof() {
    return claims.getOrDefault(PROOF, List.of()).stream().findFirst();
  }

  KeyHolder.Token origin() {
    var tested = new HashMap<>(claims);
    tested.remove(PROOF);
    return new KeyHolder.Token(issued, permanentKey, tested);
  }

  /** Returns the same credentials with another end. */
  Session until(Instant end) {
    return new Session(
        accessKeyId,
        secret,
        account,
        row,
        holderId,
        name,
        policies,
        tags,
        claims,
        issued,
        end,
        permanentKey);
  }

  public String seal(SecretBox secrets) {
    return secrets.seal(SecretBox.Purpose.SESSION_TOKEN, IamResourceFormat.encode(this));
  }

  @Override
  public String toString() {
    return "Session[" + accessKeyId + ", secret not shown]";
  }
}
