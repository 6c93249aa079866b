package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.Chains;
import ninebark.lifecycle.archive.DigestCheck;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.ManifestListing;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.ReadRefusedException;
import ninebark.storagenode.units.Amounts;

/**
 * Verifies the chain of the manifests within the retention, and finds the packs that they need.
 * Threads: one.
 */
final class KeptManifests {
  /**
   * A longer time between two manifests counts only this much, so that downtime deletes no history.
   */
  private final Duration maxStep;

  private final Archive archive;
  private final Transcript transcript;
  private final PackSizes minLengths = new PackSizes();
  private final NavigableMap<Instant, Duration> retentions = new TreeMap<>();
  private final List<Chains.Chain> ownChains = new ArrayList<>();
  private final List<Chains.Chain> headChains = new ArrayList<>();
  private final List<Manifest.Link> withForgeablePacks = new ArrayList<>();
  private final List<Manifest.Link> withoutPredecessor = new ArrayList<>();
  private final Predicate<StripeId> needsDigests;
  private final Manifest head;
  private Manifest oldest;
  private boolean isIntact = true;
  private boolean isRead;

  /**
   * @param idleInterval the usual time between two manifests of an idle store
   * @param needsDigests chooses the packs that {@link #checkDigests} reads
   */
  KeptManifests(
      Archive archive,
      Manifest head,
      Duration idleInterval,
      Predicate<StripeId> needsDigests,
      Transcript transcript) {
    maxStep = idleInterval.multipliedBy(2);
    this.needsDigests = needsDigests;
    this.archive = archive;
    this.head = head;
    this.oldest = head;
    this.transcript = transcript;
  }

  /**
   * Reads back to the last complete manifest before the retention. So the newest complete state
   * never expires.
   *
   * @param chains a new walk
   * @param uncertainty how far the date may be ahead of the store's time
   * @param prunedBefore earlier manifests are not expected
   * @param needsReading chooses the manifests of which each copy is read
   * @param ownManifests receives the manifests of this store's chains, the newest first
   */
  void read(
      Chains chains,
      ManifestListing listing,
      Duration keep,
      Duration uncertainty,
      Instant prunedBefore,
      Predicate<Instant> needsReading,
      Consumer<Manifest> ownManifests)
      throws IOException {
    var byChain = head.time().minus(keep);
    var byStoreTime = byChain.minus(uncertainty);
    var start = byStoreTime;
    var expected = new TreeSet<Instant>();
    add(head, expected);
    var notBefore = prunedBefore.isBefore(head.time()) ? prunedBefore : head.time();
    for (var step = chains.next(notBefore); step.isPresent(); step = chains.next(notBefore)) {
      var manifest = step.get().manifest();
      var time = manifest.time();
      if (time.isAfter(head.time())) {
        continue;
      }
      // The gap is reported below, so the manifests behind it need not count as a second writer's.
      if (expected.higher(time) != null && manifest.store().equals(head.store())) {
        step.get().chains().stream()
            .filter(chain -> chain.tip().time().equals(time))
            .filter(chains.found()::contains)
            .forEach(ownChains::add);
      }
      if (manifest.equals(head)) {
        ownChains.addAll(step.get().chains());
        headChains.addAll(step.get().chains());
      } else if (time.equals(head.time())) {
        reportSecondManifest(time);
        break;
      } else if (mayBeForged(step.get())) {
        reportPossibleForgery(step.get());
        break;
      } else {
        if (!oldest.previous().equals(Optional.of(time))) {
          addInherited();
        }
        var skipped = Duration.between(time, oldest.time()).minus(maxStep);
        byChain = skipped.isPositive() ? byChain.minus(skipped) : byChain;
        start = byChain.isBefore(byStoreTime) ? byChain : byStoreTime;
        oldest = manifest;
        add(oldest, expected);
        transcript.setProgress(Amounts.count(count(), "manifest") + " verified");
      }
      boolean isOwn = step.get().chains().stream().anyMatch(ownChains::contains);
      if (isOwn) {
        ownManifests.accept(manifest);
      }
      var entry = Optional.ofNullable(listing.entries().get(time));
      if (isOwn
          && manifest.lineage().isPresent()
          && (needsReading.test(time)
              || entry.filter(ManifestListing.Entry::hasAllCopies).isEmpty())) {
        archive.manifests().damagedCopies(step.get().stored()).forEach(transcript::problem);
      }
      if (reaches(start)) {
        break;
      }
    }
    addInherited();
    reportGaps(expected.tailSet(reaches(start) ? oldest.time() : prunedBefore), listing);
    isRead = true;
  }

