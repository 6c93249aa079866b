/**
 * The accounts, users, groups, roles and policies of the store, and the credentials with which they
 * sign in.
 *
 * <p>The index stores each identity as a document that it does not parse ({@link IamResource}),
 * with its secrets encrypted by {@link SecretBox}. Every gateway keeps an immutable {@link
 * IdentitySnapshot} of all of them, so a signature is verified without a query. The snapshot is
 * refreshed when the index reports a newer epoch. Each request reads that epoch, so a revoked key
 * stops working on all gateways at once. A change is prepared in an {@link IdentityDraft}, and is
 * committed only if the epoch is still the same; otherwise it is drafted again. A temporary {@link
 * Session} is not stored at all, because its token contains it in encrypted form.
 *
 * <p>Encryption keys and destinations of notifications are kept in the same way, and {@link
 * RootKeyRotation} re-encrypts all these secrets under a new root key. {@link ReplicatedIdentities}
 * merges the identities of two sites. Start at {@link Identities}. The API through which clients
 * change identities is in {@code gateway.services.iam}.
 */
package ninebark.gateway.access.identities;
