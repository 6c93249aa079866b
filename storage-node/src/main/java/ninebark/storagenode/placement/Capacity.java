package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.placement.SpreadGoal.Level;

/**
 * Calculates how much data drives of any sizes can hold with a code and its {@link SpreadGoal}.
 * Pure.
 *
 * <p>Let the shards at one position of all stripes have T bytes together. A disk holds at most one
 * shard of a stripe, and so at most T bytes, however large it is. A machine, rack or AZ that may
 * hold s shards of a stripe holds at most s times T bytes. The capacity is k times the largest T
 * for which these limits leave room for all n positions. For example, drives of 2, 4, 4, 8, 12 and
 * 20 TB have T = 9 TB with RS(2,2): they hold 18 TB of data, and 14 TB of the two largest drives
 * stay unused.
 */
public final class Capacity {
  /** Sizes count as equal if the smallest has this share of the largest. */
  public static final double EQUAL_SHARE = 0.9;

  /** Weights may be small numbers, so the largest is scaled to this. */
  private static final double SCALED_WEIGHT = 1L << 40;

  /** An AZ, with the sizes of the disks of each machine in each of its racks. */
  private record Az(String name, List<List<long[]>> racks) {
    LongStream diskSizes() {
      return racks.stream().flatMap(List::stream).flatMapToLong(Arrays::stream);
    }
  }

  private final List<Az> azs = new ArrayList<>();
  private final boolean hasSeparateDrives;

  /**
   * @param maxDiskBytes the configured limit of each disk
   */
  public static Capacity of(FailureDomains tree, ToLongFunction<DiskLocation> maxDiskBytes) {
    return new Capacity(
        tree,
        folder -> {
          var drive = tree.drive(folder.disk());
          return Math.min(
              drive.capacityBytes() / drive.folders().size(), maxDiskBytes.applyAsLong(folder));
        });
  }

  /** Returns a capacity in units of the weights, by which the positions are shared out. */
  static Capacity ofWeights(FailureDomains tree) {
    double largest =
        (double) tree.folders().stream().mapToLong(DiskLocation::weight).max().orElse(1);
    return new Capacity(
        tree, folder -> (long) Math.ceil(SCALED_WEIGHT / largest * (double) folder.weight()));
  }

  private Capacity(FailureDomains tree, ToLongFunction<DiskLocation> bytes) {
    hasSeparateDrives = tree.hasSeparateDrives();
    var disks = tree.folders().stream().map(tree::forPlacement).toList();
    for (var inAz : grouped(disks, Level.AZ)) {
      var racks = new ArrayList<List<long[]>>();
      for (var inRack : grouped(inAz, Level.RACK)) {
        racks.add(
            grouped(inRack, Level.MACHINE).stream()
                .map(own -> own.stream().mapToLong(bytes).toArray())
                .toList());
      }
      azs.add(new Az(inAz.getFirst().az(), racks));
    }
  }

  private static Collection<List<DiskLocation>> grouped(List<DiskLocation> disks, Level level) {
    return disks.stream()
        .collect(Collectors.groupingBy(level.domain, TreeMap::new, Collectors.toList()))
        .values();
  }

  private LongStream diskSizes() {
    return azs.stream().flatMapToLong(Az::diskSizes);
  }

  public long rawBytes() {
    return diskSizes().sum();
  }

  /** Returns true if the size of every drive is known. */
  public boolean isKnown() {
    return diskSizes().min().orElse(0) > 0;
  }

  /** Returns true if the disks are separate drives, and they or their AZs differ in size. */
  public boolean isUnequal() {
    return hasSeparateDrives
        && isKnown()
        && (differ(diskSizes()) || differ(azs.stream().mapToLong(az -> az.diskSizes().sum())));
  }

  private static boolean differ(LongStream sizes) {
    var range = sizes.summaryStatistics();
    return (double) range.getMin() < EQUAL_SHARE * (double) range.getMax();
  }

  /** Returns the bytes of objects that fit into the empty drives. */
  public long usableBytes(SpreadGoal goal) {
    int n = goal.scheme().n();
    return largest(rawBytes() / n, 0, bytes -> new Room(bytes).fits(goal)) * goal.scheme().k();
  }

