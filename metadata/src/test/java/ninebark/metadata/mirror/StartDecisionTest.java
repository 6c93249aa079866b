package ninebark.metadata.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.metadata.folder.ChecksummedText;
import ninebark.metadata.mirror.Holding.Unreadable;
import ninebark.metadata.mirror.Quorum.Witness;
import ninebark.storagenode.DiskId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The cases that {@link OneHistoryTest} does not enumerate: drives that are damaged, emptied or
 * failing, sets of release 0.4.0, and recoveries. Each drive is named by a letter.
 */
class StartDecisionTest {
  private static final int EPOCH = 5;
  private static final MirrorSet SET = set(EPOCH, 3);

  private static MirrorSet set(int epoch, int driveCount) {
    return new MirrorSet(epoch, new UUID(1, epoch), driveCount, List.of(disk('b')));
  }

  private static DiskId disk(char drive) {
    return new DiskId(new UUID(0, drive));
  }

  private static List<Witness> witnesses(String drives) {
    return drives.chars().mapToObj(Character::toString).map(id -> new Witness(id, id, id)).toList();
  }

  private static String names(List<Witness> witnesses) {
    return witnesses.stream().map(Witness::id).collect(Collectors.joining());
  }

  private static Quorum quorum(int epoch, String drives) {
    return new Quorum(epoch, new UUID(1, epoch), witnesses(drives));
  }

  private static Proposals proposals(History history, Quorum... quorums) {
    return new Proposals("", history, List.of(quorums));
  }

  private static Holding holding(
      char drive, MirrorSet set, Proposals proposals, Unreadable unreadable) {
    var witness = witnesses(Character.toString(drive)).getFirst();
    return new Holding(
        witness, Optional.of(disk(drive)), set, proposals, Optional.empty(), unreadable);
  }

  private static Holding holding(char drive, MirrorSet set, Quorum... quorums) {
    return holding(drive, set, proposals(History.FIRST, quorums), Unreadable.NOTHING);
  }

  private static Holding holding(char drive, int epoch, History history) {
    return holding(
        drive, set(epoch, 3), proposals(history, quorum(epoch, "abc")), Unreadable.NOTHING);
  }

  private static StartDecision decide(MirrorSet replica, Holding... holdings) {
    return StartDecision.of(List.of(holdings), replica, Set.of());
  }

  /** Of three drives, 'a' is sound and 'c' is away, so the start depends on the mirror 'b'. */
  @ParameterizedTest
  @CsvSource({
    // set, last proposal, unreadable file, waits for, may restore
    "5, 5, NOTHING,   '', true",
    "4, 5, NOTHING,   '', true",
    "4, 4, NOTHING,   '', false",
    "4, 0, NOTHING,   '', false",
    "0, 5, NOTHING,   '', true",
    "5, 0, NOTHING,   '', true",
    "0, 0, NOTHING,   bc, true",
    "0, 5, SET,       '', true",
    "0, 0, SET,       bc, true",
    "0, 6, SET,       bc, true",
    "5, 0, PROPOSALS, bc, true"
  })
  void a_drive_has_no_vote_if_it_may_hide_a_later_set_and_no_mirror_if_it_is_an_old_copy(
      int epoch, int proposed, Unreadable unreadable, String awaited, boolean hasMirror) {
    var set = epoch == 0 ? MirrorSet.NONE : set(epoch, 3);
    var proposals =
        proposed == 0 ? Proposals.NONE : proposals(History.FIRST, quorum(proposed, "abc"));

    var start =
        decide(
            SET, holding('a', SET, quorum(EPOCH, "abc")), holding('b', set, proposals, unreadable));

    assertThat(names(start.missing().stream().distinct().toList())).isEqualTo(awaited);
    assertThat(start.mirrors().contains(disk('b'))).isEqualTo(hasMirror);
  }

  @Test
  void an_empty_drive_has_no_vote_for_a_set_that_it_should_have_but_one_for_a_proposal() {
    var ours = holding('a', SET, quorum(EPOCH, "a"), quorum(EPOCH + 1, "abc"));

    assertThat(decide(SET, ours, holding('b', MirrorSet.NONE)).missing()).isEmpty();
    assertThat(names(decide(SET, ours).missing())).isEqualTo("bc");
  }

  @Test
  void another_set_of_the_same_epoch_neither_replaces_the_replica_nor_offers_its_mirror() {
    var other = new MirrorSet(EPOCH, new UUID(2, 2), 3, SET.disks());
    var itsQuorum = new Quorum(EPOCH, other.id(), witnesses("bde"));

    var start =
        decide(
            SET,
            holding('a', SET, quorum(EPOCH, "acd")),
            holding('c', SET, quorum(EPOCH, "acd")),
            holding('b', other, itsQuorum));

    assertThat(start.isReplicaCurrent()).isTrue();
    assertThat(start.mirrors()).isEmpty();
    assertThat(start.missing()).isEmpty();
  }

