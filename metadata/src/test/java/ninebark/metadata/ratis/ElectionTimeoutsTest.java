package ninebark.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Test;

class ElectionTimeoutsTest {
  private static final int MIN = 500;
  private static final int MAX = 1000;

  private long nanos;
  private int groupCount = 1;
  private Optional<RaftPeerId> leader = Optional.empty();
  private final ElectionTimeouts timeouts = timeouts();

  private ElectionTimeouts timeouts() {
    return new ElectionTimeouts(
        proxy(
            DivisionProperties.class,
            method -> method.equals("minRpcTimeout") ? millis(MIN) : millis(MAX)),
        proxy(DivisionInfo.class, _ -> leader.orElse(null)),
        () -> groupCount,
        () -> nanos,
        () -> true,
        () -> false);
  }

  private interface Answer {
    Object to(String method);
  }

  private static <T> T proxy(Class<T> type, Answer answer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, _) -> answer.to(method.getName())));
  }

  private static TimeDuration millis(long count) {
    return TimeDuration.valueOf(count, TimeUnit.MILLISECONDS);
  }

  private void pass(Duration time) {
    nanos += time.toNanos();
  }

  @Test
  void grow_without_a_leader_and_shrink_with_one() {
    pass(Duration.ofSeconds(2));
    assertThat(timeouts.maxRpcTimeoutMs()).isEqualTo(MAX);
    pass(Duration.ofSeconds(10));
    assertThat(timeouts.maxRpcTimeoutMs()).isEqualTo(3000);
    pass(Duration.ofMinutes(10));
    assertThat(timeouts.maxRpcTimeoutMs()).isEqualTo(4000);

    leader = Optional.of(RaftPeerId.valueOf("r1"));
    pass(Duration.ofSeconds(8));
    assertThat(timeouts.maxRpcTimeoutMs()).isEqualTo(2000);
    pass(Duration.ofMinutes(10));
    assertThat(timeouts.maxRpcTimeoutMs()).isEqualTo(MAX);
  }

  @Test
  void grow_with_the_groups_of_the_process() {
    groupCount = 10;
    assertThat(timeouts.maxRpcTimeoutMs()).isEqualTo(MAX);
    groupCount = 30;
    assertThat(timeouts.maxRpcTimeoutMs()).isEqualTo(3000);
    groupCount = 300;
    assertThat(timeouts.maxRpcTimeoutMs()).isEqualTo(4000);
  }
}
