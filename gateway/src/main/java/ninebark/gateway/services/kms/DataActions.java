package ninebark.gateway.services.kms;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.Map;
import java.util.SortedMap;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.services.kms.CiphertextFormat.Header;
import ninebark.gateway.services.kms.KmsCall.Action;

/** The actions that encrypt and decrypt data of clients. */
final class DataActions {
  private static final String CONTEXT = "EncryptionContext";
  private static final String ALGORITHM = "EncryptionAlgorithm";
  private static final int MAX_PLAINTEXT_BYTES = 4_096;
  private static final int MAX_CIPHERTEXT_BYTES = 6_144;
  private static final int MAX_RANDOM_BYTES = 1_024;
  private static final SecureRandom RANDOM = new SecureRandom();

  private DataActions() {}

  /** Adds the actions by their names. */
  static void addTo(Map<String, Action> actions) {
    actions.put("Encrypt", DataActions::encrypt);
    actions.put("Decrypt", DataActions::decrypt);
    actions.put("ReEncrypt", DataActions::reEncrypt);
    actions.put("GenerateDataKey", call -> generateDataKey(call, true));
    actions.put("GenerateDataKeyWithoutPlaintext", call -> generateDataKey(call, false));
    actions.put("GenerateRandom", DataActions::generateRandom);
  }

  private static void encrypt(KmsCall call) {
    call.requireDefault(ALGORITHM, KeyActions.KEY_SPEC);
    var plaintext = call.bytes("Plaintext", MAX_PLAINTEXT_BYTES);
    var context = call.context(CONTEXT);
    var key = usable(call, call.key("KeyId", call.action(), context));
    call.response().put("KeyId", key.arn).put(ALGORITHM, KeyActions.KEY_SPEC);
    write(call, "CiphertextBlob", encrypt(call, key, context, plaintext));
  }

  private static void decrypt(KmsCall call) {
    call.refuse("Recipient");
    call.requireDefault(ALGORITHM, KeyActions.KEY_SPEC);
    var opened = open(call, "KeyId", call.context(CONTEXT), "Decrypt");
    call.response().put("KeyId", opened.key().arn).put(ALGORITHM, KeyActions.KEY_SPEC);
    write(call, "Plaintext", opened.plaintext());
  }

  private static void reEncrypt(KmsCall call) {
    call.requireDefault("SourceEncryptionAlgorithm", KeyActions.KEY_SPEC);
    call.requireDefault("DestinationEncryptionAlgorithm", KeyActions.KEY_SPEC);
    var source = call.context("SourceEncryptionContext");
    var destination = call.context("DestinationEncryptionContext");
    var key = usable(call, call.key("DestinationKeyId", "ReEncryptTo", destination));
    var opened = open(call, "SourceKeyId", source, "ReEncryptFrom");
    call.response()
        .put("SourceKeyId", opened.key().arn)
        .put("KeyId", key.arn)
        .put("SourceEncryptionAlgorithm", KeyActions.KEY_SPEC)
        .put("DestinationEncryptionAlgorithm", KeyActions.KEY_SPEC);
    write(call, "CiphertextBlob", encrypt(call, key, destination, opened.plaintext()));
  }

  private static void generateDataKey(KmsCall call, boolean withPlaintext) {
    call.refuse("Recipient");
    var bytes = call.number("NumberOfBytes", 1, MAX_RANDOM_BYTES);
    var spec = call.optional("KeySpec");
    if (bytes.isPresent() == spec.isPresent()) {
      throw KmsException.invalid("Please specify either number of bytes or key spec.");
    }
    int length =
        spec.map(name ->
                switch (name) {
                  case "AES_256" -> 32;
                  case "AES_128" -> 16;
                  default ->
                      throw KmsException.invalid(
                          "KeySpec: found " + name + ", expected AES_256 or AES_128");
                })
            .or(() -> bytes)
            .orElseThrow();
    var context = call.context(CONTEXT);
    var key = usable(call, call.key("KeyId", call.action(), context));
    var dataKey = random(length);
    call.response().put("KeyId", key.arn);
    write(call, "CiphertextBlob", encrypt(call, key, context, dataKey));
    if (withPlaintext) {
      write(call, "Plaintext", dataKey);
    }
  }

  private static void generateRandom(KmsCall call) {
    call.refuse("Recipient", "CustomKeyStoreId");
    call.authorize("GenerateRandom", "*");
    int length =
        call.number("NumberOfBytes", 1, MAX_RANDOM_BYTES)
            .orElseThrow(() -> KmsException.invalid("The parameter NumberOfBytes is missing."));
    write(call, "Plaintext", random(length));
  }

  private static byte[] random(int length) {
    var bytes = new byte[length];
    RANDOM.nextBytes(bytes);
    return bytes;
  }

  private static void write(KmsCall call, String name, byte[] bytes) {
    call.response().put(name, Base64.getEncoder().encodeToString(bytes));
  }

  /** Returns the key if it can encrypt and decrypt now. */
  private static KmsKey usable(KmsCall call, KmsKey key) {
    KeyActions.requireEnabled(key);
    if (call.flag("DryRun")) {
      throw new KmsException(
          412,
          "DryRunOperationException",
          "The request would have succeeded, but the DryRun parameter is set.");
    }
    return key;
  }

  private static byte[] encrypt(
      KmsCall call, KmsKey key, SortedMap<String, String> context, byte[] data) {
    var version = key.versions.lastEntry();
    return CiphertextFormat.encrypt(
        new Header(key.account(), key.name, version.getKey()),
        call.keys().factory().open(version.getValue().sealedSecret()),
        context,
        data);
  }

  @SuppressWarnings("ArrayRecordComponent")
  private record Opened(KmsKey key, byte[] plaintext) {}

  /**
   * Decrypts the ciphertext of a call.
   *
   * @param keyParameter the optional parameter with the key that must have encrypted it
   */
  private static Opened open(
      KmsCall call, String keyParameter, SortedMap<String, String> context, String permission) {
    var ciphertext = call.bytes("CiphertextBlob", MAX_CIPHERTEXT_BYTES);
    var header = CiphertextFormat.header(ciphertext).orElseThrow(DataActions::invalidCiphertext);
    var key =
        call.draft()
            .key(header.account(), header.keyId())
            .orElseThrow(DataActions::invalidCiphertext);
    var requested = call.optional(keyParameter);
    if (requested.isPresent() && !call.find(requested.get()).arn.equals(key.arn)) {
      throw new KmsException(
          "IncorrectKeyException",
          "The key ID in the request does not identify a CMK that can perform this operation.");
    }
    call.authorize(key, permission, context);
    var version = key.versions.get(header.version());
    if (version == null) {
      throw invalidCiphertext();
    }
    return new Opened(
        usable(call, key),
        CiphertextFormat.decrypt(
                call.keys().factory().open(version.sealedSecret()), context, ciphertext)
            .orElseThrow(DataActions::invalidCiphertext));
  }

  private static KmsException invalidCiphertext() {
    return new KmsException(
        "InvalidCiphertextException",
        "The ciphertext was changed, its key was deleted, or the encryption context differs.");
  }
}
