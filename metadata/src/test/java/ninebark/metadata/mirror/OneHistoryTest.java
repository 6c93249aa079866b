package ninebark.metadata.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import ninebark.metadata.mirror.Quorum.Witness;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs all sequences of three starts with every subset of the drives, through the real {@link
 * StartDecision} and {@link SetChanges}. Each server writes, and then stops or is killed. It may
 * also meet a fault: a crash after any write of a change of the set, or the loss of any drives
 * while it runs. No server may lack an acknowledged write, and one with all drives must start.
 */
@Tag("gate")
class OneHistoryTest {
  private static final int START_COUNT = 3;

  private enum Flaw {
    NONE,
    /** As in release 0.4.0, a current replica starts with whatever drives are present. */
    NO_QUORUM,
    /** A start does not ask for the drives of a proposal that may have become a set. */
    IGNORES_PROPOSALS,
    /** A start without the data folder wins a tie too. */
    WINS_ALL_TIES
  }

  /** A copy of the index, with a bit for each write that it has. */
  private record Copy(MirrorSet set, long writes) {}

  /**
   * @param replica that of a data folder on this drive
   */
  private record Drive(
      MirrorSet set, Proposals proposals, Optional<UUID> stopped, long mirror, Copy replica) {}

  private static final class Crash extends IOException {
    private static final long serialVersionUID = 1L;

    @Override
    public synchronized Throwable fillInStackTrace() {
      return this;
    }
  }

  private Flaw flaw = Flaw.NONE;
  private long startCount;

  static IntStream driveCounts() {
    return IntStream.rangeClosed(2, Integer.getInteger("ninebark.mostDrives", 6));
  }

  @ParameterizedTest
  @MethodSource("driveCounts")
  void no_sequence_of_starts_loses_an_acknowledged_write(int driveCount) throws IOException {
    int faultCount = driveCount <= Soak.choose(3, 4) ? 2 : 1;
    explore(first(driveCount), START_COUNT, faultCount);
    System.out.println(driveCount + " drives: " + startCount + " starts");
  }

  @Test
  void without_the_quorum_two_of_six_drives_and_then_the_other_four_lose_writes() {
    flaw = Flaw.NO_QUORUM;
    assertThatThrownBy(() -> explore(first(6), START_COUNT, 0)).hasMessageContaining("lacks");
    assertThatThrownBy(() -> run(run(first(6), 0b000011), 0b111100)).hasMessageContaining("lacks");
  }

  @Test
  void the_enumeration_also_needs_the_proposals_and_the_rule_for_ties() {
    for (var each : List.of(Flaw.IGNORES_PROPOSALS, Flaw.WINS_ALL_TIES)) {
      flaw = each;
      assertThatThrownBy(() -> explore(first(4), START_COUNT, 2), "%s", each)
          .hasMessageContaining("lacks");
    }
  }

  @Test
  void a_running_server_goes_on_with_any_half_of_its_drives() throws IOException {
    for (int count : List.of(2, 4, 6)) {
      for (int left = 1; left < 1 << count; left++) {
        var store = first(count);
        assertThat(store.start(store.all(), Set.of())).isTrue();
        // With six drives, the product keeps three mirrors. Here, every drive has one.
        assertThat(store.goOnWith(left))
            .as(store.story)
            .isEqualTo(2 * Integer.bitCount(left) >= count);
      }
    }
  }

  @Test
  void half_of_the_drives_start_only_with_the_data_folder_after_an_orderly_stop()
      throws IOException {
    var stopped = first(6);
    assertThat(stopped.copy().start(0b000111, Set.of())).isTrue();
    assertThat(stopped.copy().start(0b111000, Set.of())).isFalse();
    var killed = first(6);
    assertThat(killed.start(killed.all(), Set.of())).isTrue();
    assertThat(killed.copy().start(0b000111, Set.of())).isFalse();
    assertThat(killed.copy().start(0b111100, Set.of())).isTrue();
  }

  @Test
  void the_folders_of_one_drive_share_its_vote() {
    var quorum =
        new Quorum(
            1,
            new UUID(0, 1),
            List.of(
                new Witness("a1", "a", ""), new Witness("a2", "a", ""), new Witness("b", "b", "")));
    assertThat(quorum.isMetBy(Set.of("a1", "a2"), false)).isFalse();
    assertThat(quorum.isMetBy(Set.of("b"), true)).isTrue();
    assertThat(quorum.isMetBy(Set.of("a1", "b"), false)).isTrue();
    assertThat(quorum.isMetBy(Set.of("a1"), true)).isFalse();
  }

