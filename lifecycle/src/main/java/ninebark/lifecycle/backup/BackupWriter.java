package ninebark.lifecycle.backup;

import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.ManifestChain;
import ninebark.lifecycle.archive.ManifestSummary;
import ninebark.lifecycle.archive.ManifestWriter;
import ninebark.lifecycle.archive.RequestedWork;
import ninebark.lifecycle.archive.StoredManifest;
import ninebark.lifecycle.backup.BackupState.Role;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.text.Texts;

/**
 * Writes the manifests of one plan, and records how far the backup has come.
 *
 * <p>Each round begins by comparing the provider with {@linkplain OwnChain what this store has
 * sent}, so that a loss or a second writer shows in the status at once. Of two writers, the one
 * that is behind stops. Before it does, it repeats its last manifest as a <i>notice</i>. That
 * starts a second chain, which the other writer reports, and which makes a restore ask.
 *
 * <p>So a store has one of three {@linkplain Role roles} in an archive:
 *
 * <pre>
 * WRITER    to LEAVING   when it finds a successor of its head that it has not sent
 * LEAVING   to EXCLUDED  when its notice is uploaded, or none is needed
 * any role  to WRITER    by a take-over, which only the operator requests
 * </pre>
 *
 * <p>Gateways of the same store are not second writers, but their rounds overlap when the
 * background leader changes during a round. Each change of the index therefore has the condition
 * that no other gateway has recorded a manifest since the round began. Otherwise the round ends, so
 * that the chain does not fork and no newer result is lost.
 *
 * <p>Threads: one.
 */
final class BackupWriter {

  private final ArchiveSource source;
  private final BackupState sharedState;
  private final Provider provider;
  private Optional<ManifestWriter> writer = Optional.empty();
  private Optional<BackupState.Checked> appliedCheck = Optional.empty();

  BackupWriter(ArchiveSource source, BackupState state, Provider provider) {
    this.source = source;
    this.sharedState = state;
    this.provider = provider;
  }

  /**
   * Writes a manifest if anything has changed. Returns true if more is waiting.
   *
   * @throws SecondWriterException if another writer has continued the archive
   * @throws SupersededException if newer work of this store has replaced the round
   */
  boolean write(BackupPlan plan, Instant now) throws IOException {
    var before = sharedState.written(plan);
    try {
      return new Round(plan, before, now).write();
    } catch (IOException | RuntimeException failure) {
      if (!Thread.currentThread().isInterrupted() && !(failure instanceof SupersededException)) {
        var reason = Texts.withoutControls(Failures.describe(failure));
        var failed = before.withFailure(Optional.of(reason));
        sharedState.update(current -> {
          // If the record has changed, another gateway has newer knowledge of the backup.
          if (current.written(plan).equals(before) && !failed.equals(before)) {
            current.save(failed);
          }
        });
      }
      throw failure;
    }
  }

  /** Leaves a notice if another writer has continued the archive, and writes nothing else. */
  void leaveIfBehind(BackupPlan plan, Instant now) throws IOException {
    new Round(plan, sharedState.written(plan), now).leaveIfBehind();
  }

  /**
   * Leaves a notice if a store with this id has added a manifest since a time at which this store
   * had stopped writing. That can only be a copy of the server, so its take-over does not count.
   */
  boolean leaveIfWrittenAfter(BackupPlan plan, Instant newest, Instant now) throws IOException {
    return new Round(plan, sharedState.written(plan), now).leaveIfWrittenAfter(newest);
  }

  /** Repeats this store's newest manifest, if the provider has it, and archives no change. */
  void announce(BackupPlan plan, Instant now) throws IOException {
    if (new Round(plan, sharedState.written(plan), now).openHead()) {
      repeat(plan);
    }
  }

  /** Writes a successor of the manifest of the last round, with the same content. */
  void repeat(BackupPlan plan) throws IOException {
    var next = manifests().repeat(manifests().head().orElseThrow().clock(), Optional.empty());
    sharedState.update(current -> {
      var before = current.written(plan);
      if (before.head().filter(next.time()::isBefore).isPresent()) {
        throw SupersededException.byAnotherGateway();
      }
      current.save(
          new BackupState.Written(
              before.url(),
              Optional.of(next.time()),
              before.completeUntil(),
              before.unreadableCount(),
              before.withheld(),
              Optional.empty()));
    });
  }

  /** Returns the chain that the last round has continued. */
  ManifestChain manifests() {
    return writer.orElseThrow().chain();
  }

