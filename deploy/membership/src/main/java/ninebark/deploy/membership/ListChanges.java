package ninebark.deploy.membership;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.metadata.Maintenance;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.partition.PartitionList;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.Disks;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.placement.ShardVerification;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds machines to the list of members and removes them, in a running gateway. Threads: safe. */
public record ListChanges(
    Member member, MapChanges changes, Disks disks, EarlierCodes earlierCodes, DiskConsent consent)
    implements Admission.Cluster {
  private static final Logger LOG = LoggerFactory.getLogger(ListChanges.class);

  @Override
  public Machines machines() throws IOException {
    return member.file().syncWith(changes.index());
  }

  @Override
  public void add(Machine machine, Set<JoinReview.Loss> accepted) throws IOException {
    consent.grant(machine, accepted);
    member.file().learn(Machines.update(changes.index(), stored -> stored.withNew(machine)));
  }

  @Override
  public boolean isGrowing() {
    return !changes.membersWithoutDisks().isEmpty();
  }

  @Override
  public Optional<Set<DiskId>> addDisks(Machine machine, List<DiskLocation> joining)
      throws IOException {
    return consent.report(machine, joining);
  }

  @Override
  public Optional<String> removeReplaced(Machine machine) throws IOException {
    if (changes.disksOf(machine).stream()
        .anyMatch(disk -> disks.status(disk).state() != DiskState.OFFLINE)) {
      return Optional.of(stillRuns(machine));
    }
    return giveUp(machine);
  }

  static String stillRuns(Machine replaced) {
    return "%1$s, which this machine replaces, still runs. Stop it, or join without --replace and run 'ninebark node drain %1$s'"
        .formatted(replaced.name());
  }

  /** Removes a machine with its data, unless some of that data is nowhere else. */
  private Optional<String> giveUp(Machine machine) throws IOException {
    var map = changes.map().refresh();
    var empty = earlierCodes.emptyGroups();
    var own = changes.disksOf(machine);
    Predicate<DiskId> isAbsent = id -> own.contains(id) || isAbsent(map, id);
    if (own.stream()
        .flatMap(disk -> map.groupsUsing(disk).stream())
        .filter(group -> !empty.contains(group.id()))
        .anyMatch(group -> ShardVerification.guaranteedRedundancy(group, isAbsent) < 0)) {
      return Optional.of(
          ("some objects may be readable only with %s. Bring it or the other offline machines back;"
                  + " if it is lost for good, run 'ninebark disk fail --force' for its disks, and"
                  + " then 'ninebark node remove --force'")
              .formatted(machine.name()));
    }
    return removeMember(machine);
  }

  /** Returns the reason why the last member cannot become a single server yet. */
  public Optional<String> obstacleToLeaving() throws IOException {
    var map = changes.map().get();
    if (machines().members().size() > 1
        || changes.disksOf(member.self()).size() < map.disks().size()) {
      return Optional.of("the cluster still has other machines or their disks");
    }
    if (!changes.index().upgrade().isFinished()) {
      return Optional.of("the upgrade is not finished");
    }
    var config = changes.config();
    try {
      ClusterPlan.first(
          map.cluster(),
          config.disks().isEmpty()
              ? ClusterPlan.imaginaryDisks(DiskFolders.layout(config))
              : member.file().get().disks(),
          config);
      return Optional.empty();
    } catch (ConfigException impossible) {
      return Optional.of(Failures.describe(impossible));
    }
  }

  public boolean isMachine(String name) {
    return member.machines().all().stream().anyMatch(one -> one.name().equals(name));
  }

  /**
   * Removes a machine whose disks are drained or have failed, unless it is removed already.
   *
   * @param isStolen true to give up its disks at once, even if it runs and protection is lost
   */
  public Optional<String> remove(String name, boolean isStolen) throws IOException {
    var named = machines().members().stream().filter(one -> one.name().equals(name)).toList();
    if (named.isEmpty()) {
      return Optional.empty();
    }
    if (named.size() > 1) {
      // A guess could remove the honest one.
      return Optional.of(
          "several members have the name %s, so an intruder has changed the index. See 'After an intruder' in deploy/docs/reference/INCIDENTS.md"
              .formatted(name));
    }
    var machine = named.getFirst();
    if (name.equals(member.self().name())) {
      return Optional.of("a machine cannot remove itself; run this command on another machine");
    }
    var map = changes.map().refresh();
    if (isStolen) {
      return map.failed().containsAll(changes.disksOf(machine))
          ? removeMember(machine)
          : giveUp(machine);
    }
    if (changes.disksOf(machine).stream()
        .anyMatch(disk -> !map.failed().contains(disk) && !map.groupsUsing(disk).isEmpty())) {
      if (map.draining().containsAll(changes.disksOf(machine))) {
        return Optional.of(
            name
                + " still holds data, because its drain has not ended. Repeat this command later; 'ninebark disk list' shows what is left");
      }
      return Optional.of(
          "%1$s still holds data. Run 'ninebark node drain %1$s', or if it is lost for good, 'ninebark node fail %1$s'. To lock it out at once, add --stolen"
              .formatted(name));
    }
    var loss = lostProtection(map, machine);
    if (loss.isPresent()) {
      return Optional.of(
          "%2$s. Replace it with 'ninebark node invite --replace %1$s', or see the result with 'ninebark node drain %1$s'"
              .formatted(name, loss.get()));
    }
    return removeMember(machine);
  }

  /**
   * Returns the reason to keep a failed machine. The store gives a machine up by itself after the
   * grace period, although its drives may be intact, and a removal would end their use for good.
   */
  public Optional<String> obstacleInData(String name) throws IOException {
    var map = changes.map().refresh();
    var own = machines().member(name).map(changes::disksOf).orElse(Set.of());
    return own.stream().anyMatch(map.failed()::contains)
        ? obstacleInData(
            map, earlierCodes.emptyGroups(), id -> own.contains(id) || isAbsent(map, id), name)
        : Optional.empty();
  }

  /** Any group counts, because the map does not remember which positions a failed disk had. */
  static Optional<String> obstacleInData(
      ClusterMap map, Set<GroupId> empty, Predicate<DiskId> isAbsent, String name) {
    return map.groups().stream()
        .filter(group -> !empty.contains(group.id()))
        .filter(group -> ShardVerification.guaranteedRedundancy(group, isAbsent) < 0)
        .findAny()
        .map(_ ->
            "some objects cannot be read now, and %s may have their shards. Bring it or the other offline drives back; if it will never return, add --force"
                .formatted(name));
  }

  private boolean isAbsent(ClusterMap map, DiskId id) {
    return disks.disk(id).filter(map::isIntact).isEmpty();
  }

  /** The other machines may be too few for the codes, and only a drain asks for narrower ones. */
  private Optional<String> lostProtection(ClusterMap map, Machine machine) throws IOException {
    var planning = changes.planning();
    var changed = MemberMap.follow(map, member.machines().with(machine.removed()), List.of());
    // If its data has found other places, the removal itself takes nothing away.
    if (changed.isEmpty()
        || changes.disksOf(machine).stream().allMatch(disk -> map.groupsUsing(disk).isEmpty())) {
      return Optional.empty();
    }
    try {
      var planner = planning.planner();
      return planner.shape(planning.plan(map, changed.get())).lostProtection(planner.shape(map));
    } catch (ConfigException impossible) {
      return Optional.of(Failures.describe(impossible));
    }
  }

  /**
   * Names a partition that would have no majority without a machine. A machine that was just
   * removed still votes in the other partitions until they have moved, and responds until it is
   * locked out. So only the replicas count that are still voters of the root partition.
   */
  static Optional<String> obstacleInPartitions(
      List<PartitionList.Row> partitions, Set<String> rootVoters, String leaver) {
    for (var row : partitions) {
      var group = row.use().voters();
      long others =
          group.responsive().stream()
              .filter(
                  id -> group.all().contains(id) && rootVoters.contains(id) && !id.equals(leaver))
              .count();
      if (row.number() != 0 && others <= group.all().size() / 2) {
        return Optional.of(
            "partition %1$d of the index has no majority without %2$s. Start the offline machines, or wait until 'ninebark index partitions' shows no removed machine. If only one machine is to remain, run 'ninebark index merge %1$d'"
                .formatted(row.number(), leaver));
      }
    }
    return Optional.empty();
  }

  /** Names a partition that needs the vote of a running machine, because other replicas resync. */
  private Optional<String> obstacleInResyncs(List<PartitionList.Row> partitions, String leaver)
      throws InterruptedIOException {
    for (var row : partitions) {
      if (row.number() != 0 && row.use().voters().responsive().contains(leaver)) {
        var group = row.partition().orElseThrow().group();
        try (var replicas = member.identity().replicas().voters(group)) {
          replicas.requireHealthyMajorityWithout(leaver);
        } catch (InterruptedIOException stopping) {
          throw stopping;
        } catch (IOException needed) {
          return Optional.of(
              "partition %d of the index needs %s: %s"
                  .formatted(row.number(), leaver, Failures.describe(needed)));
        }
      }
    }
    return Optional.empty();
  }

  /** The replica leaves first: its vote may be needed for that, and is refused afterwards. */
  private Optional<String> removeMember(Machine machine) throws IOException {
    try (var replicas = member.identity().replicas().voters()) {
      var voters = VoterUpkeep.voters(replicas);
      var partitions = PartitionList.read(changes.index(), SplitLimits.DEFAULT).partitions();
      var obstacle = obstacleInPartitions(partitions, voters, machine.name());
      if (obstacle.isEmpty()) {
        obstacle = obstacleInResyncs(partitions, machine.name());
      }
      if (obstacle.isPresent()) {
        return obstacle;
      }
      if (voters.equals(Set.of(machine.name())) && member.self().has(ProcessRole.INDEX)) {
        // In a single AZ, the successor of the only voter does not vote yet.
        replicas.replace(machine.name(), member.self().replica());
      } else if (voters.contains(machine.name())) {
        replicas.removeFrom(voters, machine.name());
      }
    }
    Maintenance.forget(changes.index(), machine.name());
    member.file().learn(Machines.update(changes.index(), stored -> stored.with(machine.removed())));
    WaitingDisks.NONE.save(changes.index(), machine);
    LOG.warn("machine {} is removed from the cluster", machine.name());
    return Optional.empty();
  }
}
