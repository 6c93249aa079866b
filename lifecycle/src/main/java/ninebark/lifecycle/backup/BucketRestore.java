package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.StoreSettings;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.HeldBucket;
import ninebark.metadata.LockSettings;
import ninebark.metadata.Query;
import ninebark.metadata.ReplayedWrites;
import ninebark.metadata.Reply;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.SettingTimes;
import ninebark.metadata.Versioning;
import ninebark.storagenode.provider.DamagedObjectException;

/**
 * Restores a bucket and its settings, and places it under the {@link RestoreHold}. Settings come
 * after the objects, so that no quota refuses them and no notification announces them.
 */
record BucketRestore(
    RestoreTarget target, Archive archive, StoreSettings.OfBucket saved, Transcript transcript) {
  /**
   * Present from the creation of a bucket until it has its settings, so that a repeated restore
   * adds them.
   */
  static final DocumentName RESTORING = DocumentName.of("ninebark-restoring");

  /** Replaces a lost setting, so that damage makes no object public. */
  private static final String BLOCK_OF_ALL_PUBLIC_ACCESS =
      "<PublicAccessBlockConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
          + "<BlockPublicAcls>true</BlockPublicAcls><IgnorePublicAcls>true</IgnorePublicAcls>"
          + "<BlockPublicPolicy>true</BlockPublicPolicy>"
          + "<RestrictPublicBuckets>true</RestrictPublicBuckets></PublicAccessBlockConfiguration>";

  /** Returns the bucket that takes the versions; empty after reporting why there is none. */
  Optional<Bucket> prepare(boolean overwrites) throws IOException {
    var old = saved.bucket();
    if (!target.identities().hasAccount(old.owner())) {
      return refuse("its account does not exist here; restore the whole store");
    }
    var now = Instant.ofEpochMilli(target.index().query(new Query.ReadClock()).millis());
    var origin = HeldBucket.Origin.empty(old.id(), Optional.of(old.created()));
    var held = new HeldBucket(now, Optional.of(origin));
    var documents = new HashMap<>(Map.of(RESTORING, "", DocumentName.HELD, held.text()));
    // Restored ACLs must not be public meanwhile.
    if (saved.documents().containsKey(DocumentName.PUBLIC_ACCESS_BLOCK)) {
      documents.put(DocumentName.PUBLIC_ACCESS_BLOCK, publicAccessBlock());
    }
    var _ =
        target
            .index()
            .submit(
                new Command.CreateBucket(
                    old.name(), old.owner(), old.region(), old.lock().isPresent(), documents));
    var found =
        target
            .index()
            .findBucket(old.name().value())
            .filter(here -> here.owner().equals(old.owner()));
    if (found.isEmpty()) {
      return refuse("another account has its name, or there are too many buckets");
    }
    var bucket = found.get();
    if (!bucket.isHeld()) {
      hold().hold(bucket.id(), new HeldBucket(now, Optional.empty()));
    }
    renewHoldIfReleased();
    if (old.lock().isPresent() && bucket.lock().isEmpty()) {
      if (!overwrites && !isRecreated()) {
        return refuse("has no Object Lock here; turn it on, or see --overwrite");
      }
      change(new Command.SetVersioning(bucket.id(), Versioning.ENABLED));
      change(new Command.SetLockSettings(bucket.id(), new LockSettings(Optional.empty())));
      transcript.note(describe("now has versioning and Object Lock"));
    } else if (old.versioning() != Versioning.OFF && bucket.versioning() == Versioning.OFF) {
      if (!overwrites && !bucket.documents().contains(RESTORING) && !isRecreated()) {
        return refuse("has no versioning here; turn it on, or see --overwrite");
      }
      change(new Command.SetVersioning(bucket.id(), Versioning.ENABLED));
    }
    return target.index().findBucket(old.name().value());
  }

  private String publicAccessBlock() throws IOException {
    try {
      return archive.document(saved.documents().get(DocumentName.PUBLIC_ACCESS_BLOCK));
    } catch (DamagedObjectException _) {
      // The loss is reported together with the other settings.
      return BLOCK_OF_ALL_PUBLIC_ACCESS;
    }
  }

  private RestoreHold hold() {
    return new RestoreHold(target.index());
  }

  /** Returns true if this recovery has created the bucket here, from this or another source. */
  boolean isRecreated() throws IOException {
    var here = target.index().findBucket(saved.bucket().name().value());
    return here.isPresent() && hold().find(here.get().id()).flatMap(this::origin).isPresent();
  }

  private Optional<HeldBucket.Origin> origin(HeldBucket held) {
    return held.origin().filter(origin -> origin.matches(saved.bucket()));
  }

  /** Compares the archive with the sources that the prepared bucket has received before. */
  SourceOrder order(Bucket bucket, Manifest manifest, RestoreRequest request) throws IOException {
    var held =
        hold()
            .find(bucket.id())
            .orElseThrow(
                () -> new IOException(describe("was deleted or released; repeat the restore")));
    return new SourceOrder(
        origin(held).filter(_ -> request.mergesSources()),
        SourceOrder.positionOf(manifest, saved.bucket()),
        request.takesOver(),
        held.since(),
        target.index().query(new Query.ReadClock()),
        ReplayedWrites.read(target.index()));
  }

  private Optional<Bucket> refuse(String reason) {
    transcript.problem(describe("not restored: " + reason));
    return Optional.empty();
  }

  private String describe(String text) {
    return "bucket " + saved.bucket().name() + ": " + text;
  }

  /**
   * Gives the bucket its settings, and records that it has received this archive.
   *
   * @param isWhole true if no version of the archive is missing
   */
  void finish(Bucket bucket, RestoreRequest request, SourceOrder order, boolean isWhole)
      throws IOException {
    long problemCount = transcript.problemCount();
    if (!order.hasSettingsOf(saved.bucket())) {
      restoreSettings(bucket, request, order.origin().isPresent());
    }
    record(bucket, order.after(saved.bucket(), isWhole, transcript.problemCount() == problemCount));
    if (saved.bucket().isReplicated() && !bucket.isReplicated()) {
      transcript.note(describe("was replicated; to go on, run 'ninebark replicate start'"));
    }
    if (saved.bucket().hasOrigin() || saved.bucket().isCopying()) {
      transcript.problem(
          describe("its migration was not finished, so some objects are only in the old store"));
    }
  }

  /** Like {@link #finish}, for a tier if the primary archive supplies the bucket's settings. */
  void finishWithoutSettings(
      Bucket bucket, RestoreRequest request, SourceOrder order, boolean isWhole)
      throws IOException {
    record(bucket, order.after(saved.bucket(), isWhole, false));
    var changed =
        order.hasSettingsOf(saved.bucket()) ? Set.<String>of() : differences(bucket).keySet();
    if (!changed.isEmpty()) {
      transcript.note(
          describe(
              "the tier has other settings (%s), which may be newer, and are not restored. Check them before clients can reach the store. To take them, together with all versions in the tier: ninebark backup restore s3://%s --from %s --tier %s --overwrite"
                  .formatted(
                      String.join(", ", changed),
                      bucket.name(),
                      request.from(),
                      request.tier().orElseThrow())));
    }
  }

  private void record(Bucket bucket, Optional<HeldBucket> held) throws IOException {
    if (held.isPresent()) {
      hold().hold(bucket.id(), held.get());
    }
    renewHoldIfReleased();
  }

  /**
   * Places the hold again if {@code recover resume} has released it at another gateway, which does
   * not know of this restore. Otherwise a bucket that is put on hold after that release would never
   * be backed up again, and neither the status nor a later release would find it.
   */
  private void renewHoldIfReleased() throws IOException {
    if (hold().state().scope().isEmpty()) {
      hold().place(RestoreHold.Scope.BUCKETS);
      hold().setUnfinished(true);
      transcript.problem(
          "the store was resumed during this restore, so lifecycle rules may have deleted restored objects; repeat the restore");
    }
  }

  private void restoreSettings(Bucket bucket, RestoreRequest request, boolean isNewer)
      throws IOException {
    boolean isNew = bucket.documents().contains(RESTORING);
    if (!isNew && !request.scope().prefix().isEmpty()) {
      return;
    }
    var changes = differences(bucket);
    if (isNew || isNewer || request.overwrites()) {
      for (var change : changes.values()) {
        change(change);
      }
      change(new Command.DeleteDocument(bucket.id(), RESTORING));
    } else if (!changes.isEmpty()) {
      transcript.problem(
          describe(
              "has other settings here, which stay ("
                  + String.join(", ", changes.keySet())
                  + "); see --overwrite"));
    }
  }

  /** Returns the commands that give the bucket its saved settings, by their names. */
  private Map<String, Command<Reply.ChangeBucket>> differences(Bucket bucket) throws IOException {
    var old = saved.bucket();
    var id = bucket.id();
    var changes = new LinkedHashMap<String, Command<Reply.ChangeBucket>>();
    if (old.versioning() != bucket.versioning() && old.versioning() != Versioning.OFF) {
      changes.put("versioning", new Command.SetVersioning(id, old.versioning()));
    }
    if (old.lock().isPresent() && !old.lock().equals(bucket.lock())) {
      changes.put(SettingTimes.LOCK, new Command.SetLockSettings(id, old.lock().get()));
    }
    if (!old.quota().equals(bucket.quota())) {
      changes.put(SettingTimes.QUOTA, new Command.SetQuota(id, old.quota()));
    }
    var names = new HashSet<>(bucket.documents());
    names.addAll(saved.documents().keySet());
    names.removeIf(name -> !StoreSettings.isRestored(name));
    for (var name : names) {
      var label = (name.kind() + " " + name.id()).strip();
      try {
        var text =
            saved.documents().containsKey(name)
                ? Optional.of(archive.document(saved.documents().get(name)))
                : Optional.<String>empty();
        if (!text.equals(target.index().query(new Query.ReadDocument(id, name)))) {
          changes.put(label, set(id, name, text));
        }
      } catch (DamagedObjectException lost) {
        transcript.problem(describe("its " + label + " is not restored: " + lost.getMessage()));
      }
    }
    return changes;
  }

  private Command<Reply.ChangeBucket> set(BucketId id, DocumentName name, Optional<String> text) {
    if (name.equals(DocumentName.NOTIFICATION)) {
      return new Command.SetNotifications(id, text.orElse(""), saved.notified());
    }
    return text.isPresent()
        ? new Command.PutDocument(id, name, text.get())
        : new Command.DeleteDocument(id, name);
  }

  private void change(Command<Reply.ChangeBucket> command) throws IOException {
    var reply = target.index().submit(command);
    if (!(reply instanceof Reply.ChangeBucket.Changed)) {
      throw new IOException(
          describe(command.getClass().getSimpleName() + " was refused: " + reply));
    }
  }
}
