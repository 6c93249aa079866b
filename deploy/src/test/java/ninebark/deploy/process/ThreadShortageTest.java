package ninebark.deploy.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class ThreadShortageTest {
  private final List<Integer> exitCodes = new ArrayList<>();
  private final ThreadShortage handler = new ThreadShortage(exitCodes::add);

  @Test
  void a_thread_that_the_system_refuses_ends_the_server_and_other_failures_do_not() {
    var thread = Thread.currentThread();
    handler.uncaughtException(thread, new IllegalStateException("a bug in one request"));
    handler.uncaughtException(thread, new OutOfMemoryError("Cannot reserve direct buffer memory"));
    assertThat(exitCodes).isEmpty();

    // The message of JDK 25 at the limit of a control group.
    handler.uncaughtException(
        thread,
        new OutOfMemoryError(
            "unable to create native thread: possibly out of memory or process/resource limits reached"));

    assertThat(exitCodes).containsExactly(1);
  }
}
