package ninebark.storagenode.planner;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ChosenCodes.Schemes;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.fixture.PlannedStore;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the choice for a server of equal drives with all pairs of codes. */
class SchemeChoiceTest {
  private static SchemeChoice choice(
      int count, DeviceClass kind, double terabytes, Optional<Integer> parity) {
    var drive = new Drive("", "", "", "", kind, (long) (terabytes * 1e12));
    var disk = new DiskLocation(new DiskId(new UUID(0, 0)), "a", "a", "a", 1).withDrive(drive);
    return new SchemeChoice(
        Collections.nCopies(count, disk),
        PlannedStore.config(DurabilityConfig.DEFAULT),
        false,
        false,
        parity,
        scheme -> scheme.n() <= count);
  }

  private static double share(Scheme scheme) {
    return (double) scheme.k() / scheme.n();
  }

  /**
   * Returns the codes that are no wider than RS(10,4), and take no more space than three copies.
   */
  private static List<Scheme> allCodes(int driveCount) {
    var codes = new ArrayList<Scheme>();
    for (int k = 1; k <= 10; k++) {
      for (int m = 1; m <= 2 * k && k + m <= Math.min(14, driveCount); m++) {
        codes.add(Scheme.rs(k, m));
      }
    }
    return codes;
  }

  @ParameterizedTest
  @CsvSource({"FLASH, 2", "FLASH, 16", "HDD, 4", "HDD, 16", "HDD, 30"})
  void no_code_that_reaches_the_goal_is_cheaper_except_beside_the_two_codes_of_the_design(
      DeviceClass kind, int terabytes) {
    for (int count = 2; count <= 15; count++) {
      var choice = choice(count, kind, terabytes, Optional.empty());
      var codes = allCodes(count);
      for (double goal : List.of(1, 5, 7, 9, 11, 13, 15)) {
        var chosen = choice.choose(goal);
        var uploads =
            goal >= 11 && chosen.upload().equals(Scheme.rs(6, 2))
                ? List.of(chosen.upload())
                : codes;
        double limit = goal >= 11 && count >= 14 ? share(Scheme.rs(10, 4)) : 1;
        var best =
            codes.stream()
                .filter(code ->
                    share(code) <= limit
                        && uploads.stream()
                            .anyMatch(upload -> choice.nines(new Schemes(upload, code)) >= goal))
                .mapToDouble(SchemeChoiceTest::share)
                .max();
        var what = "%s on %d drives for %s nines".formatted(chosen, count, goal);
        assertThat(codes).as(what).contains(chosen.upload(), chosen.longTerm());
        assertThat(choice.nines(chosen) >= goal).as(what).isEqualTo(best.isPresent());
        best.ifPresent(most -> assertThat(share(chosen.longTerm())).as(what).isEqualTo(most));
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        " 4 | HDD   |  8 |   | RS(2,2) RS(2,2)",
        " 7 | HDD   |  8 |   | RS(4,3) RS(4,3)",
        " 8 | HDD   | 16 |   | RS(5,3) RS(5,3)",
        " 8 | HDD   | 20 |   | RS(5,3) RS(5,3)",
        "10 | HDD   | 16 |   | RS(6,3) RS(6,3)",
        "14 | HDD   | 16 |   | RS(6,3) RS(10,4)",
        "10 | FLASH |  2 |   | RS(6,2) RS(7,3)",
        "24 | FLASH |  2 |   | RS(6,2) RS(10,4)",
        " 6 | HDD   |  8 | 2 | RS(4,2) RS(4,2)",
        "12 | HDD   |  8 | 2 | RS(6,2) RS(10,2)",
        "16 | HDD   |  8 | 8 | RS(8,8) RS(8,8)"
      })
  void typical_servers_get_these_codes(
      int count, DeviceClass kind, int terabytes, Integer parity, String expected) {
    var chosen = choice(count, kind, terabytes, Optional.ofNullable(parity)).choose(11);
    assertThat(chosen.upload() + " " + chosen.longTerm()).isEqualTo(expected);
  }
}
