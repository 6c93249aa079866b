package ninebark.lifecycle.archive;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import ninebark.metadata.VersionId;

/**
 * Reverses the versions of a key, which the index lists newest first, and the catalog needs oldest
 * first. The ids of a very long key move to a scratch file without a name, as {@link PackSizes} do.
 * Threads: one.
 */
final class VersionIdStack implements AutoCloseable {
  private final int maxHeapCount;
  private final Deque<VersionId> top = new ArrayDeque<>();

  /** The offset of each block of ids in the file. */
  private final Deque<Long> blocks = new ArrayDeque<>();

  private Optional<FileChannel> file = Optional.empty();

  VersionIdStack(int maxHeapCount) {
    this.maxHeapCount = maxHeapCount;
  }

  void push(VersionId id) throws IOException {
    if (top.size() == maxHeapCount) {
      writeBlock();
    }
    top.addLast(id);
  }

  Optional<VersionId> pop() throws IOException {
    if (top.isEmpty() && !blocks.isEmpty()) {
      readBlock();
    }
    return Optional.ofNullable(top.pollLast());
  }

  int heapCount() {
    return top.size();
  }

  private void writeBlock() throws IOException {
    if (file.isEmpty()) {
      file =
          Optional.of(
              FileChannel.open(
                  Files.createTempFile("ninebark-versions-", ""),
                  StandardOpenOption.READ,
                  StandardOpenOption.WRITE,
                  StandardOpenOption.DELETE_ON_CLOSE));
    }
    var channel = file.orElseThrow();
    blocks.push(channel.position());
    var out = Channels.newWriter(channel, StandardCharsets.US_ASCII);
    for (var id : top) {
      out.write(id.text() + "\n");
    }
    out.flush();
    top.clear();
  }

  private void readBlock() throws IOException {
    long start = blocks.pop();
    var channel = file.orElseThrow().position(start);
    var in = new BufferedReader(Channels.newReader(channel, StandardCharsets.US_ASCII));
    for (var line = in.readLine(); line != null; line = in.readLine()) {
      top.addLast(VersionId.parse(line).orElseThrow());
    }
    channel.truncate(start);
  }

  @Override
  public void close() throws IOException {
    if (file.isPresent()) {
      file.get().close();
    }
  }
}
