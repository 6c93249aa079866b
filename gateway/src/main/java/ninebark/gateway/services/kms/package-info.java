/**
 * The key management service: encryption keys that users manage, and AWS's protocol for them.
 *
 * <p>It has two entrances. {@link KmsApi} serves clients, which manage keys ({@link KeyActions})
 * and encrypt data of their own ({@link DataActions}). {@link KmsKeys} serves the S3 handlers,
 * which need the key of an object with SSE-KMS, and checks the key's policy for each use. It also
 * rotates keys, and destroys them when the waiting period of their deletion has ended. During that
 * period, {@link KeyUseMonitor} counts the objects that would become unreadable.
 *
 * <p>The keys are stored as identities are, so every gateway knows all of them, and a disabled key
 * stops working everywhere at once. Start at {@link KmsKeys}.
 */
package ninebark.gateway.services.kms;
