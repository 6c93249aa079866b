package ninebark.gateway.remote.tier;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import ninebark.gateway.remote.archive.Archive;
import ninebark.gateway.remote.archive.ArchiveFormat;
import ninebark.gateway.remote.archive.PackRange;
import ninebark.gateway.remote.provider.DamagedObjectException;
import ninebark.gateway.remote.provider.Provider;
import ninebark.gateway.remote.provider.ProviderAccess;
import ninebark.gateway.remote.provider.S3Provider;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.Extent;
import ninebark.storagenode.UnreadableException;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads extents from the provider of one tier. Threads: safe. */
final class TierReader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TierReader.class);

  /** All attempts together end before the timeout of most clients. */
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /** After a failure, the reads that were waiting fail at once for so long. */
  private static final Duration OFFLINE_TIME = Duration.ofSeconds(1);

  final ProviderAccess access;
  private final String name;
  private final Provider provider;
  private final DataCipher cipher;
  private final ReentrantLock sequential = new ReentrantLock();

  /** Reads ahead for background work, which takes members in their order. Guarded by the lock. */
  private Archive archive;

  private volatile Optional<Deadline> offline = Optional.empty();

  private interface Read {
    byte[] run() throws IOException;
  }

  TierReader(Tier tier, DataCipher cipher) throws IOException {
    this.cipher = cipher;
    access = tier.access();
    name = tier.name();
    provider = new S3Provider(access, TIMEOUT, Optional.empty());
    archive = new Archive(provider, cipher);
  }

  byte[] read(Extent extent, int from, int length) throws IOException {
    var pack = ArchiveFormat.name(extent.stripe());
    return attempt(
        () -> {
          var bytes = provider.read(pack, (long) extent.offset() + from, length);
          if (bytes.length < length) {
            throw new DamagedObjectException(pack, "is truncated");
          }
          return bytes;
        });
  }

  byte[] readVerified(Extent extent) throws IOException {
    sequential.lock();
    try {
      return attempt(() -> archive.read(PackRange.of(extent)));
    } catch (UnreadableException failure) {
      // Bytes that were read ahead may be garbled too.
      archive = new Archive(provider, cipher);
      throw failure;
    } finally {
      sequential.unlock();
    }
  }

  private byte[] attempt(Read read) throws IOException {
    if (offline.filter(until -> until.left().isPositive()).isPresent()) {
      throw new UnreadableException("tier " + name + ": its provider is offline");
    }
    try {
      var bytes = read.run();
      offline = Optional.empty();
      return bytes;
    } catch (DamagedObjectException lost) {
      offline = Optional.empty();
      throw new UnreadableException("tier " + name + ": " + Failures.describe(lost), lost);
    } catch (IOException failure) {
      if (Thread.currentThread().isInterrupted()) {
        throw failure;
      }
      if (isOnline()) {
        LOG.warn("tier {}: cannot be read: {}", name, Failures.describe(failure));
      }
      offline = Optional.of(Deadline.after(OFFLINE_TIME));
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
