package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import ninebark.lifecycle.archive.AmbiguousRestorePointException.Candidate;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.ReadRefusedException;
import ninebark.storagenode.units.Amounts;

/**
 * Chooses the manifest for one restore.
 *
 * <p>The newest restore point is the tip of the archive's only {@linkplain Chains chain}. The
 * restore point of a moment is the last one in that chain which was finished by then on the store's
 * clock. This class only collects the {@link RestoreEvidence}, which decides whether the operator
 * must choose. The operator answers with a {@link RestorePointId}, which needs no search, so
 * nothing that an intruder adds can hide or exchange the chosen restore point.
 *
 * <p>Threads: one.
 */
public final class RestorePointSearch {
  private static final int MAX_CANDIDATES_PER_CHAIN = 4;
  private static final int MAX_VERSIONS_PER_NAME = 8;
  private static final int MAX_TRAILS = 64;
  private static final int MAX_REPORTED_DAMAGE = 100;

  private final Archive archive;
  private final Instant until;

  private final Optional<Manifest.Link> own;
  private final Map<Chains.Chain, Trail> trails = new LinkedHashMap<>();

  /** The trail with the latest match for which the newest key vouches. It is never dropped. */
  private Optional<Trail> closest = Optional.empty();

  /** Damaged manifests up to the moment that could be the tips of chains. */
  private final NavigableMap<Instant, String> damage = new TreeMap<>();

  /** The oldest manifest which says that the newest root key of this search was replaced. */
  private Optional<Instant> endOfKey = Optional.empty();

  /** The oldest name of the walk that has two different manifests. */
  private Optional<Instant> twin = Optional.empty();

  /** True if a manifest under the archive's newest key refers to a name of an older key. */
  private boolean knowsOlderKey;

  /** True if a manifest of the walk was written to the address that is being read. */
  private boolean hasOwnFolder;

  /**
   * A damaged manifest that is newer than all intact manifests, and whose name is after the moment.
   * It may be in time all the same, because names stay ahead of a clock that was corrected.
   */
  private Optional<String> laterDamage = Optional.empty();

  /** True if there were too many chains or versions to offer them all. */
  private boolean hasOmittedCandidates;

  /** True if the listing may have skipped the newest manifest. */
  private boolean isEndUncertain;

  /**
   * A restore point that fits.
   *
   * @param isFork true if its successor has given up other manifests
   */
  private record Match(ManifestSummary manifest, boolean isVouchedFor, boolean isFork) {}

  /**
   * @param moment empty for the newest restore point
   * @param own the newest manifest that the restoring store has itself written to this archive
   */
  public RestorePointSearch(
      Archive archive, Optional<Instant> moment, Optional<Manifest.Link> own) {
    this.archive = archive;
    this.until = moment.orElse(Instant.MAX);
    this.own = own;
  }

  /** Reads the restore point that the operator has chosen, from any name, version and root key. */
  public static RestorePoint readChosen(Archive archive, RestorePointId id) throws IOException {
    requireAllVersions(archive);
    StoredManifest stored;
    try {
      stored = archive.manifests().read(id.time(), archive.cipher().newestVersion(), id::matches);
    } catch (DamagedObjectException missing) {
      throw new IOException(
          "found no intact restore point %s that this root key can read".formatted(id), missing);
    }
    var notes = new ArrayList<String>();
    if (stored.keyVersion() < archive.cipher().newestVersion()) {
      notes.add("This restore point was written with a replaced root key.");
      archive.limitRecordsOf(stored.manifest());
    }
    return result(archive, stored.manifest(), notes, new ArrayList<>());
  }

  /**
   * Streams all restore points of a period that the root key can read, including forged ones, in
   * constant memory.
   *
   * @param refusals receives the provider's error for each version that it does not return
   */
  public static void list(
      Archive archive,
      Instant from,
      Instant until,
      Consumer<Candidate> visitor,
      Consumer<String> refusals)
      throws IOException {
    requireAllVersions(archive);
    archive
        .manifests()
        .forEachAuthentic(
            from,
            until,
            manifest -> {
              var predecessor =
                  manifest
                      .previousLink()
                      .map(link ->
                          "after "
                              + RestorePointId.of(link)
                                  .map(Object::toString)
                                  .orElse(link.time().toString()));
              visitor.accept(
                  candidate(
                      manifest,
                      true,
                      List.of(predecessor.orElse("without a predecessor")),
                      manifest.keyVersion() == archive.cipher().newestVersion()));
            },
            refusals);
  }

