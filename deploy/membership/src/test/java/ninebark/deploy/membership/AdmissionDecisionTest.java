package ninebark.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import ninebark.deploy.membership.AdmissionDecision.Converted;
import ninebark.deploy.membership.AdmissionDecision.Granted;
import ninebark.deploy.membership.AdmissionDecision.Known;
import ninebark.deploy.membership.AdmissionDecision.NotYet;
import ninebark.deploy.membership.AdmissionDecision.Outcome;
import ninebark.deploy.membership.AdmissionDecision.Refused;
import ninebark.storagenode.trust.Credential;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.ProcessRole;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Holds every combination of the decision's inputs to the rules of admission. */
class AdmissionDecisionTest {
  private static final UUID CLUSTER = new UUID(1, 1);
  private static final Instant NOW = Instant.parse("2027-01-02T00:00:00Z");
  private static final Set<ProcessRole> STORAGE = Set.of(ProcessRole.STORAGE);
  private static final String PUBLIC_KEY = Base64.getEncoder().encodeToString(new byte[] {1});
  private static final String KEY = MemberKeys.fingerprint(PUBLIC_KEY);
  private static final List<Case> CASES = new ArrayList<>();

  /** The credential that was proved, and what has become of it since. */
  private enum Proof {
    UNUSED_TOKEN,
    TOKEN_USED_BY_CALLER,
    TOKEN_USED_BY_ANOTHER,
    EXPIRED_TOKEN,
    EXPIRED_TOKEN_OF_CALLER,
    TOKEN_OF_OLD_ROOT_KEY,
    FORGOTTEN_TOKEN,
    TOKEN_THAT_EQUALS_THE_SECRET,
    SECRET,
    REPLACED_SECRET,
    WITHDRAWN_SECRET;

    boolean isValid() {
      return this == UNUSED_TOKEN || this == TOKEN_USED_BY_CALLER || this == SECRET;
    }

    Credential credential() {
      return switch (this) {
        case SECRET, WITHDRAWN_SECRET -> new Credential.ClusterSecret("secret");
        case REPLACED_SECRET -> new Credential.ClusterSecret("old secret");
        case FORGOTTEN_TOKEN -> new Credential.Token("old token");
        case TOKEN_THAT_EQUALS_THE_SECRET -> new Credential.Token("secret");
        default -> new Credential.Token("token");
      };
    }

    Membership.Invitation invitation(Set<ProcessRole> roles) {
      var user =
          switch (this) {
            case TOKEN_USED_BY_CALLER, EXPIRED_TOKEN_OF_CALLER -> Optional.of(KEY);
            case TOKEN_USED_BY_ANOTHER -> Optional.of("another key");
            default -> Optional.<String>empty();
          };
      return new Membership.Invitation(
          "token",
          NOW.minusSeconds(this == EXPIRED_TOKEN || this == EXPIRED_TOKEN_OF_CALLER ? 1 : 0),
          this == TOKEN_OF_OLD_ROOT_KEY ? 1 : 2,
          Optional.empty(),
          user,
          roles,
          Set.of());
    }
  }

  private enum Caller {
    STRANGER,
    STORAGE_NODE,
    KEY_HOLDER,
    REMOVED
  }

  /** Further facts, each of which holds or does not. */
  private enum Fact {
    TOKEN_IS_FOR_STORAGE,
    CLAIMS_CONVERSION,
    NAMES_ANOTHER_KEY,
    TAKES_ADDRESS_OF_MEMBER,
    ROOT_KEY_IS_PROTECTED,
    INDEX_IS_NOT_READ,
    INVITER_LEAVES
  }

  private record Case(
      Proof proof, Caller caller, Set<ProcessRole> wished, List<Fact> facts, Outcome outcome) {
    boolean has(Fact fact) {
      return facts.contains(fact);
    }

    Optional<Machine> admitted() {
      return switch (outcome) {
        case Granted granted -> Optional.of(granted.machine());
        case Known known -> Optional.of(known.machine());
        case Converted converted -> Optional.of(converted.machine());
        case Refused _, NotYet _ -> Optional.empty();
      };
    }
  }

  @BeforeAll
  static void decideAll() throws IOException {
    var keys = MemberKeys.generate(CLUSTER, NOW);
    var all = List.of(Fact.values());
    for (var proof : Proof.values()) {
      for (var caller : Caller.values()) {
        for (var wished : List.of(Set.<ProcessRole>of(), STORAGE, ProcessRole.ALL)) {
          for (int bits = 0; bits < 1 << all.size(); bits++) {
            int chosen = bits;
            var facts = all.stream().filter(one -> (chosen >> all.indexOf(one) & 1) == 1).toList();
            CASES.add(
                new Case(proof, caller, wished, facts, decide(keys, proof, caller, wished, facts)));
          }
        }
      }
    }
  }

