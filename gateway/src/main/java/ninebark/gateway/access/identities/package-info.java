/**
 * Users, groups, roles, policies and identity providers, and the checks that they pass at a login.
 *
 * <p>Start at {@link ninebark.gateway.access.identities.Identities}. The index stores identities as
 * documents that it does not parse. Every gateway keeps a copy of all of them, so no query is
 * needed to authenticate a request.
 *
 * <p>{@code BuiltInPolicies} are the policies that every store has, and {@code MfaCheck} checks
 * one-time codes and delays further attempts. {@code ConsoleSessions} has the lifetime of a login
 * to the console, and {@code Session} the longest of any session. {@code SecretBox} encrypts the
 * stored secrets, and {@code RootKeyRotation} encrypts them under a new root key. The API that
 * changes identities, with its limits, is in {@code gateway.services.iam}.
 */
package ninebark.gateway.access.identities;
