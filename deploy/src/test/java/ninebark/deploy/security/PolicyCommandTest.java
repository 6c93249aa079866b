package ninebark.deploy.security;

import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PolicyCommandTest {
  private static final String VALID =
      "{'Sid': 'read', 'Effect': 'Allow', 'Action': 's3:GetObject', 'Resource': '*'}";

  @TempDir Path folder;

  private String check(int exitCode, String document, String... options) throws Exception {
    var file = Files.writeString(folder.resolve("policy.json"), document.replace('\'', '"'));
    var arguments = new String[options.length + 3];
    arguments[0] = "check";
    arguments[1] = "policy";
    arguments[2] = file.toString();
    System.arraycopy(options, 0, arguments, 3, options.length);
    return printed(exitCode, arguments).replace(file + ": ", "");
  }

  @Test
  void a_valid_policy_has_no_mistakes() throws Exception {
    assertThat(check(0, "{'Version': '2012-10-17', 'Statement': " + VALID + "}"))
        .isEqualToIgnoringNewLines("no mistakes");
  }

  @Test
  void each_statement_with_a_mistake_is_shown() throws Exception {
    var unknownEffect = VALID.replace("Allow", "Permit");
    var noAction = "{'Effect': 'Allow', 'Resource': '*'}";
    assertThat(check(1, "{'Statement': [%s, %s, %s]}".formatted(unknownEffect, VALID, noAction)))
        .hasLineCount(2)
        .contains("statement 1: Invalid effect: Permit")
        .contains("statement 3: Missing required field Action");
  }

  @Test
  void mistakes_outside_of_statements_are_shown_once() throws Exception {
    assertThat(check(1, "{'Version': '2026', 'Statement': [%s, %s]}".formatted(VALID, VALID)))
        .isEqualToIgnoringNewLines("The policy must contain a valid version string");
    assertThat(check(1, "{'Statement': [%s, %s]}".formatted(VALID, VALID)))
        .isEqualToIgnoringNewLines("Statement IDs (SID) in a single policy must be unique.");
  }

  @Test
  void a_text_that_is_not_json_has_a_line() throws Exception {
    assertThat(check(1, "{\n'Statement': }")).contains("line 2, column 14").hasLineCount(1);
  }

  @Test
  void a_policy_of_a_bucket_needs_principals() throws Exception {
    assertThat(check(1, "{'Statement': " + VALID + "}", "--kind", "bucket"))
        .isEqualToIgnoringNewLines("statement 1: Missing required field Principal");
  }

  @Test
  void actions_that_equal_an_administrator_get_a_warning() throws Exception {
    var policy =
        "{'Version': '2012-10-17', 'Statement': {'Effect': 'Allow', %s, 'Resource': '%s'}}";
    assertThat(check(0, policy.formatted("'Action': 'ninebark:Export*'", "*")))
        .contains("warning", "ninebark:ExportIdentities");
    assertThat(check(0, policy.formatted("'Action': 'admin:CreateUser'", "*")))
        .contains("warning", "admin:CreateUser");
    assertThat(check(0, policy.formatted("'NotAction': 'iam:*'", "*"))).contains("warning");
    assertThat(
            check(
                0,
                policy.formatted("'Action': 'iam:PutUser*'", "arn:aws:iam::473060472397:user/*")))
        .contains("iam:PutUserPolicy");
    for (var resource : List.of("arn:aws:s3:::photos/*", "arn:aws:iam::*:user/${aws:username}")) {
      assertThat(check(0, policy.formatted("'Action': ['s3:*', 'iam:CreateAccessKey']", resource)))
          .doesNotContain("warning");
    }
  }
}
