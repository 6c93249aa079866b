package ninebark.lifecycle.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Predicate;
import ninebark.erasure.checksum.Sha256;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.WrongKeyException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ReadRefusedException;
import ninebark.storagenode.record.RecordReader;

/**
 * Reads an archive, and verifies what it returns. It reads each pack from whichever {@linkplain
 * AuthenticVersions version is authentic}, and a record from its mirror if its pack is damaged. If
 * neither helps, missing or changed bytes cause a {@link DamagedObjectException}.
 *
 * <p>Threads: one, except for {@link #readUnverified} and {@link #verify}.
 */
public final class Archive {
  /** The size of a pack that {@link #forEachPending} has visited, until that method returns. */
  public static final long VISITED = -1;

  private static final int WINDOW_COUNT = 8;
  private static final int MAX_WINDOW_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 256, 1 << 19, 4 << 20);

  /** Limits the listed names without a valid MAC, of which an intruder can plant any number. */
  private static final int MAX_FOREIGN_PACKS = 10_000;

  private static final long MAX_PACK_BYTES = PackWriter.MAX_BYTES + ArchiveFormat.TRAILER_BYTES;

  /** The bytes of records that may be in the heap at once although they may be forged. */
  private static final int MAX_UNVOUCHED_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 16, 0, Integer.MAX_VALUE);

  private static final int MAX_HELD_RECORDS = 512;

  private final Provider provider;
  private final DataCipher cipher;
  private final boolean isTier;
  private final ArchiveNames names;
  private final Manifests manifests;
  private final AuthenticVersions versions;

  /**
   * Bytes that were read ahead; the least recently used first. A pack can have several windows,
   * because the drain of a tier reads it at several places in turn.
   */
  private final List<Window> windows = new ArrayList<>();

  private Optional<Damage> firstDamage = Optional.empty();

  private RecordObserver recordObserver = _ -> {};

  /** See {@link #limitRecordsOf}. */
  private OptionalInt maxRecordBytes = OptionalInt.empty();

  private OptionalInt maxCatalogRecordBytes = OptionalInt.empty();

  /** A pack that a read has found missing or changed. */
  public record Damage(StripeId pack, String description) {}

  /** Sees each range of the settings, tables and pages that are read. */
  interface RecordObserver {
    void see(PackRange range) throws IOException;
  }

  private record Window(StripeId pack, Optional<String> version, int offset, ByteBuffer bytes) {
    /** Returns true if the range is within so many lengths of the window from its start. */
    boolean reaches(PackRange range, int lengths) {
      return range.offset() >= offset && range.end() <= offset + (long) lengths * bytes.limit();
    }
  }

  /** Opens a backup. */
  public Archive(Provider provider, DataCipher cipher) {
    this(provider, cipher, Optional.empty());
  }

  /**
   * Opens the archive of a tier, or else a backup. Names and manifests of each tier have keys of
   * their own. Otherwise a tier's manifest, copied into a backup, would pass as a moment without
   * most objects.
   */
  public Archive(Provider provider, DataCipher cipher, Optional<String> tier) {
    var manifestKey = tier.map(name -> ArchiveFormat.keyOf(cipher, "tier " + name)).orElse(cipher);
    this.provider = provider;
    this.cipher = cipher;
    isTier = tier.isPresent();
    names = new ArchiveNames(manifestKey);
    manifests = new Manifests(provider, manifestKey, names);
    versions = new AuthenticVersions(provider);
  }

  public Provider provider() {
    return provider;
  }

  public DataCipher cipher() {
    return cipher;
  }

  public boolean isTier() {
    return isTier;
  }

  ArchiveNames names() {
    return names;
  }

  public Manifests manifests() {
    return manifests;
  }

  /** Receives the versions of packs in a listing. */
  public interface PackVisitor {
    void visit(StripeId pack, Provider.Listed object) throws IOException;
  }

  /**
   * Lists the lengths of the packs, and shows each version to the visitor. A pack with several
   * versions gets the greatest length that a real pack could have.
   */
  public PackSizes packLengths(PackVisitor visitor) throws IOException {
    var lengths = new PackSizes();
    forEachPack((pack, object) -> {
      lengths.merge(pack, object.length() > MAX_PACK_BYTES ? 0 : object.length(), Math::max);

      visitor.visit(pack, object);
    });
    return lengths;
  }

  /**
   * Visits all versions of the pending packs, and then removes those packs. Packs that the provider
   * does not list stay pending.
   */
  public void forEachPending(PackSizes pending, PackVisitor visitor) throws IOException {
    if (pending.count() == 0) {
      return;
    }

    forEachPack((pack, object) -> {
      if (pending.contains(pack)) {
        pending.put(pack, VISITED);
        visitor.visit(pack, object);
      }
    });
    for (var pack : pending) {
      if (pending.find(pack).orElseThrow() == VISITED) {
        pending.remove(pack);
      }
    }
  }

  /**
   * Streams all versions of the packs of the {@link ManifestWriter}, but of a limited number of
   * others. So planted names cannot fill the heap.
   */
  private void forEachPack(PackVisitor visitor) throws IOException {
    var foreign = new HashSet<StripeId>();
    Predicate<StripeId> isAdmitted =
        pack ->
            names.keyVersion(pack).isPresent()
                || foreign.contains(pack)
                || (foreign.size() < MAX_FOREIGN_PACKS && foreign.add(pack));
    provider.forEach(
        ArchiveFormat.PACKS + ArchiveFormat.FIRST_DIGIT,
        "",
        object -> {
          var pack = ArchiveFormat.packOf(object.name()).filter(isAdmitted);
          if (pack.isPresent()) {
            visitor.visit(pack.get(), object);
          }
        });
  }

  /** Returns true if the holder of a replaced root key could forge the trailer of this pack. */
  public boolean hasReplacedKey(StripeId pack) {
    return names.keyVersion(pack).orElse(0) < cipher.newestVersion();
  }

  public StoreSettings settings(Manifest manifest) throws IOException {
    return read(ArchiveFormat.SETTINGS, manifest.settings());
  }

  /** Returns the documents of all identities, with their secrets. */
  public Map<String, String> identities(StoreSettings settings) throws IOException {
    return read(ArchiveFormat.IDENTITIES, settings.identities()).byName();
  }

  /**
   * @param ranges none for a document that is known to be lost
   */
  public String document(List<PackRange> ranges) throws IOException {
    if (ranges.isEmpty()) {
      throw new DamagedObjectException("the list of buckets", "is damaged");
    }
    return read(ArchiveFormat.DOCUMENT, ranges);
  }

  /**
   * Returns the packs that a manifest references, each with the end of its last referenced range.
   */
  public PackSizes packsOf(Manifest manifest) throws IOException {
    var ends = new PackSizes();
    Consumer<PackRange> add =
        range -> range.packs().forEach(pack -> ends.merge(pack, range.end(), Math::max));
    manifest.settings().forEach(add);
    settings(manifest).ranges().forEach(add);
    for (var run : manifest.referencedRuns()) {
      run.table().forEach(add);
      addPacks(run.table(), run.height(), ends);
    }
    return ends;
  }

  private void addPacks(List<PackRange> table, int height, PackSizes ends) throws IOException {
    var pages = RunTableFormat.readPacks(table(table), ends);
    for (int at = 0; height > 0 && at < pages.size(); at++) {
      addPacks(pages.get(at).ranges(), height - 1, ends);
    }
  }

  /**
   * Limits the size of the records that this object reads from now on, because a replaced root key
   * may have forged the manifest that leads to them. A {@link Catalog} holds a page and a table of
   * each height for each run, so these share their limit.
   */
  public void limitRecordsOf(Manifest manifest) throws IOException {
    long heldCount =
        manifest.referencedRuns().stream().mapToLong(run -> 2L + Math.max(0, run.height())).sum();
    if (heldCount > MAX_HELD_RECORDS) {
      throw new IOException(
          ArchiveFormat.name(manifest.time())
              + ": has more runs or higher tables than any store writes, so it is forged");
    }
    maxRecordBytes = OptionalInt.of(MAX_UNVOUCHED_BYTES / 2);
    maxCatalogRecordBytes = OptionalInt.of((int) (MAX_UNVOUCHED_BYTES / Math.max(2, heldCount)));
  }

  <T> T read(ArchiveFormat<T> format, List<PackRange> ranges) throws IOException {
    var limit = format.equals(ArchiveFormat.PAGE) ? maxCatalogRecordBytes : maxRecordBytes;
    return format.openWithin(
        cipher, ArchiveFormat.name(ranges.getFirst().pack()), join(ranges, limit), limit);
  }

  RecordReader table(List<PackRange> ranges) throws IOException {
    var limit = maxCatalogRecordBytes;
    return ArchiveFormat.TABLE.openLarge(
        cipher, ArchiveFormat.name(ranges.getFirst().pack()), join(ranges, limit), limit);
  }

  private byte[] join(List<PackRange> ranges, OptionalInt maxBytes) throws IOException {
    ArchiveFormat.requireWithin(
        ArchiveFormat.name(ranges.getFirst().pack()),
        ranges.stream().mapToLong(range -> Integer.toUnsignedLong(range.length())).sum(),
        maxBytes);
    var joined = ByteBuffer.allocate(ranges.stream().mapToInt(PackRange::length).sum());
    for (var range : ranges) {
      recordObserver.see(range);
      joined.put(read(range));
    }
    return joined.array();
  }

  void setRecordObserver(RecordObserver observer) {
    recordObserver = observer;
  }

  /** Returns the first damage that reads have met, also if a mirror has made up for it. */
  public Optional<Damage> firstDamage() {
    return firstDamage;
  }

  /** Reads a range. Neighbouring ranges share requests. */
  public byte[] read(PackRange range) throws IOException {
    try {
      return readCopy(range.pack(), range);
    } catch (DamagedObjectException | ReadRefusedException first) {
      if (first instanceof DamagedObjectException && firstDamage.isEmpty()) {
        firstDamage = Optional.of(new Damage(range.pack(), Failures.describe(first)));
      }
      if (range.mirror().isEmpty()) {
        throw first;
      }
      try {
        return readCopy(range.mirror().get(), range);
      } catch (DamagedObjectException second) {
        first.addSuppressed(second);
        throw first;
      }
    }
  }

  /** Reads a range from either its pack or its mirror, without a fallback to the other copy. */
  byte[] readCopy(StripeId pack, PackRange range) throws IOException {
    var name = ArchiveFormat.name(pack);
    return versions.read(
        name,
        range.end(),
        (version, length) -> {
          requirePlausible(name, length, range.end());
          var bytes =
              range.length() >= MAX_WINDOW_BYTES
                  ? provider.read(name, version, range.offset(), range.length())
                  : readAhead(pack, version, range);
          try {
            return verified(name, range, bytes);
          } catch (DamagedObjectException damaged) {
            // The other bytes that were read ahead may be garbled too.
            windows.removeIf(window -> window.pack.equals(pack));
            throw damaged;
          }
        });
  }

  /**
   * Reads bytes that the caller authenticates. If they are wrong, {@link #read(PackRange)} finds
   * the authentic version, which this method then uses too.
   */
  public byte[] readUnverified(StripeId pack, long offset, int length) throws IOException {
    var name = ArchiveFormat.name(pack);
    return versions.read(
        name,
        offset + length,
        (version, listedLength) -> {
          requirePlausible(name, listedLength, offset + length);
          var bytes = provider.read(name, version, offset, length);
          if (bytes.length < length) {
            throw new DamagedObjectException(name, "is truncated");
          }
          return bytes;
        });
  }

  /**
   * Reads a range without reading ahead, and compares it with its digest. Threads: safe.
   *
   * @throws DamagedObjectException if no version of the pack has these bytes
   */
  public byte[] readAlone(PackRange range) throws IOException {
    var name = ArchiveFormat.name(range.pack());
    return versions.read(
        name,
        range.end(),
        (version, length) -> {
          requirePlausible(name, length, range.end());
          return verified(
              name, range, provider.read(name, version, range.offset(), range.length()));
        });
  }

  /** Returns the bytes of a range if they have its digest. */
  private static byte[] verified(String name, PackRange range, byte[] bytes)
      throws DamagedObjectException {
    if (!range.sha256().equals(Sha256.hex(bytes))) {
      throw new DamagedObjectException(
          name, bytes.length < range.length() ? "is truncated" : "was changed");
    }
    return bytes;
  }

  /** Saves the request for a version that cannot be the pack. */
  private static void requirePlausible(String name, long length, long minLength)
      throws DamagedObjectException {
    if (length < minLength || length > MAX_PACK_BYTES) {
      throw new DamagedObjectException(name, "has a wrong length");
    }
  }

  private byte[] readAhead(StripeId pack, Optional<String> version, PackRange range)
      throws IOException {
    var nearest =
        windows.stream()
            .filter(each -> each.pack.equals(pack) && each.version.equals(version))
            .filter(each -> each.reaches(range, 4))
            .max(Comparator.comparingLong(each -> (long) each.offset + each.bytes.limit()));
    Window window;
    if (nearest.isPresent() && nearest.get().reaches(range, 1)) {
      window = nearest.get();
    } else {
      int ahead = nearest.map(each -> 8 * each.bytes.limit()).orElse(64 << 10);
      var bytes =
          provider.read(
              ArchiveFormat.name(pack),
              version,
              range.offset(),
              Math.clamp(ahead, range.length(), MAX_WINDOW_BYTES));
      window = new Window(pack, version, range.offset(), ByteBuffer.wrap(bytes));
    }
    nearest.ifPresent(windows::remove);
    windows.add(window);
    if (windows.size() > WINDOW_COUNT) {
      windows.removeFirst();
    }
    int from = range.offset() - window.offset;
    var bytes = new byte[Math.min(range.length(), window.bytes.limit() - from)];
    window.bytes.get(from, bytes);
    return bytes;
  }

  /**
   * Reads a whole pack of the {@link ManifestWriter}, and fails unless one of its versions matches
   * its trailer.
   */
  public void verify(StripeId pack, long length) throws IOException {
    var _ =
        versions.read(
            ArchiveFormat.name(pack),
            length,
            (version, listedLength) -> {
              verify(pack, version, listedLength);
              return version;
            });
  }

  private void verify(StripeId pack, Optional<String> version, long length) throws IOException {
    var name = ArchiveFormat.name(pack);
    requirePlausible(name, length, ArchiveFormat.TRAILER_BYTES + 1);
    long end = length - ArchiveFormat.TRAILER_BYTES;
    // The trailer comes first, so that most planted versions are not downloaded.
    var expected =
        openTrailer(pack, provider.read(name, version, end, ArchiveFormat.TRAILER_BYTES));
    var digest = ArchiveFormat.startDigest(pack);
    for (long at = 0; at < end; at += PackWriter.PIECE_BYTES) {
      digest.update(
          provider.read(name, version, at, (int) Math.min(PackWriter.PIECE_BYTES, end - at)));
    }
    if (!Arrays.equals(digest.digest(), expected)) {
      throw new DamagedObjectException(name, "was changed");
    }
  }

  /** Accepts no version of the root key that was replaced before the pack got its name. */
  private byte[] openTrailer(StripeId pack, byte[] trailer) throws IOException {
    var padded = Arrays.copyOf(trailer, ArchiveFormat.TRAILER_BYTES);
    for (int version = names.keyVersion(pack).orElse(0); ; version++) {
      try {
        return ArchiveFormat.trailerKey(cipher.ofVersion(version)).decrypt(padded);
      } catch (WrongKeyException _) {
        if (version == cipher.newestVersion()) {
          throw new DamagedObjectException(ArchiveFormat.name(pack), "was changed or truncated");
        }
      }
    }
  }
}
