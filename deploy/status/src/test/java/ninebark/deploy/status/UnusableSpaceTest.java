package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.fixture.PlannedStore;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnusableSpaceTest {
  private static Optional<Finding> finding(PlannedStore store) {
    return UnusableSpace.find(
        store.map,
        StripeKind.of(store.code()),
        disk -> store.map.location(disk).orElseThrow().weight());
  }

  @ParameterizedTest
  @CsvSource({
    "8 20 20, 0, 'add a drive of 18.2 TiB, which'",
    "20 20 / 20 20 / 4 4, 2, add a drive of 18.2 TiB to m2"
  })
  void the_note_goes_away_when_its_advice_is_followed(String layout, int machine, String advice)
      throws ConfigException {
    var store = new PlannedStore(layout);
    assertThat(finding(store).orElseThrow().remedy()).contains(advice);
    store.add(machine, "20");
    assertThat(finding(store)).isEmpty();
  }
}
