package ninebark.storagenode;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The versions of a store's root key, oldest first. The newest one encrypts, and all of them
 * decrypt. Threads: safe; no version is added or saved while a caller holds the monitor of this
 * object.
 */
public final class RootKeys {
  public static final int KEY_BYTES = 32;

  private static final Logger LOG = LoggerFactory.getLogger(RootKeys.class);

  private final String source;
  private final Storage storage;
  private volatile List<Version> versions;
  private volatile boolean isSaved = true;
  private volatile Optional<String> outage = Optional.empty();

  /** A version of the key. Threads: safe. */
  public static final class Version {
    private final byte[] key;

    /** Creation time of the newest stripe that was decrypted after a wrong guess. */
    private volatile long newestMillis = Long.MIN_VALUE;

    /**
     * @param key 32 bytes
     */
    public Version(byte[] key) {
      if (key.length != KEY_BYTES) {
        throw new IllegalArgumentException(
            "root key: found " + key.length + " bytes, expected " + KEY_BYTES);
      }
      this.key = key.clone();
    }

    /** Returns a random key. */
    public static Version random() {
      var key = new byte[KEY_BYTES];
      new SecureRandom().nextBytes(key);
      return new Version(key);
    }

    public byte[] key() {
      return key.clone();
    }

    boolean probablyEncrypted(long createdMillis) {
      return createdMillis <= newestMillis;
    }

    /** Takes back what an id with a date in the future has suggested. */
    void noteNotEncrypted(long createdMillis) {
      if (createdMillis <= newestMillis) {
        newestMillis = Long.MIN_VALUE;
      }
    }

    void noteEncrypted(long createdMillis) {
      if (createdMillis > newestMillis) {
        newestMillis = createdMillis;
      }
    }
  }

  /** Stores the versions where the next start finds them. */
  public interface Storage {
    void save(List<Version> versions) throws IOException;
  }

  /**
   * @param source the file or variable that the key is from
   * @param versions at least one
   */
  public RootKeys(String source, List<Version> versions, Storage storage) {
    this.source = source;
    this.versions = List.copyOf(versions);
    this.storage = storage;
    if (versions.isEmpty()) {
      throw new IllegalArgumentException("root key: found no version");
    }
  }

  /** Returns a key with one version that is stored nowhere. */
  public static RootKeys of(byte[] key) {
    return new RootKeys("root key", List.of(new Version(key)), _ -> {});
  }

  /**
   * Returns why no request may use the key now; empty if all may. The key belongs to a service that
   * has refused it for too long.
   */
  public Optional<String> outage() {
    return outage;
  }

  public void setOutage(Optional<String> reason) {
    outage = reason;
  }

  public String source() {
    return source;
  }

  /** Returns all versions, oldest first. */
  public List<Version> versions() {
    return versions;
  }

  public Version newest() {
    return versions.getLast();
  }

  /**
   * Adds the newest version and saves it. If it cannot be saved, it is used nevertheless, because
   * other processes use it already.
   */
  public synchronized void add(Version version) {
    var all = new ArrayList<>(versions);
    all.add(version);
    // In this order, nobody who sees the new version takes it for saved.
    isSaved = false;
    versions = List.copyOf(all);
    try {
      storage.save(versions);
      isSaved = true;
    } catch (IOException unwritable) {
      LOG.error("the new version of the root key cannot be saved", unwritable);
    }
  }

  /**
   * Saves the versions, unless they are saved already. Returns true if the next start will find all
   * of them.
   */
  public boolean save() {
    return isSaved || saveAgain();
  }

  private synchronized boolean saveAgain() {
    if (!isSaved) {
      try {
        storage.save(versions);
        isSaved = true;
      } catch (IOException stillUnwritable) {
        LOG.debug("the root key cannot be saved", stillUnwritable);
      }
    }
    return isSaved;
  }
}
