package ninebark.metadata.lifecycle;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.storagenode.text.Texts;

/**
 * The remote tiers, as operators change them. An {@link IOException} has a sentence for the
 * operator. Threads: safe.
 */
public interface TierAdmin {
  /**
   * The operator's choices for a tier.
   *
   * @param name also the name of its storage class
   * @param providerClass the storage class of packs at the provider
   * @param minimumAgeSeconds the provider charges each object for this long, so younger packs are
   *     not compacted
   * @param price for a TB and a month, as a decimal number
   * @param takesLocked true if locked versions leave the disks too, although the provider's key can
   *     delete them
   */
  record Settings(
      String name,
      String url,
      String accessKeyId,
      String secret,
      Optional<String> providerClass,
      Optional<Long> minimumAgeSeconds,
      Optional<String> price,
      Optional<Boolean> takesLocked) {
    public Settings {
      url = Texts.withoutTrailing('/', url);
    }

    public static Settings of(String name, String url, String accessKeyId, String secret) {
      return new Settings(
          name,
          url,
          accessKeyId,
          secret,
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty());
    }

    /** Takes the choices that were left out from earlier settings. */
    public Settings or(Settings earlier) {
      return new Settings(
          name,
          url,
          accessKeyId,
          secret,
          providerClass.or(earlier::providerClass),
          minimumAgeSeconds.or(earlier::minimumAgeSeconds),
          price.or(earlier::price),
          takesLocked.or(earlier::takesLocked));
    }

    /** Omits the secret. */
    @Override
    public String toString() {
      return name + " at " + url;
    }
  }

  /**
   * The versions of a class.
   *
   * @param currentCount those that are the current version of their key
   * @param remoteBytes the objects' bytes that are only at the provider
   * @param waitingBytes those that are on the disks
   */
  record Usage(long versionCount, long currentCount, long remoteBytes, long waitingBytes) {
    public static final Usage NONE = new Usage(0, 0, 0, 0);

    public Usage plus(Usage more) {
      return new Usage(
          versionCount + more.versionCount,
          currentCount + more.currentCount,
          remoteBytes + more.remoteBytes,
          waitingBytes + more.waitingBytes);
    }
  }

  /**
   * Adds a tier, or changes its settings.
   *
   * @param callerKeyId the access key that has signed the request
   */
  void add(Settings settings, String callerKeyId) throws IOException;

  List<Settings> list() throws IOException;

  /** Counts all versions of the store, by tier. */
  Map<String, Usage> usage() throws IOException;

  /** Fails unless the provider responds, and has the tier. */
  void verify(String name) throws IOException;

  /**
   * Removes a tier whose provider has no data that the store needs.
   *
   * @param keepsFolder true to delete nothing at the provider
   */
  void remove(String name, boolean keepsFolder) throws IOException;
}