  private static void requireAllVersions(Archive archive) {
    if (!archive.isTier()) {
      archive.provider().requireAllVersions();
    }
  }

  private static Candidate candidate(
      ManifestSummary manifest, boolean hasClock, List<String> further, boolean isVouchedFor) {
    var facts = new ArrayList<String>();
    facts.add("of store " + manifest.store());
    facts.add(
        hasClock
            ? "written at " + manifest.clock() + " on its clock"
            : "written at an unknown time");
    facts.addAll(further);
    if (!manifest.hasAllChanges()) {
      facts.add("incomplete");
    }
    if (!isVouchedFor) {
      facts.add("under a replaced root key");
    }
    return new Candidate(manifest.id(), String.join(", ", facts));
  }

  private Candidate candidate(Match match, List<String> further) {
    var facts = new ArrayList<>(further);
    if (isOwn(match.manifest)) {
      facts.add("the newest that this store has written");
    }
    return candidate(match.manifest, !hasNoClock(match.manifest), facts, match.isVouchedFor);
  }

  /** The search in one chain, which sees its manifests from the newest to the oldest. */
  private final class Trail {
    final Chains.Chain chain;
    final List<Match> matches = new ArrayList<>();
    Optional<ManifestSummary> newer = Optional.empty();
    Optional<Instant> lastChange = Optional.empty();
    long unsharedCount;
    boolean hasNewerAbandoned;
    boolean hasClockGoneBack;
    boolean isVouchedFor;

    Trail(Chains.Chain chain) {
      this.chain = chain;
      // If the newest key has written nothing here, any earlier key could have written the tip.
      isVouchedFor =
          chain.tip().keyVersion() == archive.cipher().newestVersion() || isOwn(chain.tip());
    }

    void see(Chains.Step step) {
      var manifest = step.summary();
      unsharedCount += step.chains().size() == 1 ? 1 : 0;
      if (lastChange.isEmpty() && manifest.hasNewPacks()) {
        lastChange = Optional.of(manifest.clock());
      }
      // A link of feature level 1 has no digest, so any manifest with the right name fits it.
      isVouchedFor &=
          step.stored().keyVersion() == archive.cipher().newestVersion()
              || newer.stream().allMatch(ManifestSummary::hasLineage);
      if (fits(manifest) && matches.size() < MAX_CANDIDATES_PER_CHAIN) {
        matches.add(new Match(manifest, isVouchedFor, hasNewerAbandoned));
      }
      hasClockGoneBack |= !matches.isEmpty() && !mayBeInTime(manifest);
      newer = Optional.of(manifest);
      hasNewerAbandoned = !step.manifest().abandoned().isEmpty();
    }

    private boolean fits(ManifestSummary manifest) {
      return mayBeInTime(manifest)
          && newer.stream()
              .allMatch(next -> !mayBeInTime(next) || (hasNoClock(next) && !hasNoClock(manifest)));
    }

    Candidate describe(Match match) {
      return candidate(
          match,
          trails.size() == 1
              ? List.of()
              : List.of(
                  "in a chain with "
                      + Amounts.count(unsharedCount, "restore point")
                      + " of its own",
                  lastChange.map(time -> "last changed at " + time).orElse("with no change")));
    }
  }

  /** A manifest that was finished later may have the very changes that are to be undone. */
  private boolean mayBeInTime(ManifestSummary manifest) {
    return !manifest.clock().isAfter(until) || hasNoClock(manifest);
  }

  /**
   * Returns true for a manifest of feature level 1 that was written while the clock was behind the
   * name of its predecessor. It is named one millisecond later, and its real time is unknown.
   */
  private boolean hasNoClock(ManifestSummary manifest) {
    return !until.equals(Instant.MAX)
        && !manifest.hasLineage()
        && manifest.hasNewPacks()
        && manifest.previous().filter(manifest.time().minusMillis(1)::equals).isPresent();
  }

