package ninebark.gateway.access.identities;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.identities.IamResource.UserKey;
import ninebark.gateway.access.identities.Identities.Change;

/**
 * Copies all identities and encryption keys to another Ninebark, with everything that belongs to
 * them. Threads: safe.
 */
public record IdentityTransfer(Identities identities, SecretBox secrets) {
  /** The kind and the name of an identity, whose text is {@code user anna}. */
  public record Named(IamResource.Kind kind, String name) {
    @Override
    public String toString() {
      return kind.lowerCase() + " " + name;
    }
  }

  /**
   * The identities that were added or replaced, and those that were not.
   *
   * @param refused because another user has one of their access keys, or this store has newer
   *     versions of an encryption key, which must not be lost
   */
  public record Result(List<Named> added, List<Named> refused) {}

  /** Returns the documents by their names in the index. Their secrets are not encrypted. */
  public Map<String, String> export() throws IOException {
    return identities.commit(base -> {
      var documents = new TreeMap<String, String>();
      base.rows().forEach((name, stored) -> documents.put(name, open(name, stored)));
      return new Change<>(documents, Map.of());
    });
  }

  /** Returns the kind of the identity with this name in the index. */
  public static IamResource.Kind kindOf(String name) {
    return IamResourceFormat.kindOf(name);
  }

  /** Returns the encryption keys among exported documents, by their names in the index. */
  public static Map<String, KmsKey> keys(Map<String, String> documents) {
    var keys = new HashMap<String, KmsKey>();
    documents.forEach((name, text) -> {
      if (decode(name, text) instanceof KmsKey key) {
        keys.put(name, key);
      }
    });
    return keys;
  }

  /**
   * Returns exported documents whose scheduled deletions of keys wait again from now. A deletion
   * that this store has scheduled keeps its time.
   */
  public Map<String, String> withPostponedDeletions(Map<String, String> documents)
      throws IOException {
    var here = keys(export());
    var result = new HashMap<>(documents);
    var end =
        identities
            .rootKeyRotation()
            .clock()
            .instant()
            .plus(Duration.ofDays(KmsKey.MAX_WAITING_DAYS));
    keys(documents)
        .forEach((name, key) -> {
          if (key.deletion.isPresent()) {
            key.deletion =
                Optional.ofNullable(here.get(name))
                    .flatMap(known -> known.deletion)
                    .or(() -> Optional.of(end));
            result.put(name, IamResourceFormat.encode(key));
          }
        });
    return result;
  }

  private String open(String name, IamResource stored) {
    var copy = IamResourceFormat.decodeRow(name, IamResourceFormat.encode(stored));
    StoredSecrets.replace(copy, secrets::open);
    return IamResourceFormat.encode(copy);
  }

  /**
   * Adds identities of another store, and replaces those that differ. Others stay.
   *
   * @throws IamException if a document is not valid
   */
  public Result add(Map<String, String> documents) throws IOException {
    documents.forEach(IdentityTransfer::decode);
    return identities.commit(base -> {
      var changes = new HashMap<String, Optional<String>>();
      var added = new ArrayList<Named>();
      var refused = new ArrayList<Named>();
      documents.forEach((name, text) -> {
        var copy = decode(name, text);
        var named = new Named(copy.kind(), copy.name);
        if (isTaken(base, name, copy) || isOlder(base, name, copy)) {
          refused.add(named);
        } else if (base.find(name).filter(old -> open(name, old).equals(text)).isEmpty()) {
          StoredSecrets.replace(
              copy, (purpose, secret) -> Optional.of(secrets.seal(purpose, secret)));
          changes.put(name, Optional.of(IamResourceFormat.encode(copy)));
          added.add(named);
        }
      });
      return new Change<>(new Result(added, refused), changes);
    });
  }

  private static IamResource decode(String name, String text) {
    try {
      return IamResourceFormat.decodeRow(name, text);
    } catch (RuntimeException invalid) {
      // The cause may quote a secret.
      throw IamException.invalid("The archive has an identity that is not valid: " + name);
    }
  }

  private static boolean isTaken(IdentitySnapshot base, String name, IamResource added) {
    return added.accessKeys().stream()
        .map(UserKey::id)
        .flatMap(id -> base.ownerOfAccessKey(id).stream())
        .anyMatch(owner -> !owner.equals(name));
  }

  private static boolean isOlder(IdentitySnapshot base, String name, IamResource added) {
    return added instanceof KmsKey key
        && base.find(name)
            .map(KmsKey.class::cast)
            .filter(known -> !key.versions.keySet().containsAll(known.versions.keySet()))
            .isPresent();
  }
}
