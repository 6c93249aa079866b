package ninebark.storagenode;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;

/**
 * Waits in a method that reports its failures as {@link IOException}. An interrupt ends the wait
 * with an {@link InterruptedIOException} that has the given message, and the thread stays marked as
 * interrupted, so that its callers stop too.
 */
public final class Interruptibly {
  private Interruptibly() {}

  /** A blocking call without a result. */
  @FunctionalInterface
  public interface Wait {
    void await() throws InterruptedException, IOException;
  }

  public static void await(Wait wait, String message) throws IOException {
    try {
      wait.await();
    } catch (InterruptedException _) {
      throw failure(message);
    }
  }

  public static void sleep(Duration time, String message) throws InterruptedIOException {
    try {
      Thread.sleep(time);
    } catch (InterruptedException _) {
      throw failure(message);
    }
  }

  /** Marks the thread as interrupted again, and returns the exception for a caught interrupt. */
  public static InterruptedIOException failure(String message) {
    Thread.currentThread().interrupt();
    return new InterruptedIOException(message);
  }
}
