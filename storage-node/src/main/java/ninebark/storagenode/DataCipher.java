package ninebark.storagenode;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Provider;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.IntFunction;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import ninebark.erasure.checksum.Crc;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encrypts object data with AES-256-GCM.
 *
 * <p>Each stripe and each short body has a key of its own: HMAC-SHA256 of an id that is never used
 * twice, under a key derived from the root key. So the nonce only has to number the blocks of a
 * stripe. A block that was changed, moved within its stripe or taken from another stripe is
 * refused.
 *
 * <p>Threads: safe. Each call borrows a worker with a cipher.
 */
public final class DataCipher {
  private static final Logger LOG = LoggerFactory.getLogger(DataCipher.class);
  private static final String AES_GCM = "AES/GCM/NoPadding";
  private static final String HMAC = "HmacSHA256";
  private static final String PURPOSE = "DATA";

  /**
   * BoringSSL, which encrypts twice as fast as Java does on processors without AVX-512. Empty where
   * it does not run.
   */
  private static final Optional<Provider> BORING_SSL = findBoringSsl();

  private static final int NONCE_BYTES = 12;
  private static final int ID_BYTES = 16;

  /** The year 2248. Nearly all ids of {@link ShortBody short bodies} seem to be later. */
  private static final long LAST_DATE_MILLIS = 1L << 43;

  /** The bytes by which encryption lengthens a short body. */
  public static final int OVERHEAD_BYTES = ID_BYTES + EncryptedLength.TAG_BYTES;

  private final RootKeys rootKeys;

  /** Returns the data key of the root key's version with this number. */
  private final IntFunction<SecretKeySpec> derivation;

  /** The keys that were derived so far, oldest first. */
  private volatile List<DataKey> keys = List.of();

  private final SecureRandom random = new SecureRandom();

  /**
   * Checksums that prove later what was encrypted.
   *
   * @param plain CRC64NVME of the data, computed from the very bytes that were encrypted
   * @param encrypted CRC32C of the result with its tags
   */
  public record Checksums(long plain, long encrypted) {}

  /** A key derived from one version of the root key, with idle workers that use it. */
  private record DataKey(
      RootKeys.Version version, SecretKeySpec key, ConcurrentLinkedDeque<Worker> idle) {
    DataKey(RootKeys.Version version, SecretKeySpec key) {
      this(version, key, new ConcurrentLinkedDeque<>());
    }

    Worker worker() throws GeneralSecurityException {
      var free = idle.pollFirst();
      return free == null ? new Worker(key) : free;
    }

    SecretKeySpec stripeKey(StripeId id) throws GeneralSecurityException {
      var worker = worker();
      var key = worker.key(bytes(id));
      idle.addFirst(worker);
      return key;
    }
  }

  /** Creates a cipher for a root key with one version. */
  public DataCipher(byte[] rootKey) {
    this(RootKeys.of(rootKey));
  }

  /** Creates a cipher that encrypts under the newest version of the root key. */
  public DataCipher(RootKeys rootKeys) {
    this(
        rootKeys,
        number ->
            derive(
                new SecretKeySpec(rootKeys.versions().get(number).key(), HMAC),
                PURPOSE.getBytes(StandardCharsets.US_ASCII)));
  }

  /** Returns a cipher that refuses all work, for a process that only copies stored bytes. */
  public static DataCipher withoutKey() {
    return new DataCipher(
        RootKeys.of(new byte[RootKeys.KEY_BYTES]),
        _ -> {
          throw new IllegalStateException("this process has no key");
        });
  }

  private DataCipher(RootKeys rootKeys, IntFunction<SecretKeySpec> derivation) {
    this.rootKeys = rootKeys;
    this.derivation = derivation;
  }

  /** Returns the keys of all versions of the root key, oldest first. */
  private List<DataKey> keys() {
    var versions = rootKeys.versions();
    var known = keys;
    if (known.size() < versions.size()) {
      var all = new ArrayList<>(known);
      for (int at = known.size(); at < versions.size(); at++) {
        all.add(new DataKey(versions.get(at), derivation.apply(at)));
      }
      known = List.copyOf(all);
      keys = known;
    }
    return known;
  }

  /** Returns the key that probably encrypted a stripe: old ones encrypted the older stripes. */
  private DataKey probableKey(StripeId id) {
    var all = keys();
    if (!isDated(id)) {
      return all.get(Math.min(bytes(id)[0] & 0xff, all.size() - 1));
    }
    for (var key : all) {
      if (key.version.probablyEncrypted(id.createdMillis())) {
        return key;
      }
    }
    return all.getLast();
  }

