package ninebark.lifecycle.rules;

import java.io.InterruptedIOException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.Packs;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.BandwidthLimit;

/**
 * Limits the rate at which one kind of background work copies data. Beside busy clients the work
 * gets a share of the configured rate, and its {@link Backlog} raises that share up to the whole
 * rate. Threads: safe.
 */
final class CopyRate implements Packs.Throttle {
  private final LifecycleConfig config;
  private final BooleanSupplier clientsAreBusy;
  private final Supplier<Backlog> backlog;
  private final BandwidthLimit limit = new BandwidthLimit(this::bytesPerSecond);

  CopyRate(LifecycleConfig config, BooleanSupplier clientsAreBusy, Supplier<Backlog> backlog) {
    this.config = config;
    this.clientsAreBusy = clientsAreBusy;
    this.backlog = backlog;
  }

  double bytesPerSecond() {
    int percent =
        clientsAreBusy.getAsBoolean()
            ? backlog.get().sharePercent(config.busySharePercent(), 100)
            : 100;
    return Math.max(1, config.transitionBytesPerSecond() * (percent / 100.0));
  }

  @Override
  public void await(long bytes) throws InterruptedIOException {
    try {
      limit.await(bytes);
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted during a transition");
    }
  }
}
