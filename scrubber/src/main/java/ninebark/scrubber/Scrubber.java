package ninebark.scrubber;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import ninebark.erasure.ShardSet;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Reports;
import ninebark.scrubber.check.ConsistencyChecker;
import ninebark.scrubber.check.RedundancyVerifier;
import ninebark.scrubber.repair.MissingShardReports;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.repair.Repairer;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.scrubber.scrub.ScrubControl;
import ninebark.scrubber.scrub.ScrubScheduler;
import ninebark.scrubber.scrub.ScrubbedStore;
import ninebark.scrubber.scrub.SharedScrubState;
import ninebark.scrubber.state.LegacyJournal;
import ninebark.scrubber.state.PendingDamage;
import ninebark.scrubber.statistics.StatisticsCollector;
import ninebark.scrubber.throttle.ClientLoad;
import ninebark.storagenode.DamageListener;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and closes scrubbing, the consistency check and repair, which keep their state in the
 * index.
 *
 * <p>Threads: the public methods are safe for any.
 */
public record Scrubber(
    Repairer repair,
    ScrubScheduler scrub,
    ConsistencyChecker check,
    RedundancyVerifier verifier,
    MissingShardReports missingShards,
    StatisticsCollector statistics,
    ClientLoad load)
    implements Worker.Owner, DamageListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

  /** Longest time for which a stop waits for the index, which may have lost its majority. */
  private static final Duration SAVE_TIMEOUT = Duration.ofSeconds(5);

  /**
   * Loads the state from the index; nothing runs before {@link #start}.
   *
   * @param legacyJournal the folder in which release 0.3.0 may have left its journal
   * @param clientBytes returns how many bytes clients have transferred; background work yields
   *     while it grows
   * @param isBackgroundLeader true while this process scrubs and checks consistency; every process
   *     repairs what is reported to it
   */
  public static Scrubber open(
      Optional<Path> legacyJournal,
      ScrubbedStore store,
      RepairConfig repairConfig,
      ScrubConfig scrubConfig,
      LongSupplier clientBytes,
      BooleanSupplier isBackgroundLeader,
      InstantSource clock,
      MeterRegistry meters)
      throws IOException {
    var map = store.map();
    var load = new ClientLoad(ScrubConfig.BUSY_BYTES_PER_SECOND, clientBytes, System::nanoTime);
    Function<DiskId, Optional<ShardDisk>> reachable = store.disks()::disk;

    var references = new StripeReferenceLookup(store.index());
    var repair =
        new Repairer(
            map, reachable, store.tasks(), references, load::isBusy, repairConfig, clock, meters);
    var damage = new PendingDamage(store.index(), repair::damage);
    var missing = new MissingShardReports(map, repair::losses, damage, references);
    legacyJournal.ifPresent(folder -> importJournal(folder, store, repair, missing));
    var control = new ScrubControl(clock, isBackgroundLeader, map.activity());
    var scrub = new ScrubScheduler(scrubConfig, store, load, control, clock, repair, meters);
    var check =
        new ConsistencyChecker(
            scrubConfig,
            ConsistencyChecker.PAGE_COUNT,
            map,
            reachable,
            store.index(),
            repair,
            control,
            load::isBusy,
            clock,
            meters);
    var statistics =
        new StatisticsCollector(
            map,
            store.disks()::status,
            store.index(),
            isBackgroundLeader,
            repairConfig.grace(),
            clock,
            () -> readings(scrub, repair, check));
    countIncompleteGroups(map, meters);
    var verifier =
        new RedundancyVerifier(
            map, reachable, references, repair, damage, isBackgroundLeader, clock);
    return new Scrubber(repair, scrub, check, verifier, missing, statistics, load);
  }

  /** Moves the content of a {@link LegacyJournal} into the index. Each step may be repeated. */
  private static void importJournal(
      Path folder, ScrubbedStore store, Repairer repair, MissingShardReports missing) {
    var file = folder.resolve("journal");
    if (!Files.exists(file)) {
      return;
    }
    try {
      var journal = new LegacyJournal(Files.readAllBytes(file), store.map().get().cluster());
      // The journal does not say which of these shards are only missing.
      journal.losses().forEach(repair::reportDamage);
      missing.renew();
      new SharedScrubState(store.index()).importProgress(journal.scrubs());
      Reports.update(store.index(), journal::mergeHistory);
      Folders.delete(folder);
    } catch (IOException failure) {
      LOG.warn("{} was not moved into the index; the next start tries again", file, failure);
    }
  }

  private static StatisticsCollector.Readings readings(
      ScrubScheduler scrub, Repairer repair, ConsistencyChecker check) {
    return new StatisticsCollector.Readings(
        scrub.damageCount(), repair.totals(), repair.rebuilds(), check.status().finished());
  }

  private static void countIncompleteGroups(CurrentClusterMap map, MeterRegistry meters) {
    Gauge.builder(
            "ninebark.repair.incomplete.groups",
            map,
            live ->
                live.get().groups().stream().filter(group -> !group.missing().isEmpty()).count())
        .description("Placement groups that may lack shards, until their repair is verified")
        .register(meters);
  }

  public void start(Activity activity) {
    repair.start(activity);
    scrub.begin();
    check.start();
    verifier.start();
    missingShards.start();
    statistics.begin();
  }

  @Override
  public void found(Extent extent, int shard, DiskId disk, Finding finding) {
    repair.report(new ShardKey(extent.group(), extent.stripe(), shard), finding);
  }

  @Override
  public void degraded(Extent extent, PlacementGroup group, ShardSet missing) throws IOException {
    missingShards.report(group.id(), missing);
    DamageListener.super.degraded(extent, group, missing);
  }

  /** Returns true if clients were busy a moment ago; other background work yields to them too. */
  public boolean clientsAreBusy() {
    return load.isBusy();
  }

  @Override
  public List<Worker> workers() {
    return Worker.Owner.all(repair, scrub, check, verifier, missingShards, statistics);
  }

  @Override
  public void close() {
    statistics.close();
    missingShards.close();
    verifier.close();
    check.close();
    scrub.close();
    repair.close();
    var saving = Thread.ofVirtual().name("scrub-save").start(this::save);
    try {
      if (!saving.join(SAVE_TIMEOUT)) {
        LOG.warn("the index does not respond, so the latest progress of scrubbing is not saved");
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void save() {
    try {
      // The damage comes first, because the scrub does not return to the shards that it has passed.
      if (!repair.damage().isEmpty()) {
        missingShards.renew();
      }
      scrub.saveProgress();
      check.saveProgress();
      statistics.save();
    } catch (IOException failure) {
      LOG.warn("the latest progress of scrubbing was not saved: {}", Failures.describe(failure));
    }
  }
}