  private static boolean isDated(StripeId id) {
    return Long.compareUnsigned(id.createdMillis(), LAST_DATE_MILLIS) < 0;
  }

  /** Found by name at run time, because the library does not support every system. */
  private static Optional<Provider> findBoringSsl() {
    try {
      var type = Class.forName("org.conscrypt.OpenSSLProvider").asSubclass(Provider.class);
      return Optional.of(type.getConstructor().newInstance());
    } catch (ReflectiveOperationException | LinkageError unsupported) {
      LOG.debug("objects are encrypted with Java's AES", unsupported);
      return Optional.empty();
    }
  }

  private static SecretKeySpec derive(SecretKeySpec from, byte[] purpose) {
    try {
      var mac = Mac.getInstance(HMAC);
      mac.init(from);
      return new SecretKeySpec(mac.doFinal(purpose), HMAC);
    } catch (GeneralSecurityException missing) {
      throw missingInJava(missing);
    }
  }

  /** Returns a cipher for data that can only be read with this secret and the root key. */
  public DataCipher with(byte[] secret) {
    return new DataCipher(rootKeys, number -> derive(keys().get(number).key, secret));
  }

  /** Returns the number of the root key's newest version. The first version has the number 0. */
  public int newestVersion() {
    return keys().size() - 1;
  }

  /**
   * Returns a cipher that encrypts and decrypts with one version of the root key only. What it
   * decrypts was therefore written by a holder of that version.
   */
  public DataCipher ofVersion(int number) {
    var chosen = keys().get(number);
    return new DataCipher(
        new RootKeys(rootKeys.source(), List.of(chosen.version), _ -> {}), _ -> chosen.key);
  }

  /**
   * Returns the HMAC of a message under each version of the root key, oldest first. The cipher must
   * come from {@link #with}, and encrypt nothing.
   */
  public List<byte[]> macs(byte[] message) {
    return keys().stream().map(each -> derive(each.key, message).getEncoded()).toList();
  }

  private static IllegalStateException missingInJava(GeneralSecurityException missing) {
    return new IllegalStateException("every Java has HmacSHA256 and AES-GCM", missing);
  }

  /** One cipher and its memory, which stays in the processor's cache. Threads: one at a time. */
  private static final class Worker {
    final Mac mac;
    final Cipher cipher;

    /** An encrypted block and its tag. */
    final MemorySegment encrypted =
        Arena.ofAuto().allocate(EncryptedLength.BLOCK_BYTES + EncryptedLength.TAG_BYTES, 64);

    private final ByteBuffer encryptedBuffer = encrypted.asByteBuffer();

    Worker(SecretKeySpec dataKey) throws GeneralSecurityException {
      mac = Mac.getInstance(HMAC);
      mac.init(dataKey);
      cipher =
          BORING_SSL.isPresent()
              ? Cipher.getInstance(AES_GCM, BORING_SSL.get())
              : Cipher.getInstance(AES_GCM);
    }

    SecretKeySpec key(byte[] id) {
      return new SecretKeySpec(mac.doFinal(id), "AES");
    }

    void start(int mode, SecretKeySpec key, int block) throws GeneralSecurityException {
      var nonce = ByteBuffer.allocate(NONCE_BYTES).putInt(NONCE_BYTES - Integer.BYTES, block);
      cipher.init(
          mode, key, new GCMParameterSpec(EncryptedLength.TAG_BYTES * Byte.SIZE, nonce.array()));
    }

    /** Encrypts a block into this worker's memory. */
    void encrypt(MemorySegment plain, SecretKeySpec key, int block)
        throws GeneralSecurityException {
      start(Cipher.ENCRYPT_MODE, key, block);
      int _ = cipher.doFinal(plain.asByteBuffer(), encryptedBuffer.clear());
    }

    /** Decrypts the block in this worker's memory. */
    void decrypt(MemorySegment into, byte[] tags, SecretKeySpec key, int block)
        throws GeneralSecurityException {
      int bytes = (int) into.byteSize();
      encryptedBuffer
          .clear()
          .put(bytes, tags, block * EncryptedLength.TAG_BYTES, EncryptedLength.TAG_BYTES)
          .limit(bytes + EncryptedLength.TAG_BYTES);
      start(Cipher.DECRYPT_MODE, key, block);
      int _ = cipher.doFinal(encryptedBuffer, into.asByteBuffer());
    }
  }

  /** The key of one stripe. Threads: safe. */
  public static final class StripeKey {
    private final StripeId id;

    /** The probable key until a block proves that another version of the root key is right. */
    private volatile Choice choice;

    private record Choice(DataKey from, SecretKeySpec key) {}

