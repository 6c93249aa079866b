package ninebark.gateway.events.destination;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import ninebark.storagenode.failure.Failures;

/**
 * A declared receiver of notifications outside the store. The first message loads the client
 * library and connects, and so does the first one after a lost connection. Threads: safe.
 */
public final class Destination implements AutoCloseable {
  private final DestinationConfig config;
  private final Optional<String> fault;
  private final int maxRecords;
  private final int batchCount;

  /** No monitor, because opening a client takes long. */
  private final ReentrantLock lock = new ReentrantLock();

  private Optional<DestinationClient> client = Optional.empty();
  private boolean isClosed;

  /** The last failure to connect. Messages that have waited for it fail with it. */
  private Optional<Exception> refusal = Optional.empty();

  private long refusedNanos = System.nanoTime();

  public Destination(DestinationConfig config) {
    this(config, Optional.empty());
  }

  /**
   * @param fault the reason why the declaration is refused. Each message then fails with this
   *     reason, and no connection is opened
   */
  Destination(DestinationConfig config, Optional<String> fault) {
    this.config = config;
    this.fault = fault;
    maxRecords = config.maxRecords();
    batchCount = Math.max(maxRecords, config.kind().batchCount());
  }

  public DestinationConfig config() {
    return config;
  }

  Optional<String> fault() {
    return fault;
  }

  /**
   * Sends one message, and returns when the destination has taken it over.
   *
   * @param id identifies the message, also if it is sent again
   * @param key messages with the same key must arrive in order
   * @param body JSON
   * @return the reply, for people
   * @throws IOException if the destination may not have it
   */
  public String send(String id, String key, byte[] body) throws IOException, InterruptedException {
    return use(client -> client.send(id, key, body));
  }

  /**
   * Checks the destination of a new rule.
   *
   * @param testEvent is sent to a broker or queue, as S3 does
   * @throws IOException if the destination does not work
   */
  public void check(String id, byte[] testEvent) throws IOException, InterruptedException {
    var _ =
        use(client -> {
          client.check(id, testEvent);
          return id;
        });
  }

  /** Returns the most events to send together. */
  public int batchCount() {
    return batchCount;
  }

  /** Returns true if one message should have the records of all events that are sent together. */
  public boolean joinsRecords() {
    return maxRecords > 1;
  }

  /**
   * Sends messages with different keys together.
   *
   * @throws IOException if the destination may not have all of them
   */
  public void sendAll(List<EventMessage> messages) throws IOException, InterruptedException {
    var _ =
        use(client -> {
          client.sendAll(messages);
          return messages;
        });
  }

  /**
   * Sends messages one after another.
   *
   * @param next is called when the destination has taken a message over, and returns the next one,
   *     if any. It must not block
   * @throws IOException if the destination may not have the last one
   */
  public void sendEach(EventMessage first, Supplier<Optional<EventMessage>> next)
      throws IOException, InterruptedException {
    var _ =
        use(client -> {
          client.sendEach(first, next);
          return first;
        });
  }

  private interface Use<T> {
    T with(DestinationClient client) throws Exception;
  }

  private <T> T use(Use<T> use) throws IOException, InterruptedException {
    try {
      return use.with(client(System.nanoTime()));
    } catch (IOException | InterruptedException failure) {
      throw failure;
    } catch (ExecutionException failure) {
      throw failed(failure.getCause());
    } catch (Exception failure) {
      throw failed(failure);
    }
  }

  private static IOException failed(Throwable failure) {
    return new IOException(Failures.describe(failure), failure);
  }

  /**
   * @param began time when the message began to wait
   */
  private DestinationClient client(long began) throws Exception {
    lock.lock();
    try {
      if (isClosed) {
        throw new IOException("the server is stopping");
      }
      if (fault.isPresent()) {
        throw new IOException(fault.get());
      }
      if (client.isPresent() && client.get().isOpen()) {
        return client.get();
      }
      if (refusal.isPresent() && refusedNanos - began > 0) {
        throw refusal.get();
      }
      disconnect();
      try {
        client = Optional.of(config.kind().open(config));
        return client.get();
      } catch (Exception refused) {
        refusal = Optional.of(refused);
        refusedNanos = System.nanoTime();
        throw refused;
      }
    } finally {
      lock.unlock();
    }
  }

  private void disconnect() {
    client.ifPresent(DestinationClient::close);
    client = Optional.empty();
  }

  @Override
  public void close() {
    lock.lock();
    try {
      isClosed = true;
      disconnect();
    } finally {
      lock.unlock();
    }
  }
}
