package ninebark.deploy.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import ninebark.storagenode.fixture.PlantedBugs;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Looks for slow answers with the {@link SlowRequestSearch}. {@code -Dninebark.requests=PATTERN}
 * selects requests, and {@code -Dninebark.runs=COUNT} sets the number of runs for each value.
 */
@Tag("gate")
class SlowRequestsTest {
  private static final String GATEWAY = "gateway/src/main/java/ninebark/gateway/";

  @TempDir Path folder;

  /** Former bugs, each with the value that shows it and the edit that restores it. */
  enum SlowFault {
    RANGE(
        "\nrange: (bytes=0-1)",
        "protocol/request/ByteRange.java",
        "int equals = header.indexOf('=');",
        "int equals = header.matches(\"bytes\\\\s*=\\\\s*(\\\\d*)\\\\s*-\\\\s*(\\\\d*)\\\\s*\") ? header.indexOf('=') : -1;"),
    VARIABLE(
        "(?s)add-service-account.*(arn:aws:s3:::a/\\*)",
        "access/policy/MinioPolicy.java",
        "Texts.matches(VARIABLE, resource)",
        "java.util.regex.Pattern.compile(VARIABLE.pattern()).matcher(resource).results()"),
    WILDCARD(
        "\"aws:Referer\":\"(\\*)\"",
        "access/policy/Policy.java",
        "budget.spendOnMatching(steps);",
        ""),
    LOGIN_NAME(
        "LDAPUsername=(a)",
        "access/federation/LdapDirectory.java",
        "name.length() > MAX_TYPED_CHARS",
        "false");

    final String value;
    final String source;
    final String on;
    final String off;

    SlowFault(String value, String source, String on, String off) {
      this.value = value;
      this.source = source;
      this.on = on;
      this.off = off;
    }
  }

  @Test
  void no_value_makes_a_request_slow_and_the_costliest_ones_do_not_stop_other_clients()
      throws Exception {
    var faults =
        search(
            System.getProperty("ninebark.requests", ""),
            Integer.getInteger("ninebark.runs", Soak.choose(1, 6)),
            Soak.choose(false, true));

    assertThat(String.join("\n", faults)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  @Tag("soak")
  void a_missing_fix_is_noticed(SlowFault fault) throws Exception {
    new PlantedBugs(folder).plant(GATEWAY + fault.source, fault.on, fault.off);

    var faults = search(fault.value, 0, false);

    System.out.println(faults);
    assertThat(faults).isNotEmpty();
  }

  @SuppressWarnings("unchecked")
  private List<String> search(String selected, int runsPerValue, boolean isLongForm)
      throws Exception {
    var search =
        new ProbingLoader(folder)
            .loadClass(SlowRequestSearch.class.getName())
            .getConstructor(Path.class, String.class, int.class, boolean.class, long.class)
            .newInstance(
                folder.resolve("data"), selected, runsPerValue, isLongForm, Seeds.choose());
    return ((Callable<List<String>>) search).call();
  }
}
