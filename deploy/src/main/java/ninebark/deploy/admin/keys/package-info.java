/**
 * The admin endpoints that rotate the root key, and that list and destroy KMS keys ({@link
 * KeysEndpoints}). Their commands are {@code RootKeyCommand} and {@code KmsKeysCommand} in {@code
 * deploy}. The root key is stored by {@code deploy.setup.credentials} and rotated by {@code
 * RootKeyRotation}, while the keys that users manage are in {@code gateway.services.kms}.
 */
package ninebark.deploy.admin.keys;