  /**
   * @throws AmbiguousRestorePointException if the operator must choose
   */
  public RestorePoint run() throws IOException {
    requireAllVersions(archive);
    var listing = archive.manifests().list(Optional.empty(), until);
    isEndUncertain = !archive.manifests().confirmEnd(listing);
    var chains = new Chains(archive, listing, this::noteDamage);
    var position = Instant.MAX;
    // Names do not go back with the clock, so only a later name can have passed the moment before.
    while (!chains.hasFoundAll() || !hasAllMatches() || position.isAfter(until)) {
      var step = chains.next(Instant.MIN);
      if (step.isEmpty()) {
        break;
      }
      position = step.get().manifest().time();
      examine(step.get().stored(), listing, chains.trustedKeyVersion());
      follow(step.get(), chains.found());
    }
    return report(choose(listing, chains), listing, chains);
  }

  private boolean isOwn(ManifestSummary manifest) {
    return own.filter(manifest.link()::equals).isPresent();
  }

  private void examine(StoredManifest stored, ManifestListing listing, int trustedKeyVersion)
      throws IOException {
    var manifest = stored.manifest();
    if (manifest.endsKey() && stored.keyVersion() == archive.cipher().newestVersion()) {
      endOfKey = Optional.of(manifest.time());
    }
    hasOwnFolder |= manifest.folder().equals(Optional.of(archive.provider().address()));
    knowsOlderKey |=
        stored.keyVersion() == trustedKeyVersion
            && Stream.concat(manifest.previous().stream(), manifest.abandoned().stream())
                .flatMap(time -> Stream.ofNullable(listing.entries().get(time)))
                .anyMatch(entry -> entry.keyVersion() < trustedKeyVersion);
    var entry = listing.entries().get(manifest.time());
    if (entry != null
        && entry.isOverwritten()
        && entry.keyVersion() == trustedKeyVersion
        && hasTwin(manifest, trustedKeyVersion)) {
      twin = Optional.of(manifest.time());
    }
  }

  private boolean hasTwin(Manifest manifest, int keyVersion) throws IOException {
    try {
      var other =
          archive.manifests().read(manifest.time(), keyVersion, each -> !each.equals(manifest));
      return other.keyVersion() == keyVersion;
    } catch (DamagedObjectException | ReadRefusedException _) {
      return false;
    }
  }

  private void follow(Chains.Step step, List<Chains.Chain> followed) {
    step.chains().forEach(chain -> trails.computeIfAbsent(chain, Trail::new).see(step));
    if (closest.isEmpty()) {
      closest =
          trails.values().stream()
              .filter(trail -> trail.matches.stream().anyMatch(Match::isVouchedFor))
              .findFirst();
    }
    // Failed uploads and intruders leave short chains, of which there may be any number.
    // Those without a match are dropped first.
    var inOrder = new ArrayList<>(List.copyOf(trails.values()).reversed());
    inOrder.sort(Comparator.comparing(trail -> !trail.matches.isEmpty()));
    for (var trail : inOrder) {
      if (!followed.contains(trail.chain)
          && !closest.equals(Optional.of(trail))
          && (trail.chain.isAbandoned() || trails.size() > MAX_TRAILS)) {
        trails.remove(trail.chain);
        hasOmittedCandidates |= !trail.chain.isAbandoned();
      }
    }
  }

  private void noteDamage(Instant time, String description) {

    if (trails.isEmpty() && time.isAfter(until)) {
      laterDamage = laterDamage.or(() -> Optional.of(description));
    }
    // Older damage within a chain does not concern a restore point that was already found.
    boolean isWithinChain =
        trails.values().stream()
            .flatMap(trail -> trail.newer.flatMap(ManifestSummary::previous).stream())
            .anyMatch(expected -> !expected.isBefore(time));
    if (!isWithinChain && !time.isAfter(until) && damage.size() < MAX_REPORTED_DAMAGE) {
      damage.put(time, description);
    }
  }

