package ninebark.deploy.process;

import java.util.function.IntConsumer;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a server in which a thread has died because the system refused it a further thread, so that
 * its service manager starts it again.
 *
 * <p>The JVM's {@code ExitOnOutOfMemoryError} does not cover that error, which kills workers and
 * even the thread of the {@link StallWatchdog}, and none of them returns when the shortage is over.
 *
 * @param exit ends the process with an exit code
 */
public record ThreadShortage(IntConsumer exit) implements Thread.UncaughtExceptionHandler {
  private static final Logger LOG = LoggerFactory.getLogger(ThreadShortage.class);

  @Override
  public void uncaughtException(Thread thread, Throwable failure) {
    if (failure instanceof OutOfMemoryError
        && Failures.describe(failure).contains("unable to create native thread")) {
      try {
        LOG.error(
            "stopping, because the system allows no further thread; raise TasksMax= in systemd,"
                + " --pids-limit of the container, or 'ulimit -u'",
            failure);
      } finally {
        exit.accept(1);
      }
    } else {
      // That is what the JVM does without a handler.
      System.err.print("Exception in thread \"" + thread.getName() + "\" ");
      failure.printStackTrace(System.err);
    }
  }
}
