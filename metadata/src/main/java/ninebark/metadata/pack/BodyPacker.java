package ninebark.metadata.pack;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Packs;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.Stripes;

/**
 * Moves the bodies of small objects from the index into packs. Each replica, mirror and snapshot of
 * the index has a whole copy of a body, while a pack stores it once with its parity.
 *
 * <p>As {@link Packer} does, it writes and verifies a pack, and then one command replaces the
 * bodies. It holds the bodies of one pack in the heap. Threads: one.
 */
public final class BodyPacker {
  /** So many moves with the longest keys fit into one command. */
  private static final int MAX_BLOBS = 500;

  /** A shorter pack would be mostly parity and padding, so its bodies wait for a later walk. */
  private static final int MIN_PACK_BYTES = 64 << 10;

  private final Index index;
  private final Stripes stripes;
  private final BucketId bucket;
  private final Packs.Target target;
  private final Packs.Throttle throttle;

  public BodyPacker(
      Index index, Stripes stripes, BucketId bucket, Packs.Target target, Packs.Throttle throttle) {
    this.index = index;
    this.stripes = stripes;
    this.bucket = bucket;
    this.target = target;
    this.throttle = throttle;
  }

  /**
   * Packs the bodies of some versions, and skips those that have none or that change meanwhile.
   *
   * @param versions in the order of their keys
   * @param encodingClass the class to which the target belongs
   */
  public void pack(List<Query.VersionName> versions, String encodingClass) throws IOException {
    int most =
        Math.clamp(
            stripes.packs().capacity(target) / ShortBody.MAX_BYTES,
            MIN_PACK_BYTES / Content.Inline.MAX_STAYING_BYTES,
            MAX_BLOBS);
    for (var left = versions; !left.isEmpty(); ) {
      // Packs of similar length leave no short rest.
      int count = Math.ceilDiv(left.size(), Math.ceilDiv(left.size(), most));
      for (var partition : read(left.subList(0, count), encodingClass).entrySet()) {
        write(partition.getKey(), partition.getValue());
      }
      left = left.subList(count, left.size());
    }
  }

  /** Returns the bodies by their partitions. */
  private Map<Long, List<Query.Body>> read(List<Query.VersionName> versions, String encodingClass)
      throws IOException {
    var bodies = new TreeMap<Long, List<Query.Body>>();
    for (int at = 0; at < versions.size(); ) {
      var page = index.query(new Query.ReadBodies(bucket, versions.subList(at, versions.size())));
      // A client may have replaced an object by one of another class or length.
      page.found().stream()
          .filter(body -> body.encodingClass().equals(encodingClass))
          .filter(
              body -> Content.Inline.isPackedLater(DataCipher.bodyLength(body.bytes().encrypted())))
          .forEach(bodies.computeIfAbsent(page.partition(), _ -> new ArrayList<>())::add);
      at += page.examinedCount();
    }
    return bodies;
  }

  private void write(long partition, List<Query.Body> bodies) throws IOException {
    long bytes = bodies.stream().mapToLong(body -> body.bytes().form().length()).sum();
    if (bytes < MIN_PACK_BYTES) {
      return;
    }
    throttle.await(bytes);
    var blobs =
        stripes.packs().writeBodies(bodies.stream().map(Query.Body::bytes).toList(), target);
    var moves = new ArrayList<Command.BodyMove>();
    for (int at = 0; at < bodies.size(); at++) {
      moves.add(
          new Command.BodyMove(bodies.get(at).version(), bodies.get(at).content(), blobs.get(at)));
    }
    // After an exception the outcome is unknown: only a reply proves that the pack is unreferenced.
    if (!(index.submit(new Command.MoveBodies(partition, bucket, moves))
        instanceof Reply.MoveStripes.Moved)) {
      stripes.erase(blobs.subList(0, 1));
      throw new IOException(
          "the index has refused a pack of small objects, because it has changed meanwhile");
    }
  }
}
