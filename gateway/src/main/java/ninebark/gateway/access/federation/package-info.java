/**
 * Logins with the accounts of an organisation: verifies tokens of its identity providers and
 * passwords of its LDAP directory. It knows no rights and issues no credentials. Start at {@link
 * ninebark.gateway.access.federation.TokenVerifier}.
 *
 * <p>{@code TokenVerifier} has the allowed clock skew and the time for which keys are cached.
 * {@code ProviderClient} and {@code LdapDirectory} have the timeouts and limits of their requests.
 */
package ninebark.gateway.access.federation;
