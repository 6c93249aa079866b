/**
 * The key management service: encryption keys that users manage, and AWS's protocol for them.
 *
 * <p>Start at {@link ninebark.gateway.services.kms.KmsKeys}. The keys are stored as identities are,
 * so every gateway knows all of them, and a disabled key stops at once everywhere.
 *
 * <p>{@code KeyActions} has the limits of keys and the periods of rotation, {@code KmsKeys} the
 * interval of their maintenance, and {@code DataActions} the largest plaintext. The waiting period
 * of a deletion is bounded by {@code IamResource} in {@code gateway.access.identities}.
 */
package ninebark.gateway.services.kms;
