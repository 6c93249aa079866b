package ninebark.deploy.admin.user;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.services.admin.ActionRisk;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Checks policy documents without a server, with the parser of the gateways. */
@Command(
    name = "policy",
    description = {
      "Show the first mistake of each statement in a policy document.",
      "",
      "The exit status is 0 if there is none, otherwise 1. No server is needed.",
      ""
    })
public final class PolicyCommand implements Callable<Integer> {
  private static final JsonMapper JSON = new JsonMapper();
  private static final String VERSION_WITH_VARIABLES = "2012-10-17";

  @Parameters(paramLabel = "FILE", description = "The policy document.")
  private Path file;

  @Option(
      names = "--kind",
      paramLabel = "KIND",
      defaultValue = "IDENTITY",
      description =
          "Use of the policy: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}, for"
              + " users, groups and roles).")
  private PolicyKind kind;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException {
    var text = Files.readString(file);
    var mistakes = mistakes(kind, text);
    var out = spec.commandLine().getOut();
    mistakes.forEach(mistake -> out.println(file + ": " + mistake));
    if (mistakes.isEmpty()) {
      out.println(file + ": no mistakes");
    }
    warning(text).ifPresent(warning -> out.println(file + ": warning: " + warning));
    return mistakes.isEmpty() ? 0 : 1;
  }

  private Optional<String> warning(String text) {
    try {
      return kind == PolicyKind.IDENTITY
          ? ActionRisk.warning(JSON.readTree(text))
          : Optional.empty();
    } catch (JacksonException notJson) {
      return Optional.empty();
    }
  }

  private static List<String> mistakes(PolicyKind kind, String text) {
    var first = mistake(kind, text);
    if (first.isEmpty()) {
      return List.of();
    }
    // The parser stops at the first mistake, so each statement is also parsed alone.
    var mistakes = new ArrayList<String>();
    boolean isInStatement = false;
    int number = 0;
    for (var statement : statements(text)) {
      number++;
      var found = mistake(kind, statement.toString());
      isInStatement |= found.equals(first);
      if (found.isPresent()) {
        mistakes.add("statement " + number + ": " + found.get());
      }
    }
    if (!isInStatement) {
      mistakes.addFirst(first.get());
    }
    return List.copyOf(mistakes);
  }

  private static Optional<String> mistake(PolicyKind kind, String text) {
    try {
      var _ = Policy.parse(kind, text);
      return Optional.empty();
    } catch (S3Exception refused) {
      return Optional.of(refused.messageWithDetail());
    }
  }

  /** Returns a policy for each statement of a document; none if the document is not JSON. */
  private static List<JsonNode> statements(String text) {
    try {
      var document = JSON.readTree(text);
      var found = document.path("Statement");
      var policies = new ArrayList<JsonNode>();
      for (var statement : found.isArray() ? found : List.of(found)) {
        var policy = JSON.createObjectNode();
        if (document.path("Version").asString("").equals(VERSION_WITH_VARIABLES)) {
          policy.put("Version", VERSION_WITH_VARIABLES);
        }
        policies.add(policy.set("Statement", statement));
      }
      return found.isMissingNode() ? List.of() : policies;
    } catch (JacksonException notJson) {
      return List.of();
    }
  }
}
