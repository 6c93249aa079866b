package ninebark.metadata.recovery;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.HeldBucket;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.ReplayedWrites;
import ninebark.metadata.Reply;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.VersionState;
import ninebark.metadata.recovery.ContentAssembler.CompleteContent;
import ninebark.metadata.recovery.ContentAssembler.IncompleteContent;
import ninebark.metadata.recovery.RecoveryResult.Item;
import ninebark.metadata.rows.DamagedRowException;
import ninebark.metadata.rows.RecoveryRecordFormat;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.WrongKeyException;
import ninebark.storagenode.failure.Failures;

/**
 * Replays the commands in the recovery records of shards against a restored index, oldest first.
 * Threads: one.
 *
 * <p>A bucket that the index lost is recreated when the first recovery record contains it. It gets
 * a new id, which the following commands then use.
 */
final class CommandReplay {
  private final Index index;
  private final Stripes stripes;
  private final Consumer<Instant> clock;
  private final Instant heldSince;

  /** Later than all dates in the snapshot; see {@link ReplayedWrites}. */
  private final Instant firstDate;

  private final Set<GroupId> groups = new HashSet<>();

  private final Map<BucketId, RestoredBucket> buckets = new HashMap<>();
  private final Set<BucketId> recreated = new HashSet<>();

  /**
   * Commands that set the quotas again. They are removed during the replay, because it must not
   * refuse what was committed.
   */
  private final List<Command<?>> quotas = new ArrayList<>();

  private final Items restored = new Items();
  private final Items refused = new Items();
  private final Items incomplete = new Items();
  private final List<String> recreatedBuckets = new ArrayList<>();
  private final Set<String> openUploads = new TreeSet<>();

  /** Counts items, and keeps the first of them. */
  private static final class Items {
    private final List<Item> listed = new ArrayList<>();
    private Query.Count total = new Query.Count(0, 0);

    void add(Item item) {
      total = total.plus(new Query.Count(1, item.bytes()));
      if (listed.size() < RecoveryResult.MAX_LISTED) {
        listed.add(item);
      }
    }
  }

  /** Decides whether a content is older than what the index has; see {@link ReplayRule}. */
  interface Objection {
    Optional<String> to(Optional<Command.PutObject> put, Optional<VersionState> here);
  }

  /** The restored bucket that corresponds to a bucket id in recovery records. */
  private record RestoredBucket(BucketId id, BucketName name) {}

  private sealed interface Result {
    record Restored(String description) implements Result {}

    record Refused(String reason) implements Result {}

    record Outdated(String reason) implements Result {}
  }

  private CommandReplay(
      Index index, ClusterMap map, Stripes stripes, Consumer<Instant> clock, Instant heldSince)
      throws IOException {
    this.heldSince = heldSince;
    firstDate = Instant.ofEpochMilli(index.query(new Query.ReadClock()).millis() + 1);
    this.index = index;
    this.stripes = stripes;
    this.clock = clock;
    map.groups().forEach(group -> groups.add(group.id()));
  }

  /**
   * Begins a replay. It cancels the unfinished deletions of buckets, as any request for their
   * objects would, because such buckets take no commands.
   *
   * @param clock set to the creation time of each replayed content
   * @param heldSince the beginning of the hold of recreated buckets
   */
  static CommandReplay begin(
      Index index, ClusterMap map, Stripes stripes, Consumer<Instant> clock, Instant heldSince)
      throws IOException {
    for (var bucket : AllBuckets.byId(index::query)) {
      if (bucket.isClosing()) {
        var _ = index.submit(new Command.DeleteDocument(bucket.id(), DocumentName.CLOSING));
      }
    }
    return new CommandReplay(index, map, stripes, clock, heldSince);
  }

  List<Item> restored() {
    return restored.listed;
  }

  List<Item> refused() {
    return refused.listed;
  }

  List<Item> incomplete() {
    return incomplete.listed;
  }