  /** Beside the drives with the set, an empty and a damaged one are present. */
  @ParameterizedTest
  @CsvSource({
    // drives of the set, those present, has the replica, starts
    "1, 0, true,  true",
    "2, 1, true,  true",
    "2, 1, false, false",
    "2, 2, false, true",
    "3, 1, true,  false",
    "3, 2, false, true",
    "6, 2, true,  false",
    "6, 3, true,  true",
    "6, 3, false, false",
    "6, 4, false, true"
  })
  void a_set_of_an_earlier_release_needs_most_of_its_drives_or_half_of_them_with_the_replica(
      int driveCount, int presentCount, boolean hasReplica, boolean starts) {
    var set = set(EPOCH, driveCount);
    var holdings = new ArrayList<Holding>();
    holdings.add(holding('x', MirrorSet.NONE));
    holdings.add(holding('y', set, Proposals.NONE, Unreadable.PROPOSALS));
    for (char drive = 'a'; drive < 'a' + presentCount; drive++) {
      holdings.add(holding(drive, set));
    }

    var start = StartDecision.of(holdings, hasReplica ? set : MirrorSet.NONE, Set.of());

    assertThat(start.missing().isEmpty()).isEqualTo(starts);
  }

  /** Drives of which only some store proposals and sets. Each write ends as early as it may. */
  private static final class Drives implements SetChanges.Storage {
    private final String takingProposals;
    private final String takingSets;
    private final List<Proposals> proposed = new ArrayList<>();
    private String withProposal = "";
    private String withSet = "";

    Drives(String takingProposals, String takingSets) {
      this.takingProposals = takingProposals;
      this.takingSets = takingSets;
    }

    @Override
    public Set<String> propose(Proposals proposals, Predicate<Set<String>> isEnough) {
      proposed.add(proposals);
      withProposal = write(takingProposals, isEnough);
      return ids(withProposal);
    }

    @Override
    public Set<String> install(MirrorSet set, Predicate<Set<String>> isEnough) {
      withSet = write(takingSets, isEnough);
      return ids(withSet);
    }

    private static String write(String drives, Predicate<Set<String>> isEnough) {
      int count = 0;
      while (count < drives.length() && !isEnough.test(ids(drives.substring(0, count)))) {
        count++;
      }
      return drives.substring(0, count);
    }

    private static Set<String> ids(String drives) {
      return witnesses(drives).stream().map(Witness::id).collect(Collectors.toSet());
    }
  }

  private static SetChanges afterStartWithTwoOfThree() {
    var quorum = quorum(EPOCH, "abc");
    return new SetChanges(decide(SET, holding('a', SET, quorum), holding('b', SET, quorum)));
  }

  @ParameterizedTest
  @CsvSource({
    // present, store the proposal, store the set, have the proposal, have the set, are witnesses
    "abc,     abc,   abc,   ab,   ab,  abc",
    "abcde,   abcde, abcde, abc,  abc, abcde",
    "ade,     deab,  dea,   deab, de,  ade",
    "abcdefg, abc,   abc,   ab,   ab,  abc"
  })
  void a_change_waits_for_most_of_the_old_and_of_the_new_drives_and_leaves_failing_ones_out(
      String present,
      String takingProposals,
      String takingSets,
      String withProposal,
      String withSet,
      String witnesses)
      throws IOException {
    var changes = afterStartWithTwoOfThree();
    var drives = new Drives(takingProposals, takingSets);

    changes.publish(witnesses(present), List.of(), drives);

    assertThat(List.of(drives.withProposal, drives.withSet, names(changes.witnesses())))
        .containsExactly(withProposal, withSet, witnesses);
    assertThat(drives.proposed).map(Proposals::lastEpoch).isSorted().doesNotHaveDuplicates();
    assertThat(changes.set().epoch()).isGreaterThan(EPOCH);
  }

  @ParameterizedTest
  @CsvSource({
    // present, store the proposal, store the set, have the set
    "abc, a,   abc, ''",
    "ade, ade, ade, ''",
    "abc, abc, a,   a",
    "ab,  ab,  a,   a"
  })
  void a_change_fails_if_too_few_drives_store_its_proposal_or_its_set(
      String present, String takingProposals, String takingSets, String withSet) {
    var drives = new Drives(takingProposals, takingSets);

    assertThatThrownBy(
            () -> afterStartWithTwoOfThree().publish(witnesses(present), List.of(), drives))
        .isInstanceOf(MissingDrivesException.class);
    assertThat(drives.withSet).isEqualTo(withSet);
  }

