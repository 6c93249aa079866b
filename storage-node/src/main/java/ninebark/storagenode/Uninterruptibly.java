package ninebark.storagenode;

/** Waits to the end in spite of interrupts; the thread is marked as interrupted afterwards. */
public final class Uninterruptibly {
  private Uninterruptibly() {}

  /** A blocking call that can be retried after an interrupt. */
  @FunctionalInterface
  public interface Wait<T, E extends Exception> {
    T await() throws InterruptedException, E;
  }

  public static <T, E extends Exception> T await(Wait<T, E> wait) throws E {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return wait.await();
        } catch (InterruptedException _) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  public static void join(Thread thread) {
    await(() -> {
      thread.join();
      return thread;
    });
  }
}
