package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.Query;
import ninebark.metadata.StoreTooOldException;
import ninebark.metadata.Upgrade;
import ninebark.metadata.fixture.DamagedTables;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OldIndexCheckTest {
  private static final Optional<Ledger.Status> OFFLINE = Optional.empty();

  private final MemoryIndex root = MemoryIndex.atLevel(Upgrade.OLDEST_LEVEL);

  /** A split index, whose partitions together have this ledger if all of them respond. */
  private record Split(Index index, Optional<Ledger.Status> ledger) implements ForwardingIndex {
    @Override
    @SuppressWarnings("unchecked") // The result has the type that the query declares.
    public <R> R query(Query<R> query) throws IOException {
      return query instanceof Query.ReadLedgerStatus
          ? (R) ledger.orElseThrow(() -> new IOException("a partition is offline"))
          : index.query(query);
    }
  }

  @BeforeEach
  void publishMap() {
    root.submit(
        new Command.PublishClusterMap(new ClusterMap(new UUID(0, 1), 1, List.of(), List.of())));
  }

  private void start(Optional<Ledger.Status> ledger) throws IOException {
    var index = new Split(root, ledger);
    OldIndexCheck.check(index, Path.of("data"));
    OldIndexCheck.remember(index);
  }

  @Test
  void only_the_first_start_of_an_upgrade_needs_all_partitions() throws IOException {
    start(Optional.of(new Ledger.Status(true, 0, true)));

    assertThatCode(() -> start(OFFLINE)).doesNotThrowAnyException();
  }

  @Test
  void an_offline_partition_cannot_hide_an_incomplete_ledger() {
    assertThatThrownBy(() -> start(Optional.of(new Ledger.Status(false, 0, true))))
        .isInstanceOf(StoreTooOldException.class);

    assertThatThrownBy(() -> start(OFFLINE)).hasMessage("a partition is offline");
  }

  @Test
  void damaged_rows_are_left_to_the_repair_instead_of_being_called_too_old(@TempDir Path folder)
      throws Exception {
    var rows = IndexFolder.rows(folder);
    IndexFolder.open(folder, "r1", UUID.randomUUID()).close();
    try (var memory = new RocksMemory(8 << 20);
        var store = RocksRowStore.open(rows, memory)) {
      var changes = new Draft(store.live());
      changes.put(Family.SYSTEM, RowKeys.MAP, new byte[1]);
      store.write(changes, new AppliedPosition(1, 1));
      store.flush();
    }
    assertThatThrownBy(() -> OldIndexCheck.checkFiles(folder))
        .isInstanceOf(StoreTooOldException.class);

    DamagedTables.damageNewest(rows, Family.SYSTEM);
    assertThatCode(() -> OldIndexCheck.checkFiles(folder)).doesNotThrowAnyException();
    Files.delete(rows.resolve("CURRENT"));
    assertThatCode(() -> OldIndexCheck.checkFiles(folder)).doesNotThrowAnyException();
  }
}
