package ninebark.gateway.protocol.digest;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.erasure.checksum.Crc;
import ninebark.gateway.http.error.S3Error;
import ninebark.metadata.Checksum;
import ninebark.metadata.Checksum.Algorithm;
import ninebark.metadata.PartInfo;
import ninebark.storagenode.text.Texts;

/** Names, formats and combination rules of S3's checksums. Pure. */
public final class Checksums {
  private Checksums() {}

  private static final Map<Algorithm, String> HEADERS = new EnumMap<>(Algorithm.class);
  private static final Map<String, Algorithm> BY_HEADER = new HashMap<>();

  static {
    for (var algorithm : Algorithm.values()) {
      var header = "x-amz-checksum-" + Texts.lowerCase(algorithm.name());
      HEADERS.put(algorithm, header);
      BY_HEADER.put(header, algorithm);
    }
  }

  /** Returns the header name, such as {@code x-amz-checksum-crc32}. */
  public static String header(Algorithm algorithm) {
    return HEADERS.get(algorithm);
  }

  /** Returns the XML element name, such as {@code ChecksumCRC32}. */
  public static String element(Algorithm algorithm) {
    return "Checksum" + algorithm.name();
  }

  public static Optional<Algorithm> byHeader(String name) {
    return Optional.ofNullable(BY_HEADER.get(name));
  }

  public static Optional<Algorithm> byName(String name) {
    for (var algorithm : Algorithm.values()) {
      if (algorithm.name().equalsIgnoreCase(name)) {
        return Optional.of(algorithm);
      }
    }
    return Optional.empty();
  }

  /** Returns the algorithm with this name, in any case, or throws the error for another name. */
  public static Algorithm named(String name) {
    return byName(name)
        .orElseThrow(() ->
            S3Error.INVALID_REQUEST.because(
                "Checksum algorithm provided is unsupported. Please try again with any of the"
                    + " valid types: "
                    + List.of(Algorithm.values())));
  }

  public static int byteCount(Algorithm algorithm) {
    return switch (algorithm) {
      case CRC32, CRC32C -> 4;
      case CRC64NVME, XXHASH3, XXHASH64 -> 8;
      case MD5, XXHASH128 -> 16;
      case SHA1 -> 20;
      case SHA256 -> 32;
      case SHA512 -> 64;
    };
  }

  /**
   * Checks the value of a checksum.
   *
   * @param place the kind of header that contains it, for errors
   * @throws ninebark.gateway.http.error.S3Exception {@code InvalidRequest} if it is malformed
   */
  public static void check(Algorithm algorithm, String base64, String place) {
    if (!isLegal(algorithm, base64)) {
      throw S3Error.INVALID_REQUEST.because(
          "Value for " + header(algorithm) + " " + place + " is invalid.");
    }
  }

  private static boolean isLegal(Algorithm algorithm, String base64) {
    try {
      // Java's decoder accepts base64 without padding, which S3 refuses.
      return Base64.getDecoder().decode(base64).length == byteCount(algorithm)
          && base64.length() % 4 == 0;
    } catch (IllegalArgumentException notBase64) {
      return false;
    }
  }

  private static Optional<Crc> crc(Algorithm algorithm) {
    return switch (algorithm) {
      case CRC32 -> Optional.of(Crc.CRC32);
      case CRC32C -> Optional.of(Crc.CRC32C);
      case CRC64NVME -> Optional.of(Crc.CRC64NVME);
      case MD5, SHA1, SHA256, SHA512, XXHASH3, XXHASH64, XXHASH128 -> Optional.empty();
    };
  }

  /** Returns true if the checksum of an object can be computed from those of its parts. */
  public static boolean isCombinable(Algorithm algorithm) {
    return crc(algorithm).isPresent();
  }

  /**
   * Returns true if S3 supports the checksum type for multipart uploads. A full-object checksum
   * requires a combinable algorithm, and CRC64NVME has no composite checksum.
   */
  public static boolean supports(Algorithm algorithm, Checksum.Kind kind) {
    return switch (kind) {
      case FULL_OBJECT -> isCombinable(algorithm);
      case COMPOSITE -> algorithm != Algorithm.CRC64NVME;
    };
  }

  /**
   * Returns the checksum type that S3 uses when a client names only the algorithm of a multipart
   * upload.
   */
  public static Checksum.Kind defaultKind(Algorithm algorithm) {
    return algorithm == Algorithm.CRC64NVME ? Checksum.Kind.FULL_OBJECT : Checksum.Kind.COMPOSITE;
  }

  /**
   * Computes the checksum of an object from the checksums of its parts. A full-object checksum
   * combines their CRCs in O(log length) each; a composite one is computed over the parts'
   * checksums. Empty if a part lacks a checksum of that algorithm, or if the algorithm does not
   * support the type.
   */
  public static Optional<Checksum> combineParts(
      Algorithm algorithm, Checksum.Kind kind, List<PartInfo> parts) {
    if (!supports(algorithm, kind)) {
      return Optional.empty();
    }
    return switch (kind) {
      case COMPOSITE -> combineComposite(algorithm, parts);
      case FULL_OBJECT -> crc(algorithm).flatMap(crc -> combineFullObject(algorithm, crc, parts));
    };
  }

  private static Optional<Checksum> combineComposite(Algorithm algorithm, List<PartInfo> parts) {
    var combined = ChecksumStream.start(algorithm);
    for (var part : parts) {
      var value = find(algorithm, part.checksums());
      if (value.isEmpty()) {
        return Optional.empty();
      }
      combined.update(ByteBuffer.wrap(Base64.getDecoder().decode(value.get())));
    }
    return Optional.of(
        new Checksum(
            algorithm, Checksum.Kind.COMPOSITE, combined.finishBase64() + "-" + parts.size()));
  }

  private static Optional<Checksum> combineFullObject(
      Algorithm algorithm, Crc crc, List<PartInfo> parts) {
    long combined = 0;
    for (var part : parts) {
      var value = find(algorithm, part.checksums());
      if (value.isEmpty()) {
        return Optional.empty();
      }
      combined =
          crc.combine(combined, number(Base64.getDecoder().decode(value.get())), part.length());
    }
    var base64 = Base64.getEncoder().encodeToString(crc.bytes(combined));
    return Optional.of(new Checksum(algorithm, Checksum.Kind.FULL_OBJECT, base64));
  }

  private static long number(byte[] bytes) {
    long value = 0;
    for (byte b : bytes) {
      value = (value << 8) | (b & 0xFF);
    }
    return value;
  }

  public static Optional<String> find(Algorithm algorithm, List<Checksum> checksums) {
    return checksums.stream()
        .filter(each -> each.algorithm() == algorithm)
        .map(Checksum::value)
        .findFirst();
  }
}
