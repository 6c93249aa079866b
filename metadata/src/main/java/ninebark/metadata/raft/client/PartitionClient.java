package ninebark.metadata.raft.client;

import java.io.IOException;
import java.util.List;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Reply;
import ninebark.metadata.raft.MovedException;

/**
 * Sends requests to one partition of the index. Queries fail with a {@link MovedException} if
 * another partition must be asked. Threads: safe for any number.
 */
public interface PartitionClient extends Index, AutoCloseable {
  /** Submits commands; the reply to each may be {@link Reply.Moved}. */
  <R extends Reply> List<R> submitHere(List<? extends Command<R>> commands) throws IOException;

  @Override
  default <R extends Reply> R submit(Command<R> command) throws IOException {
    return submitAll(List.of(command)).getFirst();
  }

  @Override
  default <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands)
      throws IOException {
    return MovedException.requireHere(submitHere(commands));
  }

  @Override
  void close() throws IOException;
}
