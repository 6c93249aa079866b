package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.ReadRefusedException;

/**
 * Walks the manifests of an archive from the newest to the oldest, and sorts them into chains.
 *
 * <p>Each manifest names its predecessor. A <i>chain</i> is a manifest without a successor, its
 * <i>tip</i>, with all its predecessors. An archive has one chain, unless a copy of the server or
 * another store with the same root key has written to it. Chains share the manifests from before
 * they parted. A chain ends where its next manifest is lost. The older manifests form a chain of
 * their own, because nothing shows that they are its predecessors.
 *
 * <p>Only the newest version of the root key that has written a manifest here is trusted. A person
 * who knew a replaced version can write manifests that are authentic, so those count only if a link
 * of a chain names them. Others are refused without being read. Before the oldest link, they form
 * chains that are not {@linkplain Chain#isVerified verified}.
 *
 * <p>Forged manifests may be many and large. So the walk follows a limited number of chains,
 * remembers only {@linkplain ManifestSummary summaries} of them, and reads only small manifests
 * ahead. Threads: one.
 */
public final class Chains {
  private static final int MAX_CHAINS = 16;
  private static final int MAX_ABANDONED = 100_000;
  static final int PARALLEL_READS = 16;

  private final Manifests manifests;
  private final ManifestListing listing;
  private final BiConsumer<Instant, String> damage;
  private final int newestKeyVersion;
  private final int trustedKeyVersion;
  private final Instant firstTrusted;
  private final List<Chain> chains = new ArrayList<>();
  private final Set<Instant> abandoned = new HashSet<>();
  private final Map<Instant, Optional<StoredManifest>> readAhead = new HashMap<>();
  private Instant position = Instant.MAX;
  private Optional<Instant> newestRefused = Optional.empty();
  private long refusedCount;
  private Optional<ReadRefusedException> withheldTip = Optional.empty();

  /** A chain, as far as the walk has followed it. */
  public static final class Chain {
    private final ManifestSummary tip;
    private final boolean isAbandoned;
    private ManifestSummary oldest;
    private boolean isVerified = true;

    private Chain(ManifestSummary tip, boolean isAbandoned) {
      this.tip = tip;
      this.isAbandoned = isAbandoned;
      oldest = tip;
    }

    public ManifestSummary tip() {
      return tip;
    }

    /** Returns true if a newer chain has replaced this chain. */
    public boolean isAbandoned() {
      return isAbandoned;
    }

    /** Returns false if the holder of a replaced root key may have written the last step. */
    public boolean isVerified() {
      return isVerified;
    }

    private boolean expects(Instant time) {
      return oldest.previous().filter(time::equals).isPresent();
    }

    private boolean expectsOlderThan(Instant time) {
      return oldest.previous().filter(time::isAfter).isPresent();
    }
  }

  /**
   * A manifest of the walk.
   *
   * @param chains all chains that have the manifest
   */
  public record Step(StoredManifest stored, ManifestSummary summary, List<Chain> chains) {
    public Manifest manifest() {
      return stored.manifest();
    }
  }

  /**
   * @param damage receives the time and the description of each listed manifest that is damaged
   */
  public Chains(Archive archive, ManifestListing listing, BiConsumer<Instant, String> damage)
      throws IOException {
    this.manifests = archive.manifests();
    this.listing = listing;
    this.damage = damage;
    newestKeyVersion = archive.cipher().newestVersion();
    trustedKeyVersion = newestReadableKeyVersion();
    firstTrusted = listing.firstOf(trustedKeyVersion).orElse(Instant.MAX);
  }

  private int newestReadableKeyVersion() throws IOException {
    var entries = listing.entries().descendingMap();
    var versions =
        entries.values().stream()
            .map(ManifestListing.Entry::keyVersion)
            .distinct()
            .sorted(Comparator.reverseOrder())
            .toList();
    for (int version : versions) {
      for (var entry : entries.entrySet()) {
        if (entry.getValue().keyVersion() == version
            && (version == versions.getLast() || isReadable(entry.getKey(), version))) {
          return version;
        }
      }
    }
    return 0;
  }

  private boolean isReadable(Instant time, int keyVersion) throws IOException {
    try {
      readAhead.put(time, Optional.of(manifests.read(time, keyVersion)));
      return true;
    } catch (DamagedObjectException | ReadRefusedException _) {
      return false;
    }
  }

  /** Returns the newest version of the root key with which an intact manifest was written. */
  public int trustedKeyVersion() {
    return trustedKeyVersion;
  }

