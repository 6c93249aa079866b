package ninebark.metadata;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;

/**
 * Counts the {@link FailedCommands} of all partitions and reads each {@link Divergence}, for the
 * status. Threads: safe.
 */
public final class FailedCommandMonitor implements Worker.Owner, AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private final Index index;
  private final InstantSource clock;
  private final BackgroundLoop loop =
      new BackgroundLoop("failed commands", Cost.CONSTANT, INTERVAL, this::count);
  private volatile Optional<Count> newest = Optional.empty();

  /**
   * @param lastIncrease empty if no command has failed since this process began to count
   */
  public record Count(long total, Optional<Instant> lastIncrease, List<Divergence> divergences) {
    public static final Count NONE = new Count(0, Optional.empty(), List.of());
  }

  public FailedCommandMonitor(Index index, InstantSource clock) {
    this.index = index;
    this.clock = clock;
  }

  public void start() {
    loop.start(index.activity());
  }

  Duration count() throws IOException {
    long total = 0;
    for (var partition : index.partitions()) {
      total += partition.query(new Query.ReadFailedCommands()).count();
    }
    boolean hasIncreased = newest.isPresent() && total > newest().total;
    newest =
        Optional.of(
            new Count(
                total,
                hasIncreased ? Optional.of(clock.instant()) : newest().lastIncrease,
                Divergence.list(index)));
    return INTERVAL;
  }

  public Count newest() {
    return newest.orElse(Count.NONE);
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
