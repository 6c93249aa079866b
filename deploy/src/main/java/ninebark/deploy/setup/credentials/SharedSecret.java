package ninebark.deploy.setup.credentials;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import ninebark.erasure.gf.GaloisField;
import ninebark.storagenode.file.Folders;

/**
 * A secret file whose shares lie on several disks. Half of them restore the file, fewer reveal
 * nothing about it. So the file survives the loss of its own drive, and a disk can be given away.
 *
 * <p>Each disk has a file {@code NAME.share-SET}, whose text is {@code 1 COUNT NUMBER SHARE
 * CRC32C}: the format's version, the number of shares, the number of this share, and its bytes and
 * the checksum of all before in hexadecimal. When the disks or the secret change, a new set
 * replaces the old one.
 *
 * @param name the name of the secret file
 * @see <a href="https://doi.org/10.1145/359168.359176">Shamir, How to share a secret, 1979</a>
 */
public record SharedSecret(String name) {
  private static final String SHARE = ".share-";
  private static final Pattern TEXT =
      Pattern.compile("1 ([1-9]\\d{0,2}) ([1-9]\\d{0,2}) ((?:[0-9a-f]{2})+) ([0-9a-f]{8})");

  /**
   * One share: the values at {@code number} of polynomials over {@link GaloisField}, one for each
   * byte of the secret, which is their value at 0.
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Share(int count, int number, byte[] values) {
    String text() {
      var start = "1 " + count + " " + number + " " + HexFormat.of().formatHex(values);
      return start + " " + crc32c(start);
    }

    static Optional<Share> parse(String text) {
      Matcher found = TEXT.matcher(text.strip());
      if (!found.matches()
          || !crc32c(text.substring(0, found.start(4) - 1)).equals(found.group(4))) {
        return Optional.empty();
      }
      return Optional.of(
          new Share(
              Integer.parseInt(found.group(1)),
              Integer.parseInt(found.group(2)),
              HexFormat.of().parseHex(found.group(3))));
    }
  }

  /** Returns the number of shares that restore the secret. */
  private static int threshold(int count) {
    return Math.ceilDiv(count, 2);
  }

  private static String crc32c(String text) {
    var crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.US_ASCII));
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  /** Makes the disks have shares of this text. */
  public void store(String text, List<Path> disks) throws IOException {
    if (disks.isEmpty()) {
      return;
    }
    var sets = sets(disks);
    if (!sets.isEmpty()) {
      var newest = sets.lastEntry().getValue();
      boolean isComplete =
          newest.size() == disks.size()
              && newest.stream().allMatch(share -> share.count == disks.size());
      if (isComplete && join(newest).equals(Optional.of(text))) {
        return;
      }
    }
    long set = sets.isEmpty() ? 1 : sets.lastKey() + 1;
    var shares = split(text.getBytes(StandardCharsets.UTF_8), disks.size());
    for (int i = 0; i < disks.size(); i++) {
      Folders.writePrivately(disks.get(i).resolve(name + SHARE + set), shares.get(i).text());
    }
    for (var disk : disks) {
      for (var file : files(disk)) {
        if (setOf(file) < set) {
          Files.delete(file);
        }
      }
    }
  }

  /** Returns the text if enough disks have shares of it. */
  public Optional<String> find(Collection<Path> disks) throws IOException {
    return sets(disks).descendingMap().values().stream()
        .map(SharedSecret::join)
        .flatMap(Optional::stream)
        .findFirst();
  }

  /** Returns true if at least one disk has a share. */
  public boolean hasShares(Collection<Path> disks) throws IOException {
    return !sets(disks).isEmpty();
  }

  /** Returns the readable shares by the number of their set. */
  private TreeMap<Long, List<Share>> sets(Collection<Path> disks) throws IOException {
    var sets = new TreeMap<Long, List<Share>>();
    for (var disk : disks) {
      for (var file : files(disk)) {
        Share.parse(PrivateFile.read(file))
            .ifPresent(
                share -> sets.computeIfAbsent(setOf(file), _ -> new ArrayList<>()).add(share));
      }
    }
    return sets;
  }

  private List<Path> files(Path disk) throws IOException {
    try (var entries = Files.newDirectoryStream(disk, name + SHARE + "[0-9]*")) {
      var files = new ArrayList<Path>();
      entries.forEach(files::add);
      files.removeIf(file -> file.toString().endsWith(".new"));
      return files;
    }
  }

  private long setOf(Path file) {
    return Long.parseLong(file.getFileName().toString().substring((name + SHARE).length()));
  }

  // Not by Bouncy Castle: its ShamirSecretSplitter 1.84 fails unless the secret has as many bytes
  // as there are shares.
  private static List<Share> split(byte[] secret, int count) {
    int threshold = threshold(count);
    var random = new SecureRandom();
    var coefficients = new byte[threshold][secret.length];
    coefficients[0] = secret;
    for (int degree = 1; degree < threshold; degree++) {
      random.nextBytes(coefficients[degree]);
    }
    return IntStream.rangeClosed(1, count)
        .mapToObj(
            number -> {
              var values = new byte[secret.length];
              for (int degree = threshold - 1; degree >= 0; degree--) {
                for (int i = 0; i < values.length; i++) {
                  values[i] =
                      (byte)
                          (GaloisField.multiply(values[i] & 0xff, number)
                              ^ coefficients[degree][i]);
                }
              }
              return new Share(count, number, values);
            })
        .toList();
  }

  /** Interpolates the polynomials at 0; empty if there are too few shares. */
  private static Optional<String> join(List<Share> shares) {
    var distinct =
        shares.stream()
            .collect(Collectors.toMap(Share::number, share -> share, (first, _) -> first));
    int threshold = threshold(shares.getFirst().count);
    if (distinct.size() < threshold) {
      return Optional.empty();
    }
    var used = distinct.values().stream().limit(threshold).toList();
    var secret = new byte[used.getFirst().values.length];
    for (var share : used) {
      int weight = 1;
      for (var other : used) {
        if (other.number != share.number) {
          weight =
              GaloisField.multiply(
                  weight, GaloisField.divide(other.number, other.number ^ share.number));
        }
      }
      for (int i = 0; i < secret.length; i++) {
        secret[i] ^= (byte) GaloisField.multiply(share.values[i] & 0xff, weight);
      }
    }
    return Optional.of(new String(secret, StandardCharsets.UTF_8));
  }
}
