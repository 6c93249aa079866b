package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import ninebark.storagenode.provider.Provider;

/**
 * Refuses the reads and deletions of a check once the locks are due for their extension.
 *
 * <p>Only a check extends locks, and only one check runs at a time. But reading a petabyte takes
 * weeks, and an intruder can prolong any read by planting versions. So the check fails at its
 * deadline, wherever it is. It still extends the locks if it has not done so, and the next check
 * continues at its cursor. Listings and locks have no deadline, because the extension needs them.
 *
 * <p>Threads: safe.
 */
record TimeLimitedProvider(Provider provider, BooleanSupplier hasTime) implements Provider {
  private Provider inTime() throws IOException {
    if (!hasTime.getAsBoolean()) {
      throw new IOException(
          "the check has taken so long that the locks must be extended first; the store continues it by itself");
    }
    return provider;
  }

  @Override
  public byte[] read(String name, Optional<String> version, long offset, int length)
      throws IOException {
    return inTime().read(name, version, offset, length);
  }

  @Override
  public Optional<Instant> lockedUntil(String name, Optional<String> version) throws IOException {
    return inTime().lockedUntil(name, version);
  }

  @Override
  public boolean delete(Listed object) throws IOException {
    return inTime().delete(object);
  }

  @Override
  public String address() {
    return provider.address();
  }

  @Override
  public void createBucket() throws IOException {
    provider.createBucket();
  }

  @Override
  public boolean isMinio() {
    return provider.isMinio();
  }

  @Override
  public boolean hasObjectLock() throws IOException {
    return provider.hasObjectLock();
  }

  @Override
  public void requireAllVersions() {
    provider.requireAllVersions();
  }

  @Override
  public void create(String name, List<byte[]> content, Optional<Instant> lockedUntil)
      throws IOException {
    provider.create(name, content, lockedUntil);
  }

  @Override
  public <T> Optional<T> search(String prefix, String after, Finder<T> finder) throws IOException {
    return provider.search(prefix, after, finder);
  }

  @Override
  public Optional<List<Listed>> listAtOnce(String prefix, String after) throws IOException {
    return provider.listAtOnce(prefix, after);
  }

  @Override
  public void lock(Listed object, Instant until) throws IOException {
    provider.lock(object, until);
  }

  @Override
  public void close() {
    provider.close();
  }
}
