package ninebark.metadata.lease;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Elects the one gateway that does the background work of the cluster, by a lease that the index
 * grants. It also reads the current GC watermark, because new stripes must be created later.
 *
 * <p>A process that was suspended may believe for a moment longer that it holds the lease. Then
 * work is done twice, without harm: the index checks each decision again, and shards are erased
 * only if their stripe is garbage past its grace period, or unreferenced and older than the GC
 * watermark. A gateway that does not know a new GC watermark yet loses nothing either: the index
 * refuses its commit.
 *
 * <p>Each renewal is an entry of the log, so nobody renews or requests the lease while the cluster
 * is idle, and the holder keeps it. A holder that fails wakes the cluster, as any silent member
 * does. After an idle period, the others give the holder the time of one lease to renew it.
 *
 * <p>Threads: one of its own; {@link #isHeld} is safe for any.
 */
public final class BackgroundLeader implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundLeader.class);

  /** After this time without a renewal another gateway takes over. */
  public static final Duration LEASE = Duration.ofSeconds(10);

  private static final int RENEWALS_PER_LEASE = 3;

  /** An offer lasts for so many rounds, in which each other gateway asks for the lease. */
  private static final int OFFER_ROUNDS = 2;

  /** Rounds until an offer is repeated, because each interrupts the work. */
  private static final int ROUNDS_PER_OFFER = 100;

  /**
   * In an idle cluster, the pause is short, so that the holder renews its lease as soon as it
   * wakes.
   */
  private static final Duration IDLE_PAUSE = Duration.ofMillis(200);

  private final UUID self = UUID.randomUUID();
  private final Index index;
  private final Duration lease;
  private final BooleanSupplier mayLead;
  private final BooleanSupplier isImpaired;
  private final LongConsumer gcWatermark;
  private final BackgroundLoop loop;

  /** On the steady clock of this process, counted from before the request to the index. */
  private volatile long heldUntilNanos = System.nanoTime();

  /** Rounds since this process began an offer that no other has taken. Used by the loop. */
  private int roundsSinceOffer = ROUNDS_PER_OFFER;

  /** True if the last request was refused because another process holds the lease. */
  private boolean isHeldByAnother;

  /** Until then, only the holder may ask for the lease. */
  private Deadline holdersTurn = Deadline.after(Duration.ZERO);

  private BackgroundLeader(
      Index index,
      Duration lease,
      BooleanSupplier mayLead,
      BooleanSupplier isImpaired,
      LongConsumer gcWatermark,
      MeterRegistry meters) {
    this.index = index;
    this.lease = lease;
    this.mayLead = mayLead;
    this.isImpaired = isImpaired;
    this.gcWatermark = gcWatermark;
    Gauge.builder(
            "ninebark.background.leader",
            this,
            backgroundLeader -> backgroundLeader.isHeld() ? 1 : 0)
        .description(
            "1 if this process does the background work: scrub, repair, garbage collection and"
                + " lifecycle rules")
        .register(meters);
    loop = new BackgroundLoop("background lease", Cost.CONSTANT, renewalInterval(), this::runOnce);
  }

  /**
   * Starts to request the lease whenever this process may lead. The receiver gets the current GC
   * watermark repeatedly.
   *
   * @param isImpaired true while this machine is much slower than the others
   */
  public static BackgroundLeader start(
      Index index,
      Duration lease,
      BooleanSupplier mayLead,
      BooleanSupplier isImpaired,
      LongConsumer gcWatermark,
      MeterRegistry meters) {
    var backgroundLeader =
        new BackgroundLeader(index, lease, mayLead, isImpaired, gcWatermark, meters);
    backgroundLeader.loop.start(index.activity());
    return backgroundLeader;
  }

  public boolean isHeld() {
    return System.nanoTime() - heldUntilNanos < 0;
  }

  private Duration runOnce() {
    loop.dueIn(renewalInterval());
    if (index.activity().isIdle() && stayIdle()) {
      return IDLE_PAUSE;
    }
    try {
      if (mayLead.getAsBoolean() && !offersLease()) {
        renew();
      } else {
        release();
      }
      gcWatermark.accept(index.query(new Query.ReadGcWatermark()));
    } catch (IOException offline) {
      // The lease expires by itself, and the gateway reports that the index is offline.
      LOG.debug("the lease was not renewed", offline);
    }
    return renewalInterval();
  }

  /**
   * Lets the lease run on without the index. Returns false, and wakes the cluster, if the lease may
   * need a new holder.
   */
  private boolean stayIdle() {
    if (isHeld() && mayLead.getAsBoolean()) {
      heldUntilNanos = System.nanoTime() + lease.toNanos();
    } else if (!isHeld() && (isHeldByAnother || !mayLead.getAsBoolean())) {
      holdersTurn = Deadline.after(lease);
    } else {
      index.activity().noteDemand();
      return false;
    }
    return true;
  }

  /**
   * Returns true while an impaired holder leaves the lease to the others. If none takes it, the
   * holder goes on, because it may be the only gateway.
   */
  private boolean offersLease() {
    if (roundsSinceOffer < ROUNDS_PER_OFFER) {
      roundsSinceOffer++;
    } else if (isHeld() && isImpaired.getAsBoolean()) {
      roundsSinceOffer = 0;
    }
    return roundsSinceOffer < OFFER_ROUNDS;
  }

  private Duration renewalInterval() {
    return lease.dividedBy(RENEWALS_PER_LEASE);
  }

  private void renew() throws IOException {
    if (holdersTurn.left().isPositive()) {
      return;
    }
    isHeldByAnother = false;
    boolean before = isHeld();
    long requestedNanos = System.nanoTime();
    switch (index.submit(new Command.AcquireLease(self, lease.toMillis()))) {
      case Reply.AcquireLease.Acquired() -> {
        heldUntilNanos = requestedNanos + lease.toNanos();
        if (!before) {
          LOG.info(
              "background leader: this process scrubs, repairs, collects garbage and applies"
                  + " lifecycle rules");
        }
      }
      case Reply.AcquireLease.HeldByAnother(var holder) -> {
        heldUntilNanos = requestedNanos;
        isHeldByAnother = true;
        roundsSinceOffer = ROUNDS_PER_OFFER;
        if (before) {
          LOG.info("background leader: another process has taken over");
        }
      }
    }
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  /** Releases the lease, so that another process need not wait for its end. */
  @Override
  public void close() throws IOException {
    loop.close();
    release();
  }

  private void release() throws IOException {
    if (isHeld()) {
      heldUntilNanos = System.nanoTime();
      index.submit(new Command.AcquireLease(self, 0));
    }
  }
}
