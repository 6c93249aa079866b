package ninebark.deploy;

import java.time.Duration;
import ninebark.storagenode.fixture.Waiting;
import software.amazon.awssdk.core.exception.SdkException;

/** {@link Waiting} for conditions that ask a store, which may be unavailable meanwhile. */
final class Await {
  private Await() {}

  /** A condition that will become true. */
  @FunctionalInterface
  interface Condition {
    /** May throw {@link SdkException} while the store is unavailable. */
    boolean holds() throws Exception;
  }

  /**
   * Returns when the condition holds.
   *
   * @throws AssertionError on a timeout
   */
  static void await(Duration timeout, Condition condition) throws Exception {
    Waiting.await(timeout, () -> holds(condition));
  }

  private static boolean holds(Condition condition) throws Exception {
    try {
      return condition.holds();
    } catch (SdkException busy) {
      return false;
    }
  }
}