  private Store first(int driveCount) throws IOException {
    var drives = new Drive[driveCount];
    Arrays.fill(
        drives,
        new Drive(
            MirrorSet.NONE, Proposals.NONE, Optional.empty(), 0, new Copy(MirrorSet.NONE, 0)));
    return run(new Store(drives), (1 << driveCount) - 1);
  }

  private static Store run(Store store, int present) throws IOException {
    assertThat(store.start(present, Set.of())).as(store.story).isTrue();
    store.stop();
    return store;
  }

  private void explore(Store before, int startsLeft, int faultsLeft) throws IOException {
    for (int present = 1; present <= before.all(); present++) {
      var running = before.copy();
      if (!running.decide(present, Set.of())) {
        assertThat(present).as("a refusal after %s", before.story).isNotEqualTo(before.all());
      } else if (startsLeft > 1) {
        for (int writeCount = 0;
            faultsLeft > 0 && writeCount < 2 * Integer.bitCount(present);
            writeCount++) {
          crash(running, writeCount, startsLeft, faultsLeft, Store::change);
        }
        if (running.change()) {
          end(running, startsLeft, faultsLeft);
          loseDrives(running, startsLeft, faultsLeft);
        }
      }
    }
  }

  private void loseDrives(Store running, int startsLeft, int faultsLeft) throws IOException {
    for (int left = 1; faultsLeft > 0 && left < running.present; left++) {
      int kept = left;
      // With many drives, only the loss of exactly half differs from a start without them.
      boolean isSpecial =
          running.drives.length <= Soak.choose(4, 6)
              || 2 * Integer.bitCount(left) == Integer.bitCount(running.present);
      if ((left & ~running.present) == 0 && isSpecial) {
        var rest = running.copy();
        if (rest.goOnWith(left)) {
          end(rest, startsLeft, faultsLeft - 1);
          for (int writeCount = 1;
              faultsLeft > 1 && writeCount < 2 * Integer.bitCount(left);
              writeCount++) {
            crash(running, writeCount, startsLeft, faultsLeft - 1, store -> store.goOnWith(kept));
          }
        }
      }
    }
  }

  private interface Step {
    boolean take(Store store) throws IOException;
  }

  private void crash(Store running, int writeCount, int startsLeft, int faultsLeft, Step step)
      throws IOException {
    var crashed = running.copy();
    crashed.writesLeft = writeCount;
    try {
      step.take(crashed);
    } catch (Crash _) {
      crashed.story += ", crash after " + writeCount + " writes";
      explore(crashed, startsLeft - 1, faultsLeft - 1);
    }
  }

  private void end(Store running, int startsLeft, int faultsLeft) throws IOException {
    explore(running, startsLeft - 1, faultsLeft);
    var stopped = running.copy();
    stopped.stop();
    explore(stopped, startsLeft - 1, faultsLeft);
  }

  /** The drives, and the server that runs on those with a bit in {@link #present}. */
  private final class Store implements SetChanges.Storage {
    private static final List<Witness> WITNESSES =
        IntStream.range(0, 6).mapToObj(at -> new Witness("w" + at, "d" + at, "/d" + at)).toList();
    private static final List<DiskId> DISKS =
        IntStream.range(0, 6).mapToObj(at -> new DiskId(new UUID(0, at))).toList();

    final Drive[] drives;
    String story = "";
    long acknowledged;
    int present;
    int home;
    StartDecision decision;
    int writesLeft = Integer.MAX_VALUE;

    Store(Drive[] drives) {
      this.drives = drives;
    }

    Store copy() {
      var copy = new Store(drives.clone());
      copy.story = story;
      copy.acknowledged = acknowledged;
      copy.present = present;
      copy.home = home;
      copy.decision = decision;
      return copy;
    }

    int all() {
      return (1 << drives.length) - 1;
    }

    private int[] presentDrives() {
      return IntStream.range(0, drives.length).filter(at -> (present >> at & 1) == 1).toArray();
    }

    boolean start(int found, Set<UUID> own) throws IOException {
      return decide(found, own) && change();
    }

    /** The process keeps its right to win a tie, whether or not its replica is among the lost. */
    boolean goOnWith(int left) throws IOException {
      return start(left, Set.of(drives[home].replica.set.id()));
    }

