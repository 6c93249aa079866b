package ninebark.scrubber;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import ninebark.erasure.ShardSet;
import ninebark.metadata.CurrentClusterMap;
import ninebark.scrubber.check.ConsistencyChecker;
import ninebark.scrubber.check.RedundancyVerifier;
import ninebark.scrubber.journal.Journal;
import ninebark.scrubber.journal.JournalRecord;
import ninebark.scrubber.repair.MissingShardReports;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.repair.Repairer;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.scrubber.scrub.ScrubControl;
import ninebark.scrubber.scrub.ScrubScheduler;
import ninebark.scrubber.scrub.ScrubbedStore;
import ninebark.scrubber.statistics.StatisticsCollector;
import ninebark.scrubber.throttle.ClientLoad;
import ninebark.storagenode.DamageListener;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.file.DiskFiles;

/**
 * Opens and closes scrubbing, the consistency check, repair, and the journal that keeps their
 * state.
 *
 * <p>Threads: the public methods are safe for any.
 */
public record Scrubber(
    Journal journal,
    Repairer repair,
    ScrubScheduler scrub,
    ConsistencyChecker check,
    RedundancyVerifier verifier,
    MissingShardReports missingShards,
    StatisticsCollector statistics,
    ClientLoad load)
    implements Worker.Owner, DamageListener, AutoCloseable {
  /**
   * Loads the state that the journal kept; nothing runs before {@link #start}.
   *
   * @param files the folder of the journal
   * @param clientBytes returns how many bytes clients have transferred; background work yields
   *     while it grows
   * @param isBackgroundLeader true while this process scrubs and checks consistency; every process
   *     repairs what is reported to it
   */
  public static Scrubber open(
      DiskFiles files,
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
    var journalContent = new JournalContent();
    var opened = Journal.open(files, map.get().cluster(), journalContent);
    Function<DiskId, Optional<ShardDisk>> reachable = store.disks()::disk;

    var referenceState = new StripeReferenceLookup(store.index());
    Repairer.JournalWriter journal = opened.journal()::append;
    var repair =
        new Repairer(
            map,
            reachable,
            store.tasks(),
            referenceState,
            load::isBusy,
            repairConfig,
            clock,
            journal,
            opened.memory().losses().values(),
            meters);
    var control = new ScrubControl(clock, isBackgroundLeader, opened.memory().pausedUntil());
    var scrub =
        new ScrubScheduler(scrubConfig, store, load, control, clock, opened, repair, meters);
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
            journal,
            opened.memory(),
            meters);
    var statistics =
        new StatisticsCollector(
            map,
            store.disks()::status,
            check::storedShardCount,
            repairConfig.grace(),
            clock,
            journal,
            opened.memory(),
            () -> readings(scrub, repair));
    countIncompleteGroups(map, meters);
    journalContent.parts =
        List.of(() -> lossRecords(repair), scrub::records, check::records, statistics::records);
    var verifier =
        new RedundancyVerifier(map, reachable, referenceState, repair, isBackgroundLeader, clock);
    var missing = new MissingShardReports(map, repair::losses, referenceState);
    return new Scrubber(
        opened.journal(), repair, scrub, check, verifier, missing, statistics, load);
  }

  private static List<JournalRecord.Lost> lossRecords(Repairer repair) {
    return repair.losses().stream().map(JournalRecord.Lost::new).toList();
  }

  private static StatisticsCollector.Readings readings(ScrubScheduler scrub, Repairer repair) {
    return new StatisticsCollector.Readings(
        scrub.damageCount(), repair.totals(), repair.rebuilds());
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

  /** Collects everything that a rewritten journal must keep. */
  private static final class JournalContent implements Supplier<Collection<JournalRecord>> {
    volatile List<Supplier<Collection<? extends JournalRecord>>> parts = List.of();

    @Override
    public Collection<JournalRecord> get() {
      List<JournalRecord> records = new ArrayList<>();
      parts.forEach(part -> records.addAll(part.get()));
      return records;
    }
  }

  public void start() {
    repair.start();
    scrub.begin();
    check.start();
    verifier.start();
    missingShards.start();
    statistics.begin();
  }

  @Override
  public void found(Extent extent, int shard, DiskId disk, Finding finding) {
    repair.report(new ShardKey(extent.group(), extent.stripe(), shard));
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
  public void close() throws IOException {
    statistics.close();
    missingShards.close();
    verifier.close();
    check.close();
    scrub.close();
    repair.close();
    journal.close();
  }
}
