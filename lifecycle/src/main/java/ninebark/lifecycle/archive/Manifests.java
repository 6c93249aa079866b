package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ReadRefusedException;
import ninebark.storagenode.text.Texts;

/**
 * Lists, reads and uploads the manifests of an archive.
 *
 * <p>An object counts as a manifest only if its name has a valid MAC, its content is sealed with
 * the version of the root key that made the name, and the content has the time in the name. So an
 * authentic manifest that is replayed under another name is refused, and so is a version that the
 * holder of a replaced key adds to a newer name.
 *
 * <p>Threads: safe.
 */
public final class Manifests {
  /** Limits what a forged manifest can inflate to. */
  private static final int MAX_INFLATED_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 32, Provider.MAX_READ_BYTES, 64 << 20);

  /** Limits what each of many simultaneous reads can receive, and inflate to. */
  private static final int MAX_SMALL_BYTES = MAX_INFLATED_BYTES / Chains.PARALLEL_READS;

  /** Far more than a real manifest abandons. A reader may send requests for each of them. */
  private static final int MAX_ABANDONED = 256;

  /** The digests and addresses of a lineage, which readers keep in memory and print. */
  private static final int MAX_TEXT_CHARS = 4096;

  /** So many manifests of one time are remembered, so that their copies are passed on only once. */
  private static final int MAX_REMEMBERED = 1_000;

  private final Provider provider;
  private final DataCipher key;
  private final ArchiveNames names;

  /** Receives each version of each name that has the form of a manifest's name. */
  public interface Visitor {
    void visit(Instant time, Provider.Listed object) throws IOException;
  }

  Manifests(Provider provider, DataCipher key, ArchiveNames names) {
    this.provider = provider;
    this.key = key;
    this.names = names;
  }

  /** Lists the names, without reading any manifest. */
  public ManifestListing list() throws IOException {
    return list(Optional.empty(), Instant.MAX);
  }

  /**
   * @param after only later names are listed
   * @param foreignUntil later names without a valid MAC are ignored
   */
  public ManifestListing list(Optional<Instant> after, Instant foreignUntil) throws IOException {
    var listing = new ManifestListing(names, key.newestVersion(), foreignUntil);
    forEach(after, listing::add);
    return listing;
  }

  /**
   * Lists the newest name of a listing again, and adds all that follows it. Links find a manifest
   * that a listing has skipped, except for the newest one, so the end of a listing must come from
   * {@linkplain Provider#listAtOnce a single response}.
   *
   * @return false if no single response has shown that name together with all later names
   */
  boolean confirmEnd(ManifestListing listing) throws IOException {
    var newest = listing.newest();
    if (newest.isEmpty()) {
      return true;
    }
    var end =
        provider.listAtOnce(
            ArchiveFormat.MANIFESTS + ArchiveFormat.FIRST_DIGIT, ArchiveFormat.name(newest.get()));
    boolean hasNewest = false;
    for (var object : end.orElse(List.of())) {
      var time = ArchiveFormat.manifestOf(object.name());
      if (time.isPresent()) {
        listing.add(time.get(), object);
        hasNewest |= time.equals(newest);
      }
    }
    return hasNewest;
  }

  /**
   * Returns true if a single response shows that a listing has skipped no name between a manifest
   * and its predecessor. The notice of a copy of the server is the newest manifest and has an old
   * state, and no link leads from it to the real store's manifests, whose names lie in that gap.
   */
  boolean confirmGap(ManifestListing listing, Instant previous, Instant tip) throws IOException {
    var response =
        provider.listAtOnce(
            ArchiveFormat.MANIFESTS + ArchiveFormat.FIRST_DIGIT, ArchiveFormat.name(previous));
    boolean hasTip = false;
    for (var object : response.orElse(List.of())) {
      var time = ArchiveFormat.manifestOf(object.name());
      hasTip |= time.equals(Optional.of(tip));
      if (time.filter(at -> at.isAfter(previous) && at.isBefore(tip))
          .filter(at -> !listing.entries().containsKey(at) && isAuthentic(at, object.name()))
          .isPresent()) {
        return false;
      }
    }
    return hasTip;
  }

  /** Streams the versions of the names after a time, including planted names. */
  public void forEach(Optional<Instant> after, Visitor visitor) throws IOException {
    provider.forEach(
        ArchiveFormat.MANIFESTS + ArchiveFormat.FIRST_DIGIT,
        after.map(ArchiveFormat::name).orElse(""),
        object -> {
          var time = ArchiveFormat.manifestOf(object.name());
          if (time.isPresent() && after.stream().allMatch(time.get()::isAfter)) {
            visitor.visit(time.get(), object);
          }
        });
  }

  /** Returns true if a holder of the root key has made this name. */
  public boolean isAuthentic(Instant time, String name) {
    return names.authenticate(time, name).isPresent();
  }

  /**
   * Reads a listed manifest.
   *
   * @throws DamagedObjectException if no copy and no version of it is intact
   */
  public StoredManifest read(Instant time, int keyVersion) throws IOException {
    return new Search(time, named -> named == keyVersion, _ -> true).run(keyVersion);
  }

  /**
   * Reads a manifest that a walk has seen.
   *
   * @throws DamagedObjectException if the provider no longer returns it
   */
  public StoredManifest read(ManifestSummary seen) throws IOException {
    return new Search(seen.time(), named -> named == seen.keyVersion(), seen.link()::matches)
        .run(seen.keyVersion());
  }

  /**
   * Reads the current version of a manifest's first copy, with so little memory that many threads
   * can do that at once. Returns empty if it is large, or if anything fails, which {@link
   * #read(Instant, int)} then finds out.
   */
  Optional<StoredManifest> readIfSmall(Instant time, int keyVersion) {
    var name = names.manifest(time, keyVersion, 0);
    try {
      return Optional.of(
          open(time, name, provider.read(name, 0, MAX_SMALL_BYTES), MAX_SMALL_BYTES));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /**
   * Streams each authentic manifest of a period, from all names, versions and root keys, and
   * without regard to chains. So no forgery can keep a real manifest from the visitor.
   *
   * @param until is included
   * @param refusals receives the provider's error for each version that it does not return
   */
  void forEachAuthentic(
      Instant from, Instant until, Consumer<ManifestSummary> visitor, Consumer<String> refusals)
      throws IOException {
    var first = ArchiveFormat.name(ArchiveFormat.nearestNamed(from));
    var last = ArchiveFormat.name(ArchiveFormat.nearestNamed(until));
    int common = Arrays.mismatch(first.toCharArray(), last.toCharArray());
    var prefix =
        common < 0
            ? first
            : first.substring(0, Math.max(common, ArchiveFormat.MANIFESTS.length() + 1));
    var seen = new LinkedHashSet<Manifest.Link>();
    provider.forEach(
        prefix,
        common < 0 ? "" : first,
        object -> {
          var time =
              ArchiveFormat.manifestOf(object.name())
                  .filter(at -> !at.isBefore(from) && !at.isAfter(until))
                  .filter(at -> isAuthentic(at, object.name()));
          if (time.isEmpty() || object.length() > Provider.MAX_READ_BYTES) {
            return;
          }
          try {
            var sealed = provider.read(object.name(), object.version(), 0, Provider.MAX_READ_BYTES);
            var summary = ManifestSummary.of(open(time.get(), object.name(), sealed));
            if (seen.add(summary.link())) {
              visitor.accept(summary);
            }
            if (seen.size() > MAX_REMEMBERED) {
              seen.removeFirst();
            }
          } catch (ReadRefusedException refused) {
            refusals.accept(object.name() + ": " + Failures.describe(refused));
          } catch (DamagedObjectException _) {
            // This version is no manifest.
          }
        });
  }

  /**
   * Reads the manifest of a time that meets a condition, from any copy and any version.
   *
   * @param keyVersion the version of the root key whose names are tried before a listing
   * @throws DamagedObjectException if there is no such manifest
   */
  public StoredManifest read(Instant time, int keyVersion, Predicate<Manifest> isWanted)
      throws IOException {
    return new Search(time, _ -> true, isWanted).run(keyVersion);
  }

  /** Reads the manifest that a link names; empty if it is missing or damaged. */
  public Optional<StoredManifest> find(Manifest.Link link) throws IOException {
    try {
      return Optional.of(read(link.time(), key.newestVersion(), link::matches));
    } catch (DamagedObjectException _) {
      return Optional.empty();
    }
  }

  /** One attempt to read a manifest, with the reason why it has failed so far. */
  private final class Search {
    private final Instant time;
    private final IntPredicate isWantedKey;
    private final Predicate<Manifest> isWanted;
    private Optional<IOException> failure = Optional.empty();

    /** The best result so far, in case the expected version of the root key has none. */
    private Optional<StoredManifest> ofOlderKey = Optional.empty();

    Search(Instant time, IntPredicate isWantedKey, Predicate<Manifest> isWanted) {
      this.time = time;
      this.isWantedKey = isWantedKey;
      this.isWanted = isWanted;
    }

    StoredManifest run(int keyVersion) throws IOException {
      for (int copy = 0; copy < ArchiveNames.MANIFEST_COPIES; copy++) {
        var found = attempt(names.manifest(time, keyVersion, copy), Optional.empty());
        if (found.isPresent()) {
          return found.get();
        }
      }
      return provider
          .search(ArchiveFormat.name(time), "", object -> examine(object, keyVersion))
          .or(() -> ofOlderKey)
          .orElseThrow(() -> failure.orElseThrow());
    }

    /**
     * Ends the search only at a manifest of the expected key. A link of release 0.1.0 has no
     * digest, so a forgery under a replaced key fits it too, and may be listed before the real
     * manifest.
     */
    private Optional<StoredManifest> examine(Provider.Listed object, int keyVersion)
        throws IOException {
      var name = names.authenticate(time, object.name());
      if (object.length() > Provider.MAX_READ_BYTES
          || name.isEmpty()
          || !isWantedKey.test(name.get().keyVersion())) {
        return Optional.empty();
      }
      var found = attempt(object.name(), object.version());
      ofOlderKey =
          Stream.concat(ofOlderKey.stream(), found.stream())
              .max(Comparator.comparingInt(StoredManifest::keyVersion));
      return found.filter(stored -> stored.keyVersion() >= keyVersion);
    }

    private Optional<StoredManifest> attempt(String name, Optional<String> version)
        throws IOException {
      try {
        var found = open(time, name, provider.read(name, version, 0, Provider.MAX_READ_BYTES));
        if (!isWanted.test(found.manifest())) {
          throw new DamagedObjectException(name, "was replaced by another manifest");
        }
        return Optional.of(found);
      } catch (DamagedObjectException damaged) {
        failure = failure.or(() -> Optional.of(damaged));
      } catch (ReadRefusedException refused) {
        failure = Optional.of(refused);
      }
      return Optional.empty();
    }
  }

  private StoredManifest open(Instant time, String name, byte[] sealed)
      throws DamagedObjectException {
    return open(time, name, sealed, MAX_INFLATED_BYTES);
  }

  private StoredManifest open(Instant time, String name, byte[] sealed, int maxBytes)
      throws DamagedObjectException {
    int named = names.authenticate(time, name).orElseThrow().keyVersion();
    // Release 0.1.0 made the name first, so a rotation could come between name and content.
    for (int version = named; ; version++) {
      try {
        var manifest =
            ArchiveFormat.MANIFEST.openUntrusted(key.ofVersion(version), name, sealed, maxBytes);
        if (!manifest.time().equals(time)) {
          throw new DamagedObjectException(
              name, "found the manifest of %s, expected %s".formatted(manifest.time(), time));
        }
        if (manifest.previous().filter(before -> !before.isBefore(time)).isPresent()) {
          throw new DamagedObjectException(name, "is older than its predecessor");
        }
        if (!Stream.concat(manifest.previous().stream(), manifest.abandoned().stream())
            .allMatch(ArchiveFormat::hasName)) {
          throw new DamagedObjectException(name, "refers to a time that no manifest can have");
        }
        if (!manifest.lineage().stream().allMatch(Manifests::isPlausible)) {
          throw new DamagedObjectException(name, "has a lineage that no store would write");
        }
        return new StoredManifest(manifest, named);
      } catch (DamagedObjectException damaged) {
        if (version == key.newestVersion()) {
          throw damaged;
        }
      }
    }
  }

  private static boolean isPlausible(Manifest.Lineage lineage) {
    return lineage.abandoned().size() <= MAX_ABANDONED
        && Stream.of(lineage.previousDigest(), lineage.folder())
            .allMatch(
                text -> Texts.consistsOf(text, 0, MAX_TEXT_CHARS, c -> !Character.isISOControl(c)));
  }

  /** Uploads all copies of a manifest. */
  void create(StoredManifest stored, Optional<Instant> lockedUntil) throws IOException {
    var sealed = seal(stored);
    for (var name : namesOf(stored)) {
      provider.create(name, List.of(sealed), lockedUntil);
    }
  }

  /** Uploads the second copy of a manifest, if an interruption has left only the first. */
  public void complete(StoredManifest stored, Optional<Instant> lockedUntil) throws IOException {
    var versions = new AuthenticVersions(provider);
    for (var name : namesOf(stored)) {
      try {
        var _ = versions.read(name, 1, (version, _) -> provider.read(name, version, 0, 1));
      } catch (DamagedObjectException _) {
        provider.create(name, List.of(seal(stored)), lockedUntil);
      }
    }
  }

  /** Reads each copy of a manifest, and describes those that have no intact version. */
  public List<String> damagedCopies(StoredManifest stored) throws IOException {
    var versions = new AuthenticVersions(provider);
    var link = stored.manifest().link();
    var damage = new ArrayList<String>();
    for (var name : namesOf(stored)) {
      try {
        var _ =
            versions.read(
                name,
                Provider.MAX_READ_BYTES,
                (version, _) -> {
                  var sealed = provider.read(name, version, 0, Provider.MAX_READ_BYTES);
                  if (!link.matches(open(link.time(), name, sealed).manifest())) {
                    throw new DamagedObjectException(name, "was replaced by another manifest");
                  }
                  return link;
                });
      } catch (DamagedObjectException | ReadRefusedException damaged) {
        damage.add(
            "%s (%s); its other copy is used".formatted(Failures.describe(damaged), link.time()));
      }
    }
    return damage;
  }

  private byte[] seal(StoredManifest stored) throws IOException {
    return ArchiveFormat.MANIFEST.seal(key.ofVersion(stored.keyVersion()), stored.manifest());
  }

  /** Returns the name of the first copy of a manifest. */
  public String nameOf(Instant time, int keyVersion) {
    return names.manifest(time, keyVersion, 0);
  }

  /** Returns the names of all copies of a manifest. */
  public List<String> namesOf(StoredManifest stored) {
    int count = stored.manifest().lineage().isPresent() ? ArchiveNames.MANIFEST_COPIES : 1;
    return IntStream.range(0, count)
        .mapToObj(copy -> names.manifest(stored.time(), stored.keyVersion(), copy))
        .toList();
  }
}
