package ninebark.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import ninebark.storagenode.fixture.PlantedBugs;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A model-based test that runs the {@link IntruderModel}, and shows that it finds the bugs of
 * release 0.3.0.
 */
@Tag("gate")
class IntruderModelTest {
  private static final int GATE_SEED_COUNT = 24;

  @TempDir Path folder;

  /** A fix, with the edit that turns it off and a part of the message that must then appear. */
  enum Protection {
    /** A token whose invitation had just been forgotten counted as the cluster's secret. */
    ABSENCE_REFUSES(
        "AdmissionDecision",
        ".orElse(new Refused(\"it does not know this token\" + NEW_TOKEN))",
        ".orElseGet(() -> withSecret(key, applicant))",
        "gets for an old token"),
    /** Any one key holder could add an entry to a copy of the list, for ever. */
    MAJORITY(
        "Membership",
        "ListVote.count(machines, keys.fingerprint(), copies)",
        "copies.values().stream().reduce(machines, (all, copy) -> all.merge(new Machines(copy.members()))).merge(ListVote.count(machines, keys.fingerprint(), copies))",
        "the intruders whom"),
    /** Nothing showed the owner whom a storage node trusted. */
    VISIBLE_COPIES(
        "ListSurvey",
        "difference.isPresent() ?",
        "difference.isEmpty() && difference.isPresent() ?",
        "trusts after the removal"),
    /** A member wrote into the index what other members had said. */
    AUTHORITATIVE_ONLY(
        "MembershipFile",
        "current.authoritativeList()",
        "current.machines()",
        "the index must keep");

    final String source;
    final String on;
    final String off;
    final String symptom;

    Protection(String type, String on, String off, String symptom) {
      this.source = "deploy/membership/src/main/java/ninebark/deploy/membership/" + type + ".java";
      this.on = on;
      this.off = off;
      this.symptom = symptom;
    }
  }

  @Test
  void nothing_that_the_intruders_hold_is_accepted_after_the_documented_steps() throws IOException {
    var chosen = Long.getLong("ninebark.seed");
    if (chosen == null) {
      IntruderModel.run(folder, 0, Soak.choose(GATE_SEED_COUNT, 2000));
    } else {
      IntruderModel.run(folder, chosen, Integer.getInteger("ninebark.seeds", 1));
    }
  }

  @ParameterizedTest
  @EnumSource
  void a_protection_can_still_be_turned_off(Protection protection) {
    assertThat(Path.of("..", protection.source)).content().contains(protection.on);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("soak")
  void a_missing_protection_is_noticed(Protection protection) throws Exception {
    new PlantedBugs(folder).plant(protection.source, protection.on, protection.off);
    try (var loader = new PlantedBugs(folder).loader()) {
      var run =
          loader
              .loadClass(IntruderModel.class.getName())
              .getMethod("run", Path.class, long.class, int.class);
      assertThatThrownBy(() -> run.invoke(null, folder, 0L, GATE_SEED_COUNT))
          .cause()
          .hasMessageContaining(protection.symptom);
    }
  }
}
