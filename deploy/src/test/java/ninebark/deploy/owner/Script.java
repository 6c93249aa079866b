package ninebark.deploy.owner;

import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The outline of a history. Its text is {@code SEED:LAYOUT:DRIVES:ACT,ACT+MISHAP,...}, or only a
 * seed from which the rest is drawn.
 *
 * @param seed decides the details, such as the sizes of drives and the victims
 * @param driveCount of the first machine, and the most that a further machine has
 */
record Script(long seed, Layout layout, int driveCount, List<Step> steps) {

  /** A cluster costs several times as much as a single server. */
  private static final int SEEDS_PER_CLUSTER = 10;

  private static final int STEPS_PER_FILL = 16;

  enum Layout {
    ONE_FOLDER,
    SYSTEM_DISK,
    ONLY_DRIVES
  }

  /**
   * The acts of the owner. Those from {@link #JOIN} to {@link #CUT_LINK} need or make a cluster.
   */
  enum Act {
    ADD_DRIVE,
    DRAIN_DRIVE,
    CANCEL_DRAIN,
    REPLACE_DRIVE,
    LOSE_DRIVE,
    GIVE_UP_DRIVE,
    MOVE_DRIVES,
    SWAP_DRIVES,
    LOSE_SYSTEM_DISK,
    FILL,
    CHANGE_CLOCK,
    FOLLOW_NOTES,
    CHOOSE_PARITY,
    BREAK_SECTORS,
    JOIN,
    LEAVE,
    LOSE_MACHINE,
    LOSE_MAJORITY,
    CHANGE_ADDRESSES,
    /** This and the next act need a certain store, so no seed draws them; see {@link Alarms}. */
    CUT_LINK,
    UNPLUG_DRIVES
  }

  /** The event that strikes while the store is still working on an act. */
  enum Mishap {
    NONE,
    /** All servers are killed at the same moment. */
    KILL,
    /** The drives or the machine that may fail at this moment are destroyed in a copy. */
    LOSS,
    /** Clients fill the store. */
    FULL
  }

  record Step(Act act, Mishap mishap) {
    static Step parse(String text) {
      var words = (text + "+NONE").split("\\+", -1);
      return new Step(Act.valueOf(words[0]), Mishap.valueOf(words[1]));
    }

    @Override
    public String toString() {
      return act + (mishap == Mishap.NONE ? "" : "+" + mishap);
    }
  }

  static Script parse(String text) {
    var parts = text.split(":", -1);
    long seed = Long.parseLong(parts[0]);
    return parts.length == 1
        ? draw(seed)
        : new Script(
            seed,
            Layout.valueOf(parts[1]),
            Integer.parseInt(parts[2]),
            Stream.of(parts[3].split(",", -1)).map(Step::parse).toList());
  }

  private static Script draw(long seed) {
    var random = new SplittableRandom(seed);
    var layout =
        pick(
            random,
            List.of(
                Layout.ONE_FOLDER,
                Layout.SYSTEM_DISK,
                Layout.SYSTEM_DISK,
                Layout.SYSTEM_DISK,
                Layout.ONLY_DRIVES,
                Layout.ONLY_DRIVES));
    var ofCluster = EnumSet.range(Act.JOIN, Act.CHANGE_ADDRESSES);
    var ofServer = EnumSet.range(Act.ADD_DRIVE, Act.BREAK_SECTORS);
    boolean isCluster = seed % SEEDS_PER_CLUSTER == 0;
    var acts =
        isCluster
            ? List.of(
                Act.JOIN,
                pick(random, List.of(Act.JOIN, Act.JOIN, Act.JOIN, Act.LEAVE)),
                pick(random, ofCluster),
                pick(random, EnumSet.range(Act.ADD_DRIVE, Act.CHANGE_ADDRESSES)))
            : Stream.generate(() -> pick(random, ofServer)).limit(3).toList();
    var mishaps = List.of(Mishap.NONE, Mishap.NONE, Mishap.KILL, Mishap.KILL, Mishap.LOSS);
    return new Script(
        seed,
        layout,
        random.nextInt(2, isCluster ? 5 : 8),
        acts.stream()
            .map(act ->
                new Step(
                    act, random.nextInt(STEPS_PER_FILL) == 0 ? Mishap.FULL : pick(random, mishaps)))
            .toList());
  }

  static <T> T pick(RandomGenerator random, Collection<T> choices) {
    return List.copyOf(choices).get(random.nextInt(choices.size()));
  }

  @Override
  public String toString() {
    return "%d:%s:%d:%s"
        .formatted(
            seed,
            layout,
            driveCount,
            steps.stream().map(Step::toString).collect(Collectors.joining(",")));
  }
}
