package ninebark.lifecycle.tier;

import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.PackRange;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.UnreadableException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ProviderAccess;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads extents from the provider of one tier. Threads: safe. */
final class TierReader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TierReader.class);

  /** All attempts together end before the timeout of most clients. */
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /** After a failure, the reads that were waiting fail at once for so long. */
  private static final Duration OFFLINE_TIME = Duration.ofSeconds(1);

  /**
   * Background reads fail at once for this multiple of a failure's duration, so that a backup goes
   * on with other data.
   */
  private static final int BACKGROUND_PAUSE_FACTOR = 3;

  /** Limits the heap for extents that are read completely for the sake of a small range. */
  private static final int MAX_ENLARGED_READS = 4;

  final ProviderAccess access;
  private final DataCipher cipher;
  private final Semaphore enlargedReads = new Semaphore(MAX_ENLARGED_READS, true);
  private final String name;
  private final Provider provider;
  private final DamageLog damage;
  private final ReentrantLock sequential = new ReentrantLock();

  /** Reads ahead for background work, which takes blobs in their order, and holds the lock. */
  private final Archive archive;

  private volatile Optional<Deadline> offline = Optional.empty();
  private volatile Deadline backgroundRetry = Deadline.after(Duration.ZERO);

  private interface Read {
    byte[] run() throws IOException;
  }

  /** Records packs that reads have found missing or changed. */
  interface DamageLog {
    void report(StripeId pack, String description) throws IOException;
  }

  TierReader(Tier tier, DataCipher cipher, Provider.Connector providers, DamageLog damage)
      throws IOException {
    this.damage = damage;
    this.cipher = cipher;
    access = tier.access();
    name = tier.name();
    provider = providers.connect(access, TIMEOUT, Optional.empty());
    archive = new Archive(provider, cipher);
  }

  /**
   * Reads a range, whose blocks the caller authenticates with the root key. That is not enough once
   * the key has been rotated, because a holder of the replaced key can forge such blocks. The whole
   * extent is then compared with its digest in the index.
   */
  byte[] read(Extent extent, int from, int length) throws IOException {
    if (cipher.newestVersion() == 0) {
      return attempt(
          extent,
          () -> archive.readUnverified(extent.stripe(), (long) extent.offset() + from, length));
    }
    Read whole = () -> archive.readAlone(PackRange.of(extent));
    if (length == extent.storedLength()) {
      return attempt(extent, whole);
    }
    try {
      if (!enlargedReads.tryAcquire(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new UnreadableException("tier " + name + ": too many reads wait for its provider");
      }
    } catch (InterruptedException interrupted) {
      throw Interruptibly.failure("interrupted while waiting to read from tier " + name);
    }
    try {
      return Arrays.copyOfRange(attempt(extent, whole), from, from + length);
    } finally {
      enlargedReads.release();
    }
  }

  byte[] readVerified(Extent extent) throws IOException {
    sequential.lock();
    try {
      if (!isOnline() && backgroundRetry.left().isPositive()) {
        throw new UnreadableException("tier " + name + ": its provider is offline");
      }
      return attempt(extent, () -> archive.read(PackRange.of(extent)));
    } finally {
      sequential.unlock();
    }
  }

  private byte[] attempt(Extent extent, Read read) throws IOException {
    long began = System.nanoTime();
    if (offline.filter(until -> until.left().isPositive()).isPresent()) {
      throw new UnreadableException("tier " + name + ": its provider is offline");
    }
    try {
      var bytes = read.run();
      offline = Optional.empty();
      return bytes;
    } catch (DamagedObjectException lost) {
      offline = Optional.empty();
      try {
        damage.report(extent.stripe(), lost.getMessage());
      } catch (IOException indexOffline) {
        lost.addSuppressed(indexOffline);
      }
      throw new UnreadableException("tier " + name + ": " + Failures.describe(lost), lost);
    } catch (IOException failure) {
      if (Thread.currentThread().isInterrupted()) {
        throw failure;
      }
      if (isOnline()) {
        LOG.warn("tier {}: cannot be read: {}", name, Failures.describe(failure));
      }
      offline = Optional.of(Deadline.after(OFFLINE_TIME));
      backgroundRetry =
          Deadline.after(Duration.ofNanos(BACKGROUND_PAUSE_FACTOR * (System.nanoTime() - began)));
      throw new UnreadableException("tier " + name + ": its provider is offline", failure);
    }
  }

  boolean isOnline() {
    return offline.isEmpty();
  }

  @Override
  public void close() {
    provider.close();
  }
}
