package ninebark.deploy.durability;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * A plain simulation of physical drives, machines, AZs and single sectors, which counts what is
 * lost. It is the second opinion on the durability models, so it uses none of their code and none
 * of their formulas.
 *
 * <p>Failed hardware is replaced at once, and its shards are missing until they are rebuilt. Lost
 * data is written again, so the store keeps its size. All losses that follow from one failure are
 * one event. Times are in years and rates per year. The rates must be high enough to observe
 * losses.
 */
public final class HardwareSimulation {
  /** A physical drive. Equal records are the same drive. */
  public record Drive(String name, String machine, String az, double failureRate) {}

  /**
   * A placement group, or anything else that is stored redundantly, such as the index.
   *
   * @param drives the drive of each shard, at most 64; a drive may occur several times
   * @param survives whether a stripe can be decoded without the shards whose bits are set
   * @param objects for each stripe, the number of the object to which it belongs
   */
  public record Group(List<Drive> drives, LongPredicate survives, List<Integer> objects) {
    public Group {
      if (drives.size() > Long.SIZE || objects.isEmpty()) {
        throw new IllegalArgumentException("a group needs at most 64 shards and at least a stripe");
      }
    }
  }

  /** The rebuild of a failed drive, which takes an exponentially distributed time. */
  public record Rebuild(double meanTime, boolean oneAtATime) {}

  /**
   * Faults of single sectors, each of which makes one shard of one stripe useless.
   *
   * @param corruptionRate per shard
   * @param readErrorChance per shard that a repair reads
   */
  public record Sectors(double corruptionRate, double scrubTime, double readErrorChance) {
    public static final Sectors PERFECT = new Sectors(0, 0, 0);
  }

  /**
   * The destruction of several drives at once.
   *
   * @param domain what is destroyed as a whole, such as {@code Drive::machine}
   * @param count how many random domains each disaster destroys
   * @param rate for the whole store
   */
  public record Disaster(
      Function<Drive, String> domain, int count, double rate, double repairTime) {}

  /** The observed losses per year: of a given stripe, of a given object, and of any data. */
  public record Losses(double perStripe, double perObject, double events, double objectsPerEvent) {}

  private record Step(double time, Runnable action) {}

  /** A failure, with the objects that were lost before its repair. */
  private record Failure(double time, boolean isDisaster, BitSet lostObjects) {
    /** A loss belongs to the newest disaster under repair, or else to the newest failed drive. */
    static final Comparator<Failure> BLAME =
        Comparator.comparing(Failure::isDisaster).thenComparingDouble(Failure::time);
  }

  private final PriorityQueue<Step> steps =
      new PriorityQueue<>((one, other) -> Double.compare(one.time, other.time));
  private final Map<Drive, List<GroupState>> groupsByDrive = new LinkedHashMap<>();
  private final List<Group> groups;
  private final Rebuild rebuild;
  private final Sectors sectors;
  private final SplittableRandom random;
  private double now;
  private long lostStripes;
  private long lostObjects;
  private long events;
  private int groupLosses;

  public HardwareSimulation(
      List<Group> groups, Rebuild rebuild, Sectors sectors, List<Disaster> disasters, long seed) {
    this.groups = groups;
    this.rebuild = rebuild;
    this.sectors = sectors;
    this.random = new SplittableRandom(seed);
    for (var group : groups) {
      var state = new GroupState(group);
      group.drives.stream()
          .distinct()
          .forEach(
              drive -> groupsByDrive.computeIfAbsent(drive, _ -> new ArrayList<>()).add(state));
      repeat(
          sectors.corruptionRate * group.drives.size() * group.objects.size(),
          state::corruptSector);
    }
    groupsByDrive.forEach((drive, struck) ->
        repeat(
            drive.failureRate,
            () ->
                destroy(
                    List.of(drive), struck, false, rebuild.meanTime * random.nextExponential())));
    disasters.forEach(this::schedule);
  }

  /**
   * Runs until so many failures have destroyed a whole group. These are the rarest and largest
   * losses, so the relative standard error of the results is about {@code 1 / sqrt(count)}.
   */
  public Losses runUntilGroupLosses(int count) {
    while (groupLosses < count) {
      var step = steps.remove();
      now = step.time;
      step.action.run();
    }
    var stripes = groups.stream().flatMap(group -> group.objects.stream()).toList();
    long objectCount = stripes.stream().distinct().count();
    return new Losses(
        lostStripes / now / stripes.size(),
        lostObjects / now / objectCount,
        events / now,
        (double) lostObjects / events);
  }

  private void after(double time, Runnable action) {
    steps.add(new Step(now + time, action));
  }

  private void repeat(double rate, Runnable action) {
    if (rate > 0) {
      after(
          random.nextExponential() / rate,
          () -> {
            action.run();
            repeat(rate, action);
          });
    }
  }

