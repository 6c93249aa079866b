package ninebark.gateway.access.identities;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.identities.IamResource.UserKey;
import ninebark.gateway.access.identities.Identities.Change;
import ninebark.metadata.Query;
import ninebark.storagenode.trust.AuthorityTrust;
import tools.jackson.core.JacksonException;

/**
 * Replicates identities and encryption keys between two sites, in both directions. Root users whose
 * keys are in a file, and keys that a store made itself, stay apart. Threads: safe.
 */
public record ReplicatedIdentities(Identities identities, SecretBox secrets) {
  /** Far below the largest request body, which one identity more must not exceed. */
  private static final int GROUP_CHARACTERS = 500_000;

  /** The target. */
  @FunctionalInterface
  public interface Receiver {
    /**
     * Merges a group of changes.
     *
     * @param changes for {@link #merge}; contains secrets
     * @return its result as JSON
     */
    String merge(String changes) throws IOException, InterruptedException;
  }

  /**
   * Result of merging changes.
   *
   * @param different the identities that stay different, by the names of their rows, with the
   *     reasons
   */
  public record Merged(Map<String, String> different) {}

  /**
   * State of the exchange.
   *
   * @param epoch the last epoch of the changes that the target has
   * @param different as in {@link Merged}
   */
  public record Sent(long epoch, Map<String, String> different) {
    public static final Sent NOTHING = new Sent(0, Map.of());

    public Sent {
      different = Map.copyOf(different);
    }
  }

  /** The changes as they are sent, by the names of their rows. */
  private record Group(Map<String, ReplicatedIdentity> changes) {}

  /** Returns true if something has changed since the last time. */
  public boolean hasChanged(Sent last) throws IOException {
    var _ = identities.refresh();
    return identities.epoch() > last.epoch;
  }

  /** Sends what has changed since the last time, and again what still differed then. */
  public Sent send(Sent last, Receiver receiver) throws IOException, InterruptedException {
    var _ = identities.refresh();
    var base = identities.snapshot();
    var names = new TreeSet<>(last.different.keySet());
    for (var change : identities.changesAfter(last.epoch)) {
      if (change.epoch() <= base.epoch() && !change.name().equals(RootKeyHistory.ROW)) {
        names.add(nameOf(change));
      }
    }
    identities.requireRootKey();
    var different = new TreeMap<String, String>();
    var group = new TreeMap<String, ReplicatedIdentity>();
    int characters = 0;
    for (var name : inOrder(base, names)) {
      if (base.find(name).filter(ReplicatedIdentities::isOwn).isPresent()) {
        continue;
      }
      var shared = ReplicatedIdentity.of(base, name, secrets);
      group.put(name, shared);
      characters += IamResourceFormat.encode(shared).length();
      if (characters > GROUP_CHARACTERS) {
        different.putAll(send(group, receiver));
        group.clear();
        characters = 0;
      }
    }
    if (!group.isEmpty()) {
      different.putAll(send(group, receiver));
    }
    return new Sent(base.epoch(), different);
  }

  private static Map<String, String> send(Map<String, ReplicatedIdentity> group, Receiver receiver)
      throws IOException, InterruptedException {
    var result = receiver.merge(IamResourceFormat.encode(new Group(group)));
    return IamResourceFormat.decode(Merged.class, result).different;
  }

  private static String nameOf(Query.IdentityChange change) {
    return change.name().startsWith(ChangeTimes.ROW)
        ? change.name().substring(ChangeTimes.ROW.length())
        : change.name();
  }

  /** Returns the names in an order in which no identity refers to one that comes later. */
  private static List<String> inOrder(IdentitySnapshot base, Collection<String> names) {
    var sorted = new ArrayList<>(names);
    sorted.sort(
        Comparator.comparingInt(name ->
            base.find(name).isEmpty()
                ? 3
                : switch (IamResourceFormat.kindOf(name)) {
                  case POLICY -> 0;
                  case GROUP -> 1;
                  default -> 2;
                }));
    return sorted;
  }

  /** Returns true for the default key of S3, which each store makes for itself. */
  private static boolean isOwn(IamResource stored) {
    return stored instanceof KmsKey key && key.managed;
  }

  /**
   * Merges changes of a source. It is idempotent.
   *
   * @throws IamException if the changes are not valid
   */
  public Merged merge(String changes) throws IOException {
    var others = new TreeMap<String, ReplicatedIdentity>();
    try {
      others.putAll(IamResourceFormat.decode(Group.class, changes).changes);
      for (var other : others.entrySet()) {
        if (other
            .getValue()
            .document()
            .filter(text -> !hasName(other.getKey(), text))
            .isPresent()) {
          throw new IllegalArgumentException("the document has another name");
        }
      }
    } catch (RuntimeException invalid) {
      // The cause may quote a secret.
      throw IamException.invalid("The changes of identities are not valid.");
    }
    var merged = identities.commit(base -> new Merger(base, secrets).merge(others));
    // An attempt before may have failed after its commit.
    identities.enforceQuotas(others.keySet());
    return merged;
  }

  private static boolean hasName(String row, String document) {
    var decoded = IamResourceFormat.decodeRow(row, document);
    var account = IamResourceFormat.accountOf(row);
    return IamResourceFormat.rowName(account, decoded.kind(), decoded.name).equals(row);
  }

