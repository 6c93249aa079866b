package ninebark.deploy.setup.credentials;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;

/**
 * Verifies regularly that the key service still decrypts the root key. The store works without the
 * service for a limited time. Then it refuses all requests until the service decrypts the key
 * again.
 */
public final class KeyServiceMonitor implements Worker.Owner, AutoCloseable {
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  private final RootKey rootKey;
  private final RootKeys keys;
  private final Duration longestOutage;
  private final InstantSource clock;
  private final BackgroundLoop loop;
  private Instant lastSuccess;

  private volatile Optional<String> fault = Optional.empty();

  /**
   * @param keys the key as it was decrypted at the start
   */
  KeyServiceMonitor(RootKey rootKey, RootKeys keys, Duration longestOutage, InstantSource clock) {
    this.rootKey = rootKey;
    this.keys = keys;
    this.longestOutage = longestOutage;
    this.clock = clock;
    lastSuccess = clock.instant();
    var quarter = longestOutage.dividedBy(4);
    var interval = quarter.compareTo(INTERVAL) < 0 ? quarter : INTERVAL;
    loop =
        new BackgroundLoop(
            "key service check",
            Cost.CONSTANT,
            interval,
            () -> {
              verify();
              return interval;
            });
  }

  public void start(Activity activity) {
    loop.start(activity);
  }

  /** Decrypts the file of the root key once more. */
  void verify() {
    loop.dueIn(longestOutage.dividedBy(4));
    try {
      var _ = rootKey.read();
      lastSuccess = clock.instant();
      fault = Optional.empty();
      keys.setOutage(Optional.empty());
    } catch (IOException refused) {
      loop.wake();
      var end = lastSuccess.plus(longestOutage);
      boolean isOver = !clock.instant().isBefore(end);
      fault =
          Optional.of(
              Failures.describe(refused)
                  + (isOver
                      ? "; all requests are refused since "
                      : "; all requests are refused from ")
                  + end.truncatedTo(ChronoUnit.SECONDS));
      if (isOver) {
        keys.setOutage(fault);
      }
    }
  }

  /** Returns why the service does not decrypt the key, and when requests are refused for it. */
  public Optional<String> fault() {
    return fault;
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
