package ninebark.deploy.status;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import ninebark.metadata.AccessTier;
import ninebark.metadata.Ledger;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.units.Amounts;

/**
 * Divides the used space of the file systems into its parts. Pure.
 *
 * <p>Three sources measure independently: the file systems know what is used, the disks know their
 * shards and files, and the ledger knows which shards the index references. Each difference between
 * two of them is a part of its own. So a shard that has leaked shows as unreferenced, and never as
 * an object or as the file of another program.
 *
 * <p>The ledger has the exact space of all referenced data, but only the lengths of old versions,
 * uploads and deleted parts. Where compression makes lengths and space differ, the space is divided
 * in proportion to the lengths. Data that versions share counts for current objects.
 */
final class SpaceBreakdown {
  /**
   * The header of a shard's record usually has less, beside the checksums and padding of long
   * shards.
   */
  private static final int HEADER_BYTES = 1024;

  private static final int PAGE_BYTES = 4096;

  /** Checksums and the padding to a page take less than this part of a shard. */
  private static final int PADDING_DIVISOR = 100;

  /**
   * The sums of the index.
   *
   * @param isSplit true if each partition counts the blobs of the others as deleted
   * @param garbageBytes the length of the garbage queue
   * @param snapshotBytes the length of the index snapshots
   */
  record Contents(
      Ledger.Totals totals,
      boolean isSplit,
      Optional<Ledger.Leftovers> leftovers,
      long garbageBytes,
      long snapshotBytes,
      Set<String> remoteClasses,
      Set<String> compressedClasses) {}

  /** The shares of the referenced space, from 0 to 1. Current objects have the rest. */
  private record Shares(double snapshots, double oldVersions, double uploads, double deleted) {}

  private final ClusterMap map;
  private final Contents contents;
  private final List<MachineSpace.FileSystem> counted;
  private final long indexElsewhereBytes;
  private final Map<String, MachineSpace.Disk> disks = new HashMap<>();

  /** The sum over all groups, also over their disks that were not measured. */
  private long dataBytes;

  /** The sums over the measured disks. */
  private long expectedBytes;

  private long shardCount;
  private long deletedBlobBytes;

  SpaceBreakdown(ClusterMap map, Contents contents, List<MachineSpace.FileSystem> fileSystems) {
    this.map = map;
    this.contents = contents;
    counted = fileSystems.stream().filter(one -> !one.disks().isEmpty()).toList();
    indexElsewhereBytes =
        fileSystems.stream()
            .filter(one -> one.disks().isEmpty())
            .mapToLong(one -> one.files().indexBytes())
            .sum();
    counted.forEach(one -> one.disks().forEach(disk -> disks.put(disk.disk(), disk)));
    contents
        .totals
        .groups()
        .forEach(total -> map.group(total.group()).ifPresent(group -> add(total, group)));
  }

  private void add(Ledger.GroupTotal total, PlacementGroup group) {
    dataBytes += total.shardBytes() * total.dataShardCount();
    for (var disk : total.disksIn(group)) {
      if (disks.containsKey(disk.toString())) {
        expectedBytes += total.shardBytes();
        shardCount += total.stripeCount();
        deletedBlobBytes += total.deletedBytes() / total.dataShardCount();
      }
    }
  }