  private List<Trail> live() {
    return trails.values().stream().filter(trail -> !trail.chain.isAbandoned()).toList();
  }

  private boolean hasAllMatches() {
    return !live().isEmpty() && live().stream().noneMatch(trail -> trail.matches.isEmpty());
  }

  private ManifestSummary choose(ManifestListing listing, Chains chains) throws IOException {
    var all = List.copyOf(trails.values());
    if (matchesOf(all).isEmpty()) {
      throw new IOException(
          whyNothingFits(listing)
              + (listing.entries().values().stream()
                      .anyMatch(entry -> entry.keyVersion() < archive.cipher().newestVersion())
                  ? ". A replaced root key may have forged what was found; 'ninebark backup offline restore-points' lists all"
                  : ""));
    }
    var live = live();
    var matches = matchesOf(live);
    // A store that has itself written the newest manifest knows its key and its folder. It does
    // not know that the manifest has no successor, because its index may be from a snapshot.
    boolean isOwn = live.stream().anyMatch(trail -> isOwn(trail.chain.tip()));
    boolean hasOlderKey =
        listing.entries().values().stream()
            .anyMatch(entry -> entry.keyVersion() < chains.trustedKeyVersion());
    boolean hasCloserMatch =
        matches.size() == 1
            && matches.getFirst().isFork
            && matchesOf(all).stream()
                .filter(Match::isVouchedFor)
                .anyMatch(
                    other -> other.manifest.time().isAfter(matches.getFirst().manifest.time()));
    var doubt =
        new RestoreEvidence(
                live.size(),
                matches.size(),
                hasCloserMatch,
                live.stream().anyMatch(trail -> trail.hasClockGoneBack),
                matches.stream().allMatch(Match::isVouchedFor),
                twin,
                endOfKey,
                listing.unreadable().filter(_ -> !isOwn),
                chains.withheldTip().filter(_ -> !isOwn),
                isEndUncertain || mayHaveSkippedChain(listing),
                hasOlderKey && !knowsOlderKey && !isOwn,
                live.stream()
                    .flatMap(trail -> otherFolder(archive, trail.chain.tip().folder()).stream())
                    .findFirst()
                    .filter(_ -> (hasOlderKey || hasOwnFolder) && !isOwn))
            .doubt();
    if (doubt.isPresent()) {
      throw ambiguous(doubt.get(), matches.isEmpty() || hasCloserMatch ? all : live);
    }
    return matches.getFirst().manifest;
  }

  /** Returns true if the listing may have skipped a chain that parts just before the only tip. */
  private boolean mayHaveSkippedChain(ManifestListing listing) throws IOException {
    if (live().size() != 1) {
      return false;
    }
    var tip = live().getFirst().chain.tip();
    return tip.previous().isPresent()
        && !archive.manifests().confirmGap(listing, tip.previous().get(), tip.time());
  }

  private static Optional<String> otherFolder(Archive archive, Optional<String> folder) {
    return folder.filter(address -> !address.equals(archive.provider().address()));
  }

  private static List<Match> matchesOf(List<Trail> among) {
    return among.stream().flatMap(trail -> trail.matches.stream()).toList();
  }

  private String whyNothingFits(ManifestListing listing) {
    if (listing.isEmpty()) {
      return "found no backup at this address"
          + (until.equals(Instant.MAX) ? "" : " before " + until);
    }
    if (!damage.isEmpty()) {
      return "found no intact manifest: " + damage.lastEntry().getValue();
    }
    return trails.values().stream()
        .flatMap(trail -> trail.newer.stream())
        .map(ManifestSummary::clock)
        .min(Comparator.naturalOrder())
        .map(first -> "found nothing before %s: the backup begins at %s".formatted(until, first))
        .orElse(
            "found no manifest that this root key can read; name the saved key with --key, and a remote tier with --tier");
  }

