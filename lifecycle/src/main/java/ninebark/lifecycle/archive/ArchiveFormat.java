package ninebark.lifecycle.archive;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import ninebark.erasure.checksum.Sha256;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.WrongKeyException;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.record.RecordCodec;
import ninebark.storagenode.record.RecordReader;
import ninebark.storagenode.units.Amounts;

/**
 * The names and bytes of an archive. Pure, except for random nonces.
 *
 * <pre>
 * manifests/MILLIS-MAC    a sealed {@link Manifest}
 * packs/STRIPE-ID         stored bytes of extents, or sealed records; then the trailer
 *
 * sealed record   4  magic "NBar"
 *                 1  version, 1
 *                 n  {@link RecordCodec}, then zlib, then {@link DataCipher#encrypt(byte[])}
 * trailer        64  SHA-256 of the pack's name and its other bytes, encrypted
 * </pre>
 *
 * <p>All metadata is stored twice, except in old archives of feature level 1. A manifest has the
 * same bytes under a second name with another MAC, and each pack of records has a {@linkplain
 * PackRange#mirror mirror}. The data of objects is stored once.
 *
 * <p>Each kind of record has its own key, derived from the root key. No client can choose that key
 * with SSE-C, because its label is longer than a client's key.
 */
public final class ArchiveFormat<T> {
  public static final String MANIFESTS = "manifests/";
  public static final String PACKS = "packs/";
  public static final int TRAILER_BYTES = 32 + DataCipher.OVERHEAD_BYTES;

  /**
   * Continues the prefix of each listing; all names have this digit first. An object that is named
   * like a folder, such as {@code packs}, hides the folder from MinIO's listings. The provider can
   * undo that only for a prefix that reaches into the folder.
   */
  public static final String FIRST_DIGIT = "0";

  static final ArchiveFormat<Manifest> MANIFEST =
      new ArchiveFormat<>("manifest", RecordCodec.of(Manifest.class));
  static final ArchiveFormat<Manifest.RunTable> TABLE =
      new ArchiveFormat<>("table", RecordCodec.of(Manifest.RunTable.class));
  static final ArchiveFormat<List<CatalogEntry>> PAGE =
      new ArchiveFormat<>("page", RecordCodec.of(List.class, CatalogEntry.class));
  static final ArchiveFormat<StoreSettings> SETTINGS =
      new ArchiveFormat<>("settings", RecordCodec.of(StoreSettings.class));
  static final ArchiveFormat<StoreSettings.IdentityDocuments> IDENTITIES =
      new ArchiveFormat<>("identities", RecordCodec.of(StoreSettings.IdentityDocuments.class));
  static final ArchiveFormat<String> DOCUMENT =
      new ArchiveFormat<>("document", RecordCodec.of(String.class));

  /**
   * An untrusted record may have one element of a collection for so many bytes of its limit. A
   * forged element can have a single byte, and take thirty in the heap.
   */
  private static final int BYTES_PER_ELEMENT = 8;

  private static final byte[] HEAD = {'N', 'B', 'a', 'r', 1};
  private static final Pattern MANIFEST_NAME =
      Pattern.compile(MANIFESTS + "([0-9]{15})-[0-9a-f]{32}");
  private static final Instant LAST_NAMED_TIME = Instant.ofEpochMilli(999_999_999_999_999L);
  private static final Pattern PACK_NAME = Pattern.compile(PACKS + "([0-9a-f]{12})-([0-9a-f]{16})");

  private final String kind;
  private final RecordCodec<T> codec;

  public ArchiveFormat(String kind, RecordCodec<T> codec) {
    this.kind = kind;
    this.codec = codec;
  }

  /** Returns the name of a manifest without its MAC; see {@link ArchiveNames}. */
  public static String name(Instant manifest) {
    return MANIFESTS + String.format(Locale.ROOT, "%015d", manifest.toEpochMilli());
  }

  /** Returns true if the name of a manifest can express this time. */
  static boolean hasName(Instant manifest) {
    return !manifest.isBefore(Instant.EPOCH) && !manifest.isAfter(LAST_NAMED_TIME);
  }

  /** Returns the nearest time that the name of a manifest can express. */
  static Instant nearestNamed(Instant time) {
    return time.isBefore(Instant.EPOCH) ? Instant.EPOCH : hasName(time) ? time : LAST_NAMED_TIME;
  }

  public static String name(StripeId pack) {
    return PACKS + pack;
  }

  public static Optional<Instant> manifestOf(String name) {
    return Optional.of(MANIFEST_NAME.matcher(name))
        .filter(Matcher::matches)
        .map(found -> Instant.ofEpochMilli(Long.parseLong(found.group(1))));
  }

  public static Optional<StripeId> packOf(String name) {
    return Optional.of(PACK_NAME.matcher(name))
        .filter(Matcher::matches)
        .map(found ->
            new StripeId(
                HexFormat.fromHexDigitsToLong(found.group(1)),
                HexFormat.fromHexDigitsToLong(found.group(2))));
  }

  static DataCipher keyOf(DataCipher root, String kind) {
    return root.with(
        ("key of a Ninebark archive for each " + kind).getBytes(StandardCharsets.US_ASCII));
  }

