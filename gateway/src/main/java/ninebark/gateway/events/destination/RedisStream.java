package ninebark.gateway.events.destination;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import redis.clients.jedis.ConnectionFactory;
import redis.clients.jedis.ConnectionPoolConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.DefaultJedisSocketFactory;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.Response;
import redis.clients.jedis.providers.PooledConnectionProvider;

/**
 * A stream of Redis or Valkey. Each entry has the fields {@code id}, {@code key}, {@code event}.
 */
final class RedisStream implements DestinationClient {
  private static final int TIMEOUT_MILLIS = 5_000;
  private static final byte[] NEXT_ENTRY = bytes("*");
  private static final byte[] ID = bytes("id");
  private static final byte[] KEY = bytes("key");
  private static final byte[] EVENT = bytes("event");

  private final byte[] stream;
  private final RedisClient client;

  /** The options that replace the deprecated ones read authorities only from key stores. */
  @SuppressWarnings("deprecation")
  RedisStream(DestinationConfig config) throws IOException, GeneralSecurityException {
    stream = bytes(config.place());
    var server = config.server(6379);
    var settings = DefaultJedisClientConfig.builder().timeoutMillis(TIMEOUT_MILLIS);
    config.user().ifPresent(settings::user);
    config.secret().ifPresent(settings::password);
    if (config.scheme().equals("rediss")) {
      settings.ssl(true).sslSocketFactory(config.tls().getSocketFactory());
    }
    var address = new HostAndPort(server.getHost(), server.getPort());
    var clientConfig = settings.build();
    var sockets =
        new DefaultJedisSocketFactory(address, clientConfig) {
          @Override
          public Socket createSocket() {
            return new LimitedSocket(super.createSocket());
          }
        };
    client =
        RedisClient.builder()
            .hostAndPort(address)
            .clientConfig(clientConfig)
            .connectionProvider(
                new PooledConnectionProvider(
                    new ConnectionFactory(sockets, clientConfig), new ConnectionPoolConfig()))
            .build();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** Returns the arguments of XADD. Jedis' own method for it takes longer. */
  private byte[][] entry(String id, String key, byte[] body) {
    return new byte[][] {stream, NEXT_ENTRY, ID, bytes(id), KEY, bytes(key), EVENT, body};
  }

  @Override
  public void sendAll(List<EventMessage> messages) {
    try (var pipeline = client.pipelined()) {
      var entries = new ArrayList<Response<Object>>(messages.size());
      for (var each : messages) {
        entries.add(
            pipeline.sendCommand(Protocol.Command.XADD, entry(each.id(), each.key(), each.body())));
      }
      pipeline.sync();
      // Throws the error of an entry that was refused.
      entries.forEach(Response::get);
    }
  }

  @Override
  public String send(String id, String key, byte[] body) {
    sendAll(List.of(new EventMessage(id, key, body)));
    return "added to the stream";
  }

  @Override
  public void close() {
    client.close();
  }

  /** A connected socket with a limit. It has the methods that Jedis calls. */
  private static final class LimitedSocket extends Socket {
    private final Socket socket;
    private final ResponseLimit limit = new ResponseLimit.Redis();

    LimitedSocket(Socket socket) {
      this.socket = socket;
    }

    @Override
    public InputStream getInputStream() throws IOException {
      return limit.guard(socket.getInputStream());
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
      return socket.getOutputStream();
    }

    @Override
    public int getSoTimeout() throws SocketException {
      return socket.getSoTimeout();
    }

    @Override
    public void setSoTimeout(int millis) throws SocketException {
      socket.setSoTimeout(millis);
    }

    @Override
    public SocketAddress getRemoteSocketAddress() {
      return socket.getRemoteSocketAddress();
    }

    @Override
    public SocketAddress getLocalSocketAddress() {
      return socket.getLocalSocketAddress();
    }

    @Override
    public boolean isBound() {
      return socket.isBound();
    }

    @Override
    public boolean isConnected() {
      return socket.isConnected();
    }

    @Override
    public boolean isClosed() {
      return socket.isClosed();
    }

    @Override
    public boolean isInputShutdown() {
      return socket.isInputShutdown();
    }

    @Override
    public boolean isOutputShutdown() {
      return socket.isOutputShutdown();
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
