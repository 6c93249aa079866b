/**
 * The admin endpoints about encryption keys.
 *
 * <p>The root key is stored by {@code deploy.setup.credentials} and rotated by {@code
 * RootKeyRotation}. The keys that users manage are in {@code gateway.services.kms}.
 */
package ninebark.deploy.admin.keys;
