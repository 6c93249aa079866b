/**
 * Verifies logins with the accounts of an organisation: tokens of its OpenID Connect providers, and
 * passwords of its LDAP directory. The package only establishes who a person is. It knows no rights
 * and issues no credentials, which is the job of STS.
 *
 * <p>{@link TokenVerifier} checks a token against the provider's public keys, which {@link
 * PublishedKeys} fetches and the verifier caches. A program brings its token along, whereas the
 * console first obtains one through {@link CodeLogin}. {@link LdapDirectory} checks a password by
 * authenticating as that user, and reads the user's groups. A refusal is a {@link LoginException},
 * which keeps the message for the client apart from the detail for administrators.
 *
 * <p>Start at {@link TokenVerifier}.
 */
package ninebark.gateway.access.federation;
