package ninebark.storagenode.trust;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The port on which a member of a cluster admits new machines, and answers other members that
 * cannot reach the index. It carries one request and one reply for each connection.
 *
 * <p>Both sides present their permanent keys in a TLS 1.3 handshake. A member is recognized by its
 * key. A new machine shares a secret with the member instead: that of a token, or the cluster's
 * secret. The secret is never sent. Each side proves that it has it by an HMAC of keying material
 * from this TLS connection (RFC 8446, 7.5), so a proof is useless on any other connection, and a
 * relay between the two cannot read the reply. Numbers are big-endian:
 *
 * <pre>
 * request   "NBMB", version 1 (1), proof (32; zeros without a secret), length (4) and UTF-8 text
 * reply     "NBMB", version 1 (1), proof (32; zeros without a matching secret), length (4) and text
 * </pre>
 *
 * <p>Strangers cannot keep members out: a connection counts among the {@link UnprovedConnections}
 * until its caller has shown a member's key or a secret, and then against that caller's own {@link
 * PeerLimits}. The text of a stranger's request is discarded.
 *
 * <p>Threads: one accepts connections; each connection has its own.
 */
public final class MemberPort implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MemberPort.class);
  private static final String TLS = "TLSv1.3";
  private static final int MAGIC = 0x4e424d42;
  private static final int VERSION = 1;
  private static final int PROOF_BYTES = 32;
  private static final int BACKLOG = 1024;
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /** The time for the handshake and the whole request, however slowly they arrive. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

  private final ServerSocket server;
  private final Handler handler;
  private final Thread acceptor;
  private final UnprovedConnections<Socket> unproved = new UnprovedConnections<>();
  private final PeerLimits.Rate requestRate = PeerLimits.requests();

  /** The number of requests that are being served, by their caller. */
  private final Map<String, Integer> runningCounts = new ConcurrentHashMap<>();

  /** The member behind a port. Its methods are called for each connection, on any thread. */
  public interface Handler {
    MemberKeys keys();

    /** Returns the credentials that a caller may prove. */
    List<Credential> credentials();

    /** Returns true if the key with this fingerprint belongs to a member. */
    boolean isMember(String key);

    /**
     * Returns the reply to a request. It must check the caller, which may be any client.
     *
     * @param key the fingerprint of the caller's key
     * @param credential the one that the caller has proved
     * @param request empty if the caller is no member and has proved no credential
     */
    String respond(String key, Optional<Credential> credential, String request);
  }

  /** The ways in which a caller recognizes the member that it asks. */
  public sealed interface Peer {
    /** A member whose key has this fingerprint. */
    record WithKey(String fingerprint) implements Peer {}

    /** A machine that has the cluster's secret. */
    record WithSecret(String secret) implements Peer {
      @Override
      public String toString() {
        return "WithSecret";
      }
    }

    /** The member that made a token. It must belong to the token's authority too. */
    record WithToken(JoinToken token) implements Peer {}
  }

  /** The machine at an address is not the expected one, so asking again does not help. */
  public static final class UnknownPeerException extends IOException {
    private static final long serialVersionUID = 1;

    UnknownPeerException(String message) {
      super(message);
    }
  }

  private MemberPort(ServerSocket server, Handler handler) {
    this.server = server;
    this.handler = handler;
    acceptor = Thread.ofVirtual().name("member-port").unstarted(this::accept);
  }

  /** Binds the address and starts serving. */
  public static MemberPort open(InetSocketAddress listen, Handler handler) throws IOException {
    var server = new ServerSocket();
    try {
      server.setReuseAddress(true);
      server.bind(HostNames.resolve(listen), BACKLOG);
    } catch (IOException failure) {
      server.close();
      throw new IOException(
          "cannot listen on %s:%d: %s"
              .formatted(listen.getHostString(), listen.getPort(), Failures.describe(failure)),
          failure);
    }
    var port = new MemberPort(server, handler);
    port.acceptor.start();
    return port;
  }

  /** Returns the address from which this machine reaches a host, without sending anything. */
  public static Optional<String> ownAddressTowards(String host) {
    try (var probe = new DatagramSocket()) {
      probe.connect(new InetSocketAddress(host, 1));
      return Optional.of(probe.getLocalAddress())
          .filter(own -> own instanceof Inet4Address && !own.isAnyLocalAddress())
          .map(InetAddress::getHostAddress);
    } catch (IOException noRoute) {
      return Optional.empty();
    }
  }

  /** Returns true if this machine can listen on an address. */
  public static boolean isOwnAddress(String host) {
    try (var _ = new DatagramSocket(new InetSocketAddress(host, 0))) {
      return true;
    } catch (IOException foreign) {
      return false;
    }
  }

  public int port() {
    return server.getLocalPort();
  }

  private void accept() {
    while (!server.isClosed()) {
      try {
        var caller = server.accept();
        var evicted = unproved.add(caller, caller.getInetAddress());
        Thread.ofVirtual().name("member-caller").start(() -> serve(caller));
        if (evicted.isPresent()) {
          evicted.get().close();
        }
      } catch (IOException failure) {
        LOG.debug("no connection was accepted", failure);
      }
    }
  }

  private void serve(Socket caller) {
    var timeout = closeAfter(caller, REQUEST_TIMEOUT);
    try (caller) {
      // The certificate costs a signature, which a connection that sends nothing is not worth.
      var first = new ByteArrayInputStream(caller.getInputStream().readNBytes(1));
      if (first.available() > 0) {
        try (var socket = (SSLSocket) sockets(handler.keys()).createSocket(caller, first, true)) {
          socket.setNeedClientAuth(true);
          socket.startHandshake();
          serve(caller, socket, timeout);
        }
      }
    } catch (IOException failure) {
      LOG.debug("{}: its request has failed", caller.getRemoteSocketAddress(), failure);
    } catch (RuntimeException bug) {
      LOG.error("internal error in a request of {}", caller.getRemoteSocketAddress(), bug);
    } finally {
      timeout.interrupt();
      unproved.remove(caller);
    }
  }

  private void serve(Socket caller, SSLSocket socket, Thread timeout) throws IOException {
    var head = Head.read(socket, PeerLimits.MAX_REQUEST_BYTES);
    var key = MemberKeys.fingerprint(chain(socket)[0]);
    var credential = provedCredential(socket, head);
    var proof = proof(socket, "member", credential.map(Credential::secret));
    if (credential.isEmpty() && !handler.isMember(key)) {
      socket.getInputStream().skipNBytes(head.length);
      write(socket, proof, handler.respond(key, credential, ""));
      return;
    }
    // The holder of a token can make any number of keys.
    var identity =
        credential.filter(Credential.Token.class::isInstance).map(Credential::secret).orElse(key);
    try {
      if (runningCounts.merge(identity, 1, Integer::sum) > PeerLimits.MAX_RUNNING_REQUESTS
          || !requestRate.allows(identity)) {
        throw new IOException("it has sent too many requests");
      }
      unproved.remove(caller);
      var request = head.readText(socket);
      timeout.interrupt();
      var reply = handler.respond(key, credential, request);
      var replyTimeout = closeAfter(caller, REQUEST_TIMEOUT);
      try {
        write(socket, proof, reply);
      } finally {
        replyTimeout.interrupt();
      }
    } finally {
      runningCounts.compute(identity, (_, count) -> count == 1 ? null : count - 1);
    }
  }

  private Optional<Credential> provedCredential(SSLSocket socket, Head head) throws IOException {
    var proved = Optional.<Credential>empty();
    for (var candidate : handler.credentials()) {
      var expected = proof(socket, "caller", Optional.of(candidate.secret()));
      if (MessageDigest.isEqual(head.proof, expected)) {
        proved = Optional.of(candidate);
      }
    }
    return proved;
  }

  /** Closes a socket after some time, unless the returned thread is interrupted before. */
  private static Thread closeAfter(Socket socket, Duration timeout) {
    return Thread.startVirtualThread(() -> {
      try {
        Thread.sleep(timeout);
        socket.close();
      } catch (InterruptedException | IOException _) {
        // The socket is used further, or is closed already.
      }
    });
  }

  /**
   * Sends a request to the port of another machine, and returns its reply.
   *
   * @param request must contain no secret, because the other machine proves its secret only with
   *     the reply
   * @param timeout for the whole exchange, however slowly the other machine sends
   * @throws UnknownPeerException if another machine responds, or it does not know the secret
   * @throws java.net.ConnectException if the other machine says that nothing listens at the port
   */
  public static String ask(
      InetSocketAddress address, MemberKeys keys, Peer peer, String request, Duration timeout)
      throws IOException {
    var host = address.getHostString();
    var plain = new Socket();
    var closing = closeAfter(plain, timeout);
    try (plain) {
      plain.connect(HostNames.resolve(address), (int) CONNECT_TIMEOUT.toMillis());
      plain.setSoTimeout((int) REQUEST_TIMEOUT.toMillis());
      try (var socket =
          (SSLSocket) sockets(keys).createSocket(plain, host, address.getPort(), true)) {
        socket.startHandshake();
        var secret = check(peer, chain(socket));
        write(socket, proof(socket, "caller", secret), request);
        socket.setSoTimeout(0);
        var reply = Head.read(socket, PeerLimits.MAX_REPLY_BYTES);
        if (!MessageDigest.isEqual(reply.proof, proof(socket, "member", secret))) {
          throw new UnknownPeerException(
              peer instanceof Peer.WithToken
                  ? "it does not know this token"
                  : "it has another secret");
        }
        return reply.readText(socket);
      }
    } finally {
      closing.interrupt();
    }
  }

  /** Checks the certificates of a peer, and returns the secret that both sides must prove. */
  private static Optional<String> check(Peer peer, X509Certificate[] chain) throws IOException {
    return switch (peer) {
      case Peer.WithKey(var fingerprint) -> {
        if (!MemberKeys.fingerprint(chain[0]).equals(fingerprint)) {
          throw new UnknownPeerException("another machine responds at its address");
        }
        yield Optional.empty();
      }
      case Peer.WithSecret(var secret) -> Optional.of(secret);
      case Peer.WithToken(var token) -> {
        if (!token.pinsIssuer(chain)) {
          throw new UnknownPeerException("it does not belong to the cluster of this token");
        }
        yield Optional.of(token.secretText());
      }
    };
  }

  private static X509Certificate[] chain(SSLSocket socket) throws IOException {
    return Arrays.stream(socket.getSession().getPeerCertificates())
        .map(X509Certificate.class::cast)
        .toArray(X509Certificate[]::new);
  }

  /** Each connection has a context of its own, so that no session is resumed. */
  private static SSLSocketFactory sockets(MemberKeys keys) throws IOException {
    try {
      var context = SSLContext.getInstance(TLS);
      context.init(new KeyManager[] {keys.keyManager()}, new TrustManager[] {new AnyKey()}, null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException unsupported) {
      throw new IOException("cannot use TLS: " + Failures.describe(unsupported), unsupported);
    }
  }

  private static byte[] proof(SSLSocket socket, String side, Optional<String> secret)
      throws IOException {
    if (!socket.getSession().getProtocol().equals(TLS)) {
      throw new IOException("expected TLS 1.3");
    }
    if (secret.isEmpty()) {
      return new byte[PROOF_BYTES];
    }
    try {
      var mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(secret.get().getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
      return mac.doFinal(
          ((ExtendedSSLSession) socket.getSession())
              .exportKeyingMaterialData("EXPORTER-ninebark-" + side, new byte[0], PROOF_BYTES));
    } catch (GeneralSecurityException unsupported) {
      throw new IOException("cannot use HMAC: " + Failures.describe(unsupported), unsupported);
    }
  }

  /** The part of a request or a reply before its text. */
  @SuppressWarnings("ArrayRecordComponent")
  private record Head(byte[] proof, int length) {
    static Head read(Socket socket, int maxBytes) throws IOException {
      var from = new DataInputStream(socket.getInputStream());
      if (from.readInt() != MAGIC || from.readUnsignedByte() != VERSION) {
        throw new IOException("expected a message between members, version " + VERSION);
      }
      var proof = new byte[PROOF_BYTES];
      from.readFully(proof);
      int length = from.readInt();
      if (length < 0 || length > maxBytes) {
        throw new IOException("found %d bytes, expected at most %d".formatted(length, maxBytes));
      }
      return new Head(proof, length);
    }

    String readText(Socket socket) throws IOException {
      var text = new byte[length];
      new DataInputStream(socket.getInputStream()).readFully(text);
      return new String(text, StandardCharsets.UTF_8);
    }
  }

  private static void write(Socket socket, byte[] proof, String text) throws IOException {
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    var to = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
    to.writeInt(MAGIC);
    to.writeByte(VERSION);
    to.write(proof);
    to.writeInt(bytes.length);
    to.write(bytes);
    to.flush();
  }

  /** Lets the handshake prove only that the peer has its key. The key is checked afterwards. */
  private static final class AnyKey extends PeerTrust {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {
      // The handler decides by the caller's key and proof.
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {
      // The caller decides before it sends anything.
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    // The port is free only when no thread waits on it, and a machine that joins needs it again.
    Uninterruptibly.join(acceptor);
  }
}
