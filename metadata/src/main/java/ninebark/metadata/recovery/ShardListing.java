package ninebark.metadata.recovery;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import ninebark.erasure.Scheme;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.failure.Failures;

/**
 * Lists the stripes on a set of disks, by merging the sorted lists of their shards. All disks are
 * asked in parallel, each for one page ahead. The lists come from the disks' own indexes, so no
 * shard is read. Threads: one.
 */
final class ShardListing implements AutoCloseable {
  private static final int PAGE_SIZE = 1000;

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<DiskCursor> unread = new ArrayList<>();
  private final PriorityQueue<DiskCursor> cursors =
      new PriorityQueue<>(Comparator.comparing(cursor -> cursor.page.getFirst().key()));

  /** A disk that has a shard of a stripe. */
  record Holder(int shard, DiskId disk) {}

  /** A stripe and the places of its shards, without what their headers say. */
  record ListedStripe(GroupId group, StripeId stripe, List<Holder> holders) {
    ShardKey key(Holder holder) {
      return new ShardKey(group, stripe, holder.shard);
    }

    /** Returns the position of a listing behind this stripe. */
    ShardKey end() {
      return new ShardKey(group, stripe, Scheme.MAX_SHARDS - 1);
    }
  }

  ShardListing(Collection<? extends ShardDisk> disks, Optional<ShardKey> after) {
    disks.forEach(disk -> unread.add(new DiskCursor(disk, after)));
  }

  /** Returns the next stripe in the order of groups and ids; empty at the end. */
  Optional<ListedStripe> next() throws IOException {
    while (!unread.isEmpty()) {
      enqueue(unread.removeLast());
    }
    if (cursors.isEmpty()) {
      return Optional.empty();
    }
    var first = cursors.element().page.getFirst().key();
    var stripe = new ListedStripe(first.group(), first.stripe(), new ArrayList<>());
    var end = stripe.end();
    while (!cursors.isEmpty() && cursors.element().page.getFirst().key().compareTo(end) <= 0) {
      var cursor = cursors.remove();
      stripe.holders.add(new Holder(cursor.page.removeFirst().key().shard(), cursor.disk.id()));
      enqueue(cursor);
    }
    return Optional.of(stripe);
  }

  private void enqueue(DiskCursor cursor) throws IOException {
    if (cursor.hasMore()) {
      cursors.add(cursor);
    }
  }

  private final class DiskCursor {
    private final ShardDisk disk;
    private final Deque<StoredShard> page = new ArrayDeque<>();
    private Optional<Future<List<StoredShard>>> following;

    DiskCursor(ShardDisk disk, Optional<ShardKey> after) {
      this.disk = disk;
      following = Optional.of(request(after));
    }

    private Future<List<StoredShard>> request(Optional<ShardKey> after) {
      return threads.submit(() -> disk.list(after, PAGE_SIZE));
    }

    boolean hasMore() throws IOException {
      if (page.isEmpty() && following.isPresent()) {
        page.addAll(await(following.get()));
        following =
            page.size() < PAGE_SIZE
                ? Optional.empty()
                : Optional.of(request(Optional.of(page.getLast().key())));
      }
      return !page.isEmpty();
    }

    private List<StoredShard> await(Future<List<StoredShard>> listed) throws IOException {
      try {
        return listed.get();
      } catch (ExecutionException failed) {
        throw new IOException(
            "disk %s: cannot list its shards: %s"
                .formatted(disk.id(), Failures.describe(failed.getCause())),
            failed.getCause());
      } catch (InterruptedException _) {
        throw Interruptibly.failure("interrupted while shards were listed");
      }
    }
  }

  @Override
  public void close() {
    threads.close();
  }
}
