package ninebark.metadata;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.background.Activity;

/** An index that changes some of the calls on their way to another. */
public interface ForwardingIndex extends Index {
  /** Returns the index that gets the calls. */
  Index index();

  @Override
  default <R extends Reply> R submit(Command<R> command) throws IOException {
    return index().submit(command);
  }

  @Override
  default <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands)
      throws IOException {
    return index().submitAll(commands);
  }

  @Override
  default <R> R query(Query<R> query) throws IOException {
    return index().query(query);
  }

  @Override
  default List<Index> partitions() throws IOException {
    return index().partitions();
  }

  @Override
  default void finishTransfers(long beforeMillis) throws IOException {
    index().finishTransfers(beforeMillis);
  }

  @Override
  default Activity activity() {
    return index().activity();
  }

  @Override
  default Upgrade upgrade() throws IOException {
    return index().upgrade();
  }

  @Override
  default Upgrade finishUpgrade() throws IOException {
    return index().finishUpgrade();
  }

  @Override
  default Optional<String> fullReason() {
    return index().fullReason();
  }
}
