/**
 * Serves AWS's APIs for identities, so that the AWS CLI and other tools can manage them: IAM for
 * users and policies, STS for temporary credentials, and Organizations for accounts. The identities
 * themselves are kept in {@code gateway.access.identities}.
 *
 * <p>{@link IamApi} authenticates a request of IAM or STS, and looks up its action in a table that
 * classes such as {@link IdentityActions} and {@link SessionActions} fill. For IAM, it first checks
 * the rights that {@link RequiredAccess} derives from the parameters. The action gets a {@link
 * Call} with a draft of the account's identities, whose changes are committed together. If another
 * change comes first, the action runs again on a new draft. {@link OrganizationsApi} works in the
 * same way, but speaks JSON and serves only the account that owns the store.
 *
 * <p>Start at {@link IamApi}.
 */
package ninebark.gateway.services.iam;
