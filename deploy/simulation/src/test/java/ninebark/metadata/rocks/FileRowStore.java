package ninebark.metadata.rocks;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import ninebark.deploy.simulation.consensus.SimulatedCalls;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.Reserve;
import ninebark.storagenode.shard.RocksMemory;

/**
 * Takes the place of {@link RocksRowStore} in the explorer, because a seed cannot decide what the
 * threads of RocksDB do. It keeps the same promise: a crash leaves the rows of the last flush.
 */
public final class FileRowStore implements AutoCloseable {
  private static final String TABLE = "table";
  private static final String MANIFEST = "MANIFEST-000001";

  private final Path folder;
  private final MemoryRows stored = new MemoryRows();
  private final DeferredChanges live = new DeferredChanges(stored);
  private AppliedPosition applied;
  private AppliedPosition flushed;
  private boolean isClosed;

  private FileRowStore(Path folder) throws IOException {
    this.folder = folder;
    if (Files.notExists(folder.resolve("CURRENT"))) {
      create(folder);
    }
    var in =
        new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(folder.resolve(TABLE))));
    var rows = new Draft(stored);
    while (in.readBoolean()) {
      rows.put(
          Family.valueOf(in.readUTF()), in.readNBytes(in.readInt()), in.readNBytes(in.readInt()));
    }
    stored.write(rows);
    applied = storedPosition();
    flushed = applied;
  }

  public static FileRowStore open(Path folder, RocksMemory memory) throws IOException {
    return new FileRowStore(folder);
  }

  public static void inspect(Path folder, RocksMemory memory) throws IOException {
    open(folder, memory).close();
  }

  private AppliedPosition storedPosition() {
    return stored
        .get(Family.SYSTEM, RowKeys.APPLIED)
        .map(value -> NumbersRow.decode(RowKeys.APPLIED, value, 2))
        .map(numbers -> new AppliedPosition(numbers[0], numbers[1]))
        .orElse(AppliedPosition.NONE);
  }

  private void create(Path copy) throws IOException {
    Files.createDirectories(copy);
    save(copy);
    Files.writeString(copy.resolve(MANIFEST), TABLE);
    Files.writeString(copy.resolve("CURRENT"), MANIFEST + "\n");
  }

  private void save(Path copy) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var out = new DataOutputStream(bytes);
    for (var family : Family.values()) {
      for (var row : stored.all(family, new byte[0])) {
        out.writeBoolean(true);
        out.writeUTF(family.name());
        for (var part : List.of(row.key(), row.value())) {
          out.writeInt(part.length);
          out.write(part);
        }
      }
    }
    out.writeBoolean(false);
    Files.write(copy.resolve(TABLE), bytes.toByteArray());
  }

  private void requireOpen() {
    if (isClosed) {
      throw SimulatedCalls.fail("closed rows were used, which crashes RocksDB");
    }
  }

  public Rows live() {
    requireOpen();
    return live;
  }

  /** The rows at one moment. No other thread runs while a query is evaluated. */
  public record View(Rows rows) implements Rows, AutoCloseable {
    @Override
    public Optional<byte[]> get(Family family, byte[] key) {
      return rows.get(family, key);
    }

    @Override
    public Optional<Row> last(Family family, byte[] atMost, byte[] atLeast) {
      return rows.last(family, atMost, atLeast);
    }

    @Override
    public Cursor scan(Family family, byte[] from, byte[] until) {
      return rows.scan(family, from, until);
    }

    @Override
    public void close() {}
  }

  public View view() {
    return new View(live());
  }

  public AppliedPosition applied() {
    return applied;
  }

  public AppliedPosition flushed() {
    return flushed;
  }

  public void write(Draft changes, AppliedPosition position) throws IOException {
    requireOpen();
    changes.put(
        Family.SYSTEM,
        RowKeys.APPLIED,
        NumbersRow.encode(RowKeys.APPLIED, position.term(), position.index()));
    if (!live.add(changes)) {
      stored.write(changes);
    }
    applied = position;
  }

  public FileRowStore borrowingFrom(Reserve lender) {
    return this;
  }

  public CompletableFuture<Void> copyInBackground(RocksRowStore.CopyTask task) throws IOException {
    return live.during(() -> task.run(this::link), stored::write);
  }

  public void awaitCopy() throws IOException {
    live.awaitEnd();
  }

  public void resetPosition(AppliedPosition position) throws IOException {
    write(new Draft(live), position);
    flush();
  }

  public void flush() throws IOException {
    live.awaitEnd();
    SimulatedCalls.fsyncRows();
    requireOpen();
    save(folder);
    flushed = storedPosition();
  }

  public void checkpoint(Path copy) throws IOException {
    live.awaitEnd();
    link(copy);
  }

  public void checkpointToInspect(Path copy) throws IOException {
    link(copy);
  }

  private void link(Path copy) throws IOException {
    SimulatedCalls.fsyncRows();
    requireOpen();
    save(folder);
    create(copy);
  }

  public long bytes() {
    return Folders.fileBytes(folder);
  }

  /** The table has no deleted rows. */
  public void shrink(long spareBytes) {}

  public void stopShrinking() {}

  @Override
  public void close() {
    live.awaitTask();
    isClosed = true;
  }
}
