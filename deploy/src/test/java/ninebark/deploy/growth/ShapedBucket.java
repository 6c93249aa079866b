package ninebark.deploy.growth;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Tag;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.fixture.HugeObject;
import ninebark.storagenode.Extent;

/** A versioned bucket and its surroundings, which grow in one {@link Dimension} at a time. */
final class ShapedBucket {
  static final String NAME = "shaped";

  /** The key with many versions, markers, deleted rows and parts. */
  static final String KEY = "key";

  /** A key whose versions lie below many markers, and which a rule expires. */
  static final String BURIED = "buried";

  /** The smallest object that is stored as a pack, so that its extents need no re-encoding. */
  private static final int MODEL_BYTES = 5 << 20;

  private static final int COMMANDS_AT_ONCE = 500;

  private final Index index;
  private final Function<String, String> client;
  private final Map<Dimension, Integer> sizes = new EnumMap<>(Dimension.class);
  private final Bucket bucket;
  private final Query.StoredObject small;
  private final List<Extent> modelExtents;
  private int serial;

  /**
   * @param client sends a request in the notation of {@code RequestText}, which must succeed
   */
  ShapedBucket(Index index, Function<String, String> client) throws IOException {
    this.index = index;
    this.client = client;
    send("PUT /{bucket}\nx-amz-bucket-object-lock-enabled: true");
    send("PUT /{bucket}/source\n> body");
    send("PUT /{bucket}/model\n> " + "x".repeat(MODEL_BYTES));
    bucket = index.findBucket(NAME).orElseThrow();
    small = read("source");
    modelExtents = ((Content.Striped) read("model").content()).extents();
    for (var dimension : Dimension.values()) {
      grow(dimension, dimension.small);
    }
  }

  private void send(String request) {
    var _ = client.apply(request);
  }

  private Query.StoredObject read(String key) throws IOException {
    return index.query(new Query.ReadObject(bucket.id(), new ObjectKey(key))).hit().orElseThrow();
  }

  void grow(Dimension dimension, int size) throws IOException {
    int more = size - sizes.getOrDefault(dimension, 0);
    sizes.put(dimension, size);
    switch (dimension) {
      case VERSIONS_OF_A_KEY -> submit(more, () -> put(KEY));
      case MARKERS_OF_A_KEY -> submit(more, () -> delete(KEY, VersionSelector.CURRENT));
      case PARTS_OF_AN_OBJECT, EXTENTS_OF_A_PART -> uploadLargeObject();
      case DELETED_ROWS -> {
        leaveDeletedRows(more, () -> KEY);
        leaveDeletedRows(more, () -> "a-" + ++serial);
      }
      case OBJECTS -> submit(more, () -> put("many/" + ++serial));
      case UNFINISHED_UPLOADS -> submit(more, this::createUpload);
      case BUCKETS ->
          submit(
              more,
              () ->
                  new Command.CreateBucket(
                      new BucketName("bucket-" + ++serial), bucket.owner(), bucket.region()));
      case USERS ->
          IntStream.range(0, more)
              .forEach(_ ->
                  send(
                      "POST /\nservice: iam\ncontent-type: application/x-www-form-urlencoded\n> Action=CreateUser&UserName=user-"
                          + ++serial));
      case TAGS, RULES -> {
        // They are part of the settings.
      }
    }
  }

  private <R extends Reply> List<R> submit(int count, Supplier<Command<R>> commands)
      throws IOException {
    var replies = new ArrayList<R>();
    while (replies.size() < count) {
      replies.addAll(
          index.submitAll(
              Stream.generate(commands)
                  .limit(Math.min(COMMANDS_AT_ONCE, count - replies.size()))
                  .toList()));
    }
    return replies;
  }

  private Command.PutObject put(String key) {
    var object =
        new NewObject(
            small.info().etag(),
            small.info().length(),
            "STANDARD",
            bucket.owner(),
            List.of(),
            List.of(),
            small.content());
    return new Command.PutObject(bucket.id(), new ObjectKey(key), object, Precondition.NONE);
  }

