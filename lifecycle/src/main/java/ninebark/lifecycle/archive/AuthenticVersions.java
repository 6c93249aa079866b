package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ReadRefusedException;

/**
 * Reads objects from whichever of their versions is authentic.
 *
 * <p>Object Lock protects versions, but an intruder with the provider's key can add others, and at
 * some providers choose their dates. So the position of a version says nothing. A read tries the
 * current version, which costs one request in an undisturbed archive. If the caller does not accept
 * those bytes, it tries each listed version of the name. Planted versions thus cost time, but no
 * memory.
 *
 * <p>Threads: safe.
 */
public final class AuthenticVersions {
  private static final int MAX_REMEMBERED = 4_096;

  /** A lost pack may have thousands of blobs, which need not each cause a listing. */
  private static final Duration MISSING_TIME = Duration.ofSeconds(10);

  private final Provider provider;

  /** The results of the latest searches, by name. Guarded by this object. */
  private final SequencedMap<String, Result> results = new LinkedHashMap<>();

  private sealed interface Result {
    record Found(Optional<String> version) implements Result {}

    record Missing(Deadline until) implements Result {}
  }

  /** Reads and authenticates one version. */
  public interface Attempt<T> {
    /**
     * @param length of the version, in bytes
     * @throws DamagedObjectException if the version is not authentic
     */
    T run(Optional<String> version, long length) throws IOException;
  }

  public AuthenticVersions(Provider provider) {
    this.provider = provider;
  }

  /**
   * Returns the result of the first attempt that succeeds.
   *
   * @param length what the first attempt receives, because it runs without a listing
   * @throws DamagedObjectException if no version is authentic
   */
  public <T> T read(String name, long length, Attempt<T> attempt) throws IOException {
    var last = recall(name).orElse(new Result.Found(Optional.empty()));
    try {
      return attempt.run(
          last instanceof Result.Found(var version) ? version : Optional.empty(), length);
    } catch (DamagedObjectException | ReadRefusedException failure) {
      if (last instanceof Result.Missing(var until) && until.left().isPositive()) {
        throw failure;
      }
      return new Search<>(name, attempt, failure).run();
    }
  }

  private final class Search<T> {
    private final String name;
    private final Attempt<T> attempt;
    private IOException failure;
    private boolean isListed;

    Search(String name, Attempt<T> attempt, IOException failure) {
      this.name = name;
      this.attempt = attempt;
      this.failure = failure;
    }

    T run() throws IOException {
      var found = provider.search(name, "", this::examine);
      if (found.isPresent()) {
        return found.get();
      }
      if (!isListed) {
        remember(name, new Result.Missing(Deadline.after(MISSING_TIME)));
      }
      throw failure;
    }

    private Optional<T> examine(Provider.Listed object) throws IOException {
      isListed |= object.name().equals(name);
      // Without versioning, the first attempt has read the only version.
      if (!object.name().equals(name) || object.version().isEmpty()) {
        return Optional.empty();
      }
      try {
        var result = attempt.run(object.version(), object.length());
        remember(name, new Result.Found(object.version()));
        return Optional.of(result);
      } catch (DamagedObjectException _) {
        return Optional.empty();
      } catch (ReadRefusedException refused) {
        // This version may be the authentic one, so the object must not count as damaged.
        failure = refused;
        return Optional.empty();
      }
    }
  }

  private synchronized Optional<Result> recall(String name) {
    return Optional.ofNullable(results.get(name));
  }

  private synchronized void remember(String name, Result result) {
    results.putLast(name, result);
    if (results.size() > MAX_REMEMBERED) {
      results.pollFirstEntry();
    }
  }
}
