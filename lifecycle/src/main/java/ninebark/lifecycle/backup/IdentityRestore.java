package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.StoreIdentities;
import ninebark.lifecycle.archive.StoreSettings;

/**
 * Restores the identities and KMS keys of one restore point, or compares them with those of the
 * store. {@link RestoreDecision} says which. Threads: one.
 */
final class IdentityRestore {
  private static final int IDENTITIES_PER_COMMIT = 100;

  private final StoreIdentities store;
  private final RestoreRequest request;
  private final Map<String, String> saved;
  private final Transcript transcript;

  IdentityRestore(
      StoreIdentities store, RestoreRequest request, SavedSettings records, Transcript transcript)
      throws IOException {
    this.store = store;
    this.request = request;
    this.transcript = transcript;
    saved = store.withPostponedDeletions(records.kmsKeySource());
  }

  /**
   * Names the identities of a catalog that an intact index does not know. That index may be from an
   * old copy of the server, but the catalog may also be an upload that an intruder has held back.
   */
  void reportMissing() throws IOException {
    var here = store.export();
    for (var name : new TreeSet<>(saved.keySet())) {
      if (!here.containsKey(name)) {
        transcript.problem(request.describeOnlyInTier(name, ""));
      }
    }
  }

  void restore(boolean overwrites) throws IOException {
    var here = store.export();
    var wanted = new ArrayList<String>();
    for (var name : new TreeSet<>(saved.keySet())) {
      if (overwrites || !here.containsKey(name)) {
        wanted.add(name);
      } else if (!here.get(name).equals(saved.get(name))) {
        // A new store creates the accounts of its configuration.
        Consumer<String> report = store.isAccount(name) ? transcript::note : transcript::problem;
        report.accept(name + ": differs here, and stays; see --overwrite");
      }
    }
    transcript.note("users, policies and keys: " + add(wanted) + " restored");
    here.keySet().stream()
        .filter(name -> !saved.containsKey(name))
        .forEach(name ->
            transcript.note(
                name
                    + ": is not in this restore point, and stays. If it had been deleted, delete it again before clients can reach the store"));
  }

  /** An earlier restore point brings back the access keys that were replaced after a theft. */
  void noteExposedSecrets(Archive archive, StoreSettings settings) {
    if (!saved.isEmpty() && archive.hasReplacedKey(settings.identities().getFirst().pack())) {
      transcript.note(
          "The users' secret keys in this restore point can be read with a root key that has since been replaced. If that key was stolen, give the users new access keys before clients can reach the store.");
    }
  }

  void restoreKmsKeys(Set<String> arns) throws IOException {
    var missing = new TreeSet<>(arns);
    store.kmsKeys().forEach(key -> missing.remove(key.arn()));
    for (var key : store.kmsKeysIn(saved).entrySet()) {
      var arn = key.getValue().arn();
      if (missing.remove(arn) && add(List.of(key.getKey())) > 0) {
        transcript.note("KMS key " + arn + ": restored");
      }
    }
    missing.forEach(arn ->
        transcript.problem(
            "KMS key " + arn + ": was destroyed or is lost, so its objects cannot be read"));
  }

  /** Names the KMS keys whose deletion is pending, as far as they concern this restore. */
  void notePendingDeletions(Set<String> arns) throws IOException {
    for (var key : store.kmsKeys()) {
      if (key.deletion().isPresent()
          && (request.scope().bucket().isEmpty() || arns.contains(key.arn()))) {
        transcript.note(
            "KMS key %1$s: is unusable, and will be destroyed at %2$s. To keep it and its objects: aws kms cancel-key-deletion --key-id %1$s, then enable-key"
                .formatted(key.id(), key.deletion().get()));
      }
    }
  }

  private int add(List<String> names) throws IOException {
    int count = 0;
    for (int at = 0; at < names.size(); at += IDENTITIES_PER_COMMIT) {
      var result =
          store.add(
              names.stream()
                  .skip(at)
                  .limit(IDENTITIES_PER_COMMIT)
                  .collect(Collectors.toMap(name -> name, saved::get)));
      result
          .refused()
          .forEach(name ->
              transcript.problem(name + ": is newer here, or another user has its access key"));
      count += result.count();
    }
    return count;
  }
}
