package ninebark.storagenode.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;

class HostLookUpsTest {
  private final Semaphore answers = new Semaphore(0);
  private final AtomicInteger threadCount = new AtomicInteger();
  private final AtomicInteger virtualCount = new AtomicInteger();
  private final HostNames names = new HostNames(this::resolve, Duration.ofMillis(10));

  private InetAddress[] resolve(String host) {
    virtualCount.addAndGet(Thread.currentThread().isVirtual() ? 1 : 0);
    if (host.endsWith(".silent")) {
      threadCount.incrementAndGet();
      answers.acquireUninterruptibly();
    }
    return new InetAddress[] {InetAddress.getLoopbackAddress()};
  }

  private boolean resolves(String host, String account) {
    try {
      return !names.lookUp(host, account).isEmpty();
    } catch (IOException _) {
      return false;
    }
  }

  @Test
  void silent_name_servers_use_up_only_the_share_of_their_account_and_no_carrier()
      throws Exception {
    var callers = new ArrayList<Thread>();
    for (int i = 0; i < 300; i++) {
      var host = i + ".silent";
      callers.add(Thread.startVirtualThread(() -> resolves(host, "greedy")));
    }
    for (var caller : callers) {
      caller.join();
    }
    Waiting.await(() -> threadCount.get() == HostNames.LOOK_UPS_PER_ACCOUNT);

    assertThatThrownBy(() -> names.lookUp("fine", "greedy")).hasMessageContaining("too many");
    Waiting.await(() -> resolves("fine", "other"));
    Waiting.await(() -> resolves("fine", ""));
    assertThat(virtualCount).hasValue(0);

    answers.release(300);
    Waiting.await(() -> resolves("fine", "greedy"));
  }

  @Test
  void callers_of_one_name_wait_for_one_thread() {
    for (int i = 0; i < 20; i++) {
      assertThatThrownBy(() -> names.lookUp("a.silent", "a"))
          .isInstanceOf(UnknownHostException.class)
          .hasMessageContaining("does not answer");
    }

    Waiting.await(() -> threadCount.get() > 0);
    assertThat(threadCount).hasValue(1);
    answers.release();
  }

  @Test
  void unknown_names_are_reported_as_such_and_use_up_no_share() {
    var unknown =
        new HostNames(
            host -> {
              throw new UnknownHostException(host);
            },
            Waiting.TIMEOUT);

    for (int i = 0; i <= HostNames.LOOK_UPS_PER_ACCOUNT; i++) {
      var host = "host-" + i;
      assertThatThrownBy(() -> unknown.lookUp(host, "a"))
          .hasMessage("the name " + host + " cannot be resolved");
    }
  }
}
