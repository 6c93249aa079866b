package ninebark.lifecycle.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import ninebark.metadata.ETag;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.metadata.lifecycle.LifecycleEvaluator;
import ninebark.metadata.lifecycle.LifecycleRule;
import ninebark.metadata.lifecycle.LifecycleRule.When;
import ninebark.metadata.lifecycle.LifecycleRules;
import ninebark.metadata.lifecycle.LifecycleRules.SmallObjects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpaceForecastTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"OFF | {}", "ENABLED | {COLD=7}"})
  void an_expired_version_keeps_its_space_until_a_rule_deletes_it(
      Versioning versioning, String expired) {
    var rule =
        new LifecycleRule(
            Optional.empty(),
            true,
            LifecycleRule.Filter.ALL,
            Optional.of(new LifecycleRule.Expiration.Objects(new When.AfterDays(60))),
            List.of(new LifecycleRule.Transition(new When.AfterDays(30), "COLD")),
            Optional.of(new LifecycleRule.NoncurrentExpiration(100, OptionalInt.empty())),
            List.of(),
            OptionalInt.empty());
    var forecast =
        new SpaceForecast(
            new LifecycleEvaluator(new LifecycleRules(List.of(rule), SmallObjects.ANY_SIZE)),
            new ClassOrder(Set.of("COLD")),
            DayLength.ONE_DAY,
            Instant.EPOCH,
            versioning);

    forecast.add(
        new LifecycleCandidate(
            new ObjectKey("k"),
            VersionId.NULL,
            Instant.EPOCH,
            new LifecycleCandidate.Status.Current(true),
            new LifecycleCandidate.Kind.Stored(
                new ETag("e"), 7, List.of(), ObjectLock.NONE, "STANDARD")));

    assertThat(forecast.bytes())
        .hasToString(
            "{0={STANDARD=7}, 1={STANDARD=7}, 30={COLD=7}, 90=" + expired + ", 365={}, 3650={}}");
  }
}