  /** Returns the work that the next round does in addition, if it continues the same chain. */
  RequestedWork requested() {
    return writer.orElseThrow().requested();
  }

  private final class Round {
    private final BackupState state;
    private final BackupPlan plan;
    private final BackupState.Written before;
    private final Instant now;
    private final Archive archive;
    private final int keyVersion = sharedState.cipher().newestVersion();
    private final OwnChain chain;
    private final List<Instant> abandoned = new ArrayList<>();

    private final Set<Instant> knownManifests = new HashSet<>();

    /**
     * While the store is idle, the saved time stays valid, so an unchanged backup writes nothing.
     */
    private final boolean wasCurrent;

    Round(BackupPlan plan, BackupState.Written before, Instant now) throws IOException {
      this.plan = plan;
      this.before = before;
      this.now = now;
      wasCurrent = sharedState.completeUntil(before, now).equals(Optional.of(now));
      state = sharedState.ofRound(new BackupState.KnownManifests(plan, knownManifests));
      archive = new Archive(provider, state.cipher(), state.tier());
      chain = new OwnChain(archive, state, plan, source.store());
      state.sent(plan).manifests().forEach(link -> knownManifests.add(link.time()));
    }

    /**
     * Lists the manifests of other writers, unless another gateway has overtaken this round. The
     * index remembers only the newest manifests of that gateway, so the older ones would look like
     * those of a second writer.
     */
    private OwnChain.Others othersAfter(Optional<Instant> head, int headKey) throws IOException {
      var others = chain.after(head, headKey);
      state.requireNotOvertaken();
      return others;
    }

    boolean write() throws IOException {
      boolean takesOver = state.isTakeOverRequested(plan);
      if (state.sent(plan).role() == Role.EXCLUDED && !takesOver) {
        throw new SecondWriterException();
      }
      var head = chain.findHead(before.head(), now);
      var lost = before.head().filter(_ -> head.isEmpty());
      var missing = head.isEmpty() ? lost : missingBefore(head.get());
      var headTime = head.map(StoredManifest::time).or(before::head);
      var others = othersAfter(headTime, head.map(StoredManifest::keyVersion).orElse(0));
      // A copy from before a rotation of the root key cannot read its successors.
      boolean isBehind =
          state.sent(plan).role() != Role.WRITER
              || !others.successors().isEmpty()
              || (lost.isPresent() && others.hasForeignNames());
      abandoned.addAll(chain.unconfirmed(headTime));
      boolean hasCaughtUp = false;
      if (takesOver) {
        hasCaughtUp = openByTakeOver(head, missing, isBehind);
      } else if (isBehind) {
        leave(head, others, wasTakenOver(head, others));
        throw new SecondWriterException();
      } else {
        open(head.isPresent() || lost.isEmpty() ? head : adopt(replace(lost.get()), head), head);
        noteRival(others.newest());
      }
      if (head.isPresent() && plan.hasObjectLock()) {
        verifyLock(head.get());
      }
      if (!archive.isTier()) {
        requireOutsideStore();
      }
      var result = upload();
      var withheld = hasCaughtUp ? Optional.<Instant>empty() : missing;
      state.update(current -> {
        if (takesOver) {
          current.setRole(plan, Role.WRITER, Optional.empty());
          current.endTakeOver(plan);
        }
        saveResult(current, result.manifest(), withheld);
      });
      return result.hasMore();
    }

    /** Takes the archive over, and returns true if it continues after the missing manifest. */
    private boolean openByTakeOver(
        Optional<StoredManifest> head, Optional<Instant> missing, boolean isBehind)
        throws IOException {
      // A notice without a predecessor has the settings of the other writer, who may be a forger.
      var base =
          takeOver(
              head.filter(own -> missing.isEmpty() || own.manifest().previous().isPresent()),
              isBehind);
      // A writer that was ahead may have pruned this store's head, which is no loss.
      boolean hasCaughtUp =
          !base.equals(head)
              && base.flatMap(tip -> missing.filter(tip.time()::isAfter)).isPresent();
      open(adopt(base, head), head);
      return hasCaughtUp;
    }