  private Command.DeleteObject delete(String key, VersionSelector version) {
    return new Command.DeleteObject(
        bucket.id(), new ObjectKey(key), version, Precondition.NONE, false);
  }

  private Command.CreateUpload createUpload() {
    var id = new UploadId("%032d".formatted(++serial));
    return new Command.CreateUpload(
        bucket.id(),
        new ObjectKey(KEY),
        id,
        serial + 1_000L,
        "STANDARD",
        bucket.owner(),
        List.of(),
        Optional.empty());
  }

  private void leaveDeletedRows(int count, Supplier<String> keys) throws IOException {
    var names = Stream.generate(keys).limit(count).toList();
    var written = names.iterator();
    var replies = submit(count, () -> put(written.next())).iterator();
    var deleted = names.iterator();
    submit(
        count,
        () ->
            delete(
                deleted.next(),
                new VersionSelector.Exactly(
                    ((Reply.PutObject.Stored) replies.next()).version().orElseThrow())));
  }

  /** Only the first part gets many extents, and all extents name the pack of one real upload. */
  private void uploadLargeObject() throws IOException {
    int usual = Dimension.EXTENTS_OF_A_PART.small;
    var object =
        new HugeObject(bucket, new ObjectKey("large"), sizes.get(Dimension.PARTS_OF_AN_OBJECT));
    object.upload(
        index,
        number ->
            new Content.Striped(
                Collections.nCopies(
                    number == 1 ? sizes.getOrDefault(Dimension.EXTENTS_OF_A_PART, usual) : usual,
                    modelExtents.getFirst())));
    object.complete(index);
  }

  /** Makes the object with many parts the current version of {@link #KEY} again. */
  void restoreObject() throws IOException {
    var large = read("large").info();
    var tags =
        IntStream.range(0, Math.min(10, sizes.get(Dimension.TAGS)))
            .mapToObj(number -> new Tag("tag-" + number, "value"))
            .toList();
    var source = new Command.CopySource(bucket.id(), large.key(), large.version(), large.etag());
    var attributes =
        new Command.CopyAttributes(
            "STANDARD", bucket.owner(), List.of(), List.of(), tags, List.of(), ObjectLock.NONE);
    index.submit(
        new Command.CopyObject(
            bucket.id(), new ObjectKey(KEY), source, attributes, false, Precondition.NONE));
  }

  /** Sets the tags and the rules of the bucket. Only the first rule applies to any object. */
  void restoreSettings() {
    send(
        "PUT /{bucket}?tagging\n> <Tagging><TagSet>%s</TagSet></Tagging>"
            .formatted(
                repeat(
                    sizes.get(Dimension.TAGS), "<Tag><Key>tag-#</Key><Value>value</Value></Tag>")));
    var first =
        "<Rule><Status>Enabled</Status><Filter><Prefix>buried</Prefix></Filter>"
            + "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays>"
            + "<NewerNoncurrentVersions>1</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule>";
    var other =
        "<Rule><Status>Enabled</Status><Filter><Prefix>rule-#/</Prefix></Filter>"
            + "<Expiration><Days>9</Days></Expiration></Rule>";
    send(
        "PUT /{bucket}?lifecycle\n> <LifecycleConfiguration>%s%s</LifecycleConfiguration>"
            .formatted(first, repeat(sizes.get(Dimension.RULES) - 1, other)));
  }

  private static String repeat(int count, String template) {
    return IntStream.range(0, count)
        .mapToObj(number -> template.replace("#", "" + number))
        .collect(Collectors.joining());
  }

  /** Stores ten versions of a new key below markers, and returns a query for the oldest. */
  Query.HeadObject buryVersions() throws IOException {
    var key = BURIED + ++serial;
    var oldest = (Reply.PutObject.Stored) submit(10, () -> put(key)).getFirst();
    submit(sizes.get(Dimension.MARKERS_OF_A_KEY), () -> delete(key, VersionSelector.CURRENT));
    return new Query.HeadObject(
        bucket.id(),
        new ObjectKey(key),
        new VersionSelector.Exactly(oldest.version().orElseThrow()));
  }
}