    /** Returns true if the server has a replica with which it may continue. */
    boolean decide(int found, Set<UUID> own) {
      startCount++;
      present = found;
      story +=
          (own.isEmpty() ? "; start with " : ", goes on with ") + Integer.toBinaryString(found);
      var holdings = new ArrayList<Holding>();
      home = Integer.numberOfTrailingZeros(found);
      for (int at : presentDrives()) {
        holdings.add(holding(at));
        home = drives[at].replica.set.epoch() > drives[home].replica.set.epoch() ? at : home;
      }
      var ties = flaw == Flaw.WINS_ALL_TIES ? idsOfSets(holdings) : own;
      decision = StartDecision.of(holdings, drives[home].replica.set, ties);
      if (!decision.missing().isEmpty()
          && !(flaw == Flaw.NO_QUORUM && decision.isReplicaCurrent())) {
        return false;
      }
      if (!decision.isReplicaCurrent()) {
        if (decision.mirrors().isEmpty()) {
          return false;
        }
        long writes = drives[DISKS.indexOf(decision.mirrors().getFirst())].mirror;
        setReplica(new Copy(decision.newest(), writes));
      }
      if ((acknowledged & ~drives[home].replica.writes) != 0) {
        throw new AssertionError("the server lacks an acknowledged write" + story);
      }
      return true;
    }

    private static Set<UUID> idsOfSets(List<Holding> holdings) {
      return Set.copyOf(holdings.stream().map(one -> one.set().id()).toList());
    }

    private Holding holding(int at) {
      var drive = drives[at];
      var proposals = drive.proposals;
      if (flaw == Flaw.IGNORES_PROPOSALS) {
        var known = proposals.quorums().stream().filter(one -> one.epoch() <= drive.set.epoch());
        proposals = new Proposals("", proposals.history(), known.toList());
      }
      return new Holding(
          WITNESSES.get(at),
          Optional.of(DISKS.get(at)),
          drive.set,
          proposals,
          drive.stopped,
          Holding.Unreadable.NOTHING);
    }

    /** Gives each other drive a mirror, makes the next set, and acknowledges a write. */
    boolean change() throws IOException {
      var changes = new SetChanges(decision);
      if (flaw == Flaw.NO_QUORUM) {
        changes.waiveQuorum();
      }
      var mirrored = Arrays.stream(presentDrives()).filter(at -> at != home).toArray();
      fill(mirrored, drives[home].replica.writes);
      try {
        changes.publish(
            Arrays.stream(presentDrives()).mapToObj(WITNESSES::get).toList(),
            Arrays.stream(mirrored).mapToObj(DISKS::get).toList(),
            this);
      } catch (MissingDrivesException _) {
        return false;
      }
      acknowledged = acknowledged << 1 | 1;
      setReplica(new Copy(changes.set(), acknowledged));
      fill(mirrored, acknowledged);
      return true;
    }

    private void fill(int[] mirrored, long writes) {
      for (int at : mirrored) {
        var old = drives[at];
        drives[at] = new Drive(old.set, old.proposals, old.stopped, writes, old.replica);
      }
    }

    private void setReplica(Copy replica) {
      var old = drives[home];
      drives[home] = new Drive(old.set, old.proposals, old.stopped, old.mirror, replica);
    }

    void stop() {
      var old = drives[home];
      drives[home] =
          new Drive(
              old.set, old.proposals, Optional.of(old.replica.set.id()), old.mirror, old.replica);
      story += ", stop";
    }

    @Override
    public Set<String> propose(Proposals proposals, Predicate<Set<String>> isEnough) throws Crash {
      var ids = new HashSet<String>();
      for (int at : presentDrives()) {
        var old = beforeWrite(at, ids);
        drives[at] = new Drive(old.set, proposals, old.stopped, old.mirror, old.replica);
      }
      return ids;
    }

    @Override
    public Set<String> install(MirrorSet set, Predicate<Set<String>> isEnough) throws Crash {
      setReplica(new Copy(set, drives[home].replica.writes));
      var ids = new HashSet<String>();
      // In the other order, so that the drives with the set are not always those with the proposal.
      for (int at : Arrays.stream(presentDrives()).boxed().toList().reversed()) {
        var old = beforeWrite(at, ids);
        drives[at] = new Drive(set, old.proposals, old.stopped, old.mirror, old.replica);
      }
      return ids;
    }

    private Drive beforeWrite(int at, Set<String> ids) throws Crash {
      if (writesLeft-- == 0) {
        throw new Crash();
      }
      ids.add(WITNESSES.get(at).id());
      return drives[at];
    }
  }
}
