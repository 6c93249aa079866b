/**
 * Moves users, groups, policies and access keys of a MinIO server into this store.
 *
 * <p>Start at {@link ninebark.deploy.admin.imports.ImportCommand}. The command translates MinIO's
 * archive to a {@link ninebark.gateway.access.identities.IdentityImport}, which the server adds.
 */
package ninebark.deploy.admin.imports;
