package ninebark.deploy.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** Random faults. Each simulation has its own choice of them: what never fails hides nothing. */
final class Faults {
  /** A kind of fault. */
  enum Kind {
    /** One machine loses its power, and what it did not fsync. */
    POWER,
    /** All machines lose their power at once. */
    BLACKOUT,
    /** A process is killed. */
    KILL,
    /** Another index replica leads, without a reason. */
    ELECTION,
    /** Messages from one host to another are lost; the other direction works. */
    PARTITION,
    /** The connection between two sites is lost for minutes. */
    LOST_SITE,
    /** A process stands still. */
    PAUSE,
    /** Some messages take up to a second. */
    SLOW_NETWORK,
    /** A disk fails to fsync or to write, once. */
    DISK_ERROR,
    /** Each access to a disk takes a thousand times as long. */
    SLOW_DISK,
    /** A disk has no more space. */
    FULL_DISK,
    /** On one disk, always the same, bits change and sectors become unreadable for good. */
    DAMAGE,
    /** The wall clock of one process or of all jumps by minutes or years, in either direction. */
    CLOCK,
    /** An operator replaces a drive by an empty one, if all is well. */
    REPLACED_DRIVE,
    /** An operator adds a storage node. */
    ADDED_NODE,
    /** An operator drains a storage node, and removes it. */
    DRAINED_NODE,
    /** An operator replaces an index replica by one on a new machine. */
    REPLACED_REPLICA,
    /** An operator restarts all processes one after the other, as in an upgrade. */
    RESTARTS,
    /** A partition of the index is split, whatever else happens. */
    SPLIT,
    /** A partition of the index is merged with the one before it. */
    MERGE,
    /** The target of replication loses some of its versions, or all. */
    LOST_REPLICAS,
    /** A policy of the target refuses replicas and deletions, perhaps during a resync. */
    REFUSED_REPLICAS,
    /**
     * The target misses writes and deletions, as after an overflow or a restore of an old state.
     */
    DROPPED_CHANGES,
    /** An operator re-encodes all objects, which moves them into packs and compacts those. */
    PACKING
  }

  /** With a larger error, a gateway refuses the signatures of all clients. */
  private static final Duration SMALL_CLOCK_ERROR = Duration.ofMinutes(10);

  private static final int MAX_CLOCK_ERROR_DAYS = 3_650;
  private static final Duration MAX_WRONG_DATE_TIME = Duration.ofMinutes(2);

  private final World world;
  private final List<Kind> kinds = new ArrayList<>();
  private Duration meanInterval;
  private boolean isOver;

  /**
   * @param without kinds that do not happen
   */
  Faults(World world, Set<Kind> without) {
    this.world = world;
    for (var kind : Kind.values()) {
      if (world.random.nextBoolean() && !without.contains(kind)) {
        kinds.add(kind);
      }
    }
    meanInterval = Duration.ofSeconds((5L << world.random.nextInt(5)) * world.calmness);
  }

  List<Kind> kinds() {
    return kinds;
  }

  /** Makes these the only kinds of faults, whatever the seed has chosen. */
  void choose(Duration interval, Kind... chosen) {
    meanInterval = interval;
    kinds.clear();
    kinds.addAll(List.of(chosen));
  }

  /** Begins to cause faults. */
  void begin() {
    if (!kinds.isEmpty()) {
      next();
    }
  }

  private void next() {
    world.scheduler.after(
        upTo(meanInterval.multipliedBy(2)),
        () -> {
          if (!isOver) {
            cause(kinds.get(world.random.nextInt(kinds.size())));
            next();
          }
        });
  }

  private Duration upTo(Duration most) {
    return Duration.ofNanos((long) (world.random.nextDouble() * most.toNanos()));
  }

