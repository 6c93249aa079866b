package ninebark.storagenode.text;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TextsTest {
  @Test
  void the_case_changes_as_it_does_in_java() {
    for (var text :
        List.of(
            "",
            "Aa-1",
            "ΟΔΟΣ",
            "Σ",
            "ΣΟΦΟΣ ΑΝΗΡ",
            "İstanbul",
            "Straße",
            "\uD801\uDC00x",
            "\uD800")) {
      assertThat(Texts.lowerCase(text)).isEqualTo(text.toLowerCase(Locale.ROOT));
      assertThat(Texts.upperCase(text)).isEqualTo(text.toUpperCase(Locale.ROOT));
    }
  }

  @Test
  void each_character_has_the_lower_case_that_java_gives_it() {
    var different =
        IntStream.rangeClosed(0, Character.MAX_CODE_POINT)
            .mapToObj(Character::toString)
            .filter(text -> !Texts.lowerCase(text).equals(text.toLowerCase(Locale.ROOT)));

    assertThat(different).isEmpty();
  }

  /** Java's own methods would take hours. */
  @Test
  void the_case_of_a_million_special_letters_changes() {
    assertThat(Texts.lowerCase("Σ".repeat(1 << 20))).hasSize(1 << 20);
    assertThat(Texts.upperCase("ß".repeat(1 << 20))).hasSize(2 << 20);
  }

  @Test
  void matches_are_found_and_replaced_one_by_one() {
    var number = Pattern.compile("\\d+");

    assertThat(Texts.matches(number, "a1b22").map(found -> found.group()).toList())
        .containsExactly("1", "22");
    assertThat(Texts.replace("a1b22c", number, digits -> "$" + digits)).isEqualTo("a$1b$22c");
  }

  /** Older versions of RE2/J loop for ever on letters that are newer than their tables. */
  @Test
  void a_pattern_that_ignores_case_ends_for_every_character() {
    var pattern = Pattern.compile("(?i)bk[a-z]");

    for (int c = 128; c <= Character.MAX_VALUE; c++) {
      assertThat(pattern.matches((char) c + "ka")).isFalse();
    }
  }
}
