package ninebark.deploy.membership;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.status.Roster;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Index;
import ninebark.metadata.Reports;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.transport.MovedReplicas;
import ninebark.storagenode.trust.CertificateName;
import ninebark.storagenode.trust.ProcessRole;

/**
 * The present and former members of a cluster. The index has a row for each, and is the only
 * authority on them. Each member also has a copy, because it must know the others before it can
 * reach the index.
 *
 * <p>In the index, entries are only added, raised to a later version, or marked as removed. So two
 * states of it can be {@linkplain #merge merged} in any order, and an index that was recovered from
 * an older state gets its later changes back. What other members say is never merged; see {@link
 * ListVote}.
 */
public record Machines(List<Machine> all) {
  private static final String ROWS = "machines/";

  /** More voters would make each write wait longer, for little gain. */
  private static final int MAX_VOTERS = 5;

  public Machines {
    all =
        List.copyOf(all).stream()
            .sorted(Comparator.comparing(Machine::name).thenComparing(Machine::key))
            .toList();
  }

  /** Returns a changed list, or throws if the change is impossible. It may run several times. */
  interface Change {
    Machines of(Machines stored) throws IOException;
  }

  /** Changes the list in the index atomically, and returns the result. */
  static Machines update(Index index, Change change) throws IOException {
    return Reports.compute(
        index,
        rows -> {
          var entries =
              rows.list(ROWS).stream()
                  .map(row -> AdminJson.read(row.text(), Machine.class))
                  .toList();
          var stored = Set.copyOf(entries);
          var changed = change.of(new Machines(List.of()).merge(new Machines(entries)));
          for (var one : changed.all) {
            if (!stored.contains(one)) {
              // A removal has its own row, which no later write of the entry can undo.
              rows.put(
                  ROWS + one.key() + (one.isRemoved() ? "/removed" : ""), AdminJson.write(one));
            }
          }
          return changed;
        });
  }

  /**
   * Deletes the list from the index of a single server, so that a later cluster begins without it.
   */
  static void delete(Index index) throws IOException {
    Reports.update(index, rows -> rows.deleteAll(ROWS));
  }

  /** Returns the machines of both lists. A machine is removed if either list says so. */
  public Machines merge(Machines other) {
    var byKey = new HashMap<String, Machine>();
    Stream.concat(all.stream(), other.all.stream())
        .forEach(one -> byKey.merge(one.key(), one, BinaryOperator.maxBy(Machine.PRECEDENCE)));
    return new Machines(List.copyOf(byKey.values()));
  }

  /** Returns this list with the later addresses that another list has for its members. */
  Machines withNewerAddresses(Machines other) {
    var known = byKey();
    var moved =
        other.members().stream()
            .flatMap(one -> claimed(Optional.ofNullable(known.get(one.key())), one).stream());
    return merge(new Machines(moved.toList()));
  }

  /** Returns the members that another list lacks, has removed, or gives fewer rights. */
  List<Machine> trustedBeyond(Machines other) {
    var others = other.byKey();
    return members().stream()
        .filter(
            one -> !confirms(Optional.ofNullable(others.get(one.key())), one.name(), one.roles()))
        .toList();
  }

  /** Returns the entries by their keys. Comparisons of whole lists need it to take linear time. */
  Map<String, Machine> byKey() {
    return all.stream().collect(Collectors.toMap(Machine::key, one -> one, (first, _) -> first));
  }

  /**
   * Returns this list with what a member says about itself: its address, its rack, and its roles if
   * it holds all keys anyway.
   *
   * @param key the fingerprint that the member has proved
   */
  Machines withClaim(String key, Machine claimed) {
    return claimed(withKey(key), claimed).map(this::with).orElse(this);
  }

  private static Optional<Machine> claimed(Optional<Machine> entry, Machine claimed) {
    var member = entry.filter(known -> !known.isRemoved());
    return member
        .filter(known -> claimed.version() > known.version())
        .map(known ->
            known
                .changed(
                    claimed.address(),
                    known.holdsKeys() ? claimed.roles() : known.roles(),
                    claimed.version())
                .inRack(claimed.rack()))
        // A gateway of release 0.4.0 takes the version of a claim, but drops its rack.
        .or(() ->
            member
                .filter(known -> claimed.version() == known.version())
                .filter(known -> known.rack().isEmpty() && claimed.rack().isPresent())
                .map(known -> known.inRack(claimed.rack())));
  }

  /** Adds a machine, unless its name was just taken or the index has no place for its replica. */
  Machines withNew(Machine machine) throws IOException {
    if (!unusedName(machine.name()).equals(machine.name())) {
      throw new IOException(
          "another machine has joined as " + machine.name() + " at the same time");
    }
    var grown = with(machine);
    if (grown.voterCount() > IndexGroup.MAX_REPLICAS) {
      throw new IllegalArgumentException(
          "an index has at most %d replicas".formatted(IndexGroup.MAX_REPLICAS));
    }
    return grown;
  }

  public Machines with(Machine machine) {
    return merge(new Machines(List.of(machine)));
  }