  private static Outcome decide(
      MemberKeys keys, Proof proof, Caller caller, Set<ProcessRole> wished, List<Fact> facts) {
    var list =
        new Machines(
            List.of(
                machine("inviter", keys.fingerprint(), ProcessRole.ALL),
                machine("other", "another key", ProcessRole.ALL)));
    list =
        switch (caller) {
          case STRANGER -> list;
          case STORAGE_NODE -> list.with(machine("caller", KEY, STORAGE));
          case KEY_HOLDER -> list.with(machine("caller", KEY, ProcessRole.ALL));
          case REMOVED -> list.with(machine("caller", KEY, ProcessRole.ALL).removed());
        };
    var stage =
        facts.contains(Fact.INVITER_LEAVES) ? Membership.Stage.LEAVING : Membership.Stage.MEMBER;
    var roles = facts.contains(Fact.TOKEN_IS_FOR_STORAGE) ? STORAGE : ProcessRole.ALL;
    var applicant =
        new Applicant(
            "caller",
            Optional.empty(),
            facts.contains(Fact.TAKES_ADDRESS_OF_MEMBER) ? "other" : "caller",
            Machine.DEFAULT_PORT,
            false,
            wished,
            facts.contains(Fact.NAMES_ANOTHER_KEY) ? keys.publicKey() : PUBLIC_KEY,
            Optional.of(new Applicant.Converted(CLUSTER, Optional.empty()))
                .filter(_ -> facts.contains(Fact.CLAIMS_CONVERSION)));
    return new AdmissionDecision(
            CLUSTER,
            Membership.of(stage, keys).with(list).withInvitation(proof.invitation(roles), NOW),
            list,
            !facts.contains(Fact.INDEX_IS_NOT_READ),
            Optional.of("secret").filter(_ -> proof != Proof.WITHDRAWN_SECRET),
            2,
            facts.contains(Fact.ROOT_KEY_IS_PROTECTED),
            NOW)
        .decide(proof.credential(), KEY, applicant);
  }

  private static Machine machine(String name, String key, Set<ProcessRole> roles) {
    return Machine.of(name, name, JoinOptions.parseAddress(name), key, roles);
  }

  private static void assertForAdmitted(Consumer<Case> rule) {
    assertThat(CASES).filteredOn(one -> one.admitted().isPresent()).isNotEmpty().allSatisfy(rule);
  }

  @Test
  void a_credential_that_is_not_valid_now_is_refused_whatever_else_holds() {
    assertThat(CASES)
        .filteredOn(one -> !one.proof.isValid())
        .isNotEmpty()
        .allMatch(one -> one.outcome instanceof Refused);
  }

  @Test
  void a_valid_credential_admits_an_ordinary_machine() {
    assertThat(CASES)
        .filteredOn(one -> one.proof.isValid() && one.caller != Caller.REMOVED)
        .filteredOn(one -> one.facts.isEmpty() && one.wished.isEmpty())
        .hasSize(9)
        .allMatch(one -> one.admitted().isPresent());
  }

  @Test
  void a_token_needs_an_az_once_each_az_has_several_machines() throws IOException {
    var keys = MemberKeys.generate(CLUSTER, NOW);
    var gateway = Set.of(ProcessRole.GATEWAY);
    var list = new Machines(List.of(machine("inviter", keys.fingerprint(), gateway)));
    var refused = new ArrayList<String>();
    for (var name : List.of("a1", "a2", "b1", "b2")) {
      var address = JoinOptions.parseAddress(name);
      list = list.with(Machine.of(name, name.substring(0, 1), address, name, ProcessRole.ALL));
      for (var proof : List.of(Proof.UNUSED_TOKEN, Proof.SECRET)) {
        for (var az : List.of(Optional.<String>empty(), Optional.of("new"))) {
          var own =
              Membership.of(Membership.Stage.MEMBER, keys)
                  .with(list)
                  .withInvitation(proof.invitation(STORAGE), NOW);
          var applicant =
              new Applicant(
                  "caller", az, "caller", 9002, false, STORAGE, PUBLIC_KEY, Optional.empty());
          var decision =
              new AdmissionDecision(CLUSTER, own, list, true, Optional.of("secret"), 2, false, NOW);
          if (decision.decide(proof.credential(), KEY, applicant) instanceof Refused(var reason)) {
            refused.add("%s, %s, %s: %s".formatted(name, proof, az.isPresent(), reason));
          }
        }
      }
    }

    assertThat(refused)
        .singleElement()
        .asString()
        .startsWith("b2, UNUSED_TOKEN, false: ")
        .contains("grouped into a, b", "--az");
  }

  @Test
  void only_the_proved_key_is_admitted_and_never_a_removed_one() {
    assertForAdmitted(one -> {
      assertThat(one.admitted().orElseThrow().key()).isEqualTo(KEY);
      assertThat(one.caller).isNotEqualTo(Caller.REMOVED);
      assertThat(one.facts).doesNotContain(Fact.NAMES_ANOTHER_KEY, Fact.INVITER_LEAVES);
    });
  }

  @Test
  void the_list_or_else_the_invitation_decides_the_roles() {
    assertForAdmitted(one -> {
      boolean onlyStores =
          switch (one.caller) {
            case STORAGE_NODE -> true;
            case KEY_HOLDER, REMOVED -> false;
            case STRANGER ->
                one.proof == Proof.SECRET
                    ? one.wished.equals(STORAGE)
                    : one.has(Fact.TOKEN_IS_FOR_STORAGE);
          };
      assertThat(one.admitted().orElseThrow().roles())
          .isEqualTo(onlyStores ? STORAGE : ProcessRole.ALL);
      assertThat(onlyStores || !one.has(Fact.ROOT_KEY_IS_PROTECTED)).isTrue();
    });
  }

  @Test
  void a_token_is_bound_to_its_user_and_gives_nothing_that_its_invitation_lacks() {
    assertThat(CASES)
        .filteredOn(one -> one.proof != Proof.SECRET && one.admitted().isPresent())
        .isNotEmpty()
        .allMatch(one ->
            switch (one.outcome) {
              case Granted granted ->
                  granted.invitation().isPresent()
                      && granted.replaced().isEmpty()
                      && granted.acceptedLosses().isEmpty()
                      && !one.has(Fact.TAKES_ADDRESS_OF_MEMBER);
              case Known known ->
                  known.invitation().isPresent() && !one.has(Fact.INDEX_IS_NOT_READ);
              case Converted _, Refused _, NotYet _ -> false;
            });
  }
}