  private void schedule(Disaster disaster) {
    var domains =
        new ArrayList<>(
            groupsByDrive.keySet().stream()
                .collect(Collectors.groupingBy(disaster.domain))
                .values());
    repeat(
        disaster.rate,
        () -> {
          Collections.shuffle(domains, random);
          var drives = domains.stream().limit(disaster.count).flatMap(List::stream).toList();
          var struck =
              drives.stream().flatMap(it -> groupsByDrive.get(it).stream()).distinct().toList();
          destroy(drives, struck, true, disaster.repairTime);
        });
  }

  private void destroy(
      List<Drive> drives, List<GroupState> struck, boolean isDisaster, double repairTime) {
    var failure = new Failure(now, isDisaster, new BitSet(0));
    boolean isGroupLost = false;
    for (var group : struck) {
      if (group.loseShardsOn(drives, failure, repairTime)) {
        isGroupLost |= !group.readAllStripes();
      }
    }
    groupLosses += isGroupLost ? 1 : 0;
  }

  /** The missing and corrupt shards of a group. Sets of shards are the bits of a long. */
  private final class GroupState {
    private final Group group;
    private final int width;
    private final IdentityHashMap<Failure, Long> missingByFailure = new IdentityHashMap<>(4);
    private final Map<Integer, Long> corruptByStripe = new HashMap<>();
    private final Map<Drive, Long> shardsByDrive = new HashMap<>();
    private long missing;
    private double busyUntil;

    GroupState(Group group) {
      this.group = group;
      this.width = group.drives.size();
      for (int shard = 0; shard < width; shard++) {
        shardsByDrive.merge(group.drives.get(shard), 1L << shard, Long::sum);
      }
    }

    /** Returns false if the drives held no shard, because their rebuild had not ended. */
    boolean loseShardsOn(List<Drive> drives, Failure failure, double repairTime) {
      long shards = 0;
      for (var drive : drives) {
        shards |= shardsByDrive.getOrDefault(drive, 0L);
      }
      if ((shards & ~missing) == 0) {
        return false;
      }
      missing |= shards;
      missingByFailure.put(failure, shards);
      busyUntil = (rebuild.oneAtATime ? Math.max(now, busyUntil) : now) + repairTime;
      after(busyUntil - now, () -> finishRebuild(failure));
      return true;
    }

    private void finishRebuild(Failure failure) {
      long before = missing;
      missingByFailure.remove(failure);
      missing = 0;
      missingByFailure.values().forEach(shards -> missing |= shards);
      long rebuilt = before & ~missing;
      corruptByStripe.replaceAll((_, shards) -> shards & ~rebuilt);
    }

    /** Reads each stripe for a rebuild. Returns false if the whole group is lost. */
    boolean readAllStripes() {
      if (!group.survives.test(missing)) {
        var failure = blamed();
        for (int stripe = 0; stripe < group.objects.size(); stripe++) {
          lose(stripe, failure);
        }
        missing = 0;
        missingByFailure.clear();
        busyUntil = now;
        return false;
      }
      var bad = readErrors(group.objects.size());
      corruptByStripe.forEach((stripe, shards) -> bad.merge(stripe, shards, (a, b) -> a | b));
      bad.forEach(this::decode);
      return true;
    }

    /** Returns the unreadable shards by stripe, by drawing the distance to each next error. */
    private Map<Integer, Long> readErrors(int stripeCount) {
      var errors = new HashMap<Integer, Long>();
      for (double at = shardsToNextError();
          at < (double) stripeCount * width;
          at += shardsToNextError()) {
        errors.merge((int) (at / width), 1L << ((long) at % width), (a, b) -> a | b);
      }
      return errors;
    }

    private double shardsToNextError() {
      return random.nextExponential() / sectors.readErrorChance;
    }

    void corruptSector() {
      int stripe = random.nextInt(group.objects.size());
      long shard = 1L << random.nextInt(width);
      decode(stripe, corruptByStripe.merge(stripe, shard, (a, b) -> a | b));
      // Each drive is scrubbed in its own order, so the scrub may be anywhere in its round.
      after(random.nextDouble() * sectors.scrubTime, () -> scrub(stripe, shard));
    }

    private void scrub(int stripe, long shard) {
      long corrupt = corruptByStripe.getOrDefault(stripe, 0L);
      if ((corrupt & shard & ~missing) != 0) {
        decode(stripe, corrupt | readErrors(1).getOrDefault(0, 0L));
      }
      corruptByStripe.computeIfPresent(stripe, (_, shards) -> shards & ~shard);
      corruptByStripe.remove(stripe, 0L);
    }

    private void decode(int stripe, long bad) {
      if (!group.survives.test(missing | bad)) {
        lose(stripe, blamed());
      }
    }

    private Failure blamed() {
      return missingByFailure.keySet().stream()
          .max(Failure.BLAME)
          .orElseGet(() -> new Failure(now, false, new BitSet()));
    }

    private void lose(int stripe, Failure failure) {
      int object = group.objects.get(stripe);
      lostStripes++;
      events += failure.lostObjects.isEmpty() ? 1 : 0;
      lostObjects += failure.lostObjects.get(object) ? 0 : 1;
      failure.lostObjects.set(object);
      corruptByStripe.remove(stripe);
    }
  }
}
