package ninebark.deploy.durability;

import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.status.MemberStatus;
import ninebark.deploy.status.ShareReport;
import ninebark.erasure.Scheme;
import ninebark.erasure.durability.FirstYear;
import ninebark.scrubber.Scrubber;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Disks;
import ninebark.storagenode.StripeKind;

/** The parts of a running store from whose state its durability is calculated. Threads: safe. */
public record DurabilitySources(
    Scrubber scrubber,
    Supplier<ClusterMap> map,
    Disks disks,
    Delays delays,
    Layout layout,
    InstantSource clock) {
  /**
   * The times during which a fault or a weaker code puts data at risk.
   *
   * @param grace the time from the failure of a drive until it counts as failed
   * @param scrub the time within which all data is read; if scrubbing is late, the actual time
   *     counts
   * @param snapshotInterval the time between snapshots of the index
   * @param timeInUploadCode returns the time from an upload until its data is re-encoded
   */
  public record Delays(
      Duration grace,
      ScrubConfig scrub,
      Duration snapshotInterval,
      Supplier<Duration> timeInUploadCode) {}

  /**
   * The facts about machines and copies that the cluster map lacks.
   *
   * @param hasAzs false if all disks are in one machine
   * @param indexCopies returns the number of disks that hold the index
   * @param keyHolders returns the machines on whose shares the root key depends
   */
  public record Layout(
      boolean hasAzs,
      IntSupplier indexCopies,
      Supplier<List<ShareReport>> keyHolders,
      Supplier<Optional<MemberStatus>> member) {}

  /** Returns the state of the store, in which these earlier schemes still hold data. */
  LiveClaims.Snapshot snapshot(Set<Scheme> earlierSchemes) {
    return new LiveClaims.Snapshot(
        map.get(),
        scrubber.statistics().failureStatistics(),
        Rebuilds.of(map.get(), disks::status, scrubber.statistics().rebuilds())
            .withShards(scrubber.check().storedShardCount())
            .withCountedShare(scrubber.repair().config().countedShare())
            .withCores(
                Runtime.getRuntime().availableProcessors(),
                map.get().groups().stream().mapToInt(group -> group.scheme().k()).max().orElse(1)),
        delays.grace,
        actualScrubInterval(),
        scrubber.repair().status().openByRemainingRedundancy(),
        disk -> disks.disk(disk).filter(map.get()::isIntact).isEmpty(),
        layout.indexCopies.getAsInt(),
        delays.snapshotInterval,
        layout.hasAzs,
        reencoding(earlierSchemes),
        layout.keyHolders.get());
  }

  private Duration actualScrubInterval() {
    return scrubber.scrub().status().disks().stream()
        .flatMap(disk ->
            Stream.of(
                delays.scrub.interval(disks.deviceClass(disk.disk())),
                Duration.between(disk.oldestUnverified(), clock.instant())))
        .max(Duration::compareTo)
        .orElse(delays.scrub.longestInterval());
  }

  private LiveClaims.Reencoding reencoding(Set<Scheme> earlierSchemes) {
    var ofMember =
        layout.member.get().stream()
            .flatMap(MemberStatus::earlierKindsWithData)
            .map(StripeKind::scheme);
    return new LiveClaims.Reencoding(
        // The short days of tests and teaching must not flatter the nines.
        Collections.max(List.of(FirstYear.FIRST_DAY, delays.timeInUploadCode.get())),
        Stream.concat(earlierSchemes.stream(), ofMember)
            .filter(scheme -> !map.get().groups(StripeKind.of(scheme)).isEmpty())
            .collect(Collectors.toSet()));
  }
}
