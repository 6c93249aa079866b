package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LinkFindingsTest {
  /** "a+b9" is a connection from a to b that is nine seconds old, and "a-b9" a lost connection. */
  private static Links links(String text) {
    return new Links(
        Stream.of(text.split(" ", -1))
            .map(it ->
                new Links.Link(
                    it.substring(0, 1),
                    it.substring(2, 3),
                    Optional.of(25_340L).filter(_ -> it.contains("+")),
                    Long.parseLong(it.substring(3))))
            .toList());
  }

  @ParameterizedTest
  @CsvSource({
    "cut, a-b9 b-a9 c+a9 c+b9, 1",
    "one way, a+b9 b-a9 c+a9 c+b9, 1",
    "b is dead, a-b9 c-b9 a+c9, 0",
    "b has just stopped, a-b1 c+b9, 0",
    "b has just started, a-b9 c+b1, 0"
  })
  void a_link_is_blamed_only_if_both_machines_run(String situation, String text, int count) {
    assertThat(links(text).findings())
        .as(situation)
        .hasSize(count)
        .allMatch(finding -> finding.what().contains("between a and b"));
  }

  @Test
  void the_table_has_both_directions() {
    assertThat(links("a+b9 b-a9").table())
        .containsIgnoringWhitespaces("round trip from to a to b", "a - 25.3 ms b NO CONNECTION -");
  }
}
