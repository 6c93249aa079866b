package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.Garbage;
import ninebark.metadata.Header;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Partition;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.StoredPart;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.rows.Family;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;

/** An index in memory with one bucket, and a clock that only its test moves. Threads: one. */
final class OneBucket {
  static final AccountId OWNER = new AccountId("owner");
  static final BucketId ID = new BucketId(1);
  static final ETag ETAG = new ETag("e");
  static final int PART_BYTES = 5 << 20;
  private static final BucketName NAME = new BucketName("bucket");

  final MemoryRows rows = new MemoryRows();
  long nowMillis = 1_000_000;
  final MemoryIndex index = new MemoryIndex(this::now, rows);
  private long serial;

  OneBucket(Versioning versioning, DocumentName... documents) {
    var texts = Stream.of(documents).collect(Collectors.toMap(name -> name, _ -> ""));
    submit(new Command.CreateBucket(NAME, OWNER, "us-east-1", false, texts));
    if (versioning != Versioning.OFF) {
      set(versioning);
    }
  }

  Instant now() {
    return Instant.ofEpochMilli(nowMillis);
  }

  <R extends Reply> R submit(Command<R> command) {
    return index.submit(command);
  }

  /** Also returns the replies that any command may get, which are not of its own type. */
  Reply reply(Command<?> command) {
    return index.submit(command);
  }

  <R> R query(Query<R> query) {
    return index.query(query);
  }

  Bucket settings() {
    return query(new Query.FindBucket(NAME)).orElseThrow();
  }

  void set(Versioning versioning) {
    assertThat(submit(new Command.SetVersioning(ID, versioning)))
        .isInstanceOf(Reply.ChangeBucket.Changed.class);
  }

  void replicate() {
    var consumers = Set.of(ChangeFeed.REPLICATION + ":other:bucket");
    assertThat(submit(new Command.SetReplication(ID, "rules", consumers, Set.of())))
        .isInstanceOf(Reply.ChangeBucket.Changed.class);
  }

  /** Gives the keys from this one on to another partition, and keeps their rows for now. */
  void splitAt(String key) {
    var from = new KeyPosition(ID, new ObjectKey(key));
    var replicas = List.of(new Partition.Replica("server", "host", 1, "az"));
    assertThat(reply(new Command.SplitPartition(from, new UUID(4, ++serial), replicas)))
        .isInstanceOf(Reply.SplitPartition.Split.class);
  }

  void trim() {
    while (!PartitionState.isTrimmed(rows)) {
      submit(new Command.TrimPartition(1_000));
    }
  }

  /** Returns the extent of a new stripe. */
  Extent extent(int length) {
    return new Extent(new StripeId(nowMillis, ++serial), new GroupId(1), length, length);
  }

  Content.Striped stripe(int length) {
    return new Content.Striped(List.of(extent(length)));
  }

  static long lengthOf(Content content) {
    return content instanceof Content.Inline(var bytes)
        ? bytes.length
        : Extent.length(GarbageQueue.extentsOf(content));
  }

  static Command.PutObject putting(
      String key,
      Content content,
      String storageClass,
      List<Header> headers,
      Optional<ImportedVersion> imported) {
    var object =
        new NewObject(
            ETAG,
            lengthOf(content),
            storageClass,
            OWNER,
            headers,
            List.of(),
            List.of(),
            List.of(),
            ObjectLock.NONE,
            content,
            imported);
    return new Command.PutObject(ID, new ObjectKey(key), object, Precondition.NONE);
  }

  static Command.PutObject putting(String key, Content content) {
    return putting(key, content, "STANDARD", List.of(), Optional.empty());
  }

  static Command.PutObject importing(String key, Content content, ImportedVersion version) {
    return putting(key, content, "STANDARD", List.of(), Optional.of(version));
  }

  VersionId put(String key, Content content) {
    return ((Reply.PutObject.Stored) submit(putting(key, content)))
        .version()
        .orElse(VersionId.NULL);
  }

  UploadId createUpload(String key, String storageClass) {
    var upload = new UploadId("%032d".formatted(++serial));
    submit(
        new Command.CreateUpload(
            ID,
            new ObjectKey(key),
            upload,
            serial << 20,
            storageClass,
            OWNER,
            List.of(),
            Optional.empty()));
    return upload;
  }

