package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.provider.Provider;

/** Uploads authentic manifests that no store would write. */
public final class ForgedManifests {
  private ForgedManifests() {}

  public static void plantWithoutSettings(Provider provider, DataCipher key, Instant time)
      throws IOException {
    plant(provider, key, UUID.randomUUID(), time, Optional.empty(), List.of());
  }

  /** Plants a manifest that has no objects, and names any time as that of its predecessor. */
  public static void plantWithPredecessor(
      Provider provider, DataCipher key, Instant time, Instant previous) throws IOException {
    plant(provider, key, UUID.randomUUID(), time, Optional.of(previous), List.of());
  }

  /** Plants a twin of a manifest that has no objects, and claims to precede any retention. */
  public static void plantAsExpired(Provider provider, DataCipher key, Manifest real)
      throws IOException {
    plant(provider, key, real.store(), real.time(), Optional.empty(), real.settings());
  }

  /** Plants a successor that names the time of a manifest, but has the content of another. */
  public static void plantBehind(
      Provider provider, DataCipher key, Instant previous, Manifest content) throws IOException {
    var time = previous.plusSeconds(1);
    var manifest =
        new Manifest(
            content.store(),
            time,
            time,
            Optional.of(previous),
            true,
            content.settings(),
            content.runs(),
            time,
            Map.of(),
            content.progress(),
            content.keep(),
            Optional.of(
                new Manifest.Lineage(content.digest(), time, List.of(), false, provider.address())),
            Optional.empty());
    new Archive(provider, key)
        .manifests()
        .create(new StoredManifest(manifest, key.newestVersion()), Optional.empty());
  }

  /** Plants a successor that claims to have scanned all keys, although it has no objects. */
  public static void plantAtEndOfScan(Provider provider, DataCipher key, Manifest real)
      throws IOException {
    var progress = new HashMap<>(real.progress());
    progress.replaceAll((_, each) -> each.scannedTo(Optional.of("~"), real.time()));
    plantSuccessor(provider, key, real, real.settings(), progress, Duration.ofSeconds(1));
  }

  /** Plants a successor without objects, so much later than a manifest. */
  static void plantSuccessor(
      Provider provider,
      DataCipher key,
      Manifest real,
      List<PackRange> settings,
      Map<Long, BucketProgress> progress,
      Duration delay)
      throws IOException {
    var time = real.time().plus(delay);
    var manifest =
        new Manifest(
            real.store(),
            time,
            time,
            Optional.of(real.time()),
            true,
            settings,
            List.of(),
            time,
            Map.of(),
            progress,
            real.keep(),
            Optional.empty(),
            Optional.empty());
    new Archive(provider, key)
        .manifests()
        .create(new StoredManifest(manifest, key.newestVersion()), Optional.empty());
  }

  /** Replaces each manifest by one without a lineage and a second copy, as of release 0.1.0. */
  public static void removeLineages(MemoryProvider provider, DataCipher key) throws IOException {
    var manifests = new Archive(provider, key).manifests();
    for (var entry : manifests.list().entries().entrySet()) {
      var stored = manifests.read(entry.getKey(), entry.getValue().keyVersion());
      manifests.namesOf(stored).forEach(provider.objects::remove);
      var real = stored.manifest();
      var old =
          new Manifest(
              real.store(),
              real.time(),
              real.finished(),
              real.previous(),
              real.isComplete(),
              real.settings(),
              real.runs(),
              real.merged(),
              real.newPacks(),
              real.progress(),
              real.keep(),
              Optional.empty(),
              Optional.empty());
      manifests.create(new StoredManifest(old, stored.keyVersion()), Optional.empty());
    }
  }

  /** Returns the name that the newest version of a key gives to a manifest. */
  public static String nameOf(DataCipher key, Instant time) {
    return new ArchiveNames(key).manifest(time, key.newestVersion(), 0);
  }

  /** Plants an end of the key that vouches for a forged predecessor. */
  public static void plantEnd(Provider provider, DataCipher key, Manifest forged, Instant clock)
      throws IOException {
    var time = forged.time().plusMillis(1);
    var manifest =
        new Manifest(
            forged.store(),
            time,
            time,
            Optional.of(forged.time()),
            true,
            forged.settings(),
            forged.runs(),
            time,
            Map.of(),
            forged.progress(),
            forged.keep(),
            Optional.of(
                new Manifest.Lineage(forged.digest(), clock, List.of(), true, provider.address())),
            Optional.empty());
    new Archive(provider, key)
        .manifests()
        .create(new StoredManifest(manifest, key.newestVersion()), Optional.empty());
  }

  /** Returns a pack with one changed byte, and with a trailer that fits the change. */
  public static byte[] forgePack(DataCipher key, String name, byte[] pack, int at) {
    var forged = pack.clone();
    forged[at] ^= 1;
    int end = forged.length - ArchiveFormat.TRAILER_BYTES;
    var digest = ArchiveFormat.startDigest(ArchiveFormat.packOf(name).orElseThrow());
    digest.update(forged, 0, end);
    var trailer = ArchiveFormat.trailerKey(key).encrypt(digest.digest());
    System.arraycopy(trailer, 0, forged, end, trailer.length);
    return forged;
  }

  private static void plant(
      Provider provider,
      DataCipher key,
      UUID store,
      Instant time,
      Optional<Instant> previous,
      List<PackRange> settings)
      throws IOException {
    var manifest =
        new Manifest(
            store,
            time,
            Instant.EPOCH,
            previous,
            true,
            settings,
            List.of(),
            time,
            Map.of(),
            Map.of(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    new Archive(provider, key)
        .manifests()
        .create(new StoredManifest(manifest, key.newestVersion()), Optional.empty());
  }
}