    /**
     * Fails if this store has one of its recent manifests, because it is its own provider, or
     * because the provider replicates to it. Each round would then upload the packs of the last one
     * again, until both stores are full. The name has a MAC, so no client can stop the backup in
     * this way.
     */
    private void requireOutsideStore() throws IOException {
      var path = Objects.requireNonNullElse(URI.create(plan.access().url()).getPath(), "");
      var parts = (Texts.withoutLeading('/', path) + "/").split("/", 2);
      var bucket = source.index().findBucket(parts[0]);
      if (bucket.isEmpty()) {
        return;
      }
      // Replication may be some manifests behind.
      for (var link : state.sent(plan).manifests()) {
        var key = new ObjectKey(parts[1] + archive.manifests().nameOf(link.time(), keyVersion));
        if (source.index().query(new Query.HeadObject(bucket.get().id(), key)).hit().isPresent()) {
          throw new IOException(
              "the bucket %s of this store contains this very backup, which would grow without end. Stop any replication of that bucket, and start a backup in another folder of another store"
                  .formatted(parts[0]));
        }
      }
    }

    private void verifyLock(StoredManifest head) throws IOException {
      // Even an overtaken round must record a removed lock, because later rounds verify only the
      // locks of newer manifests.
      try (var verification =
          new LockVerification(archive, sharedState, plan, BackupState.Locks.NONE, now)) {
        verification.verifyNewest(head);
      }
    }

    /** Writes the changes, and records the locks and the root key that protect them. */
    private ManifestWriter.Result upload() throws IOException {
      boolean beginsChain = manifests().head().isEmpty();
      var result = writeChanges();
      // Not before the upload, because the next round may otherwise continue the old chain.
      if (beginsChain && plan.hasObjectLock()) {
        state.setLocksEnd(
            plan,
            new BackupState.LocksEnd(
                plan.lockedUntil(now).orElseThrow(), result.manifest().time()));
        state.setUnprotected(plan, false);
      }
      if (!archive.isTier()) {
        state.setKeyVersion(plan, keyVersion);
      }
      return result;
    }

    private void saveResult(BackupState current, Manifest manifest, Optional<Instant> withheld)
        throws IOException {
      var last = current.written(plan);
      if (withheld.isPresent() && last.withheld().isPresent()) {
        current.setEarlierLoss(plan, last.withheld().get());
      }
      boolean isCurrent = wasCurrent && last.head().equals(Optional.of(manifest.time()));
      var next =
          new BackupState.Written(
              last.url(),
              Optional.of(manifest.time()),
              manifest.hasAllChanges() && !isCurrent ? Optional.of(now) : last.completeUntil(),
              manifest.unreadableCount(),
              withheld.or(last::withheld),
              Optional.empty());
      if (!next.equals(last)) {
        current.save(next);
      }
    }

    /**
     * Returns the recorded head if the provider has only a later upload of this store. That is a
     * notice, or the manifest of a round that ended before it could record the loss.
     */
    private Optional<Instant> missingBefore(StoredManifest found) throws IOException {
      var recorded = before.head().filter(found.time()::isAfter);
      return recorded.isPresent()
              && archive.manifests().find(state.sent(plan).linkTo(recorded.get())).isEmpty()
          ? recorded
          : Optional.empty();
    }

    void leaveIfBehind() throws IOException {
      var head = chain.findHead(before.head(), now);
      var headTime = head.map(StoredManifest::time).or(before::head);
      var others = chain.after(headTime, head.map(StoredManifest::keyVersion).orElse(0));
      if (state.sent(plan).role() != Role.EXCLUDED && !others.successors().isEmpty()) {
        abandoned.addAll(chain.unconfirmed(headTime));
        leave(head, others, wasTakenOver(head, others));
      }
    }

    boolean leaveIfWrittenAfter(Instant newest) throws IOException {
      var others = chain.after(Optional.of(newest), state.cipher().newestVersion());
      if (others.successors().isEmpty()) {
        return false;
      }
      leave(chain.findHead(before.head(), now), others, false);
      return true;
    }

    boolean openHead() throws IOException {
      var head = chain.findHead(before.head(), now);
      if (head.isPresent()) {
        abandoned.addAll(chain.unconfirmed(head.map(StoredManifest::time)));
        open(head, head);
      }
      return head.isPresent();
    }

    /**
     * Records a base that {@linkplain BackupState#adopted needs a check}, and returns it. A tier
     * needs none, because it reads each blob back before it relies on it.
     */
    private Optional<StoredManifest> adopt(
        Optional<StoredManifest> base, Optional<StoredManifest> head) throws IOException {
      if (base.isPresent()
          && !base.equals(head)
          && !archive.isTier()
          && !base.get().manifest().folder().equals(Optional.of(provider.address()))) {
        state.adopt(plan, base.get().time());
      }
      return base;
    }

