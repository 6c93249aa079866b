package ninebark.storagenode.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.placement.FewestFailures.Holders;
import org.junit.jupiter.api.Test;

class FewestFailuresTest {
  @Test
  void with_two_shards_in_each_az_and_two_parity_shards_any_two_azs_are_fatal() {
    var fewestFailures =
        FewestFailures.of(List.of(new Holders(List.of("a", "a", "b", "b", "c", "c", "d", "d"), 2)));
    assertThat(fewestFailures.count()).isEqualTo(2);
    assertThat(fewestFailures.sets()).hasSize(6).contains(Set.of("a", "d"));
    assertThat(fewestFailures.complete()).isTrue();
  }

  @Test
  void the_weakest_stripe_decides() {
    var whole = new Holders(List.of("a", "b", "c", "d"), 2);
    var hurt = new Holders(List.of("a", "c", "d"), 0);
    assertThat(FewestFailures.of(List.of(whole, hurt)).sets())
        .containsExactly(Set.of("a"), Set.of("c"), Set.of("d"));
    assertThat(FewestFailures.of(List.of(whole, new Holders(List.of("a"), -1))))
        .isEqualTo(new FewestFailures(0, List.of(), true));
  }

  @Test
  void a_long_list_of_sets_is_truncated_and_marked_as_incomplete() {
    var holders = IntStream.range(0, 20).mapToObj(i -> "disk-" + i).toList();
    var fewestFailures = FewestFailures.of(List.of(new Holders(holders, 2)));
    assertThat(fewestFailures.count()).isEqualTo(3);
    assertThat(fewestFailures.sets()).hasSize(20);
    assertThat(fewestFailures.complete()).isFalse();
  }

  @Test
  void a_list_that_just_fits_is_complete() {
    var sixChooseThree = new Holders(List.of("a", "b", "c", "d", "e", "f"), 2);
    assertThat(FewestFailures.of(List.of(sixChooseThree)).complete()).isTrue();
  }

  @Test
  void the_result_equals_an_exhaustive_search() {
    long seed = Seeds.choose(11);
    for (int round = 0; round < 300; round++) {
      var random = new Random(seed + round);
      var stripes =
          IntStream.range(0, 1 + random.nextInt(3))
              .mapToObj(i ->
                  new Holders(
                      IntStream.range(0, 4)
                          .mapToObj(shard -> String.valueOf((char) ('a' + random.nextInt(4))))
                          .toList(),
                      random.nextInt(4)))
              .toList();
      Set<Set<String>> fatal = new HashSet<>();
      for (int bits = 1; bits < 16; bits++) {
        Set<String> set = new HashSet<>();
        for (int i = 0; i < 4; i++) {
          if ((bits >> i & 1) != 0) {
            set.add(String.valueOf((char) ('a' + i)));
          }
        }
        if (stripes.stream()
            .anyMatch(one ->
                one.holders().stream().filter(set::contains).count() > one.remainingRedundancy())) {
          fatal.add(set);
        }
      }
      int least = fatal.stream().mapToInt(Set::size).min().orElseThrow();
      var fewestFailures = FewestFailures.of(stripes);
      assertThat(fewestFailures.count()).as("seed %d", seed + round).isEqualTo(least);
      assertThat(fewestFailures.sets())
          .as("seed %d", seed + round)
          .containsExactlyInAnyOrderElementsOf(
              fatal.stream().filter(set -> set.size() == least).toList());
    }
  }
}
