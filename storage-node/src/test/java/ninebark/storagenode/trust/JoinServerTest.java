package ninebark.storagenode.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JoinServerTest {
  private static final UUID CLUSTER = new UUID(1, 2);
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final JoinServer.Invitee INVITEE =
      new JoinServer.Invitee(
          new CertificateName(CLUSTER, "n1", Set.of(ProcessRole.STORAGE)),
          List.of("localhost"),
          Duration.ofDays(30));

  @TempDir Path folder;
  private ClusterAuthority authority;

  @BeforeEach
  void init() throws IOException {
    authority = ClusterAuthority.init(folder.resolve("ca"), CLUSTER, Instant.now());
  }

  private JoinServer openServer(Duration timeout) throws IOException {
    return JoinServer.open(authority, INVITEE, ANY_PORT, timeout);
  }

  @Test
  void a_node_gets_its_certificate() throws Exception {
    try (var server = openServer(Duration.ofMinutes(1))) {
      var issued = JoinClient.join(server.token(), folder.resolve("node"));
      var read =
          Credentials.open(folder.resolve("node/ca.pem"), issued.certificate(), issued.key());
      assertThat(read.name()).isEqualTo(INVITEE.name());
      assertThat(server.await()).contains(issued.notAfter());
    }
  }

  @Test
  void a_token_can_be_used_once() throws Exception {
    try (var server = openServer(Duration.ofMinutes(1))) {
      JoinClient.join(server.token(), folder.resolve("node"));
      assertThatThrownBy(() -> JoinClient.join(server.token(), folder.resolve("thief")))
          .isInstanceOf(IOException.class);
      assertThat(folder.resolve("thief")).doesNotExist();
    }
  }

  @Test
  void a_wrong_secret_is_refused_and_the_token_stays_valid() throws Exception {
    try (var server = openServer(Duration.ofMinutes(1))) {
      var token = server.token();
      var wrongToken = (token.charAt(0) == 'A' ? 'B' : 'A') + token.substring(1);
      assertThatThrownBy(() -> JoinClient.join(wrongToken, folder.resolve("thief")))
          .isInstanceOf(IOException.class);
      assertThat(JoinClient.join(token, folder.resolve("node")).certificate()).exists();
    }
  }

  @Test
  void a_token_expires() throws Exception {
    try (var server = openServer(Duration.ZERO)) {
      assertThat(server.await()).isEmpty();
      assertThatThrownBy(() -> JoinClient.join(server.token(), folder.resolve("late")))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void the_secret_is_not_sent_to_another_authority() throws Exception {
    var other = ClusterAuthority.init(folder.resolve("other"), CLUSTER, Instant.now());
    try (var server = openServer(Duration.ofMinutes(1));
        var trap = JoinServer.open(other, INVITEE, ANY_PORT, Duration.ofMinutes(1))) {
      assertThatThrownBy(
              () ->
                  JoinClient.join(redirected(server.token(), trap.token()), folder.resolve("node")))
          .hasMessageContaining("does not belong to the authority in the token");
    }
  }

  /**
   * A storage node has a certificate of the right authority, but must not get a gateway's
   * certificate.
   */
  @Test
  void the_secret_is_not_sent_to_a_node_of_the_cluster() throws Exception {
    var node = Pem.newPair();
    var now = Instant.now();
    var chain =
        List.of(
            authority.sign(
                node.getPublic(), INVITEE.name(), List.of(), now.plus(Duration.ofDays(1)), now),
            authority.certificate());
    var context = SSLContext.getInstance(JoinServer.TLS);
    context.init(new KeyManager[] {new ReloadingKey(() -> chain, node::getPrivate)}, null, null);
    var received = new CompletableFuture<Integer>();
    try (var server = openServer(Duration.ofMinutes(1));
        var trap = context.getServerSocketFactory().createServerSocket()) {
      trap.bind(ANY_PORT);
      Thread.ofVirtual()
          .start(
              () -> {
                try (var caller = trap.accept()) {
                  received.complete(caller.getInputStream().read());
                } catch (IOException refused) {
                  received.complete(-1);
                }
              });
      var redirected = redirected(server.token(), "@127.0.0.1:" + trap.getLocalPort());
      assertThatThrownBy(() -> JoinClient.join(redirected, folder.resolve("node")))
          .hasMessageContaining("a node of the cluster");
      assertThat(received.get()).isEqualTo(-1);
    }
  }

  /** Returns a token with the address of another token. */
  private static String redirected(String token, String trap) {
    return token.substring(0, token.indexOf('@')) + trap.substring(trap.indexOf('@'));
  }

  @Test
  void the_certificate_of_a_join_server_gives_no_access_to_the_cluster() throws Exception {
    var pair = Pem.newPair();
    var now = Instant.now();
    var made = authority.signJoinServer(pair.getPublic(), now.plus(Duration.ofMinutes(1)), now);
    Files.createDirectories(folder.resolve("node"));
    Pem.write(folder.resolve("node/n1.pem"), made);
    Pem.write(folder.resolve("node/n1.key"), pair.getPrivate());
    assertThatThrownBy(
            () ->
                Credentials.open(
                    authority.certificateFile(),
                    folder.resolve("node/n1.pem"),
                    folder.resolve("node/n1.key")))
        .hasMessageContaining("names no node");
  }
}
