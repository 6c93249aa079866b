package ninebark.gateway.access.identities;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.StoreTime;
import ninebark.storagenode.RootKeys;

/**
 * The versions of the root key, as a row of the index. By this row, each process notices that it
 * has another root key than the store, and receives versions that were made while it did not run.
 *
 * @param versions oldest first; empty before the first secret is stored
 */
record RootKeyHistory(List<Version> versions) {
  static final RootKeyHistory EMPTY = new RootKeyHistory(List.of());

  /** Name of the row. */
  static final String ROW = "root-key";

  /**
   * Time in which each process must run once to receive a new version. Afterwards the old version
   * no longer reveals the new one.
   */
  static final Duration DISTRIBUTION_TIME = Duration.ofDays(30);

  /** The longest time of a session, and a margin for gateways whose clocks are behind. */
  private static final Duration BACKDATING = Session.LONGEST.plusHours(12);

  /**
   * A version of the root key.
   *
   * @param fingerprint identifies the key
   * @param created the time when it became known to all processes, unless it was {@linkplain
   *     #withoutOldSessions dated back}
   * @param sealedKey the key, encrypted under the version before; empty for the first version, and
   *     after the time for distribution
   */
  public record Version(String fingerprint, Instant created, String sealedKey) {}

  RootKeyHistory {
    versions = List.copyOf(versions);
  }

  /**
   * Adds the versions to a process that lacks them.
   *
   * @throws IOException if the process has another root key, or missed the time for distribution
   */
  void addTo(SecretBox secrets) throws IOException {
    var keys = secrets.rootKeys();
    for (int at = 0; at < versions.size(); at++) {
      var version = versions.get(at);
      if (at < keys.versions().size()
          && SecretBox.fingerprint(keys.versions().get(at)).equals(version.fingerprint)) {
        continue;
      }
      var received =
          at == keys.versions().size()
              ? secrets.open(SecretBox.Purpose.ROOT_KEY, version.sealedKey)
              : Optional.<String>empty();
      if (received.isEmpty()) {
        throw new IOException(
            keys.source()
                + ": is not the current root key of this store; restore it from its backup, or copy"
                + " it from a gateway that runs");
      }
      keys.add(new RootKeys.Version(HexFormat.of().parseHex(received.get())));
    }
  }

  /** Returns the history with all versions that this process has. */
  RootKeyHistory with(SecretBox secrets, Instant now) {
    var all = new ArrayList<>(versions);
    var known = secrets.rootKeys().versions();
    var time = timeOfNext(now);
    for (int at = all.size(); at < known.size(); at++) {
      all.add(
          at == 0
              ? new Version(SecretBox.fingerprint(known.getFirst()), time, "")
              : sealed(secrets, known.get(at - 1), known.get(at), time));
    }
    return new RootKeyHistory(all);
  }

  /** Returns the history with further versions, of which all processes then use the last. */
  RootKeyHistory withNew(SecretBox secrets, List<RootKeys.Version> added, Instant now) {
    var complete = with(secrets, now);
    var all = new ArrayList<>(complete.versions);
    var before = secrets.rootKeys().newest();
    for (var version : added) {
      all.add(sealed(secrets, before, version, complete.timeOfNext(now)));
      before = version;
    }
    return new RootKeyHistory(all);
  }

  /** Versions have the same time only if they were added together. */
  private Instant timeOfNext(Instant now) {
    return !versions.isEmpty() && versions.getLast().created.equals(now) ? now.plusMillis(1) : now;
  }

  private static Version sealed(
      SecretBox secrets, RootKeys.Version before, RootKeys.Version created, Instant now) {
    var key = HexFormat.of().formatHex(created.key());
    return new Version(
        SecretBox.fingerprint(created), now, secrets.seal(before, SecretBox.Purpose.ROOT_KEY, key));
  }

  /**
   * Returns the time at which all sessions under a version end, which is the longest time of a
   * session after the version was replaced.
   *
   * <p>A version that was added together with its successor has no sessions, because this store has
   * never encrypted with it. Such a version is from a saved key, and its store may have replaced it
   * long ago because it was stolen.
   */
  Instant endOfSessions(int number) {
    if (number >= versions.size() - 1) {
      return Instant.MAX;
    }
    var later = versions.subList(number + 1, versions.size());
    return later.getFirst().created.equals(versions.get(number).created)
        ? Instant.MIN
        : Collections.min(later, Comparator.comparing(Version::created))
            .created
            .plus(Session.LONGEST);
  }

  /**
   * Returns the history in which the sessions under all replaced versions have ended. It dates the
   * newest version back, which needs no new format.
   */
  RootKeyHistory withoutOldSessions(Instant now) {
    var all = new ArrayList<>(versions);
    var newest = all.removeLast();
    var created = Collections.min(List.of(newest.created, now.minus(BACKDATING)));
    all.add(new Version(newest.fingerprint, created, newest.sealedKey));
    return new RootKeyHistory(all);
  }

  /** Returns the history without keys whose time for distribution has ended. */
  RootKeyHistory withoutOldKeys(StoreTime time) {
    return new RootKeyHistory(
        versions.stream()
            .map(version ->
                time.earliestFor(version.created).isBefore(version.created.plus(DISTRIBUTION_TIME))
                    ? version
                    : new Version(version.fingerprint, version.created, ""))
            .toList());
  }
}