  RecoveryResult.Totals totals() {
    return new RecoveryResult.Totals(restored.total, refused.total, incomplete.total);
  }

  List<String> recreatedBuckets() {
    return recreatedBuckets;
  }

  List<String> openUploads() {
    return List.copyOf(openUploads);
  }

  void addIncomplete(IncompleteContent content) {
    incomplete.add(
        new Item(name(content.bucket()), content.key(), content.bytes(), content.reason()));
  }

  private String name(long bucket) {
    return Optional.ofNullable(buckets.get(new BucketId(bucket)))
        .map(place -> place.name.value())
        .orElse("b" + bucket);
  }

  void replay(CompleteContent content, Objection objection) throws IOException {
    // A date in the future would take the clock of the index with it.
    long millis = Math.min(content.createdMillis(), heldSince.toEpochMilli() - 1);
    clock.accept(Instant.ofEpochMilli(Math.max(millis, firstDate.toEpochMilli())));
    var result = submitAll(content, objection);
    var name = name(content.bucket());
    switch (result) {
      case Result.Restored(var description) ->
          restored.add(new Item(name, content.key(), content.length(), description));
      case Result.Refused(var reason) ->
          refused.add(new Item(name, content.key(), content.length(), reason));
      case Result.Outdated(var reason) ->
          incomplete.add(new Item(name, content.key(), content.length(), reason));
    }
  }

  /** Returns the newest version of the key that a command would write. */
  private Optional<VersionState> newest(Optional<Command.PutObject> put, BucketName name)
      throws IOException {
    var bucket = index.query(new Query.FindBucket(name));
    if (put.isEmpty()
        || bucket.filter(found -> found.id().equals(restoredId(put.get().bucket()))).isEmpty()) {
      return Optional.empty();
    }
    var key = put.get().key();
    return VersionState.of(key, index.query(new Query.HeadObject(bucket.get().id(), key)));
  }

  private Result submitAll(CompleteContent content, Objection objection) throws IOException {
    List<Command<?>> commands;
    try {
      commands =
          RecoveryRecordFormat.decode(
              content.recoveryRecord(), new Content.Striped(content.extents()));
    } catch (DamagedRowException | IllegalArgumentException nonsense) {
      return new Result.Refused(
          "its recovery record cannot be decoded: " + Failures.describe(nonsense));
    }
    if (!commands.isEmpty() && commands.getFirst() instanceof Command.CreateBucket create) {
      var object =
          commands.getLast() instanceof Command.PutObject put
              ? Optional.of(put)
              : Optional.<Command.PutObject>empty();
      var reason = objection.to(object, newest(object, create.name()));
      if (reason.isPresent()) {
        return new Result.Outdated(reason.get());
      }
    }
    for (var extent : content.extents()) {
      if (!groups.contains(extent.group())) {
        return new Result.Refused(
            "it is in " + extent.group() + ", which is missing in the snapshot's cluster map");
      }
    }
    Result last = new Result.Refused("it has no recovery record");
    for (var command : commands) {
      last =
          switch (command) {
            case Command.CreateBucket create -> bucket(create, new BucketId(content.bucket()));
            case Command.SetVersioning set -> versioning(set);
            case Command.PutObject put -> object(put, content);
            case Command.PutAnnotation put -> annotation(put, content);
            case Command.CreateUpload create -> upload(create);
            case Command.PutPart put -> part(put, content);
            case Command.Keyspace<?> _,
                Command.Root<?> _,
                Command.Requested _,
                Command.InPartition _,
                Command.Transferred _ ->
                throw new IllegalStateException(
                    "recovery record: found a command that stores nothing");
          };
      if (last instanceof Result.Refused) {
        return last;
      }
    }
    return last;
  }

