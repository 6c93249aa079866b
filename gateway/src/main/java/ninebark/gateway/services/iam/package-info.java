/**
 * The protocols of IAM, STS and Organizations, which manage identities.
 *
 * <p>Start at {@link ninebark.gateway.services.iam.IamApi}.
 *
 * <p>{@code SessionActions} issues temporary credentials and limits their duration, {@code
 * IdentityActions} manages users, groups and roles and bounds the duration that a role may allow,
 * and {@code RequiredAccess} says which right each call needs. The identities themselves are kept
 * in {@code gateway.access.identities}.
 *
 * <p>{@code IdentityActions} also limits the keys and policies of an identity, {@code
 * PolicyActions} the size and versions of a managed policy, and {@code MemberActions} the number of
 * accounts.
 */
package ninebark.gateway.services.iam;
