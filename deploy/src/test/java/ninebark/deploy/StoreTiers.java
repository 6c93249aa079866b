package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import ninebark.deploy.admin.tier.TierCommand;
import ninebark.storagenode.fixture.Waiting;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs {@code ninebark lifecycle tier} for the store in a data folder.
 *
 * @param environment has the provider's access key
 */
record StoreTiers(Path data, Map<String, String> environment) {
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** Returns the exit code and the output. */
  String run(String... arguments) {
    return CommandOutput.withExitCode(
        new TierCommand(environment),
        Stream.concat(Stream.of(arguments), Stream.of("--data", "" + data)).toList());
  }

  String succeed(String... arguments) {
    var printed = run(arguments);
    assertThat(printed).startsWith("0 ");
    return printed;
  }

  /** Ends the hold after a restore, which also resumes the tiers that were taken over. */
  void resumeAfterRestore() {
    CommandOutput.succeed(new RecoverCommand(environment), "resume", "--yes", "--data", "" + data);
  }

  /** Runs {@code recover store} on the running store, and returns its exit code and output. */
  String recoverStore(String... options) {
    var arguments = new ArrayList<>(List.of("store", "--data", "" + data));
    arguments.addAll(List.of(options));
    return CommandOutput.withExitCode(new RecoverCommand(environment), arguments);
  }

  /** Returns the sum of a field of the usage of all tiers. */
  long sum(String field) {
    return JsonMapper.shared()
        .readTree(run("list", "--json").substring(2))
        .required("usage")
        .valueStream()
        .mapToLong(usage -> usage.required(field).asLong())
        .sum();
  }

  void await(String field, long expected) throws Exception {
    Waiting.awaitAsserted(TIMEOUT, () -> assertThat(sum(field)).as(field).isEqualTo(expected));
  }
}
