package ninebark.metadata.snapshot;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import ninebark.erasure.checksum.Crc;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Header;
import ninebark.metadata.Index;
import ninebark.metadata.Listing;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeOwner;

/** The internal bucket that holds index snapshots. Threads: safe. */
record SnapshotBucket(Index index, IndexSnapshots.Storage storage) {
  private static final int BUFFER_BYTES = 1 << 20;
  private static final int PAGE_SIZE = 1000;

  /** Returns the bucket, and creates it if it is missing. */
  Bucket bucket() throws IOException {
    var found = index.query(new Query.FindBucket(SnapshotNames.BUCKET));
    var bucket =
        found.isPresent()
            ? found.get()
            : switch (index.submit(
                new Command.CreateBucket(
                    SnapshotNames.BUCKET, SnapshotNames.ACCOUNT, "us-east-1"))) {
              case Reply.CreateBucket.Created(var created) -> created;
              case Reply.CreateBucket.AlreadyExists(var other) -> other;
              case Reply.CreateBucket.TooManyBuckets(int most) ->
                  throw new IOException("no bucket for snapshots: its account already has " + most);
            };
    if (!bucket.owner().equals(SnapshotNames.ACCOUNT)) {
      throw new IOException(
          ("the bucket %s belongs to %s, but its name is reserved for snapshots of"
                  + " the index: rename it")
              .formatted(SnapshotNames.BUCKET, bucket.owner()));
    }
    return bucket;
  }

  /** Returns the keys with a prefix, in order. */
  List<String> keys(Bucket bucket, String prefix) throws IOException {
    return keys(index, bucket, prefix);
  }

  static List<String> keys(Index index, Bucket bucket, String prefix) throws IOException {
    var keys = new ArrayList<String>();
    var after = "";
    while (true) {
      var page = index.query(new Query.ListObjects(bucket.id(), prefix, "", after, PAGE_SIZE));
      for (var entry : page.entries()) {
        if (entry instanceof Listing.Entry.Key key) {
          keys.add(key.key());
        }
      }
      if (!page.truncated()) {
        return keys;
      }
      after = keys.getLast();
    }
  }

  /** Returns the partitions with snapshots, except the root partition. */
  List<Long> partitions(Bucket bucket) throws IOException {
    var found = new ArrayList<Long>();
    var after = "";
    while (true) {
      var list =
          new Query.ListObjects(bucket.id(), SnapshotNames.PARTITIONS, "/", after, PAGE_SIZE);
      var page = index.query(list);
      for (var entry : page.entries()) {
        if (entry instanceof Listing.Entry.CommonPrefix(var folder)) {
          found.add(SnapshotNames.partitionOf(folder));
        }
      }
      if (!page.truncated()) {
        return found;
      }
      after = page.resumeAfter().orElseThrow();
    }
  }

  interface ByteSource {
    /** Returns -1 at the end. */
    int read(ByteBuffer into) throws IOException;
  }

  /** Stores the bytes first and commits the key last, as for any object. */
  List<Extent> store(Bucket bucket, ObjectKey key, long length, long crc64, ByteSource bytes)
      throws IOException {
    return store(bucket, key, List.of(), length, crc64, bytes);
  }

  private List<Extent> store(
      Bucket bucket, ObjectKey key, List<Header> headers, long length, long crc64, ByteSource bytes)
      throws IOException {
    if (length == 0) {
      return List.of();
    }
    var owner =
        new StripeOwner(
            SnapshotNames.OWNER_BUCKET, key.value(), storage.contentIds().getAsLong(), 0);
    try (var writer = storage.stripes().write(owner, storage.kind().get().withoutCompression());
        var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(BUFFER_BYTES).asByteBuffer();
      while (bytes.read(buffer) >= 0) {
        writer.write(buffer.flip());
        buffer.clear();
      }
      writer.setRecoveryRecord(SnapshotNames.RECOVERY_RECORD);
      var extents = writer.finish();
      if (writer.crc64() != crc64) {
        storage.stripes().erase(extents);
        throw new IOException("the bytes of " + key + " changed while they were stored");
      }
      commit(bucket, key, headers, length, crc64, extents);
      return extents;
    }
  }

  private void commit(
      Bucket bucket,
      ObjectKey key,
      List<Header> headers,
      long length,
      long crc64,
      List<Extent> extents)
      throws IOException {
    var object =
        new NewObject(
            new ETag(Long.toHexString(crc64)),
            length,
            storage.storageClass(),
            SnapshotNames.ACCOUNT,
            headers,
            List.of(),
            new Content.Striped(extents));
    var reply = index.submit(new Command.PutObject(bucket.id(), key, object, Precondition.NONE));
    if (!(reply instanceof Reply.PutObject.Stored)) {
      storage.stripes().erase(extents);
      throw new IOException("the index refused " + key + ": " + reply);
    }
  }

  /** Stores an object that is in memory. */
  List<Extent> store(Bucket bucket, ObjectKey key, byte[] content, Header... headers)
      throws IOException {
    var bytes = ByteBuffer.wrap(content);
    return store(
        bucket,
        key,
        List.of(headers),
        content.length,
        Crc.CRC64NVME.of(content),
        buffer -> {
          if (!bytes.hasRemaining()) {
            return -1;
          }
          int count = Math.min(bytes.remaining(), buffer.remaining());
          buffer.put(bytes.slice(bytes.position(), count));
          bytes.position(bytes.position() + count);
          return count;
        });
  }

  void delete(Bucket bucket, String key) throws IOException {
    var _ =
        index.submit(new Command.DeleteObject(bucket.id(), new ObjectKey(key), Precondition.NONE));
  }
}