    /**
     * Returns false for a replaced root key, whose holder could have written a manifest. The store
     * must not continue such a manifest unless it has sent it, because the successor would inherit
     * its catalog, and vouch for it with the newest key. A scan would not notice forged bytes,
     * since it compares only the metadata of versions.
     */
    private boolean isNewestKey(int version) {
      return version == state.cipher().newestVersion();
    }

    /** Returns a time up to which this store is known to have written to the folder. */
    private Optional<Instant> lastWritten() throws IOException {
      var sent = state.sent(plan).manifests();
      return before.head().or(() -> sent.stream().map(Manifest.Link::time).findFirst());
    }

    /**
     * Gives up all chains but one, and returns its tip. A store that is behind continues the other
     * writer's chain, whose restore points so stay in the history, unless its root key was
     * replaced. A locked backup {@linkplain #replace never goes back} to an older manifest.
     */
    private Optional<StoredManifest> takeOver(Optional<StoredManifest> head, boolean isBehind)
        throws IOException {
      var sent = state.sent(plan);
      var tips = chain.tips();
      var lastWritten = lastWritten();
      var ahead =
          tips.stream()
              .filter(tip -> isBehind || head.isEmpty())
              .filter(tip -> tip.store().equals(source.store()))
              .filter(tip -> !sent.has(tip.link()))
              .filter(tip -> isNewestKey(tip.keyVersion()))
              .filter(tip ->
                  !plan.hasObjectLock() || lastWritten.stream().allMatch(tip.time()::isAfter))
              .findFirst();
      var base = ahead.isPresent() ? Optional.of(archive.manifests().read(ahead.get())) : head;
      var kept = base.map(ManifestSummary::of);
      tips.stream()
          .filter(tip -> !kept.equals(Optional.of(tip)))
          .map(ManifestSummary::time)
          .forEach(abandoned::add);
      return base;
    }

    /**
     * Returns the manifest from which to go on after the provider has lost the head. Without one,
     * everything is uploaded again.
     *
     * <p>A locked backup never goes back to an older manifest. Its head can be missing because an
     * intruder hides it, and the older manifest may be a pruned one that the intruder has put back.
     * It would replace the real history, and its packs would have no locks.
     */
    private Optional<StoredManifest> replace(Instant lost) throws IOException {
      state.reportDamage(
          plan,
          ArchiveFormat.name(lost) + ": was written, but the provider does not return it",
          Optional.empty());
      abandoned.add(lost);
      var older =
          chain.tips().stream()
              .filter(tip -> tip.store().equals(source.store()))
              .filter(tip -> isNewestKey(tip.keyVersion()))
              .filter(tip -> tip.time().isBefore(lost))
              .toList();
      if (plan.hasObjectLock()) {
        older.forEach(tip -> abandoned.add(tip.time()));
        return Optional.empty();
      }
      return older.isEmpty()
          ? Optional.empty()
          : Optional.of(archive.manifests().read(older.getFirst()));
    }

    private void leave(Optional<StoredManifest> head, OwnChain.Others others, boolean wasTakenOver)
        throws IOException {
      var sent = state.sent(plan);
      var rival = others.newest().or(sent::rival);
      state.setRole(plan, Role.LEAVING, rival);
      // Without a head, the notice borrows the settings of a successor. The store may later
      // continue its notice, and must not vouch for what a replaced root key has forged.
      var successor =
          others.successors().stream()
              .filter(other -> head.isPresent() || isNewestKey(other.keyVersion()))
              .findFirst();
      if (successor.isPresent() && !wasTakenOver) {
        var notice =
            new ManifestChain(source, provider, state.cipher(), head.map(StoredManifest::manifest));
        notice.setKeyVersion(head.orElse(successor.get()).keyVersion());
        notice.setJournal(next -> record(next, List.of()));
        notice.continueAfter(successor.get().time());
        abandoned.forEach(notice::continueAfter);
        // The other writer looks only for names after its own head, which may move meanwhile.
        notice.continueAfter(now);
        var _ =
            head.isPresent()
                ? notice.repeat(now, plan.lockedUntil(now))
                : notice.writeEmpty(successor.get().manifest(), now, plan.lockedUntil(now));
      }
      state.setRole(plan, Role.EXCLUDED, rival);
    }