  /** Returns this list with another entry for a key, even if the present one is later. */
  Machines replacing(Machine machine) {
    var others = all.stream().filter(one -> !one.key().equals(machine.key()));
    return new Machines(others.toList()).with(machine);
  }

  /** Returns the present members, by name. */
  public List<Machine> members() {
    return all.stream().filter(one -> !one.isRemoved()).toList();
  }

  /** Returns the present members with a role, by name. */
  public List<Machine> members(ProcessRole role) {
    return members().stream().filter(one -> one.has(role)).toList();
  }

  /** Returns the present members as the status needs them. */
  public Roster roster(Map<String, Instant> maintenance) {
    return new Roster(
        members().stream()
            .map(one ->
                new Roster.Entry(
                    one.name(),
                    one.az(),
                    one.rack(),
                    one.roles(),
                    Optional.ofNullable(maintenance.get(one.name()))))
            .toList());
  }

  public List<IndexPeer> replicas() {
    return members(ProcessRole.INDEX).stream().map(Machine::replica).toList();
  }

  /** Returns the present addresses of the replicas that have moved, by their Raft addresses. */
  Map<String, MovedReplicas.Move> movedReplicas() {
    var moved = new HashMap<String, MovedReplicas.Move>();
    members()
        .forEach(one ->
            one.raftAddress()
                .ifPresent(at ->
                    moved.put(at, new MovedReplicas.Move(one.indexAddress(), one.version()))));
    return moved;
  }

  boolean isConverted() {
    return all.stream().anyMatch(Machine::isConverted);
  }

  /** See {@link ninebark.storagenode.trust.Credentials.Members}. */
  public boolean confirm(String key, CertificateName claimed) {
    return confirms(withKey(key), claimed.node(), claimed.roles());
  }

  private static boolean confirms(Optional<Machine> entry, String name, Set<ProcessRole> roles) {
    return entry
        .filter(one -> !one.isRemoved() && one.name().equals(name))
        .filter(one -> one.roles().containsAll(roles))
        .isPresent();
  }

  public Optional<Machine> member(String name) {
    return members().stream().filter(one -> one.name().equals(name)).findFirst();
  }

  /** Returns the present or former member whose key has this fingerprint. */
  public Optional<Machine> withKey(String key) {
    return all.stream().filter(one -> one.key().equals(key)).findFirst();
  }

  public boolean isMember(String key) {
    return withKey(key).filter(one -> !one.isRemoved()).isPresent();
  }

  /** Returns the former members whose names no member has. */
  public List<Machine> removed() {
    var names = members().stream().map(Machine::name).collect(Collectors.toSet());
    return all.stream().filter(one -> !names.contains(one.name())).toList();
  }

  /**
   * Returns the AZs of a cluster that groups its machines, so that each AZ has several that store;
   * none for any other cluster.
   */
  List<String> groupingAzs() {
    var counts =
        members(ProcessRole.STORAGE).stream()
            .collect(Collectors.groupingBy(Machine::az, TreeMap::new, Collectors.counting()));
    return counts.size() > 1 && !counts.containsValue(1L)
        ? List.copyOf(counts.keySet())
        : List.of();
  }

  /** Returns a name that no machine ever had: the wished one, or that name with a number. */
  public String unusedName(String wished) {
    var used = all.stream().map(Machine::name).collect(Collectors.toSet());
    var name = wished;
    for (int number = 2; used.contains(name); number++) {
      name = wished + "-" + number;
    }
    return name;
  }

  /**
   * Returns true if a member should add its replica to the voters of the index. Of the machines
   * with all roles, only one votes in each AZ, because the loss of an AZ with two voters could take
   * the majority. A machine with fewer roles was chosen for the index by its operator, and always
   * votes.
   */
  public boolean shouldVote(Machine machine, Set<String> voters) {
    if (isChosenVoter(machine)) {
      return !voters.contains(machine.name());
    }
    var inAz =
        members(ProcessRole.INDEX).stream().filter(one -> one.az().equals(machine.az())).toList();
    return voters.size() < MAX_VOTERS
        && inAz.stream().noneMatch(one -> voters.contains(one.name()) || isChosenVoter(one))
        && inAz.indexOf(machine) == 0;
  }

  private static boolean isChosenVoter(Machine machine) {
    return machine.has(ProcessRole.INDEX) && !machine.roles().equals(ProcessRole.ALL);
  }

  /** Returns the least number of replicas that vote once all members have joined. */
  public int voterCount() {
    return voterAzs(Set.of()).size();
  }

  /** Returns the AZ of each of those replicas, if some machines were no members. */
  List<String> voterAzs(Set<String> absent) {
    var replicas =
        members(ProcessRole.INDEX).stream().filter(one -> !absent.contains(one.name())).toList();
    var azs =
        new ArrayList<>(
            replicas.stream().filter(Machines::isChosenVoter).map(Machine::az).toList());
    for (var replica : replicas) {
      if (azs.size() < MAX_VOTERS && !azs.contains(replica.az())) {
        azs.add(replica.az());
      }
    }
    return azs;
  }
}
