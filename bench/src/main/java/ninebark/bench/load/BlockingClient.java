package ninebark.bench.load;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import ninebark.bench.client.ClientConnection;
import ninebark.bench.client.Outcome;
import ninebark.bench.client.Request;
import ninebark.bench.client.RequestWriter;
import ninebark.bench.client.Transport;

/** Sends single requests before and after a run, and blocks for their responses. Threads: one. */
public final class BlockingClient implements AutoCloseable {
  private final Duration timeout;
  private final EventLoop loop;
  private final ClientConnection connection;
  private final BlockingQueue<Outcome> outcomes = new ArrayBlockingQueue<>(1);

  public BlockingClient(Transport transport, RequestWriter writer, Duration timeout) {
    this.timeout = timeout;
    this.loop = transport.loops().getFirst();
    this.connection = transport.connection(loop, writer, outcomes::add);
  }

  /** Sends a request and waits for its outcome. An error response is an outcome, too. */
  public Outcome send(Request request) throws InterruptedException {
    loop.execute(() -> connection.send(request));
    var outcome = outcomes.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
    if (outcome != null) {
      return outcome;
    }
    loop.execute(() -> connection.expire(System.nanoTime()));
    return outcomes.take();
  }

  @Override
  public void close() {
    loop.execute(connection::close);
  }
}
