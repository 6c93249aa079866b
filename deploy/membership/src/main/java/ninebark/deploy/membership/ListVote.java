package ninebark.deploy.membership;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.storagenode.trust.ProcessRole;

/**
 * Derives the list of members from the copies of other members, for a machine that cannot read the
 * index. Pure.
 *
 * <p>Each {@linkplain Machine#holdsKeys key holder} answers with its copy of the index's list, but
 * one of them may be stolen. So each entry is decided by the majority of those that answer, and no
 * machine votes on itself. Removals are counted first, and a removed machine has no vote on the
 * other entries. An entry that most of them lack is dropped, so whatever a thief has planted ends
 * as soon as honest members outnumber the thief again. A removal is final, because a member that
 * has missed it must not bring the machine back.
 *
 * <p>A machine's {@linkplain #ownEntry own entry} is decided apart, because a change of it stops
 * the machine.
 *
 * <p>A thief can win the vote while fewer than two honest members take part. The owner then sees in
 * the {@link ListSurvey} that the machine has another list, and corrects it with {@code --rejoin}.
 */
final class ListVote {
  private ListVote() {}

  /**
   * @param self the key of the machine that counts, whose own entry stays as it is
   * @param copies the lists that have arrived, by the key of their sender
   */
  static Machines count(Machines known, String self, Map<String, Machines> copies) {
    var reporters = reporters(known, copies);
    // A machine that the sender regards as removed gets only its own entry, and not a list.
    reporters.values().removeIf(copy -> copy.withKey(self).filter(Machine::isRemoved).isPresent());
    var own = known.byKey();
    // A key holder votes on removals too. It learns of a true removal from the index anyway,
    // whereas a false removal could keep it from the index for good.
    var voters = new HashMap<>(reporters);
    voters.putAll(reporters(known, Map.of(self, known)));
    var onRemovals = Ballots.of(voters);
    var removals =
        keys(known, reporters)
            .flatMap(
                key -> removal(Optional.ofNullable(own.get(key)), onRemovals.on(key)).stream());
    var next = known.merge(new Machines(removals.toList()));
    var remaining = reporters(next, reporters);

    var before = next.byKey();
    var onEntries = Ballots.of(remaining);
    var entries =
        keys(next, remaining)
            .filter(key -> !key.equals(self))
            .flatMap(
                key -> entry(Optional.ofNullable(before.get(key)), onEntries.on(key)).stream());
    var elected =
        new Machines(entries.toList())
            .with(known.withKey(self).orElseThrow())
            .withNewerAddresses(next);
    // Only a machine itself knows its newest address.
    for (var copy : remaining.entrySet()) {
      var claimed = copy.getValue().withKey(copy.getKey());
      if (claimed.isPresent()) {
        elected = elected.withClaim(copy.getKey(), claimed.get());
      }
    }
    return elected;
  }

  /**
   * Returns a machine's own entry as most of all other key holders have it, if they agree. It may
   * show that the machine was removed, or that a clone has taken it to a newer address. Silent
   * members count as dissenting, because a thief could otherwise stop a machine for good by being
   * the only one to answer. The only replica of the index ignores all reports, because it is the
   * authority itself.
   *
   * @param authoritative the list without the entries that other members have reported
   */
  static Optional<Machine> ownEntry(
      Machines authoritative, String self, Map<String, Machines> copies) {
    var own = authoritative.withKey(self).orElseThrow();
    if (authoritative.members(ProcessRole.INDEX).equals(List.of(own))) {
      return Optional.empty();
    }
    var opinions =
        authoritative.members().stream()
            .filter(one -> one.holdsKeys() && !one.equals(own))
            .map(one -> Optional.ofNullable(copies.get(one.key())))
            .map(copy -> copy.flatMap(list -> list.withKey(self)))
            .map(reported -> reported.map(one -> asReported(authoritative, self, one)))
            .toList();
    return majority(opinions).flatMap(opinion -> opinion);
  }

  /** Applies a report about this machine, which can never change the machine's name. */
  private static Machine asReported(Machines authoritative, String self, Machine reported) {
    return reported.isRemoved()
        ? authoritative.withKey(self).orElseThrow().removed()
        : authoritative.withClaim(self, reported).withKey(self).orElseThrow();
  }

  private static Map<String, Machines> reporters(Machines known, Map<String, Machines> copies) {
    var reporters = new HashMap<>(copies);
    reporters
        .keySet()
        .removeIf(key -> !known.isMember(key) || !known.withKey(key).orElseThrow().holdsKeys());
    return reporters;
  }

  private static Stream<String> keys(Machines known, Map<String, Machines> reporters) {
    return Stream.concat(Stream.of(known), reporters.values().stream())
        .flatMap(list -> list.all().stream())
        .map(Machine::key)
        .distinct();
  }

  /** The lists of the reporters, each by the keys of its entries. */
  private record Ballots(Map<String, Map<String, Machine>> byReporter) {
    static Ballots of(Map<String, Machines> reporters) {
      var all = new HashMap<String, Map<String, Machine>>();
      reporters.forEach((reporter, list) -> all.put(reporter, list.byKey()));
      return new Ballots(all);
    }

    /** Returns what each of the other reporters has on its list for a key. */
    List<Optional<Machine>> on(String key) {
      return byReporter.entrySet().stream()
          .filter(reporter -> !reporter.getKey().equals(key))
          .map(reporter -> Optional.ofNullable(reporter.getValue().get(key)))
          .toList();
    }
  }

  private static Optional<Machine> removal(
      Optional<Machine> known, List<Optional<Machine>> opinions) {
    var removed = opinions.stream().flatMap(Optional::stream).filter(Machine::isRemoved).toList();
    return isMajority(removed.size(), opinions)
        ? Optional.of(known.orElse(removed.getFirst()).removed())
        : Optional.empty();
  }

  /** Returns the opinion of the majority, or else the known entry. */
  private static Optional<Machine> entry(
      Optional<Machine> known, List<Optional<Machine>> opinions) {
    if (known.filter(Machine::isRemoved).isPresent()) {
      return known;
    }
    return majority(opinions).orElse(known).filter(one -> !one.isRemoved());
  }

  private static <T> Optional<T> majority(List<T> opinions) {
    return opinions.stream()
        .filter(opinion -> isMajority(Collections.frequency(opinions, opinion), opinions))
        .findFirst();
  }

  static boolean isMajority(int count, List<?> all) {
    return 2 * count > all.size();
  }
}
