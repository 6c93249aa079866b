package ninebark.deploy.membership;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The place of this member's replica in the index: it finds out how the replica must start, and
 * adds it to the voters when the list of members calls for that.
 *
 * <p>Threads: one of its own, because adding a replica lasts until it has received the index.
 */
public final class VoterUpkeep implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VoterUpkeep.class);
  private static final Duration INTERVAL = Duration.ofSeconds(3);
  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(5);
  private static final int ATTEMPTS_PER_WARNING = 12;

  private final Member member;
  private final BackgroundLoop loop;

  /** The list with which this machine's replica needed no change. */
  private Optional<Machines> settled = Optional.empty();

  public VoterUpkeep(Member member) {
    this.member = member;
    loop = new BackgroundLoop("index voters", Cost.CONSTANT, INTERVAL, this::run);
  }

  /**
   * Returns the way in which a member's replica belongs to the index.
   *
   * <p>A replica that has no files, or that may be older than its mirrors, must not help to elect a
   * leader. So it starts only when the others have a leader, which has all committed entries, or
   * when an operator has recovered the index. Only then are its mirrors given up. Meanwhile the
   * machine serves its disks, which {@code ninebark recover index} needs.
   */
  public static ReplicaMode awaitMode(
      Member member, DataFolder folder, NinebarkConfig config, RocksMemory memory)
      throws IOException {
    if (DiskFolders.hasReturned(folder, config) && member.machines().voterCount() > 2) {
      // It lacks entries that this machine has acknowledged since, so it must not vote.
      LOG.warn("{}: is outdated, and is resynced from the other machines", folder.index());
      Folders.delete(folder.index());
    }
    boolean isCurrent = catchUpWithMirrors(member, folder, config, memory);
    if (!isCurrent) {
      // A revert may have brought back the mark of an earlier recovery.
      FirstMember.unmark(folder.index());
    }
    if (!isCurrent || !IndexFolder.hasLog(folder.index())) {
      awaitLeader(member, folder.index());
    }
    var replicas = member.identity().replicas();
    var name = member.self().name();
    return FirstMember.isMarked(folder.index())
        ? replicas.singleVoter(name)
        : new ReplicaMode.JoiningVoter(replicas.group(), name, replicas.transport());
  }

  /**
   * Returns false if the mirrors may have entries that the replica lacks. The only replica of a
   * cluster takes these entries as a single server does. Any further replica may have newer
   * entries.
   */
  private static boolean catchUpWithMirrors(
      Member member, DataFolder folder, NinebarkConfig config, RocksMemory memory)
      throws IOException {
    if (!member.self().has(ProcessRole.STORAGE)) {
      return true;
    }
    var change = new ReplicaChange(folder, member.self());
    var versions = member.file().get().versions(config);
    var newer = change.newerMirrors(change.ownDisks(versions), memory);
    if (versions.stream().anyMatch(one -> one.machines().members(ProcessRole.INDEX).size() > 1)) {
      newer.ifPresent(_ ->
          LOG.warn(
              "{}: is missing, damaged or older than its mirrors. If the other machines have no majority without it, stop all and run 'ninebark recover index --from-replica' on a machine whose replica is intact, or else on this machine; see deploy/docs/operations/RECOVERY.md",
              folder.index()));
      return newer.isEmpty();
    }
    if (newer.isEmpty() && IndexFolder.hasLog(folder.index())) {
      IndexMirrors.requireQuorum(folder.index(), change.ownDisks(versions));
    }
    try {
      if (newer.isPresent()) {
        newer.get().beforeKeeping(folder::requestHold);
        newer.get().restore("it is missing, damaged or outdated");
      }
    } catch (IOException unreadable) {
      LOG.error(
          "{}. After mounting disks, restart the server. In a cluster, the command needs --from-replica to use a mirror or an outdated replica",
          Failures.describe(unreadable));
      return false;
    }
    if (change.isStandalone()) {
      change.run(change.founder(), memory);
    }
    return true;
  }

  private static void awaitLeader(Member member, Path index) throws IOException {
    for (int attempt = 0; !FirstMember.isMarked(index); attempt++) {
      try (var others = member.identity().replicas().voters()) {
        if (others.list(LEADER_TIMEOUT).stream()
            .noneMatch(one -> one.isLeader() && one.id().equals(member.self().name()))) {
          return;
        }
        // That leader is the temporary replica of a recovery on this machine.
        Joining.pause();
      } catch (InterruptedIOException stopping) {
        throw stopping;
      } catch (IOException offline) {
        if (attempt % ATTEMPTS_PER_WARNING == 1) {
          LOG.warn(
              "this machine has no current index, and waits until most of the others run: {}",
              Failures.describe(offline));
        }
      }
    }
  }

  /**
   * Reports the name of each replica that is found at another address than before. That includes a
   * converted replica, which the Raft log names before the list has it.
   */
  public static Consumer<Machines> onMove(Consumer<String> reconnect) {
    var lastAddresses = new HashMap<String, String>();
    return list -> {
      for (var peer : list.members(ProcessRole.INDEX)) {
        var last = lastAddresses.getOrDefault(peer.key(), peer.replica().address());
        lastAddresses.put(peer.key(), peer.indexAddress());
        if (!last.equals(peer.indexAddress())) {
          reconnect.accept(peer.name());
        }
      }
    };
  }

  public void start() {
    loop.start(member.activity());
  }

  private Duration run() throws IOException {
    var own = member.file().get();
    if (!settled.equals(Optional.of(own.machines()))) {
      try (var replicas = member.identity().replicas().voters()) {
        if (own.machines().shouldVote(own.self(), voters(replicas))) {
          LOG.info("the index replica of this machine receives the index");
          replicas.add(own.self().replica());
          LOG.info("the index replica of this machine is complete, and votes");
        }
      }
      settled = Optional.of(own.machines());
    }
    return INTERVAL;
  }

  static Set<String> voters(IndexVoters replicas) throws IOException {
    return replicas.list().stream().map(IndexVoters.Voter::id).collect(Collectors.toSet());
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
