package ninebark.storagenode.provider;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A folder in another store. Ninebark writes each name once, but an intruder with the provider's
 * key may add names, versions and delete markers, with any dates. So neither the current version of
 * a name nor the order of a listing means anything: callers must authenticate what they read.
 *
 * <p>Threads: safe.
 */
public interface Provider extends AutoCloseable {
  /** The most bytes of one read. */
  int MAX_READ_BYTES = 8 << 20;

  /**
   * One version of an object.
   *
   * @param version present if the bucket has versioning
   * @param isHidden true if the provider shows another version or a delete marker as current, or if
   *     the listing may have skipped another version of the name
   */
  record Listed(String name, long length, Optional<String> version, boolean isHidden) {}

  /** Opens connections to providers. The caller closes each connection. */
  interface Connector {
    /** The time limit for one attempt to read, unless a client is waiting for the data. */
    Duration TIMEOUT = Duration.ofMinutes(2);

    /**
     * @param timeout the time limit for one attempt to read
     * @param storageClass the provider's class for large objects; empty for its default
     * @throws IOException if the address is not valid
     */
    Provider connect(ProviderAccess access, Duration timeout, Optional<String> storageClass)
        throws IOException;

    default Provider connect(ProviderAccess access) throws IOException {
      return connect(access, TIMEOUT, Optional.empty());
    }
  }

  /** Returns the URL of the folder, as the operator has written it. */
  String address();

  /** Creates the bucket that contains the folder, unless it exists. */
  void createBucket() throws IOException;

  /** Returns true if the provider has identified itself as MinIO to {@link #createBucket}. */
  default boolean isMinio() {
    return false;
  }

  /**
   * Returns true if the bucket can lock objects against deletion.
   *
   * @throws IOException also if the bucket may have Object Lock, but the provider refuses to say so
   */
  boolean hasObjectLock() throws IOException;

  /**
   * Makes later listings fail if the provider refuses to show whether the bucket has versions.
   * Without this call, they then have only the current versions, and so lack what an intruder has
   * hidden behind delete markers. That suffices for a tier, which has no locks.
   */
  default void requireAllVersions() {}

  /**
   * Creates an object. A name is used for one content only.
   *
   * @param lockedUntil the end of its retention in compliance mode
   */
  void create(String name, List<byte[]> content, Optional<Instant> lockedUntil) throws IOException;

  /**
   * Reads a range of one version. The result is shorter if the object ends before the range.
   *
   * @param version empty for the version that the provider shows as current
   * @throws DamagedObjectException if the version is missing, is offline, needs a key, or ends
   *     before the offset
   * @throws ReadRefusedException if the provider responds with another error, or if its response is
   *     not valid
   */
  byte[] read(String name, Optional<String> version, long offset, int length) throws IOException;

  /** Reads a range of the current version. */
  default byte[] read(String name, long offset, int length) throws IOException {
    return read(name, Optional.empty(), offset, length);
  }

  /** Examines the versions of a listing, and ends the listing by returning a result. */
  interface Finder<T> {
    Optional<T> examine(Listed object) throws IOException;
  }

  /**
   * Streams all versions of the names with a prefix, in constant memory, until the finder has a
   * result. The finder may lock or delete the versions that it has received. A hostile provider may
   * repeat versions, in any order.
   *
   * @param after names up to this text are left out; empty to list all
   */
  <T> Optional<T> search(String prefix, String after, Finder<T> finder) throws IOException;

  /**
   * Returns the versions that {@link #search} would stream, if a single response has them all, and
   * otherwise nothing. A listing of several pages may lack a version, because each page begins
   * behind the last entry of the previous page, and an intruder can move or delete that entry
   * between the two requests.
   */
  Optional<List<Listed>> listAtOnce(String prefix, String after) throws IOException;

  /** Receives the versions of a listing. */
  interface Visitor {
    void visit(Listed object) throws IOException;
  }

  /** Streams the whole listing of {@link #search}. */
  default void forEach(String prefix, String after, Visitor visitor) throws IOException {
    var _ =
        search(
            prefix,
            after,
            object -> {
              visitor.visit(object);
              return Optional.empty();
            });
  }

  /** Deletes a version. Returns false if a lock or a missing right prevents that. */
  boolean delete(Listed object) throws IOException;

  /** Extends the lock of a version, unless it is longer. */
  void lock(Listed object, Instant until) throws IOException;

  /**
   * Returns the end of a version's lock, which may have passed; empty if the version has no lock in
   * compliance mode.
   *
   * @param version empty for the version that the provider shows as current
   * @throws ReadRefusedException if the access key may not read locks, or if the provider does not
   *     support the request
   */
  Optional<Instant> lockedUntil(String name, Optional<String> version) throws IOException;

  @Override
  void close();
}