  private static <T> T any(Random random, List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private void cause(Kind kind) {
    var random = world.random;
    var site = any(random, world.sites);
    var host = any(random, site.hosts());
    var node = any(random, site.nodes);
    world.scheduler.note(kind.ordinal());
    switch (kind) {
      case POWER -> stop(site, host, true, upTo(Duration.ofMinutes(2)));
      case BLACKOUT ->
          site.hosts().forEach(each -> stop(site, each, true, upTo(Duration.ofSeconds(20))));
      case KILL -> stop(site, host, false, upTo(Duration.ofSeconds(20)));
      case ELECTION -> any(random, site.index.logs()).elect();
      case PARTITION -> {
        world.network.interrupt(host, any(random, site.hosts()));
        world.scheduler.after(upTo(Duration.ofMinutes(1)), world.network::heal);
      }
      case LOST_SITE -> {
        if (world.sites.size() > 1) {
          world.network.separate(world.sites.getFirst().hosts(), world.sites.getLast().hosts());
          world.scheduler.after(upTo(Duration.ofMinutes(20)), world.network::heal);
        }
      }
      case PAUSE -> host.process().pause(upTo(Duration.ofSeconds(30)));
      case SLOW_NETWORK -> {
        world.network.delay(1 + world.random.nextInt(20));
        world.scheduler.after(upTo(Duration.ofMinutes(1)), world.network::heal);
      }
      case DISK_ERROR -> {
        if (world.random.nextBoolean()) {
          node.disk().files().failFsyncs(1);
        } else {
          node.disk().files().failWrites(1);
        }
      }
      case SLOW_DISK -> {
        node.device().setSlow(true);
        world.scheduler.after(upTo(Duration.ofMinutes(1)), () -> node.device().setSlow(false));
      }
      case FULL_DISK -> {
        node.disk().setFull(true);
        world.scheduler.after(upTo(Duration.ofMinutes(3)), () -> node.disk().setFull(false));
      }
      case DAMAGE -> {
        try {
          world.sites.getFirst().nodes.getFirst().disk().damage();
        } catch (IOException impossible) {
          throw new UncheckedIOException(impossible);
        }
      }
      case CLOCK -> setClocks(random.nextInt(4) == 0 ? site.hosts() : List.of(host));
      case REPLACED_DRIVE -> world.replaceDrive(site, node);
      case ADDED_NODE -> world.expand(site);
      case DRAINED_NODE -> world.drain(site, node);
      case REPLACED_REPLICA -> world.replaceReplica(site);
      case RESTARTS -> world.restartAll(site);
      case SPLIT -> world.split(site);
      case MERGE -> world.merge(site);
      case PACKING -> world.pack(site);
      case DROPPED_CHANGES -> world.dropChanges();
      case LOST_REPLICAS -> world.onTarget(target -> target.lose(random));
      case REFUSED_REPLICAS -> {
        var time = upTo(Duration.ofMinutes(5));
        boolean resyncs = random.nextBoolean();
        world.onTarget(target -> target.refuse(time, resyncs));
      }
    }
  }

  private void stop(Site site, Network.Host host, boolean withPower, Duration outage) {
    site.stop(host, withPower);
    // In calm clusters, storage nodes may be off for so long that their data is repaired elsewhere.
    boolean isLong =
        world.random.nextInt(4) == 0
            && site.nodes.stream().anyMatch(node -> node.host().equals(host));
    world.scheduler.after(
        isLong ? outage.multipliedBy(world.calmness) : outage,
        () -> {
          if (!isOver) {
            site.start(host);
          }
        });
  }

  boolean isOver() {
    return isOver;
  }

  /** Gives these machines the same wrong time, as a bad time server would. */
  private void setClocks(List<Network.Host> hosts) {
    var processes = hosts.stream().map(Network.Host::process).toList();
    var random = world.random;
    boolean isLarge = random.nextBoolean() && world.hasStoreTime();
    var error =
        isLarge
            ? Duration.ofDays(random.nextInt(-MAX_CLOCK_ERROR_DAYS, MAX_CLOCK_ERROR_DAYS))
            : upTo(SMALL_CLOCK_ERROR.multipliedBy(2)).minus(SMALL_CLOCK_ERROR);
    processes.forEach(process -> process.setClockError(error));
    if (isLarge) {
      world.scheduler.after(
          upTo(MAX_WRONG_DATE_TIME),
          () -> processes.forEach(process -> process.setClockError(Duration.ZERO)));
    }
  }

  /** Ends all faults and starts what is down. */
  void heal() {
    isOver = true;
    world.network.heal();
    for (var site : world.sites) {
      for (var node : site.nodes) {
        node.device().setDelay(Duration.ZERO);
        node.device().setSlow(false);
        node.disk().setFull(false);
      }
      site.hosts().forEach(host -> host.process().setClockError(Duration.ZERO));
      site.hosts().forEach(site::start);
    }
  }

  @Override
  public String toString() {
    return kinds + " about every " + meanInterval.toSeconds() + " s";
  }
}
