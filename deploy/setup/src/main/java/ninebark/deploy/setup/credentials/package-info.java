/**
 * The secrets that a process needs before it can read the index: the {@link RootKey}, the {@link
 * RootCredentials} and the {@link MetricsToken}. The keys of users are in the index instead, and
 * belong to {@code gateway.access.identities}.
 *
 * <p>Each of these secrets comes from the environment, or from a {@link PrivateFile} that the first
 * start creates. Without the root key no data can be read, so its file must not depend on one
 * drive. {@link SharedSecret} therefore spreads a secret file over the disks, such that half of the
 * shares restore it and fewer reveal nothing. An external key service can also encrypt the root
 * key, and {@link KeyServiceMonitor} then checks regularly that the service still decrypts it.
 *
 * <p>Start at {@link RootKey}.
 */
package ninebark.deploy.setup.credentials;
