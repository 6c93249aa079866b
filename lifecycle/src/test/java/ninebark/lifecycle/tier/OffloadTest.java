package ninebark.lifecycle.tier;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import ninebark.lifecycle.archive.ArchivedHugeObject;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.storagenode.Extent;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class OffloadTest implements Offload.Host {
  private final Set<Extent> moved = new HashSet<>();
  private int readRowCount;

  @Test
  void the_batches_of_a_huge_object_read_only_their_own_parts() throws IOException {
    var object = ArchivedHugeObject.create();
    var counting =
        new ForwardingIndex() {
          @Override
          public Index index() {
            return object.index();
          }

          @Override
          public <R> R query(Query<R> query) throws IOException {
            R result = index().query(query);
            if (result instanceof Query.VersionReferences page) {
              readRowCount += page.references().stream().mapToInt(List::size).sum();
            }
            return result;
          }

          /** Only notes the moves, because applying them takes most of the time. */
          @Override
          @SuppressWarnings("unchecked")
          public <R extends Reply> R submit(Command<R> command) throws IOException {
            ((Command.MoveStripes) command).moves().forEach(move -> moved.addAll(move.from()));
            return (R) new Reply.MoveStripes.Moved(List.of());
          }
        };

    assertThat(new Offload("COLD", counting, object.archive(), this).run(object.manifest().runs()))
        .isTrue();

    assertThat(moved.size())
        .isEqualTo(ArchivedHugeObject.PART_COUNT * ArchivedHugeObject.PART_EXTENTS);
    assertThat(readRowCount).isLessThan(2 * ArchivedHugeObject.PART_COUNT);
  }

  @Override
  public boolean takes(ObjectLock lock) {
    return true;
  }

  @Override
  public void recall(BucketId bucket, ObjectInfo version) {
    throw new AssertionError("recalled " + version);
  }

  @Override
  public void throttle(long bytes) {}

  @Override
  public boolean mayMove() {
    return true;
  }

  @Override
  public void onOutdated(BucketId bucket, ObjectKey key) {
    throw new AssertionError("some extents of " + key + " were not found");
  }
}