  /** One attempt to merge changes. Threads: one. */
  private static final class Merger {
    private final IdentitySnapshot base;
    private final SecretBox secrets;
    private final Map<String, ReplicatedIdentity> merged = new TreeMap<>();
    private final Map<String, Optional<IamResource>> identities = new HashMap<>();
    private final Map<String, String> different = new TreeMap<>();

    Merger(IdentitySnapshot base, SecretBox secrets) {
      this.base = base;
      this.secrets = secrets;
    }

    Change<Merged> merge(Map<String, ReplicatedIdentity> others) {
      others.forEach(this::merge);
      var documents = new HashMap<String, Optional<String>>();
      var usedKeys = new HashSet<String>();
      merged.forEach((name, result) -> {
        var own = ReplicatedIdentity.of(base, name, secrets);
        var identity = identities.get(name);
        identity.ifPresent(each -> dropForeignKeys(name, each, usedKeys));
        if (!identity.map(IamResourceFormat::encode).equals(own.document())) {
          documents.put(name, identity.map(this::sealed));
        }
        // Also if nothing else changes: these are the times of the source's changes.
        if (!result.times().equals(own.times()) || documents.containsKey(name)) {
          documents.put(
              ChangeTimes.ROW + name, Optional.of(IamResourceFormat.encode(result.times())));
        }
      });
      return new Change<>(new Merged(different), documents);
    }

    private void merge(String name, ReplicatedIdentity other) {
      var kind = IamResourceFormat.kindOf(name);
      var own = ReplicatedIdentity.of(base, name, secrets);
      var result =
          renamed(name, own, other)
              .merge(kind, other)
              .filter(merged -> merged.document().stream().allMatch(text -> hasName(name, text)))
              .or(() -> own.merge(kind, other));
      if (result.isEmpty()) {
        different.put(name, "each site has its own; remove one of them");
        return;
      }
      var identity = result.get().document().map(text -> IamResourceFormat.decodeRow(name, text));
      if (base.find(name).orElse(null) instanceof KmsKey key) {
        if (isOwn(key)) {
          return;
        }
        if (identity.isEmpty()) {
          // Its data may exist only here. If its deletion was scheduled, this store does it too.
          if (key.deletion.isEmpty()) {
            different.put(name, "was destroyed at the other site only");
          }
          return;
        }
        var known = (KmsKey) IamResourceFormat.decodeRow(name, own.document().orElseThrow());
        if (!((KmsKey) identity.get()).versions.entrySet().containsAll(known.versions.entrySet())) {
          different.put(name, "both sites have rotated it while they were separated");
          return;
        }
      }
      var file = identity.flatMap(Merger::authorityFile);
      if (file.isPresent()
          && !file.equals(
              own.document()
                  .flatMap(text -> authorityFile(IamResourceFormat.decodeRow(name, text))))) {
        different.put(name, "its authority is the name of a file; add the destination again");
        return;
      }
      merged.put(name, result.get());
      identities.put(name, identity);
    }

    /**
     * Returns the file that a decrypted destination of release 0.4.0 names. The other site must not
     * choose a file of this one, so only a name that this site has already may stay.
     */
    private static Optional<String> authorityFile(IamResource identity) {
      if (!(identity instanceof IamResource.EventDestination destination)) {
        return Optional.empty();
      }
      try {
        return Optional.of(IamResourceFormat.tree(destination.sealedConfig).path("authority"))
            .filter(value -> !value.isMissingNode() && !value.isNull())
            .map(value -> value.isString() ? value.stringValue() : value.toString())
            .filter(text -> !AuthorityTrust.isText(text));
      } catch (JacksonException _) {
        // The cause may quote a secret.
        throw IamException.invalid("The changes of identities are not valid.");
      }
    }

    /** Returns this store's identity, also if only the source has renamed it. */
    private ReplicatedIdentity renamed(
        String name, ReplicatedIdentity own, ReplicatedIdentity other) {
      return other
          .document()
          .filter(_ -> own.document().isEmpty())
          .flatMap(text -> base.rowOf(IamResourceFormat.decodeRow(name, text).id))
          .map(old -> own.renamedFrom(ReplicatedIdentity.of(base, old, secrets)))
          .orElse(own);
    }

    /** Removes the access keys that belong to another user or the root user here. */
    private void dropForeignKeys(String name, IamResource identity, Set<String> usedKeys) {
      if (identity.accessKeys().isEmpty()) {
        return;
      }
      identity
          .accessKeys()
          .removeIf(key -> {
            boolean isForeign = !usedKeys.add(key.id()) || isTaken(name, key);
            if (isForeign) {
              different.put(name, "its access key " + key.id() + " belongs to another user");
            }
            return isForeign;
          });
    }

    private boolean isTaken(String name, UserKey key) {
      return base.accounts().find(key.id()).isPresent()
          || base.ownerOfAccessKey(key.id())
              .filter(owner -> !owner.equals(name))
              .filter(owner ->
                  !identities.containsKey(owner)
                      || identities.get(owner).flatMap(it -> it.accessKey(key.id())).isPresent())
              .isPresent();
    }

    private String sealed(IamResource identity) {
      StoredSecrets.replace(
          identity, (purpose, secret) -> Optional.of(secrets.seal(purpose, secret)));
      return IamResourceFormat.encode(identity);
    }
  }
}