  /**
   * @param deletedNote says when the space of deleted data returns
   */
  SpaceView view(Optional<Instant> deletedUntil, String deletedNote) {
    long live = sumOfDisks(MachineSpace.Disk::liveBytes);
    // A disk that is being rebuilt lacks shards.
    long referenced = Math.min(live, expectedBytes);
    var shares = shares();
    long snapshots = Math.round(referenced * shares.snapshots);
    long deletedParts = Math.min(referenced - snapshots, Math.round(referenced * shares.deleted));
    // Any missing shard only takes redundancy away, so the objects keep their size.
    double rate = Math.min(1, (double) dataBytes / Math.max(1, referenced));
    long kept = referenced - snapshots - deletedParts;
    var data = new Remainder(Math.round(kept * rate));
    long parity = kept - data.bytes;
    long old = data.take(Math.round(referenced * rate * shares.oldVersions));
    long uploads = data.take(Math.round(referenced * rate * shares.uploads));

    var rest = new Remainder(live - referenced);
    long inPacks = contents.isSplit ? 0 : rest.take(deletedBlobBytes);
    long headers = rest.take(shardCount * HEADER_BYTES + referenced / PADDING_DIVISOR);
    long deleted = rest.take(mostUnlistedGarbage());
    inPacks += contents.isSplit ? rest.take(deletedBlobBytes) : 0;
    var unused = new Remainder(sumOfDisks(MachineSpace.Disk::usedBytes) - live);
    long erased = unused.take(sumOfDisks(MachineSpace.Disk::reclaimableBytes));
    long used = sum(MachineSpace.FileSystem::usedBytes);
    boolean lacksHoles = disks.values().stream().anyMatch(MachineSpace.Disk::lacksHoles);
    if (lacksHoles) {
      // The disks count all holes of release 0.4.0 on Btrfs as erased, although some are free.
      erased = Math.clamp(used - live - unused.bytes - ownFileBytes(), 0, erased);
    }

    var parts =
        List.of(
            new SpaceView.Part("objects", data.bytes, ""),
            new SpaceView.Part("old versions", old, "without data that current objects share"),
            new SpaceView.Part("unfinished uploads", uploads, ""),
            new SpaceView.Part("parity", parity, ""),
            new SpaceView.Part(
                "index",
                snapshots + sum(one -> one.files().indexBytes()),
                "with mirrors, snapshots and the smallest objects"),
            new SpaceView.Part("deleted", deleted + deletedParts, deletedNote),
            new SpaceView.Part(
                "deleted, in packs", inPacks, "returns when enough of a pack is deleted"),
            new SpaceView.Part(
                "erased",
                erased,
                lacksHoles
                    ? "returns by copying, at the latest when uploads need it"
                    : "about to return to the file system"),
            new SpaceView.Part(
                "unreferenced", rest.bytes, "being written, or left to the consistency check"),
            new SpaceView.Part(
                "overhead", headers + unused.bytes, "headers, checksums and partly used blocks"),
            new SpaceView.Part("audit log", sum(one -> one.files().auditBytes()), ""),
            new SpaceView.Part(
                "reserve",
                sum(one -> one.files().reserveBytes()),
                "lets the store delete on a full drive"));
    return viewWithRest(parts, deletedUntil);
  }

  private long ownFileBytes() {
    return sum(
        one -> one.files().indexBytes() + one.files().auditBytes() + one.files().reserveBytes());
  }

  /** Returns the view of these parts, and of the used space that none of them explains. */
  private SpaceView viewWithRest(List<SpaceView.Part> explained, Optional<Instant> deletedUntil) {
    long used = sum(MachineSpace.FileSystem::usedBytes);
    var parts = new ArrayList<>(explained);
    parts.add(
        new SpaceView.Part(
            "other",
            used - parts.stream().mapToLong(SpaceView.Part::bytes).sum(),
            "other programs, and the file systems themselves"));
    return new SpaceView(
        sum(MachineSpace.FileSystem::sizeBytes),
        used,
        sum(MachineSpace.FileSystem::availableBytes),
        sum(MachineSpace.FileSystem::keptFreeBytes),
        parts,
        deletedUntil,
        notes());
  }

  /** Bytes of which each part takes what it can explain. */
  private static final class Remainder {
    long bytes;

    Remainder(long bytes) {
      this.bytes = bytes;
    }

    long take(long most) {
      long taken = Math.max(0, Math.min(bytes, most));
      bytes -= taken;
      return taken;
    }
  }

  /**
   * A short stripe has one data shard, so its parity takes the most space. Shorter bodies begin in
   * the index.
   */
  private long mostUnlistedGarbage() {
    int parityCount = map.groups().stream().mapToInt(group -> group.scheme().m()).max().orElse(0);
    long bytes =
        contents
            .leftovers
            .map(Ledger.Leftovers::unlistedGarbageBytes)
            .orElse(contents.garbageBytes);
    return (bytes + bytes / ShortBody.MAX_BYTES * HEADER_BYTES) * (1 + parityCount);
  }

