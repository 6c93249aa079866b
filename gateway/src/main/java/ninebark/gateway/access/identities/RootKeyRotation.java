package ninebark.gateway.access.identities;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import ninebark.gateway.access.identities.Identities.Change;
import ninebark.metadata.StoreClock;
import ninebark.storagenode.RootKeys;

/**
 * Gives the root key a new version, and encrypts all secrets in the index under it.
 *
 * <p>The first commit makes the new version known to all processes. Those that follow replace the
 * secrets in small groups. An interruption is safe, because the old versions still decrypt; {@link
 * #finish} continues at any gateway.
 */
public record RootKeyRotation(Identities identities, SecretBox secrets, StoreClock clock) {
  private static final int DOCUMENTS_PER_COMMIT = 100;

  /**
   * Rotates the root key.
   *
   * @return the number of identities and encryption keys whose secrets are encrypted again
   */
  public int rotate() throws IOException {
    return rotateAfter(List.of(), UnaryOperator.identity());
  }

  /**
   * Like {@link #rotate}, but ends all sessions too, because the holder of a replaced key can forge
   * them. One commit does both, so that no forged session is renewed under the new key in between.
   */
  public int rotateAndEndSessions() throws IOException {
    return rotateAfter(List.of(), history -> history.withoutOldSessions(clock.instant()));
  }

  /** Returns those of these versions that this store lacks. */
  public List<RootKeys.Version> missing(List<RootKeys.Version> versions) {
    var known = secrets.rootKeys().versions().stream().map(SecretBox::fingerprint).toList();
    return versions.stream().filter(each -> !known.contains(SecretBox.fingerprint(each))).toList();
  }

  /**
   * Adds versions of another store's root key, so that its stored bytes can be read here. A
   * rotation follows, so they encrypt no new data, and no session is accepted under them.
   */
  public void adopt(List<RootKeys.Version> versions) throws IOException {
    var _ = rotateAfter(missing(versions), UnaryOperator.identity());
  }

  /** Adds all versions in one commit, so that none but the new one is ever the newest. */
  private int rotateAfter(List<RootKeys.Version> adopted, UnaryOperator<RootKeyHistory> amend)
      throws IOException {
    var added = Stream.concat(adopted.stream(), Stream.of(RootKeys.Version.random())).toList();
    var _ =
        identities.commit(base ->
            new Change<>(
                added, row(amend.apply(base.rootKeys().withNew(secrets, added, clock.instant())))));
    return finish();
  }

  /**
   * Makes the versions known that this process was started with. From then on, no process starts
   * with another key.
   *
   * <p>A version that the operator has added ends all sessions, because nothing says whether the
   * replaced version was stolen. A later command would come too late: a forged session could have
   * been renewed under the new version by then.
   */
  void publish() throws IOException {
    var _ =
        identities.commit(base -> {
          var now = clock.instant();
          var complete = base.rootKeys().with(secrets, now);
          if (complete.equals(base.rootKeys())) {
            return new Change<>(complete, Map.of());
          }
          boolean isNewStore = base.rootKeys().versions().isEmpty();
          var published = isNewStore ? complete : complete.withoutOldSessions(now);
          return new Change<>(published, row(published));
        });
  }

  /** Encrypts the secrets that an interrupted rotation has left, and forgets what is too old. */
  public int finish() throws IOException {
    var _ =
        identities.commit(base -> {
          var kept = base.rootKeys().withoutOldKeys(clock.time());
          // A process that could not save a version depends on this row at its next start.
          boolean isNeeded = kept.equals(base.rootKeys()) || !secrets.rootKeys().save();
          return new Change<>(kept, isNeeded ? Map.of() : row(kept));
        });
    int total = 0;
    while (true) {
      int count = identities.commit(this::nextGroup);
      total += count;
      if (count == 0) {
        return total;
      }
    }
  }

  static Map<String, Optional<String>> row(RootKeyHistory history) {
    return Map.of(RootKeyHistory.ROW, Optional.of(IamResourceFormat.encode(history)));
  }

  private Change<Integer> nextGroup(IdentitySnapshot base) {
    var documents = new HashMap<String, Optional<String>>();
    for (var row : base.rows().entrySet()) {
      if (documents.size() == DOCUMENTS_PER_COMMIT) {
        break;
      }
      if (StoredSecrets.has(row.getValue())) {
        var copy =
            IamResourceFormat.decodeRow(row.getKey(), IamResourceFormat.encode(row.getValue()));
        if (StoredSecrets.replace(copy, secrets::sealAgain)) {
          documents.put(row.getKey(), Optional.of(IamResourceFormat.encode(copy)));
        }
      }
    }
    return new Change<>(documents.size(), documents);
  }
}