  /**
   * Returns the largest T that meets a condition, which smaller ones meet too; 0 if none does.
   *
   * @param tolerance the share by which the result may be too small
   */
  static long largest(long most, double tolerance, LongPredicate isMet) {
    long low = isMet.test(most) ? most : 0;
    long high = most;
    while ((double) (high - low) > tolerance * (double) high) {
      long middle = high - (high - low) / 2;
      if (isMet.test(middle)) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  /** Returns the levels that have more domains than the level above them, and the AZs. */
  List<Level> distinctLevels() {
    var levels = new ArrayList<>(List.of(Level.AZ));
    var racks = azs.stream().flatMap(az -> az.racks.stream()).toList();
    int machineCount = racks.stream().mapToInt(List::size).sum();
    if (racks.size() > azs.size() && racks.size() < machineCount) {
      levels.add(Level.RACK);
    }
    if (machineCount > azs.size()) {
      levels.add(Level.MACHINE);
    }
    return levels;
  }

  /** The room that the disks offer to stripes whose shards at one position have T bytes. */
  final class Room {
    private final long positionBytes;

    /** The bytes that each machine can take, by AZ and rack. */
    private final long[][][] machines = new long[azs.size()][][];

    Room(long positionBytes) {
      this.positionBytes = positionBytes;
      Arrays.setAll(
          machines,
          az ->
              azs.get(az).racks.stream()
                  .map(rack -> rack.stream().mapToLong(disks -> sum(disks, 1)).toArray())
                  .toArray(long[][]::new));
    }

    boolean fits(SpreadGoal goal) {
      var rooms = new long[machines.length];
      Arrays.setAll(rooms, az -> ofAz(az, goal));
      var limit = goal.limit(Level.AZ);
      long extraBytes = limit.extra(Level.AZ.pool("")) * positionBytes;
      return Math.min(sum(rooms, limit.most()), sum(rooms, limit.each()) + extraBytes)
          >= goal.scheme().n() * positionBytes;
    }

    /** Returns the pool in which one more extra shard adds the most room; empty if it adds none. */
    Optional<String> neediestPool(SpreadGoal goal, Level level) {
      if (level == Level.AZ) {
        return Optional.of(level.pool(""));
      }
      long mostBytes = goal.limit(Level.AZ).most() * positionBytes;
      Optional<String> best = Optional.empty();
      long bestGain = 0;
      for (int az = 0; az < machines.length; az++) {
        var name = azs.get(az).name;
        var wider = goal.with(level, goal.limit(level).withExtra(name));
        long gain = Math.min(mostBytes, ofAz(az, wider)) - Math.min(mostBytes, ofAz(az, goal));
        if (gain > bestGain) {
          bestGain = gain;
          best = Optional.of(name);
        }
      }
      return best;
    }

    /**
     * A limit restricts the room in two ways: no domain exceeds its most, and all together exceed
     * their usual shards only by the extra shards. So each combination for racks and machines
     * counts.
     */
    private long ofAz(int az, SpreadGoal goal) {
      var rack = goal.limit(Level.RACK);
      var machine = goal.limit(Level.MACHINE);
      long rackExtra = rack.extra(azs.get(az).name) * positionBytes;
      long machineExtra = machine.extra(azs.get(az).name) * positionBytes;
      return Math.min(
          Math.min(
              ofAz(az, rack.most(), machine.most()),
              ofAz(az, rack.most(), machine.each()) + machineExtra),
          Math.min(
              ofAz(az, rack.each(), machine.most()) + rackExtra,
              ofAz(az, rack.each(), machine.each()) + rackExtra + machineExtra));
    }

    private long ofAz(int az, int perRack, int perMachine) {
      long bytes = 0;
      for (var rack : machines[az]) {
        bytes += Math.min(sum(rack, perMachine), perRack * positionBytes);
      }
      return bytes;
    }

    /** Adds up the room of domains that may each have so many shards of a stripe. */
    private long sum(long[] rooms, int shards) {
      long bytes = 0;
      for (long room : rooms) {
        bytes += Math.min(room, shards * positionBytes);
      }
      return bytes;
    }
  }
}