  @Test
  void no_set_is_stored_if_further_drives_fail_while_the_proposal_is_repeated() {
    var replies = new ArrayList<>(List.of("abde", "ab"));
    var storage =
        new SetChanges.Storage() {
          @Override
          public Set<String> propose(Proposals proposals, Predicate<Set<String>> isEnough) {
            return Drives.ids(replies.removeFirst());
          }

          @Override
          public Set<String> install(MirrorSet set, Predicate<Set<String>> isEnough) {
            throw new AssertionError("only half of its drives know the proposal of " + set);
          }
        };

    assertThatThrownBy(
            () -> afterStartWithTwoOfThree().publish(witnesses("abcdefgh"), List.of(), storage))
        .isInstanceOf(MissingDrivesException.class);
  }

  @Test
  void a_recovery_needs_no_quorum_and_wins_against_the_drives_that_it_has_given_up()
      throws IOException {
    var changes = new SetChanges(decide(SET, holding('a', EPOCH, History.FIRST)));
    var drives = new Drives("a", "a");
    changes.branchAfter(EPOCH);
    changes.publish(witnesses("a"), List.of(), drives);
    var recovered = holding('a', changes.set(), drives.proposed.getLast(), Unreadable.NOTHING);
    var later = holding('b', EPOCH + 1000, History.FIRST);
    var earlier = holding('c', EPOCH, History.FIRST);

    var start = decide(MirrorSet.NONE, later, earlier, recovered);

    assertThat(start.newest()).isEqualTo(changes.set());
    assertThat(start.missing()).isEmpty();
    assertThat(start.history()).isEqualTo(changes.history()).isNotEqualTo(History.FIRST);
    assertThat(start.history().supersedes(start.newest(), earlier)).isTrue();
    assertThat(start.history().supersedes(start.newest(), later)).isFalse();
  }

  @Test
  void the_history_is_that_of_the_newest_set_although_a_recovery_was_proposed_elsewhere() {
    var abandoned = proposals(History.FIRST.branchAfter(1), quorum(EPOCH + 1000, "b"));

    var start =
        decide(
            SET,
            holding('a', EPOCH, History.FIRST),
            holding('b', set(1, 3), abandoned, Unreadable.NOTHING));

    assertThat(start.history()).isEqualTo(History.FIRST);
  }

  /** A mirror that is superseded is overwritten, whereas any other is kept for the owner. */
  @ParameterizedTest
  @CsvSource({
    // the epochs after which recoveries have branched, that of the mirror, is superseded
    "'',     199, true",
    "'',     200, true",
    "'',     201, false",
    "10,     10,  true",
    "10,     11,  false",
    "0,      1,   false",
    "10 150, 10,  true",
    "10 150, 11,  false",
    "10 7,   7,   true",
    "10 7,   8,   false",
    "10 0,   8,   false"
  })
  void a_mirror_is_superseded_only_if_each_recovery_since_has_kept_its_changes(
      String branches, int epoch, boolean isSuperseded) {
    var history = History.FIRST;
    for (var last : branches.isEmpty() ? new String[0] : branches.split(" ", -1)) {
      history = history.branchAfter(Long.parseLong(last));
    }

    assertThat(history.supersedes(set(200, 3), holding('b', epoch, History.FIRST)))
        .isEqualTo(isSuperseded);
  }

  @Test
  void a_mirror_of_another_set_with_the_same_epoch_is_not_superseded() {
    var other = new MirrorSet(EPOCH, new UUID(2, 2), 3, List.of());

    assertThat(History.FIRST.supersedes(SET, holding('b', other))).isFalse();
  }

  @Test
  void sets_and_proposals_keep_the_format_in_which_drives_store_them(@TempDir Path folder)
      throws IOException {
    var witness = new Witness("w/1", "", "/mnt/a, b");
    var history = new History(new UUID(0, 7), Map.of(new UUID(0, 0), 4L));
    var proposals =
        proposals(history, quorum(4, ""), new Quorum(EPOCH, SET.id(), List.of(witness)))
            .heldBy("w/1");
    var stored = folder.resolve("stored");
    var written = folder.resolve("written");

    ChecksummedText.write(
        stored,
        """
        ninebark-index-quorums 1
        holder w/1
        history 00000000-0000-0000-0000-000000000007
        inherited 00000000-0000-0000-0000-000000000000 4
        quorum 4 00000000-0000-0001-0000-000000000004
        quorum 5 00000000-0000-0001-0000-000000000005 w%2F1,,%2Fmnt%2Fa%2C+b
        """);
    proposals.write(written);
    assertThat(Proposals.read(stored)).isEqualTo(proposals);
    assertThat(written).hasSameBinaryContentAs(stored);

    ChecksummedText.write(
        stored,
        """
        ninebark-index-mirrors 1
        epoch 5 00000000-0000-0001-0000-000000000005
        devices 3
        mirror 00000000-0000-0000-0000-000000000062
        """);
    SET.write(written);
    assertThat(MirrorSet.read(stored)).isEqualTo(SET);
    assertThat(written).hasSameBinaryContentAs(stored);

    MirrorSet.NONE.write(written);
    assertThat(MirrorSet.read(written)).isEqualTo(MirrorSet.NONE);
  }
}
