package ninebark.deploy.setup.credentials;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import ninebark.erasure.gf.GaloisField;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.DriveUse;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.StalledDevices;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A secret file whose shares lie on several disks. Half of them restore the file, fewer reveal
 * nothing about it. So the file survives the loss of its own drive, and a disk can be given away.
 *
 * <p>Each disk has a file {@code NAME.share-SET}, whose text is {@code 1 COUNT NUMBER SHARE
 * CRC32C}: the format's version, the number of shares, the number of this share, and its bytes and
 * the checksum of all before in hexadecimal. When the disks or the secret change, a new set
 * replaces the old one. A missing share is also repaired by a new set, so that the shares on drives
 * which were given away at different times do not fit together.
 *
 * <p>Invariant: a set is deleted only after all disks have a newer set. Threads: one for each
 * secret.
 *
 * @param name the name of the secret file
 * @see <a href="https://doi.org/10.1145/359168.359176">Shamir, How to share a secret, 1979</a>
 */
public record SharedSecret(String name) {
  private static final Logger LOG = LoggerFactory.getLogger(SharedSecret.class);

  /** The most shares of a set, which is the number of elements other than 0 in the field. */
  public static final int MAX_COUNT = 255;

  /**
   * The number of a set exceeds all visible numbers by a random step. An offline disk may have a
   * share of an interrupted set, which would spoil a later set with the same number.
   */
  private static final int MAX_STEP = 1_000_000_000;

  private static final SecureRandom RANDOM = new SecureRandom();
  private static final String SHARE = ".share-";
  private static final String DRAFT = ".new";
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

    boolean complements(Share other) {
      return count == other.count && number != other.number && values.length == other.values.length;
    }