  private Shares shares() {
    var leftovers = contents.leftovers.orElse(Ledger.Leftovers.NONE);
    long all =
        contents.totals.classes().stream()
            .filter(total -> !isRemote(total))
            .mapToLong(Ledger.ClassTotal::stripedBytes)
            .sum();
    long snapshots = Math.min(dataBytes, contents.snapshotBytes);
    long versions = Math.max(0, all - snapshots);
    long old =
        leftovers.noncurrentBytes().entrySet().stream()
            .filter(entry -> !contents.remoteClasses.contains(entry.getKey()))
            .mapToLong(Map.Entry::getValue)
            .sum();
    long deleted = Math.max(0, contents.garbageBytes - leftovers.unlistedGarbageBytes());
    if (contents.leftovers.isEmpty() || (!contents.remoteClasses.isEmpty() && !hasCompression())) {
      // Not all of this garbage is in the ledger, but only as much as no version explains.
      deleted = Math.clamp(dataBytes - all - leftovers.uploadBytes(), 0, deleted);
    }
    long ofParts = leftovers.uploadBytes() + deleted;
    long space = dataBytes - snapshots;
    // Without compression, parts take their length. Versions may take less, because copies share
    // data.
    boolean isProportional = hasCompression() || ofParts > space - space / PADDING_DIVISOR;
    double partScale =
        isProportional ? Math.min(1, (double) space / Math.max(1, versions + ofParts)) : 1;
    double versionScale = Math.min(1, (space - ofParts * partScale) / Math.max(1, versions));
    // A restored object shares its data with an old version, whose deletion would free nothing.
    double oldSpace =
        hasCompression()
            ? old * versionScale
            : Math.clamp(versions * versionScale - (versions - old), 0, (double) old);
    double explained = snapshots + ofParts * partScale;
    // Without any version, a small remainder is the padding of the other data.
    boolean isPadding =
        versions == 0
            && dataBytes - explained <= shardCount * PAGE_BYTES + explained / PADDING_DIVISOR;
    double whole = Math.max(1, isPadding ? explained : dataBytes);
    return new Shares(
        snapshots / whole,
        oldSpace / whole,
        leftovers.uploadBytes() * partScale / whole,
        deleted * partScale / whole);
  }

  private boolean isRemote(Ledger.ClassTotal total) {
    return contents.remoteClasses.contains(classOf(total));
  }

  private static String classOf(Ledger.ClassTotal total) {
    return total.tier() == AccessTier.FREQUENT_ACCESS
        ? total.storageClass()
        : total.tier().equivalentClass();
  }

  private boolean hasCompression() {
    return contents.totals.classes().stream()
        .anyMatch(total ->
            total.stripedBytes() > 0
                && contents.compressedClasses.contains(classOf(total))
                && !isRemote(total));
  }

  private List<String> notes() {
    var notes = new ArrayList<String>();
    long missingCount =
        map.disks().stream().filter(place -> !disks.containsKey(place.disk().toString())).count();
    if (missingCount > 0) {
      notes.add(
          "This leaves out %s that could not be measured, whose shards are subtracted from the parity."
              .formatted(Amounts.count(missingCount, "disk")));
    }
    if (indexElsewhereBytes > 0) {
      notes.add(
          "The index of the objects takes another %s on the drive with the data folder."
              .formatted(Amounts.bytes(indexElsewhereBytes)));
    }
    if (contents.leftovers.isEmpty()) {
      notes.add(
          "Objects include old versions and unfinished uploads until those are counted, after 'ninebark upgrade finish'.");
    }
    var withoutHoles =
        map.disks().stream()
            .filter(place ->
                Optional.ofNullable(disks.get(place.disk().toString()))
                    .filter(MachineSpace.Disk::lacksHoles)
                    .isPresent())
            .map(place ->
                place.drive().mountPoint()
                    + (map.domains().isSingleServer() ? "" : " of " + place.node()))
            .distinct()
            .toList();
    if (!withoutHoles.isEmpty()) {
      notes.add(
          "The file system at %s%s cannot punch holes that free space, so erased data returns only by copying."
              .formatted(
                  withoutHoles.getFirst(),
                  withoutHoles.size() > 1 ? " and " + (withoutHoles.size() - 1) + " more" : ""));
    }
    return notes;
  }

  private long sum(ToLongFunction<MachineSpace.FileSystem> bytes) {
    return counted.stream().mapToLong(bytes).sum();
  }

  private long sumOfDisks(ToLongFunction<MachineSpace.Disk> bytes) {
    return disks.values().stream().mapToLong(bytes).sum();
  }
}
