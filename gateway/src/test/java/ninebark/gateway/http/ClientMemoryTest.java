package ninebark.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class ClientMemoryTest {
  /** Unauthenticated clients share a quarter of this. */
  private static final int TOTAL_BYTES = 4_000_000;

  /** Orders of the steps of two threads that the model checker tries. */
  private static final int ORDERS = 100;

  private final ClientMemory memory = new ClientMemory(TOTAL_BYTES);
  private final List<String> evicted = new ArrayList<>();

  private ClientMemory.Reservation connect(String address) throws Exception {
    var connection =
        memory.open(
            new InetSocketAddress(InetAddress.getByName(address), 1), () -> evicted.add(address));
    // Otherwise it could be evicted on a slow machine.
    connection.setWaitingForClient(false);
    return connection;
  }

  private int reserveAll(String user) throws Exception {
    int reserved = 0;
    while (true) {
      var connection = connect("10.0.0." + reserved % 250);
      connection.chargeToUser("account", user);
      if (!connection.tryReserve(30_000)) {
        return reserved;
      }
      reserved++;
    }
  }

  @Test
  void a_user_who_floods_the_gateway_leaves_memory_to_others() throws Exception {
    assertThat(reserveAll("flood")).isEqualTo(75);
    assertThat(reserveAll("second")).isPositive();
    assertThat(reserveAll("third")).as("the account has its nine tenths").isZero();
    var other = connect("10.0.1.1");
    other.chargeToUser("other account", "web");
    assertThat(other.tryReserve(200_000)).isTrue();
  }

  @Test
  void uploads_that_exceed_the_budget_refuse_only_requests_of_their_own_account() throws Exception {
    for (int i = 0; i < 100; i++) {
      var upload = connect("10.0.0." + i);
      upload.chargeToUser("greedy", "user");
      upload.reserve(60_000);
    }
    var other = connect("10.0.1.1");
    other.chargeToUser("other account", "web");
    assertThat(other.tryReserve(30_000)).isTrue();
    var own = connect("10.0.1.2");
    own.chargeToUser("greedy", "another user");
    assertThat(own.tryReserve(30_000)).isFalse();
  }

  @Test
  void bytes_that_arrive_while_a_client_authenticates_are_released_completely() throws Exception {
    for (int i = 0; i < 200; i++) {
      var connection = connect("10.0.0." + i);
      var arriving = new Thread(() -> repeat(1000, () -> connection.reserve(3)));
      arriving.start();
      connection.chargeToUser("account", "user" + i);
      arriving.join();
      connection.release(3000);
      connection.close();
    }
    assertThat(memory.reservedBytes()).isZero();
    assertThat(connect("10.1.0.1").tryReserve(TOTAL_BYTES / 4 * 3 / 4)).isTrue();
    assertThat(memory.clientCount()).isEqualTo(1);
  }

  @Test
  void a_connection_that_closed_before_it_authenticated_is_forgotten() throws Exception {
    var connection = connect("10.0.0.1");
    connection.reserve(100);
    connection.close();
    connection.chargeToUser("account", "user");
    connection.release(100);
    assertThat(memory.reservedBytes()).isZero();
    assertThat(memory.clientCount()).isZero();
  }

  @Test
  void memory_counts_again_if_a_connection_goes_on_in_spite_of_its_eviction() throws Exception {
    var connection = connect("10.0.0.1");
    connection.reserve(300);
    connection.evict();
    assertThat(evicted).containsExactly("10.0.0.1");
    connection.reserve(20);
    assertThat(memory.reservedBytes()).as("evicted memory counts as free").isEqualTo(20);
    connection.cancelEviction();
    assertThat(memory.reservedBytes()).isEqualTo(320);
    connection.release(300);
    assertThat(memory.reservedBytes()).isEqualTo(20);
  }

  @Test
  void no_memory_stays_reserved_in_any_order_of_eviction_authentication_and_release() {
    Lincheck.runConcurrentTest(
        ORDERS,
        () -> {
          var budget = new ClientMemory(TOTAL_BYTES);
          var connection = budget.open(new InetSocketAddress(0), () -> {});
          connection.reserve(103);
          var eventLoop = new Thread(() -> connection.release(100));
          eventLoop.start();
          connection.evict();
          connection.chargeToUser("account", "user");
          join(eventLoop);
          connection.cancelEviction();
          assertEquals(3, budget.reservedBytes());
          connection.close();
          connection.release(3);
          assertEquals(0, budget.reservedBytes());
          assertEquals(0, budget.clientCount());
        });
  }

  private static void join(Thread thread) {
    try {
      thread.join();
    } catch (InterruptedException unexpected) {
      throw new IllegalStateException(unexpected);
    }
  }

  private static void repeat(int times, Runnable action) {
    for (int i = 0; i < times; i++) {
      action.run();
    }
  }

  @Test
  void all_addresses_of_an_ipv6_site_are_one_client() throws Exception {
    int reserved = 0;
    while (connect("2001:db8:1:" + Integer.toHexString(reserved) + "::1").tryReserve(10_000)) {
      reserved++;
    }
    // One client gets three quarters, whatever number of subnets it uses.
    assertThat(reserved).isEqualTo(75);
    assertThat(connect("2001:db8:2::1").tryReserve(100_000)).isTrue();
  }
}
