package ninebark.lifecycle.archive;

import java.time.Instant;
import java.util.Optional;

/**
 * The findings in an archive from which a restore decides whether it may go on without asking.
 * Pure. The threat model is in the module's DECISIONS.md, "Who attacks a backup?".
 *
 * <p>Invariant: if the provider still has the store's newest manifests, as Object Lock ensures,
 * then nothing that an intruder adds makes a restore use another restore point without asking. So
 * no finding is weighed against another, and none is excused because it usually has a harmless
 * cause.
 *
 * @param chainCount the chains that no operator has given up. A missing manifest divides a chain
 *     into two
 * @param matchCount the restore points of these chains that fit the requested moment
 * @param hasCloserMatch true if a chain that was given up just after the match has a restore point
 *     that is closer to the requested time
 * @param hasClockGoneBack true if a manifest before a match was written after that moment
 * @param isVouchedFor true if the match was written with the newest key of the key file, or if a
 *     manifest under that key refers to it through digests
 * @param twin a name that has two different manifests under the newest key of the archive
 * @param endOfKey a manifest which says that the newest key of the key file was replaced
 * @param unreadable a name that the key file cannot authenticate, and that a newer key may have
 *     made
 * @param withheldTip the provider's error for an authentic name that is newer than all chains
 * @param isEndUncertain true if no single response has shown the end of the listing
 * @param hasUnrelatedKey true if older keys have made names here, although the chain neither
 *     continues nor gives up any of their manifests
 * @param otherFolder the address to which the chain's tip was written, if that is another address,
 *     and if this folder has names that may have been written here
 */
record RestoreEvidence(
    int chainCount,
    int matchCount,
    boolean hasCloserMatch,
    boolean hasClockGoneBack,
    boolean isVouchedFor,
    Optional<Instant> twin,
    Optional<Instant> endOfKey,
    Optional<String> unreadable,
    Optional<String> withheldTip,
    boolean isEndUncertain,
    boolean hasUnrelatedKey,
    Optional<String> otherFolder) {

  /** Returns the reason why the operator must choose; empty if the only match is the right one. */
  Optional<String> doubt() {
    if (endOfKey.isPresent()) {
      return Optional.of(
          "this root key was replaced at %s, so later restore points need a newer root key, and a person who knew this key could have forged the earlier ones. Use the newer key file if you have it"
              .formatted(endOfKey.get()));
    }
    if (unreadable.isPresent()) {
      return Optional.of(
          "%s was planted, or needs a newer root key. In the second case, a person who knew your key could have forged the other restore points, so use the newer key file if there is one"
              .formatted(unreadable.get()));
    }
    if (withheldTip.isPresent()) {
      return Optional.of(
          "the provider refuses to return the newest manifest (%s). Repeat the command if that error may be temporary; otherwise the manifest was probably planted"
              .formatted(withheldTip.get()));
    }
    if (isEndUncertain) {
      return Optional.of(
          "the provider does not show the newest manifest and all that follows it in one response, so planted objects may hide a newer restore point. Replace the provider's access key, and repeat the command before you choose");
    }
    if (chainCount > 1) {
      return Optional.of(
          "the archive has %d chains of restore points. Either a manifest between them is lost, or a copy of the server or another store with the same root key has written here, or manifests were copied here from another folder"
              .formatted(chainCount));
    }
    if (twin.isPresent()) {
      return Optional.of(
          "%s: has two different manifests (%s). One of them was copied here from another folder, or forged with a root key that was replaced since"
              .formatted(ArchiveFormat.name(twin.get()), twin.get()));
    }
    if (matchCount == 0) {
      return Optional.of(
          "only a chain that was given up, or that a replaced root key has written, has a restore point for that time");
    }
    if (hasCloserMatch) {
      return Optional.of(
          "the store has given up a restore point that is closer to that time, either because the provider did not return it for a while, or because a copy of the server wrote it");
    }
    if (matchCount > 1 || hasClockGoneBack) {
      return Optional.of(
          "the store's clock was set back, so that time does not identify one restore point");
    }
    if (!isVouchedFor) {
      return Optional.of(
          "the restore point was written with a root key that has been replaced, and no manifest under the newest key vouches for it, so a person who knew the old key could have forged it");
    }
    if (hasUnrelatedKey) {
      return Optional.of(
          "the archive also has manifests under a replaced root key, of which this chain knows nothing. They are forged, unless the store had left this folder before the rotation; in that case, use the older key file");
    }
    return otherFolder.map(folder ->
        "the newest restore point was written to %s, and this folder also has manifests that may have been written here. If you have moved the backup, or use another address for it, choose the restore point. Otherwise it was copied here; for a folder that the store left before a rotation, use the older key file"
            .formatted(folder));
  }
}