  private AmbiguousRestorePointException ambiguous(String reason, List<Trail> among)
      throws IOException {
    var candidates = new LinkedHashMap<RestorePointId, Candidate>();
    var doubtfulNames = new LinkedHashSet<Instant>();
    for (var trail : among) {
      for (var match : trail.matches) {
        candidates.putIfAbsent(match.manifest.id(), trail.describe(match));
        if (!match.isVouchedFor || twin.isPresent()) {
          doubtfulNames.add(match.manifest.time());
        }
      }
    }
    // The walk reads one manifest of each name, and a forged successor can hide the store's own.
    if (!doubtfulNames.isEmpty()) {
      own.map(Manifest.Link::time)
          .filter(time -> !time.isAfter(until))
          .ifPresent(doubtfulNames::add);
    }
    for (var time : doubtfulNames) {
      addVersions(time, candidates);
    }
    var damaged = damage.isEmpty() ? "" : ". Also, " + damage.lastEntry().getValue();
    var omitted =
        hasOmittedCandidates
            ? ". The archive has more candidates than are shown, so the real one may be missing"
            : "";
    return new AmbiguousRestorePointException(
        reason + damaged + omitted, List.copyOf(candidates.values()));
  }

  /** Adds the manifests of a time that are not yet candidates. */
  private void addVersions(Instant time, Map<RestorePointId, Candidate> candidates)
      throws IOException {
    int maxCount = candidates.size() + MAX_VERSIONS_PER_NAME;
    archive
        .manifests()
        .forEachAuthentic(
            time,
            time,
            manifest -> {
              boolean isOwn = isOwn(manifest);
              if (candidates.size() < maxCount || isOwn) {
                boolean isVouchedFor =
                    isOwn || manifest.keyVersion() == archive.cipher().newestVersion();
                candidates.putIfAbsent(
                    manifest.id(), candidate(new Match(manifest, isVouchedFor, false), List.of()));
              } else {
                hasOmittedCandidates = true;
              }
            },
            _ -> hasOmittedCandidates = true);
  }

  private RestorePoint report(ManifestSummary match, ManifestListing listing, Chains chains)
      throws IOException {
    var manifest = archive.manifests().read(match).manifest();
    var notes = new ArrayList<String>();
    var problems = new ArrayList<>(damage.descendingMap().values());
    chains.refused().ifPresent(notes::add);
    if (live().getFirst().chain.tip().time().equals(manifest.time())) {
      reportSuccessors(manifest, listing, notes, problems);
    }
    return result(archive, manifest, notes, problems);
  }

  private static RestorePoint result(
      Archive archive, Manifest manifest, List<String> notes, List<String> problems) {
    otherFolder(archive, manifest.folder())
        .ifPresent(folder -> notes.add("This restore point was written to " + folder + "."));
    // A wrong clock or a forged manifest moves names ahead, so that an old state would look recent.
    if (manifest.time().isAfter(manifest.clock().plusSeconds(60))) {
      notes.add(
          "This restore point was written at %s on the store's clock, which is earlier than its name says."
              .formatted(manifest.clock()));
    }
    if (!manifest.isComplete()) {
      problems.add(
          "at "
              + manifest.time()
              + ", the backup was still catching up: objects may be missing or older");
    }
    return new RestorePoint(manifest, notes, problems);
  }

  /** Reports the signs that the tip of a chain is not the last manifest that was written. */
  private void reportSuccessors(
      Manifest tip, ManifestListing listing, List<String> notes, List<String> problems) {
    laterDamage.ifPresent(problems::add);
    if (tip.endsKey()) {
      problems.add(
          "the root key was rotated at %s, so later restore points need a newer root key"
              .formatted(tip.clock()));
    }
    // A backup with a lineage announces each rotation, but a tier's next owner has other keys.
    boolean isPlanted = tip.lineage().isPresent() && !tip.endsKey() && !archive.isTier();
    for (var time : listing.foreign().tailMap(tip.time(), false).descendingKeySet()) {
      (isPlanted ? notes : problems).add(listing.describeForeign(time));
    }
    own.filter(link -> link.time().isAfter(tip.time()))
        .ifPresent(link ->
            problems.add(
                "%s: was written by this store, but the provider does not return it (%s)"
                    .formatted(ArchiveFormat.name(link.time()), link.time())));
  }
}