  /**
   * Returns the chains that the walk follows, the newest first. They lack those beyond the limit,
   * and those that look like failed uploads at feature level 1, which appear only in their step.
   */
  public List<Chain> found() {
    return List.copyOf(chains);
  }

  /** Returns true if the rest of the walk can find only abandoned chains. */
  public boolean hasFoundAll() {
    return !position.isAfter(firstTrusted);
  }

  /** Describes the manifests under replaced root keys that the walk has refused. */
  public Optional<String> refused() {
    return newestRefused.map(time ->
        "%s: was written with a replaced root key, outside the chain, and is ignored (%s%s). It is forged, or from an old copy of the server; replace the provider's access key"
            .formatted(
                ArchiveFormat.name(time),
                time,
                refusedCount > 1 ? ", and " + (refusedCount - 1) + " more" : ""));
  }

  /** Returns the provider's error for a name that is newer than all manifests that were read. */
  Optional<String> withheldTip() {
    return withheldTip.map(Failures::describe);
  }

  /**
   * Returns the next older manifest; empty if there is none from this time on.
   *
   * @throws ReadRefusedException if the provider has refused a read, and returned no manifest
   */
  public Optional<Step> next(Instant notBefore) throws IOException {
    while (true) {
      // A link also finds a manifest that the provider does not list.
      var time =
          Stream.concat(
                  Stream.ofNullable(listing.entries().lowerKey(position)),
                  chains.stream().flatMap(chain -> chain.oldest.previous().stream()))
              .filter(position::isAfter)
              .max(Comparator.naturalOrder());
      if (time.isEmpty() || time.get().isBefore(notBefore)) {
        if (chains.isEmpty() && withheldTip.isPresent()) {
          throw withheldTip.get();
        }
        return Optional.empty();
      }
      position = time.get();
      try {
        var step = visit(position);
        if (step.isPresent()) {
          return step;
        }
      } catch (DamagedObjectException | ReadRefusedException damaged) {
        // An intruder can plant an unreadable object under a name that was pruned, is from another
        // folder, or was made with a replaced key. That must not hide the older manifests.
        if (damaged instanceof ReadRefusedException refusal && chains.isEmpty()) {
          withheldTip = withheldTip.or(() -> Optional.of(refusal));
        }
        if (listing.entries().containsKey(position)) {
          damage.accept(position, Failures.describe(damaged) + " (" + position + ")");
        }
      } finally {
        readAhead.remove(position);
        abandoned.remove(position);
      }
    }
  }

  private Optional<Step> visit(Instant time) throws IOException {
    var waiting = chains.stream().filter(chain -> chain.expects(time)).toList();
    if (!waiting.isEmpty()) {
      try {
        return Optional.of(follow(waiting));
      } catch (DamagedObjectException | ReadRefusedException lost) {
        // A link with another digest must not hide the manifest that has this name.
        if (!isTrusted(time)) {
          throw lost;
        }
      }
    }
    int keyVersion = listing.entries().get(time).keyVersion();
    if (keyVersion < trustedKeyVersion
        && (!time.isBefore(firstTrusted)
            || chains.stream().anyMatch(chain -> chain.expectsOlderThan(time)))) {
      newestRefused = newestRefused.or(() -> Optional.of(time));
      refusedCount++;
      return Optional.empty();
    }
    var stored = readUnlinked(time, keyVersion);
    var summary = ManifestSummary.of(stored);
    return Optional.of(step(stored, summary, List.of(begin(summary))));
  }

  /** Reads the predecessor of these chains. */
  private Step follow(List<Chain> waiting) throws IOException {
    var child = waiting.getFirst().oldest;
    var link = child.previousLink().orElseThrow();
    var entry = Optional.ofNullable(listing.entries().get(link.time()));
    int keyVersion = entry.map(ManifestListing.Entry::keyVersion).orElse(trustedKeyVersion);
    Predicate<Manifest> isLinked =
        found -> link.matches(found) && found.store().equals(child.store());
    var ready = readAhead(link.time()).filter(found -> isLinked.test(found.manifest()));
    var stored =
        ready.isPresent() ? ready.get() : manifests.read(link.time(), keyVersion, isLinked);
    var summary = ManifestSummary.of(stored);
    // Release 0.1.0 links by name only, and a replaced key can add a version to an old name.
    if (link.digest().isEmpty()
        && stored.keyVersion() < newestKeyVersion
        && (stored.keyVersion() < keyVersion
            || (entry.filter(ManifestListing.Entry::isOverwritten).isPresent()
                && hasOtherContent(stored)))) {
      waiting.forEach(chain -> chain.isVerified = false);
    }
    return step(
        stored,
        summary,
        waiting.stream()
            .filter(chain -> chain.oldest.store().equals(child.store()))
            .filter(chain -> chain.oldest.previousLink().orElseThrow().matches(summary.link()))
            .toList());
  }

