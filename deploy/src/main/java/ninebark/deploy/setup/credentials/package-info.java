/**
 * Secrets in files: access keys of the store and of the command line, the root key, and the token
 * for metrics.
 *
 * <p>{@code RootKey} decides where the root key is kept, and {@code SharedSecret} spreads a secret
 * file over the drives. The keys of users are in {@code gateway.access.identities}.
 */
package ninebark.deploy.setup.credentials;