  private Result bucket(Command.CreateBucket create, BucketId original) throws IOException {
    var name = create.name();
    if (buckets.containsKey(original)) {
      return new Result.Restored("bucket");
    }
    var found = index.query(new Query.FindBucket(name));
    if (found.isPresent()) {
      if (!found.get().id().equals(original)) {
        return new Result.Refused(
            "its bucket was deleted and created again after the snapshot of the index");
      }
      buckets.put(original, new RestoredBucket(original, name));
      removeQuotas(found.get());
      return new Result.Restored("bucket");
    }
    return switch (index.submit(create)) {
      case Reply.CreateBucket.Created(var bucket) -> {
        buckets.put(original, new RestoredBucket(bucket.id(), name));
        removeQuotas(bucket);
        var origin = HeldBucket.Origin.empty(original, Optional.empty());
        new RestoreHold(index).hold(bucket.id(), new HeldBucket(heldSince, Optional.of(origin)));
        recreated.add(original);
        recreatedBuckets.add(name.value());
        yield new Result.Restored("bucket");
      }
      case Reply.CreateBucket.AlreadyExists _ ->
          new Result.Refused("its bucket's name is already used");
      case Reply.CreateBucket.TooManyBuckets(int limit) ->
          new Result.Refused("its bucket's owner already has " + limit + " buckets");
    };
  }

  private void removeQuotas(Bucket bucket) throws IOException {
    if (!bucket.quota().equals(Quota.NONE)) {
      quotas.add(new Command.SetQuota(bucket.id(), bucket.quota()));
      var _ = index.submit(new Command.SetQuota(bucket.id(), Quota.NONE));
    }
    var ofOwner = index.query(new Query.MeasureAccount(bucket.owner())).quota();
    if (!ofOwner.equals(Quota.NONE)) {
      quotas.add(new Command.SetAccountQuota(bucket.owner(), ofOwner));
      var _ = index.submit(new Command.SetAccountQuota(bucket.owner(), Quota.NONE));
    }
  }

  /** Records the dates of the replayed writes, and sets the quotas again. */
  void finish() throws IOException {
    var lastDate = Instant.ofEpochMilli(index.query(new Query.ReadClock()).millis());
    if (!lastDate.isBefore(firstDate)) {
      new ReplayedWrites.Period(firstDate, lastDate).save(index);
    }
    for (var quota : quotas) {
      var _ = index.submit(quota);
    }
  }

  private BucketId restoredId(BucketId original) {
    return Optional.ofNullable(buckets.get(original)).map(RestoredBucket::id).orElse(original);
  }

  /**
   * Restores the versioning of recreated buckets only; the snapshot contains the settings of all
   * others.
   */
  private Result versioning(Command.SetVersioning set) throws IOException {
    if (recreated.contains(set.bucket())) {
      var _ = index.submit(new Command.SetVersioning(restoredId(set.bucket()), set.versioning()));
    }
    return new Result.Restored("settings");
  }

  private Result object(Command.PutObject put, CompleteContent content) throws IOException {
    if (put.object().length() != content.length()) {
      return wrongLength(put.object().length(), content);
    }
    var command =
        new Command.PutObject(
            restoredId(put.bucket()), put.key(), put.object(), put.precondition());
    return switch (index.submit(command)) {
      case Reply.PutObject.Stored _ -> new Result.Restored("object");
      case Reply.PutObject.PreconditionFailed(var condition) ->
          new Result.Refused("its precondition " + condition + " failed");
      case Reply.PutObject.NoSuchKey() -> new Result.Refused("its precondition failed");
      case Reply.OutOfOrder() ->
          new Result.Refused("its key already has this version or a newer one");
      case Reply.PutObject.ObjectLockDisabled() ->
          new Result.Refused("its bucket has no object lock");
      case Reply.PutObject.NoSuchBucket() -> noSuchBucket();
      case Reply.PutObject.BelowGcWatermark() -> belowGcWatermark();
      case Reply.QuotaExceeded _ -> quotaExceeded();
    };
  }