  private boolean hasOtherContent(StoredManifest stored) throws IOException {
    var first = stored.manifest();
    try {
      var _ =
          manifests.read(
              first.time(),
              stored.keyVersion(),
              other -> other.store().equals(first.store()) && !other.equals(first));
      return true;
    } catch (DamagedObjectException | ReadRefusedException _) {
      return false;
    }
  }

  private Chain begin(ManifestSummary tip) {
    boolean isTrusted = tip.keyVersion() >= trustedKeyVersion;
    var chain = new Chain(tip, !isTrusted || abandoned.contains(tip.time()));
    chain.isVerified = isTrusted;
    chains.removeAll(chains.stream().filter(this::isAbsorbed).toList());
    if (chains.stream().noneMatch(other -> isRetry(other.oldest, tip)) && makeRoomFor(chain)) {
      chains.add(chain);
    }
    return chain;
  }

  /**
   * Returns true if the walk can follow a further chain. At the limit, it drops the last chain that
   * has ended. An intruder can make any number of short chains from the manifests of a later
   * folder, and the real chain must still be followed, because only its links vouch for the
   * manifests under replaced keys.
   */
  private boolean makeRoomFor(Chain chain) {
    var alike = chains.stream().filter(other -> other.isAbandoned == chain.isAbandoned).toList();
    if (alike.size() < MAX_CHAINS) {
      return true;
    }
    var ended =
        alike.reversed().stream().filter(other -> !other.expectsOlderThan(position)).findFirst();
    ended.ifPresent(chains::remove);
    return ended.isPresent();
  }

  /** Returns true for an abandoned chain whose remaining history a live chain has too. */
  private boolean isAbsorbed(Chain chain) {
    return chain.isAbandoned
        && chains.stream()
            .anyMatch(other -> !other.isAbandoned && other.oldest.equals(chain.oldest));
  }

  /**
   * Recognizes the retry of an upload that had seemed to fail, at feature level 1, where no
   * manifest can say so. It follows the same predecessor, and archives the same changes again. The
   * notice of a second writer archives nothing, and so does not pass as the retry of real changes.
   * That keeps the checks of a store quiet, but it is a guess, so a restore asks all the same.
   */
  private static boolean isRetry(ManifestSummary later, ManifestSummary failed) {
    return !later.hasLineage()
        && later.store().equals(failed.store())
        && later.previous().equals(failed.previous())
        && (later.hasNewPacks() || !failed.hasNewPacks());
  }

  private Step step(StoredManifest stored, ManifestSummary summary, List<Chain> blobs) {
    blobs.forEach(chain -> chain.oldest = summary);
    if (blobs.stream().anyMatch(Chain::isVerified) && abandoned.size() < MAX_ABANDONED) {
      abandoned.addAll(stored.manifest().abandoned());
    }
    return new Step(stored, summary, blobs);
  }

  private StoredManifest readUnlinked(Instant time, int keyVersion) throws IOException {
    var ready = readAhead(time);
    return ready.isPresent() ? ready.get() : manifests.read(time, keyVersion);
  }

  /**
   * Reads a name of the trusted key together with the next such names. Returns empty for other
   * names, and for a manifest that is large or needs a search.
   */
  private Optional<StoredManifest> readAhead(Instant time) {
    if (!readAhead.containsKey(time) && isTrusted(time)) {
      var results =
          listing.entries().subMap(firstTrusted, true, time, true).descendingKeySet().stream()
              .filter(this::isTrusted)
              .limit(PARALLEL_READS)
              .gather(
                  Gatherers.mapConcurrent(
                      PARALLEL_READS,
                      at -> Map.entry(at, manifests.readIfSmall(at, trustedKeyVersion))))
              .toList();
      results.forEach(result -> readAhead.put(result.getKey(), result.getValue()));
    }
    return readAhead.getOrDefault(time, Optional.empty());
  }

  private boolean isTrusted(Instant time) {
    var entry = listing.entries().get(time);
    return entry != null && entry.keyVersion() == trustedKeyVersion;
  }
}