    static Optional<Share> parse(String text) {
      Matcher found = TEXT.matcher(text.strip());
      if (!found.matches()
          || !crc32c(text.strip().substring(0, found.start(4) - 1)).equals(found.group(4))) {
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

  /**
   * The disks that should have shares.
   *
   * @param usable the folders of those that take writes now
   * @param count the number of all, so that an outage never lowers the threshold
   */
  public record Holders(List<Path> usable, int count) {
    public Holders {
      usable = usable.stream().limit(MAX_COUNT).toList();
      count = Math.clamp(count, usable.size(), MAX_COUNT);
    }
  }

  /**
   * The set from which a start would restore the right text.
   *
   * @param count the number of shares into which the text was split
   * @param disks those whose shares were read and are right; none if there is no such set
   */
  public record Verified(long set, int count, Set<Path> disks) {
    public int threshold() {
      return SharedSecret.threshold(count);
    }

    private boolean isCompleteOn(Holders holders) {
      return count == holders.count && disks.containsAll(holders.usable);
    }
  }

  /** Verifies the shares of a text, and replaces them if any is missing, damaged or outdated. */
  public Verified store(String text, Holders holders) {
    return store(text, holders, false);
  }

  /**
   * Does the same, and can also renew a complete set.
   *
   * @param renews true for a scrub: reading these small files verifies only the page cache
   */
  public Verified store(String text, Holders holders, boolean renews) {
    var sets = sets(holders.usable);
    var found = verify(text, sets, holders);
    boolean areAllUsable = holders.usable.size() == holders.count;
    boolean isDue = !found.isCompleteOn(holders) || (renews && areAllUsable);
    if (isDue && !holders.usable.isEmpty() && holders.usable.size() >= threshold(holders.count)) {
      write(
          text,
          holders,
          found,
          (sets.isEmpty() ? 0 : sets.lastKey()) + RANDOM.nextInt(1, MAX_STEP));
      sets = sets(holders.usable);
      found = verify(text, sets, holders);
    }
    // An offline disk may return after another disk has failed, and its share must still fit then.
    if (areAllUsable && found.isCompleteOn(holders) && (isDue || sets.size() > 1)) {
      if (isDue && !renews && sets.size() > 1) {
        LOG.info("{} disks have new shares of {}", holders.count, name);
      }
      long current = found.set;
      delete(holders.usable, set -> set != current);
    }
    return found;
  }

  /** Writes a new set, and takes it back unless it is better than the present set. */
  private void write(String text, Holders holders, Verified present, long set) {
    var shares = split(text.getBytes(StandardCharsets.UTF_8), holders.count).iterator();
    var byPresence =
        holders.usable.stream()
            .collect(
                Collectors.partitioningBy(
                    disk -> present.count == holders.count && present.disks.contains(disk)));
    var lacking = byPresence.get(false);
    int writtenCount = write(lacking, set, shares);
    // A disk that keeps failing must not cause a new set on the other disks at each attempt.
    if (writtenCount > 0 || lacking.isEmpty()) {
      writtenCount += write(byPresence.get(true), set, shares);
      if (writtenCount < Math.max(threshold(holders.count), byPresence.get(true).size())) {
        delete(holders.usable, other -> other == set);
      }
    }
  }

  /** Returns the number of disks that have taken their shares. */
  private int write(List<Path> disks, long set, Iterator<Share> shares) {
    int count = 0;
    for (var disk : disks) {
      var text = shares.next().text();
      var written =
          on(
              disk,
              () -> {
                try (var _ = DriveUse.begin(disk)) {
                  Folders.writePrivately(disk.resolve(name + SHARE + set), text);
                }
                return disk;
              });
      count += written.isPresent() ? 1 : 0;
    }
    return count;
  }

  private void delete(List<Path> disks, LongPredicate sets) {
    for (var disk : disks) {
      // The files are chosen first, because a stalled deletion may continue after newer sets.
      for (var file : on(disk, () -> files(disk)).orElse(List.of())) {
        if (sets.test(setOf(file))) {
          var _ =
              on(
                  disk,
                  () -> {
                    try (var _ = DriveUse.begin(disk)) {
                      return Files.deleteIfExists(PinnedFolder.locate(file));
                    }
                  });
        }
      }
    }
  }

  /** Returns the result of work on a disk; empty if the disk fails or does not respond. */
  private <T> Optional<T> on(Path disk, Callable<T> work) {
    try {
      return Optional.of(StalledDevices.call(disk, work));
    } catch (IOException faulty) {
      LOG.warn("the share of {} on {} cannot be used: {}", name, disk, Failures.describe(faulty));
      return Optional.empty();
    }
  }

  private static Verified verify(
      String text, TreeMap<Long, Map<Path, Share>> sets, Holders holders) {
    return newest(sets)
        .filter(set -> join(set.getValue().values()).equals(text))
        .map(set -> {
          var all = set.getValue().values();
          var right = new HashMap<>(set.getValue());
          right
              .values()
              .removeIf(share -> !Arrays.equals(share.values, interpolate(all, share.number)));
          return new Verified(
              set.getKey(), all.iterator().next().count, Set.copyOf(right.keySet()));
        })
        .orElse(new Verified(0, holders.count, Set.of()));
  }

  /** Returns the newest set that has enough shares. */
  private static Optional<Map.Entry<Long, Map<Path, Share>>> newest(
      TreeMap<Long, Map<Path, Share>> sets) {
    return restorable(sets).findFirst();
  }

  private static Stream<Map.Entry<Long, Map<Path, Share>>> restorable(
      TreeMap<Long, Map<Path, Share>> sets) {
    return sets.descendingMap().entrySet().stream()
        .filter(set ->
            set.getValue().size() >= threshold(set.getValue().values().iterator().next().count));
  }

  /** Returns the text if enough disks have shares of it. */
  public Optional<String> find(Collection<Path> disks) {
    return newest(sets(disks)).map(set -> join(set.getValue().values()));
  }

  /**
   * Returns the texts of all sets with enough shares, for disks that may come from several
   * machines.
   */
  public List<String> findAll(Collection<Path> disks) {
    return restorable(sets(disks)).map(set -> join(set.getValue().values())).toList();
  }

  /** Returns true if at least one disk has a share. */
  public boolean hasShares(Collection<Path> disks) {
    return !sets(disks).isEmpty();
  }

  /** Returns the readable shares that fit together, by the number of their set and their disk. */
  private TreeMap<Long, Map<Path, Share>> sets(Collection<Path> disks) {
    var sets = new TreeMap<Long, Map<Path, Share>>();
    for (var disk : disks) {
      on(disk, () -> read(disk))
          .orElse(Map.of())
          .forEach((number, share) -> {
            var set = sets.computeIfAbsent(number, _ -> new LinkedHashMap<>());
            if (set.values().stream().allMatch(share::complements)) {
              set.put(disk, share);
            }
          });
    }
    return sets;
  }

  private Map<Long, Share> read(Path disk) throws IOException {
    var shares = new HashMap<Long, Share>();
    for (var file : files(disk)) {
      try {
        if (!file.toString().endsWith(DRAFT)) {
          Share.parse(PrivateFile.read(file)).ifPresent(share -> shares.put(setOf(file), share));
        }
      } catch (IOException damaged) {
        LOG.warn("{}: cannot be read: {}", file, Failures.describe(damaged));
      }
    }
    return shares;
  }

  /** Returns the files of shares, including the drafts of interrupted writes. */
  private List<Path> files(Path disk) throws IOException {
    var names =
        Pattern.compile(Pattern.quote(name + SHARE) + "\\d{1,18}(" + Pattern.quote(DRAFT) + ")?");
    return Folders.list(disk).stream()
        .filter(file -> names.matcher(file.getFileName().toString()).matches())
        .toList();
  }

  private long setOf(Path file) {
    return Long.parseLong(
        file.getFileName().toString().substring((name + SHARE).length()).replace(DRAFT, ""));
  }

  // Not by Bouncy Castle: its ShamirSecretSplitter 1.84 fails unless the secret has as many bytes
  // as there are shares.
  private static List<Share> split(byte[] secret, int count) {
    int threshold = threshold(count);
    var coefficients = new byte[threshold][secret.length];
    coefficients[0] = secret;
    for (int degree = 1; degree < threshold; degree++) {
      RANDOM.nextBytes(coefficients[degree]);
    }
    return IntStream.rangeClosed(1, count)
        .mapToObj(number -> {
          var values = new byte[secret.length];
          for (int degree = threshold - 1; degree >= 0; degree--) {
            for (int i = 0; i < values.length; i++) {
              values[i] =
                  (byte) (GaloisField.multiply(values[i] & 0xff, number) ^ coefficients[degree][i]);
            }
          }
          return new Share(count, number, values);
        })
        .toList();
  }

  private static String join(Collection<Share> shares) {
    return new String(interpolate(shares, 0), StandardCharsets.UTF_8);
  }

  /** Returns the values of the polynomials at a point, from the first shares that suffice. */
  private static byte[] interpolate(Collection<Share> shares, int point) {
    var used = shares.stream().limit(threshold(shares.iterator().next().count)).toList();
    var values = new byte[used.getFirst().values.length];
    for (var share : used) {
      int weight = 1;
      for (var other : used) {
        if (other.number != share.number) {
          weight =
              GaloisField.multiply(
                  weight, GaloisField.divide(other.number ^ point, other.number ^ share.number));
        }
      }
      for (int i = 0; i < values.length; i++) {
        values[i] ^= (byte) GaloisField.multiply(share.values[i] & 0xff, weight);
      }
    }
    return values;
  }
}
