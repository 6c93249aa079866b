package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.RequestedWork;
import ninebark.metadata.Index;
import ninebark.metadata.StoreTime;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ProviderAccess;

/**
 * The backup of the versions of one remote tier, with a state of its own in the index. Threads:
 * one.
 */
public final class PartialBackup {
  /** The prefix of the reports of all tiers in the index. */
  private static final String ROWS = "tier/";

  private final BackupState state;
  private final BackupPlan plan;
  private final Provider provider;
  private final BackupWriter writer;
  private final UUID store;

  /**
   * The stored state of a tier's backup.
   *
   * @param head the newest manifest that the index knows
   * @param checked the time of the last check, which found {@code problemCount} problems
   * @param damage what a round or a read has found missing or changed since that check
   * @param rival a manifest that another writer has added
   */
  public record Progress(
      Optional<Instant> head,
      Optional<Instant> completeUntil,
      int unreadableCount,
      Optional<Instant> checked,
      long problemCount,
      long storedBytes,
      Optional<String> damage,
      Optional<Instant> rival) {}

  /**
   * @param keep time for which old manifests keep their packs
   */
  public PartialBackup(
      ArchiveSource source,
      DataCipher cipher,
      ProviderAccess access,
      Provider provider,
      Duration keep) {
    this.provider = provider;
    store = source.store();
    state = new BackupState(source.index(), cipher, source.tier());
    plan = new BackupPlan(access, keep, false, Instant.EPOCH);
    writer = new BackupWriter(source, state, provider);
  }

  /** Returns the prefix of a tier's reports in the index. */
  public static String rows(String tier) {
    return ROWS + tier + "/";
  }

  public static Progress progress(
      Index index, DataCipher cipher, String tier, ProviderAccess access) throws IOException {
    var state = new BackupState(index, cipher, Optional.of(tier));
    var plan = BackupPlan.at(access);
    var written = state.written(plan);
    var checked = state.checked(plan);
    return new Progress(
        written.head(),
        written.completeUntil(),
        written.unreadableCount(),
        checked.map(BackupState.Checked::time),
        checked.map(BackupState.Checked::problemCount).orElse(0L),
        checked.map(BackupState.Checked::storedBytes).orElse(0L),
        state.damage(plan).map(BackupState.Damage::first),
        state.sent(plan).rival());
  }

  /** Records a pack that a read has found missing or changed, for the status and the next check. */
  public static void reportDamage(
      Index index,
      DataCipher cipher,
      String tier,
      ProviderAccess access,
      StripeId pack,
      String description)
      throws IOException {
    new BackupState(index, cipher, Optional.of(tier))
        .reportDamage(BackupPlan.at(access), description, Optional.of(pack));
  }

  /** Lets the next round make this store the only writer of a tier's archive. */
  public static void requestTakeOver(
      Index index, DataCipher cipher, String tier, ProviderAccess access) throws IOException {
    new BackupState(index, cipher, Optional.of(tier)).requestTakeOver(BackupPlan.at(access));
  }

  /** Returns true daily from the first manifest on, and after the clock was set back. */
  public static boolean isCheckDue(
      Index index, DataCipher cipher, String tier, ProviderAccess access, Instant now)
      throws IOException {
    var state = new BackupState(index, cipher, Optional.of(tier));
    var plan = BackupPlan.at(access);
    return state.written(plan).head().isPresent() && BackupCheck.isOutdated(plan, state, now);
  }

  /**
   * Writes a manifest if anything has changed. Returns true if more is waiting.
   *
   * @throws SecondWriterException if another writer has continued the archive
   */
  public boolean write(Instant now) throws IOException {
    return writer.write(plan, now);
  }

  /** Returns the newest manifest, after a round. */
  public Manifest head() {
    return writer.manifests().head().orElseThrow();
  }

  /** Returns the additional work for the round that follows the last one. */
  public RequestedWork requested() {
    return writer.requested();
  }

  /**
   * Writes a successor of the last manifest. It proves to a later reader that the index knew that
   * manifest.
   */
  public void acknowledge() throws IOException {
    writer.repeat(plan);
  }

  /** Leaves a notice if another writer has continued the archive, so that it stops pruning. */
  public void leaveIfBehind(Instant now) throws IOException {
    writer.leaveIfBehind(plan, now);
  }

  /**
   * Returns true if another writer has added a manifest since the last take-over. It may need any
   * pack.
   */
  public boolean hasOtherWriter() throws IOException {
    var chain =
        new OwnChain(new Archive(provider, state.cipher(), state.tier()), state, plan, store);
    var others = chain.after(state.written(plan).head(), 0);
    // A copy from before a rotation of the root key cannot authenticate the newer names.
    return state.sent(plan).rival().isPresent()
        || others.newest().isPresent()
        || others.hasForeignNames();
  }

  /**
   * Leaves a notice, and returns true, if a copy of this server has written since this store
   * stopped.
   *
   * @param newest the newest manifest of the archive at a time after that
   */
  public boolean leaveIfWrittenAfter(Instant newest, Instant now) throws IOException {
    return writer.leaveIfWrittenAfter(plan, newest, now);
  }

  /**
   * Returns true if this store has met a writer that is ahead, and writes nothing until a
   * take-over.
   */
  public boolean isExcluded() throws IOException {
    return state.sent(plan).role() == BackupState.Role.EXCLUDED;
  }

  /** Repeats the newest manifest, so that a second writer notices this store. */
  public void announce(Instant now) throws IOException {
    writer.announce(plan, now);
  }

  /** Returns true if this store has sent a manifest with this time, and may still write. */
  public boolean hasSent(Instant time) throws IOException {
    var sent = state.sent(plan);
    return sent.role() == BackupState.Role.WRITER
        && sent.manifests().stream().anyMatch(link -> link.time().equals(time));
  }

  /** Is asked at the end of a check, which may take hours. */
  public interface Permission {
    boolean mayPrune() throws IOException;
  }

  /** Returns true if the newest root key was saved at any gateway. */
  public static boolean isRootKeySaved(Index index, DataCipher cipher, BooleanSupplier isSavedHere)
      throws IOException {
    return new BackupState(index, cipher).isRootKeySaved(isSavedHere);
  }

  /**
   * Checks the archive.
   *
   * @param minimumAge younger packs are not compacted
   * @param extendedKeep applies instead of the usual retention if it is longer
   */
  public void check(
      boolean readsAll,
      Duration minimumAge,
      Duration extendedKeep,
      boolean isRootKeySaved,
      Permission permission,
      Transcript transcript,
      StoreTime time)
      throws IOException {
    var options = new BackupCheck.Options(minimumAge, extendedKeep, permission);
    new BackupCheck(provider, state, plan, () -> isRootKeySaved, transcript, time, options)
        .run(readsAll);
  }
}
