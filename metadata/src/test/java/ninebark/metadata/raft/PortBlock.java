package ninebark.metadata.raft;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Ports for the replicas of one test. A replica that is stopped needs its port again, so the first
 * port of the block stays bound: other tests then take other blocks.
 */
public final class PortBlock implements AutoCloseable {
  private static final int SIZE = 1 + IndexGroup.MAX_REPLICAS;
  private static final int FIRST_PORT = 10_000;

  /** The local clusters of other tests use the ports from here on, and Linux those above. */
  private static final int END_OF_PORTS = 20_000;

  private static final int MAX_ATTEMPTS = 1_000;

  private final ServerSocket first;

  private PortBlock(ServerSocket first) {
    this.first = first;
  }

  public static PortBlock reserve() throws IOException {
    for (int attempt = 1; ; attempt++) {
      int start = ThreadLocalRandom.current().nextInt(FIRST_PORT, END_OF_PORTS - SIZE);
      start -= start % SIZE;
      var bound = new ArrayDeque<ServerSocket>();
      try {
        for (int port = start; port < start + SIZE; port++) {
          bound.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
        }
        return new PortBlock(bound.removeFirst());
      } catch (BindException taken) {
        if (attempt == MAX_ATTEMPTS) {
          throw taken;
        }
      } finally {
        for (var socket : bound) {
          socket.close();
        }
      }
    }
  }

  /** Returns the replicas r1, r2 and so on, each with its port. */
  public List<IndexPeer> peers(int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> new IndexPeer("r" + i, "127.0.0.1", first.getLocalPort() + i, "az" + i))
        .toList();
  }

  @Override
  public void close() throws IOException {
    first.close();
  }
}
