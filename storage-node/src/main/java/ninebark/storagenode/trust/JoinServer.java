package ninebark.storagenode.trust;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Issues the certificate of one new node, on behalf of the cluster's authority. The node's key is
 * created on the node and never leaves it; the authority's key never leaves its folder.
 *
 * <p>The protocol uses TLS 1.3; the token identifies the server. Numbers are big-endian:
 *
 * <pre>
 * request   "NBJN", version 1 (1), secret (16), length (2) and bytes of the node's key (X.509)
 * reply     "NBJN", version 1 (1), the node's name (length (2), UTF-8),
 *           length (2) and bytes of the authority's certificate, then of the node's (DER)
 * </pre>
 *
 * After a wrong secret, the server closes the connection. Threads: one accepts connections; each
 * connection has its own.
 */
public final class JoinServer implements AutoCloseable {
  static final int MAGIC = 0x4e424a4e;
  static final int VERSION = 1;
  static final String TLS = "TLSv1.3";

  private static final Logger LOG = LoggerFactory.getLogger(JoinServer.class);
  private static final Duration CALLER_TIMEOUT = Duration.ofSeconds(20);
  private static final int MAX_CALLERS = 16;
  private static final int MAX_KEY_BYTES = 512;

  private final ClusterAuthority authority;
  private final Invitee invitee;
  private final Instant expiry;
  private final SSLServerSocket server;
  private final JoinToken token;
  private final Semaphore callers = new Semaphore(MAX_CALLERS);
  private final AtomicBoolean used = new AtomicBoolean();
  private final CompletableFuture<Instant> joined = new CompletableFuture<>();

  /**
   * The node that may join, the hosts by which others reach it, and the validity of its
   * certificate.
   */
  public record Invitee(CertificateName name, List<String> hosts, Duration validity) {}

  private JoinServer(
      ClusterAuthority authority,
      Invitee invitee,
      Instant expiry,
      SSLServerSocket server,
      JoinToken token) {
    this.authority = authority;
    this.invitee = invitee;
    this.expiry = expiry;
    this.server = server;
    this.token = token;
  }

  /** Starts listening until the token expires. */
  public static JoinServer open(
      ClusterAuthority authority, Invitee invitee, InetSocketAddress listen, Duration timeout)
      throws IOException {
    var now = Instant.now();
    var expiry = now.plus(timeout);
    var pair = Pem.newPair();
    var chain =
        List.of(authority.signJoinServer(pair.getPublic(), expiry, now), authority.certificate());
    try {
      var context = SSLContext.getInstance(TLS);
      context.init(new KeyManager[] {new ReloadingKey(() -> chain, pair::getPrivate)}, null, null);
      var server = (SSLServerSocket) context.getServerSocketFactory().createServerSocket();
      try {
        server.bind(listen);
        var token =
            JoinToken.make(authority.certificate(), listen.getHostString(), server.getLocalPort());
        var joinServer = new JoinServer(authority, invitee, expiry, server, token);
        Thread.ofPlatform().daemon().name("invitation").start(joinServer::accept);
        return joinServer;
      } catch (IOException | GeneralSecurityException failure) {
        server.close();
        throw failure;
      }
    } catch (GeneralSecurityException unsupported) {
      throw new IOException(
          "cannot create a token: " + Failures.describe(unsupported), unsupported);
    }
  }

  /**
   * Returns the token for the new node. It contains a secret, so it must be passed on
   * confidentially.
   */
  public String token() {
    return token.text();
  }

  /**
   * Waits until the node has its certificate and returns the certificate's expiry; empty if the
   * node did not join in time.
   */
  public Optional<Instant> await() throws IOException, InterruptedException {
    try {
      long left = Duration.between(Instant.now(), expiry).toMillis();
      return Optional.of(joined.get(Math.max(0, left), TimeUnit.MILLISECONDS));
    } catch (TimeoutException expired) {
      return Optional.empty();
    } catch (ExecutionException failure) {
      throw new IOException(Failures.describe(failure.getCause()), failure.getCause());
    }
  }

  private void accept() {
    while (!server.isClosed()) {
      try {
        var caller = server.accept();
        if (callers.tryAcquire()) {
          Thread.ofVirtual().name("invited").start(() -> serve(caller));
        } else {
          caller.close();
        }
      } catch (SocketException closed) {
        return;
      } catch (IOException failure) {
        LOG.warn("connection failed: {}", failure.getMessage());
      }
    }
  }

  private void serve(Socket caller) {
    try (caller) {
      caller.setSoTimeout(Math.toIntExact(CALLER_TIMEOUT.toMillis()));
      issue(caller);
    } catch (IOException | GeneralSecurityException failure) {
      LOG.warn("{}: refused to join: {}", caller.getRemoteSocketAddress(), failure.getMessage());
    } finally {
      callers.release();
    }
  }

  private void issue(Socket caller) throws IOException, GeneralSecurityException {
    var from = new DataInputStream(caller.getInputStream());
    if (from.readInt() != MAGIC || from.readUnsignedByte() != VERSION) {
      throw new IOException("expected a request for a certificate, version 1");
    }
    if (!token.isSecret(from.readNBytes(JoinToken.SECRET_BYTES))) {
      throw new IOException("wrong secret");
    }
    var key = key(from);
    if (Instant.now().isAfter(expiry) || !used.compareAndSet(false, true)) {
      throw new IOException("the token was used or has expired");
    }
    try {
      var now = Instant.now();
      var issued =
          authority.sign(key, invitee.name, invitee.hosts, now.plus(invitee.validity), now);
      var to = new DataOutputStream(caller.getOutputStream());
      to.writeInt(MAGIC);
      to.writeByte(VERSION);
      to.writeUTF(invitee.name.node());
      for (var certificate : List.of(authority.certificate(), issued)) {
        to.writeShort(certificate.getEncoded().length);
        to.write(certificate.getEncoded());
      }
      to.flush();
      joined.complete(issued.getNotAfter().toInstant());
    } catch (IOException | GeneralSecurityException lost) {
      joined.completeExceptionally(
          new IOException(
              "the connection failed while the certificate was sent; create a new token", lost));
      throw lost;
    }
  }

  private static PublicKey key(DataInputStream from) throws IOException, GeneralSecurityException {
    int length = from.readUnsignedShort();
    if (length > MAX_KEY_BYTES) {
      throw new IOException("public key: found " + length + " bytes, expected at most 512");
    }
    return KeyFactory.getInstance("EC")
        .generatePublic(new X509EncodedKeySpec(from.readNBytes(length)));
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
