package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Keeps the host's locale and time zone out of the product. {@code Main} replaces the default
 * locale, which covers all messages and libraries. Names and codes must not even rely on that. The
 * default character set and changes of case are left to Error Prone.
 */
class HostIndependenceTest {
  @Test
  void numbers_in_names_and_codes_are_formatted_with_a_fixed_locale() throws IOException {
    assertThat(find("(?<!Locale\\.ROOT,\\s{1,40})\"[^\"\\n]*%0\\d+d[^\"\\n]*\"", "")).isEmpty();
  }

  @Test
  void nothing_asks_for_the_locale_or_the_character_set_of_the_host() throws IOException {
    assertThat(
            find(
                "Locale\\.getDefault|defaultCharset\\(|native\\.encoding|ofLocalized|new SimpleDateFormat"
                    + "|ofPattern\\(\"[^\"]*\"\\)",
                ""))
        .isEmpty();
  }

  @Test
  void only_times_that_an_operator_writes_are_in_the_time_zone_of_the_host() throws IOException {
    assertThat(
            find(
                "systemDefault|TimeZone\\.getDefault|Calendar\\.getInstance"
                    + "|(?:Local|Zoned|Offset)(?:Date|Time|DateTime)\\.now\\(\\)",
                "PastMoment|Replication"))
        .isEmpty();
  }

  private static List<String> find(String forbidden, String exempt) throws IOException {
    return ProjectFiles.find(ProjectFiles.mainSources(), forbidden, exempt);
  }
}