  static DataCipher trailerKey(DataCipher root) {
    return keyOf(root, "trailer");
  }

  static MessageDigest startDigest(StripeId pack) {
    var digest = Sha256.start();
    digest.update(name(pack).getBytes(StandardCharsets.US_ASCII));
    return digest;
  }

  public byte[] seal(DataCipher root, T value) throws IOException {
    return sealStream(root, out -> out.write(codec.encode(value)));
  }

  /** Writes the bytes of a record. */
  interface Encoder {
    void writeTo(OutputStream out) throws IOException;
  }

  byte[] sealStream(DataCipher root, Encoder encoder) throws IOException {
    var compressed = new ByteArrayOutputStream();
    try (var deflater = new Deflater(Deflater.BEST_SPEED);
        var zlib = new DeflaterOutputStream(compressed, deflater)) {
      encoder.writeTo(zlib);
    }
    var encrypted = keyOf(root, kind).encrypt(compressed.toByteArray());
    return ByteBuffer.allocate(HEAD.length + encrypted.length).put(HEAD).put(encrypted).array();
  }

  /** Authenticates a record before it is parsed. The name is for messages. */
  public T open(DataCipher root, String name, byte[] sealed) throws IOException {
    try (var zlib = inflate(decrypt(root, name, sealed))) {
      return codec.decode(zlib.readAllBytes());
    }
  }

  /**
   * Opens a record that the holder of a replaced root key may have written, so that it may be
   * malformed, or inflate to any size.
   *
   * @throws DamagedObjectException also if it is malformed, or longer than the limit
   */
  public T openUntrusted(DataCipher root, String name, byte[] sealed, int maxBytes)
      throws DamagedObjectException {
    try (var zlib = inflate(decrypt(root, name, sealed))) {
      var bytes = new RecordReader(zlib.readNBytes(maxBytes));
      bytes.limitElements(maxBytes / BYTES_PER_ELEMENT);
      return codec.decode(bytes);
    } catch (DamagedObjectException damaged) {
      throw damaged;
    } catch (IOException | IllegalArgumentException _) {
      throw new DamagedObjectException(name, "is malformed, or needs a newer release of Ninebark");
    }
  }

  /** Returns the SHA-256 of a value's encoding, in hexadecimal. */
  String digest(T value) {
    return Sha256.hex(codec.encode(value));
  }

  /**
   * Authenticates a record that may have a limit of size, and returns its bytes. Inflates twice, so
   * that the heap holds only one copy.
   *
   * @param maxBytes see {@link #requireWithin}
   */
  RecordReader openLarge(DataCipher root, String name, byte[] sealed, OptionalInt maxBytes)
      throws IOException {
    var compressed = decrypt(root, name, sealed);
    try (var counted = inflate(compressed);
        var zlib = inflate(compressed)) {
      long length = 0;
      var piece = new byte[8 << 10];
      for (int count = counted.read(piece); count >= 0; count = counted.read(piece)) {
        length += count;
        requireWithin(name, length, maxBytes);
      }
      var bytes = new byte[Math.toIntExact(length)];
      var reader = new RecordReader(bytes, 0, zlib.readNBytes(bytes, 0, bytes.length));
      maxBytes.ifPresent(limit -> reader.limitElements(limit / BYTES_PER_ELEMENT));
      return reader;
    }
  }

  /** Opens a record like {@link #open}, unless it exceeds a limit. */
  T openWithin(DataCipher root, String name, byte[] sealed, OptionalInt maxBytes)
      throws IOException {
    return maxBytes.isEmpty()
        ? open(root, name, sealed)
        : codec.decode(openLarge(root, name, sealed, maxBytes));
  }

  /**
   * Fails if a record is too large. That is no damage, because a real record may only need a larger
   * heap.
   *
   * @param maxBytes empty for a record for which the newest root key vouches
   */
  static void requireWithin(String name, long length, OptionalInt maxBytes) throws IOException {
    if (maxBytes.isPresent() && (length < 0 || length > maxBytes.getAsInt())) {
      throw new IOException(
          "%s: has a record of more than %s, which a replaced root key may have forged. If you trust this restore point, raise -Xmx in NINEBARK_JAVA_OPTS"
              .formatted(name, Amounts.bytes(maxBytes.getAsInt())));
    }
  }

  private static InflaterInputStream inflate(byte[] compressed) {
    return new InflaterInputStream(new ByteArrayInputStream(compressed));
  }

  private byte[] decrypt(DataCipher root, String name, byte[] sealed) throws IOException {
    if (sealed.length < HEAD.length + DataCipher.OVERHEAD_BYTES
        || !Arrays.equals(sealed, 0, HEAD.length, HEAD, 0, HEAD.length)) {
      throw new DamagedObjectException(
          name, "found other bytes, expected version 1 of the archive format");
    }
    try {
      return keyOf(root, kind).decrypt(Arrays.copyOfRange(sealed, HEAD.length, sealed.length));
    } catch (WrongKeyException _) {
      throw new DamagedObjectException(name, "was changed, or needs another or a newer root key");
    }
  }
}