  private void reportSecondManifest(Instant time) {
    isIntact = false;
    transcript.problem(
        "%s: has a second manifest, which this store did not write (%s). The check ends here, and nothing is pruned"
            .formatted(ArchiveFormat.name(time), time));
  }

  private void reportPossibleForgery(Chains.Step step) {
    var time = step.manifest().time();
    // Its records may be malformed, and its times may make real manifests look expired.
    isIntact = false;
    // Another chain may be that of a lost store, whose folder this store has taken over.
    Consumer<String> report =
        step.chains().stream().anyMatch(ownChains::contains)
            ? transcript::problem
            : transcript::note;
    report.accept(
        "%s: was written with a replaced root key, and no newer manifest vouches for it (%s). The check ends here, and nothing is pruned until this manifest is older than the retention."
            .formatted(ArchiveFormat.name(time), time));
  }

  private void reportGaps(Set<Instant> unread, ManifestListing listing) {
    for (var time : unread) {
      isIntact = false;
      if (!listing.entries().containsKey(time)) {
        transcript.problem("%s: is missing (%s)".formatted(ArchiveFormat.name(time), time));
      }
    }
  }

  /** Returns true unless links lead to a manifest from the head or from the newest root key. */
  private boolean mayBeForged(Chains.Step step) {
    int newestKey = archive.cipher().newestVersion();
    return step.stored().keyVersion() < newestKey
        && step.chains().stream()
            .filter(Chains.Chain::isVerified)
            .noneMatch(
                chain -> headChains.contains(chain) || chain.tip().keyVersion() == newestKey);
  }

  /** Returns the chains that have the head, and those behind a lost manifest. */
  List<Chains.Chain> ownChains() {
    return ownChains;
  }

  private boolean reaches(Instant start) {
    return oldest.hasAllChanges() && !oldest.finished().isAfter(start);
  }

  private void add(Manifest manifest, Set<Instant> expected) {
    retentions.put(manifest.time(), manifest.keep().orElse(Duration.ZERO));
    expected.remove(manifest.time());
    manifest.previous().ifPresent(expected::add);
    manifest.newPacks().forEach((pack, length) -> minLengths.merge(pack, length, Math::max));
    if (manifest.newPacks().keySet().stream().anyMatch(needsDigests)) {
      withForgeablePacks.add(manifest.link());
    }
  }

  /** Adds the packs that a manifest has from predecessors that are not read. */
  private void addInherited() throws IOException {
    var _ = addPacksOf(oldest);
  }

  /** Adds all packs that a manifest needs. Reports a problem and returns false if it cannot. */
  boolean addPacksOf(Manifest manifest) throws IOException {
    try (var ends = archive.packsOf(manifest)) {
      if (ends.stream().anyMatch(needsDigests) && !withoutPredecessor.contains(manifest.link())) {
        withoutPredecessor.add(manifest.link());
      }
      for (var pack : ends) {
        minLengths.merge(
            pack, ends.find(pack).orElseThrow() + ArchiveFormat.TRAILER_BYTES, Math::max);
      }
      return true;
    } catch (DamagedObjectException | ReadRefusedException lost) {
      transcript.problem(Failures.describe(lost));
      isIntact = false;
      return false;
    }
  }

  /**
   * Compares the chosen packs with the digests of all kept restore points.
   *
   * @param damage as for {@link DigestCheck}
   */
  void checkDigests(BiConsumer<StripeId, String> damage) throws IOException {
    var check = new DigestCheck(archive, needsDigests, damage);
    for (var link : withoutPredecessor) {
      check.checkAll(readAgain(link));
    }
    for (var link : withForgeablePacks) {
      if (!withoutPredecessor.contains(link)) {
        check.checkNew(readAgain(link));
      }
    }
  }

  private Manifest readAgain(Manifest.Link link) throws IOException {
    return archive.manifests().read(link.time(), 0, link::matches).manifest();
  }

  /** Returns the needed packs, each with its least length. */
  PackSizes packs() {
    return minLengths;
  }

  Manifest head() {
    return head;
  }

  Instant oldest() {
    return oldest.time();
  }

  int count() {
    return retentions.size();
  }

  /** Returns the retention with which each kept manifest was written. */
  NavigableMap<Instant, Duration> retentions() {
    return retentions;
  }

  /** Returns false if further packs may be needed, so that nothing may be pruned. */
  boolean isIntact() {
    return isRead && isIntact;
  }
}
