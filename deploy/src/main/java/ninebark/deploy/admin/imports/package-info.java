/**
 * The command {@code ninebark migrate iam}, which moves the users, groups and policies of a MinIO
 * server into this store, so that applications keep their access keys.
 *
 * <p>{@link ImportCommand} reads MinIO's export, and translates it into a {@link
 * ninebark.gateway.access.identities.IdentityImport} on the operator's machine. The server adds
 * that through {@link ImportEndpoints}, and {@link ImportView} lists what was refused and why.
 */
package ninebark.deploy.admin.imports;