    private StripeKey(StripeId id, Choice choice) {
      this.id = id;
      this.choice = choice;
    }
  }

  /** Returns the key for decrypting a stripe. */
  public StripeKey key(StripeId id) {
    try {
      var probable = probableKey(id);
      return new StripeKey(id, new StripeKey.Choice(probable, probable.stripeKey(id)));
    } catch (GeneralSecurityException missing) {
      throw missingInJava(missing);
    }
  }

  private static byte[] bytes(StripeId id) {
    return ByteBuffer.allocate(ID_BYTES).putLong(id.createdMillis()).putLong(id.serial()).array();
  }

  /**
   * Encrypts the first bytes of a stripe in place, and writes the tags after them.
   *
   * @param stripe has room for {@link EncryptedLength#of} bytes
   * @param id never used for other data
   */
  public Checksums encrypt(MemorySegment stripe, int length, StripeId id) {
    try {
      var dataKey = keys().getLast();
      var worker = dataKey.worker();
      var key = worker.key(bytes(id));
      var plainCrc = Crc.CRC64NVME.start();
      var encryptedCrc = Crc.CRC32C.start();
      var tags = new byte[EncryptedLength.tagBytes(length)];
      for (int at = 0, block = 0; at < length; at += EncryptedLength.BLOCK_BYTES, block++) {
        int bytes = Math.min(EncryptedLength.BLOCK_BYTES, length - at);
        var data = stripe.asSlice(at, bytes);
        plainCrc.update(data, 0, bytes);
        worker.encrypt(data, key, block);
        encryptedCrc.update(worker.encrypted, 0, bytes);
        data.copyFrom(worker.encrypted.asSlice(0, bytes));
        MemorySegment.copy(
            worker.encrypted,
            ValueLayout.JAVA_BYTE,
            bytes,
            tags,
            block * EncryptedLength.TAG_BYTES,
            EncryptedLength.TAG_BYTES);
      }
      encryptedCrc.update(MemorySegment.ofArray(tags), 0, tags.length);
      MemorySegment.copy(tags, 0, stripe, ValueLayout.JAVA_BYTE, length, tags.length);
      dataKey.idle.addFirst(worker);
      return new Checksums(plainCrc.value(), encryptedCrc.value());
    } catch (GeneralSecurityException missing) {
      throw missingInJava(missing);
    }
  }

  /** Reads an encrypted block. */
  public interface BlockReader {
    /** Returns false if the block cannot be read. */
    boolean read(MemorySegment into);
  }

  /**
   * Decrypts whole blocks of a stripe in place.
   *
   * @param firstBlock the number of the first one in its stripe
   * @param tags the tags of all blocks of the stripe
   * @throws WrongKeyException if the blocks are not the ones that were encrypted under this id
   */
  public void decrypt(MemorySegment blocks, int firstBlock, byte[] tags, StripeKey key)
      throws WrongKeyException {
    for (long at = 0; at < blocks.byteSize(); at += EncryptedLength.BLOCK_BYTES) {
      var block = blocks.asSlice(at, Math.min(EncryptedLength.BLOCK_BYTES, blocks.byteSize() - at));
      int number = firstBlock + (int) (at / EncryptedLength.BLOCK_BYTES);
      boolean _ =
          decrypt(
              encrypted -> {
                encrypted.copyFrom(block);
                return true;
              },
              block,
              number,
              tags,
              key);
    }
  }

  /**
   * Reads and decrypts one block of a stripe.
   *
   * @param into as long as the block
   * @return false if the block could not be read
   * @throws WrongKeyException as above
   */
  public boolean decrypt(
      BlockReader from, MemorySegment into, int block, byte[] tags, StripeKey key)
      throws WrongKeyException {
    try {
      var choice = key.choice;
      var worker = choice.from.worker();
      boolean read = from.read(worker.encrypted.asSlice(0, into.byteSize()));
      if (read) {
        try {
          worker.decrypt(into, tags, choice.key, block);
        } catch (AEADBadTagException wrong) {
          decryptWithOthers(wrong, worker, into, block, tags, key, choice.from);
        }
      }
      choice.from.idle.addFirst(worker);
      return read;
    } catch (AEADBadTagException changed) {
      throw new WrongKeyException(
          "stripe %s: block %d was changed, or encrypted with another key".formatted(key.id, block),
          changed);
    } catch (GeneralSecurityException missing) {
      throw missingInJava(missing);
    }
  }

