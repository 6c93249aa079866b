package ninebark.erasure.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import java.util.Collections;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DecodablePatternsTest {
  private static final FailureRate DISKS = FailureRate.ofAfrPercent(1.6);

  @ParameterizedTest
  @CsvSource({
    "3x, 2400, 1e-9",
    "'rs:10,4', 6, 1e-9",
    "'rs:200,40', 6, 1e-9",
    "'lrc:12,2,2', 6, 1e-3",
    "'azlrc:12,3,6', 6, 1e-3"
  })
  void the_shares_of_a_known_code_give_the_nines_of_its_exact_chain(
      String scheme, int repairHours, double error) {
    var code = Redundancy.parse(scheme);
    var shares =
        IntStream.rangeClosed(1, code.n() - code.k())
            .mapToObj(lost ->
                1
                    - code.fatalPatterns(code.nothingLost(), lost)
                        / DecodablePatterns.count(code.n(), lost))
            .toList();
    var patterns = new DecodablePatterns(code.n(), shares);
    var repair = Duration.ofHours(repairHours);
    var exact = new ExactChain().estimate(StripeProcess.of(code, DISKS, repair));
    assertThat(patterns.tolerance()).isEqualTo(code.tolerance());
    assertThat(patterns.nines(DISKS, repair).value())
        .isCloseTo(exact.nines().value(), within(error));
  }

  @Test
  void a_wide_code_has_more_nines_than_a_probability_can_express() {
    var repair = Duration.ofHours(6);
    // To leading order, 101 of 400 shards are missing at once, and any of them failed last.
    double missing = DISKS.perYear() * JulianYear.yearsIn(repair);
    double leading =
        -Math.log10(101 * DecodablePatterns.count(400, 101) * DISKS.perYear())
            - 100 * Math.log10(missing);
    assertThat(
            new DecodablePatterns(400, Collections.nCopies(100, 1.0)).nines(DISKS, repair).value())
        .isGreaterThan(324)
        .isCloseTo(leading, within(0.01));
  }
}