  /** Uploads parts, and returns the command that completes their object. */
  Command.CompleteUpload uploading(String key, List<? extends Content> parts) {
    var name = new ObjectKey(key);
    var upload = createUpload(key, "STANDARD");
    var listed = new ArrayList<Command.CompletedPart>();
    for (var part : parts) {
      int number = listed.size() + 1;
      submit(new Command.PutPart(ID, name, upload, number, ETAG, lengthOf(part), List.of(), part));
      listed.add(new Command.CompletedPart(number, ETAG));
    }
    return new Command.CompleteUpload(ID, name, upload, listed, ETAG, List.of(), Precondition.NONE);
  }

  void putParts(String key, List<? extends Content> parts) {
    assertThat(submit(uploading(key, parts))).isInstanceOf(Reply.CompleteUpload.Completed.class);
  }

  Command.CopyObject copying(String source, String target, String storageClass) {
    return new Command.CopyObject(
        ID,
        new ObjectKey(target),
        new Command.CopySource(ID, new ObjectKey(source), info(source).version(), ETAG),
        new Command.CopyAttributes(
            storageClass, OWNER, List.of(), List.of(), List.of(), List.of(), ObjectLock.NONE),
        false,
        Precondition.NONE);
  }

  void copy(String source, String target) {
    assertThat(submit(copying(source, target, "STANDARD")))
        .isInstanceOf(Reply.CopyObject.Copied.class);
  }

  Reply.ChangeVersion annotate(String key, String name, Content content) {
    return submit(
        new Command.PutAnnotation(
            ID,
            new ObjectKey(key),
            VersionSelector.CURRENT,
            name,
            ETAG,
            lengthOf(content),
            List.of(),
            content,
            Precondition.NONE));
  }

  Reply.DeleteObject delete(String key) {
    return submit(new Command.DeleteObject(ID, new ObjectKey(key), Precondition.NONE));
  }

  static Command.DeleteObject deleting(String key, VersionId version) {
    return new Command.DeleteObject(
        ID, new ObjectKey(key), new VersionSelector.Exactly(version), Precondition.NONE, false);
  }

  Reply.Expire expire(String key, LifecycleTarget target) {
    return submit(new Command.Expire(ID, new ObjectKey(key), settings().epoch(), target));
  }

  /** Returns the current object as a lifecycle rule sees it. */
  LifecycleTarget.Current target(String key) {
    var info = info(key);
    return new LifecycleTarget.Current(
        info.version(), info.lastModified(), info.etag(), info.tags());
  }

  Optional<Query.StoredObject> find(String key) {
    return query(new Query.ReadObject(ID, new ObjectKey(key))).hit();
  }

  ObjectInfo info(String key) {
    return find(key).orElseThrow().info();
  }

  /** Returns the contents of the current object, one for each part. */
  List<Content> contents(String key) {
    var content = find(key).orElseThrow().content();
    return content instanceof Content.Parts parts
        ? query(new Query.ReadParts(parts, 0, PartInfo.MAX_NUMBER)).stream()
            .map(StoredPart::content)
            .toList()
        : List.of(content);
  }

  List<VersionState> versions() {
    return query(new Query.ListVersionStates(ID, Optional.empty(), 10_000)).versions();
  }

  /** Empties the garbage queue, and returns the extents that a collector would have erased. */
  List<Extent> collectGarbage() {
    var erased = new ArrayList<Extent>();
    var list = new Query.ListGarbage(Long.MAX_VALUE, 100);
    for (var page = query(list); !page.isEmpty(); page = query(list)) {
      page.forEach(garbage -> erased.addAll(garbage.extents()));
      submit(new Command.RemoveGarbage(page.stream().map(Garbage::id).toList()));
    }
    return erased;
  }

  /** Returns those extents that the search for orphans would keep. */
  List<Extent> known(List<Extent> extents) {
    var known = query(new Query.FindKnownStripes(extents.stream().map(Extent::stripe).toList()));
    return extents.stream().filter(extent -> known.contains(extent.stripe())).toList();
  }

  static List<Extent> extentsOf(List<? extends Content> contents) {
    return contents.stream().flatMap(content -> GarbageQueue.extentsOf(content).stream()).toList();
  }

  /** Deletes all versions, and checks that neither their rows nor their counts remain. */
  void checkThatDeletionsLeaveNothing() {
    versions().forEach(version -> submit(deleting(version.key().value(), version.id())));
    collectGarbage();
    assertThat(query(new Query.MeasureUse(ID))).isEqualTo(new Query.Count(0, 0));
    assertThat(
            List.of(
                Family.OBJECTS,
                Family.VERSIONS,
                Family.VERSION_IDS,
                Family.CONTENTS,
                Family.PARTS,
                Family.ANNOTATIONS,
                Family.STRIPES))
        .as("families with rows")
        .noneMatch(family -> rows.size(family) > 0);
  }
}
