package ninebark.erasure.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RedundancyTest {
  @ParameterizedTest(name = "{0} is {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          rs:6,2       | RS(6,2)
          RS(6,2)      | RS(6,2)
          rs(6, 2)     | RS(6,2)
          17+3         | RS(17,3)
          3x           | 3x
          rep:3        | 3x
          rs:300,100   | RS(300,100)
          clay:10,4    | Clay(10,4)
          Hitchhiker(6,2) | Hitchhiker(6,2)
          lrc:12,2,2   | LRC(12,2,2)
          azlrc:12,3,6 | AZ-LRC(12,3,6)
          """)
  void every_spelling_of_a_scheme_is_parsed(String text, String label) {
    assertThat(Redundancy.parse(text).label()).isEqualTo(label);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "rs", "rs:6", "rs:6,2,1", "lrc:12,2", "raid6", "0x", "rs:0,2", "lrc:7,2,2"})
  void an_invalid_scheme_is_refused_with_the_text_found(String text) {
    assertThatThrownBy(() -> Redundancy.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageMatching("(?s).*(found|expected).*");
  }

  @Property(tries = 200)
  void any_m_losses_of_reed_solomon_are_survived_and_no_more(
      @ForAll @IntRange(min = 1, max = 20) int k, @ForAll @IntRange(max = 8) int m) {
    var code = Redundancy.rs(k, m);
    assertThat(code.tolerance()).isEqualTo(m);
    assertThat(code.fatalPatterns(List.of(0), m + 1)).isEqualTo(Combinatorics.choose(k + m, m + 1));
  }

  @Property(tries = 60)
  void counting_group_by_group_finds_the_same_patterns_as_trying_all(
      @ForAll @IntRange(min = 1, max = 3) int perGroup,
      @ForAll @IntRange(min = 1, max = 3) int groups,
      @ForAll @IntRange(max = 3) int globals,
      @ForAll @IntRange(max = 8) int more) {
    var code = Redundancy.lrc(perGroup * groups, groups, globals);
    assertThat(code.fatalPatterns(code.nothingLost(), more))
        .isEqualTo(LossPatterns.fatal(code, code.nothingLost(), more));
  }

  @Property(tries = 100)
  void a_local_code_survives_one_more_than_its_global_parities(
      @ForAll @IntRange(min = 2, max = 6) int perGroup,
      @ForAll @IntRange(min = 2, max = 4) int groups,
      @ForAll @IntRange(max = 4) int globals) {
    assertThat(Redundancy.lrc(perGroup * groups, groups, globals).tolerance())
        .isEqualTo(globals + 1);
  }
}
