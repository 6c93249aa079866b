package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Holds the sources of all tests to the habits that keep the gate readable and repeatable. */
class TestHabitsTest {
  @Test
  void tests_are_named_as_sentences_with_underscores() throws IOException {
    assertThat(
            find(
                "@(?:Test|Property|ParameterizedTest|TestFactory)\\b[^{;]*?\\s\\w*[A-Z]\\w*\\([^)]*\\)\\s*(?:throws [^{;]*)?\\{",
                "TestHabitsTest"))
        .isEmpty();
  }

  /** The simulation has virtual time. The abusive clients run without the fixtures. */
  @Test
  void tests_neither_sleep_nor_read_stack_traces() throws IOException {
    assertThat(
            find(
                "(?:\\.|::)(?:sleep|parkNanos|getStackTrace|getAllStackTraces)\\b",
                "simulation/.*|Pace|AbusiveClients"))
        .as("await a condition with Waiting, or set a pace with Pace")
        .isEmpty();
  }

  @Test
  void only_the_long_runs_draw_new_seeds() throws IOException {
    assertThat(
            find(
                "(?i:seed)\"?,? (?:= )?System\\.nanoTime\\(\\)|new Random\\(\\)|getLong\\(\"seeds?\"",
                "AbusiveClients"))
        .as("take the seed from Seeds.choose()")
        .isEmpty();
  }

  /** Returns the matches in the sources of all tests, except in the classes that are exempt. */
  private static List<String> find(String forbidden, String exempt) throws IOException {
    return ProjectFiles.find(ProjectFiles.testSources(), forbidden, exempt);
  }
}
