package ninebark.deploy.process;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.metadata.mirror.MissingDrivesException;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Shortage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a server until a signal stops it, and starts it again in the same process whenever it must:
 * when the first machine joins, when a member has a new address or is the last, and when the index
 * has failed but can be opened again.
 *
 * <p>Neither Ratis nor RocksDB can continue after a failed write. If a {@link Shortage} has caused
 * it, their files are as sound as after a crash, so a new start continues with them. After any
 * other fault, the start needs a mirror or other replicas, and without them the process ends.
 */
public record ServerLoop(
    NinebarkConfig settings,
    JoinOptions joinOptions,
    Map<String, String> environment,
    StopSignal signal) {
  private static final Logger LOG = LoggerFactory.getLogger(ServerLoop.class);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

  /** A start that waits for drives is repeated after this many looks at their folders. */
  private static final int LOOKS_PER_START = 10;

  /** Learns of each start and of the end of its server. */
  public interface Listener {
    void started(ServerProcess process) throws IOException, ConfigException;

    /** Called before the server is closed for a new start. */
    void restarting();
  }

  /** Returns when the server is closed after a signal. */
  public void run(Listener listener) throws IOException, ConfigException, InterruptedException {
    try {
      Preloading.run();
      var reported = Optional.<Shortage>empty();
      while (!signal.isStopping()) {
        var failure = new FailureHandler();
        try {
          serve(listener, failure);
          reported = Optional.empty();
        } catch (MissingDrivesException missing) {
          LOG.error("{}", Failures.describe(missing));
          awaitOtherDrives();
        } catch (IOException | RuntimeException refused) {
          var shortage = Shortage.of(refused).or(failure::shortage);
          if (shortage.isEmpty()) {
            throw refused;
          }
          if (!shortage.equals(reported)) {
            LOG.error(
                "{}: the server cannot start, because {}; it starts by itself when there is room ({})",
                settings.data(),
                shortage.get().description(),
                Failures.describe(refused));
          }
          reported = shortage;
          signal.pause(RETRY_INTERVAL);
        }
      }
    } finally {
      signal.closed();
    }
  }

  /** Returns when a drive has come or gone, or after a while, because a drive may also recover. */
  private void awaitOtherDrives() throws InterruptedException {
    var before = DiskFolders.present(settings);
    for (int count = 0; count < LOOKS_PER_START && !signal.isStopping(); count++) {
      signal.pause(RETRY_INTERVAL);
      if (!before.equals(DiskFolders.present(settings))) {
        return;
      }
    }
  }

  private void serve(Listener listener, FailureHandler failure)
      throws IOException, ConfigException, InterruptedException {
    var hasStarted = new AtomicBoolean();
    var growing = new Store.Growing(joinOptions, () -> restart(hasStarted.get()));
    try (var process =
            ServerProcess.start(settings, growing, environment, InstantSource.system(), failure);
        var _ =
            BackgroundLoop.whenIdle("release of the heap", process.activity(), new HeapRelease())) {
      hasStarted.set(true);
      if (process instanceof Store store) {
        failure.store = Optional.of(store);
        store.whenRestorationIsDue(() -> {
          LOG.error("starting again with a mirror of the index, because the index is damaged");
          signal.restart();
        });
      }
      listener.started(process);
      if (signal.await()) {
        LOG.info(
            "stopping: running requests have {} s to finish", settings.drainTimeout().toSeconds());
        return;
      }
      if (failure.first.get() != null && process instanceof Store store) {
        store.abandonIndex();
        if (failure.shortage().isPresent()) {
          awaitRoom(store, failure.first.get());
        }
      }
      listener.restarting();
    }
  }

  /** A single server goes on with its reads for as long as a new start would fail. */
  private void awaitRoom(Store store, Throwable cause) throws InterruptedException {
    var reserve = store.reserve().filter(_ -> store.machine().isEmpty());
    if (reserve.isPresent()) {
      reserve.get().note(cause);
      while (!signal.isStopping() && !reserve.get().allowsStart()) {
        signal.pause(RETRY_INTERVAL);
      }
    }
  }

  /** A start may wait for the other members for ever, so it cannot be asked to finish first. */
  private void restart(boolean hasStarted) {
    // With a named address, only the first join asks for a restart, at the very end of a start.
    if (hasStarted || joinOptions.address().isPresent()) {
      signal.restart();
    } else {
      signal.fail(
          new IOException(
              "this machine's place in its cluster has changed during its start; start it again"));
    }
  }

  /**
   * The JVM shrinks its heap only in a full collection, which an idle server does not trigger by
   * itself.
   */
  private static final class HeapRelease implements Runnable {
    private long shrunkBytes;

    @Override
    public void run() {
      // A collection stops the process for a moment, so a small gain is not worth one.
      if (Runtime.getRuntime().totalMemory() > shrunkBytes + shrunkBytes / 4) {
        // Only this collection leaves little room, because a busy server needs more.
        var least = replaceOption("MinHeapFreeRatio", "10");
        var most = replaceOption("MaxHeapFreeRatio", "20");
        System.gc();
        replaceOption("MaxHeapFreeRatio", most);
        replaceOption("MinHeapFreeRatio", least);
        shrunkBytes = Runtime.getRuntime().totalMemory();
      }
    }

    /** Sets an option of the JVM, and returns its previous value. */
    private static String replaceOption(String name, String value) {
      var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      var before = jvm.getVMOption(name).getValue();
      jvm.setVMOption(name, value);
      return before;
    }
  }

  /** Decides after a fatal error of the index between a new start and the end of the process. */
  private final class FailureHandler implements Consumer<Throwable> {
    /** The error for which the server starts again. */
    private final AtomicReference<Throwable> first = new AtomicReference<>();

    private volatile Optional<Store> store = Optional.empty();

    Optional<Shortage> shortage() {
      return Optional.ofNullable(first.get()).flatMap(Shortage::of);
    }

    @Override
    public void accept(Throwable cause) {
      boolean isShortage = Shortage.of(cause).isPresent();
      if (first.get() != null) {
        LOG.debug("the failed index reports a further error", cause);
      } else if (!isShortage && store.filter(running -> running.canRepairIndex(cause)).isEmpty()) {
        signal.fail(cause);
      } else if (first.compareAndSet(null, cause)) {
        LOG.error(
            isShortage
                ? "starting again as soon as there is room, because the index could not be written"
                : "starting again with another copy of the index, because the index has failed",
            cause);
        signal.restart();
      }
    }
  }
}
