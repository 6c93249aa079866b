package ninebark.gateway.remote.tier;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import ninebark.gateway.remote.archive.Archive;
import ninebark.gateway.remote.archive.Manifest;
import ninebark.gateway.remote.archive.ManifestWriter;
import ninebark.gateway.remote.backup.PartialBackup;
import ninebark.gateway.remote.backup.Transcript;
import ninebark.gateway.remote.provider.Provider;
import ninebark.gateway.remote.provider.S3Provider;
import ninebark.metadata.BucketId;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.storagenode.units.Amounts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The work on one tier's folder at its provider. Threads: one. */
final class TierFolder implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TierFolder.class);

  private final Tiers tiers;
  private final TierWorker.Setup setup;
  private final Provider provider;
  private final PartialBackup backup;

  /** As it was when this object was made. */
  final Tier tier;

  /** The runs whose versions are offloaded. */
  private List<Manifest.Run> offloaded = List.of();

  /**
   * The finished re-encodings at that time. They give shared data its own copy, which no change
   * feed reports.
   */
  private List<Reencoding> reencodings = List.of();

  private boolean isCompared;

  TierFolder(Tiers tiers, Tier tier, TierWorker.Setup setup) throws IOException {
    this.tiers = tiers;
    this.tier = tier;
    this.setup = setup;
    provider = new S3Provider(tier.access(), S3Provider.TIMEOUT, tier.settings().providerClass());
    var source =
        setup
            .source()
            .ofTier(
                tier.name(),
                info ->
                    info.encodingClass().equals(tier.name())
                        && tier.takes(info.lock(), tiers.clock.instant()));
    backup = new PartialBackup(source, tiers.cipher, tier.access(), provider, setup.keep());
  }

  private Archive archive() {
    return new Archive(provider, tiers.cipher);
  }

  /** Returns the time of the newest manifest. */
  static Instant newestTime(Archive archive) throws IOException {
    var moments = archive.moments();
    return moments.isEmpty() ? Instant.EPOCH : moments.getLast();
  }

  /**
   * Returns false if the index is older than the folder, as after a recovery. A crash leaves only
   * one manifest that the index does not know.
   */
  private boolean isConfirmed() throws IOException {
    var archive = archive();
    var newest = archive.newest(archive.moments(), _ -> {});
    var head = TierStatus.progress(tiers, tier).head().orElse(Instant.EPOCH);
    return tier.confirmed().isPresent()
        && newest
            .flatMap(Manifest::previous)
            .filter(time -> time.isAfter(head) && time.isAfter(tier.confirmed().get()))
            .isEmpty();
  }

  private boolean isUnchanged() throws IOException {
    return tiers.require(tier.name()).changed().equals(tier.changed())
        && setup.isBackgroundLeader().getAsBoolean();
  }

  /** Uploads changes, then frees their shards. Returns true if more is waiting. */
  boolean upload(Semaphore memory) throws IOException, InterruptedException {
    FolderClaim.requireNewest(provider, tier);
    if (!isCompared) {
      var confirmed =
          isConfirmed() ? Optional.of(newestTime(archive())) : Optional.<Instant>empty();
      if (!isUnchanged()) {
        return false;
      }
      tiers.save(tier.withConfirmed(confirmed));
      if (confirmed.isEmpty()) {
        LOG.warn(
            "tier {}: is newer than the index, and is paused; see 'ninebark tier list'",
            tier.name());
        return false;
      }
      isCompared = true;
    }
    memory.acquire();
    try {
      var writer = backup.write(tiers.clock.instant());
      offload(writer);
      return writer.hasMore();
    } finally {
      memory.release();
    }
  }

  private void offload(ManifestWriter writer) throws IOException {
    var offload =
        new Offload(
            tier.name(),
            tiers.index,
            archive(),
            new Offload.Host() {
              @Override
              public void throttle(long bytes) throws IOException {
                setup.throttle().await(bytes);
              }

              @Override
              public boolean mayMove() throws IOException {
                return isUnchanged();
              }

              @Override
              public void onOutdated(BucketId bucket, ObjectKey key) {
                writer.touch(bucket, key);
              }
            });
    var finished =
        tiers.index.query(new Query.ListReencodings()).stream()
            .filter(run -> run.stage() == Reencoding.Stage.FINISHED)
            .toList();
    if (!reencodings.containsAll(finished)) {
      offloaded = List.of();
      reencodings = finished;
    }
    var runs = writer.head().orElseThrow().runs();
    // No extent can move until a split of the index is trimmed.
    if (tiers.index.query(new Query.CountUntrimmedPartitions()) == 0
        && offload.run(runs.stream().dropWhile(offloaded::contains).toList())) {
      offloaded = List.copyOf(runs);
    }
    writer.retireAlso(offload.damaged());
    if (!offload.damaged().isEmpty()) {
      throw new IOException(
          "the provider returns other bytes than it got for "
              + Amounts.count(offload.damaged().size(), "pack")
              + "; that data stays where it was");
    }
  }

  void check(boolean readsAll, Transcript transcript) throws IOException {
    FolderClaim.requireNewest(provider, tier);
    var minimumAge = Duration.ofSeconds(tier.settings().minimumAgeSeconds().orElse(0L));
    backup.check(
        readsAll,
        tier.isWritable() && isConfirmed() ? Optional.of(minimumAge) : Optional.empty(),
        transcript,
        tiers.clock.instant());
  }

  /**
   * Empties the folder, unless it may have data that this store does not know. Returns false while
   * the store needs a pack.
   */
  boolean empty() throws IOException {
    // Data may have left during the command. Re-encoding brings it back.
    if (TierUsage.count(tiers.index, List.of(tier.name())).get(tier.name()).remoteBytes() > 0) {
      return false;
    }
    if (tier.confirmed().isEmpty()) {
      return true;
    }
    var archive = archive();
    var packs = archive.packs();
    if (!PartialBackup.referenced(tiers.index, packs.keySet()).isEmpty()) {
      return false;
    }
    if (FolderClaim.newestEpoch(provider) > tier.epoch() || !isConfirmed()) {
      LOG.warn(
          "tier {}: {} is kept, because it may have data that this store lacks",
          tier.name(),
          tier.access());
      return true;
    }
    for (var some :
        List.of(
            archive.manifests().values(),
            packs.values(),
            provider.list(FolderClaim.PREFIX).reversed())) {
      for (var object : some) {
        if (!isUnchanged()) {
          return false;
        }
        if (!provider.delete(object)) {
          throw new IOException(
              "%s: may not be deleted. To leave it: ninebark tier remove %s --keep-folder"
                  .formatted(object.name(), tier.name()));
        }
      }
    }
    return true;
  }

  @Override
  public void close() {
    provider.close();
  }
}