    /** Returns true if an operator has decided against this store, so that no notice is needed. */
    private boolean wasTakenOver(Optional<StoredManifest> head, OwnChain.Others others)
        throws IOException {
      var time = head.map(StoredManifest::time);
      for (var successor : others.successors()) {
        var other = successor.manifest();
        if (time.filter(other.abandoned()::contains).isPresent()
            || (other.previous().equals(time) && abandonsChain(other))) {
          return true;
        }
      }
      return false;
    }

    /**
     * Returns false if a manifest abandons nothing but failed uploads, of which it is the retry.
     */
    private boolean abandonsChain(Manifest manifest) throws IOException {
      for (var time : manifest.abandoned()) {
        var tip = archive.manifests().find(new Manifest.Link(time, ""));
        if (tip.isPresent() && !tip.get().manifest().previous().equals(manifest.previous())) {
          return true;
        }
      }
      return false;
    }

    private void noteRival(Optional<Instant> rival) throws IOException {
      var sent = state.sent(plan);
      if (rival.isPresent() && sent.rival().isEmpty()) {
        state.setRole(plan, Role.WRITER, rival);
        // So the other writer learns of this store, and its manifest does not stay the newest.
        requested().requireManifest();
      }
    }

    /** Prepares the writer to continue from a manifest, which is usually this store's head. */
    private void open(Optional<StoredManifest> base, Optional<StoredManifest> head)
        throws IOException {
      if (!archive.isTier() && !plan.hasObjectLock()) {
        state.setUnprotected(plan, true);
      }
      var manifest = base.map(StoredManifest::manifest);
      // Another gateway may have continued the backup meanwhile.
      if (writer.isEmpty() || !manifests().head().equals(manifest)) {
        writer = Optional.of(new ManifestWriter(source, provider, state.cipher(), manifest));
        appliedCheck = Optional.empty();
      }
      var manifests = manifests();
      if (!base.equals(head) || (base.isPresent() && !hasRecords(base.get().manifest()))) {
        requested().repair();
      }
      manifests.abandon(abandoned);
      if (!abandoned.isEmpty()) {
        requested().requireManifest();
      }
      int newestKey = state.cipher().newestVersion();
      int baseKey = base.map(StoredManifest::keyVersion).orElse(newestKey);
      manifests.setJournal(next -> beforeUpload(next, baseKey));
      if (baseKey < newestKey) {
        if (!manifest.orElseThrow().endsKey()) {
          manifests.setKeyVersion(baseKey);
          manifests.endKey(now, plan.lockedUntil(now));
        }
        requested().requireManifest();
      }
      manifests.setKeyVersion(newestKey);
    }

    /** Probes one pack of a manifest, so that the loss of all packs needs no check to show. */
    private boolean hasRecords(Manifest manifest) throws IOException {
      var pack = manifest.settings().getFirst().pack();
      try {
        var _ = archive.readUnverified(pack, 0, 1);
        return true;
      } catch (DamagedObjectException lost) {
        state.reportDamage(plan, lost.getMessage(), Optional.of(pack));
        return false;
      }
    }

    /** Compares again, because uploading the packs may have taken hours. */
    private void beforeUpload(Manifest next, int baseKey) throws IOException {
      var known =
          Stream.concat(next.previous().stream(), abandoned.stream())
              .max(Comparator.naturalOrder());
      var others = othersAfter(known, baseKey);
      if (!others.successors().isEmpty()) {
        throw new IOException("another writer has just continued the archive");
      }
      noteRival(others.newest());
      if (plan.hasObjectLock()) {
        state.noteLock(plan, next, plan.lockedUntil(now).orElseThrow());
      }
      record(next, abandoned);
    }

    /** Records a manifest that this round is about to upload. */
    private void record(Manifest next, List<Instant> abandonedTips) throws IOException {
      chain.record(next, abandonedTips);
      knownManifests.add(next.time());
      next.previous().ifPresent(knownManifests::add);
    }

    private ManifestWriter.Result writeChanges() throws IOException {
      applyCheck(state.checked(plan));
      var result = writer.orElseThrow().write(now, plan.keep(), plan.lockedUntil(now));
      if (result.damage().isPresent()) {
        state.reportDamage(plan, result.damage().get(), Optional.empty());
      }
      return result;
    }
  }

  private void applyCheck(Optional<BackupState.Checked> checked) {
    if (checked.isPresent() && !checked.equals(appliedCheck)) {
      var retired = new HashSet<>(checked.get().damaged());
      retired.addAll(checked.get().sparse());
      requested().retire(retired);
      if (checked.get().problemCount() > 0) {
        requested().repair();
      }
      appliedCheck = checked;
    }
  }
}
