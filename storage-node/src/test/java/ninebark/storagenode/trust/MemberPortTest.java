package ninebark.storagenode.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;
import ninebark.storagenode.Uninterruptibly;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** No caller can close the port for the others. */
class MemberPortTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final CountDownLatch waiting = new CountDownLatch(PeerLimits.MAX_RUNNING_REQUESTS);
  private final CountDownLatch released = new CountDownLatch(1);
  private final List<Socket> idle = new ArrayList<>();
  private MemberKeys member;
  private MemberKeys hostileMember;
  private MemberPort port;

  private final class Echo implements MemberPort.Handler {
    @Override
    public MemberKeys keys() {
      return member;
    }

    @Override
    public List<Credential> credentials() {
      return List.of();
    }

    @Override
    public boolean isMember(String key) {
      return List.of(member.fingerprint(), hostileMember.fingerprint()).contains(key);
    }

    @Override
    public String respond(String key, Optional<Credential> credential, String request) {
      if (request.equals("wait")) {
        waiting.countDown();
        Uninterruptibly.await(() -> {
          released.await();
          return true;
        });
      }
      return request;
    }
  }

  @BeforeEach
  void open() throws IOException {
    member = newKeys();
    hostileMember = newKeys();
    port = MemberPort.open(InetSocketAddress.createUnresolved("127.0.0.1", 0), new Echo());
  }

  @AfterEach
  void close() throws IOException {
    port.close();
    for (var socket : idle) {
      socket.close();
    }
  }

  private static MemberKeys newKeys() throws IOException {
    return MemberKeys.generate(UUID.randomUUID(), Instant.now());
  }

  private String ask(MemberKeys caller, String request) throws IOException {
    var address = InetSocketAddress.createUnresolved("127.0.0.1", port.port());
    var peer = new MemberPort.Peer.WithKey(member.fingerprint());
    return MemberPort.ask(address, caller, peer, request, TIMEOUT);
  }

  @Test
  void a_member_is_served_beside_any_number_of_idle_connections() throws IOException {
    while (idle.size() < PeerLimits.MAX_UNPROVED_CONNECTIONS + 50) {
      idle.add(new Socket(InetAddress.getLoopbackAddress(), port.port()));
    }

    assertThat(ask(member, "hello")).isEqualTo("hello");
    assertThat(idle.getFirst().getInputStream().read()).as("the oldest is closed").isNegative();
  }

  @Test
  void a_flood_from_one_address_displaces_no_connection_from_another() throws IOException {
    var unproved = new UnprovedConnections<Integer>();
    assertThat(unproved.add(0, InetAddress.getByName("10.0.0.1"))).isEmpty();

    var evicted = new ArrayList<Integer>();
    for (int number = 1; number < PeerLimits.MAX_UNPROVED_CONNECTIONS + 3; number++) {
      unproved.add(number, InetAddress.getByName("10.0.0.2")).ifPresent(evicted::add);
    }

    assertThat(evicted).containsExactly(1, 2, 3);
  }

  @Test
  void the_text_of_a_stranger_never_reaches_the_handler() throws IOException {
    assertThat(ask(newKeys(), "x".repeat(100_000))).isEmpty();
  }

  @Test
  void a_member_with_many_slow_requests_uses_up_only_its_own_share() throws Exception {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        for (int count = 0; count < PeerLimits.MAX_RUNNING_REQUESTS; count++) {
          var _ = threads.submit(() -> ask(hostileMember, "wait"));
        }
        waiting.await();

        assertThatThrownBy(() -> ask(hostileMember, "more")).isInstanceOf(IOException.class);
        assertThat(ask(member, "hello")).isEqualTo("hello");
      } finally {
        released.countDown();
      }
    }
  }

  @Test
  void a_port_that_is_taken_is_named_in_the_error() {
    var taken = InetSocketAddress.createUnresolved("127.0.0.1", port.port());

    assertThatThrownBy(() -> MemberPort.open(taken, new Echo()))
        .hasMessageStartingWith("cannot listen on 127.0.0.1:" + port.port());
  }

  @Test
  void an_unknown_host_is_neither_this_machine_nor_reachable_from_it() {
    // No name server is asked for this name.
    var unknown = "[unknown]";

    assertThat(MemberPort.isOwnAddress("127.0.0.1")).isTrue();
    assertThat(MemberPort.isOwnAddress(unknown)).isFalse();
    assertThat(MemberPort.ownAddressTowards("127.0.0.1")).contains("127.0.0.1");
    assertThat(MemberPort.ownAddressTowards(unknown)).isEmpty();
  }

  @Test
  void a_peer_without_a_certificate_is_not_accepted() throws Exception {
    var credentials = member.credentials("node-1", ProcessRole.ALL, Instant.now(), (_, _) -> true);
    var unproved = SSLContext.getDefault().createSSLEngine().getSession();

    assertThat(credentials.acceptance(unproved).getAsBoolean()).isFalse();
  }
}
