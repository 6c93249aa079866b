package ninebark.deploy.membership;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.trust.ProcessRole;

/**
 * Compares the other members' copies of the list with the list in the index, so that the owner can
 * see whom each machine really trusts. A member that agrees is asked again only when the list
 * changes, and otherwise rarely.
 *
 * <p>Threads: one runs {@link #update}; the other methods are safe.
 */
final class ListSurvey {
  /** Members read a change within a few seconds, so a difference that lasts so long is a fault. */
  private static final Duration GRACE_TIME = Duration.ofSeconds(15);

  private static final Duration AGREEMENT_LIFETIME = Duration.ofMinutes(10);

  /** The most names that are shown from the list of one member, which may be hostile. */
  private static final int MAX_NAMES = 5;

  private final MembershipFile file;
  private final ListExchange exchange;
  private Machines compared = new Machines(List.of());

  /** The time until which each member's agreement counts, by its key. */
  private final Map<String, Deadline> agreed = new HashMap<>();

  /** The time from which the difference of each member is reported, by its key. */
  private final Map<String, Deadline> differing = new HashMap<>();

  private volatile List<MembersView.Copy> differences = List.of();
  private volatile Set<String> silentGateways = Set.of();

  ListSurvey(MembershipFile file, ListExchange exchange) {
    this.file = file;
    this.exchange = exchange;
  }

  /** Returns the copies that have differed from the index for longer than a change takes. */
  List<MembersView.Copy> differences() {
    return differences;
  }

  /**
   * Returns the silent members that only have a gateway, because nothing else connects to those.
   */
  Set<String> silentGateways() {
    return silentGateways;
  }

  /** Asks all other members now. This machine's own copy must be that of the index. */
  List<MembersView.Copy> askAll() throws IOException {
    var list = file.get().machines();
    return exchange.askForLists(_ -> true).entrySet().stream()
        .map(reply -> compare(reply.getKey(), list, reply.getValue()))
        .toList();
  }

  /** Returns true if the list has changed since the last {@link #update}. */
  boolean hasNewList() {
    return !file.get().machines().equals(compared);
  }

  /**
   * Asks the members that are due.
   *
   * @param isIndexRead false if this machine's own copy may be outdated, so that it proves nothing
   * @param isIdle true to let agreements last, because the question wakes a member
   */
  void update(boolean isIndexRead, boolean isIdle) throws IOException {
    var list = file.get().machines();
    if (!list.equals(compared)) {
      compared = list;
      agreed.clear();
    }
    agreed.values().removeIf(end -> !isIdle && end.left().isZero());
    var replies =
        exchange.askForLists(
            one -> isOnlyGateway(one) || (isIndexRead && !agreed.containsKey(one.key())));
    silentGateways =
        replies.keySet().stream()
            .filter(one -> isOnlyGateway(one) && replies.get(one).isEmpty())
            .map(Machine::name)
            .collect(Collectors.toSet());
    var found = new HashMap<String, MembersView.Copy>();
    replies.forEach((member, reply) -> {
      var copy = compare(member, list, reply);
      if (isIndexRead && copy.state() == MembersView.State.SAME) {
        agreed.put(member.key(), Deadline.after(AGREEMENT_LIFETIME));
      } else if (isIndexRead && copy.state() == MembersView.State.DIFFERENT) {
        found.put(member.key(), copy);
        differing.putIfAbsent(member.key(), Deadline.after(GRACE_TIME));
      }
    });
    differing.keySet().retainAll(found.keySet());
    found.keySet().removeIf(key -> !differing.get(key).left().isZero());
    differences = List.copyOf(found.values());
  }

  private static boolean isOnlyGateway(Machine member) {
    return member.roles().equals(Set.of(ProcessRole.GATEWAY));
  }

  private MembersView.Copy compare(Machine member, Machines ofIndex, Optional<MemberReply> reply) {
    // A machine that is still joining has no list yet.
    if (reply.filter(one -> one.outcome() != MemberReply.Outcome.NOT_YET).isEmpty()) {
      return new MembersView.Copy(member.name(), MembersView.State.NO_ANSWER, "");
    }
    var difference = difference(ofIndex, reply.get().machines().orElse(new Machines(List.of())));
    return new MembersView.Copy(
        member.name(),
        difference.isPresent() ? MembersView.State.DIFFERENT : MembersView.State.SAME,
        difference.orElse(""));
  }

  private Optional<String> difference(Machines ofIndex, Machines copy) {
    var self = file.get().self();
    if (!copy.isMember(self.key())) {
      return Optional.of("it does not trust " + self.name());
    }
    var entries = ofIndex.byKey();
    var misplaced =
        copy.members().stream()
            .filter(one ->
                Optional.ofNullable(entries.get(one.key()))
                    .filter(real -> real.version() < one.version())
                    .isPresent())
            .toList();
    return names("it also trusts ", copy.trustedBeyond(ofIndex))
        .or(() -> names("it does not trust ", ofIndex.trustedBeyond(copy)))
        .or(() -> names("it has another address for ", misplaced));
  }

  private static Optional<String> names(String before, List<Machine> machines) {
    var shown = machines.stream().limit(MAX_NAMES).map(Machine::name).toList();
    return Optional.of(
            before + String.join(", ", shown) + (machines.size() > MAX_NAMES ? " and more" : ""))
        .filter(_ -> !machines.isEmpty());
  }
}
