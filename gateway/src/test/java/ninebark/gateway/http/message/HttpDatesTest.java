package ninebark.gateway.http.message;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpDatesTest {
  private static final DateTimeFormatter HTTP =
      DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);
  private static final DateTimeFormatter XML =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  @Test
  void a_date_after_the_year_9999_is_not_shown_as_an_earlier_one() {
    var expiration = Instant.EPOCH.plus(Integer.MAX_VALUE, ChronoUnit.DAYS);
    assertThat(HttpDates.http(expiration)).isEqualTo("Fri, 31 Dec 9999 23:59:59 GMT");
    assertThat(HttpDates.xml(expiration)).isEqualTo("9999-12-31T23:59:59.000Z");
  }

  @Test
  void dates_are_formatted_like_the_jdk_does() {
    var edges =
        Stream.of(
            "0001-01-01T00:00:00Z",
            "1969-12-31T23:59:59.999Z",
            "1970-01-01T00:00:00Z",
            "2000-02-29T12:00:00.001Z",
            "2026-12-31T23:59:59.999999999Z",
            "9999-12-31T23:59:59.999Z");
    LongStream random =
        new Random(7).longs(2_000, -60_000_000_000_000L, Instant.parse(LATEST).toEpochMilli());
    for (var instant :
        Stream.concat(edges.map(Instant::parse), random.mapToObj(Instant::ofEpochMilli)).toList()) {
      assertThat(HttpDates.http(instant)).isEqualTo(HTTP.format(instant));
      assertThat(HttpDates.xmlMillis(instant)).isEqualTo(XML.format(instant));
      assertThat(HttpDates.xml(instant))
          .isEqualTo(XML.format(instant.truncatedTo(ChronoUnit.SECONDS)))
          .endsWith(".000Z");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "Sun, 06 Nov 1994 08:49:37 GMT|1994-11-06T08:49:37Z",
        "Sunday, 06-Nov-94 08:49:37 GMT|1994-11-06T08:49:37Z",
        "Saturday, 01-Jan-00 00:00:00 GMT|2000-01-01T00:00:00Z",
        "Sun Nov  6 08:49:37 1994|1994-11-06T08:49:37Z",
        "Sun, 6 Nov 1994 08:49:37 -0000|1994-11-06T08:49:37Z",
        "Sun, 06 Nov 1994 08:49:37 UTC|1994-11-06T08:49:37Z",
        "Sun, 06 Nov 1994 09:49:37 +0100|1994-11-06T08:49:37Z",
        "1994-11-06T08:49:37.000Z|1994-11-06T08:49:37Z",
        "19941106T084937Z|1994-11-06T08:49:37Z",
        "yesterday|",
        "Sun, 06 Nov 1994|"
      })
  void all_formats_of_clients_are_parsed(String text, Instant expected) {
    assertThat(HttpDates.parse(text)).isEqualTo(Optional.ofNullable(expected));
  }

  private static final String LATEST = "9999-12-31T23:59:59Z";

  @Test
  void formatted_dates_can_be_parsed() {
    var instant = Instant.parse("2026-03-04T05:06:07Z");
    assertThat(List.of(HttpDates.parse(HttpDates.http(instant)).orElseThrow()))
        .containsExactly(instant);
    assertThat(HttpDates.parseXml(HttpDates.xml(instant))).contains(instant);
  }
}