  /**
   * Decrypts the block in a worker's memory with the keys that were not tried yet.
   *
   * @throws AEADBadTagException if none of them is right
   */
  private void decryptWithOthers(
      AEADBadTagException wrong,
      Worker worker,
      MemorySegment into,
      int block,
      byte[] tags,
      StripeKey key,
      DataKey tried)
      throws GeneralSecurityException {
    for (var other : keys().reversed()) {
      if (!other.version.equals(tried.version)) {
        var choice = new StripeKey.Choice(other, other.stripeKey(key.id));
        try {
          worker.decrypt(into, tags, choice.key, block);
          key.choice = choice;
          if (isDated(key.id)) {
            other.version.noteEncrypted(key.id.createdMillis());
            tried.version.noteNotEncrypted(key.id.createdMillis());
          }
          return;
        } catch (AEADBadTagException alsoWrong) {
          wrong.addSuppressed(alsoWrong);
        }
      }
    }
    throw wrong;
  }

  /**
   * Encrypts a short body. The result begins with an id and ends with the tag. The id is random,
   * except that its first byte is the number of the root key's version.
   */
  public byte[] encrypt(byte[] body) {
    var all = keys();
    var dataKey = all.getLast();
    var id = new byte[ID_BYTES];
    random.nextBytes(id);
    id[0] = (byte) (all.size() - 1);
    var result = Arrays.copyOf(id, ID_BYTES + body.length + EncryptedLength.TAG_BYTES);
    try {
      var worker = dataKey.worker();
      worker.start(Cipher.ENCRYPT_MODE, worker.key(id), 0);
      int _ = worker.cipher.doFinal(body, 0, body.length, result, ID_BYTES);
      dataKey.idle.addFirst(worker);
      return result;
    } catch (GeneralSecurityException missing) {
      throw missingInJava(missing);
    }
  }

  /** Returns an owner as shards name it: with an encrypted key in base64. */
  public StripeOwner encrypt(StripeOwner owner) {
    var key = encrypt(owner.key().getBytes(StandardCharsets.UTF_8));
    return new StripeOwner(
        owner.bucket(),
        Base64.getEncoder().encodeToString(key),
        owner.content(),
        owner.offset(),
        encrypt(owner.recoveryRecord()));
  }

  /** Returns a recovery record as shards contain it. */
  public RecoveryRecord encrypt(RecoveryRecord record) {
    return record.isEmpty() ? record : RecoveryRecord.of(encrypt(record.bytes()));
  }

  /**
   * Returns the owner that a shard names.
   *
   * @throws IOException if it was changed, or encrypted with another key
   */
  public StripeOwner decrypt(StripeOwner owner) throws IOException {
    byte[] key;
    try {
      key = Base64.getDecoder().decode(owner.key());
    } catch (IllegalArgumentException malformed) {
      throw new IOException("the name of an object in a shard is not encrypted", malformed);
    }
    var record = owner.recoveryRecord();
    return new StripeOwner(
        owner.bucket(),
        new String(decrypt(key), StandardCharsets.UTF_8),
        owner.content(),
        owner.offset(),
        record.isEmpty() ? record : RecoveryRecord.of(decrypt(record.bytes())));
  }

  /** Returns the length of an encrypted short body before encryption. */
  public static int bodyLength(byte[] encrypted) {
    return encrypted.length - OVERHEAD_BYTES;
  }

  /**
   * Decrypts a short body.
   *
   * @throws WrongKeyException if it was changed, or encrypted with another key
   */
  public byte[] decrypt(byte[] encrypted) throws IOException {
    if (encrypted.length < OVERHEAD_BYTES) {
      throw new IOException("a body in the index is too short to be an encrypted one");
    }
    var all = keys();
    var named = all.get(Math.min(encrypted[0] & 0xff, all.size() - 1));
    try {
      return decrypt(named, encrypted);
    } catch (WrongKeyException wrong) {
      for (var other : all.reversed()) {
        if (!other.equals(named)) {
          try {
            return decrypt(other, encrypted);
          } catch (WrongKeyException alsoWrong) {
            wrong.addSuppressed(alsoWrong);
          }
        }
      }
      throw wrong;
    }
  }

  private static byte[] decrypt(DataKey dataKey, byte[] encrypted) throws WrongKeyException {
    try {
      var worker = dataKey.worker();
      worker.start(Cipher.DECRYPT_MODE, worker.key(Arrays.copyOf(encrypted, ID_BYTES)), 0);
      var body = worker.cipher.doFinal(encrypted, ID_BYTES, encrypted.length - ID_BYTES);
      dataKey.idle.addFirst(worker);
      return body;
    } catch (AEADBadTagException changed) {
      throw new WrongKeyException(
          "a body in the index was changed, or encrypted with another key", changed);
    } catch (GeneralSecurityException missing) {
      throw missingInJava(missing);
    }
  }
}