  private Result annotation(Command.PutAnnotation put, CompleteContent content) throws IOException {
    if (put.length() != content.length()) {
      return wrongLength(put.length(), content);
    }
    var command =
        new Command.PutAnnotation(
            restoredId(put.bucket()),
            put.key(),
            put.version(),
            put.name(),
            put.etag(),
            put.length(),
            put.checksums(),
            put.content(),
            put.precondition());
    var reply = index.submit(command);
    return reply instanceof Reply.ChangeVersion.Changed
        ? new Result.Restored("annotation " + put.name())
        : new Result.Refused(
            "annotation " + put.name() + ", but its version does not exist: " + reply);
  }

  private Result upload(Command.CreateUpload create) throws IOException {
    var reply =
        index.submit(
            new Command.CreateUpload(
                restoredId(create.bucket()),
                create.key(),
                create.upload(),
                create.contentId(),
                create.storageClass(),
                create.owner(),
                create.headers(),
                create.checksum(),
                create.tags(),
                create.grants(),
                create.lock()));
    return switch (reply) {
      case Reply.CreateUpload.Created _ -> new Result.Restored("upload");
      case Reply.CreateUpload.ObjectLockDisabled() ->
          new Result.Refused("its bucket has no object lock");
      case Reply.CreateUpload.NoSuchBucket() -> noSuchBucket();
      case Reply.QuotaExceeded _ -> quotaExceeded();
    };
  }

  private Result part(Command.PutPart put, CompleteContent content) throws IOException {
    if (put.length() != content.length()) {
      return wrongLength(put.length(), content);
    }
    if (content.isUncertain() && !hasDigest(put.etag().value(), content)) {
      return mixedAttempts();
    }
    var reply =
        index.submit(
            new Command.PutPart(
                restoredId(put.bucket()),
                put.key(),
                put.upload(),
                put.number(),
                put.etag(),
                put.length(),
                put.checksums(),
                put.content()));
    return switch (reply) {
      case Reply.PutPart.Stored _ -> {
        if (openUploads.size() < RecoveryResult.MAX_LISTED) {
          openUploads.add(
              name(put.bucket().value()) + "/" + put.key() + " upload " + put.upload().value());
        }
        yield new Result.Restored("part " + put.number());
      }
      case Reply.PutPart.NoSuchUpload() -> new Result.Refused("its upload does not exist");
      case Reply.PutPart.NoSuchBucket() -> noSuchBucket();
      case Reply.PutPart.BelowGcWatermark() -> belowGcWatermark();
      case Reply.QuotaExceeded _ -> quotaExceeded();
    };
  }

  /** Returns true if the selected stripes contain the bytes with this MD5. */
  private boolean hasDigest(String etag, CompleteContent content) throws IOException {
    MessageDigest md5;
    try {
      md5 = MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
    try (var reader = stripes.read(content.extents(), 0, content.length())) {
      for (var next = reader.next(); next.isPresent(); next = reader.next()) {
        try (var piece = next.get()) {
          ByteBuffer bytes = piece.bytes();
          md5.update(bytes);
        }
      }
    } catch (WrongKeyException needsClient) {
      return false;
    }
    return HexFormat.of().formatHex(md5.digest()).equals(etag);
  }

  private static Result wrongLength(long original, CompleteContent content) {
    return new Result.Refused(
        "its recovery record expects " + original + " bytes, found " + content.length() + " bytes");
  }

  private static Result mixedAttempts() {
    return new Result.Refused(
        "it was uploaded several times, and the stripes found belong to different attempts");
  }

  private static Result noSuchBucket() {
    return new Result.Refused("its bucket does not exist");
  }

  private static Result quotaExceeded() {
    return new Result.Refused("it exceeds the quota of its bucket");
  }

  private static Result belowGcWatermark() {
    return new Result.Refused("it is older than the GC watermark, so its commit was refused");
  }
}
