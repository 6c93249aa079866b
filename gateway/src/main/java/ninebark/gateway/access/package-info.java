/**
 * Who sends a request, and what they may do. Start at {@link ninebark.gateway.access.Authorizer},
 * which combines the policies of accounts, identities and buckets with ACLs into one decision.
 * {@code RateLimiter} enforces the {@code Rate} of each user, account and bucket.
 *
 * <ul>
 *   <li>{@code sigv4} and {@code sigv2} verify signatures, with the allowed clock skew and the
 *       lifetime of presigned URLs in {@code SignatureVerifier}.
 *   <li>{@code identities} keeps users, roles, access keys, sessions and MFA devices.
 *   <li>{@code federation} verifies logins by OpenID Connect and LDAP.
 *   <li>{@code policy} parses and evaluates a policy.
 *   <li>{@code principal} describes the sender of a request.
 * </ul>
 */
package ninebark.gateway.access;
