package ninebark.deploy.process;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.admin.disk.MachineEndpoints;
import ninebark.deploy.admin.status.MemberStatus;
import ninebark.deploy.setup.member.Admission;
import ninebark.deploy.setup.member.Machine;
import ninebark.deploy.setup.member.Machines;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.partition.PartitionList;
import ninebark.metadata.raft.IndexMembers;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.placement.Verification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the cluster follow its list of members. Each member adds its own replica to the index, and
 * runs the {@link MapUpkeep}.
 *
 * <p>Threads: one of its own, because adding a replica lasts until it has received the index.
 */
final class MemberUpkeep
    implements Admission.Cluster, MachineEndpoints.Removal, Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MemberUpkeep.class);
  private static final Duration INTERVAL = Duration.ofSeconds(3);

  private final Member member;
  private final StoreData data;

  private final EarlierCodes earlierCodes;
  private final MapUpkeep mapUpkeep;
  private final BackgroundLoop voterLoop;

  /** The list with which this machine's replica needed no change. Used by {@link #voterLoop}. */
  private Optional<Machines> settled = Optional.empty();

  MemberUpkeep(Member member, StoreData data, StoreWorkers workers) {
    this.member = member;
    this.data = data;
    mapUpkeep =
        new MapUpkeep(
            workers, () -> member.file.get().machines(), member::updateDisks, member::updateCodes);
    earlierCodes = mapUpkeep.earlierCodes;
    voterLoop = new BackgroundLoop("index voters", Cost.CONSTANT, INTERVAL, this::updateVoters);
  }

  void start() {
    mapUpkeep.start();
    voterLoop.start();
    data.admission.orElseThrow().setCluster(this);
  }

  private Duration updateVoters() throws IOException {
    var own = member.file.get();
    if (!settled.equals(Optional.of(own.machines()))) {
      try (var replicas = connect()) {
        if (own.machines().shouldVote(own.self(), voters(replicas))) {
          LOG.info("the index replica of this machine receives the index");
          replicas.add(own.self().replica().peer());
          LOG.info("the index replica of this machine is complete, and votes");
        }
      }
      settled = Optional.of(own.machines());
    }
    return INTERVAL;
  }

  private IndexMembers connect() throws IOException {
    return member.replicas().members();
  }

  private static Set<String> voters(IndexMembers replicas) throws IOException {
    return replicas.list().stream().map(IndexMembers.Member::id).collect(Collectors.toSet());
  }

  /** Returns the number of replicas that vote once all members have joined: one for each AZ. */
  int voterCount() {
    return member.file.get().machines().voterCount();
  }

  MemberStatus status() {
    return new MemberStatus(
        earlierCodes.kinds(),
        earlierCodes.bytes(),
        member.file.get().machines().removed().stream()
            .map(Machine::name)
            .collect(Collectors.toSet()));
  }

  @Override
  public Machines machines() throws IOException {
    return member.readList(data.index);
  }

  @Override
  public void add(Machine machine) throws IOException {
    Machines.save(data.index, machine);
    // Of two machines that get one name at the same time, at least the later sees both rows.
    if (machines().members().stream().filter(one -> one.name().equals(machine.name())).count()
        > 1) {
      Machines.save(data.index, machine.removed());
      throw new IOException(
          "another machine has joined as " + machine.name() + " at the same time");
    }
  }

  @Override
  public Optional<String> removeReplaced(Machine machine) throws IOException {
    if (machine.isRemoved()) {
      return Optional.empty();
    }
    if (isOnline(machine)) {
      return Optional.of(
          "%1$s, which this machine replaces, still runs. Stop it, or join without --replace and run 'ninebark node drain %1$s'"
              .formatted(machine.name()));
    }
    var map = data.map.refresh();
    var empty = earlierCodes.emptyGroups();
    Predicate<DiskId> isAbsent = id -> data.disks.disk(id).filter(map::isIntact).isEmpty();
    if (disks(map, machine).stream()
        .flatMap(disk -> map.groupsUsing(disk).stream())
        .filter(group -> !empty.contains(group.id()))
        .anyMatch(group -> Verification.remainingRedundancy(group, isAbsent) < 0)) {
      return Optional.of(
          ("some objects may be readable only with %s, which this machine replaces. Bring it or the"
                  + " other offline machines back; if it is lost for good, run 'ninebark disk fail"
                  + " --force' for its disks, and then 'ninebark node remove'")
              .formatted(machine.name()));
    }
    return removeMember(machine);
  }

  @Override
  public boolean isMachine(String name) {
    return member.file.get().machines().all().stream().anyMatch(one -> one.name().equals(name));
  }

  /** Removes a machine whose disks are drained or have failed, unless it is removed already. */
  @Override
  public Optional<String> remove(String name) throws IOException {
    var machine = machines().member(name);
    if (machine.isEmpty()) {
      return Optional.empty();
    }
    if (name.equals(member.identity.node())) {
      return Optional.of("a machine cannot remove itself; run this command on another machine");
    }
    var map = data.map.refresh();
    if (disks(map, machine.get()).stream()
        .anyMatch(disk -> !map.failed().contains(disk) && !map.groupsUsing(disk).isEmpty())) {
      return Optional.of(
          "%1$s still holds data. Run 'ninebark node drain %1$s', or if it is lost for good, 'ninebark node fail %1$s'"
              .formatted(name));
    }
    return removeMember(machine.get());
  }

  /** The replica leaves first: its vote may be needed for that, and is refused afterwards. */
  private Optional<String> removeMember(Machine machine) throws IOException {
    for (var row : PartitionList.read(data.index, SplitLimits.DEFAULT).partitions()) {
      var group = row.use().members();
      long others = group.responsive().stream().filter(id -> !id.equals(machine.name())).count();
      if (row.number() != 0 && others <= group.all().size() / 2) {
        return Optional.of(
            "partition %d of the index has no majority without %s"
                .formatted(row.number(), machine.name()));
      }
    }
    try (var replicas = connect()) {
      if (voters(replicas).contains(machine.name())) {
        replicas.remove(machine.name());
      }
    }
    Machines.save(data.index, machine.removed());
    var _ = machines();
    LOG.warn("machine {} is removed from the cluster", machine.name());
    return Optional.empty();
  }

  private boolean isOnline(Machine machine) {
    return data.nodes().stream()
        .anyMatch(node -> node.node().equals(machine.name()) && node.offlineReason().isEmpty());
  }

  private static List<DiskId> disks(ClusterMap map, Machine machine) {
    return map.disks().stream()
        .filter(disk -> disk.node().equals(machine.name()))
        .map(DiskLocation::disk)
        .toList();
  }

  @Override
  public List<Worker> workers() {
    return Stream.concat(mapUpkeep.workers().stream(), Stream.of(voterLoop)).toList();
  }

  @Override
  public void close() {

    voterLoop.close();
    mapUpkeep.close();
  }
}
